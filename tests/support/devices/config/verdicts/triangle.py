"""Three routers of FRR for the table of verdicts: the edge and the core behind simulated devices, and a provider.

Protocols, timers and pings are real, and stay inside the routers' network namespaces. It needs root.
"""

import json
import re
import sys
from contextlib import ExitStack

from gitops_ctl.lab.simulators.cables import PrefixCounters
from gitops_ctl.lab.simulators.iosxr.configuration import build_view
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.devices.config.frr import Router
from tests.support.devices.config.network import an_interface
from tests.support.devices.config.verdicts.frr_lines import translate_router, translate_switch

SERVICE = "198.51.100.1"
_DAEMONS = ("zebra", "bfdd", "ospfd", "isisd", "bgpd")
_PING = """
import socket, sys
with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as echo:
    echo.settimeout(2)
    try:
        echo.sendto(bytes.fromhex("0800f7ff00000000"), (sys.argv[1], 0))
        print("answered" if echo.recv(99)[20] == 0 else "refused")
    except OSError as error:
        print(error)
"""
_PROVIDER = (
    ("interface lo", f"ip address {SERVICE}/32"),
    ("interface edge", "ip address 10.0.2.2/24"),
    ("interface core", "ip address 10.0.3.2/24", "no shutdown", "ip ospf network point-to-point"),
    ("interface core", "ip ospf hello-interval 1", "ip ospf dead-interval 3"),
    ("router ospf", "ospf router-id 10.255.0.3", "network 10.0.3.0/24 area 0"),
    ("router bgp 64502", "no bgp ebgp-requires-policy", "no bgp network import-check", "timers bgp 1 3"),
    ("router bgp 64502", "network 198.51.100.0/24", "network 203.0.113.0/24", "neighbor 10.0.2.1 remote-as 64501"),
    ("router bgp 64502", *(f"neighbor 10.0.2.1 {setting}" for setting in ("timers connect 1", "solo", "bfd"))),
    ("router bgp 64502", "no neighbor 10.0.2.1 shutdown"),
)
_CORE_ID = "10.255.0.2"
_CORE = (
    ("router ospf", f"ospf router-id {_CORE_ID}"),
    ("interface edge", "isis circuit-type level-1-2"),
    ("router bgp 64500", "network 10.20.0.0/24"),
)
_ADJACENCY = re.compile(
    r"([\d.]{14})\s+Interface: (\w+), Level: (\d), State: (Up|Down|Init).*?Area Address\(es\):\s+(\S+).*?IPv4 Address\(es\):\s+(\S+)",
    re.DOTALL,
)
_OSPF_STATES = {"2-way": "two-way", "exstart": "exchange-start", "deleted": "down"}


def enter(router, *groups):
    """Send each group of commands in the configuration mode."""
    if groups:
        router.send(*(command for group in groups for command in ("configure", *group, "end")))


class _Pings:
    """The addresses that answer. It pings only when it is asked."""

    def __init__(self, router):
        self._router = router

    def __iter__(self):
        if self._router.run(sys.executable, "-IS", "-c", _PING, SERVICE).strip() == "answered":
            yield SERVICE


