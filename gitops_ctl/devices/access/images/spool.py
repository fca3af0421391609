"""The worker's on-disk cache of images, with one file per SHA-256.

Devices that need the same image share one download. A file gets its final name only after its digest is verified, and
is hashed again when it is opened, because the directory outlives the process. Unused files are evicted when space is
needed, least recently used first. Callers treat a reached limit and a full disk alike: they wait and retry.
"""

import asyncio
import errno
import hashlib
import os
import re
import secrets
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import AbstractAsyncContextManager, ExitStack, asynccontextmanager, suppress
from dataclasses import dataclass
from io import FileIO
from pathlib import Path
from typing import BinaryIO, Final, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, Unavailable
from gitops_ctl.core.lru import LruCache
from gitops_ctl.devices.access.images.download import ImageDownload
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter

DownloadOpener: TypeAlias = Callable[[], AbstractAsyncContextManager[ImageDownload]]
"""Starts one download attempt."""

DEFAULT_LIMIT: Final = 16 * 2**30
_MAX_SKIPPED_RETRIES: Final = 256
_KEPT_WRONG_FILES: Final = 100
_BLOCK_BYTES: Final = 2**20
_DIGEST: Final = re.compile(r"[0-9a-f]{64}")
_DISK_FULL_ERRNOS: Final = (errno.ENOSPC, errno.EDQUOT)


class SpoolFull(BlockedError):
    """The spool has no space for the image at the moment."""

    code = ErrorCode.SPOOL_FULL


@dataclass(frozen=True, slots=True)
class ImageSpec:
    """Identifies a software image by its digest and, if known, its size.

    Attributes:
        sha256: 64 lowercase hexadecimal digits.
        size: the required size in bytes; None if it is not known yet.
    """

    sha256: str
    size: int | None = None

    def __post_init__(self) -> None:
        # The digest becomes a file name.
        if not _DIGEST.fullmatch(self.sha256):
            raise Refused(
                "the SHA-256 of an image must be 64 lowercase hexadecimal digits", code=ErrorCode.IMAGE_DIGEST_MISMATCH
            )


@dataclass(slots=True)
class _WrongFile:
    """A file on a server that had another digest. `skips_left` retries get that answer without a download."""

    message: str
    downloads: int
    skips_left: int


class SpooledImage:
    """An open image in the spool whose digest was verified."""

    def __init__(self, sha256: str, size: int, file: BinaryIO) -> None:
        self.sha256 = sha256
        self.size = size
        self._file = file

    async def chunks(self, size: int) -> AsyncIterator[bytes]:
        """Yield all bytes in order, with one chunk in memory at a time."""
        for offset in range(0, self.size, size):
            chunk = await asyncio.to_thread(os.pread, self._file.fileno(), min(size, self.size - offset), offset)
            if not chunk:
                raise OSError(errno.EIO, "the file was truncated")
            yield chunk


