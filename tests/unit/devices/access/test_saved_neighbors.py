"""The output of `show cdp neighbors` and `show lldp neighbors` in a saved text."""

import pytest

from gitops_ctl.devices.access.config_text.neighbors import read_neighbors

CDP = """\
sw1#sh cdp nei
Capability Codes: R - Router, T - Trans Bridge, B - Source Route Bridge
                  S - Switch, H - Host, I - IGMP, r - Repeater, P - Phone

Device ID        Local Intrfce     Holdtme    Capability  Platform  Port ID
distribution-1.example.net
                 Ten 1/1/1         173             R S I  C9500-40X Twe 1/0/7
old              Gig 1/0/2         140              S I   WS-C2950T-Fas 0/15
SEP00005E005301  Gig 1/0/3         155             H P M  IP Phone  Port 1
ap-1             Gig 1/0/4         120              R T   AIR-AP280 Gig 0
esx-1            Ten 1/1/2         139               S    VMware ES vmnic2

Total cdp entries displayed : 5
"""
CDP_DETAIL = """\
sw1#show cdp neighbors detail
-------------------------
Device ID: core(FOC0000X0AA)
Entry address(es):
  IP address: 192.0.2.1
  IPv6 address: FE80::1  (link-local)
Platform: N9K-C93180YC,  Capabilities: Router Switch CVTA phone port
Interface: TenGigabitEthernet1/1/1,  Port ID (outgoing port): Ethernet1/7
Holdtime : 150 sec
"""
LLDP = """\
sw1#sh lldp ne
Device ID           Local Intf     Hold-time  Capability      Port ID
distribution-1.exampTe1/1/1        120        B,R             Twe1/0/7
Desk Phone 500      Gi1/0/3        120        B,T             0000.5e00.5301
quiet               Gi1/0/5        120                        Gi0/1
"""
LLDP_DETAIL = """\
sw1#show lldp neighbors detail
------------------------------------------------
Local Intf: Te1/1/1
Local Intf service instance: -
Chassis id: 0000.5e00.5302
Port id: Twe1/0/7
System Name: distribution-1.example.net
Enabled Capabilities: B,R
Management Addresses:
    IP: 192.0.2.2
------------------------------------------------
Chassis id: 0000.5e00.5303
Port id: 0
System Name - not advertised

System Description:
Cisco AP Software, ap3g3-k9w8
Enabled Capabilities: B
"""
EXPECTED = {
    CDP: [
        ("distribution-1.example.net", "Ten1/1/1", "Twe 1/0/7", "Network"),
        ("old", "Gig1/0/2", "Fas 0/15", "Network"),
        ("SEP00005E005301", "Gig1/0/3", "Port 1", "Phone"),
        ("ap-1", "Gig1/0/4", "Gig 0", "Host"),
        ("esx-1", "Ten1/1/2", "vmnic2", "Host"),
    ],
    CDP_DETAIL: [("core(FOC0000X0AA)", "TenGigabitEthernet1/1/1", "Ethernet1/7", "Network", "192.0.2.1")],
    LLDP: [
        ("distribution-1.examp", "Te1/1/1", "Twe1/0/7", "Network"),
        ("Desk Phone 500", "Gi1/0/3", "", "Phone"),
        ("quiet", "Gi1/0/5", "Gi0/1", "Network"),
    ],
    LLDP_DETAIL: [
        ("distribution-1.example.net", "Te1/1/1", "Twe1/0/7", "Network", "192.0.2.2"),
        ("0000.5e00.5303", "", "0", "Host"),
    ],
}
SAVED = {
    "as printed": lambda line: line,
    "windows": lambda line: line + "\r",
    "double spaced": lambda line: line + "\n",
    "pager": lambda line: " --More-- " + "\b" * 9 + " " * 8 + "\b" * 9 + line,
    "single spaces": lambda line: " ".join(line.split()),
    "comments": lambda line: f"! {line}",
    "times": lambda line: f"[2026-01-04 10:00:00] {line}",
}


def list_rows(listing):
    neighbors = (item.neighbor for item in listing.neighbors)
    return [(item.id, item.interface, item.remote_interface, item.role, *item.addresses) for item in neighbors]


@pytest.mark.parametrize("save", SAVED.values(), ids=SAVED)
def test_all_four_outputs_are_read_from_one_log(save):
    listing = read_neighbors("\n".join(map(save, "".join(EXPECTED).splitlines())))

    assert list_rows(listing) == [row for rows in EXPECTED.values() for row in rows]
    assert {item.prompt for item in listing.neighbors} == {"sw1"}
    assert listing.unread == []


def test_a_row_that_is_cut_off_is_named():
    listing = read_neighbors(CDP.replace("140              S I   WS-C2950T-Fas 0/15", ""))
    assert (len(listing.neighbors), listing.unread) == (4, [8])


def test_a_configuration_after_a_table_gives_no_neighbors():
    assert len(read_neighbors(LLDP + "version 17.15\ninterface Vlan1\n standby 1 110\n").neighbors) == 3


@pytest.mark.parametrize(
    ("text", "capability"),
    [
        (
            "Device ID  Local Intrfce  Holdtme  Capability  Platform  Port ID\nn  Gig 1/0/1  150  R S I  C9300  Gig 0/1",
            "Router",
        ),
        (
            "Device ID  Local Intrfce  Holdtme  Capability  Platform  Port ID\nn  Gig 1/0/1  150  S I r  C2960  Gig 0/1",
            "Switch",
        ),
        ("Device ID  Local Intf  Hold-time  Capability  Port ID\nn  Gi1/0/1  120  B,R  port1", "Router"),
        ("Device ID  Local Intf  Hold-time  Capability  Port ID\nn  Gi1/0/1  120  port1", ""),
        (
            "Device ID: n\nPlatform: cisco CBS250,  Capabilities: Switch IGMP\nInterface: GigabitEthernet1/0/1,",
            "Switch",
        ),
        ("Local Intf: Gi1/0/1\nChassis id: 1\nSystem Capabilities: B,R\nEnabled Capabilities: B", "Switch"),
    ],
)
def test_a_neighbor_keeps_whether_it_routes(text, capability):
    (listed,) = read_neighbors(text).neighbors
    assert listed.neighbor.capability == capability
