"""Read the evidence for a forge merge, once, before the merge is accepted.

This reads the project, the pull request that created the merge commit, and its reviews. The result is
evidence, not a verdict: the `trust` package decides which reviews count. Nothing is concluded if the forge is
unreadable.

Reviewers can also adopt a squash or the commits of a bot (ADR 0029). For that, `PullEvidenceReader` needs the pull
request's commits as well. A squashed head is fetched into a temporary repository, inspected and dropped. The answer is
taken as of the merge, so that a later reading gives the same evidence.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path
from typing import TypeAlias

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, InternalError, NotFound, RateLimited
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.objects import CommitLinks
from gitops_ctl.core.repository.remote.transport import FetchRequest, GitTransport
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.credentials import read_ca_bundle, read_forge_token
from gitops_ctl.git.forge.github_app import GithubAppTokens, discard_if_rejected
from gitops_ctl.git.forge.model import ForgeRepository, PullRequest, PullReview
from gitops_ctl.git.forge.project import require_in_project
from gitops_ctl.git.forge.registry import build_adapter
from gitops_ctl.git.source.checks.fetch_head import HeadRequest, fetch_head
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.ranges import RangeRequest
from gitops_ctl.trust.recovery.declaration import find_recovery
from gitops_ctl.trust.verify.inspection import MergedPull, inspect_pull
from gitops_ctl.trust.verify.reviews import PullInspection, Review, ReviewEvidence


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
    """Return a function that, given a GitSource, returns an async function that reads a merge commit's reviews.

    Each read connects to the forge with the GitSource's current credentials.
    """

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
    """Convert forge reviews to the verifier's `Review` values, leaving out comments and pending reviews."""
    return tuple(_convert_review(review) for review in reviews if review.state not in ("commented", "pending"))


def _convert_review(review: PullReview) -> Review:
    approved = review.state == "approved" and not review.dismissed
    stale = approved and review.stale
    return Review(review.user.login, review.user.id, review.commit, approved and not stale, review.at, stale=stale)


@dataclass(frozen=True, slots=True)
class PullEvidenceReader:
    """Reads the reviews of a GitSource's merged pull requests and inspects their commits, as evidence for the verifier.

    Attributes:
        remote: the source's fetch settings. Its repository is the clone that is being verified.
    """

    adapter: ForgeAdapter
    git: GitTransport
    clones: CloneCache
    remote: FetchRequest

    async def read(self, merge: str, *, request: RangeRequest) -> ReviewReading:
        """Return the reviews of the pull request that was merged as `merge`, with an inspection of its commits.

        If there is no such pull request, the evidence has no reviews. If its head cannot be fetched or inspected after
        a successful poll, the evidence has a `head_error` instead of an inspection.

        Raises:
            GitopsError: the forge cannot be read, or the head cannot be read and the server was not just polled.
        """
        adapter = self.adapter
        project = await adapter.get_repository()
        pull = await adapter.find_by_merge_commit(merge)
        if pull is None or require_in_project(pull, project).merge_sha != merge:
            return ReviewReading(ReviewEvidence(merge, "", (), inspection=PullInspection()), adapter.name, request.now)

        reviews = await self._read_reviews(pull, project=project)
        links = await asyncio.to_thread(_read_links, self.remote.repository, merge)
        merged = MergedPull(links.parents[0], pull.head.sha, links.tree, pull.author.label)
        evidence = ReviewEvidence(merge, pull.head.sha, reviews, pull.number)

        try:
            async with self._open_repository(pull, links=links, root=request.root.commit) as repository:
                inspection = await asyncio.to_thread(_inspect, repository, merged, merge=merge, request=request)
        except GitopsError as error:
            # After a poll, the server has just served the branch, so the fault is with this head.
            if not request.is_polled or isinstance(error, (InternalError, RateLimited)):
                raise
            evidence = replace(evidence, head_error=redact_text(error.message), failing_since=request.now)
        else:
            evidence = replace(evidence, inspection=inspection)

        return ReviewReading(evidence, adapter.name, request.now)

    async def _read_reviews(self, pull: PullRequest, *, project: ForgeRepository) -> tuple[Review, ...]:
        """Return the reviews of a merged pull request, with an `objection` on each that was given for another base.

        A forge shows reviewers the diff against the base. So a review counts only if the base is the followed or the
        default branch, and was not changed afterwards.
        """
        reviews = convert_reviews(select_as_of_merge(await self.adapter.list_reviews(pull), at=pull.merged_at))
        ref = self.remote.ref
        if pull.base.branch != project.default_branch and (ref.kind, ref.name) != ("branch", pull.base.branch):
            return tuple(replace(review, objection="approved a merge into another branch") for review in reviews)
        return await mark_earlier_reviews(self.adapter, pull, reviews)

    @asynccontextmanager
    async def _open_repository(self, pull: PullRequest, *, links: CommitLinks, root: str) -> AsyncIterator[Path]:
        """Yield the path of a repository that has the pull request's head commit.

        That is the clone if the head is a parent of the merge, whose parents are in `links`. Otherwise the head is
        fetched into a temporary repository.
        """
        clone = self.remote.repository
        head = pull.head.sha
        if head in links.parents:
            yield clone
            return

        request = HeadRequest(
            self.remote, clone, links.parents[0], root, self.adapter.name, pull.number, head, is_merged=True
        )
        async with fetch_head(request, git=self.git, clones=self.clones) as repository:
            yield repository


