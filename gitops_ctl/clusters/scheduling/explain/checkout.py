"""Load a checkout's scheduling documents for a forecast, and find those whose required level would be gone."""

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.clusters.scheduling.explain.forecast import Forecast, ProposedDocuments
from gitops_ctl.clusters.scheduling.explain.preview import QueueChange
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.workload import map_local_queues
from gitops_ctl.clusters.scheduling.sources.spec_rules import source_problems
from gitops_ctl.clusters.scheduling.topologies.plan import profile_in_flavor_name
from gitops_ctl.clusters.scheduling.validation.queues import check_queue, is_managed_queue
from gitops_ctl.clusters.scheduling.validation.snapshots import CONFIG_MAP, SOURCE, snapshot_problems
from gitops_ctl.clusters.scheduling.validation.workloads import (
    check_required_levels,
    find_requirements,
    get_local_queue,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet, load_directory
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic

_LOCAL_QUEUE = GroupKind("kueue.x-k8s.io", "LocalQueue")
_CHECK = "`gitops-ctl check` shows all of them"


@dataclass(frozen=True, slots=True)
class CheckoutDocuments:
    """The scheduling documents of a checkout.

    Attributes:
        requiring: the documents that require a topology level.
    """

    proposed: ProposedDocuments
    local_queues: tuple[JsonObject, ...]
    requiring: tuple[Document, ...]


def load_checkout_documents(
    directory: Path, *, options: SchedulingOptions, default_namespace: str = ""
) -> CheckoutDocuments:
    """Load the TopologySources, ConfigMaps, queues and documents that require a topology level below a directory.

    Raises:
        Refused: a file or a relevant document is invalid. A Sync would not apply it, so its effect cannot be forecast.
    """
    root = find_repository_root(directory)
    resolved = directory.resolve()
    loaded = load_directory(root, path="" if resolved == root else resolved.relative_to(root).as_posix())
    _require_valid(_list_problems(loaded, options, default_namespace))
    documents = loaded.documents
    return CheckoutDocuments(
        ProposedDocuments(
            sources=tuple(document.tree for document in documents if document.id.group_kind == SOURCE),
            config_maps={
                (document.id.namespace or default_namespace, document.id.name): document.tree
                for document in documents
                if document.id.group_kind == CONFIG_MAP
            },
            queues=tuple(document.tree for document in documents if is_managed_queue(document.tree)),
        ),
        tuple(document.tree for document in documents if document.id.group_kind == _LOCAL_QUEUE),
        tuple(document for document in documents if any(find_requirements(document.tree))),
    )


def _list_problems(loaded: DocumentSet, options: SchedulingOptions, default_namespace: str) -> Iterable[Diagnostic]:
    """Yield the errors that would keep a Sync from applying a scheduling document, and those of loading files."""
    yield from (problem for problem in loaded.problems if problem.is_error)
    for document in loaded.documents:
        if document.id.group_kind == SOURCE:
            for spec_problem in source_problems(document.tree, options=options):
                yield document.to_diagnostic(ObjectDiagnostic(ErrorCode.RULE, str(spec_problem)))
        yield from map(
            document.to_diagnostic, check_queue(document.tree, None) if is_managed_queue(document.tree) else ()
        )
        yield from map(document.to_diagnostic, check_required_levels(document))
    yield from snapshot_problems(loaded.documents, options=options, default_namespace=default_namespace)


def _require_valid(problems: Iterable[Diagnostic]) -> None:
    ordered = sort_diagnostics(problems)
    if not ordered:
        return
    first = ordered[0]
    more = f" (and {len(ordered) - 1} more)" if len(ordered) > 1 else ""
    message = f"{first.message}{more}: the document would be held, so its effect is unknown"
    subject = f"{first.file}:{first.line}" if first.line else first.file
    raise Refused(message, code=first.code, subject=subject, hint=f"{first.advice}; {_CHECK}")


@dataclass(frozen=True, slots=True)
class UnmetLevel:
    """A document that requires a topology level which no flavor of its ClusterQueue would have after a change."""

    object: str
    location: str
    level: str
    queue: str


def unmet_levels(
    documents: Iterable[Document], local_queues: Iterable[JsonObject], forecast: Forecast, *, namespace: str
) -> tuple[UnmetLevel, ...]:
    """Return each topology level that a document requires and that its ClusterQueue would lack after the `forecast`.

    Documents whose queue is not in the forecast are skipped.

    Args:
        local_queues: the LocalQueues, which map a document to its ClusterQueue.
        namespace: the default namespace of the documents.
    """
    cluster_queues = map_local_queues(local_queues)
    changes = {change.queue: change for change in forecast.preview.queues}
    return tuple(
        UnmetLevel(
            str(document.id), f"{document.file}:{document.where(requirement.pointer)[0]}", requirement.level, queue
        )
        for document in documents
        if (queue := cluster_queues.get(_get_local_queue_key(document, namespace), "")) in changes
        for requirement in find_requirements(document.tree)
        if requirement.level not in _list_levels(changes[queue], forecast)
    )


def _get_local_queue_key(document: Document, namespace: str) -> str:
    name = get_local_queue(document.tree)
    return f"{namespace}{name}" if name.startswith("/") else name


def _list_levels(change: QueueChange, forecast: Forecast) -> set[str]:
    return {level for name in change.after for level in forecast.preview.levels.get(profile_in_flavor_name(name), ())}
