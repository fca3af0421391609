"""Take back what a patch rollout has prepared on a machine that it will not reboot: the staged change and the cordon.

That is the last step of a rollout that a commit has ended, and it is done for a machine that is put on hold. A change
that a machine already runs is not undone.
"""

from dataclasses import replace
from typing import Final

from gitops_ctl.clusters.operations.maintenance.checks import is_staged
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout
from gitops_ctl.clusters.operations.model import (
    Action,
    ClusterOperation,
    Machine,
    MachinePhase,
    MachineProgress,
    RequestResult,
    StatusMessage,
)
from gitops_ctl.clusters.operations.observed import ClusterObservation
from gitops_ctl.clusters.operations.plan.machines import MachinesContext, collect_progress
from gitops_ctl.clusters.operations.plan.step import (
    RETURN_S,
    RETURN_TIMER,
    StepInputs,
    StepOutcome,
    StepVerdict,
    Timeout,
    new_request,
    wait_step,
)
from gitops_ctl.core.conditions import format_list

_SKIP_HINT: Final = "to go on without it, put it on hold"


def needs_cleanup(operation: ClusterOperation) -> bool:
    """Return True if a patch rollout may have left a machine staged, cordoned or rebooting."""
    return isinstance(operation.maintenance, ConfigRollout) and any(map(_is_unfinished, operation.state.progress))


def clean_up(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """End a rollout that is no longer wanted, once no machine is staged, cordoned or rebooting.

    It does not wait for a changed machine to be healthy, because the next operation may be its repair.
    """
    context = collect_progress(inputs)
    if context.stop is not None and _has_cleanup_failed(inputs):
        return context.outcome()
    if context.requests or context.observe:
        return context.wait()

    for machine in inputs.machines:
        if not _is_unfinished(context.progress[machine.name]):
            continue
        if _await_reboot(inputs, context, machine, observed) or release_machine(inputs, context, machine, observed):
            return context.wait()
        if (timeout := _check_observed(inputs, context.progress[machine.name], machine, observed)) is not None:
            return replace(wait_step(f"waiting: {timeout.message}", timeout), progress=tuple(context.progress.values()))

    status = StatusMessage("", _describe_remains(context, observed))
    return StepOutcome(StepVerdict.CANCEL, status, progress=tuple(context.progress.values()))


def release_machine(
    inputs: StepInputs, context: MachinesContext, machine: Machine, observed: ClusterObservation
) -> bool:
    """Add a request to `context` that unstages this operation's change, or else uncordons the Node.

    Returns False if neither is needed.
    """
    entry = context.progress[machine.name]
    actual = observed.machines.get(machine.name)
    if actual is None or not _is_unfinished(entry):
        return False

    if is_staged(actual):
        if entry.state not in (MachinePhase.ON_HOLD, MachinePhase.PREPARING):
            context.progress[entry.name] = replace(entry, state=MachinePhase.APPLYING, message="")
        hashes = (actual.hash_active, actual.hash_persistent)
        context.add_request(new_request(inputs, Action.UNSTAGE, machine=entry.name, hashes=hashes))
        return True
    if actual.cordoned:
        context.add_request(new_request(inputs, Action.UNCORDON, machine=entry.name))
        return True
    return False


def _is_unfinished(entry: MachineProgress) -> bool:
    """Return True if the operation has requested a change of the machine, and has not seen it through."""
    return bool(entry.hash_before) and entry.state is not MachinePhase.DONE


def _has_cleanup_failed(inputs: StepInputs) -> bool:
    """Return True if a request of this step has failed. The failure of an earlier one no longer matters."""
    receipts = (inputs.operation.receipts.get(item.id) for item in inputs.state.requests if item.action.is_cleanup)
    return any(receipt is not None and receipt.result is not RequestResult.DONE for receipt in receipts)


def _await_reboot(inputs: StepInputs, context: MachinesContext, machine: Machine, observed: ClusterObservation) -> bool:
    """Record a wait in `context` and return True while a machine has yet to come back with its change.

    A machine still answers, and looks healthy, for a while after it has accepted a reboot.
    """
    entry = context.progress[machine.name]
    actual = observed.machines.get(machine.name)
    active = actual.hash_active if actual is not None else ""
    is_away = active == entry.hash_before or (not active and not machine.held)
    if entry.state is not MachinePhase.VERIFYING or not is_away:
        return False

    message = f"{entry.name} has not come back with the change that it had already accepted"
    if inputs.has_expired(RETURN_TIMER):
        context.progress[entry.name] = replace(entry, state=MachinePhase.FAILED, message=message)
        return False
    context.message = f"waiting: {message}"
    context.timeouts.append(Timeout(RETURN_TIMER, RETURN_S, "GateFailed", message))
    return True


def _check_observed(
    inputs: StepInputs, entry: MachineProgress, machine: Machine, observed: ClusterObservation
) -> Timeout | None:
    """Return a timeout while it is unknown whether a machine has the change staged, or its Node is cordoned."""
    if machine.held:
        return None
    actual = observed.machines.get(machine.name)
    if not entry.applied_at and (actual is None or not actual.hash_active):
        message = f"{entry.name} cannot be read, and may have the change staged; {_SKIP_HINT}"
        return Timeout("gate/api", RETURN_S, "MachineUnreachable", message)

    rollout = inputs.operation.maintenance
    if observed.problems and isinstance(rollout, ConfigRollout) and rollout.drain:
        cause = observed.problems[0].message
        message = f"the Node of {entry.name} cannot be read, and may be cordoned: {cause}; {_SKIP_HINT}"
        return Timeout("gate/node", RETURN_S, "UncordonFailed", message)
    return None


def _describe_remains(context: MachinesContext, observed: ClusterObservation) -> str:
    """Name the machines that keep the change, and those that could not be checked."""
    changed = []
    unknown = []
    for entry in context.progress.values():
        actual = observed.machines.get(entry.name)
        if entry.hash_before and (actual is None or not actual.hash_active):
            unknown.append(entry.name)
        elif entry.hash_before and actual is not None and actual.hash_active == entry.hash_desired:
            changed.append(entry.name)

    parts = []
    if changed:
        parts.append(f"these keep the change until the next rollout: {format_list(changed)}")
    if unknown:
        parts.append(f"these do not answer, and may have the change, active or staged: {format_list(unknown)}")
    return "; ".join(parts) or "no machine has the change, active or staged"
