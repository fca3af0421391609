"""Summarizes a plan for its approvers: budgets, window, rollback, gates and risk groups.

Each topic gets one line, and topics that do not apply are omitted.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import get_bool, get_int, get_object, get_str
from gitops_ctl.devices.drivers.registry import list_drivers, load_capability
from gitops_ctl.devices.drivers.rules import RELEASES
from gitops_ctl.devices.model.network_gate import NetworkRules
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout

_MAX_NAMES = 10
_WINDOW_NOTE = (
    "no upgrade or activation starts outside it, but started work may continue after it ends: installation, "
    "reboot, commit, and a rollback within the reboot timeout"
)


def summarize_plan(rollout: FrozenRollout, allowed: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield the summary lines for the plan as a whole.

    Args:
        allowed: the non-public networks that each device's worker accepts images from, by device name.
    """
    yield from _describe_budgets(rollout)
    yield from _describe_timing(rollout)
    yield from _describe_gates(rollout)
    yield from _describe_risk_groups(rollout)
    yield from _describe_networks(allowed)
    version = get_str(rollout.plan.obj, "targetVersion")
    for driver in sorted({target.driver for target in rollout.targets}.intersection(list_drivers(RELEASES.name))):
        if unproven := "; ".join(load_capability(driver, RELEASES).list_unverified(version)):
            yield f"Unverified on real switches: {unproven}"


def _describe_budgets(rollout: FrozenRollout) -> Iterator[str]:
    plan, policy = rollout.plan, rollout.effective.policy
    transfers, unavailable = min(plan.transfers, policy.transfers), min(plan.unavailable, policy.unavailable)
    yield f"Budgets of this rollout: at most {_format_limits(transfers, unavailable)} at a time"
    yield (
        f"Budgets of all rollouts in the fleet: at most {_format_limits(policy.transfers, policy.unavailable)}, "
        "including unhealthy devices"
    )
    for domain in plan.domains:
        yield (
            f"Budget of this rollout in each {domain.key}: "
            f"{_format_limits(domain.transfers or None, domain.unavailable or None)}"
        )
    for limit in policy.domains:
        yield f"Budget of all rollouts in each {limit.key}: {_format_limits(limit.transfers, limit.unavailable)}"


def _format_limits(transfers: int | None, unavailable: int | None) -> str:
    parts = (
        (transfers, "transfer", ""),
        (unavailable, "device", " unavailable"),
    )
    return " and ".join(f"{number} {noun}{'' if number == 1 else 's'}{more}" for number, noun, more in parts if number)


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
    begins, ends = get_str(window, "notBefore"), get_str(window, "notAfter")
    if begins or ends:
        yield f"Maintenance window: {' '.join(filter(None, (begins and f'from {begins}', ends and f'until {ends}')))}; {_WINDOW_NOTE}"
        if plan.strategy == PREPARE_ONLY:
            yield "The activation is approved later, with its own window"
    else:
        yield "Maintenance window: none; the first device is changed right after the approval"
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
        yield "Network gate: off; interfaces and neighbors are not checked"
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
    devices: dict[str, list[str]] = defaultdict(list)
    for device, networks in allowed.items():
        for network in networks:
            devices[network].append(device)
    for network in sorted(devices):
        yield (
            f"Image servers in the non-public network {network} are accepted by the worker of "
            f"{format_list(sorted(devices[network]), limit=_MAX_NAMES)}"
        )
