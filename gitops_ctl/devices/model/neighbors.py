"""Recognizes a managed device in what a CDP or LLDP neighbor announces. The waves and the network check share this.

The name alone is not enough. A device adds its domain or its serial number, some platforms cut a long name, and a
CiscoDevice need not be named after its host name.
"""

import re
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Set
from contextlib import suppress
from enum import StrEnum
from ipaddress import ip_address
from typing import Final, NamedTuple

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_list, get_object, get_str

DISCOVERY_SOURCES: Final = ("cdp", "lldp")
"""These protocols show a cable, and have no state."""
_MIN_CUT_LENGTH: Final = 15
"""A shorter name was not cut: `access-1` is not the start of `access-10`."""
_PARENTHESES: Final = re.compile(r"\(([^)]*)\)?")


class NeighborRole(StrEnum):
    """What a neighbor is. A host, such as a server or an access point, may have two uplinks. A phone has one."""

    NETWORK = "Network"
    HOST = "Host"
    PHONE = "Phone"


class Capability(StrEnum):
    """Whether a neighbor that is no host says that it routes. `SWITCH` announces Switch without Router."""

    UNKNOWN = ""
    ROUTER = "Router"
    SWITCH = "Switch"


class Announcement(NamedTuple):
    """What a neighbor says about itself by CDP or LLDP."""

    name: str
    role: NeighborRole = NeighborRole.NETWORK
    serial: str = ""
    addresses: tuple[str, ...] = ()

    @property
    def is_host(self) -> bool:
        return self.role is not NeighborRole.NETWORK

    @property
    def object_name(self) -> str:
        """The name without what is in parentheses, spelt as an object name."""
        return build_object_name(_PARENTHESES.sub("", self.name))


class DeviceAliases(NamedTuple):
    """What a managed device may announce, besides the name of its CiscoDevice. All is in lower case."""

    hostnames: tuple[str, ...] = ()
    serial: str = ""
    addresses: tuple[str, ...] = ()


def read_aliases(device: JsonObject) -> DeviceAliases:
    """Return the aliases of a live CiscoDevice: those of its spec, and those that the worker has read."""
    addressing = get_object(device, "status", "healthObservation", "network", "addressing")
    hostname = build_object_name(get_str(addressing, "hostname"))
    return DeviceAliases(
        hostnames=(hostname,) if hostname else (),
        serial=get_str(device, "spec", "physicalIdentity").lower(),
        addresses=(*select_addresses([get_str(device, "spec", "address")]), *get_strings(addressing, "addresses")),
    )


def is_empty_sample(sample: JsonObject) -> bool:
    """Return True for a sample of which nothing could be read. One that only has gaps still lists ports."""
    has_content = get_list(sample, "interfaces") or get_list(sample, "neighbors")
    return bool(sample) and not get_bool(sample, "complete") and not has_content


def select_addresses(texts: Iterable[str]) -> tuple[str, ...]:
    """Return the IP addresses that can identify a device, each once. An access point may announce 0.0.0.0."""
    found = []
    for text in filter(None, texts):
        with suppress(ValueError):  # a DNS name or a MAC address
            address = ip_address(text)
            if not (address.is_unspecified or address.is_link_local):
                found.append(str(address))
    return tuple(dict.fromkeys(found))


class DeviceDirectory:
    """Finds the managed devices of one namespace by what they announce."""

    def __init__(self, devices: Iterable[tuple[str, DeviceAliases]]) -> None:
        self._by_name: dict[str, set[str]] = defaultdict(set)
        self._by_serial: dict[str, set[str]] = defaultdict(set)
        self._by_address: dict[str, set[str]] = defaultdict(set)
        for device, aliases in devices:
            for name in (device, *aliases.hostnames):
                self._by_name[name].add(device)
            for address in aliases.addresses:
                self._by_address[address].add(device)
            if aliases.serial:
                self._by_serial[aliases.serial].add(device)
        self._sorted_names = sorted(self._by_name)

    def find(self, neighbor: Announcement) -> Set[str]:
        """Return the name of the neighbor's CiscoDevice: none if it is not managed, and several if that is in doubt."""
        # NX-OS announces `name(SERIAL)`, and some platforms only their serial number.
        for serial in (neighbor.serial, *_PARENTHESES.findall(neighbor.name), neighbor.name.partition("(")[0]):
            if found := self._by_serial.get(serial.strip().lower()):
                return found

        named = self._find_by_name(neighbor.object_name)
        if neighbor.is_host:  # a router that does not route announces itself as a host
            return named

        named = named or self._find_by_start(neighbor.object_name)
        owners = [self._by_address.get(address, set()) for address in (*neighbor.addresses, neighbor.name)]
        if confirmed := {device for devices in owners for device in devices & named}:
            return confirmed
        # An address that several devices have, as each branch may, identifies none of them.
        return named.union(*(devices for devices in owners if len(devices) == 1))

    def _find_by_name(self, name: str) -> set[str]:
        """Return the devices with this name, or else with this name without its domain."""
        while name and name not in self._by_name:
            name = name.rpartition(".")[0]
        return self._by_name.get(name, set())

    def _find_by_start(self, name: str) -> set[str]:
        """Return the devices whose name has a domain that `name` lacks, or may have been cut to `name`."""
        start = name if len(name) >= _MIN_CUT_LENGTH else f"{name}."
        first = bisect_left(self._sorted_names, start)
        end = bisect_left(self._sorted_names, f"{start}~")  # `~` sorts after all characters of an object name
        return {device for longer in self._sorted_names[first:end] for device in self._by_name[longer]}
