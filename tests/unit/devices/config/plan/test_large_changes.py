"""A commit that changes many devices: slots before plans, and waits that are announced late."""

import random
from collections import Counter
from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import Grant
from gitops_ctl.devices.config.model import LARGE_CHANGE
from gitops_ctl.devices.config.plan.notices import BATCH, PERIOD_S, NoticeDelay
from gitops_ctl.devices.config.plan.rules import UNPLANNED_TIMEOUT
from gitops_ctl.devices.config.plan.state import holds_slot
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


def test_no_slot_precedes_the_plan_while_the_release_of_the_worker_is_unknown():
    fleet = build_fleet()
    for name in NAMES[: LARGE_CHANGE + 1]:
        fleet.set_device(name, is_unreported=True)
    assert set(fleet.reconcile()) == {"PlanPending"}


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
    changed = {key(name): grant for name, grant in grants.items()}
    return {item.name for item in delay.select(changed, fleet.build_state(), now_s)}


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


def start_wave():
    """Return a fleet in which the canary has succeeded, and the next three devices have a slot."""
    fleet, delay = build_fleet(60), NoticeDelay()
    fleet.reconcile(delay=delay)
    fleet.finish("sw000", "Applied", spends_slot=True)
    assert fleet.reconcile(delay=delay)[:5] == ["Completed", "Admitted", "Admitted", "Admitted", ""]
    return fleet, delay


def test_a_spent_slot_goes_to_the_next_device_and_completed_follows_later():
    fleet, delay = start_wave()
    fleet.finish("sw001", "Applied", spends_slot=True)
    assert fleet.reconcile(delay=delay)[1:6] == ["Admitted"] * 4 + [""]
    assert {device.name for device in fleet.reserved} == {"sw002", "sw003", "sw004"}
    for _ in range(2):
        fleet.now += timedelta(seconds=PERIOD_S)
        fleet.reconcile(delay=delay)
    assert (fleet.grant("sw001").reason, fleet.grant("sw001").needs_slot) == ("Completed", True)


@pytest.mark.parametrize("left_over", [None, 0], ids=["no-mark", "mark-of-an-earlier-generation"])
def test_the_slot_of_an_older_worker_is_withdrawn_before_it_is_given_away(left_over):
    fleet, delay = start_wave()
    fleet.finish("sw001", "Applied")
    fleet.set("sw001", outcome=fleet.configs["sw001"].outcome.model_copy(update={"spent_generation": left_over}))
    assert fleet.reconcile(lost=["sw001"], delay=delay)[4] == ""
    assert key("sw001") in fleet.reserved
    assert fleet.reconcile(delay=delay)[1:5] == ["Completed", "Admitted", "Admitted", "Admitted"]


def test_a_repair_after_a_spent_slot_waits_for_a_slot_of_its_own():
    fleet, delay = start_wave()
    fleet.finish("sw001", "Applied", spends_slot=True)
    fleet.reconcile(delay=delay)
    fleet.set("sw001", wants_slot=True)
    assert fleet.reconcile(delay=delay)[1] == "Completed"
    for name in fleet.configs:
        if name != "sw001":
            fleet.report(name, "Applied")
    assert fleet.reconcile(delay=delay)[1] == "Repair"
    assert not fleet.grant("sw001").single_use


def may_write(config, *, is_old_worker):
    """The worker of 0db24f16 writes under any grant without `needsSlot`."""
    grant = config.current_grant
    if grant is None or grant.state != "Granted" or grant.needs_slot:
        return False
    return is_old_worker or not grant.lacks_slot(a_plan(), is_settled=config.is_settled)


@pytest.mark.ci
def test_old_and_new_workers_together_keep_the_budget_and_all_end_completed():
    seen = Counter()
    for seed in range(4):
        draw, fleet, delay = random.Random(seed), build_fleet(24), NoticeDelay()
        old = set(draw.sample(list(fleet.configs), 8))
        for step in range(400):
            able = [name for name, item in fleet.configs.items() if may_write(item, is_old_worker=name in old)]
            assert len({*able, *(name for name, item in fleet.configs.items() if item.is_writing)}) <= 3, seed
            counted = {item.key for item in fleet.configs.values() if holds_slot(item)} | fleet.reserved
            assert {*map(key, able)} <= counted, seed
            config = fleet.configs[name := draw.choice(able or NAMES[:24])]
            if config.is_writing:
                fleet.finish(name, "Applied", spends_slot=name not in old)
            elif name in able and (config.outcome is None or config.wants_slot):
                seen[config.grant.reason] += 1
                fleet.set(name, is_writing=True, wants_slot=False)
            if (drifted := fleet.configs[draw.choice(NAMES[:24])]).is_settled and step < 150 and draw.random() < 0.1:
                fleet.set(drifted.key.name, wants_slot=not drifted.is_writing)
            if draw.random() < 0.4:
                fleet.now += timedelta(seconds=step > 150)
                for other in (other for other, item in fleet.configs.items() if item.grant and item.plan is None):
                    fleet.set(other, plan=a_plan())
                fleet.reconcile(draw.sample(NAMES[:24], draw.choice((0, 0, 4))), delay=delay)
                seen["held"] += any(item.has_spent_slot for item in fleet.configs.values())
        assert {config.grant.reason for config in fleet.configs.values()} == {"Completed"}, seed
    assert +seen == seen
    assert seen.keys() == {"Canary", "Admitted", "Repair", "held"}
