"""What `follow` reports of a kube-proxy migration, and with which exit code."""

import json
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.clusters.operations.summary import find_migration, is_requested
from gitops_ctl.core.errors import Refused, TransientError
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.follow.migration_steps import assess_migration
from gitops_ctl.workflows.follow.migrations import MigrationFollower, require_committed_steering, select_steered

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


@pytest.mark.parametrize(("edit", "count"), [({"maxParallelWorkers": 2}, 0), ({"operation": {"resume": 1}}, 1)])
def test_a_later_edit_is_about_the_migration_only_if_it_controls_it(tmp_path, edit, count):
    cluster = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": "TalosCluster", **build_cluster()}
    run_git("init", directory=tmp_path)
    for fields in ({}, edit):
        cluster["spec"]["cni"].update(fields)
        (tmp_path / "cluster.yaml").write_text(json.dumps(cluster))
        run_git("add", ".", directory=tmp_path)
        run_git("-c", "user.name=lead", "-c", "user.email=lead@example.net", "commit", "-mEdit", directory=tmp_path)

    with open_checkout(tmp_path) as checkout:
        assert select_steered(checkout.store, "", checkout.commit("HEAD~"), [cluster]) == [cluster]
        assert len(select_steered(checkout.store, "", checkout.commit("HEAD"), [cluster])) == count

    run_git("reset", "HEAD~", directory=tmp_path)
    with pytest.raises(Refused) if count else nullcontext():
        require_committed_steering(tmp_path)


def test_the_cause_is_shown_if_no_pull_request_can_be_opened():
    proposal = {"status": {"conditions": [{"type": "Ready", "status": "False", "message": "token expired"}]}}
    assert (
        "token expired" in assess_migration(build_cluster(), build_operation("AwaitingCNIChange"), proposal).next_step
    )


def test_a_closed_pull_request_gets_the_button_that_opens_it_again():
    proposal = {"metadata": {"namespace": "talos", "name": "north-values"}, "status": {"phase": "Closed", "url": URL}}
    progress = assess_migration(build_cluster(), build_operation("AwaitingCNIChange"), proposal)
    assert URL in progress.next_step
    assert "Reopen" in progress.next_step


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
