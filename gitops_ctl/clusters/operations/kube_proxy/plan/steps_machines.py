"""The step of a kube-proxy migration that reconfigures the machines: control planes one at a time, then workers.

A machine must pass its health checks, the "gates", before the next one starts. If the cluster allows more than one,
workers are migrated in waves: the gates of a wave are checked once all of it is applied, and the next wave starts when
all have passed, so one timer per gate is valid for every machine. A request carries exactly the configuration hashes
that were checked, and the cluster worker rejects it if it finds others.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from gitops_ctl.clusters.operations.kube_proxy.plan.preflight import check_machine, unreachable_problem
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_cni import wait_for_agents
from gitops_ctl.clusters.operations.model import (
    Action,
    Machine,
    MachinePhase,
    MachineProgress,
    Mode,
    RequestResult,
    WorkerRequest,
)
from gitops_ctl.clusters.operations.observed import ClusterObservation, ObservedMachine
from gitops_ctl.clusters.operations.plan.step import (
    MINUTE_S,
    StepInputs,
    StepOutcome,
    Timeout,
    new_request,
    pass_step,
    pause_step,
    wait_step,
    worker_timeout,
)
from gitops_ctl.core.conditions import format_list

GATES = {"api": 2, "services": 5, "node": 5}
"""Timeout in minutes of each gate that applies to every machine."""

CONTROL_PLANE_GATES = {"proxy": 2, "manifest": 2, "static-pods": 5}
_WAITING = frozenset({MachinePhase.PENDING, MachinePhase.PREPARING, MachinePhase.STAGED, MachinePhase.DRAINED})
IN_FLIGHT = frozenset(MachinePhase) - {
    MachinePhase.PENDING,
    MachinePhase.DONE,
    MachinePhase.ON_HOLD,
    MachinePhase.FAILED,
}
_FIRST_ATTEMPT = frozenset({MachinePhase.APPLYING, MachinePhase.DRAINING, MachinePhase.REBOOTING})
_ACTIVITIES = {
    Action.APPLY: "migrating",
    Action.DRAIN: "draining",
    Action.REBOOT: "rebooting",
    Action.UNCORDON: "uncordoning",
}


@dataclass
class MachinesContext:
    """Collects the machines' progress, the worker requests and the timeouts while a step that changes machines runs.

    `stop` is an outcome that ends the evaluation, such as a pause. `observe` asks for a fresh observation first.
    """

    progress: dict[str, MachineProgress]
    requests: list[WorkerRequest] = field(default_factory=list)
    timeouts: list[Timeout] = field(default_factory=list)
    started: set[str] = field(default_factory=set)
    message: str = ""
    observe: bool = False
    stop: StepOutcome | None = None

    def add_request(self, request: WorkerRequest) -> None:
        """Add a new or still pending request for a machine, with a status message and a timeout for its result."""
        self.requests.append(request)
        self.message = f"the cluster worker is {_ACTIVITIES.get(request.action, 'configuring')} {request.machine}"
        self.timeouts.append(worker_timeout(f"{request.id} has no receipt"))

    def outcome(self) -> StepOutcome:
        progress = tuple(self.progress.values())
        requests = tuple(self.requests)
        if self.stop is not None:
            return replace(self.stop, progress=progress, requests=requests)
        if all(entry.state in (MachinePhase.DONE, MachinePhase.ON_HOLD) for entry in progress):
            return replace(pass_step(), progress=progress)
        return replace(
            wait_step(self.message, *self.timeouts), progress=progress, requests=requests, observe=self.observe
        )


def migrate_machines(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Evaluate the step that gives each machine the target's kube-proxy setting, control planes first.

    It verifies the machines that were changed and requests the next ones. The step passes when every machine that is
    not on hold is done.
    """
    context = read_receipts(inputs)
    if context.stop is None and not context.observe and not context.requests:
        for machine in inputs.machines:
            _verify(inputs, context, machine, observed.machines.get(machine.name))
    if context.stop is None and not context.observe:
        for machine in inputs.machines:
            if _is_waiting(context, context.progress[machine.name]) and _may_start(inputs, context, machine):
                _start_machine(inputs, context, machine, observed)
                if machine.name not in context.started:
                    break  # keep the order: with one control plane unreachable, restarting another may lose quorum
    return context.outcome()


