"""Validate documents and report all diagnostics in one run.

After the loader has parsed the YAML, the order is kind, schema, domain rules, admission policies, references. The
result of `DocumentChecker.check` can be cached while the document, schemas and policies are unchanged.
`check_cross_references` covers the relations between documents.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Protocol

from gitops_ctl.api.names import GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.cel.match_resources import AdmissionSubject
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.rules.document_rules import check_rules
from gitops_ctl.documents.rules.holds import HoldInputs, find_hold
from gitops_ctl.documents.rules.identity import assume_pending_signer, fill_identity, has_identity
from gitops_ctl.documents.rules.references import ReferenceNode, check_references
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from gitops_ctl.documents.schemas.own_kinds import check_own_kind
from gitops_ctl.documents.shape import GIT_ONLY_KINDS, ObjectDiagnostic
from gitops_ctl.documents.single_upgrade import check_converted

_SOURCE = GroupKind(GROUP, "GitSource")


class PolicyEvaluator(Protocol):
    """Evaluates admission policies. A protocol, so that runs without policies need not import `PolicySandbox`."""

    def evaluate(self, subject: AdmissionSubject) -> list[ObjectDiagnostic]:
        """Return the policy violations of an object."""
        ...


@dataclass(frozen=True, slots=True)
class DocumentChecker:
    """Validates single documents against schemas, rules and policies."""

    catalog: SchemaCatalog
    policies: PolicyEvaluator | None = None

    def check(
        self, document: Document, *, before: JsonObject | None = None, namespaces: Sequence[str] = ()
    ) -> list[Diagnostic]:
        """Validate a document against its schema, the rules and the admission policies, and return its diagnostics.

        `before` is its previously accepted version. `namespaces` are its Syncs' target namespaces; the policies are
        evaluated for each.
        """
        if document.is_converted and (written := list(check_converted(document.tree))):
            return list(map(document.to_diagnostic, written))
        document = _fill_identity_fields(document, before=before)
        problems = self.catalog.check(document)
        if not any(problem.is_error for problem in problems):
            problems.extend(document.to_diagnostic(diagnostic) for diagnostic in check_own_kind(document))
        problems.extend((*document.remarks, *check_rules(document)))
        hold = find_hold(HoldInputs(document.tree, before)) if before is not None else None
        if hold is not None:
            # Only a warning: the missing piece may arrive in another commit.
            problems.append(document.to_diagnostic(replace(hold, severity="warning")))
        if self.policies is not None and document.id.group_kind not in GIT_ONLY_KINDS:
            subjects = self._build_subjects(document, before=before, namespaces=namespaces)
            diagnostics = dict.fromkeys(
                diagnostic for subject in subjects for diagnostic in self.policies.evaluate(subject)
            )
            problems.extend(map(document.to_diagnostic, diagnostics))
        return problems

    def _build_subjects(
        self, document: Document, *, before: JsonObject | None, namespaces: Sequence[str]
    ) -> list[AdmissionSubject]:
        gvk = document.gvk
        is_namespaced = self.catalog.is_namespaced(document.gvk)
        subject = AdmissionSubject(
            document.tree, before, gvk.group, gvk.version, self.catalog.get_plural(gvk), is_namespaced
        )
        return (
            [subject.in_namespace(namespace) for namespace in namespaces]
            if namespaces and is_namespaced is not False
            else [subject]
        )


def _fill_identity_fields(document: Document, *, before: JsonObject | None) -> Document:
    """Return the document with the fields filled in that name who requested or approved something, as a Sync would.

    It is returned unchanged if its kind has no such fields, or they cannot be filled. `before` is the accepted version.
    """
    if not has_identity(document.id.group_kind):
        return document
    filled = fill_identity(document.tree, provenance=assume_pending_signer(), live=before)
    return document if isinstance(filled, ObjectDiagnostic) else replace(document, tree=filled)


def check_cross_references(
    nodes: Iterable[ReferenceNode], *, declared: frozenset[ObjectId], documents: Mapping[ObjectId, Document]
) -> list[Diagnostic]:
    """Report references to objects that are not `declared`, and dependency cycles, among the `nodes`.

    `documents` supplies the positions. Problems of objects that are not in it are dropped.
    """
    return [
        documents[name].to_diagnostic(diagnostic)
        for name, diagnostic in check_references(nodes, declared=declared)
        if name in documents
    ]


def check_own_source(document_set: DocumentSet, *, own: NamespacedName) -> list[Diagnostic]:
    """Return an error if the documents declare the GitSource `own` that they are read from, else [].

    That would let a repository change where it is read from.
    """
    document = document_set.by_id.get(ObjectId(_SOURCE.group, _SOURCE.kind, own.namespace, own.name))
    if document is None:
        return []
    message = f"the documents come from GitSource {own}, so they may not declare it"
    return [document.to_diagnostic(ObjectDiagnostic(ErrorCode.OWN_SOURCE, message))]
