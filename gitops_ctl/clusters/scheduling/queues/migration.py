"""Plan the next write to a queue: an in-place update, or a migration by hold, drain, switch and release.

All state is stored on the queue, so every step is idempotent and a crash between two writes loses nothing. The next
step follows from the annotations, the live groups and the status that Kueue has observed. Conditions are tested from
top to bottom.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final

from gitops_ctl.clusters.scheduling.names import ACCELERATABLE
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.drain import (
    ALLOW_DRAIN,
    DRAIN_WINDOW,
    dropped_flavors,
    has_consent,
    is_approved,
    plan_digest,
    use_consent,
    would_evict,
)
from gitops_ctl.clusters.scheduling.queues.holds import (
    apply_git_policy,
    end_short_hold,
    find_foreign_policy,
    hold_if_empty,
    is_short_hold,
    prepare_first_plan,
    release_hold,
    save_git_policy,
    start_short_hold,
)
from gitops_ctl.clusters.scheduling.queues.model import (
    EMPTY_HOLD,
    HOLD_AND_DRAIN,
    HOLD_RELEASE,
    NONE,
    PHASE,
    POLICIES,
    SAVED_POLICY,
    STARTED_AT,
    TAS_QUEUE,
    UNSET,
    ManagedFields,
    ManagedQueue,
)
from gitops_ctl.clusters.scheduling.queues.pending import PendingDrain
from gitops_ctl.clusters.scheduling.queues.plan import RETRY_S, PlanRejection, QueuePlan
from gitops_ctl.core.conditions import Condition, Status, format_list
from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.json_fields import (
    get_time,
)
from gitops_ctl.core.timestamps import to_rfc3339

NO_NODES: Final = "NoManagedNodes"
NO_NODES_HINT: Final = (
    f'its label {ACCELERATABLE} must be "true" for Nodes that have that label, and "false" for the others, '
    "even if they have GPUs. A Node without GPUStack's labels needs detectHardware in the source; "
    "detection skips a Node that has them"
)
CONDITION: Final = "TopologyReady"
AWAITING_APPROVAL: Final = "AwaitingDrainApproval"
_CONSENT_PREFIX: Final = f"evicting needs the consent {ALLOW_DRAIN}: "
MOVING_IDLE: Final = "MovingIdleNodes"
NO_USABLE_NODES: Final = "NoUsableNodes"
NODES_SHARED: Final = "NodesGivenOutTwice"
DRAINING: Final = "draining"
SWITCHED: Final = "switched"
POLL_S: Final = 5.0
APPROVAL_S: Final = 60.0
UNSETTLED_S: Final = 30.0


@dataclass(frozen=True, slots=True)
class UnsettledNodes:
    """The first Node of a queue's pool that still lacks its profile or topology labels, and what is `missing`.

    `since_s` is for how long the pool has had such Nodes. `nodes` optionally lists all of them.
    """

    node: str
    missing: str
    since_s: float
    nodes: tuple[str, ...] = ()

    @property
    def message(self) -> str:
        return f"node {self.node} lacks {self.missing}"


@dataclass(frozen=True, slots=True)
class DesiredQueue:
    """The desired state of a ClusterQueue.

    Attributes:
        unsettled: the Nodes of the pool that still wait for labels; None if there are none.
        checks: the names of the AdmissionChecks.
        vacated: flavors that stay in the plan but from which a Node has moved.
        has_nodes: whether the pool contains any managed Node.
        pending: the drain that changes of the queue's pinned flavors wait for.
        notes: what the condition of a Ready queue says.
        is_usable: whether any Node of the plan can take an ordinary job.
        overlaps: the queues of others that give out the same Nodes.
    """

    plan: QueuePlan | PlanRejection
    unsettled: UnsettledNodes | None = None
    checks: tuple[str, ...] = ()
    vacated: frozenset[str] = frozenset()
    has_nodes: bool = True
    pending: PendingDrain | None = None
    notes: tuple[str, ...] = ()
    is_usable: bool = True
    overlaps: str = ""

    @property
    def moving(self) -> tuple[str, ...]:
        """The Nodes that wait to leave a pinned flavor."""
        return () if self.pending is None else self.pending.nodes


@dataclass(frozen=True, slots=True)
class QueueEvent:
    """A Warning Event. It is not repeated while its cause persists."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class QueueDecision:
    """The result of planning one queue.

    Attributes:
        write: all managed fields, applied with a resourceVersion precondition; None if nothing changes.
        condition: the new TopologyReady condition; None leaves it unchanged.
        requeue_s: the requeue delay in seconds; None to wait for an event.
        released: the Nodes that may leave the queue's pinned flavors now.
    """

    write: ManagedFields | None = None
    condition: Condition | None = None
    requeue_s: float | None = None
    events: tuple[QueueEvent, ...] = field(default=())
    released: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class _QueueContext:
    queue: ManagedQueue
    desired: DesiredQueue
    now: datetime
    options: SchedulingOptions

    @property
    def managed(self) -> ManagedFields:
        return self.queue.managed


