"""Repairs, retries and upgrades take their slots from the same budgets as changes."""

from datetime import timedelta

import pytest

from gitops_ctl.devices.config.plan.state import START_TIMEOUT
from tests.support.devices.config.fleet import SECOND, Fleet, a_plan, a_policy, key


def complete(names, **limits):
    fleet = Fleet(names, a_policy(**limits))
    for name in names:
        fleet.report(name, "Applied")
    fleet.reconcile()
    fleet.now += timedelta(seconds=1)
    return fleet


def ask(fleet, names):
    for name in names:
        fleet.set(name, wants_slot=True)


def list_writable(fleet):
    grants = {name: fleet.grant(name) for name in fleet.configs}
    return [name for name, grant in grants.items() if grant.state == "Granted" and not grant.needs_slot]


def test_only_a_grant_with_a_slot_lets_the_worker_change_the_device():
    fleet = Fleet("abcd")
    fleet.report("a", "Unchanged")
    fleet.set("b", plan=a_plan(changes=0))
    fleet.declare("c", commit=SECOND)
    fleet.report("c", "Failed")
    assert (fleet.reconcile(), list_writable(fleet)) == (["Completed", "NoChanges", "RetryAllowed", "Canary"], ["d"])


@pytest.mark.parametrize(
    ("ready", "wants_slot"),
    [
        (("SlotPending", 1), True),
        (("Progressing", 1), True),
        (("SlotPending", 0), False),
        (("RepairBackoff", 1), False),
    ],
)
def test_the_worker_asks_with_the_reason_of_ready(ready, wants_slot):
    fleet = Fleet("a")
    fleet.observe("a", conditions=[{"type": "Ready", "reason": ready[0], "observedGeneration": ready[1]}])
    assert fleet.configs["a"].wants_slot is wants_slot


def test_repairs_and_retries_wait_for_each_other_and_for_a_change():
    fleet = complete("abc", fleet=1)
    fleet.report("b", "Failed")
    fleet.apply_commit("c", SECOND)
    ask(fleet, "ab")
    assert (fleet.reconcile(), list_writable(fleet)) == (["Completed", "RetryAllowed", "Canary"], ["c"])
    fleet.finish("c", "Applied")
    assert (fleet.reconcile(), list_writable(fleet)) == (["Repair", "RetryAllowed", "Completed"], ["a"])
    fleet.finish("a", "Applied")
    assert (fleet.reconcile(), list_writable(fleet)) == (["Completed", "Retry", "Completed"], ["b"])
    fleet.finish("b", "Failed")
    assert (fleet.reconcile(), list_writable(fleet)) == (["Completed", "RetryAllowed", "Completed"], [])


def test_devices_that_keep_drifting_and_a_commit_take_turns():
    fleet = complete("abxyz", fleet=1)
    for name in "xyz":
        fleet.apply_commit(name, SECOND)
    order = ""
    for _ in range(9):
        ask(fleet, "ab")
        fleet.reconcile()
        (name,) = list_writable(fleet)
        fleet.finish(name, "Applied")
        fleet.reconcile()
        order += name
    assert order == "xabyzabab"


def test_the_slot_of_a_worker_that_died_goes_to_another_device():
    fleet = complete("ab", fleet=1)
    ask(fleet, "ab")
    fleet.reconcile()
    fleet.now += START_TIMEOUT
    assert fleet.reconcile() == fleet.reconcile() == ["NotStarted", "Repair"]
    fleet.set("a", wants_slot=False)
    assert fleet.reconcile() == ["Completed", "Repair"]


def test_the_slot_of_an_upgrade_goes_to_a_waiting_repair_before_the_next_upgrade():
    fleet = complete("ab", fleet=1)
    fleet.set_device("a", is_upgrading=True)
    assert (fleet.reconcile(), fleet.reserved) == (["Completed", "Completed"], set())
    ask(fleet, "b")
    assert (fleet.reconcile(), fleet.reserved) == (["Completed", "Completed"], {key("a")})
    fleet.set_device("a", is_upgrading=False)
    assert (fleet.reconcile(), fleet.reserved) == (["Completed", "Repair"], {key("b")})
    fleet.finish("b", "Applied")
    # Until its withdrawal is stored, the worker could use the grant again.
    assert (fleet.reconcile(), fleet.reserved) == (["Completed", "Completed"], {key("b")})
    assert (fleet.reconcile(), fleet.reserved) == (["Completed", "Completed"], set())
