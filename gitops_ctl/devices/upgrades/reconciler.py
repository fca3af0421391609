"""Reconciles IOSXESoftwareRollouts: plans them, runs the pipeline, and finalizes them.

The status is written by one conditional patch of the changed fields. Authorization comes from accepted Git revisions.
"""

from collections import Counter
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.conditions import get_condition, truncate
from gitops_ctl.core.errors import BlockedError, NotFound, Refused, TransientError
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.devices.model.names import ROLLOUT_FINALIZER, ROLLOUT_UID_KEY, UPGRADE_FINALIZER
from gitops_ctl.devices.model.upgrade import decode_upgrade, find_retained
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.activation import INVALID
from gitops_ctl.devices.upgrades.evaluate.active_upgrades import has_work_after_prepare
from gitops_ctl.devices.upgrades.evaluate.approval import HASH_MISMATCH, REVOKED
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from gitops_ctl.devices.upgrades.evaluate.control import evaluate_control
from gitops_ctl.devices.upgrades.evaluate.readiness import PLAN_OUTDATED
from gitops_ctl.devices.upgrades.evaluate.status import (
    RolloutPhase,
    RolloutProgress,
    TargetPhase,
    parse_target_progress,
)
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import UpgradePlan
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER, LedgerSize
from gitops_ctl.devices.upgrades.pipeline import ReconcileResult, RolloutPipeline
from gitops_ctl.devices.upgrades.plan.frozen import ENDED, parse_frozen_rollout
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.fence import release_target
from gitops_ctl.devices.upgrades.steps.planning import PLANNING_FAILED, PlanningDependencies, plan_rollout
from gitops_ctl.kube.resources import DEVICE, ROLLOUT, UPGRADE
from gitops_ctl.kube.retry import with_preconditions
from gitops_ctl.kube.runtime.events import Emit, EventKind
from gitops_ctl.kube.runtime.status import patch_status

_TARGET_ENDED: Final = frozenset({TargetPhase.SUCCEEDED, TargetPhase.FAILED, TargetPhase.CANCELLED})
_IMMEDIATELY_S: Final = 0.0
PHASE_EVENTS: Final = {
    RolloutPhase.AWAITING_APPROVAL: "AwaitingApproval",
    RolloutPhase.PAUSED: "RolloutPaused",
    RolloutPhase.EXECUTING: "RolloutExecuting",
    RolloutPhase.SOAKING: "RolloutSoaking",
    RolloutPhase.CANCELLING: "RolloutCancelling",
    RolloutPhase.SUCCEEDED: "RolloutSucceeded",
    RolloutPhase.FAILED: "RolloutFailed",
    RolloutPhase.CANCELLED: "RolloutCancelled",
}


WARNING_REASONS: Final = frozenset(
    {
        HASH_MISMATCH,
        REVOKED,
        INVALID,
        "PolicyUnavailable",
        "PolicyChanged",
        "PolicyChangedIncompatibly",
        "SourceIdentityChanged",
        PLAN_OUTDATED,
        "ChildIdentityConflict",
        "ActivationChildIdentityConflict",
    }
)
"""Ready reasons that need a user's action. Each emits one Warning Event."""


@dataclass(frozen=True, slots=True)
class RolloutDependencies:
    """Dependencies of the reconciler.

    Attributes:
        authorize: returns a rollout's blocks from the accepted revision.
        require_leader: raises LeadershipLost if this process may not write. Called before every reconcile.
    """

    steps: StepDependencies
    planning: PlanningDependencies
    authorize: Callable[[JsonObject], Awaitable[RolloutAuthorization]]
    emit: Emit
    require_leader: Callable[[], None]
    intervals: RolloutIntervals = field(default_factory=RolloutIntervals)


