"""Removing and restoring the kube-proxy objects, and probing the Service."""

from datetime import timedelta

import pytest

from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness


def removing() -> PlanHarness:
    """Every machine is done; the objects are next."""
    harness = make_harness("replaced").start_machines()
    harness.live.undeletable = 0
    while harness.step != "replaced/6-remove-kube-proxy":
        harness.later(seconds=10)
        harness.work()
        harness.rest()
    return harness


def restoring() -> PlanHarness:
    """kube-proxy is enabled on the control planes, and its objects are missing."""
    harness = make_harness("enabled")
    harness.rest()
    while "restore-kube-proxy" not in harness.actions:
        harness.later(seconds=10)
        harness.work()
        harness.rest()
    return harness


def count_restores(harness: PlanHarness) -> int:
    return sum(effect.startswith("enabled/") and "/north#" in effect for effect in harness.live.effects)


def test_the_removal_comes_once_after_every_machine() -> None:
    harness = removing()
    assert set(harness.rows.values()) == {"Done"}
    assert not [effect for effect in harness.live.effects if "remove" in effect]
    harness.run()
    assert harness.phase == "Succeeded"
    assert len([effect for effect in harness.live.effects if "remove" in effect]) == 1


def test_an_object_that_cannot_be_deleted_is_tried_once_more_and_pauses_with_its_name() -> None:
    harness = removing()
    harness.live.undeletable = 5
    harness.run()
    reason, message = harness.paused
    assert reason == "KubeProxyNotRemoved"
    assert "DaemonSet kube-system/kube-proxy: forbidden" in message
    ids = [effect for effect in harness.live.effects if "remove" in effect]
    assert len(ids) == len(set(ids)) == 2
    harness.live.undeletable = 0
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"


def test_nothing_is_removed_while_an_agent_may_run_the_old_mode() -> None:
    harness = removing()
    harness.live.value = "false"
    harness.live.written = harness.now
    harness.run()
    assert harness.phase == "RemovingKubeProxy"
    assert not [effect for effect in harness.live.effects if "remove" in effect]
    for _ in range(7):
        harness.later(minutes=5)
        harness.run(seconds=1)
    assert harness.paused[0] == "NewSideNotReady"
    assert harness.live.proxy
    assert harness.live.broken == []


def test_pods_that_still_run_are_not_gone() -> None:
    harness = make_harness("replaced")
    harness.live.change_cni("true")
    for machine in harness.live.machines.values():
        machine.proxy = "disabled"
    harness.live.proxy = False
    harness.live.proxy_pods = 2
    harness.run()
    assert harness.phase == "Succeeded"
    assert len([effect for effect in harness.live.effects if "remove" in effect]) == 1


def test_objects_that_come_back_after_the_removal_pause() -> None:
    harness = removing()
    while not any("remove" in effect for effect in harness.live.effects):
        harness.later(seconds=10)
        harness.work()
        harness.rest()
    harness.live.proxy, harness.live.proxy_pods = True, 5
    harness.run()
    assert harness.paused[0] == "KubeProxyNotRemoved"


def test_a_service_that_does_not_answer_pauses_within_a_minute_and_names_the_way_back() -> None:
    harness = removing()
    harness.live.service = "NotAnswered"
    harness.run()
    assert (harness.phase, harness.step) == ("VerifyingNewSide", "replaced/7-probe-service")
    assert "old kube-proxy rules stay" in harness.condition("VerifyingNewSide")["message"]
    harness.later(seconds=20)
    harness.rest()
    reason, message = harness.paused
    assert reason == "ServiceNotReachable"
    assert "`gitops-ctl cni kube-proxy enabled`" in message
    harness.live.service = "Answered"
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"


def test_without_any_probe_kube_proxy_stays_until_a_commit_accepts_that() -> None:
    harness = removing()
    harness.live.service = harness.live.service_before_removal = "NotPossible"
    harness.run()
    assert (harness.paused[0], harness.live.proxy) == ("ProbeNotPossible", True)

    harness.cluster["spec"]["cni"]["ignoredFeatures"] = ["serviceProbe"]
    harness.steer(resume=1)
    harness.run()
    assert (harness.condition("Succeeded")["reason"], harness.live.proxy) == ("ProbeNotPossible", False)


def test_a_last_probe_that_is_not_possible_is_said_and_does_not_fail() -> None:
    harness = removing()
    harness.live.service = "NotPossible"
    harness.run()
    assert harness.phase == "Succeeded"
    assert harness.condition("Succeeded")["reason"] == "ProbeNotPossible"
    assert "not verified" in harness.condition("Succeeded")["message"]
    assert "Cilium serves" not in harness.condition("Succeeded")["message"]


