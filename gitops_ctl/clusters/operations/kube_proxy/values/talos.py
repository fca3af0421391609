"""Find Cilium inline manifests and kube-proxy settings in Talos machine configuration."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, YamlDocument
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment, ValuesLayer, ValuesMention
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.documents.edit.editor import EmbeddedLocation, SpliceRefused, read_documents
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

INLINE_MANIFEST_NOTE: Final = (
    "Talos creates inline manifests once and skips them afterwards, so a changed entry reaches the cluster only "
    "through a manifest sync (talosctl upgrade-k8s) or a manual apply"
)
_KEY: Final = "kubeProxyReplacement"
FLAG: Final = re.compile(r"\bkubeProxyReplacement=(\w+)")
"""Matches the flag of `helm` and `cilium`, after `--set` or as a separate argument."""

_PASSIVE_KINDS: Final = frozenset({"CustomResourceDefinition", "Namespace", "NetworkPolicy", "GatewayClass", "Gateway"})
_GENERATED: Final = re.compile(
    r"^[^\S\n]*#.*?(?:generated|rendered) (?:by|with|from) ([\w./@-]+)", re.IGNORECASE | re.MULTILINE
)


@dataclass(frozen=True, slots=True)
class _EmbeddedText:
    """A location in a YAML document, which `inner` may continue into YAML that is embedded in strings."""

    document: YamlDocument
    pointer: str
    inner: tuple[EmbeddedLocation, ...] = ()

    def child(self, steps: tuple[str, ...]) -> _EmbeddedText:
        """Return the location of a nested field."""
        if not self.inner:
            return _EmbeddedText(self.document, self.pointer + format_pointer(steps))
        last = self.inner[-1]
        deeper = EmbeddedLocation(last.document, format_pointer((*parse_pointer(last.pointer), *steps)))
        return _EmbeddedText(self.document, self.pointer, (*self.inner[:-1], deeper))

    def embedded(self, document: int) -> _EmbeddedText:
        """Return the location of a document embedded in the string at this location."""
        return _EmbeddedText(self.document, self.pointer, (*self.inner, EmbeddedLocation(document, "")))


def find_talos(repository: RepositoryFiles) -> tuple[list[CiliumDeployment], list[ValuesMention]]:
    """Return the Talos inline manifests that may install Cilium, and the places that configure Talos's kube-proxy."""
    deployments: list[CiliumDeployment] = []
    mentions: list[ValuesMention] = []
    for document in repository.candidates():
        for location, obj in _find_configurations(document):
            mentions += _find_proxy_settings(document, obj)
            for name, at, text in _find_manifests(location, obj):
                if "cilium" in text.lower() and _may_install(text):
                    deployments.append(_build_deployment(name, at, text))
    return deployments, mentions


def _may_install(text: str) -> bool:
    """Return True if a manifest may install Cilium; False if it has only objects such as network policies."""
    trees = [obj for obj in _read(text) if isinstance(obj, dict)]
    return not trees or any(
        not get_str(obj, "apiVersion").startswith("cilium.io/") and get_str(obj, "kind") not in _PASSIVE_KINDS
        for obj in trees
    )


def _find_configurations(document: YamlDocument) -> Iterator[tuple[_EmbeddedText, JsonObject]]:
    """Yield each mapping in a document that may be Talos machine configuration, with its location.

    These are the document itself, and the YAML in the strings of `spec.patch`, `patches` and `controlPlane.patches`.
    """
    yield _EmbeddedText(document, ""), document.obj
    texts: list[tuple[tuple[str, ...], str]] = [(("spec", "patch"), get_str(document.obj, "spec", "patch"))]
    for place in (("patches",), ("controlPlane", "patches")):
        texts += [
            ((*place, str(n)), item) for n, item in enumerate(get_list(document.obj, *place)) if isinstance(item, str)
        ]
    for steps, text in texts:
        here = _EmbeddedText(document, "").child(steps)
        for number, obj in enumerate(_read(text)):
            if isinstance(obj, dict):
                yield here.embedded(number), obj


def _find_manifests(location: _EmbeddedText, obj: JsonObject) -> Iterator[tuple[str, _EmbeddedText, str]]:
    for number, entry in enumerate(get_list(obj, "cluster", "inlineManifests")):
        if isinstance(entry, dict):
            steps = ("cluster", "inlineManifests", str(number), "contents")
            yield get_str(entry, "name"), location.child(steps), get_str(entry, "contents")
    if get_str(obj, "kind") == "KubeInlineManifestConfig":
        yield get_str(obj, "name"), location.child(("manifest",)), get_str(obj, "manifest")


def _build_deployment(name: str, at: _EmbeddedText, text: str) -> CiliumDeployment:
    layers: list[ValuesLayer] = []
    rendered = False
    for number, obj in enumerate(_read(text)):
        if not isinstance(obj, dict) or get_str(obj, "kind") != "ConfigMap":
            continue
        rendered = rendered or get_str(obj, "metadata", "name") == "cilium-config"
        for key, value in get_object(obj, "data").items():
            if any(isinstance(item, dict) and _KEY in item for item in _read(value)):
                location = at.embedded(number).child(("data", key)).embedded(0)
                description = f"{key} in the inline manifest {name}"
                layers.append(
                    ValuesLayer("J", at.document.file, description, at.document.index, location.pointer, location.inner)
                )
    flag = FLAG.search(text)
    tool = _GENERATED.search(text)
    refusal = ("", "")
    warnings = [INLINE_MANIFEST_NOTE]
    if tool is not None:
        refusal = ("Generated", f"the inline manifest {name} is generated by {tool.group(1)}: change it there")
    elif rendered:
        refusal = (
            "Rendered",
            f"the inline manifest {name} contains rendered objects: render it again with the new values",
        )
    elif not layers:
        detail = f": it is installed with --set {flag.group(0)}, change that flag" if flag else ""
        refusal = (
            "NoValuesInManifest",
            f"the inline manifest {name} contains no editable Cilium values{detail}",
        )
    elif flag is not None:
        warnings.append(
            f"the inline manifest {name} also has --set {flag.group(0)}, which overrides its values: change it manually"
        )
    where = (at.document.file, at.document.index, tuple(layers))
    return CiliumDeployment("Talos manifest", name, *where, refusal=refusal, warnings=tuple(warnings))


def _find_proxy_settings(document: YamlDocument, obj: JsonObject) -> Iterator[ValuesMention]:
    """Report Talos kube-proxy settings. The migration applies them to the machines, so they are not edited here."""
    if "disabled" in get_object(obj, "cluster", "proxy"):
        where = "cluster.proxy.disabled"
    elif get_str(obj, "kind").startswith("KubeProxyConfig"):
        where = get_str(obj, "kind")
    else:
        return
    yield ValuesMention(
        document.file, f"{where} in {document.file} is the Talos side of the migration; it is not edited"
    )


def _read(text: JsonValue) -> tuple[JsonValue, ...]:
    if not isinstance(text, str) or not text.strip():
        return ()
    try:
        return read_documents(text.encode())
    except SpliceRefused:
        return ()
