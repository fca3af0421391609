"""Plan the next write for a TalosCluster from its objects, the accepted revision and the time.

A decision contains at most one write that others depend on: first the cluster's status (lock, consent, mode), then the
operation. The caller makes the write, reads again and plans again until nothing is left to write.
"""

from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.clusters.operations import messages
from gitops_ctl.clusters.operations.kube_proxy.plan.drift import detect_drift
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import next_baseline
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_machines import reset_failed
from gitops_ctl.clusters.operations.maintenance.spec import MaintenanceRequest
from gitops_ctl.clusters.operations.maintenance.start import (
    check_request_unused,
    find_new_request,
    record_results,
    record_start,
)
from gitops_ctl.clusters.operations.messages import ValuesStatus
from gitops_ctl.clusters.operations.model import (
    AWAIT_CNI,
    Action,
    Cluster,
    ClusterAuthorization,
    ClusterOperation,
    ClusterRecord,
    ConsentCommit,
    ConsumedConsent,
    Machine,
    MachineProgress,
    OperationControls,
    OperationState,
    Phase,
    StatusMessage,
    Timer,
    WorkerRequest,
)
from gitops_ctl.clusters.operations.observed import ClusterProblem
from gitops_ctl.clusters.operations.plan import lock
from gitops_ctl.clusters.operations.plan.controls import (
    check_cancellation,
    check_target_changed,
    describe_ignored_controls,
    find_queue_reason,
    finish,
)
from gitops_ctl.clusters.operations.plan.sequence import (
    OperationStep,
    current_step,
    list_steps,
    next_step,
    previous_step,
    steps_since_mode,
)
from gitops_ctl.clusters.operations.plan.start import (
    check_consent_recorded,
    detect_inherited_consent,
    find_usable_consent,
)
from gitops_ctl.clusters.operations.plan.step import (
    DEFAULT_LOCATION,
    MACHINE_S,
    OPERATION_S,
    OPERATION_TIMER,
    WORKER_TIMER,
    StepInputs,
    StepOutcome,
    StepVerdict,
    clamp_timers,
    find_expired,
    fresh_observation,
    new_request,
    pass_step,
    start_timer,
    sync_timers,
    with_observe_request,
    worker_timeout,
)
from gitops_ctl.core.conditions import truncate

_MAX_DETAIL_LENGTH: Final = 1700
"""Limit on the failure detail, so that the resume hint still fits into the condition message."""


@dataclass(frozen=True, slots=True)
class MigrationInputs:
    """The planner's inputs for one TalosCluster. `location` is where Cilium's Helm values must be changed."""

    cluster: Cluster
    machines: tuple[Machine, ...]
    operations: tuple[ClusterOperation, ...]
    authorization: ClusterAuthorization
    now: datetime
    location: ValuesStatus = DEFAULT_LOCATION


@dataclass(frozen=True, slots=True)
class MigrationDecision:
    """The next write, and when to requeue.

    Attributes:
        create: the consent that a new operation consumes.
        maintenance: what that operation is to do, unless it is a migration.
        record: the cluster's new record, if it changes; written with a compare-and-swap.
        states: the operations whose status changes.
        problem: a problem to report on the cluster, such as a value that does not come from Git.
    """

    create: ConsentCommit | None = None
    record: ClusterRecord | None = None
    states: tuple[tuple[ClusterOperation, OperationState], ...] = ()
    requeue_at: datetime | None = None
    problem: ClusterProblem | None = None
    maintenance: MaintenanceRequest | None = None


def plan(inputs: MigrationInputs) -> MigrationDecision:
    """Decide the next write for a TalosCluster: update its status, create an operation, or advance its operations.

    It does no I/O. A cluster that is being deleted gets an empty decision.
    """
    cluster = inputs.cluster
    operations = inputs.operations
    if cluster.deleted:
        return MigrationDecision()
    if (record := _update_record(inputs)) is not None:
        return MigrationDecision(record=record)
    consent = find_usable_consent(cluster, operations, inputs.authorization)
    if isinstance(consent, ConsentCommit):
        return MigrationDecision(create=consent)
    if (new := find_new_request(cluster, operations, inputs.authorization)) is not None:
        request, introduced = new
        return MigrationDecision(create=introduced, maintenance=request)
    current = lock.next_operation(cluster, operations)
    others = tuple(
        _plan_queued(operation, cluster)
        for operation in operations
        if not operation.is_finished and operation is not current
    )
    decision = _plan_current(inputs, current) if current is not None else _plan_idle(inputs)
    problem = consent if isinstance(consent, ClusterProblem) else None
    if (orphan := lock.find_orphan(cluster, operations)) is not None:
        problem = ClusterProblem("LockOrphaned", messages.describe_orphan(orphan))
    return replace(decision, states=(*decision.states, *others), problem=problem)


