"""The steps of a maintenance operation on a Talos cluster: check, prepare, change each machine, and verify.

Machines are changed one at a time, and none starts while another is unhealthy. A change that needs a reboot takes up to
four requests to the worker: stage it, drain the Node, reboot the machine, and uncordon the Node once the machine is
healthy.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from gitops_ctl.clusters.operations import messages
from gitops_ctl.clusters.operations.maintenance.checks import (
    check_change,
    check_other_machines,
    describe_health,
    describe_result,
    is_staged,
    needs_change,
    needs_reboot,
    run_checks,
)
from gitops_ctl.clusters.operations.maintenance.cleanup import release_machine
from gitops_ctl.clusters.operations.maintenance.patches import list_limited_effects, parse_patch
from gitops_ctl.clusters.operations.maintenance.spec import ConfigPatch, ConfigRollout
from gitops_ctl.clusters.operations.model import Action, Machine, MachinePhase, RequestResult, StatusMessage
from gitops_ctl.clusters.operations.observed import ClusterObservation, ClusterProblem, ObservedMachine
from gitops_ctl.clusters.operations.plan.checks import REACHABLE_S, TRANSIENT_REASONS, build_unobserved_problem
from gitops_ctl.clusters.operations.plan.machines import MachinesContext, fail_machine, read_receipts
from gitops_ctl.clusters.operations.plan.step import (
    MINUTE_S,
    RETURN_S,
    RETURN_TIMER,
    StepInputs,
    StepOutcome,
    StepVerdict,
    Timeout,
    new_request,
    pass_step,
    pause_step,
    wait_step,
    worker_timeout,
)
from gitops_ctl.clusters.talos.limited_effects import LimitedEffect
from gitops_ctl.core.conditions import format_list, pluralize

HEALTHY_S: Final = 5 * MINUTE_S
"""How long the operation waits for the machines that it is not changing."""

_READY_TIMER: Final = "gate/min-ready"
_FINISHED: Final = (MachinePhase.DONE, MachinePhase.ON_HOLD)


def preflight(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Run the checks that every maintenance operation must pass, and return the step's outcome."""
    return conclude_checks(run_checks(inputs, observed))


def conclude_checks(failures: Iterable[ClusterProblem]) -> StepOutcome:
    """Turn failed checks into a step's outcome: pass if there are none, wait if all are transient, else pause."""
    problems = list(dict.fromkeys(failures))
    if not problems:
        return pass_step()
    reason = problems[0].reason
    message = messages.describe_problems(problems)
    if all(problem.reason in TRANSIENT_REASONS for problem in problems):
        return wait_step(message, Timeout("reachable", REACHABLE_S, reason, message), reason=reason)
    return pause_step(reason, message)


def prepare(inputs: StepInputs, _observed: ClusterObservation) -> StepOutcome:
    """Have every machine accept its change in a dry run, and pull its images, before the first one is changed."""
    return request_for_cluster(inputs, Action.PREPARE, "the cluster worker is checking the change on every machine")


def request_for_cluster(inputs: StepInputs, action: Action, message: str) -> StepOutcome:
    """Request an action for the whole cluster from the worker, wait for its receipt, and then pass or pause.

    `message` is the status while waiting. If the worker started the first request but then refused it, a second one
    follows.
    """
    request = inputs.state.request(action) or new_request(inputs, action)
    receipt = inputs.operation.receipts.get(request.id)
    claims = [claim for claim in inputs.operation.claims if claim.startswith(f"{request.prefix}#")]
    if receipt is not None and receipt.result is RequestResult.REFUSED and claims == [request.id]:
        request = new_request(inputs, action)
        receipt = None
    if receipt is None:
        return replace(wait_step(message, worker_timeout(f"{request.id} has no receipt")), requests=(request,))
    if receipt.result is RequestResult.DONE:
        return pass_step()
    return pause_step(receipt.refusal_reason, receipt.message)


