"""Predict for `check` which objects of Syncs that render or decrypt are held because of who changed an input.

Only an object that would change is held, and `check` does not know what is applied. So it compares with the accepted
revision, or else with the commit before the change that lacks authority.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet, is_rendered_file
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.documents.rules.hooks import parse_hook
from gitops_ctl.sync.desired.rendered import was_deleted_from_git
from gitops_ctl.sync.render.accepted import AuditedRender
from gitops_ctl.sync.render.checkout import CheckoutRenderer
from gitops_ctl.sync.render.checks import SyncOutput
from gitops_ctl.sync.render.declared import DeclaredSync
from gitops_ctl.trust.authority.held import find_fork
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.workflows.checkout.render_audit import CheckoutAudit

_ANY_KIND: Final = GroupKind("", "")
"""Stands for the kinds that no rule names."""


def predict_holds(
    root: Path, outputs: Sequence[SyncOutput], *, renderer: CheckoutRenderer, against: str | None
) -> list[tuple[SyncOutput, Diagnostic]]:
    """Return (Sync output, diagnostic) for each object that the manager would hold for its authors' lack of authority.

    A hold caused by the commits after the revision `against` is an error, and any other a warning. A Sync that only
    decrypts has an output without a render. Nothing is predicted unless `root` is the top of a checkout with its Git
    history.
    """
    with suppress(GitopsError), open_checkout(root) as checkout:
        if checkout.path.resolve() == root:
            prediction = _Prediction(checkout, renderer, against)
            return [(output, problem) for output in outputs for problem in prediction.list_holds(output)]
    return []


class _Prediction:
    """Compares the objects of Syncs with an earlier commit, to find the changes whose author lacks authority."""

    def __init__(self, checkout: Checkout, renderer: CheckoutRenderer, against: str | None) -> None:
        self._store = checkout.store
        self._renderer = renderer
        self._cache = DocumentCache()
        request = checkout.build_range_request(f"{against}..HEAD" if against else None)
        # Only the cluster knows what releases up to 0.1.0 of 2026-12-28 accepted without the audit of authority.
        self._fork = find_fork(self._store, request) if request.accepted else request.tip
        self._is_strict = bool(against and request.accepted)
        self._audit = CheckoutAudit(checkout, replace(request, authority_since=self._fork))

    def list_holds(self, output: SyncOutput) -> Iterator[Diagnostic]:
        declared = output.declared
        auditor = self._audit.auditor
        revision = self._audit.revision
        if output.rendered is not None:
            audit = auditor.audit_output(declared.sync, revision, output.rendered)
            for name, code, denial in self._list_denied_changes(declared, audit):
                yield _build_hold(declared, name, code, denial, is_error=self._is_strict)
        elif declared.sync.spec.render is None:
            yield from self._list_secret_holds(declared)

    def _list_denied_changes(
        self, declared: DeclaredSync, audit: AuditedRender
    ) -> Iterator[tuple[ObjectId, ErrorCode, str]]:
        load = cache(lambda commit: self._load_earlier(declared, commit))

        @cache
        def load_applied(kind: GroupKind, verb: str, is_plain: bool) -> Mapping[ObjectId, Document]:
            step = audit.find_first_denied_step(kind, verb, is_plain)
            return load(self._fork if self._is_strict or step is None else self._audit.find_parent(step))

        for item in audit.documents.documents:
            kind = item.id.group_kind
            is_plain = not is_rendered_file(item.file)
            denial = audit.find_denial(kind, "edit", is_plain)
            code = ErrorCode.RENDER_NOT_AUTHORIZED if denial else ErrorCode.AUTHORITY_MISSING
            denial = denial or audit.unauthorized.get((kind, item.id.name), "")
            if denial and _is_written(item, audit.documents, load_applied(kind, "edit", is_plain)):
                yield item.id, code, denial
        rules = audit.inputs.newest.rules if audit.inputs is not None and declared.sync.spec.prune.enabled else ()
        kinds = {kind for rule in rules for kind in rule.kinds or (_ANY_KIND,)}
        denied = (kind for kind in kinds if audit.find_denial(kind, "delete", False))
        earlier = {name for kind in denied for name in load_applied(kind, "delete", False)}
        for name in sorted(earlier - audit.documents.declared - audit.documents.hidden_ids):
            if denial := audit.find_denial(name.group_kind, "delete", False):
                applied = load_applied(name.group_kind, "delete", False).get(name)
                if applied is not None and not was_deleted_from_git(name, applied.file, audit.plain_names):
                    yield name, ErrorCode.RENDER_NOT_AUTHORIZED, denial

    def _load_earlier(self, declared: DeclaredSync, commit: str) -> Mapping[ObjectId, Document]:
        """Return the objects that the Sync had at a commit; none if it did not exist or could not be rendered."""
        with suppress(GitopsError):
            if (sync := self._audit.find_earlier_sync(declared.sync, commit)) is not None:
                is_plain = sync.spec.render is None
                return (
                    self._load(commit, sync.spec.path) if is_plain else self._renderer.render(sync, commit=commit)
                ).by_id
        return {}

    def _list_secret_holds(self, declared: DeclaredSync) -> Iterator[Diagnostic]:
        sync = declared.sync
        revision = self._audit.revision
        documents = self._load(revision.commit, sync.spec.path)
        audit = self._audit.auditor.audit_secrets(sync, revision, documents)
        encrypted = {item.file for item in (*documents.documents, *documents.duplicates) if item.encrypted}
        changes = diff_trees(self._store, self._store.links(self._fork).tree, revision.tree) if self._is_strict else ()
        changed = {change.path for change in changes}
        for problem in dict.fromkeys(audit.documents.problems):
            if problem.code is ErrorCode.AUTHORITY_MISSING and problem.file in encrypted:
                yield problem if problem.file in changed else replace(problem, severity="warning")

        if not sync.spec.prune.enabled:
            return
        namespace = sync.spec.target_namespace or ""
        present = {name._replace(namespace=name.namespace or namespace) for name in documents.declared}
        for name in sorted(audit.undeletable.keys() - present):
            yield _build_hold(declared, name, ErrorCode.AUTHORITY_MISSING, audit.undeletable[name], is_error=False)

    def _load(self, commit: str, path: str) -> DocumentSet:
        return load_set(self._store, tree=self._store.links(commit).tree, path=path, cache=self._cache, decrypts=True)


def _is_written(document: Document, output: DocumentSet, applied: Mapping[ObjectId, Document]) -> bool:
    """Return True if a Sync would write a document: it differs from `applied`, or it is a hook and any other does."""
    compared = output.documents if parse_hook(document.tree) else [document]
    return any(item.id not in applied or applied[item.id].digest != item.digest for item in compared)


def _build_hold(declared: DeclaredSync, name: ObjectId, code: ErrorCode, denial: str, *, is_error: bool) -> Diagnostic:
    message = f"Sync {declared.sync.metadata.name} will hold {name}: {denial}"
    document = declared.document
    problem = Diagnostic(code, message, document.file, document.line, 1, object=name)
    return problem if is_error else replace(problem, severity="warning")
