"""Decides whether a device may still be changing. Account rotations and handoffs wait until it is not."""

from datetime import datetime

from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.lease import get_holder, is_expired
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.nodes.lifecycle.plan.maintenance import is_open


def format_object(kind: str, obj: JsonObject) -> str:
    """Return the kind with the object's namespace and name."""
    location = (get_str(obj, "metadata", field) for field in ("namespace", "name"))
    return f"{kind} {'/'.join(filter(None, location))}"


def awaits_outcome(upgrade: JsonObject) -> bool:
    """Return True if the upgrade has an unresolved claim and is not released, so a worker is still observing it.

    The claim of a retired device stays open, but nobody observes it.
    """
    decoded = decode_upgrade(upgrade)
    return decoded.has_unresolved_claim and not decoded.is_released


def find_upgrade_blocker(upgrade: JsonObject) -> str:
    """Return a message if the upgrade is admitted, or has a claim without an outcome."""
    is_active = decode_upgrade(upgrade).is_admitted or awaits_outcome(upgrade)
    return f"{format_object(names.UPGRADE_KIND, upgrade)} is not settled" if is_active else ""


def find_rollout_blocker(rollout: JsonObject) -> str:
    """Return a message if the rollout may still start an upgrade."""
    has_ended = get_str(rollout, "status", "phase") in names.ROLLOUT_ENDED_PHASES
    return "" if has_ended else f"{format_object('IOSXESoftwareRollout', rollout)} has not ended"


def find_device_blocker(device: JsonObject) -> str:
    """Return a message if a rollout or a session holds the device. A lock outlasts its ledger reservation."""
    name = format_object(names.DEVICE_KIND, device)
    if lock := get_object(device, "status", "topologyLock"):
        return f"{name} is locked by rollout {get_str(lock, 'campaignNamespace')}/{get_str(lock, 'campaignName')}"
    is_in_session = is_open(get_object(device, "status", "maintenanceSession"))
    return f"{name} has an open maintenance session" if is_in_session else ""


def find_lease_blocker(lease: JsonObject, *, now: datetime) -> str:
    """Return a message if a worker holds the Lease."""
    holder = get_holder(lease)
    if holder in ("", names.HOLDER_ROTATION) or is_expired(lease, now=now):
        return ""
    return f"{format_object('Lease', lease)} is held by {holder}"
