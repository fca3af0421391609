"""Describes a frozen plan and its preflight to the person who approves it. No I/O."""

import re
from collections.abc import Iterator, Mapping

from gitops_ctl.core.conditions import format_list, group_by_cause
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.upgrades.evaluate.removals import COPY_IS_REMOVED, build_accepted_removals, describe_removals
from gitops_ctl.devices.upgrades.explain.settings_text import describe_settings
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.outlook_text import describe_outlook
from gitops_ctl.devices.upgrades.plan.warnings import rollout_warnings


def describe_plan(rollout: FrozenRollout) -> Iterator[str]:
    """Yield what an approval of the plan sets off."""
    yield f"Requested by {get_str(rollout.plan.obj, 'requestedBy')}"
    yield from describe_settings(rollout.plan, count=len(rollout.targets), limit=rollout.at_once)
    yield from describe_outlook(rollout)
    yield COPY_IS_REMOVED
    yield f"Plan hash: {rollout.plan_hash}"


def describe_findings(rollout: FrozenRollout, results: Mapping[str, Preflight]) -> Iterator[str]:
    """Yield each check that did not pass, the hosted applications, and the warnings."""
    findings = {
        (name, f"{'warning: ' if check.status == 'Warn' else ''}{check.message}"): None
        for name, result in results.items()
        for check in result.checks
        if check.status != "Pass" and not (check.status == "Fail" and check.reason in result.acceptable_reasons)
    }
    yield from group_by_cause(findings)

    for name, result in results.items():
        if result.hosted_apps:
            yield f"{name}: the reload restarts its hosted applications: {', '.join(result.hosted_apps)}"
    yield from describe_removals(build_accepted_removals(results))

    running = {name: result.running_version for name, result in results.items()}
    yield from describe_downgrades(running, rollout.plan.target_version)
    yield from (f"warning: {warning}" for warning in rollout_warnings(rollout, results))


def describe_downgrades(running: Mapping[str, str], target: str) -> Iterator[str]:
    """Yield a warning if a device runs a later release than `target`."""
    if newer := [name for name, version in running.items() if _parse_release(version) > _parse_release(target)]:
        yield f"warning: this is a downgrade for {format_list(newer)}"


def _parse_release(version: str) -> list[tuple[int, str]]:
    return [(int(number), letter) for number, letter in re.findall(r"([0-9]+)([a-z]?)", version)[:3]]
