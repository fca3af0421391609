"""The record of what became of each commit, in the grants of the planner."""

from datetime import timedelta

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import MAX_COMMIT_RECORDS
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.model import OutageHold, SeenCommit
from gitops_ctl.devices.config.plan.notices import NoticeDelay
from tests.support.devices.config.fleet import FIRST, SECOND, THIRD, Fleet, a_policy, key

FOURTH = "4" * 40


def write(fleet, name):
    commit = fleet.grant(name).commit
    fleet.finish(name, "Applied", spends_slot=True)
    fleet.set(name, applied_commit=commit, written_commits=(commit,))


def commit(fleet, name, new, lacked=()):
    fleet.apply_commit(name, new)
    now = to_rfc3339(fleet.now)
    fleet.declare(name, lacked_commits=dict(lacked), last_change=SeenCommit(now, now, new))


def read(fleet, name):
    return [(item.commit, item.result, item.by) for item in fleet.grant(name).commits]


@pytest.fixture
def fleet():
    made = Fleet("ab")
    for name in "ab":
        made.reconcile()
        write(made, name)
    made.reconcile()
    return made


def test_a_write_closes_the_commits_that_it_carried_with_the_next_commit(fleet):
    assert fleet.grant("a").commits is None
    commit(fleet, "a", THIRD, {SECOND: "Current"})
    fleet.reconcile()
    assert read(fleet, "a") == [(THIRD, "Current", None), (SECOND, "Current", None), (FIRST, "Applied", None)]

    write(fleet, "a")
    commit(fleet, "a", FOURTH)
    fleet.reconcile()
    assert read(fleet, "a")[1:3] == [(THIRD, "Applied", None), (SECOND, "Applied", THIRD)]


def test_a_commit_that_was_undone_does_not_count_as_written(fleet):
    commit(fleet, "a", SECOND)
    fleet.reconcile()
    write(fleet, "a")
    fleet.reconcile()
    fleet.set("a", applied_commit=FIRST, outcome=None)
    commit(fleet, "a", THIRD, {SECOND: "Replaced"})
    fleet.reconcile()
    assert read(fleet, "a")[1] == (SECOND, "Replaced", THIRD)


def test_an_edit_in_the_cluster_loses_no_record(fleet):
    commit(fleet, "a", THIRD, {SECOND: "Current"})
    fleet.reconcile()
    before = read(fleet, "a")
    fleet.set("a", generation=3, plan=None)
    fleet.declare("a", problem="edited", is_outdated=True)
    assert (fleet.reconcile()[0], read(fleet, "a")) == ("NotDeclared", before)


def test_a_change_that_arrives_with_its_revert_needs_no_write_and_leaves_the_last_one_open(fleet):
    fleet.declare("a", commit=THIRD, lacked_commits={SECOND: "Replaced", FIRST: "Current"})
    fleet.reconcile()
    assert read(fleet, "a") == [(THIRD, "Unchanged", None), (SECOND, "Replaced", THIRD), (FIRST, "Current", None)]

    commit(fleet, "a", FOURTH)
    fleet.reconcile()
    assert [result for _, result, _ in read(fleet, "a")] == ["Current", "Unchanged", "Replaced", "Applied"]


def test_such_a_revert_waits_for_a_spec_that_the_device_lacks(fleet):
    commit(fleet, "a", SECOND)
    fleet.reconcile()
    fleet.declare("a", commit=FOURTH, lacked_commits={THIRD: "Replaced", SECOND: "Current"})
    fleet.reconcile()
    assert read(fleet, "a")[0] == (FOURTH, "Current", None)


def test_a_value_that_did_not_come_back_does_not_count_as_applied_after_the_next_commit(fleet):
    entry = {"operation": "update", "path": "/native/hostname", "unverified": True}
    fleet.observe("a", generation=2, lastAppliedCommit=FIRST, drift={"total": 1, "entries": [entry]})
    fleet.declare("a", commit=SECOND)
    fleet.reconcile()
    assert read(fleet, "a")[1] == (FIRST, "Unverified", None)


def test_after_a_restore_no_commit_is_said_to_have_missed_the_device(fleet):
    commit(fleet, "a", FOURTH, {THIRD: "Current", SECOND: "Replaced"})
    fleet.declare("a", predates_restore=True)
    fleet.reconcile()
    assert [result for _, result, _ in read(fleet, "a")] == ["Current", "Current", "Unknown", "Applied"]


def test_a_commit_that_git_says_nothing_of_is_unknown(fleet):
    for new in (SECOND, THIRD):
        commit(fleet, "a", new)
        fleet.reconcile()
    assert read(fleet, "a")[1] == (SECOND, "Unknown", None)


def test_a_failure_names_the_commits_that_its_write_carried(fleet):
    commit(fleet, "a", THIRD, {SECOND: "Current"})
    fleet.reconcile()
    fleet.finish("a", "RolledBack")
    fleet.reconcile()
    assert fleet.grant("a").earlier_commits == (SECOND,)


def test_the_record_keeps_only_the_newest_commits(fleet):
    commits = [f"{number:040x}" for number in range(2 * MAX_COMMIT_RECORDS)]
    for new in commits:
        commit(fleet, "a", new)
        fleet.reconcile()
        write(fleet, "a")
    assert [item[0] for item in read(fleet, "a")] == commits[::-1][:MAX_COMMIT_RECORDS]


@pytest.mark.parametrize("fix", [THIRD, None], ids=["by a fix on the other device", "by a new cable"])
def test_a_hold_is_released_only_by_a_commit_that_came_after_it(fleet, fix):
    for name in "ab":
        commit(fleet, name, SECOND)
    fleet.outages = {key(name): OutageHold("outage", (SECOND,)) for name in "ab"}
    assert fleet.reconcile() == ["ConsentRequired"] * 2

    fleet.now += timedelta(minutes=1)
    fleet.outages = {}
    if fix:
        commit(fleet, "a", fix, {SECOND: "Replaced"})
    for _ in range(2):
        fleet.reconcile()
        assert fleet.grant("b").released_by == fix


def test_a_commit_on_200_switches_takes_one_grant_for_each_with_its_record():
    names = [f"sw{number:03}" for number in range(200)]
    fleet = Fleet(fleet_policy=a_policy(fleet=50, zone=50))
    for name in names:
        fleet.add(name, applied_commit=FIRST, written_commits=(FIRST,))
        fleet.report(name, "Applied")
    fleet.reconcile()

    fleet.writes = 0
    delay = NoticeDelay()
    for name in names:
        commit(fleet, name, SECOND)
    while unwritten := [name for name in names if not fleet.configs[name].is_settled]:
        fleet.reconcile(delay=delay)
        for name in unwritten:
            if fleet.configs[name].is_granted:
                write(fleet, name)

    assert fleet.writes == len(names) + 1, "only the canary is told at once that it is done"
    assert all(read(fleet, name) == [(SECOND, "Current", None), (FIRST, "Applied", None)] for name in names)
