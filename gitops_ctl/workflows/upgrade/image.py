"""Reads the version and family of an IOS-XE image file, and refuses a file that no switch should get.

An image starts with fields such as `CW_FAMILY=$cat9k$`. A kernel follows, and then a file system with the packages.
That file system records its own length, which reveals a truncated download.
"""

import hashlib
import mmap
import re
import struct
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.rules import RELEASES, list_problems
from gitops_ctl.devices.model.versions import is_same_version, is_smu, parse_named_release

ALGORITHM_BY_LENGTH: Final = {32: "md5", 64: "sha256", 128: "sha512"}
_HEADER_BYTES: Final = 16 * 1024
_TRAILER_BYTES: Final = 2**20
_SMALLEST_IMAGE_BYTES: Final = 200 * 2**20
_FIELD: Final = re.compile(rb"CW_([A-Z_]+)=\$([ -#%-~]*)\$")
_RELEASE: Final = re.compile(r"[0-9]+\.[0-9]+\.[0-9]+[a-z]?(?![0-9a-z])")
_FAMILY: Final = re.compile(r"(c9800-[a-z0-9]+|[a-z][a-z0-9]*(?:_lite|_caa)?)(?:_iosxe|-universalk9)")
_SQUASHFS: Final = struct.Struct("<12xI6xH4xH10xQ")
"""Of a superblock: the block size, its logarithm, the major version and the length."""
_ARCHIVES: Final = (b"PK\x03\x04", b"\x1f\x8b", b"7z\xbc\xaf", b"\xfd7zXZ")
_DOWNLOAD_AGAIN: Final = "download it again, and pass the checksum of Cisco's download page with --checksum"
_FULL_IMAGE: Final = "pass a whole image under the name that Cisco gave it, such as cat9k_iosxe.17.15.04.SPA.bin"


@dataclass(frozen=True, slots=True)
class SoftwareImage:
    """A checked image file. `is_complete` is False if neither its content nor a checksum proves its length."""

    file: Path
    size: int
    sha256: str
    version: str
    family: str
    is_complete: bool
    is_npe: bool = False


def read_image(file: Path, *, checksum: str = "") -> SoftwareImage:
    """Check an image file and hash it. `checksum` is its published MD5, SHA-256 or SHA-512, in lower case.

    Raises:
        Refused: IMAGE_FILE_INVALID.
    """
    size = file.stat().st_size
    if not size:
        raise _refuse(file, "the file is empty", _DOWNLOAD_AGAIN)

    with file.open("rb") as stream, mmap.mmap(stream.fileno(), 0, access=mmap.ACCESS_READ) as content:
        header = content[:_HEADER_BYTES]
        end = max(_list_file_system_ends(content), default=0)

    # The image's own fields come before those of a package in it.
    fields = {name.decode(): value.decode() for name, value in reversed(_FIELD.findall(header))}
    _require_image(file, header, fields)
    family = _read_family(file, fields)
    version = _read_version(file, fields)

    if end > size:
        raise _refuse(file, f"the image is truncated: it has {size:,} of at least {end:,} bytes", _DOWNLOAD_AGAIN)
    if not end and not checksum and size < _SMALLEST_IMAGE_BYTES:
        raise _refuse(file, f"the file is truncated or no image: its {size:,} bytes hold no packages", _DOWNLOAD_AGAIN)
    if checksum and (actual := _hash(file, ALGORITHM_BY_LENGTH[len(checksum)])) != checksum:
        raise _refuse(file, f"the file has another checksum: {actual}", _DOWNLOAD_AGAIN)

    is_complete = bool(checksum) or size - end < _TRAILER_BYTES
    is_npe = "_npe" in fields.get("IMAGE", file.name)
    return SoftwareImage(file, size, _hash(file, "sha256"), version, family, is_complete, is_npe)


def _require_image(file: Path, header: bytes, fields: Mapping[str, str]) -> None:
    """Refuse the files that are commonly taken for an image."""
    if re.match(rb"(?i)(\xef\xbb\xbf)?\s*<(!doctype|!--|html|head|\?xml)", header):
        raise _refuse(file, "this is a web page, such as the login page of a download site", _DOWNLOAD_AGAIN)
    if not fields and header.startswith(_ARCHIVES):
        raise _refuse(file, "this is an archive", "unpack it, and pass the .bin file")

    for name in (file.name, fields.get("IMAGE", "")):
        if is_smu(name):
            raise _refuse(file, f"{name} is a patch (SMU), which gitops-ctl does not install", _FULL_IMAGE)
        if name.endswith((".pkg", ".iso", ".ova", ".qcow2", ".tar")):
            raise _refuse(file, f"{name} is not the .bin image that `install add` takes", _FULL_IMAGE)


def _read_family(file: Path, fields: Mapping[str, str]) -> str:
    for name in (fields.get("IMAGE", ""), file.name):
        if found := _FAMILY.search(name.lower()):
            return found[1]
    if "FULL_VERSION" in fields and re.fullmatch(r"[a-z]\w*", family := fields.get("FAMILY", "").lower()):
        return family
    raise _refuse(file, "neither its header nor its name is that of an IOS-XE image", _FULL_IMAGE)


def _read_version(file: Path, fields: Mapping[str, str]) -> str:
    named = parse_named_release(file.name)
    found = _RELEASE.match(fields.get("FULL_VERSION") or fields.get("VERSION", ""))
    version = found[0] if found else named
    if not version:
        raise _refuse(file, "neither its header nor its name has a version", _FULL_IMAGE)
    if named and not is_same_version(named, version):
        hint = f"download {named}, or rename the file if you mean {version}"
        raise _refuse(file, f"the file is named {named}, but contains {version}", hint)

    if problems := list_problems(RELEASES, lambda rules: filter(None, [rules.find_release_problem(version)])):
        raise _refuse(file, problems[0], "choose a later release")
    return version


def _list_file_system_ends(content: mmap.mmap) -> Iterator[int]:
    """Yield the offset at which each SquashFS in the file says that it ends."""
    start = content.find(b"hsqs")
    while 0 <= start <= len(content) - _SQUASHFS.size:
        block_size, block_log, major, length = _SQUASHFS.unpack_from(content, start)
        # Compressed data can contain the four letters by chance.
        if major == 4 and block_size == 1 << block_log:
            yield start + length
            start += length
        start = content.find(b"hsqs", min(start + 1, len(content)))


def _hash(file: Path, algorithm: str) -> str:
    with file.open("rb") as stream:
        return hashlib.file_digest(stream, lambda: hashlib.new(algorithm, usedforsecurity=False)).hexdigest()


def _refuse(file: Path, message: str, hint: str) -> Refused:
    return Refused(message, code=ErrorCode.IMAGE_FILE_INVALID, subject=str(file), hint=hint)