class ImageSpool:
    """An on-disk cache of software images, named by their SHA-256. Use one instance per directory, in one process.

    Args:
        directory: created if it is missing. Files in it that are not images are removed.
        limit_bytes: the maximum total size of all files.
        stored: a server's image directory. Its files are read in place, and never changed or counted.
    """

    def __init__(self, directory: Path, *, limit_bytes: int = DEFAULT_LIMIT, stored: Path | None = None) -> None:
        self._stored = stored
        self._directory = directory
        self._limit = limit_bytes
        self._kept: frozenset[str] = frozenset()
        self._locks: dict[str, asyncio.Lock] = {}
        self._users: dict[str, int] = {}
        self._reserved: dict[str, int] = {}
        self._wrong: LruCache[tuple[str, int | None, str], _WrongFile] = LruCache(_KEPT_WRONG_FILES)
        directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        for path in directory.iterdir():
            if not _DIGEST.fullmatch(path.name) or path.is_symlink() or not path.is_file():
                _remove(path)

    def keep(self, digests: Iterable[str]) -> None:
        """Replace the set of images that unfinished upgrades need. These are never evicted."""
        self._kept = frozenset(digests)

    def has_image(self, sha256: str) -> bool:
        """Return True if the spool has a file for this digest. Its content is verified only by `open_image`."""
        return (self._directory / sha256).is_file()

    @property
    def has_image_directory(self) -> bool:
        return self._stored is not None

    def is_stored(self, sha256: str) -> bool:
        """Return True if the server's image directory has a file for this digest, without verifying it."""
        return self._stored is not None and (self._stored / sha256).is_file()

    @asynccontextmanager
    async def open_image(
        self, spec: ImageSpec, open_download: DownloadOpener | None, *, limiter: ByteRateLimiter
    ) -> AsyncIterator[SpooledImage]:
        """Yield the image, downloading it if necessary. It is not evicted while the block runs.

        Args:
            spec: identifies the image.
            open_download: starts a download; None if the image must be in the image directory or, without one, in the
                spool.
            limiter: limits the download rate. A concurrent caller waits for that download, and its own limiter is
                unused.

        Raises:
            SpoolFull: there is no space; nothing was kept.
            Refused: IMAGE_DIGEST_MISMATCH: the size or digest differs; a retry does not help.
            Unavailable: the download broke, or the image is missing and may not be downloaded.
            BlockedError: the source rejected the request.
        """
        if open_download is None and self._stored is not None:
            with await asyncio.to_thread(_open_stored, self._stored, spec) as stored:
                yield SpooledImage(spec.sha256, os.fstat(stored.fileno()).st_size, stored)
            return

        self._users[spec.sha256] = self._users.get(spec.sha256, 0) + 1
        try:
            async with self._locks.setdefault(spec.sha256, asyncio.Lock()):
                file = await self._open_verified(spec)
                if file is None:
                    if open_download is None:
                        raise Unavailable("the image is not in the spool", code=ErrorCode.IMAGE_SOURCE_UNREACHABLE)
                    await self._download(spec, open_download, limiter=limiter)
                    file = await self._open_verified(spec)
                if file is None:
                    raise Unavailable("the image disappeared from the spool", code=ErrorCode.IMAGE_SOURCE_UNREACHABLE)
            with file:
                yield SpooledImage(spec.sha256, os.fstat(file.fileno()).st_size, file)
        finally:
            self._users[spec.sha256] -= 1
            if not self._users[spec.sha256]:
                del self._users[spec.sha256], self._locks[spec.sha256]

    async def _open_verified(self, spec: ImageSpec) -> BinaryIO | None:
        """Open the image's file in the spool, or return None if it is missing, unreadable or corrupt.

        A corrupt file is removed. Raises Refused if the digest is right but the size is not the required one.
        """
        path = self._directory / spec.sha256
        try:
            file = await asyncio.to_thread(_open, path)
        except OSError:
            return None
        try:
            actual = await asyncio.to_thread(_hash_file, file)
            size = os.fstat(file.fileno()).st_size
        except OSError:
            # An unreadable file is downloaded again.
            actual = ""
            size = 0
        except BaseException:
            file.close()
            raise
        if actual != spec.sha256:
            file.close()
            _remove(path)
            return None
        if spec.size not in (None, size):
            file.close()
            raise _build_mismatch_error(f"the image has {size} bytes, expected {spec.size}")
        with suppress(OSError):
            os.utime(path)
        return file

    async def _download(self, spec: ImageSpec, open_download: DownloadOpener, *, limiter: ByteRateLimiter) -> None:
        path = self._directory / f"{spec.sha256}.{secrets.token_hex(4)}.part"
        try:
            async with open_download() as download:
                await self._receive(spec, download, path=path, limiter=limiter)
        except OSError as error:
            raise self._build_disk_error(spec, error) from error
        finally:
            self._reserved.pop(spec.sha256, None)
            _remove(path)

    async def _receive(self, spec: ImageSpec, download: ImageDownload, *, path: Path, limiter: ByteRateLimiter) -> None:
        expected = spec.size if spec.size is not None else download.size
        if download.size not in (None, expected):
            raise _build_mismatch_error(f"the server has {download.size} bytes, expected {expected}")
        wrong = self._wrong.get((spec.sha256, download.size, download.version))
        if wrong is not None and wrong.skips_left:
            wrong.skips_left -= 1
            raise _build_mismatch_error(wrong.message)

        self._reserve(spec.sha256, expected or 0)
        digest = hashlib.sha256()
        size = 0
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600), "wb", 0) as file:
            async for chunk in download.chunks:
                size += len(chunk)
                if expected is not None and size > expected:
                    raise _build_mismatch_error(f"the server sent more than {expected} bytes")
                if expected is None:
                    self._reserve(spec.sha256, size)
                await limiter.acquire(len(chunk))
                await asyncio.to_thread(_write, file, chunk, digest)
            if expected is not None and size != expected:
                raise Unavailable("the download ended early", code=ErrorCode.IMAGE_SOURCE_UNREACHABLE)
            if (actual := digest.hexdigest()) != spec.sha256:
                message = f"the image has SHA-256 {actual}, but must have {spec.sha256}"
                self._note_wrong_file(spec, download, message)
                raise _build_mismatch_error(message)
            await asyncio.to_thread(_sync_and_rename, file, path, self._directory / spec.sha256)

    def _note_wrong_file(self, spec: ImageSpec, download: ImageDownload, message: str) -> None:
        """Skip the next downloads of this file. Without a version, only a download shows that it was replaced."""
        key = (spec.sha256, download.size, download.version)
        earlier = self._wrong.get(key)
        downloads = earlier.downloads + 1 if earlier else 1
        skips = _MAX_SKIPPED_RETRIES if download.version else min(4**downloads, _MAX_SKIPPED_RETRIES)
        self._wrong.put(key, _WrongFile(message, downloads, skips), weight=1)

    def _reserve(self, sha256: str, size: int) -> None:
        """Reserve `size` bytes for an image, evicting unused images if necessary. Raises SpoolFull if it cannot fit."""
        self._reserved[sha256] = size
        excess = sum(self._list_sizes().values()) + sum(self._reserved.values()) - self._limit
        if excess <= 0:
            return
        removable = [name for name in self._list_sizes() if not self._is_needed(name)]
        free = self._limit - self._count_needed_bytes(excluding=sha256)
        if size > free:
            raise self._build_full_error(size, free)
        for name in sorted(removable, key=lambda name: (self._directory / name).stat().st_mtime_ns):
            excess -= (self._directory / name).stat().st_size
            _remove(self._directory / name)
            if excess <= 0:
                return

    def _count_needed_bytes(self, *, excluding: str) -> int:
        """Return the bytes of the images that are open, marked with `keep` or being downloaded, except `excluding`."""
        kept = sum(size for name, size in self._list_sizes().items() if self._is_needed(name) and name != excluding)
        return kept + sum(size for name, size in self._reserved.items() if name != excluding)

    def _is_needed(self, name: str) -> bool:
        return name in self._kept or name in self._users

    def _list_sizes(self) -> dict[str, int]:
        return {path.name: path.stat().st_size for path in self._directory.iterdir() if _DIGEST.fullmatch(path.name)}

    def _build_full_error(self, size: int, free: int) -> SpoolFull:
        capacity = f"the spool has {max(0, free)} free of its limit of {self._limit}"
        return SpoolFull(f"the image needs {size} bytes, but {capacity}")

    def _build_disk_error(self, spec: ImageSpec, error: OSError) -> SpoolFull:
        """Report every disk error as a full spool, so that callers wait and retry."""
        if error.errno not in _DISK_FULL_ERRNOS:
            return SpoolFull(f"the spool has 0 bytes free because it is unusable: {error.strerror or error}")
        free = os.statvfs(self._directory)
        needs = f"{spec.size} bytes" if spec.size is not None else "more"
        left = free.f_bavail * free.f_frsize
        return SpoolFull(f"the image needs {needs}, but the disk has {left} left: {os.strerror(error.errno or 0)}")


