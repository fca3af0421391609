"""Decides which Proposals (pull requests that edit its spec) a rollout needs.

They approve the plan, continue after the canaries, activate or invalidate prepared images, or record a pause or cancel
that was set in the cluster.

A Proposal takes effect only when someone with the required permission merges it. UIDs and hashes are filled in; names
of people and times are omitted. It is needed until its change is in Git or has become obsolete.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.model.names import ROLLOUT_KIND
from gitops_ctl.devices.model.receipt import validate_receipt
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade, find_unused
from gitops_ctl.devices.upgrades.evaluate.activation import build_receipt_reference
from gitops_ctl.devices.upgrades.evaluate.approval_block import build_approval
from gitops_ctl.devices.upgrades.evaluate.control import CANARY_RESUME
from gitops_ctl.devices.upgrades.evaluate.readiness import list_unchecked_targets, needs_all_preflights
from gitops_ctl.devices.upgrades.evaluate.status import RolloutPhase, get_recorded_fence
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import API_VERSION
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_control
from gitops_ctl.devices.upgrades.proposals.canaries import format_resume_text
from gitops_ctl.devices.upgrades.proposals.messages import (
    activation_text,
    approval_text,
    control_text,
    invalidation_text,
)
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.git.forge.proposal_request import DesiredProposal

APPROVAL: Final = "rollout-approval"
ACTIVATION: Final = "rollout-activation"
INVALIDATION: Final = "rollout-invalidation"
CONTROL: Final = "rollout-control"
RESUME: Final = "rollout-resume"
PURPOSES: Final = (APPROVAL, RESUME, ACTIVATION, INVALIDATION, CONTROL)
_INVALIDATION_REASON: Final = "the rollout was cancelled before it was activated"


@dataclass(frozen=True, slots=True)
class GitLocation:
    """The location of a rollout in Git.

    Attributes:
        namespace, source: the GitSource.
        file, document: the file, and the zero-based index of the document in it.
        base: JSON pointer of the object within the document.
        spec: the spec in the accepted revision.
        takes_proposals: False if the GitSource has no way to deliver one.
    """

    namespace: str
    source: str
    file: str
    document: int
    base: str
    spec: JsonObject
    takes_proposals: bool = True


@dataclass(frozen=True, slots=True)
class RolloutProposalInputs:
    """Inputs for planning a rollout's Proposals.

    Attributes:
        preflights: this plan's results, by device name.
        upgrades: the rollout's upgrades; needed only for PrepareOnly, and in the pause after the canaries.
        preflight_s: after this time, approval of a plan with a selector is proposed even if preflights are missing.
        allowed: the non-public networks that image servers may be in, by device name.
        is_outdated: the plan can no longer do what it shows.
        problems: why a target is unhealthy now, by device name; needed only in the pause after the canaries.
    """

    rollout: FrozenRollout
    preflights: Mapping[str, Preflight]
    upgrades: Sequence[Upgrade]
    now: datetime
    preflight_s: float
    allowed: Mapping[str, Sequence[str]] = field(default_factory=dict)
    is_outdated: bool = False
    problems: Mapping[str, str] = field(default_factory=dict)


def proposal_name(rollout: FrozenRollout, purpose: str, location: GitLocation) -> str:
    """Return the Proposal's name. There is one per rollout and purpose."""
    scope = "" if location.namespace == rollout.namespace else f"{rollout.namespace}-"
    return f"{scope}{rollout.name}-{purpose.removeprefix('rollout-')}"


def desired_proposals(inputs: RolloutProposalInputs, location: GitLocation) -> Iterator[DesiredProposal]:
    """Yield the Proposals that a rollout currently needs."""
    for purpose, pointer, block, text in _desired_blocks(inputs, location):
        edits = tuple(_build_edits(location, pointer, block))
        if edits:
            yield DesiredProposal(
                namespace=location.namespace,
                name=proposal_name(inputs.rollout, purpose, location),
                source=location.source,
                subject=build_subject(inputs.rollout),
                purpose=f"{purpose}/{inputs.rollout.namespace}/{inputs.rollout.name}",
                reason=text,
                changes=tuple((location.file, edit) for edit in edits),
            )


def build_subject(rollout: FrozenRollout) -> JsonObject:
    """Build the reference to the rollout that a Proposal holds in `spec.subject`."""
    return {
        "apiVersion": API_VERSION,
        "kind": ROLLOUT_KIND,
        "namespace": rollout.namespace,
        "name": rollout.name,
        "uid": rollout.uid,
    }


def get_approval_deadline(inputs: RolloutProposalInputs) -> datetime | None:
    """Return the time at which approval is proposed even if some devices have not reported their preflight checks.

    Return None if the rollout does not await approval, or all devices have reported.
    """
    created = get_str(inputs.rollout.obj, "status", "frozenPlan", "createdAt")
    if _get_phase(inputs) != RolloutPhase.AWAITING_APPROVAL or not created or _has_all_preflights(inputs):
        return None
    return from_rfc3339(created) + timedelta(seconds=inputs.preflight_s)


