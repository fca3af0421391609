"""The child process in which the manager checks that a commit's resolved files match its Network as Code data."""

import os
import sys
from collections.abc import Collection
from pathlib import Path

import msgspec
import pygit2

from gitops_ctl.api.gitops.git_source import MAX_STALE_CONFIGS
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.conditions import LIST_LIMIT, MESSAGE_LIMIT, format_list, truncate
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.sandbox.limits import apply_limits, die_with_parent
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.outages.data_commits import SuspectCommit
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.file_edits import Resolve, ResolvedFile
from gitops_ctl.git.source.checks.child_limits import MAPPED_BYTES, NICENESS
from gitops_ctl.git.source.checks.completed_commits import list_brought_in
from gitops_ctl.git.source.resolved_files import MAX_CACHE_BYTES, StaleReport, StaleRequest
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.workflows.changes.data_commits import find_data_commits
from gitops_ctl.workflows.projects.generated_edits import ResolvedHistory
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.stale import find_stale_in_tree
from gitops_ctl.workflows.projects.trees import open_commit_tree
from gitops_ctl.workflows.projects.unresolved import MAX_COMMITS, find_unresolved_changes


def check_commit(request: StaleRequest) -> StaleReport:
    """Report the resolved files of a commit that no longer match the Network as Code data they are generated from.

    The report also carries the resolver's cache for the next request, unless that is too large.
    """
    cache = msgspec.json.decode(request.cache, type=ResolveCache) if request.cache else ResolveCache(validates=False)
    with ObjectStore.open(Path(request.repository)) as store:
        if request.held_files:
            suspect = SuspectCommit(request.commit, request.held_files, request.held_interfaces)
            return StaleReport((), data_commits=find_data_commits(store, suspect, cache))
        if request.plans_resolve:
            return StaleReport((), resolve=plan_resolve(store, request.commit, cache))
        stale = find_stale_in_tree(open_commit_tree(store, request.commit), cache)
    messages = tuple(truncate(item.message, limit=MESSAGE_LIMIT) for item in stale[:LIST_LIMIT])
    configs = tuple(name for item in stale for name in item.configs)[:MAX_STALE_CONFIGS]
    encoded = msgspec.json.encode(cache)
    return StaleReport(messages, encoded.decode() if len(encoded) <= MAX_CACHE_BYTES else "", configs)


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


def serve(seconds: int, memory_bytes: int) -> None:
    """Read one request from stdin, check its commit within the given limits, and write the report to stdout.

    After a failure, stdout is empty.
    """
    die_with_parent()
    request = msgspec.json.decode(sys.stdin.buffer.read(), type=StaleRequest)
    os.nice(NICENESS)
    pygit2.settings.mwindow_mapped_limit = MAPPED_BYTES
    sys.dont_write_bytecode = True
    apply_limits(memory_bytes=memory_bytes, cpu_s=seconds + 1, file_bytes=0)
    with pause_gc():
        sys.stdout.buffer.write(msgspec.json.encode(check_commit(request)))


if __name__ == "__main__":
    serve(int(sys.argv[1]), int(sys.argv[2]))
