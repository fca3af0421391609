"""Build a GitSource's status from its snapshot, and its Events from the difference between two snapshots.

Ready is the summary, Verified is the verdict on the tip, InForce tells whether the accepted revision outlasts a
rejection, Stalled means that a user must act, and the others, such as SourceStale, are alarms. No
message contains a changing counter, so an unchanged source has an unchanged status.
"""

from collections.abc import Iterator, Sequence
from dataclasses import asdict
from datetime import datetime

from gitops_ctl.api.gitops.git_source import CommitResult
from gitops_ctl.api.names import POLICY_PATH, RESOLVED_FILES_STALE
from gitops_ctl.api.summary import EMERGENCY_UNRATIFIED, describe_emergency
from gitops_ctl.core.conditions import Condition, merge_conditions, truncate
from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.git.source.emergencies import build_emergency_condition, encode_emergency
from gitops_ctl.git.source.model import Acceptance, CommitRejection, GitSourceReason, GitSourceSnapshot
from gitops_ctl.git.source.plan import get_stale_threshold_s
from gitops_ctl.jobs.repository import READY_BY_RESOLVED_FILES
from gitops_ctl.kube.runtime.events import EventRecorder

IN_FORCE = "InForce"
"""The condition that says whether the accepted revision still applies."""
LAST_IN_FORCE = "the last accepted commit stays in force"
NOTHING_IN_FORCE = "no accepted revision is in force: nothing is applied, and nothing is rolled back"
_HINT_LIMIT = 1000
_PATH_LIMIT = 4096
_SHORT_LIMIT = 256


def build_status(  # noqa: PLR0913 - each is one part of the status
    snapshot: GitSourceSnapshot,
    *,
    previous: JsonObject,
    generation: int,
    interval_s: float,
    now: datetime,
    delivered: Condition | None = None,
    commits: Sequence[CommitResult] = (),
) -> JsonObject:
    """Return the complete status to store.

    Args:
        snapshot: the result of this reconcile.
        previous: the stored status, whose transition times are kept for unchanged conditions.
        generation: the reconciled generation.
        interval_s: the poll interval, for the alarm's message.
        now: the wall time.
        delivered: the condition Delivered, if the source has devices.
        commits: the results of the last commits.
    """
    conditions = (*build_conditions(snapshot, interval_s=interval_s), *filter(None, [delivered]))
    status: dict[str, JsonValue] = {
        "observedGeneration": generation,
        "conditions": merge_conditions(previous, desired=conditions, generation=generation, now=now),
        "firstSeen": [{"tip": seen.tip, "firstSeenAt": to_rfc3339(seen.at)} for seen in snapshot.first_seen.tips],
    }

    if snapshot.requested_at:
        status["lastHandledReconcileAt"] = snapshot.requested_at
    if snapshot.observed is not None:
        status["observed"] = {"revision": snapshot.observed.revision, "at": to_rfc3339(snapshot.observed.at)}
    if snapshot.accepted is not None:
        status["accepted"] = _acceptance_to_json(snapshot.accepted)
    if snapshot.restored is not None:
        status["restored"] = snapshot.restored.to_dict()
    if snapshot.rejection is not None and not snapshot.pending:
        status["rejected"] = _rejection_to_json(snapshot.rejection)
    if stale := _build_stale_files(snapshot, get_object(previous, "staleFiles")):
        status["staleFiles"] = stale
    if commits and snapshot.trusted:
        status["commits"] = [item.to_dict() for item in commits]
    return status


def _build_stale_files(snapshot: GitSourceSnapshot, previous: JsonObject) -> JsonObject:
    """Return `status.staleFiles`. It lasts through the checks of later commits, until one finds no stale file."""
    condition = snapshot.resolved_files
    if condition is None or condition.status == "False" or snapshot.accepted is None:
        return EMPTY
    if condition.status == "Unknown" or not snapshot.stale_configs:
        return previous
    since = get_str(previous, "since") or to_rfc3339(snapshot.accepted.at)
    return {"since": since, "configs": list(snapshot.stale_configs)}


def _acceptance_to_json(accepted: Acceptance) -> dict[str, JsonValue]:
    entry: dict[str, JsonValue] = {
        "revision": accepted.revision,
        "policyDigest": accepted.policy_digest,
        "keySetDigest": accepted.key_set_digest,
        "root": accepted.root,
        "verifierVersion": accepted.verifier_version,
        "at": to_rfc3339(accepted.at),
    }

    if accepted.tag:
        entry["tag"] = accepted.tag
    if accepted.used_pin:
        entry["usedPin"] = accepted.used_pin
    if accepted.policy_path != POLICY_PATH:
        entry["policyPath"] = accepted.policy_path
    if accepted.authority_since:
        entry["authoritySince"] = accepted.authority_since
    if accepted.reviews:
        entry["reviewEvidence"] = list(accepted.reviews)
    if accepted.recoveries:
        entry["recoveries"] = [asdict(record) for record in accepted.recoveries]
    if accepted.emergencies:
        entry["emergencies"] = [encode_emergency(record) for record in accepted.emergencies]
    return entry


