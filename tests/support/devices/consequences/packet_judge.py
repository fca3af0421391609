"""Sends real packets through a routed lab, and says which needs are met. It knows nothing of routes or lists."""

import errno
import selectors
import socket
import struct
from contextlib import ExitStack, suppress
from functools import partial

from tests.support.devices.consequences.random_routed import (
    INTERNET,
    LOGIN_SERVER,
    NAME_SERVERS,
    SERVER_VLAN,
    SERVERS,
    get_subnet,
)
from tests.support.devices.consequences.routed_lab import HOSTS, UNFILTERED_TOS, name_device

_UDP_PORTS = (53, 5000)
_TCP_PORTS = (23, 443, 5000)
_QUIET_S = 0.15
"""The kernel forwards a packet while it is sent, so only ARP takes any time."""


def find_met_needs(lab):
    """Return (VLAN, need) for `dhcp`, `dns`, `any`, `internet`, `web` and `route out`, and (switch, `tacacs`)."""
    with _Probes(lab) as probes:
        for _ in range(2):  # a neighbor that was unreachable in the last version takes a second try
            probes.send_all()
            probes.collect()
    met = probes.met
    for vlan, names in lab.campus.gateways.items():
        if any({(vlan, "heard", name), (vlan, "relayed", name)} <= met for name in names):
            met.add((vlan, "dhcp"))
    return {need for need in met if len(need) == 2}


def _compute_checksum(data):
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    total = (total & 0xFFFF) + (total >> 16)
    return struct.pack("!H", ~(total + (total >> 16)) & 0xFFFF)


def _build_discover():
    """Return a frame from 0.0.0.0, which no ordinary socket of a host with an address sends."""
    header = struct.pack("!BBHHHBBH4s4s", 0x45, 0, 30, 0, 0, 64, socket.IPPROTO_UDP, 0, bytes(4), b"\xff" * 4)
    header = header[:10] + _compute_checksum(header) + header[12:]
    return b"\xff" * 6 + b"\x02" + bytes(5) + b"\x08\x00" + header + struct.pack("!HHHH", 68, 67, 10, 0) + bytes(2)


class _Probes(ExitStack):
    def __init__(self, lab):
        super().__init__()
        self._lab = lab
        self._selector = self.enter_context(selectors.DefaultSelector())
        self.met = set()
        campus = lab.campus
        self._hosts = {str(get_subnet(vlan)[host]): vlan for vlan in campus.gateways for host in HOSTS}

        # Each server sends back what it gets.
        servers = [(lab.vlans[vlan], address) for address, vlan in self._hosts.items()]
        for node, address in (*servers, (lab.firewall, str(INTERNET))):
            for port in _UDP_PORTS:
                self._open(node, (address, port), self._echo)
        self._open(
            lab.switches["core-1"] if campus.has_pools else lab.vlans[SERVER_VLAN], (str(campus.dhcp), 67), self._echo
        )

        self._relays = []
        for vlan in campus.gateways.keys() - {SERVER_VLAN}:
            for name in campus.gateways[vlan]:
                node = lab.switches[name]
                listener = self._open(node, ("255.255.255.255", 67), partial(self._note, {(vlan, "heard", name)}))
                listener.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, name_device(f"Vlan{vlan}").encode())
                own = str(campus.switches[name].ports[f"Vlan{vlan}"].address.ip)
                self._relays.append(self._open(node, (own, 67), partial(self._note, {(vlan, "relayed", name)})))

    def _open(self, node, address, handle, kind=(socket.SOCK_DGRAM, 0)):
        with node.enter_namespace():
            opened = self.enter_context(socket.socket(socket.AF_INET, *kind))
        opened.setblocking(False)
        opened.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        opened.bind(address)
        self._selector.register(
            opened, selectors.EVENT_WRITE if kind[0] == socket.SOCK_STREAM else selectors.EVENT_READ, handle
        )
        return opened

    def send_all(self):
        lab = self._lab
        for relay in self._relays:
            _send(relay, b"?", (str(lab.campus.dhcp), 67))
        for node in lab.vlans.values():
            with node.enter_namespace(), socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as raw:
                raw.sendto(_build_discover(), ("hosts", 0))
        for name, switch in lab.campus.switches.items():
            self._connect(
                lab.switches[name],
                str(switch.ports["Loopback0"].address.ip),
                (str(LOGIN_SERVER), 49),
                {(name, "tacacs")},
            )
        for source, vlan in self._hosts.items():
            self._send_from_host(source, vlan)

    def _send_from_host(self, source, vlan):
        node = self._lab.vlans[vlan]
        udp = self._open(node, (source, 0), partial(self._read_answer, vlan))
        icmp = self._open(node, (source, 0), partial(self._read_pong, vlan), (socket.SOCK_RAW, socket.IPPROTO_ICMP))
        ping = b"\x08\x00" + _compute_checksum(b"\x08" + bytes(7)) + bytes(4)
        for destination in (str(INTERNET), *(address for address, other in self._hosts.items() if other != vlan)):
            _send(icmp, ping, (destination, 0))
            for port in _UDP_PORTS:
                _send(udp, b"?", (destination, port))
            for port in _TCP_PORTS:
                self._connect(node, source, (destination, port), self._name_needs(vlan, destination))

        self._connect(node, source, (str(INTERNET), 443), {(vlan, "web")})
        unfiltered = self._open(node, (source, 0), partial(self._note, {(vlan, "route out")}))
        unfiltered.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, UNFILTERED_TOS)
        _send(unfiltered, b"!", (str(INTERNET), 5000))

    def _name_needs(self, vlan, peer):
        return {(vlan, "any"), (vlan, "internet") if peer == str(INTERNET) else (self._hosts[peer], "any")}

    def _connect(self, node, source, destination, needs):
        """Nothing listens, so the reset that comes back shows that both directions work."""
        if not needs <= self.met:
            opened = self._open(node, (source, 0), partial(self._read_reset, needs), (socket.SOCK_STREAM, 0))
            if opened.connect_ex(destination) == errno.ECONNREFUSED:
                self.met |= needs

    def collect(self):
        while events := self._selector.select(_QUIET_S):
            for key, _ in events:
                key.data(key.fileobj)

    def _echo(self, server):
        data, client = server.recvfrom(64)
        server.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, UNFILTERED_TOS if data == b"!" else 0)
        _send(server, data, client)

    def _note(self, needs, opened):
        opened.recv(64)
        self.met |= needs

    def _read_answer(self, vlan, opened):
        _, (peer, port) = opened.recvfrom(64)
        self.met |= self._name_needs(vlan, peer)
        if port == 53 and peer in map(str, NAME_SERVERS) and self._lab.campus.has_pools and get_subnet(vlan) != SERVERS:
            self.met.add((vlan, "dns"))

    def _read_pong(self, vlan, opened):
        data, (peer, _) = opened.recvfrom(256)
        if data[20] == 0:  # an echo reply, after the IP header
            self.met |= self._name_needs(vlan, peer)

    def _read_reset(self, needs, opened):
        if opened.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNREFUSED:
            self.met |= needs
        self._selector.unregister(opened)
        opened.close()


def _send(opened, data, destination):
    with suppress(OSError):  # the sender has no route
        opened.sendto(data, destination)
