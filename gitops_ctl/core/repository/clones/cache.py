"""The manager's clone cache: one clone per tenant and URL, shared by all GitSources that use it.

* Tenants never share a clone, so one cannot read what only another's credentials can fetch.

* A clone has numbered generations. Garbage collection or discarding creates a new one. A reader keeps the generation it
  started with, and an old generation is deleted when its last reader finishes.

* One collection runs per clone at a time. A failed collection changes nothing and fails no caller.

* A clone that no GitSource uses is deleted when its last reader finishes.

* After a restart, only the newest generation is kept and unfinished work is removed.
"""

import hashlib
import re
import shutil
import threading
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Protocol, Self

import structlog

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.repository.clones.gc import FEW_PACKS, collect_garbage, is_gc_due
from gitops_ctl.core.repository.clones.layout import (
    get_local_ref,
    is_valid_clone,
    list_pack_files,
    lock_repository,
    prepare_repository,
)
from gitops_ctl.core.repository.remote.errors import wrap_local_errors
from gitops_ctl.core.repository.remote.fetch import FetchRequest
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.url import GitUrl

__all__ = [
    "CloneCache",
    "CloneLease",
    "GarbageCollector",
    "collect_garbage",
    "get_proposal_tenant",
    "get_source_tenant",
    "prepare_repository",
]

GENERATION: Final = "generation-"
BUILDING: Final = "building"
_CLONE: Final = re.compile("[0-9a-f]{40}")

log = structlog.get_logger(__name__)


def get_source_tenant(namespace: str, *, secret: str) -> str:
    """Return `namespace/secret`, the clone cache's owner key for GitSources that use the same credentials.

    `secret` is a Secret name, or empty for none.
    """
    return f"{namespace}/{secret}"


def get_proposal_tenant(namespace: str, *, source: str) -> str:
    """Return the clone cache's owner key for the Proposals of the GitSource `source`, which get their own clone."""
    return f"proposals/{namespace}/{source}"


class GarbageCollector(Protocol):
    """Repacks a clone's needed objects into a new directory. `ChildTransport` does so in a child process."""

    async def collect(self, request: FetchRequest, *, keep: tuple[str, ...], into: Path) -> None: ...


