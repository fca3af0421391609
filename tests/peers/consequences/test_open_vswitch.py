"""Open vSwitch judges the outages that the model finds for random changes of random campuses.

Each seed is one campus with several changes. `SIMULATION_SEED` names the first seed.
"""

import os
from collections import Counter
from datetime import UTC, datetime
from random import Random

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.consequences.analysis import find_consequences, find_outages
from gitops_ctl.devices.consequences.cabling import build_network_cabling, read_sample
from gitops_ctl.devices.consequences.model import Effect, Level
from gitops_ctl.devices.consequences.vlans import has_vlan
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.model.port_lists import encode_learned_vlans
from tests.support.devices.consequences.frame_judge import OWN_PORT, FrameJudge, Host
from tests.support.devices.consequences.open_vswitch import start_open_vswitch
from tests.support.devices.consequences.random_campus import MANAGEMENT, ROUTER, add_unmanaged_switches, render_data
from tests.support.devices.consequences.random_edits import build_worn_campus, make_change

pytestmark = [pytest.mark.peers, pytest.mark.ci]

FIRST_SEED = int(os.environ.get("SIMULATION_SEED", "1"))
CHANGES_PER_CAMPUS = 5
NOW = datetime(2026, 11, 30, 12, tzinfo=UTC)


@pytest.fixture
def open_vswitch():
    with start_open_vswitch() as started:
        yield started


def build_device(campus, name):
    """Return the CiscoDevice of a switch, with the neighbors and ports that its worker would have read."""
    cables = [pair for ends in campus.list_live_cables() for pair in (ends, ends[::-1]) if pair[0][0] == name]
    ports = campus.switches[name].ports
    cables += [((name, key), (f"small-{name}-{key[-1]}", "1")) for key, port in ports.items() if port.has_small_switch]
    neighbors = [
        {"source": "cdp", "interface": port, "id": peer, "remoteInterface": far}
        | {"capability": "Router" if peer == ROUTER else "Switch"}
        for (_, port), (peer, far) in cables
    ]
    cabled = {item["interface"] for item in neighbors}
    interfaces = [
        {"name": key, "operUp": port.is_desk or bool(port.tagged) or key in cabled} for key, port in ports.items()
    ]
    # The model itself must leave out the addresses behind other switches.
    learned = encode_learned_vlans({}, {key: port.remembered for key, port in ports.items()}, links=(), now=NOW)
    sample = {"complete": True, "observedAt": to_rfc3339(NOW), "neighbors": neighbors, "interfaces": interfaces}
    return {
        "metadata": {"name": name},
        "spec": {"address": campus.get_address(name, MANAGEMENT)},
        "status": {"healthObservation": {"network": sample | {"learnedVlans": learned}}},
    }


def ask_model(before, after):
    old, new = ({name: read_switch(render_data(state, name)) for name in state.switches} for state in (before, after))
    cabling = build_network_cabling({name: read_sample(build_device(before, name)) for name in before.switches})
    found = find_consequences(old, new, cabling)
    # The guard takes the shorter way, and must hold what the plan shows.
    assert find_outages(old, new, cabling) == [item for item in found if item.needs_consent]
    return found


def list_hosts(consequences):
    for item in consequences:
        if item.effect is Effect.MANAGEMENT_LOST:
            yield Host(item.device, OWN_PORT, MANAGEMENT)
        # Such hosts still reach their gateway. FRR judges what lies beyond it, in test_frr.py.
        elif item.effect not in (Effect.TRAFFIC_LOST, Effect.ROUTE_OUT_LOST, Effect.SUBNETS_LOST):
            yield from (Host(item.device, port, item.vlan) for port in item.ports)


def select_cut_off(before, after):
    """Return the hosts that had a gateway and have none. One in a new VLAN had it if anything on its port had."""
    served = {(host.device, host.port) for host, arrivals in before.items() if arrivals.at_gateway}
    return {
        host
        for host, arrivals in after.items()
        if not arrivals.at_gateway and (before[host].at_gateway if host in before else host[:2] in served)
    }


