"""The registry of hold rules, which keep one object unchanged while the rest of its commit is applied.

Other packages register the rules for their kinds. A Sync evaluates them against the live object. `gitops-ctl check`
evaluates the same rules against another revision, without knowing who committed each value.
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
    """Tells which person and commit introduced each value of one object in Git."""

    def get_introducer(self, pointer: str) -> Author | None:
        """Return the author of the value at a JSON pointer, or None if the value does not count as an authorization."""
        ...

    def get_void_reason(self, pointer: str) -> str:
        """Return why the value at a JSON pointer does not count as an authorization; "" if it does or none is known."""
        ...


@dataclass(frozen=True, slots=True)
class HoldInputs:
    """The inputs of a hold rule, which decides whether a change to one object is withheld.

    Attributes:
        new: the object as Git declares it.
        old: the accepted version, or None for a new object.
        authors: who committed each value, or None if that is not known.
        before_restore: the pointers of a new object's authorizing values that were in Git when a backup was restored.
    """

    new: JsonObject
    old: JsonObject | None
    authors: FieldAuthors | None = None
    before_restore: frozenset[str] = frozenset()


HoldCheck: TypeAlias = Callable[[HoldInputs], ObjectDiagnostic | None]

_CHECKS: Final[dict[GroupKind, list[HoldCheck]]] = {}


def register_hold(group_kind: GroupKind, check: HoldCheck) -> None:
    """Register a rule that can withhold changes to objects of a kind. The first rule that returns a reason wins."""
    _CHECKS.setdefault(group_kind, []).append(check)


def may_hold(group_kind: GroupKind) -> bool:
    """Return True if a rule that can withhold changes is registered for the kind."""
    return group_kind in _CHECKS


def has_rules(group_kind: GroupKind) -> bool:
    """Return True if the kind has a rule that can withhold changes, or identity fields such as `approvedBy`."""
    return may_hold(group_kind) or has_identity(group_kind)


def find_hold(inputs: HoldInputs) -> ObjectDiagnostic | None:
    """Return the first reason that a registered rule gives for not applying an object's change, or None."""
    for check in _CHECKS.get(GroupVersionKind.from_object(inputs.new).group_kind, ()):
        diagnostic = check(inputs)
        if diagnostic is not None:
            return diagnostic
    return None
