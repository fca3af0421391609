"""The results of the analysis: what a change makes worse on which switch, and why."""

from collections.abc import Iterable
from enum import StrEnum
from typing import Final, NamedTuple

from gitops_ctl.core.ids import split_numbers
from gitops_ctl.devices.consequences.vlans import VlanSet
from gitops_ctl.devices.model.interfaces import shorten_interface


class Level(StrEnum):
    """How bad and how certain a consequence is, the worst first."""

    OUTAGE = "outage"
    RISK = "risk"
    UNKNOWN = "unknown"


class Effect(StrEnum):
    """What gets worse. `text.py` has the words for each."""

    FORWARDING_STOPS = "ForwardingStops"
    GATEWAY_LOST = "GatewayLost"
    WAY_OUT_LOST = "WayOutLost"
    CONNECTION_LOST = "ConnectionLost"
    VLAN_LEADS_NOWHERE = "VlanLeadsNowhere"
    DHCP_LOST = "DhcpLost"
    DNS_LOST = "DnsLost"
    TRAFFIC_LOST = "TrafficLost"
    ROUTE_OUT_LOST = "RouteOutLost"
    SUBNETS_LOST = "SubnetsLost"
    AAA_LOST = "AaaLost"
    BGP_LOST = "BgpLost"
    MANAGEMENT_LOST = "ManagementLost"
    LOGIN_LOST = "LoginLost"
    SSH_LOST = "SshLost"
    LOGINS_NARROWED = "LoginsNarrowed"
    POSSIBLE_USERS_CUT = "PossibleUsersCut"
    REDUNDANT_PATH_LOST = "RedundantPathLost"
    MST_PATH_LOST = "MstPathLost"
    REDUNDANT_GATEWAY_LOST = "RedundantGatewayLost"
    ROUTED_LINK_LOST = "RoutedLinkLost"
    SUBNET_CUT = "SubnetCut"
    NEIGHBOR_LOST = "NeighborLost"
    ROUTE_LOST = "RouteLost"
    HELLOS_LOST = "HellosLost"
    ROOT_GAINED = "RootGained"
    ROOT_LOST = "RootLost"
    LINK_MAY_BLOCK = "LinkMayBlock"
    LOOP_POSSIBLE = "LoopPossible"
    TREE_REBUILT = "TreeRebuilt"
    VLANS_REPLACED = "VlansReplaced"
    DEVICES_DISAGREE = "DevicesDisagree"
    FAR_END_UNKNOWN = "FarEndUnknown"
    REMOVAL_UNPROVEN = "RemovalUnproven"
    NOT_MODELLED = "NotModelled"


_NEED_NAMES: Final = {
    Effect.DHCP_LOST: "dhcp",
    Effect.DNS_LOST: "dns",
    Effect.ROUTE_OUT_LOST: "way-out",
    Effect.SUBNETS_LOST: "subnets",
}
"""The needs of a VLAN that have a consent of their own."""
_SWITCH_NAMES: Final = {
    Effect.MANAGEMENT_LOST: "management",
    Effect.LOGIN_LOST: "login",
    Effect.SSH_LOST: "login",
    Effect.BGP_LOST: "bgp",
}
"""Those of a switch itself."""
_AAA_NAMES: Final = {"RADIUS": "radius", "TACACS+": "tacacs"}
"""What a consent calls the servers of each protocol."""


SETTLE_PATH: Final = "keep a path over known cables between managed switches, or declare the cable that is missing"
SETTLE_ADDRESS: Final = "onboard the device that has this address"
"""The remedies that several rules share."""


