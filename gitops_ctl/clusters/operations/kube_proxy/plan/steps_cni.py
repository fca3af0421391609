"""Read-only steps of a kube-proxy migration: the preflight, and waiting until Cilium is reconfigured and restarted."""

from gitops_ctl.clusters.operations import messages
from gitops_ctl.clusters.operations.kube_proxy.git_mode import NOT_READ, check_replacement
from gitops_ctl.clusters.operations.kube_proxy.helm.job import DEADLINE_S
from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import NOT_AUTHORIZED, RUNNING
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import check_cilium, is_configured_for
from gitops_ctl.clusters.operations.kube_proxy.plan.preconditions import (
    PRISM_NOT_HEALTHY,
    UNKNOWN,
    check_preconditions,
    find_live_conflicts,
    find_live_precautions,
)
from gitops_ctl.clusters.operations.kube_proxy.plan.preflight import (
    FEATURE_NEEDS_REPLACEMENT,
    check_features,
    check_host_ports,
    check_installation,
    is_done_already,
    run_preflight_checks,
)
from gitops_ctl.clusters.operations.messages import NOT_READY
from gitops_ctl.clusters.operations.model import AWAIT_CNI, Mode, StatusMessage
from gitops_ctl.clusters.operations.observed import ClusterObservation, ClusterProblem
from gitops_ctl.clusters.operations.plan.checks import REACHABLE_S, TRANSIENT_REASONS, check_kube_proxy
from gitops_ctl.clusters.operations.plan.start import check_helm_authorized
from gitops_ctl.clusters.operations.plan.step import (
    AWAIT_S,
    VERIFY_S,
    WORKER_S,
    Reversal,
    StepInputs,
    StepOutcome,
    StepVerdict,
    Timeout,
    pass_step,
    pause_step,
    wait_step,
)

SETTLE_S = 60.0
"""How long a precondition may be unmet after a rollout. A tool applies Cilium's objects one by one."""

DEPLOY_S = 600.0
"""How long a tool may take to deploy values that it has fetched."""

_DEPLOY_TIMER = "deploy"

HELM_S = DEADLINE_S + 300.0
"""How long a Helm Job may be observed as running. Kubernetes fails it earlier."""


