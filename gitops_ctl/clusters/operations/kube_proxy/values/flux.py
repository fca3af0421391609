"""Find Cilium values in Flux HelmReleases: inline, in ConfigMaps, and in patches."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from gitops_ctl.clusters.operations.kube_proxy.values.files import (
    RepositoryFiles,
    YamlDocument,
    resolve_path,
    resolve_sibling,
)
from gitops_ctl.clusters.operations.kube_proxy.values.helm import UmbrellaChart, is_kustomization, umbrella_values
from gitops_ctl.clusters.operations.kube_proxy.values.layers import (
    check_layer_source,
    file_layer,
    is_cilium,
    nest_layer,
)
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment, ValuesLayer
from gitops_ctl.clusters.operations.kube_proxy.values.nearest import resolve_reference
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.documents.edit.editor import EmbeddedLocation, SpliceRefused, read_documents
from gitops_ctl.documents.pointer import format_pointer

KEYS = ("kubeProxyReplacement", "k8sServiceHost", "k8sServicePort", "rollOutCiliumPods")
_VALUES = "/spec/values/"
_SPLITTING = re.compile(rf"/spec(/values(/({'|'.join(KEYS)}))?)?")


def find_flux(repository: RepositoryFiles, umbrellas: Mapping[str, UmbrellaChart]) -> list[CiliumDeployment]:
    """Return every HelmRelease that deploys the Cilium chart, directly or through an umbrella chart."""
    deployments = []
    releases = [document for document in repository.candidates() if document.kind == "HelmRelease"]
    for document in releases:
        chart = _find_chart(repository, document, umbrellas)
        if chart is not None:
            deployment = _build_deployment(repository, document, chart)
            deployments.append(_with_patches(repository, deployment, releases))
    return deployments


@dataclass(frozen=True, slots=True)
class _Chart:
    version: str
    umbrella: UmbrellaChart | None = None

    @property
    def prefix(self) -> str:
        return self.umbrella.key if self.umbrella else ""


def _find_chart(
    repository: RepositoryFiles, document: YamlDocument, umbrellas: Mapping[str, UmbrellaChart]
) -> _Chart | None:
    spec = get_object(document.obj, "spec", "chart", "spec")
    name = get_str(spec, "chart")
    in_git = get_str(spec, "sourceRef", "kind") in ("GitRepository", "Bucket")
    umbrella = umbrellas.get(resolve_path("", name)) if name and in_git else None
    if umbrella is not None:
        return _Chart(umbrella.version, umbrella)
    if name:
        return _Chart(get_str(spec, "version")) if is_cilium(name) else None
    reference = get_object(document.obj, "spec", "chartRef")
    return _resolve_chart_ref(repository, document, reference) if get_str(reference, "name") else None


def _resolve_chart_ref(repository: RepositoryFiles, release: YamlDocument, reference: JsonObject) -> _Chart | None:
    """Return the Cilium chart behind a HelmRelease's `chartRef`, or None if it refers to another chart.

    If the OCIRepository or HelmChart is not in the repository, its name decides. If several objects match and they
    differ, Cilium of an unknown version is assumed.
    """
    charts = {_parse_chart_source(item.document) for item in resolve_reference(repository, release, reference)}
    if not charts:
        return _Chart("") if is_cilium(get_str(reference, "name")) else None
    return charts.pop() if len(charts) == 1 else _Chart("")


def _parse_chart_source(source: YamlDocument) -> _Chart | None:
    spec = get_object(source.obj, "spec")
    if source.kind == "OCIRepository":
        version = get_str(spec, "ref", "tag") or get_str(spec, "ref", "semver")
        return _Chart(version) if is_cilium(get_str(spec, "url")) else None
    return _Chart(get_str(spec, "version")) if is_cilium(get_str(spec, "chart")) else None


def _build_deployment(repository: RepositoryFiles, document: YamlDocument, chart: _Chart) -> CiliumDeployment:
    description = f"spec.values of HelmRelease {document.name}"
    inline = ValuesLayer("B", document.file, description, document.index, "/spec/values")
    sources = get_objects(document.obj, "spec", "valuesFrom")
    has_inline = bool(get_object(document.obj, "spec", "values"))
    layers = [nest_layer(replace(inline, preferred=has_inline or not sources), chart.prefix)]
    layers += [
        nest_layer(_parse_values_from(repository, document, source), chart.prefix) for source in reversed(sources)
    ]
    if chart.umbrella is not None:
        layers += [
            _check_source(repository, document, item) for item in _umbrella_files(repository, document, chart.umbrella)
        ]
    return CiliumDeployment(
        "HelmRelease",
        document.name,
        document.file,
        document.index,
        tuple(layers),
        namespace=document.namespace,
        version=chart.version,
    )


def _umbrella_files(repository: RepositoryFiles, document: YamlDocument, umbrella: UmbrellaChart) -> list[ValuesLayer]:
    """Return a layer for each values file that a HelmRelease lists for its umbrella chart, last one first.

    If it lists none, the chart's own `values.yaml` is the only layer.
    """
    files = get_strings(get_object(document.obj, "spec", "chart", "spec"), "valuesFiles")
    if not files:
        return [umbrella_values(repository, umbrella)]
    paths = [resolve_path("", file) for file in reversed(files)]
    return [file_layer(repository, path, shape="I", description=path, prefix=umbrella.key) for path in paths]


def _check_source(repository: RepositoryFiles, release: YamlDocument, layer: ValuesLayer) -> ValuesLayer:
    """Return `layer`, marked as not editable if the release's GitRepository has another URL or revision.

    It is returned unchanged if that GitRepository cannot be identified.
    """
    matches = resolve_reference(repository, release, get_object(release.obj, "spec", "chart", "spec", "sourceRef"))
    if len(matches) != 1 or matches[0].document.kind != "GitRepository":
        return layer
    spec = get_object(matches[0].document.obj, "spec")
    ref = get_object(spec, "ref")
    tag = get_str(ref, "semver") or get_str(ref, "tag")
    revision = get_str(ref, "commit") or get_str(ref, "name") or (f"refs/tags/{tag}" if tag else get_str(ref, "branch"))
    return check_layer_source(repository, layer, url=get_str(spec, "url"), revision=revision)


def _parse_values_from(repository: RepositoryFiles, release: YamlDocument, source: JsonObject) -> ValuesLayer:
    kind = get_str(source, "kind")
    name = get_str(source, "name")
    key = get_str(source, "valuesKey", default="values.yaml")
    description = f"{key} of {kind} {name}"
    closed = ValuesLayer("C", "", description).block("NotReadable", f"{description} is not in this repository")
    if get_str(source, "targetPath"):
        message = f"{description} sets only {get_str(source, 'targetPath')}"
        return replace(closed, blocked_reason="TargetPath", blocked_message=message, preferred=False)
    if kind != "ConfigMap":
        return replace(closed, blocked_message=f"{description} cannot be read from Git", preferred=False)
    matches = resolve_reference(repository, release, source)
    if len(matches) > 1:
        files = format_list(sorted(match.document.file for match in matches))
        message = f"ConfigMap {name} is defined in {files}, and it is not known which of them the release uses"
        return closed.block("SeveralGenerators", message)
    if not matches:
        return closed
    document = matches[0].document
    generator = matches[0].generator
    if generator is not None:
        return _from_generator(repository, document, generator, key=key, description=description)
    return ValuesLayer(
        "C", document.file, description, document.index, format_pointer(("data", key)), inner=(EmbeddedLocation(0, ""),)
    )


def _from_generator(
    repository: RepositoryFiles, document: YamlDocument, generator: JsonObject, *, key: str, description: str
) -> ValuesLayer:
    for entry in get_strings(generator, "files"):
        named, equals, path = entry.partition("=")
        path = path if equals else entry
        if (named if equals else path.rpartition("/")[2]) == key:
            file = resolve_sibling(document.file, path)
            return file_layer(repository, file, shape="C", description=f"{file or path}, as {description}")
    message = f"the generator in {document.file} has no file with the key {key}"
    return ValuesLayer("C", "", description).block("KeyMissing", message)


def _with_patches(
    repository: RepositoryFiles, release: CiliumDeployment, releases: list[YamlDocument]
) -> CiliumDeployment:
    patches = list(_find_patches(repository, release))
    patches += [
        (other.file, other.obj)
        for other in releases
        if other.name == release.name and not {"chart", "chartRef"} & get_object(other.obj, "spec").keys()
    ]
    release = replace(release, patched=tuple(_read_patched_values(patch) for _, patch in patches))
    for file, patch in patches:
        if _sets_migration_values(patch):
            message = f"the values are split between the patch in {file} and {release.file}"
            return replace(release, refusal=("PatchedRelease", message))
    return release


def _read_patched_values(patch: JsonValue) -> JsonObject:
    """Return the Helm values that a JSON patch or a merge patch sets, by dotted name."""
    operations = patch if isinstance(patch, list) else [{"path": "", "value": patch}]
    leaves = (
        leaf for op in operations if isinstance(op, Mapping) for leaf in _flatten(get_str(op, "path"), op.get("value"))
    )
    return {path.removeprefix(_VALUES).replace("/", "."): value for path, value in leaves if path.startswith(_VALUES)}


def _flatten(path: str, value: JsonValue) -> Iterator[tuple[str, JsonValue]]:
    if isinstance(value, Mapping):
        for key, child in value.items():
            yield from _flatten(f"{path}/{key}", child)
    else:
        yield path, value


def _find_patches(repository: RepositoryFiles, release: CiliumDeployment) -> Iterator[tuple[str, JsonValue]]:
    """Yield the file and the content of each kustomize or Flux patch that targets the HelmRelease `release`."""
    for document in repository.candidates():
        if document.kind != "Kustomization" and not is_kustomization(document):
            continue
        entries = [*get_objects(document.obj, "patches"), *get_objects(document.obj, "patchesJson6902")]
        entries += get_objects(document.obj, "spec", "patches")
        for entry in entries:
            path = resolve_sibling(document.file, get_str(entry, "path")) if "path" in entry else ""
            text = repository.data(path) if path and path in repository else get_str(entry, "patch").encode()
            target = get_object(entry, "target")
            yield from (
                (path or document.file, value) for value in _read(text) if _targets_release(target, value, release)
            )


def _targets_release(target: JsonObject, patch: JsonValue, release: CiliumDeployment) -> bool:
    """Return True if the patch targets the release. A merge patch without a target names its object itself."""
    if not target and isinstance(patch, Mapping):
        return get_str(patch, "kind") == "HelmRelease" and get_str(patch, "metadata", "name") == release.name
    return get_str(target, "kind") == "HelmRelease" and _matches_name(get_str(target, "name"), release.name)


def _matches_name(pattern: str, name: str) -> bool:
    """Return True if a patch's target name is empty or, as a regular expression, matches the whole name."""
    try:
        return not pattern or re.fullmatch(pattern, name) is not None
    except re.error:
        return pattern == name


def _read(text: bytes) -> tuple[JsonValue, ...]:
    try:
        return read_documents(text)
    except SpliceRefused:
        return ()


def _sets_migration_values(patch: JsonValue) -> bool:
    """Return True if a patch of a HelmRelease touches a Helm value that a kube-proxy migration changes.

    A JSON patch on all of `/spec` or `/spec/values` counts too.
    """
    if isinstance(patch, list):
        return any(_SPLITTING.fullmatch(get_str(op, "path")) for op in patch if isinstance(op, Mapping))
    if isinstance(patch, Mapping):
        return any(key in get_object(patch, "spec", "values") for key in KEYS)
    return False
