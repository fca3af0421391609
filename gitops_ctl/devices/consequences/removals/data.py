"""The data of a switch as its summary keeps it, and its interfaces and named objects."""

import re
import zlib
from collections import defaultdict
from collections.abc import Iterator, Mapping, Set
from functools import cached_property, lru_cache
from typing import Final, NamedTuple

import msgspec

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.removals.keys import ALL_HARMLESS, ALL_MODELLED, DEFINITIONS, has_key

_TYPES: Final = {
    "ethernets": "",
    "port_channels": "Port-channel",
    "vlans": "Vlan",
    "loopbacks": "Loopback",
    "tunnels": "Tunnel",
    "bdis": "BDI",
    "nves": "nve",
    "virtual_port_groups": "VirtualPortGroup",
}
_SPELLINGS: Final = {"TwentyFiveGigabitEthernet": "TwentyFiveGigE", "HundredGigabitEthernet": "HundredGigE"}
_MODELLED_TYPES: Final = ("ethernets", "port_channels", "vlans", "loopbacks")
_NAME_KEYS: Final = ("name", "number", "entry_number", "template_name")
_ACCESS_LISTS: Final = ("access_lists.standard", "access_lists.extended", "access_lists.ipv6")
_NAMES_ACCESS_LIST: Final = re.compile(
    r"access_(?:list|group|class)|acl|distribute_list_|group_list|traffic_filter|match_\w*address|_range$|inside_source\w+\.id$"
)
"""Access lists have names of their own, since one often shares its name with a pool or a VRF."""
_NAMES_BY_NUMBER: Final = re.compile(r"list|map|chain|track|object|sla|as_path|vrf")
"""Under other keys, a number is not the name of an object."""


def pack_data(configuration: JsonObject) -> bytes:
    """Return the data without its harmless sections, compressed. It is opened only for a switch that changes."""
    kept = {key: value for key, value in configuration.items() if not has_key(ALL_HARMLESS, key)}
    return zlib.compress(msgspec.json.encode(kept), level=1)


class InterfaceData(NamedTuple):
    """An interface or subinterface, with the settings of its templates. `is_modelled` is False for a tunnel."""

    name: str
    pointer: str
    settings: JsonObject
    is_modelled: bool

    @property
    def is_shut(self) -> bool:
        return self.settings.get("shutdown") is True


