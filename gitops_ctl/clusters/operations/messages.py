"""Status messages of a TalosOperation.

Messages of a running operation contain no counters; progress is in `status.observed`.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.conflicts import FoundConflict, format_value
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import (
    ReplacementValue,
    format_live_value,
    is_configured_for,
    parse_replacement,
)
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout
from gitops_ctl.clusters.operations.model import (
    Cluster,
    ClusterLock,
    ClusterOperation,
    MachineProgress,
    Mode,
    PendingCleanup,
    StatusMessage,
    Timer,
)
from gitops_ctl.clusters.operations.observed import (
    ClusterObservation,
    ClusterProblem,
    ObservedCilium,
    ObservedSurvey,
    RollOutCounts,
)
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.timestamps import to_rfc3339

DEFAULT_PORT: Final = 7445
"""The KubePrism port if no machine reports another."""

RULES_REMAIN: Final = "the old kube-proxy rules stay on each node until it reboots"
CLEANUP_PENDING: Final = "CleanupPending"
NO_MACHINE_READ: Final = "NoMachineRead"
NOT_VERIFIED: Final = "ProbeNotPossible"
NOT_REACHABLE: Final = "ServiceNotReachable"
NOT_READY: Final = "NewSideNotReady"
NOTHING_TO_DO: Final = "nothing to do: the cluster already runs in this mode"


@dataclass(frozen=True, slots=True)
class ValuesStatus:
    """Where the Cilium values must be changed, and the state of the proposal to change them.

    Attributes:
        location: repository, file and path, or a general description if the values were not found.
        problem: why they were not found or cannot be changed; empty otherwise.
        url, proposal_phase: the URL of the pull request, and the phase of its Proposal.
        rejection: why the trust policy would reject its merge.
    """

    location: str
    problem: str = ""
    url: str = ""
    proposal_phase: str = ""
    rejection: str = ""


def describe_awaiting(
    observed: ClusterObservation, *, target: Mode, location: ValuesStatus, precautions: Iterable[FoundConflict] = ()
) -> str:
    """Return the message of a migration that waits for Cilium's Helm values: the live value, what to set, and where."""
    parts = [
        f"live kube-proxy-replacement is {format_live_value(observed.cilium)}",
        f"set {describe_values(observed, target=target)}",
    ]
    if kept := [format_value(*found.conflict.fix) for found in precautions if found.conflict.fix]:
        parts.append(f"to keep today's behavior, also set {' and '.join(kept)}")
    if observed.cilium is not None and parse_replacement(observed.cilium.value) is ReplacementValue.MIXED:
        parts.append("the live value is neither mode")
    parts.append(f"in {location.location}")
    if location.problem:
        parts.append(location.problem)
    if location.rejection:
        parts.append(location.rejection)
    elif location.url:
        parts.append(_describe_pull_request(location))
    return "; ".join(parts)


def _describe_pull_request(location: ValuesStatus) -> str:
    if location.proposal_phase in ("", "Pending", "Open"):
        return f"proposed by {location.url}"
    if location.proposal_phase == "Merged":
        return f"{location.url} is merged"
    return f"{location.url} is no longer open, and was not merged ({location.proposal_phase})"


def describe_host_ports(observed: ClusterObservation | None) -> str:
    """Name the Pods whose hostPorts close when Cilium's replacement is turned off; empty if there is none."""
    found = observed.host_ports if observed is not None else None
    if found is None or not (found.pods or found.problem):
        return ""
    cause = "without the replacement, nothing serves a hostPort unless Cilium has cni.chainingMode: portmap"
    if found.problem:
        return f"{cause}, and the Pods that have one are unknown: {found.problem}"
    return f"{cause}, and these Pods have one: {_list_first(found.pods, found.count)}"


def describe_left_out(held: Sequence[str], survey: ObservedSurvey | None) -> str:
    """Return the end of a result, which names the machines on hold and the Talos Nodes that have no TalosMachine."""
    text = f"; left out because they are on hold: {format_list(held)}" if held else ""
    if survey is not None and survey.undeclared_nodes:
        nodes = _list_first(survey.undeclared_nodes, survey.undeclared_count)
        text += (
            f"; left out because they have no TalosMachine: {nodes}; run your `gitops-ctl cni import` again to add them"
        )
    return text


def describe_duplicate_files(observed: ClusterObservation) -> str:
    """Return the end of a result, which names each file that a machine's configuration creates more than once."""
    machines: dict[str, list[str]] = {}
    for actual in observed.machines.values():
        for path in actual.duplicate_files:
            machines.setdefault(path, []).append(actual.name)
    if not machines:
        return ""
    files = format_list([f"{path} on {format_list(names)}" for path, names in machines.items()])
    return (
        f"; machine.files creates a file twice, which can stop the next boot: {files}; "
        "delete both in a patch with `$patch: delete` and add the file again"
    )


