"""The registry of validation rules that look at one document, and the rules for Secrets, Consents and Syncs.

Other packages register the rules for their own kinds. These are the same functions that the planners use.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final, TypeAlias

from gitops_ctl.api.names import GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.rules.annotations import check_annotations
from gitops_ctl.documents.rules.foreign_tools import check_foreign
from gitops_ctl.documents.rules.ignored_fields import check_ignore_rules
from gitops_ctl.documents.rules.windows import check_windows
from gitops_ctl.documents.shape import ObjectDiagnostic

DocumentRule: TypeAlias = Callable[[Document], Iterable[ObjectDiagnostic]]

CONSENT_DIRECTORY: Final = ".gitops-ctl/consents"
_GENERAL: Final[list[DocumentRule]] = []


def register_check(group_kind: GroupKind, check: DocumentRule) -> None:
    """Register a rule for a kind. Rules run in registration order."""
    _CHECKS.setdefault(group_kind, []).append(check)


def register_general_check(check: DocumentRule) -> None:
    """Register a rule for all kinds. It must return quickly for documents that it does not apply to."""
    if check not in _GENERAL:
        _GENERAL.append(check)


def check_rules(document: Document) -> list[Diagnostic]:
    """Return a document's diagnostics from the rules for all kinds, such as on annotations, and those for its kind."""
    diagnostics = [*check_annotations(document.tree), *check_foreign(document)]
    for check in (*_CHECKS.get(document.id.group_kind, ()), *_GENERAL):
        diagnostics.extend(check(document))
    return [document.to_diagnostic(diagnostic) for diagnostic in diagnostics]


def _check_secret(document: Document) -> Iterator[ObjectDiagnostic]:
    """Warn if a Secret has values and is not encrypted, since anyone who can read the repository can read them."""
    if not document.encrypted and (get_object(document.tree, "data") or get_object(document.tree, "stringData")):
        yield ObjectDiagnostic(ErrorCode.PLAIN_SECRET, "the Secret has its values in Git", severity="warning")


def _check_consent(document: Document) -> Iterator[ObjectDiagnostic]:
    """Require each Consent to have its own file in the consents directory."""
    if not document.file.startswith(f"{CONSENT_DIRECTORY}/"):
        hint = f"move it to its own file in {CONSENT_DIRECTORY}/"
        yield ObjectDiagnostic(ErrorCode.MISPLACED, f"a Consent must be in {CONSENT_DIRECTORY}", hint=hint)
    if document.index > 1 or document.base:
        yield ObjectDiagnostic(
            ErrorCode.MISPLACED, "a Consent must be the only document in its file", hint="use one file for each Consent"
        )


def _check_sync(document: Document) -> Iterator[ObjectDiagnostic]:
    """Reject a Sync that depends on itself, because it would never start."""
    name = document.id.name
    others = get_object(document.tree, "spec").get("dependsOn")
    if not isinstance(others, list):
        return
    for index, entry in enumerate(others):
        if entry == name or (isinstance(entry, dict) and get_str(entry, "name") == name):
            yield ObjectDiagnostic(
                ErrorCode.DEPENDENCY_CYCLE, f"the Sync {name} depends on itself", f"/spec/dependsOn/{index}"
            )


_CHECKS: Final[dict[GroupKind, list[DocumentRule]]] = {
    GroupKind("", "Secret"): [_check_secret],
    GroupKind(GROUP, "Consent"): [_check_consent],
    GroupKind(GROUP, "Sync"): [_check_sync, check_windows, check_ignore_rules],
}
"""The built-in rules by kind. Domains add theirs with `register_check`."""