def plan_queue_write(
    queue: ManagedQueue, desired: DesiredQueue, *, now: datetime, options: SchedulingOptions
) -> QueueDecision:
    """Decide the next write, condition and Events that move a managed ClusterQueue towards `desired`. No I/O.

    The queue is updated in place, or drained first if a flavor in use is removed. A deleted queue is drained.

    Args:
        now: wall-clock time, used for drain windows and the age of a drain.
    """
    context = _QueueContext(queue, desired, now, options)
    if queue.is_deleted:
        # Kueue does not evict when a queue is deleted, so drain it. Do it only once: a later manual change is
        # respected.
        if queue.is_deletion_handled:
            return QueueDecision()
        return _build_decision(context, replace(queue.managed, policy=HOLD_AND_DRAIN), None, None)

    if PHASE in queue.managed.annotations:
        # A migration holds the queue until it is drained, writes the new flavors, and restores the stop policy.
        decision = _plan_migrating(context)
        decision = _warn_stuck_drain(context, decision)
    else:
        # Update the queue in place. If a flavor in use is dropped or loses Nodes, start a migration once it may drain.
        decision = _plan_steady(context)
        decision = _warn_foreign_policy(context, decision)

    decision = _add_notes(desired, decision)
    return _warn_no_nodes(context, decision)


def _add_notes(desired: DesiredQueue, decision: QueueDecision) -> QueueDecision:
    """Put the plan's notes into a plain Ready condition. It is False if Nodes are given out twice, or none is usable."""
    if not (desired.notes or desired.overlaps) or decision.condition != _build_ready_condition():
        return decision

    if desired.overlaps:
        message = f"{desired.overlaps}; hold one of the queues, or give them different Nodes"
        return replace(decision, condition=_build_condition("False", NODES_SHARED, message), requeue_s=RETRY_S)
    notes = "; ".join(desired.notes)
    if desired.is_usable:
        return replace(decision, condition=_build_ready_condition(notes))
    return replace(decision, condition=_build_condition("False", NO_USABLE_NODES, notes))


def _warn_foreign_policy(context: _QueueContext, decision: QueueDecision) -> QueueDecision:
    """Add a warning about a stop policy that comes from neither Git nor one of the controller's holds."""
    queue = context.queue
    foreign = find_foreign_policy(decision.write or queue.managed, queue)
    if not foreign:
        return decision
    message = (
        f"stopPolicy {foreign} did not come from Git, which specifies {queue.desired_policy}; it is left unchanged"
    )
    return replace(decision, events=(*decision.events, QueueEvent("NotFromGit", message)))


def _warn_no_nodes(context: _QueueContext, decision: QueueDecision) -> QueueDecision:
    """Add a warning if the pool has no managed Node. The condition keeps its status and reason."""
    if context.desired.has_nodes:
        return decision
    message = f"no managed Node matches the labels of the queue; {NO_NODES_HINT}"
    event = QueueEvent(NO_NODES, message)
    if decision.condition is None:
        return replace(decision, events=(*decision.events, event))
    text = "; ".join(part for part in (decision.condition.message, message) if part)
    return replace(decision, condition=replace(decision.condition, message=text), events=(*decision.events, event))


