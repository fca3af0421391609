"""Takes and releases a device's mutation Lease in the network worker, for upgrades and configuration writes.

An upgrade states its purpose in the Lease. The manager then taints the Node and acknowledges a maintenance session in
the device's status. The Lease is released once the outcome is resolved.
"""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Final

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.errors import BlockedError, Conflict, NotFound
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device, LeaseRef, MaintenanceSession, OperationRef, decode_device
from gitops_ctl.devices.model.lease import get_renew_time, get_seconds_left, parse_request
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies
from gitops_ctl.devices.worker.mutation_lease import MutationLease

DURATION_S: Final = 24 * 3600
"""The duration of the Lease. It is renewed after a third of this time."""
PURPOSE: Final = "SoftwareMutation"


class LeaseUnavailable(BlockedError):
    """The mutation Lease of a device cannot be acquired at the moment."""


async def request_session(
    deps: NetworkWorkerDependencies, context: DeviceContext, upgrade: Upgrade
) -> MaintenanceSession | None:
    """Take the device's mutation Lease for an upgrade, and return the maintenance session that the manager grants.

    Returns None while the Lease is missing or has another holder, or the manager has not acknowledged the session. The
    call is idempotent. Make it for a granted upgrade before its first claim.

    Raises:
        GitopsError: the Lease or the device cannot be read or written.
    """
    device = decode_device(await deps.client.get(deps.get_device_path(context.key)))
    session = device.session
    is_open = session is not None and session.phase != "Settled"
    lease = await _fetch_lease(deps, context)
    if session is not None and is_open and session.operation.uid != upgrade.uid:
        return None
    token = await _hold_for_upgrade(deps, lease, upgrade, session)
    return session if token and is_acknowledged(device, lease.obj, upgrade, token) else None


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
    await (await _fetch_lease(deps, context)).release(get_holder_identity(upgrade))


async def release_if_orphaned(deps: NetworkWorkerDependencies, context: DeviceContext) -> float | None:
    """Release a device's mutation Lease if it has expired or its upgrade was deleted, so that the Node is freed.

    Nothing is read for a locked or retired device, in a read-only worker, while the manager reports maintenance as
    ready, or before the manager has set any condition.

    Returns:
        The seconds until the hold of a configuration write expires, or None if there is no such hold.

    Raises:
        GitopsError: the Lease cannot be read or written.
    """
    device = context.device
    if device is None or device.lock is not None or device.retired is not None or deps.read_only:
        return None
    if is_true(device.status, names.MAINTENANCE_READY) or not get_objects(device.status, "conditions"):
        return None
    lease = await _fetch_lease(deps, context)
    if await lease.is_orphaned():
        await lease.release(lease.holder)
    return get_seconds_left(lease.obj, now=deps.clock.wall()) if lease.holder.startswith(names.HOLDER_WRITE) else None


async def hold_for_write(
    deps: NetworkWorkerDependencies, context: DeviceContext, *, uid: str, duration_s: int, step: str = ""
) -> None:
    """Take or renew the Lease for a configuration write of the object with this UID, and store `step` on it.

    Unlike the hold of an upgrade, this one expires: `duration_s` must outlast the device's rollback timer.

    Raises:
        LeaseUnavailable: the Lease does not exist yet, or has another holder.
        GitopsError: it cannot be read or written.
    """
    holder = f"{names.HOLDER_WRITE}{uid}"

    async def hold(lease: MutationLease) -> None:
        if not lease.obj:
            raise LeaseUnavailable(
                "the manager has not created the device's mutation Lease yet; "
                "if this lasts, the conditions of the CiscoDevice name the cause, such as a missing label"
            )
        if not await lease.is_available(holder):
            raise LeaseUnavailable(f"the device's mutation Lease is held by {lease.holder}")
        await lease.hold(holder, duration_s=duration_s, request={}, step=step)

    await _update_write_lease(deps, context, hold, expected=("", holder))


