"""Find the reasons and phases that the source can report.

A word counts if it reaches something that is named `reason` or `phase`: an enum, a Literal type, a variable, a key or a
parameter, or if a tuple pairs it with a message. The search follows constants and return values by name, so it needs no imports and no type checker.
"""

import ast
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path

_WORD = re.compile(r"(?!(True|False|Normal|Warning)$)(?=.*[a-z])[A-Z][A-Za-z0-9]+")
_HOLDER = re.compile(r"(?i).*(reason|phase)s?")
_Function = ast.FunctionDef | ast.AsyncFunctionDef


def find_reasons(sources: Mapping[Path, str]) -> dict[str, str]:
    """Return each reason and phase in the given modules, with one `file:line` that has it."""
    trees = {path: list(ast.walk(ast.parse(text))) for path, text in sources.items()}
    index = _NameIndex(trees)
    return {
        word: f"{path}:{value.lineno}"
        for path, nodes in trees.items()
        for node in nodes
        for value in _find_reported_values(node, index)
        for word in index.evaluate(value, path)
    }


class _NameIndex:
    """The parameters, constants and return values of all modules, by bare name."""

    def __init__(self, trees: Mapping[Path, list[ast.AST]]) -> None:
        self.positions: dict[str, set[int]] = defaultdict(set)
        self._values: dict[str, dict[Path, list[ast.expr]]] = defaultdict(lambda: defaultdict(list))
        for path, nodes in trees.items():
            for node in nodes:
                self._add(node, path)

    def _add(self, node: ast.AST, path: Path) -> None:
        if isinstance(node, _Function):
            self._add_parameters(node.name, _list_parameters(node))
            returns = [inner.value for inner in ast.walk(node) if isinstance(inner, ast.Return) and inner.value]
            self._values[node.name][path] += returns
        elif isinstance(node, ast.ClassDef):
            fields = [_get_name(item.target) for item in node.body if isinstance(item, ast.AnnAssign)]
            constructors = [item for item in node.body if isinstance(item, _Function) and item.name == "__init__"]
            self._add_parameters(node.name, _list_parameters(constructors[0]) if constructors else fields)
        for target, value in _list_assignments(node):
            if _get_name(target).isupper():
                self._values[_get_name(target)][path].append(value)

    def _add_parameters(self, callee: str, names: list[str]) -> None:
        self.positions[callee].update(position for position, name in enumerate(names) if _HOLDER.fullmatch(name))

    def evaluate(self, node: ast.expr, path: Path, followed: frozenset[str] = frozenset()) -> Iterator[str]:
        """Yield the words that an expression can evaluate to."""
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and _WORD.fullmatch(node.value):
            yield node.value
        for part in _list_alternatives(node):
            yield from self.evaluate(part, path, followed)
        name = _get_name(node.func) if isinstance(node, ast.Call) else _get_name(node)
        if name in self._values and name not in followed and (name.isupper() or isinstance(node, ast.Call)):
            modules = self._values[name]
            if path in modules:
                origin = path
            elif len(modules) == 1:
                (origin,) = modules
            else:  # it is not known which of several modules the name comes from
                return
            for value in modules[origin]:
                yield from self.evaluate(value, origin, followed | {name})


def _find_reported_values(node: ast.AST, index: _NameIndex) -> Iterator[ast.expr]:
    match node:
        case ast.ClassDef(name=name, bases=[base]) if _HOLDER.fullmatch(name) and _get_name(base).endswith("Enum"):
            yield from (item.value for item in node.body if isinstance(item, ast.Assign))
        case ast.Call(func=callee, args=arguments, keywords=keywords):
            positions = index.positions.get(_get_name(callee), ())
            yield from (arguments[position] for position in positions if position < len(arguments))
            yield from (keyword.value for keyword in keywords if _HOLDER.fullmatch(keyword.arg or ""))
        case ast.Dict(keys=keys, values=values):
            named = zip(keys, values, strict=True)
            yield from (v for k, v in named if isinstance(k, ast.Constant) and _HOLDER.fullmatch(str(k.value)))
        case ast.Tuple(elts=[*_, word, ast.Constant(value=str(message))]) if message.count(" ") > 1:
            yield word
        case ast.Return(value=ast.Tuple(elts=[*_, word, ast.JoinedStr() | ast.Attribute()])):
            yield word
        case ast.AnnAssign(target=target) if _HOLDER.fullmatch(_get_name(target)):
            yield node.annotation
    yield from (value for target, value in _list_assignments(node) if _HOLDER.fullmatch(_get_name(target)))


def _list_assignments(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr]]:
    if isinstance(node, ast.AnnAssign | ast.NamedExpr) and node.value:
        yield node.target, node.value
    elif isinstance(node, ast.Assign):
        target = node.targets[0]
        if not isinstance(target, ast.Tuple):
            yield target, node.value
            return
        for value in _list_alternatives(node.value) if isinstance(node.value, ast.IfExp) else [node.value]:
            if isinstance(value, ast.Tuple):
                yield from zip(target.elts, value.elts, strict=False)


def _list_alternatives(node: ast.expr) -> list[ast.expr]:  # noqa: PLR0911 - one for each form
    match node:
        case ast.IfExp(body=body, orelse=orelse):
            return [body, orelse]
        case ast.BoolOp(values=values) | ast.Dict(values=values):
            return values
        case ast.BinOp(left=left, op=ast.BitOr(), right=right):
            return [left, right]
        case ast.Subscript(value=ast.Name(id="Literal"), slice=choices):
            return choices.elts if isinstance(choices, ast.Tuple) else [choices]
        case ast.Subscript(value=mapping):
            return [mapping]
        case ast.Call(func=ast.Attribute(value=mapping, attr="get"), args=[_, *default]):
            return [mapping, *default]
    return []


def _list_parameters(function: _Function) -> list[str]:
    return [argument.arg for argument in function.args.args if argument.arg not in ("self", "cls")]


def _get_name(node: ast.expr) -> str:
    return node.id if isinstance(node, ast.Name) else node.attr if isinstance(node, ast.Attribute) else ""
