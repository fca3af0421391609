"""The syntax tree of HCL expressions and templates, and how each node evaluates."""

import difflib
import operator
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from fractions import Fraction
from typing import Any, Final, TypeAlias

from gitops_ctl.documents.nac.hcl.values import (
    CHARACTERS_PER_STEP,
    Budget,
    HclError,
    Number,
    SpelledValue,
    UnsupportedError,
    build_identity,
    check_text_length,
    describe_type,
    drop_spelling,
    format_value,
    get_element,
    list_entries,
    normalize_number,
    to_bool,
    to_list,
    to_number,
    to_text,
)

Function: TypeAlias = Callable[[Budget, list[Any]], Any]


@dataclass(slots=True)
class Scope:
    """The variables and functions that an expression can refer to, and its step budget."""

    variables: dict[str, Any]
    functions: Mapping[str, Function]
    budget: Budget


@dataclass(slots=True)
class Expression:
    """A node of the syntax tree, at an offset in its source text."""

    offset: int

    def evaluate(self, scope: Scope, convert: Callable[[Any], Any] | None = None) -> Any:
        """Compute the value and apply `convert`, if given. An HclError without an offset gets that of this node."""
        try:
            value = self.compute(scope)
            return value if convert is None else convert(value)
        except HclError as error:
            if error.offset is None:
                error.offset = self.offset
            raise

    def compute(self, scope: Scope) -> Any:
        raise NotImplementedError


@dataclass(slots=True)
class Literal(Expression):
    """A number, string, bool or null."""

    value: Any

    def compute(self, scope: Scope) -> Any:
        return self.value


@dataclass(slots=True)
class Variable(Expression):
    """A reference to a variable by its name."""

    name: str

    def compute(self, scope: Scope) -> Any:
        if self.name not in scope.variables:
            raise HclError(f"the variable {self.name!r} is not defined")
        return scope.variables[self.name]


@dataclass(slots=True)
class Attribute(Expression):
    """The HCL expression `target.name`, which reads a key of a mapping."""

    target: Expression
    name: str

    def compute(self, scope: Scope) -> Any:
        target = self.target.evaluate(scope)
        if not isinstance(target, dict):
            raise HclError(f"{describe_type(target)} has no attribute {self.name!r}")
        if self.name not in target:
            raise HclError(f"the mapping has no attribute {self.name!r}")
        return target[self.name]


@dataclass(slots=True)
class Index(Expression):
    """The HCL expression `target[key]`, which reads an element of a list or a mapping."""

    target: Expression
    key: Expression

    def compute(self, scope: Scope) -> Any:
        return get_element(self.target.evaluate(scope), self.key.evaluate(scope))


SPLAT_ITEM: Final = "*"


@dataclass(slots=True)
class Splat(Expression):
    """The HCL splat `target[*].rest`, which evaluates `each` for every element of `target` and returns a list.

    `each` refers to the element as the variable `SPLAT_ITEM`. `weight` is the number of steps that one element costs.
    """

    target: Expression
    each: Expression
    weight: int

    def compute(self, scope: Scope) -> Any:
        target = self.target.evaluate(scope)
        elements = target if isinstance(target, list) else [] if target is None else [target]
        loop = Loop("", SPLAT_ITEM, Literal(self.offset, elements), self.weight)
        return [self.each.evaluate(inner) for inner in loop.iterate(scope)]


@dataclass(slots=True)
class ListConstructor(Expression):
    """`[a, b]`."""

    elements: list[Expression]

    def compute(self, scope: Scope) -> Any:
        return [element.evaluate(scope) for element in self.elements]


@dataclass(slots=True)
class MappingConstructor(Expression):
    """`{a = b}`."""

    entries: list[tuple[Expression, Expression]]

    def compute(self, scope: Scope) -> Any:
        return {key.evaluate(scope, to_text): value.evaluate(scope) for key, value in self.entries}


@dataclass(slots=True)
class Unary(Expression):
    """`-a` or `!a`."""

    symbol: str
    operand: Expression

    def compute(self, scope: Scope) -> Any:
        if self.symbol == "!":
            return not self.operand.evaluate(scope, to_bool)
        return -self.operand.evaluate(scope, to_number)


def _divide(left: Number, right: Number) -> Number:
    if right == 0:
        raise UnsupportedError("division by zero")
    return Fraction(left, right)


