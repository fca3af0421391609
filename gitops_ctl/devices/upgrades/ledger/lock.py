"""The topology lock, which keeps a device from being edited or taken by another rollout.

The lock is taken by a conditional status patch. An identical existing lock is adopted with its acquisition ID, which
makes replay after a crash safe.

Release has a fixed order: set Releasing, remove the ledger record and leave its fence, confirm that the ledger has no
record for the device, clear the lock. The lock leaves Active before the fence is written, so a reservation in flight
sees at least one of the two, whichever ledger version it read.
"""

from collections.abc import Callable
from dataclasses import dataclass

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import LOCK_ACTIVE, LOCK_RELEASING, Device, TopologyLock, decode_device
from gitops_ctl.devices.model.ledger.codec import Ledger
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER, LedgerStore
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import patch_status


@dataclass(frozen=True, slots=True)
class LockClaim:
    """The lock that a rollout wants on a device: all of its contents except the acquisition ID and the time."""

    device_namespace: str
    device_name: str
    campaign_namespace: str
    campaign_name: str
    campaign_uid: str
    plan_hash: str
    reservation_id: str
    policy_epoch: int
    device_uid: str
    device_generation: int
    node_uid: str
    projection_hash: str

    @property
    def path(self) -> str:
        return DEVICE.path(self.device_namespace, self.device_name)


@dataclass(frozen=True, slots=True)
class ReleaseFirst:
    """The result for a device whose lock is this rollout's, and is partly released.

    Finish the release, and lock it again in a later reconcile.
    """

    acquisition: Acquisition


@dataclass(frozen=True, slots=True)
class Unlocked:
    """The device has no lock."""


def evaluate_lock(device: Device, claim: LockClaim) -> Acquisition | Unlocked | ReleaseFirst | Blocker:
    """Compare a device's lock with the one that a rollout wants.

    Return `Unlocked` if it has none, its `Acquisition` if it is this rollout's and matches, and `ReleaseFirst` if it is
    this rollout's and being released. Return a blocker for any other lock, or if the device has changed since the plan.
    """
    changed = _describe_change(device, claim)
    if changed:
        return Blocker(RolloutBlockReason.TARGET_CHANGED, f"device {claim.device_name} {changed}")
    lock = device.lock
    if lock is None:
        return Unlocked()
    ours = (lock.campaign_uid, lock.plan_hash, lock.reservation_id) == (
        claim.campaign_uid,
        claim.plan_hash,
        claim.reservation_id,
    )
    if ours and lock.state == LOCK_RELEASING:
        return ReleaseFirst(get_lock_acquisition(lock))
    if ours and (lock.policy_epoch, lock.device_generation) == (claim.policy_epoch, claim.device_generation):
        return get_lock_acquisition(lock)
    return Blocker(
        RolloutBlockReason.DEVICE_LOCKED,
        f"device {claim.device_name} is locked by rollout {lock.campaign_namespace}/{lock.campaign_name} "
        f"({lock.state}, epoch {lock.policy_epoch}{f', since {to_rfc3339(lock.acquired_at)}' if lock.acquired_at else ''})",
        holders=(f"{lock.campaign_namespace}/{lock.campaign_name}",),
    )


def _describe_change(device: Device, claim: LockClaim) -> str:
    if device.uid != claim.device_uid:
        return f"has UID {device.uid}, but the plan has {claim.device_uid}"
    if device.deleting:
        return "is being deleted"
    if device.retired:
        return "is retired"
    if device.handoff and device.lock is None:
        return "is being released"
    if device.generation != claim.device_generation:
        return f"has generation {device.generation}, but the plan has {claim.device_generation}"
    return ""


def check_held(device: Device, claim: LockClaim, acquisition: Acquisition) -> Blocker | None:
    """Return a blocker unless exactly this acquisition holds the device."""
    state = evaluate_lock(device, claim)
    if state == acquisition:
        return None
    if isinstance(state, Blocker):
        return state
    return Blocker(
        RolloutBlockReason.STALE, f"lock {acquisition.lock_id} of device {claim.device_name} is no longer held"
    )


def get_lock_acquisition(lock: TopologyLock) -> Acquisition:
    """Return the reservation ID, policy epoch and acquisition ID that identify a device's lock."""
    return Acquisition(lock.reservation_id, lock.policy_epoch, lock.acquisition_id)


