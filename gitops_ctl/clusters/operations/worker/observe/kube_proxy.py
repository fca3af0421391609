"""Read, remove and restore the kube-proxy objects in the target cluster.

Each delete has the UID that was just read as a precondition, so an object that was recreated in between is never
deleted. The removal stops at the first object that cannot be deleted, because a kube-proxy that is still running needs
its ServiceAccount. `clusters.talos.manifests` decides which objects belong to kube-proxy.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.talos.fields import ProxyObject as ProxyObjectEntry
from gitops_ctl.api.talos.observed import ProxyObservation, ProxyPodObservation
from gitops_ctl.api.talos.operation import ChangedObject
from gitops_ctl.clusters.operations.worker.observe.rollout_status import (
    daemonset_counts,
    is_pod_available,
    is_pod_updated,
    list_lagging_pods,
)
from gitops_ctl.clusters.talos.manifests import (
    FIELD_MANAGER,
    NAMESPACE,
    is_kube_proxy_object,
    kube_proxy_objects,
    with_integers,
    with_inventory,
)
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CLUSTER_ROLE_BINDING, CONFIG_MAP, DAEMON_SET, SERVICE_ACCOUNT

NAME: Final = "kube-proxy"
POD_LABELS: Final = "k8s-app=kube-proxy,tier=node"


NAMED: Final = (DAEMON_SET, SERVICE_ACCOUNT, CLUSTER_ROLE_BINDING)
"""The kinds that have exactly one kube-proxy object, in removal order. ConfigMaps are removed last."""


@dataclass(frozen=True, slots=True, order=True)
class ProxyObject:
    """The identity of one Kubernetes object of kube-proxy. `uid` is empty if Talos renders it but it does not exist."""

    id: ObjectId
    uid: str = ""

    @staticmethod
    def from_json(obj: JsonObject) -> ProxyObject:
        """Identify a stored object, which must include its kind."""
        return ProxyObject(ObjectId.from_object(obj), get_str(obj, "metadata", "uid"))

    @property
    def path(self) -> str:
        """The object's API path."""
        return object_path(self.id)

    def to_observed(self) -> ProxyObjectEntry:
        """Return the object's group, kind, namespace and name as an entry for a TalosOperation's `status.observed`."""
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
    """Return the kube-proxy objects among Talos's rendered `manifests`, by ID, in apply order and ready to apply."""
    return {ObjectId.from_object(obj): _prepare_manifest(obj) for obj in kube_proxy_objects(manifests)}


def _prepare_manifest(manifest: JsonObject) -> JsonObject:
    """Return a manifest from the Talos API with Talos's inventory annotation, no status, and whole floats as ints."""
    return with_integers({name: value for name, value in with_inventory(manifest).items() if name != "status"})


PODS: Final = f"/api/v1/namespaces/{NAMESPACE}/pods"

_MAX_OBJECTS: Final = 50


@dataclass(frozen=True, slots=True)
class KubeProxyState:
    """The live kube-proxy objects and pods.

    Attributes:
        daemonset: the stored DaemonSet, or None.
        objects: all kube-proxy objects, in removal order.
        pods: the names of the existing pods, including terminating ones.
        lagging: the pods that the rollout is waiting for.
        pods_by_node: the pod of each Node. Of several, one that is not ready.
    """

    daemonset: JsonObject | None
    objects: tuple[ProxyObject, ...]
    pods: tuple[str, ...]
    lagging: tuple[str, ...]
    pods_by_node: Mapping[str, ProxyPodObservation] = field(default_factory=dict)
    stored_pods: Sequence[JsonObject] = ()

    @property
    def is_gone(self) -> bool:
        """True if no object and no pod is left."""
        return not self.objects and not self.pods

    @property
    def summary(self) -> str:
        """The kube-proxy objects that exist and the number of pods, separated by commas; empty if nothing is left."""
        pods = [f"{len(self.pods)} pods"] if self.pods else []
        return ", ".join([*map(str, self.objects), *pods])

    def missing(self, rendered: Mapping[ObjectId, JsonObject]) -> tuple[ObjectId, ...]:
        """Return the objects that Talos renders but that do not exist, in apply order."""
        present = {item.id for item in self.objects}
        return tuple(id for id in rendered if id not in present)

    def to_observation(self, rendered: Mapping[ObjectId, JsonObject] | None) -> ProxyObservation:
        """Return the summary of kube-proxy for a TalosOperation's `status.observed.kubeProxy`.

        `rendered` are the manifests that Talos renders, which tell what is missing; None if no control plane responded.
        """
        missing = self.missing(rendered) if rendered is not None else ()
        return ProxyObservation(
            present=self.daemonset is not None,
            roll_out=daemonset_counts(self.daemonset) if self.daemonset is not None else None,
            pods=len(self.pods),
            objects=tuple(item.to_observed() for item in self.objects)[:_MAX_OBJECTS],
            missing=tuple(ProxyObject(id).to_observed() for id in missing)[:_MAX_OBJECTS],
            rendered=bool(rendered),
            lagging=self.lagging,
            unavailable=sum(not pod.ready for pod in self.pods_by_node.values()) or None,
        )


