"""Verifies the preparation that an activation depends on."""

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.access.operational.model import get_inventory_state
from gitops_ctl.devices.model.receipt import validate_receipt
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker.steps.evaluate import find_missing_members
from gitops_ctl.devices.upgrades.worker.steps.observe import DeviceObservation
from gitops_ctl.devices.upgrades.worker.store import UpgradeStore


async def find_preparation(store: UpgradeStore, upgrade: Upgrade) -> Upgrade | None:
    """Return the upgrade that prepared the device, by the UID in the binding."""
    uid = upgrade.binding.prepared_upgrade_uid
    return next((sibling for sibling in await store.list_siblings(upgrade) if uid and sibling.uid == uid), None)


def find_preparation_problem(upgrade: Upgrade, prepared: Upgrade | None, device: DeviceObservation) -> str:
    """Return why the receipt is invalid or does not match the device, or an empty string."""
    if prepared is None or prepared.receipt is None or prepared.phase != "Prepared":
        return "the upgrade that prepared the device is gone or has no receipt"
    receipt = prepared.receipt
    if get_str(receipt, "receiptHash") != upgrade.binding.prepared_receipt_hash:
        return "the receipt is not the one that the activation refers to"
    missing = find_missing_members(prepared, device.install.value)
    return validate_receipt(receipt) or _compare_with_receipt(upgrade, receipt, device) or missing


def _compare_with_receipt(upgrade: Upgrade, receipt: JsonObject, device: DeviceObservation) -> str:
    if get_str(receipt, "deviceUID") != upgrade.binding.device_uid:
        return "the receipt is for another device"
    if get_str(receipt, "runningVersion") != device.running:
        return f"the device runs {device.running}, but the receipt has {get_str(receipt, 'runningVersion')}"
    validated = get_str(receipt, "validatedVersion")
    if device.install.value.is_partial(validated):
        return f"not every supervisor lists {validated}"
    state = get_inventory_state(device.install, validated)
    return "" if state == "Installed" else f"the device lists {validated} as {state}"
