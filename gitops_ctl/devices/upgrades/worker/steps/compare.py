"""Reads a device before its reload, and compares it with that baseline before the install commit. It changes nothing."""

import asyncio
from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Final

import msgspec

from gitops_ctl.api.cisco.network_checks import MAX_FINDING_LENGTH, MAX_FINDINGS
from gitops_ctl.core.conditions import format_list, pluralize, truncate
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.journal.store import JournalUnavailable
from gitops_ctl.devices.drivers.operations import require_capability
from gitops_ctl.devices.drivers.registry import supports
from gitops_ctl.devices.drivers.snapshot import SNAPSHOT
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import get_convergence_time
from gitops_ctl.devices.upgrades.worker.model import ClaimDenial
from gitops_ctl.devices.upgrades.worker.snapshot import DeviceSnapshot, build_snapshot, list_losses
from gitops_ctl.devices.upgrades.worker.steps.evaluate import NETWORK_UNREADABLE
from gitops_ctl.devices.upgrades.worker.steps.observe import connect_netconf
from gitops_ctl.devices.yang.secret_mask import compile_search

_NO_BASELINE: Final = "the worker has lost what it read before the reload"


async def record_baseline(ctx: StepContext, upgrade: Upgrade) -> ClaimDenial | None:
    """Store what the device must keep, unless its reload has begun. Return why it must not reload now, or None."""
    if upgrade.has_activation_claim or not _is_compared(ctx, upgrade):
        return None
    siblings = await ctx.store.list_siblings(upgrade)
    if harmed := [other.device_name for other in siblings if other.comparison.result == "Degraded"]:
        return ClaimDenial("CampaignTargetFailed", f"the new release has harmed {format_list(harmed)}")

    try:
        snapshot = await _read_snapshot(ctx)
        if snapshot.gaps and _is_required(upgrade):
            return ClaimDenial(NETWORK_UNREADABLE, "; ".join(snapshot.gaps.values()))
        bound = upgrade.binding
        data = msgspec.json.encode(snapshot)
        await asyncio.to_thread(ctx.deps.journal.write_baseline, bound.device_uid, bound.reservation_id, data)
    except GitopsError as error:
        return ClaimDenial(error.reason, error.message)
    return None


async def compare_with_baseline(ctx: StepContext, upgrade: Upgrade) -> JsonObject:
    """Read the device that runs the new release, and return `status.comparison`. It is empty if none is due."""
    if not _is_compared(ctx, upgrade):
        return {}
    started = upgrade.comparison.started_at or ctx.now
    try:
        before = await asyncio.to_thread(_load_baseline, ctx, upgrade)
        if before is None:
            # Up to 0.2.0, the worker sent the reload without a baseline.
            is_expected = _is_required(upgrade) or upgrade.comparison.blocks_commit
            return _build_status("Unreadable", started, [_NO_BASELINE]) if is_expected else {}
        after = await _read_snapshot(ctx)
    except GitopsError as error:
        return _build_status("Unreadable", started, [error.message])

    if losses := list_losses(before, after, get_strings(get_object(upgrade.spec, "comparison"), "ignore")):
        is_converging = ctx.now < await _find_last_boot(ctx, upgrade, started) + get_convergence_time(upgrade)
        findings = await _hide_secrets(ctx, upgrade, losses)
        return _build_status("Converging" if is_converging else "Degraded", started, findings)
    if gaps := [gap for part, gap in after.gaps.items() if part not in before.gaps]:
        return _build_status("Unreadable", started, gaps)
    return _build_status("Passed", started, before.gaps.values())


async def _hide_secrets(ctx: StepContext, upgrade: Upgrade, losses: Sequence[str]) -> list[str]:
    """Return the losses without the names and addresses that come from Secrets. If those are unknown, only count them."""
    try:
        search = compile_search(await ctx.deps.fetch_secrets(upgrade.device_name))
    except GitopsError as error:
        return [f"{pluralize(len(losses), 'finding')} not shown, since the values to mask are unknown: {error.message}"]
    return [search.sub(REDACTED, loss) for loss in losses]


def _is_required(upgrade: Upgrade) -> bool:
    return get_bool(upgrade.spec, "comparison", "enabled")


def _is_compared(ctx: StepContext, upgrade: Upgrade) -> bool:
    return get_bool(upgrade.spec, "comparison", "enabled", default=supports(ctx.access.driver, SNAPSHOT.name))


def _load_baseline(ctx: StepContext, upgrade: Upgrade) -> DeviceSnapshot | None:
    data = ctx.deps.journal.read_baseline(upgrade.binding.device_uid, upgrade.binding.reservation_id)
    try:
        return None if data is None else msgspec.json.decode(data, type=DeviceSnapshot)
    except msgspec.DecodeError as error:
        raise JournalUnavailable(f"{_NO_BASELINE}: {error}") from error


async def _read_snapshot(ctx: StepContext) -> DeviceSnapshot:
    reader = require_capability(ctx.access.driver, SNAPSHOT)
    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        return build_snapshot(await reader.read_network(session), await reader.read_settings(session))


async def _find_last_boot(ctx: StepContext, upgrade: Upgrade, own: datetime) -> datetime:
    """Return when the last device of the rollout came back, or now if one still reloads: it may be the lost neighbor."""
    times = [own]
    for other in await ctx.store.list_siblings(upgrade):
        if "installAbort" in other.status:
            times.append(other.completion_time or ctx.now)
        elif other.comparison.started_at is not None:
            times.append(other.comparison.started_at)
        elif other.uid != upgrade.uid and other.has_activation_claim and not other.is_terminal:
            times.append(ctx.now)
    return max(times)


def _build_status(result: str, started: datetime, findings: Iterable[str]) -> JsonObject:
    shown = [truncate(text, limit=MAX_FINDING_LENGTH) for text in findings][:MAX_FINDINGS]
    return {"result": result, "startedAt": to_rfc3339(started), "findings": shown}