def select_isolated(earlier, before, after):
    """Return the hosts of a VLAN without any gateway that their switch deletes. They lose only each other."""
    routed = {host.vlan for host, arrivals in earlier.items() if arrivals.at_gateway}
    listed = ((name, switch.vlans) for name, switch in before.switches.items() if switch.vlans is not None)
    deleted = {(name, vlan) for name, vlans in listed for vlan in vlans - after.switches[name].vlans - routed}
    return {host for host in earlier if (host.device, host.vlan) in deleted}


def is_on_trunk(campus, host):
    return host.port != OWN_PORT and bool(campus.switches[host.device].ports[host.port].tagged)


def is_warned(campus, host, found):
    parents = {near[0] for near, far in campus.unmanaged_cables if far[0] == host.device}
    return any(item.device in parents and has_vlan(item.vlans, host.vlan) for item in found)


def judge_change(open_vswitch, before, after):
    """Return the hosts and the consequences of one change, by verdict."""
    arrivals = FrameJudge(open_vswitch, after).follow_hosts()
    earlier = FrameJudge(open_vswitch, before).follow_hosts()
    cut_off = select_cut_off(earlier, arrivals)
    # The worker has read each switch, so it reached even one without a gateway, for as long as that has its address.
    unaddressed = (name for name, switch in after.switches.items() if MANAGEMENT not in switch.svis - switch.shut_svis)
    cut_off |= {Host(name, OWN_PORT, MANAGEMENT) for name in unaddressed}

    found = ask_model(before, after)
    outages = [item for item in found if item.level is Level.OUTAGE]
    named = set(list_hosts(outages))
    cut_off |= named & select_isolated(earlier, before, after)

    # Who is behind a switch that nobody manages is not known. Its VLAN must be named on a switch above it.
    behind = {host for host in cut_off if host.device in before.unmanaged}
    warned = {host for host in behind if is_warned(before, host, found)}
    cut_off -= warned

    # The model cannot see into the router, nor where a cable without a link leads. It must warn of those hosts.
    has_new_cable = not set(after.list_live_cables()) <= set(before.list_live_cables())
    unknowable = {host for host in cut_off - named if has_new_cable or arrivals[host].at_router}
    doubted = unknowable & set(list_hosts(item for item in found if item.doubt))
    return {
        "outage": named & cut_off,
        "on a trunk": {host for host in named & cut_off if is_on_trunk(before, host)},
        "behind a switch": warned,
        "doubted": doubted,
        "false": named - cut_off,
        "missed": cut_off - named - doubted,
        "without a cause": [item for item in outages if not item.causes],
    }


def judge_campuses(open_vswitch, count):
    """Return how many changes got each verdict, and a text for each wrong one."""
    counts = Counter()
    wrong = []
    for seed in range(FIRST_SEED, FIRST_SEED + count):
        random = Random(seed)
        campus = build_worn_campus(random)
        judge = FrameJudge(open_vswitch, campus)
        add_unmanaged_switches(campus, random, {name: judge.select_working(name) for name in campus.switches})
        for number in range(CHANGES_PER_CAMPUS):
            changed, log = make_change(campus, random)
            verdicts = {name: items for name, items in judge_change(open_vswitch, campus, changed).items() if items}
            counts.update(list(verdicts) or ["harmless"])
            for name in verdicts.keys() - {"outage", "on a trunk", "behind a switch", "doubted"}:
                wrong.append(f"seed {seed}, change {number}: {name}: {sorted(verdicts[name])} after {log}")
        open_vswitch.delete_bridges()
    return counts, wrong


@pytest.mark.parametrize(
    "changes",
    [100, pytest.param(500, marks=pytest.mark.slow), pytest.param(1000, marks=[pytest.mark.slow, pytest.mark.soak])],
)
def test_no_outage_is_missed_and_none_is_false(open_vswitch, changes):
    counts, wrong = judge_campuses(open_vswitch, changes // CHANGES_PER_CAMPUS)

    print(dict(counts), *wrong, sep="\n")
    assert not wrong
    # A sample that is nearly all of one kind, or mostly in doubt, would prove little.
    assert min(counts["outage"], counts["harmless"]) > changes / 4
    assert min(counts["on a trunk"], counts["behind a switch"]) > changes / 20
    assert counts["doubted"] < changes / 10
