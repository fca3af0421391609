"""Warn about a TalosOperation in Git: the manager runs only those that it creates."""

from collections.abc import Iterator

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic


def check_operation(document: Document) -> Iterator[ObjectDiagnostic]:
    """Warn that a TalosOperation in Git never runs, and name the fields of the TalosCluster that start one."""
    yield ObjectDiagnostic(
        ErrorCode.WITHOUT_EFFECT,
        f"the TalosOperation {document.id.name} will not run, because only the manager creates operations",
        "/kind",
        hint="delete the document, and set spec.machineConfig or spec.kubernetes of the TalosCluster, or run "
        "`gitops-ctl cni kube-proxy`",
        severity="warning",
    )
