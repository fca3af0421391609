"""Finds the last change of many files with one walk along the first-parent line."""

from collections.abc import Iterator

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.trust.verify.merge_graph import MergeGraph


class FileHistory:
    """The newest commit that changed each file, between the pinned root and the tip. Walks only as far as it is asked."""

    def __init__(self, store: ObjectStore, graph: MergeGraph) -> None:
        self._store = store
        self._graph = graph
        self._last_change: dict[str, str] = {}
        self._changes = self._walk()

    def find_last_change(self, path: str) -> str:
        """Return the last first-parent commit that changed `path`, or the root if none did."""
        while path not in self._last_change:
            change = next(self._changes, None)
            if change is None:
                return self._graph.root
            self._last_change.setdefault(*change)
        return self._last_change[path]

    def _walk(self) -> Iterator[tuple[str, str]]:
        commits = list(self._graph.mainline)
        for index in range(len(commits) - 1, 0, -1):
            before, after = (self._store.links(commit).tree for commit in commits[index - 1 : index + 1])
            yield from ((change.path, commits[index]) for change in diff_trees(self._store, before, after))