def _update_record(inputs: MigrationInputs) -> ClusterRecord | None:
    """Return the cluster's new status record if it must change before any operation is planned; otherwise None.

    It makes one change: it notes a consent that predates the cluster, updates the hash of the authorized Helm spec, or
    releases a stale lock.
    """
    cluster = inputs.cluster
    authorization = inputs.authorization
    if (inherited := detect_inherited_consent(cluster, authorization)) is not None:
        return replace(cluster.record, inherited=inherited)
    is_known = bool(authorization.revision or authorization.unavailable_reason)
    if is_known and authorization.helm != cluster.record.authorized_helm:
        return replace(cluster.record, authorized_helm=authorization.helm)
    if lock.is_stale(cluster, inputs.operations, break_lock=authorization.controls.break_lock):
        return replace(record_results(cluster.record, inputs.operations), lock=None)
    return None


def _plan_idle(inputs: MigrationInputs) -> MigrationDecision:
    drift = detect_drift(inputs.cluster, inputs.machines, inputs.operations, now=inputs.now)
    if drift == inputs.cluster.record.drift:
        return MigrationDecision()
    return MigrationDecision(record=replace(inputs.cluster.record, drift=drift))


def _plan_queued(operation: ClusterOperation, cluster: Cluster) -> tuple[ClusterOperation, OperationState]:
    """Return an operation that waits for another one, and its state with the status reason `Locked`."""
    held = cluster.record.lock
    message = (
        messages.describe_lock_wait(held) if held is not None else "waiting for an earlier operation on the cluster"
    )
    return operation, replace(operation.state, status=StatusMessage("Locked", message))


def _plan_current(inputs: MigrationInputs, operation: ClusterOperation) -> MigrationDecision:
    record = inputs.cluster.record
    authorization = inputs.authorization
    if not authorization.revision and not authorization.unavailable_reason:
        return MigrationDecision()  # this process has not polled the sources yet
    if operation.state.phase is Phase.PENDING:
        return _plan_pending(inputs, operation)
    if lock.is_held_by(record, operation):
        return _plan_running(inputs, operation)
    if record.lock is None:
        if operation.maintenance is not None:  # the cluster's status was lost
            record = record_start(record, operation, authorization)
        return MigrationDecision(record=lock.acquire(record, operation, now=inputs.now))
    status = StatusMessage("LockLost", messages.describe_lock_wait(record.lock))
    return _decide(inputs, operation, _pause(inputs, operation, status))


def _plan_pending(inputs: MigrationInputs, operation: ClusterOperation) -> MigrationDecision:
    """Decide the next write for a Pending operation: record its consent, take the lock, or enter the first step.

    It waits without an accepted revision, and for the lock or a leftover control. It is cancelled if it is not
    authorized or its target has changed.
    """
    record = inputs.cluster.record
    state = operation.state
    controls = inputs.authorization.controls
    if not inputs.authorization.revision:
        return _decide(
            inputs, operation, replace(state, status=StatusMessage("NoAcceptedRevision", _describe_suspension(inputs)))
        )
    if lock.is_held_by(record, operation):
        started = replace(operation, state=replace(state, controls=controls))
        return _decide(inputs, operation, _enter_step(inputs, started, list_steps(operation)[0]))
    request = operation.maintenance
    if request is None:
        consent = check_consent_recorded(inputs.cluster, operation, inputs.authorization)
    else:
        consent = check_request_unused(record, operation)
    finished = check_target_changed(_step_inputs(inputs, operation))
    if isinstance(consent, ClusterProblem):
        finished = replace(state, phase=Phase.CANCELLED, status=StatusMessage(consent.reason, consent.message))
    if finished is not None:
        return _decide(inputs, operation, finished)
    if isinstance(consent, ConsumedConsent):
        return MigrationDecision(record=replace(record, consumed=consent))
    if (blocked := find_queue_reason(record, controls, live=inputs.cluster.controls)) is not None:
        return _decide(inputs, operation, replace(state, status=blocked))
    record = replace(record, drift=None) if request is None else record_start(record, operation, inputs.authorization)
    return MigrationDecision(record=lock.acquire(record, operation, now=inputs.now))


