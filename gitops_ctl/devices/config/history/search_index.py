"""Keeps the commands of each device's newest entry for the search, because building them costs far more than a search.

The index is no part of the history. It has one file for each device, which is built again if it is missing, damaged, of
another entry or of other tables.
"""

import hashlib
import os
import re
import zlib
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec
import structlog
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.devices.config.history.search_text import list_spellings
from gitops_ctl.devices.yang.listing import ListedLine

log = structlog.get_logger(__name__)

DIRECTORY_NAME: Final = "search-index"
NOT_LISTED: Final = -1
_NONCE_BYTES: Final = 12


class DeviceIndex(msgspec.Struct, frozen=True, array_like=True):
    """The listing of one entry, in a form that is quick to read. A position is the number of a line in the listing.

    Attributes:
        commands: a line for each spelling of a command; see `list_spellings`.
        command_positions, value_positions: of each line of `commands`, and of each line that the entry stores.
        packed_paths: the lines of the listing. Most searches need them for few devices.
    """

    commands: str
    command_positions: list[int]
    value_positions: list[int]
    line_count: int
    without_command: int
    packed_paths: bytes

    def unpack_paths(self) -> list[str]:
        """Return each line of the listing after its parents, with tabs between them."""
        return zlib.decompress(self.packed_paths).decode().split("\n")

    def join_spellings(self) -> dict[int, str]:
        """Return all spellings of each command as one text, by its position."""
        joined: dict[int, str] = {}
        for position, spelling in zip(self.command_positions, self.commands.split("\n"), strict=False):
            joined[position] = joined.get(position, "") + spelling + "\n"
        return joined


def build_index(listing: Sequence[ListedLine], stored: Sequence[str]) -> DeviceIndex:
    """Return the index of an entry that has this listing and these stored lines."""
    # A search that matches a parent matches the lines below it too, which show it.
    parents = {line.path[:-1] for line in listing}
    spellings = [
        (spelling, position)
        for position, line in enumerate(listing)
        if (line.values or line.path not in parents) and (line.is_command or line.path != line.values)
        for text in dict.fromkeys(filter(None, (line.path[-1], line.alias)))
        for spelling in list_spellings((*line.path[:-1], text))
    ]
    return DeviceIndex(
        commands="\n".join(text for text, _ in spellings),
        command_positions=[position for _, position in spellings],
        value_positions=list(_locate_values(listing, stored)),
        line_count=len(listing),
        without_command=sum(not line.is_command for line in listing),
        packed_paths=zlib.compress("\n".join("\t".join(line.path) for line in listing).encode()),
    )


def _locate_values(listing: Sequence[ListedLine], stored: Sequence[str]) -> Iterator[int]:
    """Yield the position in the listing of each stored line.

    The listing names a value differently if it is in an older node, or if 0.2.0 knew fewer list keys. It is
    then the most similar one with the same first word, the same numbers, and its last word.
    """
    positions = {value: position for position, line in enumerate(listing) for value in line.values}
    similar: dict[frozenset[str], list[tuple[set[str], int]]] = {}
    if positions.keys() != set(stored):
        for value, position in positions.items():
            words = re.split("[- ]", value)
            similar.setdefault(_select_fixed_words(words), []).append((set(words), position))

    for value in stored:
        if value in positions:
            yield positions[value]
            continue
        words = re.split("[- ]", value)
        group = similar.get(_select_fixed_words(words), ())
        distances = [(len(other ^ set(words)), position) for other, position in group if words[-1] in other]
        yield min(distances)[1] if distances else NOT_LISTED


def _select_fixed_words(words: Sequence[str]) -> frozenset[str]:
    return frozenset((words[0], *(word for word in words if word[:1].isdigit())))


def _build_cipher(version: str) -> AESGCM:
    return AESGCM(hashlib.sha256(version.encode()).digest())


class IndexFiles:
    """The index in a Git directory. A `version` has the id and the lines of an entry, and a digest of the tables.

    A file is encrypted with its version, so only a reader of the entry can read it. A user's cache therefore does not
    show a secret that was later masked in the history.
    """

    def __init__(self, git_directory: Path) -> None:
        self._git_directory = git_directory

    def read(self, device: NamespacedName, version: str) -> DeviceIndex | None:
        """Return the index of a device, or None if it has to be built."""
        try:
            with open(self._get_path(device), "rb", buffering=0) as file:
                encrypted = file.read()
            data = _build_cipher(version).decrypt(encrypted[:_NONCE_BYTES], encrypted[_NONCE_BYTES:], None)
            return msgspec.msgpack.decode(zlib.decompress(data), type=DeviceIndex)
        except FileNotFoundError, InvalidTag:
            return None
        except (OSError, ValueError, zlib.error, msgspec.DecodeError) as error:
            log.info("search index not read", device=device.name, error=str(error))
        return None

    def write(self, device: NamespacedName, version: str, index: DeviceIndex) -> None:
        """Keep the index of a device, if this user owns the directory. A failure only slows the next search."""
        nonce = os.urandom(_NONCE_BYTES)
        data = nonce + _build_cipher(version).encrypt(nonce, zlib.compress(msgspec.msgpack.encode(index)), None)
        try:
            if self._git_directory.stat().st_uid == os.geteuid():
                write_private(Path(self._get_path(device)), data)
        except OSError as error:
            log.warning("search index not written", device=device.name, error=str(error))

    def delete(self, device: NamespacedName) -> None:
        Path(self._get_path(device)).unlink(missing_ok=True)

    def _get_path(self, device: NamespacedName) -> str:
        return os.path.join(self._git_directory, DIRECTORY_NAME, *device)
