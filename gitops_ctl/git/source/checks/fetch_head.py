"""Fetch a pull request head in isolation from the manager's clones.

The head goes into a temporary repository that uses the source's clone as an alternate. Untrusted objects therefore
never enter the clone that is verified and that the Syncs read.
"""

import asyncio
import shutil
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

import pygit2

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound, TransientError
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.clones.layout import LOCAL_REF_PREFIX
from gitops_ctl.core.repository.commit_builder import create_alternate_repository
from gitops_ctl.core.repository.history import find_merge_bases, list_commits_between
from gitops_ctl.core.repository.remote.fetch import FetchLimits, FetchRequest, Ref
from gitops_ctl.core.repository.remote.transport import GitTransport
from gitops_ctl.core.repository.store import ObjectStore

HEAD_LIMITS: Final = FetchLimits(objects=500_000, bytes=500 * 2**20, timeout_s=120.0, commits=50_000)
"""The fetch limits for untrusted heads. The GitSource's limits apply if they are lower."""

_REFS: Final = {
    **dict.fromkeys(("gitea", "forgejo", "github"), "pull/{}/head"),
    "gitlab": "merge-requests/{}/head",
}


@dataclass(frozen=True, slots=True)
class HeadRequest:
    """A pull request head to fetch.

    Attributes:
        request: the GitSource's fetch settings.
        clone: the clone that has the accepted commit `base`.
        root: the pinned root. The head's history is fetched back to it.
        is_merged: the head no longer moves, and is fetched by its ID if the ref is gone or elsewhere.
    """

    request: FetchRequest
    clone: Path
    base: str
    root: str
    provider: str
    number: int
    head: str
    is_merged: bool = False


@asynccontextmanager
async def fetch_head(head: HeadRequest, *, git: GitTransport, clones: CloneCache) -> AsyncIterator[Path]:
    """Fetch a pull request's head into a temporary repository that also has the base, and yield its path.

    The repository is deleted afterwards. The source's clone gets no new objects.

    Raises:
        TransientError: the head has moved or the server is unreachable; FETCH_TOO_LARGE if it exceeds the limits.
        NotFound, Refused: the forge has no such ref, or sends unacceptable objects.
    """
    lease = clones.lease_path(head.clone)
    workdir = Path(tempfile.mkdtemp(prefix="gitops-ctl-head-"))
    try:
        repository = await asyncio.to_thread(_create_repository, workdir, head)
        request = replace(
            head.request,
            repository=repository,
            ref=get_head_ref(head.provider, head.number),
            known=head.root,
            shallow_only=False,
            limits=_cap_limits(head.request.limits),
        )
        tip = await _fetch_tip(request, head, git=git)
        if tip != head.head:
            message = f"pull request {head.number} is at {tip}, but the forge lists {head.head}; it will be retried"
            raise TransientError(message, code=ErrorCode.FETCH_FAILED)
        if not await asyncio.to_thread(_has_enough_history, repository, head):
            await git.fetch(replace(request, ref=head.request.ref, known=head.head))
        yield repository
    finally:
        lease.close()
        await asyncio.to_thread(shutil.rmtree, workdir, ignore_errors=True)


async def _fetch_tip(request: FetchRequest, head: HeadRequest, *, git: GitTransport) -> str:
    try:
        tip = (await git.fetch(request)).tip
        if tip == head.head or not head.is_merged:
            return tip
    except NotFound as error:
        if not head.is_merged or error.code is not ErrorCode.REF_NOT_FOUND:
            raise
    # GitLab removes the ref 14 days after the merge, and keeps the commit under a hidden one.
    return (await git.fetch(replace(request, ref=Ref("commit", head.head)))).tip


def get_head_ref(provider: str, number: int) -> Ref:
    """Return the ref under which a forge exposes a pull request head, including from forks.

    Raises:
        BlockedError: plain Git has no pull requests.
    """
    if provider not in _REFS:
        raise BlockedError(f"{provider} has no pull requests", code=ErrorCode.NOT_OFFERED)
    return Ref("pull", _REFS[provider].format(number))


def _create_repository(workdir: Path, head: HeadRequest) -> Path:
    repository = create_alternate_repository(workdir / "objects.git", origin=head.clone)
    opened = pygit2.Repository(str(repository))
    # This ref tells the server which objects it need not send.
    opened.references.create(f"{LOCAL_REF_PREFIX}base", head.base)
    opened.free()
    return repository


def _has_enough_history(repository: Path, head: HeadRequest) -> bool:
    """Return True unless the search for a pull request's merge base, or for its commits, reaches a missing commit."""
    with ObjectStore.open(repository) as store:
        try:
            find_merge_bases(store, head.base, head.head)
            list_commits_between(store, head.base, head.head)
        except NotFound:
            return False
    return True


def _cap_limits(limits: FetchLimits) -> FetchLimits:
    return replace(
        HEAD_LIMITS,
        objects=min(limits.objects, HEAD_LIMITS.objects),
        bytes=min(limits.bytes, HEAD_LIMITS.bytes),
    )
