"""Summaries of objects for the HTML pages of `ui` and `report`, with more detail than `status` prints."""

from typing import Final

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.proposal import Proposal
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_MODEL, ANNOTATION_SITE
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.devices.config.explain.verdict import DRIFTED
from gitops_ctl.devices.model.names import REGION, ZONE
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, SYNC
from gitops_ctl.workflows.status.migrations import summarize_proposal
from gitops_ctl.workflows.status.objects import summarize_object

_DEVICE_READINESS: Final = {"Ready": "True", "Error": "False"}


def summarize_source(obj: JsonObject) -> JsonObject:
    """Summarize a GitSource. The keys are part of the data of `report`."""
    source = view_as(GitSource, obj)
    spec = source.spec
    return {
        **summarize_object(GIT_SOURCE, obj),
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


def summarize_device(obj: JsonObject) -> JsonObject:
    """Summarize a CiscoDevice for a web page.

    It has no Ready condition, so its phase gives `ready`. The message is that of a false `TopologyReady` condition.
    """
    device = view_as(CiscoDevice, obj)
    metadata = device.metadata
    spec = device.spec
    status = device.status
    cause = next((item for item in status.conditions if (item.type, item.status) == ("TopologyReady", "False")), None)
    return {
        "kind": DEVICE.gvk.kind,
        "namespace": metadata.namespace,
        "name": metadata.name,
        "ready": _DEVICE_READINESS.get(status.phase or "", "Unknown"),
        "reason": status.phase or "",
        "message": cause.message if cause else "",
        "since": cause.last_transition_time if cause else "",
        "region": metadata.labels.get(REGION) or spec.region or "",
        "zone": metadata.labels.get(ZONE) or spec.zone or "",
        "site": metadata.annotations.get(ANNOTATION_SITE, ""),
        "model": metadata.annotations.get(ANNOTATION_MODEL, ""),
        "address": spec.address,
        "identity": spec.physical_identity or "",
        "node": status.node_identity.node_name if status.node_identity else "",
        "lockedBy": status.topology_lock.campaign_name if status.topology_lock else "",
        "conditions": [get_json(item) for item in status.conditions],
    }


def mark_drift(summary: JsonObject) -> JsonObject:
    """Return the summary with `ready` set to `Drifted` if it has differences that are reported but not corrected.

    That is the case if it is ready nonetheless, or in report mode and phase `Drifted`. Otherwise it is unchanged.
    """
    has_drift = get_int(summary, "differenceCount") or get_int(summary, "changeCount")
    is_reported = get_str(summary, "ready") == "True" or (
        get_str(summary, "mode") == "report" and get_str(summary, "phase") == "Drifted"
    )
    return {**summary, "ready": DRIFTED} if has_drift and is_reported else summary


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


def describe_rejection(rejected: JsonObject) -> str:
    """Return why a commit was rejected, from `status.rejected` of its GitSource.

    That is its `cause`, or else its verb, path, rule and hint. The condition's message is mostly advice, so it is not
    used.
    """
    change = f"{get_str(rejected, 'verb')} {get_str(rejected, 'path')}".strip()
    facts = (change, get_str(rejected, "rule"), get_str(rejected, "hint"))
    return get_str(rejected, "cause") or ": ".join(filter(None, facts))
