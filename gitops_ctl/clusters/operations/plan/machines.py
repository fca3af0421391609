"""Track each machine's progress through an operation, from the requests to the worker and their receipts."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace

from gitops_ctl.clusters.operations.model import (
    Action,
    ClusterOperation,
    MachinePhase,
    MachineProgress,
    Receipt,
    RequestResult,
    WorkerRequest,
)
from gitops_ctl.clusters.operations.plan.start import newest_operation
from gitops_ctl.clusters.operations.plan.step import (
    StepInputs,
    StepOutcome,
    Timeout,
    pass_step,
    pause_step,
    wait_step,
    worker_timeout,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list

WAITING = frozenset({MachinePhase.PENDING, MachinePhase.PREPARING, MachinePhase.STAGED, MachinePhase.DRAINED})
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
    Action.UNSTAGE: "discarding the staged change of",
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
    drain_timeout_s: float = 0.0

    def add_request(self, request: WorkerRequest) -> None:
        """Add a new or still pending request for a machine, with a status message and a timeout for its result."""
        self.requests.append(request)
        self.message = f"the cluster worker is {_ACTIVITIES.get(request.action, 'configuring')} {request.machine}"
        timeout = worker_timeout(f"{request.id} has no receipt")
        if request.action in (Action.DRAIN, Action.REBOOT):  # a reboot drains what has come back to the Node
            timeout = replace(timeout, seconds=timeout.seconds + self.drain_timeout_s)
        self.timeouts.append(timeout)

    def outcome(self) -> StepOutcome:
        progress = tuple(self.progress.values())
        requests = tuple(self.requests)
        if self.stop is not None:
            return replace(self.stop, progress=progress, requests=requests)
        if all(entry.state in (MachinePhase.DONE, MachinePhase.ON_HOLD) for entry in progress):
            return replace(pass_step(), progress=progress)
        return self.wait()

    def wait(self) -> StepOutcome:
        """Return the outcome that keeps the step waiting, even if no machine is left to change."""
        waiting = wait_step(self.message, *self.timeouts)
        return replace(
            waiting, progress=tuple(self.progress.values()), requests=tuple(self.requests), observe=self.observe
        )


def read_receipts(inputs: StepInputs) -> MachinesContext:
    """Return a new context with each machine's progress, updated with the results that the worker has reported.

    It keeps the requests that have no result yet. Its `stop` is set if a machine failed or a needed one was deleted.
    """
    missing = check_missing_machines(inputs)
    if missing is not None:
        return MachinesContext({entry.name: entry for entry in _list_progress(inputs)}, stop=missing)
    return collect_progress(inputs)


def collect_progress(inputs: StepInputs) -> MachinesContext:
    """Return the context of `read_receipts` for the machines that still exist, whichever were deleted."""
    progress = {entry.name: entry for entry in _list_progress(inputs)}
    context = MachinesContext(progress, drain_timeout_s=inputs.operation.drain_timeout_s)
    for request in inputs.state.requests:
        if request.machine in context.progress:
            _handle_request(inputs, context, request)
    return context


def check_missing_machines(inputs: StepInputs) -> StepOutcome | None:
    """Return a pause if the cluster has no control plane, or a machine was deleted too early; otherwise None.

    Too early is before a control plane is done, or while a worker is being changed. Such a machine may still run its
    old configuration. The reconcile that reports it drops it from the progress list, so a resume continues without it.
    """
    if not any(machine.is_control_plane for machine in inputs.machines):
        return pause_step("NoControlPlane", "the cluster no longer has a control plane TalosMachine")

    present = {machine.name for machine in inputs.machines}
    gone = [entry.name for entry in inputs.state.progress if entry.name not in present and _is_still_needed(entry)]
    if not gone:
        return None
    description = "its TalosMachine was" if len(gone) == 1 else "their TalosMachines were"
    return pause_step(
        "MachineGone",
        f"{format_list(gone)}: {description} deleted before the operation finished there; check what that node "
        "runs, because a resume continues without it",
    )


def _is_still_needed(entry: MachineProgress) -> bool:
    return entry.state is not MachinePhase.DONE and (entry.role == "controlplane" or entry.state in IN_FLIGHT)


def list_unverified(operations: Iterable[ClusterOperation]) -> frozenset[str]:
    """Return the machines that the last operation with any progress changed, and did not see stay healthy."""
    ended = (operation for operation in operations if operation.is_finished and operation.state.progress)
    last = newest_operation(ended)
    if last is None:
        return frozenset()
    progress = last.state.progress
    return frozenset(entry.name for entry in progress if entry.state in (MachinePhase.VERIFYING, MachinePhase.FAILED))


def reset_failed(progress: tuple[MachineProgress, ...]) -> tuple[MachineProgress, ...]:
    """Return the progress after a resume: machines that failed, or are in their second attempt, are Pending again."""
    retried = (MachinePhase.FAILED, MachinePhase.PREPARING)
    return tuple(
        replace(entry, state=MachinePhase.PENDING, message="") if entry.state in retried else entry
        for entry in progress
    )


def _list_progress(inputs: StepInputs) -> Iterator[MachineProgress]:
    known = {entry.name: entry for entry in inputs.state.progress}
    requested = {request.machine for request in inputs.state.requests}
    for machine in inputs.machines:
        entry = known.get(machine.name) or MachineProgress(machine.name, machine.role)
        if entry.state in _FIRST_ATTEMPT and entry.name not in requested:
            entry = replace(entry, state=MachinePhase.PENDING, message="")  # withdrawn before it was claimed
        elif entry.state is MachinePhase.PENDING and entry.name in requested:
            entry = replace(entry, state=MachinePhase.APPLYING)  # its claim outlived a pause

        if machine.held and entry.state in WAITING and entry.name not in requested:
            entry = replace(entry, state=MachinePhase.ON_HOLD, message="on hold")
        elif not machine.held and entry.state is MachinePhase.ON_HOLD:
            entry = replace(entry, state=MachinePhase.PENDING, message="")
        yield entry


def _handle_request(inputs: StepInputs, context: MachinesContext, request: WorkerRequest) -> None:
    """Update `context` for one request to the worker: process its result, or keep waiting for it.

    A request that the worker has not started is withdrawn if its machine is now on hold, unless it only cleans up.
    """
    entry = context.progress[request.machine]
    receipt = inputs.operation.receipts.get(request.id)
    is_held = any(machine.held and machine.name == entry.name for machine in inputs.machines)
    if receipt is None and is_held and not request.action.is_cleanup and not inputs.is_claimed(request):
        context.progress[entry.name] = replace(entry, state=MachinePhase.ON_HOLD, message="on hold")
        context.observe = True
        return
    if receipt is None:
        context.add_request(request)
        return

    context.observe = True
    _handle_receipt(inputs, context, request, receipt, is_held=is_held)


def _handle_receipt(
    inputs: StepInputs, context: MachinesContext, request: WorkerRequest, receipt: Receipt, *, is_held: bool
) -> None:
    entry = context.progress[request.machine]
    # A machine that does not answer after a reboot request is probably rebooting. Its gates decide.
    is_rebooting = request.action is Action.REBOOT and receipt.result is RequestResult.UNKNOWN
    result = RequestResult.DONE if is_rebooting else receipt.result
    # The worker discards the staged change of a held machine by itself, once that machine answers.
    is_left_to_worker = (
        is_held and request.action is Action.UNSTAGE and receipt.reason == ErrorCode.MACHINE_UNREACHABLE.reason
    )
    match result:
        case RequestResult.DONE if request.action is Action.STAGE:
            context.progress[entry.name] = replace(entry, state=MachinePhase.STAGED, message="")
            context.message = f"{entry.name} has the change staged for its reboot"
        case RequestResult.DONE if request.action is Action.DRAIN:
            context.progress[entry.name] = replace(entry, state=MachinePhase.DRAINED, message="")
            context.message = f"{entry.name} is drained for its reboot"
        case RequestResult.DONE if request.action is Action.UNSTAGE:
            context.progress[entry.name] = replace(entry, state=MachinePhase.PENDING, message="")
            context.message = f"{entry.name} no longer has the change staged"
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
        case RequestResult.REFUSED if is_left_to_worker:
            context.progress[entry.name] = replace(entry, state=MachinePhase.ON_HOLD, message="on hold")
        case RequestResult.UNKNOWN:
            message = receipt.message or "the reply was lost and reading the configuration back was inconclusive"
            fail_machine(context, entry, "ApplyUnknown", message)
        case _:
            fail_machine(context, entry, receipt.refusal_reason, receipt.message or "the worker rejected the request")


def fail_machine(context: MachinesContext, entry: MachineProgress, reason: str, message: str) -> None:
    """Mark a machine as failed in `context`, and make the step pause with `reason` unless it already stops."""
    context.progress[entry.name] = replace(entry, state=MachinePhase.FAILED, message=message)
    if context.stop is None:
        context.stop = pause_step(reason, message)