def _list_first(names: Sequence[str], count: int) -> str:
    more = f" and {count - len(names)} more" if count > len(names) else ""
    return f"{', '.join(names)}{more}"


def describe_way_back(way_back: ClusterOperation) -> StatusMessage:
    """Return the result of a migration that has ended for the migration `way_back`."""
    message = f"spec.cni.kubeProxy is now {way_back.target}, with a consent; {way_back.key.name} takes this one back"
    return StatusMessage("TargetChanged", message)


def describe_values(observed: ClusterObservation, *, target: Mode) -> str:
    """Return a phrase with the Cilium Helm values that must be set for the `target` mode.

    It asks for the API server's host and port only when Cilium is to replace kube-proxy and has no host yet. It asks
    for `rollOutCiliumPods` if the agents would not restart otherwise.
    """
    cilium = observed.cilium
    if target is Mode.ENABLED:
        text = "kubeProxyReplacement: false"
    elif cilium is not None and cilium.api_host:
        text = "kubeProxyReplacement: true"
    else:
        text = f"kubeProxyReplacement: true, with k8sServiceHost: localhost and k8sServicePort: {prism_port(observed)}"
    if needs_roll_out(cilium):
        text += ", and rollOutCiliumPods: true so that the agents restart"
    return text


def needs_roll_out(cilium: ObservedCilium | None) -> bool:
    """Return True if Cilium's Helm values must set `rollOutCiliumPods` for the agents to restart.

    That is so if Cilium was not observed, or its agents' pod template has no configuration checksum.
    """
    return cilium is None or not cilium.checksum


def prism_port(observed: ClusterObservation) -> int:
    """Return the first KubePrism port that a machine reports, or the default port if none reports one."""
    return next((machine.prism_port for machine in observed.machines.values() if machine.prism_port), DEFAULT_PORT)


def describe_roll_out(name: str, roll_out: RollOutCounts | None, lagging: Iterable[str] = ()) -> str:
    """Describe how many Pods of the workload `name` are updated and ready, and name the `lagging` ones.

    A `roll_out` of None means that it was not found. The counts change often, so use this only for a paused operation.
    """
    if roll_out is None:
        return f"{name}: not found"
    pods = format_list(tuple(lagging))
    suffix = f", lagging: {pods}" if pods else ""
    return f"{name}: {roll_out.updated} of {roll_out.desired} updated, {roll_out.ready} of {roll_out.desired} ready{suffix}"


def describe_not_ready(observed: ClusterObservation, missing: Iterable[str]) -> str:
    """Describe why Cilium is not ready: the unmet requirements in `missing`, and the rollout of its agents."""
    parts = list(missing)
    if observed.cilium is not None:
        parts.append(describe_roll_out("Cilium agents", observed.cilium.agents, observed.cilium.lagging))
    return "; ".join(parts)


def describe_both_dataplanes(observed: ClusterObservation, missing: Iterable[str]) -> str:
    """Describe the unmet requirements in `missing`, and the rollout of both kube-proxy and the Cilium agents.

    It adds that Cilium still serves Services if Cilium is configured to replace kube-proxy.
    """
    proxy = observed.proxy
    cilium = observed.cilium
    parts = list(missing)
    if proxy is not None:
        parts.append(describe_roll_out("kube-proxy", proxy.roll_out, proxy.lagging))
    if cilium is not None:
        parts.append(describe_roll_out("Cilium agents", cilium.agents, cilium.lagging))
        if is_configured_for(cilium, Mode.REPLACED):
            parts.append("Cilium still serves Services")
    return "; ".join(parts)


def describe_problems(problems: Iterable[ClusterProblem]) -> str:
    """Join problems into one message, each with its reason."""
    return "; ".join(f"{problem.reason}: {problem.message}" for problem in problems)


def describe_lock_wait(lock: ClusterLock) -> str:
    """Return the message of an operation that waits for the cluster lock: who holds it, and since when."""
    return f"waiting for the cluster lock, held by {lock.kind} {lock.holder} since {lock.since}"


def describe_prepared(machines: Iterable[PendingCleanup]) -> str:
    """Name the machines that may still have a staged change or a cordon, and why."""
    parts = [f"{item.name}: {item.problem or 'waiting for the cluster worker'}" for item in machines]
    return f"a staged change or a cordon is still to be taken back, on {format_list(parts)}"


def describe_orphan(lock: ClusterLock) -> str:
    """Describe a lock whose operation was deleted, and how to release it."""
    return (
        f"TalosOperation {lock.holder} was deleted and has held the lock since {lock.since}, so no operation can "
        "start; check the machines, then set spec.cni.operation.breakLock: true in Git"
    )


