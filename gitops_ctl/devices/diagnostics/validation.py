"""The document rule of DeviceOperations."""

from collections.abc import Iterator

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic


def refuse_operation(_document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield an error for every DeviceOperation in Git.

    A Sync would run its command again after each cleanup, and in the name of the Sync's ServiceAccount.
    """
    hint = "remove the document, and run `gitops-ctl diagnose`"
    yield ObjectDiagnostic(ErrorCode.SCHEMA, "a DeviceOperation cannot be in Git", "/kind", hint)
