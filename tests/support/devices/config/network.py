"""Routing data for a switch, and the operational state of one that runs every protocol."""

UPLINK, SECOND_UPLINK = "TenGigabitEthernet1/1/1", "TenGigabitEthernet1/1/2"
PEER = "10.0.0.2"


def build_bgp(remote_as=65002, **neighbor):
    return {"routing": {"bgp": {"as_number": 65001, "neighbors": [{"ip": PEER, "remote_as": remote_as, **neighbor}]}}}


def an_interface(name, oper="up", **members):
    return {"name": name, "oper": oper, "speed": 10**9, "inKbps": 0, "outKbps": 0, **members}


def a_bgp_session(address=PEER, state="established", **members):
    return {"id": address, "state": state, "holdS": 180, "sent": 1, "received": 12, **members}


def an_hsrp_group(state="active", **members):
    return {"interface": "Vl10", "group": 10, "virtual": "10.1.10.1", "state": state, **members}


def a_vrrp_group(state="backup", **members):
    defaults = {"master": "10.1.10.3", "priority": 100, "intervalMs": 1000}
    return an_hsrp_group(state) | defaults | members


def an_eigrp_instance(*neighbors, vrf="", **members):
    return {"as": 100, "vrf": vrf, "interfaces": [{"name": UPLINK, "holdS": 15, "neighbors": neighbors, **members}]}


def build_campus_state():
    """Return the keys of `operational` for HSRP, VRRP and EIGRP."""
    return {
        "hsrp": [an_hsrp_group(active="10.1.10.2", standby="10.1.10.3"), an_hsrp_group("init", interface="Vlan20")],
        "vrrp": [a_vrrp_group(), a_vrrp_group("master", virtual="FE80::1", master="FE80::2", reason="preempt")],
        "eigrp": [an_eigrp_instance(PEER), an_eigrp_instance("FE80::2", vrf="guests") | {"family": "ipv6"}],
    }


def build_routed_state(*, has_lacp_state=True):
    """Return the keys of a simulator's `operational`."""
    member = {"interface": SECOND_UPLINK, "partner": "00:00:5e:00:53:01"} | (
        {"state": "bndl"} if has_lacp_state else {}
    )
    desks = [an_interface(f"GigabitEthernet1/0/{number}") for number in range(1, 6)]
    return {
        "interfaces": [
            an_interface(UPLINK, address="10.0.0.1"),
            *map(an_interface, (SECOND_UPLINK, "Port-channel1", "Vlan10")),
            *desks,
        ],
        "cdp": [
            {"id": "core-1", "interface": UPLINK},
            {"id": "phone-1", "interface": "GigabitEthernet1/0/1", "capability": "Host Phone Two-port Mac Relay "},
        ],
        "lldp": [
            {"id": "core-2", "interface": SECOND_UPLINK},
            {"id": "phone-1", "interface": "GigabitEthernet1/0/1", "roles": ("bridge", "telephone")},
        ],
        "bgp": [
            a_bgp_session(),
            a_bgp_session("2001:DB8::2", family="ipv6-unicast"),
            a_bgp_session(family="vpnv4-unicast", vrf="guests"),
            a_bgp_session("10.0.0.9", "idle", holdS=0, sent=0, received=0),
        ],
        "ospf": [
            {"id": "10.255.0.2", "address": PEER, "interface": UPLINK, "state": "full", "holdS": 40},
            {"id": "10.255.0.2", "address": "fe80::2", "interface": UPLINK, "state": "two-way", "holdS": 40},
        ],
        "isis": [{"id": "00:00:00:00:00:0a", "address": PEER, "interface": "Te1/1/1", "state": "up", "holdS": 23}],
        "bfd": [
            {"ip": PEER, "interface": "Te1/1/1", "state": "up"},
            {"ip": "10.9.0.1", "src-ip": "10.0.0.1", "state": "up"},
            {"ip": "10.9.0.1", "vrf": "guests", "src-ip": "10.0.0.1", "state": "down"},
        ],
        "disabledPorts": [],
        "lacp": [member],
        "routes": {"default": ["0.0.0.0/0", "10.1.0.0/16"], "guests": ["10.2.0.0/16"]},
    }


def list_gaps(status):
    """Return the names in `status.checkGaps` by their cause."""
    return {gap["cause"]: gap.get("names", []) for gap in status.get("checkGaps", {}).get("entries", ())}
