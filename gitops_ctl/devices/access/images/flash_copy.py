"""The worker's copy of an image on the flash of a device. No I/O."""

import re
from typing import Final

from gitops_ctl.devices.access.operational.install import get_basename
from gitops_ctl.devices.access.operational.model import FlashFile, SoftwareVersion

_OWN_COPY: Final = re.compile(r"flash:gitops-ctl-[0-9a-f]{16}\.bin")
_GNOI_COPY: Final = re.compile(r"flash:gNOI_iosxe_[0-9][\w.]*\.bin")


def build_copy_path(sha256: str) -> str:
    """Return the path for the worker's copy of an image. It has the digest, so no other file is overwritten."""
    return f"flash:gitops-ctl-{sha256[:16]}.bin"


def list_whole_copies(copy: FlashFile, size: int) -> tuple[str, ...]:
    """Return where an earlier attempt left the image of `size` bytes. It needs no further space there."""
    return copy.locations if copy.size == size else ()


def is_own_copy(path: str) -> bool:
    """Return True if a path is one that `build_copy_path` gives, for any image."""
    return _OWN_COPY.fullmatch(path) is not None


def is_gnoi_copy(path: str) -> bool:
    """Return True for the file in which a device keeps an image that any client has sent over gNOI."""
    return _GNOI_COPY.fullmatch(path) is not None


def list_source_paths(version: SoftwareVersion) -> list[str]:
    """Return the files that a version came from. A second `install add` may leave only its packages to tell."""
    names = dict.fromkeys(map(get_basename, (version.file, *version.packages)))
    return [f"flash:{name}" for name in names if name.endswith(".bin")]