@dataclass(slots=True)
class RolloutCounts:
    """Metrics: reconciles by rollout phase, target transitions by phase, and waits by reason."""

    reconciles: Counter[str] = field(default_factory=Counter)
    transitions: Counter[str] = field(default_factory=Counter)
    waits: Counter[str] = field(default_factory=Counter)

    def add(self, before: JsonObject, progress: RolloutProgress, *, wrote: bool) -> None:
        """Count one reconcile, its blocked targets and, if it `wrote` the status, the targets that changed phase."""
        self.reconciles[progress.phase.value] += 1
        known = {uid: target.phase for uid, target in parse_target_progress(before).items()}
        for target in progress.targets:
            if wrote and known.get(target.device_uid) is not target.phase:
                self.transitions[target.phase.value] += 1
            if target.phase is TargetPhase.BLOCKED:
                self.waits[target.reason] += 1


class RolloutReconciler:
    """Reconciles rollouts. The same rollout must not be reconciled concurrently."""

    def __init__(self, deps: RolloutDependencies) -> None:
        self._deps = deps
        self._client = deps.steps.client
        self._failed: dict[str, str] = {}
        """Input digest of the last failed planning, by rollout UID. A new process plans once more."""
        self.counts = RolloutCounts()

    @property
    def ledger_size(self) -> LedgerSize:
        """Size of the ledger when it was last read or written."""
        return self._deps.steps.ledger_size

    async def reconcile(self, name: NamespacedName) -> float | None:
        """Advance one rollout. Return the seconds until the next reconcile, or None to wait for an event.

        Raises:
            GitopsError: handled by the work queue.
        """
        self._deps.require_leader()
        obj = await self._client.find(ROLLOUT.path(name.namespace, name.name))
        if obj is None:
            await self._release_upgrades(name.namespace, ending=name.name)
            return None

        await self._release_late_locks(obj)
        if is_terminating(obj):
            return await self._finalize(obj)

        # The finalizer comes first, so that a deleted rollout stays until its devices are released.
        if ROLLOUT_FINALIZER not in get_list(obj, "metadata", "finalizers"):
            await self._set_finalizers(obj, [*get_list(obj, "metadata", "finalizers"), ROLLOUT_FINALIZER])
            return _IMMEDIATELY_S

        phase = get_str(obj, "status", "phase")
        if (phase in ENDED and not has_work_after_prepare(obj)) or _is_mismatched(obj):
            return None

        # The plan is frozen once. Every later reconcile works from that plan.
        if not get_object(obj, "status", "frozenPlan"):
            return await self._freeze_plan(obj)
        return await self._run_pipeline(obj)

    async def _release_late_locks(self, obj: JsonObject) -> None:
        """Release this rollout's locks on the devices of targets that have already ended.

        A manager that lost its Lease during an admission may lock a finished target, and exit without noticing.
        """
        steps = self._deps.steps
        namespace = get_str(obj, "metadata", "namespace")
        uid = get_str(obj, "metadata", "uid")
        for target in parse_target_progress(obj).values():
            if target.phase not in _TARGET_ENDED:
                continue
            device = steps.get_cached_device(NamespacedName(namespace, target.device_name))
            if device is None or device.lock is None or device.lock.campaign_uid != uid:
                continue

            rollout = parse_frozen_rollout(obj)
            if rollout is not None:
                plan = UpgradePlan(rollout, rollout.by_device[target.device_uid], "")
                await release_target(steps, plan, is_attested=False)

    # ---- planning ----

    async def _freeze_plan(self, obj: JsonObject) -> float | None:
        uid = get_str(obj, "metadata", "uid")
        try:
            result = await plan_rollout(self._deps.planning, obj, failed_digest=self._failed.get(uid, ""))
        except (NotFound, Refused) as error:
            # The policy or ledger is unusable. The rollout itself is fine and is planned once they are fixed.
            await self._patch_status(
                obj, {"message": truncate(f"not planned yet: {error.subject}: {error.message}", limit=512)}
            )
            return self._deps.intervals.resync_s
        if result is None:  # the informers have not synced yet
            return self._deps.intervals.planning_retry_s

        if result.frozen is not None:
            self._failed.pop(uid, None)
            await self._patch_status(obj, result.status)
            self._deps.emit(obj, "Normal", "PlanFrozen", f"{len(result.frozen.targets)} targets, {result.frozen.hash}")
            self._deps.emit(
                obj, "Normal", PHASE_EVENTS[RolloutPhase.AWAITING_APPROVAL], get_str(result.status, "message")
            )
            return _IMMEDIATELY_S

        if result.problem is None:  # nothing has changed since the last failure
            return self._deps.intervals.resync_s
        if result.problem.is_deferred:
            self._deps.emit(obj, "Normal", "PlanningDeferred", result.problem.message)
            return self._deps.intervals.planning_retry_s

        self._failed[uid] = result.digest
        if await self._patch_status(obj, result.status):
            self._deps.emit(obj, "Warning", PLANNING_FAILED, result.problem.message)
        return self._deps.intervals.resync_s

    # ---- frozen rollouts ----

    async def _run_pipeline(self, obj: JsonObject) -> float | None:
        """Take the next step of a frozen rollout and write its status. Return the seconds until the next reconcile."""
        rollout = parse_frozen_rollout(obj)
        assert rollout is not None
        authorization = await self._authorize(obj)
        result = await RolloutPipeline(self._deps.steps, rollout, authorization).run()

        wrote = await self._patch_status(obj, result.status)
        self.counts.add(obj, result.progress, wrote=wrote)
        if wrote:
            self._emit_changes(obj, result.progress, was_approved=rollout.approved)

        if result.requeue and wrote:
            return _IMMEDIATELY_S
        if result.progress.phase.value in ENDED:
            return _IMMEDIATELY_S if rollout.deleting else None
        return self._get_requeue_delay(result)

    def _emit_changes(self, obj: JsonObject, progress: RolloutProgress, *, was_approved: bool) -> None:
        """Emit an Event for a new approval, a new phase, and a new reason that needs a user's action."""
        if progress.approved and not was_approved:
            self._deps.emit(obj, "Normal", "RolloutApproved", progress.message)

        phase = progress.phase
        if phase.value != get_str(obj, "status", "phase"):
            kind: EventKind = "Warning" if phase is RolloutPhase.FAILED else "Normal"
            self._deps.emit(obj, kind, PHASE_EVENTS[phase], progress.message or phase.value)

        reason = progress.ready_reason
        if reason in WARNING_REASONS and reason != _get_ready_reason(obj):
            self._deps.emit(obj, "Warning", reason, progress.message)

    async def _authorize(self, obj: JsonObject) -> RolloutAuthorization:
        """Read a rollout's approvals and controls from Git.

        If that fails while the rollout is paused, cancelled or deleted, return them as unknown, so that it can still
        stop. Otherwise the error is raised.
        """
        try:
            return await self._deps.authorize(obj)
        except BlockedError, TransientError:
            unknown = GitBlock(known=False)
            is_deleted = is_terminating(obj)
            if evaluate_control(obj, unknown).control.is_neutral and not is_deleted:
                raise
            return RolloutAuthorization(unknown, unknown, unknown, unknown, unknown)

    def _get_requeue_delay(self, result: ReconcileResult) -> float:
        """Return the seconds until the next reconcile: the resync interval, or less if a soak or a wait ends sooner.

        While a target waits for its activation window, `activation_recheck_s` replaces the resync interval.
        """
        awaits_window = any(target.reason == RolloutBlockReason.WINDOW_NOT_OPEN for target in result.progress.targets)
        intervals = self._deps.intervals
        latest_s = intervals.activation_recheck_s if awaits_window else intervals.resync_s
        if result.soak_ends is None:
            return latest_s
        return max(0.0, min(latest_s, (result.soak_ends - self._deps.steps.clock.wall()).total_seconds()))

    async def _patch_status(self, obj: JsonObject, desired: JsonObject) -> bool:
        """Conditionally patch the changed status fields. Return True if there were any."""
        change = merge_patch(get_object(obj, "status"), desired)
        if not change:
            return False
        path = ROLLOUT.path(get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name"))
        await patch_status(self._client, path, obj, change, manager=FIELD_MANAGER)
        return True

    # ---- deletion ----

    async def _finalize(self, obj: JsonObject) -> float | None:
        """Cancel a deleted rollout, and remove its finalizer once everything is settled."""
        if ROLLOUT_FINALIZER not in get_list(obj, "metadata", "finalizers"):
            return None

        # The pipeline treats a deletion as a cancellation.
        ended = get_str(obj, "status", "phase") in ENDED or not get_object(obj, "status", "frozenPlan")
        if not ended:
            return await self._run_pipeline(obj)

        # Only this rollout can invalidate the images that it prepared.
        if await self._has_retained_receipts(obj):
            if has_work_after_prepare(obj):
                await self._run_pipeline(obj)
            return self._deps.intervals.resync_s

        await self._release_upgrades(get_str(obj, "metadata", "namespace"), ending=get_str(obj, "metadata", "name"))
        rest = [name for name in get_list(obj, "metadata", "finalizers") if name != ROLLOUT_FINALIZER]
        await self._set_finalizers(obj, rest)
        return None

    async def _has_retained_receipts(self, obj: JsonObject) -> bool:
        """Return True if an existing device has an image that this rollout prepared, neither used nor invalidated."""
        namespace = get_str(obj, "metadata", "namespace")
        uid = get_str(obj, "metadata", "uid")
        page = await self._client.list_all(UPGRADE.path(namespace), label_selector=f"{ROLLOUT_UID_KEY}={uid}")
        for upgrade in find_retained(tuple(map(decode_upgrade, page.items))):
            # Without the device, no worker could respond to an invalidation.
            if await self._exists(DEVICE.path(namespace, upgrade.device_name), upgrade.binding.device_uid):
                return True
        return False

    async def _release_upgrades(self, namespace: str, *, ending: str) -> None:
        """Remove the finalizer of each deleted, released upgrade whose rollout is gone or is `ending`.

        While the rollout exists, the target of a removed upgrade would be admitted again.
        """
        page = await self._client.list_all(UPGRADE.path(namespace))
        for obj in page.items:
            upgrade = decode_upgrade(obj)
            if not (upgrade.deleting and upgrade.is_released and UPGRADE_FINALIZER in upgrade.finalizers):
                continue
            rollout = upgrade.binding.campaign_name
            if rollout != ending and await self._exists(ROLLOUT.path(namespace, rollout), upgrade.binding.campaign_uid):
                continue
            rest = [name for name in upgrade.finalizers if name != UPGRADE_FINALIZER]
            body = with_preconditions(obj, {"metadata": {"finalizers": rest}})
            await self._client.patch_merge(UPGRADE.path(namespace, upgrade.name), body, manager=FIELD_MANAGER)

    async def _exists(self, path: str, uid: str) -> bool:
        return get_str(await self._client.find(path) or {}, "metadata", "uid") == uid

    async def _set_finalizers(self, obj: JsonObject, finalizers: list[JsonValue]) -> None:
        path = ROLLOUT.path(get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name"))
        body = with_preconditions(obj, {"metadata": {"finalizers": finalizers}})
        await self._client.patch_merge(path, body, manager=FIELD_MANAGER)


def _get_ready_reason(rollout: JsonObject) -> str:
    return get_str(get_condition(get_object(rollout, "status"), "Ready") or {}, "reason")


def _is_mismatched(rollout: JsonObject) -> bool:
    """Return True if the rollout has failed because its approval names another plan hash.

    An approval is immutable, so only deletion can follow.
    """
    return get_str(rollout, "status", "phase") == RolloutPhase.FAILED and _get_ready_reason(rollout) == HASH_MISMATCH


def merge_patch(stored: JsonObject, desired: JsonObject) -> dict[str, JsonValue]:
    """Return the merge patch that replaces each field named in `desired`, including its nested fields.

    A value of None removes the field. Top-level fields that `desired` does not name are kept.
    """
    change: dict[str, JsonValue] = {}
    for name, value in desired.items():
        current = stored.get(name)
        if isinstance(value, Mapping) and isinstance(current, Mapping):
            gone: dict[str, JsonValue] = {key: None for key in current if key not in value}
            inner = {**gone, **merge_patch(current, value)}
            if inner:
                change[name] = inner
        elif value != current:
            change[name] = value
    return change
