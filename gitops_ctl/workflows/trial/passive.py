"""Tells the model which interfaces a backup makes passive by `passive-interface default`.

Cisco's model has no `no passive-interface` for classic EIGRP, nor for OSPF before 17.16. So the import leaves out the
default too, and by the data alone each interface would have neighbors.
"""

import copy
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, TypeAlias

from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE
from gitops_ctl.devices.model.interfaces import is_same_interface, split_interface
from gitops_ctl.workflows.twins.reading import SwitchTwin

PassiveDefaults: TypeAlias = Mapping[str, tuple[str, ...]]
"""The exceptions of each process whose default is not in the data, by its line, such as `router ospf 1`."""

_PROCESS_LISTS: Final = (("ospf", "ospf_processes", "id"), ("eigrp", "eigrp_processes", "autonomous_system"))
"""The word of IOS, the list in the data, and the key with the number of a process."""
_EXCEPTION: Final = re.compile(r"no +pas[a-z-]* +(.+)", re.IGNORECASE)


def find_passive_defaults(twin: SwitchTwin, imported: JsonObject) -> PassiveDefaults:
    """Return the defaults that the text of a twin has, and its imported data lacks."""
    shown = {name for name, process in _list_processes(imported) if _has_default(process)}
    defaults = {}
    for name, process in _list_processes({"routing": twin.routing}):
        if _has_default(process) and name not in shown:
            lines = (line.path for line in twin.left_out if len(line.path) == 2)
            own = (text for parent, text in lines if parent.partition(" vrf ")[0] == name)
            defaults[name] = tuple(_list_exceptions(own))
    return defaults


def add_typed_exceptions(defaults: PassiveDefaults, lines: Sequence[TypedLine]) -> PassiveDefaults:
    """Return the defaults after a ticket. Its `no passive-interface` changes no data, and counts for each process."""
    typed = tuple(_list_exceptions(line.text for line in lines))
    if any("default".startswith(word.lower()) for word in typed):
        return {}
    return {name: (*exceptions, *typed) for name, exceptions in defaults.items()}


def read_with_defaults(configuration: JsonObject, defaults: PassiveDefaults) -> Switch:
    """Return the summary of a switch in which each process lists the interfaces that its default makes passive."""
    switch = IOS_XE.read_switch(configuration)
    if not defaults:
        return switch

    completed = {**configuration, "routing": copy.deepcopy(configuration.get("routing"))}
    for name, process in _list_processes(completed):
        if name not in defaults:
            continue
        for interface in switch.interfaces:
            if not any(is_same_interface(interface.name, exception) for exception in defaults[name]):
                kind, number = split_interface(interface.name)
                process.setdefault("passive_interfaces", []).append({"interface_type": kind, "interface_id": number})
    return IOS_XE.read_switch(completed)


def _list_processes(configuration: JsonObject) -> Iterator[tuple[str, Any]]:
    for word, key, number in _PROCESS_LISTS:
        for process in get_objects(configuration, "routing", key):
            yield f"router {word} {process.get(number)}", process


def _has_default(process: JsonObject) -> bool:
    return process.get("passive_interface_default") is True


def _list_exceptions(lines: Iterable[str]) -> Iterator[str]:
    for line in lines:
        if match := _EXCEPTION.fullmatch(line.strip()):
            yield match[1].replace(" ", "")
