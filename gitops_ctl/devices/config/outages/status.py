"""What the judge of outages needs to know of a live device configuration. No I/O."""

from msgspec import Struct, structs

from gitops_ctl.devices.config.model import ConfigState, WriteWindow
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.wait_reasons import is_about_device, needs_person


class SwitchStatus(Struct, frozen=True, omit_defaults=True, gc=False):
    """How far the controller got with one configuration. It does not depend on the commit that is judged.

    Attributes:
        base: the commit whose spec the device has.
        written: the commits of its last two writes, the newer one first.
        failed_commit: that of the live spec, if this has failed or is halted.
        obstacle: why no spec is written until somebody acts, such as a pause.
        delay: the same for a cause that may pass by itself, such as a lock or an upgrade.
        closed_window: why its window is closed.
        void_consent: if the controller asks it for a consent to outages, the one that it has, or "". The manager knows
            that from Git.
        kept_outages: the commits and the due consent of each hold that lacks a sample. Only a preview reads them.
        needs_no_consent: an emergency revert returns it to data that it ran.
    """

    base: str
    failed_commit: str = ""
    obstacle: str = ""
    delay: str = ""
    closed_window: str = ""
    void_consent: str | None = None
    written: tuple[str, ...] = ()
    kept_outages: tuple[tuple[tuple[str, ...], str], ...] = ()
    needs_no_consent: bool = False


def read_status(config: ConfigState) -> SwitchStatus:
    """Return the status of a live configuration."""
    grant = config.current_grant
    live_commit = (grant.commit if grant else None) or ""
    has_live_spec = config.is_settled or config.is_in_sync

    # A wait that is about the device holds whichever commit is judged.
    reason = grant.reason if grant and is_about_device(grant.reason) else ""
    wait = f"it waits with {reason}" if reason else ""
    is_lasting = needs_person(reason)
    return SwitchStatus(
        base=live_commit if has_live_spec and live_commit else config.base_commit,
        written=config.written_commits,
        failed_commit=live_commit if config.has_failed or config.is_halted else "",
        obstacle=_describe_obstacle(config, wait if is_lasting else ""),
        delay="" if is_lasting else wait,
    )


def add_window(status: SwitchStatus, window: WriteWindow) -> SwitchStatus:
    """Return a status with the pause or the closed window of its Sync."""
    if window.hold_reason:
        return structs.replace(status, obstacle=window.closed)
    return structs.replace(status, closed_window=window.closed)


def _describe_obstacle(config: ConfigState, lasting_wait: str) -> str:
    if config.is_unreachable or config.is_lost:
        return "it is not reachable"

    grant = config.current_grant
    if grant is None or lasting_wait:
        return lasting_wait

    # The reason of the grant would hide these while the device itself waits for another.
    plan = config.plan
    if plan is None:
        return ""
    for blocker in plan.blockers or ():
        if not (blocker.reason == ConfigReason.OPT_IN_MISSING and grant.allow_unconfirmed_writes):
            return f"it is blocked with {blocker.reason}"
    has_consents = all(grant.has_consent(consent, plan.digest) for consent in plan.consents_needed)
    return "" if has_consents else "its plan needs a consent"
