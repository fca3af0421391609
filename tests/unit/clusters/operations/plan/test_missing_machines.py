"""Machines that are removed and statuses that are damaged during a migration."""

import pytest

from tests.support.clusters.operations.plan_harness import WORKERS, PlanHarness, make_harness


def switching(name: str, target: str = "replaced") -> PlanHarness:
    """Return a migration with one unanswered apply request."""
    harness = make_harness(target)
    if target == "replaced":
        harness.start_machines()
    for _ in range(100):
        if harness.rows.get(name) == "Applying":
            return harness
        harness.rest()
        if harness.rows.get(name) == "Applying":
            return harness
        harness.later(seconds=10)
        harness.work()
    raise AssertionError(f"{name} is never asked for: {harness.rows}")


def removals(harness: PlanHarness) -> list[str]:
    return [effect for effect in harness.live.effects if "remove" in effect]


def test_a_control_plane_that_is_taken_out_before_its_turn_pauses_and_nothing_is_removed() -> None:
    harness = switching("cp-1")
    del harness.machines["cp-3"]
    harness.run()
    reason, message = harness.paused
    assert reason == "MachineGone"
    assert "cp-3" in message
    assert removals(harness) == []


def test_a_resume_continues_without_the_control_plane_that_is_gone() -> None:
    harness = switching("cp-1")
    del harness.machines["cp-3"]
    harness.run()
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"
    assert "cp-3" not in harness.rows


def test_a_machine_that_is_taken_out_while_it_is_migrated_pauses() -> None:
    harness = switching("node-1")
    del harness.machines["node-1"]
    harness.run()
    assert harness.paused[0] == "MachineGone"


def test_a_worker_that_is_taken_out_before_its_turn_stops_nothing() -> None:
    harness = switching("cp-1")
    for name in WORKERS:
        del harness.machines[name]
    harness.run()
    assert harness.phase == "Succeeded"


@pytest.mark.parametrize("moment", ["before any machine", "between machines"])
def test_without_a_control_plane_nothing_counts_as_migrated(moment: str) -> None:
    harness = switching("cp-1") if moment == "between machines" else make_harness("replaced")
    harness.rest()
    if moment == "before any machine":
        harness.run()
        assert harness.phase == "AwaitingCNIChange"
        harness.live.change_cni("true")
    harness.machines.clear()
    harness.run()
    assert harness.paused[0] == "NoControlPlane"
    assert removals(harness) == []


def test_a_held_control_plane_that_is_taken_out_does_not_let_the_removal_through() -> None:
    harness = switching("cp-1")
    harness.hold("cp-3")
    harness.run()
    assert harness.phase == "Paused"
    del harness.machines["cp-3"]
    harness.steer(resume=1)
    harness.run()
    assert harness.paused[0] == "MachineGone"
    assert removals(harness) == []


def test_a_migrated_machine_that_is_taken_out_stops_nothing() -> None:
    harness = switching("cp-2")
    assert harness.rows["cp-1"] == "Done"
    del harness.machines["cp-1"]
    harness.run()
    assert harness.phase == "Succeeded"


@pytest.mark.ci
@pytest.mark.parametrize("step", ["", "replaced/9-unknown", "enabled/1-preflight"])
def test_a_status_whose_step_is_damaged_begins_again_and_ends_the_same(step: str) -> None:
    harness = switching("cp-2")
    harness.operation["status"]["step"] = step
    harness.run()
    assert harness.phase == "Succeeded"
    assert len(removals(harness)) == 1


def test_a_damaged_step_is_no_way_to_cancel_what_was_begun() -> None:
    harness = switching("cp-2")
    harness.operation["status"]["step"] = ""
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Succeeded"
    assert harness.rows["cp-1"] == "Done"


def test_an_operation_whose_status_is_lost_pauses_until_it_is_resumed() -> None:
    harness = switching("cp-2")
    harness.steer(resume=1)
    harness.operation["status"] = {}
    harness.run()
    assert (harness.phase, removals(harness)) == ("Paused", [])
    harness.steer(resume=2)
    harness.run()
    assert harness.phase == "Succeeded"


@pytest.mark.ci
def test_a_paused_operation_whose_step_is_lost_stays_paused_until_it_is_resumed() -> None:
    harness = switching("cp-2")
    harness.live.machines["cp-2"].refuses = "ApplyRefused: two documents are wrong"
    harness.run()
    assert harness.phase == "Paused"
    del harness.operation["status"]["step"]
    harness.live.machines["cp-2"].refuses = ""
    harness.run()
    assert harness.phase == "Paused"
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"
