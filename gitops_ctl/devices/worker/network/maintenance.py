"""The worker's side of a maintenance session: it takes the mutation Lease and states the purpose.

The manager then guards the Node and acknowledges the session in the device's status. The Lease is released once the
outcome is resolved. Expiry does not end an upgrade's hold, so a worker that was down resumes it.
"""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.errors import BlockedError, Conflict
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.timestamps import format_micro_time, to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import HOLDER_APP
from gitops_ctl.devices.model.device import Device, LeaseRef, MaintenanceSession, OperationRef, decode_device
from gitops_ctl.devices.model.json_fields import get_str_map, get_time
from gitops_ctl.devices.model.upgrade import Upgrade, upgrade_path
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies
from gitops_ctl.devices.worker.mutation_lease import (
    NO_REQUEST,
    find_lease,
    get_seconds_left,
    patch_lease,
    release_lease,
)

DURATION_S: Final = 24 * 3600
"""The duration of the Lease. It is renewed after a third of this time."""
PURPOSE: Final = "SoftwareMutation"


class LeaseUnavailable(BlockedError):
    """The mutation Lease of a device cannot be acquired at the moment."""


async def request_session(
    deps: NetworkWorkerDependencies, context: DeviceContext, upgrade: Upgrade
) -> MaintenanceSession | None:
    """Request a session for an upgrade, and return it once the manager has acknowledged it.

    Returns None while the Lease has another holder or the acknowledgement is missing. The call is idempotent. Make it
    for a granted upgrade before its first claim.

    Raises:
        GitopsError: the Lease or the device cannot be read or written.
    """
    device = decode_device(await deps.client.get(deps.get_device_path(context.key)))
    session = device.session
    is_open = session is not None and session.phase != "Settled"
    lease = await find_lease(deps.client, context.key, namespace=deps.lease_namespace)
    if lease is None or (session is not None and is_open and session.operation.uid != upgrade.uid):
        return None
    token = await _hold(deps, lease, upgrade, tokens=_TokenSource(session, deps.new_id))
    return session if token and is_acknowledged(device, lease, upgrade, token) else None


def is_acknowledged(device: Device, lease: JsonObject, upgrade: Upgrade, token: str) -> bool:
    """Return True if the device's session is for exactly this token, Lease, upgrade, device and Node."""
    session = device.session
    if session is None or not session.is_maintenance:
        return False
    namespace, name, uid = (get_str(lease, "metadata", field_name) for field_name in ("namespace", "name", "uid"))
    own = LeaseRef(namespace, name, uid, get_holder_identity(upgrade))
    node_uid = upgrade.admission.node_uid if upgrade.admission is not None else ""
    return (session.lease, session.session_token) == (own, token) and (
        (session.operation, session.protocol_version, session.purpose, session.device_uid)
        == (OperationRef(upgrade.namespace, upgrade.name, upgrade.uid), names.PROTOCOL, PURPOSE, device.uid)
        and (upgrade.binding.device_uid, session.node_name, session.node_uid)
        == (device.uid, upgrade.binding.node_name, node_uid)
    )


async def release_for_upgrade(deps: NetworkWorkerDependencies, context: DeviceContext, upgrade: Upgrade) -> None:
    """Release the Lease if this upgrade holds it. Call it only once the outcome is resolved.

    Raises:
        GitopsError: the Lease cannot be read or written.
    """
    await _release_if_held(deps, context, get_holder_identity(upgrade))


async def release_if_orphaned(deps: NetworkWorkerDependencies, context: DeviceContext) -> float | None:
    """Release the Lease if its holder is gone; otherwise the Node would stay guarded.

    Nothing is read while the manager reports maintenance as ready.

    Returns:
        The seconds until the hold of a configuration write expires, if there is one.

    Raises:
        GitopsError: the Lease cannot be read or written.
    """
    device = context.device
    if device is None or device.lock is not None or device.retired is not None or deps.read_only:
        return None
    if is_true(device.status, names.MAINTENANCE_READY):
        return None
    lease = await find_lease(deps.client, context.key, namespace=deps.lease_namespace)
    if lease is None:
        return None
    holder = get_str(lease, "spec", "holderIdentity")
    if await _is_orphaned(deps, lease, holder):
        await release_lease(deps.client, lease)
        return None
    return get_seconds_left(lease, now=deps.clock.wall()) if holder.startswith(names.HOLDER_WRITE) else None


