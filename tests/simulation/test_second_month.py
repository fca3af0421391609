"""The campus of test_campus.py with ACLs edited by hand, power cuts in each phase of a write, and rotations."""

import itertools
import re

import pytest

from tests.support.devices.campus.network import HOST_PORTS, SWITCHES
from tests.support.devices.campus.second_month import FIRST_COMMUNITY, PHASES, open_second_month
from tests.support.simulation.sizes import FIRST_SEED

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

PACES = (1, 3, 6)


def run_story(home, seed, steps):
    with open_second_month(home, seed) as team:
        team.onboard(pace=PACES[seed % len(PACES)])
        for _ in range(steps):
            team.take_random_step()
    return team.counts


def test_a_short_story_keeps_every_rule(tmp_path):
    assert run_story(tmp_path, 3, 4)["unrelated commits"]


@pytest.mark.soak
@pytest.mark.sampled(2)
@pytest.mark.slow
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 20))
def test_edits_by_hand_power_cuts_and_rotations_keep_every_rule(tmp_path, seed):
    counts = run_story(tmp_path, seed, 12)
    print(dict(counts))
    assert counts["unrelated commits"]


@pytest.mark.slow
def test_a_trap_host_gets_the_new_community(tmp_path):
    def list_hosts(name):
        return sorted(team.read_native(name)["snmp-server"]["host-config"]["ip-community"])

    with open_second_month(tmp_path) as team:
        for name in SWITCHES:
            team.add_trap_host_by_hand(name, "192.0.2.160", FIRST_COMMUNITY)
        team.add_trap_host_by_hand("core", "192.0.2.161", FIRST_COMMUNITY)
        team.add_trap_host_by_hand("core", "192.0.2.162", "only-for-traps")
        team.onboard(pace=6)
        community = team.rotate_community(by_ticket=False)
        team.recover()

        assert list_hosts("access-1") == [("192.0.2.160", community)]
        assert [value for _, value in list_hosts("core")] == [community, community, "only-for-traps"]


@pytest.mark.slow
def test_an_unrelated_commit_lands_after_a_power_cut_in_each_phase_of_a_write(tmp_path):
    with open_second_month(tmp_path) as team:
        team.onboard()
        for phase in PHASES:
            team.lose_switch("access-1", phase)
            team.land_unrelated_commit("access-1")
            team.recover()
    assert team.counts["unrelated commits"] == len(PHASES)


@pytest.mark.slow
def test_a_list_equals_git_after_a_power_cut_in_each_phase_of_its_repair(tmp_path):
    with open_second_month(tmp_path) as team:
        team.onboard()
        for name, phase in zip(itertools.cycle(("access-1", "access-3", "dist-2")), PHASES):
            team.lose_switch_in_repair(name, phase)
            team.land_unrelated_commit(name)
            team.recover()
    assert team.counts["unrelated commits"] == len(PHASES)


@pytest.mark.slow
@pytest.mark.parametrize("phase", ["edit", "proof"])
def test_a_dead_switch_halts_its_commit_and_holds_back_only_its_neighbor(tmp_path, phase):
    def shut_host_port(name):
        team.run("ticket", name, f"interface GigabitEthernet{HOST_PORTS[1]}", "shutdown")
        team.run("commit", "--yes", "--allow-outage")
        return team.system.run("follow", "--timeout", "120")

    with open_second_month(tmp_path) as team:
        team.onboard()
        text = team.describe_port("access-3,core")
        team.run("commit", "--yes")
        team.cut_power_in_write("access-3", PHASES[phase])
        halted = team.run("follow", "--timeout", "1200", codes=(1,))
        assert re.search(r"^core: Halted \(CommitFailed\)", halted.text, re.MULTILINE)
        assert team.read_description("core") != text

        assert shut_host_port("access-1").code == 0
        held = shut_host_port("access-2")
        assert held.code != 0
        assert "gitops-ctl device replace access-3" in held.text
        assert not team.system.network.read("access-2").ports[HOST_PORTS[1]].is_shut

        team.recover()
        assert team.system.network.read("access-2").ports[HOST_PORTS[1]].is_shut
        assert {team.read_description(name) for name in ("access-3", "core")} == {text}


