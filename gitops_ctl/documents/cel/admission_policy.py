"""Evaluate ValidatingAdmissionPolicies locally, so one policy serves both `gitops-ctl check` and the server.

`object`, `oldObject`, `request` and `variables` are bound. A policy that needs the server, for parameters, namespace
labels or the requesting user, is listed as server-only and not evaluated. Only the boolean true passes. An evaluation
error is a violation unless the failure policy is `Ignore`.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.documents.cel.errors import EvaluationError
from gitops_ctl.documents.cel.expressions import (
    CelExpression,
    compile_condition,
    compile_expression,
    find_names,
    inline_variables,
)
from gitops_ctl.documents.cel.match_resources import AdmissionSubject, matches, needs_server
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.shape import ObjectDiagnostic

_POLICY: Final = "ValidatingAdmissionPolicy"
_BINDING: Final = "ValidatingAdmissionPolicyBinding"
_PARAMS: Final = "params"
_VARIABLES: Final = ("object", "oldObject", "request", "variables", _PARAMS)
_SERVER_ONLY_NAMES: Final = frozenset({_PARAMS, "authorizer", "namespaceObject", "request.userInfo"})
_MESSAGE_LIMIT: Final = 500


@dataclass(frozen=True, slots=True)
class _Binding:
    match: JsonObject
    denies: bool


@dataclass(frozen=True, slots=True)
class _Validation:
    expression: CelExpression
    message: str
    message_expression: CelExpression | None


@dataclass(frozen=True, slots=True)
class AdmissionPolicy:
    """A ValidatingAdmissionPolicy with its bindings, compiled for local use. `params` is its parameter object."""

    name: str
    match: JsonObject
    bindings: tuple[_Binding, ...]
    conditions: tuple[CelExpression, ...]
    variables: tuple[tuple[str, CelExpression], ...]
    validations: tuple[_Validation, ...]
    ignores_failures: bool
    params: JsonObject | None = None

    def evaluate(self, subject: AdmissionSubject) -> Iterator[ObjectDiagnostic]:
        """Yield the object's violations. They are warnings unless a matching binding has the action `Deny`."""
        if not get_list(self.match, "resourceRules") or not matches(self.match, subject=subject):
            return
        denies = [
            policy_binding.denies for policy_binding in self.bindings if matches(policy_binding.match, subject=subject)
        ]
        if denies:
            yield from self._run_validations(subject, "error" if any(denies) else "warning")

    def _run_validations(self, subject: AdmissionSubject, severity: Severity) -> Iterator[ObjectDiagnostic]:
        binding: dict[str, JsonValue] = {
            "object": subject.obj,
            "oldObject": subject.before,
            "request": subject.build_request(),
            _PARAMS: self.params,
        }
        try:
            if not all(condition.is_true(binding) for condition in self.conditions):
                return
        except EvaluationError as error:
            yield from self._report_failure("a match condition", error, severity)
            return
        binding["variables"] = self._evaluate_variables(binding)
        for number, validation in enumerate(self.validations, start=1):
            try:
                if not validation.expression.is_true(binding):
                    yield ObjectDiagnostic(ErrorCode.RULE, self._format_message(validation, binding), severity=severity)
            except EvaluationError as error:
                yield from self._report_failure(f"validation {number}", error, severity)

    def _evaluate_variables(self, binding: Mapping[str, JsonValue]) -> JsonObject:
        """Evaluate the variables in order. Omit one that fails, so that only the expressions that use it fail."""
        values: dict[str, JsonValue] = {}
        for name, expression in self.variables:
            try:
                values[name] = expression.evaluate({**binding, "variables": values})
            except EvaluationError:
                continue
        return values

    def _format_message(self, validation: _Validation, binding: Mapping[str, JsonValue]) -> str:
        text = validation.message
        if validation.message_expression is not None:
            try:
                value = validation.message_expression.evaluate(binding)
                text = value if isinstance(value, str) and value.strip() else text
            except EvaluationError:
                pass
        return redact_text(f"policy {self.name}: {' '.join(text.split())}")[:_MESSAGE_LIMIT]

    def _report_failure(self, what: str, error: EvaluationError, severity: Severity) -> Iterator[ObjectDiagnostic]:
        if not self.ignores_failures:
            message = f"policy {self.name}: {what} cannot be evaluated: {error}"
            hint = "guard the field with has() in the policy, or correct the document"
            yield ObjectDiagnostic(ErrorCode.RULE, message, hint=hint, severity=severity)


