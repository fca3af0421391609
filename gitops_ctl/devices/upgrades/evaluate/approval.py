"""Decides whether a frozen plan is approved.

An approval names the exact plan hash and must come from a commit by someone with the verb `approve`. Once accepted, it
is recorded and stays valid even if the trust root changes. Revoking the approver or the commit ends it.
"""

import enum
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.upgrades.evaluate.authorization import NOT_FROM_GIT, GitBlock
from gitops_ctl.trust.provenance import FieldOrigin

EXACT: Final = "ExactPlanApproved"
REQUIRED: Final = "ApprovalRequired"
HASH_MISMATCH: Final = "ApprovalHashMismatch"
REVOKED: Final = "ApproverRevoked"


class ApprovalState(enum.Enum):
    """Result of evaluating an approval."""

    REQUIRED = enum.auto()
    """There is no approval, or it has no effect."""
    APPROVED = enum.auto()
    MISMATCH = enum.auto()
    """The approval comes from Git but names another plan, which fails the rollout."""
    UNKNOWN = enum.auto()
    """Cannot be decided yet, so nothing is written."""


@dataclass(frozen=True, slots=True)
class ApprovalDecision:
    """The decision on an approval.

    Attributes:
        reason, message: for the status and the condition.
        person, commit: the approver and the commit of an authorized approval.
        is_new: the status does not record this decision yet.
    """

    state: ApprovalState
    reason: str
    message: str
    plan_hash: str = ""
    person: str = ""
    commit: str = ""
    is_new: bool = False

    def to_json(self, *, now: datetime) -> JsonObject | None:
        """Return `status.approval`, or None if there is no approval to record."""
        if not self.plan_hash:
            return None
        obj: dict[str, JsonValue] = {
            "planHash": self.plan_hash,
            "valid": self.state is ApprovalState.APPROVED,
            "reason": self.reason,
            "validatedAt": to_rfc3339(now),
        }
        return obj | {name: value for name, value in (("person", self.person), ("commit", self.commit)) if value}


def evaluate_approval(rollout: JsonObject, block: GitBlock) -> ApprovalDecision:
    """Decide whether `spec.approval` approves a rollout's frozen plan. `block` is `/spec/approval` in Git.

    It must name the plan's hash, and come from a commit by an authorized person. Once it is recorded as valid, only a
    revocation ends it.
    """
    frozen = get_str(rollout, "status", "frozenPlan", "hash")
    live = get_object(rollout, "spec", "approval")
    recorded = get_object(rollout, "status", "approval")
    if _is_recorded(recorded, frozen):
        return _recheck_recorded(recorded, block)
    if not live:
        return ApprovalDecision(ApprovalState.REQUIRED, REQUIRED, f"waiting for approval of {frozen}")
    if not block.known:
        return ApprovalDecision(ApprovalState.UNKNOWN, REQUIRED, "the accepted revision has not been read yet")
    plan_hash = get_str(live, "planHash")
    fields = ("planHash", "acceptedRestarts", "acceptedDown", "acceptedRemovals")
    approver = block.get_author(live, verb="approve", fields=fields)
    if approver is None:
        cause = block.message or "it is not in the accepted revision"
        message = f"the approval in the cluster has no effect: {cause}"
        reason = REVOKED if get_str(recorded, "reason") == REVOKED else NOT_FROM_GIT
        return _build_decision(ApprovalState.REQUIRED, reason, message, plan_hash=plan_hash, recorded=recorded)
    if plan_hash != frozen:
        message = f"{approver.person} approved {plan_hash}, but the plan is {frozen}"
        return _build_decision(
            ApprovalState.MISMATCH, HASH_MISMATCH, message, plan_hash=plan_hash, recorded=recorded, approver=approver
        )
    message = f"{approver.person} approved the exact plan in commit {approver.commit[:12]}"
    return _build_decision(
        ApprovalState.APPROVED, EXACT, message, plan_hash=plan_hash, recorded=recorded, approver=approver
    )


def _is_recorded(recorded: JsonObject, frozen: str) -> bool:
    return get_bool(recorded, "valid") and get_str(recorded, "planHash") == frozen


def _recheck_recorded(recorded: JsonObject, block: GitBlock) -> ApprovalDecision:
    person = get_str(recorded, "person")
    commit = get_str(recorded, "commit")
    plan_hash = get_str(recorded, "planHash")
    if block.known and block.revoked:
        message = f"{person or 'the approver'} or commit {commit[:12]} was revoked: create and approve a new rollout"
        return ApprovalDecision(ApprovalState.REQUIRED, REVOKED, message, plan_hash, is_new=True)
    return ApprovalDecision(
        ApprovalState.APPROVED, EXACT, f"{person} approved the exact plan", plan_hash, person, commit
    )


def _build_decision(
    state: ApprovalState,
    reason: str,
    message: str,
    *,
    plan_hash: str,
    recorded: JsonObject,
    approver: FieldOrigin | None = None,
) -> ApprovalDecision:
    same = (get_str(recorded, "planHash"), get_str(recorded, "reason")) == (plan_hash, reason)
    person, commit = ("", "") if approver is None else (approver.person, approver.commit)
    return ApprovalDecision(state, reason, message, plan_hash, person, commit, is_new=not same)
