"""Small networks with routes and access lists, for the model of consequences."""

from functools import cache

from tests.support.devices.consequences.campus import GI, TE, Campus

TRUNK = "switchport mode trunk; switchport trunk allowed vlan 10,20,99"
DESK_SUBNET = "198.51.100.0 0.0.0.255"
_SUBNETS = {10: ("198.51.100", "255.255.255.0"), 20: ("203.0.113", "255.255.255.0"), 99: ("192.0.2", "255.255.255.192")}
_PHONES = (
    "ip access-list extended PHONES; 10 permit udp any any eq bootps; 20 permit udp any host 224.0.0.2 eq 1985; "
    f"30 deny ip any {DESK_SUBNET}; 40 permit ip 203.0.113.0 0.0.0.255 any; exit"
)


def route_port(port, address, mask="255.255.255.252"):
    return f"int {port}; no switchport; ip address {address} {mask}; exit"


def give_desk(port, vlan):
    return f"int {port}; switchport mode access; switchport access vlan {vlan}; exit"


def on_pair(text):
    """Return a ticket for both distribution switches."""
    return f"dist-1: {text} + dist-2: {text}"


def apply_list(entries, interface="vlan10", direction="in", name="NEW"):
    """Return the lines that define an extended list and apply it."""
    numbered = "; ".join(f"{10 * number} {entry}" for number, entry in enumerate(entries.split("; "), 1))
    return f"ip access-list extended {name}; {numbered}; int {interface}; ip access-group {name} {direction}; exit"


@cache
def build_unrouted():
    """A core with the servers in VLAN 64, and routed links to an HSRP pair with two closets. No protocol runs yet.

    The desks are in VLAN 10, the phones in 20, and the closets are managed in 99. DHCP is at 192.0.2.67.
    """
    servers = "int vlan64; ip address 192.0.2.65 255.255.255.224; exit"
    campus = Campus({}).edit(f"core: ip routing; vlan 64; exit; {give_desk('te1/0/10', 64)}; {servers}")
    for number in (1, 2):
        dist = f"dist-{number}"
        lines = ["ip routing; vlan 10,20,99; exit", _PHONES, route_port("te1/0/24", f"198.18.0.{4 * number + 2}")]
        for vlan, (prefix, mask) in _SUBNETS.items():
            lines.append(f"int vlan{vlan}; ip address {prefix}.{number + 1} {mask}; standby {vlan} ip {prefix}.1")
            lines += ["ip helper-address 192.0.2.67"] * (vlan != 99) + ["ip access-group PHONES in"] * (vlan == 20)
        campus = campus.edit(f"{dist}: {'; '.join(lines)}; int range te1/0/1 - 2; {TRUNK}; int te1/0/21; {TRUNK}")
        campus = campus.edit(f"core: {route_port(f'te1/0/{number}', f'198.18.0.{4 * number + 1}')}")
        campus = campus.cable(dist, f"{TE}1/0/24", "core", f"{TE}1/0/{number}")

        campus = campus.edit(
            f"acc-{number}: vlan 10,20,99; exit; ip default-gateway 192.0.2.1; int range te1/1/1 - 2; {TRUNK}; exit; "
            f"{give_desk('gi1/0/1', 10)}; {give_desk('gi1/0/2', 20)}; int vlan99; ip address 192.0.2.1{number} 255.255.255.192"
        )
        for other in (1, 2):
            campus = campus.cable(dist, f"{TE}1/0/{other}", f"acc-{other}", f"{TE}1/1/{number}")
    return campus.cable("dist-1", f"{TE}1/0/21", "dist-2", f"{TE}1/0/21")


@cache
def build_ospf():
    """That campus with OSPF, and a list on the vty lines."""
    shared = "router ospf 1; network 198.18.0.0 0.0.0.255 area 0; network 192.0.2.0 0.0.0.255 area 0"
    subnets = f"network {DESK_SUBNET} area 0; network 203.0.113.0 0.0.0.255 area 0"
    passive = "; ".join(f"passive-interface vlan{vlan}" for vlan in _SUBNETS)
    campus = build_unrouted().edit(
        f"core: {shared}; passive-interface vlan64 + {on_pair(f'{shared}; {subnets}; {passive}')}"
    )
    return campus.edit(
        "*: ip access-list standard ADMINS; 10 permit 192.0.2.64 0.0.0.31; line vty 0 4; access-class ADMINS in"
    )


@cache
def build_eigrp():
    """That campus with classic EIGRP."""
    shared = "router eigrp 5; network 198.18.0.0 0.0.0.255; network 192.0.2.0"
    passive = "; ".join(f"passive-interface vlan{vlan}" for vlan in _SUBNETS)
    pair = on_pair(f"{shared}; network 198.51.100.0; network 203.0.113.0; {passive}")
    return build_unrouted().edit(f"core: {shared}; passive-interface vlan64 + {pair}")


def add_firewall(campus):
    """Give the core a default route to a firewall that is not managed. No protocol announces it yet."""
    lines = f"{route_port('te1/0/20', '198.19.0.2')}; ip route 0.0.0.0 0.0.0.0 198.19.0.1"
    return campus.edit(f"core: {lines}").cable("core", f"{TE}1/0/20", "firewall", "port1")


@cache
def build_with_firewall():
    """The OSPF campus with a way out. The core serves DHCP to the desks, with two DNS servers, and all log in by TACACS+."""
    pool = "ip dhcp pool DESKS; network 198.51.100.0 255.255.255.0; default-router 198.51.100.1; dns-server 192.0.2.68 192.0.2.69"
    relay = on_pair("int vlan10; no ip helper-address 192.0.2.67; ip helper-address 192.0.2.65")
    logins = (
        "aaa new-model; tacacs server A; address ipv4 192.0.2.70; tacacs server B; address ipv4 192.0.2.71; exit; "
        "aaa authentication login default group tacacs+ local"
    )
    campus = add_firewall(build_ospf())
    return campus.edit(f"core: router ospf 1; default-information originate; exit; {pool} + {relay} + *: {logins}")


@cache
def build_office():
    """A core that runs OSPF on all its VLANs, also on that of its firewall, with a closet that routes for itself."""
    ospf = "ip routing; router ospf 1; network 10.0.0.0 0.0.255.255 area 0"
    relay = "255.255.255.0; ip helper-address 10.0.60.10; exit"
    campus = Campus({}).edit(
        f"core: {ospf}; default-information originate; exit; vlan 20,60,900; exit; ip route 0.0.0.0 0.0.0.0 10.0.255.1; "
        f"{give_desk('gi1/0/1', 20)}; {give_desk('gi1/0/2', 60)}; {route_port('te1/0/4', '10.0.254.1')}; "
        "int te1/0/10; switchport mode trunk; switchport trunk allowed vlan 900; "
        f"int vlan20; ip address 10.0.20.1 {relay}; int vlan60; ip address 10.0.60.1 {relay}; "
        "int vlan900; ip address 10.0.255.2 255.255.255.248"
        f" + acc-4: {ospf}; exit; vlan 210; exit; {give_desk('gi1/0/1', 210)}; {route_port('te1/1/1', '10.0.254.2')}; "
        f"int vlan210; ip address 10.0.210.1 {relay}"
    )
    return campus.cable("core", f"{TE}1/0/4", "acc-4", f"{TE}1/1/1").cable(
        "core", f"{TE}1/0/10", "firewall", f"{GI}0/1"
    )
