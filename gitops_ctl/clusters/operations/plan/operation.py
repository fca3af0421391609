"""Plan the next write for a TalosCluster from its objects, the accepted revision and the time.

A decision contains at most one write that others depend on: first the cluster's status (lock, consent, mode), then the
operation. The caller makes the write, reads again and plans again until nothing is left to write.
"""

from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.clusters.operations import messages
from gitops_ctl.clusters.operations.kube_proxy.git_mode import NO_GIT_MODE, GitMode
from gitops_ctl.clusters.operations.kube_proxy.plan.drift import detect_drift
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import compute_baseline
from gitops_ctl.clusters.operations.maintenance.inherited import record_inherited_values
from gitops_ctl.clusters.operations.maintenance.left_out import list_left_out, update_patched_machines
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout, MaintenanceRequest
from gitops_ctl.clusters.operations.maintenance.start import (
    check_request_unused,
    find_new_request,
    find_patch_wait,
    record_inherited_removal,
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
    confirm_request,
    describe_ignored_controls,
    find_cleanup_wait,
    find_queue_reason,
    finish,
    finish_cancelled,
    finish_migration,
    should_clean_up,
)
from gitops_ctl.clusters.operations.plan.machines import list_unverified, reset_failed
from gitops_ctl.clusters.operations.plan.reversal import detect_reversal, find_way_back
from gitops_ctl.clusters.operations.plan.sequence import (
    CLEANUP_STEP,
    OperationStep,
    count_steps_since_mode,
    get_current_step,
    get_next_step,
    get_previous_step,
    list_steps,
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
    get_fresh_observation,
    new_request,
    pass_step,
    start_timer,
    sync_timers,
    wait_step,
    with_observe_request,
    worker_timeout,
)
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.worker_release import WORKER_RELEASE_DIFFERS, describe_other_release

_WAITING_FOR_OBSERVATION: Final = "waiting for the cluster worker to observe the cluster"
_MAX_DETAIL_LENGTH: Final = 1700
"""Limit on the failure detail, so that the resume hint still fits into the condition message."""


@dataclass(frozen=True, slots=True)
class ClusterPlanInputs:
    """The planner's inputs for one TalosCluster. `location` is where Cilium's Helm values must be changed."""

    cluster: Cluster
    machines: tuple[Machine, ...]
    operations: tuple[ClusterOperation, ...]
    authorization: ClusterAuthorization
    now: datetime
    location: ValuesStatus = DEFAULT_LOCATION
    git: GitMode = NO_GIT_MODE


