"""The configuration that a device had when it was last saved, with the worker's own changes since.

It is the only evidence for a save. It has a file of its own, because an empty history proves nothing.
"""

import hmac
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import msgspec

from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.worker.sealed_files import read_sealed, write_sealed
from gitops_ctl.devices.yang.plan.ownership import NodePath


class OwnWrite(msgspec.Struct, frozen=True):
    """What the worker has sent to a device.

    Attributes:
        values: the digest that each changed node is to have; None for a removal.
        secrets: the nodes that the device may show with any value, because it hashes or encrypts them.
        cli: the text of the CLI blocks that were sent.
    """

    values: dict[NodePath, bytes | None] = {}
    secrets: frozenset[NodePath] = frozenset()
    cli: str = ""


class Baseline(msgspec.Struct, frozen=True, kw_only=True):
    """What a device may have for a save to keep no trial.

    Attributes:
        nodes: see `digest_nodes`. None if the device has unsaved changes that no read shows.
        digest: of the read from which `nodes` are, or "" if they have moved on since.
        parser: the version and the profile that made `nodes`. Another one may make other nodes of the same read.
        has_flag: the device tells whether it is saved.
        explains_flag: a write or a difference was seen since then, so the flag says nothing about hidden lines.
        write: the last one, until a later reconcile has read its result.
        foreign: the nodes that differed at the last read. No later write is their cause.
        removed: those of them that were removed while Git declared them. Git adopts that by no longer declaring them.
    """

    nodes: dict[NodePath, bytes] | None = None
    digest: str = ""
    parser: str = ""
    has_flag: bool = False
    explains_flag: bool = False
    write: OwnWrite | None = None
    foreign: frozenset[NodePath] = frozenset()
    removed: frozenset[NodePath] = frozenset()


class BaselineFiles:
    """Stores the baseline of each device on the worker's volume. A lost one costs a `write memory` at most.

    Attributes:
        without_difference: the devices whose file is known not to explain their flag, so that it need not be read.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self.without_difference: set[str] = set()

    def has(self, device: str) -> bool:
        return (self._directory / device).exists()

    def remove_if(self, is_gone: Callable[[str], bool]) -> None:
        for path in self._directory.glob("*"):
            if is_gone(path.name):
                with log_and_suppress(OSError, action="remove the baseline", device=path.name):
                    path.unlink(missing_ok=True)

    def write(self, device: str, baseline: Baseline, *, chassis: str, key: bytes) -> None:
        self.without_difference.discard(device)
        with log_and_suppress(OSError, action="store the baseline", device=device):
            data = msgspec.msgpack.encode(baseline)
            write_sealed(self._directory / device, data, key=_derive_key(key), owner=chassis)

    def read(self, device: str, *, chassis: str, key: bytes) -> Baseline:
        """Return the baseline of this chassis, or one without nodes if none can be read."""
        unreadable = log_and_suppress(OSError, ValueError, action="read the baseline", device=device)
        with unreadable, suppress(FileNotFoundError):
            data = read_sealed(self._directory / device, key=_derive_key(key), owner=chassis)
            return msgspec.msgpack.decode(data, type=Baseline)
        return Baseline()


def derive_digest_key(mask_key: bytes) -> bytes:
    """Return the key of the digests in a baseline, which keeps a reader from trying out a weak password."""
    return hmac.digest(mask_key, b"baseline digests", "sha256")


def _derive_key(mask_key: bytes) -> bytes:
    return hmac.digest(mask_key, b"baseline", "sha256")
