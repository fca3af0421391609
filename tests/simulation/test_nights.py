"""A campus is upgraded over several nights, and then downgraded, with the real commands, Git and manager.

A reload takes 20 minutes. Two switches are off, a canary rolls back, a switch dies, the server restarts, and
configuration changes go on. The real workers serve the switches that have a simulator, and scripted ones the others. The
verdicts come from the switches. A failure prints what was typed.
"""

import contextlib
import re
from functools import partial

import pytest

from gitops_ctl.devices.model.policy.evaluate import parse_policy
from tests.support.devices.campus.system import open_campus_system
from tests.support.devices.nights.network import NEW, OLD
from tests.support.devices.nights.system import NightsSystem
from tests.support.devices.nights.team import NightsTeam
from tests.support.simulation.sizes import FIRST_SEED

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(1800)]

SOAK = ("--soak", "1m")


@pytest.fixture(autouse=True)
def _forget_parsed_policies():
    """The shortcuts change how a fleet policy is parsed, and the cache would carry that from one test to the next."""
    parse_policy.cache_clear()
    yield
    parse_policy.cache_clear()


@contextlib.contextmanager
def open_team(home, **campus):
    with open_campus_system(home, FIRST_SEED, partial(NightsSystem, **campus)) as system:
        team = NightsTeam(system, home, FIRST_SEED)
        try:
            team.onboard()
            yield team
        except BaseException:
            print("\n".join(line for line in system.transcript if "    info: " not in line))
            raise

    assert team.campus.violations == []
    assert team.list_missing_vlans() == []
    assert system.errors == []
    assert [line for line in system.transcript if "    warning: " in line] == []


def upgrade_in_three_nights(team, release_dead_switch):
    campus = team.campus
    campus.dying.add(team.dead)
    team.begin_day()
    plan = team.request(NEW, "--at", "22:00", "--until", "04:00", "--repeat", *SOAK)
    assert re.search(r"Expected: \d+ waves in 1 night", plan)
    assert f"Down: {', '.join(sorted(team.off))}." in plan
    canary = re.search(r"^(\S+) +C9500.* canary ", plan, re.MULTILINE)[1]
    campus.faulty[canary] = NEW
    assert team.wait_until_still() == "Scheduled"

    # The first night: the canary loses a link, and returns to its old version.
    assert team.spend_night() == "Halted"
    assert (campus.get_version(canary), len({name for _, name in campus.reloads})) in ((OLD, 1), (OLD, 2))
    assert campus.requests[canary, "abort", NEW] == 1
    campus.faulty.clear()
    team.begin_day()
    team.follow_advice()
    assert team.wait_until_still() == "Scheduled"

    # The second night: a switch dies, and the server restarts.
    assert team.spend_night(restarts=True) == "Halted"
    assert campus.requests[team.dead, "activate", OLD] == 1
    assert not campus.get_switch(team.dead).is_up
    team.begin_day()
    release_dead_switch(team)
    team.follow_advice()
    assert team.wait_until_still() == "Scheduled"
    assert team.spend_night() == "Succeeded"

    assert team.list_behind(NEW) == []
    assert [campus.get_version(name) for name in team.off] == [OLD, OLD]
    starts = [time for time, _ in campus.reloads]
    assert all(not 4 <= time.hour < 22 for time in starts)
    assert (max(starts) - min(starts)).days < 3
    return canary


def downgrade(team):
    """It is requested at once, while a switch behind the last one to reload may still be on record as down."""
    team.follow_advice("upgrade --approve", text=team.request(OLD, "--plan-only", *SOAK))
    assert team.wait_until_still() == "CanariesPassed"
    team.follow_advice()
    assert team.wait_until_still() == "Succeeded"
    assert team.list_behind(OLD) == []


@pytest.mark.parametrize(
    ("size", "simulated", "release_dead_switch"),
    [
        pytest.param(9, 9, NightsTeam.replace_dead_switch, id="9"),
        pytest.param(250, 3, NightsTeam.retire_dead_switch, id="250"),
    ],
)
def test_a_campus_is_upgraded_in_three_nights_and_then_downgraded(tmp_path, size, simulated, release_dead_switch):
    with open_team(tmp_path, size=size, simulated=simulated) as team:
        assert len(team.campus.cables) == size
        canary = upgrade_in_three_nights(team, release_dead_switch)
        downgrade(team)

    # The abort left the canary's new packages inactive, so the second approved plan adds and activates them anew.
    repeated = {request: count for request, count in team.campus.requests.items() if count > 1}
    assert repeated == {(canary, "install", OLD): 2, (canary, "activate", OLD): 2}


def test_a_window_that_is_too_short_repeats_until_the_work_is_done(tmp_path):
    with open_team(tmp_path, size=12, simulated=3) as team:
        team.begin_day()
        plan = team.request(NEW, "--at", "22:00", "--until", "23:00", "--repeat", *SOAK)
        expected = int(re.search(r"in (\d+) nights", plan)[1])

        nights = 0
        standing = team.wait_until_still()
        while standing == "Scheduled" and nights <= expected:
            nights += 1
            standing = team.spend_night()

        assert (standing, team.list_behind(NEW)) == ("Succeeded", [])
        assert nights > 1
        assert abs(nights - expected) <= 1
        assert {time.hour for time, _ in team.campus.reloads} == {22}
