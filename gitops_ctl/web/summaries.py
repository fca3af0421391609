"""Summaries of objects for the HTML pages of `ui` and `report`, with more detail than `status` prints."""

from typing import Final

from gitops_ctl.api.names import ANNOTATION_MODEL, ANNOTATION_SITE
from gitops_ctl.app.status.migrations import summarize_proposal
from gitops_ctl.app.status.objects import summarize_object
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.config.explain.verdict import DRIFTED
from gitops_ctl.devices.model.names import REGION, ZONE
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, SYNC

_DEVICE_READINESS: Final = {"Ready": "True", "Error": "False"}


def summarize_source(obj: JsonObject) -> JsonObject:
    """Summarize a GitSource. The keys are part of the data of `report`."""
    spec, status = get_object(obj, "spec"), get_object(obj, "status")
    return {
        **summarize_object(GIT_SOURCE, obj),
        "url": get_str(spec, "url"),
        "ref": get_str(spec, "ref", "branch") or get_str(spec, "ref", "tag"),
        "root": get_str(spec, "trust", "root", "commit"),
        "suspend": spec.get("suspend", False),
        "accepted": get_object(status, "accepted"),
    }


def summarize_sync(obj: JsonObject) -> JsonObject:
    """Summarize a Sync. The keys are part of the data of `report`."""
    spec, status = get_object(obj, "spec"), get_object(obj, "status")
    return {
        **summarize_object(SYNC, obj),
        "source": get_str(spec, "sourceRef", "name"),
        "path": get_str(spec, "path") or "(root)",
        "account": get_str(spec, "serviceAccountName"),
        "suspend": spec.get("suspend", False),
        "counts": get_object(status, "counts"),
        "lastPrune": get_object(status, "lastPrune"),
        "recreated": get_objects(status, "recreated"),
    }


def summarize_device(obj: JsonObject) -> JsonObject:
    """Summarize a CiscoDevice for a web page.

    It has no Ready condition, so its phase gives `ready`. The message is that of a false `TopologyReady` condition.
    """
    spec, status, labels = get_object(obj, "spec"), get_object(obj, "status"), get_object(obj, "metadata", "labels")
    phase, topology = get_str(status, "phase"), get_condition(status, "TopologyReady") or EMPTY
    cause = topology if get_str(topology, "status") == "False" else EMPTY
    return {
        "kind": DEVICE.gvk.kind,
        "namespace": get_str(obj, "metadata", "namespace"),
        "name": get_str(obj, "metadata", "name"),
        "ready": _DEVICE_READINESS.get(phase, "Unknown"),
        "reason": phase,
        "message": get_str(cause, "message"),
        "since": get_str(cause, "lastTransitionTime"),
        "region": get_str(labels, REGION) or get_str(spec, "region"),
        "zone": get_str(labels, ZONE) or get_str(spec, "zone"),
        "site": get_str(obj, "metadata", "annotations", ANNOTATION_SITE),
        "model": get_str(obj, "metadata", "annotations", ANNOTATION_MODEL),
        "address": get_str(spec, "address"),
        "identity": get_str(spec, "physicalIdentity"),
        "node": get_str(status, "nodeIdentity", "nodeName"),
        "lockedBy": get_str(status, "topologyLock", "campaignName"),
        "conditions": get_objects(status, "conditions"),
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
    status = get_object(obj, "status")
    return {
        **summarize_proposal(obj),
        "message": get_str(get_condition(status, "Ready") or EMPTY, "message"),
        "url": get_str(status, "url"),
        "number": get_int(status, "number"),
        "branch": get_str(status, "branch"),
        "subject": get_object(obj, "spec", "subject"),
        "files": sorted({get_str(change, "file") for change in get_objects(obj, "spec", "changes")}),
        "expires": get_str(obj, "spec", "expires"),
        "reviews": get_objects(status, "reviews"),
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
