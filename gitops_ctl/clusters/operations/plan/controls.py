"""What a user's commits do to an operation: keep it waiting, cancel it or break its lock."""

from collections.abc import Iterable
from dataclasses import replace

from gitops_ctl.clusters.operations import messages
from gitops_ctl.clusters.operations.maintenance.cleanup import needs_cleanup
from gitops_ctl.clusters.operations.maintenance.start import is_still_requested
from gitops_ctl.clusters.operations.model import (
    Cluster,
    ClusterAuthorization,
    ClusterOperation,
    ClusterRecord,
    ConfirmedCommit,
    Machine,
    OperationControls,
    OperationState,
    Phase,
    StatusMessage,
)
from gitops_ctl.clusters.operations.plan.sequence import CLEANUP_STEP, count_steps_since_mode
from gitops_ctl.clusters.operations.plan.step import StepInputs, StepOutcome


def find_queue_reason(
    record: ClusterRecord, controls: OperationControls, *, live: OperationControls
) -> StatusMessage | None:
    """Return why a new operation may not take the cluster lock yet, or None if it may.

    It waits while the lock is held, and while `cancel` or `breakLock` is still set, either in the authorized `controls`
    or in the `live` object.
    """
    left = (("cancel", controls.cancel or live.cancel), ("breakLock", controls.break_lock or live.break_lock))
    for name, value in left:
        if value:
            return StatusMessage("SteeringLeft", messages.describe_leftover_control(name))
    if record.lock is not None:
        return StatusMessage("Locked", messages.describe_lock_wait(record.lock))
    return None


def find_cleanup_wait(cluster: Cluster, machines: Iterable[Machine]) -> StatusMessage | None:
    """Return why a new operation waits for the worker to take back what an earlier one left on one of its machines."""
    active = {machine.name for machine in machines if not machine.held}
    waiting = [entry for entry in cluster.prepared if entry.name in active]
    if not waiting:
        return None
    message = f"{messages.describe_prepared(waiting)}; to start without a machine, put it on hold"
    return StatusMessage(messages.CLEANUP_PENDING, message)


def confirm_request(
    state: OperationState, operation: ClusterOperation, authorization: ClusterAuthorization
) -> OperationState:
    """Return `state` with the accepted commit as confirmed, if that commit still asks for the operation's maintenance."""
    is_wanted = is_still_requested(operation, authorization) and not authorization.controls.cancel
    if state.phase.is_finished or not is_wanted or not authorization.source_namespace:
        return state
    confirmed = ConfirmedCommit(authorization.source_namespace, authorization.source, authorization.revision)
    return replace(state, confirmed=confirmed)


def check_cancellation(inputs: StepInputs) -> OperationState | None:
    """Return the operation's Cancelled state if a user's commit ends it now; otherwise None.

    `breakLock` ends a paused operation. `cancel` or a changed target ends a migration that has not set the cluster's
    mode yet, and maintenance that has nothing to clean up.
    """
    controls = inputs.authorization.controls
    operation = inputs.operation
    state = inputs.state
    if controls.break_lock and state.phase is Phase.PAUSED:
        claims = sorted(operation.claims - frozenset(operation.receipts))
        status = StatusMessage("LockBroken", messages.describe_lock_broken(operation, state.progress, claims))
        return finish(replace(state, controls=controls), Phase.CANCELLED, status)

    if not _may_cancel(inputs):
        return None
    if controls.cancel:
        return finish_cancelled(inputs, remains=messages.describe_changes(operation))
    return check_target_changed(inputs)


def should_clean_up(inputs: StepInputs) -> bool:
    """Return True if a commit has ended a patch rollout that must first enter its step for cleaning up."""
    operation = inputs.operation
    if not needs_cleanup(operation) or inputs.state.step == CLEANUP_STEP.name:
        return False
    return inputs.authorization.controls.cancel or not is_still_requested(operation, inputs.authorization)


