"""Build and inspect Proposal objects, which other controllers apply to request a change in Git."""

from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.api.names import ANNOTATION_WHY, API_VERSION
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.next_step import NextStep
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.git.forge.file_edits import FileEdit, edit_to_json

_ENDED: Final = frozenset({"Closed", "Superseded", "Expired"})
_CHANGE_FIELDS: Final = ("changes", "revert", "resolve", "ratify")


@dataclass(frozen=True, slots=True)
class DesiredProposal:
    """A requested change.

    Attributes:
        source: a GitSource in the same namespace.
        subject: {apiVersion, kind, namespace?, name, uid?} of the waiting object. `uid` identifies
            the requesting operation.
        purpose: such as `cni/<cluster>/<target>`. With the subject, it determines the branch name.
        reason: multi-line text on what is waiting and what happens after the merge.
        changes: if empty, the change is withdrawn and an unmodified pull request is closed.
        revert: a commit to take back, instead of `changes`.
        resolve: write the stale resolved files of the base branch, instead of `changes`.
        ratify: an emergency commit to ratify, instead of `changes`.
        expires: when to close the pull request if it is still open.
    """

    namespace: str
    name: str
    source: str
    subject: JsonObject
    purpose: str
    reason: str
    changes: tuple[FileEdit, ...] = ()
    revert: str = ""
    resolve: bool = False
    ratify: str = ""
    expires: datetime | None = None


def build_proposal(desired: DesiredProposal, *, owner: JsonObject | None = None) -> JsonObject:
    """Return the Proposal to apply. `owner` is an owner reference, for garbage collection."""
    metadata: dict[str, JsonValue] = {"name": desired.name, "namespace": desired.namespace}
    if desired.reason:
        metadata["annotations"] = {ANNOTATION_WHY: desired.reason}
    if owner is not None:
        metadata["ownerReferences"] = [owner]
    spec: dict[str, JsonValue] = {
        "sourceRef": {"name": desired.source},
        "subject": desired.subject,
        "reason": desired.purpose,
        "changes": [edit_to_json(edit) for edit in desired.changes],
    }
    if desired.revert:
        spec["revert"] = desired.revert
    if desired.resolve:
        spec["resolve"] = True
    if desired.ratify:
        spec["ratify"] = desired.ratify
    if desired.expires is not None:
        spec["expires"] = to_rfc3339(desired.expires)
    return {"apiVersion": API_VERSION, "kind": "Proposal", "metadata": metadata, "spec": spec}


def is_watched(proposal: JsonObject) -> bool:
    """Return True if a Proposal has changes or a revert, and its phase is not Closed, Superseded or Expired.

    It then has or may get a pull request, or it is merged and watched in case the change is reverted.
    """
    return get_str(proposal, "status", "phase") not in _ENDED and has_change(proposal)


def has_change(proposal: JsonObject) -> bool:
    """Return True if a Proposal has `changes`, `revert`, `resolve` or `ratify`. One that has none is withdrawn."""
    spec = get_object(proposal, "spec")
    return any(spec.get(name) for name in _CHANGE_FIELDS)


def build_withdrawn(proposal: JsonObject) -> JsonObject:
    """Return a Proposal's manifest without its change. Applying it closes an unmodified pull request."""
    spec = {name: value for name, value in get_object(proposal, "spec").items() if name not in _CHANGE_FIELDS}
    return {**extract_desired(proposal), "spec": {**spec, "changes": []}}


def extract_desired(proposal: JsonObject) -> JsonObject:
    """Reduce a Proposal from the cluster to the fields that `build_proposal` sets, to compare the two."""
    metadata = get_object(proposal, "metadata")
    kept = {name: metadata[name] for name in ("name", "namespace", "ownerReferences") if name in metadata}
    explanation = get_str(metadata, "annotations", ANNOTATION_WHY)
    return {
        "apiVersion": get_str(proposal, "apiVersion"),
        "kind": get_str(proposal, "kind"),
        "metadata": {**kept, "annotations": {ANNOTATION_WHY: explanation}} if explanation else kept,
        "spec": get_object(proposal, "spec"),
    }


def build_reopen_step(url: str) -> NextStep:
    """Return the way to get a declined pull request back that needs no right in the cluster."""
    return NextStep("To propose it again, press the forge's button Reopen on the pull request:", url=url)


def get_rejection(proposal: JsonObject) -> str:
    """Return why the trust policy would reject the merge of a Proposal, or "". Nobody is then asked to merge it."""
    ready = get_ready_condition(proposal)
    return get_str(ready, "message") if get_str(ready, "reason") == ErrorCode.WOULD_BE_REJECTED.reason else ""
