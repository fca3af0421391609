"""What a migration checks when a Helm Job changes Cilium. The simulation covers the Job's life cycle."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import check_cilium
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.observed import ClusterObservation, HelmJob, ObservedCilium
from tests.support.clusters.operations.helm import build_helm
from tests.support.clusters.operations.plan_harness import BEGIN, PlanHarness, make_bench


def opt_in(bench: PlanHarness, **fields: Any) -> PlanHarness:
    bench.cluster["spec"]["cni"] |= {"handover": "helmJob", "helm": build_helm(**fields)}
    spec = parse_helm_spec(bench.cluster)
    assert spec is not None
    bench.authority = replace(bench.authority, helm=spec.hash)
    return bench


def test_the_version_of_the_chart_is_checked_against_the_deny_list() -> None:
    bench = opt_in(make_bench(), version="1.19.1")
    bench.cluster["spec"]["cni"]["deniedVersions"] = [{"component": "cilium", "versions": "1.19.x", "reason": "broken"}]
    bench.run()
    assert (bench.paused[0], bench.step) == ("VersionDenied", "replaced/1-preflight")


def test_features_in_the_values_keep_the_replacement_on() -> None:
    bench = opt_in(make_bench("enabled"), values={"gatewayAPI": {"enabled": True}})
    bench.run()
    assert (bench.paused[0], bench.step) == ("FeatureNeedsReplacement", "enabled/1-preflight")


def test_a_revision_that_is_withdrawn_takes_the_authorization_with_it() -> None:
    bench = opt_in(make_bench())
    bench.rest()
    assert bench.cluster["status"]["cni"]["authorizedHelmHash"] == bench.authority.helm
    bench.authority = replace(bench.authority, revision="", helm="", unavailable_reason="revoked")
    bench.rest()
    assert "authorizedHelmHash" not in bench.cluster["status"]["cni"]


@pytest.mark.parametrize(("state", "blocks"), [("Running", True), ("Failed", False), ("Succeeded", False)])
def test_a_running_job_blocks_everything_that_relies_on_ciliums_mode(state: str, blocks: bool) -> None:
    def check(*jobs: HelmJob) -> tuple[str, ...]:
        cilium = ObservedCilium(present=True, value="true", helm_jobs=jobs)
        return check_cilium(ClusterObservation(BEGIN, cilium=cilium), Mode.REPLACED, None)

    assert len(check(HelmJob("cilium-helm-1", "", state))) == len(check()) + blocks
