"""`devicesAtOnce`: waves that double, and the devices that the cabling keeps apart."""

import random
from dataclasses import replace
from itertools import combinations

import pytest

from gitops_ctl.api.cisco.network_checks import ChangeGroup
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS
from gitops_ctl.devices.config.model import DeviceState, Pace, read_hostname
from gitops_ctl.devices.config.plan.cabling import REDUNDANCY_DOMAIN, build_cabling
from gitops_ctl.devices.config.plan.canary import CANARY_WAIT
from gitops_ctl.devices.config.plan.pace import compute_limit, forecast_waves
from gitops_ctl.devices.config.plan.state import is_held_by_writes
from gitops_ctl.devices.config.worker.decision import permits_plan
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.model.neighbors import Announcement
from tests.support.devices.config.fleet import FIRST, SECOND, Fleet, a_plan, a_policy, key


def seen_as(names):
    return frozenset(map(Announcement, names))


def build_fleet(links, limit, *, is_harmless=False, unmanaged=()):
    fleet = Fleet(fleet_policy=a_policy(fleet=1, zone=1))
    fleet.pace, fleet.has_default_policy = Pace(key("main"), limit), True
    for name in sorted({name for link in links for name in link} - {*unmanaged}):
        fleet.add(name, plan=a_plan(harmless=is_harmless or None))
        peers = {peer for link in links if name in link for peer in link} - {name}
        fleet.set_device(name, neighbors=seen_as({f"{peer}.example.net" for peer in peers} | {f"phone-of-{name}"}))
    return fleet


def build_campus(blocks, accesses, *, has_cross_links=True):
    """Return the links of two cores, distribution pairs and access switches with two uplinks."""
    links = [("core-1", "core-2")] if has_cross_links else []
    for block in range(blocks):
        pair = (f"dist-{block}a", f"dist-{block}b")
        links += [pair] if has_cross_links else []
        links += [(core, dist) for core in ("core-1", "core-2") for dist in pair]
        links += [(dist, f"access-{number:03}") for dist in pair for number in range(block, accesses, blocks)]
    return links


def list_granted(fleet):
    fleet.reconcile()
    return [name for name, item in fleet.configs.items() if item.grant.reason in SLOT_REASONS and not item.outcome]


def run_waves(fleet):
    waves = []
    while granted := list_granted(fleet):
        waves.append(granted)
        for name in granted:
            fleet.finish(name, "Applied")
    assert all(config.is_settled for config in fleet.configs.values())
    return waves


@pytest.mark.parametrize(("setting", "devices", "limit"), [("25%", 200, 50), ("25%", 7, 1), ("1%", 3, 1), (8, 3, 8)])
def test_a_share_is_rounded_down_to_at_least_one(setting, devices, limit):
    assert compute_limit(setting, devices) == limit


@pytest.mark.ci
def test_a_campus_changes_from_its_edge_in_waves_that_double_and_the_forecast_agrees():
    fleet = build_fleet(build_campus(10, 178), 50)
    changes = [{device: False} for device in fleet.devices]
    forecast = forecast_waves(changes, build_cabling(fleet.devices, {}), fleet.pace, successes=0, doubles=True)
    waves = run_waves(fleet)
    assert [len(wave) for wave in waves[:8]] == [1, 2, 4, 8, 16, 32, 50, 50]
    assert (waves[0], len(waves)) == (["access-000"], 12)
    assert [sorted(device.name for device in wave) for wave in forecast] == waves


def test_a_harmless_change_needs_no_spacing_and_no_known_neighbors():
    fleet = build_fleet(build_campus(1, 3), 4, is_harmless=True)
    fleet.set_device("core-1", neighbors=None)
    assert [len(wave) for wave in run_waves(fleet)] == [1, 2, 4]


