"""Each way in which Flux combines the values of a HelmRelease."""

import pytest
import yaml

from gitops_ctl.clusters.operations.kube_proxy.values.model import ValuesLocator
from gitops_ctl.clusters.operations.kube_proxy.values.read_mode import read_git_mode
from gitops_ctl.clusters.operations.model import Mode
from tests.support.clusters.operations.values import ENABLED, after, diff, files, planned, refused

RELEASE = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cilium}
spec:
  chart: %s
  valuesFrom: [%s]
  values:
    rollOutCiliumPods: true
    k8sServicePort: 7445
%s
"""
CHART = "{spec: {chart: cilium, version: 1.20.6}}"
HOST = "    k8sServiceHost: localhost\n"
SITE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: site}\ndata:\n  a: 'false'\n  b: 'false'\n"
GENERATOR = "configMapGenerator: [{name: site, literals: [a=false]}]\n"


def refer(key="a", path="kubeProxyReplacement", kind="ConfigMap"):
    return f"{{kind: {kind}, name: site, valuesKey: {key}, targetPath: {path}}}"


def build_repository(*references, rest=HOST, chart=CHART, others=None):
    texts = {
        "cilium.yaml": RELEASE % (chart, ", ".join(references), rest),
        **({"site.yaml": SITE} if others is None else others),
    }
    return {name: text.encode() for name, text in texts.items()}


def read_mode(repository):
    return read_git_mode(repository, locator=ValuesLocator()).mode


def test_the_config_map_of_a_target_path_is_edited():
    repository = build_repository(refer())

    plan = planned(repository)

    assert diff(repository, plan.edits) == {"site.yaml": ["-   a: 'false'", "+   a: 'true'"]}
    assert [read_mode(repository), read_mode(after(repository, plan))] == [Mode.ENABLED, Mode.REPLACED]
    assert after(after(repository, plan), planned(after(repository, plan), ENABLED)) == repository


@pytest.mark.parametrize("has_inline", [True, False])
def test_the_other_keys_go_into_the_inline_values(has_inline):
    repository = build_repository(refer(), rest="")
    if not has_inline:
        repository["cilium.yaml"] = repository["cilium.yaml"].partition(b"  values:")[0]

    edited = after(repository, planned(repository))

    assert yaml.safe_load(edited["site.yaml"])["data"]["a"] == "true"
    values = yaml.safe_load(edited["cilium.yaml"])["spec"]["values"]
    assert values == {"k8sServiceHost": "localhost", "k8sServicePort": 7445, "rollOutCiliumPods": True}


def test_a_target_path_wins_over_the_inline_value():
    repository = build_repository(refer(), rest=f"{HOST}    kubeProxyReplacement: true")

    assert read_mode(repository) is Mode.ENABLED
    assert list(diff(repository, planned(repository).edits)) == ["site.yaml"]


def test_an_inline_value_that_an_older_flux_prefers_is_edited_too():
    repository = build_repository(refer(), rest=f"{HOST}    kubeProxyReplacement: false")

    plan = planned(repository)

    assert list(diff(repository, plan.edits)) == ["site.yaml", "cilium.yaml"]
    assert plan.warnings == ()


def test_a_right_target_path_with_a_wrong_inline_value_is_not_done():
    site = {"site.yaml": SITE.replace("false", "true")}
    repository = build_repository(refer(), rest=f"{HOST}    kubeProxyReplacement: false", others=site)

    plan = planned(repository)

    assert list(diff(repository, plan.edits)) == ["cilium.yaml"]
    assert [read_mode(repository), read_mode(after(repository, plan))] == [None, Mode.REPLACED]


@pytest.mark.parametrize("value", ["true", "false"])
def test_an_entry_of_extra_config_decides_and_is_edited(value):
    rest = f"{HOST}    kubeProxyReplacement: {value}\n    extraConfig:\n      kube-proxy-replacement: 'false'"
    repository = build_repository(rest=rest)

    edited = after(repository, planned(repository))

    values = yaml.safe_load(edited["cilium.yaml"])["spec"]["values"]
    assert (values["kubeProxyReplacement"], values["extraConfig"]) == (True, {"kube-proxy-replacement": "true"})
    assert [read_mode(repository), read_mode(edited)] == [Mode.ENABLED, Mode.REPLACED]


@pytest.mark.parametrize(
    "line",
    [
        "extraArgs: [--kube-proxy-replacement=false]",
        "extraEnv: [{name: CILIUM_KUBE_PROXY_REPLACEMENT, value: 'false'}]",
    ],
)
def test_an_option_of_the_agents_decides_and_is_refused(line):
    repository = build_repository(rest=f"{HOST}    kubeProxyReplacement: true\n    {line}")

    assert (refused(repository).reason, read_mode(repository)) == ("SetFlag", Mode.ENABLED)
    assert planned(repository, ENABLED).edits


def test_the_last_target_path_wins_also_over_a_later_file():
    site = f"{SITE}  values.yaml: |\n    kubeProxyReplacement: false\n"
    repository = build_repository(refer("a"), refer("b"), "{kind: ConfigMap, name: site}", others={"site.yaml": site})

    assert diff(repository, planned(repository).edits) == {"site.yaml": ["-   b: 'false'", "+   b: 'true'"]}


@pytest.mark.parametrize(
    ("kind", "others"),
    [
        ("Secret", {}),
        ("ConfigMap", {}),
        ("ConfigMap", {"kustomization.yaml": GENERATOR}),
        ("ConfigMap", {"site.yaml": f"{SITE}sops: {{mac: x}}\n"}),
    ],
    ids=["Secret", "elsewhere", "generated", "encrypted"],
)
def test_a_target_path_that_cannot_be_edited_is_refused(kind, others):
    repository = build_repository(refer(kind=kind), rest=f"{HOST}    kubeProxyReplacement: false", others=others)

    error = refused(repository)

    assert (error.reason, "targetPath kubeProxyReplacement" in error.message) == ("TargetPath", True)
    assert read_mode(repository) is None


def test_a_host_from_a_secret_is_kept_and_leaves_the_mode_readable():
    repository = build_repository(refer(path="k8sServiceHost", kind="Secret"), rest="")

    assert diff(repository, planned(repository).edits) == {"cilium.yaml": ["+     kubeProxyReplacement: true"]}
    assert read_mode(repository) is Mode.ENABLED


@pytest.mark.parametrize("kind", ["ConfigMap", "Secret"])
def test_a_feature_that_a_target_path_may_turn_on_blocks_the_way_back(kind):
    reference = refer(path="l2announcements.enabled", kind=kind)
    rest = "    kubeProxyReplacement: true\n    l2announcements: {enabled: false}"
    repository = build_repository(reference, rest=rest, others={"site.yaml": SITE.replace("false", "true")})

    assert refused(repository, ENABLED).reason == "FeatureNeedsReplacement"


@pytest.mark.parametrize(
    "patch",
    [
        f"[{{op: add, path: /spec/valuesFrom/-, value: {refer()}}}]",
        f"{{spec: {{valuesFrom: [{refer()}]}}}}",
    ],
)
def test_a_patch_that_adds_a_target_path_is_refused(patch):
    overlay = f"patches: [{{target: {{kind: HelmRelease}}, patch: '{patch}'}}]"
    repository = build_repository(others={"north/kustomization.yaml": overlay})

    assert (refused(repository).reason, read_mode(repository)) == ("PatchedRelease", None)


def test_a_patch_of_the_references_is_refused_unless_the_inline_values_are_edited():
    overlay = "patches: [{target: {kind: HelmRelease}, patch: '{spec: {valuesFrom: [{kind: Secret, name: north}]}}'}]"
    site = f"{SITE}  values.yaml: |\n    kubeProxyReplacement: false\n"
    others = {"north/kustomization.yaml": overlay, "site.yaml": site}

    assert refused(build_repository("{kind: ConfigMap, name: site}", others=others)).reason == "PatchedRelease"
    assert planned(build_repository(others=others)).location.file == "cilium.yaml"


def test_a_post_renderer_that_sets_the_option_is_refused():
    patch = '[{op: replace, path: /data/kube-proxy-replacement, value: "false"}]'
    repository = build_repository(rest=f"  postRenderers: [{{kustomize: {{patches: [{{patch: '{patch}'}}]}}}}]")

    assert (refused(repository).reason, read_mode(repository)) == ("PostRenderer", None)


def test_the_chart_may_be_a_template_of_an_oci_repository():
    chart = "{kind: OCIRepository, spec: {url: 'oci://registry.example.net/charts/cilium', ref: {tag: 1.13.0}}}"

    assert refused(build_repository(chart=chart)).reason == "ChartTooOld"


UMBRELLA = """
    === net/Chart.yaml
    name: net
    dependencies: [{name: cilium, version: 1.20.6}]
    === net/north.yaml
    cilium:
      ipam: {mode: kubernetes}
    === release.yaml
    kind: HelmRelease
    metadata: {name: net}
    spec:
      valuesFrom: [%s]
      chart:
        spec:
          chart: net
          sourceRef: {kind: GitRepository, name: main}
          valuesFiles: [net/north.yaml, net/missing.yaml]
          ignoreMissingValuesFiles: true
"""


def test_a_target_path_of_an_umbrella_chart_counts_only_below_its_key():
    own = files(UMBRELLA % refer(path="cilium.kubeProxyReplacement", kind="Secret"))
    other = files(UMBRELLA % refer(kind="Secret"))

    assert refused(own).reason == "TargetPath"
    assert read_mode(other) is Mode.ENABLED  # the missing file is ignored too
