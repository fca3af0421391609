"""Decides whether prepared devices may be activated.

The approval must name every receipt of the rollout exactly. Whether it arrived in time is decided by the manager's
clock, never by a field of the document, and only once: time does not undo an accepted activation.
"""

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.encoding import order_fields, sha256_json
from gitops_ctl.devices.model.receipt import source_identity_hash, validate_receipt
from gitops_ctl.devices.model.reload_window import parse_reload_window
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.evaluate.approval import REVOKED
from gitops_ctl.devices.upgrades.evaluate.authorization import NOT_FROM_GIT, GitBlock
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import Activation
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget, image_source

INVALID: Final = "ActivationAuthorizationInvalid"
AUTHORIZED: Final = "ActivationAuthorized"
_FIELDS: Final = ("planHash", "receipts", "notBefore", "notAfter")


class ActivationState(enum.Enum):
    """Result of evaluating an activation approval."""

    NONE = enum.auto()
    """There is no approval."""
    AUTHORIZED = enum.auto()
    REFUSED = enum.auto()
    UNKNOWN = enum.auto()
    """Cannot be decided yet, so nothing is written."""


@dataclass(frozen=True, slots=True)
class ActivationDecision:
    """The decision on an activation approval.

    Attributes:
        activations: one per frozen target, by device UID.
        record: the new `status.activation`, or None to leave it unchanged.
    """

    state: ActivationState
    reason: str = ""
    message: str = ""
    activations: Mapping[str, Activation] | None = None
    record: JsonObject | None = None


def authorization_hash(approval: JsonObject, *, campaign_uid: str) -> str:
    """Compute the hash that binds an activation upgrade to its approval.

    Raises:
        ValueError: a timestamp is missing or invalid, which the API server does not allow.
    """
    receipts = sorted(get_objects(approval, "receipts"), key=lambda item: get_str(item, "deviceUID"))
    obj: dict[str, JsonValue] = {
        "protocol": names.ACTIVATION_PROTOCOL,
        "campaignUID": campaign_uid,
        "planHash": get_str(approval, "planHash"),
        "receipts": [order_fields(item, names.ACTIVATION_RECEIPT_FIELDS) for item in receipts],
        "notBefore": _format_time(approval, "notBefore"),
        "notAfter": _format_time(approval, "notAfter"),
        "approvedBy": get_str(approval, "approvedBy"),
        "approvedAt": _format_time(approval, "approvedAt"),
    }
    return sha256_json(order_fields(obj, names.ACTIVATION_FIELDS))


def build_receipt_reference(prepared: Upgrade) -> JsonObject:
    """Return the entry by which an activation approval or an invalidation names a preparation."""
    return {
        "deviceUID": prepared.binding.device_uid,
        "upgradeUID": prepared.uid,
        "receiptHash": get_str(prepared.receipt or {}, "receiptHash"),
    }


def _format_time(obj: JsonObject, name: str) -> str:
    timestamp = get_time(obj, name)
    if timestamp is None:
        raise ValueError(f"{name} is not a valid timestamp")
    return to_rfc3339(timestamp)


