"""Judge from a configuration's status how far its device is with a password change. No I/O."""

import re
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.names import REQUEST_NOT_COMPARED, REQUEST_WITHOUT_RETRY
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import HOLD_REASONS, get_owning_sync
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.config.grant_reasons import UNDO_REASONS, GrantReason, format_consent_command
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.wait_reasons import Ender, is_ended_by, needs_person


class LoginResult(StrEnum):
    """How far one device is with the change of its login. The values are printed in the report."""

    CHANGED = "Changed"
    USES_KEY = "UsesKey"
    PLANNING = "Planning"
    NEEDS_CONSENT = "NeedsConsent"
    WRITING = "Writing"
    WRITTEN = "Written"
    NOT_LIVE = "NotOnMainBranch"
    ONLY_COMPARED = "OnlyCompared"
    PAUSED = "Paused"
    NOT_CONTACTED = "NotContacted"
    NO_ROLLBACK = "NoRollback"
    UNREACHABLE = "Unreachable"
    UNSAVED = "Unsaved"
    REJECTED = "Rejected"
    NOT_TRIED = "NotTried"
    BLOCKED = "Blocked"
    FAILED = "Failed"


class LoginState(NamedTuple):
    """How far one device is with the change of its login, and why."""

    result: LoginResult
    detail: str = ""


@dataclass(frozen=True, slots=True)
class RotationConfigSummary:
    """The settings and status of a device configuration object that a password change needs, without its data.

    `keys` are the Secret keys that it reads, `secret` is its first Secret, and `request` its reconcile request.
    """

    name: str
    kind: str
    device: str
    generation: int
    drift_policy: str
    writes_startup: bool
    keys: frozenset[str]
    secret: str
    sync: NamespacedName | None
    request: str
    status: IOSXEConfigStatus

    @classmethod
    def from_object(cls, obj: JsonObject) -> RotationConfigSummary:
        config = view_as(IOSXEConfig, obj)
        spec = config.spec
        refs = config.spec.secret_refs
        status = {key: value for key, value in get_object(obj, "status").items() if key != "ownership"}
        return cls(
            name=config.metadata.name,
            kind=config.kind,
            device=spec.device_ref.name,
            generation=config.metadata.generation,
            drift_policy=spec.drift_policy,
            writes_startup=spec.write_startup,
            keys=frozenset(ref.key for ref in refs),
            secret=refs[0].name if refs else "",
            sync=get_owning_sync(obj),
            request=get_reconcile_request(obj),
            status=parse(IOSXEConfigStatus, status),
        )

    @property
    def is_settled(self) -> bool:
        """True if this generation has been applied to the device and not undone, and no write is under way."""
        status = self.status
        outcome = self.status.outcome
        is_undone = (status.undo and status.undo.generation == self.generation) or self.is_being_undone
        is_applied = outcome and outcome.generation == self.generation and outcome.result in ("Applied", "Unchanged")
        return bool(is_applied and not is_undone and not status.attempt)

    @property
    def is_being_undone(self) -> bool:
        return self.status.grant is not None and self.status.grant.reason in UNDO_REASONS

    @property
    def may_be_written(self) -> bool:
        """True if the worker is writing or has written this generation, or has the management consent to do so.

        A consent does not count if the configuration has failed or is halted.
        """
        plan = self.status.plan
        grant = self.status.grant
        has_consent = plan and grant and grant.has_consent("ManagementChange", plan.digest)
        is_stopped = self.status.phase == "Failed" or (grant and grant.state == "Halted")
        return bool(self.status.attempt or self.is_settled or (has_consent and not is_stopped))


def judge_write(
    config: RotationConfigSummary, *, user: str, key: str, consented: str, is_opted_in: bool, is_new_user: bool = False
) -> LoginState:
    """Return how far a device is with getting the password of `user` that is stored under the Secret key `key`.

    Args:
        consented: the plan digest that the checkout has a consent for.
        is_opted_in: the checkout allows writes without a rollback, which the controller may not know yet.
        is_new_user: the change creates the user.
    """
    status = config.status
    grant = config.status.grant
    is_current = key in config.keys and config.drift_policy == "revert"
    if not is_current or grant is None or not config.generation == grant.generation == status.observed_generation:
        return LoginState(LoginResult.PLANNING, "the controller has not taken up the commit yet")
    if status.attempt or config.is_being_undone:
        return LoginState(LoginResult.WRITING, "it is being written")
    if config.is_settled:
        return _judge_save(config)
    is_request_open = config.request != (status.last_handled_reconcile_at or "").removesuffix(REQUEST_NOT_COMPARED)
    if is_request_open and not config.request.startswith(REQUEST_WITHOUT_RETRY):
        return LoginState(LoginResult.PLANNING, "the worker has not read it again yet")
    obstacle = _find_obstacle(config, is_opted_in=is_opted_in)
    return obstacle or _judge_plan(config, user, consented, is_new_user=is_new_user)


