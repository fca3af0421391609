"""What a Proposal waits for: its pull request to be opened, or merged."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import (
    EMPTY,
    JsonObject,
    get_object,
    get_str,
)
from gitops_ctl.core.next_step import NextStep, build_cluster_step
from gitops_ctl.git.forge.proposal_request import build_reopen_step, get_rejection
from gitops_ctl.jobs.description import (
    KindDescription,
    build_finding,
    build_row,
)
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.jobs.state import Finding, LiveObjects, get_key
from gitops_ctl.kube import resources

_WAITING_PHASES: Final = ("", "Pending", "Open")


class ProposalDescription(KindDescription):
    """Describes a Proposal. Only the manager creates one, so no commit changes it."""

    def summarize(self, obj: JsonObject, _live: LiveObjects) -> JsonObject:
        return summarize_proposal(obj)

    def list_findings(self, obj: JsonObject, _live: LiveObjects) -> Iterator[Finding]:
        message = get_str(get_condition(get_object(obj, "status"), "Ready") or EMPTY, "message")
        return _list_proposal_findings({**get_object(obj, "status"), **summarize_proposal(obj), "message": message})

    def is_shown(self, obj: JsonObject, _live: LiveObjects) -> bool:
        return get_str(obj, "status", "phase") in _WAITING_PHASES

    def is_under_way(self, row: JsonObject) -> bool:
        return get_str(row, "ready") == "Unknown"

    def list_notices(self, proposal: ObjectSummary, verdict: Verdict) -> Iterator[NotifiedProblem]:
        if proposal.phase == "Open" and verdict.steps and verdict.failure is None:
            yield NotifiedProblem(
                Topic.APPROVAL_WAITING, "ProposalOpen", proposal.ready.message, proposal.url, proposal.url
            )


def summarize_proposal(obj: JsonObject) -> JsonObject:
    """Summarize a Proposal. The keys are part of the JSON output."""
    status = get_object(obj, "status")
    ready = get_condition(status, "Ready") or EMPTY
    return {
        **build_row(resources.PROPOSAL, obj, ready),
        "reason": get_str(ready, "reason", default=get_str(status, "phase")),
        "message": get_rejection(obj) or get_str(status, "url") or get_str(ready, "message"),
        "revision": get_str(status, "headCommit"),
        "purpose": get_str(obj, "spec", "reason"),
        "phase": get_str(status, "phase"),
    }


def _list_ways_back(row: JsonObject) -> tuple[NextStep, ...]:
    """Return how to get a failed Proposal going again. An operator may not patch it, so the forge's way is first."""
    namespace, name = get_key(row)
    words = ("proposal", "reopen", name)
    if get_str(row, "phase") == "Closed" and (url := get_str(row, "url")):
        return build_reopen_step(url), build_cluster_step("Or, as an administrator:", *words, namespace=namespace)
    text = (
        "Correct what the message names, or make the change in your own commit. An administrator can propose it again:"
    )
    return (build_cluster_step(text, *words, namespace=namespace),)


def _list_proposal_findings(row: JsonObject) -> Iterator[Finding]:
    phase = get_str(row, "phase")
    if get_str(row, "reason") == ErrorCode.WOULD_BE_REJECTED.reason:
        yield build_finding(row, NextStep("Commit that change of the trust policy, and push."), is_failure=True)
    elif get_str(row, "ready") == "False":
        yield build_finding(row, *_list_ways_back(row), is_failure=True)
    elif phase == "Open" and get_str(row, "url"):
        yield build_finding(row, NextStep("Review and merge the pull request:", url=get_str(row, "url")))
    elif phase == "Open":
        fetch = NextStep("Fetch the branch and review it:", ("git", "fetch", "origin", get_str(row, "branch")))
        merge = NextStep("Merge it, then push:", ("git", "merge", "--no-ff", "-S", get_str(row, "revision")))
        yield build_finding(row, fetch, merge)
    elif phase in ("", "Pending"):
        yield build_finding(row)
