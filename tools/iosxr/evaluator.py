"""Evaluates the HCL of the `nac-iosxr` module for data that is not known."""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import cache, partial
from typing import Final, TypeAlias

from gitops_ctl.documents.nac.hcl import expressions as hcl
from tools.iosxr.functions import apply_function, compare, refuse
from tools.iosxr.terms import (
    ALWAYS,
    FAILURE,
    FALSE,
    ITEM,
    NULL,
    TRUE,
    Cases,
    Constant,
    Element,
    Position,
    Record,
    Reference,
    Series,
    Term,
    Test,
    Unread,
    bind,
    branch,
    conjoin,
    simplify,
)

Names: TypeAlias = Mapping[str, Callable[[], Cases]]
_DEVICE: Final = Record({"name": lambda: give(Constant("device"))})


def give(term: Term) -> Cases:
    return [(ALWAYS, term)]


def build_names(locals_: Mapping[str, hcl.Expression]) -> Names:
    """Return the variables of a module with one device. The defaults are in the data by the time a table reads it."""
    names: dict[str, Callable[[], Cases]] = {}
    members = {name: cache(partial(evaluate, node, names)) for name, node in locals_.items()}
    members |= {
        "defaults": partial(give, FAILURE),
        "devices": partial(give, Series((Element((), ALWAYS, _DEVICE),))),
        "device_config": partial(give, Record({"device": partial(give, Reference(()))})),
    }
    names["local"] = partial(give, Record(members))
    return names


def evaluate(node: hcl.Expression, names: Names) -> Cases:
    """Return every value that an expression can have."""
    match node:
        case hcl.Cached():
            return evaluate(node.expression, names)
        case hcl.Literal():
            is_text = node.value is None or isinstance(node.value, str)
            return give(Constant(node.value if is_text else str(node.value).lower()))
        case hcl.Variable():
            return names[node.name]() if node.name in names else give(Unread(f"uses {node.name}"))
        case hcl.Attribute() | hcl.Index():
            return bind(_reach(node, names), _require)
        case hcl.Conditional() | hcl.Unary() | hcl.Binary():
            return simplify(_operate(node, names))
    return _construct(node, names)


def _construct(node: hcl.Expression, names: Names) -> Cases:
    match node:
        case hcl.Call():
            return _call(node, names)
        case hcl.ListConstructor():
            cases = [case for element in node.elements for case in evaluate(element, names)]
            return give(Series(tuple(Element((), tests, term) for tests, term in cases)))
        case hcl.MappingConstructor():
            members = {_read_label(key): cache(partial(evaluate, value, names)) for key, value in node.entries}
            return give(Record(members))
        case hcl.For():
            return bind(evaluate(node.loop.collection, names), partial(_loop, node, names))
        case hcl.Template():
            parts = [
                give(Constant(part.text)) if isinstance(part, hcl.Text) else evaluate(part.expression, names)
                for part in node.parts
            ]
            return _apply("format", [give(Constant("%s" * len(parts))), *parts])
    return give(Unread(f"uses {type(node).__name__}"))


def _read_label(node: hcl.Expression) -> str:
    return node.name if isinstance(node, hcl.Variable) else evaluate(node, {})[0][1].text


def _reach(node: hcl.Expression, names: Names) -> Cases:
    """Follow attributes and indexes without a test for each level."""
    if isinstance(node, hcl.Cached):
        return _reach(node.expression, names)
    if isinstance(node, hcl.Attribute):
        return bind(_reach(node.target, names), lambda target: _select(target, Constant(node.name)))
    if isinstance(node, hcl.Index):
        labels = evaluate(node.key, names)
        return bind(_reach(node.target, names), lambda target: bind(labels, partial(_select, target)))
    return evaluate(node, names)


def _select(target: Term, label: Term) -> Cases:
    name = label.text if isinstance(label, Constant) else None
    if isinstance(target, Constant) or FAILURE in (target, label):
        return give(FAILURE)
    if name is not None and isinstance(target, Record):
        return target.members[name]() if name in target.members else give(FAILURE)
    if name is not None and isinstance(target, Reference):
        return _select_key(target, name)
    if name == "0" and isinstance(target, Series) and len(target.elements) <= 1:
        return [(item.tests, item.value) for item in target.elements] or give(FAILURE)
    return refuse("an index", target, label)


def _select_key(target: Reference, name: str) -> Cases:
    if not name.isdigit():
        return give(Reference((*target.key, name)))
    item = (*target.key, ITEM)
    return branch(Test(item, "#", (str(int(name) + 1),)), Reference(item), FAILURE)


def _require(term: Term) -> Cases:
    is_key = isinstance(term, Reference) and term.key[-1:] not in ((), (ITEM,))
    return branch(Test(term.key), term, FAILURE) if is_key else give(term)


