"""What `nac restore` and `nac adopt` share: finding the device's data, and writing and reporting the edit."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from pathlib import Path

import click

from gitops_ctl.cli.nac.history_source import HistorySource, source_options
from gitops_ctl.cli.nac.options import report_problems, select_device, show_path
from gitops_ctl.cli.output import echo
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.history.data_edit import DataEdit, DataEditor, Files, build_device_tree
from gitops_ctl.devices.config.history.states import StoredState
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.devices.yang.data.diff import diff_data, format_data_changes
from gitops_ctl.documents.edit.location import replace_file
from gitops_ctl.documents.nac.files import DirectoryFiles, RecordingFiles
from gitops_ctl.documents.nac.model import ResolvedDevice, ResolvedProject
from gitops_ctl.documents.nac.sections import DataSection
from gitops_ctl.workflows.projects.named_devices import NamedResolver
from gitops_ctl.workflows.projects.on_disk import find_checkout, find_root
from gitops_ctl.workflows.projects.resolve_cache import open_resolve_cache
from gitops_ctl.workflows.projects.trees import find_resolved_files, open_work_tree


def edit_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add the options that `nac restore` and `nac adopt` share: `source_options`, `--project` and `--dry-run`."""
    help_text = "The Network as Code project. Default: the one that the resolved files name."
    project = click.option("--project", type=click.Path(exists=True, path_type=Path), help=help_text)
    dry_run = click.option("--dry-run", is_flag=True, help="Show the edit, and write no file.")
    return source_options(project(dry_run(function)))


@dataclass(frozen=True, slots=True)
class AdoptOptions:
    """Where `nac adopt` reads and writes. With `is_partial`, it writes its edit even if that leaves something out."""

    source: HistorySource
    project: Path | None
    dry_run: bool
    is_partial: bool


class ProjectData:
    """Finds, resolves and edits the Network as Code data in the working tree: of the device `name`, or else of all."""

    def __init__(self, name: str, *, directory: Path, project: Path | None) -> None:
        self._name = name
        self.checkout = find_checkout(project or directory)
        self._root = find_root(project) if project else self._find_root()
        self._files = RecordingFiles(DirectoryFiles(self.checkout))
        with open_resolve_cache(self.checkout) as cache:
            self._resolver = NamedResolver(self._root, cache)

    @property
    def contents(self) -> Files:
        """The files that were read so far."""
        return dict(self._files.contents)

    def resolve(self, edited: Files, names: Collection[str] | None) -> ResolvedProject:
        """Resolve the devices with these object names, or all, with some files replaced."""
        files = RecordingFiles(self._files)
        files.contents.update(edited)
        return self._resolver.resolve(files, names)

    def get_sections(self, product: str) -> Sequence[DataSection]:
        """Return the places of the devices and groups in the files that were last resolved."""
        return self._resolver.get_sections(product)

    def resolve_valid(self) -> ResolvedProject:
        """Resolve the data as it is. An error is printed, and ends the command."""
        resolved = self.resolve({}, [self._name] if self._name else None)
        report_problems([problem for problem in validate_project(resolved) if problem.is_error], self.checkout)
        return resolved

    def save(self, files: Files) -> None:
        for path, content in files.items():
            replace_file((self.checkout / path).resolve(), content, before=self._files.contents[path])

    def write(self, files: Files, *, dry_run: bool, is_complete: bool) -> None:
        """Name the edited files and, unless `dry_run`, write them. `is_complete` says that nothing was left out."""
        self.save({} if dry_run else files)
        names = ", ".join(show_path(self.checkout, path) for path in files)
        if not names:
            echo("", "The data has this already; no file is edited." if is_complete else "No file is edited.")
        else:
            echo("", f"This would edit {names}." if dry_run else f"Edited {names}. Review and sign: gitops-ctl commit")

    def write_adoption(self, files: Files, options: AdoptOptions, *, is_complete: bool) -> None:
        """Write the files, unless something is left out and `options` do not allow that. Then exit with 1."""
        if is_complete or options.is_partial or not files:
            self.write(files, dry_run=options.dry_run, is_complete=is_complete)
        else:
            echo("", "No file is edited, because something is left out. To adopt the rest, add --partial.")
        if not is_complete:
            raise click.exceptions.Exit(1)

    def _find_root(self) -> str:
        targets = find_resolved_files(open_work_tree(self.checkout)).devices
        owners = {
            target.root for target, paths in targets.items() if any(Path(path).stem == self._name for path in paths)
        }
        if len(roots := owners or {target.root for target in targets}) != 1:
            wanted = self._name or "the devices"
            raise click.UsageError(f"the resolved files do not show which project has {wanted}; give --project")
        return roots.pop()


class DeviceData(ProjectData):
    """The data of one device, and an edit of it."""

    def __init__(self, name: str, *, directory: Path, project: Path | None) -> None:
        super().__init__(name, directory=directory, project=project)
        self._device = select_device(self.resolve_valid(), name)

    def create_editor(self, target: StoredState) -> DataEditor:
        return DataEditor(self._device, target, self.contents, self._resolve_edited)

    def create_adopter(self, target: StoredState) -> DataEditor:
        """Return an editor that may also take a list out of a group."""
        return DataEditor(self._device, target, self.contents, self._resolve_edited, self._keeps_others)

    def apply(self, edit: DataEdit, *, dry_run: bool) -> None:
        """Print the edit and, unless `dry_run`, write its files. Exit with 1 if the edit had to leave out a key."""
        show_edit(edit)
        self.write(edit.files, dry_run=dry_run, is_complete=not edit.left_out)
        if edit.left_out:
            raise click.exceptions.Exit(1)

    def _keeps_others(self, edited: Files) -> bool:
        before = self.resolve({}, None)
        after = self.resolve(edited, None)
        for old in before.devices:
            new = after.find_device(old.object_name)
            if new is None:
                return False
            if old.name != self._device.name and old.configuration != new.configuration:
                # The order of its lists may differ, which has no effect.
                tables = build_profile(old.driver).dialect.tables
                if any(diff_data(build_device_tree(old, tables), build_device_tree(new, tables))):
                    return False
        return True

    def _resolve_edited(self, edited: Files) -> ResolvedDevice | None:
        project = self.resolve(edited, [self._name])
        return (
            None if any(problem.is_error for problem in validate_project(project)) else project.find_device(self._name)
        )


def show_edit(edit: DataEdit) -> None:
    """Print what an edit changes and what it leaves out."""
    echo(*(f"  {line}" for line in format_data_changes(edit.changes)))
    for note in edit.notes:
        echo(f"note: {note}", err=True)
    if edit.left_out:
        echo("", "Left out:", *(f"  {key}: {cause}" for key, cause in edit.left_out.items()))
