"""What must hold in the live cluster for it to run, and to start again, without kube-proxy.

Ready agents do not prove that: they can still use the rules of kube-proxy, which stay until a node reboots. The
reconciler calls `check_preconditions` before each machine and before the removal. The worker calls it once more before
it deletes anything.
"""

from collections.abc import Collection, Iterator
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.conflicts import FoundConflict, find_conflicts, find_precautions
from gitops_ctl.clusters.operations.kube_proxy.denied_versions import CILIUM, VERSION_DENIED, list_denials
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import is_configured_for, is_proxy_gone
from gitops_ctl.clusters.operations.model import Cluster, Mode
from gitops_ctl.clusters.operations.observed import ClusterObservation, ClusterProblem, ObservedCilium, ObservedMachine
from gitops_ctl.core.conditions import format_list

UNKNOWN: Final = "PreconditionsUnknown"
PRISM_NOT_HEALTHY: Final = "KubePrismNotHealthy"

_HOST: Final = "k8sServiceHost"
_SET_ADDRESS: Final = "set k8sServiceHost: localhost, and k8sServicePort to the port of KubePrism"
_ROUTE_PROBLEMS: Final = {
    "Unset": f"no address of the API server is set, so Cilium cannot start without kube-proxy; {_SET_ADDRESS}",
    "Invalid": f"{{address}} is not a host with a port; {_SET_ADDRESS}",
    "Service": f"{{address}} is a Service, which nothing serves before Cilium has started; {_SET_ADDRESS}",
    "ClusterDNS": f"{{address}} needs the cluster's DNS, which nothing serves before Cilium has started; {_SET_ADDRESS}",
    "PodLoopback": "{address} is the Pod itself; set operator.hostNetwork: true, or another k8sServiceHost",
    "Unknown": (
        "the address of the API server may be a Service: it cannot be read, the worker may not list Services, or a "
        "LoadBalancer Service serves the API on that port; "
        f"{_SET_ADDRESS}, or verify it yourself and add {_HOST} to spec.cni.ignoredFeatures"
    ),
}


def check_preconditions(
    cluster: Cluster, observed: ClusterObservation, *, held: Collection[str] = ()
) -> list[ClusterProblem]:
    """Return every reason why kube-proxy must stay although Cilium is configured to replace it.

    `held` are the worker machines on hold, which are not checked.
    """
    cilium = observed.cilium
    if cilium is None:
        return []  # `check_cilium` reports it

    problems = [*check_survey(observed), *_check_containers(cilium)]
    problems += check_api_address(cilium, tolerated=_list_accepted_routes(cluster))
    ports = {client.port for client in cilium.api_clients if client.route == "Loopback"}
    for machine in observed.machines.values():
        if machine.reachable and machine.problem is None and machine.name not in held:
            problems += [problem for port in sorted(ports) for problem in check_kube_prism(machine, port=int(port))]
    problems += map(_to_problem, find_live_conflicts(cluster, observed))
    version = cilium.version or (cluster.helm.agent_version if cluster.helm is not None else "")
    problems += _check_denied_versions(cluster, observed, cilium=version)
    return problems


def check_before_change(cluster: Cluster, observed: ClusterObservation) -> Iterator[ClusterProblem]:
    """Yield the unmet preconditions that the coming change of Cilium's values will not meet either."""
    cilium = observed.cilium
    if cilium is None:
        return
    yield from check_survey(observed)
    yield from _check_containers(cilium)

    helm = cluster.helm
    yield from _check_denied_versions(
        cluster, observed, cilium=helm.agent_version if helm is not None else cilium.version
    )

    is_change_due = not is_configured_for(cilium, Mode.REPLACED)
    tolerated = _list_accepted_routes(cluster)
    if helm is not None or (is_change_due and not cilium.service_host):
        tolerated.append("Unset")
    if helm is None or helm.values.get(_HOST) in (None, "", cilium.service_host):
        yield from check_api_address(cilium, tolerated=tolerated)

    # A Helm Job replaces all values together with the mode, so the live ones do not matter.
    possible = helm.possible_conflicts if helm is not None else cilium.possible_conflicts
    is_proposed = is_change_due and cluster.handover == "git" and cluster.locator is not None
    conflicts = _find_conflicts(cluster, observed, possible)
    for found in conflicts:
        if not (is_proposed and found.conflict.fix):
            yield _to_problem(found)

    # Nobody reviews the change that a Helm Job makes, so its values must have the user's choice.
    if helm is not None and is_change_due:
        yield from map(_to_problem, find_precautions(possible, ignored=cluster.ignored_features, found=conflicts))


