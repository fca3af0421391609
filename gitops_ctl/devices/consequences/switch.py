"""The summary of one switch's data: only what decides where its traffic goes, and what must agree with other devices.

It is small, so that a whole fleet can be kept in memory or in a cache. A `pointer` is the JSON pointer of a value in
the switch's configuration, from which a preview finds its file and line.
"""

from collections.abc import Iterator
from functools import lru_cache
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from typing import Final, Literal, TypeAlias

from msgspec import field, structs

from gitops_ctl.devices.consequences.filters.model import AccessList, ListUse
from gitops_ctl.devices.consequences.removals.edits import list_edits
from gitops_ctl.devices.consequences.routing.summary import Forwarding
from gitops_ctl.devices.consequences.summary_part import SummaryPart
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, DEFAULT_VLAN, VlanSet, unite
from gitops_ctl.devices.model.interfaces import is_management_port, is_same_interface

PortMode: TypeAlias = Literal["access", "trunk", "dynamic-auto", "dynamic-desirable", "routed"]

DEFAULT_MTU: Final = 1500


class Port(SummaryPart, frozen=True):
    """The settings of an Ethernet port. A member of a port channel has those of its channel.

    Attributes:
        is_configured: it has a `switchport` setting. A port without one is probably not in use.
        is_list_known: the data has the whole list of allowed VLANs. Otherwise `allowed` has all that it may allow.
        negotiates: it sends DTP.
        differs_from_channel: it has a mode or VLANs of its own, and they are not those of its port channel.
        guards_access, guards_trunk: BPDU guard is on while it is an access port, or a trunk.
        is_edge: it has PortFast while it is an access port.
        is_edge_trunk: `portfast trunk` says that a host is on it.
        authenticates: it has 802.1X or MAB, so RADIUS can give it a VLAN and an access list.
        is_closed: it forwards nothing until that login, unlike a port in monitor mode.
        limits_addresses: port security admits fewer addresses than a switch brings.
        admits_one_address: port security admits only one, as it does by default.
        needs_server: it is closed, and has no VLAN or policy for a login that fails.
        closed_list: the name of an access list on it that admits nothing.
    """

    mode: PortMode = "dynamic-auto"
    is_configured: bool = False
    is_shut: bool = False
    access_vlan: int = DEFAULT_VLAN
    voice_vlan: int = 0
    native_vlan: int = DEFAULT_VLAN
    allowed: VlanSet = ALL_VLANS
    is_list_known: bool = True
    negotiates: bool = True
    channel: str = ""
    channel_mode: str = ""
    differs_from_channel: bool = False
    min_links: int = 0
    speed: str = ""
    mtu: int = DEFAULT_MTU
    guards_access: bool = False
    guards_trunk: bool = False
    guards_root: bool = False
    filters_bpdus: bool = False
    is_edge: bool = False
    is_edge_trunk: bool = False
    authenticates: bool = False
    is_closed: bool = False
    limits_addresses: bool = False
    admits_one_address: bool = False
    needs_server: bool = False
    is_span_destination: bool = False
    trusts_dhcp: bool = False
    trusts_arp: bool = False
    closed_list: str = ""

    @property
    def host_vlans(self) -> VlanSet:
        """The VLANs of the computer and the phone, if this is a desk's port."""
        if self.mode in ("trunk", "routed") or self.is_shut or self.is_span_destination:
            return 0
        return (1 << self.access_vlan | 1 << self.voice_vlan) & ALL_VLANS


class PortGroup(SummaryPart, frozen=True):
    """The ports that have the same settings, each with its pointer."""

    settings: Port
    pointers: dict[str, str]


class Setting(SummaryPart, frozen=True):
    """A value as text, the same for each of its spellings."""

    value: str
    pointer: str


class Address(SummaryPart, frozen=True):
    """An address with its prefix length. `is_anycast`: several devices are meant to have it."""

    text: str
    pointer: str
    is_anycast: bool = False

    @property
    def ip(self) -> str:
        return self.text.partition("/")[0]

    @property
    def value(self) -> IPv4Interface | IPv6Interface:
        return _parse_address(self.text)


