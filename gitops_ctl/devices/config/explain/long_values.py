"""Completes from Git the texts of which a status has only the start, such as a route policy. No I/O."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.devices.config.explain.commit_specs import EarlierSpec
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.yang.data.diff import format_text, parse_text
from gitops_ctl.devices.yang.data.tree import DataChange, build_data_tree

_CUT: Final = "…"


def complete_texts(diff: DeviceDiff, history: Sequence[EarlierSpec]) -> DeviceDiff:
    """Return the diff with whole texts in what already differed on the device, so that they compare line by line.

    `history` starts with the version that was compared. The device is taken to have the oldest text with the same start.
    """
    pending = diff.pending
    if pending is None or not history:
        return diff

    changes = tuple(_complete_change(change, history) for change in pending.data.changes)
    return replace(diff, pending=replace(pending, data=replace(pending.data, changes=changes)))


def _complete_change(change: DataChange, history: Sequence[EarlierSpec]) -> DataChange:
    declared = _find_text(history[0].spec, change, change.new)
    change = replace(change, new=declared or change.new)

    for earlier in reversed(history[1:]):
        if (text := _find_text(earlier.spec, change, change.old)) and text != declared:
            note = f"the status has only the start of the device's text; the rest is from commit {earlier.commit[:12]}"
            return replace(change, old=text, note=note)
    return change


def _find_text(spec: DeclaredSpec, change: DataChange, shown: str) -> str:
    """Return the value that a spec has for the changed key, if `shown` is the start of it that a status has; else ""."""
    start = parse_text(shown)
    if not start.endswith(_CUT):
        return ""

    section = change.steps[0].text.partition("[")[0]
    data = {key: value for key, value in spec.configuration.items() if key == section}
    node = build_data_tree(spec.profile.dialect.tables, data, spec.secrets).find(change.steps)
    if node is None or node.kind != "value" or not node.items[0].startswith(start.removesuffix(_CUT)):
        return ""
    return format_text(node.items[0])
