"""Plans the commit with which the manager brings stale resolved files up to date."""

from collections.abc import Collection

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.file_edits import Resolve, ResolvedFile
from gitops_ctl.git.source.checks.completed_commits import list_brought_in
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.workflows.projects.generated_edits import ResolvedHistory
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.unresolved import MAX_COMMITS, find_unresolved_changes


def plan_resolve(store: ObjectStore, commit: str, cache: ResolveCache) -> Resolve:
    """Return the files that resolving a commit would write, and the commits whose data they lack."""
    documents = BlobDocuments(store, cache=DocumentCache(), policy_path=POLICY_PATH)
    history = ResolvedHistory(store, cache, documents, policy_path=POLICY_PATH)
    due = history.resolve(commit)
    if due.errors:
        return Resolve(obstacle=f"the data cannot be resolved: {due.errors[0].file}: {due.errors[0].message}")

    # Without the commits, the verifier could not hold their authors to the verbs of the files.
    causes = find_unresolved_changes(store, commit, due.contents, cache)
    fresh = _find_last_fresh(store, history, commit, due.contents)
    if not fresh or not all(cause.is_exact for cause in causes):
        return Resolve(obstacle="the data was changed too many commits ago to tell by whom; run `gitops-ctl commit`")
    if edit := history.find_hand_edit(fresh, commit, due.contents):
        return Resolve(obstacle=f"a person has edited generated fields of {edit}; revert that, and edit the data")
    if unexplained := set(due.contents).difference(*(cause.files for cause in causes)):
        names = format_list(sorted(unexplained))
        return Resolve(obstacle=f"no change of the data explains {names}; run `gitops-ctl commit`")

    entries = {path: find_entry(store, store.links(commit).tree, path) for path in sorted(due.contents)}
    files = (ResolvedFile(path, entry.id if entry else "", due.contents[path]) for path, entry in entries.items())
    commits = tuple(cause.commit for cause in reversed(causes))
    completed = tuple(item for cause in commits for item in list_brought_in(store, cause))
    return Resolve(tuple(files), commits, completed=completed)


def _find_last_fresh(store: ObjectStore, history: ResolvedHistory, commit: str, paths: Collection[str]) -> str:
    """Return the newest first-parent commit in which none of `paths` is stale; "" if that is too far back."""
    for _ in range(MAX_COMMITS):
        if history.resolve(commit).contents.keys().isdisjoint(paths):
            return commit
        commit = next(iter(store.links(commit).parents), "")
        if not commit or not store.contains(commit):
            break
    return ""
