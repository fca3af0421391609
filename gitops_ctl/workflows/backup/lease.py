"""Stop and restart the manager through its Lease. A held Lease outlasts the command, and stops all replicas."""

from typing import Final

from gitops_ctl.api.names import MANAGER_LEASE
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import LEASE
from gitops_ctl.kube.retry import retry_on_conflict

FIELD_MANAGER: Final = "gitops-ctl-restore"

_FOREVER_S: Final = 2**31 - 1
_WAIT: Final = "gitops-ctl.dev/former-duration"
"""Annotation with the seconds for which the former holder may still act. It is removed once they have passed."""


async def stop_manager(client: KubeClient, namespace: str, *, holder: str) -> None:
    """Take the manager's Lease as `holder`, without expiry, and wait until no manager can still act under it."""
    path = LEASE.path(namespace, MANAGER_LEASE)

    async def take() -> JsonObject:
        spec: JsonObject = {"holderIdentity": holder, "leaseDurationSeconds": _FOREVER_S}
        if (lease := await client.find(path)) is None:
            body: JsonObject = {
                "apiVersion": LEASE.gvk.api_version,
                "kind": "Lease",
                "metadata": {"name": MANAGER_LEASE},
            }
            return await client.create(LEASE.path(namespace), {**body, "spec": spec}, manager=FIELD_MANAGER)
        duration_s = get_int(lease, "spec", "leaseDurationSeconds")
        is_manager = get_str(lease, "spec", "holderIdentity") and duration_s != _FOREVER_S
        metadata: JsonObject = {
            "resourceVersion": get_str(lease, "metadata", "resourceVersion"),
            "annotations": {_WAIT: str(duration_s)} if is_manager else {},
        }
        return await client.patch_merge(path, {"metadata": metadata, "spec": spec}, manager=FIELD_MANAGER)

    if wait_s := get_str(await retry_on_conflict(client, take), "metadata", "annotations", _WAIT):
        await client.clock.sleep(int(wait_s))
        await client.patch_merge(path, {"metadata": {"annotations": {_WAIT: None}}}, manager=FIELD_MANAGER)


async def start_manager(client: KubeClient, namespace: str) -> None:
    """Release the manager's Lease, so that a manager can take it and start."""
    patch: JsonObject = {"spec": {"holderIdentity": "", "leaseDurationSeconds": 1}}
    await client.patch_merge(LEASE.path(namespace, MANAGER_LEASE), patch, manager=FIELD_MANAGER)
