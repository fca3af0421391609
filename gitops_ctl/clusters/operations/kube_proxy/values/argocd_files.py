"""Resolve `helm.valueFiles` of an Argo CD source to layers of Helm values.

The rules are those of getResolvedValueFiles in reposerver/repository/repository.go of argoproj/argo-cd.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import PurePosixPath
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, resolve_path
from gitops_ctl.clusters.operations.kube_proxy.values.layers import check_layer_source, file_layer
from gitops_ctl.clusters.operations.kube_proxy.values.model import ValuesLayer
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.redact import redact_text

_GLOB: Final = re.compile(r"[*?\[]")
_APP_NAME: Final = re.compile(r"\$ARGOCD_APP_NAME\b|\$\{ARGOCD_APP_NAME\}")


@dataclass(frozen=True, slots=True)
class ValueFiles:
    """The value files of one `source`, among all `sources` of the Application that is named `application`.

    `prefix` is the key of Cilium's values in an umbrella chart. Without one, the source is Cilium's own chart.
    """

    repository: RepositoryFiles
    application: str
    source: JsonObject
    sources: Sequence[JsonObject]
    prefix: str

    def list_layers(self, entries: Sequence[str], *, ignores_missing: bool) -> list[ValuesLayer]:
        """Return a layer for each file, highest precedence first."""
        paths = [_APP_NAME.sub(self.application, entry) for entry in entries]
        # A file counts once: where it is first named, or else where a pattern first matches it.
        named = [layer for path in paths if not _GLOB.search(path) for layer in self._resolve(path)]
        layers = [
            layer for path in paths for layer in self._resolve(path) if not (_GLOB.search(path) and layer in named)
        ]
        layers = list(dict.fromkeys(layers))

        # Offline, only a file that is here shows that the missing ones would be here too.
        is_known = self.repository.origin is not None or any(layer.file in self.repository for layer in layers)
        if ignores_missing and is_known:
            layers = [layer for layer in layers if layer.blocked_reason != "FileMissing"]
        return [self._explain_missing(layer) for layer in reversed(layers)]

    def _resolve(self, path: str) -> list[ValuesLayer]:
        shape = "I" if self.prefix else "G"
        source = self.source
        if path.startswith("$"):
            ref, _, rest = path[1:].partition("/")
            source = next((other for other in self.sources if get_str(other, "ref") == ref), {})
            if not source:
                return [ValuesLayer(shape, "", path).block("RefMissing", f"no source has the ref {ref}")]
            file = resolve_path("", rest)
        elif not self.prefix or "://" in path:
            message = f"{redact_text(path)} is {'not in Git' if '://' in path else 'part of the chart'}"
            return [ValuesLayer(shape, "", path, preferred=False).block("InsideChart", message)]
        else:
            file = resolve_path("", path[1:]) if path.startswith("/") else resolve_path(get_str(source, "path"), path)

        if "$" in file or "{" in file:
            return [ValuesLayer(shape, "", path).block("Templated", f"the path {path} is completed later")]
        layers = (
            file_layer(self.repository, name, shape=shape, description=name or path, prefix=self.prefix)
            for name in self._expand(file) or [file]
        )
        return [check_argo_source(self.repository, layer, source) for layer in layers]

    def _expand(self, pattern: str) -> list[str]:
        """Return the files that a pattern matches: those of a directory before those of its subdirectories."""
        if not _GLOB.search(pattern):
            return []
        paths = [path for path in map(PurePosixPath, self.repository.paths) if path.full_match(pattern)]
        return [str(path) for path in sorted(paths, key=lambda path: (path.parent.parts, path.name))]

    def _explain_missing(self, layer: ValuesLayer) -> ValuesLayer:
        """Offline, a file of a `$ref` that is not here is taken to be in another repository."""
        urls = [get_str(source, "repoURL") for source in self.sources if get_str(source, "ref")]
        if layer.blocked_reason != "FileMissing" or self.repository.origin is not None or not urls:
            return layer
        message = f"{layer.description} is in another repository, {redact_text(' or '.join(urls))}"
        return replace(layer, note="").block("OtherRepository", message)


def check_argo_source(repository: RepositoryFiles, layer: ValuesLayer, source: JsonObject) -> ValuesLayer:
    """Return `layer`, marked as not editable if `source` takes it from another repository or revision."""
    url = get_str(source, "repoURL")
    return check_layer_source(repository, layer, url=url, revision=get_str(source, "targetRevision"))
