"""Turns the payload of a feature back into Network as Code keys.

The result has every key of the table, with None for those that are not set, so that a setting which someone adds on
the Manager is a difference. A declared feature is encoded and decoded again, which gives both sides the same spelling.
A member leaves the payload only if a write of the result would keep its value. What remains is `OTHER_SETTINGS`.
"""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from gitops_ctl.controllers.adapters.sdwan.model import SECRET
from gitops_ctl.controllers.adapters.sdwan.table import (
    ABSENT,
    WHOLE_ITEM,
    Row,
    get_member,
    get_value,
    load_table,
    set_member,
)

OTHER_SETTINGS: Final = "other_settings"
"""The key that lists the settings of a payload which no row covers. An update resets them."""
_CHANGED: Final = True
"""Takes the place of a member that a write would change. Like any bare value, it is listed as a setting."""
_COVERED: Final = "(covered)"
"""The key that marks the items of a list which rows have read."""


def decode_feature(kind: str, payload: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values of a feature."""
    data = _copy_normalized(payload["data"])
    values = _decode_rows(load_table(kind), data, {})
    del data[_COVERED]
    values[OTHER_SETTINGS] = sorted(set(_list_settings(data, ()))) or None
    return {"name": payload["name"], "description": payload.get("description") or "", **values}


def _copy_normalized(node: Any) -> Any:
    """Copy a payload. Release 20.18 has a second spelling of addresses, `either`, which becomes the first."""
    if isinstance(node, list):
        return [_copy_normalized(item) for item in node]
    if not isinstance(node, Mapping):
        return node
    address_type = get_member(node, ("either", "addressType", "value"))
    if address_type in ("static", "dynamic"):
        node = {address_type: node["either"].get(address_type, {})}
    return {key: _copy_normalized(value) for key, value in node.items()}


def _decode_rows(rows: tuple[Row, ...], data: dict[str, Any], values: dict[str, Any]) -> Any:
    """Move what the rows cover from `data` to `values`."""
    data[_COVERED] = True
    for row in rows:
        if row.key == WHOLE_ITEM:
            return _read_value(row, _take(data, row.to))
        if not row.key:
            if row.applies_to(values) and not row.empty:
                _check_fixed(row, data)
        elif not row.to:
            values[row.key] = _select_word(row, rows, data)
        elif row.applies_to(values):
            _decode_row(row, data, values)
    return values


def _check_fixed(row: Row, data: dict[str, Any]) -> None:
    """Take a member that no key can set, and put a mark in its place if a write would change it."""
    leaf = _take(data, row.to)
    option, value = get_member(leaf, ("optionType",)), get_member(leaf, ("value",))
    if leaf is None or (option == "default" and (value is None or row.default in (None, ABSENT))):
        is_kept = row.value is ABSENT or row.default is not ABSENT or value == row.value
    else:
        is_kept = option in ("global", "default") and value == (row.default if row.value is ABSENT else row.value)
    if not is_kept:
        set_member(data, row.to, _CHANGED)


def _decode_row(row: Row, data: dict[str, Any], values: dict[str, Any]) -> None:
    if row.entries:
        items = get_member(data, row.to) or ()
        _store(values, row.key, [_decode_rows(row.entries, item, {}) for item in items])
    elif row.append:
        item = next((item for item in get_member(data, row.to) or () if _is_present(row.append[0], item)), None)
        _store(values, row.key, item is not None)
        if item is not None:
            _decode_rows(row.append, item, values)
    elif _is_inside_missing_object(row, values):
        _check_fixed(row, data)
    else:
        leaf = _take(data, row.to)
        _store(values, row.key, _read_value(row, leaf))
        is_variable = get_member(leaf, ("optionType",)) == "variable"
        if row.variable:
            _store(values, row.variable, leaf["value"].strip("{}") if is_variable else None)
        elif is_variable:
            set_member(data, row.to, _CHANGED)


def _is_inside_missing_object(row: Row, values: dict[str, Any]) -> bool:
    return "." in row.key and get_value(values, row.key.rpartition(".")[0]) is None


def _read_value(row: Row, leaf: Any) -> Any:
    if row.type == "cli":
        return leaf
    option, value = get_member(leaf, ("optionType",)), get_member(leaf, ("value",))
    # A payload keeps the default of the release or tool that wrote it, such as 60 for the OMP hold time, which is now 300.
    is_other_default = option == "default" and row.default not in (ABSENT, None, value)
    if value is None or not (option == "global" or is_other_default):
        return None
    if row.type == "object":
        return {} if value is True else None
    if isinstance(row.type, dict):
        return next((word for word, sent in row.type.items() if sent == value), value)
    return {SECRET: value} if row.secret else value


def _select_word(selector: Row, rows: tuple[Row, ...], data: dict[str, Any]) -> str | None:
    """Return the word of a key that is not sent, judging by the rows that it selects."""
    for word in selector.type:
        if any(f"{selector.key}={word}" in row.when.split(",") and _is_present(row, data) for row in rows):
            return word
    return None


def _is_present(row: Row, data: dict[str, Any]) -> bool:
    member = get_member(data, row.to)
    return member is not None if row.value is ABSENT else bool(get_member(member, ("value",)) == row.value)


def _take(data: dict[str, Any], path: tuple[str, ...]) -> Any:
    parent = get_member(data, path[:-1])
    return parent.pop(path[-1], None) if isinstance(parent, dict) else None


def _store(values: dict[str, Any], key: str, value: Any) -> None:
    parent, _, name = key.rpartition(".")
    (get_value(values, parent) if parent else values)[name] = value


def _list_settings(node: Any, path: tuple[str, ...]) -> Iterator[str]:
    if isinstance(node, list):
        for item in node:
            # An item that no row covers is a setting even if it has only defaults.
            is_covered = isinstance(item, dict) and item.pop(_COVERED, False)
            yield from [*_list_settings(item, path)] or ([] if is_covered else [".".join(path)])
    elif isinstance(node, dict) and "optionType" not in node:
        for key, value in node.items():
            yield from _list_settings(value, (*path, key))
    elif node and get_member(node, ("optionType",)) != "default":
        yield ".".join(path)
