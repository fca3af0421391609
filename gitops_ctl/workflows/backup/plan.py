"""Decides what a restore writes. No I/O.

Records are restored: the trust position, ownership and used consents. Permission to act is not: grants, approvals and
operations in progress are derived again from Git, or wait for a new signature.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final, Literal

import msgspec

from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_CERTIFICATE,
    ANNOTATION_ALLOW_PRUNE,
    ANNOTATION_FIRST_UID,
    ANNOTATION_REQUESTED_AT,
    ANNOTATION_RESTORED_AT,
    DRIVER_BY_CONFIG_KIND,
    LABEL_OWNER,
    VERDICT_FIELD,
    WORKER_KEY_SECRET,
)
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import get_namespace, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.config.grant_reasons import SETTLED_REASONS, GrantReason
from gitops_ctl.devices.model.names import COMPONENT, COMPONENT_LEDGER, COMPONENT_POLICY, LEDGER_UID
from gitops_ctl.devices.model.policy.local_default import build_local_policy
from gitops_ctl.workflows.backup.model import OWN_RESOURCES, RESOURCES, Backup, format_name, get_label, get_path

Action = Literal["create", "replace", "keep"]

_OPERATIONS: Final = ("IOSXESoftwareRollout", "IOSXESoftwareUpgrade", "TalosOperation")
_RECORDS: Final = (*_OPERATIONS, "Proposal")
"""Bound by hashes to UIDs that a new cluster does not have. They are in the file only for people to read."""
_ENDED: Final = ("Succeeded", "Failed", "Cancelled")
_UID: Final = re.compile(rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_DROPPED_ANNOTATIONS: Final = (
    ANNOTATION_REQUESTED_AT,
    LEDGER_UID,
    ANNOTATION_ALLOW_PRUNE,
    ANNOTATION_ALLOW_CERTIFICATE,
)
"""A request that may have been served, and what only the manager or a Sync may write."""
_OBSERVATIONS: Final = ("conditions", "observedGeneration", "lastHandledReconcileAt", VERDICT_FIELD)


@dataclass(frozen=True, slots=True, repr=False)
class RestoreStep:
    """What a restore does with one saved object. `live` is the object of that name in the new installation."""

    action: Action
    saved: JsonObject
    live: JsonObject | None


def relocate_backup(backup: Backup, namespace: str) -> Backup:
    """Return the backup for an installation whose manager runs in `namespace`.

    The objects of the manager's old namespace move there, and bindings name the new manager. The backup is returned
    unchanged if Git names the old namespace, since a restore cannot change Git.
    """
    old = backup.namespace
    inside = [obj for obj in backup.objects if get_namespace(obj) == old]
    if namespace == old or any(obj["kind"] in OWN_RESOURCES or get_label(obj, LABEL_OWNER) for obj in inside):
        return backup

    def move(item: JsonObject) -> JsonObject:
        return {**item, "namespace": namespace} if item.get("namespace") == old else item

    objects = []
    for obj in backup.objects:
        subjects = {"subjects": list(map(move, get_objects(obj, "subjects")))} if "subjects" in obj else {}
        if (obj["kind"], get_str(obj, "metadata", "name")) != ("Namespace", old):
            objects.append({**obj, "metadata": move(obj["metadata"]), **subjects})
    return msgspec.structs.replace(backup, namespace=namespace, objects=objects)


def list_restored(backup: Backup) -> list[JsonObject]:
    """Return the objects of a backup that are to be restored, ordered by kind and then by creation time.

    Of two objects that conflict, the older one is thus created first again.
    """
    order = list(RESOURCES)
    return sorted(
        filter(_is_restored, backup.objects),
        key=lambda obj: (order.index(get_str(obj, "kind")), get_str(obj, "metadata", "creationTimestamp")),
    )


def _is_restored(obj: JsonObject) -> bool:
    kind = get_str(obj, "kind")
    if kind in _RECORDS or is_terminating(obj) or get_label(obj, COMPONENT) == COMPONENT_LEDGER:
        return False
    # The Sync creates these from the newest commit. A TalosCluster then counts a consent in it as used.
    return kind in _STATUS_BUILDERS or kind not in OWN_RESOURCES or not get_label(obj, LABEL_OWNER)


def list_unfinished(backup: Backup) -> list[JsonObject]:
    """Return the software rollouts and Talos operations (migrations) in a backup that had not ended."""
    kinds = (kind for kind in _OPERATIONS if kind != "IOSXESoftwareUpgrade")
    return [obj for kind in kinds for obj in backup.list_kind(kind) if get_str(obj, "status", "phase") not in _ENDED]


def plan_steps(backup: Backup, live: Mapping[str, JsonObject]) -> list[RestoreStep]:
    """Decide for each object to restore whether to create it, replace the existing one, or keep that.

    `live` has the objects that exist in the new installation, by API path.
    """
    pairs = ((saved, live.get(get_path(saved))) for saved in list_restored(backup))
    return [RestoreStep(_choose_action(saved, existing), saved, existing) for saved, existing in pairs]


def _choose_action(saved: JsonObject, live: JsonObject | None) -> Action:
    if live is None or get_str(saved, "kind") in OWN_RESOURCES:
        return "create"  # if one of our kinds exists, an interrupted run created it
    if get_label(saved, COMPONENT) == COMPONENT_POLICY:
        # The default of a server must not loosen that of a cluster, where rollouts run.
        is_own = all(has_other_content(saved, default) for default in (live, build_local_policy(live)))
        return "replace" if get_label(saved, LABEL_OWNER) or is_own else "keep"
    # Anything else may be newer than the backup, such as a changed password.
    return "replace" if is_worker_key(saved) and get_object(saved, "data") and not get_object(live, "data") else "keep"


def is_worker_key(obj: JsonObject) -> bool:
    """Return True for the Secret that holds the copy of the key with which network workers mask secrets."""
    return (get_str(obj, "kind"), get_str(obj, "metadata", "name")) == ("Secret", WORKER_KEY_SECRET)


def has_other_content(saved: JsonObject, live: JsonObject) -> bool:
    """Return True if a live Secret, ConfigMap or RBAC object differs from the saved one, ignoring metadata."""
    return any(saved.get(name) != live.get(name) for name in ("data", "binaryData", "rules", "subjects", "roleRef"))


def build_manifest(saved: JsonObject, backup: Backup, uids: Mapping[str, str]) -> dict[str, Any]:
    """Return a saved object as a restore creates it: without status, server-set metadata and one-time annotations.

    `uids` maps the old UIDs of the objects restored so far to their new ones. A NetworkControllerConfig is put into
    report mode, and an Inventory loses the record of its hooks.
    """
    obj: dict[str, Any] = replace_uids({name: value for name, value in saved.items() if name != "status"}, uids)
    metadata = obj["metadata"]
    annotations = {
        key: value for key, value in metadata.get("annotations", {}).items() if key not in _DROPPED_ANNOTATIONS
    }
    # The garbage collector would delete an object whose owner is missing.
    owners = [owner for owner in metadata.get("ownerReferences", ()) if owner["uid"] in uids.values()]
    obj["metadata"] = {
        **{name: metadata[name] for name in ("name", "namespace", "labels") if name in metadata},
        "annotations": annotations,
        **({"ownerReferences": owners} if owners else {}),
    }
    if obj["kind"] == "ServiceAccount":
        obj.pop("secrets", None)
    elif obj["kind"] == "NetworkControllerConfig":
        annotations.setdefault(ANNOTATION_FIRST_UID, get_str(saved, "metadata", "uid"))
        annotations[ANNOTATION_RESTORED_AT] = backup.created
        # Its worker must neither write the old spec nor delete by its policies. The Sync decides on the mode.
        obj["spec"]["mode"] = "report"
    elif obj["kind"] == "Inventory":
        obj["spec"].pop("hooks", None)  # so that they run again: what they made is not in the backup
        for entry in obj["spec"].get("entries", ()):
            if entry.get("kind") == "NetworkControllerConfig":
                entry.pop("declaredDigest", None)  # so that the Sync applies it, even if Git has not changed
    return obj


def replace_uids(value: Any, uids: Mapping[str, str]) -> Any:
    """Return a copy of a JSON value with each old UID in `uids` replaced by its new one, also inside strings."""
    text = _UID.sub(lambda match: uids.get(match[0].decode(), match[0].decode()).encode(), msgspec.json.encode(value))
    return msgspec.json.decode(text)


def build_status(saved: JsonObject, backup: Backup, *, generation: int) -> JsonObject:
    """Return the part of a saved object's status that is restored; empty for a kind that restores none.

    `generation` is that of the new object, and replaces the saved generation in the status.
    """
    build = _STATUS_BUILDERS.get(get_str(saved, "kind"))
    if build is None:
        return {}
    old = get_int(saved, "metadata", "generation")
    status = _renumber(_omit(get_object(saved, "status"), *_OBSERVATIONS), old=old, new=generation)
    return build(status, backup)


def _renumber(value: Any, *, old: int, new: int) -> Any:
    """Return a copy of a JSON value in which each `generation` field is `new` if it was `old`, and otherwise 0."""
    if isinstance(value, list):
        return [_renumber(item, old=old, new=new) for item in value]
    if not isinstance(value, dict):
        return value
    return {
        name: (new if item == old else 0) if name == "generation" else _renumber(item, old=old, new=new)
        for name, item in value.items()
    }


def _omit(obj: JsonObject, *names: str) -> dict[str, Any]:
    return {name: value for name, value in obj.items() if name not in names}


def _select(obj: JsonObject, *names: str) -> JsonObject:
    return {name: obj[name] for name in names if name in obj}


def _build_config_status(status: JsonObject, _backup: Backup) -> JsonObject:
    """Return the status to restore for a device configuration, with a waiting grant that blocks writes to the device.

    Ownership, CLI blocks, failures, active halts and the record of commits are kept. A success is dropped, so the
    device must be compared again.
    """
    kept = _omit(status, "phase", "plan", "drift", "families", "lastDeviceCheck", "attempt", "outcome", "undo")
    outcome = get_object(status, "outcome")
    grant = get_object(status, "grant")
    has_failed = get_str(outcome, "result") in ("Failed", "RolledBack")
    if has_failed:
        kept["outcome"] = outcome
    # Ownership is stored before a write, so an unfinished one needs no record but that of its CLI block.
    blocks = get_objects(status, "cli")
    kept["cli"] = [{**block, "state": "Unknown"} if block["state"] == "Sending" else block for block in blocks]
    has_halt_ended = get_str(grant, "reason") in SETTLED_REASONS
    # The reason tells which of two objects had a shared key. Their new creation times may be equal.
    has_lost = get_str(grant, "reason") == GrantReason.CONFLICT
    kept["grant"] = {
        "generation": 0,
        **_select(grant, "generation", "commit", "signer", "secrets", *(() if has_halt_ended else ("halt",))),
        **_select(grant, "commits", "releasedBy", "baseCommit"),
        "state": "Waiting",
        "reason": (GrantReason.CONFLICT if has_lost else GrantReason.PLAN_PENDING).value,
        "restore": "Held",
    }
    return kept


_STATUS_BUILDERS: Final[Mapping[str, Callable[[JsonObject, Backup], JsonObject]]] = {
    "GitSource": lambda status, backup: {**_omit(status, "rejected"), "restored": {"backupTime": backup.created}},
    "Sync": lambda status, _backup: _omit(status, "held", "drift", "hooks"),
    "Inventory": lambda _status, _backup: {},
    "CiscoDevice": lambda status, _backup: _select(status, "retired"),
    **dict.fromkeys(DRIVER_BY_CONFIG_KIND, _build_config_status),
    "NetworkController": lambda _status, _backup: {},
    "NetworkControllerConfig": lambda status, _backup: _select(
        status, "journal", "lastAppliedHash", "lastAppliedTime", "lastAppliedSourceRevision"
    ),
}
"""By the kinds that are restored even if Git declares them."""


def list_notes(backup: Backup) -> Iterator[str]:
    """Yield the warnings that the user must read before restoring this backup."""
    if not backup.is_moved:
        yield f"The installation at {backup.server} must be stopped for good. Two would both write each new commit."
    yield from (f"The backup lacks {gap}." for gap in backup.gaps)
    if unfinished := [format_name(obj) for obj in list_unfinished(backup)]:
        yield f"Not continued: {format_list(unfinished)}. Inspect the devices, and request it again in Git."
    if backup.list_kind("IOSXESoftwareRollout"):
        yield "Rollouts are not restored. The Sync holds an approved one with GC2119 until it is removed from Git."
    if hosts := [format_name(obj) for obj in backup.list_kind("CiscoDevice") if get_object(obj, "spec", "appHosting")]:
        yield f"Pods are not restored, so the applications on {format_list(hosts)} are removed and installed again."
    enforced = (obj for obj in backup.list_kind("NetworkControllerConfig") if get_str(obj, "spec", "mode") == "apply")
    if names := [format_name(obj) for obj in enforced]:
        yield f"In report mode until Git and the controller are known to agree: {format_list(names)}."
