"""Timers are stored before a wait begins, survive restarts, and pause the operation when they expire."""

import pytest

from gitops_ctl.clusters.operations.decode import parse_operation
from tests.support.clusters.operations.plan_harness import PlanHarness, make_bench


def clock(bench: PlanHarness, name: str) -> dict[str, str]:
    return next((item for item in bench.status["clocks"] if item["name"] == name), {})


def waiting(target: str = "replaced") -> PlanHarness:
    bench = make_bench(target)
    bench.run()
    assert bench.phase == "AwaitingCNIChange"
    return bench


def alive(bench: PlanHarness, *, minutes: int) -> None:
    """Advance the time while the worker answers every request."""
    for _ in range(minutes // 5):
        bench.later(minutes=5)
        bench.run(seconds=1)


def test_the_wait_for_the_cni_has_24_hours_that_are_stored_with_it() -> None:
    bench = waiting()
    result = clock(bench, "await-cni")
    assert result["startedAt"] < result["deadline"]
    assert result["deadline"][:10] == "2026-03-02"
    assert result["startedAt"][11:] == result["deadline"][11:]


def test_a_restart_never_makes_a_wait_longer() -> None:
    bench = waiting()
    before = clock(bench, "await-cni")
    alive(bench, minutes=120)
    assert clock(bench, "await-cni") == before


@pytest.mark.slow
@pytest.mark.parametrize(
    ("target", "text"), [("replaced", "no node was changed"), ("enabled", "kube-proxy and Cilium both serve Services")]
)
def test_after_24_hours_the_operation_pauses_and_continues_only_when_a_person_says_so(target: str, text: str) -> None:
    bench = waiting(target)
    alive(bench, minutes=24 * 60)
    reason, message = bench.paused
    assert reason == "CNIChangeTimeout"
    assert text in message
    alive(bench, minutes=60)
    assert bench.phase == "Paused"
    assert bench.lock is not None
    bench.steer(resume=1)
    bench.run()
    assert bench.phase == "AwaitingCNIChange"
    assert clock(bench, "await-cni")["startedAt"] > "2026-03-02"


def test_a_check_that_is_true_already_never_starts_its_clock() -> None:
    bench = make_bench("replaced")
    bench.live.change_cni("true")
    names: set[str] = set()
    for _ in range(60):
        bench.rest()
        names |= {item["name"] for item in bench.status.get("clocks", [])}
        bench.later(seconds=10)
        if not bench.work():
            break
    assert bench.phase == "Succeeded"
    assert not names & {"await-cni", "verify-cni"}


def test_agents_that_do_not_finish_in_30_minutes_pause_with_counts_and_names() -> None:
    bench = waiting()
    bench.live.change_cni("true")
    bench.live.agents_ready = False
    bench.run()
    assert bench.phase == "VerifyingNewSide"
    alive(bench, minutes=35)
    reason, message = bench.paused
    assert reason == "NewSideNotReady"
    assert "4 of 5" in message
    assert "cilium-x1" in message
    assert bench.live.effects == []


def test_no_condition_of_a_wait_holds_a_counter() -> None:
    bench = waiting()
    bench.live.change_cni("true")
    bench.live.agents_ready = False
    bench.run()
    assert bench.condition("VerifyingNewSide")["message"] == "the Cilium agents are rolling out"


def test_a_worker_that_answers_nothing_for_ten_minutes_pauses_the_operation() -> None:
    bench = make_bench("replaced")
    bench.rest()
    bench.later(minutes=9, seconds=59)
    bench.rest()
    assert bench.phase == "Preflight"
    bench.later(seconds=1)
    bench.rest()
    assert bench.paused[0] == "WorkerUnavailable"


def test_a_long_wait_asks_every_ten_minutes_whether_a_worker_is_there() -> None:
    bench = waiting()
    before = parse_operation(bench.operation)
    bench.later(minutes=10)
    bench.rest()
    after = parse_operation(bench.operation)
    assert before is not None
    assert after is not None
    assert before.state.requests[0].number < after.state.requests[0].number
    bench.later(minutes=10)
    bench.rest()
    assert bench.paused[0] == "WorkerUnavailable"


def test_a_request_that_is_not_claimed_is_withdrawn_when_the_operation_pauses() -> None:
    bench = make_bench("replaced").start_machines()
    asked = [item["id"] for item in bench.status["requests"]]
    bench.later(minutes=10)
    bench.rest()
    assert bench.paused[0] == "WorkerUnavailable"
    assert bench.actions == ["observe"]
    bench.steer(resume=1)
    bench.run()
    assert bench.phase == "Succeeded"
    assert not set(asked[1:]) & set(bench.live.effects), "a number was given twice"


def test_a_claimed_request_stays_over_a_pause_and_its_receipt_is_taken_in_after_the_resume() -> None:
    bench = make_bench("replaced").start_machines()
    bench.work(claims_only=True)
    bench.later(minutes=11)
    bench.rest()
    assert bench.paused[0] == "WorkerUnavailable"
    assert "apply-mode" in bench.actions
    bench.work()
    bench.steer(resume=1)
    bench.run()
    assert bench.phase == "Succeeded"
    assert len([effect for effect in bench.live.effects if "/cp-1#" in effect]) == 1


def test_the_question_whether_a_user_is_there_does_not_change_what_a_wait_says() -> None:
    bench = waiting()
    before = bench.condition("AwaitingCNIChange")
    bench.later(minutes=10)
    bench.rest()
    assert bench.condition("AwaitingCNIChange") == before
    bench.run()
    assert bench.condition("AwaitingCNIChange") == before


def test_conditions_that_alternate_end_with_the_deadline_of_the_operation() -> None:
    bench = waiting("enabled")
    for _ in range(4):
        assert bench.phase == "AwaitingCNIChange"
        bench.later(hours=20)
        bench.live.proxy, bench.live.proxy_pods = False, 0  # restored each time, and the 24 hours begin again
        bench.run()
    assert bench.paused[0] == "OperationTimeout"
    bench.steer(resume=1)
    bench.run()
    assert bench.phase == "AwaitingCNIChange"


def test_a_removal_that_is_claimed_and_never_settled_pauses_although_the_worker_answers() -> None:
    bench = make_bench("replaced")
    bench.live.change_cni("true")
    for _ in range(60):
        bench.rest()
        if removals := [item for item in bench.status["requests"] if item["action"] == "remove-kube-proxy"]:
            break
        bench.later(seconds=10)
        bench.work()
    bench.status["claims"].append({"id": removals[0]["id"], "worker": "w", "at": "2026-03-01T08:00:00Z"})
    bench.rest()
    bench.later(minutes=11)
    bench.rest()
    assert bench.paused[0] == "WorkerUnavailable"
