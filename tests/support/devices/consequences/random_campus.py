"""Random campuses, as plain values and as Network as Code data. Nothing here comes from the product.

One or two distribution switches have the gateways, two of them with HSRP. Closets hang on one of them, on both, or on
other closets, by single cables or port channels. A router that nobody manages may have the gateway of the guests.
Hosts are on access ports and on trunks, and behind small switches that nobody manages.
"""

from dataclasses import dataclass, field
from itertools import count

ROUTER = "edge"
MANAGEMENT = 99
GUESTS = 50
ROUTED = (10, 20, 30, MANAGEMENT)
UNUSED = 999
KNOWN_VLANS = (1, *ROUTED, GUESTS, UNUSED)


@dataclass
class Switchport:
    """The settings of a port or a port channel. `vlan` is the access or the native VLAN; `allowed` None means all."""

    is_trunk: bool
    vlan: int = 1
    allowed: set[int] | None = None
    voice: int = 0


@dataclass
class CampusPort:
    """An Ethernet port. The members of a port channel share one `Switchport`.

    `tagged` has the VLANs of the hosts on a trunk, and `remembered` those of them that the switch has in its table. A
    desk with `has_small_switch` announces that switch.
    """

    settings: Switchport
    channel: int = 0
    is_shut: bool = False
    is_desk: bool = False
    has_small_switch: bool = False
    tagged: frozenset[int] = frozenset()
    remembered: frozenset[int] = frozenset()


@dataclass
class CampusSwitch:
    """A switch. `vlans` is None for a VTP client, whose server is elsewhere and has them all."""

    number: int
    routes: bool
    vlans: set[int] | None
    svis: set[int]
    shut_svis: set[int] = field(default_factory=set)
    ports: dict[str, CampusPort] = field(default_factory=dict)

    def has_vlan(self, vlan):
        return vlan == 1 or self.vlans is None or vlan in self.vlans

    def has_svi(self, vlan):
        return vlan in self.svis - self.shut_svis and self.has_vlan(vlan)

    def add_port(self, port):
        name = f"GigabitEthernet1/0/{len(self.ports) + 1}"
        self.ports[name] = port
        return name


@dataclass
class RandomCampus:
    """The switches, and the cables as pairs of (device, port). `router_tag` is None if the router is on an access port."""

    has_hsrp: bool
    switches: dict[str, CampusSwitch] = field(default_factory=dict)
    cables: list[tuple[tuple[str, str], tuple[str, str]]] = field(default_factory=list)
    router_tag: int | None = None
    unmanaged: dict[str, CampusSwitch] = field(default_factory=dict)
    unmanaged_cables: list[tuple[tuple[str, str], tuple[str, str]]] = field(default_factory=list)

    def list_live_cables(self):
        """Return the cables that have a link. CDP shows only these."""
        return [ends for ends in (*self.cables, *self.unmanaged_cables) if not any(self._is_shut(*end) for end in ends)]

    def _is_shut(self, device, port):
        return device in self.switches and self.switches[device].ports[port].is_shut

    def get_address(self, device, vlan):
        """Return the address of an SVI. Without HSRP, that of the first switch is the gateway."""
        return f"10.0.{vlan}.{self.switches[device].number + self.has_hsrp}"


def build_campus(random):
    campus = RandomCampus(has_hsrp=random.random() < 0.6)
    numbers = count(1)
    for name in ("dist-1", "dist-2")[: 1 + campus.has_hsrp]:
        campus.switches[name] = CampusSwitch(next(numbers), True, set(KNOWN_VLANS) - {1}, set(ROUTED))
    distribution = list(campus.switches)
    if campus.has_hsrp and random.random() < 0.8:
        _connect(campus, random, *distribution)

    has_router = random.random() < 0.6
    if has_router:
        _connect_router(campus, random, random.choice(distribution))

    for index in range(1, random.randint(2, 6) + 1):
        name = f"access-{index}"
        others = list(campus.switches)
        vlans = None if random.random() < 0.2 else set(KNOWN_VLANS) - {1}
        campus.switches[name] = CampusSwitch(next(numbers), False, vlans, {MANAGEMENT})
        # A closet below another one makes a chain, and one with two uplinks a loop.
        candidates = random.choice((distribution, others, others[-1:]))
        for parent in random.sample(candidates, min(len(candidates), random.randint(1, 2))):
            _connect(campus, random, parent, name)

    for switch in campus.switches.values():
        for _ in range(random.randint(0, 1) if switch.routes else random.randint(1, 4)):
            vlan = random.choice((10, 10, 30, GUESTS) if has_router else (10, 10, 30))
            settings = Switchport(False, vlan, voice=random.choice((0, 20)))
            switch.add_port(CampusPort(settings, is_desk=True, has_small_switch=random.random() < 0.2))
        if random.random() < 0.5:
            switch.add_port(_build_host_trunk(random, (10, 20, 30, GUESTS) if has_router else (10, 20, 30)))
    return campus


