"""`try`, `plan` and the manager's guard judge alike, on backups with lines that NETCONF hides."""

import random
import re

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_FACTS
from gitops_ctl.devices.config.outages import guard
from gitops_ctl.devices.consequences.encoding import encode_consequence
from tests.support.devices.campus.guarded_site import CONSENT
from tests.support.devices.campus.twin_site import open_twin_site
from tests.support.devices.consequences.routed_backups import (
    FIRST,
    NO_DEFAULT_ROUTE,
    SECOND,
    SHUT_FIRST,
    TO_FIREWALL,
    write_routed_backups,
)

pytestmark = [pytest.mark.simulation, pytest.mark.ci, pytest.mark.timeout(600)]

OTHER_TICKETS = (
    ("core", f"interface {SECOND}", "shutdown"),
    ("core", f"interface {TO_FIREWALL}", "shutdown"),
    ("core", "ip route 198.51.100.0 255.255.255.128 Null0"),
    ("core", NO_DEFAULT_ROUTE[1], "ip route 0.0.0.0 0.0.0.0 198.18.1.3"),
    ("dist", "interface Te1/0/4", "switchport trunk allowed vlan 99"),
    ("dist", "interface Te1/0/3", "switchport trunk allowed vlan add 30"),
    ("dist", "interface Vlan10", "no ip helper-address 192.0.2.67"),
    ("iol", "no vlan 10"),
    ("acc", "ip default-gateway 192.0.2.2"),
    ("acc", "vlan 30", "name printers"),
    ("iol", "interface Et0/1", "shutdown"),
)
SEEDS = (1, 2, 3)
FIREWALL = "198.18.1.1"
SHOWN = f"""core#show ip eigrp neighbors
EIGRP-IPv4 Neighbors for AS(1)
H   Address                 Interface              Hold Uptime   SRTT   RTO  Q  Seq
                                                   (sec)         (ms)       Cnt Num
0   {FIREWALL}              Te1/0/24                 12 00:04:58   11   100  0  7
core#show ip route
Codes: L - local, C - connected, S - static, R - RIP, M - mobile, B - BGP

Gateway of last resort is {FIREWALL} to network 0.0.0.0

S*    0.0.0.0/0 [1/0] via {FIREWALL}
"""


def identify(findings):
    """The places differ: they are lines of a ticket, or of the data."""
    return sorted(
        (item["level"], item["device"], item["effect"], item["vlans"], item["message"], bool(item["consent"]))
        for item in findings
    )


@pytest.fixture
def judgements(monkeypatch):
    """What the guard has found, by commit."""
    found = {}
    judge_network = guard.judge_network

    def record(files, question):
        judgement = judge_network(files, question)
        held = [encode_consequence(item, lambda _cause: "", consent="missing") for item in judgement.held]
        found[question.commit] = held
        return judgement

    monkeypatch.setattr(guard, "judge_network", record)
    return found


def compare_judges(site, judgements, ticket):
    """Return the levels of what is held, which all three agree on."""
    code, tried = site.try_ticket(*ticket)
    site.run("ticket", *ticket)
    plan = site.read_plan()
    assert identify(tried["consequences"]) == identify(plan["consequences"]), ticket
    assert (code == 2) == tried["held"] == plan["held"], ticket

    judgements.clear()
    site.run("commit", "--yes")
    site.system.wait(30)
    (held,) = judgements.values()
    assert identify(held) == identify(item for item in plan["consequences"] if item["consent"]), ticket

    site.git("revert", "--no-commit", "HEAD")
    site.run("commit", "--yes")
    site.system.wait(30)
    return {item["level"] for item in held}


def start_session_with_firewall(site, monkeypatch):
    """Give the core a neighbor that no simulator plays, in its sample and in the outputs beside the backups."""
    core = site.system.network.switches["core"]
    observe = core.observe
    link = {"name": TO_FIREWALL, "holdS": 15, "neighbors": [FIREWALL]}

    def observe_session():
        routes = {"default": [{"prefix": "0.0.0.0/0", "nextHop": FIREWALL}]}
        return observe() | {"eigrp": [{"as": 1, "vrf": "", "interfaces": [link]}], "routes": routes}

    monkeypatch.setattr(core, "observe", observe_session)
    (site.backups / "core-routes.txt").write_text(SHOWN)
    site.run("reconcile", "core")
    site.system.wait(30)


