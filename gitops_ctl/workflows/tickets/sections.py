"""Finds the places in the data files that hold the configuration of a device, of a group, or of all devices."""

import difflib
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_value import JsonObject, get_list, get_object
from gitops_ctl.devices.config.history.data_edit import Files
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlReader

GLOBAL: Final = "global"
_ROOT: Final = "iosxe"


@dataclass(frozen=True, slots=True)
class DataSection:
    """An item of `devices` or `device_groups`, or `global`. Several files can each have one with the same name.

    Attributes:
        links: the groups that a device names, or the devices that a group names.
    """

    kind: Literal["device", "group", "global"]
    name: str
    file: str
    document: int
    pointer: str
    links: Sequence[str]
    has_configuration: bool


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


def list_sections(files: Files) -> list[DataSection]:
    """Return the sections of IOS XE in all data files that can be edited."""
    sections: list[DataSection] = []
    for file, text in files.items():
        if file.endswith((".yaml", ".yml")):
            # The resolver has reported a file that is not valid.
            with suppress(SpliceRefused):
                for number, document in enumerate(YamlReader(text).read_documents(keeps_spelling=True)):
                    sections += _list_in_document(file, number, document if isinstance(document, dict) else {})
    return sections


def _list_in_document(file: str, number: int, document: JsonObject) -> Iterator[DataSection]:
    if shared := get_object(document, _ROOT, GLOBAL):
        yield DataSection("global", GLOBAL, file, number, f"/{_ROOT}/{GLOBAL}", (), bool(shared.get("configuration")))

    kinds: dict[Literal["device", "group"], tuple[str, str]] = {
        "device": ("devices", "device_groups"),
        "group": ("device_groups", "devices"),
    }
    for kind, (key, other_key) in kinds.items():
        for index, item in enumerate(get_list(document, _ROOT, key)):
            if isinstance(item, dict):
                links = [str(name) for name in get_list(item, other_key)]
                pointer = f"/{_ROOT}/{key}/{index}"
                yield DataSection(kind, str(item.get("name")), file, number, pointer, links, "configuration" in item)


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
