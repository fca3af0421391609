"""Real routers behind simulated switches: FRR in network namespaces. It needs root.

A `SwitchRouter` runs the routing configuration of one switch, and reports FRR's state in the switch's operational data.
The protocols and their timers are real. The translation in both directions is ours, and covers only what the tests use.
"""

import json
import shutil
import socket
import subprocess
import tempfile
from contextlib import ExitStack
from ipaddress import ip_interface
from pathlib import Path

from gitops_ctl.lab.simulators.netconf.tree import get_node
from gitops_ctl.server.processes import build_child_argv
from tests.support.waiting import block_until

UPLINK = "TenGigabitEthernet1/1/2"
_DEVICE = "uplink"
_DAEMONS = ("zebra", "ospfd", "bgpd")


class Router(ExitStack):
    """FRR in a namespace that ends with its processes."""

    def __init__(self, daemons=_DAEMONS):
        super().__init__()
        # Not below tmp_path: the daemons drop their privileges, and the path of a socket must be short.
        self._directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="frr-", dir="/tmp")))
        shutil.chown(self._directory, "frr", "frr")
        (self._directory / "vtysh.conf").touch()
        holder = self._spawn("unshare", "--net", "sh", "-c", "echo $$; exec cat", stdin=subprocess.PIPE)
        self.pid = holder.stdout.readline().strip()
        self._enter = ("nsenter", "--target", self.pid, "--net")
        self.run("ip", "link", "set", "lo", "up")
        self._daemons = {}
        for name in daemons:
            self.start_daemon(name)

    def start_daemon(self, name):
        vty = self._directory / f"{name}.vty"
        vty.unlink(missing_ok=True)
        files = ("-i", f"{self._directory}/{name}.pid", "-z", f"{self._directory}/zserv", "-f", "/dev/null")
        self._daemons[name] = self._spawn(
            *self._enter, f"/usr/lib/frr/{name}", *files, "--vty_socket", str(self._directory), "-P", "0"
        )
        block_until(vty.exists)

    def _spawn(self, program, *arguments, stdin=subprocess.DEVNULL):
        words = shutil.which(program), *arguments
        process = subprocess.Popen(
            build_child_argv(words), stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        )
        self.enter_context(process)
        self.callback(process.kill)
        return process

    def run(self, *words):
        done = subprocess.run([*self._enter, *words], capture_output=True, text=True, check=False)
        assert done.returncode == 0, (words, done.stdout, done.stderr)
        return done.stdout

    def send(self, *commands):
        place = ("--vty_socket", str(self._directory), "--config_dir", str(self._directory))
        return self.run("vtysh", *place, *(word for command in commands for word in ("-c", command)))

    def show(self, what):
        return json.loads(self.send(f"show {what} json").strip() or "{}")

    def ask(self, daemon, command):
        """Return the answer of one daemon, without the cost of starting vtysh."""
        with socket.socket(socket.AF_UNIX) as vty:
            vty.connect(str(self._directory / f"{daemon}.vty"))
            for line in ("enable", command):
                vty.sendall(f"{line}\0".encode())
                answer = b""
                while answer[-4:-1] != bytes(3):  # and then the status
                    answer += (received := vty.recv(65536))
                    assert received, f"{daemon} has ended"
        return answer[:-4].decode()

    def connect(self, name, other, other_name=_DEVICE):
        self.run("ip", "link", "add", name, "up", "type", "veth", "peer", "name", other_name, "netns", other.pid)
        other.run("ip", "link", "set", other_name, "up")


class SwitchRouter(Router):
    """The `Network` of a simulated switch."""

    def __init__(self):
        super().__init__()
        self._native, self._lines = None, {}

    def configure(self, native):
        if native is self._native:
            return
        lines = dict(_translate(native))
        gone = [(*place[:-1], f"no {line}") for place, line in reversed(self._lines.items()) if place not in lines]
        added = [(*place[:-1], line) for place, line in lines.items() if self._lines.get(place) != line]
        if gone or added:
            self.send(*(command for entry in (*gone, *added) for command in ("configure", *entry, "end")))
        self._native, self._lines = native, lines

    def observe(self):
        link = self.show(f"interface {_DEVICE}")[_DEVICE]
        oper = "shut" if link["administrativeStatus"] == "down" else link["operationalStatus"]
        interface = {"name": UPLINK, "oper": oper, "speed": 10**10, "inKbps": 0, "outKbps": 0}
        return {"interfaces": [interface], "cdp": [], "bgp": list(self._list_bgp()), "ospf": list(self._list_ospf())}

    def _list_bgp(self):
        for address, peer in self.show("bgp neighbors").items():
            family = peer.get("addressFamilyInfo", {}).get("ipv4Unicast", {})
            yield {
                "id": address,
                "state": peer["bgpState"].lower().replace("clearing", "idle"),
                "holdS": peer["bgpTimerHoldTimeMsecs"] // 1000,
                "received": family.get("acceptedPrefixCounter", 0),
                "sent": family.get("sentPrefixCounter", 0),
            }

    def _list_ospf(self):
        names = {"2-way": "two-way", "exstart": "exchange-start", "deleted": "down"}
        dead_s = self.show("ip ospf interface").get("interfaces", {}).get(_DEVICE, {}).get("timerDeadSecs", 0)
        for name, (neighbor,) in self.show("ip ospf neighbor").get("neighbors", {}).items():
            state = neighbor["converged"].lower()
            record = {"id": name, "address": neighbor["address"], "interface": UPLINK, "holdS": dead_s}
            yield {**record, "state": names.get(state, state)}


def _translate(native):
    """Yield each line of FRR's configuration, after its sections and a name for the setting."""
    for (name,), route_map in (get_node(native, "route-map") or {}).items():
        for (sequence,), entry in route_map["route-map-without-order-seq"].items():
            yield (f"route-map {name} {sequence}",), f"route-map {name} {entry.get('operation', 'permit')} {sequence}"
    if get_node(native, "router", "router-ospf"):
        yield ("ospf",), "router ospf"
    yield from _translate_uplink(get_node(native, "interface", "TenGigabitEthernet", ("1/1/2",)) or {})
    for (number,), process in (get_node(native, "router", "bgp") or {}).items():
        section = f"router bgp {number}"
        yield (section, "policy"), "no bgp ebgp-requires-policy"
        for (peer,), neighbor in process.get("neighbor", {}).items():
            yield (section, peer), f"neighbor {peer} remote-as {neighbor['remote-as']}"
            yield (section, f"{peer} retry"), f"neighbor {peer} timers connect 1"
        family = get_node(process, "address-family", "no-vrf", "ipv4", ("unicast",), "ipv4-unicast", "neighbor")
        for (peer,), neighbor in (family or {}).items():
            for (direction,), entry in neighbor.get("route-map", {}).items():
                line = f"neighbor {peer} route-map {entry['route-map-name']} {direction}"
                yield (section, "address-family ipv4 unicast", f"{peer} {direction}"), line


def _translate_uplink(interface):
    section = f"interface {_DEVICE}"
    if primary := get_node(interface, "ip", "address", "primary"):
        yield (section, "address"), f"ip address {ip_interface((primary['address'], primary['mask']))}"
    if "shutdown" in interface:
        yield (section, "shutdown"), "shutdown"
    if ospf := get_node(interface, "ip", "router-ospf", "ospf"):
        yield (section, "network"), "ip ospf network point-to-point"
        for timer in ("hello-interval", "dead-interval"):
            yield (section, timer), f"ip ospf {timer} {ospf[timer]}"
        yield (section, "area"), "ip ospf area 0"