@dataclass(frozen=True, slots=True)
class PolicyEngine:
    """A set of compiled policies.

    Attributes:
        server_only: the names of the policies that only the API server can evaluate.
    """

    policies: tuple[AdmissionPolicy, ...] = ()
    server_only: tuple[str, ...] = ()

    def evaluate(self, subject: AdmissionSubject) -> list[ObjectDiagnostic]:
        """Return the object's violations of all policies, in policy order."""
        return [diagnostic for policy in self.policies for diagnostic in policy.evaluate(subject)]


def compile_policies(
    manifests: Iterable[JsonObject], *, params: Mapping[str, JsonObject] | None = None
) -> PolicyEngine:
    """Compile the ValidatingAdmissionPolicies and their bindings among the objects, for local evaluation.

    A policy without a binding denies. One that needs the API server is listed as server-only.

    Args:
        params: parameter objects that are available offline, by policy name.

    Raises:
        Refused: an expression is not valid CEL or uses an unsupported name (code RULE).
    """
    objects = list(manifests)
    policies: list[AdmissionPolicy] = []
    server_only: list[str] = []
    for obj in objects:
        if get_str(obj, "kind") != _POLICY:
            continue
        name = get_str(obj, "metadata", "name")
        known = (params or {}).get(name)
        bindings = _find_bindings(objects, name)
        usable = (
            ()
            if _is_server_only(obj, known)
            else tuple(policy_binding for policy_binding in bindings if not needs_server(policy_binding.match))
        )
        if len(usable) < len(bindings):
            server_only.append(name)
        if usable:
            policies.append(_compile(obj, bindings=usable, params=known))
    return PolicyEngine(tuple(policies), tuple(server_only))


def _find_bindings(manifests: Iterable[JsonObject], name: str) -> list[_Binding]:
    bindings = [
        _Binding(get_object(obj, "spec", "matchResources"), "Deny" in get_list(obj, "spec", "validationActions"))
        for obj in manifests
        if get_str(obj, "kind") == _BINDING and get_str(obj, "spec", "policyName") == name
    ]
    return bindings or [_Binding(EMPTY, denies=True)]


def _is_server_only(obj: JsonObject, params: JsonObject | None) -> bool:
    if get_object(obj, "spec", "paramKind") and params is None:
        return True
    names = _SERVER_ONLY_NAMES if params is None else _SERVER_ONLY_NAMES - {_PARAMS}
    uses_server = any(names & find_names(text) for text in _list_expressions(obj))
    return uses_server or needs_server(get_object(obj, "spec", "matchConstraints"))


def _list_expressions(obj: JsonObject) -> Iterator[str]:
    for block in ("matchConditions", "variables", "validations"):
        for entry in get_objects(obj, "spec", block):
            yield get_str(entry, "expression")
            yield get_str(entry, "messageExpression")


def _compile(obj: JsonObject, *, bindings: tuple[_Binding, ...], params: JsonObject | None) -> AdmissionPolicy:
    name = get_str(obj, "metadata", "name")
    try:
        variables, inlined = _compile_variables(obj)
        return AdmissionPolicy(
            name=name,
            match=get_object(obj, "spec", "matchConstraints"),
            bindings=bindings,
            conditions=tuple(
                compile_condition(get_str(entry, "expression"), variables=_VARIABLES)
                for entry in get_objects(obj, "spec", "matchConditions")
            ),
            variables=variables,
            validations=tuple(_compile_validation(entry, inlined) for entry in get_objects(obj, "spec", "validations")),
            ignores_failures=get_str(obj, "spec", "failurePolicy") == "Ignore",
            params=params,
        )
    except Refused as error:
        raise Refused(f"policy {name}: {error.message}", code=error.code, subject=name, hint=error.hint) from error


def _compile_variables(obj: JsonObject) -> tuple[tuple[tuple[str, CelExpression], ...], dict[str, str]]:
    """Compile a policy's variables. Return (name, expression) pairs, and the source text of the other variables.

    The others have a type that is not JSON, so they are inlined into the expressions that use them.
    """
    bound: list[tuple[str, CelExpression]] = []
    inlined: dict[str, str] = {}
    for entry in get_objects(obj, "spec", "variables"):
        name = get_str(entry, "name")
        text = inline_variables(get_str(entry, "expression"), definitions=inlined)
        expression = compile_expression(text, variables=_VARIABLES)
        if expression.returns_json:
            bound.append((name, expression))
        else:
            inlined[f"variables.{name}"] = text
    return tuple(bound), inlined


def _compile_validation(entry: JsonObject, inlined: Mapping[str, str]) -> _Validation:
    text = get_str(entry, "expression")
    computed = inline_variables(get_str(entry, "messageExpression"), definitions=inlined)
    return _Validation(
        compile_condition(inline_variables(text, definitions=inlined), variables=_VARIABLES),
        get_str(entry, "message") or f"failed expression: {text}",
        compile_expression(computed, variables=_VARIABLES) if computed.strip() else None,
    )
