"""Reads and writes a device's mutation Lease, for both planes."""

from datetime import datetime
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import device_key, mutation_lease_name
from gitops_ctl.devices.model.json_fields import get_time
from gitops_ctl.kube.client import KubeClient

NO_REQUEST: Final[JsonObject] = {f"{names.MAINTENANCE}{field_name}": None for field_name in names.MAINTENANCE_FIELDS}


async def find_lease(client: KubeClient, device: NamespacedName, *, namespace: str) -> JsonObject | None:
    """Return the canonical Lease, or one with another name that has the device's key and this purpose."""
    key = device_key(device.namespace, device.name)
    path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
    canonical = await client.find(f"{path}/{mutation_lease_name(device.namespace, device.name)}")
    if canonical is not None:
        return canonical
    selector = f"{names.LEASE_DEVICE}={key}"
    others = (await client.list_all(path, label_selector=selector)).items
    matching = (
        lease
        for lease in others
        if get_str(lease, "metadata", "annotations", names.LEASE_PURPOSE) == names.LEASE_MUTATION
        and get_str(lease, "metadata", "name").startswith(key)
    )
    return next(matching, None)


def get_seconds_left(lease: JsonObject, *, now: datetime) -> float | None:
    """Return the time until the hold expires; None for one without a renewal time, which no worker wrote."""
    renewed = get_time(get_object(lease, "spec"), "renewTime")
    duration_s = get_int(lease, "spec", "leaseDurationSeconds")
    return None if renewed is None else duration_s - (now - renewed).total_seconds()


async def release_lease(client: KubeClient, lease: JsonObject) -> JsonObject:
    """Clear the holder and its request, and return the new version."""
    spec: JsonObject = {"holderIdentity": None, "acquireTime": None, "renewTime": None}
    return await patch_lease(client, lease, annotations=NO_REQUEST, spec=spec)


async def patch_lease(
    client: KubeClient, lease: JsonObject, *, annotations: JsonObject, spec: JsonObject
) -> JsonObject:
    """Patch the Lease, provided that it is unchanged since it was read."""
    metadata = get_object(lease, "metadata")
    preconditions = {field_name: get_str(metadata, field_name) for field_name in ("uid", "resourceVersion")}
    path = (
        f"/apis/coordination.k8s.io/v1/namespaces/{get_str(metadata, 'namespace')}/leases/{get_str(metadata, 'name')}"
    )
    body: JsonObject = {"metadata": {**preconditions, "annotations": annotations}, "spec": spec}
    return await client.patch_merge(path, body, manager=FIELD_MANAGER_DEVICE_WORKER)