def _rejection_to_json(rejection: CommitRejection) -> dict[str, JsonValue]:
    entry: dict[str, JsonValue] = {"commit": rejection.commit, "reason": rejection.reason}
    if rejection.person:
        entry["person"] = truncate(rejection.person, limit=_SHORT_LIMIT)
    if rejection.key:
        entry["key"] = truncate(rejection.key, limit=_SHORT_LIMIT)

    entry["path"] = truncate(rejection.path, limit=_PATH_LIMIT)
    entry["verb"] = rejection.verb
    entry["rule"] = truncate(rejection.rule, limit=_SHORT_LIMIT)
    entry["hint"] = truncate(redact_text(rejection.hint), limit=_HINT_LIMIT)

    if rejection.cause:
        entry["cause"] = truncate(rejection.cause, limit=_HINT_LIMIT)
    if rejection.recover_command:
        entry["recoverCommand"] = rejection.recover_command
    return entry


def build_conditions(snapshot: GitSourceSnapshot, *, interval_s: float) -> tuple[Condition, ...]:
    """Return a GitSource's conditions: Ready, and those others that apply, such as Verified and SourceStale."""
    emergencies = snapshot.accepted.emergencies if snapshot.accepted else ()
    emergency = build_emergency_condition(emergencies, pulls=snapshot.ratifying_pulls)
    alarms = (
        *_build_stale(snapshot, interval_s=interval_s),
        *filter(None, [snapshot.resolved_files, snapshot.expiring_keys, emergency]),
    )
    return (*_build_ready(snapshot), *_build_verified(snapshot), *alarms)


def _build_ready(snapshot: GitSourceSnapshot) -> Iterator[Condition]:
    """Yield Ready and at most one of Reconciling and Stalled."""
    if snapshot.suspended and snapshot.error is not None:
        yield from _build_failure(snapshot.error, in_force="")
    elif snapshot.suspended:
        yield Condition(
            "Ready",
            "True" if snapshot.trusted and snapshot.accepted else "False",
            GitSourceReason.SUSPENDED,
            _format_suspended(snapshot),
        )
    elif snapshot.error is not None:
        yield from _build_failure(snapshot.error, in_force=_describe_in_force(snapshot))
    elif not snapshot.trusted:
        yield Condition(
            "Ready",
            "True",
            GitSourceReason.SUCCEEDED,
            "fetched; without spec.trust nothing is verified, and no Sync can use this source",
        )
    elif snapshot.verdict == GitSourceReason.ACCEPTED:
        yield _build_accepted(snapshot)
    elif snapshot.verdict == GitSourceReason.VERIFICATION_IN_PROGRESS:
        yield Condition(
            "Ready", "Unknown", GitSourceReason.VERIFICATION_IN_PROGRESS, "the new commits are being verified"
        )
        yield Condition("Reconciling", "True", GitSourceReason.PROGRESSING, snapshot.message)
    elif snapshot.pending:
        yield Condition("Ready", "False", snapshot.verdict, _format_rejection(snapshot))
        yield Condition("Reconciling", "True", GitSourceReason.PROGRESSING_WITH_RETRY, "retrying automatically")
    else:
        yield Condition("Ready", "False", snapshot.verdict, _format_rejection(snapshot))
        yield Condition("Stalled", "True", snapshot.verdict, "manual action is required; see the Ready condition")


def _build_accepted(snapshot: GitSourceSnapshot) -> Condition:
    """Return Ready for an accepted tip. It is not True if the data of that commit may not reach the devices."""
    files = snapshot.resolved_files
    if files is not None and files.reason in READY_BY_RESOLVED_FILES:
        return Condition("Ready", READY_BY_RESOLVED_FILES[files.reason], files.reason, files.message)
    return Condition("Ready", "True", GitSourceReason.SUCCEEDED, snapshot.message)


def _build_failure(error: GitopsError, *, in_force: str) -> Iterator[Condition]:
    text = format_error(error)
    yield Condition("Ready", "False", error.reason, f"{text}; {in_force}" if in_force else text)
    if isinstance(error, TransientError):
        yield Condition("Reconciling", "True", GitSourceReason.PROGRESSING_WITH_RETRY, "retrying automatically")
    else:
        yield Condition("Stalled", "True", error.reason, "manual action is required; see the Ready condition")


def format_error(error: GitopsError) -> str:
    """Return an error's subject, message and hint as one redacted sentence."""
    prefix = f"{error.subject}: " if error.subject else ""
    hint = f" ({error.hint})" if error.hint else ""
    return redact_text(f"{prefix}{error.message}{hint}")


