"""The changes by hand that keep a device from being saved, and their words for its status and for previews."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.conditions import format_list

UNKNOWN_CHANGE: Final = "a change that only the device's own flag shows"


def is_save_due(status: IOSXEConfigStatus, *, write_startup: bool) -> bool:
    """Return True if the last write is still to be saved, and no known change by hand forbids that."""
    has_trial = status.by_hand is not None and bool(status.by_hand.unsaved)
    return write_startup and bool(status.unsaved) and not has_trial


def describe_unsaved(status: IOSXEConfigStatus, reference: str = "NAME") -> str:
    """Say which changes by hand forbid a save of the object `reference`, and what ends that; "" if there are none."""
    if status.by_hand is None or not status.by_hand.unsaved:
        return ""

    is_unknown = status.by_hand.unsaved == (UNKNOWN_CHANGE,)
    if status.by_hand.lacks_flag:
        names = "" if is_unknown else f": {format_list(status.by_hand.unsaved)}"
        return (
            f"the device cannot tell whether it is saved, and may have unsaved changes by hand{names}; take back any "
            f"that must not stay, then run `gitops-ctl reconcile {reference}`, which allows saving all of its running "
            "configuration"
        )
    if is_unknown:
        return "the device reports unsaved changes that gitops-ctl cannot name; check it, and run `write memory` on it"
    return (
        f"the device has unsaved changes by hand, which a save would keep: {format_list(status.by_hand.unsaved)}; "
        "take them back, adopt them into Git, or run `write memory` on the device"
    )


def describe_first_unsaved(names: Sequence[str]) -> str:
    """Name the devices that have unsaved changes before their first write, and say what follows from that."""
    return (
        f"Unsaved changes are on {format_list(names, limit=len(names))}. "
        "Writes to such a switch stay unsaved until someone saves it with `write memory`."
    )


def describe_maybe_saved(status: IOSXEConfigStatus) -> str:
    """Say which changes by hand the last save may have kept; "" if there are none."""
    if status.by_hand is None or not status.by_hand.maybe_saved:
        return ""
    return f"changes by hand from the moment of the last save may have been saved: {format_list(status.by_hand.maybe_saved)}"
