"""Validation rules for scheduling documents in Git, used by both `gitops-ctl check` and Syncs.

An invalid document does not reject the commit; it holds that object as it is in the cluster. Only commands that are
given Nodes validate against them. A Sync does not, because Nodes change independently of Git.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from gitops_ctl.api.names import ANNOTATION_ALLOW_DRAIN, ANNOTATION_ALLOW_NODE_DROP, ANNOTATION_DRAIN_WINDOW
from gitops_ctl.clusters.scheduling.flavors.tolerations import TOLERATE_TAINTS, parse_tolerations
from gitops_ctl.clusters.scheduling.names import ACCELERATABLE, ACCELERATOR, GENERAL, RESOURCE_TYPE
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.plan import check_hierarchy
from gitops_ctl.clusters.scheduling.queues.drain import parse_window
from gitops_ctl.clusters.scheduling.queues.model import MARK
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.node_features import find_overlap
from gitops_ctl.clusters.scheduling.sources.spec_rules import SpecProblem, source_problems, source_warnings
from gitops_ctl.clusters.scheduling.topologies.plan import has_resource_type
from gitops_ctl.clusters.scheduling.validation.queues import check_queue, is_managed_queue
from gitops_ctl.clusters.scheduling.validation.snapshots import CONFIG_MAP, SOURCE, snapshot_problems
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_fields import (
    get_str_map,
)
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic, Severity
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.annotations import ValueCheck
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.documents.rules.set_rules import SetRule, register_set_rule
from gitops_ctl.documents.shape import ObjectDiagnostic

CLUSTER_QUEUE: Final = GroupKind("kueue.x-k8s.io", "ClusterQueue")
RULE_NAME: Final = "topology"
MAX_CONFIG_MAP_BYTES: Final = 2**20
"""The API server's limit on the total size of a ConfigMap's values."""
_DIGEST: Final = re.compile(r"sha256:[0-9a-f]{64}")
_STEP: Final = re.compile(r"\[([^\]]*)\]|([^.\[\]]+)")


def configure(options: SchedulingOptions, *, nodes: Mapping[str, Labels] | None = None) -> None:
    """Register the TopologySource rule for all later validations, with these options and optional Node labels."""
    validate = partial(_validate, options=options, nodes=nodes)
    register_set_rule(RULE_NAME, SetRule(SOURCE, referenced_snapshots, validate))


def referenced_snapshots(documents: Sequence[Document]) -> frozenset[ObjectId]:
    """Return the IDs of the ConfigMaps that TopologySources read their snapshots from.

    Each is listed with and without its namespace, because its document may rely on a default namespace.
    """
    ids: set[ObjectId] = set()
    for document in documents:
        reference = get_object(document.tree, "spec", "configMap", "configMapRef")
        if document.id.group_kind == SOURCE and reference:
            name = get_str(reference, "name")
            ids |= {
                ObjectId(CONFIG_MAP.group, CONFIG_MAP.kind, namespace, name)
                for namespace in (get_str(reference, "namespace"), "")
            }
    return frozenset(ids)


def _validate(
    documents: Sequence[Document], namespace: str, *, options: SchedulingOptions, nodes: Mapping[str, Labels] | None
) -> Iterator[Diagnostic]:
    sources = [document for document in documents if document.id.group_kind == SOURCE]
    valid = []
    for document in sources:
        problems = source_problems(document.tree, options=options)
        yield from (_locate(document, problem) for problem in problems)
        for problem in source_warnings(document.tree, options=options):
            yield _locate(document, problem, severity="warning")
        if not problems:
            valid.append(document)
    yield from snapshot_problems(documents, options=options, default_namespace=namespace, nodes=nodes)
    if nodes is not None:
        yield from _live_problems(valid, nodes, options)


def _locate(document: Document, problem: SpecProblem, *, severity: Severity = "error") -> Diagnostic:
    return document.to_diagnostic(
        ObjectDiagnostic(ErrorCode.RULE, str(problem), _to_pointer(problem.path), severity=severity)
    )


def _to_pointer(path: str) -> str:
    """Convert a field path such as `spec.levels[0]` or `spec.matchLabels[example.net/pool]` to a JSON pointer."""
    return format_pointer(tuple(match[1] if match[2] is None else match[2] for match in _STEP.finditer(path)))


def _live_problems(
    valid: Sequence[Document], nodes: Mapping[str, Labels], options: SchedulingOptions
) -> Iterator[Diagnostic]:
    """Yield the problems that need Nodes: overlapping sources, and labels that do not form a hierarchy."""
    # A document has no UID yet, so use its name.
    sources = [replace(TopologySource.from_json(document.tree), uid=document.id.name) for document in valid]
    for document, source in zip(valid, sources, strict=True):
        overlap = find_overlap(source, sources, nodes)
        if overlap.nodes:
            others = ", ".join(overlap.sources)
            message = (
                f"writes to {len(overlap.nodes)} Nodes that other sources also write to ({others}), so none of "
                "them would publish labels"
            )
            yield document.to_diagnostic(ObjectDiagnostic(ErrorCode.RULE, message, "/spec/nodeSelector"))
        if source.kind == "NodeLabels":
            problem = check_hierarchy(source, nodes, options=options)
            if problem:
                yield document.to_diagnostic(
                    ObjectDiagnostic(ErrorCode.RULE, f"the labels do not form a hierarchy: {problem}", "/spec/levels")
                )


def check_queue_document(document: Document) -> Iterator[ObjectDiagnostic]:
    """Validate a ClusterQueue document, and warn if it asks to be managed without naming a pool."""
    yield from check_queue(document.tree, None)
    if has_resource_type(document.tree, MARK) and not is_managed_queue(document.tree):
        message = f"the ClusterQueue {document.id.name} gets no flavors or quotas, because no label selects its pool"
        hint = (
            f'add the label {ACCELERATABLE}, or a label {GENERAL}NAME or {ACCELERATOR}NAME with the value "true"; '
            f"remove {RESOURCE_TYPE} if you write the quotas yourself"
        )
        yield ObjectDiagnostic(ErrorCode.WITHOUT_EFFECT, message, "/metadata/labels", hint=hint, severity="warning")
    elif TOLERATE_TAINTS in get_object(document.tree, "metadata", "annotations") and not is_managed_queue(
        document.tree
    ):
        message = f"{TOLERATE_TAINTS} has no effect, because the ClusterQueue {document.id.name} is not managed"
        hint = "remove it, and set spec.tolerations of your ResourceFlavors"
        pointer = format_pointer(("metadata", "annotations", TOLERATE_TAINTS))
        yield ObjectDiagnostic(ErrorCode.WITHOUT_EFFECT, message, pointer, hint=hint, severity="warning")


def check_config_map(document: Document) -> Iterator[ObjectDiagnostic]:
    """Reject a ConfigMap above the API server's size limit before a Sync tries to apply it."""
    texts = get_str_map(document.tree, "data").values()
    encoded = get_str_map(document.tree, "binaryData").values()
    size = sum(len(text.encode(errors="replace")) for text in texts)
    size += sum(len(text.rstrip("=")) * 3 // 4 for text in encoded)
    if size > MAX_CONFIG_MAP_BYTES:
        message = f"the ConfigMap has {size} bytes of data, but the limit is {MAX_CONFIG_MAP_BYTES}"
        hint = "split it; split a large inventory across sources with disjoint selectors"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/data", hint=hint)


def check_stays_managed(request: HoldInputs) -> ObjectDiagnostic | None:
    """Return an error if a managed ClusterQueue's new document lacks the labels that make it managed; else None."""
    if is_managed_queue(request.new):
        return None
    return next(check_queue(request.new, request.old), None)


def _restrict_to_kind(kind: GroupKind, check: ValueCheck) -> ValueCheck:
    def checked(value: str, owner: ObjectId) -> str:
        return check(value, owner) if owner.group_kind == kind else f"belongs on a {kind.kind}"

    return checked


def _check_digest(value: str, _: ObjectId) -> str:
    return "" if _DIGEST.fullmatch(value) else "must be the digest that was shown: sha256: followed by 64 hex digits"


def _check_window(value: str, _: ObjectId) -> str:
    window = parse_window(value)
    if window is None:
        return "must be <start>/<end>, two RFC 3339 times such as 2026-11-30T22:00:00Z"
    return "" if window[0] < window[1] else "ends before it begins"


def _check_tolerations(value: str, _: ObjectId) -> str:
    try:
        parse_tolerations(value)
    except ValueError as error:
        return str(error)
    return ""


ANNOTATION_CHECKS: Final = {
    TOLERATE_TAINTS: _restrict_to_kind(CLUSTER_QUEUE, _check_tolerations),
    ANNOTATION_ALLOW_NODE_DROP: _restrict_to_kind(SOURCE, _check_digest),
    ANNOTATION_ALLOW_DRAIN: _restrict_to_kind(CLUSTER_QUEUE, _check_digest),
    ANNOTATION_DRAIN_WINDOW: _restrict_to_kind(CLUSTER_QUEUE, _check_window),
}
