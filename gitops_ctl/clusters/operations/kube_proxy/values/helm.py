"""Find the Cilium chart as a dependency of an umbrella chart, or in kustomize's `helmCharts`."""

import posixpath
from collections.abc import Mapping
from dataclasses import dataclass

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, YamlDocument, resolve_sibling
from gitops_ctl.clusters.operations.kube_proxy.values.layers import CHART, file_layer, is_cilium
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment, ValuesLayer
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str

KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")


@dataclass(frozen=True, slots=True)
class UmbrellaChart:
    """A chart that has Cilium as a dependency.

    Attributes:
        key: the name or alias of the dependency, under which its values are nested.
    """

    directory: str
    file: str
    name: str
    key: str
    version: str


def find_umbrellas(repository: RepositoryFiles) -> Mapping[str, UmbrellaChart]:
    """Return the charts that depend on Cilium or vendor it in `charts/`, by directory."""
    charts: dict[str, UmbrellaChart] = {}
    for document in repository.candidates():
        directory = posixpath.dirname(document.file)
        name = get_str(document.obj, "name")
        if posixpath.basename(document.file) not in ("Chart.yaml", "requirements.yaml"):
            continue
        for dependency in get_objects(document.obj, "dependencies"):
            if get_str(dependency, "name") == CHART:
                key = get_str(dependency, "alias") or CHART
                charts[directory] = UmbrellaChart(directory, document.file, name, key, get_str(dependency, "version"))
        parent = directory.removesuffix(f"/charts/{CHART}")
        if name == CHART and parent != directory and f"{parent}/Chart.yaml" in repository:
            version = get_str(document.obj, "version")
            charts.setdefault(parent, UmbrellaChart(parent, document.file, posixpath.basename(parent), CHART, version))
    return charts


def is_copy_of_chart(repository: RepositoryFiles, file: str) -> bool:
    """Return True if the file is in the top directory of a vendored Cilium chart, which a chart update overwrites."""
    directory = posixpath.dirname(file)
    chart = f"{directory}/Chart.yaml".lstrip("/")
    return chart in repository and any(
        get_str(document.obj, "name") == CHART and "dependencies" not in document.obj
        for document in repository.documents(chart)
    )


def umbrella_values(repository: RepositoryFiles, umbrella: UmbrellaChart) -> ValuesLayer:
    """Return the layer of the umbrella chart's own values file, which has the lowest precedence."""
    file = f"{umbrella.directory}/values.yaml".lstrip("/")
    return file_layer(repository, file, shape="I", description=f"{umbrella.key} in {file}", prefix=umbrella.key)


def build_umbrella_deployment(repository: RepositoryFiles, umbrella: UmbrellaChart) -> CiliumDeployment:
    """Return the umbrella chart itself as a deployment, for when nothing in the repository deploys it."""
    layers = (umbrella_values(repository, umbrella),)
    return CiliumDeployment("Chart", umbrella.name, umbrella.file, 0, layers, version=umbrella.version)


def find_kustomize(repository: RepositoryFiles) -> list[CiliumDeployment]:
    """Return a deployment for each entry of Cilium in the `helmCharts` of a kustomization."""
    deployments = []
    for document in repository.candidates():
        if is_kustomization(document):
            for index, chart in enumerate(get_list(document.obj, "helmCharts")):
                if isinstance(chart, Mapping) and is_cilium(get_str(chart, "name")):
                    deployments.append(_parse_helm_chart(repository, document, chart, index))
    return deployments


def is_kustomization(document: YamlDocument) -> bool:
    """Return True for a kustomize Kustomization or Component, as opposed to a Flux Kustomization."""
    if document.kind in ("Kustomization", "Component"):
        return document.group in ("", "kustomize.config.k8s.io")
    return not document.kind and posixpath.basename(document.file) in KUSTOMIZATIONS


def _parse_helm_chart(
    repository: RepositoryFiles, document: YamlDocument, chart: JsonObject, index: int
) -> CiliumDeployment:
    """Parse the entry `index` of a kustomization's `helmCharts` into a deployment with its layers of values.

    `additionalValuesFiles` override `valuesInline`, which overrides `valuesFile`. With a `valuesMerge` other than
    `override`, the deployment is marked as not editable.
    """
    at = f"/helmCharts/{index}"
    files = get_strings(chart, "additionalValuesFiles")
    layers = [_values_file(repository, document, file) for file in reversed(files)]
    inline = ValuesLayer("H", document.file, f"valuesInline in {document.file}", document.index, f"{at}/valuesInline")
    if "valuesInline" in chart:
        layers.append(inline)
    if get_str(chart, "valuesFile"):
        layers.append(_values_file(repository, document, get_str(chart, "valuesFile")))
    merge = get_str(chart, "valuesMerge", default="override")
    refusal = ("", "")
    if merge != "override":
        refusal = ("ValuesMerge", f"valuesMerge is {merge}: inline values and file are not merged in the usual order")
    return CiliumDeployment(
        "Kustomization",
        get_str(chart, "releaseName", default="cilium"),
        document.file,
        document.index,
        tuple(layers or [inline]),
        namespace=get_str(chart, "namespace"),
        version=get_str(chart, "version"),
        refusal=refusal,
    )


def _values_file(repository: RepositoryFiles, document: YamlDocument, path: str) -> ValuesLayer:
    file = resolve_sibling(document.file, path)
    return file_layer(repository, file, shape="H", description=file or path)
