"""Judge how far the kube-proxy migration of a TalosCluster has come, and what it waits for. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.clusters.operations.summary import get_mode, is_requested, is_unfinished, summarize_operation
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.git.forge.proposal_request import get_rejection
from gitops_ctl.workflows.follow.steps import FollowResult

_SETTLE_S: Final = 10.0
"""A status that needs a person may be older than the commit, which can bring a new consent or resume the migration."""
_START_S: Final = 120.0


@dataclass(frozen=True, slots=True)
class MigrationProgress:
    """The state of one cluster's migration.

    Attributes:
        result: the outcome if following ended now. It is TIMED_OUT while the migration runs.
        settle_s: how long another result must last before it counts.
        machines: the name and state of each machine.
    """

    cluster: NamespacedName
    target: str
    result: FollowResult
    settle_s: float = 0.0
    operation: str = ""
    phase: str = "Pending"
    step: str = ""
    reason: str = ""
    message: str = ""
    pull_request: str = ""
    next_step: str = ""
    machines: tuple[tuple[str, str], ...] = ()

    def describe(self) -> Iterator[str]:
        """Yield a line for the step, for what the user has to do, and for each machine that has started."""
        yield from (f"{name}: {state}" for name, state in self.machines if state != "Pending")
        if self.result is FollowResult.TIMED_OUT:
            step = self.step.rpartition("/")[2] or self.phase
            yield ": ".join(filter(None, (self.cluster.name, step, self.message)))
            if self.next_step:
                yield f"  next: {self.next_step}"

    def to_json(self) -> JsonObject:
        return {
            "namespace": self.cluster.namespace,
            "cluster": self.cluster.name,
            "target": self.target,
            "result": self.result.value,
            "operation": self.operation,
            "phase": self.phase,
            "step": self.step,
            "reason": self.reason,
            "message": self.message,
            "pullRequest": self.pull_request,
            "nextStep": self.next_step,
            "machines": dict(self.machines),
        }


def assess_migration(cluster: JsonObject, operation: JsonObject, proposal: JsonObject) -> MigrationProgress:
    """Return the progress from a cluster, its migration and the Proposal of Cilium's values, which may be empty."""
    key = NamespacedName.from_object(cluster)
    mode = get_mode(cluster)
    is_earlier = get_str(operation, "spec", "target") != mode and not is_unfinished(operation)
    if not operation or (is_earlier and is_requested(cluster, operation)):
        message = "the manager has not started it"
        next_step = "run `gitops-ctl status`"
        progress = MigrationProgress(key, mode, FollowResult.STOPPED, _START_S, message=message, next_step=next_step)
    else:
        progress = _assess_operation(cluster, operation, proposal)

    # Such as a consent that does not count, or a kube-proxy that has come back.
    ready = get_condition(get_object(cluster, "status"), "Ready") or EMPTY
    if get_str(ready, "status") == "False" and progress.phase in ("Pending", "Succeeded"):
        return _stop(replace(progress, reason=get_str(ready, "reason"), message=get_str(ready, "message")))
    return progress


def _assess_operation(cluster: JsonObject, operation: JsonObject, proposal: JsonObject) -> MigrationProgress:
    summary = summarize_operation(operation)
    status = get_object(operation, "status")
    progress = MigrationProgress(
        NamespacedName.from_object(cluster),
        get_str(summary, "target"),
        FollowResult.TIMED_OUT,
        operation=get_str(summary, "name"),
        phase=get_str(summary, "phase"),
        step=get_str(summary, "step"),
        reason=get_str(summary, "reason"),
        message=get_str(summary, "message"),
        pull_request=get_str(proposal, "status", "url"),
        machines=tuple((get_str(row, "name"), get_str(row, "state")) for row in get_objects(status, "machines")),
    )

    if progress.phase == "Succeeded":
        return replace(progress, result=FollowResult.LANDED)
    if progress.phase == "Cancelled":
        return replace(progress, result=FollowResult.NOT_WRITTEN, settle_s=_SETTLE_S)
    if progress.phase == "AwaitingCNIChange":
        return replace(progress, next_step=get_rejection(proposal) or _describe_proposal(proposal))
    if progress.phase != "Paused":
        return progress

    is_resumed = get_int(cluster, "spec", "cni", "operation", "resume") > get_int(status, "operation", "resume")
    return replace(_stop(progress), settle_s=_START_S if is_resumed else _SETTLE_S)


def _stop(progress: MigrationProgress) -> MigrationProgress:
    next_step = f"run `gitops-ctl explain {progress.reason}`"
    return replace(progress, result=FollowResult.STOPPED, settle_s=_SETTLE_S, next_step=next_step)


def _describe_proposal(proposal: JsonObject) -> str:
    """Return what the user has to do about the pull request, or "" while there is none yet."""
    status = get_object(proposal, "status")
    url = get_str(status, "url")
    phase = get_str(status, "phase")
    ready = get_condition(status, "Ready") or EMPTY
    if url and phase == "Open":
        return f"review and merge the pull request {url}"
    if url and phase == "Merged":
        return f"{url} is merged; wait until your own tool, such as Flux or Argo CD, has deployed it"
    if url and phase == "Closed":
        return f"{url} was closed; press its button Reopen on the forge, or change the values yourself"
    if url and phase != "Pending":
        return f"change the values yourself, since {url} was not merged ({phase})"
    if get_str(ready, "status") == "False":
        return f"change the values yourself, since no pull request is open: {get_str(ready, 'message')}"
    return ""
