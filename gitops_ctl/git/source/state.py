"""The in-memory state of a GitSource. After a restart it is rebuilt from the status."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.gitops.kinds import GitSource, GitSourceSpec
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.cache import CloneLease
from gitops_ctl.core.repository.remote.transport import FetchRequest
from gitops_ctl.git.source.acceptance import (
    clear_verdict,
)
from gitops_ctl.git.source.forge_reviews import ReviewReading
from gitops_ctl.git.source.model import GitSourceSnapshot
from gitops_ctl.git.source.note_writer import NotesState
from gitops_ctl.git.source.resolved_files import ResolvedFilesState
from gitops_ctl.git.source.verify import SourceCaches, VerificationResult
from gitops_ctl.git.source.verify_with_reviews import ReviewedResult, select_retained
from gitops_ctl.trust.chain import RangeRequest, VerdictCache
from gitops_ctl.trust.verify.reviews import ReviewEvidence

SLOW_S: Final = 5.0
"""A failed reconcile counts as slow after this long. It has blocked a worker, and probably will again."""

MAX_SLOW_TOTAL: Final = 6
MAX_SLOW_PER_NAMESPACE: Final = 2


class SourceOutdated(Exception):
    """The source was changed or deleted while its reconcile waited for a server."""


@dataclass(slots=True)
class GitSourceState:
    """The state of one object under one `spec.trust`. It is replaced if either changes.

    Attributes:
        inputs: the other spec fields that verdicts depend on, as of the last reconcile.
        poll_requested, push_announced: a poll was requested; the running reconcile serves it.
        is_status_due: a condition that needs no poll has changed.
        verdict_key: the inputs of the last final verdict, which are not verified again.
        verdict_commits: the commits that the clone had for that verdict.
        is_slow: the last reconcile failed slowly.
        review_failures: consecutive failures to read reviews; `review_error` is the last one.
        readings: the reviews read in the last reconcile, by merge.
        retained: evidence of the accepted history that the status may have no room for.
        has_unread_reviews: the last reconcile stopped at its limit of readings.
        has_unstored_reviews: reviews were asked for, and no status has been stored since.
        lease: keeps the clone generation that the Syncs read.
        last_success_s: the boot time of the last successful poll, or of the first reconcile.
        stored: the object after the last write, used until the cache catches up.
    """

    uid: str
    trust: JsonObject
    caches: SourceCaches
    snapshot: GitSourceSnapshot
    inputs: tuple[object, ...] = ()
    generation: int = -1
    failures: int = 0
    is_slow: bool = False
    review_failures: int = 0
    review_error: GitopsError | None = None
    readings: dict[str, ReviewReading] = field(default_factory=dict)
    retained: dict[str, ReviewEvidence] = field(default_factory=dict)
    has_unread_reviews: bool = False
    has_unstored_reviews: bool = False
    poll_due_s: float = 0.0
    poll_requested: bool = False
    push_announced: bool = False
    is_status_due: bool = False
    last_success_s: float = 0.0
    verdict_key: tuple[object, ...] = ()
    verdict_commits: tuple[str, ...] = ()
    progress_s: float = float("-inf")
    lease: CloneLease | None = None
    stored: JsonObject = field(default_factory=dict)
    resolved_files: ResolvedFilesState = field(default_factory=ResolvedFilesState)
    notes: NotesState = field(default_factory=NotesState)
    withdrawn_ratifications: set[str] = field(default_factory=set)
    ratifying_pulls: dict[str, str] = field(default_factory=dict)
    is_outdated: bool = False
    _timeout: asyncio.Timeout | None = None

    def follow_spec(self, spec: GitSourceSpec) -> None:
        """Record the spec's URL, ref, forge and limits. If one changed, drop the cached verdicts and reviews.

        The verdict on the tip is cleared too, unless the accepted revision itself is rejected.
        """
        inputs = (spec.url, spec.ref, spec.forge, spec.limits)
        if self.inputs not in ((), inputs):
            self.caches = SourceCaches(VerdictCache(), self.caches.documents)
            self.readings = {}
            self.retained = {}
            # A rejection of the accepted revision itself does not depend on these fields.
            if self.snapshot.effects_allowed:
                self.snapshot = clear_verdict(self.snapshot)
        self.inputs = inputs

    def forget_unstored_reviews(self) -> None:
        """Drop what rests on reviews that never reached the status, as after a conflict, so that they are read again.

        Otherwise their merge would pass from the cache without evidence, and what it approved would count as revoked.
        """
        if not self.has_unstored_reviews:
            return
        self.caches = SourceCaches(VerdictCache(), self.caches.documents)
        self.retained = {merge: evidence for merge, evidence in self.retained.items() if merge not in self.readings}

    async def read_reviews(self, call: Callable[[], Awaitable[ReviewReading]]) -> ReviewReading:
        """Await a remote call for the reviews of a merge, which the next status must store."""
        self.has_unstored_reviews = True
        return await self.call_remote(call)

    def add_retained(self, request: RangeRequest) -> RangeRequest:
        """Return the verification request with the review evidence in `retained` added, as if the status stored it."""
        return replace(
            request,
            reviews={**self.retained, **request.reviews},
            stored_reviews=request.stored_reviews.union(self.retained),
        )

    def record_reviews(self, result: ReviewedResult) -> bool:
        """Remember the pull request reviews that a verification read, and count consecutive failures to read them.

        Return True if asking the forge again could change the verdict: reviews were read, or retained ones were
        dropped.
        """
        before = self.retained
        self.retained = select_retained(self.retained, result)
        self.readings = {item.evidence.merge: item for item in result.readings}
        self.has_unread_reviews = result.is_cut_short

        self.review_error = result.failure
        if result.has_failed:
            self.review_failures += 1
        else:
            self.review_failures = 0

        dropped = before.keys() - self.retained.keys()
        return bool(result.readings or dropped)

    async def call_remote[T](self, call: Callable[[], Awaitable[T]]) -> T:
        """Await a remote call that `mark_outdated` can cancel.

        Nothing else is interrupted: a verification thread cannot be, and a write should not be.

        Raises:
            SourceOutdated: `mark_outdated` was called during this reconcile.
        """
        if self.is_outdated:
            raise SourceOutdated

        timeout = asyncio.timeout(None)
        try:
            async with timeout:
                self._timeout = timeout
                return await call()
        except TimeoutError:
            if timeout.expired():
                raise SourceOutdated from None
            raise
        finally:
            self._timeout = None

    def mark_outdated(self) -> None:
        """Cancel the current and all later remote calls of the running reconcile."""
        self.is_outdated = True
        timeout = self._timeout
        self._timeout = None
        if timeout is not None:
            timeout.reschedule(0)


@dataclass(slots=True)
class GitSourceContext:
    """The context of one running reconcile.

    Attributes:
        leases: the clone generations in use until the reconcile ends; `clone` is the latest.
    """

    key: NamespacedName
    obj: JsonObject
    source: GitSource
    state: GitSourceState
    leases: ExitStack = field(default_factory=ExitStack)
    clone: Path | None = None


def has_slot(namespace: str, *, taken: Iterable[str]) -> bool:
    """Return True if a GitSource in `namespace` whose last attempt failed slowly may be reconciled now.

    `taken` has the namespace of each such reconcile that is running. They are limited in total and per namespace, so
    that hanging servers never occupy every worker, and one tenant never every slot (guarantee 10).
    """
    others = list(taken)
    return len(others) < MAX_SLOW_TOTAL and others.count(namespace) < MAX_SLOW_PER_NAMESPACE


@dataclass(frozen=True, slots=True)
class PollResult:
    """The result of a poll: the snapshot for the status, and what to publish once that is stored.

    `is_final` means that the same inputs would give the same verdict. It is False for an offline verification, and when
    reviews were insufficient: those are read on every poll, because more may arrive.
    """

    snapshot: GitSourceSnapshot
    verified: VerificationResult | None = None
    request: FetchRequest | None = None
    is_final: bool = False
