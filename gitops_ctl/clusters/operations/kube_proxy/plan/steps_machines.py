"""The step of a kube-proxy migration that reconfigures the machines: control planes one at a time, then workers.

A machine must pass its health checks, the "gates", before the next one starts. If the cluster allows more than one,
workers are migrated in batches: the gates of a batch are checked once all of it is applied, and the next batch starts
when all have passed, so one timer per gate is valid for every machine. A request carries exactly the configuration
hashes that were checked, and the cluster worker rejects it if it finds others.
"""

from collections.abc import Iterator
from dataclasses import replace

from gitops_ctl.api.names import ANNOTATION_HOLD
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_cni import wait_for_agents
from gitops_ctl.clusters.operations.model import (
    Action,
    Machine,
    MachinePhase,
    MachineProgress,
    Mode,
)
from gitops_ctl.clusters.operations.observed import ClusterObservation, ObservedMachine
from gitops_ctl.clusters.operations.plan.checks import build_unobserved_problem, check_machine
from gitops_ctl.clusters.operations.plan.machines import (
    IN_FLIGHT,
    WAITING,
    MachinesContext,
    fail_machine,
    read_receipts,
)
from gitops_ctl.clusters.operations.plan.step import (
    MINUTE_S,
    StepInputs,
    StepOutcome,
    Timeout,
    new_request,
)

GATES = {"api": 2, "services": 5, "node": 5}
"""Timeout in minutes of each gate that applies to every machine."""

CONTROL_PLANE_GATES = {"proxy": 2, "manifest": 2, "static-pods": 5}


def migrate_machines(inputs: StepInputs, observed: ClusterObservation, *, starts_workers: bool = True) -> StepOutcome:
    """Evaluate the step that gives each machine the target's kube-proxy setting, control planes first.

    It verifies the machines that were changed and requests the next ones. The step passes when every machine that is
    not on hold is done.
    """
    # A new receipt makes the observation out of date, so nothing is decided from it.
    context = read_receipts(inputs)
    can_decide = context.stop is None and not context.observe
    if not can_decide:
        return context.outcome()

    # Verify the changed machines once the worker has finished all requests.
    if not context.requests:
        for machine in inputs.machines:
            _verify(inputs, context, machine, observed.machines.get(machine.name))
    if context.stop is not None:
        return context.outcome()

    for machine in inputs.machines:
        if not (starts_workers or machine.is_control_plane):
            continue
        if _is_waiting(context, context.progress[machine.name]) and _may_start(inputs, context, machine):
            _start_machine(inputs, context, machine, observed)
            if machine.name not in context.started:
                break  # keep the order: with one control plane unreachable, restarting another may lose quorum
    return context.outcome()


def _verify(inputs: StepInputs, context: MachinesContext, machine: Machine, observed: ObservedMachine | None) -> None:
    """Mark a migrated machine as done in `context` once it passes its health checks, or add their timeouts.

    The machine fails if someone else has changed its configuration, or has reverted it after it was done.
    """
    entry = context.progress[machine.name]
    if entry.state is MachinePhase.DONE:
        if _is_reverted(inputs, observed) and not machine.held:
            message = f"{entry.name}: its kube-proxy settings were changed after the migration"
            fail_machine(context, entry, "ConfigChangedByOthers", message)
        return
    if entry.state is not MachinePhase.VERIFYING:
        return

    if observed is not None and observed.reachable and observed.hash_active and not _is_as_applied(entry, observed):
        fail_machine(
            context, entry, "ConfigChangedByOthers", f"{entry.name}: its configuration is not the one that was applied"
        )
        return

    failing = list(_list_failing_gates(machine, observed))
    if not failing:
        context.progress[entry.name] = replace(entry, state=MachinePhase.DONE, message="")
        return

    context.message = f"waiting for {entry.name} before the next machine"
    for name, minutes, message in failing:
        text = f"{entry.name}: {name}: {message or 'not passed'}"
        context.timeouts.append(Timeout(f"gate/{name}", minutes * MINUTE_S, "GateFailed", text))