class DeviceRouter(Router):
    """The `Network` of a simulated switch or router with two ports. `neighbors` has the name behind each link."""

    def __init__(self, **neighbors):
        super().__init__(_DAEMONS)
        self._neighbors, self._ports, self._is_xr = neighbors, {}, False
        self._running, self._lines, self._counters = None, {}, PrefixCounters()

    def attach(self, device):
        self._is_xr = isinstance(device, SimulatedRouter)
        stem = "TenGigE0/0/0/" if self._is_xr else "TenGigabitEthernet1/1/"
        self._ports = {link: f"{stem}{number}" for number, link in enumerate(self._neighbors, start=1)}
        device.network = self
        device.read()

    def configure(self, running):
        if running is self._running:
            return
        links = {port: link for link, port in self._ports.items()}
        lines = dict(translate_router(build_view(running), links) if self._is_xr else translate_switch(running, links))
        gone = [place for place in reversed(self._lines) if place not in lines]
        removed = [
            (*place[:-1], f"no {self._lines[place]}")
            for place in gone
            # A section takes its lines along, and an interface that leaves IS-IS its settings.
            if (len(place) == 1 or place[:1] not in gone) and not self._lines[place].startswith("isis ")
        ]
        added = [(*place[:-1], line) for place, line in lines.items() if self._lines.get(place) != line]
        enter(self, *removed, *added)
        self._running, self._lines = running, lines

    def _show(self, daemon, what):
        return json.loads(self.ask(daemon, f"show {what} json").strip() or "{}")

    def observe(self):
        interfaces = dict(self._list_interfaces())
        return {
            "interfaces": list(interfaces.values()),
            "cdp": [],
            "lldp": [
                {"id": self._neighbors[link], "interface": port["name"]}
                for link, port in interfaces.items()
                if port["oper"] == "up"
            ],
            "bgp": list(self._list_bgp()),
            "ospf": list(self._list_ospf()),
            "isis": list(self._list_isis()),
            "bfd": list(self._list_bfd()),
            "reachable": {"default": _Pings(self)},
        }

    def _list_interfaces(self):
        for link, port in self._ports.items():
            shown = self._show("zebra", f"interface {link}")[link]
            oper = "shut" if shown["administrativeStatus"] == "down" else shown["operationalStatus"]
            address = next(item["address"] for item in shown["ipAddresses"] if "." in item["address"])
            yield link, an_interface(port, oper, address=address.partition("/")[0])

    def _list_bgp(self):
        for address, peer in self._show("bgpd", "bgp neighbors").items():
            family = peer.get("addressFamilyInfo", {}).get("ipv4Unicast", {})
            record = {
                "id": address,
                "state": re.sub("clearing|open.*", "idle", peer["bgpState"].lower()),
                "holdS": peer["bgpTimerHoldTimeMsecs"] // 1000,
                "received": family.get("acceptedPrefixCounter", 0),
                "sent": family.get("sentPrefixCounter", 0),
            }
            code = peer.get("lastErrorCodeSubcode", "")
            if code.startswith("06") and peer.get("lastResetDueTo") == "BGP Notification received":
                record["cease"] = int(code[2:], 16)
            if self._is_xr:
                record = self._counters.count(record | {"state": re.sub("connect|active", "idle", record["state"])})
            yield record

    def _list_ospf(self):
        for name, neighbors in self._show("ospfd", "ip ospf neighbor").get("neighbors", {}).items():
            for neighbor in neighbors:
                state, port = neighbor["converged"].lower(), self._ports[neighbor["ifaceName"].partition(":")[0]]
                record = {"id": name, "address": neighbor["address"], "interface": port, "holdS": 3}
                yield record | {"state": _OSPF_STATES.get(state, state)}

    def _list_isis(self):
        """IOS XR shows an adjacency with its levels, and IOS-XE one for each level.

        FRR shows the levels that the neighbor offers. In use are those of both ends, and level 1 only within an area.
        """
        settings = "\n".join(self._lines.values())
        for name, link, offered, state, area, address in _ADJACENCY.findall(
            self.ask("isisd", "show isis neighbor detail")
        ):
            record = {
                "id": name,
                "address": address,
                "interface": self._ports[link],
                "state": state.lower(),
                "holdS": 3,
            }
            own = self._lines.get((f"interface {link}", "levels"), "")
            usable = "12" if f"net {area}." in settings else "2"
            levels = "".join(level for level in offered.replace("3", "12") if level in own and level in usable)
            if not levels:
                continue
            if self._is_xr:
                yield record | {"level": f"isis-levels-{levels}"}
            else:
                system_id = ":".join(re.findall(r"\d\d", name))
                yield from (record | {"id": system_id, "level": f"isis-level-{number}"} for number in levels)

    def _list_bfd(self):
        for peer in self._show("bfdd", "bfd peers"):
            state = "up" if peer["status"] == "up" else "down"
            yield {"ip": peer["peer"], "interface": self._ports["provider"], "state": state}


class Triangle(ExitStack):
    def __init__(self):
        super().__init__()
        self.edge = self.enter_context(DeviceRouter(core="core-1", provider="provider"))
        self.core = self.enter_context(DeviceRouter(edge="access-1", provider="provider"))
        self.provider = self.enter_context(Router(_DAEMONS))
        self.edge.connect("core", self.core, "edge")
        self.edge.connect("provider", self.provider, "edge")
        self.core.connect("provider", self.provider, "core")
        enter(self.edge, ("bgp route-map delay-timer 1",), ("router ospf", "ospf router-id 10.255.0.1"))

    def reset(self, edge, core):
        """Put the routers behind these simulated devices, and take back what an earlier row has entered by hand."""
        self.edge.attach(edge)
        self.core.attach(core)
        enter(self.provider, *_PROVIDER)
        enter(self.core, *_CORE)
        if json.loads(self.core.ask("ospfd", "show ip ospf json"))["routerId"] != _CORE_ID:
            self.core.send("clear ip ospf process")

    def summarize(self):
        """Return what is up on the edge and on the core, by protocol."""
        return {
            (name, protocol): [
                (
                    item.get("id"),
                    item.get("level"),
                    item.get("received"),
                    item.get("sent", 0) - item.get("withdrawn", 0),
                )
                for item in state[protocol]
                if item["state"] in ("established", "full", "up")
            ]
            for name, state in (("edge", self.edge.observe()), ("core", self.core.observe()))
            for protocol in ("bgp", "ospf", "isis", "bfd")
        }


def is_converged(up, *, has_bfd):
    """Return True if a summary has every neighbor of the triangle, and the edge sends prefixes to both of its own."""
    sessions = [len({item[0] for item in items}) for items in up.values()]
    return sessions == [2, 1, 1, int(has_bfd), 1, 2, 1, 0] and all(item[3] for item in up["edge", "bgp"])
