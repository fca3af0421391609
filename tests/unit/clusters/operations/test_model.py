"""The migration's model: request numbers, retained claims, rollout counts and status round trips."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.talos.kinds import TalosOperation
from gitops_ctl.clusters.operations.decode import parse_operation, parse_operation_state
from gitops_ctl.clusters.operations.model import OperationControls, parse_request_number
from gitops_ctl.clusters.operations.observed import RollOutCounts
from gitops_ctl.clusters.operations.status import build_conditions, build_operation_status, strip_worker_fields
from gitops_ctl.clusters.operations.worker.operation_store import retained_request_ids
from tests.support.clusters.operations.plan_harness import BEGIN, make_harness


def test_records_of_the_running_step_stay_and_of_the_others_the_newest_fifty() -> None:
    old = [{"id": f"replaced/5-switch-machines/node-{number}#{number}"} for number in range(1, 81)]
    running = [{"id": f"replaced/6-remove-kube-proxy/north#{number}"} for number in (90, 91)]
    kept = retained_request_ids({"claims": old[:40], "receipts": [*old, *running]}, step="replaced/6-remove-kube-proxy")
    assert {item["id"] for item in running} <= kept
    numbers = sorted(parse_request_number(identity) for identity in kept if "5-switch" in identity)
    assert numbers == list(range(31, 81))


def test_all_records_of_a_step_with_many_machines_stay_while_it_runs() -> None:
    status = {"receipts": [{"id": f"replaced/5-switch-machines/node-{number}#{number}"} for number in range(1, 201)]}
    assert len(retained_request_ids(status, step="replaced/5-switch-machines")) == 200


@pytest.mark.parametrize(("identity", "number"), [("a/1-b/c#12", 12), ("a/1-b/c", 0), ("a/1-b/c#x", 0), ("", 0)])
def test_the_number_of_a_request_is_behind_its_last_mark(identity: str, number: int) -> None:
    assert parse_request_number(identity) == number


def test_nothing_desired_is_no_complete_roll_out() -> None:
    assert RollOutCounts(3, 3, 5, 5, 5, 5, 5).is_complete
    assert not RollOutCounts(3, 3).is_complete
    assert not RollOutCounts(3, 2, 5, 5, 5, 5, 5).is_complete


@pytest.mark.ci
@pytest.mark.parametrize("phase", ["AwaitingCNIChange", "Paused", "SwitchingMachines", "Succeeded", "Cancelled"])
def test_a_status_is_read_as_it_was_written_and_the_schema_takes_it(phase: str) -> None:
    harness = make_harness("replaced")
    harness.run()
    if phase == "Cancelled":
        harness.steer(cancel=True)
    elif phase != "AwaitingCNIChange":
        harness.live.machines["cp-2"].refuses = "ApplyRefused: no" if phase == "Paused" else ""
        harness.live.machines["cp-2"].gates = {"node"} if phase == "SwitchingMachines" else set()
        harness.live.change_cni("true")
    harness.run()
    assert harness.phase == phase
    obj: Any = harness.operation
    state = parse_operation_state(obj["status"])
    again = build_operation_status(state, obj=obj, now=BEGIN)
    stored = {name: value for name, value in strip_worker_fields(obj["status"]).items() if name != "conditions"}
    assert {name: value for name, value in again.items() if name != "conditions"} == stored
    served = {**obj, "metadata": {**obj["metadata"], "resourceVersion": "1"}}
    assert parse(TalosOperation, served).status.phase == phase


def test_an_operation_of_another_kind_is_none_of_ours() -> None:
    harness = make_harness("replaced")
    harness.run()
    obj: Any = harness.operation
    assert parse_operation({**obj, "spec": {**obj["spec"], "kind": "upgrade"}}) is None


def test_only_the_four_conditions_of_the_contract_are_written() -> None:
    harness = make_harness("replaced")
    harness.run()
    assert [item["type"] for item in harness.status["conditions"]] == [
        "AwaitingCNIChange",
        "Paused",
        "Succeeded",
        "VerifyingNewSide",
    ]


def test_a_remark_is_said_once_beside_the_message() -> None:
    harness = make_harness("replaced")
    harness.run()
    state = replace(parse_operation_state(harness.status), note="not honoured", controls=OperationControls())
    once = next(item.message for item in build_conditions(state) if item.type == "AwaitingCNIChange")
    again = replace(state, status=replace(state.status, message=once))
    assert once.endswith("; not honoured")
    assert next(item.message for item in build_conditions(again) if item.type == "AwaitingCNIChange") == once
