"""Finds the first unmet condition of a rollout and of each target, in the manager's order."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.conditions import format_list, get_condition, group_by_cause
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.upgrade import find_unused
from gitops_ctl.devices.upgrades.evaluate.activation import INVALID
from gitops_ctl.devices.upgrades.evaluate.approval import REVOKED
from gitops_ctl.devices.upgrades.evaluate.approval_block import describe_manual_approval
from gitops_ctl.devices.upgrades.evaluate.authorization import NOT_FROM_GIT
from gitops_ctl.devices.upgrades.evaluate.control import get_effective_control, has_acknowledged
from gitops_ctl.devices.upgrades.evaluate.readiness import PLAN_OUTDATED
from gitops_ctl.devices.upgrades.evaluate.status import (
    TargetPhase,
    TargetProgress,
    get_blocking_phases,
    get_recorded_fence,
    parse_target_progress,
)
from gitops_ctl.devices.upgrades.explain.inputs import ExplainInputs, UnmetCondition
from gitops_ctl.devices.upgrades.explain.target import NEXT_RECONCILE, explain_target, is_attested
from gitops_ctl.devices.upgrades.plan.epochs import BeginEpoch, FenceRollout, PublishEpoch
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, is_from_command, parse_frozen_rollout
from gitops_ctl.devices.upgrades.plan.waves import LAST_WAVE
from gitops_ctl.devices.upgrades.steps.release import HISTORY_LOST
from gitops_ctl.devices.upgrades.steps.target import REARM_BLOCKED

_NEW_ROLLOUT: Final = "create a new rollout for the remaining devices"
_JOURNAL_WARNING: Final = (
    "; if a journal was lost, an activation may have been sent to them, so inspect them too (GC4111)"
)


@dataclass(frozen=True, slots=True)
class TargetExplanation:
    """What one device of a rollout waits for. `unmet` is None if it has succeeded or its upgrade is settled."""

    device: str
    wave: int
    phase: str
    unmet: UnmetCondition | None


@dataclass(frozen=True, slots=True)
class RolloutExplanation:
    """The explanation for a rollout.

    Attributes:
        first: None if the rollout has finished and needs nothing.
    """

    first: UnmetCondition | None
    targets: tuple[TargetExplanation, ...] = ()


def explain_rollout(inputs: ExplainInputs) -> RolloutExplanation:
    """Return the first unmet condition of the rollout and of each target."""
    rollout = parse_frozen_rollout(inputs.rollout)
    if rollout is None:
        return RolloutExplanation(next(_explain_unplanned(inputs), None))
    targets = tuple(_explain_targets(inputs, rollout))
    return RolloutExplanation(next(_iter_unmet(inputs, rollout, targets), None), targets)


def _explain_unplanned(inputs: ExplainInputs) -> Iterator[UnmetCondition]:
    yield from _explain_hold(inputs)
    status = get_object(inputs.rollout, "status")
    if is_terminating(inputs.rollout):
        yield UnmetCondition("Deleting", "the rollout is being deleted before it was planned")
    ready = get_condition(status, "Ready") or {}
    if get_str(ready, "reason") == "PlanningFailed":
        message = get_str(ready, "message") or get_str(status, "message")
        yield UnmetCondition(
            "PlanningFailed", message, "`gitops-ctl plan rollout FILE` lists every device and its problems"
        )
    if inputs.policy is not None and inputs.policy.record is None:
        message = f"the fleet policy cannot be used: {inputs.policy.message or 'there is none'}"
        yield UnmetCondition("PolicyUnavailable", message, "see docs/reference/rollout-documents.md#the-fleet-policy")
    message = get_str(status, "message") or "the manager has not planned it yet; it retries every few seconds"
    yield UnmetCondition(
        "PlanningDeferred", message, "`gitops-ctl plan rollout FILE` shows which device is not ready, and why"
    )


def _iter_unmet(
    inputs: ExplainInputs, rollout: FrozenRollout, targets: tuple[TargetExplanation, ...]
) -> Iterator[UnmetCondition]:
    yield from _explain_hold(inputs)
    phase = get_str(inputs.rollout, "status", "phase")
    if phase in ("Succeeded", "Cancelled"):
        yield from _explain_prepared(inputs, rollout, phase=phase)
        return
    if phase == "Failed":
        yield _explain_failure(inputs, targets)
        return
    yield from _explain_cancellation(inputs, rollout, targets)
    yield from _explain_policy(inputs, rollout)
    yield from _explain_stop(inputs)
    yield from _explain_approval(inputs, rollout)
    yield from _explain_pause(inputs, rollout)
    yield from _explain_progress(targets)


def _explain_prepared(inputs: ExplainInputs, rollout: FrozenRollout, *, phase: str) -> Iterator[UnmetCondition]:
    own = [upgrade for upgrade in inputs.upgrades if upgrade.binding.campaign_uid == rollout.uid]
    kept = sorted(upgrade.device_name for upgrade in find_unused(own))
    if not kept:
        return
    message = f"prepared but not activated, and unavailable to other rollouts: {format_list(kept)}"
    remedy = f"`gitops-ctl rollout invalidate {rollout.name}` releases them"
    if phase == "Succeeded":
        remedy = f"after a cancel, {remedy}"
        if get_object(inputs.rollout, "spec", "activationApproval"):
            message += f"; {get_str(inputs.rollout, 'status', 'message')}"
        else:
            remedy = f"`gitops-ctl rollout activate {rollout.name}` activates them in a window; {remedy}"
    yield UnmetCondition("PreparedOwnershipRetained", message, remedy)


def _explain_hold(inputs: ExplainInputs) -> Iterator[UnmetCondition]:
    if inputs.hold is not None:
        location = f" ({inputs.hold.location})" if inputs.hold.location else ""
        yield UnmetCondition(
            inputs.hold.reason, f"{inputs.hold.sync} holds the document{location}: {inputs.hold.message}"
        )


def _explain_failure(inputs: ExplainInputs, targets: tuple[TargetExplanation, ...]) -> UnmetCondition:
    """Explain a failed rollout: why its devices failed, whether the others were touched, and what to do next."""
    message = get_str(inputs.rollout, "status", "message")
    failed = [target for target in targets if target.phase == "Failed" and target.unmet is not None]
    reason = failed[0].unmet.reason if failed and failed[0].unmet is not None else "Failed"
    causes = group_by_cause((item.device, item.unmet.message) for item in failed if item.unmet is not None)
    detail = "".join(f"; {cause}" for cause in causes)

    # The worker claims a step before it sends it, so an open upgrade without a claim has not touched its device. The
    # failed rollout starts none of those any more: they are fenced. An upgrade that has ended has a result of its own.
    # If a person had to verify an outcome by hand, a journal of claims may be lost, so "not touched" is not promised.
    uid = get_str(inputs.rollout, "metadata", "uid")
    upgrades = [upgrade for upgrade in inputs.upgrades if upgrade.binding.campaign_uid == uid]
    touched = {upgrade.device_name for upgrade in upgrades if upgrade.claims or upgrade.is_terminal}
    fenced = sum(target.device not in touched for target in targets)
    known = _JOURNAL_WARNING if is_attested(inputs) else " and were not touched"
    rest = f"; {fenced} others are fenced{known}" if fenced else ""

    # A device that was retired or replaced cannot be inspected.
    removed = {upgrade.device_name for upgrade in upgrades if upgrade.is_device_removed}
    is_gone = bool(failed) and all(target.device in removed for target in failed)
    hint = _NEW_ROLLOUT if is_gone else f"inspect the device, then {_NEW_ROLLOUT}"
    return UnmetCondition(reason, f"{message or 'the rollout failed'}{detail}{rest}", hint)


def _explain_cancellation(
    inputs: ExplainInputs, rollout: FrozenRollout, targets: tuple[TargetExplanation, ...]
) -> Iterator[UnmetCondition]:
    if not rollout.deleting and not get_effective_control(inputs.rollout).cancel and not rollout.live_control.cancel:
        return
    cause = (
        "it is being deleted" if rollout.deleting else f"control revision {rollout.live_control.revision} cancels it"
    )
    pending = [target for target in targets if target.phase not in ("Cancelled", "Succeeded", "Failed")]
    first = next((f"; {item.device}: {item.unmet.message}" for item in pending if item.unmet is not None), "")
    message = f"{cause}: {len(pending)} of {len(targets)} targets are not settled yet{first}"
    yield UnmetCondition("Cancelling", message)


def _explain_policy(inputs: ExplainInputs, rollout: FrozenRollout) -> Iterator[UnmetCondition]:
    if inputs.policy is None or get_recorded_fence(inputs.rollout) is not None:
        return
    match rollout.decide_epoch(inputs.policy):
        case FenceRollout(reason, message):
            yield UnmetCondition(str(reason), message, _NEW_ROLLOUT)
        case BeginEpoch(epoch) | PublishEpoch(epoch):
            yield _explain_transition(inputs, rollout, epoch.number)
        case _:
            return


def _explain_transition(inputs: ExplainInputs, rollout: FrozenRollout, number: int) -> UnmetCondition:
    """Explain that the policy epoch `number` starts once the previous one's upgrades have lost their admission."""
    upgrades = inputs.list_upgrades(rollout)
    live = [upgrade.name for upgrade in upgrades if upgrade.is_admitted]
    waits = f"; {len(live)} of {len(upgrades)} upgrades are not fenced yet: {format_list(live)}" if live else ""
    return UnmetCondition(
        "FencingPreviousEpoch", f"the policy changed: epoch {number} starts once the previous one is fenced{waits}"
    )


