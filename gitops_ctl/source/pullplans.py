"""What the plan of an object says that a pull request adds, changes or removes (forges.md, section 11.3).

Which kinds have a plan is known in higher rooms: they register how it is foreseen.  It is foreseen from the documents of the checkout alone,
with the functions of `gitops-ctl plan`, and said about trusted heads only.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final, TypeAlias

from gitops_ctl.core.conditions import cut
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.documents.collection import DocumentSet

MOST_PLANS: Final = 10
MOST_LINES: Final = 20
_LINE: Final = 500
MAX_DEVICE_GROUPS: Final = 30
MAX_GROUP_DEVICES: Final = 20
MAX_GROUP_LINES: Final = 60
_DEVICE_LINE: Final = 300
_DEVICE_CHARACTERS: Final = 35_000


@dataclass(frozen=True, slots=True)
class Foreseen:
    """A plan as far as documents tell it.

    Attributes:
        devices: names in the namespace of the object, those that block the plan among them.
        lines: for people.
    """

    devices: tuple[ObjectId, ...] = ()
    lines: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class PullPlan:
    """What is said about the plan of one object."""

    object: str
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class DeviceChanges:
    """Changes of configuration that the same devices get; the counts include what is left out."""

    devices: tuple[str, ...]
    device_count: int
    lines: tuple[str, ...]
    line_count: int


Foresee: TypeAlias = Callable[[JsonObject, tuple[JsonObject, ...], datetime], Foreseen]
"""From an object, all documents beside it, and the time, to its plan; raises GitopsError when it cannot be foreseen."""

Compare: TypeAlias = Callable[[DocumentSet, DocumentSet], Iterable[PullPlan]]
"""From the documents of base and merge to plans of objects that change through other documents too."""

CompareDevices: TypeAlias = Callable[[DocumentSet, DocumentSet], Iterable[tuple[Sequence[str], Sequence[str]]]]
"""From the documents of base and merge to groups of (devices, lines), the most important group first."""

_DEVICE_COMPARISONS: Final[dict[str, CompareDevices]] = {}
_PLANNED: Final[dict[GroupKind, Foresee]] = {}
_COMPARED: Final[dict[str, Compare]] = {}


def register_comparison(name: str, compare: Compare) -> None:
    """Say how the plans of a domain are foreseen from all documents together."""
    _COMPARED[name] = compare


def register_device_comparison(name: str, compare: CompareDevices) -> None:
    """Say how the changes to the configuration of devices are listed."""
    _DEVICE_COMPARISONS[name] = compare


def list_device_changes(base: DocumentSet, head: DocumentSet) -> tuple[tuple[DeviceChanges, ...], int]:
    """Return the groups of changes that fit into a comment, and the number of all groups."""
    groups = [group for compare in _DEVICE_COMPARISONS.values() for group in compare(base, head)]
    shown: list[DeviceChanges] = []
    room = _DEVICE_CHARACTERS
    for devices, lines in groups[:MAX_DEVICE_GROUPS]:
        names = tuple(devices[:MAX_GROUP_DEVICES])
        kept = tuple(cut(line, limit=_DEVICE_LINE) for line in lines[:MAX_GROUP_LINES])
        room -= sum(map(len, (*names, *kept)))
        if room < 0 and shown:
            break
        shown.append(DeviceChanges(names, len(devices), kept, len(lines)))
    return tuple(shown), len(groups)


def register_plan(group_kind: GroupKind, foresee: Foresee) -> None:
    """Say how the plan of a kind is foreseen."""
    _PLANNED[group_kind] = foresee


@dataclass(frozen=True, slots=True)
class Plans:
    """The plans of a pull request.

    Attributes:
        shown: of what it adds and changes, the first ones of `count`.
        devices: of all, those of removed objects too.
    """

    shown: tuple[PullPlan, ...] = ()
    count: int = 0
    devices: frozenset[ObjectId] = frozenset()


def plans_of(touched: Sequence[tuple[str, ObjectId]], base: DocumentSet, head: DocumentSet, *, now: datetime) -> Plans:
    """The plans of the objects that are touched; what is removed is looked at in the base."""
    devices: set[ObjectId] = set()
    shown: list[PullPlan] = []
    for action, name in touched:
        there = base if action == "removed" else head
        foresee, document = _PLANNED.get(name.group_kind), there.by_id.get(name)
        if foresee is None or document is None:
            continue
        found = _foreseen(foresee, document.tree, there, now)
        devices.update(found.devices)
        if action != "removed":
            shown.append(PullPlan(str(name), tuple(_bounded(found.lines))))
    for compare in _COMPARED.values() if touched else ():
        shown += [PullPlan(one.object, tuple(_bounded(one.lines))) for one in compare(base, head)]
    return Plans(tuple(shown[:MOST_PLANS]), len(shown), frozenset(devices))


def _foreseen(foresee: Foresee, tree: JsonObject, there: DocumentSet, now: datetime) -> Foreseen:
    try:
        return foresee(tree, tuple(document.tree for document in there.documents), now)
    except GitopsError as error:
        return Foreseen(lines=(f"It cannot be foreseen from the documents: {error.message}.",))


def _bounded(lines: tuple[str, ...]) -> Iterator[str]:
    yield from (cut(line, limit=_LINE) for line in lines[:MOST_LINES])
    if len(lines) > MOST_LINES:
        yield f"and {len(lines) - MOST_LINES} more lines"
