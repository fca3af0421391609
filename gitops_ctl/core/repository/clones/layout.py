"""The on-disk layout of a clone: locking, local refs and crash recovery.

* Local refs keep objects reachable and tell libgit2 what it already has. The position of a branch always comes from the
  server.

* A writer holds the lock file, which the kernel releases if the writer dies. The next writer first removes whatever was
  left behind.

* A clone records its packs. The server never resends what the refs claim to have, so a lost pack is corruption, and
  only this list distinguishes it from history that the server lacks.
"""

import errno
import fcntl
import hashlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import pygit2
from pygit2.enums import RepositoryInitFlag

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.repository.history import list_reachable
from gitops_ctl.core.repository.objects import compute_object_id
from gitops_ctl.core.repository.remote.fetch import Ref
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.system.private_file import replace_file

LOCK_FILE: Final = "in-use"
UNFINISHED_FILE: Final = "unfinished"
PACKS_FILE: Final = "packs"
INCOMING: Final = "refs/incoming/tip"
LOCAL_REF_PREFIX: Final = "refs/kept/"
REDIRECTS: Final = "http.followRedirects"

_CHECKSUM_BYTES: Final = 20
_DISK_FULL_ERRNOS: Final = (errno.ENOSPC, errno.EDQUOT, errno.EROFS)
_LEFTOVERS: Final = ("objects/**/tmp_*", "objects/**/*_git2_*", "objects/**/*.lock", "refs/**/*.lock", "*.lock")