def _build_verified(snapshot: GitSourceSnapshot) -> Iterator[Condition]:
    if not snapshot.trusted or not snapshot.verdict:
        return
    if snapshot.verdict == GitSourceReason.ACCEPTED:
        yield Condition("Verified", "True", GitSourceReason.ACCEPTED, snapshot.message)
    elif snapshot.pending:
        yield Condition("Verified", "Unknown", snapshot.verdict, "the tip is not verified yet")
    else:
        yield Condition("Verified", "False", snapshot.verdict, _format_rejection(snapshot))
        if in_force := _describe_in_force(snapshot):
            yield Condition(IN_FORCE, "True", GitSourceReason.ACCEPTED, in_force)
        else:
            yield Condition(IN_FORCE, "False", snapshot.verdict, NOTHING_IN_FORCE)


def _build_stale(snapshot: GitSourceSnapshot, *, interval_s: float) -> Iterator[Condition]:
    if snapshot.stale_since_s is not None:
        limit = format_duration(get_stale_threshold_s(interval_s))
        yield Condition(
            "SourceStale", "True", GitSourceReason.NO_FETCH, f"no fetch has succeeded for more than {limit}"
        )
    elif snapshot.old_tip:
        text = (
            f"no newer tip was seen for more than {snapshot.old_tip}: there were no pushes, or the server is out "
            "of date"
        )
        yield Condition("SourceStale", "True", GitSourceReason.TIP_TOO_OLD, text)


def _format_rejection(snapshot: GitSourceSnapshot) -> str:
    message = redact_text(snapshot.rejection.message if snapshot.rejection else snapshot.message)
    if not snapshot.effects_allowed:
        return f"{message}; {NOTHING_IN_FORCE}"
    in_force = _describe_in_force(snapshot)
    if in_force and snapshot.accepted and snapshot.accepted.revision in message:
        in_force = LAST_IN_FORCE
    return f"{message}; {in_force}" if in_force else message


def format_in_force(revision: str) -> str:
    """Return "REVISION stays in force", which ends a message when the accepted revision still applies."""
    return f"{revision} stays in force"


def _describe_in_force(snapshot: GitSourceSnapshot) -> str:
    has_effects = snapshot.trusted and snapshot.effects_allowed
    return format_in_force(snapshot.accepted.revision) if snapshot.accepted and has_effects else ""


def _format_suspended(snapshot: GitSourceSnapshot) -> str:
    in_force = _describe_in_force(snapshot)
    return "suspended: nothing is fetched" + (f"; {in_force}" if in_force else "")


def emit_events(
    events: EventRecorder, obj: JsonObject, *, snapshot: GitSourceSnapshot, before: GitSourceSnapshot
) -> None:
    """Emit an Event on the GitSource `obj` for each thing that is new in `snapshot` since `before`.

    That is a recovery, an accepted revision, an emergency, a final rejection, an error, or an alarm about a stale source or stale
    generated files.
    """
    if snapshot.accepted is not None:
        for reason, note in _describe_acceptance(snapshot.accepted, before=before.accepted, signer=snapshot.signer):
            events.emit(obj, type="Normal", reason=reason, action="Judge", note=note)
        for emergency in snapshot.accepted.emergencies:
            if not emergency.is_ratified and (before.accepted is None or emergency not in before.accepted.emergencies):
                note = describe_emergency(encode_emergency(emergency))
                events.emit(obj, type="Warning", reason=EMERGENCY_UNRATIFIED, action="Judge", note=note)
    if snapshot.rejection is not None and snapshot.rejection != before.rejection and not snapshot.pending:
        events.emit(obj, type="Warning", reason=snapshot.verdict, action="Judge", note=snapshot.rejection.message)

    if snapshot.error is not None and (before.error is None or before.error.code is not snapshot.error.code):
        note = format_error(snapshot.error)
        events.emit(obj, type="Warning", reason=snapshot.error.reason, action="Fetch", note=note)

    if snapshot.stale_since_s is not None and before.stale_since_s is None:
        note = "no fetch has succeeded recently"
        events.emit(obj, type="Warning", reason=GitSourceReason.SOURCE_STALE, action="Fetch", note=note)
    if snapshot.old_tip and not before.old_tip:
        note = f"no newer tip was seen for more than {snapshot.old_tip}"
        events.emit(obj, type="Warning", reason=GitSourceReason.SOURCE_STALE, action="Fetch", note=note)

    stale = snapshot.resolved_files
    if stale is not None and stale.status == "True" and stale != before.resolved_files:
        events.emit(obj, type="Warning", reason=RESOLVED_FILES_STALE, action="Judge", note=stale.message)


def _describe_acceptance(accepted: Acceptance, *, before: Acceptance | None, signer: str) -> Iterator[tuple[str, str]]:
    """Yield the reason and note of an Event for each new recovery, and for a new revision."""
    for record in accepted.recoveries:
        if before is None or record not in before.recoveries:
            note = (
                f"{record.commit}, signed by {record.person}, takes the place of the commits after {record.base} "
                f"({record.skipped} skipped); {record.rejected} was rejected as {record.reason}"
            )
            yield GitSourceReason.RECOVERED, note

    if before is None or accepted.revision != before.revision:
        note = f"accepted {accepted.revision}"
        if signer:
            note += f", signed by {signer}"
        yield GitSourceReason.ACCEPTED, note
