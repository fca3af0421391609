"""Preview the plans of the objects that a pull request adds, changes or removes.

Domains register a preview function for each kind that has a plan. Previews use only the documents, with the same
functions as `gitops-ctl plan`, and are shown only for trusted heads.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final, TypeAlias

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.document_set import DocumentSet

MAX_PLANS: Final = 10
MAX_LINES: Final = 20
_MAX_LINE: Final = 500
MAX_DEVICE_GROUPS: Final = 30
MAX_GROUP_DEVICES: Final = 20
MAX_GROUP_LINES: Final = 60
_MAX_DEVICE_LINE: Final = 400
_DEVICE_CHARACTERS: Final = 35_000


@dataclass(frozen=True, slots=True)
class PlanPreview:
    """What a controller would do for one object, such as a rollout, as far as the documents in Git determine it.

    Attributes:
        devices: the devices of the plan, in the object's namespace, including those that block it.
        lines: the text to show.
    """

    devices: tuple[ObjectId, ...] = ()
    lines: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class PullPlan:
    """The preview text for one object's plan."""

    object: str
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class DeviceChanges:
    """Configuration changes shared by a group of devices. The counts include omitted items."""

    devices: tuple[str, ...]
    device_count: int
    lines: tuple[str, ...]
    line_count: int


PreviewPlan: TypeAlias = Callable[[JsonObject, tuple[JsonObject, ...], datetime], PlanPreview]
"""Previews an object's plan from it, all documents and the time. Raises GitopsError on failure."""

ComparePlans: TypeAlias = Callable[[DocumentSet, DocumentSet], Iterable[PullPlan]]
"""Returns, from the base and merged documents, the plans of objects that change indirectly."""

_PREVIEWERS: Final[dict[GroupKind, PreviewPlan]] = {}
_PLAN_COMPARISONS: Final[dict[str, ComparePlans]] = {}


def register_comparison(name: str, compare: ComparePlans) -> None:
    """Register under `name` a function that compares the base's and head's documents, and returns plan previews."""
    _PLAN_COMPARISONS[name] = compare


def limit_device_changes(groups: Sequence[tuple[Sequence[str], Sequence[str]]]) -> tuple[DeviceChanges, ...]:
    """Cut (devices, lines) groups of changes to the number and size that fit into a comment, keeping the totals."""
    shown: list[DeviceChanges] = []
    remaining = _DEVICE_CHARACTERS
    for devices, lines in groups[:MAX_DEVICE_GROUPS]:
        names = tuple(devices[:MAX_GROUP_DEVICES])
        kept = tuple(truncate(line, limit=_MAX_DEVICE_LINE) for line in lines[:MAX_GROUP_LINES])
        remaining -= sum(map(len, (*names, *kept)))
        if remaining < 0 and shown:
            break
        shown.append(DeviceChanges(names, len(devices), kept, len(lines)))
    return tuple(shown)


def register_plan(group_kind: GroupKind, preview: PreviewPlan) -> None:
    """Register the function that previews, in a pull request check, what objects of a kind would do."""
    _PREVIEWERS[group_kind] = preview


@dataclass(frozen=True, slots=True)
class PullPlans:
    """The plan previews of a pull request.

    Attributes:
        shown: the first of `count` previews, for added and changed objects.
        devices: all affected devices, including those of removed objects.
    """

    shown: tuple[PullPlan, ...] = ()
    count: int = 0
    devices: frozenset[ObjectId] = frozenset()


def build_plans(
    touched: Sequence[tuple[str, ObjectId]], base: DocumentSet, head: DocumentSet, *, now: datetime
) -> PullPlans:
    """Preview the plans of the objects that a pull request touches, and collect the devices that they affect.

    Only kinds with a registered preview count. A removed object is read from `base`, and adds only its devices. The
    previews of the registered comparisons are appended.
    """
    devices: set[ObjectId] = set()
    shown: list[PullPlan] = []
    for action, name in touched:
        documents = base if action == "removed" else head
        preview = _PREVIEWERS.get(name.group_kind)
        document = documents.by_id.get(name)
        if preview is None or document is None:
            continue
        result = _preview(preview, document.tree, documents, now)
        devices.update(result.devices)
        if action != "removed":
            shown.append(PullPlan(str(name), tuple(limit_lines(result.lines))))
    for compare in _PLAN_COMPARISONS.values() if touched else ():
        shown += [PullPlan(plan.object, tuple(limit_lines(plan.lines))) for plan in compare(base, head)]
    return PullPlans(tuple(shown[:MAX_PLANS]), len(shown), frozenset(devices))


def _preview(preview: PreviewPlan, obj: JsonObject, documents: DocumentSet, now: datetime) -> PlanPreview:
    try:
        return preview(obj, tuple(document.tree for document in documents.documents), now)
    except GitopsError as error:
        return PlanPreview(lines=(f"The plan cannot be previewed from the documents: {error.message}.",))


def limit_lines(lines: Sequence[str], *, limit: int = MAX_LINES) -> Iterator[str]:
    """Yield the first lines, cut to a length that fits a comment, and then the number of the others."""
    yield from (truncate(line, limit=_MAX_LINE) for line in lines[:limit])
    if len(lines) > limit:
        yield f"and {len(lines) - limit} more lines"