@contextmanager
def lock_repository(path: Path) -> Iterator[None]:
    """Hold the write lock of the repository at `path`, waiting for it if necessary."""
    path.mkdir(parents=True, exist_ok=True)
    with (path / LOCK_FILE).open("wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def prepare_repository(path: Path) -> None:
    """Create the repository, or repair it after a killed fetch. The caller must hold the lock.

    Raises:
        TransientError: REPOSITORY_DAMAGED if it cannot be repaired; fetch into a new one.
        OSError, pygit2.GitError: the disk is not writable. The next call resumes the work.
    """
    if not _is_initialized(path):
        flags = RepositoryInitFlag.BARE | RepositoryInitFlag.MKPATH | RepositoryInitFlag.NO_DOTGIT_DIR
        repository = pygit2.init_repository(path, flags=flags)
        # A redirect would leak the credentials. This blocks other hosts; remote/discovery.py blocks the rest.
        repository.config[REDIRECTS] = False
        repository.free()
    if _has_truncated_files(path):
        raise _damaged_error(path)
    if not (path / UNFINISHED_FILE).exists():
        return
    _remove_leftovers(path)
    try:
        with ObjectStore.open(path) as store:
            _drop_dangling_refs(store)
            _write_shallow_edges(store)
    except Exception as error:
        if isinstance(error, OSError) and error.errno in _DISK_FULL_ERRNOS:
            raise  # not corruption: the repository stays marked as unfinished
        raise _damaged_error(path) from error
    (path / UNFINISHED_FILE).unlink()


def _damaged_error(path: Path) -> TransientError:
    message = f"the local clone at {path.name} is damaged and will be fetched again"
    return TransientError(message, code=ErrorCode.REPOSITORY_DAMAGED)


def _has_truncated_files(path: Path) -> bool:
    """Return True if a pack is missing, or HEAD, a ref, a pack or its index is truncated, as after a power failure.

    libgit2 silently skips such packs and refs, and never fetches them again.
    """
    if has_missing_pack(path):
        return True
    text_files = (path / "HEAD", *path.glob(f"{LOCAL_REF_PREFIX}*"))
    if any(file.suffix != ".lock" and _read_tail(file, 1) != b"\n" for file in text_files):
        return True
    # An index ends with its pack's checksum, followed by its own.
    sums = (
        (_read_tail(pack, _CHECKSUM_BYTES), _read_tail(index, 2 * _CHECKSUM_BYTES)[:-_CHECKSUM_BYTES])
        for pack in list_pack_files(path)
        if (index := pack.with_suffix(".idx")).exists()
    )
    return any(not any(own) or own != indexed for own, indexed in sums)


def has_missing_pack(path: Path) -> bool:
    """Return True if a pack that `record_packs` has listed for the clone, or its index, is missing."""
    directory = path / "objects" / "pack"
    return not all(
        (directory / f"{name}{suffix}").exists() for name in _read_pack_list(path) for suffix in (".pack", ".idx")
    )


def record_packs(path: Path) -> None:
    """Atomically add the clone's current packs to its `packs` file, by which a lost one is detected later.

    The caller must hold the lock.
    """
    names = _read_pack_list(path) | {pack.stem for pack in list_pack_files(path) if pack.with_suffix(".idx").exists()}
    replace_file(path / PACKS_FILE, "".join(f"{name}\n" for name in sorted(names)).encode())


def _read_pack_list(path: Path) -> set[str]:
    try:
        return set((path / PACKS_FILE).read_text(errors="replace").split())
    except OSError:
        return set()


def _read_tail(file: Path, length: int) -> bytes:
    with file.open("rb") as stream:
        stream.seek(max(0, file.stat().st_size - length))
        return stream.read()


def _is_initialized(path: Path) -> bool:
    """Return True if initialization finished. The redirect setting is written last."""
    if not (path / "HEAD").exists() or not (path / "objects").is_dir():
        return False
    config = path / "config"
    return config.exists() and REDIRECTS.partition(".")[2].lower() in config.read_text(errors="replace").lower()


@contextmanager
def mark_unfinished(path: Path) -> Iterator[None]:
    """Keep a marker file in the repository while the block writes to it. On success, record its packs and remove it.

    The marker remains if the writer dies or fails.
    """
    (path / UNFINISHED_FILE).touch()
    yield
    record_packs(path)
    (path / UNFINISHED_FILE).unlink(missing_ok=True)


def get_local_ref(ref: Ref) -> str:
    """Return the local ref that records the last fetch of a remote ref."""
    return LOCAL_REF_PREFIX + hashlib.sha256(ref.full.encode()).hexdigest()[:32]


def read_ref(store: ObjectStore, name: str) -> str | None:
    """Return the target of a local ref, or None."""
    ref = store.repository.references.get(name)
    return str(ref.target) if ref is not None else None


def list_pack_files(path: Path) -> list[Path]:
    """Return the clone's pack files, largest first."""
    packs = (path / "objects" / "pack").glob("pack-*.pack")
    return sorted(packs, key=lambda pack: pack.stat().st_size, reverse=True)


def _remove_leftovers(path: Path) -> None:
    for pattern in _LEFTOVERS:
        for file in path.glob(pattern):
            file.unlink(missing_ok=True)
    pack = path / "objects" / "pack"
    for file in pack.glob("pack-*"):
        other = {".pack": ".idx", ".idx": ".pack"}.get(file.suffix)
        if other and not file.with_suffix(other).exists():
            file.unlink(missing_ok=True)
    (path / INCOMING).unlink(missing_ok=True)


def _drop_dangling_refs(store: ObjectStore) -> None:
    for name in list(store.repository.references):
        target = read_ref(store, name)
        if target is None or not store.contains(target):
            store.repository.references.delete(name)


def _write_shallow_edges(store: ObjectStore) -> None:
    """Rewrite the `shallow` file with the commits that lack a parent in the clone, or delete it if there are none.

    An interrupted fetch may have left it wrong. The server would then assume that the clone has all ancestors of its
    refs, and never send them.
    """
    tips = []
    for name in store.repository.references:
        target = read_ref(store, name)
        if target is not None:
            obj = store.read(target)
            tips.append(store.tag(target).target if obj.kind == "tag" else target)
    edges = sorted(
        commit
        for commit in list_reachable(store, tips)
        if any(not store.contains(parent) for parent in store.links(commit).parents)
    )
    file = store.path / "shallow"
    if edges:
        file.write_text("".join(f"{commit}\n" for commit in edges))
    else:
        file.unlink(missing_ok=True)


def is_valid_clone(path: Path) -> bool:
    """Return True if the clone is complete and opens, and every ref points to a readable object."""
    try:
        if _has_truncated_files(path):
            return False
        with ObjectStore.open(path) as store:
            for name in store.repository.references:
                target = read_ref(store, name)
                if target is None or compute_object_id((obj := store.read(target)).kind, obj.data) != target:
                    return False
    except GitopsError, pygit2.GitError, OSError, ValueError:
        return False
    return True
