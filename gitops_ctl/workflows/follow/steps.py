"""Decide how far a commit got in a GitSource, a Sync and a device, and what that means as a whole. No I/O."""

import enum
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.gitops.git_source import GitSource, Recovery
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition, is_true
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object
from gitops_ctl.devices.config.explain.live_config import is_present
from gitops_ctl.devices.config.explain.progress import ConfigProgress
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.job import add_next_steps
from gitops_ctl.devices.config.outages.consent import CONSENT_COMMAND
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.model.names import UPGRADE_KIND
from gitops_ctl.jobs.repository import is_following
from gitops_ctl.jobs.state import CommitStage, Progress
from gitops_ctl.sync.job import assess_applied
from gitops_ctl.workflows.checkout.sources import describe_ref

_SETTLE_S: Final = 5.0
"""A device that waits for a person may only be waiting for the manager to see what this commit brought."""
_MISSING_DEVICE_SETTLE_S: Final = 30.0
"""The CiscoDevice of a replaced chassis is made anew, and the worker may take 15 seconds to look for it again."""
_UNFINISHED_REASONS: Final = tuple(
    code.reason for code in (ErrorCode.HEALTH_CHECK_FAILED, ErrorCode.PRUNE_BLOCKED, ErrorCode.PRUNE_FAILED)
)
"""A Sync has applied its revision, and the plain objects are still not as Git says."""
_WAITS_FOR_DEVICE: Final = (GrantReason.STAGE_PENDING, GrantReason.OTHER_WRITE_FIRST, GrantReason.GROUP_PENDING)


class FollowReason(enum.StrEnum):
    """Reasons that `follow` reports itself. No status stores them."""

    NOT_PUSHED = "NotPushed"
    NOT_SYNCED = "NotSynced"
    NOT_FOUND = "NotFound"


class FollowResult(enum.StrEnum):
    """The overall outcome of following a commit to its devices, which determines the command's exit code."""

    LANDED = "Landed"
    NOT_WRITTEN = "NotWritten"
    STOPPED = "Stopped"
    STALE = "Stale"
    NOT_APPROVED = "NotApproved"
    TIMED_OUT = "TimedOut"

    @property
    def exit_code(self) -> int:
        return {FollowResult.LANDED: 0, FollowResult.NOT_WRITTEN: 2, FollowResult.TIMED_OUT: 3}.get(self, 1)


@dataclass(frozen=True, slots=True)
class FollowStep:
    """How far a followed commit got in one GitSource, Sync, device or other object. For a GitSource, `APPLIED` means accepted.

    Attributes:
        is_reached: False for a device whose Sync has not applied the commit yet.
        awaits_window: it waits for a window that opens, or a soak that ends, only after the timeout.
        other_steps: what the user can do instead of `next_step`.
        named_steps: those of all these whose command the message has too.
        is_object: the commit changes this object, and its job has assessed it.
        has_changed_input: the commit changes a document that the object reads.
        has_unproven_input: nothing proves that a good status is about the new input: a Sync renders what the object
            reads, or a CiscoDevice has other labels.
        is_for_secret: the stage is that of a value from `gitops-ctl secret`, and not of the commit.
        is_replaced, held_by: as in `ConfigProgress`.
    """

    kind: str
    namespace: str
    name: str
    stage: CommitStage
    reason: str = ""
    message: str = ""
    next_step: str = ""
    is_reached: bool = True
    awaits_window: bool = False
    other_steps: tuple[str, ...] = ()
    named_steps: tuple[str, ...] = ()
    is_object: bool = False
    has_changed_input: bool = False
    has_unproven_input: bool = False
    is_for_secret: bool = False
    is_replaced: bool = False
    held_by: tuple[str, ...] = ()

    @property
    def is_target(self) -> bool:
        """False for the GitSource and the Syncs that the commit passes through."""
        return self.is_device or self.is_object

    @property
    def is_device(self) -> bool:
        return self.kind in DRIVER_BY_CONFIG_KIND or self.kind == UPGRADE_KIND

    @property
    def has_commit(self) -> bool:
        """True if the target is as the commit says, whether or not it was written."""
        is_equal = self.stage is CommitStage.COMPARED and self.reason == ConfigReason.IN_SYNC
        return is_equal or self.stage in (CommitStage.APPLIED, CommitStage.UNCHANGED)

    @property
    def stage_name(self) -> str:
        is_accepted = (self.kind, self.stage, self.is_object) == ("GitSource", CommitStage.APPLIED, False)
        return "Accepted" if is_accepted else self.stage.value

    def is_doubtful(self, *, keeps_spec: bool) -> bool:
        """Return True for a result that may be older than the commit."""
        if self.is_object:
            return self.stage.is_failure or (self.has_unproven_input and self.stage.is_final)
        return self.is_device and (self.stage is CommitStage.BLOCKED or (keeps_spec and self.stage.is_failure))

    def to_json(self) -> JsonObject:
        texts = {
            "reason": self.reason,
            "message": self.message,
            "nextStep": "; ".join(filter(None, (self.next_step, *self.other_steps))),
        }
        return {"kind": self.kind, "namespace": self.namespace, "name": self.name, "stage": self.stage_name, **texts}