def change_machines(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Advance the machine whose turn it is. The step passes when every machine that is not on hold is done."""
    context = read_receipts(inputs)
    if context.stop is not None:
        return context.outcome()
    if context.observe or context.requests:
        return _await_worker(context, observed)

    # A machine that is put on hold during its turn keeps neither the staged change nor the cordon.
    held = (machine for machine in inputs.machines if context.progress[machine.name].state is MachinePhase.ON_HOLD)
    if any(release_machine(inputs, context, machine, observed) for machine in held):
        return context.wait()

    for machine in sorted(inputs.machines, key=lambda item: _rank_machine(inputs, context, item, observed)):
        if context.progress[machine.name].state in _FINISHED:
            continue
        if context.progress[machine.name].state is not MachinePhase.VERIFYING:
            _start(inputs, context, machine, observed)
        if context.progress[machine.name].state is MachinePhase.VERIFYING:
            _verify(inputs, context, machine, observed)
        if context.progress[machine.name].state is MachinePhase.ON_HOLD:
            return context.wait()  # its cordon may be left
        if context.progress[machine.name].state is not MachinePhase.DONE or context.observe:
            break
    return context.outcome()


def _await_worker(context: MachinesContext, observed: ClusterObservation) -> StepOutcome:
    """Return the wait for a request or an observation. For a drain, it names the Pods that have not left."""
    for request in context.requests:
        actual = observed.machines.get(request.machine)
        if actual is not None and actual.drain_message:
            context.message = f"waiting for the drain of {actual.name}: {actual.drain_message}"
    return context.wait()


def verify_machines(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Finish the operation once every machine that is not on hold is healthy and has the change.

    Waits while one is unhealthy, and pauses if one has lost the change.
    """
    machines = [machine for machine in inputs.machines if not machine.held]
    if sick := [text for machine in machines if (text := describe_result(machine, observed))]:
        return wait_step(format_list(sick), Timeout("gate/others", HEALTHY_S, "GateFailed", format_list(sick)))
    if behind := [machine.name for machine in machines if needs_change(observed.machines[machine.name])]:
        return pause_step(
            "ConfigChangedByOthers",
            f"{format_list(behind)}: the change is missing after its step; increase rerun in Git to start again",
        )
    return StepOutcome(StepVerdict.FINISH, StatusMessage("Succeeded", _describe_success(inputs, observed)))


def _describe_success(inputs: StepInputs, observed: ClusterObservation) -> str:
    count = len(inputs.operation.machines) or sum(not machine.held for machine in inputs.machines)
    rollout = inputs.operation.maintenance
    patches = rollout.patches if isinstance(rollout, ConfigRollout) else ()
    text = f"the change is in effect on {pluralize(count, 'machine')}"
    if limits := [limit for patch in patches for limit in _list_limits(patch, inputs)]:
        causes = "; ".join(dict.fromkeys(f"for {limit.path}, {limit.cause}" for limit in limits))
        text = f"{pluralize(count, 'machine')} stored the change, but {causes}; `gitops-ctl check` names the next step"
    held = [machine.name for machine in inputs.machines if machine.held]
    return text + messages.describe_left_out(held, observed.survey) + messages.describe_duplicate_files(observed)


def _list_limits(patch: ConfigPatch, inputs: StepInputs) -> list[LimitedEffect]:
    """Return the sections of a patch that a running cluster does not fully apply; empty if no machine got it.

    Only a patch that a machine got is known to parse.
    """
    is_used = any(patch.selects(machine.name, machine.role) for machine in inputs.machines if not machine.held)
    return list_limited_effects(parse_patch(patch.patch)) if is_used else []


def _rank_machine(inputs: StepInputs, context: MachinesContext, machine: Machine, observed: ClusterObservation) -> int:
    """Return a machine's sort key: started machines first, then unhealthy ones, whose change may be the repair.

    The machine at which the previous operation ended follows, because it may still fail.
    """
    if context.progress[machine.name].state is not MachinePhase.PENDING:
        return 0
    if describe_health(machine, observed):
        return 1
    return 2 if machine.name in inputs.unverified else 3


def _start(inputs: StepInputs, context: MachinesContext, machine: Machine, observed: ClusterObservation) -> None:
    """Add the next worker request for a machine to `context`, or record there why it must wait or has failed.

    A machine that already has the desired configuration moves on to verification.
    """
    entry = context.progress[machine.name]
    actual = observed.machines.get(machine.name)
    if actual is None or not actual.reachable:
        _wait(context, build_unobserved_problem(machine, actual), timer="gate/api", seconds=REACHABLE_S)
    elif (problem := check_change(inputs, machine, actual)) is not None:
        fail_machine(context, entry, problem.reason, problem.message)
    elif not needs_change(actual):
        context.progress[entry.name] = replace(
            entry, state=MachinePhase.VERIFYING, hash_desired=actual.hash_desired, message="nothing to apply"
        )
    elif (problem := check_other_machines(inputs, machine, observed, reboots=needs_reboot(inputs, actual))) is not None:
        _wait(context, problem, timer="gate/others", seconds=HEALTHY_S)
    else:
        _request_change(inputs, context, actual)


def _request_change(inputs: StepInputs, context: MachinesContext, actual: ObservedMachine) -> None:
    entry = context.progress[actual.name]
    state = MachinePhase.APPLYING
    action = Action.STAGE if needs_reboot(inputs, actual) else Action.CONFIGURE
    if is_staged(actual):
        action = Action.REBOOT
        state = MachinePhase.REBOOTING
        rollout = inputs.operation.maintenance
        is_drained = entry.state in (
            MachinePhase.DRAINED,
            MachinePhase.PREPARING,
        )  # the latter: a second reboot request
        if isinstance(rollout, ConfigRollout) and rollout.drain and not is_drained:
            action = Action.DRAIN
            state = MachinePhase.DRAINING
    context.progress[entry.name] = replace(
        entry,
        state=MachinePhase.PREPARING if entry.state is MachinePhase.PREPARING else state,
        hash_before=actual.hash_active,
        hash_desired=actual.hash_desired,
        hash_applied="",
        message="",
    )
    context.add_request(
        new_request(inputs, action, machine=entry.name, hashes=(actual.hash_active, actual.hash_desired))
    )


def _verify(inputs: StepInputs, context: MachinesContext, machine: Machine, observed: ClusterObservation) -> None:
    """Mark a machine as done in `context` once it runs the new configuration and has been healthy for long enough.

    Until then, record a wait, or a request to uncordon its Node. The machine fails if it has an unexpected
    configuration, or does not recover in time.
    """
    entry = context.progress[machine.name]
    actual = observed.machines.get(machine.name)
    active = actual.hash_active if actual is not None else ""
    if active not in ("", entry.hash_before, entry.hash_desired):
        message = f"{entry.name}: its configuration is not the one that was applied"
        fail_machine(context, entry, "ConfigChangedByOthers", message)
        return
    is_old = active not in ("", entry.hash_desired)
    failing = f"{entry.name}: it still runs the old configuration" if is_old else describe_result(machine, observed)
    rollout = inputs.operation.maintenance
    is_changed = bool(entry.applied_at) or entry.name in inputs.unverified
    ready_s = rollout.min_ready_seconds if isinstance(rollout, ConfigRollout) and is_changed else 0
    if failing and machine.held and not is_old:  # one that is about to reboot would pass as a healthy member of etcd
        context.progress[entry.name] = replace(entry, state=MachinePhase.ON_HOLD, message="on hold")
        context.observe = True
    elif failing and inputs.has_expired(RETURN_TIMER):
        fail_machine(context, entry, "GateFailed", failing)  # so that a resume looks at the machine as it is
    elif failing:
        _wait(context, ClusterProblem("GateFailed", failing), timer=RETURN_TIMER, seconds=RETURN_S)
    elif actual is not None and actual.cordoned:  # also by an operation that ended before the machine was healthy
        context.add_request(new_request(inputs, Action.UNCORDON, machine=entry.name))
    elif ready_s and not inputs.has_expired(_READY_TIMER):
        _wait(
            context,
            ClusterProblem("GateFailed", f"{entry.name} must stay healthy"),
            timer=_READY_TIMER,
            seconds=ready_s,
        )
    else:
        context.progress[entry.name] = replace(entry, state=MachinePhase.DONE, message="")
        context.message = f"{entry.name} is done"
        # The next machine starts from a new observation, and with new timers.
        context.observe = is_changed or inputs.state.timer(RETURN_TIMER) is not None


def _wait(context: MachinesContext, problem: ClusterProblem, *, timer: str, seconds: float) -> None:
    context.message = f"waiting: {problem.message}"
    context.timeouts.append(Timeout(timer, seconds, problem.reason, problem.message))