def evaluate_activation(
    rollout: FrozenRollout, block: GitBlock, prepared: Mapping[str, Upgrade], *, now: datetime, has_begun: bool = False
) -> ActivationDecision:
    """Decide whether `spec.activationApproval` authorizes the activation of the rollout's prepared devices.

    It must come from Git, name the plan and every receipt, and be seen before its window closes. An accepted approval
    is recorded with its approver and commit. A revocation undoes it, but neither a later commit nor time does.

    Args:
        block: `/spec/activationApproval` in Git.
        prepared: each target's upgrade, by device UID.
        has_begun: an activation upgrade exists, which implies that the approval was accepted.
    """
    approval = _get_approval(rollout)
    recorded = _get_record(rollout)
    if not approval:
        return ActivationDecision(ActivationState.NONE)
    approver = block.get_author(approval, verb="activate", fields=_FIELDS)
    same = bool(recorded) and get_str(recorded, "authorizationHash") == _try_hash(rollout)
    # A revocation lasts even if its commit can no longer be checked. Only a newly authorized approval lifts it.
    revoked = (block.known and block.revoked) or (same and approver is None and get_str(recorded, "reason") == REVOKED)
    is_accepted = not revoked and (has_begun or is_activation_accepted(rollout))
    if not block.known and not is_accepted and not revoked:
        return ActivationDecision(ActivationState.UNKNOWN, message="the accepted revision has not been read yet")
    person, commit = (approver.person, approver.commit) if approver is not None else ("", "")
    if same and (approver is None or is_accepted):
        person = get_str(recorded, "person")
        commit = get_str(recorded, "commit")
    mismatch = next(_validate(rollout, approval, prepared, None), "")
    problem = mismatch if is_accepted else mismatch or next(_validate(rollout, approval, prepared, now), "")
    if revoked:
        reason = REVOKED
        message = f"{person or 'the approver'} or the approving commit was revoked; no further activation starts"
    elif not is_accepted and approver is None:
        reason = NOT_FROM_GIT
        message = f"the activation approval has no effect: {block.message or 'it is not in the accepted revision'}"
    else:
        reason, message = (INVALID, problem) if problem else (AUTHORIZED, "")
    outcome = ActivationState.AUTHORIZED if reason == AUTHORIZED else ActivationState.REFUSED
    activations = None if mismatch else _build_activations(rollout, approval, prepared)
    # A receipt that mismatches later does not withdraw an accepted approval.
    kept = is_accepted and outcome is ActivationState.REFUSED
    record = None if kept else _build_record(rollout, reason, person=person, commit=commit, now=now)
    return ActivationDecision(outcome, reason, message, activations, record)


def evaluate_scheduled_activation(
    rollout: FrozenRollout, prepared: Mapping[str, Upgrade], *, now: datetime
) -> ActivationDecision:
    """Decide whether the prepared devices of a plan with an `activationWindow` may be activated.

    The approval of the plan covers the reloads, as it does with the strategy Reload, and the pipeline enforces it.
    Each receipt must match the plan.
    """
    if any(upgrade.phase != "Prepared" for upgrade in prepared.values()):
        return ActivationDecision(ActivationState.NONE)
    approval: JsonObject = {
        **get_object(rollout.obj, "spec", "approval"),
        **rollout.plan.activation_window,
        "receipts": [build_receipt_reference(upgrade) for upgrade in prepared.values()],
    }
    if mismatch := next(_validate(rollout, approval, prepared, None), ""):
        return ActivationDecision(ActivationState.REFUSED, INVALID, mismatch)

    record: JsonObject | None = None
    if rollout.approved and not _get_record(rollout):
        record = {**get_object(rollout.obj, "status", "approval"), "reason": AUTHORIZED, "validatedAt": to_rfc3339(now)}
    activations = _build_activations(rollout, approval, prepared)
    return ActivationDecision(ActivationState.AUTHORIZED, AUTHORIZED, activations=activations, record=record)


def is_activation_accepted(rollout: FrozenRollout) -> bool:
    """Return True if the rollout's status records the activation approval in its spec as valid."""
    recorded = _get_record(rollout)
    return get_bool(recorded, "valid") and get_str(recorded, "authorizationHash") == _try_hash(rollout)


def _get_approval(rollout: FrozenRollout) -> JsonObject:
    return get_object(rollout.obj, "spec", "activationApproval")


def _get_record(rollout: FrozenRollout) -> JsonObject:
    return get_object(rollout.obj, "status", "activation")


def _try_hash(rollout: FrozenRollout) -> str:
    """Return the hash of the rollout's activation approval, or "" if one of its timestamps is missing or invalid."""
    try:
        return authorization_hash(_get_approval(rollout), campaign_uid=rollout.uid)
    except ValueError:
        return ""


