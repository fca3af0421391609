"""A migration stays safe and can finish after lost statuses, clock jumps and changes to the cluster."""

import random
from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.clusters.operations.model import ConsentCommit
from tests.support.clusters.operations.plan_harness import WORKERS, PlanHarness, make_harness
from tests.unit.clusters.operations.kube_proxy.plan.test_objects import removing
from tests.unit.clusters.operations.plan.test_controls import paused_at, waiting
from tests.unit.clusters.operations.plan.test_missing_machines import switching

both_ways = pytest.mark.parametrize("target", ["replaced", "enabled"])


def advance(harness: PlanHarness, until: Callable[[], object]) -> None:
    """Make one write at a time until the condition holds."""
    for _ in range(300):
        if until():
            return
        if not harness.round():
            harness.later(seconds=10)
            harness.work()
    raise AssertionError(f"it never came: {harness.status}")


def with_cni_changed(target: str) -> PlanHarness:
    harness = make_harness(target)
    harness.live.change_cni("true" if target == "replaced" else "false")
    return harness


def consent_anew(harness: PlanHarness) -> None:
    harness.steer()
    harness.authority = replace(
        harness.authority, introduced=ConsentCommit(f"{len(harness.seen):040x}", "network-author")
    )


def refuse_revision(harness: PlanHarness, *, refused: bool = True) -> None:
    harness.authority = replace(
        harness.authority, revision="" if refused else "c" * 40, unavailable_reason="revoked" if refused else ""
    )


def test_a_restore_that_a_long_freeze_took_back_is_tried_afterwards() -> None:
    harness = with_cni_changed("enabled")
    advance(harness, lambda: harness.operations and "restore" in " ".join(harness.actions))
    refuse_revision(harness)
    harness.rest()
    assert harness.actions == ["observe"]
    harness.later(minutes=40)
    harness.work()
    refuse_revision(harness, refused=False)
    harness.run()
    assert harness.phase == "Succeeded"


@pytest.mark.ci
@both_ways
def test_a_step_that_is_lost_between_the_mode_and_the_first_machine_is_no_way_to_cancel(target: str) -> None:
    harness = with_cni_changed(target)
    advance(harness, lambda: harness.mode == target)
    assert harness.rows == {}
    del harness.status["step"]
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Succeeded"


def test_the_claims_of_the_worker_forbid_to_cancel_when_the_reconcilers_record_is_lost() -> None:
    harness = switching("cp-2")
    harness.operation["status"] = {name: harness.status[name] for name in ("claims", "receipts", "observed")}
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Paused"
    harness.steer(cancel=True, resume=1)
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_lost_step_is_no_way_around_the_check_of_the_service() -> None:
    harness = removing()
    harness.live.service = "NotAnswered"
    harness.run()
    del harness.status["step"]
    harness.run()
    assert (harness.phase, harness.step) == ("VerifyingNewSide", "replaced/7-probe-service")


def test_a_mode_that_is_lost_from_the_cluster_is_set_again() -> None:
    harness = switching("cp-2")
    harness.cluster["status"] = {}
    harness.run()
    assert (harness.phase, harness.mode, harness.live.broken) == ("Succeeded", "replaced", [])


@pytest.mark.ci
@pytest.mark.parametrize("then", ["its operation is deleted", "a second attempt is cancelled"])
def test_a_fresh_consent_finishes_a_migration_that_is_half_done(then: str) -> None:
    harness = paused_at(make_harness("replaced"), "cp-3")
    harness.live.machines["cp-3"].refuses = ""
    if then == "its operation is deleted":
        harness.operations.clear()
    harness.steer(break_lock=True)
    harness.run()
    if then == "a second attempt is cancelled":
        consent_anew(harness)
        harness.rest()
        harness.steer(cancel=True)
        harness.run()
        assert harness.condition("Succeeded")["reason"] == "Cancelled"
    consent_anew(harness)
    harness.run()
    assert (harness.phase, harness.live.proxy) == ("Succeeded", False)


def test_a_migration_that_succeeded_is_not_begun_again() -> None:
    harness = with_cni_changed("replaced")
    harness.run()
    spent = harness.authority
    consent_anew(harness)
    harness.run()
    assert len(harness.operations) == 1
    harness.authority = spent
    harness.operations.clear()
    harness.run()
    assert (harness.operations, harness.last.problem) == ({}, None)


def test_workers_of_one_wave_that_all_lose_their_first_attempt_do_not_wait_for_each_other() -> None:
    harness = with_cni_changed("replaced")
    harness.cluster["spec"]["cni"]["maxParallelWorkers"] = 2
    for name in WORKERS:
        harness.live.machines[name].loses = 1
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_machine_that_is_put_on_hold_before_its_request_is_claimed_is_not_changed() -> None:
    harness = switching("node-1")
    harness.hold("node-1")
    harness.run()
    assert (harness.phase, harness.rows["node-1"], harness.live.machines["node-1"].proxy) == (
        "Succeeded",
        "OnHold",
        "enabled",
    )


