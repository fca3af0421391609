"""Uncached API reads for an upgrade, and the writes of its status.

A write normally applies only to the version that was read. A device's response is the exception: no other writer can
make it untrue, so it is recorded on whatever version exists.
"""

from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.api.write_holds import WriteHold, get_owning_sync
from gitops_ctl.core.errors import Conflict
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.node import DeviceNode, decode_node
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.worker.model import PatchBuilder
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE, ROLLOUT, UPGRADE
from gitops_ctl.kube.retry import ConflictRetry, retry_on_conflict
from gitops_ctl.kube.runtime.status import Precondition, patch_status
from gitops_ctl.kube.write_holds import fetch_hold

_RETRY: Final = ConflictRetry.immediately(attempts=4)


class UpgradeStore:
    """Reads upgrades and their related objects from the API server, and patches the status of upgrades."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client

    async def get_upgrade(self, namespace: str, name: str) -> Upgrade | None:
        obj = await self._client.find(UPGRADE.path(namespace, name))
        return None if obj is None else decode_upgrade(obj)

    async def get_device(self, upgrade: Upgrade) -> Device | None:
        """Return the device that the upgrade refers to, or None."""
        obj = await self._client.find(DEVICE.path(upgrade.namespace, upgrade.device_name))
        return None if obj is None else decode_device(obj)

    async def fetch_hold(self, upgrade: Upgrade, device: Device) -> WriteHold | None:
        """Return what suspends writes to the device, from the Sync that owns it or the upgrade's rollout, or None."""
        # The worker may list rollouts, but not get one.
        path = ROLLOUT.path(upgrade.namespace)
        selector = f"metadata.name={upgrade.binding.campaign_name}"
        rollouts = await self._client.collect(path, keep=get_owning_sync, field_selector=selector, metadata_only=True)
        key = NamespacedName(device.namespace, device.name)
        return await fetch_hold(self._client, key, device.owning_sync, *rollouts.items)

    async def get_node(self, upgrade: Upgrade) -> DeviceNode | None:
        """Return the Node that the upgrade is bound to, or None."""
        if not upgrade.binding.node_name:
            return None
        obj = await self._client.find(f"/api/v1/nodes/{upgrade.binding.node_name}")
        return None if obj is None else decode_node(obj)

    async def list_siblings(self, upgrade: Upgrade) -> tuple[Upgrade, ...]:
        """Return all upgrades of the same rollout, including this one."""
        selector = f"{names.ROLLOUT_UID_KEY}={upgrade.binding.campaign_uid}"
        page = await self._client.list_all(UPGRADE.path(upgrade.namespace), label_selector=selector)
        return tuple(map(decode_upgrade, page.items))

    async def list_upgrades(self, namespace: str) -> tuple[Upgrade, ...]:
        """Return all upgrades of a namespace."""
        return tuple(map(decode_upgrade, (await self._client.list_all(UPGRADE.path(namespace))).items))

    async def list_pods(self, node_name: str) -> tuple[JsonObject, ...]:
        """Return the Pods of a Node, from all namespaces."""
        pods: list[JsonObject] = []
        async for page in self._client.list_pages("/api/v1/pods", field_selector=f"spec.nodeName={node_name}"):
            pods += page.items
        return tuple(pods)

    async def patch_status(self, upgrade: Upgrade, patch: JsonObject) -> Upgrade:
        """Patch the status if the upgrade is unchanged since it was read, and return the new version.

        Raises:
            Conflict: the upgrade was modified; nothing was written.
            TransientError: the patch may have been written.
        """
        if not patch:
            return upgrade
        return decode_upgrade(await self._patch(upgrade, upgrade.resource_version, patch))

    async def patch_status_unchecked(self, upgrade: Upgrade, patch: JsonObject) -> None:
        """Patch the status even if the upgrade changed since it was read.

        Use it only for worker fields that no other field depends on.
        """
        await self._patch(upgrade, None, patch)

    async def patch_status_with_retry(self, upgrade: Upgrade, build_patch: PatchBuilder) -> Upgrade:
        """Patch the status, rebuilding the patch from the latest version after a conflict.

        Raises:
            Conflict: every attempt conflicted, or the upgrade was replaced.
            TransientError: the patch may have been written.
        """
        is_retry = False

        async def attempt() -> Upgrade:
            nonlocal is_retry
            latest = await self.get_upgrade(upgrade.namespace, upgrade.name) if is_retry else upgrade
            is_retry = True
            if latest is None or latest.uid != upgrade.uid:
                raise Conflict("the upgrade was deleted or replaced", subject=upgrade.name)
            return await self.patch_status(latest, build_patch(latest))

        return await retry_on_conflict(self._client, attempt, _RETRY)

    async def _patch(self, upgrade: Upgrade, version: str | None, patch: JsonObject) -> JsonObject:
        path = UPGRADE.path(upgrade.namespace, upgrade.name)
        read = Precondition(upgrade.uid, version)
        return await patch_status(self._client, path, read, patch, manager=FIELD_MANAGER_DEVICE_WORKER)
