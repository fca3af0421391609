"""A commit that changes many devices: slots before plans, and waits that are announced late."""

from dataclasses import replace

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import Grant
from gitops_ctl.devices.config.model import LARGE_CHANGE
from gitops_ctl.devices.config.plan.fleet import UNPLANNED_TIMEOUT
from gitops_ctl.devices.config.plan.notices import BATCH, PERIOD_S, NoticeDelay
from tests.support.devices.config.fleet import SECOND, Fleet, a_plan, a_policy, key

NAMES = [f"sw{number:03}" for number in range(100)]
WAITING = Grant(generation=1, state="Waiting", reason="BudgetExhausted")
ADMITTED = Grant(generation=1, state="Granted", reason="Admitted")


def build_fleet(count=LARGE_CHANGE + 1):
    fleet = Fleet(fleet_policy=a_policy(fleet=3))
    for name in NAMES[:count]:
        fleet.add(name, plan=None)
    return fleet


def test_slots_precede_plans_within_the_canary_and_the_budget_and_planned_devices_go_first():
    fleet = build_fleet()
    assert fleet.reconcile(lost=NAMES[1:])[:2] == ["Canary", ""]
    fleet.report("sw000", "Applied")
    fleet.set("sw009", plan=a_plan())
    reasons = fleet.reconcile()
    assert [name for name, reason in zip(NAMES, reasons, strict=False) if reason == "Admitted"] == [
        "sw001",
        "sw002",
        "sw009",
    ]
    assert set(reasons) == {"Completed", "Admitted", "PlanPending"}


def test_a_slot_without_a_plan_is_offered_once_and_not_for_long():
    fleet = build_fleet()
    assert fleet.reconcile()[0] == fleet.reconcile()[0] == "Canary"
    fleet.now += UNPLANNED_TIMEOUT
    assert set(fleet.reconcile()) == set(fleet.reconcile()) == {"PlanPending"}


def test_slots_without_plans_stay_while_other_devices_of_the_commit_succeed():
    fleet = build_fleet()
    fleet.reconcile(lost=NAMES[1:])
    fleet.report("sw000", "Applied")
    fleet.reconcile(lost=NAMES[4:])
    fleet.now += UNPLANNED_TIMEOUT
    fleet.finish("sw001", "Applied")
    assert fleet.reconcile(lost=NAMES[4:])[1:4] == ["Completed", "Admitted", "Admitted"]
    fleet.now += UNPLANNED_TIMEOUT
    assert fleet.reconcile(lost=NAMES[4:])[2:4] == ["PlanPending", "PlanPending"]


def test_a_plan_that_needs_a_consent_returns_its_slot():
    fleet = build_fleet()
    fleet.reconcile()
    fleet.set("sw000", plan=a_plan(consents_needed=("MassRemoval",)))
    assert fleet.reconcile()[0] == "ConsentRequired"


@pytest.mark.parametrize("cause", ["restored", "upgrading"])
def test_a_device_that_must_wait_gets_no_slot_before_its_plan(cause):
    fleet = build_fleet()
    fleet.declare("sw000", predates_restore=cause == "restored")
    fleet.set_device("sw000", is_upgrading=cause == "upgrading")
    assert fleet.reconcile()[:2] == ["PlanPending", "Canary"]


def select(delay, fleet, grants, now_s):
    configs = {config.key: config for config in fleet.configs.values()}
    return {item.name for item in delay.select({key(name): grant for name, grant in grants.items()}, configs, now_s)}


@pytest.mark.parametrize(("admitted", "periods"), [(1, 1), (44, 2)], ids=["slow", "fast"])
def test_waits_are_announced_once_the_change_moves_slowly(admitted, periods):
    fleet, delay = build_fleet(100), NoticeDelay()
    waits = dict.fromkeys(NAMES[admitted : admitted + 20], WAITING)
    assert select(delay, fleet, dict.fromkeys(NAMES[:admitted], ADMITTED) | waits, 0.0) == set(NAMES[:admitted])
    assert select(delay, fleet, waits, (periods - 1) * PERIOD_S) == set()
    assert select(delay, fleet, waits, periods * PERIOD_S) == set(waits)
    assert (select(delay, fleet, {}, periods * PERIOD_S), delay.until_s) == (set(), None)


def test_waits_are_announced_in_batches_and_held_again_when_the_change_goes_on():
    fleet, delay = build_fleet(100), NoticeDelay()
    waits = dict.fromkeys(NAMES[30:], WAITING)
    assert select(delay, fleet, waits, 0.0) == select(delay, fleet, waits, PERIOD_S) == set()
    assert select(delay, fleet, waits, 2 * PERIOD_S) == set(NAMES[30 : 30 + BATCH])
    select(delay, fleet, dict.fromkeys(NAMES[:30], ADMITTED) | waits, 2 * PERIOD_S)
    assert select(delay, fleet, waits, 2 * PERIOD_S) == set()


def test_a_withdrawal_a_halt_and_new_terms_are_never_held_back():
    fleet = build_fleet(100)
    fleet.configs["sw000"] = replace(fleet.configs["sw000"], grant=ADMITTED)
    grants = dict.fromkeys(NAMES, WAITING) | {
        "sw001": Grant(generation=1, state="Halted", reason="CommitFailed"),
        "sw002": WAITING.model_copy(update={"secrets": ("enable",)}),
    }
    assert select(NoticeDelay(), fleet, grants, 0.0) == {"sw000", "sw001", "sw002"}


def test_objects_whose_wait_was_never_stored_carry_the_halt_into_the_next_commit():
    fleet = build_fleet()
    first, *others = fleet.configs
    fleet.reconcile(lost=others)
    for name in fleet.configs:
        fleet.declare(name, commit=SECOND, problem="the spec differs", is_outdated=True)
    fleet.finish(first, "RolledBack")
    fleet.reconcile()
    for name in fleet.configs:
        fleet.apply_commit(name, SECOND)
    assert fleet.reconcile()[0] == "Canary"
    fleet.finish(first, "Applied")
    assert fleet.reconcile()[:3] == ["Completed", "Canary", "CanaryPending"]