def preflight(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Run a migration's preflight checks. Pass if all succeed, or finish early if there is nothing to do.

    If checks fail, pause with all of them, or wait if all are transient. Before the checks, wait while a Helm Job runs
    or `spec.cni.helm` is not authorized.
    """
    if (waiting := wait_for_helm(inputs, observed)) is not None:
        return waiting

    problems = run_preflight_checks(inputs.cluster, inputs.machines, observed, target=inputs.target)
    if inputs.reversal is not Reversal.NONE:
        # kube-proxy may be needed now. The step that changes Cilium checks its features again.
        problems = [problem for problem in problems if problem.reason != FEATURE_NEEDS_REPLACEMENT]
    if problems:
        reason = problems[0].reason
        message = messages.describe_problems(problems)
        if all(problem.reason in TRANSIENT_REASONS for problem in problems):
            return wait_step(message, Timeout("reachable", REACHABLE_S, reason, message), reason=reason)
        return pause_step(reason, message)

    may_finish = not inputs.operation.has_started and not inputs.git.contradicts(inputs.target)
    if may_finish and is_done_already(inputs.cluster, inputs.machines, observed, target=inputs.target):
        if unread := inputs.git.check(inputs.target):
            timeout = Timeout("values", WORKER_S, unread.reason, unread.message)
            return wait_step(unread.message, timeout, reason=unread.reason)
        message = messages.NOTHING_TO_DO + messages.describe_left_out(inputs.held_workers, observed.survey)
        if inputs.reversal is Reversal.AFTER_VALUES and inputs.cluster.helm is None:
            message += f"; if you have changed Cilium's values for the migration to {inputs.target.other}, revert that"
        return StepOutcome(StepVerdict.FINISH, StatusMessage("NothingToDo", message), set_mode=True)
    return pass_step()


def await_cni(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Wait until Git and Cilium both have the target mode, whoever changed them and whatever became of the pull request.

    On the way back to kube-proxy, pause if an enabled Cilium feature or a hostPort needs the replacement.
    """
    if is_configured_for(observed.cilium, inputs.target) and inputs.git.check(inputs.target) is None:
        return _wait_for_earlier_values(inputs, observed) or pass_step()

    # A feature may have been turned on since the preflight, or Cilium may have been removed.
    host_ports = _check_open_host_ports(inputs, observed)
    # The wait can last a day. Once the Pods were listed, a listing that fails for a moment must not withdraw the request.
    may_recover = observed.host_ports is not None and observed.host_ports.problem and inputs.state.timer(AWAIT_CNI)
    if inputs.target is Mode.ENABLED:
        blocked = check_features(inputs.cluster, observed) or (None if may_recover else host_ports)
        if blocked is not None:
            return pause_step(blocked.reason, blocked.message)
    if observed.cilium is not None:
        lost = next(check_installation(inputs.cluster, observed.cilium), None)
        if lost is not None:
            return wait_step(lost.message, Timeout("cilium", WORKER_S, lost.reason, lost.message), reason=lost.reason)

    message = _describe_due_change(inputs, observed)
    timeouts = [Timeout("host-ports", WORKER_S, host_ports.reason, host_ports.message)] if host_ports else []
    if inputs.target is Mode.REPLACED:
        impact = "no node was changed"
        if conflicts := find_live_conflicts(inputs.cluster, observed):
            message = "; ".join((*(found.describe() for found in conflicts), message))
            if inputs.location.problem:  # the preflight counted on a pull request, and there is none
                timeouts.append(Timeout("conflicts", REACHABLE_S, "ReplacementBreaksFeature", message))
    elif missing := check_kube_proxy(observed.proxy):
        # kube-proxy was verified before this step, but the step may last a day.
        impact = "Cilium still serves Services"
        message = f"do not change the CNI now: {'; '.join(missing)}; afterwards: {message}"
    else:
        impact = "kube-proxy and Cilium both serve Services"

    expired = f"the CNI was not changed in time, {impact}; {message}"
    return wait_step(message, Timeout("await-cni", AWAIT_S, "CNIChangeTimeout", expired), *timeouts)


def _check_open_host_ports(inputs: StepInputs, observed: ClusterObservation) -> ClusterProblem | None:
    """Return a problem if the change that the step asks for may close hostPorts."""
    is_closing = inputs.target is Mode.ENABLED and is_configured_for(observed.cilium, Mode.REPLACED)
    return check_host_ports(inputs.cluster, observed) if is_closing else None


def _wait_for_earlier_values(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome | None:
    """Return a wait while values without the replacement, which the last migration asked for, may still be deployed.

    Cilium would then stop serving Services after kube-proxy is gone. Both run during the wait. It ends early if Cilium's
    configuration is written again with the replacement.
    """
    if inputs.target is Mode.ENABLED or inputs.reversal is not Reversal.AFTER_VALUES:
        return None

    waited = inputs.state.timer(AWAIT_CNI) or inputs.state.timer(_DEPLOY_TIMER)
    written = observed.cilium.written if observed.cilium is not None else None
    is_deployed = waited is not None and written is not None and written >= waited.started
    if is_deployed or inputs.has_expired(_DEPLOY_TIMER):
        return None
    message = (
        "kube-proxy stays for ten minutes, in case your tool still deploys values without the replacement; if you "
        "have set kubeProxyReplacement: false, revert that now"
    )
    return wait_step(message, Timeout(_DEPLOY_TIMER, DEPLOY_S, "CNIChangeTimeout", message))


def _describe_due_change(inputs: StepInputs, observed: ClusterObservation) -> str:
    precautions = find_live_precautions(inputs.cluster, observed) if inputs.target is Mode.REPLACED else ()
    # Until Cilium has the mode, it goes without saying that Git lacks it too.
    in_git = inputs.git.check(inputs.target) if is_configured_for(observed.cilium, inputs.target) else None
    parts = (
        in_git.message if in_git is not None else "",
        messages.describe_awaiting(observed, target=inputs.target, location=inputs.location, precautions=precautions),
        messages.describe_host_ports(observed),
        inputs.git.note,
    )
    return "; ".join(filter(None, parts))


def wait_for_helm(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome | None:
    """Return a waiting outcome while a Helm Job is running or `spec.cni.helm` is not authorized; otherwise None."""
    if observed.cilium is not None and observed.cilium.running_job:
        message = f"the Helm Job kube-system/{observed.cilium.running_job} is running"
        return wait_step(
            message,
            Timeout("helm-job", HELM_S, "HelmJobTimeout", f"{message}; check its Pod, or delete it"),
            reason=RUNNING,
        )
    if (problem := check_helm_authorized(inputs.cluster, inputs.authorization)) is not None:
        # The live object also differs from Git for a moment after every commit.
        timeout = Timeout("helm-authorization", WORKER_S, NOT_AUTHORIZED, problem.message)
        return wait_step(problem.message, timeout, reason=NOT_AUTHORIZED)
    return None


def verify_cni(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome:
    """Wait until Cilium is ready and every one of its agents runs the target mode, and then pass the step."""
    if waiting := wait_for_agents(inputs, observed):
        return waiting
    return pass_step()


def wait_if_unreadable(observed: ClusterObservation) -> StepOutcome | None:
    """Return a waiting outcome if the worker could not read the cluster's kube-proxy objects; otherwise None."""
    if observed.proxy is not None:
        return None
    reason = observed.problems[0].reason if observed.problems else "ClusterNotReadable"
    message = messages.describe_problems(observed.problems) or "the kube-proxy objects were not read"
    return wait_step(message, Timeout("target", WORKER_S, reason, message))


def wait_for_agents(inputs: StepInputs, observed: ClusterObservation) -> StepOutcome | None:
    """Return a waiting outcome until all agents run the target mode and its preconditions hold; then None."""
    missing = check_cilium(observed, inputs.target, inputs.state.baseline)
    problems = []
    if inputs.target is Mode.REPLACED:
        problems = check_preconditions(inputs.cluster, observed, held=inputs.held_workers)
        if in_git := check_replacement(inputs.git):  # the pull request may have been reverted since
            problems.append(in_git)
    if not missing and not problems:
        return None
    if not missing:
        return _wait_for_preconditions(inputs, problems)

    # An unmet precondition may be why the rollout does not finish.
    missing = (*missing, *(problem.message for problem in problems))
    return wait_step(
        "; ".join(missing),
        Timeout("verify-cni", VERIFY_S, NOT_READY, messages.describe_not_ready(observed, missing)),
        reason=NOT_READY,
    )


def _wait_for_preconditions(inputs: StepInputs, problems: list[ClusterProblem]) -> StepOutcome:
    reason = problems[0].reason
    message = messages.describe_problems(problems)
    if inputs.cluster.helm is not None:
        message += "; a change of spec.cni.helm is deployed only after spec.cni.operation.breakLock ends this operation"

    # KubePrism recovers after an API server has restarted, and a worker is upgraded soon after the manager.
    seconds = WORKER_S if reason in (PRISM_NOT_HEALTHY, UNKNOWN, NOT_READ) else SETTLE_S
    return wait_step(message, Timeout("preconditions", seconds, reason, message), reason=reason)
