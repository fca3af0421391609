"""Find the file and the line behind the cause of a consequence: in the data, or else in the configuration's own file."""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import nullcontext
from functools import cached_property
from pathlib import Path

from gitops_ctl.devices.config.objects import get_inline, view_config
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.consequences.model import Cause
from gitops_ctl.devices.consequences.text import find_pointer
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.model import ResolvedDevice
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.workflows.projects.named_devices import NamedResolver
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache, open_resolve_cache
from gitops_ctl.workflows.projects.stale import is_in_repository
from gitops_ctl.workflows.projects.trees import open_commit_tree


class PlaceFinder:
    """Finds the places of causes in one commit. A device that `updates` has not resolved is resolved when needed.

    The cache of a `checkout` then spares parsing the data of the other devices.
    """

    def __init__(
        self,
        files: NetworkFiles,
        commit: str,
        versions: Iterable[ConfigVersion],
        updates: Sequence[DirectoryUpdate],
        checkout: Path | None,
    ) -> None:
        self._checkout = checkout
        self._files = files
        self._commit = commit
        self._versions: dict[str, list[ConfigVersion]] = {}
        for version in versions:
            self._versions.setdefault(version.device, []).append(version)
        self._known = {(item.target.root, own.object_name): own for item in updates for own in item.project.devices}

    def find(self, cause: Cause) -> str:
        """Return `FILE:LINE` of the key behind a cause, or of the nearest key above it; "" if there is no such file."""
        pointer = find_pointer(cause)
        documents = [
            item for version in self._versions.get(cause.device, ()) if (item := self._files.find_document(version))
        ]
        if not documents:
            return ""

        # The configurations of one device have top-level keys of their own.
        key = next(iter(parse_pointer(pointer)), "")
        document = next((item for item in documents if key in get_inline(view_config(item.tree))), documents[0])
        if (device := self._find_resolved(document)) is not None:
            origin = device.find_origin(pointer)
            return f"{origin.file}:{origin.line}" if origin.line else origin.file
        return f"{document.file}:{document.where(f'/spec/source/inline{pointer}')[0]}"

    def _find_resolved(self, document: Document) -> ResolvedDevice | None:
        root = find_source(document.file, document.tree)
        if root is None or not is_in_repository(root):
            return None
        return self._known.get((root, document.id.name)) or self._others.get((root, document.id.name))

    @cached_property
    def _others(self) -> Mapping[tuple[str, str], ResolvedDevice]:
        versions = (version for own in self._versions.values() for version in own)
        documents = [document for version in versions if (document := self._files.find_document(version))]
        roots = {root for item in documents if (root := find_source(item.file, item.tree)) is not None}
        names = {item.id.name for item in documents}
        files = open_commit_tree(self._files.store, self._commit).files
        with open_resolve_cache(self._checkout) if self._checkout else nullcontext(ResolveCache()) as cache:
            resolvers = [NamedResolver(root, cache) for root in filter(is_in_repository, sorted(roots))]
        projects = (resolver.resolve(files, names) for resolver in resolvers)
        return {(project.root, device.object_name): device for project in projects for device in project.devices}