def _check_denied_versions(cluster: Cluster, observed: ClusterObservation, *, cilium: str) -> Iterator[ClusterProblem]:
    """Yield a problem for each Cilium, Kubernetes or Talos version that is in a range of `deniedVersions`.

    A version that cannot be compared with the range is a problem too. `cilium` is the version of Cilium that counts.
    """
    talos = [(actual.version, name) for name, actual in sorted(observed.machines.items()) if actual.reachable]
    versions = {CILIUM: [(cilium, "")], "kubernetes": [(observed.kubernetes_version, "")], "talos": talos}
    for component, found in versions.items():
        for text, machine in found:
            denials = list_denials(cluster.denied, component, text, place=f" on {machine}" if machine else "")
            yield from (ClusterProblem(VERSION_DENIED, denial.message) for denial in denials)


def check_survey(observed: ClusterObservation) -> Iterator[ClusterProblem]:
    """Yield a problem unless each control plane of the cluster is known to have a TalosMachine."""
    survey = observed.survey
    if survey is None or not survey.control_planes_known:
        yield ClusterProblem(UNKNOWN, "the control planes are unknown; allow the cluster worker to list Nodes")
    elif survey.undeclared_control_planes:
        yield ClusterProblem(
            "ControlPlaneNotDeclared",
            f"these control plane Nodes have no TalosMachine, and would keep their kube-proxy setting: "
            f"{format_list(survey.undeclared_control_planes)}; declare them, or delete a Node whose machine is gone",
        )


def _check_containers(cilium: ObservedCilium) -> Iterator[ClusterProblem]:
    """Yield a problem for each workload whose container was not found, and therefore not checked."""
    found = {client.container for client in cilium.api_clients}
    for name, workload in (("cilium-agent", cilium.agents), ("cilium-operator", cilium.operator)):
        if workload is not None and name not in found:
            yield ClusterProblem(UNKNOWN, f"Cilium has no container {name} to check; keep the names of its chart")


def check_api_address(cilium: ObservedCilium, *, tolerated: Collection[str]) -> Iterator[ClusterProblem]:
    """Yield a problem for each way to the API server that fails without kube-proxy, except the `tolerated` routes."""
    is_operator_ready = cilium.operator is not None and cilium.operator.is_complete
    for route, text in _ROUTE_PROBLEMS.items():
        clients = [client for client in cilium.api_clients if client.route == route]
        # kube-proxy has no part in a loopback address, so there a ready operator is proof enough.
        if not clients or route in tolerated or (route == "PodLoopback" and is_operator_ready):
            continue
        containers = ", ".join(sorted({client.container for client in clients}))
        cause = text.format(address=f"{clients[0].host}:{clients[0].port}")
        reason = UNKNOWN if route == "Unknown" else "APIAddressNotUsable"
        yield ClusterProblem(reason, f"in Cilium's containers ({containers}), {cause}")


def check_kube_prism(machine: ObservedMachine, *, port: int) -> Iterator[ClusterProblem]:
    """Yield a problem unless the KubePrism of an observed machine is healthy on `port`."""
    if not machine.prism_healthy:
        state = "does not respond"
    elif machine.prism_port != port:
        state = f"listens on port {machine.prism_port or 'unknown'}, not on {port}"
    else:
        return
    yield ClusterProblem(PRISM_NOT_HEALTHY, f"{machine.name}: KubePrism {state}, and Cilium would depend on it")


def find_live_conflicts(cluster: Cluster, observed: ClusterObservation) -> tuple[FoundConflict, ...]:
    """Return what the replacement breaks with Cilium's live settings."""
    return _find_conflicts(cluster, observed, observed.cilium.possible_conflicts if observed.cilium else ())


def find_live_precautions(cluster: Cluster, observed: ClusterObservation) -> tuple[FoundConflict, ...]:
    """Return the precautions on which Cilium's live settings leave the choice to the replacement."""
    possible = observed.cilium.possible_conflicts if observed.cilium else ()
    return find_precautions(possible, ignored=cluster.ignored_features, found=find_live_conflicts(cluster, observed))


def _find_conflicts(
    cluster: Cluster, observed: ClusterObservation, possible: Collection[str]
) -> tuple[FoundConflict, ...]:
    if is_proxy_gone(observed.proxy):
        return ()  # only the replacement can serve Services now
    evidence = observed.survey.evidence if observed.survey is not None else {}
    return find_conflicts(possible, evidence, ignored=cluster.ignored_features)


def _list_accepted_routes(cluster: Cluster) -> list[str]:
    return ["Unknown"] if _HOST in cluster.ignored_features else []


def _to_problem(found: FoundConflict) -> ClusterProblem:
    accept = f"to accept this, add {found.conflict.name} to spec.cni.ignoredFeatures"
    return ClusterProblem("ReplacementBreaksFeature", f"{found.describe()}; {accept}")
