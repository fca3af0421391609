"""Arranges the writes of the module as mapping tables; see docs/develop/mapping-tables.md."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import reduce
from itertools import takewhile
from typing import Any

from tools.iosxr.provider import NoRowError
from tools.iosxr.rows import NOT_EXPRESSED, Level, ModuleRows, Step, Write, find_list, list_parts
from tools.iosxr.terms import (
    ALWAYS,
    ITEM,
    NUMBER,
    TRUE,
    Constant,
    Key,
    Position,
    Reference,
    Term,
    Test,
    Tests,
    Text,
    simplify,
)
from tools.yang.types import resolve_type


@dataclass
class _Group:
    """One variant of a list or a mapping. A mapping without `steps` starts where its rows do."""

    key: Key
    steps: tuple[Step, ...] | None
    tests: Tests = ALWAYS
    groups: dict[tuple[Key, tuple[Step, ...] | None, Tests], _Group] = field(default_factory=dict)
    rows: dict[Key | None, list[Write]] = field(default_factory=dict)

    def enter(self, key: Key, steps: tuple[Step, ...] | None, tests: Tests = ALWAYS) -> _Group:
        return self.groups.setdefault((key, steps, tests), _Group(key, steps, tests))

    def list_paths(self) -> Iterable[tuple[Step, ...]]:
        for rows in self.rows.values():
            yield from (row.steps[:-1] for row in rows)
        for group in self.groups.values():
            yield from group.list_paths() if group.steps is None else [group.steps[:-1]]


def strip_items(key: Key) -> Key:
    """Return the keys without list levels."""
    return tuple(name for name in key if name != ITEM)


class TableBuilder:
    """Builds the content of the table files."""

    def __init__(self, module: ModuleRows) -> None:
        self._module = module
        self._root = _Group((), ())
        self._mappings = {key[:end] for key in module.keys for end in range(len(key)) if key[end] != ITEM}
        self._entries: dict[Key, Level] = {}
        self._defaults: dict[Key, str] = {}
        self._used: set[Key] = set()
        keys = {strip_items(key) for key in module.keys}
        self.leaves = keys - {key[:end] for key in keys for end in range(len(key))}

    @property
    def mapped(self) -> set[Key]:
        """The module's leaves that the built tables have."""
        return self.leaves & self._used

    def build(self) -> dict[str, Any]:
        """Return the tables by their top-level key."""
        writes = self._module.writes
        inner = {
            (w.levels[-1].key, w.steps[:end])
            for w in writes
            if w.levels and w.value is None
            for end in range(len(w.steps))
        }
        for write in writes:
            if write.value is None:
                self._entries.setdefault(write.levels[-1].key, write.levels[-1])
        for write in writes:
            # The module groups the items of some lists by one key, and then goes through them again.
            if (
                write.value is None
                and (write.levels[-1].key, write.steps) in inner
                and write.levels[-1].key[-1] == ITEM
            ):
                continue
            try:
                self._place(write)
            except NoRowError as error:
                self._module.problems.append(f"{'/'.join(step.name for step in write.steps)}: {error}")
                keys = [part.key for part in list_parts(write.value)]
                for key in keys or [test.key for test in write.tests if test.operator == "has"]:
                    self._module.refused.setdefault(key, str(error))
        tables = self._format_members(self._root, (), ())
        self._declare(tables)
        return tables

    def _place(self, write: Write) -> None:
        tests = write.tests.union(*(level.tests for level in write.levels))
        owner = self._find_owner(write, tests)
        levels = {level.key: level for level in write.levels}
        if owner is not None and owner[-1] == ITEM:
            item = levels.pop(owner, Level(owner, ()))
            write = write._replace(tests=write.tests | item.tests, value=write.value or TRUE)
        tested = [test.key for test in tests if not test.negated and ITEM not in test.key]
        place = _find_parent(owner) if owner else write.levels[-1].key if write.levels else min(tested, default=())[:1]
        if not owner and not place:
            raise NoRowError(NOT_EXPRESSED)
        if any(place[: len(key)] != key for key in levels):
            raise NoRowError(NOT_EXPRESSED)
        _check_reach(write, owner or place)
        group = self._root
        steps = ()
        left = write.tests
        for key in (place[: end + 1] for end in range(len(place)) if place[end + 1 : end + 2] != (ITEM,)):
            level = levels.get(key)
            if level is None and key[-1] == ITEM:
                own = frozenset(test for test in left if find_list(test.key) == key and test.key != owner)
                is_outer = any(len(other) > len(key) for other in levels)
                level = self._entries[key] if is_outer and key in self._entries else Level(key, steps, own)
                left -= level.tests
            if level is None:
                group = group.enter(key, None)
            else:
                group = group.enter(key, level.steps, _drop_implied(level.tests, key))
                steps = level.steps
        if write.value is not None:
            is_listed = write.steps[-1].node.kind == "leaf-list" and owner is not None and owner[-1] != ITEM
            write = write._replace(levels=(), tests=_drop_implied(left, owner or place))
            group.rows.setdefault(None if is_listed else owner, []).append(write)

    def _find_owner(self, write: Write, tests: Tests) -> Key | None:
        """Return the key whose row makes the write, or None if its mapping does."""
        last = write.levels[-1].key if write.levels else ()
        if last[-1:] == (ITEM,) and last not in self._mappings:
            return last
        if write.value is None:
            return None
        keys = [part.key for part in list_parts(write.value) if isinstance(part, Reference)]
        keys = keys or [test.key for test in sorted(write.tests) if test.operator in ("=", "has") and not test.negated]
        keys = [key for key in keys if key[: len(last)] == last and key not in self._mappings]
        return max(keys, key=len, default=None)

    def _format_members(self, group: _Group, scopes: tuple[Key, ...], base: tuple[Step, ...]) -> dict[str, Any]:
        members: dict[str, list[Any]] = {}
        for owner, writes in group.rows.items():
            cases = simplify([(write.tests, write._replace(tests=ALWAYS)) for write in writes])
            rows = _widen_number([write._replace(tests=tests) for tests, write in cases], owner)
            # An import takes the first row that matches, and a node also exists when one below it is set.
            rows.sort(
                key=lambda row: (any(getattr(p, "suffix", "") == ">" for p in list_parts(row.value)), -len(row.steps))
            )
            name = "$also" if owner is None else strip_items(owner)[-1]
            members[name] = [self._format_row(row, owner, scopes, base) for row in rows]
        for inner in group.groups.values():
            members.setdefault(strip_items(inner.key)[-1], []).append(self._format_group(inner, scopes, base))
        return {name: variants[0] if len(variants) == 1 else variants for name, variants in members.items()}

    def _format_group(self, group: _Group, above: tuple[Key, ...], base: tuple[Step, ...]) -> dict[str, Any]:
        scopes = (*above, group.key)
        steps = group.steps
        if steps is None:
            steps = reduce(_find_common, [*group.list_paths()] or [base])
            end = next((index for index in range(len(base), len(steps)) if steps[index].keys), len(steps))
            steps = steps[:end] if steps[: len(base)] == base else base
        path = self._format_path(steps, base, None, scopes)
        options: dict[str, Any] = {"$list": path} if group.key[-1] == ITEM else {"$at": path} if path != "." else {}
        if group.key[-1] == ITEM and path == "." and None in group.rows:
            options["$shared"] = True
        if group.tests:
            options["$when"] = self._format_tests(group.tests, None, scopes)
        return options | self._format_members(group, scopes, steps)

    def _format_row(self, row: Write, owner: Key | None, scopes: tuple[Key, ...], base: tuple[Step, ...]) -> Any:
        value = row.value
        leaf = row.steps[-1].node
        target = "$items" if owner and owner[-1] == ITEM else "$to"
        options: dict[str, Any] = {target: self._format_path(row.steps, base, owner, scopes)}
        if isinstance(value, Reference) and value.key == owner and not value.suffix:
            self._used.add(strip_items(owner))
            converter = "rpl" if (leaf.newest.get("type") or "").startswith("xr:Rpl-") else value.converter
            if converter:
                options["$convert"] = converter
            if converter in ("rpl", "banner"):
                options["$multiline"] = True
            if value.default is not None and (value.default != "false" or _has_value(row)):
                options["$default"] = value.default
        elif value != TRUE or (owner and "{." not in options[target]) or _has_value(row):
            options["$value"] = self._format_value(value, owner, scopes)
        if row.tests:
            options["$when"] = self._format_tests(row.tests, owner, scopes)
        return options["$to"] if options.keys() == {"$to"} and owner else options

    def _format_path(
        self, steps: tuple[Step, ...], base: tuple[Step, ...], owner: Key | None, scopes: tuple[Key, ...]
    ) -> str:
        shared = len(_find_common(steps, base))
        names = [
            step.name + "".join(f"[{key}={self._format_value(term, owner, scopes)}]" for key, term in step.keys)
            for step in steps[shared:]
        ]
        return "/".join([".."] * (len(base) - shared) + names) or "."

    def _format_value(self, term: Term | None, owner: Key | None, scopes: tuple[Key, ...]) -> str:
        match term:
            case Constant():
                return term.text
            case Text():
                return "".join(self._format_value(part, owner, scopes) for part in term.parts)
            case Position():
                return "{#:@from_zero}"
        if term.default is not None:
            self._defaults[strip_items(term.key)] = term.default
        return f"{{{self._format_key(term.key, owner, scopes)}{term.suffix}}}"

    def _format_key(self, key: Key, owner: Key | None, scopes: tuple[Key, ...]) -> str:
        self._used.add(strip_items(key))
        if key == owner:
            return "."
        up = next(up for up, scope in enumerate(reversed(scopes)) if key[: len(scope)] == scope != key)
        return "^" * up + ".".join(strip_items(key[len(scopes[-1 - up]) :]))

    def _format_tests(self, tests: Tests, owner: Key | None, scopes: tuple[Key, ...]) -> str:
        terms = []
        for test in sorted(tests - {Test(test.key) for test in tests if test.operator and not test.negated}):
            name = "#" if test.operator == "#" else self._format_key(test.key, owner, scopes)
            operator = "=" if test.operator in ("#", "has") else test.operator
            sign = "!" * test.negated
            terms.append(f"{name}{sign}{operator}{'|'.join(test.operands)}" if operator else sign + name)
        return " && ".join(terms)

    def _declare(self, tables: dict[str, Any]) -> None:
        """Add defaults and secrets, and the reason for each key of the module that has no row."""
        has_rows = {used[:end] for used in self._used for end in range(len(used) + 1)}
        refused = {strip_items(key): reason for key, reason in self._module.refused.items()}
        for key, default in sorted(self._defaults.items()):
            add_options(tables, key, {"$default": default})
        for key in sorted(set(map(strip_items, self._module.secrets)) & self._used):
            add_options(tables, key, {"$secret": True})
        for key in sorted(self.leaves - self._used):
            siblings = [reason for other, reason in refused.items() if other[:-1] == key[:-1]]
            reason = refused.get(key) or min(siblings, default="the YANG model has no node for it")
            top = next(key[: end + 1] for end in range(len(key)) if key[: end + 1] not in has_rows)
            add_options(tables, top, {"$unsupported": reason})


