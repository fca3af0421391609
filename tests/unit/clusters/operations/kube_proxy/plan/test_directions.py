"""A migration in each direction, from the request to the end."""

import pytest

from tests.support.clusters.operations.plan_harness import PLANES, WORKERS, make_harness


@pytest.mark.ci
def test_to_replaced_waits_for_the_cni_then_switches_every_machine_then_removes() -> None:
    harness = make_harness("replaced")
    harness.run()
    assert (harness.phase, harness.step) == ("AwaitingCNIChange", "replaced/2-await-cni")
    assert harness.mode is None
    assert harness.live.effects == []
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"
    assert harness.mode == "replaced"
    machines = [effect.split("/")[2].split("#")[0] for effect in harness.live.effects[:-1]]
    assert machines == [*PLANES, *WORKERS]
    assert harness.live.effects[-1].startswith("replaced/6-remove-kube-proxy/north#")
    assert harness.live.broken == []
    assert harness.lock is None
    steps = list(dict.fromkeys(step for step, _ in harness.seen if step))
    assert steps == [
        "replaced/1-preflight",
        "replaced/2-await-cni",
        "replaced/3-verify-cni",
        "replaced/4-set-mode",
        "replaced/5-switch-machines",
        "replaced/6-remove-kube-proxy",
        "replaced/7-probe-service",
    ]


def test_to_enabled_brings_kube_proxy_back_before_the_cni_is_asked_to_step_aside() -> None:
    harness = make_harness("enabled")
    harness.run()
    assert (harness.phase, harness.step) == ("AwaitingCNIChange", "enabled/5-await-cni")
    assert harness.mode == "enabled"
    assert harness.live.proxy
    assert all(machine.proxy == "enabled" for machine in harness.live.machines.values())
    harness.live.change_cni("false")
    harness.run()
    assert harness.phase == "Succeeded"
    assert harness.lock is None
    assert harness.live.broken == []


def test_the_end_says_that_old_rules_stay_and_never_that_the_nodes_are_clean() -> None:
    harness = make_harness("replaced")
    harness.live.change_cni("true")
    harness.run()
    message = harness.condition("Succeeded")["message"]
    assert "the old kube-proxy rules stay on each node until it reboots" in message
    assert "clean" not in message
