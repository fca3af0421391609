"""What a check asks of another device, and what that answers."""

from enum import Enum, auto
from typing import NamedTuple

from gitops_ctl.devices.access.operational.intent import NetworkState


class NeighborQuery(Enum):
    """What a check asks of another device. Once the change is live it logs in: an older session outlives a lost access."""

    LOGIN_BEFORE = auto()
    STATE_BEFORE = auto()
    LOGIN_AFTER = auto()
    STATE_AFTER = auto()
    EXCUSE = auto()
    """The state, within a short time, to see whether a loss was caused there on purpose."""

    @property
    def reads_state(self) -> bool:
        return self not in (NeighborQuery.LOGIN_BEFORE, NeighborQuery.LOGIN_AFTER)

    @property
    def is_urgent(self) -> bool:
        """True if the change is live."""
        return self not in (NeighborQuery.LOGIN_BEFORE, NeighborQuery.STATE_BEFORE)


class NeighborAnswer(NamedTuple):
    """The answer of a device. `state` is None unless it was asked for and read whole. `problem` says what failed.

    Attributes:
        is_held: it came in the session of the history, so the password was not tried.
        is_rejected: the problem is a rejected password.
    """

    has_login: bool
    state: NetworkState | None = None
    problem: str = ""
    is_held: bool = False
    is_rejected: bool = False
