"""Reduces a live device configuration to the entry that the manager's informer keeps.

The device's data and the record of the paths that it owns are large, so they are left out. The permission to write, the
grant, does not depend on them.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from sys import intern
from typing import Final

import msgspec

from gitops_ctl.api.base import digest_spec, parse_or_none
from gitops_ctl.api.cisco.config_kinds import CONFIG_SPECS
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_HISTORY_ENTRIES,
    ApplyRecord,
    Grant,
    IOSXEConfigStatus,
    Outcome,
    PublishedPlan,
    SecretValue,
)
from gitops_ctl.api.cisco.network_checks import ChangeGroup, NetworkChecks, UndoStatus, is_undoing
from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.names import ANNOTATION_TAKES_OVER, REQUEST_WITHOUT_RETRY
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.api.summary import NO_SUMMARY, ObjectSummary, summarize
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.grant_reasons import UNDO_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState, is_success, read_hostname
from gitops_ctl.devices.config.objects import SILENCE_LIMIT_S, get_driver_name, get_inline, view_config
from gitops_ctl.devices.config.reasons import NO_ANSWER_REASONS, ConfigReason
from gitops_ctl.devices.config.wait_reasons import REFUSALS
from gitops_ctl.trust.attribution.declared import OwnedObject, parse_owner

_SLOT_REQUESTS: Final = frozenset({ConfigReason.SLOT_PENDING, ConfigReason.PROGRESSING, *HOLD_REASONS})


class _AttemptSummary(msgspec.Struct, rename="camel"):
    """The part of the worker's `WriteRecord` that the manager reads."""

    transaction: str = ""
    reported: str = ""
    is_locked: bool = False


class _TransactionSummary(msgspec.Struct):
    """The part of the record in `transaction` that the manager reads."""

    deadline: datetime


@dataclass(frozen=True, slots=True)
class CachedConfig:
    """The manager's cache entry for one live device configuration.

    Two entries are equal if the change between them cannot affect a grant, the permission to write the device.

    Attributes:
        marked: the object's UID, and the Sync that its metadata names as its owner.
        spec_digest: of the live spec, to compare it with the one in Git.
        soak_inputs: the fields of `state` that count only for a device in a stage.
        phase, summary: for metrics and notifications.
    """

    state: ConfigState
    marked: OwnedObject
    spec_digest: str
    soak_inputs: tuple[str, ...] = ()
    phase: str = field(default="", compare=False)
    summary: ObjectSummary = field(default=NO_SUMMARY, compare=False)


def trim_config(obj: JsonObject, previous: CachedConfig | None = None) -> CachedConfig:
    """Reduce a live object to its informer entry. `previous`, its last entry, saves digesting the same spec."""
    config = view_config(obj)
    uid = config.metadata.uid
    generation = config.metadata.generation

    if previous is None or (previous.marked.uid, previous.state.generation) != (uid, generation):
        state = _read_spec(config)
        spec_digest = digest_spec(CONFIG_SPECS[config.kind], obj)
    else:
        state = previous.state
        spec_digest = previous.spec_digest

    state = add_status(state, config)
    return CachedConfig(
        state=state,
        soak_inputs=(state.ready_reason, state.ready_since) if state.grant and state.grant.stage else (),
        marked=OwnedObject(uid, parse_owner(obj)),
        spec_digest=spec_digest,
        phase=config.status.phase or "Pending",
        summary=summarize(obj),
    )


def read_state(obj: JsonObject) -> ConfigState:
    """Return the state of a live object, without the digest of its spec."""
    config = view_config(obj)
    return add_status(_read_spec(config), config)


def _read_spec(config: IOSXEConfig) -> ConfigState:
    """Return the state of a configuration with only the fields that stay the same for a whole generation."""
    key = NamespacedName.from_object(get_json(config))
    spec = config.spec
    inline = get_inline(config)
    checks = view_as(NetworkChecks, get_json(spec.checks))
    return ConfigState(
        key=key,
        kind=intern(config.kind),
        driver=get_driver_name(get_json(config)),
        generation=config.metadata.generation,
        created=config.metadata.creation_timestamp or "",
        device=NamespacedName(key.namespace, spec.device_ref.name),
        drift_policy=spec.drift_policy,
        keys=frozenset(inline),
        content=_digest_content(get_json(spec)),
        hostname=read_hostname(inline),
        group=parse_or_none(ChangeGroup, get_json(checks.group)),
        is_checked=is_undoing(checks.mode),
        former_name=get_str(get_json(config), "metadata", "annotations", ANNOTATION_TAKES_OVER).partition("/")[0],
        replacement=spec.device_ref.replacement or 0,
    )