def _take_remainder(left: Number, right: Number) -> Number:
    """Return `left % right` with the sign of `left`, as in Go. If `right` is 0, return `left`."""
    return left if right == 0 else left - right * int(Fraction(left, right))


_ARITHMETIC: Final[dict[str, Callable[[Number, Number], Number]]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": _divide,
    "%": _take_remainder,
}
_COMPARISONS: Final = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


@dataclass(slots=True)
class Binary(Expression):
    """An operator between two operands."""

    symbol: str
    left: Expression
    right: Expression

    def compute(self, scope: Scope) -> Any:
        if self.symbol == "&&":
            return self.left.evaluate(scope, to_bool) and self.right.evaluate(scope, to_bool)
        if self.symbol == "||":
            return self.left.evaluate(scope, to_bool) or self.right.evaluate(scope, to_bool)
        if self.symbol in ("==", "!="):
            operands = self.left.evaluate(scope, drop_spelling), self.right.evaluate(scope, drop_spelling)
            if type(operands[0]) is type(operands[1]) or None not in operands:
                scope.budget.spend_deep(operands[0])
                scope.budget.spend_deep(operands[1])
                return (build_identity(operands[0]) == build_identity(operands[1])) == (self.symbol == "==")
            return self.symbol == "!="
        left = self.left.evaluate(scope, to_number)
        right = self.right.evaluate(scope, to_number)
        if self.symbol in _COMPARISONS:
            return _COMPARISONS[self.symbol](left, right)
        return normalize_number(_ARITHMETIC[self.symbol](left, right))


def _attempt(expression: Expression, scope: Scope) -> tuple[bool, Any]:
    """Evaluate an expression. Return True and its value, or False and its error. UnsupportedError is not caught."""
    try:
        return True, expression.evaluate(scope)
    except UnsupportedError:
        raise
    except HclError as error:
        return False, error


@dataclass(slots=True)
class Conditional(Expression):
    """`condition ? a : b`."""

    condition: Expression
    if_true: Expression
    if_false: Expression

    def compute(self, scope: Scope) -> Any:
        chosen = self.if_true
        other = self.if_false
        if not self.condition.evaluate(scope, to_bool):
            chosen, other = other, chosen
        value = chosen.evaluate(scope)
        if not isinstance(value, (int, float, Fraction)):
            return value
        # Both results have one type, so a number or bool becomes a string if the other result is one.
        try:
            return format_value(value) if isinstance(other.evaluate(scope), str) else value
        except HclError:
            scope.budget.spend(0)
            return value


@dataclass(slots=True)
class Call(Expression):
    """`name(arguments)`. With `expand`, the last argument is a list of further arguments."""

    name: str
    arguments: list[Expression]
    expand: bool

    def compute(self, scope: Scope) -> Any:
        if self.name in ("try", "can"):
            return self._compute_lazily(scope)
        function = scope.functions.get(self.name)
        if function is None:
            close = difflib.get_close_matches(self.name, scope.functions, n=1, cutoff=0.8)
            suggestion = f"; did you mean {close[0]}?" if close else ""
            raise UnsupportedError(f"the function {self.name} is not supported{suggestion}")
        values = [argument.evaluate(scope) for argument in self.arguments]
        if self.expand:
            scope.budget.spend_shallow(values[-1])
            values.extend(to_list(values.pop()))
        # Only a number keeps its spelling, so that `coalesce` sees a null and `tostring` gives "true".
        values = [item.value if type(item) is SpelledValue and item.text.isalpha() else item for item in values]
        try:
            return function(scope.budget, values)
        except HclError as error:
            raise type(error)(f"{self.name}(): {error}") from None

    def _compute_lazily(self, scope: Scope) -> Any:
        if self.expand or not self.arguments or (self.name == "can" and len(self.arguments) > 1):
            raise UnsupportedError(f"{self.name}() has the wrong number of arguments")
        for argument in self.arguments:
            succeeded, value = _attempt(argument, scope)
            if self.name == "can":
                return succeeded
            if succeeded:
                return value
        raise HclError(f"no argument of try() has a value; the last one: {value}")


