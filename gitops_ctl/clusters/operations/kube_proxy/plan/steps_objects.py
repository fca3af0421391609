"""Steps that remove or restore the kube-proxy objects and probe the Service `kubernetes`."""

from dataclasses import replace

from gitops_ctl.clusters.operations import messages
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import check_cilium, is_proxy_gone
from gitops_ctl.clusters.operations.kube_proxy.plan.preflight import check_holds
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_cni import wait_for_agents, wait_if_unreadable
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_machines import migrate_machines
from gitops_ctl.clusters.operations.messages import NOT_REACHABLE, NOT_READY
from gitops_ctl.clusters.operations.model import Action, MachinePhase, Receipt, RequestResult, WorkerRequest
from gitops_ctl.clusters.operations.observed import ClusterObservation, ObservedService
from gitops_ctl.clusters.operations.plan.checks import check_kube_proxy
from gitops_ctl.clusters.operations.plan.machines import check_missing_machines
from gitops_ctl.clusters.operations.plan.step import (
    VERIFY_S,
    StepFunction,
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

_VERIFY = "verify"
_FIRST_PROBE_S = 300.0
_OUTAGE_S = 30.0
"""How long the probe may fail after the removal. That leaves time for another try, and pauses within a minute."""

SERVICE_PROBE = "serviceProbe"
"""The name in `spec.cni.ignoredFeatures` that turns both probes off."""


def remove_kube_proxy(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:  # noqa: PLR0911  ordered checks
    """Evaluate the step that has the worker delete the kube-proxy objects. It passes once they are gone.

    It goes one step back if a machine is not migrated. It waits while a Cilium agent may run the old mode or a control
    plane may render kube-proxy, and for a probe of Services. A control plane on hold pauses it, even if the objects are
    already gone, because one that still renders them recreates them at its next sync.
    """
    request = inputs.state.request(Action.REMOVE)
    if waiting := wait_if_unreadable(observed):
        return keep_request(waiting, request)
    if waiting := wait_for_receipt(inputs, request):
        return waiting
    if _has_unmigrated(inputs) or check_missing_machines(inputs) is not None:
        return StepOutcome(StepVerdict.BACK)

    if is_proxy_gone(observed.proxy):
        migrated = _list_migrated_machines(inputs)
        if held := check_holds([machine for machine in inputs.machines if machine.name not in migrated]):
            return pause_step(held.reason, held.message)
        return pass_step()

    # The objects still exist, so an earlier request has failed or there was none.
    if stop := check_receipt(inputs, get_receipt(inputs, request), reason="KubeProxyNotRemoved"):
        return stop
    if blocked := _check_removal(inputs, observed) or _probe_before_removal(inputs, observed):
        return blocked
    return request_action(inputs, Action.REMOVE, "removing the kube-proxy objects")


def migrate_machines_back(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Enable kube-proxy on the control planes, restore its objects, and only then change the workers.

    Services may be down until the objects exist, and those need nothing from a worker. So no worker may delay them.
    """
    planes = {machine.name for machine in inputs.machines if machine.is_control_plane and not machine.held}
    if not planes or not _is_absent(observed):
        return migrate_machines(inputs, observed)

    is_changing = any(request.machine for request in inputs.state.requests)
    if is_changing or not planes <= _list_migrated_machines(inputs):
        return migrate_machines(inputs, observed, starts_workers=False)
    return restore_kube_proxy(inputs, observed)


def restore_kube_proxy(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Wait until kube-proxy is ready, restoring missing objects once a control plane renders them."""
    missing = check_kube_proxy(observed.proxy)
    if not missing:
        return pass_step()

    message = "; ".join(missing)
    timeout = _build_ready_timeout(observed, missing)
    request = inputs.state.request(Action.RESTORE)
    if waiting := wait_for_receipt(inputs, request):
        # The worker waits for the manifests for as long as this step's timer runs.
        return replace(waiting, timeouts=(timeout,), status=replace(waiting.status, message=message))
    if not _is_absent(observed):
        return wait_step(message, timeout)

    if stop := check_receipt(inputs, get_receipt(inputs, request), reason="KubeProxyNotRestored"):
        return stop
    return replace(request_action(inputs, Action.RESTORE, message), timeouts=(timeout,))


def require_kube_proxy(step: StepFunction) -> StepFunction:
    """Wrap a step so that the operation goes back to the step before it if a kube-proxy object is missing.

    The wrapped step turns Cilium's replacement off and may take a day, during which kube-proxy must stay complete.
    """

    def evaluate(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
        if _is_absent(observed):
            return StepOutcome(StepVerdict.BACK)
        return step(inputs, observed)

    return evaluate


def verify_both_dataplanes(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Pass once every Cilium agent has turned its kube-proxy replacement off and kube-proxy is ready; else wait."""
    if waiting := wait_for_agents(inputs, observed):
        return waiting
    if missing := check_kube_proxy(observed.proxy):
        return wait_step("; ".join(missing), _build_ready_timeout(observed, missing))
    return pass_step(messages.describe_host_ports(observed))


def probe_service(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Wait until Cilium is ready and a probe reaches the Service `kubernetes` and DNS.

    If probing is not possible, the step passes and says so.
    """
    request = inputs.state.request(Action.PROBE)
    if missing := check_cilium(observed, inputs.target, inputs.state.baseline):
        # The old kube-proxy rules may answer in place of a broken Cilium, so withdraw the probe and repeat it later.
        not_ready = Timeout(
            _VERIFY, VERIFY_S, NOT_READY, messages.describe_no_dataplane(inputs.operation, observed, missing)
        )
        return replace(wait_step("; ".join(missing), not_ready, reason=NOT_READY), observe=request is not None)

    if SERVICE_PROBE in inputs.cluster.ignored_features:
        return pass_step(f"spec.cni.ignoredFeatures has {SERVICE_PROBE}", reason=messages.NOT_VERIFIED)

    service = _get_probe_result(inputs, observed)
    if service is not None and service.result == "Answered":
        return pass_step(service.message)
    if service is not None and service.result == "NotPossible":
        return pass_step(service.message, reason=messages.NOT_VERIFIED)

    failure = messages.describe_service_failure(inputs.operation, service.message if service is not None else "")
    if service is None:
        return _wait_for_probe(inputs, None, Timeout(_VERIFY, VERIFY_S, NOT_REACHABLE, failure))
    outage = wait_step(failure, Timeout("outage", _OUTAGE_S, NOT_REACHABLE, failure), reason=NOT_REACHABLE)
    return keep_request(outage, request)


def _probe_before_removal(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome | None:
    """Return a wait until a probe has passed, and then None. Return a pause if nothing can probe."""
    is_removing = inputs.state.request(Action.REMOVE) is not None or _is_absent(observed)
    if is_removing or SERVICE_PROBE in inputs.cluster.ignored_features:
        return None
    service = _get_probe_result(inputs, observed)
    if service is not None and service.result == "Answered":
        return None
    if service is not None and service.result == "NotPossible":
        message = (
            f"{service.message}; kube-proxy stays in place; let the probe run, or add {SERVICE_PROBE} to "
            "spec.cni.ignoredFeatures to remove kube-proxy without one"
        )
        return pause_step(messages.NOT_VERIFIED, message)

    failure = (
        f"the probe of Services fails: {service.message if service is not None else 'no result'}; kube-proxy stays in "
        f"place; if only the probe is blocked, such as by a network policy, add {SERVICE_PROBE} to spec.cni.ignoredFeatures"
    )
    return _wait_for_probe(inputs, service, Timeout("probe", _FIRST_PROBE_S, NOT_REACHABLE, failure))


def _get_probe_result(inputs: StepInputs, observed: ClusterObservation) -> ObservedService | None:
    """Return the worker's answer to this step's request for a probe, or None if there is none yet."""
    request = inputs.state.request(Action.PROBE)
    service = observed.service
    return service if request is not None and service is not None and service.request == request.id else None


def _wait_for_probe(inputs: StepInputs, last: ObservedService | None, timeout: Timeout) -> StepOutcome:
    request = inputs.state.request(Action.PROBE) or new_request(inputs, Action.PROBE)
    message = "waiting for a probe of the Service kubernetes and DNS"
    if last is not None:
        message = f"{message}; the last one failed: {last.message}"
    return replace(wait_step(f"{message}; {messages.RULES_REMAIN}", timeout), requests=(request,))


def _is_absent(observed: ClusterObservation) -> bool:
    """Return True if a kube-proxy object is known to be missing."""
    return observed.proxy is not None and (not observed.proxy.present or bool(observed.proxy.missing))


def _build_ready_timeout(observed: ClusterObservation, missing: tuple[str, ...]) -> Timeout:
    return Timeout(_VERIFY, VERIFY_S, "KubeProxyNotReady", messages.describe_both_dataplanes(observed, missing))


def keep_request(outcome: StepOutcome, request: WorkerRequest | None) -> StepOutcome:
    """Return `outcome` with the step's request, if it has made one, so that a wait does not withdraw it."""
    if request is None:
        return outcome
    return replace(outcome, requests=(request,))


def get_receipt(inputs: StepInputs, request: WorkerRequest | None) -> Receipt | None:
    """Return the worker's result for the step's request, or None if there is no request or no result yet."""
    if request is None:
        return None
    return inputs.operation.receipts.get(request.id)


def wait_for_receipt(inputs: StepInputs, request: WorkerRequest | None) -> StepOutcome | None:
    """Return a waiting outcome until a request has a result and a newer observation was requested; then None.

    A step runs only on the answer to its latest observe request, so that observation then shows the effect.
    """
    if request is None:
        return None
    if request.id not in inputs.operation.receipts:
        message = f"waiting for the cluster worker to run {request.action}"
        timeout = worker_timeout(f"{request.id} is not claimed")
        if inputs.is_claimed(request):
            timeout = worker_timeout(f"{request.id} is claimed and has no receipt", name="receipt")
        return replace(wait_step(message, timeout), requests=(request,))

    observe = inputs.state.request(Action.OBSERVE)
    if observe is None or observe.number < request.number:
        return StepOutcome(StepVerdict.WAIT, requests=(request,), observe=True)
    return None


def check_receipt(inputs: StepInputs, receipt: Receipt | None, *, reason: str) -> StepOutcome | None:
    """Decide what follows a request that did not have the wanted effect: None to retry, or a pause with `reason`.

    A failed request is retried once, and again once after each resume. A reported success pauses at once.
    """
    if receipt is None:
        return None
    if receipt.result is RequestResult.DONE:
        return pause_step(
            reason, f"the worker reported success, but the kube-proxy objects are unchanged: {receipt.message}"
        )

    prefix = receipt.id.rpartition("#")[0]
    failed = sum(
        receipt.result is not RequestResult.DONE
        for receipt in inputs.operation.receipts.values()
        if receipt.id.startswith(f"{prefix}#")
    )
    is_first_attempt = failed % 2 == 1
    if is_first_attempt:
        return None
    return pause_step(reason, receipt.message or "the worker could not complete the request")


def _check_removal(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome | None:
    """Return a wait or a pause while kube-proxy must not be removed, or None if it may be.

    A control plane on hold pauses. The step waits while Cilium is not ready in the new mode, or while a control plane
    may recreate kube-proxy.
    """
    if held := check_holds(inputs.machines):
        return pause_step(held.reason, held.message)
    if waiting := wait_for_agents(inputs, observed):
        return waiting
    return _wait_for_control_planes(inputs, observed)


def _has_unmigrated(inputs: StepInputs) -> bool:
    """Return True if a machine that is not on hold has not been migrated, such as one that was added later."""
    return any(not machine.held and machine.name not in _list_migrated_machines(inputs) for machine in inputs.machines)


def _list_migrated_machines(inputs: StepInputs) -> frozenset[str]:
    return frozenset(entry.name for entry in inputs.state.progress if entry.state is MachinePhase.DONE)


def _wait_for_control_planes(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome | None:
    """Return a wait if a control plane may still render kube-proxy and would therefore recreate it."""
    for machine in inputs.machines:
        actual = observed.machines.get(machine.name)
        if machine.is_control_plane and (
            actual is None or not actual.reachable or actual.proxy != inputs.target.proxy_state
        ):
            message = f"{machine.name} is not known to have kube-proxy disabled"
            return wait_step(message, Timeout("control-plane", 120.0, "ControlPlaneStillRenders", message))
    return None


def request_action(inputs: StepInputs, action: Action, message: str) -> StepOutcome:
    """Return a waiting outcome with a new request that the worker run `action` for the cluster as a whole."""
    request = new_request(inputs, action)
    timeout = worker_timeout(f"{request.id} is not claimed")
    return replace(wait_step(message, timeout), requests=(request,))
