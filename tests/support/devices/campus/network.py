"""The switches and cables of a campus, and which switches the management station reaches.

Reachability follows from power, cables, ports, VLANs, trunks and ACLs. It uses no code of the product's checks, and reads
the datastores by itself, so that it can judge them.

    station -- core -+- dist-1 -+- access-1      access-1 has two uplinks
                     +- dist-2 -+
                        dist-1 --- access-2 --- access-3

The gateway of VLAN 10 is on core, and that of VLAN 20 on dist-1.
"""

from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address
from typing import Any, NamedTuple

from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch

MANAGEMENT_VLAN = 99
USER_VLANS = (10, 20)
UNUSED_VLAN = 60
STATION, STATION_PORT = "192.0.2.1", ("core", "1/0/9")
ACL = "MANAGEMENT"
HOST_PORTS = ("1/0/7", "1/0/8")
SWITCHES = ("core", "dist-1", "dist-2", "access-1", "access-2", "access-3")
CABLES = (
    (("core", "1/0/1"), ("dist-1", "1/0/1")),
    (("core", "1/0/2"), ("dist-2", "1/0/1")),
    (("dist-1", "1/0/2"), ("access-1", "1/0/1")),
    (("dist-2", "1/0/2"), ("access-1", "1/0/2")),
    (("dist-1", "1/0/3"), ("access-2", "1/0/1")),
    (("access-2", "1/0/2"), ("access-3", "1/0/1")),
)
FAR_ENDS = {one: other for cable in CABLES for one, other in (cable, reversed(cable))}
ADDRESSES = {name: f"192.0.2.{number}" for number, name in enumerate(SWITCHES, start=11)}
GATEWAY_MASK = "255.255.255.128"
_SECOND_VLAN_PORTS = (("dist-2", HOST_PORTS[1]), ("access-3", HOST_PORTS[1]))
"""The other hosts start in the first user VLAN, so that some trunks carry the second for nobody."""
_YANG = "http://cisco.com/ns/yang/Cisco-IOS-XE-"


class Gateway(NamedTuple):
    switch: str
    address: str


GATEWAYS = {USER_VLANS[0]: Gateway("core", "198.51.100.1"), USER_VLANS[1]: Gateway("dist-1", "198.51.100.129")}


@dataclass
class Port:
    """An Ethernet port. `allowed` is None for a trunk that carries every VLAN."""

    is_trunk: bool = False
    allowed: frozenset[int] | None = None
    access_vlan: int | None = None
    is_shut: bool = False
    description: str = ""


@dataclass
class SwitchSettings:
    """The settings that the campus changes, read from a switch or from its data in Git.

    `rules` are the entries of the ACL on the management interface, as (action, network, wildcard), by sequence number.
    `gateways` are the addresses of the other VLAN interfaces, by VLAN.
    """

    vlans: dict[int, str] = field(default_factory=dict)
    ports: dict[str, Port] = field(default_factory=dict)
    address: str = ""
    is_management_shut: bool = False
    rules: dict[int, tuple[str, str, str]] = field(default_factory=dict)
    ntp_servers: set[str] = field(default_factory=set)
    next_hops: set[str] = field(default_factory=set)
    gateways: dict[int, str] = field(default_factory=dict)
    shut_gateways: set[int] = field(default_factory=set)

    def replace_port(self, name: str, **changes: Any) -> SwitchSettings:
        return replace(self, ports=self.ports | {name: replace(self.ports[name], **changes)})

    def list_values(self) -> dict[tuple[Any, ...], Any]:
        """Return every setting under a key of its own, to compare two switches."""
        values: dict[tuple[Any, ...], Any] = {("vlan", number): name for number, name in self.vlans.items()}
        for name, port in self.ports.items():
            values |= {("port", name, setting): value for setting, value in vars(port).items() if value}
        values |= {("management", "address"): self.address}
        values |= {("management", "is_shut"): True} if self.is_management_shut else {}
        values |= {("gateway", vlan): address for vlan, address in self.gateways.items()}
        values |= {("gateway", vlan, "is_shut"): True for vlan in self.shut_gateways}
        values |= {("rule", number): rule for number, rule in self.rules.items()}
        values |= {("ntp", server): True for server in self.ntp_servers}
        return values | {("next hop", address): True for address in self.next_hops}