def test_a_slot_for_a_harmless_plan_does_not_cover_a_plan_that_turns_out_disruptive():
    fleet = build_fleet([("a", "b"), ("b", "c"), ("a", "c")], 3, is_harmless=True)
    fleet.finish(*list_granted(fleet), "Applied")
    assert list_granted(fleet) == ["b", "c"]
    permitted = [
        permits_plan(fleet.grant("b"), plan, TransactionMode.CONFIRMED_COMMIT)
        for plan in (a_plan(harmless=True), a_plan())
    ]
    assert permitted == [True, False]
    for name in "bc":
        fleet.set(name, plan=a_plan())
    assert list_granted(fleet) == ["b"]
    assert (fleet.grant("b").harmless_only, fleet.grant("c").reason) == (None, "BudgetExhausted")


@pytest.mark.parametrize("neighbors", [None, frozenset(), seen_as({"a-phone"})])
def test_a_device_whose_neighbors_are_unknown_goes_alone(neighbors):
    fleet = build_fleet(build_campus(1, 8), 8)
    fleet.add("spare")
    fleet.set_device("spare", neighbors=neighbors)
    assert ["spare"] in run_waves(fleet)


def test_access_switches_below_an_unmanaged_pair_go_together():
    fleet = build_fleet(build_campus(1, 8), 4, unmanaged=("core-1", "core-2", "dist-0a", "dist-0b"))
    assert [len(wave) for wave in run_waves(fleet)] == [1, 2, 4, 1]


def test_a_neighbor_is_found_by_the_host_name_in_its_configuration():
    links = [("dist", f"access-{number}") for number in range(6)]
    fleet = build_fleet(links, 8)
    for number in range(6):
        fleet.set_device(f"access-{number}", neighbors=seen_as({"ams-d1.example.net"}))
    fleet.set("dist", hostname=read_hostname({"system": {"hostname": "AMS_D1"}}))
    assert ["dist"] in run_waves(fleet)


def test_only_a_whole_sample_of_cdp_and_lldp_gives_neighbors():
    seen = [
        {"id": "Core_1.example.net(FOC123)", "source": "cdp", "interface": "GigabitEthernet0/0/0"},
        {"id": "oob-1", "source": "lldp", "interface": "GigabitEthernet0/0"},
        {"id": "oob-2", "source": "lldp", "interface": "MgmtEth0/RP0/CPU0/0"},
        {"id": "192.0.2.1", "source": "bgp"},
    ]
    whole, partial = (
        DeviceState().with_neighbors(
            {"status": {"healthObservation": {"network": {"complete": is_whole, "neighbors": seen}}}}
        )
        for is_whole in (True, False)
    )
    assert [item.object_name for item in whole.neighbors - whole.out_of_band] == ["core-1.example.net"]
    assert whole.out_of_band == seen_as(["oob-1", "oob-2"])
    assert partial.neighbors is None


def test_a_declared_pair_is_kept_apart_and_a_declared_group_goes_together():
    fleet = build_fleet(build_campus(1, 9), 9)
    for name in ("access-004", "access-005"):
        fleet.set_device(name, labels={**fleet.devices[key(name)].labels, REDUNDANCY_DOMAIN: "wan"})
    for name in ("dist-0a", "dist-0b"):
        fleet.set(name, group=ChangeGroup(name="pair", members=("dist-0a", "dist-0b")))
    waves = run_waves(fleet)
    assert ["dist-0a", "dist-0b"] in waves
    assert not any({"access-004", "access-005"} <= {*wave} for wave in waves)


def test_a_group_is_written_although_it_is_larger_than_the_limit_and_a_grant_was_lost():
    fleet = build_fleet([("a", "b")], 1)
    for name in "ab":
        fleet.set(name, group=ChangeGroup(name="pair", members=("a", "b")))
    fleet.reconcile(lost=["b"])
    assert list_granted(fleet) == ["a", "b"]


def test_a_policy_of_an_administrator_stays_the_upper_bound_with_its_risk_groups():
    fleet = build_fleet(build_campus(1, 12), 8, is_harmless=True)
    fleet.policy, fleet.has_default_policy = a_policy(fleet=3), False
    for name in ("access-004", "access-005"):
        fleet.set_device(name, labels={**fleet.devices[key(name)].labels, "operations.cisco.vk/role": "voice"})
    waves = run_waves(fleet)
    assert max(map(len, waves)) == 3
    assert not any({"access-004", "access-005"} <= {*wave} for wave in waves)


