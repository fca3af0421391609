"""State transitions of an existing reservation.

Each function takes the ledger, an acquisition and any proof it needs. It returns the next ledger, the same ledger if
the step was already done, or a blocker. A reservation ID is reused after a release, so an acquisition also names its
lock: a late cleanup or grant never affects a later acquisition. A removal leaves a fence, which rejects a reservation
of the same acquisition that is still in flight.

Our drains leave a record Bound. One with drain data belongs to another program and is never granted or released here.
"""

import dataclasses
from dataclasses import dataclass
from typing import Final, NamedTuple, TypedDict, Unpack

from gitops_ctl.devices.model.ledger.codec import Ledger, ReleaseFence, Reservation, ReservationState
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason

_ALREADY_BOUND: Final = frozenset(
    {ReservationState.BOUND, ReservationState.DRAINING, ReservationState.GRANTED, ReservationState.REVOKED}
)
_REVOCABLE: Final = frozenset(
    {ReservationState.RESERVED, ReservationState.BOUND, ReservationState.GRANTED, ReservationState.REVOKED}
)
_UNCLAIMED: Final = frozenset({ReservationState.BOUND, ReservationState.GRANTED, ReservationState.REVOKED})


class Acquisition(NamedTuple):
    """Identifies one time that a rollout locked and reserved a device.

    `lock_id` is shared by the ledger, the lock and the upgrade.
    """

    reservation_id: str
    policy_epoch: int
    lock_id: str

    def owns(self, record: Reservation) -> bool:
        """Return True if the reservation has this acquisition's policy epoch and lock ID."""
        return (record.policy_epoch, record.topology_lock_id) == (self.policy_epoch, self.lock_id)


@dataclass(frozen=True, slots=True)
class UnclaimedProof:
    """Proof, read uncached inside the compare-and-swap, that an upgrade has no claim and cannot get one."""

    child_uid: str


@dataclass(frozen=True, slots=True)
class SettledProof:
    """Proof that an upgrade's outcome is known and its health gate has passed."""

    child_uid: str


@dataclass(frozen=True, slots=True)
class AttestedProof:
    """Proof that the upgrade's device is retired: by two people, or by the commit that removed or replaced it."""

    child_uid: str


def get_record_acquisition(record: Reservation) -> Acquisition:
    """Return the acquisition that created the record."""
    return Acquisition(record.id, record.policy_epoch, record.topology_lock_id)


def bind_child(ledger: Ledger, acquisition: Acquisition, *, child_uid: str) -> Ledger | Blocker:
    """Return the ledger with the reservation moved from Reserved to Bound to the upgrade `child_uid`, or a blocker.

    Repeating it for the same upgrade changes nothing.
    """
    record = _get_record(ledger, acquisition)
    if isinstance(record, Blocker):
        return record
    if record.state in _ALREADY_BOUND:
        return ledger if record.child_uid == child_uid else _wrong_child(record, child_uid)
    if not child_uid:
        return _reject(record, "cannot be bound to an upgrade without a UID")
    return _check_child_unique(ledger, record, child_uid) or _update(
        ledger, record, state=ReservationState.BOUND, child_uid=child_uid
    )


def _check_child_unique(ledger: Ledger, record: Reservation, child_uid: str) -> Blocker | None:
    for other in ledger.reservations:
        if other.child_uid == child_uid and other.id != record.id:
            return _reject(
                record,
                f"cannot be bound to upgrade {child_uid}, which belongs to {other.child_namespace}/{other.child_name}",
            )
    return None


def grant(
    ledger: Ledger, acquisition: Acquisition, *, ledger_uid: str, child_uid: str, revision: int
) -> Ledger | Blocker:
    """Return the ledger with the reservation moved from Bound to Granted at the control `revision`, or a blocker.

    The ledger and the upgrade must have the given UIDs. Repeating it may raise the revision.
    """
    record = _get_for_grant(ledger, acquisition, ledger_uid=ledger_uid, child_uid=child_uid, revision=revision)
    if isinstance(record, Blocker):
        return record
    if record.drain_session_token:
        return _reject(record, "has drain data and can only be granted when its drain ends")
    if record.state not in {ReservationState.BOUND, ReservationState.GRANTED}:
        return _reject(record, "cannot be granted")
    return _update(ledger, record, state=ReservationState.GRANTED, control_revision=revision)


