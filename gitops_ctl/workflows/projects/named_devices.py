"""Resolves a few devices of a project, without parsing the files of the others."""

from collections.abc import Collection, Sequence

from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.incremental import InputDigests, NamedDevices
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.documents.nac.sections import DataSection
from gitops_ctl.workflows.projects.resolve import resolve_files
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache


class NamedResolver:
    """Resolves devices of the project at `root` by their names. `cache` tells which files have which devices.

    Later calls may edit the configuration in the files of the first one. Each text is parsed once.
    """

    def __init__(self, root: str, cache: ResolveCache) -> None:
        known = (result.inputs for key, result in cache.results.items() if key.startswith(f"{root}\0"))
        self._root = root
        self._selection = NamedDevices(next(known, InputDigests()))

    def resolve(self, files: ProjectFiles, names: Collection[str] | None) -> ResolvedProject:
        """Return the devices with these object names, or all."""
        self._selection.wanted = names
        project = resolve_files(files, self._root, selection=self._selection)
        if self._selection.is_valid:
            return project
        return resolve_files(files, self._root, selection=self._selection.widen())

    def get_sections(self, product: str) -> Sequence[DataSection]:
        """Return the sections of all data files of the last call, below a top-level key such as `iosxe`."""
        return self._selection.sections.get(product, ())
