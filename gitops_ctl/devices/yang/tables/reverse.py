"""Runs a table backwards: from an observed YANG tree to data.

Rendering fills the placeholders of a path from the data. Here the path is matched against the tree, which binds each
placeholder to a value. Those bindings become the keys of the data.
"""

import re
from collections.abc import Iterable, Iterator
from functools import cache
from itertools import takewhile
from typing import Any, Final, TypeAlias

from gitops_ctl.devices.yang.schema import Converter, YangNode
from gitops_ctl.devices.yang.tables.syntax import (
    OWN_VALUE,
    POSITION,
    PathTemplate,
    StepTemplate,
    TableCondition,
    TableTemplate,
    TableVariable,
)
from gitops_ctl.devices.yang.tables.table import Shape, TableGroup, TableRow, is_chosen
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.devices.yang.values import normalize_value

Mutable: TypeAlias = dict[str, Any]
Scopes: TypeAlias = tuple[Mutable, ...]
Cursor: TypeAlias = tuple[ConfigNode, ...]
Bindings: TypeAlias = dict[TableVariable, Any]
"""Values that a match found for variables that the data does not have yet."""
_INTEGER: Final = re.compile(r"0|-?[1-9][0-9]{0,14}")


class TableReader:
    """Converts one device's YANG tree to configuration data, by matching the mapping tables against it.

    A leaf is read by the first row that matches it, and by no other.
    """

    def __init__(self) -> None:
        self._claimed: set[ConfigNode] = set()
        self._indexes: dict[tuple[ConfigNode, int], dict[tuple[str, str], list[ConfigNode]]] = {}
        self._present: dict[ConfigNode, list[str]] = {}
        self._selected: dict[
            tuple[TableGroup, frozenset[str]], list[tuple[str, tuple[TableRow | TableGroup, ...]]]
        ] = {}

    def read(
        self, variants: Iterable[TableRow | TableGroup], shape: Shape, scopes: Scopes, base: Cursor, known: Any = None
    ) -> Any:
        """Read the data of one configuration key from the tree by its table rows and groups, or return None.

        `scopes` are the enclosing mappings, which may get further keys. `base` has the nodes from the root to where
        relative paths start. `known` is the value that earlier matches have found for the key.
        """
        variants = tuple(variants)
        if all(self._is_absent(variant, base[-1]) for variant in variants):
            return known

        # Of the forms that a setting has in different releases, only one applies to this tree.
        variants = [variant for variant in variants if is_chosen(variant, base)]
        rows = [variant for variant in variants if isinstance(variant, TableRow)]

        # Rows read values: first the `$items` rows together, as one list, and then each `$to` row. A later row must
        # agree with the known value, unless it has a converter.
        value = self._read_items([row for row in rows if row.each], scopes, base) if known is None else None
        known = known if value is None else value
        for row in rows:
            if not row.each and (value := self._read_row(row, scopes, base, known)) is not None:
                known = value

        # Groups read mappings, so they apply only if no row has found a value. All `$list` groups add to one list of
        # items, and all `$at` groups to one mapping.
        items: dict[frozenset[tuple[TableVariable, Any]], Mutable] = {}
        for group in variants:
            if isinstance(group, TableGroup) and group.each and known is None:
                self._read_list(group, shape, scopes, base, items)
            elif isinstance(group, TableGroup) and not group.each and (known is None or isinstance(known, dict)):
                known = self._read_mapping(group, shape, scopes, base, known)

        # A path with `{#}` gives each item its position. Without it, the items stay in the order of the matches.
        return [items[key] for key in sorted(items, key=lambda key: dict(key).get(POSITION, 0))] or known

    def _is_absent(self, variant: TableRow | TableGroup, parent: ConfigNode) -> bool:
        """Return True if a row cannot match. That holds for most, and is quicker to see than to try."""
        for name in _list_required_names(variant):
            child = parent.children.get((name,))
            if child is None:
                return name not in self._list_present(parent)  # it can be a list
            parent = child
        return False

    def _read_row(self, row: TableRow, scopes: Scopes, base: Cursor, known: Any) -> Any:
        start: Bindings = {} if known is None or row.converter else {OWN_VALUE: known}
        if (bindings := self._claim_row(row, scopes, base, start)) is not None:
            value = bindings.get(OWN_VALUE, True)
            return _convert(row.converter, _format(value)) if row.converter else value
        if (
            known is None
            and row.default == "true"
            and not row.value
            and self._check(row.when, scopes, {}, assume=False) is not None
        ):
            nodes = [cursor[-1] for cursor, _ in self._match_path(row.path, scopes, base, {}, virtual=True)]
            if nodes and not nodes[0].exists and not nodes[0].schema.has_value:
                return False
        return None

    def _read_items(self, rows: list[TableRow], scopes: Scopes, base: Cursor) -> Any:
        items: dict[tuple[int, str], Any] = {}
        for row in rows:
            for node, bindings in self._match_row(row, scopes, base, {}):
                if OWN_VALUE in bindings and not (row.converter and node in self._claimed):
                    self._claimed.add(node)
                    _store(bindings, scopes)
                    items[int(bindings.get(POSITION, 0)), _format(bindings[OWN_VALUE])] = bindings[OWN_VALUE]
        values = [items[key] for key in sorted(items, key=lambda key: key[0])]
        if values and (converter := rows[0].converter):
            texts = [_format(value) for value in values]
            return (
                _convert(converter, ",".join(texts))
                if converter.schema
                else [_convert(converter, text) for text in texts]
            )
        return values or None

    def _claim_row(self, row: TableRow, scopes: Scopes, base: Cursor, start: Bindings) -> Bindings | None:
        """Count the first node that matches a row as read, and store and return its bindings. None if none matches."""
        match = next(self._match_row(row, scopes, base, start), None)
        if match is None:
            return None
        node, bindings = match
        self._claimed.add(node)
        _store(bindings, scopes)
        return bindings

    def _match_row(
        self, row: TableRow, scopes: Scopes, base: Cursor, start: Bindings
    ) -> Iterator[tuple[ConfigNode, Bindings]]:
        for cursor, match_bindings in self._match_path(row.path, scopes, base, start):
            node = cursor[-1]
            bindings = match_bindings
            if node in self._claimed and node.schema.kind in {"leaf", "leaf-list"}:
                continue
            if row.read == "never" or (row.read == "empty" and node.children):
                continue
            text = node.keys[0] if node.schema.kind == "leaf-list" else node.value if node.schema.has_value else "true"
            if row.value is not None:
                matched = _unify(row.value, text, node.schema, scopes, bindings)
            elif row.selects_node and not node.schema.has_value:
                matched = bindings
            else:
                matched = _bind(OWN_VALUE, text, node.schema, scopes, bindings)
            if matched is not None and (matched := self._check(row.when, scopes, matched)) is not None:
                yield node, matched

    def _read_mapping(
        self, group: TableGroup, shape: Shape, scopes: Scopes, base: Cursor, known: Mutable | None
    ) -> Any:
        item = _copy(known or {})
        for cursor, bindings in self._match_path(group.path, (*scopes, item), base, {}, virtual=True):
            if self._read_group(group, shape, (*scopes, item), cursor, bindings):
                return item
            item = _copy(known or {})
        return known

    def _read_list(
        self,
        group: TableGroup,
        shape: Shape,
        scopes: Scopes,
        base: Cursor,
        items: dict[frozenset[tuple[TableVariable, Any]], Mutable],
    ) -> None:
        blank = (*scopes, {})
        prefix = (_fill(group.prefix, blank, {}) or "") if group.prefix else ""
        for cursor, bindings in self._match_path(
            group.path, blank, base, {}, virtual=not group.path.placeholders, prefix=prefix
        ):
            # Where the path does not tell the items apart, the rows that every item writes do.
            is_entry = any(variable.up == 0 for variable in bindings)
            further = (
                []
                if is_entry
                else [
                    match_bindings
                    for row in group.also
                    for _, match_bindings in self._match_row(row, blank, cursor, bindings)
                ]
            )
            if group.shared and not is_entry and not further:
                further = self._find_item_keys(group, blank, cursor)
            for match_bindings in further or [bindings]:
                match_bindings.pop(OWN_VALUE, None)
                identity = frozenset(match_bindings.items())
                item = _copy(items.get(identity, {}))
                if self._read_group(group, shape, (*scopes, item), cursor, match_bindings):
                    items[identity] = item

    def _find_item_keys(self, group: TableGroup, scopes: Scopes, cursor: Cursor) -> list[Bindings]:
        """Return the identifying keys of each item of a list whose items have no YANG node, such as prefix lists.

        They are found by matching the paths of the group's children against the tree.
        """
        items: dict[frozenset[tuple[TableVariable, Any]], Bindings] = {}
        for variants in group.children.values():
            for child in variants:
                up, inner = (1, (*scopes, {})) if isinstance(child, TableGroup) else (0, scopes)
                for _, match_bindings in self._match_path(child.path, inner, cursor, {}):
                    keys = {
                        TableVariable(0, key.keys): value
                        for key, value in match_bindings.items()
                        if key.is_key and key.up == up
                    }
                    if (checked := self._check(group.when, scopes, keys)) is not None:
                        items[frozenset(checked.items())] = checked
        return list(items.values())

    def _read_group(self, group: TableGroup, shape: Shape, scopes: Scopes, cursor: Cursor, bindings: Bindings) -> bool:
        """Read the keys of a table group from the tree into the last mapping of `scopes`.

        Return True if its conditions hold and it matched a node that was not read before, or is an item of a shared
        list.
        """
        checked = self._check(group.when, scopes, bindings)
        if checked is None:
            return False

        # The item's own keys are stored first, because its rows can refer to them.
        item = scopes[-1]
        claimed = len(self._claimed)
        _store({variable: value for variable, value in checked.items() if variable.up == 0}, scopes)
        for key, variants in self._select_keys(group, cursor[-1]):
            if (value := self.read(variants, shape.children[key], scopes, cursor, item.get(key))) is not None:
                item[key] = value
        # An `$also` row has no key, but its node is written with the mapping, and so counts as read.
        for row in group.also:
            if is_chosen(row, cursor):
                self._claim_row(row, scopes, cursor, {})

        # A list entry counts as read even with nothing but its keys, as `vlan 10` without a name.
        end = cursor[-1]
        if group.path.steps and end.exists and (end.keys or (group.each and end.schema.kind != "container")):
            self._claimed.add(end)

        # A group that read nothing new is not in the data. But several items of a `$shared` list select one entry.
        if len(self._claimed) == claimed and not (group.each and bindings and group.shared):
            return False
        # Keys of the enclosing mappings, such as `{^id}`, are stored only for a group that has matched.
        _store(checked, scopes)
        return True

    def _select_keys(self, group: TableGroup, node: ConfigNode) -> list[tuple[str, tuple[TableRow | TableGroup, ...]]]:
        """Return the keys of a table group that can match the children of `node`, each with its rows and groups.

        The result is cached, because most ports have the same children.
        """
        present = frozenset([node_id[0] for node_id in node.children])
        if (selected := self._selected.get((group, present))) is None:
            selected = self._selected[group, present] = [
                (key, variants)
                for key, variants, needed in index_keys(group)
                if needed is None or not needed.isdisjoint(present)
            ]
        return selected

    def _check(
        self, conditions: Iterable[TableCondition], scopes: Scopes, bindings: Bindings, *, assume: bool = True
    ) -> Bindings | None:
        """Test a table's conditions against the known values. Return the variable bindings, or None if one fails.

        With `assume`, a condition on an unknown variable passes, and an `=` binds the variable to its first operand.
        """
        for condition in conditions:
            value = _lookup(condition.variable, scopes, bindings)
            if value is not None or not assume:
                if not condition.holds(None if value is None else _format(value)):
                    return None
            elif condition.operator == "=" and not condition.negated:
                bindings = {**bindings, condition.variable: _parse(condition.operands[0], None)}
        return bindings

    def _match_path(
        self,
        path: PathTemplate,
        scopes: Scopes,
        base: Cursor,
        bindings: Bindings,
        *,
        virtual: bool = False,
        prefix: str = "",
    ) -> list[tuple[Cursor, Bindings]]:
        """Match a table's path against the tree. Return each match's nodes from the root, and its variable bindings.

        With `virtual`, a missing node matches too, so that it can be the base of other paths. The first key of the last
        node must start with `prefix`.
        """
        matches = [(base[:1] if path.absolute else base[: len(base) - path.up], bindings)]
        for step in path.steps:
            if not matches:
                break
            start = prefix if step is path.steps[-1] else ""
            matches = [
                ((*cursor, node), match_bindings)
                for cursor, known in matches
                for node, match_bindings in self._match_step(step, cursor[-1], scopes, known, start, virtual=virtual)
            ]
        return [match for match in matches if virtual or match[0][-1].exists]

    def _match_step(
        self, step: StepTemplate, parent: ConfigNode, scopes: Scopes, bindings: Bindings, prefix: str, *, virtual: bool
    ) -> list[tuple[ConfigNode, Bindings]]:
        children = parent.schema.children
        filled = _fill(step.name, scopes, bindings) if step.name.placeholders else step.name.text
        if filled is not None and filled not in children:
            return []
        if filled is not None and not step.keys and not children[filled].key_nodes:
            # Most steps name one node, which has no keys.
            if (only := parent.children.get((filled,))) is None and virtual and not step.name.placeholders:
                only = ConfigNode(children[filled], exists=False)
            return [] if only is None else [(only, bindings)]
        matches = []
        for name in self._list_present(parent) if filled is None else (filled,):
            schema = children[name]
            named = _unify(step.name, name, None, scopes, bindings) if filled is None else bindings
            if named is None or step.keys.keys() != set(schema.keys):
                continue
            for node in self._find_candidates(step, parent, name, scopes, named, prefix):
                match_bindings: Bindings | None = named
                for key, text in zip(schema.keys, node.keys, strict=False):
                    match_bindings = (
                        None
                        if match_bindings is None
                        else _unify(step.keys[key], text, schema.children[key], scopes, match_bindings)
                    )
                if match_bindings is not None:
                    matches.append((node, match_bindings))
            if virtual and not matches and not step.name.placeholders:
                matches.append((ConfigNode(schema, exists=False), bindings))
        return matches

    def _list_present(self, parent: ConfigNode) -> list[str]:
        """Return the names of a node's children in the order of its schema, which has many more."""
        if parent not in self._present:
            names = {node_id[0] for node_id in parent.children}
            self._present[parent] = [name for name in parent.schema.children if name in names]
        return self._present[parent]

    def _find_candidates(
        self, step: StepTemplate, parent: ConfigNode, name: str, scopes: Scopes, bindings: Bindings, prefix: str
    ) -> list[ConfigNode]:
        schema = parent.schema.children[name]
        keys = [_fill(step.keys[key], scopes, bindings) for key in schema.keys]
        if schema.kind != "leaf-list" and None not in keys:
            node_id = (name, *(normalize_value(leaf, key) for leaf, key in zip(schema.key_nodes, keys, strict=True)))
            return [parent.children[node_id]] if node_id in parent.children else []
        if keys and keys[0] is not None:
            prefix = normalize_value(schema.key_nodes[0], keys[0])
        # Indexed by the start of the first key, so that each port or prefix list does not read all entries.
        if (index := self._indexes.get((parent, len(prefix)))) is None:
            index = self._indexes[parent, len(prefix)] = {}
            for node_id, child in parent.children.items():
                index.setdefault((node_id[0], "".join(node_id[1:2])[: len(prefix)]), []).append(child)
        return index.get((name, prefix), [])


