"""Find the edits of TalosClusters that start or control a kube-proxy migration."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.documents.files.selection import is_document_name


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

    from gitops_ctl.documents.edit.location import list_documents  # noqa: PLC0415 - few commits need the YAML editor

    return {
        NamespacedName(document.id.namespace, document.id.name): MigrationSettings(
            mode=get_str(document.obj, "spec", "cni", "kubeProxy", default="enabled"),
            consent=get_str(document.obj, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH),
            controls=get_object(document.obj, "spec", "cni", "operation"),
        )
        for document in list_documents(Path(path), data)
        if document.id.kind == "TalosCluster"
    }


def find_changed_migrations(
    store: ObjectStore, changes: Iterable[PathChange]
) -> dict[NamespacedName, MigrationSettings]:
    """Return the new settings of each cluster whose mode, consent or controls differ in these files."""
    old: dict[NamespacedName, MigrationSettings] = {}
    new: dict[NamespacedName, MigrationSettings] = {}
    for change in changes:
        for found, entry in ((old, change.old), (new, change.new)):
            if entry and entry.is_file and is_document_name(change.path):
                found.update(read_migration_settings(change.path, store.blob(entry.id)))

    return {key: settings for key, settings in new.items() if settings != old.get(key)}


def describe_changed_migrations(changed: Mapping[NamespacedName, MigrationSettings]) -> Iterator[str]:
    """Yield the lines that tell a signer of each consent and control."""
    for key, settings in changed.items():
        if settings.consent == settings.mode:
            yield (
                f"The cluster {key.name} has the consent to migrate to `kubeProxy: {settings.mode}`. "
                "A migration reconfigures each machine, and breaks open connections."
            )
        if settings.controls:
            controls = ", ".join(f"{name}: {value}" for name, value in settings.controls.items())
            yield f"The operation of the cluster {key.name} gets {controls}."
