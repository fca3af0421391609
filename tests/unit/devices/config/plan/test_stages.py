"""Which writes wait for the earlier stages of their Sync."""

from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import MAX_COMMIT_RECORDS, SecretValue
from gitops_ctl.api.cisco.network_checks import ChangeGroup
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.config.model import AbsentConfig, OutageHold, WriteWindow
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.config.plan.device_records import build_record, resume_config
from gitops_ctl.devices.config.plan.soaks import compute_stage_delay_s
from tests.support.devices.config.fleet import Fleet, a_plan, key
from tests.support.devices.config.staged_fleet import HOUR, STAGES, StagedFleet

PENDING = "StagePending"
BLOCKED = "StageBlocked"
NEW_VALUE = "enable/secret@new"


@pytest.fixture
def fleet():
    return StagedFleet()


def test_without_stages_a_grant_names_none():
    plain = Fleet("ab")
    assert plain.reconcile() == ["Canary", "CanaryPending"]
    assert [plain.grant(name).stage for name in "ab"] == [None, None]


def test_a_commit_takes_the_stages_in_order_and_status_names_the_switch_and_the_end_of_its_soak(fleet):
    commit = fleet.commit(*STAGES)
    assert fleet.reconcile() == ["Canary", "CanaryPending", PENDING, PENDING, PENDING]
    assert fleet.run() == dict.fromkeys(("eu1", "eu2", "us1"), PENDING)

    stage = fleet.grant("eu1").stage
    ends_at = from_rfc3339(fleet.configs["lab2"].outcome.at) + 2 * HOUR
    assert (stage.name, stage.waits_for, stage.commit, stage.not_before) == (
        "europe",
        "lab2",
        commit,
        to_rfc3339(ends_at),
    )
    assert stage.not_before in fleet.grant("eu1").message

    fleet.now = ends_at - timedelta(seconds=7)
    assert fleet.run().keys() == {"eu1", "eu2", "us1"}
    assert compute_stage_delay_s(fleet.build_state(), at_most_s=30) == 7
    fleet.now = ends_at
    assert fleet.run() == {"us1": PENDING}
    assert fleet.run(hours=1) == {}
    assert compute_stage_delay_s(fleet.build_state(), at_most_s=30) is None


def test_a_stage_in_which_a_commit_writes_nothing_is_skipped(fleet):
    fleet.turn_off("lab2")
    commit = fleet.commit("lab1", "us1", applies=False)
    fleet.switches["lab1"].running = frozenset({commit})
    fleet.apply("lab1")
    fleet.apply("us1")
    assert fleet.run() == {}


def test_a_change_of_one_port_waits_only_if_it_carries_a_commit_that_waits(fleet):
    waiting = fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.commit("eu1")
    fleet.commit("eu2")
    assert fleet.run() == {"eu1": PENDING}
    assert fleet.grant("eu1").stage.commit == waiting
    assert fleet.run(hours=2) == {}


def test_a_pilot_whose_sync_has_not_applied_the_commit_is_waited_for(fleet):
    fleet.commit("lab1", "eu1", applies=False)
    fleet.commit("lab1", applies=False)
    fleet.apply("eu1")
    assert fleet.run()["eu1"] == PENDING


def test_a_pilot_with_an_invalid_spec_is_waited_for(fleet):
    fleet.commit("eu1")
    fleet.declare("lab1", commit=None, drift_policy="", problem="the spec is invalid")
    assert fleet.run()["eu1"] == BLOCKED


def test_the_commits_of_one_merge_take_the_stages_together(fleet):
    fleet.merges = dict.fromkeys((fleet.commit("lab1"), fleet.commit("eu1")), "f" * 40)
    assert fleet.run() == {"eu1": PENDING}


@pytest.mark.parametrize("busy", ["lab1", "eu1"])
def test_many_later_commits_hide_none_that_waits(fleet, busy):
    fleet.commit("lab1", "eu1")
    for _ in range(MAX_COMMIT_RECORDS + 2):
        fleet.run()
        fleet.commit(busy)
    assert fleet.run() == {"eu1": PENDING}
    assert fleet.run(hours=2) == {}


def test_another_commit_for_the_pilot_does_not_start_the_soak_again(fleet):
    fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.now += HOUR
    fleet.commit("lab1")
    assert fleet.run() == {"eu1": PENDING}
    assert fleet.run(hours=1) == {}


@pytest.mark.parametrize("is_seen", [True, False], ids=["seen", "manager-down"])
def test_an_outage_of_the_pilot_starts_the_soak_again(fleet, is_seen):
    fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.now += HOUR
    fleet.turn_off("lab1")
    if is_seen:
        assert fleet.run() == {"eu1": BLOCKED}
    fleet.turn_on("lab1")
    assert fleet.run(hours=1.5) == {"eu1": PENDING}
    assert fleet.run(hours=0.5) == {}