@dataclass(slots=True)
class Loop:
    """`for key, value in collection`. `weight` is the number of steps that one iteration costs."""

    key_name: str
    value_name: str
    collection: Expression
    weight: int = 1

    def iterate(self, scope: Scope) -> Iterator[Scope]:
        """Yield a child scope once for each element of the collection. It is one object, with the variables updated."""
        collection = self.collection.evaluate(scope)
        entries = Literal(self.collection.offset, collection).evaluate(scope, list_entries)
        scope.budget.spend(len(collection) * self.weight)
        inner = Scope(dict(scope.variables), scope.functions, scope.budget)
        for key, value in entries:
            inner.variables[self.key_name] = key
            inner.variables[self.value_name] = value
            yield inner


@dataclass(slots=True)
class For(Expression):
    """`[for ...: value if condition]`, or `{for ...: key => value}`. With `group`, values of one key form a list."""

    loop: Loop
    key: Expression | None
    value: Expression
    condition: Expression | None
    group: bool

    def compute(self, scope: Scope) -> Any:
        condition = self.condition
        scopes = (inner for inner in self.loop.iterate(scope) if not condition or condition.evaluate(inner, to_bool))
        if self.key is None:
            return [self.value.evaluate(inner) for inner in scopes]
        result: dict[str, Any] = {}
        for inner in scopes:
            key = self.key.evaluate(inner, to_text)
            value = self.value.evaluate(inner)
            if self.group:
                result.setdefault(key, []).append(value)
            elif key in result:
                raise HclError(f"two elements have the key {key[:80]!r}; write ... after the value to group them")
            else:
                result[key] = value
        return result


@dataclass(slots=True)
class Cached(Expression):
    """Wraps an expression, and reuses its last value while the variables `names` are the same objects.

    Templates for a network fabric filter `GLOBAL.devices` for every device, which would take quadratic time.
    """

    expression: Expression
    names: tuple[str, ...]
    last: tuple[list[Any], Any] | None = None

    def compute(self, scope: Scope) -> Any:
        inputs = [scope.variables.get(name, self) for name in self.names]
        if self.last is None or not all(map(operator.is_, inputs, self.last[0], strict=False)):
            self.last = inputs, self.expression.evaluate(scope)
        return self.last[1]


@dataclass(slots=True)
class Text:
    """Literal text of a template."""

    offset: int
    text: str


@dataclass(slots=True)
class Interpolation:
    """`${expression}`. `names` are the variables outside the template that its value comes from."""

    offset: int
    expression: Expression
    names: tuple[str, ...]


@dataclass(slots=True)
class IfDirective:
    """`%{ if }`, with or without `%{ else }`."""

    condition: Expression
    if_true: list[Part]
    if_false: list[Part]


@dataclass(slots=True)
class ForDirective:
    """`%{ for }`."""

    loop: Loop
    body: list[Part]


Part: TypeAlias = Text | Interpolation | IfDirective | ForDirective


class Output:
    """Rendered text in pieces, each with the part of the template that wrote it."""

    def __init__(self) -> None:
        self.pieces: list[str] = []
        self.parts: list[Text | Interpolation] = []
        self._length = 0

    def write(self, parts: list[Part], scope: Scope) -> None:
        for part in parts:
            if isinstance(part, IfDirective):
                self.write(part.if_true if part.condition.evaluate(scope, to_bool) else part.if_false, scope)
            elif isinstance(part, ForDirective):
                self._write_loop(part, scope)
            else:
                piece = part.text if isinstance(part, Text) else part.expression.evaluate(scope, format_value)
                self._length += len(piece)
                check_text_length(self._length)
                scope.budget.spend(len(piece) // CHARACTERS_PER_STEP)
                self.pieces.append(piece)
                self.parts.append(part)

    def _write_loop(self, directive: ForDirective, scope: Scope) -> None:
        try:
            for inner in directive.loop.iterate(scope):
                self.write(directive.body, inner)
        except HclError as error:
            if error.offset is None:
                error.offset = directive.loop.collection.offset
            raise


@dataclass(slots=True)
class Template(Expression):
    """Text with interpolations and directives. A template that is one interpolation keeps the type of its value."""

    parts: list[Part]

    def compute(self, scope: Scope) -> Any:
        if len(self.parts) == 1 and isinstance(self.parts[0], Interpolation):
            return self.parts[0].expression.evaluate(scope)
        return "".join(self.render(scope).pieces)

    def render(self, scope: Scope) -> Output:
        output = Output()
        output.write(self.parts, scope)
        return output
