"""Cut the plans of a pull request to what fits into a comment.

The jobs make them with the same functions as for `gitops-ctl plan`. They are shown only for trusted heads.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.conditions import truncate
from gitops_ctl.jobs.change import ObjectPlan

MAX_PLANS: Final = 10
MAX_LINES: Final = 60
MAX_RISKS: Final = 30
_PLAN_CHARACTERS: Final = 15_000
_MAX_LINE: Final = 500
MAX_DEVICE_GROUPS: Final = 30
MAX_GROUP_DEVICES: Final = 20
MAX_GROUP_LINES: Final = 60
_MAX_DEVICE_LINE: Final = 400
_DEVICE_CHARACTERS: Final = 35_000
MAX_PICTURE_LINKS: Final = 12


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


@dataclass(frozen=True, slots=True)
class PictureLink:
    """A line between two devices: a link on which a cause is, or the way from there to a switch that suffers."""

    device: str
    peer: str
    label: str
    is_cause: bool


@dataclass(frozen=True, slots=True)
class NetworkImpact:
    """Who loses the network by a pull request.

    Attributes:
        lines: the consequences with their causes.
        consent: whether the outages hold the merge, or have a consent.
        is_held: an outage lacks the consent that it needs.
        adds_hold: the base does not have that outage, so the merge would block a switch for everyone.
        links: the first of `link_count`, for a picture.
        levels: the worst level of each device in those links that suffers.
    """

    lines: tuple[str, ...]
    consent: tuple[str, ...] = ()
    is_held: bool = False
    adds_hold: bool = False
    links: tuple[PictureLink, ...] = ()
    link_count: int = 0
    levels: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class ConsentFile:
    """A file that needs annotations.

    Attributes:
        path: empty if it is not known, as for a rendered object.
        annotations: the object, the key and the value of each.
        patch: empty if the file has to be edited by hand.
    """

    path: str
    annotations: tuple[tuple[str, str, str], ...]
    patch: str = ""


@dataclass(frozen=True, slots=True)
class ConsentOffer:
    """The first of `count` files that need annotations. No comment has room for more."""

    files: tuple[ConsentFile, ...] = ()
    count: int = 0


NO_OFFER: Final = ConsentOffer()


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


def limit_plans(plans: Sequence[ObjectPlan]) -> tuple[PullPlan, ...]:
    """Return the effects of the first plans, cut to the number and size that fit into a comment."""
    shown: list[PullPlan] = []
    remaining = _PLAN_CHARACTERS
    for plan in plans[:MAX_PLANS]:
        lines = tuple(limit_lines(plan.effects))
        remaining -= sum(map(len, lines))
        if remaining < 0 and shown:
            break
        shown.append(PullPlan(truncate(plan.subject, limit=_MAX_LINE), lines))
    return tuple(shown)


def limit_lines(lines: Sequence[str], *, limit: int = MAX_LINES) -> Iterator[str]:
    """Yield the first lines, cut to a length that fits a comment, and then the number of the others."""
    yield from (truncate(line, limit=_MAX_LINE) for line in lines[:limit])
    if len(lines) > limit:
        yield f"and {len(lines) - limit} more lines"