@dataclass(frozen=True, slots=True)
class ClusterDecision:
    """The next write, and when to requeue.

    Attributes:
        create: the consent that a new operation consumes.
        maintenance: what that operation is to do, unless it is a migration.
        machines: the only machines that it changes; empty for all.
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
    machines: tuple[str, ...] = ()


def plan(inputs: ClusterPlanInputs) -> ClusterDecision:
    """Decide the next write for a TalosCluster: update its status, create an operation, or advance its operations.

    It does no I/O. A cluster that is being deleted gets an empty decision.
    """
    cluster = inputs.cluster
    operations = inputs.operations
    if cluster.deleted:
        return ClusterDecision()

    # The rest depends on the cluster's status, so correct that first. This releases the lock of a finished operation.
    record = _update_record(inputs)
    if record is not None:
        return ClusterDecision(record=record)

    # An unused signed consent creates a kube-proxy migration, and a signed change of the spec creates maintenance.
    consent = find_usable_consent(cluster, operations, inputs.authorization)
    if isinstance(consent, ConsentCommit):
        return ClusterDecision(create=consent)
    if (creation := _plan_new_maintenance(inputs)) is not None:
        return creation

    # One operation at a time takes the cluster's lock, and then goes through the steps in `sequence`.
    current = lock.select_current_operation(cluster, operations)
    if current is None:
        decision = _plan_drift_report(inputs)
    elif not inputs.authorization.revision and not inputs.authorization.unavailable_reason:
        decision = ClusterDecision()  # this process has not polled the sources yet
    elif lock.is_held_by(cluster.record, current) and not current.has_status:
        decision = _decide(inputs, current, _pause_without_status(inputs, current))
    elif current.state.phase is Phase.PENDING:
        decision = _plan_start(inputs, current)
    elif lock.is_held_by(cluster.record, current):
        decision = _plan_running(inputs, current)
    else:
        decision = _plan_lost_lock(inputs, current)

    # The other operations wait for the lock.
    queued = [_plan_queued(other, cluster) for other in operations if not other.is_finished and other is not current]
    return replace(decision, states=(*decision.states, *queued), problem=_find_problem(inputs, consent))


def _plan_new_maintenance(inputs: ClusterPlanInputs) -> ClusterDecision | None:
    """Return the decision to create the operation of a new request, or a rollout to machines that were left out."""
    if (new := find_new_request(inputs.cluster, inputs.operations, inputs.authorization)) is not None:
        request, introduced = new
        return ClusterDecision(create=introduced, maintenance=request)
    if machines := list_left_out(inputs.cluster, inputs.machines, inputs.operations, inputs.authorization):
        signed = inputs.authorization.maintenance[ConfigRollout.kind]
        return ClusterDecision(create=signed.introduced[0], maintenance=signed.request, machines=machines)
    return None


def _find_problem(inputs: ClusterPlanInputs, consent: ClusterProblem | None) -> ClusterProblem | None:
    """Return what the cluster reports: a lock whose operation was deleted, or else the problem of its consent."""
    orphan = lock.find_orphan(inputs.cluster, inputs.operations)
    if orphan is not None:
        return ClusterProblem("LockOrphaned", messages.describe_orphan(orphan))
    return consent


def _update_record(inputs: ClusterPlanInputs) -> ClusterRecord | None:
    """Return the cluster's new status record if it must change before any operation is planned; otherwise None.

    It makes one change: it notes a consent that predates the cluster or a removal that predates the upgrade, updates
    the hash of the authorized Helm spec, releases a stale lock, or updates the machines that have the patches.
    """
    cluster = inputs.cluster
    authorization = inputs.authorization
    inherited = detect_inherited_consent(cluster, authorization)
    if inherited is not None:
        return replace(cluster.record, inherited=inherited)

    is_known = bool(authorization.revision or authorization.unavailable_reason)
    helm = "" if describe_withheld_helm(inputs) else authorization.helm
    if is_known and helm != cluster.record.authorized_helm:
        return replace(cluster.record, authorized_helm=helm)

    marked = record_inherited_values(record_inherited_removal(cluster.record, authorization))
    if marked is not cluster.record:
        return marked

    if lock.is_stale(cluster, inputs.operations, break_lock=authorization.controls.break_lock):
        return replace(record_results(cluster.record, inputs.operations), lock=None)

    maintenance = update_patched_machines(cluster, inputs.machines)
    return None if maintenance == cluster.record.maintenance else replace(cluster.record, maintenance=maintenance)


def describe_withheld_helm(inputs: ClusterPlanInputs) -> str:
    """Say that a new `spec.cni.helm` waits for a worker of the manager's release; "" if none does."""
    if inputs.authorization.helm in ("", inputs.cluster.record.authorized_helm):
        return ""

    # A machine that is down keeps the observation of an earlier worker, so one of this release is enough.
    releases = (machine.worker_release for machine in inputs.machines)
    causes = [describe_other_release(release) for release in releases if release is not None]
    return causes[0] if causes and all(causes) else ""


def _plan_drift_report(inputs: ClusterPlanInputs) -> ClusterDecision:
    drift = detect_drift(inputs.cluster, inputs.machines, inputs.operations, now=inputs.now)
    if drift == inputs.cluster.record.drift:
        return ClusterDecision()
    return ClusterDecision(record=replace(inputs.cluster.record, drift=drift))


def _plan_queued(operation: ClusterOperation, cluster: Cluster) -> tuple[ClusterOperation, OperationState]:
    """Return an operation that waits for another one, and its state with the status reason `Locked`."""
    message = "waiting for an earlier operation on the cluster"
    if cluster.record.lock is not None:
        message = messages.describe_lock_wait(cluster.record.lock)
    return operation, replace(operation.state, status=StatusMessage("Locked", message))


def _plan_lost_lock(inputs: ClusterPlanInputs, operation: ClusterOperation) -> ClusterDecision:
    """Pause a started operation if another one holds the lock. Take the lock again if the cluster's status was lost."""
    record = inputs.cluster.record
    if record.lock is not None:
        status = StatusMessage("LockLost", messages.describe_lock_wait(record.lock))
        return _decide(inputs, operation, _pause(inputs, operation, status))

    if operation.maintenance is not None:
        record = record_start(record, operation, inputs.authorization)
    return ClusterDecision(record=lock.acquire(record, operation, now=inputs.now))


