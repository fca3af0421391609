"""Random routed campuses and random changes of their routes and lists, as plain values and as IOS text.

One or two cores have routed links to distribution switches, of which two may be an HSRP pair, and one may have a routed
closet. core-1 has the servers and the firewall. The routes are static, from OSPF in one or several areas, or mixed.
"""

from copy import deepcopy
from dataclasses import dataclass, field
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from typing import NamedTuple

from tests.support.devices.consequences.campus import TE, Campus, enter

ANY = IPv4Network("0.0.0.0/0")
INSIDE = IPv4Network("10.0.0.0/8")
SERVERS = IPv4Network("10.0.64.0/24")
SERVER_VLAN = 64
NAME_SERVERS = (SERVERS[10], SERVERS[200])
LOGIN_SERVER = SERVERS[10]
FIREWALL = IPv4Interface("10.255.255.1/30")
INTERNET = IPv4Address("198.51.100.9")


class Rule(NamedTuple):
    """One entry of a list."""

    action: str
    protocol: str = "ip"
    source: IPv4Network = ANY
    destination: IPv4Network = ANY
    port: int = 0
    source_port: int = 0
    is_established: bool = False


@dataclass
class Port:
    """A routed port, an SVI or a loopback. `peer` is the device and the port at the far end of its cable."""

    address: IPv4Interface
    vlan: int = 0
    peer: tuple = ()
    is_shut: bool = False
    area: int | None = None
    is_passive: bool = False
    hello: int = 1
    is_point_to_point: bool = False
    has_key: bool = False
    cost: int = 10
    lists: dict = field(default_factory=dict)


@dataclass
class Switch:
    """`routes` has each static route as its prefix, its next hop or `Null0`, and its distance."""

    ports: dict = field(default_factory=dict)
    routes: list = field(default_factory=list)
    runs_ospf: bool = False
    originates: bool = False
    redistributed: set = field(default_factory=set)


@dataclass
class RoutedCampus:
    """`gateways` has the switches of each VLAN, the active one first. `dhcp` is the address to which they relay."""

    switches: dict = field(default_factory=dict)
    gateways: dict = field(default_factory=dict)
    dhcp: IPv4Address = SERVERS[10]

    @property
    def has_pools(self):
        return self.dhcp not in SERVERS

    def list_links(self):
        """Yield each end of a link between two switches, as its device and its port."""
        ports = ((name, port) for name, switch in self.switches.items() for port in switch.ports.values())
        return ((name, port) for name, port in ports if port.peer and port.peer[0] in self.switches)

    def get_peer(self, port):
        return self.switches[port.peer[0]].ports[port.peer[1]]


def get_subnet(vlan):
    return IPv4Network(f"10.0.{vlan}.0/24")


def build_campus(random):
    campus = RoutedCampus()
    cores = [f"core-{number}" for number in range(1, random.choice((2, 3)))]
    dists = [f"dist-{number}" for number in range(1, random.choice((2, 3, 3, 4)))]
    closets = ["closet"] * random.choice((0, 1))
    for number, name in enumerate((*cores, *dists, *closets), 1):
        campus.switches[name] = Switch({"Loopback0": Port(IPv4Interface(f"10.254.0.{number}/32"))})

    uplinks = {name: random.sample(cores, random.choice((1, len(cores), len(cores)))) for name in dists}
    uplinks |= dict.fromkeys(cores[1:], cores[:1]) | {name: [dists[-1]] for name in closets}
    for name, uppers in uplinks.items():
        for upper in uppers:
            _connect(campus, name, upper, random)
    campus.switches["core-1"].ports[f"{TE}1/0/20"] = Port(IPv4Interface("10.255.255.2/30"), peer=("firewall", "port1"))
    campus.switches["core-1"].routes.append((ANY, FIREWALL.ip, 1))

    is_paired = len(dists) > 1 and random.random() < 0.5
    holders = [dists[:2], *([name] for name in dists[2:])] if is_paired else [[name] for name in dists]
    holders = [*holders, *([name] for name in closets), *holders[: random.choice((0, 1))]]
    for vlan, names in {SERVER_VLAN: ["core-1"], **{10 + index: own for index, own in enumerate(holders)}}.items():
        campus.gateways[vlan] = random.sample(names, len(names))
        for host, name in enumerate(names, 1 if len(names) == 1 else 2):
            campus.switches[name].ports[f"Vlan{vlan}"] = Port(IPv4Interface(f"10.0.{vlan}.{host}/24"), vlan)
    if random.random() < 0.6:
        campus.dhcp = campus.switches["core-1"].ports["Loopback0"].address.ip

    design = random.choice(("static", "one area", "one area", "areas", "areas"))
    if design == "static":
        _add_static_routes(campus, uplinks)
    else:
        _add_ospf(campus, random, has_areas=design == "areas")
    _add_lists(campus, random)
    return campus


