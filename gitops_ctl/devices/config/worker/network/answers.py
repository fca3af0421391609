"""What a check asks of another device, and what that answers."""

from enum import Enum, auto
from typing import NamedTuple

from gitops_ctl.devices.access.operational.intent import NetworkState


class NeighborQuery(Enum):
    """What a check asks of another device. Each takes a new login: an older session outlives a change of access."""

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
    """The answer of a device. `state` is None unless it was asked for and read whole. `problem` says what failed."""

    has_login: bool
    state: NetworkState | None = None
    problem: str = ""