def check_unreserved(ledger: Ledger, claim: LockClaim) -> Blocker | None:
    """Return a blocker if the ledger has any record for this device."""
    for record in ledger.reservations:
        if claim.device_uid == record.device_uid or claim.reservation_id == record.id:
            return Blocker(
                RolloutBlockReason.NOT_PROVEN,
                f"device {claim.device_name} is still reserved by {record.child_namespace}/{record.child_name} ({record.state})",
            )
    return None


class DeviceLocks:
    """Acquires and releases device locks.

    Args:
        new_id: returns 32 new lowercase hex characters on each call.
    """

    def __init__(self, client: KubeClient, *, clock: Clock, new_id: Callable[[], str]) -> None:
        self._client = client
        self._clock = clock
        self._new_id = new_id

    async def acquire(self, claim: LockClaim) -> Acquisition | ReleaseFirst | Blocker:
        """Lock a device for a rollout, or adopt its identical lock, and return the acquisition.

        Return `ReleaseFirst` if its own lock is being released, and a blocker if the device has changed or has another
        lock. After a lost response, the next call adopts the lock.

        Raises:
            Conflict: every attempt conflicted with another write.
            NotFound: the device does not exist.
        """
        lock_id = self._new_id()  # shared by all attempts, so a write with a lost response is recognized

        async def attempt() -> Acquisition | ReleaseFirst | Blocker:
            obj = await self._client.get(claim.path)
            state = evaluate_lock(decode_device(obj), claim)
            if not isinstance(state, Unlocked):
                return state
            lock = self._build_lock(claim, lock_id)
            await self._patch(claim, obj, lock)
            return Acquisition(claim.reservation_id, claim.policy_epoch, lock_id)

        return await retry_on_conflict(self._client, attempt)

    async def check(self, claim: LockClaim, acquisition: Acquisition) -> Blocker | None:
        """Read the device uncached, and return a blocker unless exactly this acquisition holds it."""
        return check_held(decode_device(await self._client.get(claim.path)), claim, acquisition)

    async def begin_release(self, claim: LockClaim, acquisition: Acquisition) -> bool:
        """Set this acquisition's lock to Releasing.

        Returns:
            False if the lock is absent or belongs to another acquisition, in which case it is not touched.
        """

        async def attempt() -> bool:
            obj = await self._client.find(claim.path)
            lock = decode_device(obj).lock if obj is not None else None
            if obj is None or lock is None or get_lock_acquisition(lock) != acquisition:
                return False
            if lock.state != LOCK_RELEASING:
                await self._patch(claim, obj, {"state": LOCK_RELEASING})
            return True

        return await retry_on_conflict(self._client, attempt)

    async def clear(self, claim: LockClaim, acquisition: Acquisition, *, store: LedgerStore) -> Blocker | None:
        """Remove this acquisition's lock from the device. Return None if that is done or it holds no lock.

        Return a blocker if the lock is not in the state Releasing, or a fresh read of the ledger still has a record for
        the device.
        """

        async def attempt() -> Blocker | None:
            obj = await self._client.find(claim.path)
            lock = decode_device(obj).lock if obj is not None else None
            if obj is None or lock is None or get_lock_acquisition(lock) != acquisition:
                return None
            if lock.state != LOCK_RELEASING:
                return Blocker(
                    RolloutBlockReason.NOT_PROVEN, f"the lock of device {claim.device_name} is not being released"
                )
            blocker = check_unreserved(await store.read(), claim)
            if blocker is None:
                await self._patch(claim, obj, None)
            return blocker

        return await retry_on_conflict(self._client, attempt)

    async def _patch(self, claim: LockClaim, obj: JsonObject, lock: JsonObject | None) -> None:
        await patch_status(self._client, claim.path, obj, {"topologyLock": lock}, manager=FIELD_MANAGER)

    def _build_lock(self, claim: LockClaim, lock_id: str) -> dict[str, JsonValue]:
        return {
            "state": LOCK_ACTIVE,
            "policyEpoch": claim.policy_epoch,
            "acquisitionID": lock_id,
            "campaignNamespace": claim.campaign_namespace,
            "campaignName": claim.campaign_name,
            "campaignUID": claim.campaign_uid,
            "planHash": claim.plan_hash,
            "reservationID": claim.reservation_id,
            "deviceUID": claim.device_uid,
            "deviceGeneration": claim.device_generation,
            "nodeUID": claim.node_uid,
            "projectionHash": claim.projection_hash,
            "acquiredAt": to_rfc3339(self._clock.wall()),
        }
