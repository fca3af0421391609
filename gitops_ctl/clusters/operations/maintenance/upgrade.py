"""The steps of a Kubernetes upgrade, in the order and with the version checks of `talosctl upgrade-k8s`.

Talos ends by applying all of its bootstrap manifests. That could recreate kube-proxy, or put an inline Cilium back into
its old mode, so only a kube-proxy that runs is updated here.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace

from gitops_ctl.clusters.operations.maintenance import steps
from gitops_ctl.clusters.operations.maintenance.checks import describe_health, run_checks
from gitops_ctl.clusters.operations.maintenance.releases import KUBERNETES_BY_TALOS, REMOVED
from gitops_ctl.clusters.operations.maintenance.spec import KubernetesUpgrade
from gitops_ctl.clusters.operations.model import Action, Mode, RequestResult, WorkerRequest
from gitops_ctl.clusters.operations.observed import ClusterObservation, ClusterProblem, ObservedKubeProxy
from gitops_ctl.clusters.operations.plan.checks import check_kube_proxy
from gitops_ctl.clusters.operations.plan.step import (
    VERIFY_S,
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
from gitops_ctl.clusters.operations.plan.versions import parse_minor
from gitops_ctl.core.conditions import format_list

_UNSUPPORTED = "UpgradeNotSupported"


def preflight(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Check that a Kubernetes upgrade may start, and return the step's outcome.

    It runs the checks of every maintenance operation, checks the versions, and requires that no control plane is on
    hold.
    """
    request = inputs.operation.maintenance
    assert isinstance(request, KubernetesUpgrade)
    held = _check_holds(inputs)
    skipped = {machine.name for machine in inputs.machines if machine.held}
    versions = check_versions(request.version, observed, skipped=skipped)
    problems = [*versions, *run_checks(inputs, observed), *([held] if held else [])]
    return steps.conclude_checks(problems)


def check_versions(
    version: str, observed: ClusterObservation, *, skipped: Collection[str] = ()
) -> Iterator[ClusterProblem]:
    """Yield each reason why this cluster, without the `skipped` machines, cannot be upgraded to `version`."""
    target = parse_minor(version)
    lowest = parse_minor(observed.lowest_version)
    if target is None or target not in REMOVED:
        yield ClusterProblem(
            _UNSUPPORTED, f"gitops-ctl knows the upgrades to 1.{min(REMOVED)} through 1.{max(REMOVED)} only"
        )
        return
    if lowest is None and not observed.problems:
        yield ClusterProblem(_UNSUPPORTED, "no Pod of the control plane shows which version runs now")
    elif lowest is not None and target not in (lowest, lowest + 1):
        message = f"the cluster runs {observed.lowest_version}, so spec.kubernetes.version must be in 1.{lowest}"
        yield ClusterProblem(_UNSUPPORTED, f"{message} or 1.{lowest + 1}, not {version}")
    for actual in observed.machines.values():
        if not actual.version or actual.name in skipped:
            continue
        if target not in KUBERNETES_BY_TALOS.get(parse_minor(actual.version) or 0, ()):
            message = f"{actual.name} runs Talos {actual.version}, which is not known to support Kubernetes {version}"
            yield ClusterProblem(_UNSUPPORTED, message)
        if actual.removed_settings:
            names = format_list(actual.removed_settings)
            yield ClusterProblem("SettingRemoved", f"{actual.name}: {version} no longer has {names}; remove that first")


