"""A pull request that turns Cilium's replacement off fails its check if a cluster relies on that."""

import json

import pytest

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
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


DENIED = [{"component": "cilium", "versions": ">=1.19.0 <1.20.0", "reason": "nodes lose their host network"}]


def build_denying(denied=DENIED, **cni):
    cluster = build_cluster("replaced")
    cluster["spec"]["cni"] |= {"deniedVersions": denied, **cni}
    return cluster


def build_release(chart="1.18.3", values=""):
    return {VALUES: RELEASE.replace("1.18.3", f"'{chart}'") % f"kubeProxyReplacement: true, {values}"}


def list_denials(report):
    return [item.severity for item in report.findings if item.code.startswith(ErrorCode.WOULD_FAIL.label)]


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param({}, {"values": "image: {tag: v1.19.1}"}, ["error"], marks=pytest.mark.quick, id="tag"),
        pytest.param({}, {"values": "image: {override: 'example.net/cilium:v1.19.1'}"}, ["error"], id="override"),
        pytest.param({}, {"chart": "1.19.1"}, ["error"], id="chart"),
        pytest.param({}, {"chart": "~1.19.0"}, ["error"], id="denied range"),
        pytest.param({"chart": "1.19.1"}, {"chart": "^1.19.0"}, ["warning"], id="partly denied range"),
        pytest.param({}, {"chart": ">=1.18.0"}, ["warning"], id="open range"),
        pytest.param({}, {"chart": "1.20.0"}, [], id="allowed"),
        pytest.param({"chart": "1.19.1"}, {"chart": "1.19.2"}, ["error"], id="another denied one"),
        pytest.param({"chart": "1.19.1"}, {}, [], id="away from a denied one"),
        pytest.param({"chart": "1.19.1"}, {"chart": "1.19.1", "values": "debug: true"}, [], id="another value"),
    ],
)
async def test_an_update_to_a_denied_version_fails_without_kube_proxy(site, before, after, expected):
    site.harness.accept(build_release(**before), by="adm")
    site.objects = [{**set_owner(build_denying()), "status": NO_PROXY}]
    assert list_denials(await site.check_files(build_release(**after))) == expected


async def test_a_denied_version_is_free_with_kube_proxy_and_once_its_row_goes(site):
    site.harness.accept({"clusters/north.json": json.dumps(build_denying())}, by="adm")
    site.objects = [{**set_owner(build_denying(kubeProxy="enabled")), "status": READY}]
    assert list_denials(await site.check_files(build_release("1.19.1"))) == []

    site.objects = [{**set_owner(build_denying()), "status": NO_PROXY}]
    files = {**build_release("1.19.1"), "clusters/north.json": json.dumps(build_denying([]))}
    assert list_denials(await site.check_files(files)) == []


async def test_the_way_back_from_a_denied_version_is_free_and_its_consent_is_shown(site):
    site.harness.accept({**build_release("1.19.1"), "clusters/north.json": json.dumps(build_denying())}, by="adm")
    site.objects = [{**set_owner(build_denying()), "status": NO_PROXY}]
    report = await site.check_files({"clusters/north.json": json.dumps(build_denying(kubeProxy="enabled"))})

    (file,) = report.consents.files
    assert (list_denials(report), file.annotations[0][1:]) == ([], (ANNOTATION_CONFIRM_SWITCH, "enabled"))


async def test_a_malformed_row_is_an_error_of_its_document(site):
    site.objects = [{**set_owner(build_denying()), "status": NO_PROXY}]
    broken = json.dumps(build_denying([{"component": "cilium", "versions": 19}, "x"]))
    report = await site.check_files({**build_release("1.19.1"), "clusters/north.json": broken})
    assert any(item.place.startswith("clusters/north.json") for item in report.findings)


async def test_a_helm_job_may_not_deploy_a_denied_version_either(site):
    def build(version):
        cluster = build_denying(handover="helmJob", helm={"version": version})
        del cluster["spec"]["cni"]["values"]
        return cluster

    site.harness.accept({"clusters/north.json": json.dumps(build("1.18.3"))}, by="adm")
    site.objects = [{**set_owner(build("1.18.3")), "status": NO_PROXY}]
    assert list_denials(await site.check_files({"clusters/north.json": json.dumps(build("1.19.1"))})) == ["error"]


async def test_a_pull_request_about_something_else_reads_no_cluster(site):
    await site.check_files({"clusters/README.md": "text"})
    assert site.read == set()


async def test_the_child_process_has_the_rule_and_falls_back_on_the_declared_mode(site):
    harness = site.harness
    harness.accept({"clusters/north.json": json.dumps(build_cluster("replaced"))}, by="adm")
    report = await CheckSandbox(PULL_CHECK_MODULE).check(harness.order(harness.head(OFF, signer=harness.team["adm"])))
    assert [item.severity for item in list_findings(report)] == ["error"]