def revoke(ledger: Ledger, acquisition: Acquisition, *, child_uid: str, revision: int) -> Ledger | Blocker:
    """Return the ledger with the reservation set to Revoked at a higher control `revision`, or a blocker.

    The record stays, because the upgrade may have claims. A Reserved record is bound to the upgrade `child_uid`,
    because a Revoked record always names one.
    """
    record = _get_record(ledger, acquisition, child_uid)
    if isinstance(record, Blocker):
        return record
    if record.drain_session_token:
        return _reject(record, "has drain data and cannot be revoked")
    if record.state is ReservationState.REVOKED and record.control_revision == revision:
        return ledger
    if record.state not in _REVOCABLE or revision <= record.control_revision:
        return _reject(record, f"can only be revoked by a revision above {record.control_revision}, not by {revision}")
    if not child_uid:
        return _reject(record, "cannot be revoked without its upgrade")
    return _check_child_unique(ledger, record, child_uid) or _update(
        ledger, record, state=ReservationState.REVOKED, child_uid=child_uid, control_revision=revision
    )


def revoke_unclaimed_at_epoch(
    ledger: Ledger, acquisition: Acquisition, *, proof: UnclaimedProof, revision: int
) -> Ledger | Blocker:
    """Return the ledger with a reservation set to Revoked, or a blocker. The `revision` may be equal, but not lower.

    The caller must have proved inside this compare-and-swap that its upgrade has claimed no step.
    """
    record = _get_record(ledger, acquisition, proof.child_uid)
    if isinstance(record, Blocker):
        return record
    if record.drain_session_token:
        return _reject(record, "has drain data and cannot be revoked")
    if record.state not in _UNCLAIMED or revision < record.control_revision:
        return _reject(record, f"cannot be revoked at revision {revision}, below {record.control_revision}")
    return _update(ledger, record, state=ReservationState.REVOKED, control_revision=revision)


def release_unclaimed_at_epoch(
    ledger: Ledger, acquisition: Acquisition, *, proof: UnclaimedProof | None
) -> Ledger | Blocker:
    """Return the ledger without a Reserved or Revoked reservation whose upgrade claimed no step, or a blocker.

    The acquisition is recorded as released last, even if the reservation is already gone.

    Args:
        proof: may be None only if the record has no upgrade.
    """
    if ledger.get(acquisition.reservation_id) is None:
        return _set_fence(ledger, acquisition)
    record = _get_record(ledger, acquisition, proof.child_uid if proof else "")
    if isinstance(record, Blocker):
        return record
    if record.drain_session_token:
        return _reject(record, "has drain data and can only be released when its drain ends")
    if record.state not in {ReservationState.RESERVED, ReservationState.REVOKED}:
        return _reject(record, "can only be released when it is Reserved or Revoked")
    if record.child_uid and proof is None:
        return _reject(record, "can only be released with proof that its upgrade has no claim")
    return _remove(ledger, record)


def fence_unbound_acquisition(ledger: Ledger, acquisition: Acquisition) -> Ledger | Blocker:
    """Return the ledger without a reservation that has no upgrade yet, or a blocker if it has one or is another's.

    The acquisition is recorded as released last, even if there is no reservation, so that a late one is rejected.
    """
    if ledger.get(acquisition.reservation_id) is None:
        return _set_fence(ledger, acquisition)
    record = _get_record(ledger, acquisition)
    if isinstance(record, Blocker):
        return record
    if record.state is not ReservationState.RESERVED:
        return _reject(record, "is already bound to an upgrade")
    return _remove(ledger, record)


def settle(ledger: Ledger, acquisition: Acquisition, *, proof: SettledProof) -> Ledger | Blocker:
    """Return the ledger without the Granted or Revoked reservation of a settled upgrade, or a blocker.

    The acquisition is recorded as released last, even if the reservation is already gone.
    """
    if ledger.get(acquisition.reservation_id) is None:
        return _set_fence(ledger, acquisition)
    record = _get_record(ledger, acquisition, proof.child_uid)
    if isinstance(record, Blocker):
        return record
    if record.drain_session_token:
        return _reject(record, "has drain data and must be settled together with its workloads")
    if record.state not in {ReservationState.GRANTED, ReservationState.REVOKED}:
        return _reject(record, "can only be settled when it is Granted or Revoked")
    return _remove(ledger, record)


