"""Cables between simulated switches and routers, with CDP, LLDP, pings and IPv4 BGP between the two ends.

A BGP session is established only while both configurations agree, and follows a change at once. Addresses in a VRF are
ignored. Between switches, `iosxe.peering` adds HSRP, VRRP and EIGRP.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from ipaddress import IPv4Interface
from typing import Any, Final, NamedTuple, TypeAlias

from lxml import etree

from gitops_ctl.devices.model.neighbors import Capability, NeighborRole
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.configuration import find_all, get_text, index_interfaces, list_inherited
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.netconf.tree import Tree, get_node
from gitops_ctl.workflows.twins.cabling.records import OutsideNeighbor

Device: TypeAlias = SimulatedSwitch | SimulatedRouter
_HOLD_S: Final = 180
_ANNOUNCED_ROLES: Final[dict[str, dict[str, Any]]] = {
    NeighborRole.HOST: {"capability": "Host", "roles": ("station",)},
    NeighborRole.PHONE: {"capability": "Host Phone", "roles": ("bridge", "telephone")},
}
"""The keys of a neighbor's record that tell its role, by CDP and by LLDP."""
_ANNOUNCED_CAPABILITIES: Final[dict[str, dict[str, Any]]] = {
    Capability.ROUTER: {"capability": "Router Switch IGMP", "roles": ("bridge", "router")},
    Capability.SWITCH: {"capability": "Switch IGMP", "roles": ("bridge",)},
    Capability.UNKNOWN: {"capability": "IGMP", "roles": ()},
}
"""The same for a neighbor that is no host."""


class _Neighbor(NamedTuple):
    remote_as: str
    is_enabled: bool
    hold_s: int
    sends: bool = True
    accepts: bool = True


@dataclass(slots=True)
class _Routing:
    """The part of a device's configuration that its neighbors notice: discovery, shut ports, addresses and BGP."""

    has_lldp: bool
    cdp_name: str = ""
    """Empty if the device sends no CDP."""
    shut: set[str] = field(default_factory=set)
    addresses: dict[str, IPv4Interface] = field(default_factory=dict)
    as_number: str = ""
    networks: int = 0
    neighbors: dict[str, _Neighbor] = field(default_factory=dict)

    def list_addresses(self, port: str) -> list[IPv4Interface]:
        """Return the addresses of a port and its subinterfaces or, if it has none, those of all VLAN interfaces.

        An address is left out if its interface or the port is shut down.
        """
        names = [name for name in self.addresses if name.partition(".")[0] == port]
        names = names or [name for name in self.addresses if name.startswith("Vlan")]
        return [self.addresses[name] for name in names if self.shut.isdisjoint((name, port))]


def connect_devices(device: Device, port: str, other: Device, other_port: str, *, has_cdp: bool = False) -> None:
    """Connect two simulated devices with a cable. The ports have full names, such as `GigabitEthernet1/0/1`.

    With `has_cdp`, a switch reports only its cabled ports and the CDP neighbors on them, instead of the simulator's
    defaults. A device's first cable decides that.
    """
    for near, cable in ((device, (port, other, other_port)), (other, (other_port, device, port))):
        _ensure_cables(near, has_cdp=has_cdp).cables.append(cable)
    if isinstance(device, SimulatedSwitch) and isinstance(other, SimulatedSwitch):
        device.far_ends[port] = (other, other_port)
        other.far_ends[other_port] = (device, port)


def connect_outside(switch: SimulatedSwitch, neighbor: OutsideNeighbor) -> None:
    """Have a switch report a neighbor that is not simulated, while its port is up."""
    _ensure_cables(switch, has_cdp=True).outside.append(neighbor)


def learn_hosts(switch: SimulatedSwitch, port: str, vlans: Iterable[int]) -> None:
    """Give a switch a host in each of these VLANs on a port or port channel. Its address never ages out."""
    table = switch.operational.setdefault("macTable", [])
    table += ({"vlan": vlan, "port": port, "type": "dynamic"} for vlan in vlans)


def _ensure_cables(device: Device, *, has_cdp: bool) -> _Cables:
    if not isinstance(device.network, _Cables):
        device.network = _Cables(device, has_cdp and isinstance(device, SimulatedSwitch))
    return device.network