def _open(path: Path) -> BinaryIO:
    return os.fdopen(os.open(path, os.O_RDONLY | os.O_NOFOLLOW), "rb")


def _open_stored(directory: Path, spec: ImageSpec) -> BinaryIO:
    """Open and verify an image in a server's image directory.

    Raises:
        Unavailable: it is missing, unreadable or damaged. Adding it again mends each of these.
    """
    with ExitStack() as on_failure:
        try:
            file = on_failure.enter_context(_open(directory / spec.sha256))
            if _hash_file(file) == spec.sha256:
                on_failure.pop_all()
                return file
            problem = "the server's copy of the image is damaged"
        except FileNotFoundError:
            problem = "the server does not have the image"
        except OSError as error:
            problem = f"the server cannot read its copy of the image ({error.strerror})"
    message = f"{problem}: run `gitops-ctl server add-image FILE` there"
    raise Unavailable(message, code=ErrorCode.IMAGE_SOURCE_UNREACHABLE)


def _write(file: FileIO, chunk: bytes, digest: hashlib._Hash) -> None:
    rest = memoryview(chunk)
    while rest:
        rest = rest[file.write(rest) :]
    digest.update(chunk)


def _sync_and_rename(file: FileIO, path: Path, name: Path) -> None:
    os.fsync(file.fileno())
    path.rename(name)


def _hash_file(file: BinaryIO) -> str:
    digest = hashlib.sha256()
    offset = 0
    while block := os.pread(file.fileno(), _BLOCK_BYTES, offset):
        digest.update(block)
        offset += len(block)
    return digest.hexdigest()


def _remove(path: Path) -> None:
    with suppress(OSError):
        path.unlink()


def _build_mismatch_error(message: str) -> Refused:
    return Refused(message, code=ErrorCode.IMAGE_DIGEST_MISMATCH)