_SELF_EXPLANATORY = frozenset(
    {"ChildIdentityConflict", "RevisionRefused", "ActivationChildIdentityConflict", INVALID, REVOKED, NOT_FROM_GIT}
)
"""Ready reasons whose message already explains the problem."""


def _explain_stop(inputs: ExplainInputs) -> Iterator[UnmetCondition]:
    """Yield the problems in a rollout's status that stop all of it, such as a changed source or a revoked approval.

    They cannot be recomputed here.
    """
    status = get_object(inputs.rollout, "status")
    fence = get_recorded_fence(inputs.rollout)
    if fence is not None:
        yield UnmetCondition(
            fence.reason, fence.message or "the policy or a source changed after the approval", _NEW_ROLLOUT
        )
    ready = get_str(get_condition(status, "Ready") or {}, "reason")
    if ready == PLAN_OUTDATED:
        yield UnmetCondition(ready, get_str(status, "message"), _NEW_ROLLOUT)
    if ready in _SELF_EXPLANATORY | HOLD_REASONS:
        yield UnmetCondition(ready, get_str(status, "message"))


def _explain_approval(inputs: ExplainInputs, rollout: FrozenRollout) -> Iterator[UnmetCondition]:
    if rollout.approved:
        return
    recorded = get_object(inputs.rollout, "status", "approval")
    block = get_object(inputs.rollout, "spec", "approval")
    if block and recorded and not get_bool(recorded, "valid"):
        revision = f"; the accepted revision is {inputs.accepted[:12]}" if inputs.accepted else ""
        message = (
            "the approval in the cluster has no effect: it was not committed by someone with the verb "
            f"approve{revision}"
        )
        yield UnmetCondition(
            get_str(recorded, "reason"), message, "commit it to Git, signed by someone who may approve"
        )
        return
    if block:
        yield UnmetCondition(
            "ApprovalUnjudged", "the approval is in the cluster, but the manager has not evaluated it yet"
        )
        return
    yield UnmetCondition(
        "ApprovalRequired", _describe_pending_approval(inputs, rollout), _how_to_approve(inputs, rollout)
    )