def _lookup(variable: TableVariable, scopes: Scopes, bindings: Bindings) -> Any:
    if variable in bindings or not variable.is_key:
        return bindings.get(variable)
    value: Any = scopes[-1 - variable.up]
    for key in variable.keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value


def _fill(template: TableTemplate, scopes: Scopes, bindings: Bindings) -> str | None:
    pieces = []
    for part in template.parts:
        value = part if isinstance(part, str) else _lookup(part.variable, scopes, bindings)
        if value is None:
            return None
        text = part if isinstance(part, str) else part.spell(_format(value))
        if not text and not isinstance(part, str) and part.half:
            return None
        pieces.append(text)
    return "".join(pieces)


def _unify(
    template: TableTemplate, text: str, leaf: YangNode | None, scopes: Scopes, bindings: Bindings
) -> Bindings | None:
    """Return `bindings` extended with the variable values that make a template produce `text`.

    Return None if there are none, or the known values rule them out.
    """
    if (filled := _fill(template, scopes, bindings)) is not None:
        is_equal = filled == text or (leaf is not None and normalize_value(leaf, filled) == normalize_value(leaf, text))
        return bindings if is_equal else None
    if template.placeholders[0].half:
        part = template.placeholders[0]
        before, _, after = _format(_lookup(part.variable, scopes, bindings) or "").rpartition(":")
        return {**bindings, part.variable: f"{text}:{after}" if part.half == "<" else f"{before}:{text}"}
    values = template.match(text)
    result = None if values is None else bindings
    is_whole = len(template.parts) == 1 and template.placeholders[0].options is None
    for variable, value in values or ():
        result = None if result is None else _bind(variable, value, leaf if is_whole else None, scopes, result)
    return result


