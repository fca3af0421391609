"""Loads the mapping tables, and chooses the form of a setting for a release; see docs/develop/mapping-tables.md.

A table is a tree of groups (for mappings) and rows (for values). One key can have several of them, its variants. The
variants of a `$first` are forms: the same setting in different releases, of which one applies.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias

from gitops_ctl.core.bounded_yaml import load_one
from gitops_ctl.devices.yang.schema import Converter, YangNode
from gitops_ctl.devices.yang.tables.syntax import (
    OWN_VALUE,
    PathTemplate,
    Placeholder,
    StepTemplate,
    TableCondition,
    TableError,
    TableTemplate,
    TableVariable,
    Vocabulary,
    parse_conditions,
    parse_path,
    parse_template,
)
from gitops_ctl.devices.yang.tree import ConfigNode

_ROW_OPTIONS: Final = {
    "$to",
    "$items",
    "$when",
    "$value",
    "$default",
    "$convert",
    "$secret",
    "$writeonly",
    "$multiline",
    "$read",
    "$permanent",
}
_DECLARATION_OPTIONS: Final = {"$default", "$secret", "$ignore", "$unsupported"}
_GROUP_OPTIONS: Final = {"$at", "$list", "$when", "$also", "$atomic", "$permanent", "$shared", "$prefix", "$blocks"}
_OWN_MARK: Final = "+"
_LACKING: Final = "Cisco's Terraform module has this key, but gitops-ctl cannot write it"

DataKind: TypeAlias = Literal["value", "values", "mapping", "mappings", "converted"]


@dataclass(frozen=True, slots=True, eq=False)
class TableRow:
    """Writes one value, or each value of a list if `each` is set, to a YANG node.

    `forms` has the paths of all variants of a `$first`, of which one applies to a release.
    """

    path: PathTemplate
    when: tuple[TableCondition, ...]
    value: TableTemplate | None
    default: str | None
    each: bool
    converter: Converter | None
    write_only: bool
    multiline: bool
    keep: bool
    read: Literal["always", "never", "empty"]
    forms: tuple[PathTemplate, ...] = ()

    @property
    def selects_node(self) -> bool:
        """True if the row's value is part of its path."""
        return any(placeholder.variable == OWN_VALUE for placeholder in self.path.placeholders)


@dataclass(frozen=True, slots=True, eq=False)
class TableGroup:
    """A mapping table's rule for a mapping of the data, or for each mapping of a list if `each` is set.

    `path` names its YANG node, and `children` has the rules for its keys. `permanent` has the conditions under which a
    node that existed before is never deleted, or is None.
    """

    path: PathTemplate
    when: tuple[TableCondition, ...]
    each: bool
    children: Mapping[str, tuple[TableRow | TableGroup, ...]]
    also: tuple[TableRow, ...]
    atomic: bool
    permanent: tuple[TableCondition, ...] | None
    keep: bool
    shared: bool
    prefix: TableTemplate | None
    forms: tuple[PathTemplate, ...] = ()


@dataclass(slots=True, eq=False)
class Shape:
    """The structure and values that are valid at one configuration key, over all table rules for that key.

    Attributes:
        choices: the values that placeholders and conditions name.
        is_open: some use accepts values other than `choices`.
        is_own: Cisco's Terraform module has neither this key nor any below it.
    """

    kinds: set[DataKind] = field(default_factory=set)
    children: dict[str, Shape] = field(default_factory=dict)
    choices: dict[str, None] = field(default_factory=dict)
    is_open: bool = False
    is_own: bool = False
    default: str | None = None
    secret: bool = False
    converter: Converter | None = None
    ignored: str = ""
    unsupported: str = ""

    def allows(self, text: str) -> bool:
        """Return False if the key has a closed set of choices and `text` is not among them, else True."""
        return self.is_open or not self.choices or text in self.choices

    def declare(self, key: str) -> Shape:
        return self.children.setdefault(key, Shape())


@dataclass(frozen=True, slots=True, eq=False)
class MappingTable:
    """The rules that map one top-level configuration key to YANG nodes, and the shape of the data they accept."""

    key: str
    variants: tuple[TableRow | TableGroup, ...]
    shape: Shape