@pytest.mark.parametrize("seed", SEEDS)
def test_try_plan_and_the_guard_find_and_hold_the_same(tmp_path, monkeypatch, judgements, seed):
    chosen = random.Random(seed)
    active = ((FIRST,), (FIRST, TO_FIREWALL), (FIRST, SECOND))[seed % 3]
    protocol = ("ospf", "eigrp")[seed % 2]
    backups = write_routed_backups(tmp_path / "backups", protocol, active, chosen.choice(("17.9", "17.12", "17.15")))
    (tmp_path / "home").mkdir()

    with open_twin_site(tmp_path / "home", backups, seed) as site:
        if TO_FIREWALL in active:
            start_session_with_firewall(site, monkeypatch)
        # The twins keep what the backups have.
        site.run("pause", "core", "dist", "acc", "iol")
        site.system.wait(10)
        assert compare_judges(site, judgements, SHUT_FIRST) == (set() if SECOND in active else {"outage"})
        assert compare_judges(site, judgements, NO_DEFAULT_ROUTE) == {"unknown" if TO_FIREWALL in active else "outage"}
        assert compare_judges(site, judgements, ("dist", "interface Te1/0/4", "shutdown")) == {"outage"}
        for ticket in chosen.sample(OTHER_TICKETS, 3):
            compare_judges(site, judgements, ticket)


@pytest.fixture
def site(tmp_path):
    """OSPF runs towards the firewall, which may announce a default route."""
    backups = write_routed_backups(tmp_path / "backups", active=(FIRST, TO_FIREWALL))
    (tmp_path / "home").mkdir()
    with open_twin_site(tmp_path / "home", backups) as site:
        yield site


def has_default_route(site):
    return "198.18.1.1" in str(site.system.network.switches["core"].peek_running()["native"].get("ip", {}).get("route"))


def commit_revert(site, commit="HEAD"):
    site.git("revert", "--no-commit", commit)
    is_held = site.read_plan()["held"]
    site.run("commit", "--yes")
    assert bool(site.list_held()) == is_held
    return is_held


def test_a_doubt_is_held_until_a_consent_but_a_return_is_not(site):
    site.run("ticket", *NO_DEFAULT_ROUTE)
    site.run("commit", "--yes")
    assert (site.list_held(), has_default_route(site)) == ({"core"}, True)

    # The switch never had the held data, so the revert of its revert is no return.
    assert not commit_revert(site)
    assert commit_revert(site)
    site.run(*CONSENT, code=2)
    site.run("commit", "--yes")
    assert (site.list_held(), has_default_route(site)) == (set(), False)

    site.run("ticket", "core", NO_DEFAULT_ROUTE[1].removeprefix("no "))
    site.run("commit", "--yes")
    assert (site.list_held(), has_default_route(site)) == (set(), True)
    assert not commit_revert(site)
    assert not has_default_route(site)


def test_a_return_from_the_first_write_is_not_held_for_a_doubt(tmp_path):
    route = NO_DEFAULT_ROUTE[1].removeprefix("no ")
    backups = write_routed_backups(tmp_path / "backups", active=(FIRST, TO_FIREWALL))
    (backups / "core.cfg").write_text((backups / "core.cfg").read_text().replace(f"{route}\n", ""))
    (tmp_path / "home").mkdir()

    with open_twin_site(tmp_path / "home", backups) as site:
        site.run("ticket", "core", route)
        site.run("commit", "--yes")
        assert (site.list_held(), has_default_route(site)) == (set(), True)
        assert not commit_revert(site)
        assert not has_default_route(site)


def test_a_write_that_waits_is_judged_again_with_new_facts(site):
    site.run("pause", "core", "dist")
    files = [file for file in site.system.checkout.rglob("*.yaml") if ANNOTATION_FACTS in file.read_text()]
    for file in files:
        file.write_text(file.read_text().replace(FIRST, SECOND))
    site.run("commit", "--yes")
    site.run("ticket", *SHUT_FIRST)
    site.run("commit", "--yes")
    assert site.list_held() == set()

    site.git("revert", "--no-commit", "HEAD~")
    site.run("commit", "--yes")
    site.system.wait(30)
    site.run("resume", "core", "dist", "--yes")
    assert site.list_held() == {"core"}


def test_a_doubt_names_the_missing_facts_until_onboard_adds_them(site):
    wake = ("ticket", "core", "router ospf 1", f"no passive-interface {SECOND}")
    assert "line 2" in site.run(*wake, code=1)
    site.run("ticket", "core", "router ospf 1", f"no passive-interface {FIRST}")  # the switch has this one

    (file,) = (file for file in site.system.checkout.rglob("core.yaml") if "CiscoDevice" in file.read_text())
    device = yaml.safe_load(file.read_text())
    facts = device["metadata"]["annotations"].pop(ANNOTATION_FACTS)
    file.write_text(yaml.safe_dump(device))
    site.run("commit", "--yes")
    assert re.search("line 2.*gitops-ctl onboard", site.run(*wake, code=1))

    site.run("ticket", "core", f"interface {SECOND}", "shutdown")
    gaps = [item["device"] for item in site.read_plan()["consequences"] if item["effect"] == "NotModelled"]
    assert gaps == ["core"]

    site.git("restore", ".")
    site.onboard()
    assert yaml.safe_load(file.read_text())["metadata"]["annotations"][ANNOTATION_FACTS] == facts
    site.run("ticket", "core", f"interface {SECOND}", "shutdown")
    assert "NotModelled" not in {item["effect"] for item in site.read_plan()["consequences"]}
