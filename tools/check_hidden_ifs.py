"""Reject loops that hide an `if`: a reader must still follow the decision, but the complexity lint does not count it.

Run `python -m tools.check_hidden_ifs [PATH..]`. Without a path, it checks the package and the tools.
"""

import ast
import sys
from collections.abc import Iterator, Sequence
from enum import Enum
from pathlib import Path

ROOT = Path(__file__).parent.parent
CHECKED_DIRECTORIES = ("gitops_ctl", "tools")
EMPTY_VALUES = {"()", "[]", "{}", "''", "b''", "set()", "frozenset()"}
ONE_ITEM_SLICES = {":1", "0:1", "-1:"}


class HiddenIf(Enum):
    """A way to hide an `if`, with its fix."""

    CONDITIONAL_ITEMS = "loop over `xs if condition else ()`: test the condition with an `if` before the loop"
    ONE_ITEM_SLICE = "loop over a slice of one item: write `if xs:`, and take the item by its index"
    ONE_ITEM_LITERAL = "loop over a literal of one item: assign the item to a name"
    FILTERING_GENERATOR = "loop over `(x for x in xs if condition)`: loop over `xs`, and write the `if` in the loop"
    SINGLE_PASS = "loop that always ends in its first pass: find the item, and test it with an `if`"


def find_hidden_ifs(text: str) -> list[tuple[int, HiddenIf]]:
    """Return the line and the form of each hidden `if` in Python source, by line."""
    found = []
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.For | ast.AsyncFor | ast.comprehension) and (form := _classify_loop(node)):
            found.append((node.iter.lineno, form))
        elif isinstance(node, ast.YieldFrom) and _has_empty_alternative(node.value):
            found.append((node.lineno, HiddenIf.CONDITIONAL_ITEMS))
    return sorted(found, key=lambda finding: finding[0])


def _classify_loop(loop: ast.For | ast.AsyncFor | ast.comprehension) -> HiddenIf | None:
    items = _unwrap_items(loop.iter)
    if _has_empty_alternative(items):
        return HiddenIf.CONDITIONAL_ITEMS
    if isinstance(items, ast.Subscript) and ast.unparse(items.slice) in ONE_ITEM_SLICES:
        return HiddenIf.ONE_ITEM_SLICE
    if _is_one_item_literal(items):
        return HiddenIf.ONE_ITEM_LITERAL
    if not isinstance(loop, ast.comprehension) and _only_filters(loop.iter):
        return HiddenIf.FILTERING_GENERATOR
    # An `async for` that ends at once waits for an event, which an `if` cannot do.
    if isinstance(loop, ast.For) and _always_leaves(loop.body) and not any(map(_can_continue, loop.body)):
        return HiddenIf.SINGLE_PASS
    return None


def _unwrap_items(items: ast.expr) -> ast.expr:
    """Return the `xs` of `enumerate(xs)`, `xs.items()` and other calls that give nothing for an empty `xs`."""
    match items:
        case ast.Call(func=ast.Name(id="enumerate" | "list" | "reversed" | "sorted"), args=[inner, *_]):
            return _unwrap_items(inner)
        case ast.Call(func=ast.Attribute(value=inner, attr="items" | "keys" | "values")):
            return _unwrap_items(inner)
    return items


def _has_empty_alternative(items: ast.expr) -> bool:
    """Return whether the items, or a part of them, come from a conditional with an empty side."""
    if isinstance(items, ast.IfExp) and {ast.unparse(items.body), ast.unparse(items.orelse)} & EMPTY_VALUES:
        return True
    return any(_has_empty_alternative(_unwrap_items(part)) for part in _list_parts(items))


def _list_parts(items: ast.expr) -> Sequence[ast.expr]:
    """Return the collections that an expression takes its items from, such as the `xs` of `(first, *xs)`."""
    match items:
        case ast.IfExp(body=left, orelse=right) | ast.BinOp(left=left, right=right):
            return left, right
        case ast.BoolOp(values=parts) | ast.Call(func=ast.Name(id="chain" | "product" | "zip"), args=parts):
            return parts
        case ast.Tuple(elts=elements) | ast.List(elts=elements) | ast.Set(elts=elements):
            return [element.value for element in elements if isinstance(element, ast.Starred)]
    return ()


def _is_one_item_literal(items: ast.expr) -> bool:
    match items:
        case ast.Tuple(elts=[item]) | ast.List(elts=[item]) | ast.Set(elts=[item]):
            return not isinstance(item, ast.Starred)
    return False


def _only_filters(items: ast.expr) -> bool:
    """Return whether a generator passes on some of its items unchanged.

    A list comprehension does not count: it is a copy, which a loop needs if it changes the collection.
    """
    match items:
        case ast.GeneratorExp(elt=item, generators=[ast.comprehension(target=variable, ifs=[_, *_])]):
            return ast.unparse(item) == ast.unparse(variable)
    return False


def _always_leaves(body: Sequence[ast.stmt]) -> bool:
    """Return whether each path through a block ends in `raise`, `return` or `break`."""
    if not body:
        return False
    last = body[-1]
    if isinstance(last, ast.If):
        return _always_leaves(last.body) and _always_leaves(last.orelse)
    # `try` and `with` do not count: they can swallow an exception, and the loop then tries the next item.
    return isinstance(last, ast.Raise | ast.Return | ast.Break)


def _can_continue(node: ast.AST) -> bool:
    """Return whether a statement has a `continue` of the loop around it."""
    if isinstance(node, ast.For | ast.AsyncFor | ast.While):
        return any(map(_can_continue, node.orelse))  # a `continue` in the body belongs to this inner loop
    return isinstance(node, ast.Continue) or any(map(_can_continue, ast.iter_child_nodes(node)))


def _list_sources(paths: Sequence[Path]) -> Iterator[Path]:
    for path in paths:
        if path.is_dir():
            yield from sorted(path.rglob("*.py"))
        else:
            yield path


def main(arguments: Sequence[str]) -> int:
    paths = [Path(argument) for argument in arguments] or [ROOT / name for name in CHECKED_DIRECTORIES]
    files = list(_list_sources(paths))
    findings = [f"{path}:{line}: {form.value}" for path in files for line, form in find_hidden_ifs(path.read_text())]
    print(*findings, f"hidden ifs: {len(files)} files, {len(findings)} findings", sep="\n")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