def _describe_pending_approval(inputs: ExplainInputs, rollout: FrozenRollout) -> str:
    """Return a message that the plan, named by its hash, is not approved, and how far the preflight has come."""
    preflights = []
    for target in rollout.targets:
        device = inputs.devices.get(target.device_uid)
        if device is not None and (result := device.get_preflight(rollout.uid)) is not None:
            preflights.append((target, result))

    done = [target for target, result in preflights if result.plan_hash == rollout.plan_hash]
    failed = [target.device_name for target, result in preflights if result.result == "Failed"]
    bad = f", failed on {format_list(failed)}" if failed else ""
    numbers = f"the preflight is done on {len(done)} of {len(rollout.targets)} devices{bad}"
    return f"the plan {rollout.plan_hash} is not approved yet; {numbers}"


def _how_to_approve(inputs: ExplainInputs, rollout: FrozenRollout) -> str:
    url = inputs.requests.get(f"rollout-approval/{rollout.namespace}/{rollout.name}")
    by_hand = describe_manual_approval(rollout, inputs.list_preflights(rollout))
    return f"merge {url}, or {by_hand}" if url else by_hand


def _explain_pause(inputs: ExplainInputs, rollout: FrozenRollout) -> Iterator[UnmetCondition]:
    live = get_object(inputs.rollout, "spec", "control")
    status = get_object(inputs.rollout, "status")
    resume = f"`gitops-ctl rollout resume {rollout.name}`, signed by someone with the verb control"
    if is_from_command(inputs.rollout):
        resume = f"run `gitops-ctl upgrade --continue --name {rollout.name}`"
    if rollout.live_control.pause or get_effective_control(inputs.rollout).pause:
        upgrades = inputs.list_upgrades(rollout)
        late = [upgrade.name for upgrade in upgrades if not has_acknowledged(upgrade, rollout.live_control)]
        by = get_str(live, "requestedBy", default="somebody")
        note = f" ({get_str(live, 'reason')})" if get_str(live, "reason") else ""
        numbers = f"; {len(upgrades) - len(late)} of {len(upgrades)} upgrades have acknowledged it" if upgrades else ""
        yield UnmetCondition(
            "Paused", f"control revision {get_int(live, 'revision')} by {by} pauses it{note}{numbers}", resume
        )
    condition = get_condition(status, "CanaryResumeRequired") or {}
    if get_str(condition, "status") == "True":
        count = sum(target.wave == 0 for target in rollout.targets)
        rest = len(rollout.targets) - count
        message = f"{count} of {count} canaries succeeded; {rest} more wait for a control revision above {rollout.live_control.revision}"
        yield UnmetCondition("CanariesPassed", message, resume)