def _build_record(rollout: FrozenRollout, reason: str, *, person: str, commit: str, now: datetime) -> JsonObject | None:
    """Return the new `status.activation`, or None if it is unchanged."""
    fields: dict[str, JsonValue] = {
        "planHash": get_str(_get_approval(rollout), "planHash"),
        "valid": reason == AUTHORIZED,
        "reason": reason,
        "person": person,
        "commit": commit,
        "authorizationHash": _try_hash(rollout),
    }
    desired = {name: value for name, value in fields.items() if value != ""}
    same = {name: value for name, value in _get_record(rollout).items() if name != "validatedAt"} == desired
    return None if same else {**desired, "validatedAt": to_rfc3339(now)}


def _validate(
    rollout: FrozenRollout, approval: JsonObject, prepared: Mapping[str, Upgrade], now: datetime | None
) -> Iterator[str]:
    if rollout.plan.strategy != PREPARE_ONLY:
        yield f"the plan's strategy is {rollout.plan.strategy}, so nothing is prepared"
    if get_str(approval, "planHash") != rollout.plan_hash:
        yield f"the activation approval is for {get_str(approval, 'planHash')}, but the plan is {rollout.plan_hash}"
    yield from _validate_window(approval, now)
    references = {get_str(item, "deviceUID"): item for item in get_objects(approval, "receipts")}
    if len(references) != len(get_objects(approval, "receipts")) or references.keys() != rollout.by_device.keys():
        yield f"the approval needs exactly one receipt for each of the {len(rollout.targets)} targets"
        return
    for target in rollout.targets:
        problem = _validate_reference(rollout, target, references[target.device_uid], prepared.get(target.device_uid))
        if problem:
            yield f"{target.device_name}: {problem}"


def _validate_window(approval: JsonObject, now: datetime | None) -> Iterator[str]:
    opens = get_time(approval, "notBefore")
    closes = get_time(approval, "notAfter")
    if opens is None or closes is None or opens >= closes:
        yield "the approval has no valid window: set notBefore and a later notAfter"
    elif get_time(approval, "approvedAt") is None:
        yield "approvedAt is missing"
    elif now is not None and now > closes:
        yield f"the window closed at {to_rfc3339(closes)}, before the manager saw the approval"


def _validate_reference(
    rollout: FrozenRollout, target: FrozenTarget, reference: JsonObject, upgrade: Upgrade | None
) -> str:
    """Return why an activation approval's receipt entry does not match what was prepared on the target, or ""."""
    if upgrade is None or upgrade.receipt is None or upgrade.phase != "Prepared":
        return (
            f"it is not prepared: upgrade {target.child_name} is {upgrade.phase if upgrade is not None else 'missing'}"
        )
    receipt = upgrade.receipt
    problem = validate_receipt(receipt)
    if problem:
        return problem
    desired = {
        "upgradeUID": upgrade.uid,
        "deviceUID": target.device_uid,
        "nodeUID": target.node_uid,
        "physicalIdentity": target.physical_identity,
        "deviceGeneration": target.device_generation,
        "campaignUID": rollout.uid,
        "planHash": rollout.plan_hash,
        "policyUID": rollout.frozen.uid,
        "targetVersion": rollout.plan.target_version,
        "sourceDigest": f"sha256:{target.source.sha256}",
        "sourceIdentityHash": source_identity_hash(image_source(target)),
    }
    differing = [name for name, value in desired.items() if receipt.get(name) != value]
    differing += [name for name in ("upgradeUID", "receiptHash") if reference.get(name) != receipt.get(name)]
    if differing:
        return f"its receipt differs in {', '.join(dict.fromkeys(differing))}"
    validated = get_str(receipt, "validatedVersion")
    return "" if matches_target(validated, rollout.plan.target_version) else f"{validated} is prepared on it"


def _build_activations(
    rollout: FrozenRollout, approval: JsonObject, prepared: Mapping[str, Upgrade]
) -> Mapping[str, Activation]:
    window = parse_reload_window(approval)
    assert window is not None
    hashed = authorization_hash(approval, campaign_uid=rollout.uid)
    return {
        uid: Activation(
            prepared_name=prepared[uid].name,
            prepared_uid=prepared[uid].uid,
            receipt_hash=get_str(prepared[uid].receipt or {}, "receiptHash"),
            authorization_hash=hashed,
            window=window,
        )
        for uid in rollout.by_device
    }
