"""Backups of a small routed site, with lines that NETCONF hides.

    firewall -- core == dist -+- acc
                              +- iol    its ports are those of Cisco Modeling Labs

core has the servers and the default route, and dist the gateways of the desks and of management. Two routed links join
them. With `passive-interface default`, only the interfaces in `active` have neighbors.
"""

FIRST, SECOND, TO_FIREWALL = (f"TenGigabitEthernet1/0/{number}" for number in (1, 2, 24))
NO_DEFAULT_ROUTE = ("core", "no ip route 0.0.0.0 0.0.0.0 198.18.1.1")
SHUT_FIRST = ("core", f"interface {FIRST}", "shutdown")
_CABLES = """device,port,neighbor,neighbor port,role
core,Te1/0/1,dist,Te1/0/1,switch
core,Te1/0/2,dist,Te1/0/2,switch
dist,Te1/0/3,acc,Te1/1/1,switch
dist,Te1/0/4,iol,Et0/1,switch
core,Te1/0/24,firewall,port1,firewall
"""
_VLANS = "vlan 10\n name desks\nvlan 99\n name management\n"
_LOGINS = (
    "ip access-list standard ADMINS\n 10 permit 192.0.2.64 0.0.0.31\n"
    "line vty 0 4\n access-class ADMINS in\n transport input ssh\n"
)


def _route(port, address):
    return f"interface {port}\n no switchport\n ip address {address} 255.255.255.252\n"


def _trunk(port):
    return f"interface {port}\n switchport trunk allowed vlan 10,99\n switchport mode trunk\n"


def _host(port, vlan):
    return f"interface {port}\n switchport access vlan {vlan}\n switchport mode access\n spanning-tree portfast\n"


def _closet(desk, uplink, host):
    address = f"interface Vlan99\n ip address 192.0.2.{host} 255.255.255.192\nip default-gateway 192.0.2.1\n"
    return f"{_VLANS}{_host(desk, 10)}{_trunk(uplink)}{address}"


def _process(protocol, networks, active, more=""):
    area = " area 0" if protocol == "ospf" else ""
    lines = [f"router {protocol} 1", *(f" network {network} 0.0.0.255{area}" for network in networks)]
    if active is not None:
        lines += [" passive-interface default", *(f" no passive-interface {port}" for port in active)]
    return "".join(f"{line}\n" for line in lines) + more


def write_routed_backups(folder, protocol="ospf", active=(FIRST,), release="17.12"):
    """Write the backups and the cables. With `active` None, no interface is passive."""
    default = " default-information originate\n" if protocol == "ospf" else " redistribute static\n"
    inner = active and [port for port in active if port != TO_FIREWALL]
    texts = {
        "core": (
            f"ip routing\nvlan 64\n name servers\n{_host('GigabitEthernet1/0/1', 64)}"
            f"{_route(FIRST, '198.18.0.1')}{_route(SECOND, '198.18.0.5')}{_route(TO_FIREWALL, '198.18.1.2')}"
            "interface Vlan64\n ip address 192.0.2.65 255.255.255.224\nip route 0.0.0.0 0.0.0.0 198.18.1.1\n"
            + _process(protocol, ("198.18.0.0", "198.18.1.0", "192.0.2.0"), active, default)
        ),
        "dist": (
            f"ip routing\n{_VLANS}{_route(FIRST, '198.18.0.2')}{_route(SECOND, '198.18.0.6')}"
            f"{_trunk('TenGigabitEthernet1/0/3')}{_trunk('TenGigabitEthernet1/0/4')}"
            "interface Vlan10\n ip address 198.51.100.1 255.255.255.0\n ip helper-address 192.0.2.67\n"
            "interface Vlan99\n ip address 192.0.2.1 255.255.255.192\n"
            + _process(protocol, ("198.18.0.0", "192.0.2.0", "198.51.100.0"), inner)
        ),
        "acc": _closet("GigabitEthernet1/0/1", "TenGigabitEthernet1/1/1", 11),
        "iol": _closet("Ethernet1/0", "Ethernet0/1", 12),
    }
    folder.mkdir(exist_ok=True)
    for name, text in texts.items():
        head = f"version {release}\nhostname {name}\nvtp mode transparent\n"
        (folder / f"{name}.cfg").write_text(f"{head}{text}{_LOGINS}end\n")
    (folder / "cables.csv").write_text(_CABLES)
    return folder