def settle_by_attestation(ledger: Ledger, acquisition: Acquisition, *, proof: AttestedProof) -> Ledger | Blocker:
    """Return the ledger without the reservation of a device that two people have retired, or a blocker.

    The acquisition is recorded as released last, even if the reservation is already gone.
    """
    if ledger.get(acquisition.reservation_id) is None:
        return _set_fence(ledger, acquisition)
    record = _get_record(ledger, acquisition, proof.child_uid)
    if isinstance(record, Blocker):
        return record
    if record.drain_session_token:
        return _reject(record, "has drain data and cannot be settled by a recovery")
    if record.state not in _UNCLAIMED:
        return _reject(record, "has no upgrade that a recovery could refer to")
    return _remove(ledger, record)


def _get_record(ledger: Ledger, acquisition: Acquisition, child_uid: str = "") -> Reservation | Blocker:
    """Return this acquisition's reservation, or a blocker if it is missing, another's, or bound to another upgrade.

    The upgrade is compared only if `child_uid` is given.
    """
    record = ledger.get(acquisition.reservation_id)
    if record is None:
        return Blocker(RolloutBlockReason.STALE, f"there is no reservation {acquisition.reservation_id}")
    if not acquisition.owns(record):
        return Blocker(
            RolloutBlockReason.STALE,
            f"reservation {record.id} belongs to lock {record.topology_lock_id} in epoch {record.policy_epoch}, "
            f"not to lock {acquisition.lock_id} in epoch {acquisition.policy_epoch}",
        )
    if child_uid and record.child_uid and record.child_uid != child_uid:
        return _wrong_child(record, child_uid)
    return record


def _get_for_grant(
    ledger: Ledger, acquisition: Acquisition, *, ledger_uid: str, child_uid: str, revision: int
) -> Reservation | Blocker:
    """Return the reservation to grant, or a blocker if the ledger or the upgrade differs, or `revision` is older."""
    if ledger.uid != ledger_uid:
        return Blocker(
            RolloutBlockReason.IDENTITY, f"the upgrade is bound to ledger {ledger_uid}, but this one is {ledger.uid}"
        )
    record = _get_record(ledger, acquisition)
    if isinstance(record, Blocker):
        return record
    if record.child_uid != child_uid or not child_uid:
        return _wrong_child(record, child_uid)
    if revision < record.control_revision:
        return _reject(record, f"has control revision {record.control_revision}, which is newer than {revision}")
    return record


class _ReservationChanges(TypedDict, total=False):
    state: ReservationState
    child_uid: str
    control_revision: int


def _update(ledger: Ledger, record: Reservation, **changes: Unpack[_ReservationChanges]) -> Ledger:
    changed = dataclasses.replace(record, **changes)
    records = tuple(changed if reservation.id == record.id else reservation for reservation in ledger.reservations)
    return ledger if changed == record else dataclasses.replace(ledger, reservations=records)


def _remove(ledger: Ledger, record: Reservation) -> Ledger:
    records = tuple(reservation for reservation in ledger.reservations if reservation.id != record.id)
    return _set_fence(dataclasses.replace(ledger, reservations=records), get_record_acquisition(record))


def _set_fence(ledger: Ledger, acquisition: Acquisition) -> Ledger:
    fence = ReleaseFence(
        reservation_id=acquisition.reservation_id,
        policy_epoch=acquisition.policy_epoch,
        topology_lock_id=acquisition.lock_id,
    )
    return ledger if ledger.last_release_fence == fence else dataclasses.replace(ledger, last_release_fence=fence)


def _wrong_child(record: Reservation, child_uid: str) -> Blocker:
    return _reject(record, f"is bound to upgrade {record.child_uid or 'none'}, not to {child_uid or 'none'}")


def _reject(record: Reservation, text: str) -> Blocker:
    name = f"reservation {record.id} of {record.child_namespace}/{record.child_name} ({record.state})"
    return Blocker(RolloutBlockReason.TRANSITION, f"{name} {text}")
