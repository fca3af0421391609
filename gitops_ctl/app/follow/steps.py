"""Decide how far a commit got in a GitSource, a Sync and a device, and what that means as a whole. No I/O."""

import enum
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.app.checkout.sources import describe_ref
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition, is_true
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.config.explain.next_steps import build_enforce_step
from gitops_ctl.devices.config.explain.progress import CommitStage, ConfigProgress
from gitops_ctl.devices.config.explain.verdict import judge_device

NOT_PUSHED: Final = "NotPushed"


class FollowResult(enum.StrEnum):
    """What became of a commit."""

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
    """The stage of a commit in one object. For a GitSource, `APPLIED` means accepted.

    Attributes:
        is_reached: False for a device whose Sync has not applied the commit yet.
        awaits_window: it waits for a window that opens only after the time is up.
        other_steps: what the user can do instead of `next_step`.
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

    @property
    def is_device(self) -> bool:
        return self.kind in DRIVER_BY_CONFIG_KIND

    @property
    def stage_name(self) -> str:
        return "Accepted" if (self.kind, self.stage) == ("GitSource", CommitStage.APPLIED) else self.stage.value

    def to_json(self) -> JsonObject:
        texts = {
            "reason": self.reason,
            "message": self.message,
            "nextStep": "; ".join(filter(None, (self.next_step, *self.other_steps))),
        }
        return {"kind": self.kind, "namespace": self.namespace, "name": self.name, "stage": self.stage_name, **texts}


@dataclass(frozen=True, slots=True)
class FollowedCommit:
    """The commit. `is_ancestor` is False if the checkout lacks one of the two commits."""

    id: str
    is_ancestor: Callable[[str, str], bool]

    def is_in(self, revision: str) -> bool:
        return self.is_ancestor(self.id, revision)


def _build_step(kind: str, obj: JsonObject) -> FollowStep:
    """Return a waiting step with the words of the object's Ready condition, if that is not true."""
    ready = get_ready_condition(obj)
    words = () if get_str(ready, "status") == "True" else (get_str(ready, "reason"), get_str(ready, "message"))
    return FollowStep(
        kind, get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name"), CommitStage.WAITING, *words
    )


def _block_suspended(step: FollowStep, short_name: str) -> FollowStep:
    command = f"gitops-ctl resume {short_name}/{step.name} -n {step.namespace}"
    return replace(step, stage=CommitStage.BLOCKED, reason="Suspended", message="", next_step=f"run `{command}`")


def assess_source(source: JsonObject, commit: FollowedCommit, *, is_fresh: bool) -> FollowStep:
    """Return whether a source has accepted the commit. `is_fresh` means that it has fetched since we asked it to."""
    status, step = get_object(source, "status"), _build_step("GitSource", source)
    rejected = get_str(status, "rejected", "commit")
    is_observed = commit.is_in(get_str(status, "observed", "revision"))
    is_accepted = commit.is_in(get_str(status, "accepted", "revision"))
    if is_accepted and not commit.is_ancestor(rejected, commit.id):
        return _find_recovery(status, commit, step) or replace(step, stage=CommitStage.APPLIED, reason="", message="")
    if get_bool(source, "spec", "suspend"):
        return _block_suspended(step, "gsrc")
    if rejected and is_observed and (is_fresh or commit.is_ancestor(rejected, commit.id)):
        command = get_str(status, "rejected", "recoverCommand")
        return replace(step, stage=CommitStage.BLOCKED, next_step="" if command in step.message else f"run `{command}`")
    has_fetched = get_str(get_ready_condition(source), "status") == "True" or bool(rejected)
    if is_fresh and has_fetched and not is_observed:
        message = f"the commit is not on {describe_ref(source)} of {get_str(source, 'spec', 'url')}"
        return FollowStep(
            step.kind, step.namespace, step.name, CommitStage.BLOCKED, NOT_PUSHED, message, "push or merge it there"
        )
    if is_fresh and is_true(status, "Stalled"):
        return replace(step, stage=CommitStage.BLOCKED, next_step=f"see `gitops-ctl explain {step.reason}`")
    return step if is_fresh else replace(step, reason="", message="waiting for the manager to fetch")


