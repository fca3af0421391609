"""Apply the result of the authority audit to a document set, so that unauthorized documents have no effect. No I/O."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document, DocumentKey
from gitops_ctl.trust.authority.needs import WriteIndex

_NO_NAMESPACE: Final = "-"


@dataclass(frozen=True, slots=True)
class Authority:
    """The result of the authority audit, for the documents of one revision that write or control a write.

    Attributes:
        held: the documents with a value from someone who lacks the authority.
        confirmed: the others.
        writes: what they were audited against, for the output of renders.
    """

    held: Mapping[DocumentKey, Diagnostic] = field(default_factory=dict)
    confirmed: frozenset[DocumentKey] = frozenset()
    writes: WriteIndex = field(default_factory=WriteIndex, compare=False, repr=False)

    def list_changed_files(self, other: Authority) -> Iterator[str]:
        """Yield the files with a document that is held or confirmed differently in `other`."""
        held = (key for key in self.held.keys() | other.held.keys() if self.held.get(key) != other.held.get(key))
        return (key.file for key in (*held, *(self.confirmed ^ other.confirmed)))

    def is_held(self, document: Document, namespace: str) -> bool:
        """Return True if a document is held when its Sync has `namespace` as the default.

        The audit assumes that a document without a namespace is in every one. It is held only if it needs authority in
        this one.
        """
        if document.place not in self.held:
            return False
        return bool(document.id.namespace or self.writes.list_needs(document, namespace=namespace or _NO_NAMESPACE))

    def screen(self, documents: DocumentSet, *, namespace: str = "") -> DocumentSet:
        """Return the set with an error for each held document, and without second declarations of a confirmed object.

        A second declaration, even an unreadable one, would otherwise hold the first. `namespace` is the default for
        documents without one.
        """
        if not self.held and not (self.confirmed and (namespace or documents.problems)):
            return documents

        def resolve(name: ObjectId) -> ObjectId:
            return name if name.namespace or not namespace else name._replace(namespace=namespace)

        declared = (*documents.documents, *documents.duplicates)
        problems = [*documents.problems, *(self.held[item.place] for item in declared if self.is_held(item, namespace))]
        owners: dict[ObjectId, list[Document]] = {}
        for document in declared:
            if document.place in self.confirmed:
                owners.setdefault(resolve(document.id), []).append(document)
        mentions = (*(item.place for item in declared), *((item.file, item.object) for item in problems))
        rivals = {
            (file, name): owner[0]
            for file, name in mentions
            if name is not None and len(owner := owners.get(resolve(name), [])) == 1 and owner[0].file != file
        }
        if not rivals:
            is_same = len(problems) == len(documents.problems)
            return documents if is_same else replace(documents, problems=sort_diagnostics(problems))
        return _drop_rivals(documents, problems, rivals)


def _drop_rivals(
    documents: DocumentSet, problems: list[Diagnostic], rivals: Mapping[tuple[str, ObjectId], Document]
) -> DocumentSet:
    """Return the set with an error in place of each rival: a second declaration of a confirmed object.

    That error names only the file, because an error that names the object would hold the confirmed document too.
    """
    owners = {owner.id: owner for owner in rivals.values()}
    kept = {item.id: item for item in documents.documents if item.place not in rivals} | owners
    problems = [
        item
        for item in problems
        if (item.file, item.object) not in rivals
        and not (item.code is ErrorCode.DUPLICATE_IDENTITY and item.object in owners)
    ]
    for (file, name), owner in rivals.items():
        message = f"{name} is declared twice; the document in {owner.file} counts, and this one is not applied"
        problems.append(Diagnostic(ErrorCode.DUPLICATE_IDENTITY, message, file))
    duplicates = tuple(item for item in documents.duplicates if item.id not in owners)
    return replace(
        documents, documents=tuple(kept.values()), duplicates=duplicates, problems=sort_diagnostics(problems)
    )
