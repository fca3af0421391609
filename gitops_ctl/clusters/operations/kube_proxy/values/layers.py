"""Helpers for layers, the files and inline mappings from which a deployment tool takes Cilium's Helm values."""

import re
from dataclasses import replace

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles
from gitops_ctl.clusters.operations.kube_proxy.values.model import ValuesLayer
from gitops_ctl.core.redact import redact_text
from gitops_ctl.documents.edit.editor import EmbeddedLocation
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

TEMPLATE_SUFFIXES = (".gotmpl", ".j2", ".jinja", ".jinja2", ".tpl", ".tftpl", ".tmpl")
CHART = "cilium"
_PINNED = re.compile(r"[0-9a-f]{40}|[0-9a-f]{64}|v?[0-9]+(\.[0-9]+)+.*|refs/tags/.*")
_URL = re.compile(r"[a-z+]+://(?:[^@/]*@)?([^/]*?)(?::[0-9]+)?/(.*)|(?:[^@/]*@)?([^:/]*):(.*)")


def is_cilium(chart: str) -> bool:
    """Return True if the last segment of a chart name or URL is `cilium`."""
    return chart.rstrip("/").rpartition("/")[2] == CHART


def file_layer(
    repository: RepositoryFiles, file: str, *, shape: str, description: str, prefix: str = ""
) -> ValuesLayer:
    """Return the layer of Helm values for a whole file. `prefix` is the key under which the values are nested.

    `shape` is the letter of the layout. The layer is marked as not editable if the file is missing, unreadable, a
    template or encrypted.
    """
    layer = ValuesLayer(shape, file, description, pointer=format_pointer((prefix,)) if prefix else "")
    if file.endswith(TEMPLATE_SUFFIXES):
        return layer.block("Templated", f"{file} is a template")
    if file not in repository:
        return layer.block("FileMissing", f"{file or description} is not in this repository")
    encrypted = repository.is_encrypted(file)
    error = repository.unreadable.get(file)
    if error is not None:
        return layer.block(error.reason, f"{file}, {error.message}")
    if encrypted:
        return layer.block("Encrypted", f"{file} is encrypted with SOPS")
    return layer


def check_layer_source(repository: RepositoryFiles, layer: ValuesLayer, *, url: str, revision: str) -> ValuesLayer:
    """Return `layer`, marked as not editable if a pull request to this repository would not change what is deployed.

    The deployment tool fetches the layer's file from `url` at `revision`, which may be another repository, another
    branch or a pinned version. If this repository's origin is unknown, a layer that is not pinned gets a note instead.
    """
    origin = repository.origin
    branch = revision.removeprefix("refs/heads/")
    if origin is not None and _normalize_url(url) != _normalize_url(origin.url):
        message = f"{layer.description} is in another repository, {redact_text(url)}"
        return layer.block("OtherRepository", message)
    is_followed = origin is not None and branch == origin.branch != ""
    if url.startswith("oci://") or (_PINNED.fullmatch(revision) and not is_followed):
        message = f"{layer.description} is pinned to {revision}, which a pull request to a branch does not change"
        return layer if layer.blocked_reason else layer.block("PinnedSource", message)
    if origin is None:
        source = f"{layer.description} is taken from {redact_text(url)} at {revision or 'HEAD'}"
        return replace(layer, note=f"{source}; make sure that this checkout is that repository and branch")
    if origin.branch and branch not in ("", "HEAD", origin.branch):
        message = f"{layer.description} is taken from the branch {branch}, but the source tracks {origin.branch}"
        return layer.block("OtherBranch", message)
    return layer


def _normalize_url(url: str) -> str:
    """Return a Git URL as `host/path` in lower case, without scheme, user, port and a `.git` suffix, for comparison."""
    match = _URL.fullmatch(url.lower())
    parts = [part.strip("/") for part in match.groups() if part] if match else [url]
    return "/".join(parts).removesuffix(".git")


def nest_layer(layer: ValuesLayer, prefix: str) -> ValuesLayer:
    """Return the layer nested under the key `prefix`, where an umbrella chart keeps the values of its dependency.

    An empty `prefix` leaves it unchanged.
    """
    if not prefix:
        return layer
    if layer.inner:
        last = layer.inner[-1]
        deeper = EmbeddedLocation(last.document, format_pointer((*parse_pointer(last.pointer), prefix)))
        return replace(layer, shape="I", inner=(*layer.inner[:-1], deeper))
    return replace(layer, shape="I", pointer=layer.pointer + format_pointer((prefix,)))


def list_single_layer(layer: ValuesLayer, name: str, *, prefix: str) -> list[ValuesLayer]:
    """Return the layer as one that sets only the dotted `name`; nothing if that is no value of Cilium.

    `prefix` is the key of Cilium's values in an umbrella chart.
    """
    names = f"{prefix}." if prefix else ""
    if not name.startswith(names):
        return []
    return [replace(layer, form="single", names=name.removeprefix(names), inner=(), preferred=False)]
