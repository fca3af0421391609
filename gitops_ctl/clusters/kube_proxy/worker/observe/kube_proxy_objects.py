"""The kinds of the kube-proxy objects, their order, and their representation in a status.

`clusters.talos.manifests` decides which objects belong to kube-proxy.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.talos.fields import ProxyObject as ProxyObjectEntry
from gitops_ctl.api.talos.operation import ChangedObject
from gitops_ctl.clusters.talos.manifests import kube_proxy_objects, with_integers, with_inventory
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.resources import CLUSTER_ROLE_BINDING, CONFIG_MAP, DAEMON_SET, SERVICE_ACCOUNT

NAME: Final = "kube-proxy"
POD_LABELS: Final = "k8s-app=kube-proxy,tier=node"


NAMED: Final = (DAEMON_SET, SERVICE_ACCOUNT, CLUSTER_ROLE_BINDING)
"""The kinds that have exactly one kube-proxy object, in removal order. ConfigMaps are removed last."""


@dataclass(frozen=True, slots=True, order=True)
class ProxyObject:
    """One kube-proxy object. `uid` is empty if it is only rendered."""

    id: ObjectId
    uid: str = ""

    @staticmethod
    def from_json(obj: JsonObject) -> "ProxyObject":
        """Identify a stored object, which must include its kind."""
        return ProxyObject(ObjectId.from_object(obj), get_str(obj, "metadata", "uid"))

    @property
    def path(self) -> str:
        """The object's API path."""
        return object_path(self.id)

    def to_observed(self) -> ProxyObjectEntry:
        """Return the entry for an observation."""
        return ProxyObjectEntry(group=self.id.group, kind=self.id.kind, namespace=self.id.namespace, name=self.id.name)

    def to_changed(self, *, at: str) -> ChangedObject:
        """Return the entry for the list of removed or restored objects."""
        return ChangedObject(**dict(self.to_observed()), uid=self.uid, at=at)

    def __str__(self) -> str:
        return f"{self.id.kind} {self.id.name}"


def object_path(id: ObjectId) -> str:
    """Return the API path of a kube-proxy object.

    Raises:
        KeyError: kube-proxy has no object of that kind.
    """
    kinds = {resource.gvk.group_kind: resource for resource in (*NAMED, CONFIG_MAP)}
    return kinds[id.group_kind].path(id.namespace, id.name)


def index_manifests(manifests: Iterable[JsonObject]) -> Mapping[ObjectId, JsonObject]:
    """Return the kube-proxy manifests by object, in apply order and ready to apply."""
    return {ObjectId.from_object(obj): _prepare_manifest(obj) for obj in kube_proxy_objects(manifests)}


def _prepare_manifest(manifest: JsonObject) -> JsonObject:
    """Add the inventory annotation, drop the status, and turn the protocol's floats into integers."""
    return with_integers({name: value for name, value in with_inventory(manifest).items() if name != "status"})