def _find_recovery(status: JsonObject, commit: FollowedCommit, step: FollowStep) -> FollowStep | None:
    """A rejected commit stays in the history below the recovery that took its place."""
    for record in get_objects(status, "accepted", "recoveries"):
        recovery = get_str(record, "commit")
        if recovery != commit.id and commit.is_in(recovery) and not commit.is_in(get_str(record, "base")):
            message = f"the commit was never accepted; the recovery {recovery[:12]} took its place"
            step = replace(step, stage=CommitStage.BLOCKED, reason=get_str(record, "reason"), message=message)
            return replace(step, next_step=f"run `gitops-ctl follow {recovery[:12]}`")
    return None


def reads_file(sync: JsonObject, file: str) -> bool:
    """Return True if the file is below the path of a Sync."""
    path = normalize_directory(get_str(sync, "spec", "path"))
    return not path or f"{file}/".startswith(f"{path}/")


def assess_sync(sync: JsonObject, commit: FollowedCommit, files: Collection[str], *, is_fresh: bool) -> FollowStep:
    """Return whether a Sync has applied the commit, which changed `files`. Other held objects do not count."""
    status, step = get_object(sync, "status"), _build_step("Sync", sync)
    applied = replace(step, stage=CommitStage.APPLIED, reason="", message="")
    if commit.is_in(get_str(status, "lastAppliedRevision")):
        return applied
    if get_bool(sync, "spec", "suspend"):
        return _block_suspended(step, "gsync")
    held = get_objects(status, "held") if commit.is_in(get_str(status, "lastAttemptedRevision")) else ()
    is_rendered = bool(get_object(sync, "spec", "render"))
    own = [entry for entry in held if is_rendered or get_str(entry, "file") in ("", *files)]
    is_listed = get_int(status, "counts", "held") <= len(held)
    if held and not own and is_listed and step.reason == ErrorCode.OBJECTS_HELD.reason:
        return replace(applied, message="it holds objects that this commit does not change")
    causes = [entry for entry in own if get_str(entry, "reason") != ErrorCode.DEPENDENCY_NOT_READY.reason]
    if is_fresh and causes:
        message = f"{get_str(causes[0], 'object')} is held: {get_str(causes[0], 'message')}"
        step = replace(step, reason=get_str(causes[0], "reason"), message=message)
    elif not (is_fresh and is_true(status, "Stalled")):
        return step
    return replace(step, stage=CommitStage.BLOCKED, next_step="see `gitops-ctl status`")


def describe_device(progress: ConfigProgress, config: JsonObject) -> FollowStep:
    """Return a device's step. After a failure, the next commands are those of the device's verdict."""
    message, advice = progress.message, []
    if progress.stage is CommitStage.SUPERSEDED or (progress.is_replaced and progress.stage.is_failure):
        advice = ["follow the later commit"]
    elif progress.stage.is_failure:
        verdict = judge_device(config, now=None)
        message = verdict.message if progress.stage is CommitStage.HALTED else message
        # A step that needs a file is a consent, whose command is in the message or in `explain`.
        advice = [step.describe() for step in verdict.steps if not step.needs_file]
    elif progress.stage is CommitStage.PAUSED or (
        progress.stage is CommitStage.COMPARED and progress.reason != "InSync"
    ):
        advice = [build_enforce_step(progress.name).describe()]
    names = (progress.kind, progress.namespace, progress.name)
    step = FollowStep(*names, progress.stage, progress.reason, message, is_reached=progress.is_reached)
    return replace(step, next_step=advice[0], other_steps=tuple(advice[1:])) if advice else step


def mark_window_waits(steps: Iterable[FollowStep]) -> list[FollowStep]:
    """Mark the steps that wait for a window. Call it if none opens in time."""
    reason = ErrorCode.WINDOW_CLOSED.reason
    return [replace(step, awaits_window=(step.stage, step.reason) == (CommitStage.WAITING, reason)) for step in steps]


def is_finished(steps: Collection[FollowStep]) -> bool:
    """Return True if nothing more happens without a person, or before the time is up.

    What is behind a Sync that has stopped would wait forever. The devices that it did apply are still written.
    """
    has_stopped = any(not step.is_device and (step.stage.is_failure or step.awaits_window) for step in steps)
    return all(
        step.stage.is_final or step.awaits_window or (has_stopped and not (step.is_device and step.is_reached))
        for step in steps
    )


def decide_result(steps: Iterable[FollowStep], *, is_stale: bool, has_proposal: bool = False) -> FollowResult:
    """Return the result for the last steps that were seen. `has_proposal`: the user's change waits for approval."""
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
