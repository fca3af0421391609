"""The paths that `gitops-ctl check` reads and reports on, and what Git knows about them."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pygit2


@dataclass(frozen=True, slots=True)
class CheckScope:
    """The paths that `gitops-ctl check` reads, and those that it reports on. All are relative to `root`.

    Attributes:
        directories: directories to read.
        excluded: paths below them to skip.
        shown_files, shown_directories: where diagnostics are reported, including the escaped spellings.
    """

    root: Path
    directories: tuple[str, ...]
    excluded: frozenset[str]
    shown_files: frozenset[str]
    shown_directories: tuple[str, ...]

    def shows(self, file: str) -> bool:
        """Return True if diagnostics in `file` are reported."""
        return file in self.shown_files or any(
            is_within(file, directory=directory) for directory in self.shown_directories
        )


def is_within(path: str, directory: str) -> bool:
    """Return True if `path` is `directory` or below it. An empty `directory` is the root, and contains every path."""
    return not directory or path == directory or path.startswith(f"{directory}/")


def list_unknown_paths(root: Path, missing: Sequence[Path]) -> list[Path]:
    """Return those of the missing paths that are neither in Git's index nor in any commit."""
    if not missing:
        return []
    from gitops_ctl.core.repository.checkout import find_repository  # noqa: PLC0415 - libgit2 is slow to import

    unknown = list(missing)
    if root.exists() and (repository := find_repository(root)) is not None:
        base = Path(repository.workdir or root).resolve()
        names = {path: path.relative_to(base).as_posix() for path in missing if path.is_relative_to(base)}
        unknown = [path for path in unknown if path not in names or names[path] not in repository.index]
        for tree in _walk_trees(repository):
            unknown = [path for path in unknown if path not in names or names[path] not in tree]
            if not unknown:
                break
    return unknown


def _walk_trees(repository: pygit2.Repository) -> Iterable[pygit2.Tree]:
    """Return the tree of every commit that is reachable from HEAD or a branch."""
    if repository.head_is_unborn:
        return ()
    walker = repository.walk(repository.head.target)
    for name in repository.branches:
        if not isinstance(tip := repository.branches[name].target, str):
            walker.push(tip)
    return (commit.tree for commit in walker)


def list_changed_files(repository: pygit2.Repository, root: Path) -> set[str]:
    """Return the files below `root` that `git status` shows, relative to `root`."""
    import pygit2  # noqa: PLC0415 - libgit2 is slow to import

    base = Path(repository.workdir).resolve()
    clean = (pygit2.enums.FileStatus.CURRENT, pygit2.enums.FileStatus.IGNORED)
    changed = [base / path for path, status in repository.status().items() if status not in clean]
    return {path.relative_to(root).as_posix() for path in changed if root in path.parents}
