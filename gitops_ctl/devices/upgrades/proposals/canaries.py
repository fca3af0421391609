"""Describes how the canaries of a rollout did, for the person who lets it go on. No I/O."""

from collections.abc import Iterator, Mapping, Sequence

from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout


def format_resume_text(rollout: FrozenRollout, upgrades: Sequence[Upgrade], problems: Mapping[str, str]) -> str:
    """Return the text of the pull request that ends the pause after the canaries.

    Args:
        problems: why a device is unhealthy now, by name.
    """
    name = f"{rollout.namespace}/{rollout.name}"
    canaries = (target.device_name for target in rollout.targets if not target.wave)
    rest = sorted(target.device_name for target in rollout.targets if target.wave)
    return "\n".join(
        (
            f"Continue rollout {name}: {rollout.plan.target_version} on {pluralize(len(rest), 'more device')}",
            *(
                f"Warning: the canary {item} is not healthy now: {problems[item]}"
                for item in canaries
                if item in problems
            ),
            *describe_canaries(rollout, upgrades),
            f"Merging upgrades and reloads {format_list(rest)}, as the approved plan says.",
            f"To stop here instead: `gitops-ctl upgrade --cancel --name {rollout.name}`.",
        )
    )


def describe_canaries(rollout: FrozenRollout, upgrades: Sequence[Upgrade]) -> Iterator[str]:
    """Yield a few lines for each canary: its versions, the times of its reload, and what was checked."""
    # A prepared device has a second upgrade, which reloads it.
    ordered = sorted(upgrades, key=lambda upgrade: bool(upgrade.binding.prepared_upgrade_uid))
    latest = {upgrade.device_name: upgrade for upgrade in ordered}

    for target in rollout.targets:
        if target.wave:
            continue
        label = f"Canary {target.device_name} ({target.cohort})"
        upgrade = latest.get(target.device_name)
        if upgrade is None:
            yield f"{label}: its result is no longer recorded"
        elif not upgrade.has_activation_claim:
            yield f"{label}: {upgrade.phase} without a reload, so it has not run the image"
        else:
            yield from _describe_reload(label, upgrade, soak_s=rollout.plan.effective_canary_soak_s)


def _describe_reload(label: str, upgrade: Upgrade, *, soak_s: int) -> Iterator[str]:
    before = get_str(upgrade.status, "previousVersion") or "unknown"
    after = get_str(upgrade.status, "runningVersion") or upgrade.target_version
    yield f"{label}: {upgrade.phase}, {before} -> {after}"

    started = get_str(upgrade.status, "activationStartTime")
    yield f"- reloaded at {started}, and done at {get_str(upgrade.status, 'completionTime')}"

    comparison = upgrade.comparison
    yield f"- comparison of neighbors, interfaces and configuration: {comparison.result or 'not made'}"
    yield from (f"- {finding}" for finding in comparison.findings)
    if upgrade.phase == "Succeeded":
        yield f"- stayed healthy for {soak_s} s after that"
