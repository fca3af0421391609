"""Decide what to do with each declared object, as a pure function of Git, the inventory and the cluster.

An object whose declared and live digests both match the inventory needs no action, so it costs no API call, even after
a restart. An object that cannot be observed is never treated as missing or drifted. Objects that were removed from Git
are handled in `sync.prune`.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync.desired.expiry import is_expired
from gitops_ctl.sync.model import (
    UNSEEN,
    ApplyAction,
    ApplyMode,
    ApplyReason,
    DesiredManifest,
    DesiredState,
    HeldObject,
    InventoryEntry,
    LiveObservation,
    LiveView,
    OwnerId,
    Unobserved,
)
from gitops_ctl.sync.packing import PLAIN, StoredSource


@dataclass(frozen=True, slots=True)
class ObjectDrift:
    """A live object that differs from what was applied. `missing` means that it was deleted or replaced."""

    desired: DesiredManifest
    missing: bool


@dataclass(frozen=True, slots=True)
class SyncPlanInputs:
    """The inputs of the planner.

    Attributes:
        entries: this Sync's inventory.
        observe: returns the live state of an object.
        is_claimed_by: reports whether another owner declares an object at its latest accepted revision.
        correct_drift: repair drift instead of only reporting it.
    """

    state: DesiredState
    entries: Mapping[ObjectId, InventoryEntry]
    observe: Callable[[DesiredManifest], LiveObservation]
    is_claimed_by: Callable[[OwnerId, ObjectId], bool]
    correct_drift: bool = True


@dataclass(frozen=True, slots=True)
class SyncPlan:
    """The applies to make, in no order, the detected drift whether repaired or not, and the objects that are held."""

    applies: tuple[ApplyAction, ...]
    drift: tuple[ObjectDrift, ...]
    held: tuple[HeldObject, ...]


def plan_sync(inputs: SyncPlanInputs) -> SyncPlan:
    """Plan every object of a Sync. Objects held by document errors are passed through without an action."""
    applies: list[ApplyAction] = []
    drift: list[ObjectDrift] = []
    held: list[HeldObject] = [*inputs.state.held, *_hold_broken_files(inputs)]
    if not inputs.state.all_held:
        for desired in inputs.state.objects.values():
            decision = plan_object(desired, inputs)
            match decision:
                case HeldObject():
                    held.append(decision)
                case ApplyAction():
                    applies.append(decision)
                    if decision.reason in (ApplyReason.MISSING, ApplyReason.REPLACED, ApplyReason.DRIFTED):
                        drift.append(ObjectDrift(desired, decision.reason is not ApplyReason.DRIFTED))
                case ObjectDrift():
                    drift.append(decision)
    return SyncPlan(tuple(applies), tuple(drift), tuple(held))


def _hold_broken_files(inputs: SyncPlanInputs) -> Iterator[HeldObject]:
    """Yield a hold for each object that came from an unreadable file, or for the file if none is known."""
    state = inputs.state
    if not state.broken_files:
        return

    lost: dict[str, list[ObjectId]] = {}
    for item, entry in inputs.entries.items():
        if entry.file in state.broken_files and item not in state.declared_ids:
            lost.setdefault(entry.file, []).append(item)

    for file, held in state.broken_files.items():
        for item in lost.get(file, [held.id]):
            yield replace(held, id=item)


def plan_object(desired: DesiredManifest, inputs: SyncPlanInputs) -> ApplyAction | ObjectDrift | HeldObject | None:
    """Decide what to do with one declared object. Return None if nothing is needed.

    Otherwise return an apply, drift that is only reported because `correct_drift` is off, or a hold because the object
    has another owner or is terminating.
    """
    if desired.mode is ApplyMode.IGNORE:
        return None

    observed = inputs.observe(desired)
    foreign = _hold_if_foreign(desired, observed, inputs)
    if foreign is not None:
        return foreign

    entry = inputs.entries.get(desired.id)
    if entry is None or not entry.uid or not entry.declared:
        return ApplyAction(desired, ApplyReason.NEW, read_first=observed is UNSEEN, source=_get_source(observed))

    # Git has changed the object, or else the cluster may have.
    reason: ApplyReason | None = ApplyReason.CHANGED
    if entry.declared == desired.digest:
        reason = _detect_drift(desired, entry, observed)
    if reason is None or is_expired(desired, entry, observed):
        return None
    if reason is not ApplyReason.CHANGED and not inputs.correct_drift:
        return ObjectDrift(desired, reason is not ApplyReason.DRIFTED)

    was_ours = reason is not ApplyReason.CHANGED
    action = ApplyAction(desired, reason, was_ours=was_ours, known_uid=entry.uid, source=_get_source(observed))
    return _hold_if_terminating(action, observed)


def _get_source(observed: LiveObservation) -> StoredSource | None:
    if isinstance(observed, Unobserved):
        return None
    return observed.source if observed is not None else PLAIN


def _detect_drift(desired: DesiredManifest, entry: InventoryEntry, observed: LiveObservation) -> ApplyReason | None:
    if isinstance(observed, Unobserved):
        return None
    if observed is None:
        return ApplyReason.MISSING
    if desired.mode is ApplyMode.IF_NOT_PRESENT:
        return None

    if observed.uid != entry.uid:
        return ApplyReason.REPLACED
    is_same = observed.digest == entry.applied or lacks_order(entry, observed)
    if not is_same or observed.owner != desired.owner.format_annotation(desired.id):
        return ApplyReason.DRIFTED
    return ApplyReason.DRIFTED if observed.terminating else None


def lacks_order(entry: InventoryEntry, observed: LiveView) -> bool:
    """Return True if the entry matches the live values, but was stored before digests covered the order of lists."""
    return bool(entry.applied) and observed.digest != entry.applied and observed.digest.startswith(entry.applied)


def _hold_if_terminating(action: ApplyAction, observed: LiveObservation) -> ApplyAction | HeldObject:
    """Return a hold for an object that is being deleted, or else `action`. The object is recreated once it is gone."""
    if observed is None or isinstance(observed, Unobserved) or not observed.terminating:
        return action

    desired = action.desired
    text = "is being deleted; it will be recreated when its finalizers have finished"
    return HeldObject(desired.id, ErrorCode.DEPENDENCY_NOT_READY, text, desired.file, desired.line)


def _hold_if_foreign(desired: DesiredManifest, observed: LiveObservation, inputs: SyncPlanInputs) -> HeldObject | None:
    """Return a hold if the live object's owner annotation names another Sync that still claims it, or else None."""
    if observed is None or isinstance(observed, Unobserved):
        return None
    if not observed.owner or observed.owner == desired.owner.format_annotation(desired.id):
        return None

    other = OwnerId.parse_annotation(observed.owner, identity=desired.id)
    if other is None or not inputs.is_claimed_by(other, desired.id):
        return None

    text = f"belongs to Sync {other.key} of GitSource {other.namespace}/{other.source}"
    if other.cluster != desired.owner.cluster:
        text = f"belongs to another installation: owner id {other}"
    return HeldObject(desired.id, ErrorCode.OWNED_ELSEWHERE, text, desired.file, desired.line)
