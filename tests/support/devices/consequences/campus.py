"""Small networks for the model of consequences, configured and changed by tickets in IOS text."""

from dataclasses import dataclass, field, replace
from functools import cache

from gitops_ctl.devices.consequences.analysis import find_consequences
from gitops_ctl.devices.consequences.cabling import DeviceSample, PortNeighbor, build_network_cabling
from gitops_ctl.devices.consequences.model import Level
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from gitops_ctl.devices.model.neighbors import Announcement, Capability, NeighborRole

TE, GI = "TenGigabitEthernet", "GigabitEthernet"
VLANS = "vlan 10; name desks; vlan 20; name phones; vlan 50; name guests; vlan 99; name management"
DESKS = "int range gi1/0/1 - 3; switchport mode access; switchport access vlan 10; switchport voice vlan 20"
TRUNK = "switchport mode trunk; switchport trunk allowed vlan 10,20,50,99"


def enter(configuration, text):
    return apply_ticket(configuration, read_ticket(text.replace("; ", "\n")), None).configuration


@dataclass(frozen=True)
class Campus:
    """`cables` has (device, port, peer, port). `samples` replaces fields of the sample of a device.

    The name of a neighbor tells what it announces: `ap-` is a host, `router-` a router, and `desk-` only a switch.
    """

    configurations: dict
    cables: tuple = ()
    samples: dict = field(default_factory=dict)
    declared: tuple = ()

    def edit(self, tickets):
        """Apply `DEVICE: line; line + DEVICE: line`. The name `*` stands for all devices."""
        edited = dict(self.configurations)
        for ticket in tickets.split(" + "):
            target, _, text = ticket.partition(": ")
            for name in edited if target == "*" else [target]:
                edited[name] = enter(edited.get(name, {}), text)
        return replace(self, configurations=edited)

    def cable(self, *cable):
        return replace(self, cables=(*self.cables, cable))

    def uncable(self, device, port):
        return replace(self, cables=tuple(item for item in self.cables if (device, port) not in (item[:2], item[2:])))

    def sample(self, device, **fields):
        return replace(self, samples={**self.samples, device: fields})

    @property
    def switches(self):
        return {name: read_switch(data) for name, data in self.configurations.items()}

    @property
    def cabling(self):
        both = [*self.cables, *((c, d, a, b) for a, b, c, d in self.cables)]
        samples = {}
        for name in self.configurations:
            seen = tuple(_build_neighbor(port, peer, far) for own, port, peer, far in both if own == name)
            samples[name] = DeviceSample(neighbors=seen, is_read=True)._replace(**self.samples.get(name, {}))
        return build_network_cabling(samples, self.declared)

    def judge(self, tickets, waves=()):
        return find_consequences(self.switches, self.edit(tickets).switches, self.cabling, waves)


def _build_neighbor(port, name, far_port):
    kind = name.partition("-")[0]
    announcement = Announcement(name, NeighborRole.HOST if kind == "ap" else NeighborRole.NETWORK)
    capability = {"router": Capability.ROUTER, "desk": Capability.SWITCH}.get(kind, Capability.UNKNOWN)
    return PortNeighbor(port, announcement, far_port, capability)


def name_outages(found):
    return {item.name for item in found if item.level is Level.OUTAGE}


def summarize(found):
    return {(str(item.level), str(item.effect), item.device) for item in found}


def build_closet(number, gateway):
    return enter(
        {},
        f"ip default-gateway {gateway}; int vlan99; ip address 192.0.2.{10 + number} 255.255.255.0; {DESKS}; "
        "exit; ip access-list standard MANAGEMENT; 10 permit 192.0.2.0 0.0.0.255; line vty 0 4; access-class MANAGEMENT in",
    )


def build_gateways(host, *, is_shared):
    lines = ["ip routing"]
    for vlan, subnet in {10: "198.51.100", 20: "203.0.113", 99: "192.0.2"}.items():
        lines += [f"int vlan{vlan}", f"ip address {subnet}.{host} 255.255.255.0"]
        lines += [f"standby {vlan} ip {subnet}.1"] * is_shared + ["ip helper-address 192.0.2.67"] * (vlan != 99)
    return enter({}, "; ".join(lines))


@cache
def build_star():
    """dist-1 routes for three closets with one uplink each. The gateway of the management VLAN is not known."""
    closets = {f"access-{number}": build_closet(number, "192.0.2.254") for number in (1, 2, 3)}
    campus = Campus({"dist-1": build_gateways(1, is_shared=False), **closets})
    campus = campus.edit(f"*: {VLANS} + dist-1: ip route 0.0.0.0 0.0.0.0 192.0.2.254")
    for number in (1, 2, 3):
        campus = campus.edit(f"dist-1: int te1/0/{number}; {TRUNK} + access-{number}: int te1/1/1; {TRUNK}")
        campus = campus.cable("dist-1", f"{TE}1/0/{number}", f"access-{number}", f"{TE}1/1/1")
    return campus


@cache
def build_redundant():
    """An HSRP pair with a port channel, and a router behind dist-1 that is not managed and has the guests' gateway.

    acc-1 and acc-2 have an uplink to each of the pair, and acc-3 has one cable to acc-2. acc-2 learns its VLANs by VTP.
    """
    pair = {f"dist-{number}": build_gateways(number + 1, is_shared=True) for number in (1, 2)}
    campus = Campus(pair | {f"acc-{number}": build_closet(number, "192.0.2.1") for number in (1, 2, 3)})
    for name in ("dist-1", "dist-2", "acc-1", "acc-3"):
        campus = campus.edit(f"{name}: vtp mode transparent; {VLANS}")
    for name in ("acc-1", "acc-2", "acc-3"):
        campus = campus.edit(f"{name}: int gi1/0/4; switchport mode access; switchport access vlan 50")

    for dist in (1, 2):
        campus = campus.edit(
            f"dist-{dist}: spanning-tree vlan 10,20,50,99 priority {4096 * dist}; int po1; {TRUNK}; "
            f"int range te1/0/21 - 22; {TRUNK}; channel-group 1 mode active"
        )
        campus = campus.cable("dist-1", f"{TE}1/0/2{dist}", "dist-2", f"{TE}1/0/2{dist}")
        for acc in (1, 2):
            campus = campus.edit(f"dist-{dist}: int te1/0/{acc}; {TRUNK} + acc-{acc}: int te1/1/{dist}; {TRUNK}")
            campus = campus.cable(f"dist-{dist}", f"{TE}1/0/{acc}", f"acc-{acc}", f"{TE}1/1/{dist}")

    campus = campus.edit(f"acc-2: int gi1/0/48; {TRUNK} + acc-3: int gi1/0/48; {TRUNK}")
    campus = campus.edit("dist-1: int te1/0/24; switchport mode trunk; switchport trunk allowed vlan 50")
    return campus.cable("acc-2", f"{GI}1/0/48", "acc-3", f"{GI}1/0/48").cable(
        "dist-1", f"{TE}1/0/24", "edge", f"{GI}0/0/1"
    )