def is_draining(queue: ManagedQueue) -> bool:
    """Return True if the queue has a migration phase, unless it is fully drained and has no resource groups.

    Such a queue is idle until a flavor returns.
    """
    return PHASE in queue.managed.annotations and bool(queue.managed.groups or not queue.usage.is_drained)


def drain_age_s(queue: ManagedQueue, *, now: datetime) -> float | None:
    """Return the seconds since the drain started, or None if that is unknown."""
    started = get_time(queue.managed.annotations, STARTED_AT)
    return None if started is None else (now - started).total_seconds()


def _plan_migrating(context: _QueueContext) -> QueueDecision:
    """Plan a ClusterQueue that is in a migration: keep it on `HoldAndDrain` until it is drained, then switch it.

    It also waits while Nodes lack labels or there is no valid plan. Invalid migration annotations are reported.
    """
    phase = context.managed.annotations[PHASE]
    saved = context.managed.annotations.get(SAVED_POLICY)
    is_known = phase in (DRAINING, SWITCHED) and saved in (*POLICIES, UNSET)

    # Editing the policy never bypasses the hold, even while there is no plan to switch to.
    held = context.managed
    if is_known:
        held = replace(save_git_policy(context.queue), policy=HOLD_AND_DRAIN)

    if context.desired.unsettled is not None:
        return _build_decision(context, held, _build_migrating_condition(context), POLL_S)
    if isinstance(context.desired.plan, PlanRejection):
        return _build_decision(context, held, _build_refused_condition(context.desired.plan), RETRY_S)
    if not is_known:
        message = f"{PHASE} is {phase!r} and {SAVED_POLICY} is {saved!r}: correct the annotations"
        return _build_decision(context, held, _build_condition("False", "InvalidMigrationState", message), RETRY_S)

    if context.managed.policy != HOLD_AND_DRAIN:
        return _build_decision(
            context, replace(held, checks=context.desired.checks), _build_migrating_condition(context), POLL_S
        )
    if not context.queue.usage.is_drained:
        return _build_decision(context, held, _build_migrating_condition(context), POLL_S)
    return _plan_drained(context, held, context.desired.plan)


def _plan_drained(context: _QueueContext, held: ManagedFields, plan: QueuePlan) -> QueueDecision:
    """Plan a fully drained ClusterQueue: give it the plan's resource groups, and then restore its stop policy.

    With an empty plan, it stays held.
    """
    if context.managed.annotations[PHASE] == DRAINING or context.managed.groups != plan.groups:
        switched = _with_plan(replace(held, annotations=held.annotations_with({PHASE: SWITCHED})), context, plan)
        return _build_decision(context, switched, _build_migrating_condition(context), POLL_S)
    if not plan.groups:
        return _build_decision(
            context, held, _build_ready_condition("the pool has no flavor: the queue stays held"), None
        )

    saved = held.annotations[SAVED_POLICY]
    annotations = held.annotations_with({PHASE: None, SAVED_POLICY: None, STARTED_AT: None})
    policy = "" if saved == UNSET else saved
    released = replace(held, policy=policy, annotations=annotations)
    return _build_decision(context, released, _build_ready_condition(), None)


def _plan_steady(context: _QueueContext) -> QueueDecision:  # noqa: PLR0911  one return for each case
    """Plan a queue that is not migrating: update its stop policy first, then follow the plan."""
    desired = context.desired
    updated = _update_stop_policy(context)
    if updated is not None:
        return _build_decision(context, updated, None, POLL_S)

    # Wait while Nodes lack their labels, a change waits for its drain, or the plan is rejected.
    plan = desired.plan
    if desired.unsettled is not None:
        condition = _build_unsettled_condition(desired.unsettled)
        return _build_decision(context, hold_if_empty(context.queue), condition, POLL_S)
    if desired.pending is not None:
        return _plan_idle_move(context, desired.pending) or _plan_pending_drain(context, desired.pending)
    if isinstance(plan, PlanRejection):
        return _build_decision(context, hold_if_empty(context.queue), _build_refused_condition(plan), plan.retry_s)

    if not context.managed.groups:
        return _plan_first_groups(context, plan)
    if not plan.groups:
        return _plan_empty_pool(context, plan)
    return _plan_change(context, plan)