def _bind(
    variable: TableVariable, text: str, leaf: YangNode | None, scopes: Scopes, bindings: Bindings
) -> Bindings | None:
    """Return `bindings` with `variable` set to the parsed `text`, or None if it already has another value."""
    known = _lookup(variable, scopes, bindings)
    if known is None:
        return {**bindings, variable: _parse(text, leaf)}
    return bindings if _format(known) == text else None


def _store(bindings: Bindings, scopes: Scopes) -> None:
    """Write the bound values into the mappings that their variables name."""
    for variable, value in bindings.items():
        if variable.is_key:
            mapping = scopes[-1 - variable.up]
            for key in variable.keys[:-1]:
                mapping = mapping.setdefault(key, {})
            mapping[variable.keys[-1]] = value


def _parse(text: str, leaf: YangNode | None) -> Any:
    bases = {member.base for member in leaf.type} if leaf and leaf.has_value else {"boolean", "integer"}
    if "boolean" in bases and text in {"true", "false"}:
        return text == "true"
    return int(text) if "integer" in bases and _INTEGER.fullmatch(text) else text


def _format(value: Any) -> str:
    return ("true" if value else "false") if isinstance(value, bool) else str(value)


def _copy(item: Mutable) -> Mutable:
    return {key: _copy(value) if isinstance(value, dict) else value for key, value in item.items()}


