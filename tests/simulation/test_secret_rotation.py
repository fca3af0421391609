"""A new value of a secret gets the canary and the halt of a commit, with the real commands on a campus."""

import re
import shlex

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.campus.network import SWITCHES
from tests.support.devices.campus.second_month import FIRST_COMMUNITY, open_second_month

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

KEY = "SNMP_COMMUNITY_1"
CANARY = "access-3"


@pytest.fixture
def team(tmp_path):
    with open_second_month(tmp_path) as opened:
        opened.onboard(pace=6)
        yield opened


def list_holders(team, value):
    return {name for name, communities in team.read_communities().items() if value in communities}


def list_edited(team):
    return {name for name in SWITCHES if "edit-config" in team.switches[name].requests}


def refuse_once(team, name):
    team.switches[name].inject(Fault("refuse", "edit-config", tag="bad-element"))


def store(team, value, *, code):
    for switch in team.switches.values():
        switch.requests.clear()
    team.store(KEY, value)
    return team.run("follow", codes=(code,))


@pytest.mark.ci
def test_a_refused_value_reaches_one_switch_and_another_value_ends_the_halt(team):
    refuse_once(team, CANARY)
    store(team, "Refused-Example", code=1)
    team.system.wait(700)
    assert (list_edited(team), list_holders(team, FIRST_COMMUNITY)) == ({CANARY}, set(SWITCHES))
    assert f"gitops-ctl secret {KEY}" in team.run("status", codes=(1,)).text

    # The same value again is no way around the halt.
    store(team, "Refused-Example", code=1)
    assert list_edited(team) == set()

    store(team, "Second-Example", code=0)
    assert list_holders(team, "Second-Example") == set(SWITCHES)
    team.run("status")


def test_the_previous_value_goes_back_after_a_halt_in_a_later_wave(team):
    refuse_once(team, "access-1")
    store(team, "Refused-Example", code=1)
    team.system.wait(120)
    holders = list_holders(team, "Refused-Example")
    assert (CANARY in holders, "core" in holders) == (True, False)

    store(team, FIRST_COMMUNITY, code=0)
    assert (list_holders(team, FIRST_COMMUNITY), list_holders(team, "Refused-Example")) == (set(SWITCHES), set())
    team.run("status")


@pytest.mark.parametrize("way", ["retry", "consent"])
def test_a_success_of_the_same_value_ends_the_halt(team, way):
    refuse_once(team, CANARY)
    store(team, "Second-Example", code=1)
    team.system.wait(60)

    if way == "retry":
        team.run("reconcile", CANARY)
    else:
        shown = team.run("explain", "device/access-2", codes=(0, 1)).text
        team.run(*shlex.split(re.search(r"gitops-ctl (consent halted-change [^`\n]+)", shown)[1]), codes=(2,))
        team.run("commit", "--yes")
    team.system.wait(300)

    assert set(SWITCHES) - list_holders(team, "Second-Example") == (set() if way == "retry" else {CANARY})
