"""Plans maintenance sessions.

A worker requests maintenance through the mutation Lease. The manager taints the Node and then acknowledges. Any
disruptive holder causes the taint, even if its request is invalid.

A session ends when its outcome is resolved and the Lease is released. An expired Lease does not end it, because the
device may still be changing. An upgrade that was stopped before its first claim has no outcome to wait for, provided
that the worker's journal can prove there was no claim.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import OperationRef
from gitops_ctl.devices.model.identity import device_key
from gitops_ctl.devices.model.lease import get_holder, get_requester, parse_request
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.nodes.reasons import DeviceReason

_DISRUPTIVE: Final = (names.HOLDER_UPGRADE, names.HOLDER_DRAIN, names.HOLDER_WRITE)
_TOKEN: Final = re.compile(r"[A-Za-z0-9-]{16,64}")
_REVISION: Final = re.compile(r"[0-9]{1,18}")
_SOFTWARE: Final = "SoftwareMutation"


@dataclass(frozen=True, slots=True, kw_only=True)
class MaintenanceInputs:
    """Inputs of `plan_maintenance`.

    Attributes:
        lease: the device's mutation Lease, if any.
        upgrade: the upgrade named by `get_upgrade_ref`, read uncached; None if it does not exist.
        guarded: the Node has the maintenance taint.
    """

    device: JsonObject
    node_name: str
    node_uid: str
    guarded: bool
    lease: JsonObject | None
    upgrade: JsonObject | None
    now: datetime


@dataclass(frozen=True, slots=True)
class MaintenanceStep:
    """The next step of a device's maintenance: whether its Node must be tainted, and what its status gets.

    A `session` of None keeps the stored one. `condition` is MaintenanceReady.
    """

    guard: bool
    session: JsonObject | None
    condition: Condition


def is_disruptive(holder: str) -> bool:
    """Return True if a Lease holder is an upgrade, a drain or a configuration write, for which the Node is tainted."""
    return holder.startswith(_DISRUPTIVE)


def is_open(session: JsonObject) -> bool:
    """Return True if there is an unsettled session."""
    return bool(session) and get_str(session, "phase") != "Settled"


def get_upgrade_ref(device: JsonObject, lease: JsonObject | None) -> OperationRef | None:
    """Return the upgrade of the device's open maintenance session, else the one that the Lease names, or None."""
    session = get_object(device, "status", "maintenanceSession")
    if is_open(session):
        named = get_object(session, "operation")
        return OperationRef(*(get_str(named, key) for key in ("namespace", "name", "uid")))
    return get_requester(lease or {})


def plan_maintenance(inputs: MaintenanceInputs) -> MaintenanceStep:
    """Decide a device's maintenance taint, session and condition from its mutation Lease and its upgrade.

    An open session is advanced or settled. Otherwise the Lease's holder is examined, and a valid request of an upgrade
    is acknowledged once the Node is tainted.
    """
    session = get_object(inputs.device, "status", "maintenanceSession")
    return _plan_session(inputs, session) if is_open(session) else _plan_request(inputs)


def _plan_session(inputs: MaintenanceInputs, session: JsonObject) -> MaintenanceStep:
    holder = get_holder(inputs.lease)
    own = get_str(session, "lease", "holder")
    upgrade = decode_upgrade(inputs.upgrade or {})
    is_gone = inputs.upgrade is None or upgrade.uid != get_str(session, "operation", "uid")
    if _is_over(inputs.device, None if is_gone else upgrade):
        if holder != own or is_gone:  # the worker of a deleted upgrade cannot release the Lease
            settled = {**session, "phase": "Settled", "message": "the outcome is resolved and the Lease was released"}
            guard = holder != own and is_disruptive(holder)
            return MaintenanceStep(
                guard, settled, _blocked_condition(f"the Lease is held by {holder}") if guard else _idle_condition()
            )
        return _acknowledge(inputs, session, "the outcome is resolved; the worker still holds the Lease")
    if upgrade.claims and get_str(session, "phase") == "Acknowledged":
        session = {**session, "phase": "Active", "message": "a mutation is claimed"}
        return _acknowledge(inputs, session, "a mutation is claimed")
    if holder == own:
        return _acknowledge(inputs, session, "the Node is tainted for this session")
    other = f"held by {holder}" if holder else "free"
    lacks = "resolved outcome" + (" while the claim journal is lost" if _is_history_lost(inputs.device) else "")
    message = (
        f"the session of {own} has no {lacks}, and the Lease is {other}; the session stays open until it is resolved"
    )
    return MaintenanceStep(guard=True, session=None, condition=_blocked_condition(message))


