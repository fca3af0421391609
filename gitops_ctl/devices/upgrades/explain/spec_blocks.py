"""Builds the spec blocks that a user signs: control, activation, invalidation and recovery.

UIDs, hashes and claims come from the cluster, and everything else from the command line. Names and times are omitted
because they come from the signature.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, get_condition
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.model.names import ROLLOUT_ENDED_PHASES
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade, find_unused
from gitops_ctl.devices.upgrades.drain.model import TIMED_OUT
from gitops_ctl.devices.upgrades.evaluate.activation import build_receipt_reference
from gitops_ctl.devices.upgrades.evaluate.control import CANARY_RESUME
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl, parse_control

CONTROL: Final = "/spec/control"
ACTIVATION: Final = "/spec/activationApproval"
INVALIDATION: Final = "/spec/preparationInvalidation"
RECOVERY: Final = "/spec/recovery"


@dataclass(frozen=True, slots=True)
class LiveRollout:
    """A live rollout and its upgrades, oldest first."""

    obj: JsonObject
    upgrades: Sequence[Upgrade]

    @property
    def name(self) -> str:
        return f"{get_str(self.obj, 'metadata', 'namespace')}/{get_str(self.obj, 'metadata', 'name')}"

    @property
    def phase(self) -> str:
        return get_str(self.obj, "status", "phase") or "not planned"

    @property
    def plan_hash(self) -> str:
        return get_str(self.obj, "status", "frozenPlan", "hash")

    @property
    def targets(self) -> Sequence[JsonObject]:
        return get_objects(self.obj, "status", "frozenPlan", "targets")

    def state_error(self, message: str, hint: str = "") -> Refused:
        """Build the error for a rollout whose state does not allow the block."""
        return Refused(message, code=ErrorCode.ROLLOUT_STATE, subject=self.name, hint=hint)


def build_pause(live: LiveRollout, declared: JsonObject, *, reason: str) -> JsonObject:
    """Build the `spec.control` that pauses a rollout, or copy the live one if it already does.

    Args:
        declared: the document's `spec` in the checkout. The new revision is above its revision too.

    Raises:
        Refused: the rollout has finished or is cancelled.
    """
    _require_open(live)
    control = parse_control(get_object(live.obj, "spec"))
    if control.cancel:
        raise live.state_error("is cancelled, so there is nothing to pause")
    if control.pause:
        return _copy_live_control(live)
    return _build_next_control(live, declared, pause=True, cancel=False, reason=reason)


def build_resume(live: LiveRollout, declared: JsonObject, *, reason: str) -> JsonObject:
    """Build a control that resumes a paused rollout, starts the wave after the canaries, or retries a drain.

    Raises:
        Refused: the rollout is not waiting for a resume.
    """
    _require_open(live)
    control = parse_control(get_object(live.obj, "spec"))
    if control.cancel:
        raise live.state_error("is cancelled and cannot be resumed", "create a new rollout for the remaining devices")
    waits = get_str(get_condition(get_object(live.obj, "status"), CANARY_RESUME) or {}, "status") == "True"
    timed_out = any(get_str(item, "reason") == TIMED_OUT for item in get_objects(live.obj, "status", "targets"))
    if not (control.pause or waits or timed_out):
        raise live.state_error("is not waiting for a resume", f"see `gitops-ctl explain rollout {live.name}`")
    return _build_next_control(live, declared, pause=False, cancel=False, reason=reason)


def build_cancel(live: LiveRollout, declared: JsonObject, *, reason: str) -> JsonObject:
    """Build a control that cancels, or copy the live control if it already does.

    Raises:
        Refused: the rollout has succeeded and has no prepared devices.
    """
    if live.phase == "Succeeded" and not _get_receipts(live):
        raise live.state_error("has succeeded: there is nothing to cancel")
    control = parse_control(get_object(live.obj, "spec"))
    if control.cancel:
        return _copy_live_control(live)
    return _build_next_control(live, declared, pause=control.pause, cancel=True, reason=reason)


def _require_open(live: LiveRollout) -> None:
    if live.phase in ROLLOUT_ENDED_PHASES:
        raise live.state_error(f"is {live.phase} and cannot be paused or resumed")


def _build_next_control(
    live: LiveRollout, declared: JsonObject, *, pause: bool, cancel: bool, reason: str
) -> JsonObject:
    """Build a control whose revision is above both the live one and the checkout's, which may not be applied yet."""
    revision = max(parse_control(get_object(live.obj, "spec")).revision, parse_control(declared).revision) + 1
    return _control_to_json(RolloutControl(revision, pause, cancel), reason)