def add_status(state: ConfigState, config: IOSXEConfig) -> ConfigState:
    """Return `state` with all its fields from the status replaced. They are parsed, so that the JSON can be freed."""
    generation = state.generation
    status = config.status
    plan = parse_or_none(PublishedPlan, get_json(status.plan))
    undo = parse_or_none(UndoStatus, get_json(status.undo))
    values = status.secret_values or ()

    # An undo takes a spec back, so it says nothing of how that spec was written. Its result is in `status.undo`.
    writes = [write for write in status.history if write.trigger != "Undo"]

    applied = dict.fromkeys(write.commit for write in writes if write.result == "Applied" and write.commit)

    # Failures come from the history, newest first, so a halt is found even if the failed spec was replaced since.
    failures = [write for write in writes if write.result in ("Failed", "RolledBack")]
    failed_write = None
    if failures and failures[0] is writes[0]:
        failed_write = parse_or_none(ApplyRecord, get_json(writes[0]))

    grant = parse_or_none(Grant, get_json(status.grant))
    outcome = _read_outcome(status, writes, generation)
    resumes = grant.resumes if grant is not None and not is_success(outcome) else None

    # `undo-fleet` takes a harmful commit back from the last changed device first, so it needs this time.
    changed_at = ""
    if config.spec.checks and config.spec.checks.mode == "undo-fleet" and not state.group:
        changed_at = _find_change_time(writes, generation) or _find_inherited_change_time(grant, outcome)

    if resumes == "Owner" and not status.inherited:
        plan = None  # it lacks the removals of what the earlier object owned

    ready = find_condition(status.conditions, "Ready")
    ready_since = ready.last_transition_time if ready else ""

    # The status lags behind the spec. A plan or an undo of an earlier generation must not decide this one's grant.
    return replace(
        state,
        plan=plan if plan is not None and plan.generation == generation else None,
        undo=undo if undo is not None and undo.generation == generation else None,
        outcome=outcome,
        grant=grant,
        resumes=resumes,
        is_retry_requested=bool(resumes) and _is_retry_requested(config),
        has_inherited=bool(status.inherited),
        failed_write=failed_write,
        failed_commits=frozenset(write.commit or "" for write in failures),
        changed_at=changed_at,
        applied_commit=status.last_applied_commit or "",
        written_commits=tuple(applied)[:2],
        past_writes=_list_past_writes(status),
        has_unverified=_has_unverified(status),
        missed_specs=_count_missed_specs(status, generation),
        secret_values=tuple(filter(None, (parse_or_none(SecretValue, get_json(item)) for item in values))),
        unready_since=ready_since if plan is not None and plan.new_secrets else "",
        ready_reason=intern(ready.reason) if ready else "",
        ready_since=ready_since,
        lacks_timer=status.transaction_mode in ("CandidateWithoutTimer", "WritableRunning"),
        is_writing=bool(status.attempt),
        is_lost=_is_lost(status),
        silent_until=_find_end_of_silence(status),
        is_unreachable=any(item.type == "Ready" and item.reason in REFUSALS for item in status.conditions),
        wants_slot=_wants_slot(status, generation),
        wants_held_repair=status.held_repair == generation,
        is_checked_since_grant=_is_checked_since_grant(status),
    )


def _digest_content(spec: JsonObject) -> str:
    """Return the digest of a spec's `source`, `cli`, `secretRefs` and `removals`, which are what it sends to the device.

    The status of a halted rollout stores this digest, so it is made from the plain JSON.
    """
    content = [spec.get(name) or None for name in ("source", "cli", "secretRefs")]
    return digest([*content, spec["removals"]] if spec.get("removals") else content)


def _find_inherited_change_time(grant: Grant | None, outcome: Outcome | None) -> str:
    """Return when a new object found its halted commit on the device. Its undo is still due, or has to be reported."""
    if grant is None or grant.halt is None or outcome is None or outcome.result != "Unchanged":
        return ""
    return outcome.at if grant.resumes or grant.reason in UNDO_REASONS else ""