def list_reachable(settings: dict[str, SwitchSettings]) -> set[str]:
    """Return the switches that the station can log in to. `settings` has the switches that are running."""
    first, port = STATION_PORT
    if first not in settings or _find_tagging(settings[first], port, MANAGEMENT_VLAN) != "untagged":
        return set()
    return {name for name in list_joined(settings, first, MANAGEMENT_VLAN) if admits_station(name, settings[name])}


def list_joined(settings: dict[str, SwitchSettings], first: str, vlan: int) -> set[str]:
    """Return the switches that a frame reaches in a VLAN, if it starts on the switch `first`."""
    in_vlan, waiting = {first}, [first]
    while waiting:
        name = waiting.pop()
        for (near, near_port), (far, far_port) in FAR_ENDS.items():
            if near != name or far in in_vlan or far not in settings:
                continue
            tagging = _find_tagging(settings[near], near_port, vlan)
            if tagging and tagging == _find_tagging(settings[far], far_port, vlan):
                in_vlan.add(far)
                waiting.append(far)
    return in_vlan


def _find_tagging(switch: SwitchSettings, name: str, vlan: int) -> str:
    """Return how a port carries a VLAN, or "" if it does not."""
    port = switch.ports.get(name, Port())
    if port.is_shut or vlan not in switch.vlans:
        return ""
    if port.is_trunk:
        return "tagged" if port.allowed is None or vlan in port.allowed else ""
    return "untagged" if port.access_vlan == vlan else ""


def admits_station(name: str, switch: SwitchSettings) -> bool:
    if switch.is_management_shut or switch.address != ADDRESSES[name]:
        return False
    for _, (action, network, wildcard) in sorted(switch.rules.items()):
        if not (int(IPv4Address(network)) ^ int(IPv4Address(STATION))) & ~int(IPv4Address(wildcard)):
            return action == "permit"
    return not switch.rules


def read_datastore(tree: Any) -> SwitchSettings:
    """Read the settings from a datastore of the simulator."""
    native = tree["native"]
    interfaces = {int(number): entry for (number,), entry in _get(native, "interface", "Vlan").items()}
    management = interfaces.pop(MANAGEMENT_VLAN, {})
    rules = _get(native, "ip", "access-list", "standard", (ACL,), "access-list-seq-rule")
    route = _get(native, "ip", "route", "ip-route-interface-forwarding-list", ("0.0.0.0", "0.0.0.0"))
    return SwitchSettings(
        vlans={int(vlan["id"]): vlan.get("name", "") for vlan in _get(native, "vlan", "vlan-list").values()},
        ports={port["name"]: _read_port(port) for port in _get(native, "interface", "GigabitEthernet").values()},
        address=_read_address(management),
        is_management_shut="shutdown" in management,
        rules={int(entry["sequence"]): _read_rule(entry) for entry in rules.values()},
        ntp_servers={address for (address,) in _get(native, "ntp", "server", "server-list")},
        next_hops={address for (address,) in _get(route, "fwd-list")},
        gateways={vlan: _read_address(entry) for vlan, entry in interfaces.items()},
        shut_gateways={vlan for vlan, entry in interfaces.items() if "shutdown" in entry},
    )


def _read_address(interface: Any) -> str:
    return _get(interface, "ip", "address", "primary").get("address", "")


def _get(tree: Any, *path: Any) -> Any:
    for step in path:
        tree = tree.get(step, {})
    return tree


