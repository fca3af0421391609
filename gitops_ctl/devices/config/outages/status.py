"""What the judge of outages needs to know of a live device configuration. No I/O."""

from typing import Final

from msgspec import Struct, structs

from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, WriteWindow

_LASTING_REASONS: Final = (GrantReason.CONFLICT, GrantReason.DEVICE_NOT_MANAGED, GrantReason.RESTORED)


class SwitchStatus(Struct, frozen=True, omit_defaults=True, gc=False):
    """How far the controller got with one configuration. It does not depend on the commit that is judged.

    Attributes:
        base: the commit whose spec the device has.
        failed_commit: that of the live spec, if this has failed or is halted.
        obstacle: why no spec is written until somebody acts, such as a pause.
        closed_window: why its window is closed.
        void_consent: a consent to outages with which the controller still holds it. The manager knows that from Git.
        is_protected: the fleet policy wants its device written last.
    """

    base: str
    failed_commit: str = ""
    obstacle: str = ""
    closed_window: str = ""
    void_consent: str = ""
    is_protected: bool = False


def read_status(config: ConfigState) -> SwitchStatus:
    """Return the status of a live configuration."""
    grant = config.current_grant
    live_commit = (grant.commit if grant else None) or ""
    has_live_spec = config.is_settled or config.is_in_sync
    return SwitchStatus(
        base=live_commit if has_live_spec and live_commit else config.base_commit,
        failed_commit=live_commit if config.has_failed or config.is_halted else "",
        obstacle=_describe_obstacle(config),
    )


def add_window(status: SwitchStatus, window: WriteWindow) -> SwitchStatus:
    """Return a status with the pause or the closed window of its Sync."""
    if window.hold_reason:
        return structs.replace(status, obstacle=window.closed)
    return structs.replace(status, closed_window=window.closed)


def _describe_obstacle(config: ConfigState) -> str:
    if config.is_unreachable or config.is_lost:
        return "it is not reachable"

    grant = config.current_grant
    if grant is None:
        return ""
    if grant.reason in _LASTING_REASONS:
        return f"it waits with {grant.reason}"
    if grant.reason == GrantReason.DEVICE_BLOCKED and config.plan and config.plan.blockers:
        return f"it is blocked with {config.plan.blockers[0].reason}"
    if grant.reason == GrantReason.CONSENT_REQUIRED and not grant.outage_commits:
        return "its plan needs a consent"
    return ""
