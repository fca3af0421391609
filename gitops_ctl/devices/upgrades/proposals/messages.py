"""Descriptions of the pull requests that approve, activate, invalidate, pause or cancel a rollout.

The text is stable while its inputs are unchanged. It contains no secrets: URLs are reduced to scheme, host, port and
path.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final
from urllib.parse import urlsplit

from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import get_bool, get_int, get_object, get_str
from gitops_ctl.devices.drivers.registry import list_drivers, load_capability
from gitops_ctl.devices.drivers.rules import RELEASES
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.model.network_gate import NetworkRules
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, is_stored_image
from gitops_ctl.devices.upgrades.evaluate.approval_block import describe_manual_approval
from gitops_ctl.devices.upgrades.evaluate.removals import COPY_IS_REMOVED, build_accepted_removals, describe_removals
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, RolloutControl
from gitops_ctl.devices.upgrades.plan.outlook_text import describe_outlook
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.plan.warnings import rollout_warnings
from gitops_ctl.devices.upgrades.plan.waves import CANARY_WAVE, LAST_WAVE

_NO_CHECK: Final = "not run yet"
_BAD: Final = frozenset({"Fail", "Unknown"})
_MAX_NAMES = 10
_MAX_TARGET_LINES: Final = 100
_WINDOW_NOTE = (
    "no upgrade or activation starts outside it, but started work may continue after it ends: installation, "
    "reboot, commit, and a rollback within the reboot timeout"
)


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
        "Nothing starts until this is merged. Devices then start within the budgets, canaries first.",
        f"Plan hash: {rollout.plan_hash}",
        f"Image: sha256 {rollout.plan.sha256}, family {family}, strategy {rollout.plan.strategy}",
        f"Policy: {rollout.frozen.namespace}/{rollout.frozen.name}, epoch {rollout.effective.number}",
        *summarize_plan(rollout, allowed),
        *(f"Warning: {warning}" for warning in rollout_warnings(rollout, preflights)),
        *(
            f"Merging accepts that these applications restart with {device}: {', '.join(preflights[device].hosted_apps)}"
            for device in sorted(preflights)
            if preflights[device].hosted_apps
        ),
        *describe_removals(build_accepted_removals(preflights)),
        COPY_IS_REMOVED,
        "Targets in start order: wave, device, running version -> target, source, preflight",
        *_list_targets(rollout, preflights),
        f"By hand: {describe_manual_approval(rollout, preflights)}.",
    ]
    return "\n".join(lines)


def activation_text(rollout: FrozenRollout, receipts: int) -> str:
    """Return the text of the pull request that reboots devices into a prepared version. `receipts` counts them."""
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
    """Return the text of the pull request that gives up the images that a cancelled rollout prepared on `devices`."""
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
    """Return the text of the pull request that records in Git a pause or cancel that was set in the cluster."""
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
    """Sort targets in the order in which they start: by wave, then by device name."""
    return sorted(targets, key=lambda target: (target.wave, target.device_name))


def _list_targets(rollout: FrozenRollout, preflights: Mapping[str, Preflight]) -> Iterator[str]:
    """Yield a line for each target. In a large plan, those that are alike share one, so that a pull request has all."""
    size = 1 if len(rollout.targets) <= _MAX_TARGET_LINES else _MAX_NAMES
    groups: dict[tuple[str, str, str], list[str]] = defaultdict(list)
    for target in sort_targets(rollout.targets):
        wave = {CANARY_WAVE: "canary", LAST_WAVE: "last, untried"}.get(target.wave, f"wave {target.wave}")
        details = _format_details(rollout, target, preflights.get(target.device_name))
        groups[wave, details, target.device_name if size == 1 else ""].append(target.device_name)

    for (wave, details, _), names in groups.items():
        for first in range(0, len(names), size):
            yield f"{wave}: {', '.join(names[first : first + size])} {details}"


def _format_details(rollout: FrozenRollout, target: FrozenTarget, preflight: Preflight | None) -> str:
    running = (preflight.running_version if preflight is not None else "") or "unknown"
    url = target.source.url
    source = f"{target.source.name} ({target.source.local_path or _redact_url(url)})" if url else target.source.name
    return f"{running} -> {rollout.plan.target_version}, source {source}, preflight {format_preflight(preflight)}"


def format_preflight(preflight: Preflight | None) -> str:
    """Format a device's preflight result with the checks that failed, warned or are unknown. None is "not run yet"."""
    if preflight is None:
        return _NO_CHECK
    wrong = [
        f"{check.name}: {check.message or check.status}"
        for check in preflight.checks
        if check.status in {*_BAD, "Warn"}
    ]
    return f"{preflight.result} ({'; '.join(wrong)})" if wrong else preflight.result