def _explain_progress(targets: tuple[TargetExplanation, ...]) -> Iterator[UnmetCondition]:
    """Yield what each target waits for: first blocked and soaking ones, which stop all others, then the rest.

    The last item always says that the next reconcile continues.
    """
    pending = [target for target in targets if target.unmet is not None]
    ranked = sorted(pending, key=lambda item: _RANK.get(item.phase, len(_RANK)))
    for item in ranked:
        assert item.unmet is not None
        yield UnmetCondition(item.unmet.reason, f"{item.device}: {item.unmet.message}", item.unmet.remedy)
    yield UnmetCondition(NEXT_RECONCILE, "nothing is missing; the next reconcile continues")


_RANK: Final = {
    name: location for location, name in enumerate(("Blocked", "Soaking", "Running", "Admitted", "Cancelling"))
}


def _explain_targets(inputs: ExplainInputs, rollout: FrozenRollout) -> Iterator[TargetExplanation]:
    progress_by_uid = parse_target_progress(inputs.rollout)

    # Find the device that stops all admissions: an admitted one in a blocking phase, or one whose journal is lost and
    # that may reload unseen. One that waits to be admitted again in a new epoch stops no other.
    admitted = [item for item in progress_by_uid.values() if item.leaf_name and item.reason != REARM_BLOCKED]
    lost = [item for item in progress_by_uid.values() if item.reason == HISTORY_LOST]
    phases = get_blocking_phases(rollout.plan)
    stopping = next((item.device_name for item in (*admitted, *lost) if item.phase in phases), "")

    waits = _describe_canary_wait(rollout, {uid: item.phase for uid, item in progress_by_uid.items()})
    for target in rollout.targets:
        progress = progress_by_uid.get(target.device_uid)
        phase = progress.phase if progress is not None else TargetPhase.PLANNED
        unmet = None
        if phase is not TargetPhase.SUCCEEDED:
            # All but the canaries wait for the canaries. An untried device also waits for all others.
            held_back = waits if target.wave > 0 else ""
            if target.wave == LAST_WAVE and _has_earlier_work(rollout, progress_by_uid):
                held_back = waits or "it is untried, and goes after all others"
            unmet = explain_target(inputs, rollout, target, progress=progress, stopping=stopping, waits=held_back)
        yield TargetExplanation(target.device_name, target.wave, phase.value, unmet)


def _has_earlier_work(rollout: FrozenRollout, progress: Mapping[str, TargetProgress]) -> bool:
    succeeded = {uid for uid, item in progress.items() if item.phase is TargetPhase.SUCCEEDED}
    return any(target.wave < LAST_WAVE and target.device_uid not in succeeded for target in rollout.targets)


def _describe_canary_wait(rollout: FrozenRollout, phases: Mapping[str, TargetPhase]) -> str:
    canaries = [target for target in rollout.targets if target.wave == 0]
    done = [target for target in canaries if phases.get(target.device_uid) is TargetPhase.SUCCEEDED]
    if len(done) == len(canaries):
        return ""
    left = [target.device_name for target in canaries if target not in done]
    return f"{len(done)} of {len(canaries)} canaries succeeded; waiting for {format_list(left)}"


def explanation_to_json(inputs: ExplainInputs, explanation: RolloutExplanation) -> JsonObject:
    """Return the JSON output form of an explanation."""
    meta = get_object(inputs.rollout, "metadata")
    return {
        "rollout": f"{get_str(meta, 'namespace')}/{get_str(meta, 'name')}",
        "phase": get_str(inputs.rollout, "status", "phase"),
        "at": to_rfc3339(inputs.now),
        "accepted": inputs.accepted,
        "first": explanation.first.to_json() if explanation.first is not None else None,
        "targets": [
            {
                "device": target.device,
                "wave": target.wave,
                "phase": target.phase,
                "unmet": target.unmet.to_json() if target.unmet is not None else None,
            }
            for target in explanation.targets
        ],
    }