def _plan_running(inputs: MigrationInputs, operation: ClusterOperation) -> MigrationDecision:
    state = operation.state
    controls = inputs.authorization.controls
    if not inputs.authorization.revision:
        return _decide(inputs, operation, _suspend(inputs, operation))
    if all(step.name != state.step for step in list_steps(operation)):
        return _decide(inputs, operation, _recover_step(inputs, operation))
    ended = check_cancellation(_step_inputs(inputs, operation))
    if ended is not None:
        return _decide(inputs, operation, ended)
    handled = state.controls or OperationControls()
    if state.phase is Phase.PAUSED and controls.resume <= handled.resume:
        return _decide(
            inputs, operation, replace(state, note=describe_ignored_controls(_step_inputs(inputs, operation)))
        )
    mirror = OperationControls(max(controls.resume, handled.resume), controls.cancel, controls.break_lock)
    if state.phase is Phase.PAUSED:
        resumed = replace(state, controls=mirror, progress=reset_failed(state.progress))
        return _decide(
            inputs, operation, _enter_step(inputs, replace(operation, state=resumed), current_step(operation))
        )
    state = replace(
        state,
        controls=mirror,
        note=describe_ignored_controls(_step_inputs(inputs, operation)),
        timers=clamp_timers(state, now=inputs.now),
    )
    return _step_within_deadline(inputs, replace(operation, state=state))


def _step_within_deadline(inputs: MigrationInputs, operation: ClusterOperation) -> MigrationDecision:
    state = operation.state
    overall = _operation_timer(inputs, state)
    if inputs.now >= overall.deadline:
        status = StatusMessage("OperationTimeout", messages.describe_timeout(overall, state.status))
        return _decide(inputs, operation, _pause(inputs, operation, status))
    if overall not in state.timers:
        state = replace(state, timers=(*state.timers, overall))
    return _run_step(inputs, replace(operation, state=state))


def _operation_timer(inputs: MigrationInputs, state: OperationState) -> Timer:
    """Return the timer that limits the whole operation, or a new one whose length grows with the number of machines.

    The timer of a single wait restarts when its condition recurs, so alternating conditions would never time out.
    """
    seconds = OPERATION_S + MACHINE_S * len(inputs.machines)
    return state.timer(OPERATION_TIMER) or start_timer(OPERATION_TIMER, seconds, now=inputs.now)


def _recover_step(inputs: MigrationInputs, operation: ClusterOperation) -> OperationState:
    """Return the state that puts an operation with an unknown step name back at its first step.

    This is safe because every step begins with an observation. A paused operation stays paused. If the cluster's mode
    is already the target, this migration may have set it. Its machines are then listed so that it counts as started.
    """
    first = list_steps(operation)[0]
    is_mode_set = operation.maintenance is None and inputs.cluster.record.mode is operation.target
    if is_mode_set and not operation.state.progress:
        progress = tuple(MachineProgress(machine.name, machine.role) for machine in inputs.machines)
        operation = replace(operation, state=replace(operation.state, progress=progress))
    if operation.state.phase is Phase.PAUSED:
        return replace(operation.state, step=first.name)
    return _enter_step(inputs, operation, first)


def _run_step(inputs: MigrationInputs, operation: ClusterOperation) -> MigrationDecision:
    """Evaluate the operation's current step on a fresh observation, and return the write that follows.

    That is the operation's next state, or the cluster's new mode if the step needs it set first.
    """
    step = current_step(operation)
    step_inputs = _step_inputs(inputs, operation)
    if steps_since_mode(operation) >= 0 and inputs.cluster.record.mode is not operation.target:
        # Also in later steps: if the cluster's status was lost, the worker would reject every request.
        return MigrationDecision(record=replace(inputs.cluster.record, mode=operation.target))
    if step.evaluate is None:
        return _decide(inputs, operation, _advance(inputs, operation, pass_step()))
    observed = fresh_observation(step_inputs)
    now = inputs.now
    if observed is None:
        return _decide(inputs, operation, _wait_for_worker(inputs, operation))
    state = operation.state
    baseline = next_baseline(state.baseline, observed.cilium, operation.target, now=now)
    operation = replace(operation, state=replace(state, baseline=baseline))
    outcome = step.evaluate(_step_inputs(inputs, operation), observed)
    if outcome.set_mode and inputs.cluster.record.mode is not operation.target:
        return MigrationDecision(record=replace(inputs.cluster.record, mode=operation.target))
    return _decide(inputs, operation, _apply_outcome(inputs, operation, outcome))


