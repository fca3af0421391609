"""Cache the per-file results of `check`, so that only changed files are validated again.

A report is reused if the file has the same stat data or the same content, and the program, schemas and policies are
unchanged. The cache is only an optimization: if it cannot be read completely, it is discarded.
"""

import hashlib
import os
import tempfile
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Final

import msgspec

from gitops_ctl import __version__
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.documents.check.file_report import FileReport, ReportRow, decode_report
from gitops_ctl.documents.check.sync_paths import SyncPath
from gitops_ctl.documents.files.worktree import Stamp

_RACY_NS: Final = 2 * 10**9
"""A file modified this shortly before the scan may have changed again without new stat data."""

_MAX_BYTES: Final = 256 * 2**20
_PACKAGE: Final = Path(__file__).parents[2]
_CHECKER_PACKAGES: Final = (
    "core",
    "api",
    "documents",
    "trust",
    "clusters",
    "network_controllers",
    "devices",
    "workflows",
    "app",
)


@dataclass(slots=True)
class StoredRun:
    """The cached results of the last run.

    Attributes:
        program: the `compute_program_key` of the program that wrote the cache.
        key: identifies the schemas and policies that produced the reports.
        rows: stat data and report, by path.
        crds: the files that contain CRDs.
        scanned_ns: when the stat data was read.
        syncs: the Sync paths in each file that contains Syncs.
        ends_ns: expiry times of the reports that depend on more than the file's content.
    """

    program: str = ""
    key: str = ""
    rows: dict[str, tuple[Stamp, ReportRow]] = field(default_factory=dict)
    crds: frozenset[str] = frozenset()
    scanned_ns: int = 0
    syncs: dict[str, tuple[SyncPath, ...]] = field(default_factory=dict)
    ends_ns: dict[str, int] = field(default_factory=dict)

    def get_digest(self, path: str, stamp: Stamp) -> str:
        """Return the cached digest of a file if it is certain to be unchanged, or else an empty string."""
        row = self.rows.get(path)
        if row is None or row[0] != stamp or max(stamp[1], stamp[2]) > self.scanned_ns - _RACY_NS:
            return ""
        return row[1].digest

    def get_report(self, path: str, digest: str, *, key: str, now_ns: int) -> FileReport | None:
        """Return a file's cached report, or None if its content `digest` or the cache `key` differs, or it expired."""
        row = self.rows.get(path)
        if row is None or row[1].digest != digest or key != self.key:
            return None
        if path in self.ends_ns and not self.scanned_ns <= now_ns < self.ends_ns[path]:
            return None
        try:
            return decode_report(path, row=row[1])
        except KeyError:
            return None


class CheckCache:
    """The file in the user's cache directory that holds the `check` results of one repository and `scope`."""

    def __init__(self, root: Path, *, directory: Path | None = None, scope: str = "") -> None:
        name = hashlib.sha256(os.fsencode(f"{root}\0{scope}")).hexdigest()[:32]
        self._file = (directory or get_cache_directory()) / "check" / f"{name}.json"

    def now_ns(self) -> int:
        """Return the current time on the file system's clock, or 0 if the cache directory is not writable."""
        try:
            self._file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            with tempfile.TemporaryFile(dir=self._file.parent) as probe:
                return os.fstat(probe.fileno()).st_mtime_ns
        except OSError:
            return 0

    def load(self) -> StoredRun:
        """Load the last run, or an empty one if the cache is missing or corrupt."""
        return self.load_as(StoredRun) or StoredRun()

    def load_as[RunT](self, kind: type[RunT]) -> RunT | None:
        """Load the last saved value as the type `kind`.

        Return None if the file is missing, corrupt, too large, of another type, or owned by another user.
        """
        try:
            status = self._file.stat()
            if status.st_uid != os.getuid() or status.st_size > _MAX_BYTES:
                return None
            digest, _, payload = self._file.read_bytes().partition(b"\n")
            if hashlib.sha256(payload).hexdigest().encode() != digest:
                return None
            return msgspec.json.decode(payload, type=kind)
        except OSError, ValueError, msgspec.DecodeError:
            return None

    def save(self, run: object) -> None:
        """Write `run` as JSON with a checksum, replacing the cache file atomically. A failure to write is ignored."""
        try:
            payload = msgspec.json.encode(run)
            digest = hashlib.sha256(payload).hexdigest().encode()
            write_private(self._file, digest + b"\n" + payload)
        except OSError, UnicodeEncodeError:
            return


def get_cache_directory() -> Path:
    """Return the user's cache directory for gitops-ctl."""
    base = os.environ.get("XDG_CACHE_HOME", "")
    return (Path(base) if base.startswith("/") else Path.home() / ".cache") / "gitops-ctl"


@cache
def compute_program_key() -> str:
    """Return a key that changes with the version and with any edit to the validation code."""
    stamps = []
    directories = [str(_PACKAGE / name) for name in _CHECKER_PACKAGES]
    while directories:
        with os.scandir(directories.pop()) as entries:
            for entry in entries:
                if not entry.is_dir():
                    status = entry.stat()
                    stamps.append(f"{entry.path.removeprefix(str(_PACKAGE))} {status.st_size} {status.st_mtime_ns}")
                elif entry.name != "__pycache__":
                    directories.append(entry.path)
    return hashlib.sha256("\n".join([__version__, *sorted(stamps)]).encode()).hexdigest()


def digest_file(data: bytes) -> str:
    """Return a short digest of a file's content. It is not a security boundary."""
    return hashlib.blake2b(data, digest_size=16).hexdigest()
