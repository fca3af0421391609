"""The settings of a device that must agree with those of other devices. A dialect reads them from its data."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Interface, IPv6Interface
from typing import NamedTuple


class LinkSetting(NamedTuple):
    """A normalized setting that is compared between devices, and its JSON pointer in the device's configuration."""

    value: str
    pointer: str


class LinkAddress(NamedTuple):
    """An address of an interface. `is_anycast`: several devices are meant to have it."""

    value: IPv4Interface | IPv6Interface
    pointer: str
    is_anycast: bool = False


@dataclass(frozen=True, slots=True)
class LinkEnd:
    """An interface that is not shut down, with the settings to compare with the other end of its link.

    Attributes:
        channel: the port channel that has the settings of this port.
        settings: what the other end must have too, by its name in messages.
    """

    name: str
    vrf: str = ""
    channel: str = ""
    addresses: tuple[LinkAddress, ...] = ()
    settings: Mapping[str, LinkSetting] = field(default_factory=dict)


class BgpNeighbor(NamedTuple):
    """A configured BGP session. `local_as` is set if the device uses another AS number than its own in it."""

    address: str
    vrf: str
    remote_as: LinkSetting
    local_as: str = ""


@dataclass(frozen=True, slots=True)
class DeviceLinks:
    """The settings of one device that `check` compares with other devices.

    The keys of `router_ids` name the protocol and the VRF, as messages show them.
    """

    interfaces: tuple[LinkEnd, ...] = ()
    router_ids: Mapping[str, LinkSetting] = field(default_factory=dict)
    as_number: str = ""
    neighbors: tuple[BgpNeighbor, ...] = ()
