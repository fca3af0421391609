"""Updates an upgrade's worker Pod annotations when the Pods change.

Only annotations for a Pod or its loaded configuration are renewed, and only once the new values are proven. A settled
upgrade is not updated.
"""

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.node import DeviceNode, decode_node
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade, upgrade_path
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import worker_binding
from gitops_ctl.devices.upgrades.ledger.lock import device_path
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies, node_path
from gitops_ctl.kube.retry import retry_on_conflict, with_preconditions


def find_stale_annotations(upgrade: Upgrade, device: Device, node: DeviceNode) -> dict[str, str]:
    """Return the proven Pod and configuration annotations that differ from the upgrade's."""
    if upgrade.admission is not None and upgrade.admission.state == "Settled":
        return {}
    if upgrade.binding.device_uid != device.uid or upgrade.binding.node_uid != node.uid:
        return {}
    revision, network = device.worker_revision, device.network_worker_revision
    proven = {
        names.APP_WORKER_POD_UID: revision.pod_uid if revision is not None and revision.is_proven else "",
        names.NETWORK_WORKER_POD_UID: network.pod_uid if network is not None and network.is_proven else "",
    }
    current = worker_binding(device, node)
    unproven = {key for key, uid in proven.items() if key in current and current[key] != uid}
    return {
        key: value
        for key, value in current.items()
        if upgrade.annotations.get(key) != value
        and not any(key.startswith(item.removesuffix("pod-uid")) for item in unproven)
    }


async def renew_binding(deps: StepDependencies, upgrade: Upgrade) -> bool:
    """Renew an upgrade's Pod annotations. Return True if it was written.

    Raises:
        TransientError, Conflict: the next reconcile tries again.
    """
    binding, path = upgrade.binding, upgrade_path(upgrade.namespace, upgrade.name)

    async def attempt() -> bool:
        obj = await deps.client.find(path)
        device = await deps.client.find(device_path(binding.device_namespace, binding.device_name))
        node = await deps.client.find(node_path(binding.node_name))
        if obj is None or device is None or node is None:
            return False
        stale = find_stale_annotations(decode_upgrade(obj), decode_device(device), decode_node(node))
        if not stale:
            return False
        change: JsonObject = {"metadata": {"annotations": stale}}
        await deps.client.patch_merge(path, with_preconditions(obj, change), manager=FIELD_MANAGER)
        return True

    return await retry_on_conflict(deps.client, attempt)
