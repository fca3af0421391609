"""Lists the consents that a configuration waits for, each with the value that its annotation needs. No I/O."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import CONSENT_ANNOTATION_BY_TYPE
from gitops_ctl.api.cisco.iosxe_config_status import ConsentType, Halt
from gitops_ctl.api.fields import DueConsent, build_due_consent
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_OUTAGE,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
)
from gitops_ctl.devices.config.grant_reasons import STAGE_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, GrantDecision
from gitops_ctl.devices.config.plan.state import FleetState

_WAITS_FOR_CONSENT: Final = (
    GrantReason.CONSENT_REQUIRED,
    GrantReason.HELD_REPAIR,
    GrantReason.WINDOW_CLOSED,
    GrantReason.SUPERSEDED,
)


def list_missing_types(config: ConfigState, declaration: DeclaredConfig) -> list[ConsentType]:
    """Return the consents that a configuration's plan needs, and that nobody has signed for exactly that plan."""
    plan = config.plan
    if plan is None:
        return []
    given = {consent.type for consent in declaration.consents if consent.digest == plan.digest}
    return [consent for consent in plan.consents_needed if consent not in given]


def list_due_consents(
    fleet: FleetState, config: ConfigState, decision: GrantDecision, halt: Halt | None
) -> tuple[DueConsent, ...]:
    """Return all that keep a configuration from its write, so that one commit can give them together."""
    declaration = fleet.declarations[config.key]
    return tuple(
        build_due_consent(
            annotation, value, given=declaration.given_consents.get(annotation, ""), file=declaration.file
        )
        for annotation, value in _list_values(fleet, config, decision, halt)
    )


def _list_values(
    fleet: FleetState, config: ConfigState, decision: GrantDecision, halt: Halt | None
) -> Iterator[tuple[str, str]]:
    declaration = fleet.declarations[config.key]
    plan = config.plan
    if decision.reason == GrantReason.COMMIT_FAILED and halt is not None:
        yield ANNOTATION_ALLOW_HALTED_CHANGE, halt.digest
        return
    if decision.reason == GrantReason.RESTORED and plan is not None:
        yield ANNOTATION_ALLOW_HALTED_CHANGE, plan.digest
        return

    # A repair or a retry can need a consent too. The plan of a spec that Git has replaced needs none any more.
    may_write = decision.state in ("Granted", "Waiting")
    if may_write and plan is not None and not plan.blockers and not declaration.is_outdated:
        for consent in list_missing_types(config, declaration):
            yield CONSENT_ANNOTATION_BY_TYPE[consent], plan.digest

    if decision.reason in STAGE_REASONS and not config.is_settled:
        yield ANNOTATION_ALLOW_OUTSIDE_WINDOW, declaration.spec_digest
    if decision.reason not in _WAITS_FOR_CONSENT:
        return
    hold = fleet.outages.get(config.key)
    if hold is not None and hold.consent:
        yield ANNOTATION_ALLOW_OUTAGE, hold.consent
    if find_wait_reason(fleet, config) == GrantReason.WINDOW_CLOSED:
        yield ANNOTATION_ALLOW_OUTSIDE_WINDOW, declaration.spec_digest


def find_wait_reason(fleet: FleetState, config: ConfigState) -> str:
    """Return the reason of the pause, suspension or closed window that keeps Git's spec from the device, or ""."""
    window = fleet.get_window(config)
    if window.hold_reason or not window.closed:
        return window.hold_reason

    # With its consent, the Sync is about to apply the spec.
    declaration = fleet.declarations[config.key]
    return "" if declaration.has_window_consent else GrantReason.WINDOW_CLOSED.value
