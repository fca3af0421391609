"""The in-memory state of one Sync. All of it can be rebuilt from Git, the Inventory and the cluster."""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Self

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.sync.drift.backoff import RepairBackoff
from gitops_ctl.sync.inventory.store import InventoryRecord, InventoryStore
from gitops_ctl.sync.model import (
    DesiredManifest,
    DesiredState,
    HeldObject,
    InventoryEntry,
    LiveObservation,
    LiveView,
    ObjectHealth,
)
from gitops_ctl.sync.status import DriftReport, SyncOutcome
from gitops_ctl.trust.provenance import AcceptedRevision


@dataclass(slots=True)
class RetrySchedule:
    """When to retry an object whose apply was rejected, and the number of attempts so far."""

    due_s: float
    attempts: int = 1


@dataclass(frozen=True, slots=True)
class AttemptKey:
    """Identifies an apply attempt by declared digest and live UID. A recreated object may accept the same body."""

    digest: str
    uid: str

    @classmethod
    def of(cls, desired: DesiredManifest, observed: LiveObservation) -> Self:
        return cls(desired.digest, observed.uid if isinstance(observed, LiveView) else "")


RETRY_S = 1.0
RETRY_CAP_S = 60.0


@dataclass(slots=True)
class SyncState:
    """The state that is kept between the reconciles of one Sync. Times are on the boot clock.

    Attributes:
        inventory: the stored inventory; None if it must be loaded.
        desired: the state that Git declares. `unsplit` is the same state before its hooks were taken out.
        last_applied: the version of each object that this process last applied.
        held: the objects whose apply was rejected, each with the attempt.
        dirty: the objects that informers reported as changed since the last plan.
        unwatched: the last views of the objects that are read by name.
        health_cache: the health of objects that were read by name, with their resource versions.
        drift_cache: the drift report of an object, with its resource version; None if an apply would change nothing.
        permitted: the IDs and UIDs of an unfinished prune that passed the guards.
        consented: the subset of `permitted` that needs a consent and is covered by the digest in `consent`.
        undeclared_since_s: since when each entry has had no document.
        removing_since_s: since when the guards have allowed a deleted Sync to delete its objects.
        unhealthy_since_s: since when each object has been unhealthy.
        has_pending: the last reconcile left unhealthy or terminating objects.
        has_pending_conversions: the last reconcile found a device configuration that is stored in the other form.
        refused_conversions: the resource version at which it could not convert each of those.
        depends_on_others: the last reconcile depended on what other Syncs declare.
        last_input_key: the input key of the last completed reconcile.
        settled: the last revision and its result, if that can be carried over to a commit that changes nothing.
        next_resync_s: when the next reconcile is due.
    """

    key: NamespacedName
    uid: str
    store: InventoryStore | None = None
    inventory: InventoryRecord | None = None
    desired: DesiredState | None = None
    unsplit: DesiredState | None = None
    last_applied: dict[ObjectId, DesiredManifest] = field(default_factory=dict)
    held: dict[ObjectId, tuple[HeldObject, AttemptKey]] = field(default_factory=dict)
    retries: dict[ObjectId, RetrySchedule] = field(default_factory=dict)
    dirty: set[ObjectId] = field(default_factory=set)
    unwatched: dict[ObjectId, LiveView | None] = field(default_factory=dict)
    last_read_s: float | None = None
    backoffs: dict[ObjectId, RepairBackoff] = field(default_factory=dict)
    health_cache: dict[ObjectId, tuple[str, ObjectHealth]] = field(default_factory=dict)
    drift_cache: dict[ObjectId, tuple[str, DriftReport | None]] = field(default_factory=dict)
    permitted: frozenset[tuple[ObjectId, str]] = frozenset()
    consent: str = ""
    consented: frozenset[tuple[ObjectId, str]] = frozenset()
    undeclared_since_s: dict[ObjectId, float] = field(default_factory=dict)
    removing_since_s: float | None = None
    health_input_key: tuple[object, ...] = ()
    unhealthy_since_s: dict[ObjectId, float] = field(default_factory=dict)
    has_pending: bool = False
    has_pending_conversions: bool = False
    refused_conversions: dict[ObjectId, str] = field(default_factory=dict)
    depends_on_others: bool = False
    last_input_key: tuple[object, ...] = ()
    settled: tuple[AcceptedRevision, SyncOutcome] | None = None
    next_resync_s: float = 0.0
    handled_request: str = ""

    @property
    def entries(self) -> Mapping[ObjectId, InventoryEntry]:
        return self.inventory.entries if self.inventory is not None else {}

    @property
    def shards(self) -> int:
        return len(self.inventory.shards) if self.inventory is not None else 0

    @property
    def is_read_required(self) -> bool:
        return self.last_read_s == -math.inf

    def require_pipeline(self) -> None:
        """Keep the next reconcile from being skipped. A pipeline that is running now undoes this when it ends."""
        self.last_input_key = ()

    def require_read(self) -> None:
        """Make the next reconcile run the pipeline and read the objects that are not watched.

        Event handlers use this, because it outlasts the end of a running pipeline, which sets `last_input_key` and
        `next_resync_s`. Only the start of a read clears it.
        """
        self.last_read_s = -math.inf

    def hold(self, held: HeldObject, *, attempt: AttemptKey, retry: bool, now_s: float, interval_s: float) -> None:
        """Record that an apply was rejected, and schedule a retry: with backoff if `retry`, else after `interval_s`."""
        item = held.id
        attempts = self.retries[item].attempts + 1 if item in self.retries else 1
        wait_s = compute_backoff_s(attempts, first_s=RETRY_S, cap_s=RETRY_CAP_S) if retry else interval_s
        self.held[item] = (held, attempt)
        self.retries[item] = RetrySchedule(now_s + wait_s, attempts)

    def retry_held(self, *, now_s: float) -> None:
        """Make every rejected object due for a retry now."""
        for retry in self.retries.values():
            retry.due_s = now_s

    def release(self, item: ObjectId) -> None:
        """Forget the recorded rejection and the retry schedule of an object that was applied or removed from Git."""
        self.held.pop(item, None)
        self.retries.pop(item, None)

    def get_active_hold(self, item: ObjectId, *, attempt: AttemptKey, now_s: float) -> HeldObject | None:
        """Return the recorded rejection if it is for the same attempt and its retry is not due yet, or else None."""
        hold = self.held.get(item)
        retry = self.retries.get(item)
        if hold is None or retry is None or hold[1] != attempt or now_s >= retry.due_s:
            return None
        return hold[0]
