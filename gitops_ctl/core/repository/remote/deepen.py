"""Deepen a shallow fetch until the tip can be verified, and no further.

Verification needs all commits between `known` and the tip, their parents, and the merge bases of their merges. Only the
missing part is fetched. The local ref moves only after the objects have arrived.
"""

from typing import Final, Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused, TransientError
from gitops_ctl.core.repository.clones.layout import INCOMING, get_local_ref, mark_unfinished, read_ref
from gitops_ctl.core.repository.history import (
    find_merge_bases,
    find_missing_parents,
    is_ancestor,
    list_commits_between,
    list_reachable,
)
from gitops_ctl.core.repository.remote.fetch import FetchRequest, FetchResult, RemoteTip
from gitops_ctl.core.repository.store import ObjectStore

ALL_HISTORY: Final = 0
"""The depth that requests all missing history."""

TIP_ONLY: Final = 1
FIRST_DEPTH: Final = 32
GROWTH: Final = 2
MAX_DEPTH: Final = 2**31 - 2


class FetchRoundRunner(Protocol):
    """Fetches the ref to a given depth into the temporary ref `INCOMING`, and counts the bytes received."""

    received_bytes: int

    def run(self, depth: int) -> None: ...


def update_clone(request: FetchRequest, remote_tip: RemoteTip, download: FetchRoundRunner) -> FetchResult:
    """Update the clone to the server's tip, with enough history to verify it.

    Args:
        request: the fetch request.
        remote_tip: what the server just advertised; its commit is not None.
        download: runs the fetch rounds.

    Raises:
        NotFound: REF_NOT_FOUND if the ref was deleted in the meantime.
        TransientError, Refused: with a 30xx code.
    """
    path = request.repository
    with ObjectStore.open(path) as store:
        before = read_ref(store, get_local_ref(request.ref))
        desired = remote_tip.tag or remote_tip.commit or ""
        if before == desired and is_sufficient(store, request, remote_tip.commit or ""):
            return FetchResult(remote_tip.commit or "", remote_tip.tag, False, _is_shallow(store), 0, True)
    with mark_unfinished(path):
        tip, tag = _fetch_until_sufficient(request, download)
        with ObjectStore.open(path) as store:
            complete = is_sufficient(store, request, tip)
            store.repository.references.create(get_local_ref(request.ref), tag or tip, force=True)
            store.repository.references.delete(INCOMING)
            shallow = _is_shallow(store)
    return FetchResult(tip, tag, before != (tag or tip), shallow, download.received_bytes, complete)


def is_sufficient(store: ObjectStore, request: FetchRequest, tip: str) -> bool:
    """Return True if the clone has `tip` and enough history to verify it from `request.known`, or to see a rewrite.

    The tip alone is enough if there is no known commit, or the request is `shallow_only`.
    """
    if not store.contains(tip):
        return False
    known = None if request.shallow_only else request.known
    if known is None or known == tip:
        return True
    return _has_range(store, known, tip) or not is_truncated(store, tip)


def _has_range(store: ObjectStore, known: str, tip: str) -> bool:
    try:
        commits = list_commits_between(store, known, tip)
        if find_missing_parents(store, commits) or not is_ancestor(store, known, tip):
            return False
        for commit in commits:
            parents = store.links(commit).parents
            if len(parents) == 2:
                find_merge_bases(store, parents[0], parents[1])
    except NotFound:
        return False
    return True


def is_truncated(store: ObjectStore, tip: str) -> bool:
    """Return True if an ancestor of `tip` is missing from the clone. False if `tip` itself is missing."""
    return bool(find_missing_parents(store, list_reachable(store, (tip,))))


def _fetch_until_sufficient(request: FetchRequest, download: FetchRoundRunner) -> tuple[str, str | None]:
    """Fetch with increasing depth until the history suffices to verify the tip, or the server has no more.

    Return the IDs of the tip commit and of the annotated tag, if any. Raise TransientError if that takes more than
    `limits.commits` commits.
    """
    depth = _choose_first_depth(request)
    while True:
        with ObjectStore.open(request.repository) as store:
            # Delete the ref first, so that its value after this round can only come from the server (G05).
            if INCOMING in store.repository.references:
                store.repository.references.delete(INCOMING)
        download.run(depth)
        with ObjectStore.open(request.repository) as store:
            tip, tag = _read_incoming_tip(store, request)
            if is_sufficient(store, request, tip) or request.url.scheme == "file" or not is_truncated(store, tip):
                return tip, tag
            commit_count = len(list_reachable(store, (tip,)))
            reached = _measure_depth(store, tip)
        if commit_count > request.limits.commits:
            message = f"the history of {request.url.display} has more than {request.limits.commits} commits to verify"
            raise TransientError(message, code=ErrorCode.FETCH_TOO_LARGE, subject=request.url.display)
        if depth >= MAX_DEPTH or (depth > reached and depth > FIRST_DEPTH):
            # The server returned fewer generations than requested, so there are no more.
            return tip, tag
        depth = min(max(FIRST_DEPTH, depth, reached) * GROWTH, MAX_DEPTH)


def _choose_first_depth(request: FetchRequest) -> int:
    if request.url.scheme == "file":
        return ALL_HISTORY
    if request.shallow_only or request.known is None:
        return TIP_ONLY
    with ObjectStore.open(request.repository) as store:
        # The clone has the last accepted commit, so only newer history is missing.
        return ALL_HISTORY if store.contains(request.known) else FIRST_DEPTH


def _read_incoming_tip(store: ObjectStore, request: FetchRequest) -> tuple[str, str | None]:
    object_id = read_ref(store, INCOMING)
    if object_id is None:
        message = f"{request.url.display} no longer has the {request.ref.kind} {request.ref.name!r}"
        raise NotFound(message, code=ErrorCode.REF_NOT_FOUND, subject=request.url.display)
    kind = store.read(object_id).kind
    if kind == "tag":
        tag = store.tag(object_id)
        if tag.target_kind != "commit":
            message = f"the tag {request.ref.name!r} names a {tag.target_kind}, not a commit"
            raise Refused(message, code=ErrorCode.MALFORMED_OBJECT, subject=object_id)
        return tag.target, object_id
    if kind != "commit":
        raise Refused(f"{request.ref.full} names a {kind}", code=ErrorCode.MALFORMED_OBJECT, subject=object_id)
    return object_id, None


def _measure_depth(store: ObjectStore, tip: str) -> int:
    """Return how many levels of parents the clone has from `tip` on, counting `tip` and using shortest paths."""
    depth = 0
    seen = {tip}
    level = [tip]
    while level:
        depth += 1
        parents = {parent for commit in level for parent in store.links(commit).parents}
        level = [parent for parent in parents - seen if store.contains(parent)]
        seen.update(level)
    return depth


def _is_shallow(store: ObjectStore) -> bool:
    return (store.path / "shallow").exists()
