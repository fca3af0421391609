"""The content of a backup file, and the kinds that it holds."""

from typing import Any, Final

import msgspec

from gitops_ctl.api.base import Model
from gitops_ctl.api.cisco.device_operation import DeviceOperation
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.config.history.model import HistoryPack
from gitops_ctl.kube import resources
from gitops_ctl.kube.resources import Resource

FORMAT: Final = 1
"""Raise it when an earlier release would restore a new file wrongly."""

CLUSTER_ROLE: Final = Resource(GroupVersionKind(RBAC_GROUP, "v1", "ClusterRole"), "clusterroles", namespaced=False)

MODELS: Final[dict[str, type[Model]]] = {
    get_custom_kind(model).kind: model for model in ALL_KINDS if model is not DeviceOperation
}
"""Only the user who asked for a diagnostic command may create it, so none is saved."""
OWN_RESOURCES: Final = {
    kind.kind: Resource(GroupVersionKind(kind.group, kind.versions[0], kind.kind), kind.plural, kind.namespaced)
    for kind in map(get_custom_kind, MODELS.values())
}
_BUILT_IN: Final = (
    resources.NAMESPACE,
    resources.SERVICE_ACCOUNT,
    resources.SECRET,
    resources.CONFIG_MAP,
    CLUSTER_ROLE,
    resources.ROLE,
    resources.CLUSTER_ROLE_BINDING,
    resources.ROLE_BINDING,
)
_FIRST: Final = ("GitSource", "Sync", "NetworkController")
RESOURCES: Final = {
    **{resource.gvk.kind: resource for resource in _BUILT_IN},
    **{kind: OWN_RESOURCES[kind] for kind in _FIRST},
    **{kind: resource for kind, resource in OWN_RESOURCES.items() if kind != "Inventory"},
    "Inventory": resources.INVENTORY,
}
"""By kind, in the order of a restore: an object names only the UIDs of those before it."""


class Backup(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One backup, as the JSON document inside the file.

    Attributes:
        version: the release that made it.
        server: the URL of the API server that it was read from.
        cluster_id: the cluster's part of the owner IDs.
        namespace: the manager's namespace.
        is_moved: the installation was stopped permanently before it was read.
        sync_accounts: the ServiceAccounts that admission lets write what Git authorizes.
        workers: for each kind that has workers, the namespaces in which the installation ran them.
        gaps: descriptions of what could not be saved.
        objects: the objects as the API server returned them.
        history: the configuration history of each namespace. A file of 0.1.0 has none.
        endpoints: a local system's file of notification endpoints, if it has one.
    """

    format: int
    version: str
    created: str
    server: str
    cluster_id: str
    namespace: str
    is_moved: bool = False
    sync_accounts: list[str] = []
    workers: dict[str, list[str]] = {}
    gaps: list[str] = []
    objects: list[dict[str, Any]] = []
    history: list[HistoryPack] = []
    endpoints: bytes = b""

    def __repr__(self) -> str:
        return f"Backup({self.created})"

    def list_kind(self, kind: str) -> list[JsonObject]:
        return [obj for obj in self.objects if obj["kind"] == kind]


def get_path(obj: JsonObject) -> str:
    """Return the API path of an object of a backup."""
    name = ObjectId.from_object(obj)
    return RESOURCES[name.kind].path(name.namespace, name.name)


def get_label(obj: JsonObject, name: str) -> str:
    """Return the value of a label, or ""."""
    return get_str(obj, "metadata", "labels", name)


def format_name(obj: JsonObject) -> str:
    """Return `Kind namespace/name`."""
    name = ObjectId.from_object(obj)
    return f"{name.kind} {name.namespace}/{name.name}" if name.namespace else f"{name.kind} {name.name}"