def _copy_live_control(live: LiveRollout) -> JsonObject:
    spec = get_object(live.obj, "spec")
    return _control_to_json(parse_control(spec), get_str(spec, "control", "reason"))


def _control_to_json(control: RolloutControl, reason: str) -> JsonObject:
    obj: dict[str, JsonValue] = {"revision": control.revision, "pause": control.pause, "cancel": control.cancel}
    return {**obj, "reason": reason} if reason else obj


def build_activation(live: LiveRollout, *, not_before: str, not_after: str) -> JsonObject:
    """Build the approval that activates all prepared devices within a window.

    Raises:
        Refused: not every device is prepared.
    """
    _require_prepared_plan(live)
    if live.phase != "Succeeded":
        raise live.state_error(f"is {live.phase}: devices can be activated only when all of them are prepared")
    receipts = _get_receipts(live)
    missing = [get_str(target, "deviceName") for target in live.targets if get_str(target, "deviceUID") not in receipts]
    if missing:
        raise live.state_error(f"{len(missing)} of {len(live.targets)} devices have no receipt: {format_list(missing)}")
    return {
        "planHash": live.plan_hash,
        "receipts": list(receipts.values()),
        "notBefore": not_before,
        "notAfter": not_after,
    }


def build_invalidation(live: LiveRollout, *, reason: str) -> JsonObject:
    """Build the block that invalidates all preparations that were not activated.

    Raises:
        Refused: the rollout is not cancelled, or nothing is prepared.
    """
    _require_prepared_plan(live)
    if live.phase != "Cancelled":
        raise live.state_error(f"is {live.phase}: only a cancelled rollout can be invalidated", "cancel it first")
    receipts = _get_receipts(live)
    if not receipts:
        raise live.state_error("has no receipt to invalidate")
    return {"planHash": live.plan_hash, "reason": reason, "receipts": list(receipts.values())}


def _require_prepared_plan(live: LiveRollout) -> None:
    strategy = get_str(live.obj, "spec", "plan", "strategy", default="Reload")
    if strategy != PREPARE_ONLY:
        raise live.state_error(f"has the strategy {strategy}, which prepares nothing")


def _get_receipts(live: LiveRollout) -> Mapping[str, JsonObject]:
    """Return a reference to each prepared image that is not yet activated, by device UID, in plan order."""
    by_device = {
        upgrade.binding.device_uid: upgrade for upgrade in find_unused(live.upgrades) if upgrade.receipt is not None
    }
    ordered = (by_device.get(get_str(target, "deviceUID")) for target in live.targets)
    return {upgrade.binding.device_uid: build_receipt_reference(upgrade) for upgrade in ordered if upgrade is not None}


def build_recovery(live: LiveRollout, *, device: str, outcome: str, reason: str) -> JsonObject:
    """Build the `spec.recovery` that attests the `outcome` of a device's unsettled upgrade, and quotes its claims.

    Raises:
        Refused: the device has no open upgrade.
    """
    upgrade = _find_open_upgrade(live.upgrades, device)
    if upgrade is None:
        known = sorted({upgrade.device_name for upgrade in live.upgrades if not upgrade.is_released})
        hint = f"devices with an open upgrade: {format_list(known)}" if known else "all its upgrades are settled"
        raise live.state_error(f"has no open upgrade for device {device}", hint)
    claims: list[JsonValue] = [{"stage": claim.stage, "claimedAt": claim.claimed_at_text} for claim in upgrade.claims]
    return {"leafUID": upgrade.uid, "claims": claims, "outcome": outcome, "reason": reason}


def _find_open_upgrade(upgrades: Iterable[Upgrade], device: str) -> Upgrade | None:
    candidates = [upgrade for upgrade in upgrades if upgrade.device_name == device and not upgrade.is_released]
    return candidates[-1] if candidates else None
