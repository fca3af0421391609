"""Compute the conditions of a TalosCluster."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.denied_versions import (
    CILIUM,
    VERSION_DENIED,
    Denial,
    list_declared_denials,
    list_denials,
)
from gitops_ctl.clusters.operations.kube_proxy.git_mode import NEEDED, GitMode, check_replacement
from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import APPLIED, IN_PROGRESS
from gitops_ctl.clusters.operations.kube_proxy.plan.reliance import needs_replacement
from gitops_ctl.clusters.operations.maintenance.left_behind import check_restored, describe_left_behind
from gitops_ctl.clusters.operations.maintenance.start import check_completed
from gitops_ctl.clusters.operations.messages import CLEANUP_PENDING, NO_MACHINE_READ, describe_prepared
from gitops_ctl.clusters.operations.model import Cluster, ClusterAuthorization, ClusterOperation, Mode, Phase
from gitops_ctl.clusters.operations.observed import ClusterProblem
from gitops_ctl.clusters.operations.plan.operation import ClusterPlanInputs, describe_withheld_helm
from gitops_ctl.clusters.operations.plan.start import (
    check_helm_authorized,
    is_pending,
    list_open_migrations,
    newest_operation,
)
from gitops_ctl.core.conditions import Condition, Status
from gitops_ctl.core.worker_release import WORKER_RELEASE_DIFFERS

_DENIAL_REMEDY: Final = "deploy another version, take the row out of spec.cni.deniedVersions, or go back to kube-proxy"


def list_cluster_conditions(inputs: ClusterPlanInputs, *, problem: ClusterProblem | None) -> list[Condition]:
    """Return the Ready condition, and `ReplacementNeeded` while Cilium's values must keep the replacement on."""
    is_needed = needs_replacement(inputs.cluster, inputs.operations)
    in_git = check_replacement(inputs.git) if is_needed else None

    denials = _list_cilium_denials(inputs) if is_needed else []

    ready = (
        _find_fault(inputs, problem, in_git)
        or _report_denial(denials, "False")
        or _find_open_work(inputs)
        or _find_unread(inputs, in_git)
        or _report_denial(denials, "Unknown")
        or Condition("Ready", "True", "Observed", _join(describe_left_behind(inputs.cluster), inputs.git.note))
    )
    if not is_needed:
        return [ready]
    return [ready, Condition(NEEDED, "True", NEEDED, "only Cilium can be counted on to serve Services")]


def _find_fault(
    inputs: ClusterPlanInputs, problem: ClusterProblem | None, in_git: ClusterProblem | None
) -> Condition | None:
    """Report the planner's `problem`, drift, or values in Git that would end the cluster's Services."""
    cluster = inputs.cluster
    if fault := problem or cluster.record.drift:
        return Condition("Ready", "False", fault.reason, fault.message)

    # The way back is a remedy for such values. A migration that is still to start will ask for others.
    is_going_back = any(item.target is Mode.ENABLED for item in list_open_migrations(inputs.operations))
    if in_git is None or inputs.git.is_pending or is_going_back or is_pending(cluster):
        return None
    return Condition("Ready", "False", in_git.reason, in_git.message)


def _list_cilium_denials(inputs: ClusterPlanInputs) -> list[Denial]:
    """Compare the Cilium that runs, and the one that Git deploys, with the deny list. A migration checks that itself."""
    if list_open_migrations(inputs.operations) or is_pending(inputs.cluster):
        return []
    denied = inputs.cluster.denied
    newest = newest_operation(inputs.operations)
    cilium = newest.observed.cilium if newest is not None and newest.observed is not None else None
    running = list_denials(denied, CILIUM, cilium.version) if cilium is not None else ()
    # Git often leaves the version open, so only a denied one counts there.
    declared = list_declared_denials(denied, inputs.git.version)
    return [*running, *(Denial(f"in Git, {item.message}", is_certain=True) for item in declared if item.is_certain)]


def _report_denial(denials: Sequence[Denial], status: Status) -> Condition | None:
    """Report a denied version as False, or one that cannot be compared as Unknown."""
    for denial in denials:
        if denial.is_certain == (status == "False"):
            return Condition("Ready", status, VERSION_DENIED, f"{denial.message}; {_DENIAL_REMEDY}")
    return None


def _find_open_work(inputs: ClusterPlanInputs) -> Condition | None:
    """Report an operation that runs or is due, a machine that is prepared for a reboot, or an outdated Helm release."""
    cluster = inputs.cluster
    lock = cluster.record.lock
    for operation in inputs.operations:
        if lock is not None and operation.uid == lock.uid:
            return _build_running_condition(cluster, operation, inputs.git)

    if cluster.prepared:
        status: Status = "False" if any(entry.problem for entry in cluster.prepared) else "Unknown"
        return Condition("Ready", status, CLEANUP_PENDING, describe_prepared(cluster.prepared))
    if open_request := check_completed(cluster, inputs.authorization) or check_restored(cluster, inputs.machines):
        return Condition("Ready", "False", open_request.reason, open_request.message)
    if is_pending(cluster) or list_open_migrations(inputs.operations):
        return Condition("Ready", "Unknown", "Pending", f"the migration to {cluster.mode} has not begun")
    if other_release := describe_withheld_helm(inputs):
        return Condition("Ready", "False", WORKER_RELEASE_DIFFERS, f"spec.cni.helm is not deployed: {other_release}")
    return _build_helm_condition(cluster, inputs.authorization)


def _find_unread(inputs: ClusterPlanInputs, in_git: ClusterProblem | None) -> Condition | None:
    """Report that nothing is known of the machines, or of the values on which the cluster relies."""
    if not inputs.machines:
        return Condition("Ready", "Unknown", NO_MACHINE_READ, "no TalosMachine belongs to this cluster")
    if all(machine.pending is None for machine in inputs.machines):
        message = "none of its machines has been read; check the cluster worker, its talosconfig and their addresses"
        return Condition("Ready", "Unknown", NO_MACHINE_READ, message)
    if in_git is not None:
        return Condition("Ready", "Unknown", in_git.reason, in_git.message)
    return None


def _build_running_condition(cluster: Cluster, running: ClusterOperation, git: GitMode) -> Condition:
    request = running.maintenance
    is_paused = running.state.phase is Phase.PAUSED
    activity = f"migrating to {running.target}" if request is None else f"applying spec.{request.field}"
    message = f"TalosOperation {running.key.name} is {activity}"
    if is_paused:
        message += f"; it is paused ({running.state.status.reason}) and holds the lock until resume or breakLock"
    if stuck := [entry for entry in cluster.prepared if entry.problem]:
        message += f"; {describe_prepared(stuck)}"

    if request is not None:
        return Condition("Ready", "False" if is_paused else "Unknown", "MaintenanceRunning", message)
    return Condition("Ready", "True", "SwitchRunning", _join(message, git.note))


def _build_helm_condition(cluster: Cluster, authorization: ClusterAuthorization) -> Condition | None:
    """Return the Ready condition of a cluster whose Helm release is not up to date, or None."""
    if (unauthorized := check_helm_authorized(cluster, authorization)) is not None:
        return Condition("Ready", "False", unauthorized.reason, unauthorized.message)
    report = cluster.helm_report
    if cluster.helm is not None and report is None:
        return Condition("Ready", "Unknown", "HelmJobPending", "waiting for the cluster worker to deploy spec.cni.helm")
    if report is not None and report.reason != APPLIED:
        return Condition("Ready", "True" if report.reason in IN_PROGRESS else "False", report.reason, report.message)
    return None


def _join(*parts: str) -> str:
    return "; ".join(filter(None, parts))