@dataclass(slots=True)
class PrefixCounters:
    """Turns the number of prefixes that a neighbor is sent now into the counters of IOS XR, which only grow.

    They start anew with the session: https://github.com/librenms/librenms/pull/16260
    """

    _counts: dict[str, tuple[int, int]] = field(default_factory=dict)

    def count(self, session: dict[str, Any]) -> dict[str, Any]:
        """Return a BGP session with its current number of `sent` prefixes turned into two growing counters.

        The counters are `sent` and `withdrawn`.
        """
        sent, withdrawn = self._counts.get(session["id"], (0, 0)) if session["state"] == "established" else (0, 0)
        growth = session["sent"] - (sent - withdrawn)
        sent += max(growth, 0)
        withdrawn += max(-growth, 0)
        self._counts[session["id"]] = (sent, withdrawn)
        return session | {"sent": sent, "withdrawn": withdrawn}


@dataclass(slots=True)
class _Cables:
    """The cables of one device.

    It derives the device's neighbors and BGP sessions from the configurations at both ends.
    """

    device: Device
    has_cdp: bool
    cables: list[tuple[str, Device, str]] = field(default_factory=list)
    outside: list[OutsideNeighbor] = field(default_factory=list)
    _counters: PrefixCounters = field(default_factory=PrefixCounters)

    def configure(self, running: Tree, /) -> None:
        """Do nothing: `observe` reads the configurations of both ends each time."""

    def observe(self) -> dict[str, Any]:
        own = _read_routing(self.device)
        sessions = {ip: {"id": ip, "state": "idle", "holdS": 0, "sent": 0, "received": 0} for ip in own.neighbors}
        cdp = self._list_outside(own, "cdp")
        lldp = self._list_outside(own, "lldp")
        reachable = []
        dark = []
        for port, other, other_port in self.cables:
            far = _read_routing(other)
            if port in own.shut or other_port in far.shut or not other.is_up:
                dark.append(port)
                continue
            ends = {"interface": port, "port": other_port}
            if own.cdp_name and far.cdp_name:
                cdp.append({"id": far.cdp_name, **ends, **_announce_serial(other)})
            if own.has_lldp and far.has_lldp:
                lldp.append({"id": other.name, **ends})
            for local, remote in _pair_addresses(own.list_addresses(port), far.list_addresses(other_port)):
                reachable.append(remote)
                if session := _open_session(own, local, far, remote):
                    sessions[remote] = session
        bgp = list(sessions.values())
        if isinstance(self.device, SimulatedRouter):
            bgp = list(map(self._counters.count, bgp))
        state = {"bgp": bgp, "lldp": lldp, "reachable": {"default": reachable}, "darkPorts": dark}
        return state | {"cdp": cdp, "interfaces": self._list_ports()} if self.has_cdp else state

    def _list_ports(self) -> list[dict[str, Any]]:
        if isinstance(self.device, SimulatedSwitch) and self.device.has_fixed_ports:
            return list(self.device.operational["interfaces"])
        cabled = dict.fromkeys([*(port for port, _, _ in self.cables), *(item.port for item in self.outside)])
        return [{"name": port, "oper": "up", "speed": 10**10, "inKbps": 0, "outKbps": 0} for port in cabled]

    def _list_outside(self, own: _Routing, protocol: str) -> list[dict[str, Any]]:
        running = {name for name, is_on in (("cdp", own.cdp_name), ("lldp", own.has_lldp)) if is_on}
        return [
            {"id": item.name, "interface": item.port, "port": item.far_port, "addresses": item.addresses}
            | _ANNOUNCED_ROLES.get(item.role, _ANNOUNCED_CAPABILITIES[item.capability])
            for item in self.outside
            if protocol in running and (item.protocol == protocol or item.protocol not in running)
        ]


def _announce_serial(device: Device) -> dict[str, str]:
    """Return the serial number that the twin of a backup announces. Several twins may have one host name."""
    is_announced = isinstance(device, SimulatedSwitch) and device.has_fixed_ports
    return {"serial": device.operational["serial"]} if is_announced else {}


def _pair_addresses(own: list[IPv4Interface], far: list[IPv4Interface]) -> Iterator[tuple[str, str]]:
    return (
        (str(a.ip), str(b.ip)) for a in own for b in far if a.ip != b.ip and a.ip in b.network and b.ip in a.network
    )


