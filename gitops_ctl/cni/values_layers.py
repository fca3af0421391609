"""Layers that stand in a file of their own, for every tool alike (cni-switch.md, section 12.4)."""

import re
from dataclasses import replace

from gitops_ctl.cni.values_files import Repository
from gitops_ctl.cni.values_places import Layer
from gitops_ctl.core.redact import redact_text
from gitops_ctl.documents.pointer import pointer_of, steps_of
from gitops_ctl.documents.splice import Inner

TEMPLATE_SUFFIXES = (".gotmpl", ".j2", ".jinja", ".jinja2", ".tpl", ".tftpl", ".tmpl")
CHART = "cilium"
_PINNED = re.compile(r"[0-9a-f]{40}|[0-9a-f]{64}|v?[0-9]+(\.[0-9]+)+.*|refs/tags/.*")
_ADDRESS = re.compile(r"[a-z+]+://(?:[^@/]*@)?([^/]*?)(?::[0-9]+)?/(.*)|(?:[^@/]*@)?([^:/]*):(.*)")


def is_cilium(chart: str) -> bool:
    """Whether the last part of a chart's name or address is Cilium's."""
    return chart.rstrip("/").rpartition("/")[2] == CHART


def file_layer(repository: Repository, file: str, *, shape: str, what: str, prefix: str = "") -> Layer:
    """A whole file of values; `prefix` is the key of a dependency above them.

    The layer is closed when the file is not there, cannot be read, is a template or is encrypted.
    """
    layer = Layer(shape, file, what, pointer=pointer_of((prefix,)) if prefix else "")
    if file.endswith(TEMPLATE_SUFFIXES):
        return replace(layer, closed="Templated", closed_text=f"{file} is a template")
    if file not in repository:
        return replace(layer, closed="FileMissing", closed_text=f"{file or what} is not in this repository")
    encrypted = repository.is_encrypted(file)
    refused = repository.unreadable.get(file)
    if refused is not None:
        return replace(layer, closed=refused.reason, closed_text=f"{file}, {refused.message}")
    if encrypted:
        return replace(layer, closed="Encrypted", closed_text=f"{file} is encrypted with SOPS")
    return layer


def taken_from(repository: Repository, layer: Layer, *, url: str, revision: str) -> Layer:
    """A file that a deployer takes from an address: one of the same path here may be quite another file.

    The layer is closed when a pull request to the branch of this repository does not change what is deployed.
    """
    origin, branch = repository.origin, revision.removeprefix("refs/heads/")
    if origin is not None and _place(url) != _place(origin.url):
        sentence = f"{layer.what} is in another repository, {redact_text(url)}"
        return replace(layer, closed="OtherRepository", closed_text=sentence)
    is_followed = origin is not None and branch == origin.branch != ""
    if url.startswith("oci://") or (_PINNED.fullmatch(revision) and not is_followed):
        sentence = f"{layer.what} is taken at {revision}, which a pull request to a branch does not change"
        return layer if layer.closed else replace(layer, closed="PinnedSource", closed_text=sentence)
    if origin is None:
        taken = f"{layer.what} is taken from {redact_text(url)} at {revision or 'HEAD'}"
        return replace(layer, note=f"{taken}: see that this checkout is that repository and branch")
    if origin.branch and branch not in ("", "HEAD", origin.branch):
        sentence = f"{layer.what} is taken from the branch {branch}, and the source follows {origin.branch}"
        return replace(layer, closed="OtherBranch", closed_text=sentence)
    return layer


def _place(url: str) -> str:
    """Host and path, the same for every spelling that deployers take: https, ssh, `user@host:path`, with or without `.git`."""
    found = _ADDRESS.fullmatch(url.lower())
    parts = [part.strip("/") for part in found.groups() if part] if found else [url]
    return "/".join(parts).removesuffix(".git")


def below(layer: Layer, prefix: str) -> Layer:
    """The same layer one key deeper, where a chart around Cilium's keeps the values of its dependency."""
    if not prefix:
        return layer
    if layer.inner:
        last = layer.inner[-1]
        deeper = Inner(last.document, pointer_of((*steps_of(last.pointer), prefix)))
        return replace(layer, shape="I", inner=(*layer.inner[:-1], deeper))
    return replace(layer, shape="I", pointer=layer.pointer + pointer_of((prefix,)))