def describe_timeout(clock: Timer, last: StatusMessage) -> str:
    """Describe an operation that exceeded its overall deadline although no single wait timed out."""
    return f"the operation has run since {to_rfc3339(clock.started)} without finishing; last state: {last.message}"


def describe_leftover_control(name: str) -> str:
    """Ask the user to reset the field `name` of `spec.cni.operation`, which blocks a new operation while it is true."""
    return f"spec.cni.operation.{name} is still true; remove it from the TalosCluster in Git, or set it to false"


def resume_hint(cluster: Cluster, handled: int) -> str:
    """Tell the user which value of `spec.cni.operation.resume` retries a paused step.

    It is one more than the cluster's value or `handled`, the last value that was acted on, whichever is larger.
    """
    value = max(cluster.controls.resume, handled) + 1
    return f"to retry this step, set spec.cni.operation.resume: {value} in Git"


def describe_changes(operation: ClusterOperation) -> str:
    """Describe what a cancelled operation may already have changed.

    For a migration, it assumes that no machine was switched yet.
    """
    if operation.maintenance is not None and operation.claims:
        claimed = {claim.rpartition("/")[2].partition("#")[0] for claim in operation.claims}
        machines = sorted(claimed | {row.name for row in operation.state.progress if row.applied_at})
        return f"nothing is undone, and these may have the change: {format_list(machines)}"
    if not operation.helm_claims:
        return "nothing was changed"
    return (
        f"no machine was changed, but the Helm Job for Cilium is not undone; migrate to {operation.target.other} to "
        "change Cilium back"
    )


def describe_cancel_ignored(target: Mode) -> str:
    """Describe why `cancel` is ignored, and how to go back."""
    return (
        "spec.cni.operation.cancel is ignored because machines have already been migrated; migrate back to "
        f"{target.other} instead"
    )


def describe_break_ignored() -> str:
    """Describe why `breakLock` is ignored."""
    return "spec.cni.operation.breakLock is ignored unless the operation is Paused"


def describe_lock_broken(
    operation: ClusterOperation, progress: Iterable[MachineProgress], open_claims: Iterable[str]
) -> str:
    """Describe what remains after a user breaks the cluster lock: the changed machines, and that nothing was undone.

    `open_claims` are the IDs of the requests that the worker started and has reported no result for.
    """
    verb = "migrated" if operation.maintenance is None else "changed"
    migrated = [row.name for row in progress if row.hash_applied or row.applied_at]
    text = (
        f"the lock was broken by a signed commit; nothing was undone; {verb}: {format_list(migrated) or 'no machine'}"
    )
    if operation.kind == ConfigRollout.kind:
        text += "; the cluster worker takes back a staged change and a cordon"
    unsettled = list(open_claims)
    return f"{text}; claimed without a receipt: {format_list(unsettled)}" if unsettled else text


def describe_service_failure(operation: ClusterOperation, message: str) -> str:
    """Say that the Service `kubernetes` is unreachable after kube-proxy was removed, and how to go back."""
    return f"the probe of Services fails: {message or 'no result'}; {_describe_rollback(operation)}"


def describe_no_dataplane(operation: ClusterOperation, observed: ClusterObservation, missing: Iterable[str]) -> str:
    """Say why Cilium is not ready after kube-proxy was removed, and how to go back."""
    return f"{describe_not_ready(observed, missing)}; {_describe_rollback(operation)}"


def _describe_rollback(operation: ClusterOperation) -> str:
    return (
        f"the kube-proxy objects were deleted; {RULES_REMAIN}; to go back at once, run "
        f"`gitops-ctl cni kube-proxy {operation.target.other}` and `gitops-ctl commit --push`"
    )


def describe_success(target: Mode, *, note: str = "", is_verified: bool = True) -> str:
    """Say which component serves Services after a finished migration. `note` is the result of the probe.

    After a migration to Cilium, it warns that old kube-proxy rules remain and that UDP clients may need a restart.
    """
    generator = "give a tool that generates the machine configuration the same kube-proxy setting"
    if target is Mode.ENABLED:
        return "; ".join(filter(None, ("kube-proxy serves Services", note, generator)))

    result = "Cilium serves Services and kube-proxy is removed"
    if not is_verified:
        result = "kube-proxy is removed, but Services are not verified, so try one yourself"
    parts = (
        result,
        note,
        RULES_REMAIN,
        "UDP clients that were connected may have to be restarted",
        "if anything checks port 10256, set or restore kubeProxyReplacementHealthzBindAddr now",
        generator,
    )
    return "; ".join(filter(None, parts))
