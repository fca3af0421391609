"""The registry of hold rules, which keep one object unchanged while the rest of its commit is applied.

Each domain registers the rules for its kinds. A Sync evaluates them against the live object. `gitops-ctl check`
evaluates the same rules against another revision, without provenance.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final, Protocol, TypeAlias

from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.rules.identity import has_identity
from gitops_ctl.documents.shape import ObjectDiagnostic


class Author(Protocol):
    """The person and commit that gave a field its current value."""

    @property
    def commit(self) -> str: ...

    @property
    def person(self) -> str: ...


class FieldAuthors(Protocol):
    """The provenance of the values in one object."""

    def get_introducer(self, pointer: str) -> Author | None:
        """Return who introduced the value at a JSON pointer, or None if it authorizes nothing."""
        ...

    def get_void_reason(self, pointer: str) -> str:
        """Return why a value in Git authorizes nothing; empty if it does, or if there is no specific reason."""
        ...


@dataclass(frozen=True, slots=True)
class HoldInputs:
    """The inputs of a hold rule.

    Attributes:
        new: the object as Git declares it.
        old: the accepted version, or None for a new object.
        authors: None if provenance is unavailable.
    """

    new: JsonObject
    old: JsonObject | None
    authors: FieldAuthors | None = None


HoldCheck: TypeAlias = Callable[[HoldInputs], ObjectDiagnostic | None]

_CHECKS: Final[dict[GroupKind, list[HoldCheck]]] = {}


def register_hold(group_kind: GroupKind, check: HoldCheck) -> None:
    """Register a hold rule for a kind. Rules run in registration order, and the first result wins."""
    _CHECKS.setdefault(group_kind, []).append(check)


def may_hold(group_kind: GroupKind) -> bool:
    """Return True if the kind has a hold rule."""
    return group_kind in _CHECKS


def has_rules(group_kind: GroupKind) -> bool:
    """Return True if the kind has a hold rule or identity fields, which are evaluated before an apply."""
    return may_hold(group_kind) or has_identity(group_kind)


def find_hold(inputs: HoldInputs) -> ObjectDiagnostic | None:
    """Return the reason to hold the object, or None."""
    for check in _CHECKS.get(GroupVersionKind.from_object(inputs.new).group_kind, ()):
        diagnostic = check(inputs)
        if diagnostic is not None:
            return diagnostic
    return None
