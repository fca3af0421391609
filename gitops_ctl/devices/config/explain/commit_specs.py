"""Load the device configurations that differ between two commits. Only the files that differ are parsed."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.tree_documents import load_documents, read_if_named
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, ROLLOUT, SYNC, UPGRADE


@dataclass(frozen=True, slots=True)
class ChangedSpecs:
    """What differs between two commits.

    Attributes:
        files: all files that differ.
        before, after: the device configurations in those files, without the ones that are the same on both sides.
        kept: those of which only the metadata differs, such as a consent.
        tree: that of the newer commit.
        parent: the older commit; empty if there is none.
        devices_before, devices_after: all CiscoDevices in those files.
    """

    files: tuple[PathChange, ...]
    before: tuple[DeclaredSpec, ...]
    after: tuple[DeclaredSpec, ...]
    kept: frozenset[ObjectId]
    tree: str = ""
    parent: str = ""
    devices_before: tuple[Document, ...] = ()
    devices_after: tuple[Document, ...] = ()

    @property
    def is_only_consent(self) -> bool:
        """True if each changed file gives a configuration a new consent, and no spec changes."""
        before = {spec.id: spec.settings.items() for spec in self.before}
        given = [spec for spec in self.after if spec.id in self.kept and spec.settings.items() - before[spec.id]]
        return len(given) == len(self.after) and {spec.file for spec in given} == {file.path for file in self.files}


@dataclass(frozen=True, slots=True)
class EarlierSpec:
    """A configuration as a commit has it."""

    commit: str
    spec: DeclaredSpec


def load_changed_specs(
    store: ObjectStore, old: str, new: str, *, cache: DocumentCache | None = None, preloads: bool = True
) -> ChangedSpecs:
    """Return the files and device configurations that differ between two commits.

    `old` is empty if `new` has no parent. `cache` receives the parsed files, for other readers. `preloads` parses them all
    at once, on several cores; turn it off for a cache that has most of them.

    Raises:
        NotFound, Refused: an object is missing or malformed.
    """
    files = diff_trees(store, store.links(old).tree if old else None, store.links(new).tree)
    old_files = [(file.path, file.old) for file in files if file.old]
    new_files = [(file.path, file.new) for file in files if file.new]
    if cache is not None and preloads:
        _preload(store, cache, [*old_files, *new_files])

    before, devices_before = _load_side(store, old_files, cache)
    after, devices_after = _load_side(store, new_files, cache)
    trees = {document.id: document.tree for document in before}
    same = {document.id for document in after if trees.get(document.id) == document.tree}
    kept = {item.id for item in after if item.id in trees and trees[item.id].get("spec") == item.tree.get("spec")}

    def read(documents: list[Document]) -> tuple[DeclaredSpec, ...]:
        return tuple(read_device_spec(item.tree, file=item.file) for item in documents if item.id not in same)

    return ChangedSpecs(
        files,
        read(before),
        read(after),
        frozenset(kept - same),
        tree=store.links(new).tree,
        parent=old,
        devices_before=tuple(devices_before),
        devices_after=tuple(devices_after),
    )


def _preload(store: ObjectStore, cache: DocumentCache, files: Sequence[tuple[str, TreeEntry]]) -> None:
    """Parse the files with device configurations that the cache lacks."""
    missing = [(path, entry) for path, entry in files if cache.get(file=path, blob=entry.id) is None]
    contents = ((path, entry.id, read_if_named(store, path, entry, DEVICE_CONFIGS.values())) for path, entry in missing)
    cache.preload((path, blob, data) for path, blob, data in contents if data)


def _load_side(
    store: ObjectStore, files: Sequence[tuple[str, TreeEntry]], cache: DocumentCache | None
) -> tuple[list[Document], list[Document]]:
    """Return the device configurations and the CiscoDevices in one version of the changed files."""
    resources = (*DEVICE_CONFIGS.values(), DEVICE)
    documents = [document for path, entry in files for document in load_documents(store, path, entry, resources, cache)]
    configs = [document for document in documents if document.id.group_kind != DEVICE.gvk.group_kind]
    devices = [document for document in documents if document.id.group_kind == DEVICE.gvk.group_kind]
    return configs, devices


def load_configs(store: ObjectStore, path: str, entry: TreeEntry | None) -> Iterator[Document]:
    """Yield the device configurations in one version of a file; none if `entry` is None."""
    return load_documents(store, path, entry, DEVICE_CONFIGS.values())


def load_syncs(store: ObjectStore, path: str, entry: TreeEntry | None) -> Iterator[Document]:
    """Yield the Sync documents in one version of a file; none if `entry` is None."""
    return load_documents(store, path, entry, (SYNC,))


def load_rollouts(store: ObjectStore, path: str, entry: TreeEntry | None, cache: DocumentCache) -> Iterator[Document]:
    """Yield the rollouts in one version of a file. The loader reads an IOSXESoftwareUpgrade as one."""
    return load_documents(store, path, entry, (ROLLOUT, UPGRADE), cache)


def load_devices(
    store: ObjectStore, path: str, entry: TreeEntry | None, cache: DocumentCache | None = None
) -> Iterator[Document]:
    """Yield the CiscoDevice documents in one version of a file; none if `entry` is None."""
    return load_documents(store, path, entry, (DEVICE,), cache)
