"""List the files of a local checkout for `gitops-ctl check`. Symlinks are not followed."""

import os
import stat
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.documents.files.renderers import is_renderer_file, list_candidates_above
from gitops_ctl.documents.files.selection import (
    CONTROL_DIRECTORY,
    SUBMODULE,
    SelectableFile,
    has_ignore_name,
    is_document_name,
    is_symlink,
)

_ROOT_MARKERS: Final = (CONTROL_DIRECTORY, ".git")

Stamp: TypeAlias = tuple[int, int, int, int]
"""Size, mtime and ctime in nanoseconds, and inode number: the stat data that Git's index also uses."""


class WorkFile(NamedTuple):
    """A file in a checkout. `path` is slash-separated and relative to the root."""

    path: str
    mode: int
    stamp: Stamp


def scan_worktree(root: Path, *, path: str = "", excluded: Collection[str] = ()) -> Iterator[WorkFile]:
    """Yield the documents, ignore files, symlinks and submodules under `root/path`, in no particular order.

    Hidden directories are skipped, as are the paths in `excluded`. Renderer files are included, also those above
    `path`.

    Raises:
        OSError: a directory cannot be read.
    """
    for name in list_candidates_above(path):
        if name not in excluded and (root / name).is_file():
            yield _to_work_file(name, (root / name).lstat())
    stack = [path]
    while stack:
        directory = stack.pop()
        with os.scandir(root / directory) as entries:
            for entry in entries:
                name = f"{directory}/{entry.name}" if directory else entry.name
                if name in excluded:
                    continue
                if entry.is_dir(follow_symlinks=False):
                    if os.path.lexists(f"{entry.path}/.git"):
                        yield WorkFile(name, SUBMODULE, (0, 0, 0, 0))
                    elif not entry.name.startswith("."):
                        stack.append(name)
                elif entry.is_symlink() or is_document_name(name) or has_ignore_name(name) or is_renderer_file(name):
                    yield _to_work_file(name, entry.stat(follow_symlinks=False))


def read_entry(entry: SelectableFile, *, root: Path) -> bytes:
    """Return an entry's content as Git would store it; for a symlink, that is its target.

    Raises:
        OSError: the entry cannot be read.
    """
    file = root / entry.path
    return os.fsencode(file.readlink()) if is_symlink(entry) else file.read_bytes()


def list_control_files(root: Path) -> tuple[WorkFile, ...]:
    """Return the trust policy and consent files in `.gitops-ctl`, sorted by path."""
    return tuple(
        item for item in _list_control_entries(root) if is_document_name(item.path) and stat.S_ISREG(item.mode)
    )


def list_control_links(root: Path) -> tuple[WorkFile, ...]:
    """Return the symlinks in `.gitops-ctl`, or the directory itself if it is a symlink."""
    return tuple(item for item in _list_control_entries(root) if is_symlink(item))


def _list_control_entries(root: Path) -> list[WorkFile]:
    directory = root / CONTROL_DIRECTORY
    paths = [directory] if directory.is_symlink() else directory.rglob("*")
    return sorted(_to_work_file(path.relative_to(root).as_posix(), path.lstat()) for path in paths)


def is_root(directory: Path) -> bool:
    """Return True if the directory contains `.gitops-ctl` or `.git`."""
    return any((directory / marker).exists() for marker in _ROOT_MARKERS)


def find_repository_root(path: Path) -> Path:
    """Return the nearest directory at or above `path` with `.gitops-ctl` or `.git`, or else that of `path`."""
    start = path.resolve()
    if not start.is_dir():
        start = start.parent
    for directory in (start, *start.parents):
        if is_root(directory):
            return directory
    return start


def _to_work_file(path: str, status: os.stat_result) -> WorkFile:
    stamp = (status.st_size, status.st_mtime_ns, status.st_ctime_ns, status.st_ino)
    return WorkFile(path, stat.S_IFMT(status.st_mode), stamp)