def _read_port(entry: Any) -> Port:
    switchport = _get(entry, "switchport-config", "switchport")
    allowed = _get(switchport, "trunk", "allowed", "vlan-v2", "vlan-choices", "vlans")
    access_vlan = _get(switchport, "access", "vlan", "vlan")
    return Port(
        is_trunk="trunk" in _get(switchport, "mode"),
        allowed=_expand_vlans(allowed) if allowed else None,
        access_vlan=int(access_vlan) if access_vlan else None,
        is_shut="shutdown" in entry,
        description=entry.get("description", ""),
    )


def _expand_vlans(text: str) -> frozenset[int]:
    ranges = ([int(end) for end in part.split("-")] for part in text.split(","))
    return frozenset(number for ends in ranges for number in range(ends[0], ends[-1] + 1))


def _read_rule(entry: Any) -> tuple[str, str, str]:
    action = "permit" if "permit" in entry else "deny"
    source = entry[action]["std-ace"]
    return action, source.get("ipv4-address-prefix") or source["ipv4-prefix"], source["mask"]


def build_xml(name: str) -> str:
    """Return the configuration that a switch has before it is onboarded."""
    numbers = (*USER_VLANS, UNUSED_VLAN, MANAGEMENT_VLAN)
    vlans = "".join(build_vlan_xml(number, f"vlan-{number}") for number in numbers)
    trunks = [port for switch, port in FAR_ENDS if switch == name]
    ports = [build_trunk_xml(port, (*USER_VLANS, MANAGEMENT_VLAN)) for port in trunks]
    ports += [_build_access_xml(port, USER_VLANS[(name, port) in _SECOND_VLAN_PORTS]) for port in HOST_PORTS]
    ports += [_build_access_xml(STATION_PORT[1], MANAGEMENT_VLAN)] if name == STATION_PORT[0] else []
    address = f"<address><primary><address>{ADDRESSES[name]}</address><mask>255.255.255.0</mask></primary></address>"
    group = f"<access-group><in><acl><acl-name>{ACL}</acl-name><in/></acl></in></access-group>"
    management = f"<Vlan><name>{MANAGEMENT_VLAN}</name><ip>{address}{group}</ip></Vlan>"
    acl = build_acl_xml({10: ("deny", "198.51.100.0", "0.0.0.255"), 20: ("permit", "192.0.2.0", "0.0.0.255")})
    default = "<prefix>0.0.0.0</prefix><mask>0.0.0.0</mask><fwd-list><fwd>192.0.2.254</fwd></fwd-list>"
    route = f"<route><ip-route-interface-forwarding-list>{default}</ip-route-interface-forwarding-list></route>"
    server = "<server-list><ip-address>203.0.113.1</ip-address></server-list>"
    ntp = f'<ntp><server xmlns="{_YANG}ntp">{server}</server></ntp>'
    gateways = "".join(_build_gateway_xml(vlan) for vlan, gateway in GATEWAYS.items() if gateway.switch == name)
    routing = "<routing-conf><routing>true</routing></routing-conf>" if gateways else ""
    return f"{vlans}<interface>{''.join(ports)}{gateways}{management}</interface>{acl}<ip>{route}{routing}</ip>{ntp}"


def _build_gateway_xml(vlan: int) -> str:
    primary = f"<primary><address>{GATEWAYS[vlan].address}</address><mask>{GATEWAY_MASK}</mask></primary>"
    return f"<Vlan><name>{vlan}</name><ip><address>{primary}</address></ip></Vlan>"


def build_vlan_xml(number: int, name: str) -> str:
    return f'<vlan><vlan-list xmlns="{_YANG}vlan"><id>{number}</id><name>{name}</name></vlan-list></vlan>'


def build_trunk_xml(port: str, vlans: Any) -> str:
    choices = f"<vlan-choices><vlans>{','.join(map(str, sorted(vlans)))}</vlans></vlan-choices>"
    allowed = f'<trunk xmlns="{_YANG}switch"><allowed><vlan-v2>{choices}</vlan-v2></allowed></trunk>'
    return _build_port_xml(port, f'<mode xmlns="{_YANG}switch"><trunk/></mode>{allowed}')