def _wait_for_worker(inputs: MigrationInputs, operation: ClusterOperation) -> OperationState:
    """Return the state of an operation whose step lacks a fresh observation from the cluster worker.

    It requests one if the step has not yet, and pauses if the worker takes too long.
    """
    state = operation.state
    request = state.request(Action.OBSERVE)
    if request is None or not request.id.startswith(f"{state.step}/"):
        return _request_observation(inputs, operation, state)
    limit = worker_timeout("the observation request is still pending", name=WORKER_TIMER)
    if find_expired(state, [limit], now=inputs.now) is not None:
        return _pause(inputs, operation, StatusMessage(limit.reason, limit.message))
    waiting = StatusMessage("", "waiting for the cluster worker to observe the cluster")
    return state if state.status.message else replace(state, status=waiting)


def _apply_outcome(inputs: MigrationInputs, operation: ClusterOperation, outcome: StepOutcome) -> OperationState:
    """Return the state that follows from a step's outcome."""
    before = operation
    operation = replace(operation, state=_merge_outcome(operation, outcome))
    match outcome.verdict:
        case StepVerdict.PASS:
            return _advance(inputs, operation, outcome)
        case StepVerdict.BACK:
            return _enter_step(inputs, operation, previous_step(operation))
        case StepVerdict.FINISH:
            return finish(operation.state, Phase.SUCCEEDED, outcome.status)
        case StepVerdict.PAUSE:
            return _pause(inputs, operation, outcome.status)
        case StepVerdict.WAIT:
            return _wait(inputs, operation, outcome, before=before)


def _merge_outcome(operation: ClusterOperation, outcome: StepOutcome) -> OperationState:
    """Return the operation's state with the machine progress and the requests of a step's outcome.

    Of the earlier requests, the observe request stays, and so do those that the worker has started but not finished.
    """
    state = operation.state
    requested = frozenset(request.id for request in outcome.requests)
    kept = [request for request in state.requests if request.action is Action.OBSERVE or _is_open(operation, request)]
    requests = (*(item for item in kept if item.id not in requested), *outcome.requests)
    return replace(state, requests=requests, progress=state.progress if outcome.progress is None else outcome.progress)


def _wait(
    inputs: MigrationInputs, operation: ClusterOperation, outcome: StepOutcome, *, before: ClusterOperation
) -> OperationState:
    state = operation.state
    now = inputs.now
    expired = find_expired(state, outcome.timeouts, now=now)
    if expired is not None:
        return _pause(inputs, operation, StatusMessage(expired.reason, expired.message))
    waiting = replace(state, timers=sync_timers(state, outcome.timeouts, now=now), status=outcome.status)
    is_silent = find_expired(state, [worker_timeout("", name=WORKER_TIMER)], now=now) is not None
    # Dropping an unused request would free its number, so make a new observe request with a higher one.
    dropped = any(_is_unused(before, request) and request not in waiting.requests for request in before.state.requests)
    return _request_observation(inputs, before, waiting) if outcome.observe or is_silent or dropped else waiting


def _advance(inputs: MigrationInputs, operation: ClusterOperation, passed: StepOutcome) -> OperationState:
    following = next_step(operation)
    if following is not None:
        return _enter_step(inputs, operation, following)
    message = messages.describe_success(operation.target, note=passed.note)
    status = StatusMessage(passed.status.reason or "Succeeded", message)
    return finish(operation.state, Phase.SUCCEEDED, status)