def _plan_start(inputs: ClusterPlanInputs, operation: ClusterOperation) -> ClusterDecision:
    """Decide the next write for a Pending operation: record its consent, take the lock, or enter the first step.

    It waits without an accepted revision, and for the lock or a leftover control. It is cancelled if it is not
    authorized or its target has changed.
    """
    record = inputs.cluster.record
    state = operation.state
    controls = inputs.authorization.controls
    if not inputs.authorization.revision:
        status = StatusMessage("NoAcceptedRevision", _describe_suspension(inputs))
        return _decide(inputs, operation, replace(state, status=status))

    # The lock is taken last, so an operation that holds it has passed the checks below.
    if lock.is_held_by(record, operation):
        started = replace(operation, state=replace(state, controls=controls))
        return _decide(inputs, operation, _enter_step(inputs, started, list_steps(operation)[0]))

    request = operation.maintenance
    if request is None:
        consent = check_consent_recorded(inputs.cluster, operation, inputs.authorization)
    else:
        consent = check_request_unused(record, operation)
    finished = check_target_changed(_build_step_inputs(inputs, operation))
    if isinstance(consent, ClusterProblem):
        finished = replace(state, phase=Phase.CANCELLED, status=StatusMessage(consent.reason, consent.message))
    if finished is not None:
        return _decide(inputs, operation, finished)

    # The consent is stored as used before anything starts, so that it cannot start a second operation.
    if isinstance(consent, ConsumedConsent):
        return ClusterDecision(record=replace(record, consumed=consent))

    blocked = find_queue_reason(record, controls, live=inputs.cluster.controls)
    blocked = blocked or find_cleanup_wait(inputs.cluster, inputs.machines)
    blocked = blocked or find_patch_wait(record, operation, inputs.authorization)

    # An operation gets a status before the lock, so one that has only the lock has lost its status.
    if blocked is not None or not operation.has_status:
        return _decide(inputs, operation, replace(state, status=blocked or state.status))

    record = replace(record, drift=None) if request is None else record_start(record, operation, inputs.authorization)
    return ClusterDecision(record=lock.acquire(record, operation, now=inputs.now))


def _pause_without_status(inputs: ClusterPlanInputs, operation: ClusterOperation) -> OperationState:
    """Return the state of an operation whose status was lost: paused at its first step, until `resume` is raised."""
    # Without an accepted revision, only the live object shows the value of `resume` that may have been used.
    resume = max(inputs.authorization.controls.resume, inputs.cluster.controls.resume)
    first = _recover_step(inputs, operation)
    state = replace(operation.state, step=first.step, progress=first.progress, controls=OperationControls(resume))
    message = "the operation's status was lost, so it may have been paused, or in the middle of a machine"
    return _pause(inputs, replace(operation, state=state), StatusMessage("StatusLost", message))


def _plan_running(inputs: ClusterPlanInputs, operation: ClusterOperation) -> ClusterDecision:
    """Apply the user's controls and the overall deadline to the operation that holds the lock, then run its step."""
    state = operation.state
    if not inputs.authorization.revision:
        return _decide(inputs, operation, _suspend(inputs, operation))
    if all(step.name != state.step for step in list_steps(operation)):
        return _decide(inputs, operation, _recover_step(inputs, operation))

    # A signed commit can cancel the operation, or resume it after a failure.
    step_inputs = _build_step_inputs(inputs, operation)
    ending = check_cancellation(step_inputs)
    if ending is None and should_clean_up(step_inputs):
        # This write withdraws a drain or a reboot, so the worker evicts no further Pod and cannot claim the reboot.
        ending = _enter_step(inputs, operation, CLEANUP_STEP)
    if ending is None and (
        way_back := find_way_back(inputs.cluster, operation, inputs.operations, inputs.authorization)
    ):
        ending = _give_way(inputs, operation, way_back)
    if ending is not None:
        return _decide(inputs, operation, ending)
    if state.phase is Phase.PAUSED:
        return _decide(inputs, operation, _resume_if_requested(inputs, operation))

    state = replace(
        state,
        controls=_merge_controls(inputs, state),
        note=describe_ignored_controls(step_inputs),
        timers=clamp_timers(state, now=inputs.now),
    )
    operation = replace(operation, state=state)

    overall = _get_operation_timer(inputs, operation)
    if inputs.now >= overall.deadline:
        status = StatusMessage("OperationTimeout", messages.describe_timeout(overall, state.status))
        return _decide(inputs, operation, _pause(inputs, operation, status))
    if overall not in state.timers:
        state = replace(state, timers=(*state.timers, overall))

    return _run_step(inputs, replace(operation, state=state))


