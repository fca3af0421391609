"""Cilium features that need the replacement block the migration back to kube-proxy."""

import pytest

from gitops_ctl.clusters.operations.kube_proxy.cilium_features import find_in_config, find_in_values
from gitops_ctl.clusters.operations.kube_proxy.values.locate import DesiredValues
from tests.support.clusters.operations.plan_harness import make_harness
from tests.support.clusters.operations.values import ENABLED, files, planned, refused

NODE_PORT = {"nodePort.enabled": True}
BBR = {"bandwidthManager.enabled": True, "bandwidthManager.bbr": True}


@pytest.mark.parametrize(
    ("values", "version", "found"),
    [
        ({"l2announcements.enabled": True, **NODE_PORT}, (1, 18), ("l2announcements.enabled",)),
        ({"gatewayAPI.enabled": True, **NODE_PORT}, (1, 18), ()),
        ({"gatewayAPI.enabled": True, **NODE_PORT}, (1, 19), ("gatewayAPI.enabled",)),
        ({"ingressController.enabled": "${INGRESS}"}, (1, 18), ("ingressController.enabled",)),
        ({"bpf.masquerade": "true"}, (1, 18), ("bpf.masquerade",)),
        ({"bpf.masquerade": True}, None, ("bpf.masquerade",)),
        ({"bpf.masquerade": True}, (1, 19), ()),
        ({"bpf.masquerade": "false", "bpf.datapathMode": "veth"}, (1, 18), ()),
        ({"bpf.datapathMode": "netkit"}, (1, 20), ("bpf.datapathMode",)),
        ({"bpf.datapathMode": "auto"}, (1, 20), ("bpf.datapathMode",)),
        ({"bpf.datapathMode": "${MODE}"}, (1, 20), ("bpf.datapathMode",)),
        ({"bpf.datapathMode": "auto", "bpf.hostLegacyRouting": True}, (1, 20), ()),
        ({"bpf.datapathMode": "auto", "bpf.hostLegacyRouting": "${LEGACY}"}, (1, 20), ("bpf.datapathMode",)),
        (BBR, (1, 20), ("bandwidthManager.bbr",)),
        ({**BBR, "bandwidthManager.enabled": False}, (1, 20), ()),
        ({**BBR, "bandwidthManager.bbrHostNamespaceOnly": True}, (1, 20), ()),
        ({"enableIPv4BIGTCP": True, "enableIPv6BIGTCP": True}, (1, 14), ("enableIPv4BIGTCP", "enableIPv6BIGTCP")),
        ({"extraConfig.fib-table-id-annotation": "true"}, (1, 20), ("extraConfig.fib-table-id-annotation",)),
        ({"extraConfig.enable-ipv4-egress-gateway": "true"}, (1, 16), ("egressGateway.enabled",)),
        ({"installNoConntrackIptablesRules": True}, (1, 20), ("installNoConntrackIptablesRules",)),
    ],
)
def test_which_features_need_the_replacement(values, version, found):
    assert find_in_values(values.get, version=version) == found


def test_bbr_blocks_the_way_back_in_git_and_in_the_cluster():
    repository = files("""
        === cilium.yaml
        kind: HelmRelease
        metadata: {name: cilium}
        spec:
          chart: {spec: {chart: cilium, version: 1.20.6}}
          values:
            kubeProxyReplacement: true
            bandwidthManager: {enabled: true, bbr: true}
    """)
    config = {"enable-bandwidth-manager": "true", "enable-bbr": "true", "enable-bbr-hostns-only": "false"}

    error = refused(repository, ENABLED)

    assert (error.reason, error.message.split()[-1]) == ("FeatureNeedsReplacement", "bandwidthManager.bbr")
    assert "--ignore-feature" not in error.manual_steps
    ignoring = DesiredValues("enabled", ignored_features=("bandwidthManager.bbr",))
    assert planned(repository, ignoring).findings == error.findings != ()
    assert find_in_config(config, version=(1, 20, 6)) == ("bandwidthManager.bbr",)


def test_the_layer_that_wins_decides_about_each_feature():
    repository = files("""
        === app.yaml
        apiVersion: argoproj.io/v1alpha1
        kind: Application
        metadata: {name: net}
        spec:
          source:
            chart: cilium
            helm:
              parameters: [{name: gatewayAPI.enabled, value: "false"}]
              values: |
                kubeProxyReplacement: true
                bpf: ~
                gatewayAPI: {enabled: true}
                l2announcements: {enabled: true}
        """)
    refusal = refused(repository, ENABLED)
    assert (refusal.reason, refusal.message.rpartition(": ")[2]) == (
        "FeatureNeedsReplacement",
        "l2announcements.enabled",
    )


@pytest.mark.parametrize(
    "patch",
    [
        "{spec: {values: {gatewayAPI: {enabled: true}}}}",
        "[{op: add, path: /spec/values/gatewayAPI/enabled, value: true}]",
    ],
    ids=["merge patch", "JSON patch"],
)
def test_a_feature_that_an_overlay_turns_on_counts(patch):
    repository = files(f"""
        === base/release.yaml
        kind: HelmRelease
        metadata: {{name: cilium}}
        spec:
          chart: {{spec: {{chart: cilium}}}}
          values:
            kubeProxyReplacement: true
        === east/kustomization.yaml
        patches:
          - target: {{kind: HelmRelease}}
            patch: "{patch}"
        """)
    assert refused(repository, ENABLED).reason == "FeatureNeedsReplacement"


def test_values_that_are_switched_back_already_only_get_a_note():
    plan = planned({"values.yaml": b"kubeProxyReplacement: 'false'\ngatewayAPI: {enabled: true}\n"}, ENABLED)
    assert any("gatewayAPI.enabled" in warning for warning in plan.warnings)


def test_the_preflight_pauses_until_the_feature_is_ignored():
    harness = make_harness("enabled")
    harness.live.features = ["gatewayAPI.enabled"]
    harness.run()
    assert (harness.paused[0], harness.live.effects) == ("FeatureNeedsReplacement", [])
    harness.cluster["spec"]["cni"]["ignoredFeatures"] = ["gatewayAPI.enabled"]
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_feature_that_is_turned_on_during_the_migration_pauses_it():
    harness = make_harness("enabled")
    harness.run()
    harness.live.features = ["l2announcements.enabled"]
    harness.run()
    assert (harness.step, harness.paused[0]) == ("enabled/5-await-cni", "FeatureNeedsReplacement")


@pytest.mark.parametrize("target", ["enabled", "replaced"])
def test_features_stop_nothing_while_the_replacement_is_off(target):
    harness = make_harness(target)
    harness.live.features = ["gatewayAPI.enabled"]
    harness.live.change_cni("false")
    harness.run()
    assert harness.phase == ("Succeeded" if target == "enabled" else "AwaitingCNIChange")
