"""Devices with `undo-fleet` go back, the last one first, once their commit has broken the network at another."""

from datetime import timedelta

import pytest

from gitops_ctl.api.cisco.network_checks import UndoStatus
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.model import WriteWindow
from gitops_ctl.devices.config.plan.state import START_TIMEOUT
from gitops_ctl.devices.config.plan.undo import find_undoable_commit
from tests.support.devices.config.configs import a_config
from tests.support.devices.config.fleet import FIRST, SECOND, Fleet, a_plan, a_policy, key

GROUP = {"name": "link", "members": ["a", "b"]}
FAILED, HALTED = "RetryAllowed", "CommitFailed"


def apply(fleet, name):
    fleet.finish(name, "Applied")
    fleet.set(name, changed_at=to_rfc3339(fleet.now))


def fail(fleet, name, reason="NetworkDegraded"):
    fleet.finish(name, "RolledBack")
    fleet.set(name, outcome=fleet.configs[name].outcome.model_copy(update={"reason": reason}))


def answer(fleet, name, result="Undone"):
    fleet.set(name, undo=UndoStatus(generation=1, result=result, at=to_rfc3339(fleet.now)), is_writing=False)
    if result == "Undone":
        fleet.set(name, outcome=None, plan=a_plan())


def a_harmed_fleet(reason="NetworkDegraded"):
    """The commit reached a, c and b in this order, and failed on d."""
    fleet = Fleet("abcde", a_policy(fleet=3))
    for name in "acb":
        fleet.reconcile()
        apply(fleet, name)
    fail(fleet, "d", reason)
    return fleet


def test_the_devices_go_back_one_at_a_time_in_reverse_order_and_follow_a_successful_retry():
    fleet = a_harmed_fleet()
    assert fleet.reconcile() == ["UndoPending", "Undo", "UndoPending", FAILED, HALTED]
    assert (fleet.reserved >= {key("b")}, fleet.grant("b").permits_write(1)) == (True, False)
    fleet.set("b", is_writing=True)
    assert fleet.reconcile()[:3] == ["UndoPending", "Undo", "UndoPending"]
    answer(fleet, "b")
    assert fleet.reconcile()[:3] == ["UndoPending", HALTED, "Undo"]
    answer(fleet, "c")
    assert fleet.reconcile()[:3] == ["Undo", HALTED, HALTED]
    answer(fleet, "a")
    assert fleet.reconcile() == [HALTED, HALTED, HALTED, FAILED, HALTED]
    assert {fleet.grant(name).halt.config for name in "abce"} == {"campus/d"}
    fleet.finish("d", "Applied")
    assert fleet.reconcile()[:4] == ["Admitted", "Admitted", "Admitted", "Completed"]


@pytest.mark.parametrize(("reason", "expected"), [("ManagementPathLost", "Undo"), ("NetworkUnchecked", "Completed")])
def test_only_a_failure_that_broke_the_network_takes_the_others_back(reason, expected):
    assert a_harmed_fleet(reason).reconcile()[1] == expected


@pytest.mark.parametrize(("result", "others"), [("Skipped", ["UndoPending", "Undo"]), ("Failed", ["Completed"] * 2)])
def test_a_device_that_cannot_go_back_is_passed_over_and_one_that_fails_to_stops_the_others(result, others):
    fleet = a_harmed_fleet()
    fleet.reconcile()
    answer(fleet, "b", result)
    assert fleet.reconcile()[:3] == [others[0], "Completed", others[1]]
    assert fleet.grant("b").message


def test_a_device_whose_worker_does_not_start_gives_its_slot_up():
    fleet = a_harmed_fleet()
    fleet.reconcile()
    fleet.now += START_TIMEOUT
    for _ in range(2):
        assert fleet.reconcile()[:3] == ["UndoPending", "UndoNotStarted", "Undo"]
        fleet.now += timedelta(seconds=1)


def find_undoable(fleet, namespace="campus"):
    fleet.reconcile()
    return find_undoable_commit(fleet.configs.values(), namespace)


def test_a_commit_may_be_taken_back_from_its_first_device_until_its_last():
    fleet = Fleet("abc")
    found = [find_undoable(fleet)]
    for name in "abc":
        apply(fleet, name)
        found.append(find_undoable(fleet))
    assert found == ["", FIRST, FIRST, ""]


def test_a_harmful_commit_may_be_taken_back_until_the_last_undo_has_ended():
    fleet = a_harmed_fleet()
    assert find_undoable(fleet, "other") == ""
    for name in "bca":
        assert find_undoable(fleet) == FIRST
        answer(fleet, name)
    assert find_undoable(fleet) == ""


def test_a_write_under_way_ends_first_and_is_the_first_to_go_back():
    fleet = Fleet("abc")
    fleet.reconcile()
    apply(fleet, "a")
    fleet.reconcile()
    fleet.set("b", is_writing=True)
    fail(fleet, "c")
    assert fleet.reconcile() == ["UndoPending", "Admitted", FAILED]
    apply(fleet, "b")
    assert fleet.reconcile() == ["UndoPending", "Undo", FAILED]


def test_an_undo_waits_for_a_slot_and_for_the_window():
    fleet = a_harmed_fleet()
    fleet.set_device("b", is_upgrading=True)
    assert fleet.reconcile()[:3] == ["UndoPending"] * 3
    fleet.set_device("b", is_upgrading=False)
    fleet.windows = {key("b"): WriteWindow("frozen")}
    assert fleet.reconcile()[:3] == ["UndoPending"] * 3
    fleet.declare("b", ignores_window=True)
    fleet.windows = {key("b"): WriteWindow(closes_at=fleet.now)}
    assert (fleet.reconcile()[1], fleet.grant("b").not_after) == ("Undo", None)


