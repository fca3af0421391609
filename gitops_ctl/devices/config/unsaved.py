"""Words for the changes by hand that keep a device from being saved, for its status and for previews."""

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.conditions import format_list


def describe_unsaved(status: IOSXEConfigStatus) -> str:
    """Say which changes by hand forbid a save, and what ends that; "" if there are none."""
    if status.by_hand is None or not status.by_hand.unsaved:
        return ""
    return (
        f"the device has unsaved changes by hand, which a save would keep: {format_list(status.by_hand.unsaved)}; "
        "take them back, adopt them into Git, or run `write memory` on the device"
    )
