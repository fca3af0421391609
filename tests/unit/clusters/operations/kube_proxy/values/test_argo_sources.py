"""Each way in which Argo CD names a chart and combines its values."""

import pytest
import yaml

from gitops_ctl.clusters.operations.kube_proxy.values.model import ValuesLocator
from gitops_ctl.clusters.operations.kube_proxy.values.read_mode import read_git_mode
from gitops_ctl.clusters.operations.model import Mode
from tests.support.clusters.operations.values import after, planned, refused

KEY = "kubeProxyReplacement"
OFF = {KEY: False}
GIT = "https://git.example.net/ops.git"
IMAGE = {"repoURL": "oci://registry.example.net/cilium/charts/cilium", "path": ".", "targetRevision": "1.20.6"}
UMBRELLA = {
    "net/Chart.yaml": {"name": "net", "dependencies": [{"name": "cilium", "version": "1.20.6"}]},
    "net/values.yaml": {"cilium": OFF},
}


def build_repository(spec, others=None, kind="Application"):
    metadata = {"name": "north", "namespace": "apps"}
    application = {"apiVersion": "argoproj.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec}
    return {name: yaml.safe_dump(tree).encode() for name, tree in {"app.yaml": application, **(others or {})}.items()}


def with_files(entries, names, **helm):
    chart = {**IMAGE, "helm": {"valueFiles": [f"$git/{entry}" for entry in entries], **helm}}
    return build_repository({"sources": [chart, {"repoURL": GIT, "ref": "git"}]}, dict.fromkeys(names, OFF))


def list_edited(repository):
    """Return the edited files, after checking that the edit changes the mode."""
    plan = planned(repository)
    modes = [read_git_mode(side, locator=ValuesLocator()).mode for side in (repository, after(repository, plan))]
    assert modes == [Mode.ENABLED, Mode.REPLACED]
    return sorted({file for file, _ in plan.edits})


@pytest.mark.parametrize(
    "source",
    [
        IMAGE,
        {"repoURL": "registry.example.net", "path": "charts/cilium"},
        {"repoURL": "registry.example.net/charts", "chart": "cilium"},
    ],
)
def test_an_oci_chart_is_found_in_each_spelling(source):
    spec = {"source": {**source, "helm": {"valuesObject": OFF}}}

    assert list_edited(build_repository(spec)) == ["app.yaml"]
    assert refused(build_repository({"template": {"spec": spec}}, kind="ApplicationSet")).reason == "ApplicationSet"


@pytest.mark.parametrize(
    "source",
    [
        {**IMAGE, "repoURL": "oci://registry.example.net/cilium/charts/tetragon"},
        {**IMAGE, "path": "policies"},
        {**IMAGE, "directory": {"recurse": True}},
        {"repoURL": GIT, "path": "apps/cilium"},
        {"repoURL": "git@git.example.net:ops.git", "path": "apps/cilium"},
    ],
)
def test_other_sources_are_not_taken_for_the_chart(source):
    assert refused(build_repository({"source": source})).reason == "NoCandidate"


def test_a_value_file_without_a_ref_is_inside_the_image():
    repository = build_repository({"source": {**IMAGE, "helm": {"valueFiles": ["values.yaml"]}}}, {"values.yaml": OFF})

    assert planned(repository).location.file == "app.yaml"


def test_a_parameter_that_is_forced_to_be_text_wins_over_a_later_one():
    parameters = [{"name": KEY, "value": "false", "forceString": True}, {"name": KEY, "value": "true"}]

    assert list_edited(build_repository({"source": {**IMAGE, "helm": {"parameters": parameters}}})) == ["app.yaml"]


def test_a_file_parameter_wins_over_a_parameter_and_is_refused():
    helm = {"parameters": [{"name": KEY, "value": "false"}], "fileParameters": [{"name": KEY, "path": "$git/mode"}]}

    assert refused(build_repository({"source": {**IMAGE, "helm": helm}})).reason == "SetFlag"


@pytest.mark.parametrize(("value", "mode"), [(None, Mode.REPLACED), ({}, Mode.ENABLED)])
def test_values_count_only_without_a_values_object(value, mode):
    repository = build_repository({"source": {**IMAGE, "helm": {"valuesObject": value}}})
    repository["app.yaml"] = repository["app.yaml"].replace(
        b"helm:\n", f"helm:\n      values: |\n        {KEY}: true\n".encode()
    )

    assert read_git_mode(repository, locator=ValuesLocator()).mode is mode


@pytest.mark.parametrize(
    ("entries", "winner"),
    [
        (["env/*.yaml"], "env/z.yaml"),
        (["env/**/*.yaml"], "env/more/c.yaml"),
        (["env/[a-n]*.yaml"], "env/north.yaml"),
        (["env/z.yaml", "env/*.yaml"], "env/north.yaml"),
        (["env/*.yaml", "env/a.yaml"], "env/a.yaml"),
        (["env/*.yaml", "env/?.yaml"], "env/z.yaml"),
        (["env/a.yaml", "env/z.yaml", "env/a.yaml"], "env/z.yaml"),
        (["env/a.yaml", "env/$ARGOCD_APP_NAME.yaml"], "env/north.yaml"),
    ],
)
def test_the_last_value_file_wins_after_patterns_are_expanded(entries, winner):
    repository = with_files(entries, ["env/a.yaml", "env/north.yaml", "env/z.yaml", "env/more/c.yaml"])

    assert list_edited(repository) == [winner]


def test_missing_value_files_are_passed_over_only_if_the_application_says_so():
    entries = ["a.yaml", "b.yaml", "more/*.yaml"]

    without_key = {"a.yaml": b"ipam:\n  mode: kubernetes\n"}

    assert list_edited(with_files(entries, [], ignoreMissingValueFiles=True) | without_key) == ["a.yaml"]
    assert refused(with_files(entries, []) | without_key).reason == "OtherRepository"
    assert refused(with_files(entries, [], ignoreMissingValueFiles=True)).reason == "OtherRepository"


@pytest.mark.parametrize("name", [".argocd-source", ".argocd-source-north", ".argocd-source-apps_north"])
@pytest.mark.parametrize(
    "helm", [{"parameters": [{"name": f"cilium.{KEY}", "value": "false"}]}, {"valuesObject": {"cilium": OFF}}]
)
def test_an_override_beside_the_chart_wins_over_the_application(name, helm):
    source = {"repoURL": GIT, "path": "net", "helm": helm}
    repository = build_repository({"source": source}, {**UMBRELLA, f"net/{name}.yaml": {"helm": helm}})

    assert list_edited(repository) in ([f"net/{name}.yaml"], ["app.yaml", f"net/{name}.yaml"])


def test_the_parameters_of_an_override_replace_all_those_of_the_application():
    source = {"repoURL": GIT, "path": "net", "helm": {"parameters": [{"name": f"cilium.{KEY}", "value": "true"}]}}
    override = {"helm": {"parameters": [{"name": "image.tag", "value": "2"}]}}

    repository = build_repository({"source": source}, {**UMBRELLA, "net/.argocd-source-north.yaml": override})

    assert list_edited(repository) == ["net/values.yaml"]


def test_the_dry_source_of_a_hydrator_is_edited():
    dry = {"repoURL": GIT, "path": "net", "helm": {"valuesObject": {"cilium": OFF}}}

    assert list_edited(build_repository({"sourceHydrator": {"drySource": dry}}, UMBRELLA)) == ["app.yaml"]