async def fetch_write_step(deps: NetworkWorkerDependencies, context: DeviceContext) -> tuple[str, str]:
    """Return the UID of the device's mutation Lease, and the step of a configuration write last stored on it.

    Each is "" if it is missing.

    Raises:
        GitopsError: the Lease cannot be read.
    """
    lease = (await _fetch_lease(deps, context)).obj
    return get_str(lease, "metadata", "uid"), get_str(lease, "metadata", "annotations", names.LEASE_WRITE_STEP)


async def release_after_write(deps: NetworkWorkerDependencies, context: DeviceContext, *, uid: str) -> None:
    """Release the Lease if the object with this UID holds it.

    Raises:
        GitopsError: the Lease cannot be read or written.
    """
    holder = f"{names.HOLDER_WRITE}{uid}"
    await _update_write_lease(deps, context, lambda lease: lease.release(holder), expected=(holder,))


async def _update_write_lease(
    deps: NetworkWorkerDependencies,
    context: DeviceContext,
    update: Callable[[MutationLease], Awaitable[None]],
    *,
    expected: tuple[str, ...],
) -> None:
    """Run `update` on the device's mutation Lease, and cache the result in `context`.

    To save a read, the cached Lease is tried first if its holder is in `expected`. Otherwise, or if it is outdated, the
    Lease is read.
    """
    lease = MutationLease(deps.client, context.write_lease)
    context.write_lease = EMPTY
    is_done = False
    if lease.obj and lease.holder in expected:
        with suppress(Conflict, NotFound):
            await update(lease)
            is_done = True
    if not is_done:
        lease = await _fetch_lease(deps, context)
        await update(lease)
    if lease.obj:
        metadata = {key: get_str(lease.obj, "metadata", key) for key in ("namespace", "name", "uid", "resourceVersion")}
        context.write_lease = {"metadata": metadata, "spec": {"holderIdentity": lease.holder}}


def get_holder_identity(upgrade: Upgrade) -> str:
    """Return the `holderIdentity` under which an upgrade holds a device's mutation Lease."""
    return f"{names.HOLDER_UPGRADE}{upgrade.uid}"


async def _fetch_lease(deps: NetworkWorkerDependencies, context: DeviceContext) -> MutationLease:
    return await MutationLease.fetch(deps.client, context.key, namespace=deps.lease_namespace)


async def _hold_for_upgrade(
    deps: NetworkWorkerDependencies, lease: MutationLease, upgrade: Upgrade, session: MaintenanceSession | None
) -> str:
    """Take or renew the mutation Lease with an upgrade's request for a maintenance session.

    Return the session token, or "" if the Lease is unavailable or the write conflicts. An open `session` keeps its
    token. Nothing is written while the stored request is the same and was renewed recently.
    """
    holder = get_holder_identity(upgrade)
    if not await lease.is_available(holder):
        return ""
    now = deps.clock.wall()
    stored = parse_request(lease.obj) if lease.holder == holder else {}
    token = stored.get("session-token", "")
    if session is not None and session.phase != "Settled":
        token = session.session_token
    elif not token or (session is not None and token == session.session_token):
        token = deps.new_id()  # a token opens one session only
    control = upgrade.admission.control_revision if upgrade.admission is not None else None
    values = (
        names.PROTOCOL,
        token,
        stored.get("requested-at") or to_rfc3339(now),
        upgrade.namespace,
        upgrade.name,
        upgrade.uid,
        str(control or 0),
        PURPOSE,
    )
    request = dict(zip(names.MAINTENANCE_FIELDS, values, strict=True))
    renewed = get_renew_time(lease.obj)
    if request != stored or renewed is None or not 0 <= (now - renewed).total_seconds() < DURATION_S / 3:
        try:
            await lease.hold(holder, duration_s=DURATION_S, request=request)
        except Conflict:
            return ""
    return token