def _acknowledge(inputs: MaintenanceInputs, session: JsonObject, message: str) -> MaintenanceStep:
    stored = get_object(inputs.device, "status", "maintenanceSession")
    condition = Condition(names.MAINTENANCE_READY, "True", DeviceReason.GUARD_ACKNOWLEDGED, message)
    return MaintenanceStep(guard=True, session=None if session == stored else session, condition=condition)


def _is_over(device: JsonObject, upgrade: Upgrade | None) -> bool:
    """Return True if the upgrade of a maintenance session can no longer change the device.

    `upgrade` is None if it no longer exists, which suffices once the device has no rollout lock.
    """
    if upgrade is None:
        # An upgrade is deleted only after it settled. After a restore it may be missing while the lock is still set.
        return not get_object(device, "status", "topologyLock")
    if upgrade.is_released or "managerRecovery" in upgrade.status:
        return True
    return (upgrade.is_outcome_resolved or upgrade.is_abandoned) and not _is_history_lost(device)


def _is_history_lost(device: JsonObject) -> bool:
    return get_str(device, "status", "workerReport", "journal", "state", default="Ready") != "Ready"


def _plan_request(inputs: MaintenanceInputs) -> MaintenanceStep:
    holder = get_holder(inputs.lease)
    if inputs.lease is None or not is_disruptive(holder):
        return MaintenanceStep(guard=False, session=None, condition=_idle_condition())
    if holder.startswith(names.HOLDER_WRITE):
        return MaintenanceStep(guard=True, session=None, condition=_blocked_condition(f"the Lease is held by {holder}"))
    if message := _validate_request(inputs, inputs.lease):
        return MaintenanceStep(
            guard=True,
            session=None,
            condition=Condition(names.MAINTENANCE_READY, "False", DeviceReason.REQUEST_REJECTED, message),
        )
    if not inputs.guarded:
        return MaintenanceStep(
            guard=True, session=None, condition=_blocked_condition("the maintenance taint is being added to the Node")
        )
    return _acknowledge(inputs, _build_session(inputs, inputs.lease), "the Node is tainted for this session")


def _build_session(inputs: MaintenanceInputs, lease: JsonObject) -> JsonObject:
    request = parse_request(lease)
    metadata = get_object(lease, "metadata")
    return {
        "phase": "Acknowledged",
        "protocolVersion": names.PROTOCOL,
        "purpose": _SOFTWARE,
        "sessionToken": request["session-token"],
        "lease": {
            **{key: get_str(metadata, key) for key in ("namespace", "name", "uid")},
            "holder": get_holder(lease),
        },
        "operation": {key: request[f"operation-{key}"] for key in ("namespace", "name", "uid")},
        "deviceUID": get_str(inputs.device, "metadata", "uid"),
        "nodeName": inputs.node_name,
        "nodeUID": inputs.node_uid,
        "requestedAt": request["requested-at"],
        "acknowledgedAt": to_rfc3339(inputs.now),
        "controlRevision": int(request["control-revision"]),
        "message": "the Node is tainted",
    }


def _validate_request(inputs: MaintenanceInputs, lease: JsonObject) -> str:
    """Return the first problem of the maintenance request in a Lease, or "".

    It checks the Lease, the request's fields, the upgrade that it names, and that its session token is new.
    """
    if message := _validate_lease(inputs, lease) or _validate_fields(lease) or _validate_upgrade(inputs, lease):
        return message
    used = get_str(inputs.device, "status", "maintenanceSession", "sessionToken")
    return (
        "session-token was already used by the previous session"
        if used == parse_request(lease)["session-token"]
        else ""
    )