def _enter_step(inputs: MigrationInputs, operation: ClusterOperation, step: OperationStep) -> OperationState:
    """Return the operation's state at the start or retry of `step`: no step timers, and a new observe request.

    A step that only sets the cluster's mode needs no observation. Requests that the worker has started stay until their
    receipt has been processed.
    """
    before = operation.state
    kept = tuple(request for request in before.requests if request.action.is_effect and request.id in operation.claims)
    message = (
        "setting the mode of the cluster"
        if step.evaluate is None
        else "waiting for the cluster worker to observe the cluster"
    )
    timers = (_operation_timer(inputs, before),)
    state = replace(
        before,
        phase=step.phase,
        step=step.name,
        timers=timers,
        requests=kept,
        status=StatusMessage("", message),
        note="",
    )
    return _request_observation(inputs, operation, state) if step.evaluate is not None else state


def _request_observation(inputs: MigrationInputs, operation: ClusterOperation, state: OperationState) -> OperationState:
    """Return the state with a new observe request, numbered after all earlier requests."""
    everything = replace(state, requests=(*operation.state.requests, *state.requests))
    request = new_request(_step_inputs(inputs, replace(operation, state=everything)), Action.OBSERVE)
    return with_observe_request(state, request, now=inputs.now)


def _pause(inputs: MigrationInputs, operation: ClusterOperation, status: StatusMessage) -> OperationState:
    """Return the operation's Paused state, whose message has the failure in `status` and how to resume.

    Timers stop, and requests for changes that the worker has not started are withdrawn. A paused operation stays as it
    is.
    """
    state = operation.state
    if state.phase is Phase.PAUSED:
        return state
    hint = messages.resume_hint(inputs.cluster, (state.controls or OperationControls()).resume)
    message = f"step {state.step} failed: {truncate(status.message, limit=_MAX_DETAIL_LENGTH)}; {hint}"
    kept = _withdraw_unclaimed(inputs, operation)
    return replace(kept, phase=Phase.PAUSED, timers=(), status=StatusMessage(status.reason, message), note="")


def _suspend(inputs: MigrationInputs, operation: ClusterOperation) -> OperationState:
    """Return the state of a running operation while no accepted revision allows changes.

    Requests for changes that the worker has not started are withdrawn, and all timers stop but the one of the wait for
    Cilium's change.
    """
    kept = _withdraw_unclaimed(inputs, operation)
    if kept.phase is Phase.PAUSED:
        return kept
    # The time of a pause does not count against a step or the operation. A pull request stays open meanwhile.
    timers = tuple(timer for timer in kept.timers if timer.name == AWAIT_CNI)
    return replace(kept, timers=timers, status=StatusMessage("NoAcceptedRevision", _describe_suspension(inputs)))


def _withdraw_unclaimed(inputs: MigrationInputs, operation: ClusterOperation) -> OperationState:
    """Return the operation's state without the requests for changes that the worker has not started.

    If there were any, a new observe request keeps their numbers from being reused. The step's timers are then dropped
    too, so that a repeated request gets its full time.
    """
    state = operation.state
    kept = tuple(
        request for request in state.requests if not request.action.is_effect or request.id in operation.claims
    )
    if len(kept) == len(state.requests):
        return state
    return _request_observation(inputs, operation, replace(state, requests=kept, timers=()))


def _is_open(operation: ClusterOperation, request: WorkerRequest) -> bool:
    """Return True if the request is for a change that the worker has started but has reported no result for."""
    return request.action.is_effect and request.id in operation.claims and request.id not in operation.receipts


def _is_unused(operation: ClusterOperation, request: WorkerRequest) -> bool:
    """Return True if the request is for a change that the worker has neither started nor reported a result for."""
    return request.action.is_effect and request.id not in operation.claims and request.id not in operation.receipts


def _describe_suspension(inputs: MigrationInputs) -> str:
    return f"no change is allowed now ({inputs.authorization.unavailable_reason}); nothing is undone"


def _step_inputs(inputs: MigrationInputs, operation: ClusterOperation) -> StepInputs:
    return StepInputs(inputs.cluster, inputs.machines, operation, inputs.authorization, inputs.now, inputs.location)


def _decide(inputs: MigrationInputs, operation: ClusterOperation, state: OperationState) -> MigrationDecision:
    """Return the decision to write `state` to the operation, and to requeue when its next timer expires."""
    stored = next(item for item in inputs.operations if item.uid == operation.uid)
    deadlines = [timer.deadline for timer in state.timers if timer.deadline > inputs.now]
    return MigrationDecision(states=((stored, state),), requeue_at=min(deadlines, default=None))
