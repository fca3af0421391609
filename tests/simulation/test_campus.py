"""A campus in use, judged by its network and not by the product's status.

Each seed is a team that onboards six switches and commits harmless and harmful edits, while switches are slow, off,
reloading or edited by hand, also in their ACL. Some edits cut hosts off, and the team then consents, reverts or commits something else.
Others edit the vty lines, their ACL and method lists, and must not lock an administrator out.
The rules are in tests/support/devices/campus/rules.py. A failure prints all that happened.
"""

import contextlib

import pytest

from tests.support.devices.campus.choices import Answer, Manner
from tests.support.devices.campus.edits import DataEditor
from tests.support.devices.campus.logins import RISKY_LOGIN_EDITS, SOUND_LOGIN_EDITS
from tests.support.devices.campus.network import SWITCHES
from tests.support.devices.campus.system import CampusSystem, PackedCampusSystem, open_campus_system
from tests.support.devices.campus.team import CampusTeam
from tests.support.simulation.sizes import FIRST_SEED

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

CAMPUSES, COMMITS_PER_CAMPUS = 50, 20
PACKED_CAMPUSES = 3


@contextlib.contextmanager
def open_team(home, seed, build=CampusSystem):
    with open_campus_system(home, seed, build) as system:
        team = CampusTeam(system, seed)
        try:
            team.onboard()
            yield team
        except Exception:
            print("\n".join(system.transcript))
            raise


def make_commits(home, seed, count):
    with open_team(home, seed) as team:
        while team.counts["commits"] < count:
            team.make_random_change()
    return team.counts


def test_a_short_story_keeps_every_rule(tmp_path):
    counts = make_commits(tmp_path, 2, 10)
    assert counts["harmless on a healthy campus"]
    assert counts["reverts"]


def test_one_revert_takes_back_every_commit_of_a_failed_write(tmp_path):
    with open_team(tmp_path, 1) as team:
        team.make_change([DataEditor.deny_station], [DataEditor.replace_ntp_server])
    assert (team.counts["stopped"], team.counts["reverts"]) == (1, 1)


def test_a_list_that_was_edited_by_hand_equals_git_again_and_takes_the_next_commit(tmp_path):
    with open_team(tmp_path, 1) as team:
        team.lists.add_entry("access-1")
        team.lists.resequence("dist-1")
        team.recover()
        team.make_change([DataEditor.add_or_remove_rule])
    assert team.counts["landed"] == 1
    assert team.counts["lists judged green"]


@pytest.mark.slow
def test_no_edit_of_the_logins_locks_the_administrator_out(tmp_path):
    with open_team(tmp_path, 1) as team:
        team.logins.change(SOUND_LOGIN_EDITS)
        for edit in RISKY_LOGIN_EDITS:
            team.logins.change([edit])
    assert team.counts["logins: landed"]
    assert team.counts["logins: held"] >= 4  # so many edits lock out whatever is drawn


@pytest.mark.slow
def test_a_plain_commit_that_cuts_hosts_off_stays_held_under_another_until_the_consent(tmp_path):
    with open_team(tmp_path, 1) as team:
        edits = [DataEditor.remove_gateway, DataEditor.describe_port]
        team.make_change(edits, manner=Manner.PLAIN_GIT, answers=[Answer.COMMIT_ON_TOP, Answer.CONSENT])
    assert (team.counts["holds"], team.counts["consents afterwards"], team.counts["landed"]) == (2, 1, 1)


@pytest.mark.slow
def test_the_printed_revert_releases_what_was_committed_on_top_of_a_held_commit(tmp_path):
    with open_team(tmp_path, 1) as team:
        team.make_change([DataEditor.remove_host_vlan], answers=[Answer.COMMIT_ON_TOP, Answer.REVERT])
    assert (team.counts["holds"], team.counts["held, and reverted"], team.counts["landed"]) == (2, 1, 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("switch", "port", "reason"), [("access-3", "1/0/1", "ManagementPathLost"), ("dist-1", "1/0/3", "NetworkDegraded")]
)
def test_a_cut_of_the_management_is_rolled_back_in_spite_of_its_consent(tmp_path, switch, port, reason):
    def shut_only_path(editor):
        editor.shut_port(switch, port)

    with open_team(tmp_path, 1) as team:
        team.make_change([shut_only_path], answers=[Answer.CONSENT])
    assert (team.counts["holds"], team.counts[f"{reason}, with a consent"], team.counts["reverts"]) == (1, 1, 1)


@pytest.mark.soak
@pytest.mark.sampled(3)
@pytest.mark.slow
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + CAMPUSES))
def test_a_thousand_commits_keep_every_rule(tmp_path, seed):
    counts = make_commits(tmp_path, seed, COMMITS_PER_CAMPUS)
    print(dict(counts))
    assert counts["landed"]


@pytest.mark.slow
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + PACKED_CAMPUSES))
def test_packed_storage_keeps_every_rule(tmp_path, seed):
    with open_team(tmp_path, seed, PackedCampusSystem) as team:
        while team.counts["commits"] < COMMITS_PER_CAMPUS:
            team.make_random_change()
        assert team._system.list_packed() == sorted(SWITCHES)
    assert team.counts["landed"]
