"""Rules that hold back a rollout or device document which conflicts with its live object.

Each rule reports, before the apply and with the actual values, an update that the API server or admission would reject.
The rules need the live object, so they do not apply to a checkout. `keep_live_control` keeps a pause or cancel that was
set in the cluster.
"""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.api.names import ANNOTATION_INTRODUCED_COMMIT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.replacement import is_replacement
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.documents.shape import ObjectDiagnostic

IDENTITY_FIELDS: Final = ("requestedBy", "requestedAt")
_CONTROL: Final = "/spec/control"
_PROTECTED: Final = ("topology.cisco.vk/", "operations.cisco.vk/", "distribution.cisco.vk/")
_ZONES: Final = (names.REGION, names.ZONE)
_FROZEN_ANNOTATIONS: Final = (names.ADOPT_NODE_UID, names.APPROVE_RECLASSIFICATION)


def keep_live_control(obj: JsonObject, live: JsonObject) -> JsonObject:
    """Return a rollout's document with the live `spec.control` instead of its own, if that has a higher revision.

    So an emergency pause or cancel lasts until Git catches up. The requester and time are omitted. The stored ones are
    kept because the revision is the same.
    """
    control = get_object(live, "spec", "control")
    if get_int(control, "revision") <= get_int(obj, "spec", "control", "revision"):
        return obj
    kept = {name: value for name, value in control.items() if name not in IDENTITY_FIELDS}
    return {**obj, "spec": {**get_object(obj, "spec"), "control": kept}}


def hold_stale_control(question: HoldInputs) -> ObjectDiagnostic | None:
    """Return a diagnostic if a rollout's document changes `spec.control` without exceeding the live revision.

    A lower revision that was applied earlier is not a change: the live control was made stricter since, and stays until
    Git catches up.
    """
    live = _get_live(question.old, "spec", "control")
    desired = get_object(question.new, "spec", "control")
    if live is None or get_control_key(desired) == get_control_key(live):
        return None
    revision = get_int(live, "revision")
    written = get_int(desired, "revision")
    if written > revision or (written < revision and not _is_new_commit(question)):
        return None
    requester = get_str(live, "requestedBy", default="nobody")
    message = (
        f"control revision {written} conflicts with the live revision {revision}, requested by {requester}: the "
        f"next free revision is {revision + 1}"
    )
    return ObjectDiagnostic(ErrorCode.CONTROL_REVISION, message, f"{_CONTROL}/revision", f"use revision {revision + 1}")


def _is_new_commit(question: HoldInputs) -> bool:
    """Return True if the commit that introduced `spec.control` is known, and is not the one that was last applied."""
    author = question.authors.get_introducer(_CONTROL) if question.authors is not None else None
    applied = get_str(question.old or {}, "metadata", "annotations", ANNOTATION_INTRODUCED_COMMIT)
    return author is not None and f"control={author.commit}" not in applied.split(",")


def get_control_key(control: JsonObject) -> tuple[int, bool, bool, str]:
    """Return the revision, pause, cancel and reason of a rollout's `spec.control`, for comparison."""
    return (
        get_int(control, "revision"),
        get_bool(control, "pause"),
        get_bool(control, "cancel"),
        get_str(control, "reason"),
    )


def hold_hash_mismatch(question: HoldInputs) -> ObjectDiagnostic | None:
    """Return a diagnostic if a rollout's approval, activation or invalidation names another plan than the live one."""
    if _get_live(question.old) is None:
        return None
    published = get_str(question.old or {}, "status", "frozenPlan", "hash")
    for block in ("approval", "activationApproval", "preparationInvalidation"):
        desired = get_str(question.new, "spec", block, "planHash")
        if not desired or desired == published:
            continue
        detail = f"the published plan has {published}" if published else "no plan is published yet"
        pointer = f"/spec/{block}/planHash"
        return ObjectDiagnostic(
            ErrorCode.APPROVAL_MISMATCH, f"{block} is for the plan {desired}, but {detail}", pointer
        )
    return None


def hold_wrong_state(question: HoldInputs) -> ObjectDiagnostic | None:
    """Return a diagnostic if a rollout's document makes a change that the live rollout's state does not allow.

    Adding `preparationInvalidation` needs a cancelled rollout. A changed `recovery` must name an upgrade of the rollout
    that has none yet, and must not alter one that was accepted.
    """
    old = _get_live(question.old)
    if old is None:
        return None
    return next(_check_state(question.new, old), None)


