"""Creates a device's Leases in advance, because workers may only update them."""

from collections.abc import Iterable
from dataclasses import dataclass

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import device_key, mutation_lease_name
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.dependencies import TopologyDependencies
from gitops_ctl.devices.nodes.deployments.plan import NODE_LEASES
from gitops_ctl.kube.resources import LEASE


@dataclass(frozen=True, slots=True)
class DesiredLease:
    """A Lease, its purpose, and the user that renews it."""

    namespace: str
    name: str
    purpose: str
    username: str


def desired_leases(device: JsonObject, node: JsonObject | None, policy: FleetPolicy) -> Iterable[DesiredLease]:
    """Yield the Lease that a device's writers take, and the heartbeat Lease of its Node if it has one."""
    namespace = get_str(device, "metadata", "namespace")
    name = get_str(device, "metadata", "name")
    yield DesiredLease(
        policy.config_lease_namespace or namespace,
        mutation_lease_name(namespace, name),
        names.LEASE_MUTATION,
        service_account_username(namespace, policy.network_management_account),
    )
    if node is None:
        return
    yield DesiredLease(
        NODE_LEASES,
        get_str(node, "metadata", "name"),
        names.LEASE_NODE_HEARTBEAT,
        service_account_username(namespace, policy.app_hosting_account),
    )


def build_lease(desired: DesiredLease, device: JsonObject, node: JsonObject | None) -> JsonObject:
    """Build an unheld Lease that is bound to the device, its worker, and its Node if it has one."""
    namespace = get_str(device, "metadata", "namespace")
    name = get_str(device, "metadata", "name")
    labels = {names.LEASE_DEVICE: device_key(namespace, name)}
    if desired.purpose == names.LEASE_MUTATION:
        labels[names.LEASE_FAMILY] = names.MUTATION_LEASE
    of_node = {names.NODE_NAME: "name", names.NODE_UID: "uid"}
    binding = {} if node is None else {key: get_str(node, "metadata", field) for key, field in of_node.items()}
    return {
        "apiVersion": LEASE.gvk.api_version,
        "kind": LEASE.gvk.kind,
        "metadata": {
            "name": desired.name,
            "namespace": desired.namespace,
            "labels": labels,
            "annotations": {
                names.LEASE_PURPOSE: desired.purpose,
                names.DEVICE_NAMESPACE: namespace,
                names.DEVICE_NAME: name,
                names.DEVICE_UID: get_str(device, "metadata", "uid"),
                **binding,
                names.WORKER_USERNAME: desired.username,
            },
        },
        "spec": {},
    }


async def ensure(deps: TopologyDependencies, policy: FleetPolicy, device: JsonObject, node: JsonObject | None) -> None:
    """Create a device's mutation and heartbeat Leases, unless the cache has one for that purpose under any name.

    A Lease that exists under the expected name without our labels gets the labels and annotations, and keeps its spec.
    """
    key = NamespacedName.from_object(device)
    for desired in desired_leases(device, node, policy):
        if deps.caches.find_leases(key, purpose=desired.purpose):
            continue
        obj = build_lease(desired, device, node)
        deps.require_leader()
        path = LEASE.path(desired.namespace, desired.name)
        if await deps.client.find(path) is None:
            await deps.client.create(LEASE.path(desired.namespace), obj)
        else:
            # The Lease was created without our labels, by kubelet code for example. Keep its spec and add the binding.
            await deps.client.patch_merge(path, {"metadata": obj["metadata"]})


async def remove(
    deps: TopologyDependencies,
    key: NamespacedName,
    *,
    purposes: Iterable[str] = (names.LEASE_MUTATION, names.LEASE_NODE_HEARTBEAT),
) -> None:
    """Delete a device's Leases."""
    for purpose in purposes:
        for lease_key, entry in deps.caches.find_leases(key, purpose=purpose).items():
            deps.require_leader()
            await deps.client.delete(LEASE.path(lease_key.namespace, lease_key.name), uid=entry.uid)
