"""What the arguments of `gitops-ctl check` stand for: what is read, and whose findings are shown."""

import os
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.documents.renderers import is_renderer_file
from gitops_ctl.documents.tree import has_ignore_name, is_document_name, shown_name
from gitops_ctl.documents.worktree import is_root, repository_root
from gitops_ctl.git.program import ignored_by_git

if TYPE_CHECKING:
    import pygit2

_STDIN: Final = "-"
_NAC_INPUT_SUFFIXES: Final = (".tf", ".tftpl", ".tpl")


@dataclass(frozen=True, slots=True)
class Scope:
    """Paths begin at `root`.

    Attributes:
        folders: what is read, but for `without`.
        shown_files, shown_folders: where findings are shown; also as they are named with escapes.
    """

    root: Path
    folders: tuple[str, ...]
    without: frozenset[str]
    shown_files: frozenset[str]
    shown_folders: tuple[str, ...]

    def shows(self, file: str) -> bool:
        """`file` as a finding names it."""
        return file in self.shown_files or any(_is_within(file, folder=folder) for folder in self.shown_folders)


def target_of(paths: Sequence[str], *, changed: bool) -> Scope:
    """With a file among the paths the whole repository is read.

    Raises:
        click.UsageError: a path is outside of the repository, or it is not there and never was.
    """
    named = [_located(Path(path)) for path in paths or ["."] if path != _STDIN]
    listed = [_located(Path(name)) for name in _names_from_stdin()] if _STDIN in paths else []
    folders = [path for path in named if path.is_dir() and not path.is_symlink()]
    places = [*named, *listed] or [Path.cwd()]
    root = repository_root(places[0] if places[0] in folders or not (named or listed) else places[0].parent)
    inside = {path: _below(root, path) for path in (*named, *listed)}
    _require_known(root, [path for path in inside if not os.path.lexists(path)])
    read = tuple(inside[path] for path in folders)
    files = {name for path, name in inside.items() if path not in folders}
    # What is asked for by name is checked, whatever Git thinks of it.
    without = {one for one in ignored_by_git(root) if not any(_is_within(name, folder=one) for name in inside.values())}
    return Scope(
        root=root,
        folders=tuple(dict.fromkeys(("", *read))) if files or not read else read,
        without=frozenset(without),
        shown_files=frozenset(map(shown_name, (files | _changed_files(root)) if changed else files)),
        shown_folders=() if changed else (*read, *(name.encode("unicode_escape").decode() for name in read)),
    )


def open_repository(root: Path) -> "pygit2.Repository":
    """The Git repository that holds the root.

    Raises:
        click.UsageError: there is none, or it is bare.
        Refused: it is of a format that cannot be read.
    """
    # Only some options need Git; libgit2 takes longer to load than a run takes that finds everything known.
    from gitops_ctl.git.checkout import repository_at  # noqa: PLC0415

    repository = repository_at(root)
    if repository is None or not repository.workdir:
        raise click.UsageError(f"{root} is in no checkout of a Git repository")
    return repository


def _is_within(path: str, *, folder: str) -> bool:
    return not folder or path == folder or path.startswith(f"{folder}/")


def _names_from_stdin() -> list[str]:
    """Those that a finding could be about."""
    names = [_unquoted(line) for line in sys.stdin.read().splitlines() if line]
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


def _unquoted(line: str) -> str:
    """Git writes a name with unusual characters in quotes, with the escapes of C."""
    if not (line.startswith('"') and line.endswith('"')):
        return line
    return os.fsdecode(os.fsencode(line[1:-1]).decode("unicode_escape", "replace").encode("latin-1", "replace"))


def _located(path: Path) -> Path:
    """The absolute path.  A symlink stands for itself, unless it leads to a folder from outside of any repository."""
    if path.is_symlink() and (not path.is_dir() or is_root(repository_root(path.parent))):
        return path.parent.resolve() / path.name
    return Path(os.path.realpath(path))


def _below(root: Path, path: Path) -> str:
    if not path.is_relative_to(root):
        raise click.BadParameter(f"{path} is not in the repository {root}", param_hint="PATH")
    return "" if path == root else path.relative_to(root).as_posix()


def _require_known(root: Path, missing: Sequence[Path]) -> None:
    """A list of changed files names deleted ones too; any other name that is not there is a mistake."""
    if not missing:
        return
    from gitops_ctl.git.checkout import repository_at  # noqa: PLC0415 - see open_repository

    left = list(missing)
    if root.exists() and (repository := repository_at(root)) is not None:
        base = Path(repository.workdir or root).resolve()
        names = {path: path.relative_to(base).as_posix() for path in missing if path.is_relative_to(base)}
        left = [path for path in left if path not in names or names[path] not in repository.index]
        for tree in _trees(repository):
            left = [path for path in left if path not in names or names[path] not in tree]
            if not left:
                break
    if left:
        raise click.BadParameter(f"there is no {os.path.relpath(left[0])}", param_hint="PATH")


def _trees(repository: "pygit2.Repository") -> Iterable["pygit2.Tree"]:
    """Of every commit that HEAD or a branch leads to."""
    if repository.head_is_unborn:
        return ()
    walker = repository.walk(repository.head.target)
    for name in repository.branches:
        if not isinstance(tip := repository.branches[name].target, str):
            walker.push(tip)
    return (commit.tree for commit in walker)


def _changed_files(root: Path) -> set[str]:
    import pygit2  # noqa: PLC0415 - see open_repository

    repository = open_repository(root)
    base = Path(repository.workdir).resolve()
    clean = (pygit2.enums.FileStatus.CURRENT, pygit2.enums.FileStatus.IGNORED)
    changed = [base / path for path, status in repository.status().items() if status not in clean]
    return {path.relative_to(root).as_posix() for path in changed if root in path.parents}
