"""Find Cilium values in plain files and Helmfiles, and mentions of them that cannot be edited."""

import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.values.files import (
    YAML_SUFFIXES,
    RepositoryFiles,
    YamlDocument,
    resolve_sibling,
)
from gitops_ctl.clusters.operations.kube_proxy.values.helm import is_copy_of_chart
from gitops_ctl.clusters.operations.kube_proxy.values.layers import CHART, TEMPLATE_SUFFIXES, file_layer, is_cilium
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment, ValuesLayer, ValuesMention
from gitops_ctl.clusters.operations.kube_proxy.values.talos import FLAG
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str

_KEY: Final = "kubeProxyReplacement"
_LANGUAGES: Final = {
    ".tf": "Terraform",
    ".tfvars": "Terraform",
    ".hcl": "HCL",
    ".cue": "CUE",
    ".jsonnet": "Jsonnet",
    ".libsonnet": "Jsonnet",
    ".nix": "Nix",
    ".ts": "TypeScript",
    ".py": "Python",
    ".go": "Go",
}
_PIPELINES: Final = (".sh", ".bash", "Makefile", "justfile", ".just", "Taskfile.yml", "Taskfile.yaml", ".gitlab-ci.yml")
_DEPLOYS: Final = re.compile(rb"\bchart[\"']?\s*[:=]\s*[\"']?cilium\b")
_STEP: Final = re.compile(r"(helm\s+(?:template|install|upgrade)|cilium\s+(?:install|upgrade))\b")
_DEPLOYERS: Final = {
    "HelmChart": ("spec", "chart"),
    "HelmChartProxy": ("spec", "chartName"),
    "Bundle": ("spec", "helm", "chart"),
}


def find_helmfile(repository: RepositoryFiles) -> list[CiliumDeployment]:
    """Return a deployment for each Cilium release in a Helmfile, with its values files and inline values."""
    deployments = []
    for document in repository.candidates():
        if document.kind:
            continue
        for index, release in enumerate(get_list(document.obj, "releases")):
            if isinstance(release, Mapping) and is_cilium(get_str(release, "chart")):
                layers = tuple(_helmfile_layers(repository, document, release, f"/releases/{index}"))
                position = (document.file, document.index, layers)
                version = get_str(release, "version")
                deployments.append(
                    CiliumDeployment("Helmfile release", get_str(release, "name"), *position, version=version)
                )
    return deployments


def find_plain(repository: RepositoryFiles) -> list[CiliumDeployment]:
    """Return a deployment for each plain values file that sets `kubeProxyReplacement` at its top level.

    Only a file's first document counts. Kubernetes objects and the defaults of a vendored chart are left out.
    """
    deployments = []
    for document in repository.candidates():
        is_values = not document.kind and document.index == 0 and _KEY in document.obj
        if is_values and not is_copy_of_chart(repository, document.file):
            layer = file_layer(repository, document.file, shape="A", description=document.file)
            deployments.append(CiliumDeployment("values file", "", document.file, 0, (layer,)))
    return deployments


def find_mentions(repository: RepositoryFiles) -> list[ValuesMention]:
    """Return the places that deploy Cilium or set `kubeProxyReplacement` but cannot be edited automatically.

    Examples are templates, scripts, rendered manifests and encrypted files.
    """
    mentions = [trace for document in repository.candidates() for trace in _find_in_object(repository, document)]
    for file in repository.paths:
        data = repository.data(file)
        if f"/charts/{CHART}/templates/" in f"/{file}":
            continue  # a vendored copy of the chart
        is_opaque = _is_generated(file) or file in repository.unreadable
        if _KEY.encode() in data or (is_opaque and _mentions_deployment(data)):
            mentions += _find_in_text(repository, file)
    return mentions


def _mentions_deployment(data: bytes) -> bool:
    """Return True if the text deploys the chart, or mentions Cilium after an inline manifest."""
    begins = data.find(b"inlineManifests")
    return _DEPLOYS.search(data) is not None or (begins >= 0 and data.find(b"cilium", begins) >= 0)