def _find_common(first: tuple[Step, ...], second: tuple[Step, ...]) -> tuple[Step, ...]:
    return tuple(pair[0] for pair in takewhile(lambda pair: pair[0] == pair[1], zip(first, second, strict=False)))


def add_options(members: dict[str, Any], key: Key, options: dict[str, Any]) -> None:
    """Give options to a key, in the first variant of each mapping above it."""
    for name in key[:-1]:
        variants = members.setdefault(name, {})
        groups = [item for item in (variants if isinstance(variants, list) else [variants]) if is_group(item)]
        if not groups:
            groups = [{}]
            members[name] = [*(variants if isinstance(variants, list) else [variants]), groups[0]]
        members = groups[0]
    known = members.get(key[-1])
    if known is None or (isinstance(known, dict) and known.keys() & options.keys()):
        members[key[-1]] = known or options
    elif isinstance(known, str):
        members[key[-1]] = {"$to": known} | options
    else:
        members[key[-1]] = [*known, options] if isinstance(known, list) else known | options


def is_group(variant: Any) -> bool:
    return isinstance(variant, dict) and not variant.keys() & {"$to", "$items", "$unsupported", "$secret", "$default"}


def _has_value(row: Write) -> bool:
    return any(member.base != "empty" for member in resolve_type(row.steps[-1].node.newest))