def _build_host_trunk(random, vlans):
    """Return the port of an access point or a hypervisor. It lists its VLANs, or the switch has learned them."""
    used = frozenset(random.sample(vlans, random.randint(1, 3)))
    if random.random() < 0.5:
        remembered = frozenset(vlan for vlan in sorted(used) if random.random() < 0.5)
        return CampusPort(Switchport(True, allowed=set(used)), tagged=used, remembered=remembered)
    return CampusPort(Switchport(True, allowed=random.choice((None, set(range(2, 61))))), tagged=used, remembered=used)


def add_unmanaged_switches(campus, random, working):
    """Put switches that nobody manages on trunks, each with hosts. Some are a second path between two switches.

    Their trunks get only VLANs that are `working` on those switches. In any other, a gateway could be behind them.
    """
    for number in range(random.randint(0, 2)):
        parents = random.sample(list(campus.switches), random.choice((1, 1, 2)))
        vlans = set.intersection(*(working[parent] for parent in parents))
        name = f"unmanaged-{number}"
        switch = campus.unmanaged[name] = CampusSwitch(0, False, None, set())
        for vlan in sorted(vlans):
            switch.add_port(CampusPort(Switchport(False, vlan), is_desk=True))
        for parent in parents:
            port = CampusPort(Switchport(True, allowed=set(vlans)), remembered=frozenset(vlans))
            ends = (
                (parent, campus.switches[parent].add_port(port)),
                (name, switch.add_port(CampusPort(Switchport(True)))),
            )
            campus.unmanaged_cables.append(ends)


def _connect(campus, random, upper, lower):
    native = random.choice((1, 1, UNUSED, MANAGEMENT, 10))
    members = random.choice((1, 1, 2, 3))
    ends = []
    for name in (upper, lower):
        switch = campus.switches[name]
        settings = Switchport(True, native, random.choice((None, {*ROUTED, GUESTS}, set(KNOWN_VLANS))))
        channel = len(switch.ports) + 1 if members > 1 else 0
        ends.append([(name, switch.add_port(CampusPort(settings, channel))) for _ in range(members)])
    campus.cables += zip(*ends, strict=True)


def _connect_router(campus, random, name):
    settings = random.choice((Switchport(False, GUESTS), Switchport(True, 1, {GUESTS}), Switchport(True)))
    campus.router_tag = GUESTS if settings.is_trunk else None
    port = campus.switches[name].add_port(CampusPort(settings))
    campus.cables.append(((name, port), (ROUTER, "GigabitEthernet0/0/1")))


def render_data(campus, name):
    """Return the `nac-iosxe` configuration of one switch."""
    switch = campus.switches[name]
    channels = {port.channel: port.settings for port in switch.ports.values() if port.channel}
    data = {
        "system": {"ip_routing": True} if switch.routes else {"ip_default_gateway": f"10.0.{MANAGEMENT}.1"},
        "vtp": {"mode": "client" if switch.vlans is None else "transparent"},
        "interfaces": {
            "ethernets": [_render_port(*item) for item in switch.ports.items()],
            "port_channels": [{"id": key, "switchport": _render_switchport(item)} for key, item in channels.items()],
            "vlans": [_render_svi(campus, name, vlan) for vlan in sorted(switch.svis)],
        },
    }
    if switch.vlans is not None:
        data["vlan"] = {"vlans": [{"id": vlan} for vlan in sorted(switch.vlans)]}
    return data


def _render_port(name, port):
    data = {"type": "GigabitEthernet", "id": name.removeprefix("GigabitEthernet"), "shutdown": port.is_shut}
    if port.channel:
        return data | {"port_channel_id": port.channel, "port_channel_mode": "active"}
    if port.is_desk or port.tagged:
        data["spanning_tree"] = {"portfast_trunk" if port.tagged else "portfast": True}
    return data | {"switchport": _render_switchport(port.settings)}


def _render_switchport(settings):
    if not settings.is_trunk:
        voice = {"voice_vlan": settings.voice} if settings.voice else {}
        return {"mode": "access", "access_vlan": settings.vlan, **voice}

    data = {"mode": "trunk"}
    if settings.vlan != 1:
        data["trunk_native_vlan_id"] = settings.vlan
    if settings.allowed is not None:
        data["trunk_allowed_vlans"] = (
            {"vlans": {"ids": sorted(settings.allowed)}} if settings.allowed else {"none": True}
        )
    return data


def _render_svi(campus, name, vlan):
    switch = campus.switches[name]
    address = {"address": campus.get_address(name, vlan), "address_mask": "255.255.255.0"}
    data = {"id": vlan, "shutdown": vlan in switch.shut_svis, "ipv4": address}
    if switch.routes and campus.has_hsrp:
        data["hsrp"] = {"groups": [{"group_id": vlan, "ip_primary_address": f"10.0.{vlan}.1"}]}
    return data
