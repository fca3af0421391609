"""Pull request descriptions for approval, activation, invalidation and control.

The text is stable while its inputs are unchanged. It contains no secrets: URLs are reduced to scheme, host, port and
path.
"""

from collections.abc import Mapping, Sequence
from typing import Final
from urllib.parse import urlsplit

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, RolloutControl
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.plan.warnings import rollout_warnings
from gitops_ctl.devices.upgrades.proposals.plan_summary import summarize_plan

_NO_CHECK: Final = "not run yet"
_BAD: Final = frozenset({"Fail", "Unknown"})


def approval_text(
    rollout: FrozenRollout, preflights: Mapping[str, Preflight], allowed: Mapping[str, Sequence[str]]
) -> str:
    """Describe a plan for its approvers.

    Args:
        preflights: this plan's results, by device name.
        allowed: the non-public networks that each device's worker accepts images from, by device name.
    """
    name = f"{rollout.namespace}/{rollout.name}"
    family = rollout.plan.image_family or "not declared"
    lines = [
        f"Approve rollout {name}: {rollout.plan.target_version} on {len(rollout.targets)} devices",
        "Nothing starts until this is merged. Devices then start one by one, within the budgets, canaries first.",
        f"Plan hash: {rollout.plan_hash}",
        f"Image: sha256 {rollout.plan.sha256}, family {family}, strategy {rollout.plan.strategy}",
        f"Policy: {rollout.frozen.namespace}/{rollout.frozen.name}, epoch {rollout.effective.number}",
        *summarize_plan(rollout, allowed),
        *(f"Warning: {warning}" for warning in rollout_warnings(rollout, preflights)),
        "Targets in start order: wave, device, running version -> target, source, preflight",
        *(
            _format_target(rollout, target, preflights.get(target.device_name))
            for target in sort_targets(rollout.targets)
        ),
        (
            f"By hand: add `approval: {{planHash: {rollout.plan_hash}}}` to the rollout's spec, in a commit signed "
            "by someone with the verb approve; `gitops-ctl approve` prepares it."
        ),
    ]
    return "\n".join(lines)


def activation_text(rollout: FrozenRollout, receipts: int) -> str:
    """Describe the activation of prepared devices."""
    name = f"{rollout.namespace}/{rollout.name}"
    return "\n".join(
        (
            f"Activate rollout {name}: {rollout.plan.target_version} is prepared on {receipts} devices",
            "Once the window is open, every device reboots into this version, one by one and within the budgets.",
            (
                "Before you merge, choose a window: add notBefore and notAfter to activationApproval in your own "
                "signed commit on this branch. Without them, the rollout is held."
            ),
            f"Plan hash: {rollout.plan_hash}",
            f"Policy: {rollout.frozen.namespace}/{rollout.frozen.name}, epoch {rollout.effective.number}",
            f"Devices: {format_list([target.device_name for target in sort_targets(rollout.targets)], limit=100)}",
            f"By hand: `gitops-ctl rollout activate {name}` prepares the same block with your window.",
        )
    )


def invalidation_text(rollout: FrozenRollout, devices: Sequence[str]) -> str:
    """Describe the invalidation of prepared devices."""
    name = f"{rollout.namespace}/{rollout.name}"
    return "\n".join(
        (
            f"Invalidate what rollout {name} prepared on {len(devices)} devices",
            ("The rollout was cancelled before activation. No other rollout can use its devices until this is merged."),
            "Nothing is deleted on a device. Write your own reason before you merge.",
            f"Plan hash: {rollout.plan_hash}",
            f"Devices: {format_list(list(devices), limit=100)}",
            f"By hand: `gitops-ctl rollout invalidate {name}` prepares the same block.",
            (
                "If the verb recover needs two people, do it by hand: the second person runs the command with "
                "`--consent` and commits that first."
            ),
        )
    )


def control_text(rollout: FrozenRollout, control: RolloutControl) -> str:
    """Describe a control that was set in the cluster and is now proposed for Git."""
    name = f"{rollout.namespace}/{rollout.name}"
    action = "cancelled" if control.cancel else "paused"
    return "\n".join(
        (
            f"Rollout {name} was {action} in the cluster: revision {control.revision}",
            ("This is already in effect and stays so. Merging records it in Git, so that later commits build on it."),
            "The requester and time are omitted; the values in the cluster are kept.",
            f"By hand: `gitops-ctl rollout {'cancel' if control.cancel else 'pause'} {name}` prepares the same block.",
        )
    )


def sort_targets(targets: Sequence[FrozenTarget]) -> Sequence[FrozenTarget]:
    """Sort targets in start order."""
    return sorted(targets, key=lambda target: (target.wave, target.device_name))


def _format_target(rollout: FrozenRollout, target: FrozenTarget, preflight: Preflight | None) -> str:
    running = (preflight.running_version if preflight is not None else "") or "unknown"
    source = f"{target.source.name} ({_redact_url(target.source.url)})" if target.source.url else target.source.name
    wave = "canary" if target.wave == 0 else f"wave {target.wave}"
    return f"{wave}: {target.device_name} {running} -> {rollout.plan.target_version}, source {source}, preflight {format_preflight(preflight)}"


def format_preflight(preflight: Preflight | None) -> str:
    """Summarize a preflight, naming the checks that did not pass."""
    if preflight is None:
        return _NO_CHECK
    wrong = [
        f"{check.name}: {check.message or check.status}"
        for check in preflight.checks
        if check.status in {*_BAD, "Warn"}
    ]
    return f"{preflight.result} ({'; '.join(wrong)})" if wrong else preflight.result


def _redact_url(url: str) -> str:
    """Strip credentials, query and fragment from a URL."""
    try:
        parts = urlsplit(url)
        return f"{parts.scheme}://{parts.hostname or ''}{f':{parts.port}' if parts.port else ''}{parts.path}"
    except ValueError:
        return "an invalid URL"
