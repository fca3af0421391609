"""Generates the smallest configuration that exercises each row and variant of a mapping table."""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import reduce
from itertools import islice
from typing import Any

from gitops_ctl.devices.selftest.rows.model import Key, RowCase
from gitops_ctl.devices.selftest.rows.samples import COMMON_VALUES, list_matches, list_samples
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import Converter, YangNode
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration
from gitops_ctl.devices.yang.tables.leaf_types import find_types
from gitops_ctl.devices.yang.tables.syntax import (
    OWN_VALUE,
    POSITION,
    Placeholder,
    TableCondition,
    TableTemplate,
    TableVariable,
)
from gitops_ctl.devices.yang.tables.table import Shape, TableGroup, TableRow, is_chosen
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.devices.yang.values import is_valid_value

_MAX_ATTEMPTS = 60
_USUAL_INTERFACE = "GigabitEthernet"


@dataclass(frozen=True)
class _Link:
    """One list, group or row on the path from the top of a mapping table down to a row, with its data key.

    `scopes` are the keys of the enclosing mappings, to which its placeholders can refer.
    """

    key: Key
    variant: TableRow | TableGroup
    scopes: tuple[Key, ...]

    @property
    def converter(self) -> Converter | None:
        return self.variant.converter if isinstance(self.variant, TableRow) else None

    def resolve(self, variable: TableVariable) -> Key:
        if variable.is_key:
            return (*self.scopes[-1 - variable.up], *variable.keys)
        owner = self.scopes[-1] if self.key[-1] == "$also" else self.key
        return {OWN_VALUE: self.key, POSITION: (*owner, "#")}[variable]


@dataclass(frozen=True)
class _Slot:
    """A template of a mapping table for which values must be generated.

    Its text must be valid for the YANG `leaf`. If that is None, any text is.
    """

    link: _Link
    template: TableTemplate
    leaf: YangNode | None

    @property
    def keys(self) -> list[Key]:
        return [self.link.resolve(placeholder.variable) for placeholder in self.template.placeholders]

    def accepts(self, values: Mapping[Key, Any]) -> bool:
        """Return False if the template, filled in with `values`, is known to be invalid.

        True if a value is still missing or passes through a converter: rendering judges those.
        """
        text = ""
        for part in self.template.parts:
            if isinstance(part, str):
                text += part
                continue
            key = self.link.resolve(part.variable)
            if key not in values or (key == self.link.key and self.link.converter):
                return True
            if part.options is not None and values[key] not in part.options:
                return False
            text += part.spell(str(values[key]))
        return self.leaf is None or is_valid_value(self.leaf, text)

    def propose(self, key: Key) -> Iterator[str]:
        parts = self.template.parts
        for part, following in zip(parts, (*parts[1:], None), strict=False):
            if isinstance(part, str) or self.link.resolve(part.variable) != key:
                continue
            if part.options is not None:
                yield from part.options
            elif part.half:
                yield from ("65000:1", "70000:1", "192.0.2.1:1")
            elif isinstance(following, Placeholder):
                yield from ("Loopback", "GigabitEthernet")
            elif len(parts) > 1:
                yield "10"
            elif self.leaf is not None:
                yield from list_samples(self.leaf)
            else:
                yield "true"


@dataclass(frozen=True)
class _Target:
    """A YANG node that a mapping table's row can write, with the data values that select it.

    `slots` are the templates on its path that still need valid values.
    """

    profile: DeviceProfile
    nodes: tuple[tuple[str, YangNode], ...] = ()
    values: Mapping[Key, Any] = field(default_factory=dict)
    slots: tuple[_Slot, ...] = ()
    choices: tuple[str, ...] = ()
    """What the last link selected. Each combination is a case of its own."""

    @property
    def schema(self) -> YangNode:
        return self.nodes[-1][1] if self.nodes else self.profile.schema


def generate_cases(
    key: str, find_prerequisites: Callable[[str], Mapping[Key, Any]], profile: DeviceProfile
) -> list[RowCase]:
    """Generate a minimal test configuration for each row, list and variant of the mapping table `key`.

    Each YANG node or option that a row can select gets a case of its own. `find_prerequisites` gives the other values
    that a case needs, by its name. Rows that the release lacks get no case. A case for which no valid values were found
    has a `problem`.
    """
    cases: list[RowCase] = []
    names: Counter[str] = Counter()
    for chain in _list_chains((key,), profile.dialect.tables.load(key).variants, ()):
        if _is_excluded(chain) or not _is_available(chain, (ConfigNode(profile.schema),)):
            continue
        by_choices: dict[tuple[str, ...], RowCase] = {}
        for target in _list_targets(chain, _Target(profile)):
            if target.choices not in by_choices or by_choices[target.choices].problem:
                case = _solve(chain, target, find_prerequisites)
                if target.choices not in by_choices or not case.problem:
                    by_choices[target.choices] = case
        unreachable = RowCase(
            ".".join(chain[-1].key), profile, problem="its conditions exclude every YANG node of its path"
        )
        for case in by_choices.values() or [unreachable]:
            names[case.name] += 1
            cases.append(case if names[case.name] == 1 else replace(case, name=f"{case.name} ({names[case.name]})"))
    return cases