def test_drift_on_the_pilot_is_repaired_at_once_and_starts_the_soak_again(fleet):
    fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.now += HOUR
    fleet.drift("lab1")
    assert fleet.reconcile()[:3] == ["Repair", "Completed", PENDING]
    fleet.run()
    assert fleet.run(hours=1.5) == {"eu1": PENDING}


def test_a_pilot_that_stays_different_needs_a_person(fleet):
    fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.set("lab1", ready_reason="ForeignEntry")
    assert fleet.run(hours=3) == {"eu1": BLOCKED}
    fleet.set("lab1", ready_reason="InSync")
    assert fleet.run() == {"eu1": PENDING}


@pytest.mark.parametrize(("cause", "reason"), [("LockHeld", PENDING), ("SecretMissing", BLOCKED)])
def test_a_blocked_pilot_needs_a_person_unless_that_passes_by_itself(fleet, cause, reason):
    fleet.commit("lab1", "eu1")
    fleet.report("lab1", "Blocked")
    fleet.set("lab1", outcome=fleet.configs["lab1"].outcome.model_copy(update={"reason": cause}))
    assert fleet.run()["eu1"] == reason


def test_a_soak_counts_while_the_manager_is_down_and_stays_over(fleet):
    fleet.commit("lab1", "eu1")
    fleet.windows = {key("eu1"): WriteWindow("it opens at ten", opens_at=fleet.now + 9 * HOUR)}
    fleet.reconcile()
    fleet.work("lab1")
    assert fleet.run(hours=2) == {"eu1": "WindowClosed"}
    assert fleet.grant("eu1").stage.not_before == to_rfc3339(fleet.windows[key("eu1")].opens_at)

    fleet.turn_off("lab1")
    fleet.windows = {}
    assert fleet.run() == {}


def test_a_failure_on_the_pilot_halts_the_later_stages_and_a_later_commit_does_not_carry_it(fleet):
    fleet.commit("lab1", "eu1")
    fleet.reconcile()
    fleet.fail("lab1")
    assert fleet.run(hours=3) == {"lab1": "RetryAllowed", "eu1": "CommitFailed"}
    fleet.commit("eu1")
    assert fleet.run()["eu1"] == BLOCKED


def test_a_revert_skips_the_stages_unless_it_carries_a_commit_that_waits(fleet):
    bad = fleet.commit("lab1", "eu1", "eu2")
    fleet.run()
    assert fleet.run(hours=2) == {}
    fleet.commit("lab2", "eu2")
    fleet.revert(bad)
    assert fleet.run() == {"eu2": PENDING}


def test_a_commit_that_waits_for_no_stage_carries_none_that_does(fleet):
    fleet.commit("lab2", "eu2")
    fleet.unstaged_commits = {fleet.commit("lab1", "eu1", "eu2")}
    assert fleet.run() == {"eu2": PENDING}


def test_a_waiting_switch_gets_a_slot_only_to_repair_what_it_was_given(fleet):
    fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.set("eu1", wants_held_repair=True)
    assert fleet.run() == {"eu1": "HeldRepair"}
    assert not fleet.may_write("eu1")


def test_the_consent_passes_the_stage_of_its_own_switch_only(fleet):
    fleet.commit("lab1", "eu1", "eu2")
    fleet.run()
    assert [due.annotation for due in fleet.grant("eu1").due_consents] == ["config.cisco.vk/allow-outside-window"]
    fleet.consent("eu1")
    assert fleet.run() == {"eu2": PENDING}


def test_the_consent_for_a_pilot_that_is_off_ends_the_wait_for_it_and_opens_no_window(fleet):
    fleet.turn_off("lab1")
    fleet.commit("lab1", "lab2", "eu1")
    fleet.windows = {key("eu1"): WriteWindow("it opens at ten")}
    assert fleet.run()["eu1"] == BLOCKED
    assert "gitops-ctl consent outside-window devices/lab1.yaml --name lab1" in fleet.grant("eu1").message

    fleet.consent("lab1")
    assert fleet.run()["eu1"] == PENDING
    assert fleet.run(hours=2)["eu1"] == "WindowClosed"


def test_the_consent_that_wrote_a_pilot_does_not_excuse_its_loss(fleet):
    fleet.commit("lab1", "eu1")
    fleet.consent("lab1")
    assert fleet.run() == {"eu1": PENDING}
    fleet.turn_off("lab1")
    assert fleet.run(hours=3) == {"eu1": BLOCKED}
    fleet.consent("lab1")
    assert fleet.run() == {}


def test_the_consent_that_sent_a_write_does_not_excuse_a_pilot_that_was_lost_in_it(fleet):
    fleet.commit("lab1", "eu1")
    fleet.consent("lab1")
    fleet.reconcile()
    fleet.set("lab1", is_writing=True, is_lost=True)
    fleet.reconcile()
    fleet.commit("eu1")
    assert fleet.run()["eu1"] == BLOCKED


