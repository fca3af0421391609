"""Find the commit that gave a document or field its current value.

Values are traced by document identity, so a move (see `changes.moves`) keeps its introducer. At a merge, the trace
follows the first parent that has the same value. A value that predates the pinned root, or is in it, has no introducer.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import TypeAlias

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.loader import Document
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.changes.model import get_value
from gitops_ctl.trust.changes.moves import Declarations, find_moves
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.verify.merge_graph import MergeGraph

KnownOrigins: TypeAlias = Mapping[tuple[ObjectId, str, str, str], tuple[str, str] | None]
"""Results of `find_origin`, by document, pointer, commit and path."""


@dataclass(frozen=True, slots=True)
class _Version:
    """A document in one commit, with the value of the traced field."""

    path: str
    blob: str
    value: bytes | None


class IntroducerFinder:
    """Traces values back through verified history.

    Args:
        store: the object store.
        documents: loads the documents in a file.
        graph: the commits above the pinned root. A trace ends where it leaves them.
        policies: the policy of each commit, which decides what counts as a move.
        known: `found` of an earlier finder with the same root and policy path. Without it, each new commit would have
            every traced field followed back to its origin again, through every version of its file. A result holds for
            any tip that has its commit on the first-parent line, because the history below that commit is the same.
    """

    def __init__(
        self,
        store: ObjectStore,
        *,
        documents: BlobDocuments,
        graph: MergeGraph,
        policies: PolicyReader,
        known: KnownOrigins | None = None,
    ) -> None:
        self.found: dict[tuple[ObjectId, str, str, str], tuple[str, str] | None] = {}
        self._known = known
        self._store = store
        self._documents = documents
        self._graph = graph
        self._policies = policies

    def find_commit(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> str | None:
        """Return the commit that gave a document's field its value at `commit`; None if it predates the pinned root.

        The arguments are those of `find_origin`.
        """
        result = self.find_origin(name, pointer, path=path, commit=commit)
        return None if result is None else result[0]

    def find_origin(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> tuple[str, str] | None:
        """Return the commit that gave a field its current value, and the document's path in it.

        Return None if the value has not changed since the pinned root.

        Args:
            name: the document's identity.
            pointer: the field; empty for the whole document.
            path: the document's file in `commit`.
            commit: where the trace starts.
        """
        origin = None
        for step in self._walk(name, pointer, path=path, commit=commit):
            origin = step
            if (
                step
                and self._known
                and (key := (name, pointer, *step)) in self._known
                and step[0] in self._graph.mainline
            ):
                origin = self._known[key]
                break
        if self._known is not None and commit in self._graph.mainline:
            self.found[name, pointer, commit, path] = origin
        return origin

    def trace(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> list[tuple[str, str]]:
        """Return each (commit, path) at which a field has its value, from `commit` back to the one that introduced it.

        The list is empty if the value has not changed since the pinned root.
        """
        trail = list(self._walk(name, pointer, path=path, commit=commit))
        return [step for step in trail if step] if trail[-1] else []

    def _walk(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> Iterator[tuple[str, str] | None]:
        """Yield each (commit, path) at which a field has its value, going back from `commit`.

        The last one introduced the value, unless a final None says that the walk reached the pinned root.
        """
        version = None
        while commit in self._graph.above_root:
            yield commit, path
            version = version or self._find_version(name, pointer, path=path, commit=commit)
            earlier = version and self._find_same_in_parents(name, pointer, version=version, child=commit)
            if not earlier:
                return
            commit, version = earlier
            path = version.path
        yield None

    def find_merged_origins(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> dict[str, str]:
        """Return the introducing commit and, if it is a merge, those on its sides, each with its path.

        A merged value that matches neither parent combines theirs, so the merger may have written none of it.
        """
        origins: dict[str, str] = {}
        starts = [(commit, path)]
        while starts:
            start, file = starts.pop()
            introduced = self.find_origin(name, pointer, path=file, commit=start)
            if introduced is None or introduced[0] in origins:
                continue
            origin, file = introduced
            origins[origin] = file
            parents = self._store.links(origin).parents
            version = self._find_version(name, pointer, path=file, commit=origin)
            if len(parents) > 1 and version is not None:
                sides = {
                    side: self._find_in_parent(name, pointer, version=version, child=origin, parent=side)
                    for side in parents
                }
                starts += [(side, before.path) for side, before in sides.items() if before is not None]
        return origins

    def _find_same_in_parents(
        self, name: ObjectId, pointer: str, *, version: _Version, child: str
    ) -> tuple[str, _Version] | None:
        """Return the earliest listed parent of `child` that has the same value, with its version; None if none has."""
        for parent in self._store.links(child).parents:
            before = self._find_in_parent(name, pointer, version=version, child=child, parent=parent)
            if before is not None and before.value == version.value:
                return parent, before
        return None

    def _get_tree(self, commit: str) -> str:
        return self._store.links(commit).tree

    def _find_version(self, name: ObjectId, pointer: str, *, path: str, commit: str) -> _Version | None:
        entry = find_entry(self._store, self._get_tree(commit), path)
        if entry is None:
            return None
        return self._build_version(self._documents.get_documents(path, entry), name, pointer, path=path, blob=entry.id)

    def _find_in_parent(
        self, name: ObjectId, pointer: str, *, version: _Version, child: str, parent: str
    ) -> _Version | None:
        """Return a document's version in a parent commit, from the same file or the one it moved from, or None.

        A copy counts as a new document.
        """
        entry = find_entry(self._store, self._get_tree(parent), version.path)
        if entry is not None and entry.id == version.blob:
            return version
        if entry is not None:
            result = self._build_version(
                self._documents.get_documents(version.path, entry), name, pointer, path=version.path, blob=entry.id
            )
            if result is not None:
                return result
        changes = {
            change.path: change for change in diff_trees(self._store, self._get_tree(parent), self._get_tree(child))
        }
        old = self._list_declarations(name, ((path, change.old) for path, change in changes.items()))
        if not old:
            return None
        new = self._list_declarations(name, ((path, change.new) for path, change in changes.items()))
        origin = find_moves(old, new, policy=self._policies.get(self._graph.find_step(child).first_parent)).get(
            version.path
        )
        if origin is None:
            return None
        return self._build_version((old[origin],), name, pointer, path=origin, blob=old[origin].blob)

    def _list_declarations(self, name: ObjectId, files: Iterable[tuple[str, TreeEntry | None]]) -> Declarations:
        return {
            path: document
            for path, entry in files
            for document in reversed(self._documents.get_documents(path, entry))
            if document.id == name
        }

    def _build_version(
        self, documents: Collection[Document], name: ObjectId, pointer: str, *, path: str, blob: str
    ) -> _Version | None:
        for document in documents:
            if document.id == name:
                value = get_value(document.tree, pointer)
                return _Version(path, blob, None if value is None else canonical_json(value))
        return None
