"""Data model of the reservation ledger."""

import enum
from bisect import bisect_left
from dataclasses import dataclass


class ReservationState(enum.StrEnum):
    """State of a reservation."""

    RESERVED = "Reserved"
    BOUND = "Bound"
    DRAINING = "Draining"
    GRANTED = "Granted"
    REVOKED = "Revoked"


@dataclass(frozen=True, slots=True, kw_only=True)
class Reservation:
    """One rollout's reservation of one device.

    `domains` holds (key, value) pairs sorted by key. Times stay canonical strings to keep their nanoseconds.
    """

    id: str
    campaign_uid: str
    plan_hash: str
    policy_uid: str
    policy_version: str
    policy_epoch: int
    topology_lock_id: str
    physical_id: str
    device_uid: str
    node_uid: str
    child_namespace: str
    child_name: str
    domains: tuple[tuple[str, str], ...]
    control_revision: int
    state: ReservationState
    risk_groups: tuple[str, ...] = ()
    child_uid: str = ""
    drain_session_token: str = ""
    drain_started_at: str = ""
    drain_completed_at: str = ""

    def __hash__(self) -> int:
        """Hash only the distinguishing fields, because every reconcile looks up every record."""
        return hash((self.id, self.topology_lock_id, self.state, self.child_uid))


@dataclass(frozen=True, slots=True, kw_only=True)
class ReleaseFence:
    """Identifies the reservation that was released last, so that a late attempt to make it again is rejected."""

    reservation_id: str
    policy_epoch: int
    topology_lock_id: str
    drain_session_token: str = ""
    drain_child_uid: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Ledger:
    """All reservations, sorted by ID. `uid` is the UID of the ConfigMap."""

    uid: str
    reservations: tuple[Reservation, ...] = ()
    last_release_fence: ReleaseFence | None = None

    def get(self, reservation_id: str) -> Reservation | None:
        """Return the reservation with the given ID, if any."""
        index = bisect_left(self.reservations, reservation_id, key=lambda record: record.id)
        record = self.reservations[index] if index < len(self.reservations) else None
        return record if record is not None and record.id == reservation_id else None