def _connect(campus, name, upper, random):
    subnet = IPv4Network(f"10.255.{sum(1 for _ in campus.list_links())}.0/30")
    names = [f"{TE}1/0/{len(campus.switches[device].ports)}" for device in (name, upper)]
    shared = {
        "is_point_to_point": random.random() < 0.8,
        "has_key": random.random() < 0.2,
        "cost": random.choice((10, 10, 30)),
    }
    campus.switches[name].ports[names[0]] = Port(IPv4Interface((subnet[2], 30)), peer=(upper, names[1]), **shared)
    campus.switches[upper].ports[names[1]] = Port(IPv4Interface((subnet[1], 30)), peer=(name, names[0]), **shared)


def _add_static_routes(campus, uplinks):
    """Each switch has a default route up, a floating one on a second uplink, and routes down to all that is below."""
    below = {name: {port.address.network for port in switch.ports.values()} for name, switch in campus.switches.items()}
    for name in sorted(uplinks, key=lambda name: ("closet", "dist", "core").index(name.partition("-")[0])):
        ports = [port for device, port in campus.list_links() if device == name and port.peer[0] in uplinks[name]]
        for position, port in enumerate(ports):
            upper = campus.switches[port.peer[0]]
            campus.switches[name].routes.append((ANY, campus.get_peer(port).address.ip, 1 + 99 * position))
            own = {item.address.network for item in upper.ports.values()}
            distance = 50 if name.startswith("core") else 1
            upper.routes += [(subnet, port.address.ip, distance) for subnet in sorted(below[name] - own)]
            below[port.peer[0]] |= below[name]


def _add_ospf(campus, random, *, has_areas):
    areas = {
        name: 0 if name.startswith("core") or not has_areas else random.choice((0, 1, 2)) for name in campus.switches
    }
    for name, port in campus.list_links():
        if name == "closet":
            areas[name] = areas[port.peer[0]] or (3 if has_areas else 0)
    for name, switch in campus.switches.items():
        switch.runs_ospf = True
        for port in switch.ports.values():
            if not port.peer:
                port.area = areas[name]
                port.is_passive = True
            elif port.peer[0] in areas:
                port.area = max(areas[name], areas[port.peer[0]])
    campus.switches["core-1"].originates = True

    # A closet may have no protocol. Its distribution switch then redistributes static routes to it.
    if "closet" in campus.switches and random.random() < 0.5:
        closet = campus.switches["closet"]
        (uplink,) = (port for port in closet.ports.values() if port.peer)
        upper = campus.switches[uplink.peer[0]]
        closet.runs_ospf = False
        closet.routes.append((ANY, campus.get_peer(uplink).address.ip, 1))
        upper.routes += [
            (port.address.network, uplink.address.ip, 1) for port in closet.ports.values() if not port.peer
        ]
        upper.redistributed.add("static")
        # Outside OSPF, so that FRR gives these routes no forwarding address. The model computes none.
        uplink.area = None
        campus.get_peer(uplink).area = None


def _add_lists(campus, random):
    for vlan, names in campus.gateways.items():
        if vlan != SERVER_VLAN and random.random() < 0.5:
            subnet = get_subnet(vlan)
            rules = [Rule("permit", "udp", port=67), Rule("deny", "tcp", port=23), Rule("permit", source=subnet)]
            for name in names:
                campus.switches[name].ports[f"Vlan{vlan}"].lists["in"] = list(rules)
    if random.random() < 0.4:
        replies = [Rule("deny", source=INSIDE), Rule("permit", "tcp", is_established=True), Rule("permit", "icmp")]
        campus.switches["core-1"].ports[f"{TE}1/0/20"].lists["in"] = replies


def make_change(campus, random):
    """Return the campus after one or two random edits, and their names."""
    changed = deepcopy(campus)
    log = []
    count = random.choice((1, 1, 2))
    while len(log) < count or changed == campus:
        edit = random.choice(_EDITS)
        earlier = deepcopy(changed)
        edit(changed, random)
        if changed != earlier:
            log.append(edit.__name__)
    return changed, log


