"""List the commits that the message of a completing commit names for people. No verdict depends on them."""

from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.forge.file_edits import CompletedCommit
from gitops_ctl.trust.verify.completion import is_marked


def list_completed(store: ObjectStore, base: str, head: str) -> tuple[CompletedCommit, ...]:
    """Return the commits of `head` that `base` lacks, oldest first, without merges and completing commits."""
    try:
        commits = [store.commit(commit) for commit in list_commits_between(store, base, head)]
    except NotFound:  # the clone ends within the range
        commits = [store.commit(head)]
    return tuple(CompletedCommit(raw.id, raw.subject) for raw in commits if len(raw.parents) < 2 and not is_marked(raw))


def list_brought_in(store: ObjectStore, commit: str) -> tuple[CompletedCommit, ...]:
    """Return the commits that a merge has brought in, or else the commit itself."""
    raw = store.commit(commit)
    merged = list_completed(store, raw.parents[0], commit) if len(raw.parents) > 1 else ()
    return merged or (CompletedCommit(commit, raw.subject),)
