"""Corrects the diff of a write, so that `+` does not stand before a value that an earlier write has put back. No I/O."""

from dataclasses import replace
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.yang.data.diff import add_note
from gitops_ctl.devices.yang.plan.left_values import hash_value
from gitops_ctl.devices.yang.plan.ownership import decode_ownership

_NOTE: Final = "the device has kept this since it left the data; it is sent only if somebody has removed it"


def mark_left_values(diff: DeviceDiff, new: DeclaredSpec, live: LiveConfig) -> DeviceDiff:
    """Return the diff with the added values that the device already has listed as staying."""
    created = [change for change in diff.changes if change.operation == "create"]
    try:
        left = decode_ownership(live.status.ownership or "").left if created else ()
    except Refused:
        return diff  # the worker reports a record that cannot be read
    present = [change for change in created if left and hash_value(change) in left]
    if not present:
        return diff

    reader = DriftReader(new.configuration, new.secrets, new.profile)
    keys = {reader.name_place(change.path, change.pointer) for change in present}
    # The entries around such a value are not new either.
    existing = {key[:length] for key in keys for length in range(1, len(key) + 1)}
    others = tuple(
        replace(change, entry=()) if change.entry in existing else change
        for change in diff.data.changes
        if change.operation != "create" or change.steps not in existing
    )
    kept = (replace(change, entry=()) for change in diff.data.changes if change.steps in keys)
    return replace(
        diff,
        changes=tuple(change for change in diff.changes if change not in present),
        data=replace(diff.data, changes=others),
        staying=(*diff.staying, *add_note(kept, _NOTE)),
    )