def _desired_blocks(inputs: RolloutProposalInputs, location: GitLocation) -> Iterator[tuple[str, str, JsonObject, str]]:
    """Yield each Proposal that the rollout needs: its purpose, the spec field, that field's value, a description."""
    rollout = inputs.rollout
    if rollout.deleting or not location.takes_proposals:
        return
    if _needs_approval(inputs, location):
        text = approval_text(rollout, inputs.preflights, inputs.allowed)
        yield APPROVAL, "approval", build_approval(rollout, inputs.preflights), text
    yield from _prepared_blocks(inputs, location)
    live = parse_control(get_object(rollout.obj, "spec"))
    declared = parse_control(location.spec)
    if _needs_resume(rollout, location):
        text = format_resume_text(rollout, inputs.upgrades, inputs.problems)
        yield RESUME, "control", {"revision": live.revision + 1}, text
    if live.revision > declared.revision and not live.is_neutral:
        reason = get_str(rollout.obj, "spec", "control", "reason")
        control: dict[str, JsonValue] = {"revision": live.revision}
        control |= {name: True for name, is_set in (("pause", live.pause), ("cancel", live.cancel)) if is_set}
        yield CONTROL, "control", {**control, "reason": reason} if reason else control, control_text(rollout, live)


def _needs_approval(inputs: RolloutProposalInputs, location: GitLocation) -> bool:
    if _get_phase(inputs) != RolloutPhase.AWAITING_APPROVAL or inputs.rollout.approved:
        return False
    if get_str(location.spec, "approval", "planHash") == inputs.rollout.plan_hash:
        return False
    if inputs.is_outdated:
        return False
    if needs_all_preflights(inputs.rollout):
        return not list_unchecked_targets(inputs.rollout, inputs.preflights)
    due = get_approval_deadline(inputs)
    return due is None or due <= inputs.now


def waits_after_canaries(rollout: FrozenRollout) -> bool:
    """Return True if a rollout pauses after its canaries, and can still go on."""
    status = get_object(rollout.obj, "status")
    is_paused = get_str(status, "phase") == RolloutPhase.PAUSED and is_true(status, CANARY_RESUME)
    return is_paused and get_recorded_fence(rollout.obj) is None


def _needs_resume(rollout: FrozenRollout, location: GitLocation) -> bool:
    """Return True if the pause after the canaries has begun, and no other control is on its way."""
    live = parse_control(get_object(rollout.obj, "spec"))
    is_settled = live.is_neutral and live == parse_control(location.spec)
    return is_settled and waits_after_canaries(rollout)


def _prepared_blocks(
    inputs: RolloutProposalInputs, location: GitLocation
) -> Iterator[tuple[str, str, JsonObject, str]]:
    """Yield the Proposal for a PrepareOnly rollout's unused images, as (purpose, spec field, value, description).

    It activates them if the rollout prepared every device, or invalidates them if it was cancelled. Nothing is yielded
    once Git has that field, and no activation once one has begun.
    """
    rollout = inputs.rollout
    if rollout.plan.strategy != PREPARE_ONLY:
        return
    receipts = _collect_receipts(inputs)
    if not receipts:
        return
    fields: dict[str, JsonValue] = {"planHash": rollout.plan_hash, "receipts": list(receipts.values())}
    is_scheduled = "activationApproval" in location.spec or "activationWindow" in get_object(location.spec, "plan")
    is_complete = len(receipts) == len(rollout.targets) and not is_scheduled
    has_begun = any(upgrade.binding.prepared_upgrade_uid for upgrade in inputs.upgrades)
    if _get_phase(inputs) == RolloutPhase.SUCCEEDED and is_complete and not has_begun:
        yield ACTIVATION, "activationApproval", fields, activation_text(rollout, len(receipts))
    if _get_phase(inputs) == RolloutPhase.CANCELLED and "preparationInvalidation" not in location.spec:
        text = invalidation_text(rollout, list(receipts))
        yield INVALIDATION, "preparationInvalidation", {**fields, "reason": _INVALIDATION_REASON}, text


def _collect_receipts(inputs: RolloutProposalInputs) -> dict[str, JsonObject]:
    """Return references to the valid receipts of prepared, still unused images, by device name in plan order."""
    prepared = {upgrade.binding.device_uid: upgrade for upgrade in find_unused(inputs.upgrades)}
    receipts: dict[str, JsonObject] = {}
    for target in inputs.rollout.targets:
        upgrade = prepared.get(target.device_uid)
        if upgrade is not None and upgrade.receipt is not None and not validate_receipt(upgrade.receipt):
            receipts[target.device_name] = build_receipt_reference(upgrade)
    return receipts


def _has_all_preflights(inputs: RolloutProposalInputs) -> bool:
    return all(target.device_name in inputs.preflights for target in inputs.rollout.targets)


def _get_phase(inputs: RolloutProposalInputs) -> str:
    return get_str(inputs.rollout.obj, "status", "phase")


def _build_edits(location: GitLocation, key: str, after: JsonObject) -> Iterator[YamlEdit]:
    """Yield the YAML edits that turn `spec.<key>` into `after`, one for each field that differs.

    If Git lacks the key, a single edit adds the whole object.
    """
    pointer = f"{location.base}/spec/{key}"
    if key not in location.spec:
        yield YamlEdit(document=location.document, pointer=pointer, op="add", after=after)
        return
    before = get_object(location.spec, key)
    for name in sorted({*before, *after}):
        current = before.get(name)
        desired = after.get(name)
        at = f"{pointer}/{name}"
        if name not in after:
            yield YamlEdit(document=location.document, pointer=at, op="remove", before=current)
        elif name not in before:
            yield YamlEdit(document=location.document, pointer=at, op="add", after=desired)
        elif current != desired:
            yield YamlEdit(document=location.document, pointer=at, op="replace", before=current, after=desired)
