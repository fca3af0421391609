"""What `follow` reports of a kube-proxy migration, and with which exit code."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.app.follow.migration_steps import assess_migration, find_migration, is_requested
from gitops_ctl.app.follow.migrations import MigrationFollower
from gitops_ctl.core.errors import TransientError

URL = "https://git.example.net/team/home-ops/pulls/1"


def build_cluster(*, consent="replaced", problem=""):
    return {
        "metadata": {"name": "north", "namespace": "talos", "annotations": {ANNOTATION_CONFIRM_SWITCH: consent}},
        "spec": {"cni": {"kubeProxy": "replaced"}},
        "status": {"conditions": [{"type": "Ready", "status": str(not problem), "reason": problem}]},
    }


def build_operation(phase, **spec):
    return {
        "metadata": {"name": "north-1", "namespace": "talos"},
        "spec": {"kind": "cni", "target": "replaced", "clusterRef": {"name": "north"}, **spec},
        "status": {"phase": phase, "conditions": [{"type": "Paused", "reason": "KubePrismNotHealthy"}]},
    }


@pytest.mark.parametrize(
    ("problem", "operation", "code", "reason"),
    [
        ("", build_operation("Succeeded"), 0, "Succeeded"),
        ("KubeProxyDrift", build_operation("Succeeded"), 1, "KubeProxyDrift"),
        ("", build_operation("Succeeded", target="enabled"), 1, ""),
        ("ConsentMissing", {}, 1, "ConsentMissing"),
        ("", build_operation("Paused"), 1, "KubePrismNotHealthy"),
        ("", build_operation("Cancelled"), 2, "Cancelled"),
        ("", build_operation("SwitchingMachines"), 3, "SwitchingMachines"),
    ],
)
def test_only_a_migration_that_succeeded_and_holds_has_landed(problem, operation, code, reason):
    progress = assess_migration(build_cluster(problem=problem), operation, {})
    assert (progress.result.exit_code, progress.reason) == (code, reason)


def test_only_a_consent_or_an_unfinished_migration_of_this_cluster_is_followed():
    others = [build_operation("Paused", kind="config"), build_operation("Paused", clusterRef={"name": "south"})]
    assert find_migration(build_cluster(), others) == {}
    assert is_requested(build_cluster(), {})
    assert is_requested(build_cluster(consent=""), build_operation("Paused"))
    assert not is_requested(build_cluster(consent=""), build_operation("Cancelled"))


def test_the_cause_is_shown_if_no_pull_request_can_be_opened():
    proposal = {"status": {"conditions": [{"type": "Ready", "status": "False", "message": "token expired"}]}}
    assert (
        "token expired" in assess_migration(build_cluster(), build_operation("AwaitingCNIChange"), proposal).next_step
    )


async def test_it_outlasts_an_outdated_pause_and_an_outage_and_prints_the_pull_request_once(monkeypatch):
    proposal = {"status": {"phase": "Open", "url": URL}}
    paused, waiting, done = (
        assess_migration(build_cluster(), build_operation(phase), proposal)
        for phase in ("Paused", "AwaitingCNIChange", "Succeeded")
    )
    sleep = AsyncMock()
    client = SimpleNamespace(clock=SimpleNamespace(sleep=sleep, boot_s=lambda: sleep.await_count))
    lines = []
    follower = MigrationFollower(client, lines.append, timeout_s=None)

    monkeypatch.setattr(
        follower, "_read", AsyncMock(side_effect=[paused, waiting, TransientError("down"), waiting, done])
    )
    assert await follower.follow([done.cluster]) == [done]
    assert sum(URL in line for line in lines) == 1

    monkeypatch.setattr(follower, "_read", AsyncMock(return_value=paused))
    assert await follower.follow([done.cluster]) == [paused]
