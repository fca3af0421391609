"""Cilium in Talos machine configuration: inline manifests, and the Talos side of the switch (cni-switch.md, shape J)."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.cni.values_files import Document, Repository
from gitops_ctl.cni.values_places import Deployment, Layer, Trace
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue, list_at, object_at, text_at
from gitops_ctl.documents.pointer import pointer_of, steps_of
from gitops_ctl.documents.splice import Inner, SpliceRefused, documents_in

ONCE: Final = (
    "Talos creates inline manifests once and skips them afterwards: a changed entry reaches the cluster only through a "
    "manifest sync (talosctl upgrade-k8s) or by hand"
)
_KEY: Final = "kubeProxyReplacement"
FLAG: Final = re.compile(r"\bkubeProxyReplacement=(\w+)")
"""Of `helm` and `cilium`, on the line of `--set` or as an argument of its own."""

_PASSIVE_KINDS: Final = frozenset({"CustomResourceDefinition", "Namespace", "NetworkPolicy", "GatewayClass", "Gateway"})
_GENERATED: Final = re.compile(
    r"^[^\S\n]*#.*?(?:generated|rendered) (?:by|with|from) ([\w./@-]+)", re.IGNORECASE | re.MULTILINE
)


@dataclass(frozen=True, slots=True)
class _Text:
    """One text on the way to the values: its document in the file, and where it lies in it."""

    document: Document
    pointer: str
    inner: tuple[Inner, ...] = ()

    def below(self, steps: tuple[str, ...]) -> "_Text":
        """A member below."""
        if not self.inner:
            return _Text(self.document, self.pointer + pointer_of(steps))
        last = self.inner[-1]
        deeper = Inner(last.document, pointer_of((*steps_of(last.pointer), *steps)))
        return _Text(self.document, self.pointer, (*self.inner[:-1], deeper))

    def inside(self, document: int) -> "_Text":
        """A document of the text that stands here."""
        return _Text(self.document, self.pointer, (*self.inner, Inner(document, "")))


def find_talos(repository: Repository) -> tuple[list[Deployment], list[Trace]]:
    """Inline manifests with Cilium's values, and everything else about the switch in machine configuration."""
    deployments: list[Deployment] = []
    traces: list[Trace] = []
    for document in repository.marked():
        for place, tree in _configurations(document):
            traces += _proxy(document, tree)
            for name, at, text in _manifests(place, tree):
                if "cilium" in text.lower() and _may_install(text):
                    deployments.append(_manifest(name, at, text))
    return deployments, traces


def _may_install(text: str) -> bool:
    """Return False for a manifest that only mentions Cilium, such as a network policy or an address pool."""
    trees = [tree for tree in _read(text) if isinstance(tree, dict)]
    return not trees or any(
        not text_at(tree, "apiVersion").startswith("cilium.io/") and text_at(tree, "kind") not in _PASSIVE_KINDS
        for tree in trees
    )


def _configurations(document: Document) -> Iterator[tuple[_Text, JsonObject]]:
    """Machine configuration in a document: itself, the text of a TalosConfigPatch, patches in a list of texts."""
    yield _Text(document, ""), document.tree
    texts = [(("spec", "patch"), text_at(document.tree, "spec", "patch"))]
    for steps in (("patches",), ("controlPlane", "patches")):
        texts += [
            ((*steps, str(n)), one) for n, one in enumerate(list_at(document.tree, *steps)) if isinstance(one, str)
        ]
    for steps, text in texts:
        here = _Text(document, "").below(steps)
        for number, tree in enumerate(_read(text)):
            if isinstance(tree, dict):
                yield here.inside(number), tree


def _manifests(place: _Text, tree: JsonObject) -> Iterator[tuple[str, _Text, str]]:
    for number, entry in enumerate(list_at(tree, "cluster", "inlineManifests")):
        if isinstance(entry, dict):
            steps = ("cluster", "inlineManifests", str(number), "contents")
            yield text_at(entry, "name"), place.below(steps), text_at(entry, "contents")
    if text_at(tree, "kind") == "KubeInlineManifestConfig":
        yield text_at(tree, "name"), place.below(("manifest",)), text_at(tree, "manifest")


def _manifest(name: str, at: _Text, text: str) -> Deployment:
    layers: list[Layer] = []
    rendered = False
    for number, tree in enumerate(_read(text)):
        if not isinstance(tree, dict) or text_at(tree, "kind") != "ConfigMap":
            continue
        rendered = rendered or text_at(tree, "metadata", "name") == "cilium-config"
        for key, value in object_at(tree, "data").items():
            if any(isinstance(one, dict) and _KEY in one for one in _read(value)):
                place = at.inside(number).below(("data", key)).inside(0)
                what = f"{key} in the inline manifest {name}"
                layers.append(Layer("J", at.document.file, what, at.document.place, place.pointer, place.inner))
    flag, tool = FLAG.search(text), _GENERATED.search(text)
    refusal, warnings = ("", ""), [ONCE]
    if tool is not None:
        refusal = ("Generated", f"the inline manifest {name} is generated by {tool.group(1)}: change it there")
    elif rendered:
        refusal = ("Rendered", f"the inline manifest {name} holds rendered objects: render it again with the values")
    elif not layers:
        found = f": it is installed with --set {flag.group(0)}, change that flag" if flag else ""
        refusal = (
            "NoValuesInManifest",
            f"the inline manifest {name} holds no values of Cilium that could be edited{found}",
        )
    elif flag is not None:
        warnings.append(
            f"the inline manifest {name} also has --set {flag.group(0)}, which wins over its values: change it by hand"
        )
    where = (at.document.file, at.document.place, tuple(layers))
    return Deployment("Talos manifest", name, *where, refusal=refusal, warnings=tuple(warnings))


def _proxy(document: Document, tree: JsonObject) -> Iterator[Trace]:
    """The Talos side is taken out of what the switch applies; here it is only reported."""
    if "disabled" in object_at(tree, "cluster", "proxy"):
        where = "cluster.proxy.disabled"
    elif text_at(tree, "kind").startswith("KubeProxyConfig"):
        where = text_at(tree, "kind")
    else:
        return
    yield Trace(document.file, f"{where} in {document.file} is the Talos side of the switch; it is not edited")


def _read(text: JsonValue) -> tuple[JsonValue, ...]:
    if not isinstance(text, str) or not text.strip():
        return ()
    try:
        return documents_in(text.encode())
    except SpliceRefused:
        return ()
