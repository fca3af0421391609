"""`gitops-ctl try` with the output of `show ip route` and of the routing neighbors beside the backups."""

import json

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.devices.access.config_text.routes import read_routing_outputs
from gitops_ctl.devices.model.routes import ObservedRoute, RoutingNeighbor
from tests.support.devices.consequences.routed_backups import FIRST, NO_DEFAULT_ROUTE, TO_FIREWALL, write_routed_backups

TABLE = """Codes: L - local, C - connected, S - static, R - RIP, M - mobile, B - BGP
       D - EIGRP, EX - EIGRP external, O - OSPF, IA - OSPF inter area

Gateway of last resort is 198.18.1.1 to network 0.0.0.0

{default}
      198.18.1.0/24 is variably subnetted, 2 subnets, 2 masks
C        198.18.1.0/30 is directly connected, TenGigabitEthernet1/0/24
L        198.18.1.2/32 is directly connected, TenGigabitEthernet1/0/24
"""
STATIC = TABLE.format(default="S*    0.0.0.0/0 [1/0] via 198.18.1.1")
LEARNED = TABLE.format(default="O*E2  0.0.0.0/0 [110/1] via 198.18.1.1, 00:05:35, TenGigabitEthernet1/0/24")
OSPF = """Neighbor ID     Pri   State           Dead Time   Address         Interface
192.0.2.1         0   FULL/  -        00:00:36    198.18.0.2      TenGigabitEthernet1/0/1
"""
EIGRP = """EIGRP-IPv4 Neighbors for AS(1)
H   Address                 Interface              Hold Uptime   SRTT   RTO  Q  Seq
                                                   (sec)         (ms)       Cnt Num
0   198.18.0.2              Te1/0/1                  12 00:04:58   11   100  0  7
"""
FIREWALL = "198.18.9.9        1   FULL/DR         00:00:31    198.18.1.1      TenGigabitEthernet1/0/24\n"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("protocol", "text", "level"),
    [
        ("ospf", "", "unknown"),
        ("ospf", f"core#sh ip ospf nei\n{OSPF}core#", "outage"),
        ("ospf", OSPF, "outage"),
        ("ospf", f"core#show ip ospf neighbor\n{OSPF}{FIREWALL}core#show ip route\n{STATIC}", "unknown"),
        ("ospf", f"core#show ip ospf neighbor Te1/0/1\n{OSPF}", "unknown"),
        ("ospf", f"dist#show ip ospf neighbor\n{OSPF}", "unknown"),
        ("eigrp", f"core#show ip route\n{STATIC}", "unknown"),
        ("eigrp", f"core#show ip eigrp neighbors\n{EIGRP}", "outage"),
    ],
    ids=["none", "alone", "no prompt", "hidden", "one port", "other switch", "only routes", "eigrp"],
)
def test_the_outputs_settle_the_loss_of_the_default_route(tmp_path, monkeypatch, capsys, protocol, text, level):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    folder = write_routed_backups(tmp_path / "backups", protocol, active=(FIRST, TO_FIREWALL))
    if text:
        (folder / "core-routes.txt").write_text(text)
    assert run(["try", str(folder), *NO_DEFAULT_ROUTE, "-o", "json"]) == 2
    assert json.loads(capsys.readouterr().out)["consequences"][0]["level"] == level


@pytest.mark.ci
def test_two_files_with_different_tables_settle_nothing(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    folder = write_routed_backups(tmp_path / "backups", "ospf", active=(FIRST, TO_FIREWALL))
    (folder / "core-june.txt").write_text(f"core#show ip route\n{LEARNED}")
    assert run(["try", str(folder), *NO_DEFAULT_ROUTE]) == 0

    (folder / "core-july.txt").write_text(f"core#show ip route\n{STATIC}")
    assert run(["try", str(folder), *NO_DEFAULT_ROUTE]) == 2
    assert "core-june.txt" in capsys.readouterr().out


def test_the_last_table_of_a_log_counts():
    routing = read_routing_outputs(f"core#show ip route\n{LEARNED}core#show ip route\n{STATIC}")["core"]
    assert routing == read_routing_outputs(f"core#show ip route\n{STATIC}")["core"]


def test_each_form_of_a_route_is_read():
    routes = """O*E2  0.0.0.0/0 [110/1] via 198.18.1.1, 00:05:35, Vlan900
                [110/1] via 198.18.1.5, 00:05:35, Vlan901
      172.16.0.0/24 is subnetted, 2 subnets
D EX     172.16.10.0 [170/2816] via 198.18.1.1, 1d05h, Vlan900
i L2     172.16.20.0
           [115/10] via 198.18.1.1, Vlan900
B     10.0.0.0/8 [200/0], 3w4d, Null0"""
    text = f"core#show ip route vrf guests\n\nRouting Table: guests\n{TABLE.format(default=routes)}"
    routing = read_routing_outputs(text)["core"]
    assert routing.whole_tables == {"guests"}
    assert routing.routes[:5] == (
        ObservedRoute("guests", "0.0.0.0/0", "OSPF", "198.18.1.1", 110),
        ObservedRoute("guests", "0.0.0.0/0", "OSPF", "198.18.1.5", 110),
        ObservedRoute("guests", "172.16.10.0/24", "EIGRP", "198.18.1.1", 170),
        ObservedRoute("guests", "172.16.20.0/24", "other", "198.18.1.1", 115),
        ObservedRoute("guests", "10.0.0.0/8", "BGP", "", 200),
    )


@pytest.mark.parametrize(
    "text",
    [f"core#show ip route static\n{STATIC}", f"core#show ip route\n{STATIC}O  10.0.0.300/24 [110/2] via 198.18.1.1\n"],
    ids=["a part", "damaged"],
)
def test_a_table_that_is_not_whole_proves_no_absence(text):
    assert not read_routing_outputs(text)["core"].whole_tables


def test_a_command_without_output_shows_that_there_is_no_neighbor():
    routing = read_routing_outputs(f"core#show ip ospf neighbor\ncore#show ip eigrp vrf a neighbors\n{EIGRP}")["core"]
    assert routing.neighbors == (RoutingNeighbor("EIGRP", "198.18.0.2"),)
    assert routing.lists_neighbors("OSPF", "a")
    assert routing.lists_neighbors("EIGRP", "a")
    assert not routing.lists_neighbors("EIGRP", "")
