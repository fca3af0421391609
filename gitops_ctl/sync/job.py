"""Plain objects, which their Sync answers for: whether it has applied them, and why it holds one or finds it unhealthy."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.api.base import parse_or_none
from gitops_ctl.api.fields import DueConsent
from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE
from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.api.write_holds import WRITES_PAUSED, parse_pauses
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_causes, get_condition, is_true
from gitops_ctl.core.json_value import (
    EMPTY,
    JsonObject,
    get_bool,
    get_int,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.core.next_step import FILE, NextStep, build_checkout_step, build_cluster_step
from gitops_ctl.jobs.description import (
    SIGN,
    KindDescription,
    build_consent_step,
    build_finding,
    build_own_consent,
    describe_fix,
    is_observed,
)
from gitops_ctl.jobs.holds import WAITS_FOR_ANOTHER
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.jobs.repository import (
    build_retry_step,
    build_suspended_finding,
    list_resume_words,
    omit_revision,
    summarize_object,
)
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube import resources

_SHOWN_HOLDS: Final = 5


class SyncDescription(KindDescription):
    """Describes a Sync, and with it every object that no other job manages."""

    def assess_delivery(self, obj: JsonObject, _live: LiveObjects) -> Progress:
        return assess_applied(obj)

    def summarize(self, obj: JsonObject, _live: LiveObjects) -> JsonObject:
        return summarize_object(self.resource, obj)

    def assess_readiness(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        return omit_revision(self.summarize(obj, live))

    def get_recheck_s(self, obj: JsonObject) -> float | None:
        return 30.0 if any(pause.until for pause in parse_pauses(obj)) else None  # a pause ends by itself

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        return _list_sync_findings({**self.summarize(obj, live), "suspend": get_bool(obj, "spec", "suspend")})

    def list_consents(self, obj: JsonObject, _live: LiveObjects) -> Iterator[DueConsent]:
        if digest := get_str(obj, "status", "blockedPruneDigest"):
            yield build_own_consent(obj, ANNOTATION_ALLOW_PRUNE, digest)
        for held in get_objects(obj, "status", "held"):
            if consent := parse_or_none(DueConsent, get_object(held, "consent")):
                yield consent

    def list_notices(self, sync: ObjectSummary, verdict: Verdict) -> Iterator[NotifiedProblem]:
        for kind, topic in (("PruneBlocked", Topic.APPROVAL_WAITING), ("Drifted", Topic.DRIFT)):
            condition = sync.get_condition(kind)
            if condition.status == "True" and verdict.has_finding(condition.reason):
                # The message names the objects, and for a prune their digest.
                yield NotifiedProblem(topic, condition.reason, condition.message, condition.message)
        if sync.consent_holds and verdict.findings:
            message = format_causes(sync.consent_holds)
            yield NotifiedProblem(Topic.APPROVAL_WAITING, "ConsentMissing", message, " ".join(dict(sync.consent_holds)))


def assess_applied(sync: JsonObject) -> Progress:
    """Return whether the objects of a Sync are applied, pruned and, if it checks that, healthy."""
    row = summarize_object(resources.SYNC, sync)
    if get_bool(sync, "spec", "suspend") or get_str(row, "ready") == "True":
        return Progress(CommitStage.APPLIED)

    # A pause stops writes to devices, and drift that is only reported stops nothing.
    findings = _list_sync_findings({**row, "pauses": []})
    finding = next((item for item in findings if item.is_failure or item.reason == row["reason"]), build_finding(row))
    stage = CommitStage.BLOCKED if finding.steps and is_observed(sync) else CommitStage.WAITING
    return Progress(stage, finding.reason, finding.message, finding.steps)


def _list_sync_findings(row: JsonObject) -> Iterator[Finding]:
    for pause in get_objects(row, "pauses"):
        text = "To see what will be written, and to go on:"
        step = build_cluster_step(text, *list_resume_words(pause), namespace=get_str(pause, "namespace"))
        yield Finding(WRITES_PAUSED, get_str(pause, "message"), (step,), since=get_str(pause, "since"))
    if row.get("suspend"):
        yield build_suspended_finding(row, "gsync")
        return
    holds = list(_list_hold_findings(row))
    yield from holds
    yield from _list_condition_findings(row)
    reason = get_str(row, "reason")
    ready = get_str(row, "ready")
    is_listed = reason == ErrorCode.PRUNE_BLOCKED.reason or (reason == ErrorCode.OBJECTS_HELD.reason and holds)
    if ready == "True" or is_listed:
        return
    if ready == "False" and reason not in WAITS_FOR_ANOTHER:
        yield build_finding(row, build_retry_step(row, "gsync"), is_failure=True)
    else:
        yield build_finding(row)


def _list_hold_findings(row: JsonObject) -> Iterator[Finding]:
    """Yield a finding for each of the first five objects that a Sync holds back.

    Those that only wait for another object are left out, unless there are no others.
    """
    held = get_objects(row, "held")
    causes = [entry for entry in held if get_str(entry, "reason") not in WAITS_FOR_ANOTHER] or held
    shown = causes[:_SHOWN_HOLDS]
    more = get_int(row, "heldCount") - len(shown)
    for entry in shown:
        rest = f" ({more} more objects are held)" if more > 0 and entry is shown[-1] else ""
        message = f"{get_str(entry, 'object')}: {get_str(entry, 'message')}{rest}"
        step = _build_hold_step(row, entry).with_file(get_str(entry, "file"))
        yield Finding(get_str(entry, "reason"), message, (step,), True, get_str(entry, "since"))


def _build_hold_step(row: JsonObject, entry: JsonObject) -> NextStep:
    namespace, name = get_key(row)
    reason = get_str(entry, "reason")
    if uid := get_str(entry, "recreateUid"):
        words = ("consent", "recreate", uid, FILE, "--name", get_str(entry, "object").rpartition("/")[2])
        return build_checkout_step(f"To delete and recreate the object, write the consent, {SIGN}:", *words)
    if reason == ErrorCode.FORBIDDEN.reason:
        text = "Print the permissions that the Sync needs, review them, and pipe them to `kubectl apply --server-side --force-conflicts -f -`:"
        return build_cluster_step(text, "rights", name, namespace=namespace)
    text = f"{describe_fix(reason)} Check the corrected checkout, {SIGN}:"
    return build_cluster_step(text, "diff", name, namespace=namespace)


def _list_condition_findings(row: JsonObject) -> Iterator[Finding]:
    namespace, name = get_key(row)
    advice = {
        "PruneBlocked": "Restore the documents, or correct what the message names. To preview the prune:",
        "Drifted": "Commit the live values, or set `spec.drift: Correct` to restore those of Git. To compare them:",
        "Fighting": "Remove the fields from Git, or list them in `spec.ignoreFields`. To compare them:",
    }
    for kind, text in advice.items():
        if is_true(row, kind):
            cause = get_condition(row, kind) or EMPTY
            digest = get_str(row, "blockedPruneDigest") if kind == "PruneBlocked" else ""
            consent = build_consent_step(row, "prune", digest) if digest else None
            yield build_finding(
                row, consent or build_cluster_step(text, "diff", name, namespace=namespace), cause=cause
            )
