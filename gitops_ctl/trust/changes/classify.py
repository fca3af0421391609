"""Classify changed paths by verb, path and document.

Documents are compared by identity, not by path. A document that leaves one path and appears at another in the same
commit needs `edit` on both, provided that `moves` considers it a move. A file without known documents needs `edit`, or
`delete` if it is removed. A document that becomes unparsable counts as deleted, so a broken file cannot bypass
authorization.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import Document, Loaded, LoadLimits
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.single_upgrade import ROLLOUT, UPGRADE
from gitops_ctl.trust.changes.kind_verbs import find_patch_removal_verbs
from gitops_ctl.trust.changes.model import WHOLE, VerbFields, get_ruled_kind
from gitops_ctl.trust.changes.moves import find_moves
from gitops_ctl.trust.changes.verbs import find_verbs, get_authorized_fields
from gitops_ctl.trust.policy.model import POLICY_KIND, PolicyRule, TrustPolicy

NO_BLOB = "0" * 40
"""The blob ID of a deleted file, also in a Consent."""

_EMPTY = Loaded((), ())
_Name: TypeAlias = tuple[ObjectId, str]
_Located: TypeAlias = tuple[str, Document]


@dataclass(frozen=True, slots=True)
class ClassifiedChange:
    """The unit of change that a rule authorizes.

    Attributes:
        path: the file.
        verb: the meaning of the change.
        kind: the document's kind; None for a file without documents.
        object: the document's identity; None for a file without documents.
        fields: JSON pointers of the changed fields. The empty pointer is the whole document.
        blob: the ID of the resulting file, or `NO_BLOB` if it is deleted.
        is_upgrade: the rollout is written as an IOSXESoftwareUpgrade.
    """

    path: str
    verb: str
    kind: GroupKind | None
    object: ObjectId | None = field(compare=False)
    fields: tuple[str, ...] = field(compare=False)
    blob: str
    is_upgrade: bool = False

    def find_rule(self, policy: TrustPolicy) -> PolicyRule | None:
        """Return the policy rule for this change's path, verb and kind, or None if no rule matches."""
        return policy.find_rule(path=self.path, verb=self.verb, kind=UPGRADE if self.is_upgrade else self.kind)


class BlobDocuments:
    """Loads the documents in a store's files, parsing each blob once."""

    def __init__(self, store: ObjectStore, *, cache: DocumentCache, policy_path: str) -> None:
        self._store = store
        self._cache = cache
        self._policy_path = policy_path
        self._limits = LoadLimits()
        self._virtual_blobs: Mapping[str, bytes] = {}

    def set_virtual_blobs(self, texts: Mapping[str, bytes]) -> None:
        """Provide blobs from a merge replay that are not in the store. Replaces the previous set."""
        self._virtual_blobs = texts

    def get_documents(self, path: str, entry: TreeEntry | None) -> Sequence[Document]:
        """Return a file's valid documents; none for links, submodules, other suffixes or oversized files.

        Raises:
            NotFound, Refused: the blob cannot be read.
        """
        return self.load(path, entry).documents

    def find_documents(self, path: str, entry: TreeEntry | None, marker: bytes) -> Sequence[Document]:
        """Return what `get_documents` does, or nothing if the file lacks `marker`. That saves parsing it."""
        if entry is None or not entry.is_file or not is_document_name(path):
            return ()
        if self._store.size(entry.id) > self._limits.file_bytes or marker not in self._store.blob(entry.id):
            return ()
        return self.get_documents(path, entry)

    def load(self, path: str, entry: TreeEntry | None) -> Loaded:
        """Return a file's documents and diagnostics.

        Raises:
            NotFound, Refused: the blob cannot be read.
        """
        if entry is None or not entry.is_file or not (is_document_name(path) or path == self._policy_path):
            return _EMPTY
        blob = entry.id
        virtual = self._virtual_blobs.get(entry.id)
        # Before the cache is asked: other readers store an error for such a file, and no verdict may depend on them.
        if (self._store.size(blob) if virtual is None else len(virtual)) > self._limits.file_bytes:
            return _EMPTY

        def read() -> bytes:
            return self._store.blob(blob) if virtual is None else virtual

        return self._cache.load(file=path, blob=blob, read=read, limits=self._limits)


@dataclass(frozen=True, slots=True)
class _ChangedFile:
    """A changed file with both of its versions."""

    change: PathChange
    old: Loaded
    new: Loaded

    @property
    def adds_errors(self) -> bool:
        """True if the new version has new errors, which could hide another owner's object."""
        return bool(self.new.problems) and bool(_collect_errors(self.new) - _collect_errors(self.old))

    @property
    def needs_edit(self) -> bool:
        """True if the mode changed, which is an edit of the path regardless of its documents."""
        old = self.change.old
        new = self.change.new
        return old is not None and new is not None and old.mode != new.mode

    @property
    def kinds(self) -> Iterable[GroupKind | None]:
        """The kinds of the documents in either version of the file, or just None if it has no documents.

        A rule by kind thus also covers a changed comment in such a file.
        """
        both = (*self.old.documents, *self.new.documents)
        return dict.fromkeys(map(get_ruled_kind, both)) or {None: None}


