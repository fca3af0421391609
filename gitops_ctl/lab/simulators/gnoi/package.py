"""Software packages for the simulator: a header line followed by filler.

The filler is zeros, so a large package is a sparse file. `write_image` puts the fields of a real image in front.
"""

import hashlib
import json
import struct
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypedDict, Unpack

MAGIC = b"PEER-PACKAGE "
_MAX_HEADER_BYTES = 4096
_BLOCK = 2**20
_TEXT_FIELD = 9
_SUPERBLOCK = struct.Struct("<4s8xI4xHH4xHH8xQ")
"""Magic, block size, compression, log2 of the block size, major and minor version, and bytes used."""


@dataclass(frozen=True)
class Package:
    """A simulated software image file, with the version, size and digest that a rollout plan needs."""

    path: Path
    version: str
    size: int
    sha256: str


class HeaderOverrides(TypedDict, total=False):
    """Values for the header of a package. They may be wrong on purpose, so that a switch refuses it."""

    platform: str
    size: int
    sha256: str
    incompatible: bool
    fail_activation: bool


class PackageError(Exception):
    """A package is invalid. It carries the type and the detail of the InstallError to send."""

    def __init__(self, kind: str, detail: str) -> None:
        super().__init__(detail)
        self.kind = kind


def write_package(
    path: Path, version: str, *, filler: int = 1000, prefix: bytes = b"", **fields: Unpack[HeaderOverrides]
) -> Package:
    """Write a simulated software image, which is a header line followed by zeros, and return its description.

    Args:
        path: the file to write.
        version: the version that it installs.
        filler: number of bytes after the header.
        prefix: the bytes before the header.
        fields: values that replace or extend those of the header.
    """
    digest = hashlib.sha256()
    for begin in range(0, filler, _BLOCK):
        digest.update(bytes(min(_BLOCK, filler - begin)))
    header_fields = {"version": version, "platform": "C9300", "size": filler, "sha256": digest.hexdigest(), **fields}
    header = prefix + MAGIC + json.dumps(header_fields).encode() + b"\n"
    with path.open("wb") as file:
        file.write(header)
        file.truncate(len(header) + filler)
    whole = hashlib.sha256(header)
    for begin in range(0, filler, _BLOCK):
        whole.update(bytes(min(_BLOCK, filler - begin)))
    return Package(path, version, len(header) + filler, whole.hexdigest())


def format_image_name(version: str) -> str:
    """Return the file name of the Catalyst 9000 image with a full version."""
    return f"cat9k_iosxe.{'.'.join(version.split('.')[:3])}.SPA.bin"


def write_image(directory: Path, version: str, *, filler: int = 2**18, **fields: Unpack[HeaderOverrides]) -> Package:
    """Write a package with the file name and the text fields of a Catalyst 9000 image. No real device boots it.

    `version` is a full one, such as 17.15.04.0.6839.1754000000. Each field has a type, a length and a padded value, as
    the boot loader prints them.
    """
    release = version.split(".")[:3]
    name = format_image_name(version)
    values = {
        "BEGIN": "",
        "FAMILY": "cat9k",
        "IMAGE": name,
        "VERSION": ".".join(part.removeprefix("0") for part in release),
        "FULL_VERSION": f"{version}..IOSXE",
        "DESCRIPTION": "An image for the simulated switches of gitops-ctl",
        "END": "",
    }
    prefix = b""
    for text in ("KEY_TLV_BOARD_COMPAT", "BOARD_cat9k_TYPE", *(f"CW_{key}=${value}$" for key, value in values.items())):
        prefix += struct.pack(">II", _TEXT_FIELD, len(text)) + text.encode() + bytes(-len(text) % 4)

    # The payload of an image is a SquashFS, whose superblock has its length. That shows if a file is cut short.
    length = _SUPERBLOCK.size + write_package(directory / name, version, filler=filler, **fields).size
    prefix += _SUPERBLOCK.pack(b"hsqs", 2**17, 4, 17, 4, 0, length)
    return write_package(directory / name, version, filler=filler, prefix=prefix, **fields)


class PackageReceiver:
    """Receives a package, keeping only its header and the digest of its content."""

    def __init__(self) -> None:
        self.size = 0
        self._prefix = bytearray()
        self._header: dict[str, Any] | None = None
        self._digest = hashlib.sha256()
        self._filler = 0

    def feed(self, content: bytes) -> None:
        self.size += len(content)
        if self._header is None:
            if len(self._prefix) > _MAX_HEADER_BYTES:
                return
            self._prefix += content
            line, end, content = bytes(self._prefix).partition(MAGIC)[2].partition(b"\n")
            if not end:
                return
            self._header = json.loads(line)
            self._prefix.clear()
        self._filler += len(content)
        self._digest.update(content)

    def validate(self, platform: str) -> dict[str, Any]:
        """Validate the package and return its header.

        Raises:
            PackageError: it is malformed, corrupt or for another platform.
        """
        fields = self._header
        if fields is None:
            raise PackageError("PARSE_FAIL", "not a valid package")
        if (fields["size"], fields["sha256"]) != (self._filler, self._digest.hexdigest()):
            raise PackageError("INTEGRITY_FAIL", "the package digest does not match")
        if fields.get("incompatible") or not platform.startswith(fields["platform"]):
            raise PackageError("INCOMPATIBLE", f"the package is for {fields['platform']}, not for {platform}")
        return fields
