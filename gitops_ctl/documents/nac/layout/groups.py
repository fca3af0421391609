"""Moves what devices have in common into device groups.

A device joins a group only if it has all of the group's configuration, since data cannot take an inherited value back.
For the same reason what all devices share goes into a group, and not into `iosxe.global`: a later device may lack it.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.documents.nac.layout.parts import PartId, Parts

COMMON_GROUP: Final = "common"
_MIN_SHARED_PARTS: Final = 5
"""Fewer equal values are not worth a group that has no meaningful name."""
_MAX_SHARED_GROUPS: Final = 20


@dataclass(slots=True, eq=False)
class GroupMember:
    """A new device. `rest` is the configuration that none of the `joined` groups gives it."""

    name: str
    listed_groups: Sequence[str]
    rest: Parts
    joined: list[str] = field(default_factory=list)

    @property
    def wanted_groups(self) -> list[str]:
        """The groups that the device should join: `common`, then its listed groups.

        If none is listed, the leading letters of its name are used instead: `access` for `access-b12`.
        """
        listed = [name for name in map(build_object_name, self.listed_groups) if name]
        stem = re.match(r"[a-z]+(?=[^a-z])", build_object_name(self.name))
        return list(dict.fromkeys((COMMON_GROUP, *(listed or ([stem[0]] if stem else [])))))

    def join(self, group: str, parts: Parts) -> None:
        self.joined.append(group)
        for part in parts:
            del self.rest[part]


def join_existing_groups(
    members: Sequence[GroupMember], existing: Mapping[str, Parts | None]
) -> Iterator[tuple[str, str, list[PartId]]]:
    """Let each device join those of its wanted groups whose whole configuration it has.

    A group that is None in `existing` has templates or variables. Its effect is not known, so no device joins it.

    Yields:
        For each existing group that a device wants but cannot join: the device's name, the group's name, and the parts
            of the group's configuration that the device lacks.
    """
    names = {build_object_name(name): name for name in existing}
    for member in members:
        for name in (names[wanted] for wanted in member.wanted_groups if wanted in names):
            parts = existing[name]
            missing = [part for part in parts or () if part not in member.rest]
            if parts is None or missing:
                yield member.name, name, missing
            else:
                member.join(name, parts)


def create_groups(members: Sequence[GroupMember], taken: Sequence[str]) -> dict[str, Parts]:
    """Move configuration that `members` share into new groups, and return each group's configuration by name.

    The members are updated in place. Their wanted groups come first, the largest first. Other devices with many equal
    values then get groups named `shared-N`. `taken` are the names of existing groups, which are not used again.
    """
    used = set(map(build_object_name, taken))
    listed = {build_object_name(name) for member in members for name in member.listed_groups}
    candidates: dict[str, list[GroupMember]] = {}
    for member in members:
        for name in member.wanted_groups:
            candidates.setdefault(name, []).append(member)
    groups: dict[str, Parts] = {}
    for name in sorted(candidates.keys() - used, key=lambda name: (name != COMMON_GROUP, -len(candidates[name]), name)):
        if (parts := _find_common_parts(candidates[name])) or name in listed:
            groups[name] = parts
            for member in candidates[name]:
                member.join(name, parts)
    free_names = (name for number in count(1) if (name := f"shared-{number}") not in {*used, *groups})
    for similar in _find_similar_devices(members):
        if len(parts := _find_common_parts(similar)) >= _MIN_SHARED_PARTS:
            groups[name := next(free_names)] = parts
            for member in similar:
                member.join(name, parts)
    return groups


def _is_shareable(part: PartId) -> bool:
    # Engineers look for a port in the file of its switch, and change it there.
    return part.path[0] != "interfaces"


def _find_common_parts(members: Sequence[GroupMember]) -> Parts:
    if len(members) < 2:
        return {}
    return {
        part: value
        for part, value in members[0].rest.items()
        if _is_shareable(part) and all(part in member.rest for member in members)
    }


def _find_similar_devices(members: Sequence[GroupMember]) -> list[tuple[GroupMember, ...]]:
    """Return the sets of devices that share several configuration parts which no other device has.

    The sets with the most duplicated parts come first, and at most `_MAX_SHARED_GROUPS` are returned.
    """
    owners: dict[PartId, list[GroupMember]] = {}
    for member in members:
        for part in filter(_is_shareable, member.rest):
            owners.setdefault(part, []).append(member)
    sizes = Counter(tuple(devices) for devices in owners.values() if len(devices) > 1)
    large = [devices for devices, size in sizes.items() if size >= _MIN_SHARED_PARTS]
    return sorted(large, key=lambda devices: -sizes[devices] * len(devices))[:_MAX_SHARED_GROUPS]
