"""Load the device configurations that differ between two commits. Only the files that differ are parsed."""

from collections.abc import Iterator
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
    """

    files: tuple[PathChange, ...]
    before: tuple[DeclaredSpec, ...]
    after: tuple[DeclaredSpec, ...]
    kept: frozenset[ObjectId]
    tree: str = ""
    parent: str = ""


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
    sides = [[(file.path, file.old) for file in files], [(file.path, file.new) for file in files]]
    resources = DEVICE_CONFIGS.values()
    if cache is not None and preloads:
        cache.preload(
            (path, entry.id, data)
            for side in sides
            for path, entry in side
            if entry and (data := read_if_named(store, path, entry, resources))
        )
    before, after = (
        [document for path, entry in side for document in load_documents(store, path, entry, resources, cache)]
        for side in sides
    )
    trees = {document.id: document.tree for document in before}
    same = {document.id for document in after if trees.get(document.id) == document.tree}
    kept = {item.id for item in after if item.id in trees and trees[item.id].get("spec") == item.tree.get("spec")}

    def read(documents: list[Document]) -> tuple[DeclaredSpec, ...]:
        return tuple(read_device_spec(item.tree, file=item.file) for item in documents if item.id not in same)

    return ChangedSpecs(files, read(before), read(after), frozenset(kept - same), store.links(new).tree, old)


def load_configs(store: ObjectStore, path: str, entry: TreeEntry | None) -> Iterator[Document]:
    """Yield the device configurations in one version of a file; none if `entry` is None."""
    return load_documents(store, path, entry, DEVICE_CONFIGS.values())


def load_syncs(store: ObjectStore, path: str, entry: TreeEntry | None) -> Iterator[Document]:
    """Yield the Sync documents in one version of a file; none if `entry` is None."""
    return load_documents(store, path, entry, (SYNC,))


def load_rollouts(store: ObjectStore, path: str, entry: TreeEntry | None) -> Iterator[Document]:
    """Yield the rollouts in one version of a file. The loader reads an IOSXESoftwareUpgrade as one."""
    return load_documents(store, path, entry, (ROLLOUT, UPGRADE))


def load_devices(store: ObjectStore, path: str, entry: TreeEntry | None) -> Iterator[Document]:
    """Yield the CiscoDevice documents in one version of a file; none if `entry` is None."""
    return load_documents(store, path, entry, (DEVICE,))
