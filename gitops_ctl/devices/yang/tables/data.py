"""Checks the structure of a configuration mapping against a table and prepares its values for rendering."""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, TypeAlias

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.profile import Dialect
from gitops_ctl.devices.yang.tables.diagnostics import (
    MappingDiagnostic,
    describe_pointer,
    report_unknown_key,
    suggest_choice,
    suggest_structure,
)
from gitops_ctl.devices.yang.tables.table import DataKind, Shape
from gitops_ctl.devices.yang.values import format_choices
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER

MAX_VALUE_LENGTH: Final = 65_536
_MARKS: Final = (KEPT_SECRET, SECRET_PLACEHOLDER, REDACTED)
_NOT_XML: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff\ufffe\uffff]")
_KIND_NAMES: Final[Mapping[DataKind, str]] = {
    "value": "a single value",
    "values": "a list of values",
    "mapping": "a mapping",
    "mappings": "a list of mappings",
}


@dataclass(slots=True, eq=False, repr=False)
class DataValue:
    """One value of the configuration data, as text, with what rendering learned about it for diagnostics.

    Attributes:
        unknown: it comes from a Secret that was not read, or is `kept` as the device has it.
        used: it had an effect on the result, or was reported.
        expected: valid values at a place that did not accept it.
        needs: a missing key that kept it from having an effect.
        examined: its text was used for more than to be copied into a leaf; see `repeated`.
    """

    text: str
    pointer: str
    shape: Shape
    secret: bool = False
    unknown: bool = False
    kept: bool = False
    structured: JsonValue = None
    used: bool = False
    expected: tuple[str, ...] = ()
    unavailable: str = ""
    needs: str = ""
    examined: bool = False

    @property
    def label(self) -> str:
        """The key and the value, for messages."""
        name = describe_pointer(self.pointer)
        return name if self.secret or self.structured is not None else f"{name} {self.text[:60]!r}"


@dataclass(slots=True, eq=False, repr=False)
class DataMapping:
    """A mapping of the configuration data, with what rendering learned about it for diagnostics.

    `used` is set when a group of a mapping table applied to it, and `reported` when it needs no further diagnostics.
    """

    pointer: str
    shape: Shape
    items: dict[str, Data] = field(default_factory=dict)
    used: bool = False
    reported: bool = False
    unavailable: str = ""
    needs: str = ""


Data: TypeAlias = DataValue | DataMapping | list[DataValue] | list[DataMapping]


class DataReader:
    """Converts JSON configuration to `Data` for rendering. It reports and drops what does not fit a table."""

    def __init__(
        self, dialect: Dialect, secrets: Mapping[str, str | None], diagnostics: list[MappingDiagnostic]
    ) -> None:
        """Create a reader. `secrets` has the value of each pointer that comes from a Secret, or None if unread."""
        self._dialect = dialect
        self._secrets = secrets
        self._diagnostics = diagnostics
        self.used_secrets: set[str] = set()

    def read(self, source: JsonValue, shape: Shape, pointer: str) -> Data | None:
        """Check the JSON value `source` against `shape` and convert it. `pointer` is its place, for diagnostics.

        Return None if it is null, an empty list, ignored by the table, or reported as wrong.
        """
        if source is None or shape.ignored:
            return None
        if shape.unsupported:
            message = f"{describe_pointer(pointer)} is not supported: {shape.unsupported}"
            hint = self._dialect.suggest_removal("remove the key")
            self._diagnostics.append(MappingDiagnostic(pointer, message, hint))
            return None
        kinds = shape.kinds or {"value"}
        if "converted" in kinds:
            return DataValue("given", pointer, shape, structured=source)
        if isinstance(source, Mapping):
            return (
                self._read_mapping(source, shape, pointer)
                if "mapping" in kinds
                else self._reject(source, shape, pointer)
            )
        if not isinstance(source, str | int | float):
            return self._read_list(source, shape, pointer)
        return self._read_value(source, shape, pointer) if "value" in kinds else self._reject(source, shape, pointer)

    def _read_list(self, source: Iterable[JsonValue], shape: Shape, pointer: str) -> Data | None:
        if not shape.kinds & {"values", "mappings"}:
            return self._reject(list(source), shape, pointer)
        values: list[DataValue] = []
        mappings: list[DataMapping] = []
        for index, item in enumerate(source):
            at = f"{pointer}/{index}"
            if isinstance(item, Mapping) and "mappings" in shape.kinds and not values:
                mappings.append(self._read_mapping(item, shape, at))
            elif isinstance(item, str | int | float) and "values" in shape.kinds and not mappings:
                values.extend(filter(None, [self._read_value(item, shape, at)]))
            elif item is not None:
                self._reject(item, shape, at, is_item=True)
        return mappings or values or None

    def _read_mapping(self, source: Mapping[str, JsonValue], shape: Shape, pointer: str) -> DataMapping:
        mapping = DataMapping(pointer, shape)
        for key, child in source.items():
            reported = len(self._diagnostics)
            if (child_shape := shape.children.get(key)) is None:
                usable = (name for name, other in shape.children.items() if not other.unsupported)
                self._diagnostics.append(report_unknown_key(pointer, str(key), usable, self._dialect.describe_command))
            elif (data := self.read(child, child_shape, f"{pointer}/{key}")) is not None:
                mapping.items[key] = data
                continue
            # The key that was left out may be the one that the mapping then seems to lack.
            mapping.reported |= len(self._diagnostics) > reported
        return mapping

    def _read_value(self, source: str | float | bool, shape: Shape, pointer: str) -> DataValue | None:
        value = DataValue(_format_scalar(source), pointer, shape, secret=shape.secret)
        if pointer in self._secrets:
            self.used_secrets.add(pointer)
            if shape.choices and not shape.is_open:
                return self._reject_value(pointer, "is a keyword and cannot come from a Secret")
            text = self._secrets[pointer]
            value.secret = True
            value.unknown = text is None
            value.text = f"{SECRET_PLACEHOLDER} {pointer}" if text is None else text
        elif value.text == KEPT_SECRET and shape.secret:
            value.unknown = value.kept = True
        elif value.text == SECRET_PLACEHOLDER:
            return self._reject_value(pointer, "comes from a Secret, but no secret reference has its pointer")
        if shape.secret and not value.unknown and value.text.strip().lower() in _MARKS:
            hint = f"give the secret itself, or write exactly {KEPT_SECRET} in the data to leave it alone"
            return self._reject_value(pointer, "is a mark that stands for a secret", hint)
        if len(value.text) > MAX_VALUE_LENGTH:
            return self._reject_value(pointer, f"is longer than {MAX_VALUE_LENGTH} characters")
        if _NOT_XML.search(value.text):
            return self._reject_value(pointer, "contains a control character")
        return value

    def _reject_value(self, pointer: str, reason: str, hint: str = "") -> DataValue | None:
        self._diagnostics.append(MappingDiagnostic(pointer, f"{describe_pointer(pointer)} {reason}", hint))
        return None

    def _reject(self, source: JsonValue, shape: Shape, pointer: str, *, is_item: bool = False) -> Data | None:
        expected = " or ".join(sorted(_KIND_NAMES[kind] for kind in shape.kinds)) or _KIND_NAMES["value"]
        hint = suggest_structure(source, shape, self._dialect.suggest_mapping(shape), is_item=is_item)
        return self._reject_value(pointer, f"must be {expected}", hint)


