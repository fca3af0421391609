"""Summaries of objects for the HTML pages of `ui` and `report`, with more detail than `status` prints."""

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.proposal import Proposal
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.git.proposal.job import summarize_proposal
from gitops_ctl.jobs.registry import get_description
from gitops_ctl.jobs.repository import summarize_object
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC


def summarize_source(obj: JsonObject, live: LiveObjects) -> JsonObject:
    """Summarize a GitSource. The keys are part of the data of `report`."""
    source = view_as(GitSource, obj)
    spec = source.spec
    return {
        **get_description(GIT_SOURCE.gvk.kind).summarize(obj, live),
        "url": spec.url,
        "ref": spec.ref.branch or spec.ref.tag or "",
        "root": spec.trust.root.commit if spec.trust else "",
        "suspend": spec.suspend,
        "accepted": get_json(source.status.accepted),
    }


def summarize_sync(obj: JsonObject) -> JsonObject:
    """Summarize a Sync. The keys are part of the data of `report`."""
    sync = view_as(Sync, obj)
    return {
        **summarize_object(SYNC, obj),
        "source": sync.spec.source_ref.name,
        "path": sync.spec.path or "(root)",
        "account": sync.spec.service_account_name,
        "suspend": sync.spec.suspend,
        "counts": get_json(sync.status.counts),
        "lastPrune": get_json(sync.status.last_prune),
        "recreated": [get_json(item) for item in sync.status.recreated],
    }


def summarize_pull_request(obj: JsonObject) -> JsonObject:
    """Summarize a Proposal, with its pull request and the files that it changes."""
    proposal = view_as(Proposal, obj)
    spec = proposal.spec
    status = proposal.status
    return {
        **summarize_proposal(obj),
        "message": next((item.message for item in status.conditions if item.type == "Ready"), ""),
        "url": status.url,
        "number": status.number,
        "branch": status.branch,
        "subject": get_json(spec.subject),
        "files": sorted({change.file for change in spec.changes}),
        "expires": spec.expires or "",
        "reviews": [get_json(review) for review in status.reviews],
    }


def is_open_proposal(summary: JsonObject) -> bool:
    """Return True for a Proposal that waits for a merge, or that has failed."""
    return get_str(summary, "phase") in ("", "Pending", "Open") or get_str(summary, "ready") == "False"
