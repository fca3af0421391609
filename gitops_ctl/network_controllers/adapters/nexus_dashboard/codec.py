"""Converts between the data model's values and the flat text members of a controller's template, by a table."""

import json
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, TypeAlias

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.fields import Field, Values, read_fields, read_items, read_mapping
from gitops_ctl.network_controllers.adapters.model import Intent, IntentProblem

Members: TypeAlias = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class TemplateSetting(Field):
    """Maps a document key with one value to a member of a Nexus Dashboard template.

    A `member` such as `IP/PREFIX` names two members: an address and its prefix length.

    Attributes:
        when: conditions such as `RP_MODE=asm|bidir`, with spaces between. Unless all hold, the setting has no effect
            and the controller may store it as empty.
    """

    when: str = field(default="", kw_only=True)


@dataclass(frozen=True, slots=True)
class UnusedSetting(TemplateSetting):
    """A key that is valid but configures nothing in an existing fabric. `check` warns about it with `cause`."""

    cause: str = field(kw_only=True)


@dataclass(frozen=True, slots=True)
class ItemList:
    """Maps a document key that holds a list of mappings to members of a Nexus Dashboard template.

    Attributes:
        member: holds the list as JSON under its own name. If empty, each column is a comma-separated member.
        slots: for each of the first items, the members in which older releases hold its columns.
        is_mirrored: a write fills the slots too. Otherwise it empties them, as Cisco's modules do.
    """

    columns: Mapping[str, TemplateSetting]
    member: str = ""
    slots: tuple[tuple[str, ...], ...] = ()
    is_mirrored: bool = False
    most: int = 1000
    when: str = ""


SettingTable: TypeAlias = Mapping[str, "TemplateSetting | ItemList | SettingTable"]


def read_table(
    intent: Intent, node: JsonObject, pointer: str, table: SettingTable, children: Collection[str] = ()
) -> Values:
    """Return the values of the document mapping `node`, validated and normalized as `table` describes.

    Problems, unused keys and unsupported keys are added to `intent`. `children` are keys that the caller reads itself.
    """
    leaves = {name: row for name, row in table.items() if isinstance(row, TemplateSetting)}
    values = read_fields(intent, node, pointer, leaves, children={*table, *children}) or {}
    for name, row in table.items():
        if isinstance(row, UnusedSetting) and values.pop(name, None) is not None:
            intent.unused.append(IntentProblem(f"{pointer}/{name}", row.cause))
        if isinstance(row, TemplateSetting) or node.get(name) is None:
            continue
        if isinstance(row, ItemList):
            items = read_items(intent, node, pointer, name)
            values[name] = [read_table(intent, item, at, row.columns) for at, item in items]
            if len(values[name]) > row.most:
                intent.problems.append(IntentProblem(f"{pointer}/{name}", f"{name} can have at most {row.most} items"))
        else:
            values[name] = read_table(intent, read_mapping(intent, node, pointer, name), f"{pointer}/{name}", row)
    return values


def decode_table(members: Members, table: SettingTable, declared: Members) -> Values:
    """Return the value that the controller's template `members` hold for each key of `declared` that is in `table`.

    A setting that is empty because its `when` does not hold gets the declared value, so that it is not drift.
    """
    values: Values = {}
    for name, wanted in declared.items():
        row = table.get(name)
        if isinstance(row, TemplateSetting):
            values[name] = _decode_setting(members, row, wanted)
        elif isinstance(row, ItemList):
            items = _list_items(members, row)
            if not items and not _is_active(members, row.when):
                values[name] = wanted
            else:
                shapes: list[Any] = [*wanted, *[{}] * len(items)]
                values[name] = [decode_table(item, row.columns, shapes[index]) for index, item in enumerate(items)]
        elif row is not None:
            values[name] = decode_table(members, row, wanted)
    return values


def encode_table(values: Members, table: SettingTable, context: Members) -> dict[str, str]:
    """Return the template members for the values of a table without nested mappings.

    A setting whose `when` does not hold is sent as empty. `context` has further members that `when` may test.
    """
    members: dict[str, str] = {}
    for name, value in values.items():
        row = table[name]
        if isinstance(row, TemplateSetting):
            members[row.member] = json.dumps(value) if isinstance(value, bool) else str(value)
        elif isinstance(row, ItemList):
            empty = {column.member: "" for column in row.columns.values() if column.member}
            items = [{key: (empty | encode_table(item, row.columns, {}))[key] for key in empty} for item in value]
            text = json.dumps({row.member: items}, separators=(",", ":"))
            members[row.member] = text if items or row.is_mirrored else ""
            mirrored = items if row.is_mirrored else []
            for slot, item in zip(row.slots, [*mirrored, *[empty] * len(row.slots)], strict=False):
                members.update(zip(slot, item.values(), strict=True))
    state = {**context, **members}
    rows = (table[name] for name in values)
    return members | {
        row.member: "" for row in rows if isinstance(row, TemplateSetting) and not _is_active(state, row.when)
    }


def find_disabled_keys(values: Members, table: SettingTable) -> Iterator[tuple[str, str]]:
    """Yield each key in `values` whose `when` condition fails on another key in `values`, paired with that key.

    `table` must have no nested mappings.
    """
    settings = {name: row for name in values if isinstance(row := table[name], TemplateSetting)}
    for name, row in settings.items():
        for other, switch in settings.items():
            is_condition = row.when.startswith(f"{switch.member}=")
            if is_condition and not _is_active({switch.member: values[other]}, row.when):
                yield name, other


def read_json_member(members: Members, name: str) -> Any:
    """Return `members[name]`, decoded if it is JSON text, as in most replies. Return `{}` if it is missing or empty."""
    value = members.get(name) or {}
    return json.loads(value) if isinstance(value, str) else value


def _is_active(members: Members, when: str) -> bool:
    conditions = (condition.split("=") for condition in when.split())
    return all(str(members.get(name) or "false").lower() in values.split("|") for name, values in conditions)


def _decode_setting(members: Members, row: TemplateSetting, wanted: Any) -> Any:
    parts = [members.get(name) for name in row.member.split("/")]
    value = "/".join(str(part) for part in parts if part not in (None, ""))
    if not value and (wanted is False or not _is_active(members, row.when)):
        return wanted
    # A value that the model does not allow stays as it is, and shows as drift.
    with suppress(ValueError):
        return row.convert(value)
    return value


def _list_items(members: Members, row: ItemList) -> list[Members]:
    names = [column.member for column in row.columns.values() if column.member]
    if row.member:
        slots = [dict(zip(names, map(members.get, slot), strict=True)) for slot in row.slots if members.get(slot[0])]
        return read_json_member(members, row.member).get(row.member, slots) or []
    columns = [[part.strip() for part in (members.get(name) or "").split(",")] for name in names]
    count = len(columns[0]) if columns[0][0] else 0
    # One VRF may stand for all servers.
    padded = [column * count if len(column) == 1 else column + [""] * count for column in columns]
    return [{name: column[index] for name, column in zip(names, padded, strict=True)} for index in range(count)]
