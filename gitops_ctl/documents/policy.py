"""Admission policies, evaluated before the push: one source text serves `gitops-ctl check` and the API server (ADR 19).

A ValidatingAdmissionPolicy is read as it is (gitops.md, section 5.1): `object`, `oldObject`, `request` and `variables` are
bound.  What only a server can answer, such as parameters, labels of a namespace and who sends a request, makes a policy
server-only: it is listed, not evaluated.  Only the boolean true passes; a failed evaluation is a failed rule unless the policy
says `Ignore`.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, JsonValue, list_at, object_at, objects_at, text_at
from gitops_ctl.core.redact import redact_text
from gitops_ctl.documents.expressions import (
    EvaluationError,
    Expression,
    compile_condition,
    compile_expression,
    names_in,
    written_out,
)
from gitops_ctl.documents.policymatch import Subject, matches, needs_server
from gitops_ctl.documents.problem import Severity
from gitops_ctl.documents.shape import Flaw

_POLICY: Final = "ValidatingAdmissionPolicy"
_BINDING: Final = "ValidatingAdmissionPolicyBinding"
_PARAMS: Final = "params"
_VARIABLES: Final = ("object", "oldObject", "request", "variables", _PARAMS)
_SERVER_WORDS: Final = frozenset({_PARAMS, "authorizer", "namespaceObject", "request.userInfo"})
_MESSAGE_LIMIT: Final = 500


@dataclass(frozen=True, slots=True)
class _Binding:
    match: JsonObject
    denies: bool


@dataclass(frozen=True, slots=True)
class _Validation:
    expression: Expression
    message: str
    message_expression: Expression | None


@dataclass(frozen=True, slots=True)
class Policy:
    """One compiled policy.  `params` stand for its parameter object."""

    name: str
    match: JsonObject
    bindings: tuple[_Binding, ...]
    conditions: tuple[Expression, ...]
    variables: tuple[tuple[str, Expression], ...]
    validations: tuple[_Validation, ...]
    ignores_failures: bool
    params: JsonObject | None = None

    def flaws(self, subject: Subject) -> Iterator[Flaw]:
        """What the policy says against the object: warnings when no binding that is about it denies."""
        if not list_at(self.match, "resourceRules") or not matches(self.match, subject=subject):
            return
        denies = [one.denies for one in self.bindings if matches(one.match, subject=subject)]
        if denies:
            yield from self._flaws(subject, "error" if any(denies) else "warning")

    def _flaws(self, subject: Subject, severity: Severity) -> Iterator[Flaw]:
        binding: dict[str, JsonValue] = {
            "object": subject.tree,
            "oldObject": subject.before,
            "request": subject.request(),
            _PARAMS: self.params,
        }
        try:
            if not all(condition.is_true(binding) for condition in self.conditions):
                return
        except EvaluationError as error:
            yield from self._failed("a match condition", error, severity)
            return
        binding["variables"] = self._variables(binding)
        for number, validation in enumerate(self.validations, start=1):
            try:
                if not validation.expression.is_true(binding):
                    yield Flaw(ErrorCode.RULE, self._message(validation, binding), severity=severity)
            except EvaluationError as error:
                yield from self._failed(f"validation {number}", error, severity)

    def _variables(self, binding: Mapping[str, JsonValue]) -> JsonObject:
        """In order; one that fails is left out, so that only what uses it fails."""
        values: dict[str, JsonValue] = {}
        for name, expression in self.variables:
            try:
                values[name] = expression.value({**binding, "variables": values})
            except EvaluationError:
                continue
        return values

    def _message(self, validation: _Validation, binding: Mapping[str, JsonValue]) -> str:
        text = validation.message
        if validation.message_expression is not None:
            try:
                value = validation.message_expression.value(binding)
                text = value if isinstance(value, str) and value.strip() else text
            except EvaluationError:
                pass
        return redact_text(f"policy {self.name}: {' '.join(text.split())}")[:_MESSAGE_LIMIT]

    def _failed(self, what: str, error: EvaluationError, severity: Severity) -> Iterator[Flaw]:
        if not self.ignores_failures:
            message = f"policy {self.name}: {what} cannot be evaluated: {error}"
            hint = "guard the member with has() in the policy, or correct the document"
            yield Flaw(ErrorCode.RULE, message, hint=hint, severity=severity)


@dataclass(frozen=True, slots=True)
class PolicyEngine:
    """All policies of a folder.

    Attributes:
        server_only: names of policies that only the API server evaluates.
    """

    policies: tuple[Policy, ...] = ()
    server_only: tuple[str, ...] = ()

    def flaws(self, subject: Subject) -> list[Flaw]:
        """What all policies say against one object, by policy."""
        return [flaw for policy in self.policies for flaw in policy.flaws(subject)]


def compile_policies(trees: Iterable[JsonObject], *, params: Mapping[str, JsonObject] | None = None) -> PolicyEngine:
    """Compile the admission policies among the objects; one without a binding among them denies.

    Args:
        params: parameter objects that are known without a server, by the name of their policy.

    Raises:
        Refused: RULE; an expression is no CEL, or uses what is not known here.
    """
    listed = list(trees)
    policies: list[Policy] = []
    server_only: list[str] = []
    for tree in listed:
        if text_at(tree, "kind") != _POLICY:
            continue
        name = text_at(tree, "metadata", "name")
        known = (params or {}).get(name)
        bindings = _bindings(listed, name)
        usable = () if _is_server_only(tree, known) else tuple(one for one in bindings if not needs_server(one.match))
        if len(usable) < len(bindings):
            server_only.append(name)
        if usable:
            policies.append(_compile(tree, bindings=usable, params=known))
    return PolicyEngine(tuple(policies), tuple(server_only))


def _bindings(trees: Iterable[JsonObject], name: str) -> list[_Binding]:
    found = [
        _Binding(object_at(tree, "spec", "matchResources"), "Deny" in list_at(tree, "spec", "validationActions"))
        for tree in trees
        if text_at(tree, "kind") == _BINDING and text_at(tree, "spec", "policyName") == name
    ]
    return found or [_Binding(EMPTY, denies=True)]


def _is_server_only(tree: JsonObject, params: JsonObject | None) -> bool:
    if object_at(tree, "spec", "paramKind") and params is None:
        return True
    words = _SERVER_WORDS if params is None else _SERVER_WORDS - {_PARAMS}
    asks = any(words & names_in(text) for text in _expressions(tree))
    return asks or needs_server(object_at(tree, "spec", "matchConstraints"))


def _expressions(tree: JsonObject) -> Iterator[str]:
    for block in ("matchConditions", "variables", "validations"):
        for entry in objects_at(tree, "spec", block):
            yield text_at(entry, "expression")
            yield text_at(entry, "messageExpression")


def _compile(tree: JsonObject, *, bindings: tuple[_Binding, ...], params: JsonObject | None) -> Policy:
    name = text_at(tree, "metadata", "name")
    try:
        variables, meanings = _variables(tree)
        return Policy(
            name=name,
            match=object_at(tree, "spec", "matchConstraints"),
            bindings=bindings,
            conditions=tuple(
                compile_condition(text_at(entry, "expression"), variables=_VARIABLES)
                for entry in objects_at(tree, "spec", "matchConditions")
            ),
            variables=variables,
            validations=tuple(_validation(entry, meanings) for entry in objects_at(tree, "spec", "validations")),
            ignores_failures=text_at(tree, "spec", "failurePolicy") == "Ignore",
            params=params,
        )
    except Refused as error:
        raise Refused(f"policy {name}: {error.message}", code=error.code, subject=name, hint=error.hint) from error


def _variables(tree: JsonObject) -> tuple[tuple[tuple[str, Expression], ...], dict[str, str]]:
    """Those that are bound, and the texts of those that are written out where they are used: only JSON can be bound."""
    bound: list[tuple[str, Expression]] = []
    meanings: dict[str, str] = {}
    for entry in objects_at(tree, "spec", "variables"):
        name, text = text_at(entry, "name"), written_out(text_at(entry, "expression"), meanings=meanings)
        expression = compile_expression(text, variables=_VARIABLES)
        if expression.gives_json:
            bound.append((name, expression))
        else:
            meanings[f"variables.{name}"] = text
    return tuple(bound), meanings


def _validation(entry: JsonObject, meanings: Mapping[str, str]) -> _Validation:
    text, computed = text_at(entry, "expression"), written_out(text_at(entry, "messageExpression"), meanings=meanings)
    return _Validation(
        compile_condition(written_out(text, meanings=meanings), variables=_VARIABLES),
        text_at(entry, "message") or f"failed expression: {text}",
        compile_expression(computed, variables=_VARIABLES) if computed.strip() else None,
    )