def read_receipts(inputs: StepInputs) -> MachinesContext:
    """Return a new context with each machine's progress, updated with the results that the worker has reported.

    It keeps the requests that have no result yet. Its `stop` is set if a machine failed or a needed one was deleted.
    """
    context = MachinesContext({entry.name: entry for entry in _current_progress(inputs)})
    context.stop = check_missing_machines(inputs)
    for request in inputs.state.requests if context.stop is None else ():
        if request.machine in context.progress:
            _handle_request(inputs, context, request)
    return context


def check_missing_machines(inputs: StepInputs) -> StepOutcome | None:
    """Return a pause if the cluster has no control plane, or a machine was deleted too early; otherwise None.

    Too early is before a control plane is done, or while a worker is being changed. Such a machine may still render
    kube-proxy. The reconcile that reports it also drops it from the progress list, so a resume continues without it.
    """
    if not any(machine.is_control_plane for machine in inputs.machines):
        return pause_step("NoControlPlane", "the cluster no longer has a control plane TalosMachine")
    present = {machine.name for machine in inputs.machines}
    gone = [entry.name for entry in inputs.state.progress if entry.name not in present and _may_render_proxy(entry)]
    if not gone:
        return None
    description = "its TalosMachine was" if len(gone) == 1 else "their TalosMachines were"
    return pause_step(
        "MachineGone",
        f"{format_list(gone)}: {description} deleted before the operation finished there; check what that node "
        "runs, because a resume continues without it",
    )


def _may_render_proxy(entry: MachineProgress) -> bool:
    return entry.state is not MachinePhase.DONE and (entry.role == "controlplane" or entry.state in IN_FLIGHT)


def reset_failed(progress: tuple[MachineProgress, ...]) -> tuple[MachineProgress, ...]:
    """Return the progress after a resume: machines that failed, or are in their second attempt, are Pending again."""
    retried = (MachinePhase.FAILED, MachinePhase.PREPARING)
    return tuple(
        replace(entry, state=MachinePhase.PENDING, message="") if entry.state in retried else entry
        for entry in progress
    )


def _current_progress(inputs: StepInputs) -> Iterator[MachineProgress]:
    known = {entry.name: entry for entry in inputs.state.progress}
    requested = {request.machine for request in inputs.state.requests}
    for machine in inputs.machines:
        entry = known.get(machine.name) or MachineProgress(machine.name, machine.role)
        if entry.state in _FIRST_ATTEMPT and entry.name not in requested:
            entry = replace(entry, state=MachinePhase.PENDING, message="")  # withdrawn before it was claimed
        elif entry.state is MachinePhase.PENDING and entry.name in requested:
            entry = replace(entry, state=MachinePhase.APPLYING)  # its claim outlived a pause
        if machine.held and entry.state in _WAITING and entry.name not in requested:
            entry = replace(entry, state=MachinePhase.ON_HOLD, message="on hold")
        elif not machine.held and entry.state is MachinePhase.ON_HOLD:
            entry = replace(entry, state=MachinePhase.PENDING, message="")
        yield entry