@pytest.mark.slow
def test_a_new_enable_secret_is_three_commands_for_all_switches(tmp_path):
    with open_second_month(tmp_path) as team:
        team.onboard()
        for _ in ("with its commit", "with a new value of the same key"):
            _, consent = team.rotate_enable_secret()
            assert consent.text.count("access-1") == 1
            assert f"{', '.join(sorted(SWITCHES))}:" in consent.text


@pytest.mark.slow
def test_follow_fails_while_a_switch_that_was_off_waits_with_the_old_secrets(tmp_path):
    with open_second_month(tmp_path) as team:
        team.onboard(pace=3)
        team.set_power("access-3", is_on=False)
        team.rotate_community(by_ticket=False)
        team.type_secret_line("common", "enable secret {}", "Another-enable-secret")
        team.run("commit", "--yes")
        team.run("follow", codes=(1,))
        team.run("consent", "waiting", "--only", "management-change", codes=(2,))
        team.run("commit", "--yes")
        team.run("follow", codes=(1,))

        team.set_power("access-3", is_on=True)
        team.run("reconcile", "access-3", codes=(1,))
        assert re.search(r"^access-3: .*ConsentRequired", team.run("follow", codes=(1,)).text, re.MULTILINE)

        team.run("consent", "waiting", "--only", "management-change", codes=(2,))
        team.land()
        team.recover()
        assert {team.read_native(name)["enable"]["secret"]["type"] for name in SWITCHES} == {"0"}


def test_onboard_stores_the_community_and_a_new_value_replaces_it(tmp_path):
    with open_second_month(tmp_path) as team:
        team.onboard()
        files = b"".join(file.read_bytes() for file in team.system.checkout.rglob("*.yaml"))
        assert FIRST_COMMUNITY.encode() not in files
        assert files.count(b"!env SNMP_COMMUNITY_1") == 1

        new = team.rotate_community(by_ticket=False)
        assert team.read_communities() == {name: {new} for name in SWITCHES}


@pytest.mark.slow
@pytest.mark.parametrize("by_ticket", [False, True])
@pytest.mark.parametrize("is_enforced_first", [False, True])
def test_a_switch_that_was_off_loses_the_old_community_too(tmp_path, by_ticket, is_enforced_first):
    with open_second_month(tmp_path) as team:
        team.onboard(pace=3, enforces=is_enforced_first)
        team.set_power("access-3", is_on=False)
        if not is_enforced_first:
            team.run("commit", "--yes", "--enforce")
            team.run("follow", codes=(1,))

        new = team.rotate_community(by_ticket=by_ticket)
        assert team.read_communities()["access-3"] == {FIRST_COMMUNITY}
        team.recover()
        assert team.read_communities() == {name: {new} for name in SWITCHES}


@pytest.mark.slow
def test_a_community_that_the_data_never_had_is_revoked_for_good(tmp_path):
    with open_second_month(tmp_path) as team:
        team.onboard()
        team.add_community_by_hand("access-1", "never-in-git")
        key = team.type_secret_line("access-1", "no snmp-server community {}", "never-in-git")
        assert key in team.land().text
        assert team.read_communities()["access-1"] == {FIRST_COMMUNITY}

        data = team.system.checkout / "data/devices/access-1.nac.yaml"
        data.write_text(re.sub(r" *snmp_server:\n *revoked_communities:\n.*\n", "", data.read_text()))
        team.land()
        assert team.read_communities()["access-1"] == {FIRST_COMMUNITY}


def test_secret_stops_if_a_switch_which_is_only_compared_would_keep_its_community(tmp_path):
    with open_second_month(tmp_path) as team:
        team.onboard(enforces=False)
        assert "no snmp-server community OLD" in team.store("SNMP_COMMUNITY_1", "another-one", codes=(1,)).text
