"""FRR, nftables and the kernel judge the outages that the model finds for random changes of routes and lists.

Each seed is one campus with several changes. `SIMULATION_SEED` names the first seed.
"""

import os
import resource
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from random import Random

import pytest

from gitops_ctl.devices.consequences.analysis import find_consequences, find_outages
from gitops_ctl.devices.consequences.model import Effect, Fault, Level
from tests.support.devices.consequences.packet_judge import find_met_needs
from tests.support.devices.consequences.random_routed import build_campus, make_change, render_campus
from tests.support.devices.consequences.routed_lab import RoutedLab

pytestmark = [pytest.mark.peers, pytest.mark.ci, pytest.mark.root, pytest.mark.timeout(6000)]

FIRST_SEED = int(os.environ.get("SIMULATION_SEED", "1"))
LABS = 15
"""A lab mostly waits for OSPF, so several run at once."""
NEEDS = {
    Effect.DHCP_LOST: {"dhcp"},
    Effect.DNS_LOST: {"dns"},
    Effect.ROUTE_OUT_LOST: {"internet"},
    Effect.TRAFFIC_LOST: {"any", "dns", "internet"},
    Effect.GATEWAY_LOST: {"any", "dns", "internet"},
    Effect.AAA_LOST: {"tacacs"},
}


def ask_model(before, after):
    old = render_campus(before)
    new = render_campus(after).switches
    found = find_consequences(old.switches, new, old.cabling)
    # The guard takes the shorter way, and must hold what the plan shows.
    assert find_outages(old.switches, new, old.cabling) == [item for item in found if item.needs_consent]
    return found


def compare(consequences, before, after):
    """Return the needs of one change by verdict. `before` and `after` are those that the packets showed to be met."""
    found = [item for item in consequences if item.effect in NEEDS]
    lost = before - after
    # A list that stops the Internet and admits other traffic is no outage, unless its implicit deny stops the web.
    outages = {(who, need) for who, need in lost if need not in ("internet", "web", "route out")}
    outages |= {(who, need) for who, need in lost if need == "internet" and (who, "route out") in lost}

    held = set()
    false = set()
    for item in (item for item in found if item.level is Level.OUTAGE):
        needs = {(item.vlan or item.device, need) for need in NEEDS[item.effect]}
        held |= needs
        if item.effect is Effect.ROUTE_OUT_LOST and any(cause.fault == Fault.LIST_DENIES for cause in item.causes):
            needs = {(item.vlan, "web")} if (item.vlan, "web") in lost else needs
        if needs & after or not needs & lost or not item.causes:
            false.add(item.name)

    # The plan names one risk for a VLAN, or else its outages.
    warned = {item.vlan or item.device for item in found if item.level is not Level.UNKNOWN}
    # The lab starts OSPF anew, so what is a risk until its next start is an outage there.
    if any(item.effect is Effect.NEIGHBOR_LOST and item.doubt for item in consequences):
        warned = {item.vlan or item.device for item in found}
    risks = {(who, need) for who, need in outages - held if who in warned}
    return {"outage": outages & held, "only a risk": risks, "missed": outages - held - risks, "false": false}


def judge_campus(seed, changes):
    """Return the verdicts of each change of one campus, with its name."""
    random = Random(seed)
    campus = build_campus(random)
    results = []
    with RoutedLab(campus) as lab:
        lab.load(campus)
        lab.settle()
        before = find_met_needs(lab)
        assert {(vlan, "route out") for vlan in campus.gateways} <= before, f"seed {seed} does not work: {before}"

        for number in range(changes):
            changed, log = make_change(campus, random)
            found = ask_model(campus, changed)
            lab.load(changed)
            verdicts = compare(found, before, find_met_needs(lab))
            if verdicts["missed"] or verdicts["false"]:  # on a busy machine, a pause can look like convergence
                lab.settle(quiet_s=8)
                verdicts = compare(found, before, find_met_needs(lab))
            results.append((f"seed {seed}, change {number}, {log}", verdicts))
            print(results[-1][0], {key: sorted(map(str, needs)) for key, needs in verdicts.items() if needs})
    return results


@pytest.mark.parametrize(
    ("campuses", "changes"),
    [
        (4, 3),
        pytest.param(30, 10, marks=pytest.mark.slow),
        pytest.param(60, 10, marks=[pytest.mark.slow, pytest.mark.soak]),
    ],
)
def test_no_outage_is_missed_and_none_is_false(campuses, changes):
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))  # each TCP probe has a socket
    with ThreadPoolExecutor(LABS) as pool:
        seeds = range(FIRST_SEED, FIRST_SEED + campuses)
        results = [item for own in pool.map(judge_campus, seeds, [changes] * campuses) for item in own]

    wrong = [f"{name}: {verdicts}" for name, verdicts in results if verdicts["missed"] or verdicts["false"]]
    counts = Counter(next((key for key, needs in verdicts.items() if needs), "harmless") for _, verdicts in results)
    needs = Counter(key for _, verdicts in results for key, own in verdicts.items() for _ in own)
    print(f"changes: {dict(counts)}", f"needs: {dict(needs)}", *wrong, sep="\n")
    assert not wrong
    # A sample that is nearly all of one kind would prove little.
    assert min(counts["outage"], counts["harmless"]) > len(results) / 5
