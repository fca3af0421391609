"""Evaluate a checkout's TopologySources against the live cluster, for `gitops-ctl diff`.

The checks that need Nodes, such as those for dropped Nodes and ownership conflicts, never keep a document from being
applied, because Nodes change independently of Git. `diff` reports them instead.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime

from gitops_ctl.clusters.scheduling.explain.live_cluster import NODES, SOURCES, by_name, list_objects
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import get_labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.node_features import NODE_FEATURE_API_VERSION
from gitops_ctl.clusters.scheduling.sources.plan import SourceInputs, plan_source
from gitops_ctl.clusters.scheduling.sources.spec_rules import source_problems
from gitops_ctl.clusters.scheduling.validation.snapshots import CONFIG_MAP, SOURCE, snapshot_problems
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.loader import Document
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.sync.explain.model import LiveDiagnostic


async def live_findings(
    client: KubeClient, documents: Sequence[Document], *, options: SchedulingOptions, namespace: str, now: datetime
) -> tuple[LiveDiagnostic, ...]:
    """Return the problems that the TopologySources among the documents would have with the cluster's Nodes.

    Without such a document, the cluster is not queried. If the user may not read Nodes, sources or NodeFeatures, that
    is the only finding.
    """
    first = next((document for document in documents if document.id.group_kind == SOURCE), None)
    if first is None:
        return ()
    features = f"/apis/{NODE_FEATURE_API_VERSION}/namespaces/{options.worker_namespace}/nodefeatures"
    try:
        listings = [await list_objects(client, path) for path in (NODES, SOURCES, features)]
    except GitopsError as error:
        message = f"sources were not checked against the Nodes: {error.message}"
        return (LiveDiagnostic(first.id, first.file, first.line, error.reason, message),)
    nodes = {get_str(obj, "metadata", "name"): get_labels(obj) for obj in listings[0]}
    live = by_name(listings[1])
    return evaluate_sources(
        documents, nodes=nodes, live=live, features=listings[2], options=options, namespace=namespace, now=now
    )


def evaluate_sources(  # noqa: PLR0913  what a cluster holds
    documents: Sequence[Document],
    *,
    nodes: Mapping[str, Mapping[str, str]],
    live: Mapping[str, JsonObject],
    features: Sequence[JsonObject],
    options: SchedulingOptions,
    namespace: str,
    now: datetime,
) -> tuple[LiveDiagnostic, ...]:
    """Return a finding for each declared TopologySource that would be invalid or in conflict on a cluster. No I/O.

    `nodes` has the labels by Node name, `live` the existing sources by name, and `features` the NodeFeatures.
    `namespace` is the default for ConfigMaps. Sources that fail the static checks, or whose snapshot is not among the
    documents, are skipped.
    """
    valid = [item for item in documents if item.id.group_kind == SOURCE]
    valid = [item for item in valid if not source_problems(item.tree, options=options)]
    declared = {item.id.name: _as_stored(item.tree, live.get(item.id.name)) for item in valid}
    sources = tuple(TopologySource.from_json(obj) for obj in {**live, **declared}.values())
    cluster = SourceInputs(nodes, sources, tuple(features))
    held = {problem.object for problem in snapshot_problems(documents, options=options, default_namespace=namespace)}
    texts = {
        (document.id.namespace or namespace, document.id.name): get_object(document.tree, "data")
        for document in documents
        if document.id.group_kind == CONFIG_MAP and document.id not in held
    }
    findings = []
    for document in valid:
        obj = declared[document.id.name]
        read = _find_snapshot_text(obj, texts)
        if read is None and get_object(obj, "spec").get("nodeLabels") is None:
            continue  # its snapshot is not in the checkout, or is held
        decision = plan_source(obj, read, cluster, now=now, options=options).decision
        if decision is None:
            continue
        for failure in (("Valid", "False"), ("OwnershipConflict", "True")):
            if item := next((item for item in decision.conditions if (item.type, item.status) == failure), None):
                findings.append(LiveDiagnostic(document.id, document.file, document.line, item.reason, item.message))
    return tuple(findings)


def _as_stored(obj: JsonObject, live: JsonObject | None) -> JsonObject:
    """Return a declared TopologySource with the UID and status of the `live` one. A new one uses its name as UID."""
    metadata = get_object(obj, "metadata")
    uid = get_str(live or {}, "metadata", "uid") or get_str(metadata, "name")
    return {**obj, "metadata": {**metadata, "uid": uid}, "status": get_object(live or {}, "status")}


def _find_snapshot_text(obj: JsonObject, texts: Mapping[tuple[str, str], JsonObject]) -> str | None:
    config = get_object(obj, "spec", "configMap")
    reference = get_object(config, "configMapRef")
    data = texts.get((get_str(reference, "namespace"), get_str(reference, "name")), {})
    value = data.get(get_str(config, "key"))
    return value if isinstance(value, str) else None
