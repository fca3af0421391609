"""The number of commits that one call may verify."""

import sys
from dataclasses import dataclass


class BudgetExhausted(Exception):
    """The call has reached its commit limit."""


@dataclass(slots=True)
class CommitBudget:
    """Counts verified commits against a limit."""

    limit: int = sys.maxsize
    used: int = 0

    @property
    def is_exhausted(self) -> bool:
        return self.used >= self.limit

    def require(self) -> None:
        """Raise BudgetExhausted unless another commit may be verified."""
        if self.is_exhausted:
            raise BudgetExhausted

    def charge(self) -> None:
        self.used = min(self.used + 1, self.limit)
