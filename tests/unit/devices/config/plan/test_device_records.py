"""A configuration whose object is created again is planned from its record."""

from dataclasses import replace

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import ChangeCounts
from gitops_ctl.devices.config.model import ChangesSinceRecord, RemovedValue
from gitops_ctl.devices.config.plan.device_records import (
    build_record,
    find_record,
    list_lost_halts,
    mark_removed_values,
    mark_resumed,
    may_store_later,
    resume_config,
)
from tests.support.devices.config.fleet import DIGEST, FIRST, SECOND, THIRD, Fleet, a_plan, key


class RecordedFleet(Fleet):
    def __init__(self, names):
        super().__init__(names)
        self.records = {}
        for name in names:
            self.set(name, applied_commit=FIRST)
            self.declare(name, commit=SECOND, source=key("repository"))

    def reconcile(self):
        self.deleted = list(list_lost_halts(self.records, self.configs.values()))
        reasons = super().reconcile()
        for config in self.configs.values():
            earlier = find_record(self.records, config)
            self.records[config.key] = build_record(config, self.declarations[config.key], earlier)
        return dict(zip(self.configs, reasons, strict=True))

    def create_again(self, name, **members):
        declaration = self.declarations[key(name)]
        self.add(name, **members)
        self.declarations[key(name)] = declaration
        self.configs[name] = resume_config(self.configs[name], find_record(self.records, self.configs[name]))


def test_a_new_object_has_the_commit_of_its_record_and_no_plan_before_the_worker_has_inherited():
    fleet = RecordedFleet("a")
    fleet.reconcile()
    fleet.create_again("a")

    assert fleet.reconcile() == {"a": "PlanPending"}
    assert (fleet.grant("a").base_commit, fleet.grant("a").resumes) == (FIRST, "Owner")


def test_a_new_chassis_is_judged_from_the_record_and_inherits_nothing():
    fleet = RecordedFleet("a")
    fleet.reconcile()
    fleet.create_again("a", replacement=1)

    assert fleet.reconcile() == {"a": "Canary"}
    assert (fleet.grant("a").base_commit, fleet.grant("a").resumes) == (FIRST, "Record")


def test_a_renamed_configuration_starts_with_the_record_of_its_former_name():
    fleet = RecordedFleet("a")
    fleet.reconcile()
    fleet.add("b", former_name="a")
    assert find_record(fleet.records, fleet.configs["b"]).commit == FIRST


def test_a_halt_outlasts_all_objects_of_its_commit_and_ends_with_a_success():
    fleet = RecordedFleet("ab")
    fleet.reconcile()
    fleet.finish("a", "Failed")
    assert fleet.reconcile() == {"a": "RetryAllowed", "b": "CommitFailed"}

    for name in "ab":
        fleet.create_again(name, has_inherited=True)
    assert fleet.reconcile() == {"a": "CommitFailed", "b": "CommitFailed"}
    fleet.set("a", is_retry_requested=True)
    assert fleet.reconcile() == {"a": "Canary", "b": "CommitFailed"}

    fleet.finish("a", "Applied")
    fleet.set("a", resumes=None)
    for _ in range(2):
        assert fleet.reconcile() == {"a": "Completed", "b": "Admitted"}


@pytest.mark.parametrize(
    ("plan", "members", "reason"),
    [
        (a_plan(), {"is_base_unknown": True}, "Restored"),
        (a_plan(harmless=True), {"is_base_unknown": True}, "Canary"),
        (a_plan(changes=0), {"is_base_unknown": True}, "NoChanges"),
        (a_plan(changes=0), {"left_values": ("vlan.vlans[id=30]",)}, "Restored"),
        (a_plan().model_copy(update={"counts": ChangeCounts(cli=1)}), {}, "Restored"),
        (a_plan(), {}, "Canary"),
    ],
)
def test_without_evidence_a_write_waits_for_a_consent_to_its_plan(plan, members, reason):
    fleet = Fleet()
    fleet.add("a", plan=plan, has_inherited=True, **members)
    fleet.configs["a"] = mark_resumed(fleet.configs["a"], is_same_chassis=True)
    assert fleet.reconcile() == [reason]

    fleet.declare("a", allowed_halt=DIGEST)
    fleet.reconcile()
    assert fleet.grant("a").restore != "Held"


@pytest.mark.parametrize(
    ("nodes", "absent", "reason"),
    [
        (["a", "b"], ("a", "b"), "NoChanges"),
        (["a", "b"], ("a",), "Restored"),
        (["a", ""], ("a",), "Restored"),  # its path has a secret
        (["a"], None, "PlanPending"),
    ],
)
def test_a_removed_value_holds_the_switch_unless_the_worker_has_found_it_absent(nodes, absent, reason):
    fleet = Fleet()
    fleet.add("a", plan=a_plan(changes=0).model_copy(update={"absent_nodes": absent}), has_inherited=True)
    changes = ChangesSinceRecord(removed=tuple(RemovedValue(f"key-{node}", node) for node in nodes))
    fleet.configs["a"] = mark_removed_values(mark_resumed(fleet.configs["a"], is_same_chassis=True), changes)
    assert fleet.reconcile() == [reason]
    assert fleet.grant("a").former_nodes == tuple(filter(None, nodes))


def test_only_a_successful_write_is_stored_later():
    fleet = RecordedFleet("a")
    fleet.reconcile()
    stored = fleet.records[key("a")]

    def is_later(**members):
        config = replace(fleet.configs["a"], **members)
        return may_store_later(stored, build_record(config, fleet.declarations[key("a")], stored), config)

    assert is_later(applied_commit=THIRD, written_commits=(THIRD,))
    assert not is_later(applied_commit=THIRD)  # it was found equal to Git
