"""A small office whose distribution switch has all gateways, with three kinds of way out.

    firewall or provider -- dist -- access

The desks are in VLAN 10, the phones in 20, the servers in 30, and access is managed in 99.
"""

from dataclasses import replace
from functools import cache

from tests.support.devices.consequences.campus import TE, Campus
from tests.support.devices.consequences.routed import give_desk, route_port

DESKS = "192.0.2.0 0.0.0.63"
SERVERS = "198.51.100.0 0.0.0.63"
PROVIDER = "203.0.113.1"
_GATEWAYS = {10: "192.0.2.1", 20: "192.0.2.65", 30: "198.51.100.1", 99: "192.0.2.129"}
_TRUNK = "switchport mode trunk; switchport trunk allowed vlan 10,20,30,99"


def name_held(found):
    return {item.name for item in found if item.needs_consent}


def unmanage(campus, device):
    """Take a switch out of Git. Its cables stay known."""
    return replace(
        campus, configurations={name: data for name, data in campus.configurations.items() if name != device}
    )


@cache
def build_inside():
    """The office with a link to its provider, and no route over it."""
    gateways = "; ".join(f"int vlan{vlan}; ip address {ip} 255.255.255.192" for vlan, ip in _GATEWAYS.items())
    pool = "ip dhcp pool DESKS; network 192.0.2.0 255.255.255.192; default-router 192.0.2.1; dns-server 198.51.100.53"
    vlans = "vtp mode transparent; vlan 10,20,30,99; exit"
    campus = Campus({}).edit(
        f"dist: ip routing; {vlans}; {pool}; {gateways}; int te1/0/1; {_TRUNK}; {route_port('te1/0/4', '203.0.113.2')} + "
        f"access: {vlans}; {give_desk('gi1/0/1', 10)}; {give_desk('gi1/0/2', 20)}; {give_desk('gi1/0/4', 30)}; "
        f"int te1/1/1; {_TRUNK}; int vlan99; ip address 192.0.2.130 255.255.255.192; exit; ip default-gateway 192.0.2.129"
    )
    return campus.cable("dist", f"{TE}1/0/1", "access", f"{TE}1/1/1").cable("dist", f"{TE}1/0/4", "router-isp", "ge-0")


@cache
def build_static():
    return build_inside().edit(f"dist: ip route 0.0.0.0 0.0.0.0 {PROVIDER}")


@cache
def build_nat():
    inside = "; ".join(f"int vlan{vlan}; ip nat inside" for vlan in (10, 20, 30))
    return build_static().edit(
        f"dist: {inside}; int te1/0/4; ip nat outside; exit; ip nat inside source list INSIDE interface te1/0/4 overload; "
        f"ip access-list standard INSIDE; 10 permit 192.0.2.0 0.0.0.127; 20 permit {SERVERS}"
    )


@cache
def build_bgp():
    networks = "; ".join(f"network {ip} mask 255.255.255.192" for ip in ("192.0.2.0", "192.0.2.64", "198.51.100.0"))
    return build_inside().edit(
        f"dist: router bgp 64500; neighbor {PROVIDER} remote-as 64501; address-family ipv4; {networks}; "
        f"neighbor {PROVIDER} activate"
    )