@pytest.mark.parametrize("leave", [lambda fleet: fleet.delete("d"), lambda fleet: fleet.apply_commit("d", SECOND)])
def test_the_undo_and_the_halt_outlast_the_object_that_failed(leave):
    fleet = a_harmed_fleet()
    fleet.delete("e")
    fleet.reconcile()
    leave(fleet)
    fleet.reconcile()
    if "d" in fleet.configs:
        fleet.finish("d", "Applied")
    for name in "bca":
        fleet.reconcile()
        assert fleet.grant(name).reason == "Undo"
        answer(fleet, name)
    assert fleet.reconcile()[:3] == [HALTED] * 3


def test_a_device_that_keeps_the_commit_does_not_end_the_halt():
    fleet = a_harmed_fleet()
    fleet.reconcile()
    answer(fleet, "b", "Skipped")
    for _ in range(3):
        assert fleet.reconcile() == ["UndoPending", "Completed", "Undo", FAILED, HALTED]


def test_the_retry_of_another_failure_does_not_end_the_halt_of_a_harmful_commit():
    fleet = a_harmed_fleet()
    fail(fleet, "e", "CommitRefused")
    fleet.reconcile()
    answer(fleet, "b")
    fleet.reconcile()
    fleet.finish("e", "Applied")
    assert fleet.reconcile()[:3] == ["UndoPending", HALTED, "Undo"]


def test_a_repair_that_fails_takes_nothing_back():
    fleet = a_harmed_fleet()
    fleet.set("d", applied_commit=FIRST)
    assert fleet.reconcile()[:3] == ["Completed"] * 3


def test_a_change_that_has_run_for_more_than_a_day_stays():
    fleet = a_harmed_fleet()
    fleet.set("b", changed_at=to_rfc3339(fleet.now - timedelta(hours=25)))
    assert fleet.reconcile()[:3] == ["UndoPending", "Completed", "Undo"]


@pytest.mark.parametrize(
    ("checks", "goes_back"),
    [({"mode": "undo-fleet"}, True), ({"mode": "undo-fleet", "group": GROUP}, False), ({"mode": "undo"}, False)],
)
def test_only_an_object_with_the_mode_and_without_a_group_goes_back(checks, goes_back):
    change = {"at": "2026-02-01T00:00:00Z", "generation": 1, "result": "Applied"}
    obj = a_config("a", metadata={"generation": 1}, checks=checks) | {"status": {"history": [change]}}
    assert bool(trim_config(obj).state.changed_at) is goes_back


@pytest.mark.parametrize(
    ("grant", "goes_back"),
    [({"resumes": "Owner"}, True), ({"reason": "UndoPending"}, True), ({"reason": "CommitFailed"}, False)],
)
def test_a_new_object_whose_device_has_the_harmful_commit_is_still_asked_to_go_back(grant, goes_back):
    fleet = a_harmed_fleet()
    fleet.reconcile()
    status = {
        "grant": {"generation": 1, "state": "Halted", "halt": fleet.grant("a").halt.to_dict(), **grant},
        "outcome": {"at": "2026-02-01T00:00:00Z", "generation": 1, "result": "Unchanged"},
    }
    obj = a_config("a", metadata={"generation": 1}, checks={"mode": "undo-fleet"}) | {"status": status}
    assert bool(trim_config(obj).state.changed_at) is goes_back


def test_an_undo_in_the_history_is_no_failure_of_the_commit():
    fleet, at = Fleet("a"), "2026-02-01T00:00:00Z"
    change = {"at": at, "generation": 1, "commit": FIRST, "result": "Applied"}
    fleet.observe("a", history=[{**change, "trigger": "Undo", "result": "RolledBack"}, change])
    assert (fleet.configs["a"].failed_write, fleet.configs["a"].failed_commits) == (None, frozenset())


def test_a_pause_that_the_manager_sees_late_loses_no_undo():
    fleet = a_harmed_fleet()
    before = fleet.reconcile()
    fleet.now += 2 * START_TIMEOUT
    fleet.windows = dict.fromkeys(fleet.declarations, WriteWindow("paused", hold_reason="WritesPaused"))
    assert fleet.reconcile()[:3] == ["UndoPending"] * 3
    fleet.windows = {}
    assert fleet.reconcile() == before


def test_a_worker_gets_its_undo_only_once_it_has_reported():
    fleet = a_harmed_fleet()
    fleet.set_device("b", is_unreported=True)
    assert "Undo" not in fleet.reconcile()
    assert fleet.grant("b").reason == "UndoPending"

    fleet.set_device("b", is_unreported=False)
    fleet.reconcile()
    assert fleet.grant("b").reason == "Undo"


def test_a_worker_of_another_release_gets_its_undo_only_once_it_is_replaced():
    fleet = a_harmed_fleet()
    fleet.set_device("b", other_release="it runs 99.0.0")
    assert "Undo" not in fleet.reconcile()
    assert (fleet.grant("b").reason, "99.0.0" in fleet.grant("b").message) == ("UndoPending", True)

    fleet.set_device("b", other_release="")
    fleet.reconcile()
    assert fleet.grant("b").reason == "Undo"