def _find_parent(key: Key) -> Key:
    return key[:-2] if key[-1] == ITEM else key[:-1]


def _drop_implied(tests: Tests, key: Key) -> Tests:
    """Leave out the tests that a key, or a mapping above it, is given."""
    return frozenset(test for test in tests if test != Test(key[: len(test.key)]))


def _check_reach(write: Write, key: Key) -> None:
    """A row can refer to the mappings above it, but neither to other lists nor to other items of its own."""
    tests = write.tests.union(*(level.tests for level in write.levels))
    terms = [write.value, *(term for step in write.steps for _, term in step.keys)]
    for other in (*(test.key for test in tests), *(part.key for term in terms for part in list_parts(term))):
        if other[:1] != key[:1] or key[: len(find_list(other))] != find_list(other):
            raise NoRowError(NOT_EXPRESSED)
    members = [test for test in tests if test.operator == "has"]
    if len(members) > 1 or any(test.negated for test in members):
        raise NoRowError(NOT_EXPRESSED)


def _widen_number(rows: list[Write], owner: Key | None) -> list[Write]:
    """Send whatever is no keyword to the row for numbers, so that a wrong value is an error and not without effect."""
    number = Test(owner or (), "~", (NUMBER,))
    if any(number.negate() in row.tests for row in rows):
        return rows
    words = {w for row in rows for t in row.tests if t.key == owner and t.operator == "=" for w in t.operands}
    others = {Test(number.key, "=", tuple(sorted(words)), True)} if words else set()
    return [
        row._replace(tests=frozenset(t for t in row.tests if t.key != owner) | others) if number in row.tests else row
        for row in rows
    ]
