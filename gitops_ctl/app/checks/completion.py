"""Plan the commit that gives a pull request its resolved files. This runs in the check's child process."""

from collections.abc import Collection, Sequence

import pygit2
from pygit2.enums import FileMode

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.repository.commit_builder import write_tree
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry
from gitops_ctl.documents.nac.conflicts import list_generated
from gitops_ctl.git.source.checks.completion import Completion, Obstacle
from gitops_ctl.git.source.checks.completion_plan import merge_pull
from gitops_ctl.git.source.checks.trial_merge import TrialMerge, write_commit
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.verify.merge_changes import list_merge_changes
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.stale import find_stale_in_tree
from gitops_ctl.workflows.projects.trees import open_commit_tree
from gitops_ctl.workflows.projects.unresolved import DueFiles, plan_commit


class CompletionPlanner:
    """Plans the completing commit of one pull request. It writes objects, but no ref."""

    def __init__(self, trial: TrialMerge) -> None:
        self._store = trial.store
        self._base = trial.request.base
        self._head = trial.request.head
        self._policy_path = trial.request.policy_path
        self._documents = BlobDocuments(trial.store, cache=trial.cache.documents, policy_path=self._policy_path)
        self._known = ResolveCache(validates=False)  # the check of the completed head validates
        self._due: dict[str, DueFiles] = {}

    def plan(self) -> Completion | None:
        """Return the commit or what prevents it; None if no file has to be written."""
        store = self._store
        if stale := find_stale_in_tree(open_commit_tree(store, self._base), self._known):
            files = [path for directory in stale for path in directory.files]
            return Completion(obstacle=Obstacle.STALE_BASE, detail=format_list(files))

        # Resolve the merge. The resolver reads conflict markers, and refuses those in fields that people set.
        merged, conflicts = self._merge_with_markers()
        due = self._resolve(merged)
        if refusal := self._find_obstacle(due, conflicts):
            return refusal
        if not due.contents and not conflicts:
            return None

        wanted = write_tree(store, merged, due.contents)
        if is_ancestor(store, self._base, self._head):
            return Completion(tree=wanted)
        if not conflicts and (tree := self._plan_without_merge(wanted)):
            return Completion(tree=tree)
        return Completion(tree=wanted, merges_base=True)

    def _find_obstacle(self, due: DueFiles, conflicts: Sequence[str]) -> Completion | None:
        if others := [path for path in conflicts if path not in due.resolved]:
            return Completion(obstacle=Obstacle.CONFLICT, detail=format_list(others))
        if due.errors:
            error = due.errors[0]
            obstacle = Obstacle.CONFLICT if error.file in conflicts else Obstacle.ERRORS
            return Completion(obstacle=obstacle, detail=f"{error.file}: {error.message}")
        if edit := self._find_hand_edit({*due.contents, *conflicts}):
            return Completion(obstacle=Obstacle.HAND_EDIT, detail=edit)
        return None

    def _resolve(self, tree: str) -> DueFiles:
        if tree not in self._due:
            self._due[tree] = plan_commit(self._store, self._known, write_commit(self._store, tree))
        return self._due[tree]

    def _merge_with_markers(self) -> tuple[str, list[str]]:
        """Return the tree of the merge as Git would leave it in a checkout, and the paths that conflict."""
        repository = self._store.repository
        index = merge_pull(self._store, self._base, self._head)
        paths = []
        for ancestor, ours, theirs in list(index.conflicts or ()):
            kept = ours or theirs
            path = (kept or ancestor).path
            paths.append(path)
            del index.conflicts[path]
            if ours and theirs and ours.mode == theirs.mode == FileMode.BLOB:
                kept = pygit2.IndexEntry(path, self._mark_conflicts(ancestor, ours, theirs), FileMode.BLOB)
            if kept:
                index.add(kept)
        return str(index.write_tree(repository)), paths

    def _mark_conflicts(
        self, ancestor: pygit2.IndexEntry | None, ours: pygit2.IndexEntry, theirs: pygit2.IndexEntry
    ) -> pygit2.Oid:
        repository = self._store.repository
        try:
            text = repository.merge_file_from_index(ancestor, ours, theirs).contents
        except UnicodeDecodeError, RuntimeError:  # a binary file; empty, it counts as no resolved file
            text = ""
        return repository.create_blob(text.encode())

    def _plan_without_merge(self, wanted: str) -> str:
        """Return the head's own tree with its data resolved, if the forge's clean merge of that gives `wanted`."""
        own = self._store.links(self._head).tree
        due = self._resolve(own)
        if due.errors or not due.contents:
            return ""
        tree = write_tree(self._store, own, due.contents)
        parents = (self._base, write_commit(self._store, tree, self._head))
        return "" if self._list_changes(parents, wanted) else tree

    def _find_hand_edit(self, paths: Collection[str]) -> str:
        """Name a file among `paths` whose generated fields were last set on the branch, and not from the data."""
        pending = set(paths)
        for commit in reversed(list_commits_between(self._store, self._base, self._head)):
            links = self._store.links(commit)
            for path in sorted(pending & {change.path for change in self._list_changes(links.parents, links.tree)}):
                generated = self._read_generated(commit, path)
                if any(generated == self._read_generated(parent, path) for parent in links.parents):
                    continue  # only a consent, or another field that people set
                pending.remove(path)
                if path in self._resolve(links.tree).contents and not self._is_restored(commit, path):
                    return f"{path} in commit {commit[:12]}"
        return ""

    def _is_restored(self, commit: str, path: str) -> bool:
        """Return True if a commit only puts back generated fields that the base or the resolver had written."""
        generated = self._read_generated(commit, path)
        branch = set(list_commits_between(self._store, self._base, commit))
        starts = {parent for item in branch for parent in self._store.links(item).parents} - branch
        if any(generated == self._read_generated(start, path) for start in (self._base, *starts)):
            return True
        same = (item for item in branch if generated == self._read_generated(item, path))
        return any(path not in self._resolve(self._store.links(item).tree).contents for item in same)

    def _list_changes(self, parents: Sequence[str], tree: str) -> Sequence[PathChange]:
        """Return what a commit changes itself. For a merge, that is how it differs from a clean one."""
        if len(parents) == 2:
            return list_merge_changes(
                self._store, parents=parents, tree=tree, documents=self._documents, policy_path=self._policy_path
            )
        return diff_trees(self._store, self._store.links(parents[0]).tree if parents else None, tree)

    def _read_generated(self, commit: str, path: str) -> list[dict[str, JsonValue]]:
        entry = find_entry(self._store, self._store.links(commit).tree, path)
        return [list_generated(document.tree) for document in self._documents.get_documents(path, entry)]