def upgrade_component(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Upgrade the current step's Kubernetes component one machine at a time, and return the step's outcome.

    When the step passes, the progress is cleared, so that the next step starts with all machines pending.
    """
    outcome = upgrade_kubelets(inputs, observed)
    return replace(outcome, progress=()) if outcome.verdict is StepVerdict.PASS else outcome


def upgrade_kubelets(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Change the machines one at a time, or pause if a control plane is on hold and would be left behind."""
    held = _check_holds(inputs)
    return pause_step(held.reason, held.message) if held else steps.change_machines(inputs, observed)


def sync_kube_proxy(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Have the worker update kube-proxy to its new image, once all control planes are healthy.

    Talos renders the new manifest, but never updates the objects. The step passes at once if kube-proxy does not run.
    """
    # Only healthy control planes, seen in a readable cluster, show whether kube-proxy is rendered and runs.
    planes = (machine for machine in inputs.machines if machine.is_control_plane)
    if sick := format_list([text for machine in planes if (text := describe_health(machine, observed))]):
        waiting = wait_step(sick, Timeout("gate/others", steps.HEALTHY_S, "ClusterNotHealthy", sick))
        return replace(waiting, requests=tuple(item for item in inputs.state.requests if item.action is Action.SYNC))
    if not _runs_kube_proxy(inputs, observed):
        return pass_step()
    return steps.request_for_cluster(inputs, Action.SYNC, "the cluster worker is updating kube-proxy")


def verify_upgrade(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Wait until kube-proxy, if it runs, is ready. Then finish once the machines are healthy and upgraded."""
    proxy = observed.proxy
    if proxy is None or not _runs_kube_proxy(inputs, observed) or not check_kube_proxy(proxy):
        return steps.verify_machines(inputs, observed)
    if (waiting := _advance_kube_proxy(inputs, observed, proxy)) is not None:
        return waiting

    outcome = steps.verify_machines(inputs, observed)
    if outcome.verdict is not StepVerdict.FINISH or not proxy.lagging:
        return outcome
    note = f"on Nodes that were left out, these Pods are outdated or not ready: {format_list(proxy.lagging)}"
    return replace(outcome, status=replace(outcome.status, message=f"{outcome.status.message}; {note}"))


def _advance_kube_proxy(
    inputs: StepInputs, observed: ClusterObservation, proxy: ObservedKubeProxy
) -> StepOutcome | None:
    """Return the wait until each machine that is not on hold runs the new kube-proxy; None once all do.

    A DaemonSet replaces no Pod while another is unavailable, so a dead Node would stop it for good. The outdated Pods
    are then evicted one at a time, and the DaemonSet recreates them.
    """
    if (request := inputs.state.request(Action.EVICT_PROXY)) is not None:
        return _await_eviction(inputs, request)
    if proxy.missing:
        return _wait_for_kube_proxy("; ".join(check_kube_proxy(proxy)))

    outdated = {}
    for machine in inputs.machines:
        if machine.held:
            continue
        actual = observed.machines.get(machine.name)
        pod = actual.proxy_pod if actual is not None else None
        if pod is None or not pod.ready:
            name = pod.name if pod is not None else "of kube-proxy"
            return _wait_for_kube_proxy(f"the Pod {name} on {machine.name} is not ready")
        if not pod.updated:
            outdated[machine.name] = pod.name
    if not outdated:
        return None

    name = next(iter(outdated))
    if proxy.unavailable:
        return _await_eviction(inputs, new_request(inputs, Action.EVICT_PROXY, machine=name))
    return _wait_for_kube_proxy(f"the Pod {outdated[name]} on {name} is not updated yet")


def _await_eviction(inputs: StepInputs, request: WorkerRequest) -> StepOutcome:
    receipt = inputs.operation.receipts.get(request.id)
    message = f"the cluster worker is replacing the Pod of kube-proxy on {request.machine}"
    if receipt is None:
        return replace(wait_step(message, worker_timeout(f"{request.id} has no receipt")), requests=(request,))
    if receipt.result is not RequestResult.DONE:
        return pause_step("KubeProxyNotReady", receipt.message)
    return replace(wait_step(message), observe=True)


def _wait_for_kube_proxy(message: str) -> StepOutcome:
    return wait_step(f"waiting: {message}", Timeout("kube-proxy", VERIFY_S, "KubeProxyNotReady", message))


def _runs_kube_proxy(inputs: StepInputs, observed: ClusterObservation) -> bool:
    proxy = observed.proxy
    return inputs.cluster.record.mode is not Mode.REPLACED and proxy is not None and proxy.present and proxy.rendered


def _check_holds(inputs: StepInputs) -> ClusterProblem | None:
    held = [machine.name for machine in inputs.machines if machine.held and machine.is_control_plane]
    message = f"on hold: {format_list(held)}; no component may be newer than an API server, so remove the hold first"
    return ClusterProblem("ControlPlaneOnHold", message) if held else None
