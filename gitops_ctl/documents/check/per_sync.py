"""Validate the documents of a whole repository, each in the context of the Sync that reads it."""

import posixpath
import shlex
from collections.abc import Collection, Sequence

from gitops_ctl.api.names import OWN_GROUPS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.libraries import CEL_LIBRARY
from gitops_ctl.documents.cel.crd_rules import RuleEvaluator
from gitops_ctl.documents.check.checker import DocumentChecker, PolicyEvaluator
from gitops_ctl.documents.check.sync_paths import SyncPathIndex
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from gitops_ctl.documents.schemas.kind_schema import SchemaRefusedError
from gitops_ctl.documents.shape import ObjectDiagnostic


class PerSyncChecker:
    """Validates the documents of a repository, each with the CRDs and target namespace of the Sync that reads it.

    For a kind without a CRD in that Sync, it uses one from another Sync, or else from `fallback_crds`.
    """

    def __init__(
        self,
        sync_paths: SyncPathIndex,
        *,
        crds: Sequence[Document],
        fallback_crds: Sequence[Document] = (),
        policies: PolicyEvaluator | None = None,
    ) -> None:
        self._sync_paths = sync_paths
        self._policies = policies
        self._fallback = {crd.id: crd for crd in reversed([*crds, *fallback_crds])}
        self._own: dict[str, list[Document]] = {}
        for crd in crds:
            self._own.setdefault(sync_paths.get_outermost(crd.file), []).append(crd)
        self._by_sync: dict[str, DocumentChecker] = {}
        self._by_digests: dict[tuple[str, ...], DocumentChecker] = {}
        self._evaluator: RuleEvaluator | None = None
        self.server_only: set[str] = set()
        """The rules that were left to the API server. The caller clears this set."""

    def close(self) -> None:
        """Stop the CEL sandbox process, if it was started."""
        if self._evaluator is not None:
            self._evaluator.close()

    def check(self, document: Document, *, before: JsonObject | None, namespace: str = "") -> list[Diagnostic]:
        """Return a document's diagnostics from its schema, rules, policies and CRD rules, and for a missing namespace.

        `before` is its previously accepted version. `namespace` is the target namespace of a Sync that renders it.
        """
        readers = self._sync_paths.list_readers(document.file)
        checker = self._get_checker(readers[0] if readers else "")
        namespaces = []
        if not document.id.namespace:
            namespaces = [namespace] if namespace else self._sync_paths.list_namespaces(document.file)
        problems = checker.check(document, before=before, namespaces=namespaces)
        if not any(problem.is_error for problem in problems):
            problems += map(document.to_diagnostic, self._check_cel_rules(document, checker.catalog))
        has_namespace = document.id.namespace or not readers or namespaces
        if not has_namespace and checker.catalog.is_namespaced(document.gvk):
            message = "the document has no namespace, and spec.targetNamespace of its Sync is not set"
            # Only a warning for a Sync without a path, which may read another repository.
            diagnostic = ObjectDiagnostic(
                ErrorCode.RULE,
                message,
                "/metadata",
                _build_namespace_hint(document),
                "error" if readers[-1] else "warning",
            )
            problems.append(document.to_diagnostic(diagnostic))
        return problems

    def _check_cel_rules(self, document: Document, catalog: SchemaCatalog) -> list[ObjectDiagnostic]:
        """Return the document's violations of the CEL rules in its CRD.

        If some cannot be evaluated here, that is noted in `server_only`. The kinds of gitops-ctl are skipped, because
        their models already enforce their rules.
        """
        schema = None if document.gvk.group in OWN_GROUPS else catalog.get_schema(document.gvk)
        if schema is None or schema.defaults is None or not schema.has_cel_rules:
            return []
        if not CEL_LIBRARY.is_installed:
            self.server_only.add(f"the CEL rules of {document.gvk.kind} ({CEL_LIBRARY.package} is not installed)")
            return []
        self._evaluator = self._evaluator or RuleEvaluator()
        try:
            diagnostics, is_complete = self._evaluator.evaluate(schema.fill_defaults(document.tree), schema.defaults)
        except SchemaRefusedError:
            diagnostics = []
            is_complete = False
        if not is_complete:
            self.server_only.add(f"some CEL rules of {document.gvk.kind}")
        return diagnostics

    def _get_checker(self, sync_path: str) -> DocumentChecker:
        """Return the checker for a Sync's documents. Syncs with the same CRDs share one: schemas compile slowly."""
        if sync_path not in self._by_sync:
            crds = (self._fallback | {crd.id: crd for crd in reversed(self._own.get(sync_path, []))}).values()
            digests = tuple(crd.digest for crd in crds)
            if digests not in self._by_digests:
                self._by_digests[digests] = DocumentChecker(SchemaCatalog(crds=crds), self._policies)
            self._by_sync[sync_path] = self._by_digests[digests]
        return self._by_sync[sync_path]


def warn_of_unchecked_rules(server_only: Collection[str]) -> list[Diagnostic]:
    """Return a warning if a missing library left rules to the API server. For a report that has no other place for it."""
    if CEL_LIBRARY.is_installed or not server_only:
        return []
    message = f"checked only by the API server: {', '.join(sorted(server_only))}"
    return [Diagnostic(ErrorCode.LIBRARY_MISSING, message, "", severity="warning")]


def _build_namespace_hint(document: Document) -> str:
    from gitops_ctl.documents.nac.export import find_source  # noqa: PLC0415 - other documents need no resolver

    source = find_source(document.file, document.tree, kinds=(document.id.kind,))
    if source is None:
        return "set one of the two"
    directory = posixpath.dirname(document.file)
    command = shlex.join(("gitops-ctl", "nac", "resolve", source or ".", "--write", directory or "."))
    return f"run `{command} -n NAMESPACE` in the repository's root, or set spec.targetNamespace"
