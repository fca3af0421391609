"""What a transport and an account exchange about one login."""

import enum
from collections.abc import Coroutine
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any, Protocol

from gitops_ctl.devices.access.accounts.record import Trial


class LoginAnswer(enum.Enum):
    """What a login showed about its password."""

    UNKNOWN = enum.auto()
    UNPROVEN = enum.auto()
    """The device answered, but may have ignored the password."""
    ACCEPTED = enum.auto()
    REJECTED = enum.auto()


@dataclass(slots=True)
class LoginTurn:
    """The permission to send the password with this fingerprint once. The transport sets `answer`."""

    password: str = ""
    sent_at: float = 0.0
    trial: Trial | None = None
    is_announced: bool = False
    is_gnoi: bool = False
    answer: LoginAnswer = LoginAnswer.UNKNOWN


class LoginTurns(Protocol):
    """Gives one device its turns. `AccountMember` implements and documents it."""

    def submit[T](self, call: Coroutine[Any, Any, T]) -> Future[T]: ...

    async def begin(self, *, is_gnoi: bool = False) -> LoginTurn: ...

    async def finish(self, turn: LoginTurn) -> None: ...

    async def count_rejection(self) -> None: ...

    def require_try_left(self) -> None: ...

    def allow_one_try(self) -> None: ...

    def excuse_rejections(self, since: float) -> None: ...

    def expect_password_change(self) -> None: ...
