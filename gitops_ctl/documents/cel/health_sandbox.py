"""Evaluate user-supplied CEL health checks in a sandbox process, so that they cannot hang the manager."""

from collections.abc import Callable, Mapping, Sequence
from threading import Lock
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.sandbox.function import Sandbox
from gitops_ctl.documents.cel.errors import EvaluationError

DEADLINE_S: Final = 2.0

_Request = tuple[tuple[str, ...], Mapping[str, JsonValue]]


class HealthSandbox:
    """A thread-safe CEL sandbox that evaluates one request at a time. Close it when done."""

    def __init__(self, *, deadline_s: float = DEADLINE_S) -> None:
        """Create the sandbox. `deadline_s` is the time limit for all conditions of one request together."""
        self._sandbox = Sandbox(_make_evaluator, None, deadline_s=deadline_s)
        self._lock = Lock()

    def find_first_true(self, conditions: Sequence[str], binding: Mapping[str, JsonValue]) -> int | None:
        """Evaluate CEL conditions in order with the variables in `binding`. Return the first true one's index, or None.

        Raises:
            EvaluationError: a condition before it is invalid or failed, or the time or memory limit was exceeded.
        """
        with self._lock:
            response = self._sandbox.call((tuple(conditions), binding))
        if response is None:
            raise EvaluationError(f"exceeded the time limit of {self._sandbox.deadline_s:g} s or the memory limit")
        result = response[0]
        if isinstance(result, str):
            raise EvaluationError(result)
        index: int | None = result
        return index

    def close(self) -> None:
        """Kill the sandbox process."""
        with self._lock:
            self._sandbox.close()


def _make_evaluator(_nothing: object) -> Callable[[_Request], int | str | None]:
    # Only the child needs the engine.
    from gitops_ctl.documents.cel.expressions import CelExpression, compile_condition  # noqa: PLC0415

    compiled: dict[tuple[str, tuple[str, ...]], CelExpression] = {}

    def answer(request: _Request) -> int | str | None:
        conditions, binding = request
        names = tuple(sorted(binding))
        for index, text in enumerate(conditions):
            try:
                if len(compiled) > 1000:
                    compiled.clear()
                expression = compiled.get((text, names)) or compiled.setdefault(
                    (text, names), compile_condition(text, variables=names)
                )
                if expression.is_true(binding):
                    return index
            except EvaluationError as error:
                return str(error)
            except Refused as error:
                return error.message
        return None

    return answer