def _pick_links(campus, random):
    """Return one link's end, or all those of a switch."""
    name, port = random.choice(list(campus.list_links()))
    return [port] if random.random() < 0.5 else [other for device, other in campus.list_links() if device == name]


def _pick_svis(campus, random):
    """Return the SVIs of one VLAN; now and then only one of a pair."""
    vlan = random.choice(list(campus.gateways))
    names = campus.gateways[vlan] if random.random() < 0.8 else [random.choice(campus.gateways[vlan])]
    return [campus.switches[name].ports[f"Vlan{vlan}"] for name in names]


def _pick_prefix(campus, random):
    subnet = get_subnet(random.choice(list(campus.gateways)))
    return random.choice((subnet, subnet, *subnet.subnets(), subnet.supernet(8), ANY, IPv4Network("10.254.0.0/24")))


def _build_rule(campus, random):
    protocol = random.choice(("ip", "ip", "ip", "tcp", "udp", "icmp", "ospf"))
    rule = Rule(random.choice(("permit", "permit", "deny")), protocol)
    if protocol != "ospf":
        subnet = get_subnet(random.choice(list(campus.gateways)))
        side = random.choice(("source", "destination", ""))
        rule = rule._replace(**{side: random.choice((subnet, next(subnet.subnets()), INSIDE))}) if side else rule
    if protocol == "tcp":
        return random.choice((rule, rule._replace(port=random.choice((23, 443))), rule._replace(is_established=True)))
    if protocol == "udp":
        return random.choice((rule, rule._replace(port=random.choice((53, 67))), rule._replace(source_port=53)))
    return rule


def shut_link(campus, random):
    for port in _pick_links(campus, random):
        port.is_shut = True


def delete_route(campus, random):
    switch = random.choice([item for item in campus.switches.values() if item.routes] or [None])
    if switch:
        prefix = random.choice([ANY, *(route[0] for route in switch.routes)])
        switch.routes = [route for route in switch.routes if route[0] != prefix or random.random() < 0.2]


def add_route(campus, random):
    name, port = random.choice(list(campus.list_links()))
    next_hop = random.choice(("Null0", campus.get_peer(port).address.ip))
    prefix = _pick_prefix(campus, random)
    routes = campus.switches[name].routes
    if any(route[:2] == (prefix, next_hop) for route in routes):
        return

    # FRR refuses a blackhole beside another next hop of the same distance.
    distance = random.choice((2, 2, 200))
    if not any((route[0], route[2]) == (prefix, distance) and "Null0" in (route[1], next_hop) for route in routes):
        routes.append((prefix, next_hop, distance))


def edit_ospf_link(campus, random):
    key = random.choice(("area", "is_passive", "hello", "is_point_to_point", "has_key", "cost"))
    is_on_both_ends = random.random() < 0.3
    area = random.choice((None, 0, 1, 5))
    for port in _pick_links(campus, random):
        if port.area is not None:
            value = {"area": area, "hello": 2, "cost": 100}.get(key, not getattr(port, key))
            for end in (port, campus.get_peer(port)) if is_on_both_ends else (port,):
                setattr(end, key, value)


def edit_ospf_subnet(campus, random):
    area = random.choice((None, None, 0, 7))
    for port in _pick_svis(campus, random):
        if port.area is not None:
            port.area = area


def edit_ospf_process(campus, random):
    switch = random.choice(list(campus.switches.values()))
    if switch.runs_ospf:
        match random.choice(("stop", "default", "redistribute")):
            case "stop":
                switch.runs_ospf = False
            case "default":
                switch.originates = not switch.originates
            case "redistribute":
                switch.redistributed ^= {random.choice(("static", "static", "connected"))}


def apply_list(campus, random):
    ports = random.choice((_pick_svis, _pick_svis, _pick_links))(campus, random)
    rules = [_build_rule(campus, random) for _ in range(random.randint(1, 3))]
    rules += [Rule("permit")] * (random.random() < 0.4)
    direction = random.choice(("in", "out"))
    for port in ports:
        port.lists[direction] = list(rules)


def edit_list(campus, random):
    lists = [
        rules for switch in campus.switches.values() for port in switch.ports.values() for rules in port.lists.values()
    ]
    if lists:
        chosen = list(random.choice(lists))
        edited = list(chosen)
        position = random.randrange(len(chosen))
        edited[position : position + random.choice((0, 1))] = [_build_rule(campus, random)] * random.choice((0, 1))
        for rules in (item for item in lists if item == chosen and edited):
            rules[:] = edited