def _collect_errors(loaded: Loaded) -> set[tuple[ErrorCode, str, str, ObjectId | None]]:
    return {(item.code, item.message, item.pointer, item.object) for item in loaded.problems if item.is_error}


def classify_changes(
    documents: BlobDocuments,
    paths: Iterable[PathChange],
    *,
    policy_path: str,
    policy: TrustPolicy | None,
    judges_removals: bool = False,
) -> tuple[ClassifiedChange, ...]:
    """Return the changes that the policy must allow for these paths: one per path, verb and kind, sorted by path.

    If a rule may depend on the author, there is one change per document, since authors can differ. `policy` is the
    first-parent policy, which decides what counts as a move. `judges_removals` adds the verb for removing a Talos patch.

    Raises:
        NotFound, Refused: a blob cannot be read.
    """
    changed = [
        _ChangedFile(change, documents.load(change.path, change.old), documents.load(change.path, change.new))
        for change in paths
    ]
    blobs = {item.change.path: item.change.new.id if item.change.new else NO_BLOB for item in changed}
    changes: dict[tuple[str, str, GroupKind | None, ObjectId | None], ClassifiedChange] = {}
    covered: set[str] = set()
    for path, kind, name, verbs in _diff_documents(changed, policy=policy, judges_removals=judges_removals):
        for verb, pointers in verbs.items():
            change = _mark_upgrade(ClassifiedChange(path, verb, kind, name, pointers, blobs[path]))
            identity = name if get_authorized_fields(change.kind, verb) is not None else None
            changes.setdefault((path, verb, kind, identity), change)
            covered.add(path)
    for item in changed:
        path = item.change.path
        if path == policy_path:
            changes[(path, "trust", POLICY_KIND, None)] = ClassifiedChange(
                path, "trust", POLICY_KIND, None, (WHOLE,), blobs[path]
            )
        elif path not in covered or item.needs_edit or item.adds_errors:
            verb = "edit" if item.change.new is not None else "delete"
            for file_kind in item.kinds:
                whole = _mark_upgrade(ClassifiedChange(path, verb, file_kind, None, (WHOLE,), blobs[path]))
                changes.setdefault((path, verb, file_kind, None), whole)
    return tuple(sorted(changes.values(), key=lambda change: change.path))


def _mark_upgrade(change: ClassifiedChange) -> ClassifiedChange:
    return replace(change, kind=ROLLOUT, is_upgrade=True) if change.kind == UPGRADE else change


def _diff_documents(
    changed: Sequence[_ChangedFile], *, policy: TrustPolicy | None, judges_removals: bool
) -> Iterator[tuple[str, GroupKind, ObjectId, VerbFields]]:
    """Yield (path, kind, identity, verbs) for each changed document; twice for a moved one."""
    old = _group_by_identity((item.change.path, document) for item in changed for document in item.old.documents)
    new = _group_by_identity((item.change.path, document) for item in changed for document in item.new.documents)
    for name in dict.fromkeys((*old, *new)):
        for before, after in _pair_versions(old.get(name, []), new.get(name, []), policy=policy):
            trees = [side[1].tree_with_nulls if side else None for side in (before, after)]
            verbs = find_verbs(*trees)
            if judges_removals:
                verbs = {**find_patch_removal_verbs(name[0].group_kind, *trees), **verbs}
            present = after or before
            assert present is not None
            group_kind = get_ruled_kind(*(side[1] for side in (before, after) if side))
            identity = present[1].id
            if before and after and before[0] != after[0]:
                moved = dict(verbs)
                moved.setdefault("edit", (WHOLE,))
                yield before[0], group_kind, identity, {"edit": (WHOLE,)}
                yield after[0], group_kind, identity, moved
            elif verbs:
                yield present[0], group_kind, identity, verbs


def _group_by_identity(located: Iterable[_Located]) -> Mapping[_Name, list[_Located]]:
    """Group documents by identity. Nameless ones, which only Git-only kinds allow, are also grouped by file."""
    groups: dict[_Name, list[_Located]] = {}
    for path, document in located:
        groups.setdefault((document.id, "" if document.id.name else path), []).append((path, document))
    return groups


def _pair_versions(
    old: Sequence[_Located], new: Sequence[_Located], *, policy: TrustPolicy | None
) -> Iterator[tuple[_Located | None, _Located | None]]:
    """Pair old and new versions: by position within one path, or across paths for a move."""
    origins = find_moves(dict(reversed(old)), dict(reversed(new)), policy=policy)
    left = list(old)
    for after in new:
        path = origins.pop(after[0], after[0])
        before = next((candidate for candidate in left if candidate[0] == path), None)
        if before is not None:
            left.remove(before)
        yield before, after
    for before in left:
        yield before, None
