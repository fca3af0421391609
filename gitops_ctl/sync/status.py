"""Build the status of a Sync from the outcome of a reconcile. No I/O.

Messages contain no running counters, durations or object values, so an unchanged situation produces an unchanged status
and no write.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final

from gitops_ctl.api.gitops.sync import MAX_LISTED_OBJECTS, SyncStatus
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import MESSAGE_LIMIT, Condition, format_list, merge_conditions, truncate
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.sync.causes import describe_causes
from gitops_ctl.sync.model import HeldObject, Recreation, SyncReason

MAX_MESSAGE: Final = 1000
MAX_PATH: Final = 4096

_NEEDS_INTERVENTION: Final = frozenset({ErrorCode.SOURCE_NOT_TRUSTED, ErrorCode.PRUNE_BLOCKED, ErrorCode.RULE})


MAX_POINTERS = 20
"""Maximum number of fields that the status lists for one drifted object."""

NOT_WATCHED = (
    "polled at each interval instead; grant the watch permission with `gitops-ctl rights` or the chart value "
    "`informers`"
)
SUSPENDED = "spec.suspend is true: nothing is applied, and no write to a device starts; counts, held and drift are from the last reconcile"


@dataclass(frozen=True, slots=True)
class DriftReport:
    """A drifted object. `pointers` lists the differing fields, never their values."""

    id: ObjectId
    missing: bool
    pointers: tuple[str, ...] = ()
    manager: str = ""


@dataclass(frozen=True, slots=True)
class PruneReport:
    """The last executed prune. `terminating` counts the objects that did not disappear immediately."""

    digest: str
    count: int
    consent_commit: str = ""
    terminating: int = 0


@dataclass(frozen=True, slots=True)
class HookReport:
    """The state of a Sync's hooks.

    Attributes:
        run: the latest `HookRun`; empty if there is none.
        waiting: why the hooks of this revision have not all succeeded, if they have not.
        failure: the hook that failed, and why.
        unapplied: the number of changes that wait for the hooks.
    """

    run: JsonObject = field(default_factory=dict)
    waiting: str = ""
    failure: str = ""
    unapplied: int = 0


@dataclass(frozen=True, slots=True)
class SyncOutcome:
    """The result of a reconcile, from which the status is built.

    Attributes:
        revision: the attempted revision, if any.
        problem: why nothing was attempted.
        stalled: the problem cannot resolve without intervention.
        complete: every object of the revision was attempted or is held for a reason of its own.
        retrying: some hold may clear without intervention.
        waiting: objects that are not healthy yet, with their messages.
        failed: objects that failed or did not become healthy in time.
        deferred, draining, terminating: unfinished deletions, as in `PruneResult`.
        awaits_deletion: the Sync is not Ready while deleted objects still exist.
        checked: health checking is enabled.
        prune_blocked: why the prune needs a consent. `blocked_digest` is what that consent must name.
        watch_errors: the kinds that cannot be watched.
        window: why `spec.windows` forbids changes now, if it does. `outside_window` applies wait for that reason.
        shared: for each object, the other tools whose fields stay when they leave Git.
        is_unchanged: no object was applied or deleted.
    """

    revision: str = ""
    problem: tuple[ErrorCode, str] | None = None
    stalled: bool = False
    suspended: bool = False
    progress: str = ""
    complete: bool = False
    objects: int = 0
    held: Sequence[HeldObject] = ()
    retrying: bool = False
    drift: Sequence[DriftReport] = ()
    reported: bool = False
    fights: Mapping[ObjectId, str] = field(default_factory=dict)
    kept: Mapping[ObjectId, str] = field(default_factory=dict)
    deferred: Mapping[ObjectId, str] = field(default_factory=dict)
    draining: Mapping[ObjectId, str] = field(default_factory=dict)
    terminating: Mapping[ObjectId, str] = field(default_factory=dict)
    awaits_deletion: bool = False
    prune_blocked: str = ""
    blocked_digest: str = ""
    prune_failed: Mapping[ObjectId, str] = field(default_factory=dict)
    prune_forbidden: bool = False
    pruned: PruneReport | None = None
    recreated: Sequence[Recreation] = ()
    checked: bool = False
    waiting: Mapping[ObjectId, str] = field(default_factory=dict)
    failed: Mapping[ObjectId, str] = field(default_factory=dict)
    shards: int = 0
    entries: int = 0
    watch_errors: Sequence[str] = ()
    requested: str = ""
    window: str = ""
    outside_window: int = 0
    is_unchanged: bool = False
    hooks: HookReport = field(default_factory=HookReport)
    shared: Mapping[ObjectId, Sequence[str]] = field(default_factory=dict)


def build_status(
    outcome: SyncOutcome, *, name: str, previous: JsonObject, generation: int, now: datetime, namespace: str = ""
) -> JsonObject:
    """Build the complete status after a reconcile.

    Args:
        outcome: the result of the reconcile.
        name: the Sync's name, for the reference to its Inventory.
        previous: the stored status. Timestamps and untouched fields are carried over.
        generation: the generation that was reconciled.
        now: the wall-clock time.
        namespace: the Sync's namespace, for the commands that messages suggest.
    """
    ready = _build_ready(outcome, sync=f"{name} -n {namespace}" if namespace else name)
    settled = ready.status != "Unknown"
    status: dict[str, JsonValue] = {
        "observedGeneration": generation if settled else view_as(SyncStatus, previous).observed_generation,
        "conditions": merge_conditions(
            previous, desired=_build_conditions(outcome, ready), generation=generation, now=now
        ),
    }
    _copy_fields(
        status, previous, ("lastAttemptedRevision", "lastAppliedRevision", "lastHandledReconcileAt", "lastPrune")
    )
    _copy_fields(status, previous, ("counts", "inventory", "held", "drift", "kept", "recreated", "hooks"))
    if outcome.blocked_digest:
        status["blockedPruneDigest"] = outcome.blocked_digest
    if outcome.requested:
        status["lastHandledReconcileAt"] = outcome.requested
    if outcome.revision:
        status["lastAttemptedRevision"] = outcome.revision
    if outcome.problem is None and not outcome.suspended and not outcome.progress:
        status.pop("hooks", None)
        status.pop("kept", None)
        status.update(_build_details(outcome, name=name, previous=previous, now=now))
    if outcome.complete and not outcome.held and outcome.revision:
        status["lastAppliedRevision"] = outcome.revision
    return status


def _copy_fields(status: dict[str, JsonValue], previous: JsonObject, fields: Sequence[str]) -> None:
    status.update({field_name: previous[field_name] for field_name in fields if field_name in previous})


def _build_details(outcome: SyncOutcome, *, name: str, previous: JsonObject, now: datetime) -> dict[str, JsonValue]:
    held = sorted(outcome.held, key=lambda item: item.id)
    drift = sorted(outcome.drift, key=lambda item: item.id)
    stored = view_as(SyncStatus, previous)
    # An object keeps its time for as long as it is listed for the same cause.
    held_since = {(item.object, item.reason): item.since for item in reversed(stored.held)}
    drift_since = {(item.object, str(item.change)): item.since for item in reversed(stored.drift)}
    unhealthy = len(outcome.waiting) + len(outcome.failed)
    details: dict[str, JsonValue] = {
        "counts": {
            "objects": outcome.objects + len(held),
            "applied": outcome.objects - outcome.outside_window - outcome.hooks.unapplied,
            "held": len(held),
            "drifted": len(drift),
            "unhealthy": unhealthy,
            "kept": len(outcome.kept) + len(outcome.draining),
            "terminating": len(outcome.terminating),
        },
        "inventory": {"name": f"{name}-0", "shards": outcome.shards, "entries": outcome.entries},
        "held": [_encode_held(item, held_since, now) for item in held[:MAX_LISTED_OBJECTS]],
        "drift": [_encode_drift(item, drift_since, now) for item in drift[:MAX_LISTED_OBJECTS]],
    }
    if outcome.kept:
        details["kept"] = [
            {"object": str(item), "message": truncate(reason, limit=MAX_MESSAGE)}
            for item, reason in sorted(outcome.kept.items())[:MAX_LISTED_OBJECTS]
        ]
    if outcome.hooks.run:
        details["hooks"] = outcome.hooks.run
    if outcome.pruned is not None:
        details["lastPrune"] = _encode_prune(outcome.pruned, now)
    if outcome.recreated:
        recreated = [_encode_recreation(item, now) for item in outcome.recreated]
        details["recreated"] = [*recreated, *map(get_json, stored.recreated)][:MAX_LISTED_OBJECTS]
    return details


def _encode_prune(pruned: PruneReport, now: datetime) -> JsonObject:
    report: dict[str, JsonValue] = {"digest": pruned.digest, "count": pruned.count, "at": to_rfc3339(now)}
    if pruned.consent_commit:
        report["consentCommit"] = pruned.consent_commit
    return report


def _encode_recreation(item: Recreation, now: datetime) -> JsonObject:
    return {"object": str(item.id), "uid": item.uid, "consentCommit": item.commit, "at": to_rfc3339(now)}


def _encode_held(item: HeldObject, since: Mapping[tuple[str, str], str], now: datetime) -> JsonObject:
    obj: dict[str, JsonValue] = {
        "object": str(item.id),
        "reason": item.effective_reason,
        "message": truncate(redact_text(item.message), limit=MAX_MESSAGE),
        "file": truncate(item.file, limit=MAX_PATH),
        "line": item.line,
        "since": since.get((str(item.id), item.effective_reason)) or to_rfc3339(now),
    }
    if item.recreate_uid:
        obj["recreateUid"] = item.recreate_uid
    if item.consent is not None:
        obj["consent"] = item.consent.to_dict(minimal=True)
    return obj


def _encode_drift(item: DriftReport, since: Mapping[tuple[str, str], str], now: datetime) -> JsonObject:
    change = "Missing" if item.missing else "Changed"
    more = len(item.pointers) - MAX_POINTERS
    return {
        "object": str(item.id),
        "change": change,
        "pointers": [truncate(pointer, limit=512) for pointer in item.pointers[:MAX_POINTERS]],
        **({"more": more} if more > 0 else {}),
        "manager": truncate(item.manager, limit=256),
        "since": since.get((str(item.id), change)) or to_rfc3339(now),
    }


def _build_ready(outcome: SyncOutcome, *, sync: str) -> Condition:
    """Build a Sync's Ready condition: False with the first failure, Unknown while work remains, or else True.

    The message also lists unfinished deletions. `sync` names the Sync in the commands that it suggests.
    """
    at = f" at {outcome.revision}" if outcome.revision else ""
    unfinished = {**outcome.deferred, **outcome.draining, **outcome.terminating}
    failure = next(((code, text) for code, text in _list_failures(outcome) if text), None)
    if failure is not None and failure[0] is ErrorCode.PRUNE_FAILED:
        unfinished = {item: reason for item, reason in unfinished.items() if item not in outcome.prune_failed}
    removals = f"; not pruned yet: {_format_reasons(unfinished)}" if unfinished else ""
    if failure is not None:
        code, text = failure
        remedy = _suggest_remedy(outcome, code, sync=sync)
        is_hidden = outcome.prune_blocked and code is not ErrorCode.PRUNE_BLOCKED
        consent = "; a prune also needs a consent: see the condition PruneBlocked" if is_hidden else ""
        is_full_text = code is ErrorCode.PRUNE_BLOCKED
        message = text + removals if is_full_text else _join(text, remedy + consent + removals)
        return Condition("Ready", "False", code.reason, message)
    if outcome.outside_window:
        text = f"{outcome.outside_window} of {outcome.objects} objects not applied{at}: {outcome.window}"
        return Condition("Ready", "Unknown", ErrorCode.WINDOW_CLOSED.reason, _join(text, removals))
    if outcome.progress or outcome.waiting or not outcome.complete:
        waits = f"waiting for {_format_reasons(outcome.waiting)}" if outcome.waiting else f"is being applied{at}"
        return Condition(
            "Ready",
            "Unknown",
            SyncReason.PROGRESSING,
            _join(outcome.progress or outcome.hooks.waiting or waits, removals),
        )
    what = "1 object" if outcome.objects == 1 else f"{outcome.objects} objects"
    if outcome.deferred or (outcome.terminating and outcome.awaits_deletion):
        return Condition("Ready", "Unknown", SyncReason.PROGRESSING, f"applied {what}{at}{removals}")
    kept = f"; kept intentionally: {_format_reasons(outcome.kept)}" if outcome.kept else ""
    unwatched = (
        f"; not watched: {format_list(list(outcome.watch_errors))} ({NOT_WATCHED})" if outcome.watch_errors else ""
    )
    none = "" if outcome.objects else "; there are no documents under spec.path"
    notes = _format_shared(outcome.shared) + unwatched
    return Condition("Ready", "True", SyncReason.SUCCEEDED, _join(f"applied {what}{at}{none}{removals}{kept}", notes))


def _format_shared(shared: Mapping[ObjectId, Sequence[str]]) -> str:
    tools = ", ".join(sorted({tool for names in shared.values() for tool in names}))
    text = f"; a field that leaves Git stays if it is shared with {tools} (see spec.takeOverFrom): "
    return text + format_list([str(item) for item in sorted(shared)]) if shared else ""


def _suggest_remedy(outcome: SyncOutcome, code: ErrorCode, *, sync: str) -> str:
    if code is ErrorCode.HOOK_FAILED:
        return f"; commit a fix, or run the hook again with `gitops-ctl reconcile gsync/{sync}`"
    if outcome.prune_forbidden or any(item.code is ErrorCode.FORBIDDEN for item in outcome.held):
        return f"; `gitops-ctl rights {sync}` prints the RBAC rules that its ServiceAccount needs"
    return f"; {outcome.hooks.waiting}" if outcome.hooks.waiting else ""


def _join(text: str, suffix: str) -> str:
    """Concatenate a message and a suffix within `MESSAGE_LIMIT`, reserving up to half of it for the suffix."""
    suffix = truncate(suffix, limit=max(MESSAGE_LIMIT // 2, MESSAGE_LIMIT - len(text)))
    return truncate(text, limit=MESSAGE_LIMIT - len(suffix)) + suffix


def _list_failures(outcome: SyncOutcome) -> Iterator[tuple[ErrorCode, str]]:
    """Yield the reasons for Ready=False in order of precedence. A reason with an empty message does not apply."""
    if outcome.problem is not None:
        yield outcome.problem[0], redact_text(outcome.problem[1])
    yield ErrorCode.SUSPENDED, SUSPENDED if outcome.suspended else ""
    if outcome.progress:
        return
    yield ErrorCode.HOOK_FAILED, outcome.hooks.failure
    yield ErrorCode.OBJECTS_HELD, _format_held(outcome.held)
    yield ErrorCode.PRUNE_FAILED, _format_reasons(outcome.prune_failed)
    yield ErrorCode.PRUNE_BLOCKED, outcome.prune_blocked
    yield ErrorCode.HEALTH_CHECK_FAILED, _format_reasons(outcome.failed)


def _format_held(held: Sequence[HeldObject]) -> str:
    shown = []
    for item in sorted(held, key=lambda entry: entry.id):
        location = f" ({item.file}:{item.line})" if item.file else ""
        shown.append((f"{item.id}{location}", f"{item.effective_reason}: {item.message}"))
    return describe_causes(shown)


def _format_reasons(reasons: Mapping[ObjectId, str]) -> str:
    return describe_causes([(str(item), text) for item, text in sorted(reasons.items())])


def _build_conditions(outcome: SyncOutcome, ready: Condition) -> list[Condition]:
    conditions = [ready]
    if ready.status == "Unknown":
        conditions.append(Condition("Reconciling", "True", SyncReason.PROGRESSING, ready.message))
    elif ready.status == "False" and not outcome.suspended:
        if _will_be_retried(outcome):
            conditions.append(
                Condition("Reconciling", "True", SyncReason.PROGRESSING_WITH_RETRY, "retrying automatically")
            )
        else:
            conditions.append(Condition("Stalled", "True", ready.reason, ready.message))
    if outcome.checked and outcome.problem is None and not outcome.suspended:
        conditions.append(_build_healthy(outcome))
    if outcome.drift and outcome.reported:
        names = format_list([str(item.id) for item in sorted(outcome.drift, key=lambda item: item.id)])
        conditions.append(Condition("Drifted", "True", SyncReason.DRIFTED, f"differs from the applied state: {names}"))
    if outcome.window:
        conditions.append(Condition("WindowClosed", "True", ErrorCode.WINDOW_CLOSED.reason, outcome.window))
    if outcome.prune_blocked:
        conditions.append(Condition("PruneBlocked", "True", ErrorCode.PRUNE_BLOCKED.reason, outcome.prune_blocked))
    if outcome.fights:
        text = format_list([f"{item} with {by or 'another writer'}" for item, by in sorted(outcome.fights.items())])
        conditions.append(
            Condition(
                "Fighting",
                "True",
                ErrorCode.FIGHTING.reason,
                f"another manager keeps overwriting the same fields: {text}",
            )
        )
    return conditions


def _will_be_retried(outcome: SyncOutcome) -> bool:
    if outcome.problem is not None:
        return outcome.problem[0] not in _NEEDS_INTERVENTION and not outcome.stalled
    return outcome.retrying or bool(outcome.prune_failed)


def _build_healthy(outcome: SyncOutcome) -> Condition:
    if outcome.failed:
        return Condition("Healthy", "False", ErrorCode.HEALTH_CHECK_FAILED.reason, _format_reasons(outcome.failed))
    if outcome.waiting:
        return Condition(
            "Healthy", "Unknown", SyncReason.PROGRESSING, f"waiting for {_format_reasons(outcome.waiting)}"
        )
    return Condition("Healthy", "True", SyncReason.SUCCEEDED, "all checked objects are healthy")
