"""Show in which waves the devices of a draft will be written, and about how long that takes."""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.cli.commit.cluster import ClusterView
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_list
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_syncs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeviceSpec
from gitops_ctl.devices.config.explain.waves import PacedFleet, PendingChange, format_estimate
from gitops_ctl.devices.config.model import read_hostname
from gitops_ctl.devices.config.plan.pace import DEFAULT_DEVICES_AT_ONCE, read_devices_at_once
from gitops_ctl.devices.config.worker.network.compare import LINK_SETTLE_S

_WRITE_S: Final = 5
"""A write with its second login and its save."""
_SHOWN_WAVES: Final = 20
_IN_SYNC_FILE: Final = "(in sync.yaml, if `onboard` wrote the repository)"


def describe_waves(
    store: ObjectStore,
    changed: ChangedSpecs,
    enforced: Mapping[NamespacedName, DeviceSpec],
    diffs: Sequence[DeviceDiff],
    view: ClusterView,
) -> Iterator[str]:
    """Yield the lines of the forecast, if several devices will be written and the cluster was read."""
    if view.fleet is None:
        return
    by_name = {(diff.namespace, diff.name): diff for diff in diffs}
    before = {spec.id: spec.cli for spec in changed.before}
    changes, seconds = [], {}
    for key, spec in enforced.items():
        diff, has_cli = by_name.get((spec.namespace, spec.name)), spec.cli != before.get(spec.id, {})
        if diff and (change := _build_change(key.namespace, spec, diff, has_cli=has_cli)):
            changes.append(change)
            seconds[change.device] = _estimate_write_s(change, spec, view.configs.get(key, EMPTY))
    if len(changes) <= 1:
        return
    changes.sort(key=lambda change: change.device)
    fleet = _apply_draft(view.fleet, store, changed)
    waves = fleet.forecast(changes)
    total = format_estimate(sum(max(seconds[device] for device in wave) for wave in waves))
    yield ""
    if fleet.limit == 1:
        yield f"{len(changes)} devices are written one at a time, in about {total}."
    else:
        yield f"{len(changes)} devices are written in {len(waves)} waves, in about {total}:"
        for number, wave in enumerate(waves[:_SHOWN_WAVES], 1):
            yield f"  {number}. {format_list([device.name for device in wave])}"
        if len(waves) > _SHOWN_WAVES:
            yield f"  and {len(waves) - _SHOWN_WAVES} more"
    yield from _describe_limits(fleet, changes)


def _build_change(namespace: str, spec: DeviceSpec, diff: DeviceDiff, *, has_cli: bool) -> PendingChange | None:
    changes = (*diff.changes, *(diff.pending.changes if diff.pending else ()))
    if not changes and not has_cli:
        return None
    is_harmless = not has_cli and load_driver(spec.driver).assess_impact(changes).is_harmless
    group = tuple(map(str, get_list(json.loads(spec.settings.get("checks.group", "{}")), "members")))
    return PendingChange(NamespacedName(namespace, spec.device), is_harmless, read_hostname(spec.configuration), group)


def _estimate_write_s(change: PendingChange, spec: DeviceSpec, live: JsonObject) -> int:
    """The check waits for the timers of the device's protocols, which only its last check has shown."""
    if change.is_harmless or spec.settings.get("checks.mode") not in ("undo", "undo-fleet"):
        return _WRITE_S
    declared = int(spec.settings.get("checks.settleSeconds", 0))
    return _WRITE_S + (declared or get_int(live, "status", "networkCheck", "settleSeconds") or LINK_SETTLE_S)


def _apply_draft(fleet: PacedFleet, store: ObjectStore, changed: ChangedSpecs) -> PacedFleet:
    """Take the setting from the draft, if that changes the Sync."""
    for document in (document for file in changed.files for document in load_syncs(store, file.path, file.new)):
        if document.id.name == fleet.sync.name:
            return replace(fleet, setting=read_devices_at_once(document.tree))
    return fleet


def _describe_limits(fleet: PacedFleet, changes: Sequence[PendingChange]) -> Iterator[str]:
    if fleet.policy_limit:
        yield f"The fleet policy allows {fleet.policy_limit} at once. Its limits for zones and risk groups can add waves."
    elif not fleet.setting:
        yield f"To write several at once, add `devicesAtOnce: {DEFAULT_DEVICES_AT_ONCE}` beside `sourceRef` {_IN_SYNC_FILE}."
    elif fleet.limit == 1:
        yield f"To write several at once, raise `devicesAtOnce: {fleet.setting}` {_IN_SYNC_FILE}."
    if fleet.setting and fleet.limit > 1:
        cabling = fleet.build_cabling(changes)
        if alone := [
            item.device.name for item in changes if not item.is_harmless and not cabling.is_known(item.device)
        ]:
            yield f"CDP and LLDP do not show the neighbors of {format_list(alone)}, so each of these is written alone."
