"""Judges who reaches a gateway by following frames through Open vSwitch. It shares no code with the product.

A bridge with loops cannot be traced, so each switch is a bridge of its own, and the cables are walked here. Open vSwitch
decides which ports take and send a frame, and with which tag. It lacks these rules, which are from Cisco's guides:

- A switch forwards only the VLANs that it has, and a trunk's native VLAN only if it is allowed.
- Each member of a port channel that has a link forwards with the settings of the channel.
- PVST uses a link in a VLAN only if it keeps frames in that VLAN both ways, and finds any path that is left.
"""

from typing import NamedTuple

from tests.support.devices.consequences.open_vswitch import BridgePort
from tests.support.devices.consequences.random_campus import GUESTS, KNOWN_VLANS, MANAGEMENT, ROUTER
from tests.support.devices.consequences.random_edits import NEW_VLAN

OWN_PORT = "management"
"""The switch itself, as a trunk for all VLANs. It has the SVIs, and its tag shows which VLAN a frame is in."""


class Host(NamedTuple):
    """A computer or a phone on a port, or the management address of a switch."""

    device: str
    port: str
    vlan: int


class Arrivals(NamedTuple):
    """Whether the broadcast of a host gets to its gateway, and to the port of the router that nobody manages."""

    at_gateway: bool
    at_router: bool


class FrameJudge:
    """One state of a campus."""

    def __init__(self, open_vswitch, campus):
        self._open_vswitch = open_vswitch
        self._campus = campus
        self._switches = campus.switches | campus.unmanaged
        self._bridges = {name: _build_bridge(switch) for name, switch in self._switches.items()}
        self._far_ends = {near: far for ends in campus.list_live_cables() for near, far in (ends, ends[::-1])}
        open_vswitch.add_bridges(tuple(ports.values()) for ports in self._bridges.values())

    def follow_hosts(self):
        """Return where the broadcast of each host arrives. A port that is shut down, or lacks its VLAN, has no host."""
        found = {}
        for name, switch in self._campus.switches.items():
            own = Host(name, OWN_PORT, MANAGEMENT)
            found[own] = self._follow(own, MANAGEMENT) if switch.has_svi(MANAGEMENT) else Arrivals(False, False)
        for name, switch in self._switches.items():
            for key, port in switch.ports.items():
                for vlan, tag in _list_senders(port):
                    found[Host(name, key, vlan)] = self._follow(Host(name, key, vlan), tag)
        return found

    def select_working(self, device):
        """Return the VLANs in which a switch reaches a gateway."""
        vlans = filter(self._switches[device].has_vlan, KNOWN_VLANS)
        return {vlan for vlan in vlans if self._follow(Host(device, OWN_PORT, vlan), vlan).at_gateway}

    def _follow(self, host, tag):
        reached = set()
        router_tags = set()
        waiting = [(host.device, host.port, tag)]
        while waiting:
            device, port, tag = waiting.pop()
            sent = self._flood(device, port, tag)
            if device in reached or (port != OWN_PORT and sent.get(OWN_PORT) != host.vlan):
                continue
            reached.add(device)

            for output, sent_tag in sent.items():
                far = self._far_ends.get((device, output))
                if far and far[0] == ROUTER:
                    router_tags.add(sent_tag)
                elif far and self._passes_back(far, host.vlan):
                    waiting.append((*far, sent_tag))

        switches = (self._switches[name] for name in reached)
        at_svi = any(switch.routes and switch.has_svi(host.vlan) for switch in switches)
        at_subinterface = host.vlan == GUESTS and self._campus.router_tag in router_tags
        return Arrivals(at_svi or at_subinterface, bool(router_tags))

    def _passes_back(self, far, vlan):
        """Return True if a frame from the far end of a cable arrives in the same VLAN."""
        device, port = far
        sent = self._flood(device, OWN_PORT, vlan)
        return port in sent and self._flood(*self._far_ends[far], sent[port]).get(OWN_PORT) == vlan

    def _flood(self, device, port, tag):
        ports = self._bridges[device]
        if port not in ports:
            return {}
        names = list(ports)
        sent = self._open_vswitch.flood(tuple(ports.values()), names.index(port), tag)
        return {names[index]: sent_tag for index, sent_tag in sent.items()}


def _list_senders(port):
    """Return the VLAN of each host on a port, with the tag that it sends."""
    settings = port.settings
    if port.is_shut:
        return []
    if port.is_desk:
        return [(settings.vlan, None), *([(settings.voice, settings.voice)] if settings.voice else [])]
    return [(vlan, vlan) for vlan in port.tagged if settings.allowed is None or vlan in settings.allowed]


def _build_bridge(switch):
    ports = {name: _build_port(switch, port.settings) for name, port in switch.ports.items() if not port.is_shut}
    return {OWN_PORT: BridgePort("trunk"), **{name: port for name, port in ports.items() if port}}


def _build_port(switch, settings):
    """Return a port with the VLANs that its switch has; None if it forwards none."""
    if not settings.is_trunk:
        wanted = (settings.vlan, settings.voice) if settings.voice else (settings.vlan,)
    else:
        wanted = [vlan for vlan in (*KNOWN_VLANS, NEW_VLAN) if settings.allowed is None or vlan in settings.allowed]
    vlans = tuple(sorted(filter(switch.has_vlan, wanted)))

    if settings.vlan not in vlans:
        return BridgePort("trunk", trunks=vlans) if vlans else None
    if settings.is_trunk or settings.voice:
        return BridgePort("native-untagged", settings.vlan, vlans)
    return BridgePort("access", settings.vlan)
