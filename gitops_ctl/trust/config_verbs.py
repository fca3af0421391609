"""Verbs of an IOSXEConfig beyond `edit`.

Each one guards a step that lets Git reach further into a device. Stepping back (to `report`, or removing a CLI block,
a Secret reference or a consent) is an ordinary `edit`.
"""

import re
from collections.abc import Callable, Mapping
from typing import Final

from gitops_ctl.api.names import ANNOTATION_ALLOW_MANAGEMENT_CHANGE, ANNOTATION_ALLOW_MASS_REMOVAL, CONFIG_GROUP
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue
from gitops_ctl.documents.pointer import pointer_of
from gitops_ctl.trust.verbs import SPEC, Fields, register_verbs, same, value_at

IOSXE_CONFIG: Final = GroupKind(CONFIG_GROUP, "IOSXEConfig")

FOLDER_BOUND_VERBS: Final = frozenset({"enforce", "cli", "secret"})
"""Needed again after a move to another folder, where another Sync may apply the document to another device of that name."""

_CONSENTS: Final = (
    ("mass-removal", pointer_of(("metadata", "annotations", ANNOTATION_ALLOW_MASS_REMOVAL))),
    ("management-change", pointer_of(("metadata", "annotations", ANNOTATION_ALLOW_MANAGEMENT_CHANGE))),
)
_DRIFT_POLICY: Final = "/spec/driftPolicy"
_DEVICE_REF: Final = "/spec/deviceRef"
# An EEM applet runs commands too, `reload` among them.
_COMMANDS: Final = ("/spec/cli", "/spec/source/inline/eem")
_SECRET_REFS: Final = "/spec/secretRefs"  # noqa: S105  a JSON pointer
_LIST_INDEX: Final = re.compile(r"/[0-9]+(?=/|$)")


def find_config_verbs(old: JsonObject | None, new: JsonObject | None) -> Fields:
    """Return the verbs beyond `edit` that a change of an IOSXEConfig needs, with the fields that need them."""
    if new is None:
        return {}
    if not same(value_at(old, _DEVICE_REF), value_at(new, _DEVICE_REF)):
        old = None  # what was permitted for one device is not permitted for another
    verbs: dict[str, tuple[str, ...]] = {}
    if value_at(new, _DRIFT_POLICY) == "revert" and value_at(old, _DRIFT_POLICY) != "revert":
        verbs["enforce"] = (_DRIFT_POLICY,)
    if commands := tuple(field for field in _COMMANDS if _adds_items(old, new, field, identify=canonical_json)):
        verbs["cli"] = commands
    if _adds_items(old, new, _SECRET_REFS, identify=_identify_secret_ref):
        verbs["secret"] = (_SECRET_REFS,)
    for verb, pointer in _CONSENTS:
        if value_at(new, pointer) is not None and not same(value_at(old, pointer), value_at(new, pointer)):
            verbs[verb] = (pointer,)
    return verbs


def _adds_items(
    old: JsonObject | None, new: JsonObject, pointer: str, *, identify: Callable[[JsonValue], bytes]
) -> bool:
    before, after = ({identify(item) for item in _list_items(value_at(tree, pointer))} for tree in (old, new))
    return not after <= before


def _list_items(value: JsonValue) -> tuple[JsonValue, ...]:
    # A malformed value counts as one item, so that it cannot avoid the verb.
    if isinstance(value, (list, tuple)):
        return tuple(value)
    return () if value is None else (value,)


def _identify_secret_ref(ref: JsonValue) -> bytes:
    """Identify a reference by its Secret, key and leaf. Indexes do not count: they shift when a list entry is inserted."""
    if isinstance(ref, Mapping) and isinstance(pointer := ref.get("pointer"), str):
        return canonical_json({**ref, "pointer": _LIST_INDEX.sub("/*", pointer)})
    return canonical_json(ref)


def register_config_verbs() -> None:
    """Register the verbs. Both consents speak about the spec, so provenance follows the spec too."""
    authorises = {verb: (SPEC,) for verb, _ in _CONSENTS}
    register_verbs(IOSXE_CONFIG, find_config_verbs, authorises=authorises, fields=_CONSENTS)
