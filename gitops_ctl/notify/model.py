"""Immutable values of notifications."""

import enum
from dataclasses import dataclass
from datetime import datetime
from typing import Self

from gitops_ctl.core.canonical import digest
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str


class Topic(enum.StrEnum):
    """The category of a notification: why a person is needed. The members are ordered most urgent first."""

    ROLLOUT_FAILED = "RolloutFailed"
    COMMIT_REFUSED = "CommitRefused"
    TROUBLE = "Trouble"
    APPROVAL_WAITING = "ApprovalWaiting"
    DRIFT = "Drift"
    TEST = "Test"


@dataclass(frozen=True, slots=True)
class NotifiedProblem:
    """A problem of one object that needs a person, and so is worth a notification.

    Attributes:
        instance: distinguishes it from other problems with this topic and reason, for example by a commit.
        url: a page on which to act.
        is_shared: many objects have it for one cause, so it is announced once for their namespace.
        is_ended: this announces the end of lasting trouble.
    """

    topic: Topic
    reason: str
    message: str
    instance: str = ""
    url: str = ""
    is_shared: bool = False
    is_ended: bool = False

    @property
    def is_failure(self) -> bool:
        """True for a failed rollout, a refused commit, and the start or end of lasting trouble.

        Such a notification never expires, however long an endpoint is down.
        """
        return self.topic in (Topic.ROLLOUT_FAILED, Topic.COMMIT_REFUSED, Topic.TROUBLE)

    @property
    def identity(self) -> tuple[str, str, str]:
        """The topic, reason and instance, which identify the problem even if its message changes."""
        return self.topic.value, self.reason, self.instance


@dataclass(frozen=True, slots=True)
class NotificationSubject:
    """The object that has a problem."""

    api_version: str
    kind: str
    key: NamespacedName
    uid: str

    @classmethod
    def from_object(cls, obj: JsonObject) -> Self:
        key = NamespacedName.from_object(obj)
        return cls(get_str(obj, "apiVersion"), get_str(obj, "kind"), key, get_str(obj, "metadata", "uid"))


@dataclass(frozen=True, slots=True)
class Notification:
    """A notification to deliver: a problem, the object that has it, and when it was noticed."""

    subject: NotificationSubject
    problem: NotifiedProblem
    time: datetime

    @property
    def fingerprint(self) -> str:
        """A digest of the problem and its object, or its namespace if it is shared. It is the same in every manager."""
        owner = self.subject.key.namespace if self.problem.is_shared else self.subject.uid
        return shorten_digest([owner, *self.problem.identity])

    @property
    def id(self) -> str:
        """A digest of the fingerprint and the time, which is the same for each attempt to deliver this notification."""
        ending = ["ended"] if self.problem.is_ended else []
        return shorten_digest([self.fingerprint, self.time.isoformat(), *ending])


def shorten_digest(parts: list[str]) -> str:
    """Return 32 hex digits that identify `parts`."""
    return digest(parts)[-32:]
