"""Decide which run of Cilium's Helm Job the target cluster needs, from one observation of it.

A run keeps the live kube-proxy mode, unless a migration requests another.
"""

from collections.abc import Sequence

from gitops_ctl.api.talos.helm import HelmJobObservation
from gitops_ctl.clusters.operations.decode import parse_cluster
from gitops_ctl.clusters.operations.kube_proxy.helm.job import (
    ANNOTATION_CLUSTER,
    HelmRun,
    observe_jobs,
    with_effective_values,
)
from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import NOT_AUTHORIZED
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import (
    HelmSpec,
    describe_refusal,
    find_refusals,
    parse_helm_spec,
)
from gitops_ctl.clusters.operations.kube_proxy.plan.preflight import describe_foreign_namespace
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.observed import DEFAULT_NAMESPACE
from gitops_ctl.clusters.operations.worker.observe.cilium import (
    KEY,
    CiliumObjects,
    find_host_reference,
    live_mode,
    observe_cilium,
)
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSnapshot
from gitops_ctl.clusters.operations.worker.operation_store import PreconditionFailed
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str


def uses_helm(cluster: JsonObject) -> bool:
    """Return True if a TalosCluster deploys Cilium with a Helm Job, or still has a Helm status from doing so.

    After it opts out, a Job may still be running.
    """
    return parse_helm_spec(cluster) is not None or bool(get_object(cluster, "status", "cni", "helm"))


def require_spec(cluster: JsonObject) -> HelmSpec:
    """Return a TalosCluster's live `spec.cni.helm` if it is the one that the manager found signed in Git.

    Raises:
        PreconditionFailed: it is absent, not authorized, or has a forbidden setting.
    """
    spec = parse_helm_spec(cluster)
    if spec is None or spec.hash != get_str(cluster, "status", "cni", "authorizedHelmHash"):
        raise PreconditionFailed(NOT_AUTHORIZED, "the manager has not authorized the live spec.cni.helm")
    if refusal := next(find_refusals(spec), None):
        location, cause = refusal
        raise PreconditionFailed(ErrorCode.HELM_VALUES_REFUSED.reason, describe_refusal(location, cause))
    return spec


def find_mode_to_keep(cluster: JsonObject, cilium: CiliumObjects, *, has_proxy: bool) -> Mode:
    """Return the mode for a Helm run outside a migration: the live one, else the recorded one, else the spec's.

    Raises:
        PreconditionFailed: the mode is unknown, or nothing would serve Services in it.
    """
    live = live_mode(cilium.config)
    if live == "mixed":
        raise PreconditionFailed("CiliumModeMixed", f"live {KEY} is neither mode; set true or false first")
    if live != "unknown":
        mode = Mode(live)
    else:
        parsed = parse_cluster(cluster)
        if parsed.record.mode is None and cilium.daemonset is not None:
            raise PreconditionFailed("CiliumModeUnknown", "the agents exist, but cilium-config does not; restore it")
        mode = parsed.record.mode or parsed.mode
    if mode is Mode.ENABLED and not has_proxy:
        raise PreconditionFailed(
            "KubeProxyMissing",
            f"{KEY} is off and there is no DaemonSet kube-proxy, so restarted agents would not serve Services",
        )
    return mode


def plan_run(spec: HelmSpec, mode: Mode, *, cilium: CiliumObjects, machines: Sequence[MachineSnapshot]) -> HelmRun:
    """Return the inputs of the Helm Job that deploys Cilium from `spec` in the kube-proxy mode `mode`.

    The live `cilium` objects and the `machines` give the API server's address and the KubePrism port.

    Raises:
        PreconditionFailed: Cilium is in another namespace, or its agents need an address and none is known.
    """
    if cilium.namespace != DEFAULT_NAMESPACE:
        raise PreconditionFailed("CiliumInOtherNamespace", describe_foreign_namespace(cilium.namespace))

    ports = {item.prism.port if item.prism and item.prism.healthy else 0 for item in machines if item.reachable}
    port = ports.pop() if len(ports) == 1 else 0
    effective = with_effective_values(spec, mode, address=_choose_address(spec, mode, cilium=cilium, prism_port=port))
    return HelmRun(effective, mode, get_str(cilium.config or EMPTY, "data", KEY), port)


def _choose_address(spec: HelmSpec, mode: Mode, *, cilium: CiliumObjects, prism_port: int) -> JsonObject:
    """Return the Helm values to add so that Cilium's agents reach the API server: the live address, else KubePrism.

    The result is empty if `spec` sets an address itself, or if there is no live one and kube-proxy runs. Raises
    PreconditionFailed if KubePrism is needed and `prism_port` is 0.
    """
    if spec.values.get("k8sServiceHost") or get_str(spec.values, "k8sServiceHostRef", "name"):
        return EMPTY
    live = observe_cilium(cilium)
    reference = find_host_reference(cilium.daemonset)
    port = live.service_port or ""
    if reference:
        return {
            "k8sServiceHostRef": {name: get_str(reference, name) for name in ("name", "key")},
            "k8sServicePort": port,
        }
    if live.service_host:
        return {"k8sServiceHost": live.service_host, "k8sServicePort": port}
    if mode is Mode.ENABLED:
        return EMPTY
    if not prism_port:
        raise PreconditionFailed(
            "KubePrismNotHealthy",
            "KubePrism does not listen on the same port on every machine; enable it, or set k8sServiceHost and "
            "k8sServicePort in spec.cni.helm.values",
        )
    return {"k8sServiceHost": "localhost", "k8sServicePort": str(prism_port)}


def find_job(run: HelmRun, cilium: CiliumObjects, *, cluster: NamespacedName) -> HelmJobObservation | None:
    """Return the existing Helm Job of `run`, or None if it is missing or other Jobs exist, which may have run later.

    Raises:
        PreconditionFailed: a Helm Job in the target cluster belongs to another TalosCluster than `cluster`.
    """
    for job in cilium.helm_jobs:
        owner = get_str(job, "metadata", "annotations", ANNOTATION_CLUSTER)
        if owner != str(cluster):
            raise PreconditionFailed(
                "HelmJobForeign",
                f"the Job kube-system/{get_str(job, 'metadata', 'name')} belongs to the TalosCluster {owner}; "
                "delete it if that no longer deploys Cilium here",
            )
    jobs = observe_jobs(cilium.helm_jobs)
    return jobs[0] if len(jobs) == 1 and jobs[0].values_hash == run.spec.hash else None