@cache
def index_keys(group: TableGroup) -> tuple[tuple[str, tuple[TableRow | TableGroup, ...], frozenset[str] | None], ...]:
    """Return (key, its rows and groups, needed children) for each key of a table group.

    A key can only match a node that has one of the needed YANG children; None means that it is always read. An import
    skips the others: a port has a handful of settings, and its table has a hundred keys.
    """
    return tuple(
        # A leaf that is true by default reads as false where it is absent.
        (key, variants, None if any(map(_is_true_by_default, variants)) else _list_needed_children(variants))
        for key, variants in group.children.items()
    )


@cache
def _list_required_names(variant: TableRow | TableGroup) -> tuple[str, ...]:
    """Return the start of the relative path without which a row gives no value. It is empty if there is none."""
    path = variant.path
    if isinstance(variant, TableGroup) or variant.default == "true" or path.absolute or path.up:
        return ()
    return tuple(step.name.text for step in takewhile(lambda step: not step.name.placeholders, path.steps))


def _is_true_by_default(variant: TableRow | TableGroup) -> bool:
    return isinstance(variant, TableRow) and variant.default == "true"


def _list_needed_children(variants: Iterable[TableRow | TableGroup]) -> frozenset[str] | None:
    names: set[str] = set()
    for variant in variants:
        path = variant.path
        if path.absolute or path.up:
            return None
        if path.steps and not path.steps[0].name.placeholders and not _leaves_subtree(variant, 0):
            names.add(path.steps[0].name.text)
        elif not path.steps and isinstance(variant, TableGroup):
            if (below := _list_needed_children(_list_members(variant))) is None:
                return None
            names |= below
        else:
            return None
    return frozenset(names)


def _leaves_subtree(variant: TableRow | TableGroup, depth: int) -> bool:
    """Return True if a path nested in a table group can lead out of the YANG child at which the group's path starts.

    `depth` is how many levels the base of `variant` is below that child's parent. A row returns False.
    """
    if isinstance(variant, TableRow):
        return False
    depth += len(variant.path.steps) - variant.path.up
    return any(
        member.path.absolute or member.path.up >= depth or _leaves_subtree(member, depth)
        for member in _list_members(variant)
    )


def _list_members(group: TableGroup) -> list[TableRow | TableGroup]:
    return [*group.also, *(variant for variants in group.children.values() for variant in variants)]


def _convert(converter: Converter, text: str) -> Any:
    """Return a device's text as data. An unreadable one stays as it is, so that an import leaves it out and names it."""
    try:
        return converter.from_yang(text)
    except ValueError:
        return text
