"""Authorize the encrypted Secrets of a Sync that does not render (ADR 31).

The verifier reads an encrypted file as one without documents, so no rule for Secrets has been applied to its commits.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cached_property, partial

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.diagnostic import sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import LoadLimits, load
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.documents.sops.encrypted_file import MARKER
from gitops_ctl.documents.sops.marking import add_encrypted_secrets
from gitops_ctl.trust.attribution.input_audit import InputAudit, InputHistory
from gitops_ctl.trust.attribution.input_history import InputHistoryReader
from gitops_ctl.trust.authority.audit import AuthorityAudit
from gitops_ctl.trust.authority.needs import SECRET
from gitops_ctl.trust.authority.screen import Authority


class SecretAudit:
    """Audits one Sync at one commit. `names` caches the encrypted Secrets of each blob between commits."""

    def __init__(
        self, sync: Sync, store: ObjectStore, reader: InputHistoryReader, *, names: dict[str, frozenset[ObjectId]]
    ) -> None:
        self._store, self._reader, self._names = store, reader, names
        self._prefix, self._namespace = f"{sync.spec.path}/".removeprefix("/"), sync.spec.target_namespace or ""

    def screen(self, documents: DocumentSet, authority: Authority) -> DocumentSet:
        """Return the set with an error for each encrypted Secret whose authors may not write it.

        As for a plain Secret, a second declaration does not hold one that a device or a controller uses.
        """
        audit = AuthorityAudit(authority.writes, lambda: self._reader)
        problems, confirmed = list(documents.problems), set(authority.confirmed)
        for document in (item for item in (*documents.documents, *documents.duplicates) if item.encrypted):
            history = self._histories.get(document.file) or InputHistory(document.file, False, ())
            denial = self._find_denial(history, "edit")
            if denial := denial or audit.find_rendered_denial(document, [history], namespace=self._namespace):
                problems.append(document.to_diagnostic(ObjectDiagnostic(ErrorCode.AUTHORITY_MISSING, denial)))
            elif authority.writes.list_needs(document, namespace=self._namespace):
                confirmed.add(document.place)
        audited = replace(documents, problems=sort_diagnostics(problems))
        return replace(authority, confirmed=frozenset(confirmed)).screen(audited, namespace=self._namespace)

    def list_undeletable(self) -> Iterator[tuple[ObjectId, str]]:
        """Yield the Secrets that someone without the right to delete them was the last to take out of a file."""
        removals = sorted(
            ((history, version) for history in self._histories.values() for version in history.versions),
            key=lambda pair: pair[1].step,
        )
        last = {
            name._replace(namespace=name.namespace or self._namespace): replace(history, versions=(version,))
            for history, version in removals
            for name in self._names.get(version.before, frozenset()) - self._names.get(version.after, frozenset())
        }
        return ((name, denial) for name, history in last.items() if (denial := self._find_denial(history, "delete")))

    def _find_denial(self, history: InputHistory, verb: str) -> str:
        return InputAudit([history], [history.path], self._reader.policy).find_denial(SECRET, verb, False)

    @cached_property
    def _histories(self) -> Mapping[str, InputHistory]:
        """The changes of encrypted Secrets in each file of the Sync, including deleted files."""
        paths = (path for path in self._reader.paths if path.startswith(self._prefix) and is_document_name(path))
        return {path: self._reader.read(path, is_list=False, identify=partial(self._identify, path)) for path in paths}

    def _identify(self, path: str, entry: TreeEntry | None) -> str:
        """Return the ID of a blob that has an encrypted Secret. All other versions count as the same."""
        if entry is None or not entry.is_file:
            return ""
        if entry.id not in self._names:
            data = self._store.blob(entry.id) if self._store.size(entry.id) <= LoadLimits().file_bytes else b""
            self._names[entry.id] = _list_secret_names(data, path)
        return entry.id if self._names[entry.id] else ""


def _list_secret_names(data: bytes, path: str) -> frozenset[ObjectId]:
    if MARKER.encode() not in data:
        return frozenset()
    loaded = add_encrypted_secrets(load(data, file=path), lambda: data)
    return frozenset(document.id for document in loaded.documents if document.encrypted)