def _check_state(new: JsonObject, old: JsonObject) -> Iterator[ObjectDiagnostic]:
    phase = get_str(old, "status", "phase", default="not planned")
    if _is_added("preparationInvalidation", new, old) and phase != "Cancelled":
        message = f"preparationInvalidation requires a cancelled rollout, but this one is {phase}"
        yield ObjectDiagnostic(ErrorCode.ROLLOUT_STATE, message, "/spec/preparationInvalidation")
    if get_object(new, "spec", "recovery") == get_object(old, "spec", "recovery"):
        return
    yield from _check_recovery(get_str(new, "spec", "recovery", "leafUID"), old)


def _check_recovery(uid: str, old: JsonObject) -> Iterator[ObjectDiagnostic]:
    pointer = "/spec/recovery"
    states = {get_str(item, "leafUID"): get_str(item, "state") for item in get_objects(old, "status", "recoveries")}
    before = get_str(old, "spec", "recovery", "leafUID")
    uids = {get_str(target, "leafUID") for target in get_objects(old, "status", "targets")}
    if states.get(before) == "Accepted" or (states.get(before) == "Settled" and uid in ("", before)):
        message = f"the recovery of upgrade {before} is {states[before]} and cannot be changed or removed"
        yield ObjectDiagnostic(ErrorCode.ROLLOUT_STATE, message, pointer)
    elif uid and states.get(uid) in ("Accepted", "Settled"):
        yield ObjectDiagnostic(
            ErrorCode.ROLLOUT_STATE, f"the recovery of upgrade {uid} is already {states[uid]}", pointer
        )
    elif uid and uid not in uids:
        yield ObjectDiagnostic(
            ErrorCode.ROLLOUT_STATE, f"this rollout has no upgrade with UID {uid}", f"{pointer}/leafUID"
        )


def _is_added(block: str, new: JsonObject, old: JsonObject) -> bool:
    return bool(get_object(new, "spec", block)) and not get_object(old, "spec", block)


def hold_locked_device(question: HoldInputs) -> ObjectDiagnostic | None:
    """Return a diagnostic if a document changes a device that a rollout has locked.

    That covers its spec, its protected labels, and the annotations that approve a Node's adoption or a
    reclassification.
    """
    lock = _get_live(question.old, "status", "topologyLock")
    if not lock or question.old is None:
        return None
    pointer = next(_find_frozen_changes(question.new, question.old), None)
    if pointer is None:
        return None
    rollout = f"{get_str(lock, 'campaignNamespace')}/{get_str(lock, 'campaignName')}"
    if is_replacement(question.new, question.old):
        # This very commit makes the rollout release the device, so nobody has to act.
        message = f"waiting for rollout {rollout} to release the replaced device"
        return ObjectDiagnostic(ErrorCode.DEPENDENCY_NOT_READY, message, pointer)

    message = (
        f"rollout {rollout} has locked the device ({get_str(lock, 'state')}); the change is applied once the lock is "
        "released"
    )
    return ObjectDiagnostic(ErrorCode.DEVICE_LOCKED, message, pointer)


def _find_frozen_changes(new: JsonObject, old: JsonObject) -> Iterator[str]:
    """Yield JSON pointers to the spec fields, labels and annotations that `new` changes but a device lock forbids.

    Fields that `new` omits do not count, because admission preserves them.
    """
    live = get_object(old, "spec")
    desired = get_object(new, "spec")
    yield from (f"/spec/{name}" for name, value in desired.items() if not _covers(live.get(name), value))
    for part, is_frozen in (("labels", _is_protected), ("annotations", _is_approval)):
        before = get_object(old, "metadata", part)
        for name, value in get_object(new, "metadata", part).items():
            if is_frozen(name) and before.get(name) != value:
                yield format_pointer(("metadata", part, name))


def _covers(live: object, desired: object) -> bool:
    """Return True if `live` has all of `desired`. The server adds fields and drops empty ones."""
    if isinstance(desired, dict):
        return all(
            _covers(live.get(name) if isinstance(live, dict) else None, value) for name, value in desired.items()
        )
    if isinstance(desired, list) and isinstance(live, list):
        return len(live) == len(desired) and all(map(_covers, live, desired, strict=True))
    return live == desired or (live is None and desired in (None, [], ""))


def _is_protected(name: str) -> bool:
    return name.startswith(_PROTECTED) or name in _ZONES


def _is_approval(name: str) -> bool:
    return name in _FROZEN_ANNOTATIONS


def _get_live(obj: JsonObject | None, *steps: str) -> JsonObject | None:
    """Return the part of `obj` at the path `steps`, or None if `obj` is None or not from a cluster (it has no UID)."""
    if obj is None or not get_str(obj, "metadata", "uid"):
        return None
    return get_object(obj, *steps) if steps else obj