@dataclass(frozen=True, slots=True)
class FollowedCommit:
    """The followed commit, with a test of ancestry that is False if the checkout lacks either commit."""

    id: str
    is_ancestor: Callable[[str, str], bool]

    def is_in(self, revision: str) -> bool:
        return self.is_ancestor(self.id, revision)


def _build_step(kind: str, obj: GitSource | Sync) -> FollowStep:
    """Return a waiting step for an object, with its Ready condition's reason and message unless it is Ready."""
    ready = view_as(ConditionEntry, get_ready_condition(get_json(obj)))
    reason, message = ("", "") if ready.status == "True" else (ready.reason, ready.message)
    return FollowStep(kind, obj.metadata.namespace, obj.metadata.name, CommitStage.WAITING, reason, message)


def _block_suspended(step: FollowStep, short_name: str) -> FollowStep:
    command = f"gitops-ctl resume {short_name}/{step.name} -n {step.namespace}"
    return replace(
        step, stage=CommitStage.BLOCKED, reason=ErrorCode.SUSPENDED.reason, message="", next_step=f"run `{command}`"
    )


def assess_source(source: GitSource, commit: FollowedCommit, *, is_fresh: bool) -> FollowStep:
    """Return the stage of the commit in a GitSource. `is_fresh` means that it has fetched since we asked it to."""
    status = source.status
    step = _build_step("GitSource", source)
    accepted = status.accepted
    rejected = status.rejected
    is_observed = status.observed is not None and commit.is_in(status.observed.revision)
    is_behind_rejection = rejected is not None and commit.is_ancestor(rejected.commit, commit.id)
    if accepted and commit.is_in(accepted.revision) and not is_behind_rejection:
        applied = replace(step, stage=CommitStage.APPLIED, reason="", message="")
        return _find_recovery(accepted.recoveries, commit, step) or applied
    if source.spec.suspend:
        return _block_suspended(step, "gsrc")
    if rejected and is_observed and (is_fresh or is_behind_rejection):
        next_step = "" if rejected.recover_command in step.message else f"run `{rejected.recover_command}`"
        return replace(step, stage=CommitStage.BLOCKED, next_step=next_step)
    if is_fresh and (is_following(get_json(source)) or rejected) and not is_observed:
        message = f"the commit is not on {describe_ref(get_json(source))} of {source.spec.url}"
        step = replace(step, reason=FollowReason.NOT_PUSHED.value, message=message)
        return replace(step, stage=CommitStage.BLOCKED, next_step="push or merge it there")
    if is_fresh and is_true(get_json(status), "Stalled"):
        return replace(step, stage=CommitStage.BLOCKED, next_step=f"see `gitops-ctl explain {step.reason}`")
    return step if is_fresh else replace(step, reason="", message="waiting for the manager to fetch")


