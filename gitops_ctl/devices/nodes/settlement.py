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
    """Return True if an upgrade may have changed its device with an unproven outcome, and is not yet released.

    A worker is then still observing the device. The upgrade of a retired device is released with its outcome open.
    """
    decoded = decode_upgrade(upgrade)
    return decoded.has_unresolved_claim and not decoded.is_released


def find_upgrade_blocker(upgrade: JsonObject) -> str:
    """Return a message if the upgrade is pending or granted, or still awaits the outcome of a step. Otherwise ""."""
    is_active = decode_upgrade(upgrade).is_admitted or awaits_outcome(upgrade)
    return f"{format_object(names.UPGRADE_KIND, upgrade)} is not settled" if is_active else ""


def find_rollout_blocker(rollout: JsonObject) -> str:
    """Return a message unless the rollout has succeeded, failed or been cancelled. Otherwise ""."""
    has_ended = get_str(rollout, "status", "phase") in names.ROLLOUT_ENDED_PHASES
    return "" if has_ended else f"{format_object('IOSXESoftwareRollout', rollout)} has not ended"


def find_device_blocker(device: JsonObject) -> str:
    """Return a message if a rollout has locked the device or it has an open maintenance session. Otherwise "".

    The ledger need not be checked, because a lock outlasts its reservation there.
    """
    name = format_object(names.DEVICE_KIND, device)
    if lock := get_object(device, "status", "topologyLock"):
        return f"{name} is locked by rollout {get_str(lock, 'campaignNamespace')}/{get_str(lock, 'campaignName')}"
    is_in_session = is_open(get_object(device, "status", "maintenanceSession"))
    return f"{name} has an open maintenance session" if is_in_session else ""


def find_lease_blocker(lease: JsonObject, *, now: datetime) -> str:
    """Return a message if the Lease is held, or "" if it is free, expired, or held for an account rotation."""
    holder = get_holder(lease)
    if holder in ("", names.HOLDER_ROTATION) or is_expired(lease, now=now):
        return ""
    return f"{format_object('Lease', lease)} is held by {holder}"
