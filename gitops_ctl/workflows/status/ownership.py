"""Say which Sync owns an object, and what that Sync and its GitSource report about it, for `explain`."""

from datetime import datetime
from typing import Final

from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.errors import BlockedError, NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.sync.explain.controls import describe_controls
from gitops_ctl.trust.attribution.declared import parse_owner

EVIDENCE_KEY: Final = "reviewEvidence"
"""The fact that holds the stored reviews. The lookup in Git needs them, and they are not shown."""
RENDERING_SYNC_KEY: Final = "renderingSync"
"""The fact that holds a Sync that renders its documents. The lookup in Git needs it, and it is not shown."""
_RENDER_STEPS: Final = ("helm", "jsonnet", "kustomize", "plugin", "substitute")


async def find_owning_sync(client: KubeClient, live: JsonObject, *, object_id: ObjectId, namespace: str) -> JsonObject:
    """Return the Sync in a live object's owner annotation; empty if it does not exist.

    Without that annotation, return a Sync in `namespace` that lists the object as held or drifted, if there is one.
    """
    if owner := parse_owner(live):
        return await client.find(SYNC.path(owner.namespace, owner.sync)) or EMPTY
    try:
        syncs = (await client.list_all(SYNC.path(namespace))).items
    except BlockedError, NotFound:
        return EMPTY  # a user who may read the object is not always allowed to list Syncs
    for sync in syncs:
        status = view_as(Sync, sync).status
        if str(object_id) in {entry.object for entry in status.held} | {entry.object for entry in status.drift}:
            return sync
    return EMPTY


def describe_ownership(
    sync: Sync, source: GitSource, live: JsonObject, *, object_id: ObjectId, now: datetime
) -> dict[str, JsonValue]:
    """Return the facts about an object that its Sync and GitSource have. The keys are part of the JSON output."""
    ready = view_as(ConditionEntry, get_ready_condition(get_json(sync)))
    trust = source.spec.trust
    accepted = source.status.accepted
    steps = [step for step in _RENDER_STEPS if step in get_json(sync.spec.render)]
    return {
        "owner": f"Sync/{sync.metadata.namespace}/{sync.metadata.name}",
        "source": f"GitSource/{sync.metadata.namespace}/{sync.spec.source_ref.name}",
        "url": source.spec.url,
        "policyPath": get_str(get_json(trust), "policyPath"),  # a view would fill in the default
        "root": trust.root.commit if trust else "",
        "path": sync.spec.path or "(root)",
        "targetNamespace": sync.spec.target_namespace or "",
        "accepted": accepted.revision if accepted else "",
        EVIDENCE_KEY: list(map(get_json, accepted.review_evidence if accepted else ())),
        "applied": sync.status.last_applied_revision or "",
        "ready": f"{ready.status} {ready.reason}".strip(),
        "lastApply": get_last_apply_time(live),
        **({"render": ", ".join(steps), RENDERING_SYNC_KEY: get_json(sync)} if steps else {}),
        **describe_controls(get_json(sync), live, item=object_id, now=now),
        **_describe_state(sync, str(object_id)),
    }


def get_last_apply_time(live: JsonObject) -> str:
    """Return the time of gitops-ctl's last server-side apply of an object, from `managedFields`; "" if none."""
    times = [
        get_str(entry, "time")
        for entry in get_objects(live, "metadata", "managedFields")
        if get_str(entry, "manager") == "gitops-ctl" and get_str(entry, "operation") == "Apply"
    ]
    return max(times, default="")


def _describe_state(sync: Sync, name: str) -> dict[str, JsonValue]:
    """Say whether the Sync holds the object, sees drift in it, or keeps it although it has left Git."""
    status = sync.status
    if held := next((entry for entry in status.held if entry.object == name), None):
        return {"held": f"{held.reason}: {held.message}", "place": f"{held.file}:{held.line}" if held.file else ""}
    if drift := next((entry for entry in status.drift if entry.object == name), None):
        fields = ", ".join(drift.pointers) + (f" and {drift.more} more fields" if drift.more else "")
        return {"drift": f"{drift.change} {fields} {drift.manager}".strip()}
    facts: dict[str, JsonValue] = {"drift": "none reported"}
    if kept := next((entry for entry in status.kept if entry.object == name), None):
        facts["kept"] = f"{name}: {kept.message}"
    if status.counts.held > len(status.held):  # this object may be among those that are not listed
        facts["held"] = f"unknown: the status lists only {len(status.held)} of {status.counts.held} held objects"
    return facts
