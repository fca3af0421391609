"""The IOS-XE `install commit`, which makes the running version permanent.

`send_commit` is the only function of this package that changes a device. The caller must first write the marker and the
journal, send it once per marker, and then observe the outcome. The reply proves little, because the device accepts the
request before it has finished.
"""

from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from lxml import etree

from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSession, UnusableResponse
from gitops_ctl.devices.access.operational.model import DeviceReading, InstallState
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS
from gitops_ctl.devices.model.receipt import matches_target

_NAMESPACE: Final = f"{MODELS}install-rpc"
COMMIT_TIMEOUT_S: Final = 120.0
"""Seconds to wait for the reply."""


async def send_commit(
    session: NetconfSession, *, operation_id: str, timeout_s: float = COMMIT_TIMEOUT_S
) -> CallOutcome:
    """Request that the device commit the running version.

    Args:
        session: an open session.
        operation_id: identifies the request in the device's install history.
        timeout_s: how long to wait for the reply.

    Raises:
        Unavailable: nothing was sent.
    """
    operation = etree.fromstring(f'<install-commit xmlns="{_NAMESPACE}"/>')
    etree.SubElement(operation, f"{{{_NAMESPACE}}}uuid").text = operation_id
    try:
        await session.call(operation, timeout_s=timeout_s)
    except Unavailable:
        raise
    except NetconfRefused as error:
        return CallRejected(error.errors[0].tag or "rpc-error", error.message)
    except (ReplyLost, UnusableResponse) as error:
        return CallUnknown(error.message)
    return CallAccepted()


class CommitState(StrEnum):
    """The state of the install commit, as observed on the device."""

    DONE = "Done"
    """The desired version is running and committed, and no timer will revert it."""
    NEEDED = "Needed"
    """The desired version is running, but is uncommitted or has a running auto-abort timer."""
    BUSY = "Busy"
    """An install operation is in progress; observe again later."""
    OTHER_VERSION = "Left"
    """Another version is running: the device reverted, or an operator changed it."""
    UNKNOWN = "Unknown"
    """The reading is incomplete."""


@dataclass(frozen=True, slots=True)
class InstallCommitObservation:
    """A commit state and a message that describes it."""

    state: CommitState
    message: str


def observe_commit(reading: DeviceReading[InstallState], *, version: str) -> InstallCommitObservation:
    """Return the commit state of `version`. An incomplete reading always gives UNKNOWN."""
    state = reading.value
    if not reading.is_complete:
        return InstallCommitObservation(CommitState.UNKNOWN, reading.gap_summary)
    if not matches_target(state.running, version):
        return InstallCommitObservation(CommitState.OTHER_VERSION, f"the device runs {state.running}, not {version}")
    if state.operation or state.pending:
        return InstallCommitObservation(CommitState.BUSY, "an install operation is in progress")
    if state.committed and not state.timer:
        return InstallCommitObservation(CommitState.DONE, f"{state.running} is running and committed")
    detail = "the auto-abort timer is still running" if state.committed else "it is not committed"
    return InstallCommitObservation(CommitState.NEEDED, f"{state.running} is running, but {detail}")