class Fault(StrEnum):
    """A setting that causes a consequence. `text.py` or `link_rules.py` has its words, and the key of the data."""

    SHUT_DOWN = "ShutDown"
    VLAN_NOT_ALLOWED = "VlanNotAllowed"
    VLAN_NOT_ON_PORT = "VlanNotOnPort"
    BPDU_FILTER = "BpduFilter"
    ROOT_GUARD = "RootGuard"
    CLOSED_LIST = "ClosedList"
    VLAN_DELETED = "VlanDeleted"
    VLAN_DELETED_BY_VTP = "VlanDeletedByVtp"
    NO_BINDINGS = "NoBindings"
    FIXED_ADDRESSES = "FixedAddresses"
    NO_PORT_SERVER = "NoPortServer"
    ONE_ADDRESS = "OneAddress"
    OPTION_82 = "Option82"
    DHCP_NOT_SERVED = "DhcpNotServed"
    DHCP_POOL_GONE = "DhcpPoolGone"
    DHCP_OFF = "DhcpOff"
    INTERFACE_DELETED = "InterfaceDeleted"
    ADDRESS_REMOVED = "AddressRemoved"
    ADDRESS_TAKEN = "AddressTaken"
    ROUTING_OFF = "RoutingOff"
    DEFAULT_GATEWAY_IGNORED = "DefaultGatewayIgnored"
    NO_DEFAULT_GATEWAY = "NoDefaultGateway"
    LIST_DENIES = "ListDenies"
    NO_ROUTE = "NoRoute"
    ROUTE_CHANGED = "RouteChanged"
    ROUTE_DISCARDS = "RouteDiscards"
    NEXT_HOP_LOST = "NextHopLost"
    ROUTING_LOOP = "RoutingLoop"
    NEIGHBOR_REFUSED = "NeighborRefused"
    PORT_MOVED = "PortMoved"
    PRIORITY = "Priority"
    OTHER = "Other"


class Cause(NamedTuple):
    """One setting of one switch that leads to a consequence.

    Attributes:
        fault: a `Fault`, or the reason of a row of `link_rules.py`.
        interface: empty for a global setting. For a member of a port channel, it is usually the channel.
        pointer: of the interface or the global setting, in the switch's configuration.
        detail: a value that the words of `fault` name, such as an access list.
        peer, peer_interface: the far end, if the interface is cabled.
    """

    fault: str
    device: str
    interface: str = ""
    pointer: str = ""
    detail: str = ""
    peer: str = ""
    peer_interface: str = ""


class Consequence(NamedTuple):
    """One thing that a change makes worse on one switch.

    Attributes:
        device: the switch that suffers.
        vlans: exactly one, if hosts lose something.
        ports: of those hosts.
        detail: what the words of `effect` name, such as the gateway.
        doubt: why this is no outage for certain.
        remedy: what would settle the doubt. Only an unknown that holds a write has one.
        aaa_protocol: that of the `ServerGroup` which the switch loses.
        subnet: that of hosts whose ports are not known. `device` then has their gateway.
        setting: what a consent calls the subject of an unproven removal.
    """

    level: Level
    effect: Effect
    device: str
    vlans: VlanSet = 0
    ports: tuple[str, ...] = ()
    causes: tuple[Cause, ...] = ()
    detail: str = ""
    doubt: str = ""
    vlan_name: str = ""
    aaa_protocol: str = ""
    remedy: str = ""
    subnet: str = ""
    setting: str = ""

    @property
    def needs_consent(self) -> bool:
        """True for an outage, and for a doubt about a need that was met for certain."""
        return self.level is Level.OUTAGE or (self.level is Level.UNKNOWN and bool(self.remedy))

    @property
    def vlan(self) -> int | None:
        """Its VLAN, or None if it concerns several or none."""
        return self.vlans.bit_length() - 1 if self.vlans.bit_count() == 1 else None

    @property
    def name(self) -> str:
        """What a consent calls this outage, such as `access-2:vlan-10`. It stays the same during a rollout."""
        return f"{self.device}:{self._name_loss()}"

    def _name_loss(self) -> str:
        if self.subnet and not self.vlans:
            return f"{_NEED_NAMES.get(self.effect, 'subnet')}-{self.subnet}"
        match self.effect:
            case Effect.AAA_LOST:
                return _AAA_NAMES[self.aaa_protocol]
            case Effect.REMOVAL_UNPROVEN:
                return f"setting-{self.setting}"
            case Effect.FAR_END_UNKNOWN:
                return f"port-{shorten_interface(self.ports[0])}"
            case _ if self.effect in _SWITCH_NAMES or self.vlan is None:
                return _SWITCH_NAMES.get(self.effect, str(self.effect))
            case _:
                return f"{_NEED_NAMES.get(self.effect, 'vlan')}-{self.vlan}"


def sort_consequences(found: Iterable[Consequence]) -> list[Consequence]:
    """Return consequences by level, switch and VLAN, those that hold a write first. `sw2` comes before `sw10`."""
    levels = list(Level)

    def rank(item: Consequence) -> tuple[bool, int, tuple[str | int, ...], VlanSet]:
        return not item.needs_consent, levels.index(item.level), split_numbers(item.device), item.vlans

    return sorted(found, key=rank)
