"""The `Wait` record of the web UI: what an object waits for, and the steps that a person can take to clear it."""

from dataclasses import dataclass, replace
from typing import Self

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.next_step import NextStep


@dataclass(frozen=True, slots=True)
class Wait:
    """One reason why an object is not ready or needs attention, with the steps that a person can take.

    Attributes:
        item: the summary of the object.
        steps: empty if no person is needed: it progresses unattended, or waits for another object.
        is_failure: something went wrong, as opposed to a decision that is due.
        commit: the commit that was rejected, or that failed.
    """

    item: JsonObject
    reason: str
    message: str
    steps: tuple[NextStep, ...] = ()
    is_failure: bool = False
    since: str = ""
    commit: str = ""

    @property
    def needs_file(self) -> bool:
        return any(step.needs_file for step in self.steps)

    def with_file(self, file: str) -> Self:
        return replace(self, steps=tuple(step.with_file(file) for step in self.steps))
