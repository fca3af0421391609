"""Evaluate admission policies in a sandbox process, so that a runaway rule cannot hang the caller."""

from collections.abc import Callable, Mapping, Sequence
from typing import Final, Self

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.sandbox.function import Sandbox
from gitops_ctl.documents.cel.admission_policy import compile_policies
from gitops_ctl.documents.cel.match_resources import AdmissionSubject
from gitops_ctl.documents.shape import ObjectDiagnostic

DEADLINE_S: Final = 5.0


class PolicySandbox:
    """Evaluates policies with a deadline, one object at a time. Use as a context manager.

    Args:
        policies: ValidatingAdmissionPolicies and their bindings.
        params: parameter objects that are available offline, by policy name.
        deadline_s: time limit for all policies on one object.

    Raises:
        Refused: a policy cannot be compiled (code RULE).
    """

    def __init__(
        self,
        policies: Sequence[JsonObject],
        *,
        params: Mapping[str, JsonObject] | None = None,
        deadline_s: float = DEADLINE_S,
    ) -> None:
        objects = list(policies)
        known = dict(params or {})
        self._engine = compile_policies(objects, params=known)
        self._sandbox = Sandbox(_make_evaluator, (objects, known), deadline_s=deadline_s)
        self.timeouts = 0
        """The number of evaluations that returned no result. A retry may succeed."""

    @property
    def server_only(self) -> tuple[str, ...]:
        return self._engine.server_only

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def evaluate(self, subject: AdmissionSubject) -> list[ObjectDiagnostic]:
        """Return the policy violations of an object, or a single diagnostic if evaluation times out."""
        if not self._engine.policies:
            return []
        response = self._sandbox.call(subject)
        if response is not None:
            diagnostics: list[ObjectDiagnostic] = response[0]
            return diagnostics
        self.timeouts += 1
        message = f"the policies did not finish within {self._sandbox.deadline_s:g} s"
        return [ObjectDiagnostic(ErrorCode.RULE, message, hint="simplify the policy, or make the document smaller")]

    def close(self) -> None:
        """Kill the sandbox process."""
        self._sandbox.close()


def _make_evaluator(
    argument: tuple[Sequence[JsonObject], Mapping[str, JsonObject]],
) -> Callable[[AdmissionSubject], list[ObjectDiagnostic]]:
    policies, params = argument
    return compile_policies(policies, params=params).evaluate