def test_without_the_setting_the_default_policy_allows_one():
    fleet = build_fleet(build_campus(1, 4), 8)
    fleet.pace = None
    assert {len(wave) for wave in run_waves(fleet)} == {1}


def test_an_upgrade_holds_its_neighbors_and_its_partner():
    fleet = build_fleet(build_campus(2, 4, has_cross_links=False), 8)
    fleet.set_device("dist-0a", is_upgrading=True)
    while granted := list_granted(fleet):
        fleet.finish(granted[0], "Applied")
    written = [name for name, config in fleet.configs.items() if config.is_settled]
    assert written == ["access-001", "access-003", "dist-1a", "dist-1b"]


@pytest.mark.parametrize("has_pace", [True, False])
@pytest.mark.parametrize(("dead", "held"), [("access-000", []), ("dist-0a", ["dist-0b"])])
def test_a_switch_that_died_in_its_upgrade_holds_back_only_its_partner(dead, held, has_pace):
    fleet = build_fleet(build_campus(2, 4), 8)
    fleet.pace = fleet.pace if has_pace else None
    fleet.set_device(dead, is_upgrading=True, has_died=True, is_remembered=True)
    while granted := list_granted(fleet):
        fleet.finish(granted[0], "Applied")
    assert [name for name, config in fleet.configs.items() if not config.is_settled] == [dead, *held]
    assert all(f"device replace {dead}" in fleet.configs[name].grant.message for name in held)


def test_a_switch_that_died_in_its_upgrade_keeps_its_place_in_the_policy_of_an_administrator():
    fleet = build_fleet(build_campus(2, 4), 8)
    fleet.has_default_policy = False
    fleet.set_device("access-000", is_upgrading=True, has_died=True)
    assert list_granted(fleet) == []


def list_held_upgrades(fleet):
    return [device.name for device in fleet.devices if is_held_by_writes(device, *fleet.last_plan)]


def test_a_disruptive_write_holds_the_upgrades_of_its_neighbors_from_the_plan_of_its_grant_to_its_end():
    fleet = build_fleet(build_campus(2, 4), 1)
    fleet.reconcile(lost=["access-000"])
    assert list_held_upgrades(fleet) == ["dist-0a", "dist-0b"]
    assert list_granted(fleet) == list_granted(fleet) == ["access-000"]
    assert list_held_upgrades(fleet) == ["dist-0a", "dist-0b"]
    fleet.finish("access-000", "Applied")
    assert list_granted(fleet) == ["access-001"]
    assert list_held_upgrades(fleet) == ["dist-1a", "dist-1b"]


@pytest.mark.parametrize(("is_harmless", "has_pace"), [(True, True), (False, False)])
def test_a_write_that_is_harmless_or_lacks_the_setting_holds_no_upgrade(is_harmless, has_pace):
    fleet = build_fleet(build_campus(1, 2), 4, is_harmless=is_harmless)
    fleet.pace = fleet.pace if has_pace else None
    assert (len(list_granted(fleet)), list_held_upgrades(fleet)) == (1, [])


def test_an_undo_waits_for_the_upgrade_of_a_neighbor_although_the_policy_has_room():
    fleet = build_fleet(build_campus(1, 3), 4)
    fleet.policy, fleet.has_default_policy = a_policy(), False
    fleet.finish(*list_granted(fleet), "Applied")
    fleet.set("access-000", changed_at="2026-02-01T00:00:01Z", is_checked=True)
    failed = list_granted(fleet)[0]
    fleet.finish(failed, "RolledBack")
    harm = fleet.configs[failed].outcome.model_copy(update={"reason": "NetworkDegraded"})
    fleet.set(failed, outcome=harm, is_checked=True)
    fleet.set_device("dist-0a", is_upgrading=True)
    assert fleet.reconcile()[0] == "UndoPending"
    fleet.set_device("dist-0a", is_upgrading=False)
    assert fleet.reconcile()[0] == "Undo"


