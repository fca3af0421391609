"""FRR is also the firewall, which is not managed and may announce a default route. No outage may pass unnoticed.

The switches' tables go to the sample and to the network check, as the XML of a simulated switch. `SIMULATION_SEED` names
the first seed.
"""

import json
import resource
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from copy import deepcopy
from datetime import UTC, datetime
from ipaddress import IPv4Address
from random import Random

import pytest

from gitops_ctl.devices.access.operational.compare import NetworkComparison
from gitops_ctl.devices.access.operational.health import ChangeImpact
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.access.operational.need_routes import ExpectedNeeds, fold_routes, list_queries
from gitops_ctl.devices.consequences.analysis import build_change, find_consequences
from gitops_ctl.devices.consequences.model import Level
from gitops_ctl.devices.consequences.routing.expectations import find_needs, plan_expectations
from gitops_ctl.devices.drivers.iosxe.operational.health import parse_health
from gitops_ctl.devices.drivers.iosxe.operational.routing import parse_routing
from gitops_ctl.devices.model.routes import WAY_OUT, RouteNeed, decode_routing, encode_routing
from gitops_ctl.lab.simulators.iosxe.protocol_models import PROTOCOLS
from tests.peers.consequences.test_frr import FIRST_SEED, LABS, NEEDS, compare
from tests.support.devices.consequences.campus import TE
from tests.support.devices.consequences.packet_judge import find_met_needs
from tests.support.devices.consequences.random_routed import ANY, FIREWALL, build_campus, make_change, render_campus
from tests.support.devices.consequences.routed_lab import RoutedLab

pytestmark = [pytest.mark.peers, pytest.mark.ci, pytest.mark.root, pytest.mark.timeout(6000)]

PORT = f"{TE}1/0/20"
SITES = (
    ("announces", 1),
    ("is a neighbor", 1),
    ("runs no OSPF", 1),
    ("announces", 200),
    ("is a neighbor", 200),
    ("announces", None),
)
"""What the firewall does, and the distance of the static default route to it."""
AFTER_DELETION = dict(zip(SITES, ("doubt, harmless", "doubt, undone", "outage", "harmless", "outage"), strict=False))


def build_site(random, distance):
    """Return a campus with OSPF, which core-1 also runs towards the firewall."""
    campus = build_campus(random)
    while not campus.switches["core-1"].runs_ospf:
        campus = build_campus(random)
    core = campus.switches["core-1"]
    core.ports[PORT].area = 0
    core.ports[PORT].is_point_to_point = True
    core.ports[PORT].lists = {}
    core.routes = [(ANY, FIREWALL.ip, distance)] if distance else []
    return campus


def start_firewall(lab, role):
    if role != "runs no OSPF":
        timers = ("ip ospf hello-interval 1", "ip ospf dead-interval 3", "ip ospf retransmit-interval 1")
        port = ("interface port1", *timers, "ip ospf network point-to-point", "exit")
        process = ["router ospf", f"ospf router-id {FIREWALL.ip}", f"network {FIREWALL.network} area 0"]
        process += ["timers throttle spf 0 50 200", "timers throttle lsa all 0", "timers lsa min-arrival 0"]
        lab.firewall.configure(
            "ospfd", [*port, *process, *["default-information originate always"] * (role == "announces")]
        )


def change_border(campus, edit):
    changed = deepcopy(campus)
    core = changed.switches["core-1"]
    match edit:
        case "delete the default route":
            core.routes = []
        case "passive":
            core.ports[PORT].is_passive = True
        case "other hello":
            core.ports[PORT].hello = 2
        case "discard":
            core.routes.append((ANY, "Null0", 150))
    return changed, [edit]


def list_changes(campus, random, count):
    """Yield first the deletion of the default route, then edits at the firewall and random ones in turn."""
    has_static = bool(campus.switches["core-1"].routes)
    yield change_border(campus, "delete the default route" if has_static else "other hello")
    for number in range(1, count):
        if number % 2:
            yield change_border(campus, random.choice(("passive", "other hello", "discard")))
        else:
            yield make_change(campus, random)


def read_state(node, needs):
    """Return FRR's neighbors, and its routes for the prefixes that a worker asks for, as the trees of a reply."""
    asked = {query.prefix for query in list_queries(needs)}
    routes = [
        {
            "prefix": prefix,
            "protocol": {"ospf": "ospfv2", "connected": "direct"}.get(route["protocol"], route["protocol"]),
            "distance": route.get("distance", 0),
            "nextHop": "Null0" if route["nexthops"][0].get("blackhole") else route["nexthops"][0].get("ip", "0.0.0.0"),
        }
        for prefix, candidates in json.loads(node.ask("zebra", "show ip route json")).items()
        for route in candidates
        if prefix in asked and route.get("selected")
    ]
    listed = json.loads(node.ask("ospfd", "show ip ospf neighbor json") or "{}").get("neighbors", {})
    neighbors = [
        {
            "id": IPv4Address(name),
            "address": item["address"],
            "interface": item["ifaceName"],
            "state": "full",
            "holdS": 3,
        }
        for name, own in listed.items()
        for item in own
    ]
    return PROTOCOLS["routing-state"][1]({"default": routes}), PROTOCOLS["ospf-oper-data"][1](neighbors)


