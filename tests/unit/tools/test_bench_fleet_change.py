"""The fleet benchmark counts what it says."""

import json
from collections import Counter
from contextlib import closing

import pytest

from tools.bench.__main__ import BENCHMARKS, parse, select_benchmarks
from tools.bench.campus import build_campus, count_overlaps
from tools.bench.figures import Figure, Report
from tools.bench.fleet_change import AuditTail, describe_request, is_heartbeat
from tools.bench.fleet_change_switches import build_real_switch
from tools.bench.real_switches import build_text

MANAGER = "system:serviceaccount:gitops-ctl-system:manager"


def format_entry(verb, resource, *, user=MANAGER, namespace="network", code=200, **others):
    entry = {"verb": verb, "stage": "ResponseComplete", "user": {"username": user}, "userAgent": "gitops-ctl/1"}
    entry |= {"objectRef": {"resource": resource, "namespace": namespace}, "responseStatus": {"code": code}}
    return json.dumps(entry | others, separators=(",", ":")) + "\n"


def test_each_request_of_the_product_is_counted_once_across_a_rotation(tmp_path):
    log = tmp_path / "audit.log"
    log.write_text(format_entry("get", "earlier"))
    lines = (
        format_entry("patch", "iosxeconfigs", impersonatedUser={"username": "system:serviceaccount:network:sync"}),
        format_entry("patch", "leases", code=409),
        format_entry("update", "leases", namespace="gitops-ctl-system"),
        format_entry("list", "pods", user="gitops-ctl:admin"),
        format_entry("watch", "nodes", stage="ResponseStarted"),
        format_entry("watch", "nodes"),
    )
    with closing(AuditTail(log)) as tail:
        with log.open("a") as stream:
            stream.writelines(lines)
        log.rename(tmp_path / "audit-1.log")
        log.write_text(format_entry("get", "secrets", code=404))
        entries = tail.read() + tail.read()
    assert [(describe_request(entry), is_heartbeat(entry)) for entry in entries] == [
        ("sync patch iosxeconfigs", False),
        ("manager patch leases (conflict)", False),
        ("manager update leases", True),
        ("manager watch nodes", False),
        ("manager get secrets (404)", False),
    ]


def test_the_campus_has_two_cores_ten_pairs_and_access_switches_with_two_uplinks():
    links = Counter(switch for cable in build_campus(200) for switch in cable)
    assert (links[0], links[1], {links[access] for access in range(22, 200)}) == (21, 21, {2})
    assert {links[member] for member in range(2, 22)} == {20, 21}


def test_only_overlapping_writes_of_switches_that_must_be_apart_count():
    assert count_overlaps([(0, 2), (1, 3), (3, 4), (0, 9)], [(0, 1), (1, 2)]) == 1


def test_the_default_is_a_part_of_all_benchmarks():
    assert set(select_benchmarks(parse([]))) < set(select_benchmarks(parse(["--all"]))) == set(BENCHMARKS)


def test_a_figure_is_printed_as_soon_as_it_is_added(capsys):
    Report().add(Figure("one VLAN", "s", (12.0,), (4.0,), "Nornir"))
    assert "one VLAN | 12 s | 4 s, Nornir | 3.00" in capsys.readouterr().err


def test_a_closet_has_2500_lines_and_each_fifth_switch_3900():
    assert [round(build_text(number).count("\n"), -2) for number in range(5)] == [2500, 2500, 2500, 2500, 3900]


@pytest.mark.ci
def test_a_simulated_stack_of_real_size_has_its_vlans_and_authenticates_each_port():
    native = build_real_switch(4, "17.15").read()

    assert len(native.findall("{*}vlan/{*}vlan-list")) == 300
    assert len(native.findall("{*}interface/{*}GigabitEthernet/{*}mab")) == 192