class TableSet:
    """The tables in one directory: a file for each top-level key, read on first use."""

    def __init__(self, directory: Path, words: Vocabulary) -> None:
        self._directory = directory
        self._words = words
        self._tables: dict[str, MappingTable] = {}

    def load(self, key: str) -> MappingTable:
        """Return the table of a key. Threads that ask at once get the same one, since its shapes are keys of caches."""
        return self._tables.get(key) or self._tables.setdefault(key, self._read(key))

    @cached_property
    def keys(self) -> tuple[str, ...]:
        return tuple(sorted(path.stem for path in self._directory.glob("*.yaml")))

    def search(self, text: str) -> list[str]:
        """Return the keys of the tables whose files contain `text`. None is parsed."""
        return [key for key in self.keys if text.encode() in self._read_file(key)]

    def _read_file(self, key: str) -> bytes:
        return (self._directory / f"{key}.yaml").read_bytes()

    def _read(self, key: str) -> MappingTable:
        # Our own data files, which need YAML's merge keys and no positions.
        source = load_one(self._read_file(key))
        return self.parse(key, source)

    def parse(self, key: str, source: object) -> MappingTable:
        """Build the mapping table of a top-level key from the parsed YAML of its file. Raises TableError."""
        shape = Shape()
        if isinstance(source, dict) and "$own" in source:
            source = dict(source)
            shape.is_own = source.pop("$own")
        return MappingTable(key, tuple(self._parse_variants(source, shape, (), key)), shape)

    def _parse_variants(
        self, source: object, shape: Shape, scopes: tuple[Shape, ...], where: str
    ) -> Iterator[TableRow | TableGroup]:
        if isinstance(source, list):
            for variant in source:
                yield from self._parse_variants(variant, shape, scopes, where)
            return
        options = {"$to": source} if isinstance(source, str) else source
        if not isinstance(options, dict) or not all(isinstance(key, str) for key in options):
            raise TableError(
                f"{where}: expected a path, a list, or a mapping with string keys (quote on, off, no, null)"
            )
        if "$first" in options:
            yield from self._parse_forms(options, shape, scopes, where)
        elif "$to" in options or "$items" in options:
            _check_options(options, _ROW_OPTIONS, where)
            yield self._parse_row(options, shape, scopes)
        elif options.keys() <= _DECLARATION_OPTIONS:
            shape.default = _format_constant(options.get("$default", shape.default))
            shape.secret |= options.get("$secret", False)
            shape.ignored = options.get("$ignore", "")
            reason = options.get("$unsupported", "")
            shape.unsupported = _LACKING if reason is True else reason
        else:
            _check_options({key: None for key in options if key.startswith("$")}, _GROUP_OPTIONS, where)
            yield self._parse_group(options, shape, (*scopes, shape), where)

    def _parse_forms(
        self, options: Mapping[str, Any], shape: Shape, scopes: tuple[Shape, ...], where: str
    ) -> Iterator[TableRow | TableGroup]:
        shared = {key: value for key, value in options.items() if key != "$first"}
        sources = [shared | ({"$to": form} if isinstance(form, str) else form) for form in options["$first"]]
        variants = list(self._parse_variants(sources, shape, scopes, where))
        forms = tuple(variant.path for variant in variants)
        return (replace(variant, forms=forms) for variant in variants)

    def _parse_row(self, options: Mapping[str, Any], shape: Shape, scopes: tuple[Shape, ...]) -> TableRow:
        """Parse one row of a table, and add to the `shape` of its key what the row accepts."""
        words = self._words
        value = _format_constant(options.get("$value"))
        converter = options.get("$convert", "")
        if converter and converter not in words.converters:
            raise TableError(f"unknown converter {converter}")
        row = TableRow(
            path=parse_path(options.get("$to") or options["$items"], words),
            when=parse_conditions(options.get("$when", ""), words),
            value=None if value is None else parse_template(value, words),
            default=_format_constant(options.get("$default")),
            each="$items" in options,
            converter=words.converters.get(converter),
            write_only=options.get("$writeonly", False),
            multiline=options.get("$multiline", False),
            keep=options.get("$permanent") == "always",
            read=options.get("$read", "always"),
        )

        # A converter with a schema, such as `vlan_set`, says itself which data is valid.
        is_structured = row.converter is not None and row.converter.schema is not None
        shape.kinds.add("converted" if is_structured else "values" if row.each else "value")
        shape.converter = row.converter if is_structured else shape.converter
        shape.secret |= options.get("$secret", False)
        # A default under a `$when` holds only in that case, so it is not the default of the key.
        if row.default is not None and not row.when:
            shape.default = row.default

        # A row that neither limits its value with `$when: .=a|b` nor has `{.}` accepts any value. With `{.}`,
        # `_declare_variables` decides by the choices of that placeholder.
        placeholders = (*row.path.placeholders, *(row.value.placeholders if row.value else ()))
        restricted = any(c.variable == OWN_VALUE and c.operator == "=" and not c.negated for c in row.when)
        if not restricted and all(placeholder.variable != OWN_VALUE for placeholder in placeholders):
            shape.is_open = True
        _declare_variables(placeholders, row.when, shape, scopes)
        return row

    def _parse_group(
        self, options: Mapping[str, Any], shape: Shape, scopes: tuple[Shape, ...], where: str
    ) -> TableGroup:
        words = self._words
        permanent = options.get("$permanent")
        also = self._parse_variants(options.get("$also", []), Shape(), scopes, f"{where}.$also")
        group = TableGroup(
            path=parse_path(options.get("$list") or options.get("$at", "."), words),
            when=parse_conditions(options.get("$when", ""), words),
            each="$list" in options,
            children=self._parse_children(options, scopes, where),
            also=tuple(row for row in also if isinstance(row, TableRow)),
            atomic=options.get("$atomic", False),
            permanent=parse_conditions("" if permanent in (True, "always") else permanent, words)
            if permanent
            else None,
            keep=permanent == "always",
            shared=options.get("$shared", False),
            prefix=parse_template(options["$prefix"], words) if "$prefix" in options else None,
        )
        shape.kinds.add("mappings" if group.each else "mapping")
        _declare_variables(group.path.placeholders, (*group.when, *(group.permanent or ())), Shape(), scopes)
        return group

    def _parse_children(
        self, options: Mapping[str, Any], scopes: tuple[Shape, ...], where: str
    ) -> dict[str, tuple[TableRow | TableGroup, ...]]:
        children = {}
        for name, source in options.items():
            if name.startswith("$"):
                continue
            key = name.removeprefix(_OWN_MARK)
            if key in children:
                raise TableError(f"{where}: {key} is there with and without {_OWN_MARK}")
            shape = scopes[-1].declare(key)
            shape.is_own |= name != key
            children[key] = tuple(self._parse_variants(source, shape, scopes, f"{where}.{key}"))
        return children