def _is_generated(file: str) -> bool:
    return file.endswith(TEMPLATE_SUFFIXES) or posixpath.splitext(file)[1] in _LANGUAGES


def _helmfile_layers(
    repository: RepositoryFiles, document: YamlDocument, release: JsonObject, at: str
) -> Iterator[ValuesLayer]:
    if any(get_str(item, "name") == _KEY for item in get_objects(release, "set")):
        description = f"set of the release {get_str(release, 'name')}"
        message = f"{description} in {document.file} overrides the values"
        yield ValuesLayer("A", document.file, description).block("SetFlag", message)
    values = get_list(release, "values")
    for index, one in reversed(list(enumerate(values))):
        if isinstance(one, str):
            file = resolve_sibling(document.file, one)
            yield file_layer(repository, file, shape="A", description=file or one)
        else:
            description = f"inline values in {document.file}"
            yield ValuesLayer("A", document.file, description, document.index, f"{at}/values/{index}")


def _find_in_object(repository: RepositoryFiles, document: YamlDocument) -> Iterator[ValuesMention]:
    file = document.file
    obj = document.obj
    if document.kind == "ConfigMap" and "kube-proxy-replacement" in get_object(obj, "data"):
        line = repository.line(file, document.index, "/data/kube-proxy-replacement")
        message = f"{file}:{line} is a rendered manifest: editing values alone changes nothing, render it again"
        yield ValuesMention(file, message, "Rendered")
    elif (document.kind in _DEPLOYERS and is_cilium(get_str(obj, *_DEPLOYERS[document.kind]))) or any(
        is_cilium(get_str(chart, "chartName")) for chart in get_objects(obj, "spec", "helmCharts")
    ):
        message = (
            f"{document.kind} {document.name} in {file} deploys Cilium in a way that cannot be edited automatically"
        )
        yield ValuesMention(file, message, "OtherDeployer")
    if document.kind == "Job":
        flag = FLAG.search(repository.text(file))
        if flag is not None:
            message = (
                f"Job {document.name} in {file} sets {flag.group(0)}, which overrides the values: change it manually"
            )
            yield ValuesMention(file, message)
    if not document.kind and _KEY in obj and is_copy_of_chart(repository, file):
        yield ValuesMention(
            file, f"{file} contains the defaults of a vendored chart: an update overwrites it", "CopyOfChart"
        )
    if "mac" in get_object(obj, "sops") and _has_key(obj):
        yield ValuesMention(file, f"{file} is encrypted with SOPS and cannot be changed without the key", "Encrypted")


def _find_in_text(repository: RepositoryFiles, file: str) -> Iterator[ValuesMention]:
    name = posixpath.basename(file)
    suffix = posixpath.splitext(file)[1]
    text = repository.text(file)
    if file.endswith(TEMPLATE_SUFFIXES):
        yield ValuesMention(file, f"{file} is a template: its text is generated", "Generated")
    elif suffix in _LANGUAGES:
        yield ValuesMention(file, f"{file} generates the values ({_LANGUAGES[suffix]})", "Generated")
    elif name.endswith(_PIPELINES) or "/workflows/" in f"/{file}":
        step = _STEP.search(text)
        description = f"the step {' '.join(step.group(1).split())} in {file}" if step else f"a step in {file}"
        yield ValuesMention(file, f"{description} sets the values", "Pipeline")
    elif suffix in YAML_SUFFIXES and not repository.documents(file) and file in repository.unreadable:
        error = repository.unreadable[file]
        is_template = error.reason == "Templated"
        message = f"{file} {'is a template' if is_template else 'cannot be read'} ({error.message})"
        yield ValuesMention(file, message, "Generated" if is_template else error.reason)


def _has_key(obj: JsonObject) -> bool:
    return _KEY in obj or _KEY in get_object(obj, "spec", "values") or _KEY in get_object(obj, "cilium")
