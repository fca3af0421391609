"""The verbs that a change of a NetworkControllerConfig needs beyond `edit`.

A permission, such as to enforce, holds for one target and one extent. It is needed again when the object is pointed at
another controller or scope, manages a further section, or takes its document from another place. Giving up a permission
is an ordinary `edit`, and so is a change of the document itself.
"""

from functools import partial
from typing import Final

from gitops_ctl.api.names import CONFIG_GROUP
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.trust.changes.config_verbs import adds_items, identify_secret_ref
from gitops_ctl.trust.changes.model import WHOLE, VerbFields, get_value, is_same_json

NETWORK_CONTROLLER_CONFIG: Final = GroupKind(CONFIG_GROUP, "NetworkControllerConfig")

_TARGET: Final = (("/spec/controllerRef", None), ("/spec/scope", "global"))
_SECTIONS: Final = "/spec/managedSections"
_CONFIG_MAP: Final = "/spec/source/configMapRef"
_DELETION_POLICY: Final = "/spec/deletionPolicy"
_SECRET_REFS: Final = "/spec/secretRefs"  # noqa: S105  a JSON pointer
_OWNERSHIP_POLICY: Final = "/spec/ownershipPolicy"
_MODULE_ARGUMENTS: Final = "/spec/moduleArguments"
_SAFE_VALUES: Final = {
    "/spec/mode": "report",
    "/spec/prunePolicy": "Retain",
    _DELETION_POLICY: "Retain",
    _OWNERSHIP_POLICY: "Created",
}
_OPT_INS: Final = {"enforce": ("/spec/mode",), "prune": ("/spec/prunePolicy", _DELETION_POLICY, _OWNERSHIP_POLICY)}


def find_controller_config_verbs(old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return the verbs beyond `edit` that a change of a NetworkControllerConfig needs, with the fields that need them."""
    if new is None:
        # The removal of the document is what deletes its entries from the controller.
        return dict.fromkeys(("delete", "prune"), (WHOLE,)) if _is_set(old, _DELETION_POLICY) else {}
    if any((get_value(old, field) or default) != (get_value(new, field) or default) for field, default in _TARGET):
        old = None
    widened = _list_widened_fields(old, new)
    verbs: dict[str, tuple[str, ...]] = {}
    for verb, fields in _OPT_INS.items():
        active = [field for field in fields if _is_set(new, field)]
        added = [field for field in active if not is_same_json(get_value(old, field), get_value(new, field))]
        if pointers := added or (widened if active else []):
            verbs[verb] = tuple(pointers)
    if adds_items(old, new, _SECRET_REFS, identify=partial(identify_secret_ref, field="path")):
        verbs["secret"] = (_SECRET_REFS,)
    return verbs


def _is_set(obj: JsonObject | None, field: str) -> bool:
    """Return True if a field has any value but its safe default.

    Unknown values count too, so that a spelling that is resolved later cannot avoid the verb.
    """
    return get_value(obj, field) not in (None, _SAFE_VALUES[field])


def _list_widened_fields(old: JsonObject | None, new: JsonObject) -> list[str]:
    """Return the pointers of the fields that may extend a config's control: its sections, sites or ConfigMap.

    A ConfigMap is another document, possibly under other rules, so a change of source hands the content to other
    people.
    """
    sections = [_SECTIONS] if adds_items(old, new, _SECTIONS, identify=canonical_json) else []
    others = (_CONFIG_MAP, _MODULE_ARGUMENTS)
    return [*sections, *(field for field in others if not is_same_json(get_value(old, field), get_value(new, field)))]
