"""Determine which Nodes of a ClusterQueue's pool are still waiting for their profile or topology labels.

A queue plan waits for them, so that a burst of changes results in one plan and one drain.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.names import PROFILE
from gitops_ctl.clusters.scheduling.selectors import Labels

LABEL_WAIT_S: Final = 60.0
"""How long to wait for a NodeFeature's labels after its last write. NFD may be configured to reject them."""


@dataclass(frozen=True, slots=True)
class PublishedLabels:
    """The labels that a Ready TopologySource's NodeFeature requests for a Node, and the deadline for them to appear."""

    node: str
    labels: Labels
    awaited_until_s: float


@dataclass(frozen=True, slots=True)
class PoolConvergence:
    """The labels that the Nodes of a pool lack.

    Attributes:
        pending: each Node and what it lacks, sorted by name. A plan waits for these.
        timed_out: the same for labels past their deadline. Each gets a Warning Event.
    """

    pending: tuple[tuple[str, str], ...] = ()
    timed_out: tuple[tuple[str, str], ...] = ()


def check_convergence(
    pool: Mapping[str, Labels], *, profiles: Mapping[str, str], published: Iterable[PublishedLabels], now_s: float
) -> PoolConvergence:
    """Return the Nodes of a pool that still lack their profile or published labels, and those that timed out.

    Args:
        pool: the Nodes to check, without terminating ones, which count as settled.
        profiles: the desired profile of each Node.
        now_s: the current time, on the same clock as `published`.
    """
    pending = dict(_wrong_profiles(pool, profiles))
    timed_out: dict[str, str] = {}
    for feature in sorted(published, key=lambda item: item.node):
        missing = _missing_labels(pool.get(feature.node), feature.labels)
        if not missing:
            continue
        if now_s >= feature.awaited_until_s:
            timed_out[feature.node] = missing
        else:
            pending.setdefault(feature.node, missing)
    return PoolConvergence(tuple(sorted(pending.items())), tuple(sorted(timed_out.items())))


def remaining_wait_s(age_s: float | None) -> float:
    """Return how much longer to wait for a NodeFeature's labels; at most the full wait.

    Args:
        age_s: the age of its last write, subject to clock skew. None if the write was seen in a watch event, in which
            case it is new regardless of the clocks.
    """
    return LABEL_WAIT_S if age_s is None else min(max(LABEL_WAIT_S - age_s, 0.0), LABEL_WAIT_S)


def _wrong_profiles(pool: Mapping[str, Labels], profiles: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    for node, labels in pool.items():
        if node in profiles and labels.get(PROFILE) != profiles[node]:
            yield node, f"{PROFILE}={profiles[node]}"


def _missing_labels(labels: Labels | None, expected: Labels) -> str:
    if labels is None:
        return ""
    return ", ".join(f"{key}={value}" for key, value in sorted(expected.items()) if labels.get(key) != value)