def _update_stop_policy(context: _QueueContext) -> ManagedFields | None:
    """Return the queue's fields with a due change of its stop policy, or None if there is none.

    The change is a new policy from Git, the release of the Hold on an empty queue, or the end of an obsolete short
    Hold.
    """
    applied = apply_git_policy(context.queue)
    if applied is not None:
        return applied
    if HOLD_RELEASE in context.managed.annotations:
        return release_hold(context.queue)

    # While the queue follows a plan, the step that applies it ends the short Hold.
    if isinstance(context.desired.plan, QueuePlan) and context.desired.unsettled is None and context.managed.groups:
        return None
    released = end_short_hold(context.managed)
    if released == context.managed:
        return None
    return released


def _plan_idle_move(context: _QueueContext, pending: PendingDrain) -> QueueDecision | None:
    """Let Nodes without Workloads leave their pinned flavors. Return None if there is none, or a drain moves them.

    Kueue could admit a Workload to such a Node just before it moves, so the queue is held meanwhile. That evicts nothing.
    """
    if not pending.idle:
        return None
    target = pending.target
    has_busy = pending.idle != pending.nodes
    if (
        has_busy
        and isinstance(target, QueuePlan)
        and is_approved(context.queue, target.groups, pending.nodes, now=context.now)
    ):
        return None
    plan = context.desired.plan
    if isinstance(plan, PlanRejection):  # such as while the flavors follow the first of these Nodes
        return _build_decision(context, context.managed, _build_refused_condition(plan), POLL_S)

    message = f"{format_list(pending.idle)} will leave the flavor in about a minute; no Workload runs there, so no drain is needed"
    condition = _build_condition("Unknown", MOVING_IDLE, message)
    if pending.is_recent:
        return _keep_admitting(context, lambda _kept: condition, POLL_S)
    held = start_short_hold(context.managed) if context.managed.is_open else context.managed
    released = frozenset(pending.idle if context.queue.usage.is_stopped else ())
    return replace(_build_decision(context, held, condition, POLL_S), released=released)


def _plan_pending_drain(context: _QueueContext, pending: PendingDrain) -> QueueDecision:
    """Start the drain that pinned flavors wait for, if it is approved. Until then, make the changes that need none."""
    queue = context.queue
    kept = end_short_hold(context.managed)
    target = pending.target
    if isinstance(target, PlanRejection):
        return _build_decision(context, kept, _build_refused_condition(target), RETRY_S)
    if not target.groups and not context.options.drain_when_no_flavors:
        return _plan_empty_pool(context, target)

    if is_approved(queue, target.groups, pending.nodes, now=context.now):
        if pending.unapproved:
            message = f"the drain is approved, but these queues use the same Nodes and need a consent too: {format_list(pending.unapproved)}"
        elif pending.is_recent and not has_consent(queue, target.groups, pending.nodes):
            message = "the drain is approved, and starts once the change has lasted for a minute"
        else:
            return _start_drain(context, target, pending.flavors)
        return _build_decision(context, kept, _build_condition("False", AWAITING_APPROVAL, message), APPROVAL_S)

    def ask(managed: ManagedFields) -> Condition:
        return _build_approval_condition(
            replace(context, queue=replace(queue, managed=managed)), target, pending.flavors
        )

    return _keep_admitting(context, ask, APPROVAL_S)


def _keep_admitting(
    context: _QueueContext, build_condition: Callable[[ManagedFields], Condition], requeue_s: float
) -> QueueDecision:
    """Make the changes that touch no pinned flavor. The condition is built from the fields that the queue then has."""
    kept = end_short_hold(context.managed)
    plan = context.desired.plan
    if (
        isinstance(plan, QueuePlan)
        and plan.groups
        and all(map(context.queue.usage.is_idle, _list_removed(context, plan)))
    ):
        interim = _plan_change(context, plan)
        if interim.condition != _build_ready_condition():
            return interim
        kept = interim.write or kept
    return _build_decision(context, kept, build_condition(kept), requeue_s)


def _list_removed(context: _QueueContext, plan: QueuePlan) -> frozenset[str]:
    return dropped_flavors(context.managed.groups, plan.groups) | context.desired.vacated


