"""A pull request that turns Cilium's replacement off fails its check if a cluster relies on that."""

import json

import pytest

from gitops_ctl.app.checks.cilium_values import check_cilium_values
from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.app.controllers import PULL_CHECK_MODULE
from gitops_ctl.clusters.operations.kube_proxy.git_mode import WAY_BACK
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.git.source.checks import merge_rules
from gitops_ctl.git.source.checks.sandbox import CheckSandbox
from tests.support.api.talos import a_cluster
from tests.support.git.source.live_checks import CheckedCluster, set_owner

pytestmark = pytest.mark.ci

VALUES = "clusters/cni/release.yaml"
RELEASE = """apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cni, namespace: kube-system}
spec: {chart: {spec: {chart: cilium, version: 1.18.3}}, values: {%s}}
"""
OFF = {VALUES: RELEASE % "kubeProxyReplacement: false"}
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
NO_PROXY = {"conditions": [{"type": "ReplacementNeeded", "status": "True"}]}
MIGRATING = {**READY, "lock": {"kind": "cni"}}


def build_cluster(mode, source="network"):
    cni = {"kubeProxy": mode, "handover": "git", "values": {"sourceRef": {"name": source}, "path": VALUES}}
    return a_cluster(namespace="demo", cni=cni)


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.setattr(merge_rules, "_RULES", {"cilium": check_cilium_values})
    site = CheckedCluster(tmp_path)
    site.harness.accept({VALUES: RELEASE % "kubeProxyReplacement: true"}, by="adm")
    return site


def list_findings(report):
    return [item for item in report.findings if item.code.startswith(ErrorCode.REPLACEMENT_OFF.label)]


@pytest.mark.parametrize(
    ("cluster", "status", "expected"),
    [
        pytest.param(build_cluster("replaced"), NO_PROXY, ["error"], marks=pytest.mark.quick, id="no kube-proxy"),
        pytest.param(build_cluster("replaced"), MIGRATING, ["error"], id="about to lose it"),
        pytest.param(build_cluster("enabled"), NO_PROXY, ["error"], id="not restored yet"),
        pytest.param(build_cluster("enabled"), MIGRATING, [], id="the pull request of the way back"),
        pytest.param(build_cluster("replaced"), READY, [], id="cancelled migration"),
        pytest.param(build_cluster("replaced", "other"), NO_PROXY, [], id="values in another repository"),
    ],
)
async def test_the_live_cluster_decides_whether_the_replacement_may_go(site, cluster, status, expected):
    site.objects = [{**set_owner(cluster), "status": status}]
    assert [item.severity for item in list_findings(await site.check_files(OFF))] == expected


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        ("debug: true", ["error"]),
        ("kubeProxyReplacement: '${MODE}'", ["warning"]),
        ("kubeProxyReplacement: 'true'", []),
    ],
)
async def test_a_removed_value_is_off_and_a_hidden_one_is_named(site, values, expected):
    site.objects = [{**set_owner(build_cluster("replaced")), "status": NO_PROXY}]
    assert [item.severity for item in list_findings(await site.check_files({VALUES: RELEASE % values}))] == expected


async def test_an_unsigned_revert_fails_for_a_cluster_of_another_repository_and_names_the_way_back(site):
    site.objects = [{**set_owner(build_cluster("replaced"), "demo/talos"), "status": NO_PROXY}]
    report = await LiveStateChecker(site, site).check(site.harness.order(site.harness.head(OFF)))
    assert [item.hint for item in list_findings(report)] == [WAY_BACK]


async def test_values_that_are_off_already_do_not_block_the_way_back(site):
    site.harness.accept(OFF | {"clusters/north.json": json.dumps(build_cluster("replaced"))}, by="adm")
    site.objects = [{**set_owner(build_cluster("replaced")), "status": NO_PROXY}]
    files = {"clusters/north.json": json.dumps(build_cluster("enabled")), VALUES: f"{OFF[VALUES]}# to be merged\n"}
    assert list_findings(await site.check_files(files)) == []


async def test_a_pull_request_about_something_else_reads_no_cluster(site):
    await site.check_files({"clusters/README.md": "text"})
    assert site.read == set()


async def test_the_child_process_has_the_rule_and_falls_back_on_the_declared_mode(site):
    harness = site.harness
    harness.accept({"clusters/north.json": json.dumps(build_cluster("replaced"))}, by="adm")
    report = await CheckSandbox(PULL_CHECK_MODULE).check(harness.order(harness.head(OFF, signer=harness.team["adm"])))
    assert [item.severity for item in list_findings(report)] == ["error"]