def test_a_resume_asks_for_nothing_beside_a_second_attempt_that_is_still_claimed() -> None:
    harness = switching("cp-1")
    harness.live.machines["cp-1"].loses = 1
    advance(harness, lambda: harness.rows["cp-1"] == "Preparing" and "apply-mode" in harness.actions)
    harness.work(claims_only=True)
    harness.later(minutes=11)
    harness.rest()
    assert harness.paused[0] == "WorkerUnavailable"
    harness.steer(resume=1)
    harness.rest()
    harness.work(looks_only=True)
    harness.rest()
    assert harness.actions.count("apply-mode") == 1


def test_kube_proxy_that_vanishes_while_cilium_is_asked_to_step_aside_is_restored() -> None:
    harness = waiting("enabled")
    harness.live.proxy, harness.live.proxy_pods = False, 0
    harness.run()
    assert (harness.phase, harness.live.proxy) == ("AwaitingCNIChange", True)


def test_the_owner_of_the_cni_is_told_to_wait_while_kube_proxy_is_not_ready() -> None:
    harness = waiting("enabled")
    for is_ready in (False, True):
        harness.live.proxy_ready = is_ready
        harness.run()
        assert harness.condition("AwaitingCNIChange")["message"].startswith("do not change the CNI now") is not is_ready


def test_the_way_back_does_not_succeed_while_kube_proxy_is_not_ready() -> None:
    harness = waiting("enabled")
    harness.live.proxy_ready = False
    harness.live.change_cni("false")
    harness.run()
    harness.later(minutes=31)
    harness.run()
    assert harness.paused[0] == "KubeProxyNotReady"


def test_a_wait_is_not_lengthened_by_a_timer_that_is_set_back() -> None:
    harness = waiting()
    harness.later(hours=-24 * 365)
    harness.run()
    assert harness.last.requeue_at is not None
    assert harness.last.requeue_at - harness.now <= timedelta(minutes=10)
    harness.later(hours=24)
    harness.run()
    assert harness.paused[0] == "CNIChangeTimeout"


def test_a_timer_that_ran_out_while_nothing_may_be_done_enqueues_nothing() -> None:
    harness = switching("cp-1")
    refuse_revision(harness)
    harness.run()
    harness.later(hours=1)
    harness.rest()
    assert harness.last.requeue_at is None


def test_the_time_without_an_accepted_revision_is_not_held_against_the_worker() -> None:
    harness = switching("cp-1")
    refuse_revision(harness)
    harness.run()
    harness.later(hours=1)
    refuse_revision(harness, refused=False)
    harness.run()
    assert harness.phase == "Succeeded"


def disturb(harness: PlanHarness, draw: random.Random) -> None:
    machine, on = draw.choice(list(harness.live.machines.values())), draw.random() < 0.3
    choices: list[Callable[[], object]] = [
        lambda: harness.hold(machine.name, on=on),
        lambda: setattr(machine, "loses", draw.randint(1, 2)),
        lambda: setattr(machine, "reachable", not on),
        lambda: harness.later(minutes=draw.choice((-600, 3, 11, 1500))),
        lambda: refuse_revision(harness, refused=on),
        lambda: harness.status.pop(draw.choice(("step", "clocks", "baseline")), None),
        lambda: harness.cluster["status"].pop("lock", None),
        lambda: harness.steer(resume=len(harness.seen), cancel=on, break_lock=draw.random() < 0.2),
        lambda: consent_anew(harness),
    ]
    draw.choice(choices)()


def require_rules(harness: PlanHarness, *, parallel: int) -> None:
    assert harness.live.broken == []
    for obj in harness.operations.values():
        status = obj.get("status", {})
        done = {item["id"] for item in status.get("receipts", ())}
        asked = [item["machine"] for item in status.get("requests", ()) if "machine" in item and item["id"] not in done]
        assert len(asked) == len(set(asked)) <= (parallel if set(asked) <= set(WORKERS) else 1)
        assert not (status.get("claims") and "nothing was changed" in str(status["conditions"]))


def recover(harness: PlanHarness) -> None:
    """Remove every cause of failure and follow the instructions in the messages."""
    refuse_revision(harness, refused=False)
    for machine in harness.live.machines.values():
        machine.loses, machine.reachable = 0, True
        harness.hold(machine.name, on=False)
    for _ in range(4):
        harness.steer(resume=len(harness.seen) + 1)
        harness.run(times=200)
        if harness.phase == "Cancelled":
            consent_anew(harness)


@pytest.mark.slow
@both_ways
@pytest.mark.parametrize("histories", [4, pytest.param(120, marks=[pytest.mark.soak, pytest.mark.timeout(900)])])
def test_whatever_disturbs_a_migration_the_rules_hold_and_it_can_be_finished(target: str, histories: int) -> None:
    for seed in range(histories):
        draw, harness, parallel = random.Random(seed), with_cni_changed(target), 1 + seed % 2
        harness.cluster["spec"]["cni"]["maxParallelWorkers"] = parallel
        for _ in range(draw.randint(10, 120)):
            if draw.random() < 0.25:
                disturb(harness, draw)
            harness.round()
            if draw.random() < 0.6:
                harness.work(claims_only=draw.random() < 0.3, looks_only=draw.random() < 0.2)
            require_rules(harness, parallel=parallel)
        recover(harness)
        phases = {obj["status"]["phase"] for obj in harness.operations.values()} - {"Cancelled"}
        assert (phases, harness.lock, harness.live.proxy) == ({"Succeeded"}, None, target == "enabled"), f"seed {seed}"
        require_rules(harness, parallel=parallel)
