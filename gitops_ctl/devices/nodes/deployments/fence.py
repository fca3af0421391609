"""Keeps a namespace's network workers from starting a mutation while their account is replaced.

A check alone would race with the worker. Every mutation starts by taking the device's Lease, so the manager takes them
all, each on condition that it is unchanged since the check.
"""

from collections.abc import Callable, Iterable, Sequence

from gitops_ctl.api.names import FIELD_MANAGER_TOPOLOGY
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.lease import get_holder, is_mutation_lease
from gitops_ctl.devices.model.names import HOLDER_APP, HOLDER_ROTATION
from gitops_ctl.devices.model.upgrade import decode_upgrade, find_retained
from gitops_ctl.devices.nodes.deployments.plan import WorkerNamespace
from gitops_ctl.devices.nodes.settlement import (
    find_device_blocker,
    find_lease_blocker,
    find_rollout_blocker,
    find_upgrade_blocker,
)
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE, LEASE, ROLLOUT, UPGRADE
from gitops_ctl.kube.retry import with_preconditions

_DEVICE_PAGE_SIZE = 100
"""A device with network samples takes 50 KiB or more."""


class MutationFence:
    """Takes and releases the mutation Leases of a namespace. Reads no cache."""

    def __init__(self, client: KubeClient, *, require_leader: Callable[[], None]) -> None:
        self._client = client
        self._require_leader = require_leader

    async def acquire(self, tenant: WorkerNamespace, *, moves_devices: bool) -> str:
        """Take the mutation Leases of a namespace's devices, except retired ones. Return "", or what is still busy.

        With `moves_devices`, which means that devices get other workers, open rollouts, prepared upgrades and a commit
        that may be taken back block it too.

        Raises:
            Conflict: a worker took a Lease first.
        """
        # Once the first Lease is taken, only Leases count. An upgrade that is admitted now waits for its Lease, and
        # must not undo the fence while a revocation may be under way.
        has_begun = any(get_holder(lease) == HOLDER_ROTATION for lease in await self._list_leases(tenant))
        if not has_begun and moves_devices and tenant.undoable_commit:
            # No Lease is held between its waves, and the records for its undo are on the present workers' volumes.
            return f"commit {tenant.undoable_commit[:12]} may still be taken back"
        upgrades = await self._client.collect(UPGRADE.path(tenant.namespace), keep=find_upgrade_blocker)
        if not has_begun and (blocker := _get_first(upgrades.items)):
            return blocker
        if not has_begun and moves_devices and (blocker := await self._find_journal_user(tenant.namespace)):
            return blocker
        devices = await self._client.collect(
            DEVICE.path(tenant.namespace), keep=_summarize_device, page_size=_DEVICE_PAGE_SIZE
        )
        if not has_begun and (blocker := _get_first(message for _, message in devices.items)):
            return blocker
        # No worker releases the Lease of a retired device, or changes that device.
        retired = {name for name, _ in devices.items if name}
        # This repeats until no Lease is left to take, because a new device may get its Lease meanwhile.
        while leases := [
            lease
            for lease in await self._list_leases(tenant)
            if get_holder(lease) != HOLDER_ROTATION and _get_annotation(lease, names.DEVICE_NAME) not in retired
        ]:
            if blocker := self._find_held(leases):
                return blocker
            for lease in leases:
                await self._set_holder(lease, HOLDER_ROTATION)
        return ""

    async def find_app_step(self, tenant: WorkerNamespace) -> str:
        """Return a message if the node worker holds a Lease for a step of an application."""
        leases = await self._list_leases(tenant)
        return self._find_held(lease for lease in leases if get_holder(lease).startswith(HOLDER_APP))

    async def release(self, keys: Iterable[NamespacedName]) -> None:
        """Release those of these Leases that a rotation holds."""
        for key in keys:
            lease = await self._client.find(LEASE.path(key.namespace, key.name))
            if lease is not None and get_holder(lease) == HOLDER_ROTATION:
                await self._set_holder(lease, None)

    async def _find_journal_user(self, namespace: str) -> str:
        """Return a message if the namespace has an open rollout or a prepared upgrade, or "".

        These need the current worker's journal: a worker with another one could not activate the device (ADR 17).
        """
        rollouts = await self._client.collect(ROLLOUT.path(namespace), keep=find_rollout_blocker)
        upgrades = await self._client.collect(UPGRADE.path(namespace), keep=decode_upgrade)
        prepared = (
            f"{names.UPGRADE_KIND} {namespace}/{item.name} is prepared" for item in find_retained(upgrades.items)
        )
        return _get_first((*rollouts.items, *prepared))

    def _find_held(self, leases: Iterable[JsonObject]) -> str:
        now = self._client.clock.wall()
        return _get_first(find_lease_blocker(lease, now=now) for lease in leases)

    async def _list_leases(self, tenant: WorkerNamespace) -> Sequence[JsonObject]:
        page = await self._client.list_all(LEASE.path(tenant.lease_namespace), label_selector=names.LEASE_DEVICE)
        return [
            lease
            for lease in page.items
            if is_mutation_lease(lease) and _get_annotation(lease, names.DEVICE_NAMESPACE) == tenant.namespace
        ]

    async def _set_holder(self, lease: JsonObject, holder: str | None) -> None:
        key = NamespacedName.from_object(lease)
        change: JsonObject = {"spec": {"holderIdentity": holder, "acquireTime": None, "renewTime": None}}
        self._require_leader()
        await self._client.patch_merge(
            LEASE.path(key.namespace, key.name), with_preconditions(lease, change), manager=FIELD_MANAGER_TOPOLOGY
        )


def _summarize_device(device: JsonObject) -> tuple[str, str]:
    """Return the device's name if it is retired (else ""), and a message if a rollout or session holds it."""
    is_retired = "retired" in get_object(device, "status")
    return get_str(device, "metadata", "name") if is_retired else "", find_device_blocker(device)


def _get_annotation(obj: JsonObject, name: str) -> str:
    return get_str(obj, "metadata", "annotations", name)


def _get_first(messages: Iterable[str]) -> str:
    return next(filter(None, messages), "")
