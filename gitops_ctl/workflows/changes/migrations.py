"""Find the edits of TalosClusters that start or control a kube-proxy migration."""

from collections.abc import Iterable
from dataclasses import dataclass

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.tree_documents import load_documents
from gitops_ctl.kube.resources import TALOS_CLUSTER


@dataclass(frozen=True, slots=True)
class MigrationSettings:
    """What a TalosCluster says about its migration. `consent` is the mode that its annotation confirms."""

    mode: str
    consent: str
    controls: JsonObject


def read_migration_settings(path: str, data: bytes) -> dict[NamespacedName, MigrationSettings]:
    """Return the settings of each TalosCluster in a file."""
    if b"TalosCluster" not in data:
        return {}
    documents = load(data, file=path).documents
    return _collect_settings(item for item in documents if item.id.group_kind == TALOS_CLUSTER.gvk.group_kind)


def _collect_settings(clusters: Iterable[Document]) -> dict[NamespacedName, MigrationSettings]:
    return {
        NamespacedName(document.id.namespace, document.id.name): MigrationSettings(
            mode=get_str(document.tree, "spec", "cni", "kubeProxy", default="enabled"),
            consent=get_str(document.tree, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH),
            controls=get_object(document.tree, "spec", "cni", "operation"),
        )
        for document in clusters
    }


def find_changed_migrations(
    store: ObjectStore, changes: Iterable[PathChange]
) -> dict[NamespacedName, MigrationSettings]:
    """Return the new settings of each cluster whose mode, consent or controls differ in these files."""
    old: dict[NamespacedName, MigrationSettings] = {}
    new: dict[NamespacedName, MigrationSettings] = {}
    for change in changes:
        old |= _collect_settings(load_documents(store, change.path, change.old, (TALOS_CLUSTER,)))
        new |= _collect_settings(load_documents(store, change.path, change.new, (TALOS_CLUSTER,)))

    return {key: settings for key, settings in new.items() if settings != old.get(key)}
