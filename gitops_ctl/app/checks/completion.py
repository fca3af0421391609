"""Plan the commit that gives a pull request its resolved files. This runs in the check's child process."""

import gc
from collections.abc import Sequence

import pygit2
from pygit2.enums import FileMode

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.commit_builder import write_tree
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.git.source.checks.completion import Completion, Obstacle
from gitops_ctl.git.source.checks.completion_plan import merge_pull
from gitops_ctl.git.source.checks.trial_merge import TrialMerge, write_commit
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.workflows.projects.generated_edits import ResolvedHistory
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.stale import find_stale_in_tree
from gitops_ctl.workflows.projects.trees import open_commit_tree
from gitops_ctl.workflows.projects.unresolved import DueFiles


class CompletionPlanner:
    """Plans the completing commit of one pull request. It writes objects, but no ref."""

    def __init__(self, trial: TrialMerge, known: ResolveCache | None) -> None:
        self._store = trial.store
        self._base = trial.request.base
        self._head = trial.request.head
        policy_path = trial.request.policy_path
        documents = BlobDocuments(trial.store, cache=trial.cache.documents, policy_path=policy_path)
        self._known = known or ResolveCache(validates=False)  # the check of the completed head validates
        self._history = ResolvedHistory(trial.store, self._known, documents, policy_path=policy_path)

    def plan(self) -> Completion | None:
        """Return the commit or what prevents it; None if no file has to be written."""
        store = self._store
        gc.collect()  # the check runs without the collector, and earlier resolves have left cycles
        if stale := find_stale_in_tree(open_commit_tree(store, self._base), self._known):
            files = [path for directory in stale for path in directory.files]
            return Completion(obstacle=Obstacle.STALE_BASE, detail=format_list(files))

        # Resolve the merge. The resolver reads conflict markers, and refuses those in fields that people set.
        merged, conflicts = self._merge_with_markers()
        due = self._history.resolve(write_commit(store, merged))
        if refusal := self._find_obstacle(due, conflicts):
            return refusal
        if not due.contents and not conflicts:
            return None

        wanted = write_tree(store, merged, due.contents)
        if path := self._find_lost_group(merged, wanted):
            return Completion(obstacle=Obstacle.GROUP, detail=path)
        tree = "" if conflicts else self._plan_without_merge(wanted)
        return Completion(tree=tree or wanted, merges_base=not tree)

    def _find_obstacle(self, due: DueFiles, conflicts: Sequence[str]) -> Completion | None:
        if others := [path for path in conflicts if path not in due.resolved]:
            return Completion(obstacle=Obstacle.CONFLICT, detail=format_list(others))
        if due.errors:
            error = due.errors[0]
            obstacle = Obstacle.CONFLICT if error.file in conflicts else Obstacle.ERRORS
            return Completion(obstacle=obstacle, detail=f"{error.file}: {error.message}")
        if edit := self._history.find_hand_edit(self._base, self._head, {*due.contents, *conflicts}):
            return Completion(obstacle=Obstacle.HAND_EDIT, detail=edit)
        return None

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
        if is_ancestor(self._store, self._base, self._head):
            return wanted
        own = self._store.links(self._head).tree
        due = self._history.resolve(self._head)
        if due.errors or not due.contents:
            return ""
        tree = write_tree(self._store, own, due.contents)
        parents = (self._base, write_commit(self._store, tree, self._head))
        return "" if self._history.list_changes(parents, wanted) else tree

    def _find_lost_group(self, merged: str, wanted: str) -> str:
        """Return a file to which the branch has given a `checks.group` that resolving takes away."""
        base = self._store.links(self._base).tree
        for change in diff_trees(self._store, merged, wanted):
            before, own, after = (self._read_groups(tree, change.path) for tree in (base, merged, wanted))
            if change.new and any(own) and own not in (before, after):
                return change.path
        return ""

    def _read_groups(self, tree: str, path: str) -> list[JsonObject]:
        return [get_object(obj, "spec", "checks", "group") for obj in self._history.read_objects(tree, path)]