async def mark_earlier_reviews(
    adapter: ForgeAdapter, pull: PullRequest, reviews: tuple[Review, ...]
) -> tuple[Review, ...]:
    """Return the reviews, with an `objection` on each that was given before the pull request got its base branch."""
    if not reviews:
        return ()
    changed_at = await adapter.find_base_change(pull)
    if changed_at is None:
        return reviews

    objection = "approved before the base was changed"
    return tuple(replace(review, objection=objection) if review.at <= changed_at else review for review in reviews)


def select_as_of_merge(reviews: Iterable[PullReview], *, at: datetime | None) -> tuple[PullReview, ...]:
    """Return the reviews sorted by time, without comments, pending ones, and an approver's reviews after the merge.

    `at` is the time of the merge, or None if it is unknown. An approval that stood at the merge thus cannot be
    withdrawn, but a missing one can still be added.
    """
    ordered = sorted((item for item in reviews if item.state not in ("commented", "pending")), key=lambda item: item.at)
    if at is None:
        return tuple(ordered)

    at_merge = {review.user: review for review in ordered if review.at <= at}
    approvers = {user for user, review in at_merge.items() if review.state == "approved" and not review.stale}
    return tuple(review for review in ordered if review.at <= at or review.user not in approvers)


def _read_links(clone: Path, commit: str) -> CommitLinks:
    with ObjectStore.open(clone) as store:
        return store.links(commit)


def _inspect(repository: Path, pull: MergedPull, *, merge: str, request: RangeRequest) -> PullInspection:
    with ObjectStore.open(repository) as store:
        documents = BlobDocuments(store, cache=DocumentCache(), policy_path=request.policy_path)
        policy = _read_policy(store, pull, merge=merge, request=request)
        return inspect_pull(store, pull, policy=policy, documents=documents)


def _read_policy(store: ObjectStore, pull: MergedPull, *, merge: str, request: RangeRequest) -> TrustPolicy:
    """Return the trust policy that identifies a pull request's authors: normally that of its base commit.

    A recovery is merged onto a rejected commit, whose policy is void, so the recovery's own base is used instead.
    """
    recovery = find_recovery(store, merge, root=request.root.commit)
    policies = PolicyReader(store, path=request.policy_path, cache=LruCache(1))
    return policies.get(recovery.base if recovery else pull.base)
