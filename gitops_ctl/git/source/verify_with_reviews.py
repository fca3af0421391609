"""Verify a range, reading forge reviews whenever verification stops at a merge that needs them.

Each reconcile reads a limited number of merges, and the next one continues. Unreadable reviews give the pending verdict
`NeedsForgeReviews`, which is retried with backoff.
"""

from collections.abc import Awaitable, Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Final, TypeAlias

from gitops_ctl.core.errors import GitopsError, InternalError
from gitops_ctl.git.source.forge_reviews import ReadReviews, ReviewReading
from gitops_ctl.git.source.status import format_error
from gitops_ctl.git.source.verify import VerificationResult
from gitops_ctl.trust.chain import RangeRequest, RefusedCommit
from gitops_ctl.trust.verify.reviews import ReviewEvidence

MERGES_PER_RECONCILE: Final = 10
_NO_READINGS: Final[Mapping[str, ReviewReading]] = {}

InspectPull: TypeAlias = Callable[[str, RangeRequest], Awaitable[ReviewReading]]
"""Reads the reviews of a merge and inspects its pull request. Raises GitopsError if they are not available."""


@dataclass(frozen=True, slots=True)
class ReviewedResult:
    """The result of verifying commits while reading pull request reviews from the forge.

    `request` includes all the evidence, `readings` are the reviews that were read, and `failure` is the error if
    reading failed.
    """

    verified: VerificationResult
    request: RangeRequest
    readings: tuple[ReviewReading, ...] = ()
    failure: GitopsError | None = None
    is_cut_short: bool = False
    """More reviews must be read, and the limit of one reconcile is reached."""

    @property
    def has_failed(self) -> bool:
        """True if reading from the forge failed, or if a commit is refused and a pull request's head was unreadable."""
        lacks_head = any(reading.evidence.head_error for reading in self.readings)
        return self.failure is not None or (lacks_head and self.verified.verdict.refused is not None)


async def verify_with_reviews(
    request: RangeRequest,
    *,
    verify: Callable[[RangeRequest], Awaitable[VerificationResult]],
    read: ReadReviews,
    inspect: InspectPull | None = None,
    known: Mapping[str, ReviewReading] = _NO_READINGS,
) -> ReviewedResult:
    """Verify a range of commits. Whenever a merge lacks its pull request's reviews, read them and verify again.

    At most `MERGES_PER_RECONCILE` merges are read. A forge error is returned in the result, not raised.

    Args:
        request: includes the stored evidence.
        verify: runs one verification.
        read: reads the reviews of one merge from the forge.
        inspect: reads them with the pull request's commits. Without it, a squash stays pending.
        known: the previous reconcile's readings, used while the forge is unreachable.
    """
    readings: dict[str, ReviewReading] = {}
    while True:
        verified = await verify(request)
        result = ReviewedResult(verified, request, tuple(readings.values()))

        # Go on only if the verifier stopped at a merge whose reviews it does not have.
        refused = verified.verdict.refused
        if refused is None or not refused.merge or _satisfies(request.reviews.get(refused.merge), refused):
            return result
        if len(readings) >= MERGES_PER_RECONCILE:
            return replace(result, is_cut_short=True)

        try:
            if refused.head:
                reading = await read(refused.merge)
            elif inspect is not None:
                reading = await inspect(refused.merge, request)
            else:
                return result
        except InternalError:
            raise
        except GitopsError as error:
            if refused.merge not in known or not _satisfies(known[refused.merge].evidence, refused):
                return replace(result, verified=_add_forge_error(verified, error), failure=error)
            reading = known[refused.merge]

        reading = _merge_failed_reading(reading, before=known.get(refused.merge))
        readings[refused.merge] = reading
        request = replace(request, reviews={**request.reviews, refused.merge: reading.evidence})


def select_retained(before: Mapping[str, ReviewEvidence], result: ReviewedResult) -> dict[str, ReviewEvidence]:
    """Return the review evidence to keep in memory, by merge commit, because the status may have no room for it.

    That is the evidence of inspected pull requests that the accepted revision's values depend on, or of all those read
    while the verdict is pending. If the reconcile stopped at its limit of readings, everything read is kept. `before`
    is what was kept so far.
    """
    verified = result.verified
    reviews = result.request.reviews
    read = {**before, **{reading.evidence.merge: reading.evidence for reading in result.readings}}
    if result.is_cut_short:
        # The evidence of rejected commits is stored nowhere, so the next reconcile would read the same again.
        return read | {merge: reviews[merge] for merge in verified.needed or () if reviews[merge].inspection}

    merges: Iterable[str] = ()
    if verified.needed is not None:
        merges = verified.needed
    elif verified.verdict.pending:
        merges = read

    retained = {}
    for merge in merges:
        evidence = reviews.get(merge)
        if evidence is not None and evidence.inspection is not None and evidence.number:
            retained[merge] = evidence
    return retained


def _merge_failed_reading(reading: ReviewReading, *, before: ReviewReading | None) -> ReviewReading:
    """Return `reading`, or if its pull request's head was unreadable, fall back on the last reconcile's `before`.

    `before` is returned if it has an inspection. Otherwise `reading` takes over the time at which the failures began.
    """
    if not reading.evidence.head_error or before is None:
        return reading
    if before.evidence.inspection:
        return before
    since = before.evidence.failing_since or reading.evidence.failing_since
    return replace(reading, evidence=replace(reading.evidence, failing_since=since))


def _satisfies(evidence: ReviewEvidence | None, refused: RefusedCommit) -> bool:
    """Return True if `evidence` is all that the verifier asked for when it refused a merge commit.

    If the refusal names no head, the evidence must have the inspection of the pull request, or the reason why there is
    none.
    """
    return evidence is not None and bool(refused.head or evidence.inspection or evidence.head_error)


def _add_forge_error(verified: VerificationResult, error: GitopsError) -> VerificationResult:
    """Append the forge's error to the verdict's message."""
    verdict = verified.verdict
    assert verdict.refused is not None
    message = f"{verdict.message}; reading the reviews failed: {format_error(error)}"
    updated = replace(verdict, message=message, refused=replace(verdict.refused, message=message))
    return replace(verified, verdict=updated)
