"""A routed campus in network namespaces: FRR finds the routes, nftables has the lists, and the kernel forwards.

It needs root. The namespaces have no link to the machine's own network, and end with their processes.
"""

import ctypes
import json
import os
import socket
import subprocess
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.support.devices.config.frr import Router
from tests.support.devices.consequences.random_routed import ANY, FIREWALL, INSIDE, INTERNET, get_subnet

UNFILTERED_TOS = 0xB8
"""No list stops a packet with this type of service, so it shows whether there is a route."""
HOSTS = (10, 200)
_CLONE_NEWNET = 0x40000000
_QUIET_S = 2.5
"""OSPF has no event for its convergence. No timer of the lab is longer, apart from those whose state shows."""
_STUCK_S = 10
_DEADLINE_S = 90
_SETTINGS = {"ip_forward": 1, "conf/all/rp_filter": 0, "conf/default/rp_filter": 0, "conf/all/send_redirects": 0}
_SETTINGS |= {"conf/default/send_redirects": 0, "conf/all/ignore_routes_with_linkdown": 1}
_libc = ctypes.CDLL(None, use_errno=True)


class Node(Router):
    """A namespace, with FRR if it has daemons."""

    def __init__(self, daemons=()):
        super().__init__(daemons)
        with self.enter_namespace():
            for name, value in _SETTINGS.items():
                Path("/proc/sys/net/ipv4", name).write_text(str(value))

    @contextmanager
    def enter_namespace(self):
        """Move this thread into the namespace. A socket stays in the one where it was made."""
        with Path("/proc/thread-self/ns/net").open() as home, Path(f"/proc/{self.pid}/ns/net").open() as own:
            _set_namespace(own)
            try:
                yield
            finally:
                _set_namespace(home)

    def feed(self, command, lines):
        done = subprocess.run(
            [*self._enter, *command], input="\n".join(lines), capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, (lines, done.stderr)

    def configure(self, daemon, lines):
        """Give one daemon some commands, without the cost of starting vtysh."""
        with socket.socket(socket.AF_UNIX) as vty:
            vty.connect(str(self._directory / f"{daemon}.vty"))
            for line in ("enable", "configure terminal", *lines, "end"):
                vty.sendall(f"{line}\0".encode())
                answer = b""
                while answer[-4:-1] != bytes(3):  # and then the status
                    answer += (received := vty.recv(65536))
                    if not received:
                        raise ConnectionResetError(f"{daemon} has ended")
                assert answer[-1] == 0 or b"already exists" in answer, (line, answer)

    def stop_ospf(self):
        """Leave ospfd without a process. FRR 8.4 can abort here, when a timer runs for the one that it has freed."""
        try:
            self.configure("ospfd", ["no router ospf"])
        except ConnectionError:
            self._daemons["ospfd"].wait(_DEADLINE_S)
            self.start_daemon("ospfd")


def _set_namespace(file):
    if _libc.setns(file.fileno(), _CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def name_device(key):
    """Return the Linux name of an interface."""
    return {"L": "lo", "V": key.lower()}.get(key[0]) or f"port{key.rpartition('/')[2]}"


class RoutedLab(ExitStack):
    """The cables and addresses of one campus. `load` gives it the routes and lists of any version of that campus."""

    def __init__(self, campus, firewall_daemons=()):
        super().__init__()
        self._firewall_daemons = firewall_daemons
        self.campus = campus
        self._undo = {}

    def __enter__(self):
        with ExitStack() as stack:
            campus = self.campus
            self.switches = {name: stack.enter_context(Node(("zebra", "staticd", "ospfd"))) for name in campus.switches}
            self.vlans = {vlan: stack.enter_context(Node()) for vlan in campus.gateways}
            self.firewall = stack.enter_context(Node(self._firewall_daemons))
            # The kernel deletes its next hop objects with their link, and FRR 8.4 does not always make them again.
            for node in self.switches.values():
                node.configure("zebra", ["no zebra nexthop kernel enable"])
            self._connect()
            self.push(stack.pop_all())
        return self

    def _connect(self):
        nodes = {**self.switches, **self.vlans, "firewall": self.firewall}
        lines = {name: [] for name in nodes}
        for vlan, names in self.campus.gateways.items():
            lines[vlan] += [
                "link add hosts up type bridge",
                *(f"addr add {get_subnet(vlan)[host]}/24 dev hosts" for host in HOSTS),
            ]
            lines[vlan] += [f"link set {name} master hosts up" for name in names]
            lines[vlan].append(
                f"route add default via {self.campus.switches[names[0]].ports[f'Vlan{vlan}'].address.ip}"
            )
        lines["firewall"] += [f"addr add {FIREWALL} dev port1", "link set port1 up", f"addr add {INTERNET}/32 dev lo"]
        lines["firewall"].append(f"route add {INSIDE} via {FIREWALL.ip + 1}")

        for name, switch in self.campus.switches.items():
            cables = []
            for key, port in switch.ports.items():
                device = name_device(key)
                lines[name] += [f"addr add {port.address} dev {device}", f"link set {device} up"]
                if port.vlan:
                    cables.append(f"link add {device} type veth peer name {name} netns {nodes[port.vlan].pid}")
                elif port.peer and name < port.peer[0]:
                    far = "port1" if port.peer[0] == "firewall" else name_device(port.peer[1])
                    cables.append(f"link add {device} type veth peer name {far} netns {nodes[port.peer[0]].pid}")
            nodes[name].feed(("ip", "-batch", "-"), cables)
        for name, node in nodes.items():
            node.feed(("ip", "-batch", "-"), lines[name])
        for node in self.vlans.values():
            with node.enter_namespace():
                Path("/proc/sys/net/ipv4/ip_forward").write_text("0")

    def load(self, campus):
        """Start OSPF anew on all switches, so that nothing of the last version stays, and wait for its routes."""
        for (name, daemon), lines in self._undo.items():
            self.switches[name].configure(daemon, lines)
            if daemon == "ospfd":
                self.switches[name].stop_ospf()
        self._undo = {}
        for name, switch in campus.switches.items():
            old = self.campus.switches[name].ports
            node = self.switches[name]
            if toggled := {key: port for key, port in switch.ports.items() if port.is_shut != old[key].is_shut}:
                states = (
                    f"link set {name_device(key)} {'down' if port.is_shut else 'up'}" for key, port in toggled.items()
                )
                node.feed(("ip", "-batch", "-"), states)
            node.feed(("nft", "-f", "-"), _list_rules(switch))
        self.campus = campus

        for name, switch in campus.switches.items():
            routes = [f"ip route {prefix} {hop} {distance}" for prefix, hop, distance in switch.routes]
            self.switches[name].configure("staticd", routes)
            self._undo[name, "staticd"] = [f"no {line}" for line in routes]
            if switch.runs_ospf:
                self.switches[name].configure("ospfd", _list_ospf(switch))
                # In FRR 8.4, `no ip ospf passive` on an active interface makes the next `ip ospf passive` do nothing.
                passive = (name_device(key) for key, port in switch.ports.items() if port.is_passive)
                lines = (line for item in passive for line in (f"interface {item}", "no ip ospf passive", "exit"))
                self._undo[name, "ospfd"] = list(lines)
        self.settle()

    def settle(self, quiet_s=_QUIET_S):
        """Wait until no route has changed for a while, and OSPF is idle or stuck, as when a list stops its unicast."""
        if not any(switch.runs_ospf for switch in self.campus.switches.values()):
            quiet_s /= 5
        start = changed = busy = time.monotonic()
        last = None
        while (now := time.monotonic()) < max(changed, min(busy, changed + _STUCK_S)) + quiet_s:
            assert now < start + _DEADLINE_S, "the routes do not settle"
            routes = [_read_routes(node) for node in self.switches.values()]
            if routes != last:
                changed = time.monotonic()
            if any(map(_read_pending, self.switches.values())):
                busy = time.monotonic()
            last = routes
            time.sleep(0.25)


def _read_routes(node):
    return Path(f"/proc/{node.pid}/net/route").read_text()


def _read_pending(node):
    """Return what OSPF is still busy with. A neighbor stays in Init for good if a list stops hellos in one direction."""
    interfaces = json.loads(node.ask("ospfd", "show ip ospf interface json") or "{}").get("interfaces", {})
    neighbors = json.loads(node.ask("ospfd", "show ip ospf neighbor json") or "{}").get("neighbors", {})
    waiting = [name for name, item in interfaces.items() if name.startswith("port") and item.get("state") == "Waiting"]
    states = (item for own in neighbors.values() for item in own)
    return waiting + [
        item["ifaceName"] for item in states if item["converged"] not in ("Full", "Init") or item["retransmitCounter"]
    ]


def _list_ospf(switch):
    for key, port in switch.ports.items():
        yield f"interface {name_device(key)}"
        yield from ["ip ospf passive"] * port.is_passive
        if port.peer:
            yield from (f"ip ospf hello-interval {port.hello}", f"ip ospf dead-interval {3 * port.hello}")
            yield from (f"ip ospf cost {port.cost}", "ip ospf retransmit-interval 1")
            yield f"ip ospf network {'point-to-point' if port.is_point_to_point else 'broadcast'}"
            yield f"ip ospf authentication {'message-digest' if port.has_key else 'null'}"
            yield "ip ospf message-digest-key 1 md5 example"
        yield "exit"

    yield from ("router ospf", f"ospf router-id {switch.ports['Loopback0'].address.ip}")
    yield from ("timers throttle spf 0 50 200", "timers throttle lsa all 0", "timers lsa min-arrival 0")
    yield from (
        f"network {port.address.network} area {port.area}" for port in switch.ports.values() if port.area is not None
    )
    yield from ["default-information originate"] * switch.originates
    yield from (f"redistribute {source}" for source in switch.redistributed)


def _list_rules(switch):
    """Yield the lists for nftables. As in IOS, an outbound one does not filter what the switch sends itself."""
    yield from ("flush ruleset", "add table ip lists")
    for hook in ("input", "forward"):
        yield f"add chain ip lists {hook} {{ type filter hook {hook} priority 0; }}"
        yield f"add rule ip lists {hook} ip dscp {UNFILTERED_TOS >> 2} accept"
    for key, port in switch.ports.items():
        for direction, rules in port.lists.items():
            chain = f"{name_device(key)}_{direction}"
            yield f"add chain ip lists {chain}"
            yield from (f"add rule ip lists {chain} {_format_rule(rule)}" for rule in rules)
            yield f"add rule ip lists {chain} drop"
            for hook in ("input", "forward") if direction == "in" else ("forward",):
                yield f"add rule ip lists {hook} {direction[0]}ifname {name_device(key)} jump {chain}"


def _format_rule(rule):
    words = [] if rule.protocol == "ip" else [f"ip protocol {89 if rule.protocol == 'ospf' else rule.protocol}"]
    words += [f"ip saddr {rule.source}"] * (rule.source != ANY) + [f"ip daddr {rule.destination}"] * (
        rule.destination != ANY
    )
    words += [f"{rule.protocol} dport {rule.port}"] * bool(rule.port)
    words += [f"{rule.protocol} sport {rule.source_port}"] * bool(rule.source_port)
    words += ["tcp flags & (ack | rst) != 0"] * rule.is_established
    return " ".join([*words, "return" if rule.action == "permit" else "drop"])
