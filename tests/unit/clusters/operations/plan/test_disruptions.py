"""A migration stays safe and can finish after lost statuses, clock jumps and changes to the cluster."""

import random
from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.clusters.operations.model import ConsentCommit
from tests.support.clusters.operations.plan_harness import WORKERS, PlanHarness, make_bench
from tests.unit.clusters.operations.kube_proxy.plan.test_objects import removing
from tests.unit.clusters.operations.plan.test_controls import paused_at, waiting
from tests.unit.clusters.operations.plan.test_missing_machines import switching

both_ways = pytest.mark.parametrize("target", ["replaced", "enabled"])


def advance(bench: PlanHarness, until: Callable[[], object]) -> None:
    """Make one write at a time until the condition holds."""
    for _ in range(300):
        if until():
            return
        if not bench.round():
            bench.later(seconds=10)
            bench.work()
    raise AssertionError(f"it never came: {bench.status}")


def with_cni_changed(target: str) -> PlanHarness:
    bench = make_bench(target)
    bench.live.change_cni("true" if target == "replaced" else "false")
    return bench


def consent_anew(bench: PlanHarness) -> None:
    bench.steer()
    bench.authority = replace(bench.authority, introduced=ConsentCommit(f"{len(bench.seen):040x}", "network-author"))


def refuse_revision(bench: PlanHarness, *, refused: bool = True) -> None:
    bench.authority = replace(
        bench.authority, revision="" if refused else "c" * 40, unavailable_reason="revoked" if refused else ""
    )


def test_a_restore_that_a_long_freeze_took_back_is_tried_afterwards() -> None:
    bench = with_cni_changed("enabled")
    advance(bench, lambda: bench.operations and "restore" in " ".join(bench.actions))
    refuse_revision(bench)
    bench.rest()
    assert bench.actions == ["observe"]
    bench.later(minutes=40)
    bench.work()
    refuse_revision(bench, refused=False)
    bench.run()
    assert bench.phase == "Succeeded"


@both_ways
def test_a_step_that_is_lost_between_the_mode_and_the_first_machine_is_no_way_to_cancel(target: str) -> None:
    bench = with_cni_changed(target)
    advance(bench, lambda: bench.mode == target)
    assert bench.rows == {}
    del bench.status["step"]
    bench.steer(cancel=True)
    bench.run()
    assert bench.phase == "Succeeded"


def test_the_claims_of_the_worker_forbid_to_cancel_when_the_reconcilers_record_is_lost() -> None:
    bench = switching("cp-2")
    bench.operation["status"] = {name: bench.status[name] for name in ("claims", "receipts", "observed")}
    bench.steer(cancel=True)
    bench.run()
    assert bench.phase == "Succeeded"


def test_a_lost_step_is_no_way_around_the_check_of_the_service() -> None:
    bench = removing()
    bench.live.service = "NotAnswered"
    bench.run()
    del bench.status["step"]
    bench.run()
    assert (bench.phase, bench.step) == ("VerifyingNewSide", "replaced/7-probe-service")


def test_a_mode_that_is_lost_from_the_cluster_is_set_again() -> None:
    bench = switching("cp-2")
    bench.cluster["status"] = {}
    bench.run()
    assert (bench.phase, bench.mode, bench.live.broken) == ("Succeeded", "replaced", [])


@pytest.mark.parametrize("then", ["its operation is deleted", "a second attempt is cancelled"])
def test_a_fresh_consent_finishes_a_migration_that_is_half_done(then: str) -> None:
    bench = paused_at(make_bench("replaced"), "cp-3")
    bench.live.machines["cp-3"].refuses = ""
    if then == "its operation is deleted":
        bench.operations.clear()
    bench.steer(break_lock=True)
    bench.run()
    if then == "a second attempt is cancelled":
        consent_anew(bench)
        bench.rest()
        bench.steer(cancel=True)
        bench.run()
        assert bench.condition("Succeeded")["reason"] == "Cancelled"
    consent_anew(bench)
    bench.run()
    assert (bench.phase, bench.live.proxy) == ("Succeeded", False)


def test_a_migration_that_succeeded_is_not_begun_again() -> None:
    bench = with_cni_changed("replaced")
    bench.run()
    spent = bench.authority
    consent_anew(bench)
    bench.run()
    assert len(bench.operations) == 1
    bench.authority = spent
    bench.operations.clear()
    bench.run()
    assert (bench.operations, bench.last.problem) == ({}, None)


def test_workers_of_one_wave_that_all_lose_their_first_attempt_do_not_wait_for_each_other() -> None:
    bench = with_cni_changed("replaced")
    bench.cluster["spec"]["cni"]["maxParallelWorkers"] = 2
    for name in WORKERS:
        bench.live.machines[name].loses = 1
    bench.run()
    assert bench.phase == "Succeeded"


def test_a_machine_that_is_put_on_hold_before_its_request_is_claimed_is_not_changed() -> None:
    bench = switching("node-1")
    bench.hold("node-1")
    bench.run()
    assert (bench.phase, bench.rows["node-1"], bench.live.machines["node-1"].proxy) == (
        "Succeeded",
        "OnHold",
        "enabled",
    )


