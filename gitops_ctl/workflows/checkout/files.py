"""Read all files of a checkout for a search, with limits on their number and size."""

import os
import posixpath
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.edit.lines import MAX_EDITABLE_BYTES

MAX_ENTRIES: Final = 50_000
MAX_BYTES: Final = 2**29
_SKIPPED_DIRECTORIES: Final = frozenset({".git", ".terraform", "node_modules", ".venv", "__pycache__"})
_HINT: Final = "pass a checkout of the repository, or a directory inside one"


def read_checkout_files(root: Path) -> dict[str, bytes]:
    """Return the content of a checkout's regular files by relative path.

    Symbolic links, files too large to edit, and directories such as `.git` and `node_modules` are skipped.

    Raises:
        Refused: USAGE, the directory has too many entries or too many bytes.
        OSError: a file cannot be read.
    """
    require_checkout(root)
    files: dict[str, bytes] = {}
    remaining = MAX_BYTES
    for entry in _walk(root):
        status = entry.stat(follow_symlinks=False)
        if not stat.S_ISREG(status.st_mode) or status.st_size > MAX_EDITABLE_BYTES:
            continue
        remaining -= status.st_size
        if remaining < 0:
            raise _too_large_error(root, f"more than {MAX_BYTES // 2**20} MiB of files")
        file = Path(entry.path)
        files[file.relative_to(root).as_posix()] = file.read_bytes()
    return files


def require_checkout(root: Path) -> None:
    """Reject a directory with too many entries to be a checkout, before any file is read.

    Raises:
        Refused: USAGE.
    """
    for number, _ in enumerate(_walk(root), start=1):
        if number > MAX_ENTRIES:
            raise _too_large_error(root, f"more than {MAX_ENTRIES} files and directories")


def normalize_repository_path(text: str) -> str:
    """Normalize a path to the form that Git uses, because other spellings match other trust rules.

    Raises:
        Refused: USAGE, the path is not inside a repository.
    """
    path = posixpath.normpath(text)
    if not text.isprintable() or path.partition("/")[0] in ("", ".", ".."):
        hint = "use a path relative to the repository root, such as clusters/north.yaml"
        raise Refused(f"{text!r} is not a path inside a repository", code=ErrorCode.USAGE, hint=hint)
    return path


def _walk(root: Path) -> Iterator[os.DirEntry[str]]:
    """Yield the files and directories below `root` in a stable order, skipping `.git`, `node_modules` and the like."""
    stack = [str(root)]
    while stack:
        try:
            with os.scandir(stack.pop()) as scanner:
                entries = sorted(scanner, key=lambda entry: entry.name)
        except OSError:
            continue  # unreadable, or deleted in the meantime
        for entry in entries:
            if not entry.is_dir(follow_symlinks=False):
                yield entry
            elif entry.name not in _SKIPPED_DIRECTORIES:
                yield entry
                stack.append(entry.path)


def _too_large_error(root: Path, what: str) -> Refused:
    return Refused(f"the directory contains {what}", code=ErrorCode.USAGE, subject=str(root), hint=_HINT)
