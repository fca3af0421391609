"""Migrating the machines: order, hashes, lost replies, gates and holds."""

import pytest

from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness


def subjects(harness: PlanHarness) -> list[str]:
    return [effect.split("/")[2].split("#")[0] for effect in harness.live.effects if "switch-machines" in effect]


def test_never_more_than_one_machine_is_asked_for_at_a_time() -> None:
    harness = make_harness("replaced").start_machines()
    for _ in range(80):
        assert harness.actions.count("apply-mode") <= 1
        flying = [name for name, state in harness.rows.items() if state in ("Applying", "Preparing", "Verifying")]
        assert len(flying) <= 1
        if harness.phase == "Succeeded":
            break
        harness.later(seconds=10)
        harness.work()
        harness.rest()
    assert harness.phase == "Succeeded"


def test_workers_go_in_waves_only_where_the_cluster_allows_it() -> None:
    harness = make_harness("replaced", workers=("node-1", "node-2", "node-3"))
    harness.cluster["spec"]["cni"]["maxParallelWorkers"] = 2
    harness.start_machines()
    waves: list[set[str]] = []
    for _ in range(80):
        names = {item.get("machine", "") for item in harness.status["requests"] if item["action"] == "apply-mode"}
        if names and names not in waves:
            waves.append(names)
        if harness.phase == "Succeeded":
            break
        harness.later(seconds=10)
        harness.work()
        harness.rest()
    assert harness.phase == "Succeeded"
    assert waves == [{"cp-1"}, {"cp-2"}, {"cp-3"}, {"node-1", "node-2"}, {"node-3"}]


@pytest.mark.ci
def test_many_waves_have_clocks_of_their_own() -> None:
    harness = make_harness("replaced", planes=("cp-1",), workers=tuple(f"node-{number}" for number in range(9)))
    harness.cluster["spec"]["cni"]["maxParallelWorkers"] = 2
    harness.start_machines()
    for _ in range(200):
        harness.later(minutes=2)
        harness.work()
        harness.rest()
        if harness.phase in ("Succeeded", "Paused"):
            break
    assert harness.phase == "Succeeded"


def test_a_request_carries_the_hashes_that_were_approved() -> None:
    harness = make_harness("replaced").start_machines()
    [request] = [item for item in harness.status["requests"] if item["action"] == "apply-mode"]
    machine = harness.live.machines["cp-1"]
    assert request["hashBefore"] == machine.hash("enabled")
    assert request["hashWanted"] == machine.hash("disabled")
    assert request["mode"] == "replaced"
    assert request["id"].startswith("replaced/5-switch-machines/cp-1#")


def test_guarantee_04_a_lost_reply_is_settled_by_reading_back_and_asked_once_more_under_a_new_id() -> None:
    harness = make_harness("replaced")
    harness.live.machines["cp-1"].loses = 1
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"
    ids = [effect for effect in harness.live.effects if "/cp-1#" in effect]
    assert len(ids) == len(set(ids)) == 2


@pytest.mark.ci
def test_a_second_attempt_without_effect_pauses() -> None:
    harness = make_harness("replaced")
    harness.live.machines["cp-1"].loses = 2
    harness.live.change_cni("true")
    harness.run()
    assert harness.paused[0] == "NotApplied"
    assert subjects(harness) == ["cp-1", "cp-1"]
    assert harness.rows["cp-1"] == "Failed"
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_refusal_by_validation_pauses_with_every_error_and_nothing_changed() -> None:
    harness = make_harness("replaced")
    errors = "ApplyRefused: proxy image cannot be empty; unknown keys found: a, b"
    harness.live.machines["cp-1"].refuses = errors
    harness.live.change_cni("true")
    harness.run()
    reason, message = harness.paused
    assert reason == "ApplyRefused"
    assert errors in message
    assert harness.live.effects == []
    assert harness.live.proxy


@pytest.mark.ci
def test_a_machine_that_does_not_answer_pauses_at_that_machine_after_two_minutes() -> None:
    harness = make_harness("replaced").start_machines()
    harness.live.machines["cp-2"].reachable = False
    harness.run()
    assert harness.phase == "SwitchingMachines"
    harness.later(minutes=2)
    harness.run()
    assert harness.paused[0] == "MachineUnreachable"
    assert harness.rows["cp-1"] == "Done"
    assert harness.live.proxy, "kube-proxy is removed last"
    harness.live.machines["cp-2"].reachable = True
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"


@pytest.mark.parametrize(
    ("gate", "minutes"), [("api", 2), ("services", 5), ("proxy", 2), ("manifest", 2), ("static-pods", 5), ("node", 5)]
)
def test_a_gate_that_does_not_pass_in_its_time_pauses_at_that_machine(gate: str, minutes: int) -> None:
    harness = make_harness("replaced")
    harness.live.machines["cp-1"].gates = {gate}
    harness.live.change_cni("true")
    harness.run()
    assert harness.rows["cp-1"] == "Verifying"
    harness.later(minutes=minutes, seconds=-30)
    harness.run(seconds=1)
    assert harness.phase == "SwitchingMachines"
    harness.later(minutes=1)
    harness.run()
    reason, message = harness.paused
    assert reason == "GateFailed"
    assert f"cp-1: {gate}" in message
    assert subjects(harness) == ["cp-1"]


