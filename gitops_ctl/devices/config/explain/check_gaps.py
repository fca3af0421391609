"""Says what the network check of a write left out, or found too late to undo it. No I/O."""

from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.cisco.network_checks import CheckGap, GapCause
from gitops_ctl.core.conditions import format_list

_SHOWN_NAMES: Final = 5
_TEXTS: Final[dict[GapCause, str]] = {
    "NoAnswer": "{} (no answer before the change)",
    "NoAccess": "{} (it rejected the password, or the worker has no usable login or driver)",
    "Upgrading": "{} (no answer during a software upgrade)",
    "OtherWorker": "{} (served by another worker)",
    "NotManaged": "{} (not managed in this namespace, so only the link was compared)",
    "TooMany": "{} (too many devices to ask)",
    "Sampled": "{} distant devices (only some in each management subnet were asked)",
    "StateUnreadable": "the routing sessions of {} (unreadable)",
    "ChangedNearby": "the cause of a loss during another change ({})",
    "ProtocolNotRead": "{} (no state was read)",
    "UnmetBefore": "{} (in checks.expect, but down before the change too)",
    "TimerTooLong": "{} (the hold time is longer than the wait)",
    "ModeReport": "the network before the confirm, and other devices (checks.mode is report)",
    "ModeSkip": "the network (checks.mode is skip)",
    "CliBlocks": "the effect of the CLI blocks (they are sent after the check)",
    "Undo": "the network after the undo",
}


def describe_check(status: IOSXEConfigStatus, generation: int) -> list[str]:
    """Return what the check of this generation found after the confirm, and what it left out. Either may be missing."""
    notes = []
    check = status.network_check
    if check is not None and check.generation == generation and check.result != "Passed" and _is_report(status):
        what = "lost" if check.result == "Degraded" else "unreadable"
        notes.append(f"{what} after the write: {format_list(check.findings)}")

    gaps = status.check_gaps
    if gaps is not None and gaps.generation == generation:
        notes.append(f"not checked: {'; '.join(map(_describe_gap, gaps.entries))}")
    return notes


def _is_report(status: IOSXEConfigStatus) -> bool:
    return status.check_gaps is not None and any(gap.cause == "ModeReport" for gap in status.check_gaps.entries)


def _describe_gap(gap: CheckGap) -> str:
    shown = gap.names[:_SHOWN_NAMES]
    names = ", ".join(shown)
    if gap.total > len(shown):
        names = f"{names} and {gap.total - len(shown)} more" if shown else str(gap.total)
    # A newer worker may know more causes.
    return _TEXTS.get(gap.cause, f"{{}} ({gap.cause})").format(names)