def _list_failing_gates(machine: Machine, observed: ObservedMachine | None) -> Iterator[tuple[str, int, str]]:
    desired = {**GATES, **(CONTROL_PLANE_GATES if machine.is_control_plane else {})}
    gates = {gate.name: gate for gate in observed.gates} if observed is not None and observed.reachable else {}
    for name, minutes in desired.items():
        gate = gates.get(name)
        if gate is None or not gate.passed:
            yield name, minutes, gate.message if gate is not None else ""


def _is_as_applied(entry: MachineProgress, observed: ObservedMachine) -> bool:
    return observed.hash_active == observed.hash_persistent == (entry.hash_applied or entry.hash_desired)


def _is_reverted(inputs: StepInputs, observed: ObservedMachine | None) -> bool:
    return (
        observed is not None
        and observed.reachable
        and bool(observed.hash_desired)
        and observed.hash_desired != observed.hash_active
        and observed.proxy != inputs.target.proxy_state
    )


def _start_machine(
    inputs: StepInputs, context: MachinesContext, machine: Machine, observed: ClusterObservation
) -> None:
    """Request the migration of the next machine, or record what blocks it."""
    entry = context.progress[machine.name]
    if inputs.target is Mode.REPLACED:
        waiting = wait_for_agents(inputs, observed)
        if waiting is not None:
            context.message = waiting.status.message
            context.timeouts += waiting.timeouts
            return

    actual = observed.machines.get(machine.name)
    if actual is None or not actual.reachable:
        problem = build_unobserved_problem(machine, actual)
        hint = "" if machine.is_control_plane else f'; to leave it out, commit the annotation {ANNOTATION_HOLD}: "true"'
        context.message = f"{problem.message}{hint}"
        context.timeouts.append(Timeout("gate/api", GATES["api"] * MINUTE_S, problem.reason, context.message))
        return

    if failure := check_machine(machine, actual):
        fail_machine(context, entry, failure.reason, failure.message)
        return
    _request_apply(inputs, context, entry, actual)


def _request_apply(
    inputs: StepInputs, context: MachinesContext, entry: MachineProgress, actual: ObservedMachine
) -> None:
    hashes = (actual.hash_active, actual.hash_desired)
    context.started.add(entry.name)
    # The hash applied by an earlier attempt says nothing about the newly checked configuration.
    fresh = replace(entry, hash_before=hashes[0], hash_desired=hashes[1], hash_applied="", message="")
    context.message = f"the cluster worker is migrating {entry.name}"
    if hashes[0] == hashes[1]:
        context.progress[entry.name] = replace(fresh, state=MachinePhase.VERIFYING, message="nothing to apply")
        context.observe = True
        return

    state = MachinePhase.PREPARING if entry.state is MachinePhase.PREPARING else MachinePhase.APPLYING
    context.progress[entry.name] = replace(fresh, state=state)
    request = new_request(inputs, Action.APPLY, machine=entry.name, hashes=hashes, ahead=len(context.requests))
    context.add_request(request)


def _may_start(inputs: StepInputs, context: MachinesContext, machine: Machine) -> bool:
    """Return True if the machine is next: control planes alone and in order, then workers up to the limit."""
    busy = [entry for entry in context.progress.values() if entry.state in IN_FLIGHT and entry.name != machine.name]
    if context.progress[machine.name].state is MachinePhase.PREPARING:
        # Second attempts do not wait for each other.
        busy = [entry for entry in busy if not _is_waiting(context, entry)]
    if machine.is_control_plane:
        return all(entry.role == "worker" and _is_waiting(context, entry) for entry in busy)

    finished = (MachinePhase.DONE, MachinePhase.ON_HOLD)
    planes = [entry for entry in context.progress.values() if entry.role == "controlplane"]
    is_one_batch = all(entry.name in context.started for entry in busy)
    return all(entry.state in finished for entry in planes) and is_one_batch and len(busy) < inputs.cluster.parallel


def _is_waiting(context: MachinesContext, entry: MachineProgress) -> bool:
    """Return True if the machine still needs a request, for its first or second attempt."""
    return entry.state in WAITING and all(request.machine != entry.name for request in context.requests)
