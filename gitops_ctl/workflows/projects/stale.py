"""Find stale resolved files: those that differ from what their Network as Code data now resolves to."""

import posixpath
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.worktree import find_repository_root, is_root
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.export import find_source, format_resolve_command
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import Origin
from gitops_ctl.workflows.projects.resolve import plan_update
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache, open_resolve_cache
from gitops_ctl.workflows.projects.trees import (
    RepositoryTree,
    ResolveTarget,
    find_resolved_files,
    open_commit_tree,
    open_work_tree,
)


@dataclass(frozen=True, slots=True)
class StaleDirectory:
    """A directory of resolved files that do not match their data. All paths are relative to the top of the checkout.

    Attributes:
        root: the project that has the data.
        files: those that `command` would write or remove; all of them if there is an `error`.
        error: why the data cannot be resolved, if it cannot.
        configs: the names of the device configurations in `files`, if the data can be resolved.
    """

    root: str
    directory: str
    files: tuple[str, ...]
    command: str
    error: str = ""
    configs: tuple[str, ...] = ()

    @property
    def message(self) -> str:
        """One sentence with the cause and the fix."""
        start = f"the resolved files in {self.directory or '.'} are stale"
        if self.error:
            return f"{start}: their data cannot be resolved ({self.error}); correct it and run `{self.command}`"
        names = format_list([posixpath.basename(path) for path in self.files], limit=3)
        return f"{start} ({names}), so the data is not what gets applied; run `{self.command}` and commit the result"

    def to_json(self) -> JsonObject:
        return {"directory": self.directory, "files": list(self.files), "command": self.command, "error": self.error}


def find_stale(directory: Path, revision: str | None) -> list[StaleDirectory]:
    """Return the stale directories in `revision` of the checkout that contains `directory`, or else in its work tree."""
    if revision:
        return find_stale_in_commit(directory, revision)
    root = find_repository_root(directory)
    return find_stale_in_checkout(root) if is_root(root) else []


def find_stale_in_checkout(checkout: Path) -> list[StaleDirectory]:
    """Return the directories of a working tree whose resolved files do not match their data. `checkout` is its top."""
    with open_resolve_cache(checkout) as cache:
        return find_stale_in_tree(open_work_tree(checkout), cache)


def find_stale_in_commit(checkout: Path, revision: str) -> list[StaleDirectory]:
    """Return the directories whose resolved files do not match their data in one commit of a checkout."""
    from gitops_ctl.trust.checkout import open_checkout  # noqa: PLC0415 - it loads the verifier and its cryptography

    with open_checkout(checkout) as opened, open_resolve_cache(opened.path) as cache:
        return find_stale_in_tree(open_commit_tree(opened.store, opened.commit(revision)), cache)


def find_stale_in_tree(tree: RepositoryTree, cache: ResolveCache) -> list[StaleDirectory]:
    """Return the directories of a tree whose resolved files do not match their Network as Code data.

    Files that were resolved from data outside the repository cannot be checked, and are skipped. So are ignored files
    that no Sync reads.
    """
    resolved = find_resolved_files(replace(tree, ignored=()))
    devices = (
        _check_devices(tree.files, target, paths, cache)
        for target, paths in sorted(resolved.devices.items())
        if is_in_repository(target.root)
    )
    return [*filter(None, devices), *_check_controllers(tree.files, resolved.controllers)]


def is_in_repository(root: str) -> bool:
    """Return True unless a project's normalized path, relative to the checkout, is absolute or leads out of it."""
    return not f"{root}/".startswith(("../", "/")) or not root


def _check_devices(
    files: ProjectFiles, target: ResolveTarget, paths: Sequence[str], cache: ResolveCache
) -> StaleDirectory | None:
    update = plan_update(files, target, cache)
    plan = update.plan
    command = format_resolve_command(target.root, target.directory)
    # A value that fails validation does not make a file stale: a later release may validate more.
    if error := _describe_first_error((*update.project.problems, *plan.problems)):
        return StaleDirectory(target.root, target.directory, tuple(paths), command, error)
    changed = tuple(sorted((*plan.created, *plan.changed, *plan.removed)))
    if not changed:
        return None

    # A file that the data no longer has is named after its object, as the resolver writes it.
    names = {file.path: file.name for file in update.files}
    configs = tuple(names.get(path, Path(path).stem) for path in (*plan.changed, *plan.removed))
    return StaleDirectory(target.root, target.directory, changed, command, configs=configs)


def _check_controllers(files: ProjectFiles, documents: Sequence[Document]) -> Iterator[StaleDirectory]:
    """Yield an entry for each resolved NetworkControllerConfig that does not match its data, or has errors."""
    for document in documents:
        root = find_source(document.file, document.tree, kinds=(document.id.kind,))
        if root is None or not is_in_repository(root):
            continue
        # Device projects need no adapter.
        from gitops_ctl.workflows.projects.check import check_controller_file  # noqa: PLC0415

        problems, command = check_controller_file(files, document, root)
        if any(problem.is_error for problem in problems):
            error = _describe_first_error(problem for problem in problems if problem.file != document.file)
            yield StaleDirectory(root, posixpath.dirname(document.file), (document.file,), command, error)


def _describe_first_error(problems: Iterable[Diagnostic]) -> str:
    errors = (problem for problem in problems if problem.is_error)
    return next((f"{Origin(error.file, error.line, error.column)}: {error.message}" for error in errors), "")
