"""A switch that stops answering in its write, and the names of the holders in a wait."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.plan.state import is_held_by_writes
from gitops_ctl.devices.config.worker.events import list_events
from gitops_ctl.devices.config.worker.model import WriteRecord, encode_record
from gitops_ctl.devices.config.worker.transaction import recovery
from gitops_ctl.devices.config.worker.transaction.model import (
    Attempt,
    TransactionOptions,
    TransactionStep,
    encode_attempt,
)
from gitops_ctl.devices.drivers.model import TransactionMode
from tests.support.api.documents import a_condition
from tests.support.devices.config.configs import a_config
from tests.support.devices.config.fleet import SECOND, Fleet, a_plan, a_policy, key
from tests.unit.devices.config.plan.test_pace import build_campus, build_fleet, list_granted


def lose(fleet, name, *, has_failed=False):
    if has_failed:
        fleet.finish(name, "Failed")
    fleet.set(name, is_writing=True, is_lost=True)


def build_record(reported, *, is_locked=False):
    fields = {"commit": None, "signer": "", "counts": {}, "spec_hash": "", "secrets_version": "", "filter": ""}
    fields["is_locked"] = is_locked
    return encode_record(
        WriteRecord(
            generation=1, trigger="Change", confirm_timeout_s=60, write_startup=True, reported=reported, **fields
        )
    )


@pytest.mark.parametrize(
    ("attempt", "reason", "is_lost"),
    [
        (build_record(""), "", False),
        (build_record("Blocked"), "", True),
        (build_record("Failed"), "ManagementPathLost", True),
        (build_record("Failed", is_locked=True), "LockHeld", False),
        (build_record("Failed"), "LockHeld", True),
        (build_record("Failed", is_locked=True), "ManagementPathLost", False),
        ("from a newer version", "", False),
    ],
    ids=[
        "under way",
        "in the edit",
        "after the timer",
        "still locked",
        "locked, then off",
        "back and locked",
        "unreadable",
    ],
)
def test_a_write_is_lost_only_once_nothing_can_change_the_switch(attempt, reason, is_lost):
    outcome = {"generation": 1, "result": "Failed", "reason": reason, "at": "2026-02-01T00:00:00Z"}
    status = {"attempt": attempt, **({"outcome": outcome} if reason else {})}
    assert trim_config({**a_config("a"), "status": status}).state.is_lost is is_lost


@pytest.mark.parametrize(("has_failed", "reason"), [(False, "WriteInterrupted"), (True, "RetryAllowed")])
def test_a_lost_switch_halts_its_commit_and_frees_the_only_slot(has_failed, reason):
    fleet = Fleet("ab", a_policy(fleet=1))
    fleet.reconcile()
    fleet.set("a", is_writing=True)
    fleet.add("c", commit=SECOND)
    assert fleet.reconcile() == ["Canary", "CanaryPending", "BudgetExhausted"]

    lose(fleet, "a", has_failed=has_failed)
    for _ in range(2):
        assert fleet.reconcile() == [reason, "CommitFailed", "Canary"]
    assert fleet.reserved == {key("c")}
    assert is_held_by_writes(key("a"), *fleet.last_plan)


def test_a_switch_that_comes_back_queues_again_and_its_success_ends_the_halt():
    fleet = Fleet("ab", a_policy(fleet=1))
    fleet.reconcile()
    fleet.add("c", commit=SECOND)
    lose(fleet, "a")
    fleet.reconcile()

    fleet.set("a", is_writing=False, is_lost=False)
    assert fleet.reconcile() == ["BudgetExhausted", "CommitFailed", "Canary"]
    fleet.finish("c", "Applied")
    assert fleet.reconcile() == ["Canary", "CommitFailed", "Completed"]
    fleet.finish("a", "Applied")
    assert fleet.reconcile() == ["Completed", "Admitted", "Completed"]


def test_the_slot_stays_taken_while_the_grant_cannot_be_withdrawn():
    fleet = Fleet("a", a_policy(fleet=1))
    fleet.reconcile()
    fleet.add("b", commit=SECOND)
    lose(fleet, "a")
    del fleet.declarations[key("a")]
    assert fleet.reconcile() == ["Canary", "BudgetExhausted"]


@pytest.mark.parametrize("has_pace", [True, False])
@pytest.mark.parametrize(
    ("lost", "is_harmless", "held"),
    [
        ("access-000", False, ["dist-0a", "dist-0b"]),
        ("dist-0a", False, ["access-000", "access-002", "core-1", "core-2", "dist-0b"]),
        ("dist-0a", True, []),
    ],
)
def test_a_lost_switch_holds_back_only_disruptive_changes_of_neighbors_and_partner(lost, is_harmless, held, has_pace):
    fleet = build_fleet(build_campus(2, 4, has_cross_links=False), 8, is_harmless=is_harmless)
    fleet.pace = fleet.pace if has_pace else None
    fleet.declare(lost, commit=SECOND)
    fleet.set_device(lost, is_remembered=True)
    lose(fleet, lost)

    while granted := list_granted(fleet):
        fleet.finish(granted[0], "Applied")

    assert [name for name, config in fleet.configs.items() if not config.is_settled and name != lost] == held
    assert all(f"device replace {lost}" in fleet.grant(name).message for name in held)


def test_a_lost_switch_uses_up_its_risk_group_and_no_other_limit():
    fleet = Fleet(fleet_policy=a_policy(fleet=1))
    fleet.add("lost", role="voice")
    fleet.add("partner", role="voice", commit=SECOND)
    fleet.add("second-object", device="lost", keys=frozenset({"ntp"}), commit=SECOND, plan=a_plan(harmless=True))
    lose(fleet, "lost")
    assert fleet.reconcile() == ["WriteInterrupted", "BudgetExhausted", "BudgetExhausted"]

    fleet.add("stranger", commit=SECOND)
    assert fleet.reconcile()[-1] == "Canary"


def test_a_wait_names_its_holder_at_once():
    fleet = Fleet(["sw1", "sw2"], a_policy(fleet=1))
    fleet.add("sw3", commit=SECOND)
    assert fleet.reconcile() == ["Canary", "CanaryPending", "BudgetExhausted"]
    assert all("sw1" in fleet.grant(name).message for name in ("sw2", "sw3"))


@pytest.mark.parametrize("is_silent", [True, False])
def test_a_long_queue_names_a_holder_that_is_silent_or_slow(is_silent):
    fleet = Fleet([f"sw{number:02}" for number in range(20)], a_policy(fleet=1))
    fleet.reconcile()
    fleet.finish("sw00", "Applied")
    fleet.reconcile()
    assert "sw01" not in fleet.grant("sw19").message

    fleet.set("sw01", is_writing=True, silent_until="2026-01-01T00:07:00Z" if is_silent else "")
    fleet.now += timedelta(minutes=0 if is_silent else 2)
    fleet.reconcile()
    assert "sw01" in fleet.grant("sw19").message
    assert ("2026-01-01T00:07:00Z" in fleet.grant("sw19").message) is is_silent


def test_a_silent_switch_keeps_its_slot_until_the_worker_gives_up_and_gets_an_event():
    deadline = datetime(2026, 1, 1, tzinfo=UTC)
    attempt = Attempt(mode=TransactionMode.CONFIRMED_COMMIT, step=TransactionStep.ROLLING_BACK, deadline=deadline)
    record = json.dumps({**json.loads(build_record("")), "transaction": encode_attempt(attempt)})
    lost = a_condition(type="Ready", status="False", reason="ManagementPathLost")
    status = {"attempt": record, "conditions": [lost]}

    end = deadline + timedelta(seconds=TransactionOptions().margin_s + recovery._GIVE_UP_S)
    assert trim_config({**a_config(), "status": status}).state.silent_until == to_rfc3339(end)
    events = list_events(IOSXEConfigStatus(attempt=record), parse(IOSXEConfigStatus, status))
    assert [(event.type, event.reason) for event in events] == [("Warning", "ManagementPathLost")]