def _validate_lease(inputs: MaintenanceInputs, lease: JsonObject) -> str:
    metadata = get_object(lease, "metadata")
    device = get_object(inputs.device, "metadata")
    purpose = get_str(metadata, "annotations", names.LEASE_PURPOSE)
    if purpose != names.LEASE_MUTATION:
        return f"the purpose of the Lease is {purpose!r}, not {names.LEASE_MUTATION}"
    if get_str(metadata, "labels", names.LEASE_DEVICE) != device_key(
        *(get_str(device, m) for m in ("namespace", "name"))
    ):
        return "the Lease belongs to another device"
    if get_holder(lease).startswith(names.HOLDER_DRAIN):
        return "drains are not supported: only software-upgrade/<upgrade UID> may hold the Lease"
    if get_str(metadata, "annotations", names.DEVICE_UID) not in ("", get_str(device, "uid")):
        return "the Lease is bound to another object of this name"
    duration_s = get_int(lease, "spec", "leaseDurationSeconds")
    if not 0 < duration_s <= names.MAX_LEASE_S:
        return f"leaseDurationSeconds is {duration_s}, but must be 1 to {names.MAX_LEASE_S}"
    return ""


def _validate_fields(lease: JsonObject) -> str:
    request = parse_request(lease)
    if missing := [key for key in names.MAINTENANCE_FIELDS if key not in request]:
        return f"the request lacks {', '.join(missing)}"
    if request["request-version"] != names.PROTOCOL or request["purpose"] != _SOFTWARE:
        return f"request-version must be {names.PROTOCOL} with purpose {_SOFTWARE}"
    if get_holder(lease) != f"{names.HOLDER_UPGRADE}{request['operation-uid']}":
        return "the Lease holder does not match the request's operation-uid"
    return _validate_formats(request)


def _validate_formats(request: Mapping[str, str]) -> str:
    if _TOKEN.fullmatch(request["session-token"]) is None:
        return "session-token needs 16 to 64 letters, digits and -"
    if _REVISION.fullmatch(request["control-revision"]) is None:
        return "control-revision is not a number"
    try:
        from_rfc3339(request["requested-at"])
    except ValueError:
        return "requested-at is not a valid timestamp"
    return ""


def _validate_upgrade(inputs: MaintenanceInputs, lease: JsonObject) -> str:
    request = parse_request(lease)
    upgrade = decode_upgrade(inputs.upgrade or {})
    named = f"{request['operation-namespace']}/{request['operation-name']}"
    if upgrade.uid != request["operation-uid"]:
        return f"there is no IOSXESoftwareUpgrade {named} with UID {request['operation-uid']}"
    if upgrade.binding.device_uid != get_str(inputs.device, "metadata", "uid"):
        return f"IOSXESoftwareUpgrade {named} is for another device"
    state = upgrade.admission_state
    if state != "Granted":
        return f"IOSXESoftwareUpgrade {named} is {state or 'not admitted'}, not Granted"
    return ""


def _idle_condition() -> Condition:
    return Condition(names.MAINTENANCE_READY, "True", DeviceReason.IDLE, "no maintenance session is active")


def _blocked_condition(message: str) -> Condition:
    return Condition(names.MAINTENANCE_READY, "False", DeviceReason.MAINTENANCE_BLOCKED, message)


def find_deletion_blocker(device: JsonObject) -> str:
    """Return why a device's deletion must wait, a rollout's lock or an open maintenance session, or ""."""
    status = get_object(device, "status")
    if lock := get_object(status, "topologyLock"):
        rollout = f"{get_str(lock, 'campaignNamespace')}/{get_str(lock, 'campaignName')}"
        return f"rollout {rollout} has locked the device; deletion continues once the lock is released"
    session = get_object(status, "maintenanceSession")
    if is_open(session):
        return f"the maintenance session of {get_str(session, 'lease', 'holder')} is {get_str(session, 'phase')}, not Settled"
    return ""