def _find_recovery(recoveries: Sequence[Recovery], commit: FollowedCommit, step: FollowStep) -> FollowStep | None:
    """Return `step` as blocked if a recovery commit skipped the followed commit, or else None.

    A skipped commit is an ancestor of the accepted one although it was never accepted.
    """
    for recovery in recoveries:
        if recovery.commit != commit.id and commit.is_in(recovery.commit) and not commit.is_in(recovery.base):
            message = f"the commit was never accepted; the recovery {recovery.commit[:12]} took its place"
            step = replace(step, stage=CommitStage.BLOCKED, reason=recovery.reason, message=message)
            return replace(step, next_step=f"run `gitops-ctl follow {recovery.commit[:12]}`")
    return None


def reads_file(sync: Sync, file: str) -> bool:
    """Return True if the file is below the path of a Sync."""
    path = normalize_directory(sync.spec.path)
    return not path or f"{file}/".startswith(f"{path}/")


def assess_sync(
    sync: Sync, commit: FollowedCommit, files: Collection[str], *, is_fresh: bool, has_plain: bool = False
) -> FollowStep:
    """Return how far a Sync got with the commit that changed `files`: applied, waiting or blocked.

    Held objects of other files do not count, unless the Sync renders. `is_fresh` means that it has reconciled since we
    asked it to; without that, only a suspended Sync is blocked. With `has_plain`, its health checks and its prune count.
    """
    status = sync.status
    step = _build_step("Sync", sync)
    applied = replace(step, stage=CommitStage.APPLIED, reason="", message="")
    if commit.is_in(status.last_applied_revision or ""):
        is_unfinished = step.reason in _UNFINISHED_REASONS or (step.reason and status.counts.unhealthy)
        if not has_plain or not is_unfinished:
            return applied
        progress = assess_applied(get_json(sync))
        return build_step("Sync", step.namespace, step.name, progress)
    if sync.spec.suspend:
        return _block_suspended(step, "gsync")
    held = status.held if commit.is_in(status.last_attempted_revision or "") else ()
    own = [entry for entry in held if is_present(sync.spec.render) or entry.file in ("", *files)]
    is_listed = status.counts.held <= len(held)
    if held and not own and is_listed and step.reason == ErrorCode.OBJECTS_HELD.reason:
        return replace(applied, message="it holds objects that this commit does not change")
    causes = [entry for entry in own if entry.reason != ErrorCode.DEPENDENCY_NOT_READY.reason]
    if is_fresh and causes:
        step = replace(step, reason=causes[0].reason, message=f"{causes[0].object} is held: {causes[0].message}")
    elif not (is_fresh and is_true(get_json(status), "Stalled")):
        return step
    return replace(step, stage=CommitStage.BLOCKED, next_step="see `gitops-ctl status`")


def has_applied(syncs: Sequence[Sync], steps: Sequence[FollowStep], commit: FollowedCommit) -> bool:
    """Return True if each Sync has applied the commit, even if its step still waits for health or for a prune."""
    return all(
        step.stage is CommitStage.APPLIED or commit.is_in(sync.status.last_applied_revision or "")
        for sync, step in zip(syncs, steps, strict=True)
    )


def build_step(kind: str, namespace: str, name: str, progress: Progress) -> FollowStep:
    """Turn a job's answer into a step. A command that needs a file is a consent, which the message or `status` has."""
    first, *others = [step.describe() for step in progress.steps if not step.needs_file] or [""]
    named = tuple(step.describe() for step in progress.steps if step.is_named_in(progress.message))
    step = FollowStep(kind, namespace, name, progress.stage, progress.reason, progress.message, first)
    return replace(step, other_steps=tuple(others), named_steps=named)


