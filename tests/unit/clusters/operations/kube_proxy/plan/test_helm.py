"""What a migration checks when a Helm Job changes Cilium. The simulation covers the Job's life cycle."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl import __version__
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import check_cilium
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.observed import ClusterObservation, HelmJob, ObservedCilium
from gitops_ctl.clusters.operations.readiness import list_cluster_conditions
from tests.support.clusters.operations.helm import build_helm
from tests.support.clusters.operations.plan_harness import BEGIN, PlanHarness, make_harness


def opt_in(harness: PlanHarness, **fields: Any) -> PlanHarness:
    harness.cluster["spec"]["cni"] |= {"handover": "helmJob", "helm": build_helm(**fields)}
    spec = parse_helm_spec(harness.cluster)
    assert spec is not None
    harness.authority = replace(harness.authority, helm=spec.hash)
    return harness


def test_the_version_of_the_chart_is_checked_against_the_deny_list() -> None:
    harness = opt_in(make_harness(), version="1.19.1", values={"socketLB": {"hostNamespaceOnly": True}})
    harness.cluster["spec"]["cni"]["deniedVersions"] = [
        {"component": "cilium", "versions": "1.19.x", "reason": "broken"}
    ]
    harness.run()
    assert (harness.paused[0], harness.step) == ("VersionDenied", "replaced/1-preflight")


@pytest.mark.parametrize(("socket_lb", "stops"), [({}, True), ({"hostNamespaceOnly": False}, False)])
def test_no_job_moves_load_balancing_into_pods_unless_the_user_has_chosen(socket_lb: Any, stops: bool) -> None:
    harness = opt_in(make_harness(), values={"socketLB": socket_lb})
    harness.rest()
    harness.work()
    harness.rest()
    assert (harness.step == "replaced/1-preflight", harness.phase == "Paused") == (stops, stops)


def test_features_in_the_values_keep_the_replacement_on() -> None:
    harness = opt_in(make_harness("enabled"), values={"gatewayAPI": {"enabled": True}})
    harness.run()
    assert (harness.paused[0], harness.step) == ("FeatureNeedsReplacement", "enabled/1-preflight")


@pytest.mark.parametrize("seen", [{"pods": ["web/ingress (443)"], "count": 1}, {"problem": "Pods cannot be listed"}])
@pytest.mark.parametrize("has_job", [True, False])
def test_no_job_and_no_pull_request_may_close_a_host_port(seen: Any, has_job: bool) -> None:
    harness = opt_in(make_harness("enabled")) if has_job else make_harness("enabled")
    harness.live.host_ports = seen
    harness.run()
    assert (harness.paused[0], harness.step) == ("FeatureNeedsReplacement", "enabled/5-await-cni")


def test_a_listing_of_pods_that_fails_during_the_wait_pauses_only_if_it_lasts() -> None:
    harness = make_harness("enabled")
    harness.run()
    harness.live.host_ports = {"problem": "Pods cannot be listed"}
    harness.run(seconds=60)
    assert harness.phase == "AwaitingCNIChange"

    for _ in range(15):
        harness.run(seconds=60)
    assert harness.paused[0] == "FeatureNeedsReplacement"


def test_a_revision_that_is_withdrawn_takes_the_authorization_with_it() -> None:
    harness = opt_in(make_harness())
    harness.rest()
    assert harness.cluster["status"]["cni"]["authorizedHelmHash"] == harness.authority.helm
    harness.authority = replace(harness.authority, revision="", helm="", unavailable_reason="revoked")
    harness.rest()
    assert "authorizedHelmHash" not in harness.cluster["status"]["cni"]


@pytest.mark.parametrize("reported", [{}, {"release": "99.0.0"}])
def test_a_worker_of_another_release_keeps_its_values_and_gets_no_new_ones(reported: Any) -> None:
    harness = opt_in(make_harness())
    harness.run()
    for machine in harness.machines.values():
        machine["status"] = {"observed": {"at": "2026-11-30T08:00:00Z", **reported}}
    harness.rest()
    assert harness.cluster["status"]["cni"]["authorizedHelmHash"] == harness.authority.helm

    opt_in(harness, version="1.19.2").rest()
    assert "authorizedHelmHash" not in harness.cluster["status"]["cni"]
    inputs = harness.inputs()
    record = replace(inputs.cluster.record, lock=None, mode=inputs.cluster.mode)
    idle = replace(inputs, cluster=replace(inputs.cluster, record=record), operations=())
    assert list_cluster_conditions(idle, problem=None)[0].reason == "WorkerReleaseDiffers"

    next(iter(harness.machines.values()))["status"]["observed"]["release"] = __version__
    harness.rest()
    assert harness.cluster["status"]["cni"]["authorizedHelmHash"] == harness.authority.helm


@pytest.mark.parametrize(("state", "blocks"), [("Running", True), ("Failed", False), ("Succeeded", False)])
def test_a_running_job_blocks_everything_that_relies_on_ciliums_mode(state: str, blocks: bool) -> None:
    def check(*jobs: HelmJob) -> tuple[str, ...]:
        cilium = ObservedCilium(present=True, value="true", helm_jobs=jobs)
        return check_cilium(ClusterObservation(BEGIN, cilium=cilium), Mode.REPLACED, None)

    assert len(check(HelmJob("cilium-helm-1", "", state))) == len(check()) + blocks