_EDITS = (
    shut_link,
    delete_route,
    add_route,
    add_route,
    edit_ospf_link,
    edit_ospf_link,
    edit_ospf_subnet,
    edit_ospf_process,
)
_EDITS += (apply_list, apply_list, edit_list)


def render_campus(campus):
    """Return the campus as the data of its switches, with its cables."""
    cables = [
        (name, key, *port.peer)
        for name, switch in campus.switches.items()
        for key, port in switch.ports.items()
        if port.peer and name < port.peer[0]
    ]
    pairs = {tuple(sorted(names)) for names in campus.gateways.values() if len(names) > 1}
    cables += [(first, f"{TE}1/0/21", second, f"{TE}1/0/21") for first, second in pairs]
    return Campus({name: _enter("; ".join(list_lines(campus, name))) for name in campus.switches}, tuple(cables))


@lru_cache(maxsize=256)
def _enter(text):
    return enter({}, text)


def list_lines(campus, name):
    """Yield the IOS commands of one switch."""
    switch = campus.switches[name]
    yield f"ip routing; aaa new-model; tacacs server A; address ipv4 {LOGIN_SERVER}; exit"
    yield "aaa authentication login default group tacacs+ local; ip tacacs source-interface Loopback0"
    for position, (key, port) in enumerate(switch.ports.items()):
        yield from _list_port_lines(campus, switch, key, port, position)
    if shared := [str(vlan) for vlan, names in campus.gateways.items() if name in names and len(names) > 1]:
        yield f"int te1/0/21; switchport mode trunk; switchport trunk allowed vlan {','.join(shared)}; exit"
    yield from (
        f"ip route {prefix.network_address} {prefix.netmask} {hop} {distance}"
        for prefix, hop, distance in switch.routes
    )

    for vlan in campus.gateways.keys() - {SERVER_VLAN}:
        if name == "core-1" and campus.has_pools:
            yield f"ip dhcp pool V{vlan}; network 10.0.{vlan}.0 255.255.255.0; dns-server {NAME_SERVERS[0]} {NAME_SERVERS[1]}; exit"

    if switch.runs_ospf:
        yield "router ospf 1"
        for key, port in switch.ports.items():
            if port.area is not None:
                yield f"network {port.address.network.network_address} {port.address.hostmask} area {port.area}"
                yield from [f"passive-interface {key}"] * port.is_passive
        yield from ["default-information originate"] * switch.originates
        yield from (f"redistribute {source} subnets" for source in sorted(switch.redistributed))


def _list_port_lines(campus, switch, key, port, position):
    for direction, rules in port.lists.items():
        yield f"ip access-list extended L{position}{direction}"
        yield from (f"{10 * number} {_format_rule(rule)}" for number, rule in enumerate(dict.fromkeys(rules), 1))
        yield "exit"
    if port.vlan:
        yield f"vlan {port.vlan}; exit; int gi1/0/{position}; switchport mode access; switchport access vlan {port.vlan}"

    yield f"int {key}"
    yield from ["no switchport"] * bool(port.peer)
    yield f"ip address {port.address.ip} {port.address.netmask}"
    yield from (f"ip access-group L{position}{direction} {direction}" for direction in port.lists)
    yield from ["shutdown"] * port.is_shut
    if port.vlan and len(campus.gateways[port.vlan]) > 1:
        yield f"standby 1 ip 10.0.{port.vlan}.1"
    if port.vlan not in (0, SERVER_VLAN):
        yield f"ip helper-address {campus.dhcp}"
    if port.peer and port.area is not None and switch.runs_ospf:
        yield f"ip ospf hello-interval {port.hello}; ip ospf dead-interval {3 * port.hello}; ip ospf cost {port.cost}"
        yield from ["ip ospf network point-to-point"] * port.is_point_to_point
        yield from ["ip ospf authentication message-digest; ip ospf message-digest-key 1 md5 example"] * port.has_key
    yield "exit"


def _format_rule(rule):
    words = [rule.action, rule.protocol]
    for network, port in ((rule.source, rule.source_port), (rule.destination, rule.port)):
        words.append("any" if network == ANY else f"{network.network_address} {network.hostmask}")
        words += [f"eq {port}"] * bool(port)
    return " ".join([*words, *["established"] * rule.is_established])