def _judge_save(config: RotationConfigSummary) -> LoginState:
    """Return the state of a device that has the new password: `WRITTEN` only once it is saved for a reload."""
    if not config.writes_startup:
        return LoginState(LoginResult.UNSAVED, "a reload would bring the old password back")
    if config.status.unsaved:
        return LoginState(LoginResult.WRITING, "it is not saved yet")
    return LoginState(LoginResult.WRITTEN)


def _find_obstacle(config: RotationConfigSummary, *, is_opted_in: bool) -> LoginState | None:
    status = config.status
    grant = config.status.grant
    outcome = config.status.outcome
    assert grant is not None
    if grant.reason in HOLD_REASONS:
        return LoginState(LoginResult.PAUSED, grant.message)
    if outcome is not None and outcome.generation == config.generation:
        if status.phase == "Failed":
            return LoginState(LoginResult.FAILED, outcome.message)
        if outcome.reason == ConfigReason.OPT_IN_MISSING:
            result = LoginResult.PLANNING if is_opted_in else LoginResult.NO_ROLLBACK
            return LoginState(result, "it cannot roll back a change that cuts it off")
        # The rotation gives the consent itself.
        is_passing = is_ended_by(outcome.reason, Ender.WORKER) or outcome.reason == ConfigReason.CONSENT_REQUIRED
        if outcome.result == "Blocked" and not is_passing:
            result = LoginResult.UNREACHABLE if outcome.reason == TransactionReason.UNREACHABLE else LoginResult.BLOCKED
            return LoginState(result, outcome.message)
    if needs_person(grant.reason) and grant.reason != GrantReason.CONSENT_REQUIRED:
        return LoginState(LoginResult.BLOCKED, grant.message)
    return None


def _judge_plan(config: RotationConfigSummary, user: str, consented: str, *, is_new_user: bool) -> LoginState:
    plan = config.status.plan
    grant = config.status.grant
    assert grant is not None
    if plan is None or plan.generation != config.generation or plan.blockers:
        return LoginState(LoginResult.PLANNING, "the worker has not planned the change yet")
    if "MassRemoval" in plan.consents_needed or (plan.consents_needed and plan.digest != consented):
        if not _changes_only_password(config.status, user, is_new_user=is_new_user):
            command = format_consent_command(plan.consents_needed)
            return LoginState(LoginResult.BLOCKED, f"its plan has other changes too; `{command}` shows and allows them")
        return LoginState(LoginResult.NEEDS_CONSENT, "its plan needs a consent")
    is_soaking = grant.stage is not None and grant.stage.not_before is not None
    if is_soaking or grant.reason in (GrantReason.WINDOW_CLOSED, GrantReason.STAGE_BLOCKED):
        return LoginState(LoginResult.BLOCKED, grant.message)
    return LoginState(LoginResult.WRITING, grant.message or "it waits for its turn")


def _changes_only_password(status: IOSXEConfigStatus, user: str, *, is_new_user: bool) -> bool:
    """Return True if the planned write only sets the password of `user` or, with `is_new_user`, creates that user.

    It is False if the plan has CLI blocks, or if the status does not list all differences.
    """
    drift = status.drift
    plan = status.plan
    if drift is None or plan is None or plan.counts.cli or drift.total != len(drift.entries):
        return False
    own = re.compile(rf"(?:/[\w:-]+)*/username(?:\[[^]]*\])*\[name={re.escape(user)}\](?P<below>/.*)?")
    matches = [(entry, own.fullmatch(entry.path)) for entry in drift.entries]
    is_new = is_new_user and all(entry.operation == "create" for entry in drift.entries)
    return all(
        match and (is_new or entry.resent or (match["below"] or "").startswith(("/secret", "/password")))
        for entry, match in matches
    )