class Interface(SummaryPart, frozen=True):
    """An SVI, a loopback, or a routed port or subinterface.

    Attributes:
        vlan: that of an SVI, or the tag of a subinterface; otherwise 0.
        port: the port or port channel that it is on; empty for an SVI or a loopback.
        addresses: the primary IPv4 address, and those of IPv6.
        secondary: the other IPv4 addresses.
        virtual: its HSRP and VRRP addresses.
        is_leased: it gets its IPv4 address by DHCP, so `addresses` lacks that.
        helpers: the DHCP servers to which it relays.
        settings: what the other end of a routed link must have too, by its name in messages.
    """

    name: str
    pointer: str
    vlan: int = 0
    port: str = ""
    vrf: str = ""
    is_shut: bool = False
    addresses: tuple[Address, ...] = ()
    secondary: tuple[Address, ...] = ()
    virtual: tuple[str, ...] = ()
    is_leased: bool = False
    helpers: tuple[str, ...] = ()
    closed_list: str = ""
    settings: dict[str, Setting] = field(default_factory=dict)

    @property
    def is_svi(self) -> bool:
        return bool(self.vlan) and not self.port

    @property
    def is_management_port(self) -> bool:
        """True if it has the name of one. A port 0/0 with subinterfaces is an ordinary port of a router."""
        return is_management_port(self.name)

    @property
    def ipv4(self) -> tuple[Address, ...]:
        """Its IPv4 addresses, the primary one first."""
        return (*(address for address in self.addresses if ":" not in address.text), *self.secondary)

    def has_subnet_of(self, ip: str) -> bool:
        """Return True if an IPv4 address is in one of its subnets."""
        return any(_is_in_subnet(ip, address.text) for address in self.ipv4)


class BgpNeighbor(SummaryPart, frozen=True):
    """A configured BGP session. `local_as` is set if the device uses another AS number than its own in it."""

    address: str
    vrf: str
    remote_as: Setting
    local_as: str = ""


class Routing(SummaryPart, frozen=True):
    """How a device leaves its own subnets, and the settings of its protocols that concern other devices.

    Attributes:
        is_enabled: `ip routing`; None if the data does not say.
        next_hops: of its static routes in the global table.
        routed_vrfs: the VRFs that have a static route.
        has_other_routes: it has a routing protocol, or a static route without the address of a next hop.
        router_ids: by the protocol and the VRF, as messages name them.
    """

    is_enabled: bool | None = None
    default_gateway: str = ""
    next_hops: tuple[str, ...] = ()
    routed_vrfs: tuple[str, ...] = ()
    has_other_routes: bool = False
    router_ids: dict[str, Setting] = field(default_factory=dict)
    as_number: str = ""
    neighbors: tuple[BgpNeighbor, ...] = ()


class VlanDatabase(SummaryPart, frozen=True):
    """The VLANs of a switch.

    Attributes:
        listed: those in its data.
        stopped: those that it does not forward: shut down, or deleted by the change.
        filtered: those with a VLAN filter that forwards nothing.
        may_have_others: it may have VLANs that are not listed, as a VTP server or client does.
        tags_native: its trunks send the native VLAN with a tag too.
        vtp_mode: `server` unless the data says otherwise, as in IOS.
    """

    listed: VlanSet = 0
    stopped: VlanSet = 0
    filtered: VlanSet = 0
    may_have_others: bool = True
    tags_native: bool = False
    vtp_mode: str = "server"
    vtp_domain: str = ""
    names: dict[int, str] = field(default_factory=dict)


class Dhcp(SummaryPart, frozen=True):
    """DHCP pools, and the guards of DHCP and ARP.

    Attributes:
        is_enabled: False after `no service dhcp`, which stops both its relay and its server.
        pools: the network address of each pool that has an address to hand out.
        excluded_pools: that of each other pool.
        routers: the gateways that the pools hand out.
        inspected: the VLANs with dynamic ARP inspection, and without an ARP access list.
        adds_option_82: snooping inserts the relay information, as it does by default.
        accepts_option_82: its relay and its server take such a request from a switch.
        snoops_option_82: its snooping takes such a request on a port that it does not trust.
    """

    is_enabled: bool = True
    pools: tuple[str, ...] = ()
    excluded_pools: tuple[str, ...] = ()
    routers: tuple[str, ...] = ()
    snooped: VlanSet = 0
    inspected: VlanSet = 0
    adds_option_82: bool = True
    accepts_option_82: bool = False
    snoops_option_82: bool = False

    @property
    def marked(self) -> VlanSet:
        """The VLANs in which it adds option 82 to requests."""
        return self.snooped if self.adds_option_82 else 0


class LoginFault(SummaryPart, frozen=True):
    """A setting that lets nobody log in on some vty lines. `text` goes after the name of the switch."""

    text: str
    pointer: str
    is_on_all_lines: bool


