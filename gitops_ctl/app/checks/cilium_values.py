"""Refuse a pull request that gives a cluster without kube-proxy a denied Cilium, or turns its replacement off."""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.git.source.checks.device_comparison import PullChange
from gitops_ctl.git.source.checks.job_plans import decode_objects
from gitops_ctl.git.source.checks.merge_rules import MergeFindings
from gitops_ctl.git.source.checks.model import PullCheckRequest
from gitops_ctl.kube.resources import TALOS_CLUSTER

_MAX_BYTES: Final = 2**20
"""The search for values leaves larger files out too."""

_WORDS: Final = re.compile(rb"cilium|kubeProxyReplacement|configMapGenerator|helmCharts", re.IGNORECASE)
"""A file that decides the value has one of these, in its path or in its old or new text."""


def check_cilium_values(change: PullChange, request: PullCheckRequest) -> MergeFindings:
    """Compare the merged values with each cluster that takes them from this source."""
    if not _may_change_values(change):
        return MergeFindings()
    return MergeFindings(list(_check_clusters(change, request)), [(TALOS_CLUSTER.gvk.kind, change.namespace, "")])


def _may_change_values(change: PullChange) -> bool:
    store = change.store
    # A file may have nothing but the image. Those words are common, so they count only where a version is denied.
    clusters = _list_declared(change.head, change.namespace).values()
    has_denied = any(get_list(cluster, "spec", "cni", "deniedVersions") for cluster in clusters)
    words = re.compile(_WORDS.pattern + b"|image", re.IGNORECASE) if has_denied else _WORDS
    for file in diff_trees(store, store.links(change.before).tree, store.links(change.after).tree):
        blobs = [entry.id for entry in (file.old, file.new) if entry is not None and entry.is_file]
        texts = (store.blob(blob) for blob in blobs if store.size(blob) <= _MAX_BYTES)
        if "cilium" in file.path.lower() or any(map(words.search, texts)):
            return True
    return False


def _check_clusters(change: PullChange, request: PullCheckRequest) -> Iterator[Diagnostic]:
    # The search for values is slow to import, and few pull requests need it.
    from gitops_ctl.clusters.operations.kube_proxy.values import files, merge_check  # noqa: PLC0415

    # A cluster that is rendered, or declared in another repository, is known only from its live object.
    live = decode_objects(change.live_state).get(TALOS_CLUSTER.gvk.kind, {})
    clusters = _list_declared(change.base, change.namespace)
    clusters |= {name: obj for (namespace, name), obj in live.items() if namespace == change.namespace}
    merged = _list_declared(change.head, change.namespace)
    exposed = {
        name: obj
        for name, obj in clusters.items()
        if _is_deployed_by(merged.get(name, obj), request.source[1]) or _is_deployed_by(obj, request.source[1])
        if merge_check.relies_on_replacement(obj)
    }
    if not exposed:
        return

    before = files.read_files(change.store, change.before)
    after = files.read_files(change.store, change.after)
    origin = files.RepositoryOrigin(request.url, request.ref.removeprefix("refs/heads/"))
    for name, obj in sorted(exposed.items()):
        old = merge_check.ValuesSide(before, obj)
        new = merge_check.ValuesSide(after, merged.get(name, obj))
        yield from merge_check.check_merge(old, new, origin)


def _is_deployed_by(cluster: JsonObject, source: str) -> bool:
    """Return True if a source has the values of a cluster's Cilium, or if the TalosCluster has them itself."""
    cni = get_object(cluster, "spec", "cni")
    return get_str(cni, "values", "sourceRef", "name") == source or bool(get_object(cni, "helm"))


def _list_declared(documents: DocumentSet, namespace: str) -> dict[str, JsonObject]:
    return {
        name.name: document.tree
        for name, document in documents.by_id.items()
        if name.group_kind == TALOS_CLUSTER.gvk.group_kind and name.namespace in ("", namespace)
    }