def test_a_resume_asks_for_nothing_beside_a_second_attempt_that_is_still_claimed() -> None:
    bench = switching("cp-1")
    bench.live.machines["cp-1"].loses = 1
    advance(bench, lambda: bench.rows["cp-1"] == "Preparing" and "apply-mode" in bench.actions)
    bench.work(claims_only=True)
    bench.later(minutes=11)
    bench.rest()
    assert bench.paused[0] == "WorkerUnavailable"
    bench.steer(resume=1)
    bench.rest()
    bench.work(looks_only=True)
    bench.rest()
    assert bench.actions.count("apply-mode") == 1


def test_kube_proxy_that_vanishes_while_cilium_is_asked_to_step_aside_is_restored() -> None:
    bench = waiting("enabled")
    bench.live.proxy, bench.live.proxy_pods = False, 0
    bench.run()
    assert (bench.phase, bench.live.proxy) == ("AwaitingCNIChange", True)


def test_the_owner_of_the_cni_is_told_to_wait_while_kube_proxy_is_not_ready() -> None:
    bench = waiting("enabled")
    for is_ready in (False, True):
        bench.live.proxy_ready = is_ready
        bench.run()
        assert bench.condition("AwaitingCNIChange")["message"].startswith("do not change the CNI now") is not is_ready


def test_the_way_back_does_not_succeed_while_kube_proxy_is_not_ready() -> None:
    bench = waiting("enabled")
    bench.live.proxy_ready = False
    bench.live.change_cni("false")
    bench.run()
    bench.later(minutes=31)
    bench.run()
    assert bench.paused[0] == "KubeProxyNotReady"


def test_a_wait_is_not_lengthened_by_a_timer_that_is_set_back() -> None:
    bench = waiting()
    bench.later(hours=-24 * 365)
    bench.run()
    assert bench.last.requeue_at is not None
    assert bench.last.requeue_at - bench.now <= timedelta(minutes=10)
    bench.later(hours=24)
    bench.run()
    assert bench.paused[0] == "CNIChangeTimeout"


def test_a_timer_that_ran_out_while_nothing_may_be_done_enqueues_nothing() -> None:
    bench = switching("cp-1")
    refuse_revision(bench)
    bench.run()
    bench.later(hours=1)
    bench.rest()
    assert bench.last.requeue_at is None


def test_the_time_without_an_accepted_revision_is_not_held_against_the_worker() -> None:
    bench = switching("cp-1")
    refuse_revision(bench)
    bench.run()
    bench.later(hours=1)
    refuse_revision(bench, refused=False)
    bench.run()
    assert bench.phase == "Succeeded"


def disturb(bench: PlanHarness, draw: random.Random) -> None:
    machine, on = draw.choice(list(bench.live.machines.values())), draw.random() < 0.3
    choices: list[Callable[[], object]] = [
        lambda: bench.hold(machine.name, on=on),
        lambda: setattr(machine, "loses", draw.randint(1, 2)),
        lambda: setattr(machine, "reachable", not on),
        lambda: bench.later(minutes=draw.choice((-600, 3, 11, 1500))),
        lambda: refuse_revision(bench, refused=on),
        lambda: bench.status.pop(draw.choice(("step", "clocks", "baseline")), None),
        lambda: bench.cluster["status"].pop("lock", None),
        lambda: bench.steer(resume=len(bench.seen), cancel=on, break_lock=draw.random() < 0.2),
        lambda: consent_anew(bench),
    ]
    draw.choice(choices)()


def require_rules(bench: PlanHarness, *, parallel: int) -> None:
    assert bench.live.broken == []
    for obj in bench.operations.values():
        status = obj.get("status", {})
        done = {item["id"] for item in status.get("receipts", ())}
        asked = [item["machine"] for item in status.get("requests", ()) if "machine" in item and item["id"] not in done]
        assert len(asked) == len(set(asked)) <= (parallel if set(asked) <= set(WORKERS) else 1)
        assert not (status.get("claims") and "nothing was changed" in str(status["conditions"]))


def recover(bench: PlanHarness) -> None:
    """Remove every cause of failure and follow the instructions in the messages."""
    refuse_revision(bench, refused=False)
    for machine in bench.live.machines.values():
        machine.loses, machine.reachable = 0, True
        bench.hold(machine.name, on=False)
    for _ in range(4):
        bench.steer(resume=len(bench.seen) + 1)
        bench.run(times=200)
        if bench.phase == "Cancelled":
            consent_anew(bench)


@pytest.mark.slow
@both_ways
@pytest.mark.parametrize("histories", [4, pytest.param(500, marks=[pytest.mark.soak, pytest.mark.timeout(900)])])
def test_whatever_disturbs_a_migration_the_rules_hold_and_it_can_be_finished(target: str, histories: int) -> None:
    for seed in range(histories):
        draw, bench, parallel = random.Random(seed), with_cni_changed(target), 1 + seed % 2
        bench.cluster["spec"]["cni"]["maxParallelWorkers"] = parallel
        for _ in range(draw.randint(10, 120)):
            if draw.random() < 0.25:
                disturb(bench, draw)
            bench.round()
            if draw.random() < 0.6:
                bench.work(claims_only=draw.random() < 0.3, looks_only=draw.random() < 0.2)
            require_rules(bench, parallel=parallel)
        recover(bench)
        phases = {obj["status"]["phase"] for obj in bench.operations.values()} - {"Cancelled"}
        assert (phases, bench.lock, bench.live.proxy) == ({"Succeeded"}, None, target == "enabled"), f"seed {seed}"
        require_rules(bench, parallel=parallel)
