"""The functions and operators of the module, for values that are not known."""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import Final

from tools.iosxr.terms import (
    ALWAYS,
    FAILURE,
    FALSE,
    ITEM,
    NULL,
    NUMBER,
    TRUE,
    Cases,
    Constant,
    Element,
    Length,
    Position,
    Record,
    Reference,
    Series,
    Term,
    Test,
    Text,
    Unread,
    branch,
    conjoin,
    list_keys,
)

_AS_NUMBER: Final = "^[0-9]+:"
_TWO_BYTES: Final = "^([0-5]?[0-9]{1,4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]):"


def refuse(reason: str, *terms: Term) -> Cases:
    """Return a value that no table can compute from the keys in these terms."""
    return [(ALWAYS, Unread(reason, frozenset(list_keys(((ALWAYS, term) for term in terms), tested=True))))]


def apply_function(name: str, arguments: tuple[Term, ...]) -> Cases:
    """Return the result of a function or an operator."""
    is_read = name in _FUNCTIONS and not any(isinstance(argument, Unread) for argument in arguments)
    result = _FUNCTIONS[name](*arguments) if is_read else None
    if result is None:
        return refuse(next((term.reason for term in arguments if isinstance(term, Unread)), name), *arguments)
    return result if isinstance(result, list) else [(ALWAYS, result)]


def compare(left: Term, right: Term) -> Cases | None:
    """Return the cases of `==`."""
    if isinstance(left, Reference) and isinstance(right, Constant) and right.text:
        return branch(Test(left.key, "=", (right.text,)), TRUE, FALSE)
    if left == right or isinstance(right, Constant) or (isinstance(left, Constant) and not left.text):
        return [(ALWAYS, TRUE if left == right else FALSE)]
    return None


def _exceed(left: Term, right: Term) -> Cases | Term | None:
    if right != Constant("0"):
        return None
    if isinstance(left, Length):
        return [(tests, TRUE) for tests in left.filters]
    return FALSE if left == right else None


def _count(term: Term) -> Term:
    """`== 0` is then never true: the module asks that only to leave out a list without items, which writes nothing."""
    if isinstance(term, Series):
        return Length(tuple(item.tests for item in term.elements)) if term.elements else Constant("0")
    return FAILURE if isinstance(term, Constant) else Length((ALWAYS,))


def _read_number(term: Term) -> Cases | Term:
    if isinstance(term, Reference) and not term.converter:
        return branch(Test(term.key, "~", (NUMBER,)), term, FAILURE)
    return FAILURE if isinstance(term, Constant) and term != NULL and not term.text.isdigit() else term


def _search(pattern: Term, term: Term) -> Cases | Term | None:
    """The module only asks whether there is a match."""
    if isinstance(term, Reference):
        return branch(Test(term.key, "~", (pattern.text,)), term, FAILURE)
    if isinstance(term, Constant):
        return term if term != NULL and re.search(pattern.text, term.text) else FAILURE
    return None


def _contain(collection: Term, term: Term) -> Cases | Term | None:
    if isinstance(collection, Reference) and isinstance(term, Constant):
        return branch(Test((*collection.key, ITEM), "has", (term.text,)), TRUE, FALSE)
    if not isinstance(collection, Series) or not all(isinstance(item.value, Constant) for item in collection.elements):
        return None
    values = tuple(sorted(item.value.text for item in collection.elements))
    if isinstance(term, Reference):
        return branch(Test(term.key, "=", values), TRUE, FALSE)
    return (TRUE if term.text in values else FALSE) if isinstance(term, Constant) else None


def _look_up(table: Term, label: Term, fallback: Term = FAILURE) -> Cases | Term | None:
    if not isinstance(table, Record):
        return None
    if isinstance(label, Constant):
        return table.members[label.text]() if label.text in table.members else fallback
    cases = [(frozenset({Test(label.key, "=", (name,))}), value()[0][1]) for name, value in table.members.items()]
    return [*cases, (frozenset({Test(label.key, "=", tuple(sorted(table.members)), True)}), fallback)]


def _flatten(series: Term) -> Iterator[Element]:
    if isinstance(series, Reference):
        yield Element(((*series.key, ITEM),), ALWAYS, Reference((*series.key, ITEM)))
        return
    if not isinstance(series, Series):
        return
    for outer in series.elements:
        for inner in _flatten(outer.value) if isinstance(outer.value, Series) else [Element((), ALWAYS, outer.value)]:
            if (tests := conjoin(outer.tests, inner.tests)) is not None:
                yield Element((*outer.loops, *inner.loops), tests, inner.value)


def _merge(*terms: Term) -> Term | None:
    if not all(isinstance(term, Record) for term in terms):
        return None
    return Record({name: member for term in terms for name, member in term.members.items()})


def _format(template: Term, *values: Term) -> Term | None:
    if NULL in values:
        return FAILURE
    if not all(isinstance(value, Constant | Reference | Position) for value in values):
        return None
    pieces = [Constant(piece) for piece in re.split("%[sdv]", template.text)]
    parts = [
        part for pair in zip(pieces, (*values, Constant("")), strict=True) for part in pair if part != Constant("")
    ]
    if all(isinstance(part, Constant) for part in parts):
        return Constant("".join(part.text for part in parts))
    return parts[0] if len(parts) == 1 else Text(tuple(parts))


def _join(_: Term, series: Term) -> Term | None:
    """A list of flags becomes the text of a `bits` leaf; its converter has the name of the key."""
    keys = {test.key for item in getattr(series, "elements", ()) for test in item.tests if test.operator == "has"}
    return Reference(min(keys)[:-1], min(keys)[-2]) if len(keys) == 1 else None


def _convert(converter: str, term: Term, *_: Term) -> Term | None:
    return replace(term, converter=converter) if isinstance(term, Reference) else FAILURE if term == NULL else None


def _split_target(term: Term) -> Cases | Term:
    """A route distinguisher or target. What has no known form counts as an address, so that its type refuses it."""
    if not isinstance(term, Reference):
        return FAILURE

    def build(form: str, first: str) -> Record:
        parts = {
            "format": Constant(form),
            first: replace(term, suffix="<"),
            "assigned_number": replace(term, suffix=">"),
        }
        return Record({name: partial(list, [(ALWAYS, part)]) for name, part in parts.items()})

    short = Test(term.key, "~", (_TWO_BYTES,))
    number = Test(term.key, "~", (_AS_NUMBER,))
    return [
        (frozenset({short}), build("two_byte_as", "as_number")),
        (frozenset({short.negate(), number}), build("four_byte_as", "as_number")),
        (frozenset({short.negate(), number.negate()}), build("ipv4_address", "ipv4_address")),
    ]


_FUNCTIONS: Final[dict[str, Callable[..., Cases | Term | None]]] = {
    "==": compare,
    ">": _exceed,
    "length": _count,
    "tonumber": _read_number,
    "regex": _search,
    "contains": _contain,
    "lookup": _look_up,
    "flatten": lambda series: Series(tuple(_flatten(series))),
    "concat": lambda *lists: Series(tuple(item for series in lists for item in _flatten(series))),
    "merge": _merge,
    "format": _format,
    "join": _join,
    "chomp": partial(_convert, "banner"),
    "normalize_mask": partial(_convert, "mask"),
    "normalize_mac": partial(_convert, "mac"),
    "normalize_bgp_rd": _split_target,
    "normalize_bgp_rt": _split_target,
    **dict.fromkeys(("tostring", "distinct", "trimprefix"), lambda term, *_: term),
}
