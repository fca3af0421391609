"""Checks of machines and of kube-proxy that every kind of operation uses."""

from typing import Final

from gitops_ctl.clusters.operations.model import Machine
from gitops_ctl.clusters.operations.observed import (
    ClusterProblem,
    ObservedKubeProxy,
    ObservedMachine,
)
from gitops_ctl.core.conditions import format_list

TRANSIENT_REASONS = frozenset({"MachineUnreachable", "RateLimited", "ReplyLost", "Unavailable"})
"""Reasons for a failed observation that may succeed on a retry."""

REACHABLE_S = 120.0
"""How long such a failure may last before the operation pauses."""

_SAFE_CLASSES: Final = frozenset({"safe", "kube-proxy"})


def check_machine(machine: Machine, actual: ObservedMachine | None) -> ClusterProblem | None:
    """Return why a reachable machine must not be changed now, or None if it may be changed or is unreachable."""
    name = machine.name
    if actual is None or not actual.reachable:
        return None
    if actual.problem is not None:
        return ClusterProblem(actual.problem.reason, f"{name}: {actual.problem.message}")
    if actual.type != machine.role:
        return ClusterProblem(
            "WrongMachine", f"{name} is declared as {machine.role}, but the machine reports {actual.type or 'nothing'}"
        )
    return _check_configuration(name, actual)


def _check_configuration(name: str, actual: ObservedMachine) -> ClusterProblem | None:
    if not actual.hash_active or actual.hash_active != actual.hash_persistent:
        return ClusterProblem(
            "StagedConfigPending",
            f"{name}: the active machine configuration may differ from the persistent one because a change was "
            "staged or tried; apply the intended configuration, or reboot the machine",
        )

    unrelated = [item.path for item in actual.pending if item.cls not in _SAFE_CLASSES]
    if unrelated:
        paths = format_list(unrelated)
        return ClusterProblem(
            "UnrelatedPendingChange", f"{name}: unrelated pending configuration change at {paths}: converge it first"
        )

    if not actual.hash_desired:
        return ClusterProblem("ConfigUnknown", f"{name}: its configuration was not computed")
    return None


def build_unreachable_problem(machine: Machine) -> ClusterProblem:
    """Return the problem for a machine that does not respond."""
    return ClusterProblem("MachineUnreachable", f"{machine.name}: the Talos API does not respond")


def build_unobserved_problem(machine: Machine, actual: ObservedMachine | None) -> ClusterProblem:
    """Return why a machine could not be observed."""
    if actual is None or actual.problem is None:
        return build_unreachable_problem(machine)
    return ClusterProblem(actual.problem.reason, f"{machine.name}: {actual.problem.message}")


def check_kube_proxy(proxy: ObservedKubeProxy | None) -> tuple[str, ...]:
    """Return the reasons why kube-proxy is not ready; empty if it is. Zero desired pods is not ready."""
    if proxy is None:
        return ("the kube-proxy objects cannot be read",)
    if not proxy.present:
        return ("the kube-proxy DaemonSet has not been created yet",)
    problems = [f"{name} is missing" for name in proxy.missing]
    if proxy.roll_out is None or not proxy.roll_out.is_complete:
        problems.append("the kube-proxy pods are not all updated and ready")
    return tuple(problems)
