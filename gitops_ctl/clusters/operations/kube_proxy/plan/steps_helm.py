"""The step that changes Cilium's mode with a Helm Job. No other Job gets a mode that differs from the live one."""

from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import FAILED
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import format_live_value, is_configured_for
from gitops_ctl.clusters.operations.kube_proxy.plan.preconditions import check_before_change
from gitops_ctl.clusters.operations.kube_proxy.plan.preflight import (
    check_features,
    check_host_ports,
)
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_cni import await_cni, wait_for_helm, wait_if_unreadable
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_objects import (
    check_receipt,
    get_receipt,
    keep_request,
    request_action,
    wait_for_receipt,
)
from gitops_ctl.clusters.operations.model import Action, Mode, Receipt, RequestResult
from gitops_ctl.clusters.operations.observed import ClusterObservation, ObservedCilium
from gitops_ctl.clusters.operations.plan.checks import check_kube_proxy
from gitops_ctl.clusters.operations.plan.step import StepInputs, StepOutcome, StepVerdict, pass_step, pause_step

_NOT_STARTED: Final = "HelmJobNotStarted"


def change_cni(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:  # noqa: PLR0911  ordered checks
    """Evaluate the step that gives Cilium the target mode.

    With `spec.cni.helm`, it has the worker run the Helm Job and checks the result. Otherwise it waits for someone else
    to change Cilium.
    """
    if inputs.cluster.helm is None:
        return await_cni(inputs, observed)

    # The receipt says only that the Job was started, so wait for the Job too.
    request = inputs.state.request(Action.HELM)
    if waiting := wait_for_receipt(inputs, request):
        return waiting
    if waiting := wait_if_unreadable(observed):
        return keep_request(waiting, request)
    if waiting := wait_for_helm(inputs, observed):
        return keep_request(waiting, request)

    receipt = get_receipt(inputs, request)
    if receipt is not None and receipt.result is RequestResult.DONE:
        return _check_result(inputs, receipt, observed.cilium)
    if stop := check_receipt(inputs, receipt, reason=_NOT_STARTED):
        return stop

    if blocked := _check_start(inputs, observed):
        return blocked
    return request_action(inputs, Action.HELM, "starting the Helm Job for Cilium")


def _check_result(inputs: StepInputs, receipt: Receipt, cilium: ObservedCilium | None) -> StepOutcome:
    """Pass if the Helm Job succeeded and Cilium has the target mode; otherwise pause.

    The mode alone is not enough, because a failed Job may have changed cilium-config and nothing else.
    """
    jobs = cilium.helm_jobs if cilium is not None else ()
    job = next((item for item in jobs if item.values_hash == receipt.hash_applied), None)
    if job is None:
        return pause_step(FAILED, "the Helm Job was deleted before its result was observed")
    if job.state != "Succeeded":
        return pause_step(FAILED, job.message)
    if not is_configured_for(cilium, inputs.target):
        live = format_live_value(cilium)
        return pause_step(FAILED, f"the Job {job.name} succeeded, but live kube-proxy-replacement is {live}")
    return pass_step()


def _check_start(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome | None:
    """Repeat the checks that may have changed since the preflight. Return None if the Helm Job may start.

    Whatever the new mode would break pauses. On the way back to kube-proxy, a kube-proxy that is not ready sends the
    operation one step back.
    """
    if inputs.target is Mode.ENABLED and check_kube_proxy(observed.proxy):
        return StepOutcome(StepVerdict.BACK)

    if inputs.target is Mode.ENABLED:
        problem = check_features(inputs.cluster, observed) or check_host_ports(inputs.cluster, observed)
    else:
        problem = next(check_before_change(inputs.cluster, observed), None)
    if problem is not None:
        return pause_step(problem.reason, problem.message)
    return None
