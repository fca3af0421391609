"""A campus is upgraded over several nights, and then downgraded, with the real commands, manager and workers.

`test_large_nights.py` has the same story at full size. Two switches are off, a canary rolls back, a switch dies, the server
restarts, and configuration changes go on. The verdicts come from the switches. A failure prints what was typed.
"""

import os
import re
from functools import partial

import pytest

from tests.support.devices.campus.system import open_campus_system
from tests.support.devices.nights.system import NightsSystem
from tests.support.devices.nights.team import NEW, NIGHT, OLD, NightsTeam

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

SEED = int(os.environ.get("SIMULATION_SEED", "1"))


def upgrade_in_three_nights(team):
    campus = team.campus
    for name in team.off:
        campus.switches[name].set_power(is_on=False)
    campus.dying.add(team.dead)

    team.skip_to(9)
    plan = team.request(NEW, *NIGHT).text
    assert re.search(r"Expected: \d+ waves in 1 night", plan)
    assert f"Down: {', '.join(sorted(team.off))}." in plan
    canary = re.search(r"^(\S+) +C9500.* canary ", plan, re.MULTILINE)[1]
    campus.faulty[canary] = NEW
    assert team.wait_until_still() == "Scheduled"

    # The first night: the canary loses a link, and returns to its old version.
    assert team.spend_night() == "Halted"
    assert (campus.get_version(canary), len({name for _, name in campus.reloads})) in ((OLD, 1), (OLD, 2))
    campus.faulty.clear()
    team.skip_to(9)
    team.follow_advice()
    assert team.wait_until_still() == "Scheduled"

    # The second night: a switch dies, and the server restarts.
    assert team.spend_night(restarts=True) == "Halted"
    team.skip_to(9)
    team.follow_advice()
    assert team.wait_until_still() == "Scheduled"
    assert team.spend_night() == "Succeeded"

    assert team.list_behind(NEW) == []
    starts = [time for time, _ in campus.reloads]
    assert all(not 4 <= time.hour < 22 for time in starts)
    assert (max(starts) - min(starts)).days < 3
    return canary


def downgrade(team):
    # A switch behind the last one to reload can count as down until it is read again, or its Node is removed.
    team.system.wait(1500)

    team.request(OLD, "--soak", "1m")
    assert team.wait_until_still() == "CanariesPassed"
    team.follow_advice()
    assert team.wait_until_still() == "Succeeded"
    assert team.list_behind(OLD) == []


@pytest.mark.timeout(900)
def test_a_campus_is_upgraded_in_three_nights_and_then_downgraded(tmp_path):
    with open_campus_system(tmp_path, SEED, partial(NightsSystem, size=9)) as system:
        team = NightsTeam(system, tmp_path, SEED)
        try:
            team.onboard()
            canary = upgrade_in_three_nights(team)
            downgrade(team)
        except BaseException:
            print("\n".join(line for line in system.transcript if "    info: " not in line))
            raise

    # The abort left the canary's new packages inactive, so the second approved plan adds and activates them anew.
    repeated = {request: count for request, count in team.campus.requests.items() if count > 1}
    assert repeated == {(canary, "install", OLD): 2, (canary, "activate", OLD): 2}
    assert team.campus.violations == []
    assert team.list_missing_vlans() == []
    assert system.errors == []
