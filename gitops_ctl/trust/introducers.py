"""Which commit gave a document, or a field of it, its present value (gitops.md, section 4.6, "Introducer").

Values are followed by the identity of the document, so what `moves` calls a move introduces nothing anew.  At a merge the first
parent that has the same value is followed.  What stood in the tree of the pinned root, or below it, has no introducer.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.loader import Document
from gitops_ctl.git.entries import TreeEntry
from gitops_ctl.git.store import ObjectStore
from gitops_ctl.git.tree import entry_at, tree_changes
from gitops_ctl.trust.changes import BlobDocuments
from gitops_ctl.trust.lines import Lines
from gitops_ctl.trust.moves import Firsts, moves
from gitops_ctl.trust.policies import Policies
from gitops_ctl.trust.verbs import value_at


@dataclass(frozen=True, slots=True)
class _Place:
    """A document in the tree of one commit, and the value of the field that is followed."""

    path: str
    blob: str
    value: bytes | None


class Introducers:
    """Looks back through judged history.

    Args:
        store: the objects.
        documents: the documents of single files.
        lines: the commits above the pinned root; a walk ends where it leaves them.
        policies: by commit; they say what is a move.
    """

    def __init__(self, store: ObjectStore, *, documents: BlobDocuments, lines: Lines, policies: Policies) -> None:
        self._store = store
        self._documents = documents
        self._lines = lines
        self._policies = policies

    def of_field(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> str | None:
        """The commit that gave a field of a document its present value; arguments as for `at_field`."""
        found = self.at_field(name, pointer, path=path, commit=commit)
        return None if found is None else found[0]

    def at_field(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> tuple[str, str] | None:
        """The commit that gave a field of a document its present value, and the document's path in that commit.

        Args:
            name: identity of the document.
            pointer: the field; empty for the whole document.
            path: file of the document in the tree of `commit`.
            commit: where to start.
        """
        trail = self.trail(name, pointer, path=path, commit=commit)
        return trail[-1] if trail else None

    def trail(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> list[tuple[str, str]]:
        """Each commit from `commit` back to the introducer, with the document's path in it; empty when there is no introducer."""
        place = self._place(name, pointer, path=path, commit=commit)
        found: list[tuple[str, str]] = []
        while commit in self._lines.judged:
            found.append((commit, place.path if place is not None else path))
            earlier = self._earlier(name, pointer, place=place, child=commit) if place is not None else None
            if earlier is None:
                return found
            commit, place = earlier
        return []

    def blended_into(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> dict[str, str]:
        """The introducer of a field and, where that is a merge, the introducers on its sides: commit to the document's path in it.

        A value that is neither parent's is made of theirs, and whoever merged it need not have written any of it.
        """
        found: dict[str, str] = {}
        starts = [(commit, path)]
        while starts:
            start, file = starts.pop()
            introduced = self.at_field(name, pointer, path=file, commit=start)
            if introduced is None or introduced[0] in found:
                continue
            origin, file = introduced
            found[origin] = file
            parents = self._store.links(origin).parents
            place = self._place(name, pointer, path=file, commit=origin)
            if len(parents) > 1 and place is not None:
                sides = {side: self._before(name, pointer, place=place, child=origin, parent=side) for side in parents}
                starts += [(side, before.path) for side, before in sides.items() if before is not None]
        return found

    def _earlier(self, name: ObjectId, pointer: str, *, place: _Place, child: str) -> tuple[str, _Place] | None:
        """The first parent that has the same value."""
        for parent in self._store.links(child).parents:
            before = self._before(name, pointer, place=place, child=child, parent=parent)
            if before is not None and before.value == place.value:
                return parent, before
        return None

    def _tree(self, commit: str) -> str:
        return self._store.links(commit).tree

    def _place(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> _Place | None:
        entry = entry_at(self._store, self._tree(commit), path)
        if entry is None:
            return None
        return self._found(self._documents.of(path, entry), name, pointer, path=path, blob=entry.id)

    def _before(self, name: ObjectId, pointer: str, *, place: _Place, child: str, parent: str) -> _Place | None:
        """The document in the parent's tree: in the same file, or in one that it left.  A copy is a new document."""
        entry = entry_at(self._store, self._tree(parent), place.path)
        if entry is not None and entry.id == place.blob:
            return place
        if entry is not None:
            found = self._found(self._documents.of(place.path, entry), name, pointer, path=place.path, blob=entry.id)
            if found is not None:
                return found
        changes = {one.path: one for one in tree_changes(self._store, self._tree(parent), self._tree(child))}
        old = self._firsts(name, ((path, one.old) for path, one in changes.items()))
        if not old:
            return None
        new = self._firsts(name, ((path, one.new) for path, one in changes.items()))
        origin = moves(old, new, policy=self._policies.at(self._lines.line_of(child).first_parent)).get(place.path)
        if origin is None:
            return None
        return self._found((old[origin],), name, pointer, path=origin, blob=old[origin].blob)

    def _firsts(self, name: ObjectId, files: Iterable[tuple[str, TreeEntry | None]]) -> Firsts:
        return {
            path: one for path, entry in files for one in reversed(self._documents.of(path, entry)) if one.id == name
        }

    def _found(
        self, documents: Collection[Document], name: ObjectId, pointer: str, *, path: str, blob: str
    ) -> _Place | None:
        for document in documents:
            if document.id == name:
                value = value_at(document.tree, pointer)
                return _Place(path, blob, None if value is None else canonical_json(value))
        return None