class Switch(SummaryPart, frozen=True):
    """A managed switch or router.

    Attributes:
        channels: the pointer of each port channel.
        priorities: for each spanning-tree priority that is better than the default, its VLANs.
        access_lists: each list that `list_uses` names.
        lacks_port_servers: it enforces 802.1X, and has no server to ask.
        unread_ports: those whose mode no key stands for.
        lacks_facts: it was imported, and Git does not say what the import has left out.
        data: from `pack_data`, for the settings that the model does not follow.
    """

    groups: tuple[PortGroup, ...] = ()
    channels: dict[str, str] = field(default_factory=dict)
    interfaces: tuple[Interface, ...] = ()
    vlans: VlanDatabase = VlanDatabase()
    runs_mst: bool = False
    priorities: dict[int, VlanSet] = field(default_factory=dict)
    routing: Routing = Routing()
    forwarding: Forwarding = Forwarding()
    dhcp: Dhcp = Dhcp()
    login_faults: tuple[LoginFault, ...] = ()
    access_lists: dict[str, AccessList] = field(default_factory=dict)
    list_uses: tuple[ListUse, ...] = ()
    lacks_port_servers: bool = False
    unread_ports: tuple[str, ...] = ()
    lacks_facts: bool = False
    data: bytes = b""

    @property
    def host_vlans(self) -> VlanSet:
        """The access and voice VLANs of its configured ports."""
        return unite(group.settings.host_vlans for group in self.groups if group.settings.is_configured)

    @property
    def forwarded_vlans(self) -> VlanSet:
        """The VLANs that it has, or may have, and forwards. IOS creates the VLAN that an access port is given."""
        database = self.vlans
        existing = ALL_VLANS if database.may_have_others else database.listed | self.host_vlans | 1 << DEFAULT_VLAN
        return existing & ~database.stopped & ~database.filtered

    @property
    def routes(self) -> bool:
        """True if it forwards between its interfaces. A router has no `ip routing` line, so its other settings tell."""
        if self.routing.is_enabled is not None:
            return self.routing.is_enabled
        if self.routing.next_hops or self.routing.has_other_routes:
            return True
        return any(
            item.virtual or item.helpers or (item.port and not item.is_management_port) for item in self.interfaces
        )

    def list_ports(self) -> Iterator[tuple[str, Port]]:
        return ((name, group.settings) for group in self.groups for name in group.pointers)

    def find_port(self, name: str) -> tuple[str, PortGroup] | None:
        """Return the full name and the group of a port whose name may be abbreviated; None if the data lacks it."""
        for group in self.groups:
            if name in group.pointers:
                return name, group
        matches = ((full, group) for group in self.groups for full in group.pointers if is_same_interface(full, name))
        return next(matches, None)

    def is_out_of_band(self, port: str) -> bool:
        """Return True for a port that only manages the device. On IOSv and older routers, port 0/0 is an ordinary one."""
        if not is_management_port(port):
            return False
        found = self.find_port(port)
        if found is None:
            return True
        name, group = found
        # The management port of IOS XE is always in a VRF, and never a switch port.
        is_routed = any(item.port == name and not item.vrf for item in self.interfaces)
        return not (group.settings.is_configured or group.settings.channel or is_routed)

    def find_interface(self, name: str) -> Interface | None:
        return next((item for item in self.interfaces if item.name == name), None)


def has_edits(before: Switch, after: Switch) -> bool:
    """Return False if two versions of a switch differ only in harmless settings, and in objects that nothing uses."""
    if structs.replace(after, data=before.data) != before:
        return True
    return any(not edit.is_modelled for edit in list_edits(before.data, after.data))


def may_worsen(before: Switch, after: Switch) -> bool:
    """Return False if a change cannot make anything worse, whatever the cabling: it only adds or renames VLANs."""
    if before.vlans.listed & ~after.vlans.listed:
        return True
    old = before.vlans
    vlans = structs.replace(after.vlans, listed=old.listed, names=old.names, may_have_others=old.may_have_others)
    return has_edits(before, structs.replace(after, vlans=vlans))


@lru_cache(maxsize=16_384)
def _parse_address(text: str) -> IPv4Interface | IPv6Interface:
    return ip_interface(text)


def _is_in_subnet(ip: str, address: str) -> bool:
    other = _parse_address(ip)
    own = _parse_address(address)
    return other.version == own.version and other.ip in own.network