class CloneCache:
    """The bare Git clones under `root`, one for each URL and tenant (owner of the credentials). Thread-safe."""

    def __init__(self, root: Path) -> None:
        """Open the cache and remove whatever an earlier process left unfinished."""
        self.root = root.absolute()  # child processes run in other working directories
        self._lock = threading.Lock()
        self._readers: dict[Path, int] = {}
        self._orphaned: set[Path] = set()
        self._collecting: set[Path] = set()
        self._failed_at: dict[Path, int] = {}
        """The pack count of each generation at its last failed collection."""
        self.root.mkdir(parents=True, exist_ok=True)
        for clone in self.root.iterdir():
            _recover(clone)

    def get_path(self, url: GitUrl, *, tenant: str) -> Path:
        """Return the directory of a clone's current generation, creating an empty repository if necessary.

        Args:
            url: the repository URL, compared in normalized form.
            tenant: the owner of the credentials, such as a namespace and Secret.

        Raises:
            TransientError: FETCH_FAILED if the disk is unusable. `lease` raises it too.
        """
        with self._lock:
            return self._ensure_newest(self._get_clone_dir(url, tenant))

    def lease(self, url: GitUrl, *, tenant: str) -> CloneLease:
        """Return a lease on a clone's current directory, created if necessary. It stays on disk until it is closed."""
        with self._lock:
            return self._acquire(self._ensure_newest(self._get_clone_dir(url, tenant)))

    def lease_path(self, path: Path) -> CloneLease:
        """Lease a generation from `get_path`. It stays on disk until the lease is closed.

        Raises:
            NotFound: REPOSITORY_DAMAGED if the generation was deleted; request the current one.
        """
        with self._lock:
            if not path.exists():
                raise NotFound(f"the clone {path.name} has been replaced", code=ErrorCode.REPOSITORY_DAMAGED)
            return self._acquire(path)

    def release(self, path: Path) -> None:
        """Release one lease on `path`. After the last one, delete the clone's directories that are no longer needed."""
        with self._lock:
            left = self._readers.get(path, 0) - 1
            if left > 0:
                self._readers[path] = left
                return
            self._readers.pop(path, None)
            if path.parent.parent == self.root:
                self._remove_unused(path.parent)

    def discard(self, path: Path) -> None:
        """Abandon a damaged generation, so that `get_path` returns an empty one.

        If the disk is not writable, nothing happens and the damage is detected again later.
        """
        with self._lock, suppress(OSError):
            if _is_newest(path):
                _get_next_generation(path).mkdir(exist_ok=True)
                self._remove_unused(path.parent)

    def keep_only(self, in_use: Iterable[tuple[GitUrl, str]]) -> None:
        """Delete every clone whose `(URL, tenant)` is not in `in_use`: now, or when its last reader finishes."""
        kept = {self._get_clone_dir(url, tenant) for url, tenant in in_use}
        with self._lock, suppress(OSError):
            self._orphaned = {clone for clone in self.root.iterdir() if _CLONE.fullmatch(clone.name)} - kept
            for clone in tuple(self._orphaned):
                self._remove_unused(clone)

    async def collect(self, request: FetchRequest, *, keep: tuple[str, ...], collector: GarbageCollector) -> Path:
        """Garbage-collect the clone into a new generation if it is due. Return the path to use.

        A failure is logged, and the collection is retried after `FEW_PACKS` more fetches.

        Args:
            request: the last fetch, whose ref is kept.
            keep: other objects and refs to keep, as for `collect_garbage`.
            collector: builds the new generation.
        """
        path = request.repository
        clone = request.repository.parent
        with self._lock:
            try:
                packs = len(list_pack_files(path))
                if not self._should_collect(path, packs=packs):
                    return path
            except OSError:
                return path
            self._collecting.add(clone)
        try:
            await collector.collect(request, keep=(get_local_ref(request.ref), *keep), into=clone / BUILDING)
            with self._lock, wrap_local_errors():
                if _is_newest(path):
                    path = (clone / BUILDING).rename(_get_next_generation(path))
                    self._remove_unused(clone)
        except GitopsError as error:
            self._failed_at[path] = packs
            log.warning(
                "clone garbage collection failed", url=request.url.display, code=error.code.label, error=error.message
            )
        finally:
            shutil.rmtree(clone / BUILDING, ignore_errors=True)
            self._collecting.discard(clone)
        return path

    def _should_collect(self, path: Path, *, packs: int) -> bool:
        if path.parent in self._collecting or not _is_newest(path) or not is_gc_due(path):
            return False
        return path not in self._failed_at or packs >= self._failed_at[path] + FEW_PACKS

    def _acquire(self, path: Path) -> CloneLease:
        self._readers[path] = self._readers.get(path, 0) + 1
        return CloneLease(path, self)

    def _get_clone_dir(self, url: GitUrl, tenant: str) -> Path:
        return self.root / hashlib.sha256(f"{tenant}\0{url.normalised}".encode()).hexdigest()[:40]

    def _ensure_newest(self, clone: Path) -> Path:
        self._orphaned.discard(clone)
        newest = max(_list_generations(clone), key=_get_generation_number, default=clone / f"{GENERATION}1")
        if not (newest / "HEAD").exists():
            with wrap_local_errors(), lock_repository(newest):
                prepare_repository(newest)
        return newest

    def _remove_unused(self, clone: Path) -> None:
        """Delete a clone's old generations that have no reader, and the whole clone if nothing uses or reads it."""
        generations = sorted(_list_generations(clone), key=_get_generation_number)
        is_unused = clone in self._orphaned and not any(path.parent == clone for path in self._readers)
        for path in generations if is_unused else generations[:-1]:
            if path not in self._readers:
                self._failed_at.pop(path, None)
                shutil.rmtree(path, ignore_errors=True)
        if is_unused:
            self._orphaned.discard(clone)
            shutil.rmtree(clone, ignore_errors=True)


@dataclass(frozen=True, slots=True)
class CloneLease:
    """Keeps a clone's directory from being deleted while it is read. Use it as a context manager, or close it."""

    path: Path
    cache: CloneCache

    def open(self) -> ObjectStore:
        """Open the generation's object store. Use one per thread."""
        return ObjectStore.open(self.path)

    def close(self) -> None:
        self.cache.release(self.path)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _recover(clone: Path) -> None:
    shutil.rmtree(clone / BUILDING, ignore_errors=True)
    newest = max(_list_generations(clone), key=_get_generation_number, default=None)
    for path in list(_list_generations(clone)):
        if path != newest or not is_valid_clone(path):
            shutil.rmtree(path, ignore_errors=True)


def _list_generations(clone: Path) -> list[Path]:
    return [path for path in clone.glob(f"{GENERATION}*") if path.name.removeprefix(GENERATION).isdecimal()]


def _get_generation_number(path: Path) -> int:
    return int(path.name.removeprefix(GENERATION))


def _is_newest(path: Path) -> bool:
    return path == max(_list_generations(path.parent), key=_get_generation_number, default=None)


def _get_next_generation(path: Path) -> Path:
    return path.with_name(
        f"{GENERATION}{max(map(_get_generation_number, _list_generations(path.parent)), default=0) + 1}"
    )