@pytest.mark.parametrize("policy", ["report", "pause"])
def test_a_pilot_that_is_stopped_in_its_soak_holds_that_commit_until_a_consent(fleet, policy):
    fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.commit("lab1")
    fleet.set("lab1", drift_policy=policy)
    fleet.declare("lab1", drift_policy=policy)
    fleet.commit("eu2")
    waits = fleet.run(hours=3)
    assert (waits["eu1"], waits.get("eu2")) == (BLOCKED, None)
    fleet.consent("lab1")
    assert "eu1" not in fleet.run()


def test_a_commit_that_was_taken_back_on_the_pilot_alone_waits_until_a_consent_after_that(fleet):
    commit = fleet.commit("lab1", "eu1")
    fleet.run()
    fleet.commit("lab1", reverts=commit)
    fleet.consent("lab1")
    fleet.taken_back = {(key("lab1"), commit)}
    assert fleet.run(hours=3) == {"eu1": BLOCKED}
    fleet.consent("lab1")
    assert fleet.run() == {}


def test_the_soak_outlasts_the_deletion_of_the_pilots_object(fleet):
    commit = fleet.commit("lab1", "eu1")
    fleet.run()
    source = key("main")
    for name in STAGES:
        fleet.declare(name, source=source)
    fleet.set_device("lab1", labels={**fleet.devices[key("lab1")].labels, "site": "lab"})
    deleted = fleet.configs.pop("lab1")
    declaration = fleet.declarations.pop(key("lab1"))
    fleet.absent = {key("lab1"): AbsentConfig(source, ConfigVersion("lab1.yaml", "", "lab1", "lab1"), commit)}
    fleet.now += 3 * HOUR
    assert Fleet.reconcile(fleet) == ["Completed", PENDING, "Completed", "Completed"]

    new = replace(deleted, grant=None, outcome=None, applied_commit="", written_commits=(), has_inherited=True)
    fleet.configs = {"lab1": resume_config(new, build_record(deleted, declaration, None)), **fleet.configs}
    fleet.declarations[key("lab1")] = declaration
    fleet.absent = {}
    assert fleet.run() == {"eu1": PENDING}
    assert fleet.run(hours=2) == {}


def test_a_write_that_relies_on_a_later_stage_holds_none_meanwhile(fleet):
    fleet.commit("lab1", "lab2", "eu1", "us1")
    fleet.outages = {key("lab1"): OutageHold("", reason="OtherWriteFirst", first=("eu1",))}
    assert fleet.run() == {"lab1": "OtherWriteFirst", "eu1": PENDING, "us1": PENDING}
    assert fleet.run(hours=2) == {"lab1": "OtherWriteFirst", "us1": PENDING}
    fleet.outages = {}
    fleet.run()
    assert fleet.run(hours=2) == {}


def test_a_group_takes_the_latest_stage_of_its_members(fleet):
    fleet.commit("lab1", "lab2", "eu1")
    for name in ("lab1", "eu1"):
        fleet.set(name, group=ChangeGroup(name="trunk", members=("eu1", "lab1")))
    assert fleet.run() == {"lab1": PENDING, "eu1": PENDING}
    assert fleet.grant("lab1").stage.name == "europe"
    assert fleet.run(hours=2) == {}


def store_secret(fleet, name, **values):
    value = SecretValue(source="enable/secret", **{"applied": "old", "stored": "new", **values})
    plan = a_plan(fleet.configs[name].generation, new_secrets=(NEW_VALUE,))
    fleet.set(name, secret_values=(value,), plan=plan, wants_slot=True)
    fleet.set_ready(name, "SlotPending")


def test_a_new_secret_takes_the_stages_and_no_repair_carries_it(fleet):
    fleet.set("lab1", secret_values=(SecretValue(source="enable/secret", applied="old"),))
    store_secret(fleet, "eu1")
    assert fleet.run() == {"eu1": PENDING}

    store_secret(fleet, "lab1")
    assert fleet.reconcile()[:3] == ["Repair", "Completed", PENDING]
    fleet.work("lab1")
    fleet.set("lab1", secret_values=(SecretValue(source="enable/secret", applied="new", previous="old"),))
    fleet.set("eu1", wants_held_repair=True)
    assert fleet.run(hours=1) == {"eu1": PENDING}
    fleet.now += HOUR
    assert fleet.reconcile()[2] == "Repair"


def test_the_value_from_before_the_last_write_skips_the_stages(fleet):
    fleet.set("lab1", secret_values=(SecretValue(source="enable/secret", applied="old"),))
    store_secret(fleet, "eu1", previous="new")
    assert fleet.reconcile()[2] == "Repair"