def _plan_first_groups(context: _QueueContext, plan: QueuePlan) -> QueueDecision:
    if not plan.groups:
        held = hold_if_empty(context.queue)
        message = "the pool has no flavor: the queue is held"
        if context.queue.desired_policy == NONE and TAS_QUEUE not in held.annotations:  # it waits for its first Node
            return _build_decision(context, held, _build_condition("Unknown", NO_NODES, message), None)
        return _build_decision(context, held, _build_ready_condition(message), None)
    first = _with_plan(prepare_first_plan(context.queue), context, plan)
    return _build_decision(
        context, first, _build_ready_condition(), POLL_S if HOLD_RELEASE in first.annotations else None
    )


def _plan_change(context: _QueueContext, plan: QueuePlan) -> QueueDecision:
    """Update a queue's groups in place if every flavor that is dropped or loses Nodes is idle; else start a drain.

    Before such a flavor is changed, Kueue's status must be current. With `hold_before_drop`, admissions are stopped
    first.
    """
    target = _with_plan(end_short_hold(context.managed), context, plan)
    removed = _list_removed(context, plan)
    if not removed:
        return _build_decision(context, target, _build_ready_condition(), None)

    if not context.queue.usage.is_current:
        return _wait_for_status()
    if not all(context.queue.usage.is_idle(name) for name in removed):
        return _start_drain(context, plan, removed)

    is_due = context.options.hold_before_drop or is_short_hold(context.managed)
    if not is_due or context.queue.usage.is_stopped:
        return _build_decision(context, use_consent(context.queue, target), _build_ready_condition(), None)
    return _hold_briefly(context, "hold-before-drop")


def _hold_briefly(context: _QueueContext, option: str) -> QueueDecision:
    # A Workload admitted after Kueue's last status write is not counted yet, so stop admissions and check again.
    held = start_short_hold(context.managed) if context.managed.is_open else context.managed
    message = f"the queue is held briefly until Kueue confirms that nothing new was reserved ({option})"
    return _build_decision(context, held, _build_condition("Unknown", "AwaitingQueueStatus", message), POLL_S)


def _plan_empty_pool(context: _QueueContext, plan: QueuePlan) -> QueueDecision:
    """Plan a queue whose pool has no flavor left: drain it.

    Without `drain_when_no_flavors`, it keeps its last plan while quota is reserved. The queue is held first even if
    nothing is reserved, since a reservation could arrive before the switch.
    """
    if not context.options.drain_when_no_flavors:
        if not context.queue.usage.is_current:
            return _wait_for_status()
        if context.queue.usage.is_anything_reserved:
            message = (
                "the pool has no flavor: the last plan stays in effect while anything is reserved "
                "(drain-when-no-flavors)"
            )
            return _build_decision(
                context, end_short_hold(context.managed), _build_ready_condition(message), APPROVAL_S
            )
    return _start_drain(context, plan, dropped_flavors(context.managed.groups, ()))


def _start_drain(context: _QueueContext, plan: QueuePlan, removed: frozenset[str]) -> QueueDecision:
    if context.options.require_drain_approval:
        if not context.queue.usage.is_current:
            return _wait_for_status()
        if not is_approved(context.queue, plan.groups, context.desired.moving, now=context.now):
            if would_evict(context.queue, removed):
                condition = _build_approval_condition(context, plan, removed)
                return _build_decision(context, end_short_hold(context.managed), condition, APPROVAL_S)
            if not context.queue.usage.is_stopped:
                return _hold_briefly(context, "require-drain-approval")

    # The stop policy is saved on the queue, so that the end of the migration can restore it.
    saved = context.managed.annotations.get(SAVED_POLICY, context.managed.policy or UNSET)
    annotations = use_consent(context.queue, context.managed).annotations_with(
        {SAVED_POLICY: saved, PHASE: DRAINING, STARTED_AT: to_rfc3339(context.now)}
    )
    draining = replace(context.managed, policy=HOLD_AND_DRAIN, annotations=annotations)
    return _build_decision(context, draining, _build_migrating_condition(context), POLL_S)


