"""The outcome of a call that changes a device: accepted, rejected or unknown.

Anything that a response does not prove is `CallUnknown`. The worker then observes the device, and never sends the call
again.
"""

from dataclasses import dataclass
from typing import TypeAlias


@dataclass(frozen=True, slots=True)
class CallAccepted:
    """The device accepted a call that changes it.

    Attributes:
        version: the exact software version that an install added; empty for other calls.
        sent_bytes: the bytes of file content that were sent; 0 if the device already had the package.
    """

    version: str = ""
    sent_bytes: int = 0


@dataclass(frozen=True, slots=True)
class CallRejected:
    """The device rejected the call.

    Attributes:
        kind: the service's error type (`TOO_LARGE`, `NON_EXISTENT_VERSION`), or the name of a gRPC status.
        message: a human-readable description.
        sent_bytes: the content that was sent before the rejection.
    """

    kind: str
    message: str
    sent_bytes: int = 0


@dataclass(frozen=True, slots=True)
class CallUnknown:
    """The call may or may not have taken effect.

    Attributes:
        message: what ended the call.
        sent_bytes: the content that was sent.
        completed: all content and the end of the transfer were sent; only the result is missing.
    """

    message: str
    sent_bytes: int = 0
    completed: bool = False


CallOutcome: TypeAlias = CallAccepted | CallRejected | CallUnknown