def _build_access_xml(port: str, vlan: int) -> str:
    access = f'<access xmlns="{_YANG}switch"><vlan><vlan>{vlan}</vlan></vlan></access>'
    return _build_port_xml(port, f'<mode xmlns="{_YANG}switch"><access/></mode>{access}')


def _build_port_xml(port: str, settings: str) -> str:
    switchport = f"<switchport-config><switchport>{settings}</switchport></switchport-config>"
    return f"<GigabitEthernet><name>{port}</name>{switchport}</GigabitEthernet>"


def build_acl_xml(rules: dict[int, tuple[str, str, str]]) -> str:
    entries = "".join(_build_rule_xml(number, *rule) for number, rule in rules.items())
    return f'<ip><access-list><standard xmlns="{_YANG}acl"><name>{ACL}</name>{entries}</standard></access-list></ip>'


def _build_rule_xml(number: int, action: str, network: str, wildcard: str) -> str:
    source = f"<std-ace><ipv4-address-prefix>{network}</ipv4-address-prefix><mask>{wildcard}</mask></std-ace>"
    return f"<access-list-seq-rule><sequence>{number}</sequence><{action}>{source}</{action}></access-list-seq-rule>"


class _Cabling:
    """Gives one simulated switch the ports and CDP neighbors that follow from the campus."""

    def __init__(self, network: CampusNetwork, name: str) -> None:
        self._network = network
        self._name = name

    def configure(self, _running: Any) -> None:
        """The state is derived when it is read."""

    def observe(self) -> dict[str, Any]:
        running = self._network.read_running()
        interfaces, neighbors = [], []
        for name, port in self._network.read(self._name).ports.items():
            far, far_port = FAR_ENDS.get((self._name, name), ("", ""))
            has_link = not far or (far in running and not running[far].ports.get(far_port, Port()).is_shut)
            interface = f"GigabitEthernet{name}"
            rates = {"speed": 10**9, "inKbps": 0, "outKbps": 0}
            interfaces.append({"name": interface, "oper": "up" if has_link else "down", **rates})
            if far and has_link and not port.is_shut:
                neighbors.append({"id": f"{far}.example.net", "interface": interface})
        return {"interfaces": interfaces, "cdp": neighbors}


class CampusNetwork:
    """The simulated switches, by name."""

    def __init__(self, clock: Any) -> None:
        self.switches: dict[str, Any] = {}
        self._read: dict[str, tuple[Any, SwitchSettings]] = {}
        self._reached: tuple[dict[str, SwitchSettings], set[str]] = ({}, set())
        for number, name in enumerate(SWITCHES):
            switch = SimulatedSwitch(name, serial=f"FOC{number:08}", management=None, clock=clock)
            switch.edit(build_xml(name))
            with switch.access() as datastores:
                datastores.startup = datastores.running
            switch.network = _Cabling(self, name)
            self.switches[name] = switch

    def read(self, name: str) -> SwitchSettings:
        """Return what IOS holds, which the datastore may not show yet."""
        datastores = self.switches[name]._datastores
        datastores.run_timer()
        held = (datastores.running, datastores.ignored)
        if name not in self._read or self._read[name][0] != held:
            self._read[name] = (held, read_datastore(datastores.show_ios()))
        return self._read[name][1]

    def read_all(self) -> dict[str, SwitchSettings]:
        """A switch that is off is taken as it would come back."""
        return {name: self.read(name) for name in self.switches}

    def read_running(self) -> dict[str, SwitchSettings]:
        return {name: self.read(name) for name, switch in self.switches.items() if switch.is_powered}

    def list_reachable(self) -> set[str]:
        running = self.read_running()
        if running != self._reached[0]:
            self._reached = (running, list_reachable(running))
        return self._reached[1]
