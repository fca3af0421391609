"""Devices with `undo-fleet` go back, the last one first, once their commit has broken the network at another."""

from datetime import timedelta

import pytest

from gitops_ctl.api.cisco.network_checks import UndoStatus
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.model import WriteWindow
from gitops_ctl.devices.config.plan.state import START_TIMEOUT
from tests.support.devices.config.fleet import FIRST, SECOND, Fleet, a_plan, a_policy, key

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


def test_a_device_without_the_policy_keeps_the_commit():
    fleet = a_harmed_fleet()
    fleet.set("b", changed_at="")
    assert fleet.reconcile()[:3] == ["UndoPending", "Completed", "Undo"]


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
    assert fleet.reconcile()[1] == "Undo"


def test_a_fix_for_the_device_that_failed_ends_the_undo():
    fleet = a_harmed_fleet()
    fleet.reconcile()
    fleet.apply_commit("d", SECOND)
    assert fleet.reconcile()[:4] == ["Completed", "Completed", "Completed", "Canary"]


def test_an_undo_in_the_history_is_no_failure_of_the_commit():
    fleet, at = Fleet("a"), "2026-02-01T00:00:00Z"
    change = {"at": at, "generation": 1, "commit": FIRST, "result": "Applied"}
    fleet.observe("a", history=[{**change, "trigger": "Undo", "result": "RolledBack"}, change])
    assert (fleet.configs["a"].failed_write, fleet.configs["a"].failed_commits) == (None, frozenset())