@pytest.mark.parametrize(("is_repaired", "result"), [(True, "Succeeded"), (False, "ProbeNotPossible")])
def test_a_failing_first_probe_pauses_with_kube_proxy_in_place(is_repaired: bool, result: str) -> None:
    harness = removing()
    harness.live.service_before_removal = "NotAnswered"
    harness.run()
    harness.later(minutes=6)
    harness.run()
    assert (harness.paused[0], harness.step) == ("ServiceNotReachable", "replaced/6-remove-kube-proxy")
    assert harness.live.proxy

    if is_repaired:
        harness.live.service_before_removal = "Answered"
    else:
        harness.cluster["spec"]["cni"]["ignoredFeatures"] = ["serviceProbe"]
    harness.steer(resume=1)
    harness.run()
    assert (harness.condition("Succeeded")["reason"], harness.live.proxy) == (result, False)


def test_what_is_missing_is_restored_once() -> None:
    harness = restoring()
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    assert count_restores(harness) == 1
    assert harness.live.proxy


def test_kube_proxy_returns_before_any_worker_changes() -> None:
    harness = restoring()
    changed = {name for name, machine in harness.live.machines.items() if machine.proxy == "enabled"}
    assert changed == {name for name, machine in harness.live.machines.items() if machine.role == "controlplane"}


@pytest.mark.parametrize(
    ("fault", "reason"), [({"reachable": False}, "MachineUnreachable"), ({"staged": True}, "StagedConfigPending")]
)
def test_a_worker_that_cannot_be_changed_does_not_keep_kube_proxy_away(fault: dict[str, bool], reason: str) -> None:
    harness = make_harness("enabled")
    worker = next(machine for machine in harness.live.machines.values() if machine.role == "worker")
    for name, value in fault.items():
        assert hasattr(worker, name)
        setattr(worker, name, value)
    harness.run()
    assert harness.live.proxy

    harness.later(minutes=3)
    harness.run(seconds=1)
    assert harness.paused[0] == reason


def test_objects_that_talos_made_itself_need_no_restore() -> None:
    harness = restoring()
    harness.live.proxy, harness.live.proxy_pods = True, 5
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    assert count_restores(harness) == 0


def test_manifests_that_are_not_rendered_yet_are_waited_for_and_nothing_is_applied() -> None:
    harness = restoring()
    harness.live.renders_at = harness.now + timedelta(minutes=12)
    harness.run()
    assert harness.step == "enabled/3-switch-machines"
    assert harness.condition("Succeeded")["message"] == "the kube-proxy DaemonSet has not been created yet"
    assert harness.actions == ["observe", "restore-kube-proxy"]
    for _ in range(3):
        harness.later(minutes=5)
        harness.run(seconds=1)
    assert harness.phase == "AwaitingCNIChange"


def test_a_daemon_set_that_does_not_become_ready_pauses_at_30_minutes_with_both_sides() -> None:
    harness = restoring()
    harness.live.proxy_ready = False
    harness.run()
    for _ in range(7):
        harness.later(minutes=5)
        harness.run(seconds=1)
    reason, message = harness.paused
    assert reason == "KubeProxyNotReady"
    assert "kube-proxy: 4 of 5" in message
    assert "Cilium still serves Services" in message
    assert harness.live.value == "true"


def test_objects_that_vanish_again_after_a_restore_pause() -> None:
    harness = restoring()
    harness.live.proxy_ready = False
    harness.run()
    harness.live.proxy = False
    harness.run()
    # The first restore request finished long ago, so this is a new request.
    assert count_restores(harness) == 2


def test_a_target_that_cannot_be_read_after_the_removal_is_not_taken_for_one_with_kube_proxy() -> None:
    harness = removing()
    while not any("remove" in effect for effect in harness.live.effects):
        harness.later(seconds=10)
        harness.work()
        harness.rest()
    harness.live.problems.append({"reason": "Unavailable", "message": "the API server of the target is away"})
    harness.run()
    assert harness.phase == "RemovingKubeProxy"
    assert "the API server of the target is away" in harness.condition("Succeeded")["message"]
    harness.live.problems.clear()
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_target_that_cannot_be_read_for_ten_minutes_pauses_with_its_reason() -> None:
    harness = removing()
    harness.live.problems.append({"reason": "Forbidden", "message": "may not list DaemonSets"})
    harness.run()
    for _ in range(3):
        harness.later(minutes=4)
        harness.run(seconds=1)
    assert harness.paused[0] == "Forbidden"
    assert harness.live.proxy


def reverted() -> PlanHarness:
    """kube-proxy is removed, and the CNI's owner reverts the value before the migration has finished."""
    harness = removing()
    while harness.live.proxy:
        harness.rest()
        harness.later(seconds=10)
        harness.work()
    harness.live.change_cni("false")
    harness.run()
    return harness


def test_a_migration_does_not_succeed_when_cilium_steps_aside_after_the_removal() -> None:
    harness = reverted()
    assert harness.phase == "VerifyingNewSide"
    harness.later(minutes=31)
    harness.run()
    reason, message = harness.paused
    assert reason == "NewSideNotReady"
    assert "live kube-proxy-replacement is false" in message
    assert "`gitops-ctl cni kube-proxy enabled`" in message


def test_the_service_is_asked_once_cilium_serves_again_after_the_removal() -> None:
    harness = reverted()
    assert harness.actions == ["observe"]
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"