def _open_session(own: _Routing, local: str, far: _Routing, remote: str) -> dict[str, Any] | None:
    ours = own.neighbors.get(remote)
    theirs = far.neighbors.get(local)
    if not (ours and theirs and ours.is_enabled and theirs.is_enabled):
        return None
    if (ours.remote_as, theirs.remote_as) != (far.as_number, own.as_number):
        return None
    counts = {"sent": own.networks * ours.sends, "received": far.networks * (theirs.sends and ours.accepts)}
    return {"id": remote, "state": "established", "holdS": min(ours.hold_s, theirs.hold_s), **counts}


def _read_routing(device: Device) -> _Routing:
    if isinstance(device, SimulatedRouter):
        return _read_router(device.peek_view())
    return _read_switch(device.peek_running().get("native", {}))


def _read_switch(native: Tree) -> _Routing:
    routing = _Routing(has_lldp=get_node(native, "lldp", "run") is not None)
    if get_node(native, "cdp", "run-enable") != "false":
        routing.cdp_name = ".".join(filter(None, (native.get("hostname"), get_node(native, "ip", "domain", "name"))))
    for kind, entries in native.get("interface", {}).items():
        if kind == "Port-channel-subinterface":
            continue
        for entry in entries.values():
            name = kind + entry["name"]
            primary = get_node(entry, "ip", "address", "primary") or {}
            routing.shut |= {name} if "shutdown" in entry else set()
            if primary.keys() >= {"address", "mask"} and "vrf" not in entry:
                routing.addresses[name] = IPv4Interface(f"{primary['address']}/{primary['mask']}")
    for process in (get_node(native, "router", "bgp") or {}).values():
        networks = get_node(process, "address-family", "no-vrf", "ipv4", ("unicast",), "ipv4-unicast", "network") or {}
        routing.as_number = process["id"]
        routing.networks = sum(map(len, networks.values()))
        for entry in process.get("neighbor", {}).values():
            hold_s = int(get_node(entry, "timers", "holdtime") or _HOLD_S)
            routing.neighbors[entry["id"]] = _Neighbor(entry.get("remote-as", ""), "shutdown" not in entry, hold_s)
    return routing


def _read_router(config: etree._Element) -> _Routing:
    routing = _Routing(has_lldp=bool(find_all(config, "lldp")))
    for name, entry in index_interfaces(config).items():
        routing.shut |= {name} if find_all(entry, "shutdown") else set()
        address, mask = (get_text(entry, f"ipv4/addresses/address/{leaf}") for leaf in ("address", "netmask"))
        if address and mask and not get_text(entry, "vrf"):
            routing.addresses[name] = IPv4Interface(f"{address}/{mask}")
    dropping = {
        get_text(policy, "route-policy-name")
        for policy in find_all(config, "routing-policy/route-policies/route-policy")
        if get_text(policy, "rpl-route-policy").split()[2:-1] == ["drop"]
    }
    for process in find_all(config, "router/bgp/as"):
        routing.as_number = get_text(process, "as-number")
        routing.networks = sum(len(find_all(family, "networks/network")) for family in _find_ipv4(process))
        for entry in find_all(process, "neighbors/neighbor"):
            chain = list(list_inherited(process, entry))
            routing.neighbors[get_text(entry, "address")] = _read_neighbor(chain, routing.as_number, dropping)
    return routing


def _read_neighbor(chain: list[etree._Element], as_number: str, dropping: set[str]) -> _Neighbor:
    """Return the effective settings of an IOS-XR BGP neighbor.

    `chain` is the neighbor and the groups that it inherits from, and `dropping` names the policies that pass nothing.
    IOS-XR opens no session without an address family, and passes no eBGP route without a policy (RFC 8212).
    """

    def inherit(entries: list[etree._Element], path: str) -> str:
        return next(filter(None, (get_text(entry, path) for entry in entries)), "")

    families = [family for entry in chain for family in _find_ipv4(entry)]
    remote_as = inherit(chain, "remote-as")
    is_enabled = bool(families) and not any(find_all(entry, "shutdown") for entry in chain)
    policies = (inherit(families, f"route-policy/{way}") for way in ("out", "in"))
    sends, accepts = (name not in dropping if name else remote_as == as_number for name in policies)
    hold_s = int(inherit(chain, "timers/holdtime/holdtime-number") or _HOLD_S)
    return _Neighbor(remote_as, is_enabled, hold_s, sends, accepts)


def _find_ipv4(parent: etree._Element) -> list[etree._Element]:
    families = find_all(parent, "address-families/address-family")
    return [family for family in families if get_text(family, "af-name") == "ipv4-unicast"]
