"""Reads the backups of configurations in a file or a folder, as Oxidized, RANCID or a person has saved them."""

import os
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.text_encoding import decode_text
from gitops_ctl.devices.access.config_text.saved import MAX_TEXT_BYTES, SavedConfiguration, find_configuration

MAX_FILES: Final = 2000
_SUFFIXES: Final = (".txt", ".cfg", ".conf", ".config", ".log", ".ios", ".bak")
_NAME_LENGTH: Final = 58
"""A device's name has at most 63 characters, and may get a number."""


@dataclass(frozen=True, slots=True)
class Backup:
    """A file with the configuration of one device. No other backup of its folder has the same `name`."""

    file: Path
    name: str
    configuration: SavedConfiguration


@dataclass(frozen=True, slots=True)
class BackupFolder:
    """The backups of a folder, and for each other file why it is none."""

    backups: Sequence[Backup]
    skipped: dict[Path, str]

    def find(self, name: str, address: str) -> Backup | None:
        """Return the backup of a device: the file that is named after it or its address, or else has its hostname."""
        wanted = {build_object_name(name), build_object_name(address)}
        by_file = [item for item in self.backups if build_object_name(_get_stem(item.file)) in wanted]
        by_hostname = [item for item in self.backups if item.name in wanted]
        return next(iter(by_file or by_hostname), None)


def read_backups(path: Path) -> BackupFolder:
    """Read a file, or all files below a folder except hidden ones.

    Raises:
        Refused: there is no configuration of IOS or IOS XE, or there are too many files.
    """
    files = list(islice(_list_files(path), MAX_FILES + 1)) if path.is_dir() else [path]
    if len(files) > MAX_FILES:
        hint = "name a folder with the backups of one site"
        raise Refused(f"it has more than {MAX_FILES:,} files", code=ErrorCode.USAGE, subject=str(path), hint=hint)

    found: dict[Path, SavedConfiguration] = {}
    skipped: dict[Path, str] = {}
    for file in files:
        try:
            found[file] = find_configuration(read_saved_text(file))
        except Refused as error:
            if file == path:
                error.subject = str(file)
                raise
            skipped[file] = error.message
    if not found:
        causes = (f"{file}: {cause}" for file, cause in islice(skipped.items(), 3))
        hint = "name a folder with one `show running-config` in each file; clone Oxidized's bare repository first"
        message = "\n".join(("it has no configuration of IOS or IOS XE", *causes))
        raise Refused(message, code=ErrorCode.USAGE, subject=str(path), hint=hint)
    return BackupFolder(list(_name_backups(found)), skipped)


def is_text_backup(file: Path) -> bool:
    """Return True if a file can be read, and is text other than JSON. It need not be a configuration."""
    try:
        text = read_saved_text(file).lstrip()
    except Refused:
        return False
    return bool(text) and not text.startswith(("{", "[")) and "\0" not in text[:1000]


def _list_files(folder: Path) -> Iterator[Path]:
    for directory, folders, files in os.walk(folder):
        folders[:] = sorted(name for name in folders if not name.startswith(".") and name != "CVS")
        yield from (Path(directory, name) for name in sorted(files) if not name.startswith("."))


def read_saved_text(file: Path) -> str:
    """Return the text of a file in any usual encoding. Raises Refused if it cannot be read or is too large."""
    hint = "name the output of `show running-config`, or a folder of such files"
    try:
        if file.exists() and not file.is_file():
            raise Refused("it is no regular file", code=ErrorCode.USAGE, hint=hint)
        with file.open("rb") as stream:
            data = stream.read(MAX_TEXT_BYTES + 1)
    except OSError as error:
        raise Refused(f"it cannot be read: {error.strerror}", code=ErrorCode.USAGE, hint=hint) from None
    if len(data) > MAX_TEXT_BYTES:
        raise Refused(f"it is larger than {MAX_TEXT_BYTES >> 20} MiB", code=ErrorCode.USAGE, hint=hint)
    if data.startswith((b"PK\3\4", b"\x1f\x8b")):
        raise Refused("it is compressed", code=ErrorCode.USAGE, hint="unpack it first")
    return decode_text(data, errors="replace")


def _name_backups(found: dict[Path, SavedConfiguration]) -> Iterator[Backup]:
    """Name each backup by its hostname. If that is not unique, by its file, or else by its hostname and a number."""
    hostnames = {file: _shorten(configuration.hostname) for file, configuration in found.items()}
    stems = {file: _shorten(_get_stem(file)) for file in found}
    hostname_counts = Counter(hostnames.values())
    stem_counts = Counter(stems.values())
    taken = {name for name, count in hostname_counts.items() if count == 1}

    for file, configuration in found.items():
        name = hostnames[file]
        if not name or hostname_counts[name] > 1:
            preferred = stems[file] if stem_counts[stems[file]] == 1 else ""
            numbered = (f"{name or 'switch'}-{number}" for number in range(1, 2 * len(found) + 2))
            name = next(item for item in (preferred, *numbered) if item and item not in taken)
            taken.add(name)
        yield Backup(file, name, configuration)


def _get_stem(file: Path) -> str:
    """Return a file's name without its extension. A name such as `sw1.example.net` has none."""
    return file.stem if file.suffix.lower() in _SUFFIXES else file.name


def _shorten(text: str) -> str:
    return build_object_name(text[:_NAME_LENGTH])