def _decide(cases: Cases, passed: Callable[[], Cases], failed: Callable[[], Cases]) -> Cases:
    def follow(term: Term) -> Cases:
        if isinstance(term, Reference):
            return bind(compare(term, TRUE), follow)
        if isinstance(term, Unread):
            return refuse(term.reason, term, *(result for _, result in (*passed(), *failed())))
        return passed() if term == TRUE else failed() if term == FALSE else give(FAILURE)

    return bind(cases, follow)


def _operate(node: hcl.Conditional | hcl.Unary | hcl.Binary, names: Names) -> Cases:
    def defer(operand: hcl.Expression) -> Callable[[], Cases]:
        return cache(partial(evaluate, operand, names))

    yes = partial(give, TRUE)
    no = partial(give, FALSE)
    if isinstance(node, hcl.Conditional):
        return _decide(evaluate(node.condition, names), defer(node.if_true), defer(node.if_false))
    if isinstance(node, hcl.Unary):
        return _decide(evaluate(node.operand, names), no, yes)
    left = evaluate(node.left, names)
    right = defer(node.right)
    if node.symbol == "&&":
        return _decide(left, lambda: _decide(right(), yes, no), no)
    if node.symbol == "||":
        return _decide(left, yes, lambda: _decide(right(), yes, no))
    if node.symbol == "!=":
        return _decide(_apply("==", [left, right()]), no, yes)
    return _apply(node.symbol, [left, right()])


def _call(node: hcl.Call, names: Names) -> Cases:
    name = node.name.rpartition("::")[2]
    arguments = [evaluate(argument, names) for argument in node.arguments]
    if name == "can":
        return bind(arguments[0], lambda term: give(term if isinstance(term, Unread) else _to_bool(term != FAILURE)))
    if name == "try":
        return _choose(arguments, {FAILURE})
    if name == "coalesce":
        return _choose(arguments, {NULL})
    if name == "lookup" and (table := re.search(r"name='(\w+)_map'", repr(node.arguments[0]))):
        # With the key as its own fallback, a table of the module becomes a converter.
        labels, fallbacks = ({term for _, term in cases if isinstance(term, Reference)} for cases in arguments[1:])
        if labels == fallbacks:
            return bind(arguments[1], partial(_convert, table[1]))
    return simplify(_apply(name, arguments))


def _to_bool(value: bool) -> Constant:
    return TRUE if value else FALSE


def _convert(converter: str, term: Term) -> Cases:
    return give(replace(term, converter=converter) if isinstance(term, Reference) else term)


def _choose(arguments: list[Cases], skipped: set[Term]) -> Cases:
    last = arguments[-1][0][1]
    if isinstance(last, Series) and not last.elements and isinstance(arguments[0][0][1], Reference):
        return give(arguments[0][0][1])  # a list that is not given has no items
    cases = arguments[0]
    for following in arguments[1:]:
        cases = bind(cases, lambda term, following=following: following if term in skipped else give(term))
    return simplify(cases)


def _apply(name: str, arguments: list[Cases], known: tuple[Term, ...] = ()) -> Cases:
    if arguments:
        return bind(arguments[0], lambda term: _apply(name, arguments[1:], (*known, term)))
    return give(FAILURE) if FAILURE in known else apply_function(name, known)


def _loop(node: hcl.For, names: Names, collection: Term) -> Cases:
    if isinstance(collection, Reference):
        item = (*collection.key, ITEM)
        collection = Series((Element((item,), ALWAYS, Reference(item)),))
    if not isinstance(collection, Series):
        return give(collection if isinstance(collection, Unread) else FAILURE)
    return give(Series(tuple(result for source in collection.elements for result in _iterate(node, names, source))))


def _iterate(node: hcl.For, names: Names, source: Element) -> Iterator[Element]:
    position = Position(source.loops[-1]) if source.loops else Unread("uses a position")
    inner = {
        **names,
        node.loop.key_name: source.label or partial(give, position),
        node.loop.value_name: partial(give, source.value),
    }
    values = cache(partial(evaluate, node.value, inner))
    # Whether a device has a resource at all only saves a request that would be empty.
    is_filtered = node.condition is not None and source.value is not _DEVICE
    cases = _decide(evaluate(node.condition, inner), values, partial(give, FAILURE)) if is_filtered else values()
    for tests, value in simplify(cases):
        if value != FAILURE and (both := conjoin(source.tests, tests)) is not None:
            label = cache(partial(evaluate, node.key, inner)) if node.key else None
            yield Element(
                source.loops, both, Series((Element(source.loops, both, value),)) if node.group else value, label
            )
