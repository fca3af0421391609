"""Identify the Kubernetes objects that Talos renders for kube-proxy."""

import re
from collections.abc import Iterable, Mapping
from typing import Final

from gitops_ctl.core.canonical import MAX_SAFE_INTEGER
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str

NAMESPACE: Final = "kube-system"
INVENTORY_NAME: Final = "talos-bootstrap-manifests-inventory"
OWNING_INVENTORY: Final = "config.k8s.io/owning-inventory"
FIELD_MANAGER: Final = "talos"
LABELS: Final[Mapping[str, str]] = {"tier": "node", "k8s-app": "kube-proxy"}

_NAME: Final = "kube-proxy"
_CONFIG_NAME: Final = re.compile(r"kube-proxy(-config)?(-[0-9a-f]{6,64})?")
_RESTORE_ORDER: Final = ("ConfigMap", "ServiceAccount", "ClusterRoleBinding", "DaemonSet")
_FIXED: Final[Mapping[tuple[str, str], str]] = {
    ("apps/v1", "DaemonSet"): NAMESPACE,
    ("v1", "ServiceAccount"): NAMESPACE,
    ("rbac.authorization.k8s.io/v1", "ClusterRoleBinding"): "",
}


def with_integers(value: JsonObject) -> JsonObject:
    """Return a copy with integral floats as integers. The protocol has only floats; the API server rejects `1.0`."""
    return {key: _with_integers(child) for key, child in value.items()}


def is_kube_proxy_object(obj: JsonObject) -> bool:
    """Return True if a rendered or live object is one that Talos creates for kube-proxy.

    A ConfigMap whose name is not exactly `kube-proxy` must also have the Talos labels or inventory annotation.
    """
    kind = get_str(obj, "apiVersion"), get_str(obj, "kind")
    name = get_str(obj, "metadata", "name")
    namespace = get_str(obj, "metadata", "namespace")
    if kind in _FIXED:
        return (name, namespace) == (_NAME, _FIXED[kind])
    if kind != ("v1", "ConfigMap") or namespace != NAMESPACE or not _CONFIG_NAME.fullmatch(name):
        return False
    return name == _NAME or _has_talos_metadata(obj)


def kube_proxy_objects(items: Iterable[JsonObject]) -> tuple[JsonObject, ...]:
    """Return the items that belong to kube-proxy, in the order in which to create them: the DaemonSet last."""
    objects = [item for item in items if is_kube_proxy_object(item)]
    return tuple(sorted(objects, key=restore_order))


def restore_order(obj: JsonObject) -> tuple[int, str]:
    """Return a sort key that puts the pods' prerequisites before the DaemonSet."""
    return _RESTORE_ORDER.index(get_str(obj, "kind")), get_str(obj, "metadata", "name")


def with_inventory(obj: JsonObject) -> JsonObject:
    """Return a copy with the inventory annotation that Talos sets. A later Talos sync would reject it otherwise."""
    metadata = get_object(obj, "metadata")
    annotations = {**get_object(metadata, "annotations"), OWNING_INVENTORY: INVENTORY_NAME}
    return {**obj, "metadata": {**metadata, "annotations": annotations}}


def _has_talos_metadata(obj: JsonObject) -> bool:
    labels = get_object(obj, "metadata", "labels")
    owner = get_str(obj, "metadata", "annotations", OWNING_INVENTORY)
    return owner == INVENTORY_NAME or all(labels.get(key) == value for key, value in LABELS.items())


def _with_integers(value: JsonValue) -> JsonValue:
    if isinstance(value, Mapping):
        return with_integers(value)
    if isinstance(value, (list, tuple)):
        return [_with_integers(item) for item in value]
    if isinstance(value, float) and value.is_integer() and abs(value) <= MAX_SAFE_INTEGER:
        return int(value)
    return value