def _list_chains(
    key: Key, variants: tuple[TableRow | TableGroup, ...], above: tuple[_Link, ...]
) -> Iterator[tuple[_Link, ...]]:
    scopes = above[-1].scopes if above else ()
    for variant in variants:
        if isinstance(variant, TableRow):
            yield (*above, _Link(key, variant, scopes))
            continue
        chain = (*above, _Link(key, variant, (*scopes, key)))
        # An entry that exists only together with one of its rows is shown by that row.
        needs_row = any(variant.children.get(str(item.variable)) and not item.negated for item in variant.when)
        if variant.each and variant.path.steps and variant.path.steps[-1].keys and not needs_row:
            yield chain
        for name, children in (*variant.children.items(), ("$also", variant.also)):
            yield from _list_chains((*key, name), children, chain)


def _is_excluded(chain: tuple[_Link, ...]) -> bool:
    """Return True if a mapping table's row cannot apply: a condition on its path forbids a key that the path needs."""
    conditions = [(link.resolve(item.variable), item) for link in chain for item in link.variant.when]
    needed = {*(link.key for link in chain), *(key for key, item in conditions if not item.negated)}
    return any(key in needed for key, item in conditions if item.negated and not item.operator)


def _is_available(chain: tuple[_Link, ...], base: tuple[ConfigNode, ...]) -> bool:
    """Return True if a mapping table's row applies to the release: its variants are chosen and its path exists."""
    variant = chain[0].variant
    cursors = [base[:1] if variant.path.absolute else base[: len(base) - variant.path.up]]
    for step in variant.path.steps:
        cursors = [
            (*cursor, ConfigNode(child))
            for cursor in cursors
            for name, child in cursor[-1].schema.children.items()
            if (step.name.match(name) is not None if step.name.placeholders else name == step.name.text)
        ]
    return is_chosen(variant, base) and any(
        _is_available(chain[1:], cursor) if chain[1:] else cursor[-1].schema.kind != "container" for cursor in cursors
    )


def _list_targets(chain: tuple[_Link, ...], base: _Target) -> Iterator[_Target]:
    link = chain[0]
    path = chain[0].variant.path
    nodes = () if path.absolute else base.nodes[: len(base.nodes) - path.up]
    for target in _follow_steps(link, 0, replace(base, nodes=nodes, choices=())):
        known = [(link.resolve(condition.variable), condition) for condition in link.variant.when]
        if not all(condition.holds(target.values[key]) for key, condition in known if key in target.values):
            continue
        if chain[1:]:
            yield from _list_targets(chain[1:], target)
        elif isinstance(link.variant, TableGroup):
            yield target
        else:
            yield from _add_value(link, link.variant, target)


def _follow_steps(link: _Link, index: int, target: _Target) -> Iterator[_Target]:
    if index == len(link.variant.path.steps):
        yield target
        return
    step = link.variant.path.steps[index]
    children = target.schema.children
    names = children if step.name.placeholders else children.keys() & {step.name.text}
    for name in sorted(names, key=lambda name: name != _USUAL_INTERFACE):
        child = children[name]
        matched = step.name.match(name)
        if matched is None or set(child.keys) != step.keys.keys():
            continue
        values = {link.resolve(variable): value for variable, value in matched}
        selected = [value for key, value in values.items() if key not in target.values]
        if all(target.values.get(key, value) == value for key, value in values.items()) or not selected:
            slots = (_Slot(link, step.name, None), *(_Slot(link, step.keys[k], child.children[k]) for k in child.keys))
            below = _Target(
                target.profile,
                (*target.nodes, (name, child)),
                {**values, **target.values},
                (*target.slots, *slots),
                (*target.choices, *selected),
            )
            if selected or _fill(link, step.name, below.values) == name:
                yield from _follow_steps(link, index + 1, below)


def _fill(link: _Link, template: TableTemplate, values: Mapping[Key, Any]) -> str:
    def fill_part(part: Placeholder) -> str:
        value = values[link.resolve(part.variable)]
        return value if part.options is None else part.options.get(value, "")

    return "".join(part if isinstance(part, str) else fill_part(part) for part in template.parts)