async def read_kube_proxy(client: KubeClient) -> KubeProxyState:
    """Read all kube-proxy objects and pods from the API server.

    Raises:
        GitopsError: a read failed, so nothing is known.
    """
    named = [await client.find(resource.path(NAMESPACE, NAME)) for resource in NAMED]
    objects = [ProxyObject.from_json(obj) for obj in named if obj is not None]
    config_maps = await client.collect(CONFIG_MAP.path(NAMESPACE), keep=_config_map)
    objects.extend(sorted(item for item in config_maps.items if item is not None))
    pods = (await client.list_all(PODS, label_selector=POD_LABELS)).items
    return build_kube_proxy_state(named[NAMED.index(DAEMON_SET)], objects, pods)


def build_kube_proxy_state(
    daemonset: JsonObject | None, objects: Sequence[ProxyObject], pods: Sequence[JsonObject]
) -> KubeProxyState:
    """Summarize the stored DaemonSet and Pods of kube-proxy."""
    names = tuple(sorted(get_str(pod, "metadata", "name") for pod in pods))
    by_node = {
        get_str(pod, "spec", "nodeName"): ProxyPodObservation(
            name=get_str(pod, "metadata", "name"),
            updated=is_pod_updated(daemonset or {}, pod),
            ready=is_pod_available(pod),
        )
        for pod in sorted(pods, key=is_pod_available, reverse=True)
    }
    return KubeProxyState(daemonset, tuple(objects), names, list_lagging_pods(daemonset or {}, pods), by_node, pods)


@dataclass(frozen=True, slots=True)
class ChangeResult:
    """The kube-proxy objects that a removal or restore changed.

    `stopped_at` names the object at which it stopped, and why; it is empty if all were changed.
    """

    objects: tuple[ProxyObject, ...]
    stopped_at: str = ""


async def remove_objects(
    client: KubeClient, objects: Sequence[ProxyObject], *, require_allowed: Callable[[], None]
) -> ChangeResult:
    """Delete each object once, in order, and return those that were deleted. An absent object counts as deleted.

    It stops at the first error, or at an object that finalizers hold, and the result says so. `require_allowed` is
    called before each delete and raises a GitopsError to stop the removal.
    """
    removed: list[ProxyObject] = []
    for item in objects:
        try:
            require_allowed()
            remaining = await client.delete(item.path, uid=item.uid, propagation="Background")
        except GitopsError as error:
            return ChangeResult(tuple(removed), f"{item}: {error.message}")
        if remaining is not None and (finalizers := get_list(remaining, "metadata", "finalizers")):
            return ChangeResult(tuple(removed), f"{item} is held by the finalizers {', '.join(map(str, finalizers))}")
        removed.append(item)
    return ChangeResult(tuple(removed))


async def restore_objects(
    client: KubeClient,
    missing: Sequence[ObjectId],
    *,
    rendered: Mapping[ObjectId, JsonObject],
    require_allowed: Callable[[], None],
    force: bool = False,
) -> ChangeResult:
    """Apply the `rendered` manifest of each object in `missing` once, in order, with Talos's field manager.

    It stops at the first error, and the result says so. `require_allowed` is called before each apply and raises a
    GitopsError to stop. `force` takes over fields that others own.
    """
    restored: list[ProxyObject] = []
    for id in missing:
        try:
            require_allowed()
            created = await client.apply(object_path(id), rendered[id], manager=FIELD_MANAGER, force=force)
        except GitopsError as error:
            return ChangeResult(tuple(restored), f"{id.kind} {id.name}: {error.message}")
        restored.append(ProxyObject(id, get_str(created, "metadata", "uid")))
    return ChangeResult(tuple(restored))


def _config_map(obj: JsonObject) -> ProxyObject | None:
    return ProxyObject.from_json(obj) if is_kube_proxy_object(obj) else None
