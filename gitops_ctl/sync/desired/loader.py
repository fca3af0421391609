"""Load and validate the documents of a revision, so that the server is asked only what it alone can answer.

Results are cached per document while the schemas are unchanged, so a commit that changes one file validates one file.
Unknown kinds and undeclared references are not errors here, because the cluster or another Sync may supply them.
"""

from collections.abc import MutableMapping
from dataclasses import replace
from threading import Lock
from typing import Final
from weakref import WeakKeyDictionary

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.check.checker import DocumentChecker
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.schemas.catalog import SchemaCatalog, is_crd
from gitops_ctl.sync.desired.index import DocumentLoader
from gitops_ctl.trust.provenance import AcceptedRevision

_DEFERRED_TO_SERVER: Final = frozenset({ErrorCode.KIND_UNKNOWN, ErrorCode.REFERENCE})


class DocumentValidator:
    """Validates each document of a set against its schema and rules, and caches the results. Thread-safe."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._catalog = SchemaCatalog(lenient=True)
        self._cache: MutableMapping[Document, tuple[str, tuple[Diagnostic, ...]]] = WeakKeyDictionary()
        self.checked = 0
        """The number of cache misses."""

    def validate(self, documents: DocumentSet) -> DocumentSet:
        """Return the set with validation errors added to its `problems`, apart from unknown kinds and references."""
        with self._lock:
            checker = DocumentChecker(self._get_catalog(documents))
            digest = checker.catalog.digest
            errors = [
                problem for document in documents.documents for problem in self._get_errors(document, checker, digest)
            ]
        return replace(documents, problems=sort_diagnostics([*documents.problems, *errors])) if errors else documents

    def _get_catalog(self, documents: DocumentSet) -> SchemaCatalog:
        """Return the schema catalog with a set's CRDs. An equal previous one is reused, with its compiled schemas."""
        catalog = SchemaCatalog(crds=[document for document in documents.documents if is_crd(document)], lenient=True)
        if catalog.digest != self._catalog.digest:
            self._catalog = catalog
        return self._catalog

    def _get_errors(self, document: Document, checker: DocumentChecker, digest: str) -> tuple[Diagnostic, ...]:
        known = self._cache.get(document)
        if known is None or known[0] != digest:
            self.checked += 1
            errors = tuple(
                problem
                for problem in checker.check(document)
                if problem.is_error and problem.code not in _DEFERRED_TO_SERVER
            )
            known = self._cache[document] = (digest, errors)
        return known[1]


class CheckedLoader(DocumentValidator):
    """Wraps a `DocumentLoader` that only parses, and adds validation."""

    def __init__(self, read: DocumentLoader) -> None:
        super().__init__()
        self._read = read

    def __call__(self, revision: AcceptedRevision, path: str) -> DocumentSet:
        """Load and validate the documents under a path of a revision.

        Raises:
            GitopsError: the Git tree cannot be read.
        """
        return self.validate(self._read(revision, path))