def _add_value(link: _Link, row: TableRow, target: _Target) -> Iterator[_Target]:
    schema = target.schema
    names_node = link.key in target.values
    if schema.kind == "container" or (names_node and schema.has_value and row.value is None):
        return
    own = TableTemplate("{.}", (Placeholder(OWN_VALUE, None),), (Placeholder(OWN_VALUE, None),))
    value = _Slot(link, row.value or own, schema if schema.has_value else None)
    target = replace(
        target, slots=(*target.slots, value, *([] if link.key in value.keys else [_Slot(link, own, None)]))
    )
    placeholders = (*row.path.placeholders, *value.template.placeholders)
    options = next((part.options for part in placeholders if part.variable == OWN_VALUE and part.options), None)
    if names_node and target.values.get((*link.key, "#"), "1") != "1":
        return  # a keyword cannot be repeated; the variant for other values shows each position
    if options is None or names_node:
        yield target
        return
    for option in options:
        if all(condition.holds(option) for condition in row.when if condition.variable == OWN_VALUE):
            yield replace(target, values={**target.values, link.key: option}, choices=(*target.choices, option))


def _solve(
    chain: tuple[_Link, ...], target: _Target, find_prerequisites: Callable[[str], Mapping[Key, Any]]
) -> RowCase:
    last = chain[-1]
    path = tuple(name for name, _ in target.nodes)
    option = target.values.get(last.key)
    name = f"{'.'.join(last.key)}{f'={option}' if option else ''} /{'/'.join(path)}"
    conditions = tuple((link.resolve(item.variable), item) for link in chain for item in link.variant.when)
    forbidden = {key for key, item in conditions if item.negated and not item.operator}
    seeds = {key: value for key, value in find_prerequisites(name).items() if key not in forbidden}
    needed = [key for slot in target.slots for key in slot.keys]
    needed += [key for key, item in conditions if not item.negated and key != last.key[: len(key)]]
    candidates = {
        key: [seeds[key]] if key in seeds else _propose(key, last, target, conditions)
        for key in needed
        if key not in target.values and not any(seed[: len(key)] == key != seed for seed in seeds)
    }
    lists = {link.key: link.variant.each for link in chain}
    case = RowCase(
        name,
        lists=lists,
        conditions=conditions,
        profile=target.profile,
        problem="no generated value fits its types and conditions",
    )
    for values in islice(_assign(list(candidates.items()), target, conditions, target.values), _MAX_ATTEMPTS):
        case = replace(case, values={**seeds, **values})
        try:
            tree = case.render()
        except InvalidConfiguration as error:
            case = replace(case, problem=f"the engine refuses it: {error.diagnostics[0].message}")
            continue
        if case.meets_conditions() and _has_path(tree, path):
            return replace(case, problem="")
        case = replace(case, problem="the generated value has no effect")
    return case


def _propose(key: Key, last: _Link, target: _Target, conditions: tuple[tuple[Key, TableCondition], ...]) -> list[Any]:
    tests = [condition for tested, condition in conditions if tested == key and not condition.negated]
    texts = [operand for test in tests if test.operator == "=" for operand in test.operands]
    if key[-1] == "#":
        return texts or ["1", "2"]
    texts += [text for slot in target.slots for text in slot.propose(key)]
    top = target.profile.dialect.tables.load(key[0]).shape
    shape = reduce(lambda shape, name: shape.children.get(name, Shape()), key[1:], top)
    if shape.kinds == {"mapping"}:
        return [{}]
    texts += shape.choices
    texts += [
        *COMMON_VALUES,
        *sorted(member.names[0] for member in find_types(target.profile.dialect, key) if member.names),
        *(text for test in tests if test.operator == "~" for text in list_matches(*test.operands)),
    ]
    if key != last.key or last.converter is None:
        return list(dict.fromkeys(texts))
    converted = []
    for text in dict.fromkeys(texts):
        with suppress(ValueError):
            converted.append(last.converter.from_yang(text))
    return converted


def _assign(
    candidates: list[tuple[Key, list[Any]]],
    target: _Target,
    conditions: tuple[tuple[Key, TableCondition], ...],
    values: Mapping[Key, Any],
) -> Iterator[Mapping[Key, Any]]:
    """Yield `values` extended by each choice of one candidate per key that fits the YANG types and conditions."""
    if not candidates:
        yield values
        return
    (key, proposed), *rest = candidates
    slots = [slot for slot in target.slots if key in slot.keys]
    for value in proposed:
        extended = {**values, key: value}
        holds = all(condition.holds(str(value)) for tested, condition in conditions if tested == key)
        if holds and all(slot.accepts(extended) for slot in slots):
            yield from _assign(rest, target, conditions, extended)


def _has_path(node: ConfigNode, path: tuple[str, ...]) -> bool:
    if not path:
        return node.exists or node.absent
    return any(
        _has_path(child, path[1:])
        for child in node.children.values()
        if child.schema.name == path[0].rpartition(":")[2]
    )