def _check_options(options: Mapping[str, object], known: set[str], where: str) -> None:
    if unknown := options.keys() - known:
        raise TableError(f"{where}: {', '.join(sorted(unknown))} is not valid here")


def _declare_variables(
    placeholders: tuple[Placeholder, ...], conditions: tuple[TableCondition, ...], own: Shape, scopes: tuple[Shape, ...]
) -> None:
    restricted = {c.variable for c in conditions if c.operator == "=" and not c.negated}
    for placeholder in placeholders:
        shape = find_shape(placeholder.variable, own, scopes)
        shape.is_open |= placeholder.options is None and placeholder.variable not in restricted
        shape.choices.update(dict.fromkeys(placeholder.options or ()))
    for condition in conditions:
        shape = find_shape(condition.variable, own, scopes)
        if condition.operator == "=" and not condition.negated:
            shape.choices.update(dict.fromkeys(condition.operands))


def find_shape(variable: TableVariable, own: Shape, scopes: tuple[Shape, ...]) -> Shape:
    """Return the shape of the key that a variable names, declaring the key if it is new."""
    if not variable.is_key:
        return own if variable == OWN_VALUE else Shape()
    if variable.up >= len(scopes):
        raise TableError(f"{'^' * variable.up}{variable} is above the top of the table")
    shape = scopes[-1 - variable.up]
    for index, key in enumerate(variable.keys):
        if index and "mappings" not in shape.kinds:
            shape.kinds.add("mapping")
        shape = shape.declare(key)
    return shape


def _format_constant(value: object) -> str | None:
    if isinstance(value, bool):
        return "true" if value else "false"
    return None if value is None else str(value)


def is_chosen(variant: TableRow | TableGroup, base: Sequence[ConfigNode]) -> bool:
    """Return True unless a table rule is an alternative of a `$first` that this release does not use.

    `base` has the nodes from the root to where the rule's path starts.
    """
    return not variant.forms or choose_form(variant.forms, base) is variant.path


def choose_form(forms: Sequence[PathTemplate], base: Sequence[ConfigNode]) -> PathTemplate:
    """Choose among the YANG paths that one setting has in different releases: the first that the schema has.

    An obsolete one, which a device need not implement, is chosen only if no other exists. If none exists, the first is
    returned, so that rendering reports its key. `base` has the nodes from the root to where the paths start.
    """
    current = (path for path in forms if has_path(path, base, allow_obsolete=False))
    return next(current, None) or next((path for path in forms if has_path(path, base)), forms[0])


def has_path(path: PathTemplate, base: Sequence[ConfigNode], *, allow_obsolete: bool = True) -> bool:
    """Return True if the YANG schema has a node that a table's path can name.

    `base` has the nodes from the root to where a relative path starts.
    """
    return _has_steps(base[0 if path.absolute else -1 - path.up].schema, path.steps, allow_obsolete)


@lru_cache(maxsize=4096)
def _has_steps(node: YangNode, steps: tuple[StepTemplate, ...], allow_obsolete: bool) -> bool:
    return not steps or any(
        steps[0].name.match(name) is not None
        and steps[0].keys.keys() == set(child.keys)
        and (allow_obsolete or not child.obsolete)
        and _has_steps(child, steps[1:], allow_obsolete)
        for name, child in node.children.items()
    )