class SwitchData:
    """The opened data of one switch. `sections` has all but the interfaces and their templates."""

    def __init__(self, configuration: JsonObject) -> None:
        self._configuration = configuration
        self.sections: JsonObject = {
            key: value for key, value in configuration.items() if key not in ("interfaces", "templates")
        }

    @cached_property
    def interfaces(self) -> Mapping[str, InterfaceData]:
        return {item.name: item for item in self._list_interfaces() if item.settings.get("managed") is not False}

    def _list_interfaces(self) -> Iterator[InterfaceData]:
        for kind, start in _TYPES.items():
            for position, item in enumerate(get_objects(self._configuration, "interfaces", kind)):
                name = f"{start or _SPELLINGS.get(get_str(item, 'type'), item.get('type'))}{item.get('id', item.get('name'))}"
                pointer = f"/interfaces/{kind}/{position}"
                own = {key: value for key, value in item.items() if key not in ("subinterfaces", "source_templates")}
                parent = InterfaceData(name, pointer, _merge(self._read_templates(item), own), kind in _MODELLED_TYPES)
                yield parent

                for index, child in enumerate(get_objects(item, "subinterfaces")):
                    number = str(child.get("id")).rpartition(".")[2]
                    settings = {**child, "shutdown": True} if parent.is_shut else child
                    yield InterfaceData(f"{name}.{number}", f"{pointer}/subinterfaces/{index}", settings, True)

    def _read_templates(self, interface: JsonObject) -> JsonObject:
        merged = EMPTY
        for source in get_objects(interface, "source_templates"):
            template = self._templates.get(get_str(source, "name"), EMPTY)
            nested = self._templates.get(get_str(template, "source_template"), EMPTY)
            merged = _merge(merged, _merge(nested, template))
        return {key: value for key, value in merged.items() if key not in ("name", "source_template")}

    @cached_property
    def _templates(self) -> Mapping[str, JsonObject]:
        return {get_str(item, "name"): item for item in get_objects(self._configuration, "templates")}

    def is_used(self, key: str, definition: JsonObject) -> bool:
        """Return True if a setting that the model does not follow names an object, directly or through others."""
        return not self.used_names.isdisjoint(_list_own_names(key, definition))

    @cached_property
    def without_bgp(self) -> SwitchData:
        routing = {key: value for key, value in get_object(self._configuration, "routing").items() if key != "bgp"}
        return SwitchData({**self._configuration, "routing": routing})

    @cached_property
    def used_names(self) -> Set[str]:
        """The values of those settings. An interface that one names is among them."""
        definitions: dict[str, list[tuple[str, JsonValue]]] = defaultdict(list)
        pending = list(_list_names("", self.sections, definitions))
        for item in self.interfaces.values():
            ipv4 = get_object(item.settings, "ipv4")
            if item.is_modelled:  # the model judges the edits of its access lists
                ipv4 = {key: value for key, value in ipv4.items() if not key.startswith("access_group_")}
            if not item.is_shut:
                pending += _list_names("interface", {**item.settings, "ipv4": ipv4}, definitions)

        used = set()
        while pending:
            name = pending.pop()
            used.add(name)
            for key, definition in definitions.pop(name, ()):
                pending += _list_names(key, definition, None)
        return used


@lru_cache(maxsize=64)
def open_data(packed: bytes) -> SwitchData:
    """Return the data that `pack_data` has packed."""
    return SwitchData(msgspec.json.decode(zlib.decompress(packed)) if packed else EMPTY)


def is_definition(key: str, item: JsonObject) -> bool:
    """Return True for an item of a list at `key` that is a named object."""
    return has_key(DEFINITIONS, key) and not item.keys().isdisjoint(_NAME_KEYS)


def _list_own_names(key: str, definition: JsonObject) -> list[str]:
    names = [str(definition[name]) for name in _NAME_KEYS if name in definition]
    if key in _ACCESS_LISTS:
        return [f"access list {name}" for name in names]
    # The method `group radius` asks all servers.
    return [*names, "radius"] if key == "aaa.radius.servers" else names


def _list_names(
    key: str, value: JsonValue, definitions: dict[str, list[tuple[str, JsonValue]]] | None
) -> Iterator[str]:
    """Yield the values that can be the name of an object. With `definitions`, the objects go there instead."""
    if has_key(ALL_HARMLESS, key) or has_key(ALL_MODELLED, key):
        return
    if isinstance(value, Mapping):
        if definitions is not None and is_definition(key, value):
            for name in _list_own_names(key, value):
                definitions[name].append((key, value))
            return
        for name, child in value.items():
            if name.endswith("interface_type"):
                yield f"{child}{value.get(f'{name.removesuffix("type")}id')}"
            yield from _list_names(f"{key}.{name}".lstrip("."), child, definitions)
    elif isinstance(value, list):
        for item in value:
            yield from _list_names(key, item, definitions)
    elif _NAMES_ACCESS_LIST.search(last_steps := ".".join(key.split(".")[-2:])):
        yield f"access list {value}"
    elif not str(value).isdecimal() or _NAMES_BY_NUMBER.search(last_steps):
        yield str(value)


def _merge(lower: JsonObject, upper: JsonObject) -> JsonObject:
    merged = dict(lower)
    for key, value in upper.items():
        below = merged.get(key)
        merged[key] = _merge(below, value) if isinstance(below, Mapping) and isinstance(value, Mapping) else value
    return merged
