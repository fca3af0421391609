"""Timers are stored before a wait begins, survive restarts, and pause the operation when they expire."""

import pytest

from gitops_ctl.clusters.operations.decode import parse_operation
from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness


def clock(harness: PlanHarness, name: str) -> dict[str, str]:
    return next((item for item in harness.status["clocks"] if item["name"] == name), {})


def waiting(target: str = "replaced") -> PlanHarness:
    harness = make_harness(target)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    return harness


def alive(harness: PlanHarness, *, minutes: int) -> None:
    """Advance the time while the worker answers every request."""
    for _ in range(minutes // 5):
        harness.later(minutes=5)
        harness.run(seconds=1)


def test_the_wait_for_the_cni_has_24_hours_that_are_stored_with_it() -> None:
    harness = waiting()
    result = clock(harness, "await-cni")
    assert result["startedAt"] < result["deadline"]
    assert result["deadline"][:10] == "2026-03-02"
    assert result["startedAt"][11:] == result["deadline"][11:]


def test_a_restart_never_makes_a_wait_longer() -> None:
    harness = waiting()
    before = clock(harness, "await-cni")
    alive(harness, minutes=120)
    assert clock(harness, "await-cni") == before


@pytest.mark.slow
@pytest.mark.parametrize(
    ("target", "text"), [("replaced", "no node was changed"), ("enabled", "kube-proxy and Cilium both serve Services")]
)
def test_after_24_hours_the_operation_pauses_and_continues_only_when_a_person_says_so(target: str, text: str) -> None:
    harness = waiting(target)
    alive(harness, minutes=24 * 60)
    reason, message = harness.paused
    assert reason == "CNIChangeTimeout"
    assert text in message
    alive(harness, minutes=60)
    assert harness.phase == "Paused"
    assert harness.lock is not None
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    assert clock(harness, "await-cni")["startedAt"] > "2026-03-02"


def test_a_check_that_is_true_already_never_starts_its_clock() -> None:
    harness = make_harness("replaced")
    harness.live.change_cni("true")
    names: set[str] = set()
    for _ in range(60):
        harness.rest()
        names |= {item["name"] for item in harness.status.get("clocks", [])}
        harness.later(seconds=10)
        if not harness.work():
            break
    assert harness.phase == "Succeeded"
    assert not names & {"await-cni", "verify-cni"}


def test_agents_that_do_not_finish_in_30_minutes_pause_with_counts_and_names() -> None:
    harness = waiting()
    harness.live.change_cni("true")
    harness.live.agents_ready = False
    harness.run()
    assert harness.phase == "VerifyingNewSide"
    alive(harness, minutes=35)
    reason, message = harness.paused
    assert reason == "NewSideNotReady"
    assert "4 of 5" in message
    assert "cilium-x1" in message
    assert harness.live.effects == []


def test_no_condition_of_a_wait_holds_a_counter() -> None:
    harness = waiting()
    harness.live.change_cni("true")
    harness.live.agents_ready = False
    harness.run()
    assert harness.condition("VerifyingNewSide")["message"] == "the Cilium agents are rolling out"


def test_a_worker_that_answers_nothing_for_ten_minutes_pauses_the_operation() -> None:
    harness = make_harness("replaced")
    harness.rest()
    harness.later(minutes=9, seconds=59)
    harness.rest()
    assert harness.phase == "Preflight"
    harness.later(seconds=1)
    harness.rest()
    assert harness.paused[0] == "WorkerUnavailable"


def test_a_long_wait_asks_every_ten_minutes_whether_a_worker_is_there() -> None:
    harness = waiting()
    before = parse_operation(harness.operation)
    harness.later(minutes=10)
    harness.rest()
    after = parse_operation(harness.operation)
    assert before is not None
    assert after is not None
    assert before.state.requests[0].number < after.state.requests[0].number
    harness.later(minutes=10)
    harness.rest()
    assert harness.paused[0] == "WorkerUnavailable"


def test_a_request_that_is_not_claimed_is_withdrawn_when_the_operation_pauses() -> None:
    harness = make_harness("replaced").start_machines()
    asked = [item["id"] for item in harness.status["requests"]]
    harness.later(minutes=10)
    harness.rest()
    assert harness.paused[0] == "WorkerUnavailable"
    assert harness.actions == ["observe"]
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"
    assert not set(asked[1:]) & set(harness.live.effects), "a number was given twice"


def test_a_claimed_request_stays_over_a_pause_and_its_receipt_is_taken_in_after_the_resume() -> None:
    harness = make_harness("replaced").start_machines()
    harness.work(claims_only=True)
    harness.later(minutes=11)
    harness.rest()
    assert harness.paused[0] == "WorkerUnavailable"
    assert "apply-mode" in harness.actions
    harness.work()
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"
    assert len([effect for effect in harness.live.effects if "/cp-1#" in effect]) == 1


def test_the_question_whether_a_user_is_there_does_not_change_what_a_wait_says() -> None:
    harness = waiting()
    before = harness.condition("AwaitingCNIChange")
    harness.later(minutes=10)
    harness.rest()
    assert harness.condition("AwaitingCNIChange") == before
    harness.run()
    assert harness.condition("AwaitingCNIChange") == before


@pytest.mark.ci
def test_conditions_that_alternate_end_with_the_deadline_of_the_operation() -> None:
    harness = waiting("enabled")
    for _ in range(4):
        assert harness.phase == "AwaitingCNIChange"
        harness.later(hours=20)
        harness.live.proxy, harness.live.proxy_pods = False, 0  # restored each time, and the 24 hours begin again
        harness.run()
    assert harness.paused[0] == "OperationTimeout"
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_removal_that_is_claimed_and_never_settled_pauses_although_the_worker_answers() -> None:
    harness = make_harness("replaced")
    harness.live.change_cni("true")
    for _ in range(60):
        harness.rest()
        if removals := [item for item in harness.status["requests"] if item["action"] == "remove-kube-proxy"]:
            break
        harness.later(seconds=10)
        harness.work()
    harness.status["claims"].append({"id": removals[0]["id"], "worker": "w", "at": "2026-03-01T08:00:00Z"})
    harness.rest()
    harness.later(minutes=11)
    harness.rest()
    assert harness.paused[0] == "WorkerUnavailable"