def test_a_worker_has_no_gates_of_a_control_plane() -> None:
    harness = make_harness("replaced", planes=("cp-1",), workers=("node-1",))
    harness.live.machines["node-1"].gates = {"proxy", "manifest", "static-pods"}
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_machine_that_a_user_changed_after_the_apply_pauses() -> None:
    harness = make_harness("replaced")
    harness.live.machines["cp-1"].gates = {"services"}
    harness.live.change_cni("true")
    harness.run()
    harness.live.machines["cp-1"].touched = 1
    harness.run()
    assert harness.paused[0] == "ConfigChangedByOthers"


@pytest.mark.ci
def test_a_resume_continues_with_a_machine_that_a_user_changed_after_the_apply() -> None:
    harness = make_harness("replaced").start_machines()
    machine = harness.live.machines["cp-1"]
    machine.gates = {"services"}
    harness.run()
    machine.touched, machine.gates = 1, set()
    harness.run()
    assert harness.paused[0] == "ConfigChangedByOthers"
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"
    assert subjects(harness).count("cp-1") == 1
    assert harness.status["machines"][0]["appliedAt"], "it still counts as switched by this operation"


def test_a_machine_that_a_user_changed_before_the_apply_is_refused_by_its_hash() -> None:
    harness = make_harness("replaced").start_machines()
    harness.live.machines["cp-1"].touched = 1
    harness.run()
    assert harness.paused[0] == "HashChanged"
    assert harness.live.effects == []
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"


def test_workers_in_the_document_form_have_nothing_to_apply_and_are_done() -> None:
    harness = make_harness("replaced", contract="v1.14")
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"
    assert subjects(harness) == ["cp-1", "cp-2", "cp-3"]
    assert harness.rows["node-1"] == "Done"


def test_a_worker_on_hold_is_left_out() -> None:
    harness = make_harness("replaced")
    harness.hold("node-1")
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"
    assert "node-1" not in subjects(harness)
    assert harness.rows["node-1"] == "OnHold"


def test_a_control_plane_that_is_put_on_hold_fails_the_removal_until_the_hold_is_lifted() -> None:
    harness = make_harness("replaced").start_machines()
    harness.hold("cp-3")
    harness.run()
    assert harness.step == "replaced/6-remove-kube-proxy"
    reason, message = harness.paused
    assert reason == "ControlPlaneOnHold"
    assert "cp-3" in message
    assert harness.live.proxy
    harness.hold("cp-3", on=False)
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"
    assert subjects(harness)[-1] == "cp-3"
    assert harness.live.broken == []


def test_a_control_plane_on_hold_fails_the_removal_although_a_user_deleted_the_objects_by_hand() -> None:
    harness = make_harness("replaced").start_machines()
    harness.hold("cp-3")
    harness.live.proxy, harness.live.proxy_pods = False, 0
    harness.run()
    assert (harness.phase, harness.step) == ("Paused", "replaced/6-remove-kube-proxy")
    reason, message = harness.paused
    assert reason == "ControlPlaneOnHold"
    assert "cp-3" in message
    harness.hold("cp-3", on=False)
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"
    assert harness.rows["cp-3"] == "Done"


def test_no_machine_is_asked_for_while_an_agent_may_run_the_old_mode() -> None:
    harness = make_harness("replaced").start_machines()
    harness.live.agents_ready = False
    harness.run()
    assert subjects(harness) == ["cp-1"]
    assert harness.condition("Succeeded")["message"] == "the Cilium agents are rolling out"
    harness.live.agents_ready = True
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_machine_that_joins_on_the_way_is_migrated_before_anything_is_removed() -> None:
    from tests.support.clusters.operations.live_cluster import LiveMachine
    from tests.support.clusters.operations.plan_harness import build_machine

    harness = make_harness("replaced").start_machines()
    harness.machines["cp-9"] = build_machine("cp-9", "controlplane")
    harness.live.machines["cp-9"] = LiveMachine("cp-9", "controlplane", "enabled")
    harness.run()
    assert harness.phase == "Succeeded"
    assert "cp-9" in subjects(harness)
    assert harness.live.broken == []


@pytest.mark.ci
@pytest.mark.parametrize(
    ("message", "reason"),
    [
        ("HashChanged: somebody", "HashChanged"),
        ("503: away", "ApplyRefused"),
        ("no word", "ApplyRefused"),
        ("", "ApplyRefused"),
    ],
)
def test_a_reason_is_taken_from_a_message_only_where_it_is_one(message: str, reason: str) -> None:
    harness = make_harness("replaced").start_machines()
    harness.live.machines["cp-1"].refuses = message or "?"
    harness.run()
    assert harness.paused[0] == reason


def test_a_message_of_any_length_is_stored() -> None:
    harness = make_harness("replaced").start_machines()
    harness.live.machines["cp-1"].refuses = f"ApplyRefused: {'x' * 5000}"
    harness.run()
    [row] = [item for item in harness.status["machines"] if item["name"] == "cp-1"]
    assert len(row["message"]) == 2000
    assert harness.paused[1].endswith("to retry this step, set spec.cni.operation.resume: 1 in Git")


@pytest.mark.parametrize(("away", "before"), [("cp-2", ["cp-1"]), ("node-1", ["cp-1", "cp-2", "cp-3"])])
def test_no_later_machine_is_begun_while_one_does_not_answer_at_its_turn(away: str, before: list[str]) -> None:
    harness = make_harness("replaced").start_machines()
    harness.live.machines[away].reachable = False
    harness.run()
    harness.later(minutes=2)
    harness.run()
    assert subjects(harness) == before
    assert harness.paused[0] == "MachineUnreachable"
