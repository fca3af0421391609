"""What `spec.ignoreFields` of a Sync selects, and what it must never select. No I/O.

An ignored field is applied with its live value, as the Sync's ServiceAccount. For a field that authorizes something,
that would turn an edit in the cluster into one from Git.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP, GROUP, ICHOR_GROUP, OPS_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.documents.rules.holds import has_rules
from gitops_ctl.documents.shape import ObjectDiagnostic

_OWN_GROUPS: Final = (GROUP, CISCO_GROUP, CONFIG_GROUP, ICHOR_GROUP, OPS_GROUP)
_OWN_PREFIXES: Final = tuple(f"{group}/" for group in _OWN_GROUPS)


def carries_authority(item: ObjectId) -> bool:
    """Return True if the fields of an object's kind can authorize or stop changes, and so must never be ignored.

    These are the kinds in the API groups of gitops-ctl and its devices, and those with hold rules or identity fields.
    """
    return item.group in _OWN_GROUPS or item.group.endswith(f".{CISCO_GROUP}") or has_rules(item.group_kind)


def select_rules(rules: Iterable[JsonObject], item: ObjectId) -> tuple[JsonObject, ...]:
    """Return the ignore rules that select an object. There are none for a kind that can authorize changes."""
    if carries_authority(item):
        return ()
    identity = {"group": item.group, "kind": item.kind, "namespace": item.namespace, "name": item.name}
    return tuple(rule for rule in rules if all(rule.get(key) in (None, value) for key, value in identity.items()))


def is_protected(steps: Sequence[object]) -> bool:
    """Return True if the field at a path must not be ignored by `spec.ignoreFields`.

    Protected are the whole object, `apiVersion`, `kind`, `metadata` as a whole, the name, the namespace, and the labels
    and annotations of gitops-ctl's API groups.
    """
    if not steps or steps[0] != "metadata":
        return not steps or steps[0] in ("apiVersion", "kind")
    key = str(steps[2]) if len(steps) > 2 else ""
    is_own = key.startswith(_OWN_PREFIXES) or f".{CISCO_GROUP}/" in key
    return is_own or len(steps) < 2 or steps[1] in ("name", "namespace")


def check_ignore_rules(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each kind or path in a Sync's `spec.ignoreFields` that must not be ignored."""
    for index, rule in enumerate(get_objects(document.tree, "spec", "ignoreFields")):
        pointer = f"/spec/ignoreFields/{index}"
        if carries_authority(ObjectId(get_str(rule, "group"), get_str(rule, "kind"), "", "")):
            text = "the fields of this kind can authorize changes, so they always follow Git"
            yield ObjectDiagnostic(ErrorCode.RULE, text, pointer, "remove the rule")
        for number, path in enumerate(get_list(rule, "paths")):
            if isinstance(path, str) and path.startswith("/") and is_protected(parse_pointer(path)):
                text = f"{path} cannot be ignored: it identifies the object or controls gitops-ctl"
                yield ObjectDiagnostic(ErrorCode.RULE, text, f"{pointer}/paths/{number}", "remove the path")
