"""A test case for one validation rule: a valid object and the invalid ones."""

from dataclasses import dataclass, field
from typing import Any

SHOULD_MATCH = "should match"
"""What the API server says of a pattern."""


@dataclass(frozen=True)
class Case:
    """`good` is accepted; `bad` is rejected with the expected text in the server's response."""

    name: str
    good: dict[str, Any]
    bad: dict[str, Any]
    error: str
    cel: bool = False
    extra_bad: tuple[dict[str, Any], ...] = field(default=())

    @property
    def in_status(self) -> bool:
        return "status" in self.good


_ANSWERS = ("approval", "activationApproval", "preparationInvalidation", "recovery")


def strip_to_creation(obj: dict[str, Any]) -> dict[str, Any]:
    """Return the object as it is created: without status, and without the blocks that respond to a status."""
    spec = {key: value for key, value in obj["spec"].items() if key not in _ANSWERS}
    return {**{key: value for key, value in obj.items() if key != "status"}, "spec": spec}


def has_status_responses(obj: dict[str, Any]) -> bool:
    """Whether the object has blocks that answer to a status."""
    return any(name in obj["spec"] for name in _ANSWERS)