def _give_way(inputs: ClusterPlanInputs, operation: ClusterOperation, way_back: ClusterOperation) -> OperationState:
    """Return the state of a migration that must end for its `way_back`.

    A change that the worker has started must have its result first, or it could land after the way back has looked.
    """
    if operation.claims <= operation.receipts.keys():
        return finish(operation.state, Phase.CANCELLED, messages.describe_way_back(way_back))
    if operation.state.phase is Phase.PAUSED:
        return operation.state

    message = f"{way_back.key.name} starts when the change that is under way has its result"
    return _apply_outcome(inputs, operation, wait_step(message, worker_timeout(message, name="receipt")))


def _resume_if_requested(inputs: ClusterPlanInputs, operation: ClusterOperation) -> OperationState:
    """Return the state of a paused operation: at the start of its step if `resume` was raised, else still paused."""
    state = operation.state
    handled = state.controls or OperationControls()
    if inputs.authorization.controls.resume <= handled.resume:
        note = describe_ignored_controls(_build_step_inputs(inputs, operation))
        return replace(state, note=note)

    resumed = replace(state, controls=_merge_controls(inputs, state), progress=reset_failed(state.progress))
    return _enter_step(inputs, replace(operation, state=resumed), get_current_step(operation))


def _merge_controls(inputs: ClusterPlanInputs, state: OperationState) -> OperationControls:
    """Return the controls from Git for the status. `resume` never decreases, so that each value resumes only once."""
    controls = inputs.authorization.controls
    handled = state.controls or OperationControls()
    return OperationControls(max(controls.resume, handled.resume), controls.cancel, controls.break_lock)


def _get_operation_timer(inputs: ClusterPlanInputs, operation: ClusterOperation) -> Timer:
    """Return the timer that limits the whole operation, or a new one whose length grows with the number of machines.

    The timer of a single wait restarts when its condition recurs, so alternating conditions would never time out.
    """
    seconds = OPERATION_S + (MACHINE_S + operation.drain_timeout_s) * len(inputs.machines)
    return operation.state.timer(OPERATION_TIMER) or start_timer(OPERATION_TIMER, seconds, now=inputs.now)


def _recover_step(inputs: ClusterPlanInputs, operation: ClusterOperation) -> OperationState:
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


def _run_step(inputs: ClusterPlanInputs, operation: ClusterOperation) -> ClusterDecision:
    """Evaluate the operation's current step on a fresh observation, and return the write that follows.

    That is the operation's next state, or the cluster's new mode if the step needs it set first.
    """
    step = get_current_step(operation)
    step_inputs = _build_step_inputs(inputs, operation)
    if count_steps_since_mode(operation) >= 0 and inputs.cluster.record.mode is not operation.target:
        # Also in later steps: if the cluster's status was lost, the worker would reject every request.
        return ClusterDecision(record=replace(inputs.cluster.record, mode=operation.target))
    if step.evaluate is None:
        return _decide(inputs, operation, _advance(inputs, operation, pass_step()))

    # A step decides only from an observation that the worker made for it.
    observed = get_fresh_observation(step_inputs)
    now = inputs.now
    if observed is None:
        return _decide(inputs, operation, _wait_for_worker(inputs, operation))
    if other_release := describe_other_release(observed.release):
        return _decide(
            inputs, operation, replace(operation.state, status=StatusMessage(WORKER_RELEASE_DIFFERS, other_release))
        )

    # Remember the Cilium agents from before the change, to prove later that they have restarted.
    state = operation.state
    baseline = compute_baseline(state.baseline, observed.cilium, operation.target, now=now)
    operation = replace(operation, state=replace(state, baseline=baseline))

    outcome = step.evaluate(_build_step_inputs(inputs, operation), observed)
    if outcome.set_mode and inputs.cluster.record.mode is not operation.target:
        return ClusterDecision(record=replace(inputs.cluster.record, mode=operation.target))
    return _decide(inputs, operation, _apply_outcome(inputs, operation, outcome))