def _is_retry_requested(config: IOSXEConfig) -> bool:
    request = get_reconcile_request(get_json(config))
    return bool(request) and not request.startswith(REQUEST_WITHOUT_RETRY)


def _count_missed_specs(status: IOSXEConfigStatus, generation: int) -> int:
    finished = status.outcome.generation if status.outcome else 0
    return max(0, generation - 1 - (finished or 0))


def _has_unverified(status: IOSXEConfigStatus) -> bool:
    drift = status.drift
    return drift is not None and bool(drift.applied_unverified or any(entry.unverified for entry in drift.entries))


def _is_lost(status: IOSXEConfigStatus) -> bool:
    """Return True if the worker has reported the end of a write, and keeps its record only until the device is back.

    It reports that at once if no commit was sent, and otherwise after the rollback timer. A recovery from such a record
    leaves the running configuration alone.
    """
    attempt = _read_attempt(status)

    # A session that still holds its lock may still carry out its last request.
    return bool(attempt.reported) and not attempt.is_locked


def _find_end_of_silence(status: IOSXEConfigStatus) -> str:
    """Return when the worker gives up a write whose device does not answer; "" if there is no such write."""
    if not any(item.reason in NO_ANSWER_REASONS for item in status.conditions):
        return ""
    try:
        deadline = msgspec.json.decode(_read_attempt(status).transaction, type=_TransactionSummary).deadline
    except msgspec.DecodeError:
        return ""
    return to_rfc3339(deadline + timedelta(seconds=SILENCE_LIMIT_S))


def _read_attempt(status: IOSXEConfigStatus) -> _AttemptSummary:
    if not status.attempt:
        return _AttemptSummary()
    try:
        return msgspec.json.decode(status.attempt, type=_AttemptSummary)
    except msgspec.DecodeError:
        return _AttemptSummary()  # the worker reports `AttemptUnreadable`


def _list_past_writes(status: IOSXEConfigStatus) -> tuple[tuple[str, str], ...]:
    applied = (write for write in status.history if write.result == "Applied" and write.trigger != "Undo")
    writes = tuple((write.commit, write.at) for write in applied if write.commit)
    return (*writes, ("", "")) if writes and len(status.history) < MAX_HISTORY_ENTRIES else writes


def _wants_slot(status: IOSXEConfigStatus, generation: int) -> bool:
    """Return True if the condition Ready says that the worker waits to write this generation, or is about to."""
    ready = next((condition for condition in status.conditions if condition.type == "Ready"), None)
    return ready is not None and ready.observed_generation == generation and ready.reason in _SLOT_REQUESTS


def _read_outcome(status: IOSXEConfigStatus, writes: Sequence[ApplyRecord], generation: int) -> Outcome | None:
    """Return `status.outcome` if it is about `generation`, otherwise None.

    `Applied` becomes `Unchanged` if that generation has `writes` but none was triggered by a change. Repairing a device
    that already had the change says nothing about that change, so it must not pass as the canary.
    """
    outcome = parse_or_none(Outcome, get_json(status.outcome))
    if outcome is None or outcome.generation != generation:
        return None
    triggers = {write.trigger for write in writes if write.generation == generation}
    is_repair = outcome.result == "Applied" and bool(triggers) and "Change" not in triggers
    return outcome.model_copy(update={"result": "Unchanged"}) if is_repair else outcome


def _find_change_time(writes: Sequence[ApplyRecord], generation: int) -> str:
    """Return the time of the latest write triggered by a change, if it applied `generation`; "" otherwise."""
    last = next((write for write in writes if write.trigger == "Change"), None)
    return last.at if last is not None and last.generation == generation and last.result == "Applied" else ""


def _is_checked_since_grant(status: IOSXEConfigStatus) -> bool:
    """Return True if the grant's reason is `NotStarted` and the worker has read the device since it was set.

    It is False under any other grant. Otherwise each routine check would change the entry, and cause a reconcile.
    """
    grant = status.grant
    if grant is None or grant.reason != GrantReason.NOT_STARTED:
        return False
    checked = get_time(get_json(status), "lastDeviceCheck")
    since = get_time(get_json(grant), "since")
    return checked is not None and since is not None and checked >= since
