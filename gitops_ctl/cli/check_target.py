"""Turn the arguments of `gitops-ctl check` into the paths to read and the paths to report on."""

import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.core.repository.git_cli import list_git_ignored
from gitops_ctl.documents.files.renderers import is_renderer_file
from gitops_ctl.documents.files.selection import format_path, has_ignore_name, is_document_name
from gitops_ctl.documents.files.worktree import find_repository_root, is_root
from gitops_ctl.workflows.checkout.scope import CheckScope, is_within, list_changed_files, list_unknown_paths

if TYPE_CHECKING:
    import pygit2

_STDIN: Final = "-"
_NAC_INPUT_SUFFIXES: Final = (".tf", ".tftpl", ".tpl")


def build_check_scope(paths: Sequence[str], *, changed: bool) -> CheckScope:
    """Turn the path arguments of `check` into the directories to read and the paths to report on.

    If any of them is a file, the whole repository is read. `-` reads file names from stdin. With `changed`, only the
    named files and those that `git status` shows are reported on.

    Raises:
        click.UsageError: a path is outside the repository, or neither exists nor ever existed in it.
    """
    named = [_resolve_path(Path(path)) for path in paths or ["."] if path != _STDIN]
    listed = [_resolve_path(Path(name)) for name in _read_names_from_stdin()] if _STDIN in paths else []
    directories = [path for path in named if path.is_dir() and not path.is_symlink()]
    candidates = [*named, *listed] or [Path.cwd()]
    top = find_repository_root(
        candidates[0] if candidates[0] in directories or not (named or listed) else candidates[0].parent
    )
    root = top if is_root(top) else _find_project_root(top)
    inside = {path: _relative_path(root, path) for path in (*named, *listed)}
    # A list of changed files may include deleted ones, so a missing path is an error only if Git never had it.
    if unknown := list_unknown_paths(root, [path for path in inside if not os.path.lexists(path)]):
        raise click.BadParameter(f"{os.path.relpath(unknown[0])} does not exist", param_hint="PATH")
    read = tuple(inside[path] for path in directories)
    files = {name for path, name in inside.items() if path not in directories}
    # A path that is named explicitly is checked even if Git ignores it.
    excluded = {
        item for item in list_git_ignored(root) if not any(is_within(name, directory=item) for name in inside.values())
    }
    shown = files | list_changed_files(open_repository(root), root) if changed else files
    return CheckScope(
        root=root,
        directories=tuple(dict.fromkeys((_relative_path(root, top), *read))) if files or not read else read,
        excluded=frozenset(excluded),
        shown_files=frozenset(map(format_path, shown)),
        shown_directories=() if changed else (*read, *(name.encode("unicode_escape").decode() for name in read)),
    )


def _find_project_root(directory: Path) -> Path:
    """Return the Network as Code project around a directory that is in no repository, or else that directory.

    Templates and resolved files name their paths from the directory that holds `data/`.
    """
    if (directory / "data").is_dir():
        return directory
    if directory.name == "data":
        return directory.parent

    here = Path.cwd()
    return here if directory.is_relative_to(here) and any(here.glob("data/*.nac.y*ml")) else directory


def open_repository(root: Path) -> pygit2.Repository:
    """Open the Git repository that contains `root`.

    Raises:
        click.UsageError: there is none, or it is bare.
        Refused: its format is not supported.
    """
    # Only some options need Git, and libgit2 takes longer to import than a cached run takes.
    from gitops_ctl.core.repository.checkout import find_repository  # noqa: PLC0415

    repository = find_repository(root)
    if repository is None or not repository.workdir:
        raise click.UsageError(f"{root} is not in a Git checkout")
    return repository


def _read_names_from_stdin() -> list[str]:
    """Read file names from stdin and keep those that can have diagnostics."""
    names = [_unquote(line) for line in sys.stdin.read().splitlines() if line]
    return [
        name
        for name in names
        if is_document_name(name)
        or has_ignore_name(name)
        or is_renderer_file(name)
        or name.endswith(_NAC_INPUT_SUFFIXES)
        or Path(name).is_symlink()
        or Path(name, ".git").exists()
    ]


def _unquote(line: str) -> str:
    """Undo the C-style quoting that Git applies to names with unusual characters."""
    if not (line.startswith('"') and line.endswith('"')):
        return line
    return os.fsdecode(os.fsencode(line[1:-1]).decode("unicode_escape", "replace").encode("latin-1", "replace"))


def _resolve_path(path: Path) -> Path:
    """Return the absolute path with symlinks resolved.

    If the path itself is a symlink, it is followed only if it leads to a directory and lies outside any repository.
    """
    if path.is_symlink() and (not path.is_dir() or is_root(find_repository_root(path.parent))):
        return path.parent.resolve() / path.name
    return Path(os.path.realpath(path))


def _relative_path(root: Path, path: Path) -> str:
    if not path.is_relative_to(root):
        raise click.BadParameter(f"{path} is not in the repository {root}", param_hint="PATH")
    return "" if path == root else path.relative_to(root).as_posix()