def describe_device(progress: ConfigProgress, config: JsonObject) -> FollowStep:
    """Turn the progress of one commit on a device into a step."""
    step = build_step(progress.kind, progress.namespace, progress.name, add_next_steps(progress, config))
    is_outage = bool(get_list(config, "status", "grant", "outageCommits"))
    if step.reason == GrantReason.CONSENT_REQUIRED and not step.other_steps and not is_outage:
        step = replace(step, next_step="")  # the message has the command, which is the same for all devices
    if progress.holds_later:  # the grant offers the consent to nobody, since its own commit only waits
        step = replace(
            step, other_steps=(*step.other_steps, f"to accept the outage, sign the consent of `{CONSENT_COMMAND}`")
        )
    return replace(step, is_reached=progress.is_reached, is_replaced=progress.is_replaced, held_by=progress.held_by)


def mark_window_waits(steps: Iterable[FollowStep]) -> list[FollowStep]:
    """Return the steps with `awaits_window` set on those that wait for a closed window.

    Call it only if no window opens before the timeout.
    """
    reason = ErrorCode.WINDOW_CLOSED.reason
    return [replace(step, awaits_window=(step.stage, step.reason) == (CommitStage.WAITING, reason)) for step in steps]


def mark_stage_waits(steps: Sequence[FollowStep], configs: Iterable[JsonObject], end: datetime) -> list[FollowStep]:
    """Return the steps with `awaits_window` set on the devices of stages that cannot be written before `end`."""
    stages = {NamespacedName.from_object(item): get_object(item, "status", "grant", "stage") for item in configs}

    def get_stage(step: FollowStep) -> JsonObject:
        is_waiting = step.is_device and step.stage is CommitStage.WAITING
        return stages.get(NamespacedName(step.namespace, step.name), EMPTY) if is_waiting else EMPTY

    def is_late(step: FollowStep) -> bool:
        not_before = get_time(get_stage(step), "notBefore")
        return not_before is not None and not_before > end

    # Those that wait for a late device are late too, once nothing else moves.
    late = set(filter(is_late, steps))
    others = {step for step in steps if step.is_device and not step.stage.is_final} - late
    if late and all(get_stage(step) and step.reason in _WAITS_FOR_DEVICE for step in others):
        late |= others
    return [replace(step, awaits_window=step in late) if get_stage(step) else step for step in steps]


def get_settle_s(*steps: FollowStep) -> float:
    """Return for how many seconds the steps must stay unchanged to count as final: longer if a device is missing."""
    is_missing = any(step.reason == GrantReason.DEVICE_NOT_FOUND for step in steps)
    return _MISSING_DEVICE_SETTLE_S if is_missing else _SETTLE_S


def is_finished(steps: Collection[FollowStep]) -> bool:
    """Return True if no step can advance without a person, or before the timeout.

    Once a GitSource or Sync has failed or waits for a late window, only the devices that the commit has already reached
    are waited for.
    """
    has_stopped = any(not step.is_target and (step.stage.is_failure or step.awaits_window) for step in steps)
    return all(
        step.stage.is_final or step.awaits_window or (has_stopped and not (step.is_device and step.is_reached))
        for step in steps
    )


def decide_result(steps: Iterable[FollowStep], *, is_stale: bool, has_proposal: bool = False) -> FollowResult:
    """Return the overall result of following a commit, from the last step of each object.

    A failed step takes precedence, then `is_stale` (resolved files do not match their data), then `has_proposal` (the
    user's change waits for approval), then a timeout.
    """
    stages = {step.stage for step in steps}
    if any(stage.is_failure for stage in stages):
        return FollowResult.STOPPED
    if is_stale:
        return FollowResult.STALE
    if has_proposal:
        return FollowResult.NOT_APPROVED
    if not all(stage.is_final for stage in stages):
        return FollowResult.TIMED_OUT
    return FollowResult.LANDED if stages <= {CommitStage.APPLIED, CommitStage.UNCHANGED} else FollowResult.NOT_WRITTEN


def get_target_namespace(sync: Sync) -> str:
    """Return the namespace that a Sync gives a document without one."""
    return sync.spec.target_namespace or sync.metadata.namespace
