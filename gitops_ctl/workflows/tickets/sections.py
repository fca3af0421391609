"""Finds the devices and groups that a ticket is given to."""

import difflib
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.errors import NotFound
from gitops_ctl.documents.nac.sections import GLOBAL, DataSection


@dataclass(frozen=True, slots=True)
class TicketTargets:
    """What the names on the command line stand for.

    Attributes:
        devices: all that get the ticket.
        groups: the members of each group that may be edited. `global` counts as a group.
        named: those groups that were named, and so get what is new.
    """

    devices: Sequence[str]
    groups: dict[str, list[str]]
    named: Sequence[str]


def select_targets(names: Sequence[str], sections: Sequence[DataSection]) -> TicketTargets:
    """Return the devices and groups for some names. A device wins over a group of its name. Raises NotFound."""
    devices = [*dict.fromkeys(section.name for section in sections if section.kind == "device")]
    members = _list_members(sections, devices)

    selected = []
    named = []
    for name in names:
        if device := _find_device(name, devices, members):
            selected.append(device)
        elif members.get(name):
            named.append(name)
        elif name in members:
            raise NotFound(f"the group {name} has no device", hint="add one with `gitops-ctl device group`")
        else:
            close = difflib.get_close_matches(name.lower(), [*devices, *members], n=1)
            hint = f"did you mean {close[0]}?" if close else "name devices or groups of the data, with commas"
            raise NotFound(f"the data has no IOS XE device or group {name[:60]!r}", hint=hint)

    # A group within a named one serves no other device, so it may be edited too.
    covered = dict.fromkeys(device for name in named for device in members[name])
    groups = {name: own for name, own in members.items() if own and covered.keys() >= set(own)}
    if GLOBAL not in named:
        groups.pop(GLOBAL, None)
    return TicketTargets([*dict.fromkeys((*selected, *covered))], groups, named)


def _find_device(name: str, devices: Sequence[str], groups: Collection[str]) -> str | None:
    """Return the device of a name. Unless that is a group's, it may be in any letter case."""
    exact = next((device for device in devices if name in (device, build_object_name(device))), None)
    if exact or name in groups:
        return exact
    return next((device for device in devices if name.lower() == device.lower()), None)


def _list_members(sections: Sequence[DataSection], devices: Sequence[str]) -> dict[str, list[str]]:
    pairs = {(link, section.name) for section in sections if section.kind == "device" for link in section.links}
    pairs |= {(section.name, link) for section in sections if section.kind == "group" for link in section.links}
    groups = (section.name for section in sections if section.kind == "group")
    return {GLOBAL: list(devices)} | {
        group: [device for device in devices if (group, device) in pairs] for group in groups
    }
