"""Types and helpers for defining the verbs of a kind."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import TypeAlias

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.documents.single_upgrade import UPGRADE

VerbFields: TypeAlias = Mapping[str, tuple[str, ...]]
"""The JSON pointers that require each verb. The empty pointer is the whole document."""

VerbFinder: TypeAlias = Callable[[JsonObject | None, JsonObject | None], VerbFields]
"""Returns the verbs beyond `edit` for (old, new), where None means absent.

For a deleted document the result is complete, and an empty one means `delete`.
"""

WHOLE = ""
SPEC = "/spec"


@dataclass(frozen=True, slots=True)
class KindVerbs:
    """The special verbs of one kind.

    Attributes:
        authorizes: the fields that each verb authorizes. Their introducers are the authors for
            `distinctFromAuthor`. For other verbs, the signer is the author.
        fields: (verb, pointer) of the authorizing fields, for provenance.
        markers: see `verbs.list_markers`. Empty stands for the kind's name.
    """

    find_verbs: VerbFinder
    authorizes: VerbFields = field(default_factory=dict)
    fields: tuple[tuple[str, str], ...] = ()
    markers: tuple[str, ...] = ()


def get_ruled_kind(*versions: Document) -> GroupKind:
    """Return the kind by which the rule for a change of a document is chosen.

    An IOSXESoftwareUpgrade is loaded as a rollout. It counts as an upgrade only if all its versions were written as
    one.
    """
    return UPGRADE if all(version.is_converted for version in versions) else versions[0].id.group_kind


def is_same_json(left: JsonValue, right: JsonValue) -> bool:
    """Return True if two values are equal as JSON, where `1` differs from `true`."""
    return left == right and canonical_json(left) == canonical_json(right)


def get_value(obj: JsonObject | None, pointer: str) -> JsonValue:
    """Return the value at a JSON pointer, or None. Lists are not traversed."""
    value: JsonValue = obj
    for step in parse_pointer(pointer):
        if not isinstance(value, dict | Mapping):  # dict comes first because it is faster to check
            return None
        value = value.get(step)
    return value