def finish_cancelled(inputs: StepInputs, *, remains: str) -> OperationState:
    """Return the Cancelled state of an operation that a commit has ended. `remains` says what it has changed."""
    controls = inputs.authorization.controls
    if not controls.cancel and (cause := _describe_changed_target(inputs)):
        return finish(inputs.state, Phase.CANCELLED, StatusMessage("TargetChanged", f"{cause}; {remains}"))
    status = StatusMessage("Cancelled", f"cancelled by a signed commit; {remains}")
    return finish(replace(inputs.state, controls=controls), Phase.CANCELLED, status)


def check_target_changed(inputs: StepInputs) -> OperationState | None:
    """Return the operation's Cancelled state if its target is no longer requested; otherwise None.

    Maintenance ends when the accepted revision no longer has its request. A migration ends when the cluster or the
    accepted revision has another mode. The revision alone is enough, because a Sync does not apply a change back
    without a new consent.
    """
    cause = _describe_changed_target(inputs)
    if not cause:
        return None
    status = StatusMessage("TargetChanged", f"{cause}; {messages.describe_changes(inputs.operation)}")
    return finish(inputs.state, Phase.CANCELLED, status)


def _describe_changed_target(inputs: StepInputs) -> str:
    operation = inputs.operation
    if operation.maintenance is not None:
        if is_still_requested(operation, inputs.authorization):
            return ""
        return f"the accepted revision no longer has this spec.{operation.maintenance.field}"
    if inputs.cluster.mode != inputs.target:
        return f"spec.cni.kubeProxy is now {inputs.cluster.mode}"
    if inputs.authorization.mode not in (None, inputs.target):
        return f"spec.cni.kubeProxy is now {inputs.authorization.mode} in the accepted revision"
    return ""


def describe_ignored_controls(inputs: StepInputs) -> str:
    """Say why a `cancel` or `breakLock` that did not end the operation has no effect now. Empty if neither is set."""
    controls = inputs.authorization.controls
    if controls.cancel and inputs.operation.maintenance is not None:
        return "spec.cni.operation.cancel takes effect when nothing is staged, cordoned or under way"
    if controls.cancel:
        return messages.describe_cancel_ignored(inputs.target)
    return messages.describe_break_ignored() if controls.break_lock else ""


def finish(state: OperationState, phase: Phase, status: StatusMessage) -> OperationState:
    """Return `state` with the final `phase` and `status`, and without timers, requests and note."""
    return replace(state, phase=phase, timers=(), requests=(), status=status, note="")


def finish_migration(inputs: StepInputs, passed: StepOutcome) -> OperationState:
    """Return the Succeeded state of a migration whose last step has `passed`. It names the machines that it skipped."""
    is_verified = passed.status.reason != messages.NOT_VERIFIED
    message = messages.describe_success(inputs.target, note=passed.note, is_verified=is_verified)
    observed = inputs.operation.observed
    left_out = messages.describe_left_out(inputs.held_workers, observed.survey if observed is not None else None)
    status = StatusMessage(
        passed.status.reason or "Succeeded", "; ".join(filter(None, (message + left_out, inputs.git.note)))
    )
    return finish(inputs.state, Phase.SUCCEEDED, status)


def _may_cancel(inputs: StepInputs) -> bool:
    """Return True if the operation can be cancelled now.

    A migration can until it sets the cluster's mode or touches a machine. A Helm Job before that point is like a merged
    pull request: Cilium and kube-proxy then run side by side. Maintenance can if every request that the worker
    has started has a result, and there is nothing to clean up. Otherwise its step for that ends it.
    """
    operation = inputs.operation
    state = inputs.state
    if operation.maintenance is not None:
        return not needs_cleanup(operation) and operation.claims <= operation.receipts.keys()
    if state.progress or operation.claims - operation.helm_claims:
        return False
    since = count_steps_since_mode(operation)
    return since < 0 or (since == 0 and inputs.cluster.record.mode is not operation.target)
