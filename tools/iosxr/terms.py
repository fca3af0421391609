"""The values of HCL expressions while the data is not known: each is a list of cases, with the tests that select them."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from itertools import combinations
from typing import Final, NamedTuple, TypeAlias

Key: TypeAlias = tuple[str, ...]
"""Keys below `configuration`. `ITEM` stands for an item of the list before it."""
ITEM: Final = "[]"
NUMBER: Final = "^[0-9]+$"


class Test(NamedTuple):
    """`operator` is empty (given), `=`, `~`, `#` (the item's position) or `has` (one item of the list is the operand)."""

    key: Key
    operator: str = ""
    operands: tuple[str, ...] = ()
    negated: bool = False

    def negate(self) -> Test:
        return self._replace(negated=not self.negated)


Tests: TypeAlias = frozenset[Test]
ALWAYS: Final[Tests] = frozenset()


@dataclass(frozen=True)
class Constant:
    """A bool is kept as its text, so that it differs from 0 and 1."""

    text: str | None


@dataclass(frozen=True)
class Reference:
    """The value of a key. `suffix` is what a placeholder has after the name."""

    key: Key
    converter: str = ""
    suffix: str = ""
    default: str | None = None


@dataclass(frozen=True)
class Position:
    """The position of an item, from 0."""

    key: Key


@dataclass(frozen=True)
class Text:
    parts: tuple[Constant | Reference | Position, ...]


@dataclass(frozen=True)
class Unread:
    """A value that these keys give in a way that no table can describe."""

    reason: str
    keys: frozenset[Key] = frozenset()


@dataclass(frozen=True)
class Length:
    """The length of a list, which is not 0 if an item passes one of these sets of tests."""

    filters: tuple[Tests, ...]


@dataclass(frozen=True)
class Failure:
    """An error, which `try` and `can` catch."""


@dataclass(frozen=True, eq=False)
class Record:
    members: Mapping[str, Callable[[], Cases]]


class Element(NamedTuple):
    """Stands for one element for each item of the lists `loops` that passes the tests."""

    loops: tuple[Key, ...]
    tests: Tests
    value: Term
    label: Callable[[], Cases] | None = None


@dataclass(frozen=True, eq=False)
class Series:
    elements: tuple[Element, ...]


Term: TypeAlias = Constant | Reference | Position | Text | Unread | Length | Failure | Record | Series
Cases: TypeAlias = list[tuple[Tests, Term]]
NULL = Constant(None)
TRUE = Constant("true")
FALSE = Constant("false")
FAILURE = Failure()


def branch(test: Test, passed: Term, failed: Term) -> Cases:
    return [(frozenset({test}), passed), (frozenset({test.negate()}), failed)]


def bind(cases: Cases, step: Callable[[Term], Cases]) -> Cases:
    """Continue each case with those of `step`."""
    return [
        (both, result)
        for tests, term in cases
        for more, result in step(term)
        if (both := conjoin(tests, more)) is not None
    ]


@cache
def conjoin(first: Tests, second: Tests) -> Tests | None:
    """Return the fewest tests that say both, or None if they contradict each other."""
    if not first or not second:
        return first or second
    tests = set(first | second)
    given = [test.key for test in tests if not test.negated]
    for test in sorted(tests):
        is_implied = any(key[: len(test.key)] == test.key for key in given)
        if test.negate() in tests or (test.negated and not test.operator and is_implied):
            return None
    for key in {test.key for test in tests}:
        own = {test for test in tests if test.key == key}
        tests -= own
        if (reduced := _reduce(key, own)) is None:
            return None
        tests |= reduced
    return frozenset(tests)


def _reduce(key: Key, tests: set[Test]) -> set[Test] | None:
    if Test(key, negated=True) in tests:
        return {Test(key, negated=True)}
    patterns = {test.operands[0] for test in tests if test.operator == "~" and not test.negated}
    if ":" in patterns and any(pattern.endswith("$") and ":" not in pattern for pattern in patterns):
        return None  # an IPv6 address that is an IPv4 address
    lists = {test for test in tests if test.operator == "="}
    others = tests - lists
    excluded = {value for test in lists if test.negated for value in test.operands}
    if allowed := [set(test.operands) for test in lists if not test.negated]:
        values = tuple(sorted(set.intersection(*allowed) - excluded))
        return others - {Test(key)} | {Test(key, "=", values)} if values else None
    return others | ({Test(key, "=", tuple(sorted(excluded)), True)} if excluded else set())


def simplify(cases: Cases) -> Cases:
    """Join the cases of one value where one set of tests can say both."""
    by_term: dict[Term, list[Tests]] = {}
    for tests, term in cases:
        by_term.setdefault(term, []).append(tests)
    for sets in by_term.values():
        while found := next(
            ((a, b, both) for a, b in combinations(sets, 2) if (both := _disjoin(a, b)) is not None), None
        ):
            sets[sets.index(found[0])] = found[2]
            del sets[len(sets) - 1 - sets[::-1].index(found[1])]
    return [(tests, term) for term, sets in by_term.items() for tests in sets]


@cache
def _disjoin(first: Tests, second: Tests) -> Tests | None:
    common = first & second
    differing = first ^ second
    if common in (first, second) or (len(differing) == 2 and min(differing).negate() == max(differing)):
        return common
    key = min(differing).key
    if any(test.key != key for test in differing):
        return None
    sides = [{test for test in side if test.key == key} for side in (first, second)]
    if any(test.operator not in ("", "=") for side in sides for test in side):
        return None
    joined = _join_values(key, sides)
    return None if joined is None else common - sides[0] | joined


def _join_values(key: Key, sides: list[set[Test]]) -> set[Test] | None:
    may_lack = any(all(test.negated for test in side) for side in sides)
    sides = [side for side in sides if Test(key, negated=True) not in side]
    allowed = {value for side in sides for test in side if not test.negated for value in test.operands}
    exclusions = [
        {value for test in side for value in test.operands}
        for side in sides
        if not any(test.operands and not test.negated for test in side)
    ]
    if exclusions:
        excluded = tuple(sorted(set.intersection(*exclusions) - allowed))
        return ({Test(key, "=", excluded, True)} if excluded else set()) | (set() if may_lack else {Test(key)})
    if may_lack:
        return {Test(key, "=", ("false",), True)} if allowed == {"true"} else None
    return {Test(key, "=", tuple(sorted(allowed)))}


def list_keys(cases: Iterable[tuple[Tests, Term]], *, tested: bool) -> Iterator[Key]:
    """Yield the keys whose values are in the result, and with `tested` also those that decide about it."""
    for tests, term in cases:
        yield from (test.key for test in tests if tested)
        match term:
            case Reference():
                yield term.key
            case Unread():
                yield from term.keys
            case Text():
                yield from list_keys(((ALWAYS, part) for part in term.parts), tested=tested)
            case Record():
                for member in term.members.values():
                    yield from list_keys(member(), tested=tested)
            case Series():
                yield from list_keys(((item.tests, item.value) for item in term.elements), tested=tested)
