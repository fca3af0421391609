"""A limit on the number of commits that one verification of a history may check."""

import sys
from dataclasses import dataclass


class BudgetExhausted(Exception):
    """Raised when a verification has checked as many commits as its `CommitBudget` allows."""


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
