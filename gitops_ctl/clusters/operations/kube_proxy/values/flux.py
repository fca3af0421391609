"""Find Cilium values in Flux HelmReleases: inline, in ConfigMaps, and in patches.

The order of the sources is that of ChartValuesFromReferences in chartutil/values.go of fluxcd/pkg.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from gitops_ctl.clusters.operations.kube_proxy.values.edits import KEY, LayerStack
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
    list_single_layer,
    nest_layer,
)
from gitops_ctl.clusters.operations.kube_proxy.values.model import UNKNOWN_VALUE, CiliumDeployment, ValuesLayer
from gitops_ctl.clusters.operations.kube_proxy.values.nearest import resolve_reference
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_object, get_objects, get_str
from gitops_ctl.documents.edit.editor import EmbeddedLocation, SpliceRefused, read_documents
from gitops_ctl.documents.pointer import format_pointer

KEYS = ("kubeProxyReplacement", "k8sServiceHost", "k8sServicePort", "rollOutCiliumPods")
_VALUES = "/spec/values/"
_AGENT_OPTION = re.compile(r"kube-proxy-replacement(?!-)")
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
    if get_str(document.obj, "spec", "chart", "kind") == "OCIRepository":
        return _parse_chart_source("OCIRepository", spec)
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
    sources = (item.document for item in resolve_reference(repository, release, reference))
    charts = {_parse_chart_source(source.kind, get_object(source.obj, "spec")) for source in sources}
    if not charts:
        return _Chart("") if is_cilium(get_str(reference, "name")) else None
    return charts.pop() if len(charts) == 1 else _Chart("")


def _parse_chart_source(kind: str, spec: JsonObject) -> _Chart | None:
    if kind == "OCIRepository":
        version = get_str(spec, "ref", "tag") or get_str(spec, "ref", "semver")
        return _Chart(version) if is_cilium(get_str(spec, "url")) else None
    return _Chart(get_str(spec, "version")) if is_cilium(get_str(spec, "chart")) else None


def _build_deployment(repository: RepositoryFiles, document: YamlDocument, chart: _Chart) -> CiliumDeployment:
    description = f"spec.values of HelmRelease {document.name}"
    inline = ValuesLayer("B", document.file, description, document.index, "/spec/values")
    sources = get_objects(document.obj, "spec", "valuesFrom")[::-1]
    whole = [source for source in sources if not get_str(source, "targetPath")]
    has_inline = bool(get_object(document.obj, "spec", "values"))
    inline = nest_layer(replace(inline, preferred=has_inline or not whole), chart.prefix)

    # A targetPath wins over all other values. But before chartutil 1.36, so still in helm-controller 1.7.3, an
    # inline value at the top level wins.
    layers = []
    for source in sources:
        if path := get_str(source, "targetPath"):
            single = replace(_parse_target_path(repository, document, source), kept_equal=inline)
            layers += list_single_layer(single, path, prefix=chart.prefix)
    layers.append(inline)
    layers += [nest_layer(_parse_values_from(repository, document, source), chart.prefix) for source in whole]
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
        refusal=_check_post_renderers(document),
    )


def _check_post_renderers(release: YamlDocument) -> tuple[str, str]:
    """Return a refusal if a post-renderer sets the agents' option, which no Helm value can then change."""
    if not _AGENT_OPTION.search(str(get_objects(release.obj, "spec", "postRenderers"))):
        return "", ""
    return "PostRenderer", f"spec.postRenderers in {release.file} patches kube-proxy-replacement after Helm has set it"


def _umbrella_files(repository: RepositoryFiles, document: YamlDocument, umbrella: UmbrellaChart) -> list[ValuesLayer]:
    """Return a layer for each values file that a HelmRelease lists for its umbrella chart, last one first.

    If it lists none, the chart's own `values.yaml` is the only layer.
    """
    spec = get_object(document.obj, "spec", "chart", "spec")
    files = get_strings(spec, "valuesFiles")
    if not files:
        return [umbrella_values(repository, umbrella)]
    paths = [resolve_path("", file) for file in reversed(files)]
    if get_bool(spec, "ignoreMissingValuesFiles"):
        paths = [path for path in paths if path in repository] or paths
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


def _parse_target_path(repository: RepositoryFiles, release: YamlDocument, source: JsonObject) -> ValuesLayer:
    """Return where the value of an entry with `targetPath` is. It can be edited only in the `data` of a ConfigMap."""
    layer = _parse_values_from(repository, release, source)
    description = f"{layer.description} (targetPath {get_str(source, 'targetPath')})"
    layer = replace(layer, description=description)
    if layer.inner and not repository.is_encrypted(layer.file):
        return layer
    return layer.block("TargetPath", f"{description} overrides all other values, and cannot be edited here")


def _parse_values_from(repository: RepositoryFiles, release: YamlDocument, source: JsonObject) -> ValuesLayer:
    kind = get_str(source, "kind")
    name = get_str(source, "name")
    key = get_str(source, "valuesKey", default="values.yaml")
    description = f"{key} of {kind} {name}"
    closed = ValuesLayer("C", "", description).block("NotReadable", f"{description} is not in this repository")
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
    patched = tuple(
        {**_read_patched_values(patch), **_read_patched_sources(repository, release, patch)} for _, patch in patches
    )
    release = replace(release, patched=patched)
    for (file, patch), values in zip(patches, patched, strict=True):
        if _sets_migration_values(patch) or any(key in values for key in KEYS):
            message = f"the values are split between the patch in {file} and {release.file}"
            return replace(release, refusal=("PatchedRelease", message))
    return release


def _read_patched_sources(repository: RepositoryFiles, release: CiliumDeployment, patch: JsonValue) -> JsonObject:
    """Return the Helm values that become unknown because a patch changes `valuesFrom`, by dotted name."""
    leaves = [(path, value) for path, value in _list_leaves(patch) if path.startswith("/spec/valuesFrom")]
    if not leaves:
        return {}
    names = [str(value) for path, value in leaves if path.endswith("/targetPath")]

    # Only an edit of the inline values is sure to win over the other entries that the patch brings.
    layers = LayerStack(repository, release)
    setters = layers.setters(KEY)
    edited = setters[0].layer if setters else layers.preferred()
    if edited is None or not edited.pointer.startswith("/spec/values"):
        names.append(KEY)
    return dict.fromkeys(names, UNKNOWN_VALUE)


def _read_patched_values(patch: JsonValue) -> JsonObject:
    """Return the Helm values that a JSON patch or a merge patch sets, by dotted name."""
    leaves = _list_leaves(patch)
    return {path.removeprefix(_VALUES).replace("/", "."): value for path, value in leaves if path.startswith(_VALUES)}


def _list_leaves(patch: JsonValue) -> Iterator[tuple[str, JsonValue]]:
    """Yield the pointer and the value of each part of a JSON patch or a merge patch."""
    for operation in patch if isinstance(patch, list) else [{"path": "", "value": patch}]:
        if isinstance(operation, Mapping):
            yield from _flatten(get_str(operation, "path"), operation.get("value"))


def _flatten(path: str, value: JsonValue) -> Iterator[tuple[str, JsonValue]]:
    if isinstance(value, Mapping):
        for key, child in value.items():
            yield from _flatten(f"{path}/{key}", child)
    elif isinstance(value, list) and value:
        for index, item in enumerate(value):
            yield from _flatten(f"{path}/{index}", item)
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
