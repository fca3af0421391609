"""Find a committed hand edit of a resolved file's generated fields, which the next resolve would overwrite."""

from collections.abc import Collection, Sequence

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry
from gitops_ctl.documents.nac.conflicts import list_generated
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.verify.merge_changes import list_merge_changes
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.unresolved import DueFiles, plan_commit


class ResolvedHistory:
    """Reads the resolved files of commits, and resolves each tree at most once."""

    def __init__(self, store: ObjectStore, known: ResolveCache, documents: BlobDocuments, *, policy_path: str) -> None:
        self._store = store
        self._known = known
        self._documents = documents
        self._policy_path = policy_path
        self._due: dict[str, DueFiles] = {}

    def resolve(self, commit: str) -> DueFiles:
        """Return what resolving the data of a commit would write."""
        tree = self._store.links(commit).tree
        if tree not in self._due:
            self._due[tree] = plan_commit(self._store, self._known, commit)
        return self._due[tree]

    def find_hand_edit(self, base: str, head: str, paths: Collection[str]) -> str:
        """Name a file among `paths` whose generated fields were last set after `base`, and not from the data."""
        pending = set(paths)
        for commit in reversed(list_commits_between(self._store, base, head)):
            links = self._store.links(commit)
            for path in sorted(pending & {change.path for change in self.list_changes(links.parents, links.tree)}):
                generated = self._read_generated(commit, path)
                if any(generated == self._read_generated(parent, path) for parent in links.parents):
                    continue  # only a consent, or another field that people set
                pending.remove(path)
                if path in self.resolve(commit).contents and not self._is_restored(base, commit, path):
                    return f"{path} in commit {commit[:12]}"
        return ""

    def list_changes(self, parents: Sequence[str], tree: str) -> Sequence[PathChange]:
        """Return what a commit changes itself. For a merge, that is how it differs from a clean one."""
        if len(parents) == 2:
            return list_merge_changes(
                self._store, parents=parents, tree=tree, documents=self._documents, policy_path=self._policy_path
            )
        return diff_trees(self._store, self._store.links(parents[0]).tree if parents else None, tree)

    def read_objects(self, tree: str, path: str) -> list[JsonObject]:
        """Return the objects in a file; none if it is missing or has conflict markers."""
        return [document.tree for document in self._documents.get_documents(path, find_entry(self._store, tree, path))]

    def _is_restored(self, base: str, commit: str, path: str) -> bool:
        """Return True if a commit only puts back generated fields that the base or the resolver had written."""
        generated = self._read_generated(commit, path)
        branch = set(list_commits_between(self._store, base, commit))
        starts = {parent for item in branch for parent in self._store.links(item).parents} - branch
        if any(generated == self._read_generated(start, path) for start in (base, *starts)):
            return True
        same = (item for item in branch if generated == self._read_generated(item, path))
        return any(path not in self.resolve(item).contents for item in same)

    def _read_generated(self, commit: str, path: str) -> list[dict[str, JsonValue]]:
        return list(map(list_generated, self.read_objects(self._store.links(commit).tree, path)))
