"""Whether the devices have a commit: the result that `workflows.follow` gives to the GitSource's status and to the forge."""

import enum
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Protocol, TypeAlias

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.git_source import CommitResult
from gitops_ctl.api.gitops.kinds import GitSourceStatus
from gitops_ctl.api.names import DELIVERED
from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.forge.model import StatusState
from gitops_ctl.git.source.model import GitSourceSnapshot


class DeliveryReason(enum.StrEnum):
    """Reasons of the condition Delivered."""

    DELIVERED = "Delivered"
    DELIVERING = "Delivering"
    STOPPED = "DeliveryStopped"
    NOT_WRITTEN = "NotWritten"


@dataclass(frozen=True, slots=True)
class Delivery:
    """How far one commit got.

    Attributes:
        text: one line. It has no counter while the state is `pending`, because forges limit a commit's statuses.
        comment: Markdown for the pull request; empty if there is nothing to report.
        is_final: the result cannot change any more.
        lacking: the kind, namespace and name of each object at which this very commit is waited for.
    """

    state: StatusState
    text: str
    comment: str = ""
    has_devices: bool = False
    is_final: bool = False
    lacking: frozenset[tuple[str, str, str]] = frozenset()


@dataclass(frozen=True, slots=True)
class SourceDelivery:
    """The condition Delivered of a GitSource at `revision`, or None with only plain objects, and `status.commits`."""

    revision: str
    condition: Condition | None
    commits: tuple[CommitResult, ...] = ()


DeliveryLookup: TypeAlias = Callable[[NamespacedName], SourceDelivery | None]


class DeliveryJudge(Protocol):
    """Judges the accepted commits of GitSources."""

    async def list_recent(self, key: NamespacedName) -> Sequence[str]:
        """Return the latest accepted commits of the branch, oldest first. Empty while they are unknown."""
        ...

    async def judge(self, key: NamespacedName, commit: str) -> Delivery | None:
        """Return how far a commit got, or None while that is uncertain."""
        ...


def select_condition(
    snapshot: GitSourceSnapshot, stored: GitSourceStatus, judged: SourceDelivery | None
) -> Condition | None:
    """Return the condition Delivered to store with `snapshot`. The result of an older revision is never kept."""
    previous = find_condition(stored.conditions, DELIVERED)
    if snapshot.accepted is None or not snapshot.trusted or (judged.condition if judged else previous) is None:
        return None
    if snapshot.rejection is not None and not snapshot.pending:
        return Condition(DELIVERED, "False", DeliveryReason.STOPPED, "a commit is rejected; see the Ready condition")

    revision = snapshot.accepted.revision
    if snapshot.observed is not None and snapshot.observed.revision != revision:
        return build_waiting_condition(snapshot.observed.revision)
    if judged is not None and judged.revision == revision:
        return judged.condition
    if judged is None and previous and stored.accepted and stored.accepted.revision == revision:  # after a restart
        return Condition(DELIVERED, previous.status, previous.reason, previous.message)
    return build_waiting_condition(revision)


def build_waiting_condition(revision: str) -> Condition:
    """Return the condition for a revision in progress. It has no counter, so progress causes no write."""
    message = name_commit(revision, "in progress; `gitops-ctl status` shows each device")
    return Condition(DELIVERED, "Unknown", DeliveryReason.DELIVERING, message)


def name_commit(commit: str, text: str) -> str:
    """Return a message of the condition Delivered. `commit` is empty if none is known to be its cause."""
    return f"{commit[:12]}: {text}" if commit else text
