"""Read the reviews of a forge merge, once, before the merge is accepted.

This reads the project, the pull request that created the merge commit, and its reviews. The result is evidence, not a
verdict: the `trust` package decides which reviews count. Nothing is concluded if the forge is unreadable.
"""

from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime
from typing import TypeAlias

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound
from gitops_ctl.core.http import HttpClient
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.credentials import read_ca_bundle, read_forge_token
from gitops_ctl.git.forge.github_app import GithubAppTokens, discard_if_rejected
from gitops_ctl.git.forge.model import PullReview
from gitops_ctl.git.forge.project import require_in_project
from gitops_ctl.git.forge.registry import build_adapter
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.verify.reviews import Review, ReviewEvidence


@dataclass(frozen=True, slots=True)
class ReviewReading:
    """The review evidence for one merge, and where and when it was read."""

    evidence: ReviewEvidence
    forge: str
    read_at: datetime


ReadReviews: TypeAlias = Callable[[str], Awaitable[ReviewReading]]
"""Reads the reviews of a merge commit. Raises GitopsError if they are not available."""

ReviewReaderFactory: TypeAlias = Callable[[GitSource], ReadReviews]
"""Returns the review reader for a GitSource."""


def build_reader_factory(
    client: KubeClient, *, http: HttpClient, clock: Clock, apps: GithubAppTokens | None = None
) -> ReviewReaderFactory:
    """Return a factory of readers that use each GitSource's own credentials, read on every call."""

    def build_reader(source: GitSource) -> ReadReviews:
        async def read(merge: str) -> ReviewReading:
            async with connect_forge(client, source, http=http, clock=clock, apps=apps) as adapter:
                return await read_reviews(adapter, merge=merge, now=clock.wall())

        return read

    return build_reader


@asynccontextmanager
async def connect_forge(
    client: KubeClient, source: GitSource, *, http: HttpClient, clock: Clock, apps: GithubAppTokens | None
) -> AsyncIterator[ForgeAdapter]:
    """Yield the adapter for a source's forge.

    Raises:
        BlockedError: the source has no forge, or its credentials are missing.
    """
    forge = source.spec.forge
    if forge is None or forge.provider == "plain":
        raise BlockedError(
            "cannot read reviews because the source has no forge with pull requests",
            code=ErrorCode.BLOCKED,
            hint="set spec.forge of the GitSource, or merge on a workstation with a signed commit",
        )
    token = await read_forge_token(client, source=source, apps=apps)
    ca = await read_ca_bundle(client, source=source)
    with discard_if_rejected(apps, token):
        yield build_adapter(
            forge.provider, base_url=forge.base_url, project=forge.project, token=token, http=http, clock=clock, ca=ca
        )


async def read_reviews(adapter: ForgeAdapter, *, merge: str, now: datetime) -> ReviewReading:
    """Return the reviews of the pull request that created a merge commit.

    Raises:
        RepositoryUnavailable: the project was moved, or the pull request is in another repository.
        NotFound: the forge does not know the pull request, at least not yet.
        GitopsError: the forge cannot be read.
    """
    project = await adapter.get_repository()
    pull = await adapter.find_by_merge_commit(merge)
    if pull is None or require_in_project(pull, project).merge_sha != merge:
        raise NotFound(f"the forge has no pull request that was merged as {merge}", subject=merge)
    reviews = convert_reviews(await adapter.list_reviews(pull))
    evidence = ReviewEvidence(merge, pull.head.sha, reviews, number=pull.number)
    return ReviewReading(evidence, adapter.name, now)


def convert_reviews(reviews: Iterable[PullReview]) -> tuple[Review, ...]:
    """Return the reviews that decide something, as evidence."""
    return tuple(_convert_review(review) for review in reviews if review.state not in ("commented", "pending"))


def _convert_review(review: PullReview) -> Review:
    approved = review.state == "approved" and not review.dismissed
    stale = approved and review.stale
    return Review(review.user.login, review.user.id, review.commit, approved and not stale, review.at, stale=stale)