def sample_campus(campus, states, needs):
    rendered = render_campus(campus)
    for name, trees in states.items():
        stored = encode_routing(parse_routing(trees, needs), datetime.now(UTC))
        rendered = rendered.sample(name, routing=decode_routing(stored))
    return rendered


def list_route_losses(lab, old, new, found, before):
    """Return what the network check says of the routes of the written switches and their neighbors."""
    change = build_change(old.switches, new, old.cabling)
    may_lose = plan_expectations(change, found) if change else {RouteNeed("", WAY_OUT): []}
    expected = ExpectedNeeds(tuple(may_lose), may_lose)
    written = {name for name, switch in old.switches.items() if switch != new[name]}
    asked = written | {port.peer[0] for name, port in lab.campus.list_links() if name in written}

    def fold(trees):
        entries = [entry for entry in parse_health(trees).value if entry.type == "Route"]
        return NetworkState(fold_routes(entries, expected.needs, ()))

    losses = []
    for name in sorted(asked):
        after = fold(read_state(lab.switches[name], expected.needs))
        losses += NetworkComparison(expected.select_expected(name, fold(before[name])), after, ChangeImpact()).lost
    return losses


def judge_change(lab, old, new, met, states):
    """Return what becomes of a change whose doubts get their consent. A verdict in capitals is a fault."""
    found = find_consequences(old.switches, new, old.cabling)
    now = find_met_needs(lab)
    verdicts = compare(found, met, now)
    is_undone = bool(list_route_losses(lab, old, new, found, states))
    doubts = [item for item in found if item.needs_consent and item.level is Level.UNKNOWN]
    doubted = {(item.vlan or item.device, need) for item in doubts for need in NEEDS.get(item.effect, ())}

    if verdicts["false"]:
        return "FALSE OUTAGE"
    if verdicts["missed"] and is_undone:
        return "doubt, undone" if doubts else "undone"
    if verdicts["missed"]:
        return "doubt" if verdicts["missed"] <= doubted else "MISSED"
    if verdicts["outage"] or verdicts["only a risk"]:
        return "outage" if verdicts["outage"] else "risk"
    if is_undone:
        return "FALSE UNDO" if met <= now else "undone"
    return "doubt, harmless" if doubts else "harmless"


def judge_site(seed, changes):
    random = Random(seed)
    site = SITES[seed % len(SITES)]
    campus = build_site(random, site[1])
    needs = list(find_needs(render_campus(campus).switches))
    results = []
    with RoutedLab(campus, firewall_daemons=("zebra", "ospfd")) as lab:
        start_firewall(lab, site[0])
        lab.load(campus)
        lab.settle(quiet_s=6)
        met = find_met_needs(lab)
        assert {(vlan, "route out") for vlan in campus.gateways} <= met, f"seed {seed} does not work: {met}"
        states = {name: read_state(node, needs) for name, node in lab.switches.items()}
        old = sample_campus(campus, states, needs)

        for changed, log in list_changes(campus, random, changes):
            lab.load(changed)
            expected = AFTER_DELETION[site] if log == ["delete the default route"] else None
            verdict = judge_change(lab, old, render_campus(changed).switches, met, states)
            if verdict.isupper() or expected not in (None, verdict):  # a pause can look like convergence
                lab.settle(quiet_s=8)
                verdict = judge_change(lab, old, render_campus(changed).switches, met, states)
            results.append((f"seed {seed}, {site}, {log}", verdict, expected))
            print(*results[-1][:2])
    return results


@pytest.mark.parametrize(("sites", "changes"), [(6, 3), pytest.param(30, 7, marks=pytest.mark.slow)])
def test_no_outage_passes_both_the_hold_and_the_check(sites, changes):
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))  # each TCP probe has a socket
    render_campus(build_site(Random(0), 1))  # the reader of tickets must not load its tables in several threads at once
    with ThreadPoolExecutor(LABS) as pool:
        seeds = range(FIRST_SEED, FIRST_SEED + sites)
        results = [item for own in pool.map(judge_site, seeds, [changes] * sites) for item in own]

    print(dict(Counter(verdict for _, verdict, _ in results)))
    assert [item for item in results if item[1].isupper() or item[2] not in (None, item[1])] == []
