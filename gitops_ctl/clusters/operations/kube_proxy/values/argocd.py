"""Find Cilium values in Argo CD Applications: parameters, inline values and value files.

The order of the sources is that of "Helm Value Precedence" in the user guide of Argo CD.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from gitops_ctl.clusters.operations.kube_proxy.values.argocd_files import ValueFiles, check_argo_source
from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, YamlDocument, resolve_path
from gitops_ctl.clusters.operations.kube_proxy.values.helm import UmbrellaChart, umbrella_values
from gitops_ctl.clusters.operations.kube_proxy.values.layers import (
    is_cilium,
    list_single_layer,
    nest_layer,
)
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment, ValuesLayer
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, get_bool, get_list, get_object, get_objects, get_str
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
        umbrella = _find_umbrella(source, umbrellas)
        if umbrella is None and not _is_cilium_chart(source):
            continue
        builder = _LayerBuilder(
            repository, _HelmOptions(document, f"{pointer_prefix}/helm", get_object(source, "helm")), source, umbrella
        )
        layers = builder.build([obj for _, obj in sources])
        version = umbrella.version if umbrella else get_str(source, "targetRevision")
        position = (document.file, document.index, tuple(layers))
        deployments.append(
            CiliumDeployment("Application", document.name, *position, namespace=document.namespace, version=version)
        )
    return deployments


def _parse_application_set(document: YamlDocument, umbrellas: Mapping[str, UmbrellaChart]) -> list[CiliumDeployment]:
    sources = _sources(get_object(document.obj, "spec", "template", "spec"), "")
    for _, source in sources:
        if _is_cilium_chart(source) or _find_umbrella(source, umbrellas):
            message = "an edit of the ApplicationSet would change every Application that it generates"
            refusal = ("ApplicationSet", message)
            return [CiliumDeployment("ApplicationSet", document.name, document.file, document.index, refusal=refusal)]
    return []


def _is_cilium_chart(source: JsonObject) -> bool:
    """Return True if a source names Cilium's chart in `chart`, or as the page "OCI" of the user guide does."""
    url = get_str(source, "repoURL")
    path = get_str(source, "path")
    if get_str(source, "chart"):
        return is_cilium(get_str(source, "chart"))
    if source.keys() & {"directory", "kustomize", "plugin"}:
        return False  # an image of manifests
    if url.startswith("oci://"):
        return is_cilium(url) and path in (".", "./", "")
    is_registry = (
        bool(url) and re.fullmatch(r"[\w.-]+(:\d+)?(/.*)?", url) is not None
    )  # a Git URL has a scheme or a user
    return is_registry and is_cilium(path)


def _find_umbrella(source: JsonObject, umbrellas: Mapping[str, UmbrellaChart]) -> UmbrellaChart | None:
    path = get_str(source, "path")
    is_image = get_str(source, "repoURL").startswith("oci://") and _is_cilium_chart(source)
    return umbrellas.get(resolve_path("", path)) if path and not is_image else None


def _sources(spec: JsonObject, pointer_prefix: str) -> list[tuple[str, JsonObject]]:
    if dry := get_object(spec, "sourceHydrator", "drySource"):
        return [(f"{pointer_prefix}/sourceHydrator/drySource", dry)]
    several = get_list(spec, "sources")
    if several:
        return [
            (f"{pointer_prefix}/sources/{position}", item)
            for position, item in enumerate(several)
            if isinstance(item, Mapping)
        ]
    return [(f"{pointer_prefix}/source", get_object(spec, "source"))]


@dataclass(frozen=True, slots=True)
class _HelmOptions:
    """The `helm` of a source, or of a file that overrides it, and its `pointer` in the `document`."""

    document: YamlDocument
    pointer: str
    fields: JsonObject


class _LayerBuilder:
    """Lists the places that one source of an Argo CD Application takes Helm values from, highest precedence first."""

    def __init__(
        self, repository: RepositoryFiles, own: _HelmOptions, source: JsonObject, umbrella: UmbrellaChart | None
    ) -> None:
        self._repository = repository
        self._own = own
        self._source = source
        self._umbrella = umbrella
        self._prefix = umbrella.key if umbrella else ""
        self._options = [*self._list_overrides(), own]

    def build(self, sources: Sequence[JsonObject]) -> list[ValuesLayer]:
        files = ValueFiles(self._repository, self._own.document.name, self._source, sources, self._prefix)
        ignores_missing = get_bool(self._find("ignoreMissingValueFiles").fields, "ignoreMissingValueFiles")
        entries = get_strings(self._find("valueFiles").fields, "valueFiles")

        layers = [*self._list_parameters(), *self._list_inline()]
        layers += files.list_layers(entries, ignores_missing=ignores_missing)
        if self._umbrella is not None:
            defaults = umbrella_values(self._repository, self._umbrella)
            layers.append(check_argo_source(self._repository, defaults, self._source))
        if not any(layer.preferred for layer in layers):
            layers.append(self._layer("E", self._own, "valuesObject"))
        return layers

    def _list_overrides(self) -> list[_HelmOptions]:
        """Return the options of the `.argocd-source` files beside a chart; see "Store Overrides In Git"."""
        if self._umbrella is None:
            return []
        application = self._own.document
        suffixes = (f"-{application.namespace}_{application.name}", f"-{application.name}", "")
        files = [resolve_path(self._umbrella.directory, f".argocd-source{suffix}.yaml") for suffix in suffixes]
        documents = [
            document for file in files if file in self._repository for document in self._repository.documents(file)
        ]
        return [_HelmOptions(document, "/helm", get_object(document.obj, "helm")) for document in documents]

    def _find(self, field: str) -> _HelmOptions:
        """Return the options that decide a field. An override is a JSON merge patch, so it replaces a list or a text."""
        return next((options for options in self._options if field in options.fields), self._own)

    def _list_parameters(self) -> list[ValuesLayer]:
        layers = []
        # Helm applies `--set-file` last.
        options = self._find("fileParameters")
        for item in get_objects(options.fields, "fileParameters"):
            layer = self._layer("F", options, "fileParameters")
            name = get_str(item, "name")
            message = f"{layer.description} sets {name} from {get_str(item, 'path')}, and overrides all other values"
            layers += list_single_layer(layer.block("SetFlag", message), name, prefix=self._prefix)

        options = self._find("parameters")
        if get_objects(options.fields, "parameters"):
            names = f"{self._prefix}." if self._prefix else ""
            layers.append(replace(self._layer("F", options, "parameters"), form="list", names=names, preferred=False))
        return layers

    def _list_inline(self) -> list[ValuesLayer]:
        """Return the layers of `valuesObject`, or else of `values`: Argo CD does not merge the two."""
        objects = [options for options in self._options if options.fields.get("valuesObject") is not None]
        layers = [self._layer("E", options, "valuesObject") for options in objects]
        if not layers and "values" in (options := self._find("values")).fields:
            layers.append(replace(self._layer("D", options, "values"), inner=(EmbeddedLocation(0, ""),)))
        return [nest_layer(layer, self._prefix) for layer in layers]

    def _layer(self, shape: str, options: _HelmOptions, field: str) -> ValuesLayer:
        document = options.document
        layer = ValuesLayer(
            shape,
            document.file,
            f"helm.{field} of Application {document.name}",
            document.index,
            f"{options.pointer}/{field}",
        )
        if options is self._own:
            return layer
        # The file is read from the source's revision, and a tool such as the image updater may rewrite it.
        layer = replace(layer, description=f"helm.{field} in {document.file}", preferred=False)
        return check_argo_source(self._repository, layer, self._source)
