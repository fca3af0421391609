"""Says why a write waits for a device of an earlier stage, and whether a person has to act. No I/O."""

from datetime import datetime
from typing import NamedTuple

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, GrantDecision
from gitops_ctl.devices.config.plan.consents import find_wait_reason
from gitops_ctl.devices.config.plan.messages import describe_closed_window, format_window_consent
from gitops_ctl.devices.config.plan.soaks import ANY_COMMIT, is_enforced, is_off
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.wait_reasons import ends_by_itself, needs_attention
from gitops_ctl.documents.rules.stages import Stage


class StageHold(NamedTuple):
    """A device that keeps a change from the later stages.

    Attributes:
        is_lacked: it does not have the change yet.
        ends_at: the end of its soak, if that is running.
        obstacle: why this lasts until a person acts; empty if it ends by itself.
        needs_consent: a consent for this device lets the later stages go on without it.
        is_absent: its object is deleted, and `config` has only its names.
    """

    config: ConfigState
    stage: Stage
    is_lacked: bool = False
    ends_at: datetime | None = None
    obstacle: str = ""
    needs_consent: bool = False
    is_absent: bool = False

    @property
    def rank(self) -> tuple[bool, int, bool, float, str]:
        """Sorts the hold to name last. Devices are mostly written by name, so the message seldom changes."""
        ends_s = self.ends_at.timestamp() if self.ends_at else 0.0
        return bool(self.obstacle), -self.stage.number, self.ends_at is None, ends_s, self.config.key.name


def find_stage_obstacle(fleet: FleetState, config: ConfigState, decision: GrantDecision | None) -> str:
    """Say why a device does not get a change or come into sync without a person; "" if it does."""
    if is_off(config):
        return "is not reachable"
    if not is_enforced(config, fleet.declarations[config.key]):
        return "is no longer enforced"
    if config.has_failed and not (config.wants_slot or config.is_writing):
        return "has a failed write"

    reason = decision.reason if decision else ""
    if reason == GrantReason.SUPERSEDED:
        reason = find_wait_reason(fleet, config)
    if reason == GrantReason.DEVICE_BLOCKED and config.outcome and ends_by_itself(config.outcome.reason):
        reason = config.outcome.reason  # such as the lock of another session
    if needs_attention(reason):
        return f"waits with {reason}"

    # A device that has had its spec says by itself why it differs.
    ready = config.ready_reason
    if not config.is_settled or config.is_writing or config.new_secrets or ends_by_itself(ready):
        return ""
    is_passing = ready in ("", ConfigReason.IN_SYNC, ConfigReason.PROGRESSING, ConfigReason.SAVING)
    return "" if is_passing else f"is not in sync ({ready})"


def describe_stage_wait(fleet: FleetState, config: ConfigState, change: str, hold: StageHold) -> str:
    """Return the message of a grant that waits for a stage, with the way out."""
    text = f"{_name_change(config, change)} waits for the stage {hold.stage.name}: {_describe_hold(hold)}"
    if change in config.new_secrets:
        text += ". Until then drift is not repaired, because a repair would also write that value"
    if hold.needs_consent:
        declaration = fleet.declarations[hold.config.key]
        renew = ", after a commit that removes its used consent," if declaration.has_window_consent else ""
        return f"{text}. To go on without it{renew or ','} {format_window_consent(hold.config, declaration)}"
    if config.is_settled:  # a consent is for a spec, and not for a secret
        return text
    return describe_closed_window(text, config, fleet.declarations[config.key])


def _name_change(config: ConfigState, change: str) -> str:
    if change in config.new_secrets:
        return f"the new value of {change.rpartition('@')[0].rpartition('/')[2]}"
    return "an earlier commit" if change == ANY_COMMIT else f"commit {change[:12]}"


def _describe_hold(hold: StageHold) -> str:
    name = hold.config.device.name
    if hold.obstacle:
        return f"{name} {hold.obstacle}"
    if hold.is_absent:
        return f"the Sync has yet to create the configuration of {name} again"
    if hold.ends_at:
        return f"the soak of {name} ends at {to_rfc3339(hold.ends_at)}"
    return f"{name} does not have it yet" if hold.is_lacked else f"{name} is not in sync, so its soak starts again"
