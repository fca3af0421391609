"""Derives the value types of each configuration key from the YANG leaves that the mapping tables write it to."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable
from functools import cache
from typing import Any, Final

from gitops_ctl.devices.yang.profile import Dialect
from gitops_ctl.devices.yang.schema import YangNode, YangType
from gitops_ctl.devices.yang.tables.syntax import PathTemplate, TableTemplate
from gitops_ctl.devices.yang.tables.table import Shape, TableGroup, TableRow, find_shape
from gitops_ctl.devices.yang.values import accepts_text
from gitops_ctl.documents.nac.scalars import ANY_INTERFACE, DataModel
from gitops_ctl.documents.nac.translation import KeyRule

_BOOLEAN: Final = YangType("boolean")
_INTEGER: Final = YangType("integer")
_STRING: Final = YangType("string")
_FLAGS: Final = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
_DIGITS: Final = re.compile(r"[-+]?[0-9]+")
# A spreadsheet writes 10.0. In 1.000 the dot may separate thousands.
_WHOLE_NUMBER: Final = re.compile(r"[^.]*(?:\.00?)?")


class TableModel(DataModel):
    """Tells the YAML loader which configuration keys exist, which are secret, and how to read their scalars.

    The answers come from a driver's mapping tables. A key that `key_rules` translates gets those of our key.
    """

    def __init__(self, dialect: Dialect, key_rules: KeyRule) -> None:
        self._dialect = dialect
        self._key_rules = key_rules

    def find_type(self, path: tuple[str, ...]) -> type | None:
        """Return the type `list` or `dict` if the mapping tables expect one at a path of the data, otherwise None."""
        shapes = _find_shapes(self._dialect, self._find_own_path(path))
        kinds = shapes[0].kinds if shapes else set()
        return list if "mappings" in kinds else dict if "mapping" in kinds else None

    def _find_own_path(self, path: tuple[str, ...]) -> tuple[str, ...]:
        return path if _find_shapes(self._dialect, path) else self._key_rules.translate_path(path)

    def list_keys(self, path: tuple[str, ...]) -> Collection[str] | None:
        if not path:
            return self._dialect.tables.keys
        # A key such as `hsrp` has both shapes.
        shapes = (
            *_find_shapes(self._dialect, path),
            *_find_shapes(self._dialect, self._key_rules.translate_path(path)),
        )
        if not shapes or any(shape.ignored or shape.unsupported for shape in shapes):
            return None
        converted = (leaf for shape in shapes if shape.converter for leaf in shape.converter.leaves)
        keys = {key for shape in shapes for key in shape.children}.union(*(leaf.split(".") for leaf in converted))
        return keys.union(self._key_rules.find(path).below)

    def is_secret(self, path: tuple[str, ...]) -> bool:
        # An unknown key may be a misspelled `password`.
        shapes = _find_shapes(self._dialect, self._find_own_path(path))
        return not shapes or any(shape.secret for shape in shapes)

    def read_scalar(self, path: tuple[str, ...], text: str, value: Any) -> Any:
        members = find_types(self._dialect, self._find_own_path(path))
        bases = {member.base for member in members}
        is_text = any(member.base in ("string", "enumeration") and accepts_text(member, text) for member in members)
        if value is None:
            return text if is_text else None
        if isinstance(value, bool):
            return text if is_text and "boolean" not in bases else value
        if isinstance(value, str):
            return _FLAGS[text.lower()] if bases == {"boolean"} else text
        # The pattern of a port takes 1 and not 01.
        if _DIGITS.fullmatch(text) and any(
            member.base == "integer"
            or (bool(member.patterns) and accepts_text(member, str(value)) and not accepts_text(member, text))
            for member in members
        ):
            return value
        if is_text or "string" in bases:
            return text
        return value if "decimal" in bases or _WHOLE_NUMBER.fullmatch(text) else text


@cache
def find_types(dialect: Dialect, path: tuple[str, ...]) -> frozenset[YangType]:
    """Return the YANG types that any release accepts at a path of configuration keys. Empty for an unknown key."""
    return frozenset(
        member for shape in _find_shapes(dialect, path) for member in _collect_types(dialect, path[0]).get(shape, ())
    )


@cache
def _find_shapes(dialect: Dialect, path: tuple[str, ...]) -> tuple[Shape, ...]:
    shapes = [dialect.tables.load(path[0]).shape] if path and path[0] in dialect.tables.keys else []
    for key in path[1:]:
        if key == ANY_INTERFACE:
            shapes = [child for shape in shapes for child in shape.children.values()]
        else:
            shapes = [child for shape in shapes if (child := shape if shape.converter else shape.children.get(key))]
    return tuple(shapes)


@cache
def _collect_types(dialect: Dialect, key: str) -> dict[Shape, set[YangType]]:
    table = dialect.tables.load(key)
    collector = _TypeCollector()
    collector.add_variants(table.variants, table.shape, (), [(dialect.facts.load(),)])
    return collector.types


class _TypeCollector:
    """Collects in `types` the YANG types of each key of a mapping table, by following its paths through the schema."""

    def __init__(self) -> None:
        self.types: dict[Shape, set[YangType]] = defaultdict(set)

    def add_variants(
        self,
        variants: Iterable[TableRow | TableGroup],
        own: Shape,
        scopes: tuple[Shape, ...],
        bases: list[tuple[YangNode, ...]],
    ) -> None:
        for variant in variants:
            inner = (*scopes, own) if isinstance(variant, TableGroup) else scopes
            cursors = self._follow(variant.path, own, inner, bases)
            for condition in variant.when:
                if condition.operator == "=":
                    self._add_choices(find_shape(condition.variable, own, inner), condition.operands)
            if isinstance(variant, TableRow):
                self._add_row(variant, own, scopes, {cursor[-1] for cursor in cursors})
                continue
            for key, children in variant.children.items():
                self.add_variants(children, own.children[key], inner, cursors)
            self.add_variants(variant.also, Shape(), inner, cursors)

    def _add_row(self, row: TableRow, own: Shape, scopes: tuple[Shape, ...], nodes: Iterable[YangNode]) -> None:
        for node in nodes:
            members = node.type if node.has_value else (_BOOLEAN,)
            if row.value is not None:
                self._add_template(row.value, members, own, scopes)
            elif node.has_value or not row.selects_node:
                self.types[own].update(members)
        if row.converter and row.converter.schema is not None:
            self.types[own] = {_INTEGER}  # a set of ids, whatever they are written to

    def _follow(
        self, path: PathTemplate, own: Shape, scopes: tuple[Shape, ...], bases: list[tuple[YangNode, ...]]
    ) -> list[tuple[YangNode, ...]]:
        cursors = list({base[:1] if path.absolute else base[: len(base) - path.up] for base in bases})
        for step in path.steps:
            below = []
            for cursor in cursors:
                children = cursor[-1].children
                for name in children if step.name.placeholders else {step.name.text} & children.keys():
                    if (values := step.name.match(name)) is not None and step.keys.keys() == set(children[name].keys):
                        below.append((*cursor, children[name]))
                        for variable, text in values:
                            self._add_choices(find_shape(variable, own, scopes), (text,))
            cursors = below
            for node in {cursor[-1] for cursor in cursors}:
                for key, template in step.keys.items():
                    self._add_template(template, node.children[key].type, own, scopes)
        return cursors

    def _add_template(
        self, template: TableTemplate, members: Iterable[YangType], own: Shape, scopes: tuple[Shape, ...]
    ) -> None:
        for placeholder in template.placeholders:
            shape = find_shape(placeholder.variable, own, scopes)
            if placeholder.options is not None:
                self._add_choices(shape, placeholder.options)
            elif placeholder.half:
                self.types[shape].add(_STRING)
            else:
                # A part of a value, such as the number of an interface, can be a number or text.
                self.types[shape].update(members if len(template.parts) == 1 else (_INTEGER, _STRING))

    def _add_choices(self, shape: Shape, names: Iterable[str]) -> None:
        self.types[shape].update(
            _BOOLEAN if name in ("true", "false") else YangType("enumeration", names=(name,)) for name in names
        )
