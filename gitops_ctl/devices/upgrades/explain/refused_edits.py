"""Finds the edits of a rollout that its API server refuses, so that a preview can say so first. No I/O.

The rules are the transition rules of `api/cisco/rollout.py`.
"""

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Final

from gitops_ctl.api.names import ANNOTATION_RECREATE
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_str
from gitops_ctl.devices.upgrades.explain.preview import apply_defaults
from gitops_ctl.devices.upgrades.validation.holds import IDENTITY_FIELDS, get_control_key
from gitops_ctl.documents.shape import ObjectDiagnostic

_WRITTEN_ONCE: Final = ("approval", "activationApproval", "preparationInvalidation")
_FILLED_IN: Final = (*IDENTITY_FIELDS, "approvedBy", "approvedAt")
_ANY_TIME: Final = datetime.fromtimestamp(0, UTC)


def list_refused_edits(new: JsonObject, stored: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield each block of the spec that cannot go from `stored` to `new`. Its pointer is `/spec/BLOCK`.

    Raises:
        Refused: a plan does not match the schema.
    """
    name = get_str(new, "metadata", "name")
    plans = [_get_declared(apply_defaults(obj, now=_ANY_TIME), "plan") for obj in (new, stored)]
    if plans[0] != plans[1]:
        has_consent = get_str(new, "metadata", "annotations", ANNOTATION_RECREATE)
        message = (
            f"the plan of a rollout cannot change{f', not even with {ANNOTATION_RECREATE}' if has_consent else ''}"
        )
        hint = f"undo the edit, run `gitops-ctl rollout cancel {name}`, and declare the new plan under another name"
        yield ObjectDiagnostic(ErrorCode.APPLY_REFUSED, message, "/spec/plan", hint)

    for block in _WRITTEN_ONCE:
        if get_object(stored, "spec", block) and _get_declared(new, block) != _get_declared(stored, block):
            hint = f"undo the edit; to stop the upgrade, run `gitops-ctl rollout pause {name}`, or `cancel`"
            message = f"{block} can be neither changed nor taken back"
            yield ObjectDiagnostic(ErrorCode.APPLY_REFUSED, message, f"/spec/{block}", hint)

    yield from _check_control(name, get_object(new, "spec", "control"), get_object(stored, "spec", "control"))


def _check_control(name: str, control: JsonObject, stored: JsonObject) -> Iterator[ObjectDiagnostic]:
    # A document without the block keeps the stored one.
    if not control or not stored or get_control_key(control) == get_control_key(stored):
        return
    if get_bool(stored, "cancel") and not get_bool(control, "cancel"):
        hint = "undo the edit, and declare the rest of the upgrade under another name"
        yield ObjectDiagnostic(ErrorCode.APPLY_REFUSED, "a cancelled rollout stays cancelled", "/spec/control", hint)
    elif get_int(control, "revision") <= get_int(stored, "revision"):
        action = "cancel" if get_bool(control, "cancel") else "pause" if get_bool(control, "pause") else "resume"
        message = f"a change of control needs a revision above {get_int(stored, 'revision')}"
        hint = f"undo the edit, and run `gitops-ctl rollout {action} {name}`"
        yield ObjectDiagnostic(ErrorCode.CONTROL_REVISION, message, "/spec/control", hint)


def _get_declared(obj: JsonObject, block: str) -> JsonObject:
    """Return a block of the spec without the fields that the Sync fills in from the commit."""
    return {name: value for name, value in get_object(obj, "spec", block).items() if name not in _FILLED_IN}