@pytest.mark.ci
@pytest.mark.parametrize("accesses", [3, 20], ids=["small", "large"])
@pytest.mark.parametrize("is_applied", [True, False])
def test_the_canary_is_the_device_of_the_forecast_although_the_cores_are_ready_first(accesses, is_applied):
    fleet = build_fleet(build_campus(1, accesses), 4)
    edge = [name for name in fleet.configs if name.startswith("access")]
    for name in edge:
        fleet.set(name, plan=None)
        fleet.declare(name, is_outdated=not is_applied, problem="" if is_applied else "differs", drift_policy="revert")
    assert {*list_granted(fleet)} <= {"access-000"}
    for name in reversed(edge):
        fleet.apply_commit(name, FIRST)
        assert {*list_granted(fleet)} <= {"access-000"}
    assert (list_granted(fleet), fleet.grant("access-000").reason) == (["access-000"], "Canary")


def test_the_best_canary_is_not_awaited_for_ever():
    fleet = build_fleet(build_campus(1, 2), 4)
    fleet.set("access-000", plan=None)
    assert (list_granted(fleet), fleet.grant("access-001").reason) == ([], "CanaryPending")
    fleet.now += CANARY_WAIT
    assert list_granted(fleet) == ["access-001"]


@pytest.mark.parametrize("cause", ["unreachable", "unchanged", "other commit"])
def test_a_device_that_cannot_be_the_canary_is_not_awaited(cause):
    fleet = build_fleet(build_campus(1, 2), 4)
    fleet.set("access-000", plan=a_plan(changes=0) if cause == "unchanged" else None)
    if cause == "unreachable":
        fleet.report("access-000", "Blocked")
    elif cause == "other commit":
        fleet.declare("access-000", commit=SECOND)
    assert list_granted(fleet) == ["access-001"]


def test_the_first_failure_halts_the_waves():
    fleet = build_fleet(build_campus(1, 8), 8)
    fleet.finish(*list_granted(fleet), "Applied")
    fleet.finish(list_granted(fleet)[0], "RolledBack")
    assert list_granted(fleet) == []


def build_random_network(rng):
    """Return links, and the pairs of devices that back each other up."""
    links, pairs = [], [("core-1", "core-2")]
    blocks = rng.randint(1, 4)
    # Two cores above a single block look like two access switches, unless they are cabled together.
    links += pairs if blocks == 1 or rng.random() < 0.5 else []
    for block in range(blocks):
        uplinks = [f"dist-{block}{side}" for side in "ab"[: rng.choice((1, 2, 2))]]
        links += [(core, dist) for core in pairs[0] for dist in uplinks]
        if len(uplinks) == 2:
            pairs.append(tuple(uplinks))
            links += [tuple(uplinks)] * rng.randint(0, 1)
        for number in range(rng.randint(1, 6)):
            name = f"access-{block}{number}"
            links += [(dist, name) for dist in (uplinks if number == 0 or rng.random() < 0.7 else uplinks[:1])]
            links += [(name, f"desk-{block}{number}")] * (rng.random() < 0.3)
    return links, pairs


def add_false_paths(fleet, rng):
    """Let every device see a management switch, and an unmanaged neighbor that forwards nothing."""
    has_server, names = rng.random() < 0.5, list(fleet.configs)
    if rng.random() < 0.5:
        fleet.add("oob")
        fleet.set_device("oob", neighbors=seen_as(names))
    for name in names:
        seen = fleet.devices[key(name)].neighbors | seen_as(["oob", "localhost"] if has_server else ["oob"])
        fleet.set_device(name, neighbors=seen, out_of_band=seen_as({"oob"}))


