"""Corrects the diff of a write, so that `-` stands only before a value that the device loses. No I/O.

A diff of two revisions lists what has left the data, but the worker removes only what it owns. The rest is listed apart
as staying, with the `spec.removals` that would remove it.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.config.explain.commit_specs import EarlierSpec
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_specs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.removal_judge import RemovalJudge
from gitops_ctl.devices.yang.data.diff import add_note
from gitops_ctl.documents.nac.model import ResolvedDevice

_UNENFORCED: Final = "stays on the device while it is not enforced"


def mark_unenforced(diff: DeviceDiff) -> DeviceDiff:
    """Return the diff of a device that is not written, with what has left the data listed as staying."""
    removed = [change for change in diff.data.changes if change.operation == "remove"]
    others = tuple(change for change in diff.data.changes if change.operation != "remove")
    return replace(diff, data=replace(diff.data, changes=others), staying=add_note(removed, _UNENFORCED))


def judge_removals(
    diff: DeviceDiff, new: DeclaredSpec, history: Sequence[EarlierSpec], live: JsonObject, *, is_replaced: bool = False
) -> DeviceDiff:
    """Return the diff of an enforced device with what it really loses, gets back and keeps.

    Args:
        history: the version that `diff` starts from, then the older ones back to the last that was enforced.
        live: the object in the cluster; empty if it is not known. Git then tells what is owned.
        is_replaced: the device is a new chassis, of which nothing is owned.
    """
    if is_replaced:
        history = history[:1]  # the older versions describe the old chassis

    keys = {change.key for change in diff.changes if change.operation == "remove"}
    # Nothing is sent for a `false` that leaves the data, so only the diff of the data has it.
    keys |= {change.steps[0].text.partition("[")[0] for change in diff.data.changes if change.operation == "remove"}
    for earlier in history[1:]:
        keys |= _list_changed_keys(earlier.spec.configuration, new.configuration)
    if diff.error or not (keys or new.removals):
        return diff

    try:
        return RemovalJudge(new, history, LiveConfig(live), keys, is_replaced=is_replaced).judge(diff)
    except Refused as error:
        # An earlier version with a mistake must not hide the values of the others.
        valid = [*history[:1], *(item for item in history[1:] if not compare_specs(item.spec, new).error)]
        if len(valid) < len(history):
            return judge_removals(diff, new, valid, live)
        return replace(diff, notes=(*diff.notes, f"not known: whether it loses what left the data ({error.message})"))


def compare_with_import(imported: ResolvedDevice, edited: ResolvedDevice) -> DeviceDiff:
    """Return what enforcing the `edited` data does to a device that has the `imported` data, which no commit has."""
    old = _build_spec(imported)
    new = _build_spec(edited)
    return judge_removals(compare_specs(old, new), new, [EarlierSpec("", old)], EMPTY)


def _build_spec(device: ResolvedDevice) -> DeclaredSpec:
    secrets = {secret.pointer: secret.key for secret in device.secrets}
    empty = read_device_spec({"kind": device.kind})
    return replace(empty, driver=device.driver, configuration=device.configuration, secrets=secrets)


def _list_changed_keys(before: JsonObject, after: JsonObject) -> set[str]:
    return {key for key, value in before.items() if canonical_json(value) != canonical_json(after.get(key))}
