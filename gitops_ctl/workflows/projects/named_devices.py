"""Resolves a few devices of a project, without parsing the files of the others."""

from collections.abc import Collection, Sequence
from functools import partial

from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.incremental import ChangedDevices, NamedDevices
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.documents.nac.sections import DataSection
from gitops_ctl.workflows.projects.resolve import resolve_files
from gitops_ctl.workflows.projects.resolve_cache import KnownResult, ResolveCache


def find_result(cache: ResolveCache, root: str) -> KnownResult:
    """Return the result of a project for one of its output directories; an empty one if there is none."""
    return next((result for key, result in cache.results.items() if key.startswith(f"{root}\0")), KnownResult())


class NamedResolver:
    """Resolves devices of the project at `root` by their names. `cache` tells which files have which devices.

    Later calls may edit the configuration in the files of the first one. Each text is parsed once.
    """

    def __init__(self, root: str, cache: ResolveCache) -> None:
        self._root = root
        self._selection = NamedDevices(find_result(cache, root).inputs)

    def resolve(self, files: ProjectFiles, names: Collection[str] | None) -> ResolvedProject:
        """Return the devices with these object names, or all."""
        return self._selection.resolve(partial(resolve_files, files, self._root), names)

    def get_sections(self, product: str) -> Sequence[DataSection]:
        """Return the sections of all data files of the last call, below a top-level key such as `iosxe`."""
        return self._selection.sections.get(product, ())


def resolve_changed(
    files: ProjectFiles, root: str, known: KnownResult, *, also: Collection[str]
) -> tuple[ResolvedProject, set[str]]:
    """Resolve the devices that changed since `known`, and those that the data names `also`. Any other has no error.

    Also return the paths of the others' resolved files.
    """
    selection = ChangedDevices(known.inputs, also=also)
    project = resolve_files(files, root, selection=selection)
    if not selection.is_valid:
        return resolve_files(files, root), set()
    return project, {file.path for name, file in known.files.items() if not selection.includes(name)}
