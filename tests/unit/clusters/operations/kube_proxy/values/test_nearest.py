"""Resolving a HelmRelease's reference among several objects of the same name."""

import pytest

from tests.support.clusters.operations.values import planned, refused

SOUTH = "clusters/south/app"
VALUES = b"kubeProxyReplacement: false\n"


def release(directory: str, chart: str = "chart: {spec: {chart: cilium, version: 1.18.3}}") -> dict[str, bytes]:
    head = "kind: HelmRelease\nmetadata: {name: cilium, namespace: net}\n"
    return {
        f"{directory}/hr.yaml": f"{head}spec:\n  {chart}\n  valuesFrom: [{{kind: ConfigMap, name: cni}}]\n".encode()
    }


def written(directory: str, namespace: str = "net", values: str = "kubeProxyReplacement: false") -> dict[str, bytes]:
    head = f"kind: ConfigMap\nmetadata: {{name: cni, namespace: '{namespace}'}}\n"
    return {f"{directory}/cm.yaml": f"{head}data:\n  values.yaml: |\n    {values}\n".encode()}


def generated(directory: str, namespace: str = "") -> dict[str, bytes]:
    text = f"namespace: '{namespace}'\nconfigMapGenerator: [{{name: cni, files: [values.yaml]}}]\n"
    return {
        f"{directory}/kustomization.yaml".lstrip("/"): text.encode(),
        f"{directory}/values.yaml".lstrip("/"): VALUES,
    }


def source(directory: str, tag: str, chart: str = "cilium") -> dict[str, bytes]:
    spec = f"{{url: 'oci://registry.example.net/{chart}', ref: {{tag: {tag}}}}}"
    return {f"{directory}/oci.yaml": f"kind: OCIRepository\nmetadata: {{name: net}}\nspec: {spec}\n".encode()}


@pytest.mark.parametrize(
    ("others", "edited"),
    [
        pytest.param(written("clusters/north") | written(SOUTH), f"{SOUTH}/cm.yaml", id="both written"),
        pytest.param(generated("clusters/north") | written(SOUTH), f"{SOUTH}/cm.yaml", id="the other one generated"),
        pytest.param(generated("") | written(SOUTH), f"{SOUTH}/cm.yaml", id="beside and above"),
        pytest.param(generated("") | written(f"{SOUTH}/config"), f"{SOUTH}/config/cm.yaml", id="below and above"),
        pytest.param(generated("clusters") | written("clusters/north"), "clusters/values.yaml", id="above and aside"),
        pytest.param(written("clusters/north") | written(SOUTH, values="debug: true"), f"{SOUTH}/cm.yaml", id="without the key"),
        pytest.param(generated("clusters/north") | generated("clusters/south/config"), "clusters/south/config/values.yaml", id="both aside"),
        pytest.param(written(SOUTH, "other") | written("shared"), "shared/cm.yaml", id="another namespace"),
        pytest.param(generated("clusters/x", "other") | written("shared"), "shared/cm.yaml", id="generated into another namespace"),
        pytest.param(generated(SOUTH, "other") | written("shared"), f"{SOUTH}/values.yaml", id="one namespace given to both"),
        pytest.param(written(SOUTH, "${NS}") | written("shared"), f"{SOUTH}/cm.yaml", id="a namespace that is substituted"),
    ],
)  # fmt: skip
def test_the_config_map_nearest_to_the_release_is_edited(others: dict[str, bytes], edited: str) -> None:
    plan = planned(release(SOUTH) | others, path="clusters/south")
    assert {file for file, _ in plan.edits} == {edited}


@pytest.mark.parametrize(
    "others",
    [
        pytest.param(written("a") | written("b"), id="written"),
        pytest.param(generated("a") | generated("b/deeper"), id="generated"),
        pytest.param(generated(SOUTH) | written(SOUTH), id="one of each"),
        pytest.param(generated("") | written("clusters/north"), id="far above and nearer aside"),
    ],
)
def test_of_two_config_maps_that_could_be_meant_none_is_edited(others: dict[str, bytes]) -> None:
    refusal = refused(release(SOUTH) | others, path="clusters/south")
    assert refusal.reason == "SeveralGenerators"
    assert all(file in refusal.message for file in others if not file.endswith("values.yaml"))


def test_the_only_config_map_is_not_edited_when_it_is_that_of_another_cluster() -> None:
    repository = release(SOUTH) | release("clusters/north") | written("clusters/north")
    assert refused(repository, path="clusters/south").reason == "NotReadable"
    assert planned(repository, path="clusters/north").location.file == "clusters/north/cm.yaml"


REFERRING = release(SOUTH, "chartRef: {kind: OCIRepository, name: net}") | written(SOUTH)


def test_the_version_of_the_chart_is_that_of_the_nearest_source() -> None:
    assert planned(REFERRING | source("clusters/north", "1.13.0") | source(SOUTH, "1.18.3")).edits
    assert refused(REFERRING | source("clusters/north", "1.18.3") | source(SOUTH, "1.13.0")).reason == "ChartTooOld"


def test_a_release_of_another_chart_is_not_taken_for_cilium_by_a_source_elsewhere() -> None:
    repository = REFERRING | source("clusters/north", "1.18.3") | source(SOUTH, "1.18.3", "other")
    assert refused(repository).reason == "NoCandidate"


def test_sources_that_are_equally_near_and_differ_tell_no_version() -> None:
    plan = planned(REFERRING | source("a", "1.18.3") | source("b", "1.13.0"))
    assert any("chart version is unknown" in warning for warning in plan.warnings)
