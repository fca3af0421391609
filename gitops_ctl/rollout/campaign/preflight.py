"""What the read-only checks of a worker mean for a target, before and after the approval (rollouts.md, section 9.4).  Pure."""

from dataclasses import replace
from typing import Final

from gitops_ctl.core.conditions import listed
from gitops_ctl.fleet.device import Device
from gitops_ctl.rollout.campaign.progress import TargetPhase, TargetStanding
from gitops_ctl.rollout.plan.campaign_state import CampaignState
from gitops_ctl.rollout.refusal import Reason, Refusal

_REASONS: Final = {
    "Netconf": "NetconfUnavailable",
    "Gnoi": "GnoiUnavailable",
    "Source": "SourceUnreachable",
    "Spool": "SpoolFull",
    "FlashSpace": "FlashSpaceInsufficient",
    "InstallMode": "NotInstallMode",
    "Quiescent": "DeviceNotQuiescent",
    "SavedConfiguration": "UnsavedConfiguration",
}
_SECOND_REASONS: Final = ("NotProvisioned", "TargetAlreadyRuns", "SourceDigestMismatch", "ReleaseUnsupported")
"""Of the checks that have several.  A stored check has no member for its reason: the worker puts it before the message."""


def preflight_refusal(device: Device | None, campaign: CampaignState, name: str) -> Refusal | None:
    """None once the device of that name has passed its checks for exactly this plan."""
    found = device.preflight_of(campaign.uid) if device is not None else None
    if found is None or found.plan_hash != campaign.plan_hash:
        return Refusal(Reason.PREFLIGHT, f"the preflight of {name} for this plan has not been done yet")
    if found.result in {"Passed", "Warned"}:
        return None
    failed = [check for check in found.checks if check.status in {"Fail", "Unknown"}]
    which = listed([f"{one.name} ({one.message})" for one in failed]) or "no check"
    reason = _reason(failed[0].name, failed[0].message) if failed else ""
    return Refusal(Reason.PREFLIGHT, f"the preflight of {name} failed: {which}", check=reason)


def _reason(check: str, message: str) -> str:
    said = message.partition(":")[0]
    return said if said in _SECOND_REASONS else _REASONS.get(check, check)


def before_approval(standing: TargetStanding, device: Device | None, campaign: CampaignState) -> TargetStanding:
    """A target that has not begun, with what its preflight came to."""
    if standing.phase not in {TargetPhase.PLANNED, TargetPhase.WAITING}:
        return standing
    refusal = preflight_refusal(device, campaign, standing.device_name)
    reason, message = ("PreflightPassed", "") if refusal is None else (refusal.target_reason, refusal.message)
    return replace(standing, phase=TargetPhase.PLANNED, reason=reason, message=message)
