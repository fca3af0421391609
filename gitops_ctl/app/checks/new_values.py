"""Ask the gate for secrets and cut values about a pull request. This runs in the check's child process."""

from collections.abc import Iterator
from dataclasses import replace

from gitops_ctl.app.checks.raw_data import RawDataCheck
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.history import find_merge_bases, list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.devices.config.validation.discovery import Resolve
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.files import MAX_FILE_BYTES
from gitops_ctl.git.source.checks.device_comparison import PullChange
from gitops_ctl.git.source.checks.merge_rules import MergeFindings
from gitops_ctl.git.source.checks.model import PullCheckRequest
from gitops_ctl.workflows.changes.new_values import list_new_values
from gitops_ctl.workflows.projects.resolve import resolve_files


def check_new_values(change: PullChange, request: PullCheckRequest, data: RawDataCheck | None) -> MergeFindings:
    """Refuse a merge that brings a secret or a cut value, and one that has a secret only in an earlier commit."""
    store = change.store
    # Rejected commits are on the base branch for good, so a recovery must not fail for their values.
    tip = request.rejected_tip or request.base
    merged = store.links(change.after).tree
    resolve = data.resolve_edited if data and tip == request.base else resolve_files  # no value of the base is new
    problems = list_new_values(store, [change.before, tip], merged, cache=change.cache, resolve=resolve)
    problems += _list_removed_secrets(change, tip, request.head, resolve)

    start = next(iter(find_merge_bases(store, tip, request.head)), tip)
    return MergeFindings([_advise_rotation(problem, start) for problem in problems])


def _list_removed_secrets(change: PullChange, tip: str, head: str, resolve: Resolve) -> Iterator[Diagnostic]:
    """Yield the secrets of commits that later ones have changed. A merge would keep them in the history."""
    store = change.store
    for commit in list_commits_between(store, tip, head):
        links = store.links(commit)
        if not _has_replaced_lines(store, commit, change.after):
            continue
        for problem in list_new_values(store, [*links.parents, tip], links.tree, cache=change.cache, resolve=resolve):
            if problem.code is ErrorCode.PLAIN_SECRET:
                yield replace(problem, message=f"in commit {commit[:12]}, {problem.message}")


def _has_replaced_lines(store: ObjectStore, commit: str, merge: str) -> bool:
    """Return True if a commit adds a line that the merge lacks. Otherwise, judging the merge has judged it too."""
    links = store.links(commit)
    parents = [store.links(parent).tree for parent in links.parents]
    others = [store.links(merge).tree, *parents]
    for change in diff_trees(store, parents[0] if parents else None, links.tree):
        lines = _read_lines(store, links.tree, change.path)
        if lines.difference(*(_read_lines(store, tree, change.path) for tree in others)):
            return True
    return False


def _read_lines(store: ObjectStore, tree: str, path: str) -> set[bytes]:
    entry = find_entry(store, tree, path)
    if entry is None or not entry.is_file or store.size(entry.id) > MAX_FILE_BYTES:
        return set()
    return set(store.blob(entry.id).splitlines())


def _advise_rotation(problem: Diagnostic, start: str) -> Diagnostic:
    if problem.code is not ErrorCode.PLAIN_SECRET:
        return problem
    message = f"{problem.message}; rotate it, because everyone who can read this pull request has it"
    rewrite = f"replace the branch's commits: `git reset --soft {start[:12]}`, commit, and push with --force"
    return replace(problem, message=message, hint=f"{problem.hint}. Then {rewrite}")
