"""Builds `status.grant` from a decision. It carries all that the worker needs from Git and from the Sync. No I/O."""

from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import (
    Grant,
    Halt,
    PendingOutage,
)
from gitops_ctl.api.cisco.network_checks import ExpectedRoute
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.grant_reasons import SETTLED_REASONS, SLOT_REASONS, UNDO_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, GrantDecision
from gitops_ctl.devices.config.plan.claims import KeyClaims
from gitops_ctl.devices.config.plan.commits import FleetCommits
from gitops_ctl.devices.config.plan.consents import find_wait_reason, list_due_consents
from gitops_ctl.devices.config.plan.records import HoldReleases, build_records, list_carried_commits
from gitops_ctl.devices.config.plan.restore import decide_restore_state
from gitops_ctl.devices.config.plan.slots import SlotTable
from gitops_ctl.devices.config.plan.stages import FleetStages
from gitops_ctl.devices.config.plan.state import FleetState

_MESSAGE_LIMIT: Final = 1000
_HOLD_REASONS: Final = (GrantReason.CONSENT_REQUIRED, GrantReason.HELD_REPAIR)


class GrantBuilder:
    """Adds the terms to a decision: the commit, consents, Secrets, the limits of a slot, and the halt."""

    def __init__(
        self, fleet: FleetState, commits: FleetCommits, claims: KeyClaims, slots: SlotTable, stages: FleetStages
    ) -> None:
        self._fleet = fleet
        self._commits = commits
        self._claims = claims
        self._slots = slots
        self._stages = stages
        self._now = to_rfc3339(fleet.now)
        self._earlier_commits = list_carried_commits(fleet)
        self._releases = HoldReleases(fleet)

    def build(self, config: ConfigState, decision: GrantDecision, secret_halt: Halt | None) -> Grant:
        """Return the grant for the current generation. A mark that does not apply is left out, and not False."""
        declaration = self._fleet.declarations[config.key]
        commit = self._commits.find_commit(config)

        needs_slot = decision.state == "Granted" and not decision.has_slot
        is_harmless_only = decision.reason in SLOT_REASONS and self._slots.is_harmless_only(config)
        # A success ends such a slot, so the next device need not wait for the grant `Completed`.
        is_single_use = decision.reason == GrantReason.ADMITTED and self._commits.is_large(commit)
        hold = self._fleet.outages.get(config.key) if decision.reason in _HOLD_REASONS else None
        halt = secret_halt or self._choose_halt(config, decision, commit)
        wait_reason = find_wait_reason(self._fleet, config) if decision.reason == GrantReason.SUPERSEDED else ""

        return Grant(
            generation=config.generation,
            state=decision.state,
            reason=str(decision.reason),
            message=truncate(decision.message, limit=_MESSAGE_LIMIT),
            since=self._choose_since(config, decision),
            commit=commit,
            commits=build_records(config, declaration),
            released_by=self._releases.find(config, decision),
            earlier_commits=None if config.is_settled else self._earlier_commits.get(commit),
            base_commit=_choose_base_commit(config, declaration, commit),
            signer=self._commits.find_signer(config),
            consents=declaration.consents,
            secrets=declaration.secrets,
            allow_unconfirmed_writes=self._fleet.get_device(config).allows_unconfirmed_writes,
            default_check_mode=declaration.has_default_check_mode or None,
            expected_routes=self._choose_routes(config, decision),
            sibling_keys=self._claims.list_sibling_keys(config) or None,
            outage_commits=(hold.named_commits or None) if hold else None,
            pending_outages=self._list_pending_outages(config, commit) or None,
            waits_behind=(hold.is_behind or None) if hold else None,
            due_consents=list_due_consents(self._fleet, config, decision, halt) or None,
            wait_reason=wait_reason or None,
            needs_slot=needs_slot or None,
            harmless_only=is_harmless_only or None,
            new_secrets=config.new_secrets if declaration.secrets and decision.reason in SLOT_REASONS else None,
            single_use=is_single_use or None,
            not_after=self._find_window_end(config, decision),
            stage=self._stages.build_status(config, decision),
            halt=halt,
            restore=decide_restore_state(config, declaration),
            resumes=config.resumes,
            former_nodes=config.former_nodes or None,
        )

    def _list_pending_outages(self, config: ConfigState, commit: str | None) -> tuple[PendingOutage, ...]:
        # Those from its record stay until the spec of a new object is found in Git, and so can be judged.
        if config.resumes and commit is None:
            return config.stored_outages
        hold = self._fleet.outages.get(config.key)
        if hold is None:
            return ()
        return tuple(item.model_copy(update={"since": self._choose_hold_since(config, item)}) for item in hold.pending)

    def _choose_hold_since(self, config: ConfigState, outage: PendingOutage) -> str:
        """Return when one of an outage's commits first held a configuration, whichever spec that had then."""
        # Up to 0.7.0, only the grant had a time.
        granted = (config.grant.since if config.grant else None) or self._now
        same = (item for item in config.stored_outages if not set(item.commits).isdisjoint(outage.commits))
        return min((item.since or granted for item in same), default=self._now)

    def _choose_since(self, config: ConfigState, decision: GrantDecision) -> str | None:
        """Return when the state and the reason began. That times a slot, and a worker's silence."""
        stored = config.current_grant
        if stored is not None and (stored.state, stored.reason) == (decision.state, decision.reason):
            return stored.since
        return self._now

    def _choose_routes(self, config: ConfigState, decision: GrantDecision) -> tuple[ExpectedRoute, ...] | None:
        """Return the routes that a write must keep. They stay while it is permitted, which saves writes of the status."""
        if decision.state != "Granted":
            return None
        stored = config.current_grant
        if stored is not None and (stored.state, stored.reason) == (decision.state, decision.reason):
            return stored.expected_routes
        return self._fleet.expected_routes.get(config.key)

    def _find_window_end(self, config: ConfigState, decision: GrantDecision) -> str | None:
        if not decision.has_slot:
            return None
        window = self._fleet.get_window(config, is_undo=decision.reason == GrantReason.UNDO)
        return to_rfc3339(window.closes_at) if window.closes_at else None

    def _choose_halt(self, config: ConfigState, decision: GrantDecision, commit: str | None) -> Halt | None:
        """Return the failure to store in the grant, from where later plans read it."""
        halts = self._commits.halts
        if decision.reason in UNDO_REASONS:
            return halts.get(commit)

        # A success keeps its halt only under a grant that says so; the next generation must not inherit it.
        keeps_halt = not config.is_settled or decision.reason in SETTLED_REASONS
        if keeps_halt and (halt := halts.select(config, commit)):
            return halt

        # Git moved on before a grant recorded the commit of this spec, which may be one that has failed.
        if commit is None and self._fleet.declarations[config.key].is_outdated:
            return halts.get_newest()
        return None


def _choose_base_commit(config: ConfigState, declaration: DeclaredConfig, commit: str | None) -> str | None:
    """Return the commit from which outages are judged while no write has recorded what the device has.

    Edits that were committed while the device was only compared are sent with its first write, so they must count.
    """
    if config.applied_commit:
        return None
    # A plan without changes says nothing of values that were deleted, and which the device still has.
    has_data = config.is_in_sync and not declaration.deleted_values
    return commit if commit and (has_data or not config.base_commit) else config.base_commit or None
