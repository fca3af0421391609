"""Compute poll delays and staleness for a GitSource. The caller supplies time and randomness."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import BlockedError, GitopsError, TerminalError, TransientError
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.git.source.model import GitSourceReason

JITTER: Final = 0.1
"""Spreads polls by a tenth of the interval, so that sources do not all hit a server together."""

FIRST_RETRY_S: Final = 2.0
RETRY_CAP_S: Final = 300.0
STALE_FLOOR_S: Final = 600.0
STALE_INTERVALS: Final = 3


PENDING_RETRY_S: Final = 15.0
"""The maximum retry delay for a pending verdict, which can clear without a new commit."""


def compute_poll_delay_s(interval_s: float, *, rand: float) -> float:
    """Return the poll interval varied by up to 10% either way. `rand` is a random number in [0, 1)."""
    return interval_s * (1 - JITTER + 2 * JITTER * rand)


def compute_retry_s(error: GitopsError, *, failures: int, interval_s: float, rand: float) -> float:
    """Return the seconds until a failed reconcile is retried.

    A transient error backs off from two seconds to five minutes, with jitter, or waits as long as the server asks. A
    blocked or terminal error is retried at the poll interval, because no event announces a new Secret or branch. Any
    other error waits five minutes.

    Args:
        error: the error that ended the reconcile.
        failures: the number of consecutive failures, including this one.
        interval_s: the poll interval.
        rand: a random number in [0, 1).
    """
    match error:
        case TransientError():
            backoff = compute_backoff_s(failures, first_s=FIRST_RETRY_S, cap_s=RETRY_CAP_S) * (0.5 + 0.5 * rand)
            return max(backoff, error.retry_after_s or 0.0)
        case BlockedError() | TerminalError():
            return compute_poll_delay_s(interval_s, rand=rand)
        case _:
            return RETRY_CAP_S


def compute_review_retry_s(failures: int, *, rand: float, retry_after_s: float | None = None) -> float:
    """Return the seconds until reviews are read again: 50 to 100% of a delay that doubles from 15 s to five minutes.

    Args:
        failures: the number of consecutive failures, at least one.
        rand: a random number in [0, 1).
        retry_after_s: the delay that the forge requested, which wins if it is longer.
    """
    backoff = compute_backoff_s(failures, first_s=PENDING_RETRY_S, cap_s=RETRY_CAP_S) * (0.5 + 0.5 * rand)
    return max(backoff, retry_after_s or 0.0)


def get_stale_threshold_s(interval_s: float) -> float:
    """Return the seconds without a successful fetch after which `SourceStale` is set."""
    return max(STALE_FLOOR_S, STALE_INTERVALS * interval_s)


_VERDICTS: Final = frozenset(code.reason for code in ErrorCode if 1100 <= code.value.number < 1200)
"""The Ready reasons that are verdicts on a tip, and so imply that the server was reached."""


def compute_initial_silence_s(
    conditions: Sequence[tuple[str, str, str, str]], *, interval_s: float, now: datetime
) -> float:
    """Estimate from a GitSource's stored conditions for how many seconds no poll has succeeded; 0 if none failed.

    This keeps a restart from resetting the `SourceStale` alarm.

    Args:
        conditions: (type, status, reason, lastTransitionTime) for each condition.
        interval_s: the poll interval.
        now: the wall time.
    """
    true_conditions = {
        kind: (reason, from_rfc3339(since)) for kind, status, reason, since in conditions if status == "True"
    }
    if "SourceStale" in true_conditions and true_conditions["SourceStale"][0] == GitSourceReason.NO_FETCH:
        return get_stale_threshold_s(interval_s) + _elapsed_s(true_conditions["SourceStale"][1], now)
    failed = any(
        kind == "Ready" and status == "False" and reason not in _VERDICTS for kind, status, reason, _ in conditions
    )
    start_times = [true_conditions[kind][1] for kind in ("Reconciling", "Stalled") if kind in true_conditions]
    return _elapsed_s(start_times[0], now) if failed and start_times else 0.0


def get_exceeded_tip_age(limit: str | None, *, first_seen: datetime | None, now: datetime) -> str:
    """Return the duration `limit` if the ref's tip was first seen longer ago than that; "" if not or one is None."""
    if limit is None or first_seen is None or _elapsed_s(first_seen, now) <= to_seconds(limit):
        return ""
    return limit


def _elapsed_s(since: datetime, now: datetime) -> float:
    return max(0.0, (now - since).total_seconds())
