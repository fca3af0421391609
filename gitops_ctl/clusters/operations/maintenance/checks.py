"""The checks of a maintenance operation. A check that cannot be made counts as failed."""

from collections.abc import Iterator

from msgspec.structs import replace

from gitops_ctl.clusters.operations.maintenance.quorum import check_etcd_size, check_quorum
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout
from gitops_ctl.clusters.operations.model import Machine, Mode
from gitops_ctl.clusters.operations.observed import ClusterObservation, ClusterProblem, ObservedMachine
from gitops_ctl.clusters.operations.plan.checks import build_unobserved_problem, check_machine
from gitops_ctl.clusters.operations.plan.step import StepInputs
from gitops_ctl.core.conditions import format_list

_GATES = ("api", "services", "node")


def needs_change(actual: ObservedMachine) -> bool:
    """Return True if the machine's active configuration is not the desired one."""
    return actual.hash_desired != actual.hash_active


def is_staged(actual: ObservedMachine) -> bool:
    """Return True if the machine boots into the desired configuration, but does not run it yet."""
    return needs_change(actual) and actual.hash_persistent == actual.hash_desired


def needs_reboot(inputs: StepInputs, actual: ObservedMachine) -> bool:
    """Return True if a patch rollout must reboot the machine to give it the desired configuration.

    That is so if the configuration differs, and `reboot` is `always`, the change is already staged, or a changed path
    needs a reboot. An upgrade never reboots.
    """
    rollout = inputs.operation.maintenance
    if not isinstance(rollout, ConfigRollout) or not needs_change(actual):
        return False
    return rollout.reboot == "always" or is_staged(actual) or any(item.cls == "reboot" for item in actual.pending)


def describe_health(machine: Machine, observed: ClusterObservation) -> str:
    """Describe the first health check that a machine fails or has no result for. Empty if it is healthy."""
    actual = observed.machines.get(machine.name)
    gates = {gate.name: gate for gate in actual.gates} if actual is not None else {}
    required = (*_GATES, "static-pods") if machine.is_control_plane else _GATES
    for name in required:
        gate = gates.get(name)
        if gate is None or not gate.passed:
            detail = actual.problem.message if actual is not None and actual.problem is not None else "not observed"
            return (
                f"{machine.name}: {name}: {gate.message if gate is not None else detail}{_describe_duplicates(actual)}"
            )
    return ""


def _describe_duplicates(actual: ObservedMachine | None) -> str:
    """Name the files that an unhealthy machine creates twice, because that may have ended its boot."""
    if actual is None or not actual.duplicate_files:
        return ""
    return f" (its machine.files creates {format_list(actual.duplicate_files)} twice, which can stop the boot)"


def describe_result(machine: Machine, observed: ClusterObservation) -> str:
    """Describe why a machine is unhealthy or does not run an upgrade's version yet; empty if neither is the case."""
    if unhealthy := describe_health(machine, observed):
        return unhealthy
    gates = observed.machines[machine.name].gates
    return next((f"{machine.name}: {gate.message}" for gate in gates if gate.name == "version" and not gate.passed), "")


def run_checks(inputs: StepInputs, observed: ClusterObservation) -> Iterator[ClusterProblem]:
    """Yield each problem that prevents a maintenance operation from starting."""
    yield from observed.problems
    if not any(machine.is_control_plane for machine in inputs.machines):
        yield ClusterProblem("NoControlPlane", "no TalosMachine of this cluster is a control plane")
    yield from _check_selectors(inputs)
    voters = _list_voters(observed)
    for machine in inputs.machines:
        actual = observed.machines.get(machine.name)
        if machine.held:
            continue
        if actual is None or not actual.reachable:
            yield build_unobserved_problem(machine, actual)
        elif (problem := check_change(inputs, machine, actual)) is not None:
            yield problem
        elif (
            machine.is_control_plane and voters and needs_reboot(inputs, actual) and (small := check_etcd_size(voters))
        ):
            yield small


def check_change(inputs: StepInputs, machine: Machine, actual: ObservedMachine) -> ClusterProblem | None:
    """Return why a reachable machine must not get its change, or None if it may."""
    rollout = inputs.operation.maintenance
    is_ours = isinstance(rollout, ConfigRollout) and is_staged(actual)
    settled = replace(actual, pending=(), hash_persistent=actual.hash_active if is_ours else actual.hash_persistent)
    if (problem := check_machine(machine, settled)) is not None or not needs_change(actual):
        return problem
    if machine.has_base:
        return ClusterProblem(
            "ConfigManagedElsewhere",
            f"{machine.name}: another tool renders its configuration and would undo the change; make the change "
            "there, or remove spec.configSecretRef",
        )
    if machine.is_control_plane and inputs.cluster.record.mode is Mode.REPLACED and actual.proxy != "disabled":
        return ClusterProblem(
            "ControlPlaneStillRenders",
            f"{machine.name}: its configuration enables kube-proxy although the cluster was migrated to Cilium, so a "
            "change could bring kube-proxy back; finish the migration first",
        )
    if isinstance(rollout, ConfigRollout) and rollout.reboot == "never" and needs_reboot(inputs, actual):
        paths = format_list([item.path for item in actual.pending if item.cls == "reboot"]) or "the staged change"
        return ClusterProblem(
            "RebootRequired", f"{machine.name}: {paths} needs a reboot, but spec.machineConfig.reboot is never"
        )
    return None


def check_other_machines(
    inputs: StepInputs, machine: Machine, observed: ClusterObservation, *, reboots: bool
) -> ClusterProblem | None:
    """Return why the state of the other machines forbids changing `machine` now, or None if it does not.

    A control plane must not put etcd's quorum at risk; `reboots` says whether its change needs a reboot. Every other
    machine that is not on hold must be healthy.
    """
    others = [other for other in inputs.machines if other.name != machine.name]
    if machine.is_control_plane:
        planes = [observed.machines.get(other.name) for other in others if other.is_control_plane]
        healthy = [actual.node_name for actual in planes if actual is not None and _has_healthy_services(actual)]
        node = observed.machines[machine.name].node_name
        if problem := check_quorum(node, voters=_list_voters(observed), healthy=healthy, reboots=reboots):
            return problem
    sick = [text for other in others if not other.held and (text := describe_health(other, observed))]
    if not sick:
        return None
    return ClusterProblem(
        "ClusterNotHealthy", f"{machine.name} is not changed while another fails: {format_list(sick)}"
    )


def _has_healthy_services(actual: ObservedMachine) -> bool:
    return any(gate.name == "services" and gate.passed for gate in actual.gates)


def _list_voters(observed: ClusterObservation) -> frozenset[str]:
    return frozenset(name for actual in observed.machines.values() for name in actual.etcd_voters)


def _check_selectors(inputs: StepInputs) -> Iterator[ClusterProblem]:
    rollout = inputs.operation.maintenance
    if not isinstance(rollout, ConfigRollout):
        return
    known = {machine.name for machine in inputs.machines}
    for patch in rollout.patches:
        if unknown := [name for name in patch.machines if name not in known]:
            message = f"the patch {patch.name} names {format_list(unknown)}, which is no TalosMachine of this cluster"
            yield ClusterProblem("MachineUnknown", message)