def read_plain_text(source: str | float | bool) -> str | None:
    """Return a non-secret scalar as text, or None if it is too long, not printable, or the secret placeholder."""
    text = _format_scalar(source)
    return text if len(text) <= MAX_VALUE_LENGTH and text.isprintable() and text != SECRET_PLACEHOLDER else None


def _format_scalar(value: str | float | bool) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, float) and value.is_integer():
        return str(int(value))
    return str(value).removeprefix("$string ")


def find_unused(data: Data) -> Iterator[MappingDiagnostic]:
    """Yield a diagnostic for each part of the rendered configuration data that had no effect.

    It is an error for an invalid or unavailable value, or a mapping that lacks a needed key. Otherwise it is a warning.
    An unused `false` is normally not reported.
    """
    if isinstance(data, list):
        for item in data:
            yield from find_unused(item)
    elif isinstance(data, DataValue):
        # `false` needs no effect, unless the key takes a word: YAML reads `off` and `no` as false too.
        words = (*data.expected, *data.shape.choices) if not data.used else ()
        if not data.used and (data.text != "false" or (words and not {"true", "false"} & set(words))):
            yield _explain_unused(data)
    else:
        below = [diagnostic for item in data.items.values() for diagnostic in find_unused(item)]
        errors = [diagnostic for diagnostic in below if diagnostic.severity == "error"]
        if data.reported or (errors and not data.used):
            yield from errors
        elif data.unavailable and not data.used and (below or not data.items):
            message = f"{describe_pointer(data.pointer)} is not available on {data.unavailable}"
            yield MappingDiagnostic(data.pointer, message, "remove the key")
        elif data.needs and not data.used:
            yield MappingDiagnostic(
                data.pointer, f"{describe_pointer(data.pointer)} needs {data.needs}", f"add {data.needs}"
            )
        else:
            yield from below


def _explain_unused(value: DataValue) -> MappingDiagnostic:
    shape = value.shape
    expected = value.expected
    if shape.choices and not shape.is_open:
        expected = () if value.text in shape.choices else tuple(shape.choices)
    if value.unknown and expected:
        return MappingDiagnostic(
            value.pointer, f"{value.label} cannot come from a Secret", "write the value in the data"
        )
    if expected:
        hint = "" if value.secret else suggest_choice(value.text, expected)
        return MappingDiagnostic(value.pointer, f"invalid {value.label}: expected {format_choices(expected)}", hint)
    if value.unavailable:
        return MappingDiagnostic(
            value.pointer, f"{value.label} is not available on {value.unavailable}", "remove the key"
        )
    reason = f"without {value.needs}" if value.needs else "together with the other keys here"
    hint = f"add {value.needs}, or remove the key" if value.needs else "remove the key"
    return MappingDiagnostic(value.pointer, f"{value.label} has no effect {reason}", hint, "warning")
