"""Find the checkout of a Network as Code project on disk, and plan and write its directory of resolved files."""

import os
import tempfile
from dataclasses import replace
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.config.explain.deleted_record import record_deleted_values
from gitops_ctl.documents.files.worktree import find_repository_root, is_root
from gitops_ctl.documents.nac.export import ExportOptions, ExportPlan, plan_export
from gitops_ctl.documents.nac.files import DirectoryFiles, ProjectFiles
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.workflows.projects.hand_edits import record_written


class OutputFiles(DirectoryFiles):
    """Reads the directory of resolved files, which may be outside the checkout, by checkout-relative paths."""

    def __init__(self, checkout: Path, directory: Path) -> None:
        super().__init__(checkout)
        self._prefix = os.path.relpath(directory, checkout)
        self._directory = directory

    def list_directory(self, path: str) -> list[str]:
        return [f"{self._prefix}/{name}" for name in os.listdir(self._directory)]

    def read_file(self, path: str) -> bytes:
        file = self._directory / Path(path).name
        return b"" if file.is_symlink() else file.read_bytes()


def plan_resolved_files(
    project: ResolvedProject, path: Path, directory: Path, options: ExportOptions, files: ProjectFiles | None = None
) -> ExportPlan:
    """Return the changes that would update the resolved files in `directory` from the project at `path`.

    `project` is the result of resolving it, and must have no errors. Nothing is written. `files` stand in for
    those on disk.
    """
    checkout = find_checkout(path)
    directory = directory.resolve()
    # Paths in the plan are relative to the checkout, like those of the data, even if DIR is outside of it.
    return plan_export(
        project,
        files or OutputFiles(checkout, directory),
        os.path.relpath(directory, checkout),
        source=Path(os.path.relpath(path.resolve(), directory)).as_posix(),
        options=replace(options, record=record_deleted_values),
        has_moved=lambda source: not os.path.exists(directory / source),
    )


def write_resolved_files(project: ResolvedProject, path: Path, directory: Path, options: ExportOptions) -> ExportPlan:
    """Update the resolved files in `directory` from the Network as Code project at `path`, and return the plan.

    Nothing is written if the plan has problems.
    """
    plan = plan_resolved_files(project, path, directory, options)
    if not plan.problems:
        write_plan(plan, find_checkout(path), directory.resolve())
    return plan


def write_plan(plan: ExportPlan, checkout: Path, directory: Path) -> None:
    """Write a plan's new and changed resolved files into `directory`, and delete its removed ones.

    The plan must have no problems. A file system error is raised as BlockedError.
    """
    try:
        _write_files(directory, {Path(name).name: data for name, data in (plan.created | plan.changed).items()})
        for name in plan.removed:
            (checkout / name).unlink()
    except OSError as error:
        hint = "make the directory writable or free some space, then run the command again"
        message = f"the resolved files cannot be written: {error.strerror}"
        raise BlockedError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(directory), hint=hint) from None
    record_written(checkout, plan)


def _write_files(directory: Path, contents: dict[str, bytes]) -> None:
    """Write files into a directory. All are staged first, so that a full disk replaces none of them."""
    if not contents:
        return
    directory.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".nac-resolve-", dir=directory) as staging:
        for name, data in contents.items():
            Path(staging, name).write_bytes(data)
        for name in contents:
            Path(staging, name).replace(directory / name)


def find_checkout(path: Path) -> Path:
    """Return the top directory that the resolver may read for the project at `path`.

    That is the repository's root. Outside a repository it is the project itself, or the parent of a `data` directory.
    """
    checkout = find_repository_root(path)
    return checkout.parent if checkout.name == "data" and not is_root(checkout) else checkout


def find_root(path: Path) -> str:
    """Return a project's `path` relative to its checkout; empty for the checkout itself."""
    root = path.resolve().relative_to(find_checkout(path)).as_posix()
    return "" if root == "." else root
