"""Build the values of a chart as Helm's `--set` and Flux's `targetPath` do. No I/O."""

import re
from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.edit.values import format_block
from gitops_ctl.sync.migrate.model import iterate_scalars

_STEP: Final = re.compile(r"\[([0-9]{1,3})\]|((?:\\.|[^.\[\\])+)")
_WORDS: Final[JsonObject] = {"true": True, "false": False, "null": None}


def set_value(values: JsonObject, name: str, text: str, *, as_string: bool = False) -> dict[str, JsonValue]:
    """Return the chart values with one set as by Helm's `--set name=text`, where `name` is a path such as `a.b[0].c`.

    `{x,y}` is a list. Booleans, null and integers are parsed, unless `as_string` is set.
    """
    is_list = text.startswith("{") and text.endswith("}")
    items = [part if as_string else _parse_scalar(part) for part in (text[1:-1].split(",") if is_list else [text])]
    return set_literal(values, name, items if is_list else items[0])


def set_literal(values: JsonObject, name: str, value: JsonValue) -> dict[str, JsonValue]:
    """Return the chart values with `value` stored as it is at a path such as `a.b[0].c`."""
    steps = [int(index) if index else re.sub(r"\\(.)", r"\1", key) for index, key in _STEP.findall(name)]
    result = _set(values, steps, value)
    return result if isinstance(result, dict) else dict(values)


def _parse_scalar(text: str) -> JsonValue:
    if text.lower() in _WORDS:
        return _WORDS[text.lower()]
    return int(text) if re.fullmatch(r"0|-?[1-9][0-9]{0,14}", text) else text.replace("\\,", ",")


def _set(parent: JsonValue, steps: Sequence[str | int], value: JsonValue) -> JsonValue:
    if not steps:
        return value
    step = steps[0]
    if isinstance(step, str):
        mapping = dict(parent) if isinstance(parent, Mapping) else {}
        return {**mapping, step: _set(mapping.get(step), steps[1:], value)}
    items = list(parent) if isinstance(parent, list) else []
    items += [None] * (step + 1 - len(items))
    items[step] = _set(items[step], steps[1:], value)
    return items


def build_inline_values(values: JsonObject) -> dict[str, JsonValue]:
    """Return the Sync's Helm option for inline values: `values`, or `valuesYaml` if they contain a null.

    Only text keeps the nulls that remove a chart's defaults. The result is empty if there are no values.
    """
    if None in iterate_scalars(values):
        return {"valuesYaml": "\n".join([*format_block(values, indent=0, step=2), ""])}
    return {"values": dict(values)} if values else {}
