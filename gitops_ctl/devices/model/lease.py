"""The mutation Lease of a device, which keeps two writers from changing it at once.

Configuration writes, software upgrades and application steps are decided by different controllers and sent by two worker
processes, and none of them sees the others. So each takes the device's Lease before it sends anything, by a write that
fails if the Lease changed since it was read. The manager creates the Lease, because workers may only update it.

A holder can die without releasing the Lease. What ends its hold then depends on what it may have left running:

- `device-write/UID`, a configuration write, expires. Its duration outlasts the rollback timer, so by then the device has
  either kept the change or undone it.
- `app-write/NAME/STEP`, an application step, expires after the timeout of the step.
- `software-upgrade/UID` never expires: nothing bounds how long a device installs or reloads, and a worker that was down
  resumes the upgrade. The hold ends when the outcome is known, or when the upgrade has been deleted.
- `worker-rotation` is the manager while it replaces the workers' account. Only the manager ends it.

Any other holder, or a hold without a renewal time, was not written by this program and is never taken over.

An upgrade also states its request for maintenance in the Lease's annotations. The manager answers it in the status of the
device, once it has tainted the Node.
"""

from datetime import datetime

from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import OperationRef


def is_mutation_lease(lease: JsonObject) -> bool:
    """Return True for a mutation Lease, as opposed to the heartbeat Lease of the device's Node."""
    return get_str(lease, "metadata", "annotations", names.LEASE_PURPOSE) == names.LEASE_MUTATION


def get_holder(lease: JsonObject | None) -> str:
    """Return the Lease's holder, or ""."""
    return get_str(lease or {}, "spec", "holderIdentity")


def get_renew_time(lease: JsonObject) -> datetime | None:
    """Return when the holder last took or renewed the Lease."""
    return get_time(get_object(lease, "spec"), "renewTime")


def get_seconds_left(lease: JsonObject, *, now: datetime) -> float | None:
    """Return the seconds until the hold on a device's Lease expires, which are negative once it has.

    None unless the holder is a configuration write or an application step, with a renewal time: no other hold expires.
    """
    renewed = get_renew_time(lease)
    if renewed is None or not get_holder(lease).startswith((names.HOLDER_WRITE, names.HOLDER_APP)):
        return None
    return get_int(lease, "spec", "leaseDurationSeconds") - (now - renewed).total_seconds()


def is_expired(lease: JsonObject, *, now: datetime) -> bool:
    """Return True if a configuration write or an application step holds the Lease, and its duration has passed."""
    left_s = get_seconds_left(lease, now=now)
    return left_s is not None and left_s <= 0


def parse_request(lease: JsonObject) -> dict[str, str]:
    """Return the non-empty fields of the maintenance request in a Lease's annotations, keyed without their prefix."""
    annotations = get_object(lease, "metadata", "annotations")
    values = {key: get_str(annotations, f"{names.MAINTENANCE}{key}") for key in names.MAINTENANCE_FIELDS}
    return {key: value for key, value in values.items() if value}


def get_requester(lease: JsonObject) -> OperationRef | None:
    """Return the upgrade that the Lease's maintenance request names. None without one, or unless an upgrade holds it.

    The UID in the request is not compared with that of the holder.
    """
    request = parse_request(lease)
    ref = OperationRef(*(request.get(f"operation-{key}", "") for key in ("namespace", "name", "uid")))
    return ref if ref.namespace and ref.name and get_holder(lease).startswith(names.HOLDER_UPGRADE) else None
