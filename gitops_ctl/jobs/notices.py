"""What a job wants announced at once when an object changes. `notify` sends it."""

import enum
from dataclasses import dataclass


class Topic(enum.StrEnum):
    """The category of a notification: why a person is needed. The members are ordered most urgent first."""

    EMERGENCY = "Emergency"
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
        """True for a failed rollout, a refused commit, and the start or end of lasting trouble."""
        return self.topic in (Topic.ROLLOUT_FAILED, Topic.COMMIT_REFUSED, Topic.TROUBLE)

    @property
    def must_arrive(self) -> bool:
        """True for a failure or an emergency. Its notification never expires, however long an endpoint is down."""
        return self.is_failure or self.topic is Topic.EMERGENCY

    @property
    def identity(self) -> tuple[str, str, str]:
        """The topic, reason and instance, which identify the problem even if its message changes."""
        return self.topic.value, self.reason, self.instance