def _handle_request(inputs: StepInputs, context: MachinesContext, request: WorkerRequest) -> None:
    """Update `context` for one request to the worker: process its result, or keep waiting for it.

    A request that the worker has not started is withdrawn if its machine is now on hold.
    """
    entry = context.progress[request.machine]
    receipt = inputs.operation.receipts.get(request.id)
    is_held = any(machine.held and machine.name == entry.name for machine in inputs.machines)
    if receipt is None and is_held and not inputs.is_claimed(request):
        context.progress[entry.name] = replace(entry, state=MachinePhase.ON_HOLD, message="on hold")
        context.observe = True
        return
    if receipt is None:
        context.add_request(request)
        return
    context.observe = True
    # A machine that does not answer after a reboot request is probably rebooting. Its gates decide.
    is_rebooting = request.action is Action.REBOOT and receipt.result is RequestResult.UNKNOWN
    match RequestResult.DONE if is_rebooting else receipt.result:
        case RequestResult.DONE if request.action is Action.STAGE:
            context.progress[entry.name] = replace(entry, state=MachinePhase.STAGED, message="")
            context.message = f"{entry.name} has the change staged for its reboot"
        case RequestResult.DONE if request.action is Action.DRAIN:
            context.progress[entry.name] = replace(entry, state=MachinePhase.DRAINED, message="")
            context.message = f"{entry.name} is drained for its reboot"
        case RequestResult.DONE if request.action is Action.UNCORDON:
            context.message = f"{entry.name} takes Pods again"
        case RequestResult.DONE:
            applied = receipt.hash_applied or request.hash_desired
            context.progress[entry.name] = replace(
                entry, state=MachinePhase.VERIFYING, hash_applied=applied, applied_at=receipt.at, message=""
            )
            context.message = f"verifying {entry.name} before the next machine"
        case RequestResult.REFUSED if request.id in inputs.operation.claims and entry.state in _FIRST_ATTEMPT:
            context.progress[entry.name] = replace(entry, state=MachinePhase.PREPARING, message=receipt.message)
            context.message = f"retrying {entry.name}: the first attempt changed nothing"
        case RequestResult.UNKNOWN:
            message = receipt.message or "the reply was lost and reading the configuration back was inconclusive"
            fail_machine(context, entry, "ApplyUnknown", message)
        case _:
            fail_machine(context, entry, receipt.refusal_reason, receipt.message or "the worker rejected the request")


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
    failing = list(_failing_gates(machine, observed))
    if not failing:
        context.progress[entry.name] = replace(entry, state=MachinePhase.DONE, message="")
        return
    context.message = f"waiting for {entry.name} before the next machine"
    for name, minutes, message in failing:
        text = f"{entry.name}: {name}: {message or 'not passed'}"
        context.timeouts.append(Timeout(f"gate/{name}", minutes * MINUTE_S, "GateFailed", text))


def _failing_gates(machine: Machine, observed: ObservedMachine | None) -> Iterator[tuple[str, int, str]]:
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
    if inputs.target is Mode.REPLACED and (agents := wait_for_agents(inputs, observed)) is not None:
        context.message = agents.status.message
        context.timeouts += agents.timeouts
        return
    actual = observed.machines.get(machine.name)
    if actual is None or not actual.reachable:
        problem = actual.problem if actual is not None and actual.problem else unreachable_problem(machine)
        context.message = problem.message
        context.timeouts.append(Timeout("gate/api", GATES["api"] * MINUTE_S, problem.reason, problem.message))
        return
    if (failure := check_machine(machine, actual)) is not None:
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
    is_one_wave = all(entry.name in context.started for entry in busy)
    return all(entry.state in finished for entry in planes) and is_one_wave and len(busy) < inputs.cluster.parallel


def _is_waiting(context: MachinesContext, entry: MachineProgress) -> bool:
    """Return True if the machine still needs a request, for its first or second attempt."""
    return entry.state in _WAITING and all(request.machine != entry.name for request in context.requests)


def fail_machine(context: MachinesContext, entry: MachineProgress, reason: str, message: str) -> None:
    """Mark a machine as failed in `context`, and make the step pause with `reason` unless it already stops."""
    context.progress[entry.name] = replace(entry, state=MachinePhase.FAILED, message=message)
    context.stop = context.stop or pause_step(reason, message)