def _with_plan(managed: ManagedFields, context: _QueueContext, plan: QueuePlan) -> ManagedFields:
    """Return `managed` with the plan's resource groups and the desired admission checks.

    A plan with groups also marks the queue as planned by this controller, and removes the mark of an empty queue's
    Hold.
    """
    annotations = managed.annotations
    if plan.groups:
        annotations = managed.annotations_with({TAS_QUEUE: "true", EMPTY_HOLD: None})
    return replace(managed, groups=plan.groups, checks=context.desired.checks, annotations=annotations)


def _build_decision(
    context: _QueueContext, desired: ManagedFields, condition: Condition | None, requeue_s: float | None
) -> QueueDecision:
    return QueueDecision(None if desired == context.managed else desired, condition, requeue_s)


def _warn_stuck_drain(context: _QueueContext, decision: QueueDecision) -> QueueDecision:
    age = drain_age_s(context.queue, now=context.now)
    is_done = decision.write is not None and PHASE not in decision.write.annotations
    if age is None or age < context.options.drain_warn_after_s or is_done or context.queue.usage.is_drained:
        return decision
    message = f"the drain began {format_duration(age)} ago (drain-warn-after); {_describe_usage(context)}"
    return replace(decision, events=(QueueEvent("DrainStuck", message),))


def _build_condition(status: Status, reason: str, message: str = "") -> Condition:
    return Condition(CONDITION, status, reason, message)


def _build_ready_condition(message: str = "") -> Condition:
    return _build_condition("True", "Ready", message)


def _build_refused_condition(refusal: PlanRejection) -> Condition:
    return _build_condition("False", refusal.reason, refusal.message)


def _wait_for_status() -> QueueDecision:
    message = "Kueue has not yet written a status for the queue's current generation"
    return QueueDecision(condition=_build_condition("Unknown", "AwaitingQueueStatus", message), requeue_s=POLL_S)


def _build_unsettled_condition(unsettled: UnsettledNodes) -> Condition | None:
    if unsettled.since_s < UNSETTLED_S:
        return None
    return _build_condition("Unknown", "AwaitingNodeProfiles", unsettled.message)


def _build_migrating_condition(context: _QueueContext) -> Condition:
    started = context.managed.annotations.get(STARTED_AT)
    if not started and PHASE not in context.managed.annotations:  # the drain starts with this write
        started = to_rfc3339(context.now)

    message = _describe_usage(context)
    if started:
        message = f"since {started}, {message}"
    unsettled = context.desired.unsettled
    if unsettled is not None and unsettled.since_s >= UNSETTLED_S:
        message = f"{message}; {unsettled.message}"
    return _build_condition("False", "Migrating", message)


def _describe_usage(context: _QueueContext) -> str:
    usage = context.queue.usage
    return f"{usage.reserving} Workloads reserve quota, {usage.admitted} are admitted"


def _build_approval_condition(context: _QueueContext, plan: QueuePlan, removed: frozenset[str]) -> Condition:
    digest = plan_digest(context.queue, plan.groups, context.desired.moving)
    change = f"a change of {format_list(sorted(removed), limit=3)}"
    if context.desired.moving:
        change = f"moving {format_list(context.desired.moving)} out of {format_list(sorted(removed), limit=3)}"
    # The digest comes first, because the message may be truncated and `read_due_digest` finds it there.
    message = (
        f"{_CONSENT_PREFIX}{digest}, or a {DRAIN_WINDOW} (require-drain-approval); "
        f"{change} waits for that or for the Workloads to end, and the last plan stays in effect; to consent, run "
        f"`gitops-ctl consent drain {digest} FILE --name {context.queue.name}` on the queue's file, and commit it; "
        f"{_describe_usage(context)}"
    )
    return _build_condition("False", AWAITING_APPROVAL, message)


def read_due_digest(message: str) -> str:
    """Return the digest that starts the message of `_build_approval_condition`; "" for any other message.

    The status of a queue is Kueue's, so the digest can have no field there.
    """
    return message.removeprefix(_CONSENT_PREFIX).partition(",")[0] if message.startswith(_CONSENT_PREFIX) else ""