def _redact_url(url: str) -> str:
    """Strip credentials, query and fragment from a URL. A digest is described in words."""
    if is_stored_image(url):
        return "the server's image directory"
    try:
        parts = urlsplit(url)
        return f"{parts.scheme}://{parts.hostname or ''}{f':{parts.port}' if parts.port else ''}{parts.path}"
    except ValueError:
        return "an invalid URL"


def summarize_plan(rollout: FrozenRollout, allowed: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield lines that tell an approver a plan's budgets, timing, network checks, risk groups and image networks.

    They also name what is unverified on real switches for the target version.

    Args:
        allowed: the non-public networks that each device's worker accepts images from, by device name.
    """
    yield from _describe_budgets(rollout)
    yield from _describe_timing(rollout)
    if rollout.plan.is_in_waves or rollout.plan.untried:
        yield from describe_outlook(rollout)
    yield from _describe_gates(rollout)
    yield from _describe_comparison(rollout)
    yield from _describe_risk_groups(rollout)
    yield from _describe_networks(allowed)
    version = get_str(rollout.plan.obj, "targetVersion")
    for driver in sorted({target.driver for target in rollout.targets}.intersection(list_drivers(RELEASES.name))):
        if unproven := "; ".join(load_capability(driver, RELEASES).list_unverified(version)):
            yield f"Unverified on real switches: {unproven}"


def _describe_budgets(rollout: FrozenRollout) -> Iterator[str]:
    plan = rollout.plan
    policy = rollout.effective.policy
    fleet = (plan.transfers, plan.unavailable) if policy.yields_to_plan else (policy.transfers, policy.unavailable)
    yield f"Budgets of this rollout: at most {_format_limits(min(plan.transfers, fleet[0]), rollout.at_once)} at a time"
    yield f"Budgets of all rollouts in the fleet: at most {_format_limits(*fleet)}, including unhealthy devices"
    if plan.keeps_redundant_apart:
        yield "Devices that are cabled to each other or back each other up are not reloaded together"
    for domain in plan.domains:
        yield (
            f"Budget of this rollout in each {domain.key}: "
            f"{_format_limits(domain.transfers or None, domain.unavailable or None)}"
        )
    if policy.yields_to_plan:
        return
    for limit in policy.domains:
        yield f"Budget of all rollouts in each {limit.key}: {_format_limits(limit.transfers, limit.unavailable)}"


def _format_limits(transfers: int | None, unavailable: int | None) -> str:
    parts = (
        transfers and pluralize(transfers, "transfer"),
        unavailable and f"{pluralize(unavailable, 'device')} unavailable",
    )
    return " and ".join(part for part in parts if part)


def _describe_timing(rollout: FrozenRollout) -> Iterator[str]:
    plan = rollout.plan
    pauses = get_bool(plan.obj, "pauseAfterCanary", default=True)
    after = (
        "the rollout pauses after the canaries until it is resumed"
        if pauses
        else "the rollout continues after the canaries"
    )
    yield (
        f"Health is watched for {plan.effective_canary_soak_s} s after a canary and {plan.effective_wave_soak_s} s after any "
        f"other device; {after}"
    )
    window = get_object(plan.obj, "maintenanceWindow")
    begins = get_str(window, "notBefore")
    ends = get_str(window, "notAfter")
    reloads = get_object(plan.obj, "activationWindow")
    if begins or ends:
        yield f"Maintenance window: {' '.join(filter(None, (begins and f'from {begins}', ends and f'until {ends}')))}; {_WINDOW_NOTE}"
        if plan.strategy == PREPARE_ONLY and not reloads:
            yield "The activation is approved later, with its own window"
    else:
        yield "Maintenance window: none; the first device is changed right after the approval"
    if reloads:
        again = ", and at the same hours each day until all are done" if "repeat" in reloads else ""
        yield (
            f"Reloads: from {get_str(reloads, 'notBefore')} until {get_str(reloads, 'notAfter')}{again}; "
            "this approval covers them"
        )
    yield (
        "Rollback: a device that comes up with an unexpected version is rolled back to its previous one"
        if get_bool(plan.obj, "rollbackOnFailure", default=True)
        else "Rollback: off; a device that comes up with an unexpected version is left as it is and the rollout stops"
    )
    reboot_s = get_int(plan.obj, "rebootTimeoutSeconds", default=1800)
    yield f"Timeouts: {plan.install_timeout_s} s for the installation, {reboot_s} s for the reboot"


def _describe_gates(rollout: FrozenRollout) -> Iterator[str]:
    plan = rollout.plan
    if not plan.has_network_gate or plan.network is None:
        yield "Network gate: off; no named interface or neighbor is required"
        return
    rules = NetworkRules.from_json(plan.network)
    requirements = [
        "complete evidence" if rules.require_complete else "evidence that may be incomplete",
        _format_names("interfaces", rules.required_interfaces),
        _format_names("neighbors", rules.required_neighbors),
        "these interfaces up" if rules.interfaces_up else "",
        "these neighbors full" if rules.neighbors_full else "",
        f"{rules.minimum_headroom} % headroom" if rules.minimum_headroom is not None else "",
    ]
    yield f"Network gate, before and after each device: {', '.join(filter(None, requirements))}"


def _describe_comparison(rollout: FrozenRollout) -> Iterator[str]:
    comparison = get_object(rollout.plan.obj, "health", "comparison")
    if not get_bool(comparison, "enabled", default=True):
        yield "Comparison: off; a device is committed even if it has lost neighbors or configuration"
        return

    scope = "" if comparison else ", as far as these can be read"
    aborts = get_bool(rollout.plan.obj, "rollbackOnFailure", default=True)
    effect = "returns to its old version" if aborts else "is not committed"
    yield f"Comparison: a device that loses neighbors, interfaces or configuration {effect}{scope}"
    if ignored := get_strings(comparison, "ignore"):
        yield f"The comparison ignores {', '.join(ignored)}"


def _format_names(noun: str, names: Sequence[str]) -> str:
    return f"{noun} {format_list(list(names), limit=_MAX_NAMES)}" if names else ""


def _describe_risk_groups(rollout: FrozenRollout) -> Iterator[str]:
    groups: dict[str, list[str]] = defaultdict(list)
    for target in rollout.targets:
        for group in target.risk_groups:
            groups[group].append(target.device_name)
    for group in sorted(groups):
        yield f"Risk group {group}: {format_list(groups[group], limit=_MAX_NAMES)}"


def _describe_networks(allowed: Mapping[str, Sequence[str]]) -> Iterator[str]:
    devices: dict[str, set[str]] = defaultdict(set)
    for device, networks in allowed.items():
        for network in networks:
            devices[network].add(device)
    for network in sorted(devices):
        yield (
            f"Image servers in the non-public network {network} are accepted by the worker of "
            f"{format_list(sorted(devices[network]), limit=_MAX_NAMES)}"
        )
