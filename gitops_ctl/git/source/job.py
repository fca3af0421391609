"""What is wrong with a GitSource: a failed fetch, a rejected commit, or stale resolved files."""

from collections.abc import Iterator
from dataclasses import replace

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.names import DELIVERED, RESOLVED_FILES_STALE
from gitops_ctl.api.summary import EMERGENCY_UNRATIFIED, ObjectSummary
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import get_owning_source
from gitops_ctl.core.conditions import format_list, get_condition, is_true
from gitops_ctl.core.ids import sort_names
from gitops_ctl.core.json_value import (
    EMPTY,
    JsonObject,
    get_bool,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.core.next_step import NextStep, build_checkout_step
from gitops_ctl.jobs.description import (
    SIGN,
    KindDescription,
    build_finding,
)
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.jobs.repository import build_retry_step, build_suspended_finding, omit_revision, summarize_object
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube.resources import DEVICE_CONFIGS


class SourceDescription(KindDescription):
    """Describes a GitSource."""

    def assess_delivery(self, obj: JsonObject, live: LiveObjects) -> Progress:
        is_settled = get_bool(obj, "spec", "suspend") or get_str(self.summarize(obj, live), "ready") == "True"
        return Progress(CommitStage.APPLIED) if is_settled else super().assess_delivery(obj, live)

    def summarize(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        row = summarize_object(self.resource, obj)
        if get_str(row, "reason") == RESOLVED_FILES_STALE and (written := _describe_written(obj, live)):
            return {**row, "message": f"{get_str(row, 'message')}; {written}"}
        return row

    def get_recheck_s(self, obj: JsonObject) -> float | None:
        return 10.0 if get_object(obj, "status", "staleFiles") else None  # its devices may be written meanwhile

    def assess_readiness(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        row = omit_revision(self.summarize(obj, live))
        delivered = get_condition(row, DELIVERED) or EMPTY
        if get_str(row, "ready") != "True" or get_str(delivered, "status") != "False":
            return row
        note = f"not delivered: {get_str(delivered, 'message')}"
        return {**row, "message": "; ".join(filter(None, (get_str(row, "message"), note)))}

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        return _list_source_findings({**self.summarize(obj, live), "suspend": get_bool(obj, "spec", "suspend")})

    def format_details(self, row: JsonObject) -> list[str]:
        warning = get_str(get_condition(row, EMERGENCY_UNRATIFIED) or EMPTY, "message")
        return ["", f"repository {get_str(row, 'name')}: {EMERGENCY_UNRATIFIED}: {warning}"] if warning else []

    def list_notices(self, source: ObjectSummary, verdict: Verdict) -> Iterator[NotifiedProblem]:
        verified = source.get_condition("Verified")
        if verified.status == "False" and verdict.failure is not None:
            yield NotifiedProblem(Topic.COMMIT_REFUSED, verified.reason, verified.message, source.refused_commit)
        for commit, message in source.emergencies:
            yield NotifiedProblem(Topic.EMERGENCY, EMERGENCY_UNRATIFIED, message, commit)


def _describe_written(source: JsonObject, live: LiveObjects) -> str:
    """Name the devices that were written from a stale file, which is no longer only a missing change; "" if none was."""
    stale = view_as(GitSource, source).status.stale_files
    if stale is None:
        return ""

    times = {}
    for resource in DEVICE_CONFIGS.values():
        configs = live.get_objects(resource)
        for key in [key for key in configs if key[1] in stale.configs]:
            if get_owning_source(configs[key]) == get_key(source):
                times[key[1]] = _find_last_change(configs[key])

    written = sort_names(name for name, at in times.items() if at >= stale.since)
    if not written:
        return ""
    verb = "has" if len(written) == 1 else "have"
    first = min(times[name] for name in written)
    advice = "to take back what only a working tree has, resolve with `--staged`"
    return f"{format_list(written, limit=3)} {verb} already got the stale files, from {first} on ({advice})"


def _find_last_change(config: JsonObject) -> str:
    """Return when a commit was last written to the device of a configuration; "" if none was."""
    writes = get_objects(config, "status", "history")
    changes = (write for write in writes if (write.get("trigger"), write.get("result")) == ("Change", "Applied"))
    return next((get_str(write, "at") for write in changes), "")


def _list_source_findings(row: JsonObject) -> Iterator[Finding]:
    yield from _list_fetch_findings(row)
    if is_true(row, EMERGENCY_UNRATIFIED):
        step = NextStep("Ask a colleague to review the revert, and to ratify it.")
        yield build_finding(row, step, cause=get_condition(row, EMERGENCY_UNRATIFIED) or EMPTY)


def _list_fetch_findings(row: JsonObject) -> Iterator[Finding]:
    rejected = get_object(row, "rejected")
    stale = get_condition(row, RESOLVED_FILES_STALE) or EMPTY
    if get_str(stale, "status") == "True":
        step = build_checkout_step(f"Run the command that the message names, {SIGN}. To check your clone:", "check")
        is_cause = get_str(row, "reason") == get_str(stale, "reason")
        yield build_finding(row, step, cause=EMPTY if is_cause else stale, is_failure=True)
        if is_cause and not row.get("suspend"):
            return
    if row.get("suspend"):
        yield build_suspended_finding(row, "gsrc")
    elif base := get_str(rejected, "recoverCommand").rpartition(" ")[2]:
        yield _build_rejection_finding(row, base)
    elif get_str(row, "ready") == "False":
        yield build_finding(row, build_retry_step(row, "gsrc"), is_failure=True)
    elif get_str(row, "ready") != "True":
        yield build_finding(row)
    elif is_true(row, "SourceStale"):
        step = build_retry_step(row, "gsrc", "Check that the Git server is current. To fetch now:")
        yield build_finding(row, step, cause=get_condition(row, "SourceStale") or EMPTY)


def _build_rejection_finding(row: JsonObject, base: str) -> Finding:
    """Return the finding for a rejected commit, with steps to revert or ratify it. `base` is the last good one."""
    rejected = get_object(row, "rejected")
    commit = get_str(rejected, "commit")
    signer = get_str(rejected, "person") or get_str(rejected, "key")
    text = f"Undo `{commit[:12]}` with a signed commit that returns to the last good one, `{base[:12]}`, and push:"
    undo = build_checkout_step(text, "recover", "revert", base)
    text = f"Or keep `{commit[:12]}`, as a person who may make that change:"
    keep = build_checkout_step(text, "recover", "ratify", base)
    start = f"commit {commit[:12]}{f' by {signer}' if signer else ''} is rejected and blocks all later ones"
    message = ": ".join(filter(None, (start, describe_rejection(rejected))))
    return replace(build_finding(row, undo, keep, is_failure=True), message=message, commit=commit)


def describe_rejection(rejected: JsonObject) -> str:
    """Return why a commit was rejected, from `status.rejected` of its GitSource.

    That is its `cause`, or else its verb, path, rule and hint. The condition's message is mostly advice, so it is not
    used.
    """
    change = f"{get_str(rejected, 'verb')} {get_str(rejected, 'path')}".strip()
    facts = (change, get_str(rejected, "rule"), get_str(rejected, "hint"))
    return get_str(rejected, "cause") or ": ".join(filter(None, facts))
