"""Decide what each object waits for, and whether it needs a person. No I/O."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from gitops_ctl.api.write_holds import HOLD_REASONS, WRITES_PAUSED
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.next_step import FILE, NextStep, build_checkout_step, build_cluster_step
from gitops_ctl.devices.config.explain.verdict import DRIFTED, PARTIAL, find_stale_files, judge_device
from gitops_ctl.kube import resources
from gitops_ctl.web.rollout_waits import list_rollout_waits
from gitops_ctl.web.snapshot import LISTED, Snapshot, get_key
from gitops_ctl.web.steps import Wait
from gitops_ctl.web.summaries import describe_rejection
from gitops_ctl.workflows.status.objects import list_resume_words

_SHOWN_HOLDS: Final = 5
_SIGN: Final = "then sign and push the change"
_WAITS_FOR_ANOTHER: Final = (ErrorCode.DEPENDENCY_NOT_READY.reason, ErrorCode.SOURCE_NOT_ACCEPTED.reason)


def list_waits(snapshot: Snapshot) -> list[Wait]:
    """Return the waits of all objects: failures, then due decisions, then what needs no person."""
    waits = [
        wait
        for resource in LISTED
        for item in snapshot.list_summaries(resource)
        for wait in _RULES.get(resource.gvk.kind, _list_other_waits)(item, snapshot)
    ]
    waits = _join_pull_requests(waits)
    return sorted(waits, key=lambda wait: (not wait.steps, not wait.is_failure))


def _build_wait(item: JsonObject, *steps: NextStep, cause: JsonObject = EMPTY, is_failure: bool = False) -> Wait:
    """Return a wait for the summary `item`, with the reason and message of the condition `cause`, or else its own."""
    words = cause or item
    since = get_str(cause, "lastTransitionTime") or get_str(item, "since")
    reason = get_str(words, "reason") or "NoStatus"
    return Wait(item, reason, get_str(words, "message"), steps, is_failure, since)


def _describe_fix(reason: str) -> str:
    fixes = {code.fix for code in ErrorCode if code.reason == reason}
    fix = fixes.pop() if len(fixes) == 1 else "correct what the message names"
    return f"{fix[0].upper()}{fix[1:]}."


def _build_retry_step(item: JsonObject, alias: str, text: str = "") -> NextStep:
    namespace, name = get_key(item)
    text = text or f"{_describe_fix(get_str(item, 'reason'))} To try again now:"
    return build_cluster_step(text, "reconcile", f"{alias}/{name}", namespace=namespace)


def _build_suspended_wait(item: JsonObject, alias: str) -> Wait:
    namespace, name = get_key(item)
    step = build_cluster_step("Resume it:", "resume", f"{alias}/{name}", namespace=namespace)
    return Wait(item, ErrorCode.SUSPENDED.reason, "it is suspended", (step,))


def _build_consent_step(item: JsonObject, command: str, digest: str) -> NextStep:
    words = ("consent", command, digest, FILE, "--name", get_str(item, "name"))
    return build_checkout_step(f"To allow exactly this, write the consent, {_SIGN}:", *words)


def _list_source_waits(item: JsonObject, _snapshot: Snapshot) -> Iterator[Wait]:
    rejected = get_object(item, "rejected")
    if stale := find_stale_files(item):
        step = build_checkout_step(f"Run the command that the message names, {_SIGN}. To check your clone:", "check")
        yield _build_wait(item, step, cause=stale, is_failure=True)
        if get_str(item, "reason") == get_str(stale, "reason") and not item.get("suspend"):
            return
    if item.get("suspend"):
        yield _build_suspended_wait(item, "gsrc")
    elif base := get_str(rejected, "recoverCommand").rpartition(" ")[2]:
        yield _build_rejection_wait(item, base)
    elif get_str(item, "ready") == "False":
        yield _build_wait(item, _build_retry_step(item, "gsrc"), is_failure=True)
    elif get_str(item, "ready") != "True":
        yield _build_wait(item)
    elif is_true(item, "SourceStale"):
        step = _build_retry_step(item, "gsrc", "Check that the Git server is current. To fetch now:")
        yield _build_wait(item, step, cause=get_condition(item, "SourceStale") or EMPTY)


def _build_rejection_wait(item: JsonObject, base: str) -> Wait:
    """Return the wait for a rejected commit, with steps to revert or ratify it. `base` is the last good one."""
    rejected = get_object(item, "rejected")
    commit = get_str(rejected, "commit")
    signer = get_str(rejected, "person") or get_str(rejected, "key")
    text = f"Undo `{commit[:12]}` with a signed commit that returns to the last good one, `{base[:12]}`, and push:"
    undo = build_checkout_step(text, "recover", "revert", base)
    text = f"Or keep `{commit[:12]}`, as a person who may make that change:"
    keep = build_checkout_step(text, "recover", "ratify", base)
    start = f"commit {commit[:12]}{f' by {signer}' if signer else ''} is rejected and blocks all later ones"
    message = ": ".join(filter(None, (start, describe_rejection(rejected))))
    return replace(_build_wait(item, undo, keep, is_failure=True), message=message, commit=commit)


def _list_sync_waits(item: JsonObject, _snapshot: Snapshot) -> Iterator[Wait]:
    for pause in get_objects(item, "pauses"):
        text = "To see what will be written, and to go on:"
        step = build_cluster_step(text, *list_resume_words(pause), namespace=get_str(pause, "namespace"))
        yield Wait(item, WRITES_PAUSED, get_str(pause, "message"), (step,), since=get_str(pause, "since"))
    if item.get("suspend"):
        yield _build_suspended_wait(item, "gsync")
        return
    holds = list(_list_hold_waits(item))
    yield from holds
    yield from _list_condition_waits(item)
    reason = get_str(item, "reason")
    ready = get_str(item, "ready")
    is_listed = reason == ErrorCode.PRUNE_BLOCKED.reason or (reason == ErrorCode.OBJECTS_HELD.reason and holds)
    if ready == "True" or is_listed:
        return
    if ready == "False" and reason not in _WAITS_FOR_ANOTHER:
        yield _build_wait(item, _build_retry_step(item, "gsync"), is_failure=True)
    else:
        yield _build_wait(item)


def _list_hold_waits(item: JsonObject) -> Iterator[Wait]:
    """Yield a wait for each of the first five objects that a Sync holds back.

    Those that only wait for another object are left out, unless there are no others.
    """
    held = get_objects(item, "held")
    causes = [entry for entry in held if get_str(entry, "reason") not in _WAITS_FOR_ANOTHER] or held
    shown = causes[:_SHOWN_HOLDS]
    more = get_int(item, "heldCount") - len(shown)
    for entry in shown:
        rest = f" ({more} more objects are held)" if more > 0 and entry is shown[-1] else ""
        message = f"{get_str(entry, 'object')}: {get_str(entry, 'message')}{rest}"
        step = _build_hold_step(item, entry).with_file(get_str(entry, "file"))
        yield Wait(item, get_str(entry, "reason"), message, (step,), True, get_str(entry, "since"))


def _build_hold_step(item: JsonObject, entry: JsonObject) -> NextStep:
    namespace, name = get_key(item)
    reason = get_str(entry, "reason")
    if uid := get_str(entry, "recreateUid"):
        words = ("consent", "recreate", uid, FILE, "--name", get_str(entry, "object").rpartition("/")[2])
        return build_checkout_step(f"To delete and recreate the object, write the consent, {_SIGN}:", *words)
    if reason == ErrorCode.FORBIDDEN.reason:
        text = "Print the permissions that the Sync needs, review them, and pipe them to `kubectl apply --server-side --force-conflicts -f -`:"
        return build_cluster_step(text, "rights", name, namespace=namespace)
    text = f"{_describe_fix(reason)} Check the corrected checkout, {_SIGN}:"
    return build_cluster_step(text, "diff", name, namespace=namespace)


def _list_condition_waits(item: JsonObject) -> Iterator[Wait]:
    namespace, name = get_key(item)
    advice = {
        "PruneBlocked": "Restore the documents, or correct what the message names. To preview the prune:",
        "Drifted": "Commit the live values, or set `spec.drift: Correct` to restore those of Git. To compare them:",
        "Fighting": "Remove the fields from Git, or list them in `spec.ignoreFields`. To compare them:",
    }
    for kind, text in advice.items():
        if is_true(item, kind):
            cause = get_condition(item, kind) or EMPTY
            digest = get_str(item, "blockedPruneDigest") if kind == "PruneBlocked" else ""
            consent = _build_consent_step(item, "prune", digest) if digest else None
            yield _build_wait(item, consent or build_cluster_step(text, "diff", name, namespace=namespace), cause=cause)


def _list_config_waits(item: JsonObject, snapshot: Snapshot) -> Iterator[Wait]:
    """Yield the wait of a device configuration, unless it is ready or only partly compared.

    So that each task shows once, the wait has no steps if its Sync shows them, as for a pause, or if it is halted by
    the failure of a device that shows them.
    """
    if get_str(item, "ready") in ("True", PARTIAL):
        return
    verdict = judge_device(snapshot.objects[get_str(item, "kind")][get_key(item)], now=snapshot.now)
    halt = get_object(item, "grant", "halt") if verdict.state == "Halted" else EMPTY
    namespace, _, name = get_str(halt, "config").partition("/")
    failed = snapshot.config_summaries.get((namespace, name), EMPTY)
    is_shown = bool(halt) and get_str(failed, "grant", "commit") == get_str(halt, "commit")
    steps = () if is_shown or verdict.reason in HOLD_REASONS else verdict.steps
    reason = verdict.reason or "NoStatus"
    yield Wait(item, reason, verdict.message, steps, verdict.is_failure, verdict.since, verdict.commit)


def _list_device_waits(item: JsonObject, _snapshot: Snapshot) -> Iterator[Wait]:
    """Yield a wait for a CiscoDevice that has failed.

    One that is merely not Ready gets none: without a node worker, a configured device never becomes Ready.
    """
    if get_str(item, "ready") == "False":
        step = build_cluster_step("Correct what the message names. To check the installation:", "doctor", namespace="")
        yield _build_wait(item, step, is_failure=True)


def _list_proposal_waits(item: JsonObject, _snapshot: Snapshot) -> Iterator[Wait]:
    namespace, name = get_key(item)
    phase = get_str(item, "phase")
    if get_str(item, "ready") == "False":
        text = "Correct what the message names. To propose the change again:"
        step = build_cluster_step(text, "proposal", "reopen", name, namespace=namespace)
        yield _build_wait(item, step, is_failure=True)
    elif phase == "Open" and get_str(item, "url"):
        yield _build_wait(item, NextStep("Review and merge the pull request:", url=get_str(item, "url")))
    elif phase == "Open":
        fetch = NextStep("Fetch the branch and review it:", ("git", "fetch", "origin", get_str(item, "branch")))
        merge = NextStep("Merge it, then push:", ("git", "merge", "--no-ff", "-S", get_str(item, "revision")))
        yield _build_wait(item, fetch, merge)
    elif phase in ("", "Pending"):
        yield _build_wait(item)


def _list_other_waits(item: JsonObject, _snapshot: Snapshot) -> Iterator[Wait]:
    namespace, name = get_key(item)
    kind = get_str(item, "kind")
    ready = get_str(item, "ready")
    if ready == "True":
        return
    if digest := get_str(item, "blockedDropDigest"):
        yield _build_wait(item, _build_consent_step(item, "node-drop", digest))
    elif get_str(item, "reason") == "AwaitingDrainApproval":
        # The status of a queue is Kueue's, and has no field for the digest. `explain` computes it.
        text = "To see what would be drained, and the DIGEST that the approval is missing for:"
        explain = build_cluster_step(text, "explain", "queue", name, namespace="")
        yield _build_wait(item, explain, _build_consent_step(item, "drain", "DIGEST"))
    elif ready == DRIFTED:
        text = "Commit the controller's values, or set `mode: apply` to restore those of Git. To list the differences:"
        yield _build_wait(item, build_cluster_step(text, "explain", f"{kind}/{name}", namespace=namespace))
    elif ready == "False" and get_str(item, "reason") != "Migrating":
        words = ("queue", name) if kind == resources.CLUSTER_QUEUE.gvk.kind else (f"{kind}/{name}",)
        step = build_cluster_step("Correct in Git what this explains:", "explain", *words, namespace=namespace)
        yield _build_wait(item, step, is_failure=True)
    else:
        yield _build_wait(item)


def _join_pull_requests(waits: list[Wait]) -> list[Wait]:
    """Return the waits with each rollout's open pull request moved into that rollout's wait, as its first step.

    The Proposal's own wait is dropped, so that the task shows once.
    """
    rollouts = {
        get_key(wait.item): index
        for index, wait in enumerate(waits)
        if wait.steps and get_str(wait.item, "kind") == resources.ROLLOUT.gvk.kind
    }
    joined = dict(enumerate(waits))
    for index, wait in enumerate(waits):
        subject = get_object(wait.item, "subject")
        target = rollouts.get(get_key(subject)) if get_str(subject, "kind") == resources.ROLLOUT.gvk.kind else None
        if target is not None and wait.steps and wait.steps[0].url:
            text = f"Review and merge the pull request for {get_str(wait.item, 'purpose').partition('/')[0]}:"
            joined[target] = replace(joined[target], steps=(replace(wait.steps[0], text=text), *joined[target].steps))
            del joined[index]
    return list(joined.values())


_RULES: Final[Mapping[str, Callable[[JsonObject, Snapshot], Iterator[Wait]]]] = {
    resources.GIT_SOURCE.gvk.kind: _list_source_waits,
    resources.SYNC.gvk.kind: _list_sync_waits,
    resources.DEVICE.gvk.kind: _list_device_waits,
    **dict.fromkeys(resources.DEVICE_CONFIGS, _list_config_waits),
    resources.ROLLOUT.gvk.kind: list_rollout_waits,
    resources.PROPOSAL.gvk.kind: _list_proposal_waits,
}
