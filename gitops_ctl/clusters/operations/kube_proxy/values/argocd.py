"""Find Cilium values in Argo CD Applications: parameters, inline values and value files."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, YamlDocument, resolve_path
from gitops_ctl.clusters.operations.kube_proxy.values.helm import UmbrellaChart, umbrella_values
from gitops_ctl.clusters.operations.kube_proxy.values.layers import (
    check_layer_source,
    file_layer,
    is_cilium,
    nest_layer,
)
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment, ValuesLayer
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.documents.edit.editor import EmbeddedLocation


def find_argo(repository: RepositoryFiles, umbrellas: Mapping[str, UmbrellaChart]) -> list[CiliumDeployment]:
    """Return each Argo CD Application that deploys Cilium, with the places that its Helm values come from.

    `umbrellas` are the charts in the repository that have Cilium as a dependency, by directory. An ApplicationSet that
    deploys Cilium is returned too, marked as not editable.
    """
    deployments = []
    for document in repository.candidates():
        if document.kind == "Application" and document.group == "argoproj.io":
            deployments += _parse_application(repository, document, umbrellas)
        elif document.kind == "ApplicationSet":
            deployments += _parse_application_set(document, umbrellas)
    return deployments


def _parse_application(
    repository: RepositoryFiles, document: YamlDocument, umbrellas: Mapping[str, UmbrellaChart]
) -> list[CiliumDeployment]:
    sources = _sources(get_object(document.obj, "spec"), "/spec")
    deployments = []
    for pointer_prefix, source in sources:
        umbrella = umbrellas.get(resolve_path("", get_str(source, "path"))) if get_str(source, "path") else None
        if umbrella is None and not is_cilium(get_str(source, "chart")):
            continue
        layers = _LayerBuilder(repository, document, [obj for _, obj in sources]).build(
            pointer_prefix, source, umbrella
        )
        version = umbrella.version if umbrella else get_str(source, "targetRevision")
        position = (document.file, document.index, tuple(layers))
        deployments.append(
            CiliumDeployment("Application", document.name, *position, namespace=document.namespace, version=version)
        )
    return deployments


def _parse_application_set(document: YamlDocument, umbrellas: Mapping[str, UmbrellaChart]) -> list[CiliumDeployment]:
    sources = _sources(get_object(document.obj, "spec", "template", "spec"), "")
    for _, source in sources:
        path = get_str(source, "path")
        if is_cilium(get_str(source, "chart")) or (path and resolve_path("", path) in umbrellas):
            message = "an edit of the ApplicationSet would change every Application that it generates"
            refusal = ("ApplicationSet", message)
            return [CiliumDeployment("ApplicationSet", document.name, document.file, document.index, refusal=refusal)]
    return []


def _sources(spec: JsonObject, pointer_prefix: str) -> list[tuple[str, JsonObject]]:
    several = get_list(spec, "sources")
    if several:
        return [
            (f"{pointer_prefix}/sources/{position}", item)
            for position, item in enumerate(several)
            if isinstance(item, Mapping)
        ]
    return [(f"{pointer_prefix}/source", get_object(spec, "source"))]


class _LayerBuilder:
    """Lists the places that one Argo CD Application takes Helm values from, highest precedence first."""

    def __init__(self, repository: RepositoryFiles, document: YamlDocument, sources: Sequence[JsonObject]) -> None:
        self._repository = repository
        self._document = document
        self._sources = sources

    def build(self, pointer_prefix: str, source: JsonObject, umbrella: UmbrellaChart | None) -> list[ValuesLayer]:
        helm = get_object(source, "helm")
        prefix = umbrella.key if umbrella else ""
        layers = self._inline(f"{pointer_prefix}/helm", helm, prefix)
        files = get_strings(helm, "valueFiles")
        layers += [self._file(path, source, prefix) for path in reversed(files)]
        if umbrella is not None:
            layers.append(self._check_source(umbrella_values(self._repository, umbrella), source))
        if not any(layer.preferred for layer in layers):
            layers.append(self._layer("E", f"{pointer_prefix}/helm/valuesObject", "helm.valuesObject"))
        return layers

    def _inline(self, pointer_prefix: str, helm: JsonObject, prefix: str) -> list[ValuesLayer]:
        layers = []
        if get_objects(helm, "parameters"):
            parameters = self._layer("F", f"{pointer_prefix}/parameters", "helm.parameters")
            names = f"{prefix}." if prefix else ""
            layers.append(replace(parameters, form="list", names=names, preferred=False))
        if "valuesObject" in helm:
            layers.append(nest_layer(self._layer("E", f"{pointer_prefix}/valuesObject", "helm.valuesObject"), prefix))
        elif "values" in helm:
            text = self._layer("D", f"{pointer_prefix}/values", "helm.values")
            layers.append(nest_layer(replace(text, inner=(EmbeddedLocation(0, ""),)), prefix))
        return layers

    def _layer(self, shape: str, pointer: str, description: str) -> ValuesLayer:
        document = self._document
        return ValuesLayer(
            shape, document.file, f"{description} of Application {document.name}", document.index, pointer
        )

    def _file(self, path: str, source: JsonObject, prefix: str) -> ValuesLayer:
        shape = "I" if prefix else "G"
        if path.startswith("$"):
            ref, _, rest = path[1:].partition("/")
            named = next((source for source in self._sources if get_str(source, "ref") == ref), None)
            if named is None:
                return ValuesLayer(shape, "", path).block("RefMissing", f"no source has the ref {ref}")
            layer = file_layer(self._repository, resolve_path("", rest), shape=shape, description=rest, prefix=prefix)
            if layer.blocked_reason == "FileMissing" and self._repository.origin is None:
                message = f"{rest} is in another repository, {redact_text(get_str(named, 'repoURL'))}"
                return layer.block("OtherRepository", message)
            return self._check_source(layer, named)
        if "chart" in source or "://" in path:
            message = f"{path} is part of the chart"
            return ValuesLayer(shape, "", path, blocked_reason="InsideChart", blocked_message=message, preferred=False)
        file = resolve_path("", path[1:]) if path.startswith("/") else resolve_path(get_str(source, "path"), path)
        return self._check_source(
            file_layer(self._repository, file, shape=shape, description=file or path, prefix=prefix), source
        )

    def _check_source(self, layer: ValuesLayer, source: JsonObject) -> ValuesLayer:
        url = get_str(source, "repoURL")
        revision = get_str(source, "targetRevision")
        return check_layer_source(self._repository, layer, url=url, revision=revision)
