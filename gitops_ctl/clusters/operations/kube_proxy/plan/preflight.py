"""Preflight checks of a kube-proxy migration. All failures are collected and reported together.

A check that cannot be made counts as failed.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.api_address import is_loopback
from gitops_ctl.clusters.operations.kube_proxy.cilium_features import describe_blocking
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import (
    ReplacementValue,
    check_cilium,
    current_mode,
    is_configured_for,
    is_proxy_gone,
    parse_replacement,
)
from gitops_ctl.clusters.operations.kube_proxy.plan.preconditions import (
    check_before_change,
    check_kube_prism,
    check_survey,
)
from gitops_ctl.clusters.operations.messages import describe_host_ports, prism_port
from gitops_ctl.clusters.operations.model import Cluster, Machine, Mode
from gitops_ctl.clusters.operations.observed import (
    DEFAULT_NAMESPACE,
    ClusterObservation,
    ClusterProblem,
    ObservedCilium,
    ObservedMachine,
)
from gitops_ctl.clusters.operations.plan.checks import (
    build_unobserved_problem,
    check_kube_proxy,
    check_machine,
)
from gitops_ctl.clusters.operations.plan.versions import parse_version
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import get_str

FEATURE_NEEDS_REPLACEMENT: Final = "FeatureNeedsReplacement"
_DOCUMENTS_SINCE: Final = (1, 14, 0)


def run_preflight_checks(
    cluster: Cluster, machines: Sequence[Machine], observed: ClusterObservation, *, target: Mode
) -> list[ClusterProblem]:
    """Return every problem that prevents the migration from starting."""
    problems = [*observed.problems]
    if cluster.preset != "cilium":
        problems.append(
            ClusterProblem(
                "PresetNotReadable",
                f"the CNI preset {cluster.preset} cannot be read, so its mode cannot be verified; install Cilium beside "
                "kube-proxy, and copy spec.cni from `gitops-ctl cni import --print`",
            )
        )
    # kube-proxy returns before the workers change. Each of them is checked at its turn, and must not delay that.
    is_restoring = target is Mode.ENABLED and observed.proxy is not None and not observed.proxy.present
    checked = [machine for machine in machines if machine.is_control_plane or not is_restoring]
    problems += _check_machines(checked, observed, target=target)
    problems += _check_cilium(cluster, observed)
    if target is Mode.REPLACED:
        problems += _check_kube_prism([item for item in machines if not item.is_held_worker], observed)
        problems += check_before_change(cluster, observed)
    else:
        problems += _check_way_back(cluster, observed)
    problems += _check_contract(cluster, machines, observed)
    return list(dict.fromkeys(problems))


def _check_way_back(cluster: Cluster, observed: ClusterObservation) -> Iterator[ClusterProblem]:
    if (blocked := check_features(cluster, observed)) is not None:
        yield blocked
    # kube-proxy may be urgently needed, so a missing permission does not block.
    if observed.survey is not None and observed.survey.control_planes_known:
        yield from check_survey(observed)


def check_features(cluster: Cluster, observed: ClusterObservation) -> ClusterProblem | None:
    """Return a problem if enabled Cilium features need the kube-proxy replacement to stay on; otherwise None.

    Features in `ignoredFeatures` do not count. Once the replacement is off, kube-proxy is urgently needed, so nothing
    blocks any more.
    """
    cilium = observed.cilium
    if cilium is None or not is_configured_for(cilium, Mode.REPLACED):
        return None
    # A Helm Job replaces all values together with the mode, so the live ones do not matter.
    features = cluster.helm.dependent_features if cluster.helm is not None else cilium.dependent_features
    blocking = describe_blocking(features, ignored=cluster.ignored_features)
    remedy = "turn them off before kubeProxyReplacement is changed, or list them in spec.cni.ignoredFeatures"
    return ClusterProblem(FEATURE_NEEDS_REPLACEMENT, f"{blocking}; {remedy}") if blocking else None


def check_host_ports(cluster: Cluster, observed: ClusterObservation) -> ClusterProblem | None:
    """Return a problem if turning the replacement off would close hostPorts, and the user has not accepted that."""
    is_chained = cluster.helm is not None and get_str(cluster.helm.values, "cni", "chainingMode") == "portmap"
    effect = describe_host_ports(observed)  # also if the Pods could not be listed
    if is_chained or not effect or "hostPort" in cluster.ignored_features:
        return None
    accept = "to accept this, add hostPort to spec.cni.ignoredFeatures"
    return ClusterProblem(FEATURE_NEEDS_REPLACEMENT, f"{effect}; {accept}")


def is_done_already(
    cluster: Cluster, machines: Sequence[Machine], observed: ClusterObservation, *, target: Mode
) -> bool:
    """Return True if the live mode, the machines and the kube-proxy objects all match the target."""
    actual = [observed.machines.get(machine.name) for machine in machines]
    return (
        current_mode(cluster, observed) is target
        and _is_target_serving(observed, target)
        and all(item is not None and is_machine_current(item, target) for item in actual)
    )


def is_machine_current(actual: ObservedMachine, target: Mode) -> bool:
    """Return True if a machine has the target's kube-proxy setting, or if its configuration needs no change.

    Returns False if it could not be fully observed.
    """
    if not actual.reachable or actual.problem is not None or not actual.hash_active:
        return False
    return actual.hash_desired == actual.hash_active or actual.proxy == target.proxy_state


def check_holds(machines: Sequence[Machine]) -> ClusterProblem | None:
    """Return a problem if a control plane is on hold: it still renders kube-proxy and would recreate it."""
    held = [machine.name for machine in machines if machine.held and machine.is_control_plane]
    if not held:
        return None
    return ClusterProblem(
        "ControlPlaneOnHold",
        f"on hold and still rendering kube-proxy: {format_list(held)}; remove the hold annotation first",
    )


def _check_machines(
    machines: Sequence[Machine], observed: ClusterObservation, *, target: Mode
) -> Iterator[ClusterProblem]:
    if not any(machine.is_control_plane for machine in machines):
        yield ClusterProblem("NoControlPlane", "no TalosMachine of this cluster is a control plane")
    held = check_holds(machines) if target is Mode.REPLACED else None
    if held is not None:
        yield held
    for machine in machines:
        actual = observed.machines.get(machine.name)
        if machine.is_held_worker:
            continue
        if actual is None or not actual.reachable:
            problem = build_unobserved_problem(machine, actual)
            if machine.is_control_plane or problem.reason != ErrorCode.MACHINE_UNREACHABLE.reason:
                yield problem  # a worker may be unreachable, but errors that waiting does not fix are reported
        elif failure := check_machine(machine, actual):
            yield failure


def check_installation(cluster: Cluster, cilium: ObservedCilium) -> Iterator[ClusterProblem]:
    """Yield a problem if a migration could never see Cilium change, because its objects were not found."""
    if cluster.helm is not None:  # the Job creates what is missing
        if cilium.namespace != DEFAULT_NAMESPACE:
            yield ClusterProblem("CiliumInOtherNamespace", describe_foreign_namespace(cilium.namespace))
        return

    found = {
        "ConfigMap cilium-config": cilium.present,
        "DaemonSet cilium": cilium.agents is not None,
        "Deployment cilium-operator": cilium.operator is not None,
    }
    if missing := [name for name, exists in found.items() if not exists]:
        remedy = cilium.search_problem or "install Cilium as the cluster's CNI first"
        yield ClusterProblem("CiliumNotFound", f"not found in {cilium.namespace}: {', '.join(missing)}; {remedy}")


def describe_foreign_namespace(namespace: str) -> str:
    """Say why a Helm Job cannot manage a Cilium outside kube-system."""
    return f"Cilium runs in {namespace}, and a Helm Job would install another in {DEFAULT_NAMESPACE}; use handover: git"


def _check_cilium(cluster: Cluster, observed: ClusterObservation) -> Iterator[ClusterProblem]:
    cilium = observed.cilium
    if cilium is None or observed.proxy is None:
        if not observed.problems:
            yield ClusterProblem("ClusterNotReadable", "the CNI and the kube-proxy objects were not read")
        return
    yield from check_installation(cluster, cilium)
    if cilium.present and parse_replacement(cilium.value) is ReplacementValue.MIXED:
        yield ClusterProblem(
            "CiliumModeMixed",
            f"kube-proxy-replacement is {cilium.value}, which is neither mode; set true or false first",
        )
    for override in cilium.overrides:
        nodes = format_list(override.nodes) or "some nodes"
        yield ClusterProblem(
            "NodeOverridePresent",
            f"CiliumNodeConfig {override.object} sets kube-proxy-replacement: {override.value} for {nodes}; remove it first",
        )


def _is_target_serving(observed: ClusterObservation, target: Mode) -> bool:
    """Return True if kube-proxy is ready (target `enabled`), or is gone while Cilium is ready (target `replaced`)."""
    if target is Mode.REPLACED:
        return is_proxy_gone(observed.proxy) and not check_cilium(observed, target, None)
    return not check_kube_proxy(observed.proxy)


def _check_kube_prism(machines: Sequence[Machine], observed: ClusterObservation) -> Iterator[ClusterProblem]:
    """Yield a problem for each machine whose KubePrism is unobserved, unhealthy or not on the port that Cilium uses.

    Nothing is checked if Cilium reaches the API server through a host other than the loopback address.
    """
    host = observed.cilium.api_host if observed.cilium is not None else ""
    if host and not is_loopback(host):
        return  # a working address is kept, so KubePrism does not matter
    port = _desired_port(observed)
    for machine in machines:
        actual = observed.machines.get(machine.name)
        if actual is None or not actual.reachable or actual.problem is not None:
            yield build_unobserved_problem(machine, actual)
        else:
            yield from check_kube_prism(actual, port=port)


def _desired_port(observed: ClusterObservation) -> int:
    """Return the port on which Cilium will reach the API server: its current one if it has a host, else KubePrism's."""
    cilium = observed.cilium
    kept = cilium.service_port if cilium is not None and cilium.service_host else ""
    return int(kept) if kept.isdecimal() else prism_port(observed)


def _check_contract(
    cluster: Cluster, machines: Sequence[Machine], observed: ClusterObservation
) -> Iterator[ClusterProblem]:
    """Yield a problem for each reachable machine whose Talos is too old for the configuration format to be written.

    `spec.contract` selects the format. Without it, machines that use different formats are a problem too.
    """
    known = [
        actual
        for machine in machines
        if (actual := observed.machines.get(machine.name)) is not None and actual.reachable
    ]
    forms = sorted({actual.contract for actual in known if actual.contract})
    # If one machine has a KubeProxyConfig document, all get that form, including those with no settings yet.
    written = cluster.contract or max(forms, default="")
    for actual in known:
        version = parse_version(actual.version)
        if written == "v1.14" and (version is None or version < _DOCUMENTS_SINCE):
            yield ClusterProblem(
                "ContractMismatch",
                f"{actual.name} runs Talos {actual.version or 'unknown'}, which does not support KubeProxyConfig "
                "documents",
            )
    if len(forms) > 1 and not cluster.contract:
        yield ClusterProblem(
            "ContractMismatch", f"the machines use different forms of configuration: {', '.join(forms)}"
        )
