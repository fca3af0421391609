"""Predicts what a change does to the entries that the data has only in part, from the worker's record of them. No I/O."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

import msgspec

from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite, WriteObstacle
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.yang.partial.entries import find_partial_entries, has_left
from gitops_ctl.devices.yang.partial.losses import describe_losses, find_losses
from gitops_ctl.devices.yang.partial.modes import CommandModes
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.model import Change, WordLoss
from gitops_ctl.devices.yang.plan.overlay import find_trail
from gitops_ctl.devices.yang.plan.ownership import Ownership, PartialEntry
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, format_path
from gitops_ctl.kube.packed_field import unpack_record


class _PartialEntries(msgspec.Struct):
    """One field of `Ownership`. Reading only that keeps the preview of a large fleet quick."""

    partial: tuple[PartialEntry, ...] = msgspec.field(default=(), name="h")


@dataclass(frozen=True, slots=True)
class PartialEntryForecast:
    """What will stop a write, and otherwise a note for each partial command that leaves the data."""

    losses: Sequence[WordLoss] = ()
    notes: Sequence[str] = ()


def judge_partial_entries(write: PlannedWrite) -> tuple[PlannedWrite, list[WriteObstacle]]:
    """Return the write with notes on its partial entries, and the obstacle if the worker will stop it."""
    if write.old is None or not write.diff.changes:
        return write, []

    live = LiveConfig(write.config)
    reason = ConfigReason.ENTRY_INCOMPLETE
    if any(blocker.reason == reason for blocker in live.last_plan.blockers or ()):
        # The device does not have the old data, so the two revisions do not show what will be written.
        note = f"an earlier write waits with {reason}; nothing is written unless this commit takes that edit back"
        return _add_notes(write, [note]), []

    forecast = forecast_partial_entries(write.old, write.new, write.diff.changes, live.status.ownership or "")
    if not forecast.losses:
        return _add_notes(write, forecast.notes), []
    return write, [WriteObstacle(reason, f"nothing will be written ({reason}): {describe_losses(forecast.losses)}")]


def _add_notes(write: PlannedWrite, notes: Sequence[str]) -> PlannedWrite:
    return replace(write, diff=replace(write.diff, notes=(*write.diff.notes, *notes)))


def _read_entries(ownership: str) -> tuple[PartialEntry, ...]:
    """Return the partial entries in the text of `status.ownership`. The worker reports a text that is damaged."""
    record = unpack_record(ownership, _PartialEntries) if ownership else None
    return record.partial if record else ()


def forecast_partial_entries(
    old: DeclaredSpec, new: DeclaredSpec, changes: Sequence[Change], ownership: str
) -> PartialEntryForecast:
    """Judge a change as the worker will, for a device that has the data `old` and the ownership record in status."""
    changed = {change.steps[0].partition("[")[0] for change in changes}
    entries = [entry for entry in _read_entries(ownership) if entry.path[0][0].rpartition(":")[2] in changed]
    if not entries:
        return PartialEntryForecast()

    try:
        before = render_configuration(old.configuration, new.profile, secret_pointers=old.secrets)
        after = render_configuration(new.configuration, new.profile, secret_pointers=new.secrets, mask=before.mask)
    except InvalidConfiguration:
        return PartialEntryForecast()  # the diff has the error

    entries = _drop_completed(entries, before, after, new.profile.dialect.modes)
    device = _build_device(before)
    owned = compute_plan(before, device, Ownership()).ownership
    if losses := find_losses(compute_plan(after, device, owned), entries):
        return PartialEntryForecast(losses)
    removed = (entry for entry in entries if entry.kind == "command" and not entry.is_former and has_left(entry, after))
    return PartialEntryForecast(
        notes=[_describe_removal(entry, before) for entry in removed if not has_left(entry, before)]
    )


def _drop_completed(
    entries: Sequence[PartialEntry], before: DesiredConfig, after: DesiredConfig, modes: CommandModes
) -> list[PartialEntry]:
    """Return the entries without those that get all their missing words, so that none can be lost."""

    def identify(entry: PartialEntry) -> tuple[object, ...]:
        return (
            entry.path,
            entry.content,
            frozenset(word.partition(" ")[0] for word in re.split(", | and ", entry.words)),
        )

    # A device with the new data would show these entries to the old data.
    device = compute_plan(before, _build_device(after), Ownership()).observed
    completed = set(map(identify, find_partial_entries(before, device, Ownership(), modes)))
    return [entry for entry in entries if identify(entry) not in completed]


def _build_device(desired: ConfigNode) -> ConfigNode:
    """Return the tree that a device shows once it has a desired one."""
    children = {node_id: _build_device(child) for node_id, child in desired.children.items() if child.exists}
    return ConfigNode(desired.schema, desired.node_id, desired.keys, desired.value, children, secret=desired.secret)


def _describe_removal(entry: PartialEntry, before: DesiredConfig) -> str:
    trail = find_trail(before, entry.path, before.mask)
    start = f"{format_path(trail)} also has `{entry.words}` on the device"
    if trail[-1].atomic:
        return f"{start}; the whole entry is deleted, and Git cannot bring it back"
    return f"{start}, so that part of the command stays; remove it on the device"
