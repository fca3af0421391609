"""Turns the keys of a feature into its payload, and finds its mistakes and its unsupported keys."""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.controllers.adapters.model import Problem
from gitops_ctl.controllers.adapters.sdwan.model import SECRET
from gitops_ctl.controllers.adapters.sdwan.scalars import InvalidValueError, convert_scalar
from gitops_ctl.controllers.adapters.sdwan.table import ABSENT, WHOLE_ITEM, Row, get_member, get_value, set_member
from gitops_ctl.documents.pointer import format_pointer

_VARIABLE_NAME: Final = re.compile(r"[./\[\]a-zA-Z0-9_-]{1,124}")


@dataclass(slots=True)
class PayloadEncoder:
    """Encodes features and collects what it finds in them.

    Attributes:
        required_variables: the device variables that stand for a required key.
        secret_variables: the device variables that stand for a value which the Manager encrypts.
    """

    problems: list[Problem] = field(default_factory=list)
    unsupported: list[str] = field(default_factory=list)
    required_variables: set[str] = field(default_factory=set)
    secret_variables: set[str] = field(default_factory=set)

    def encode(self, rows: tuple[Row, ...], values: Any, pointer: str) -> dict[str, Any]:
        """Return the `data` of a payload, or one item of a list in it. A null counts as not set."""
        if rows[0].key != WHOLE_ITEM:
            if not isinstance(values, Mapping):
                self.problems.append(Problem(pointer, "must be a mapping"))
                return {}
            self._check_keys(set(_list_keys(rows)), values, pointer)
            values = _normalize_flags(rows, values)
        return self._encode_rows(rows, values, pointer)

    def _check_keys(self, known: set[str], values: Mapping[str, Any], pointer: str) -> None:
        for key, value in values.items():
            here = pointer + format_pointer((key,))
            below = {name.partition(".")[2] for name in known if name.startswith(f"{key}.")}
            if value is None:
                continue
            if below and isinstance(value, Mapping):
                self._check_keys(below, value, here)
            elif below:
                self.problems.append(Problem(here, "must be a mapping"))
            elif key not in known or "." in key:
                self.unsupported.append(here)

    def _encode_rows(self, rows: tuple[Row, ...], values: Any, pointer: str) -> dict[str, Any]:
        data: dict[str, Any] = {}
        for row in rows:
            if not row.applies_to(values):
                continue
            here = pointer if row.key == WHOLE_ITEM else f"{pointer}/{row.key.replace('.', '/')}"
            try:
                member = self._encode_row(row, values, pointer, here) if row.key else _encode_fixed(row)
            except InvalidValueError as error:
                self.problems.append(Problem(here, str(error)))
                continue
            if member is not None and row.to:
                set_member(data, row.to, [*get_member(data, row.to), member] if row.append else member)
        return data

    def _encode_row(self, row: Row, values: Any, pointer: str, here: str) -> Any:
        if row.variable and (variable := get_value(values, row.variable)) is not None:
            return self._encode_variable(row, variable)
        value = get_value(values, row.key)
        if value is None:
            value = _choose_fallback(row, values)
        if row.required and value in (None, []):
            self._report_missing(row, pointer)
        elif value in row.unsupported:
            self.unsupported.append(here)
        elif row.entries:
            return self._encode_list(row, value, here)
        elif value is None:
            return _encode_fixed(row)
        elif not row.append:
            return _encode_value(row, value)
        elif convert_scalar(row, value):
            return self._encode_rows(row.append, values, pointer)
        return None

    def _report_missing(self, row: Row, pointer: str) -> None:
        # An unsupported key may take its place, as a port channel takes that of a member's address.
        if not any(item.startswith(f"{pointer}/") for item in self.unsupported):
            alternative = f" or {row.variable}" if row.variable else ""
            self.problems.append(Problem(pointer, f"{row.key}{alternative} is required"))

    def _encode_variable(self, row: Row, name: object) -> dict[str, Any]:
        if not isinstance(name, str) or not _VARIABLE_NAME.fullmatch(name):
            raise InvalidValueError(f"{row.variable} must be a name of letters, digits and ._-/[] without braces")
        if row.required:
            self.required_variables.add(name)
        if row.secret:
            self.secret_variables.add(name)
        return {"optionType": "variable", "value": f"{{{{{name}}}}}"}

    def _encode_list(self, row: Row, items: Any, pointer: str) -> list[Any] | None:
        if items is not None and not isinstance(items, list):
            raise InvalidValueError("must be a list")
        encoded = [self.encode(row.entries, item, f"{pointer}/{index}") for index, item in enumerate(items or ())]
        return encoded if encoded or not row.omit_empty else None


def _list_keys(rows: tuple[Row, ...]) -> Iterator[str]:
    for row in rows:
        yield from filter(None, (row.key, row.variable))
        yield from _list_keys(row.append)


def _normalize_flags(rows: tuple[Row, ...], values: Mapping[str, Any]) -> Mapping[str, Any]:
    """Turn a quoted `"true"` into a boolean, because conditions read the values before they are converted."""
    return {**values, **{row.key: True for row in rows if row.type == "bool" and values.get(row.key) == "true"}}


def _choose_fallback(row: Row, values: Mapping[str, Any]) -> Any:
    for candidate in row.fallback:
        if not isinstance(candidate, str):
            return candidate
        with suppress(KeyError):
            return candidate.format_map({key: value for key, value in values.items() if value is not None})
    return None


def _encode_fixed(row: Row) -> Any:
    if row.empty:
        return []
    if row.value is not ABSENT:
        return {"optionType": "global", "value": row.value}
    if row.default is ABSENT:
        return None
    return {"optionType": "default"} if row.default is None else {"optionType": "default", "value": row.default}


def _encode_value(row: Row, value: Any) -> Any:
    if row.secret and isinstance(value, Mapping) and SECRET in value:
        value = value[SECRET]
    if row.type == "cli":
        return convert_scalar(row, value)
    if row.type == "object":
        return {"optionType": "global", "value": True}
    if row.many and not isinstance(value, list):
        raise InvalidValueError("must be a list")
    converted = [convert_scalar(row, item) for item in value] if row.many else convert_scalar(row, value)
    return {"optionType": "global", "value": converted}
