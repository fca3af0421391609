"""Parse JSON documents under the same restrictions as YAML.

The JSON parser records no positions, so the YAML parser is used to locate a rejected value.
"""

import json
import re
from typing import Final

from gitops_ctl.core.canonical import MAX_SAFE_INTEGER
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.parsing.nulls import remove_nulls
from gitops_ctl.documents.parsing.scalars import NotJsonError, normalize_number
from gitops_ctl.documents.parsing.yaml_parser import ParsedDocument, ParseDiagnostic, ParseLimits, parse_yaml

_MAX_INTEGER_LENGTH: Final = len(str(MAX_SAFE_INTEGER)) + 1
_BLANKS: Final = re.compile(r"[ \t\r\n]*")


class _RejectedJsonError(ValueError):
    """Well-formed JSON that violates the restrictions."""


def split_json(text: bytes) -> list[bytes]:
    """Split concatenated JSON objects, as `jq` prints them. The rest stays in the last piece, even if it is invalid."""
    source = text.decode()
    decoder = json.JSONDecoder()
    starts = [0]
    position = _skip_blanks(source, 0)
    try:
        while (position := _skip_blanks(source, decoder.raw_decode(source, position)[1])) < len(source):
            if source[position] != "{":
                break
            starts.append(position)
    except ValueError, RecursionError:
        pass  # parse_json reports it
    return [source[start:end].encode() for start, end in zip(starts, [*starts[1:], None], strict=True)]


def _skip_blanks(source: str, position: int) -> int:
    blanks = _BLANKS.match(source, position)
    return blanks.end() if blanks else position


def parse_json(text: bytes, *, limits: ParseLimits) -> ParsedDocument:
    """Parse one JSON document, and remove its null fields. Errors are returned as diagnostics, not raised."""
    try:
        value = json.loads(
            text,
            object_pairs_hook=_build_object,
            parse_int=_parse_integer,
            parse_float=_parse_float,
            parse_constant=_reject_constant,
        )
        _require_depth(value, limits.depth)
        if b"\\ud" in text.lower():
            require_unicode(value)
    except json.JSONDecodeError as error:
        message = f"not JSON: {error.msg}"
        return ParsedDocument(
            None, 1, (ParseDiagnostic(ErrorCode.YAML_SYNTAX, message, "", error.lineno, error.colno),)
        )
    except (_RejectedJsonError, NotJsonError, UnicodeDecodeError, RecursionError) as error:
        parsed = parse_yaml(text, limits=limits)
        if parsed.diagnostics and parsed.diagnostics[0].code is not ErrorCode.YAML_SYNTAX:
            return parsed
        return ParsedDocument(None, 1, (ParseDiagnostic(ErrorCode.YAML_SYNTAX, f"not JSON: {error}", "", 1, 1),))
    return ParsedDocument(value, 1, (), tuple(remove_nulls(value)) if b"null" in text else ())


def _build_object(pairs: list[tuple[str, JsonValue]]) -> dict[str, JsonValue]:
    fields = dict(pairs)
    if len(fields) != len(pairs):
        raise _RejectedJsonError("a key appears twice")
    return fields


def _parse_integer(text: str) -> int:
    if len(text) > _MAX_INTEGER_LENGTH:
        raise NotJsonError("integers beyond 2^53 lose digits in JSON readers")
    return int(normalize_number(int(text)))


def _parse_float(text: str) -> int | float:
    return normalize_number(float(text))


def _reject_constant(text: str) -> float:
    raise NotJsonError(f"{text} is not a JSON number")


def require_unicode(value: JsonValue) -> None:
    """Raise ValueError if a string has half a surrogate pair, which JSON can escape but UTF-8 cannot hold."""
    try:
        json.dumps(value, ensure_ascii=False).encode()
    except UnicodeEncodeError as error:
        raise _RejectedJsonError("unpaired surrogate") from error


def _require_depth(value: JsonValue, depth: int) -> None:
    if depth < 0:
        raise _RejectedJsonError("nested too deeply")
    if isinstance(value, dict):
        for child in value.values():
            _require_depth(child, depth - 1)
    elif isinstance(value, list):
        for item in value:
            _require_depth(item, depth - 1)