@pytest.mark.ci
@pytest.mark.parametrize(
    "seeds", [range(15), pytest.param(range(15, 120), marks=pytest.mark.soak)], ids=["few", "many"]
)
def test_in_any_cabling_no_two_that_must_be_apart_are_written_together_and_every_change_ends(seeds):
    widest = 0
    for seed in seeds:
        rng = random.Random(seed)
        links, pairs = build_random_network(rng)
        fleet, apart = build_fleet(links, limit := rng.randint(1, 12)), {*map(frozenset, (*links, *pairs))}
        add_false_paths(fleet, rng)
        names = list(fleet.configs)
        unknown, harmless = ({name for name in names if rng.random() < share} for share in (0.08, 0.15))
        for name in names:
            fleet.set(name, plan=a_plan(harmless=name in harmless or None))
            if name in unknown:
                fleet.set_device(name, neighbors=None)
        for _ in range(20 * len(names)):
            fleet.reconcile(lost=rng.sample(names, rng.choice((0, 0, 2))))
            busy = [
                name
                for name, item in fleet.configs.items()
                if not item.outcome and item.grant and item.grant.reason in SLOT_REASONS
            ]
            done = sum(config.is_settled for config in fleet.configs.values())
            assert len(busy) <= min(limit, 1 + done), seed
            for two in map(frozenset, combinations({*busy} - harmless, 2)):
                assert two not in apart, (seed, two)
                assert two.isdisjoint({*unknown, "oob"}), (seed, two)
            widest = max(widest, len(busy))
            for name in busy:
                if fleet.configs[name].is_writing and rng.random() < 0.5:
                    fleet.finish(name, "Applied")
                else:
                    fleet.configs[name] = replace(fleet.configs[name], is_writing=True)
            if done == len(names):
                break
        else:
            pytest.fail(f"the change of seed {seed} did not end")
    assert widest > 4


def start_unplanned_change():
    """Return 20 devices with unknown neighbors and without plans, after the canary and one more have succeeded."""
    fleet = Fleet(fleet_policy=a_policy())
    fleet.pace = Pace(key("main"), 8)
    for number in range(20):
        fleet.add(f"sw{number:02}", plan=None)
    for name in ("sw00", "sw01"):
        fleet.reconcile(lost=[other for other in fleet.configs if other > name])
        fleet.finish(name, "Applied")
    return fleet


def test_devices_without_plans_get_slots_for_a_harmless_change_and_lose_them_for_another():
    fleet = start_unplanned_change()
    assert list_granted(fleet) == list_granted(fleet) == ["sw02", "sw03", "sw04"]
    assert [fleet.grant(name).harmless_only for name in list_granted(fleet)] == [None, True, True]
    assert not permits_plan(fleet.grant("sw03"), a_plan(), TransactionMode.CONFIRMED_COMMIT)
    fleet.set("sw03", plan=a_plan())
    fleet.set("sw04", plan=a_plan(harmless=True))
    assert list_granted(fleet) == ["sw02", "sw04"]


@pytest.mark.ci
def test_slots_before_plans_keep_disruptive_writes_apart():
    harmless_slots = 0
    for seed in range(3):
        rng, links = random.Random(seed), build_campus(2, 14)
        fleet, apart = build_fleet(links, 12), {*map(frozenset, links)}
        harmless = {*rng.sample(list(fleet.configs), 7)}
        for name in fleet.configs:
            fleet.set(name, plan=None)
        fleet.reconcile(lost=[name for name in fleet.configs if name != "access-000"])
        fleet.finish("access-000", "Applied")
        # The uplink has a slot, so the next switch below it gets none for a disruptive change.
        fleet.set("dist-1a", grant=fleet.grant("access-000").model_copy(update={"reason": "Admitted"}))
        fleet.reconcile(lost=[name for name in fleet.configs if name not in ("dist-1a", "access-001")])
        harmless.discard("dist-1a")
        while waiting := [name for name, item in fleet.configs.items() if not item.is_settled]:
            fleet.reconcile(lost=[name for name in waiting if not fleet.grant(name) and rng.random() < 0.8])
            for name in rng.sample(waiting, min(4, len(waiting))):
                config, grant = fleet.configs[name], fleet.grant(name)
                plan = a_plan(harmless=name in harmless or None)
                if config.is_writing:
                    fleet.finish(name, "Applied", spends_slot=True)
                elif grant is not None:
                    harmless_slots += bool(grant.harmless_only and config.plan is None)
                    may_write = grant.state == "Granted" and not grant.lacks_slot(plan)
                    fleet.set(name, plan=plan, is_writing=may_write)
            writing = {name for name, item in fleet.configs.items() if item.is_writing} - harmless
            assert apart.isdisjoint(map(frozenset, combinations(writing, 2))), seed
    assert harmless_slots