def _wait_for_worker(inputs: ClusterPlanInputs, operation: ClusterOperation) -> OperationState:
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

    if state.status.message:
        return state
    return replace(state, status=StatusMessage("", _WAITING_FOR_OBSERVATION))


def _apply_outcome(inputs: ClusterPlanInputs, operation: ClusterOperation, outcome: StepOutcome) -> OperationState:
    """Return the state that follows from a step's outcome."""
    before = operation
    operation = replace(operation, state=_merge_outcome(operation, outcome))
    match outcome.verdict:
        case StepVerdict.PASS:
            return _advance(inputs, operation, outcome)
        case StepVerdict.BACK:
            return _enter_step(inputs, operation, get_previous_step(operation))
        case StepVerdict.FINISH:
            return finish(operation.state, Phase.SUCCEEDED, outcome.status)
        case StepVerdict.CANCEL:
            return finish_cancelled(_build_step_inputs(inputs, operation), remains=outcome.status.message)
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
    inputs: ClusterPlanInputs, operation: ClusterOperation, outcome: StepOutcome, *, before: ClusterOperation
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
    if outcome.observe or is_silent or dropped:
        return _request_observation(inputs, before, waiting)
    return waiting


def _advance(inputs: ClusterPlanInputs, operation: ClusterOperation, passed: StepOutcome) -> OperationState:
    following = get_next_step(operation)
    if following is not None:
        return _enter_step(inputs, operation, following)
    return finish_migration(_build_step_inputs(inputs, operation), passed)


def _enter_step(inputs: ClusterPlanInputs, operation: ClusterOperation, step: OperationStep) -> OperationState:
    """Return the operation's state at the start or retry of `step`: no step timers, and a new observe request.

    A step that only sets the cluster's mode needs no observation. Requests that the worker has started stay until their
    receipt has been processed.
    """
    before = operation.state
    kept = tuple(request for request in before.requests if request.action.is_effect and request.id in operation.claims)
    timers = (_get_operation_timer(inputs, operation),)
    state = replace(before, phase=step.phase, step=step.name, timers=timers, requests=kept, note="")
    if step.evaluate is None:
        return replace(state, status=StatusMessage("", "setting the mode of the cluster"))

    state = replace(state, status=StatusMessage("", _WAITING_FOR_OBSERVATION))
    return _request_observation(inputs, operation, state)


def _request_observation(
    inputs: ClusterPlanInputs, operation: ClusterOperation, state: OperationState
) -> OperationState:
    """Return the state with a new observe request, numbered after all earlier requests."""
    everything = replace(state, requests=(*operation.state.requests, *state.requests))
    request = new_request(_build_step_inputs(inputs, replace(operation, state=everything)), Action.OBSERVE)
    return with_observe_request(state, request, now=inputs.now)


def _pause(inputs: ClusterPlanInputs, operation: ClusterOperation, status: StatusMessage) -> OperationState:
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


def _suspend(inputs: ClusterPlanInputs, operation: ClusterOperation) -> OperationState:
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


def _withdraw_unclaimed(inputs: ClusterPlanInputs, operation: ClusterOperation) -> OperationState:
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


def _describe_suspension(inputs: ClusterPlanInputs) -> str:
    return f"no change is allowed now ({inputs.authorization.unavailable_reason}); nothing is undone"


def _build_step_inputs(inputs: ClusterPlanInputs, operation: ClusterOperation) -> StepInputs:
    return StepInputs(
        inputs.cluster,
        inputs.machines,
        operation,
        inputs.authorization,
        inputs.now,
        inputs.location,
        unverified=list_unverified(inputs.operations),
        reversal=detect_reversal(operation, inputs.operations),
        git=inputs.git,
    )


def _decide(inputs: ClusterPlanInputs, operation: ClusterOperation, state: OperationState) -> ClusterDecision:
    """Return the decision to write `state` to the operation, and to requeue when its next timer expires."""
    stored = next(item for item in inputs.operations if item.uid == operation.uid)
    state = confirm_request(state, operation, inputs.authorization)
    deadlines = [timer.deadline for timer in state.timers if timer.deadline > inputs.now]
    return ClusterDecision(states=((stored, state),), requeue_at=min(deadlines, default=None))