async def hold_for_write(deps: NetworkWorkerDependencies, context: DeviceContext, *, uid: str, duration_s: int) -> None:
    """Take or renew the Lease for a configuration write of the object with this UID.

    Unlike the hold of an upgrade, this one expires: `duration_s` must outlast the device's rollback timer.

    Raises:
        LeaseUnavailable: the Lease does not exist yet, or has another holder.
        GitopsError: it cannot be read or written.
    """
    lease = await find_lease(deps.client, context.key, namespace=deps.lease_namespace)
    if lease is None:
        raise LeaseUnavailable(
            "the manager has not created the device's mutation Lease yet; "
            "if this lasts, the conditions of the CiscoDevice name the cause, such as a missing label"
        )
    own, holder = f"{names.HOLDER_WRITE}{uid}", get_str(lease, "spec", "holderIdentity")
    if holder not in ("", own) and not await _is_orphaned(deps, lease, holder):
        raise LeaseUnavailable(f"the device's mutation Lease is held by {holder}")
    timestamp = format_micro_time(deps.clock.wall())
    spec: dict[str, JsonValue] = {"holderIdentity": own, "leaseDurationSeconds": duration_s, "renewTime": timestamp}
    if holder != own:
        spec["acquireTime"] = timestamp
    await patch_lease(deps.client, lease, annotations=NO_REQUEST, spec=spec)


async def release_after_write(deps: NetworkWorkerDependencies, context: DeviceContext, *, uid: str) -> None:
    """Release the Lease if the object with this UID holds it.

    Raises:
        GitopsError: the Lease cannot be read or written.
    """
    await _release_if_held(deps, context, f"{names.HOLDER_WRITE}{uid}")


async def _release_if_held(deps: NetworkWorkerDependencies, context: DeviceContext, holder: str) -> None:
    lease = await find_lease(deps.client, context.key, namespace=deps.lease_namespace)
    if lease is not None and get_str(lease, "spec", "holderIdentity") == holder:
        await release_lease(deps.client, lease)


def get_holder_identity(upgrade: Upgrade) -> str:
    """Return the `holderIdentity` of an upgrade."""
    return f"{names.HOLDER_UPGRADE}{upgrade.uid}"


@dataclass(frozen=True, slots=True)
class _TokenSource:
    """Chooses a request's token: the open session's, else the requested one unless it is used up."""

    session: MaintenanceSession | None
    new: Callable[[], str]

    def choose(self, requested: str) -> str:
        session = self.session
        if session is not None and session.phase != "Settled":
            return session.session_token
        used = session.session_token if session is not None else ""
        return requested if requested and requested != used else self.new()


async def _hold(deps: NetworkWorkerDependencies, lease: JsonObject, upgrade: Upgrade, *, tokens: _TokenSource) -> str:
    """Hold the Lease with this upgrade's request. Return its token, or an empty string on failure."""
    holder = get_str(lease, "spec", "holderIdentity")
    if holder not in ("", get_holder_identity(upgrade)):
        if not await _is_orphaned(deps, lease, holder):
            return ""
        holder = ""
    now = deps.clock.wall()
    requested = get_str_map(lease, "metadata", "annotations")
    token = tokens.choose(requested.get(f"{names.MAINTENANCE}session-token", "") if holder else "")
    desired = _build_request(
        upgrade, token, requested.get(f"{names.MAINTENANCE}requested-at", "") if holder else "", now=now
    )
    if holder and desired.items() <= requested.items() and not _is_renewal_due(lease, now=now):
        return token
    timestamp = format_micro_time(now)
    spec: dict[str, JsonValue] = {
        "holderIdentity": get_holder_identity(upgrade),
        "leaseDurationSeconds": DURATION_S,
        "renewTime": timestamp,
    }
    if not holder:
        spec["acquireTime"] = timestamp
    try:
        await patch_lease(deps.client, lease, annotations=dict(desired), spec=spec)
    except Conflict:
        return ""
    return token


async def _is_orphaned(deps: NetworkWorkerDependencies, lease: JsonObject, holder: str) -> bool:
    """Return True if the holder is a deleted upgrade or an expired configuration write or application step."""
    if holder.startswith((names.HOLDER_WRITE, HOLDER_APP)):
        left_s = get_seconds_left(lease, now=deps.clock.wall())
        return left_s is not None and left_s <= 0
    requested = get_str_map(lease, "metadata", "annotations")
    namespace, name, uid = (
        requested.get(f"{names.MAINTENANCE}operation-{item}", "") for item in ("namespace", "name", "uid")
    )
    if not (namespace and name and uid) or holder != f"{names.HOLDER_UPGRADE}{uid}":
        return False
    obj = await deps.client.find(upgrade_path(namespace, name))
    return obj is None or get_str(obj, "metadata", "uid") != uid


def _build_request(upgrade: Upgrade, token: str, requested_at: str, *, now: datetime) -> dict[str, str]:
    control = upgrade.admission.control_revision if upgrade.admission is not None else None
    values = (
        *(names.PROTOCOL, token, requested_at or to_rfc3339(now), upgrade.namespace, upgrade.name, upgrade.uid),
        *(str(control or 0), PURPOSE),
    )
    return {f"{names.MAINTENANCE}{name}": value for name, value in zip(names.MAINTENANCE_FIELDS, values, strict=True)}


def _is_renewal_due(lease: JsonObject, *, now: datetime) -> bool:
    renewed = get_time(get_object(lease, "spec"), "renewTime")
    return renewed is None or not 0 <= (now - renewed).total_seconds() < DURATION_S / 3
