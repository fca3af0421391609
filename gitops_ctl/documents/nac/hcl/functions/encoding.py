"""Functions that encode, decode and hash."""

import base64
import csv
import hashlib
import io
import json
import re
import urllib.parse
from collections.abc import Iterator
from typing import Any, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.nac.hcl.expressions import Function
from gitops_ctl.documents.nac.hcl.functions.signature import Builtin, keep
from gitops_ctl.documents.nac.hcl.values import (
    Budget,
    HclError,
    LimitError,
    SpelledValue,
    format_value,
    to_number,
    to_text,
)
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.documents.parsing.scalars import parse_plain_scalar

_JSON_NUMBER: Final = re.compile(r"-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?")
_GO_ESCAPES: Final = {ord(character): f"\\u{ord(character):04x}" for character in "<>&\u2028\u2029"}


def _encode_primitive(value: Any) -> str:
    if isinstance(value, (str, list, dict)) or value is None:
        return json.dumps(value, ensure_ascii=False)
    return format_value(value)


def encode_json(value: Any) -> str:
    """Encode as Terraform does: compact, with sorted keys, and with HTML characters escaped."""
    if isinstance(value, dict):
        return "{" + ",".join(f"{encode_json(key)}:{encode_json(value[key])}" for key in sorted(value)) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(encode_json, value)) + "]"
    if type(value) is SpelledValue and not _JSON_NUMBER.fullmatch(value.text):
        value = value.text if value.text.lstrip("+").isdecimal() else value.value
    return _encode_primitive(value).translate(_GO_ESCAPES)


def _generate_yaml_lines(value: Any) -> Iterator[str]:
    if not value or not isinstance(value, (list, dict)):
        yield _encode_primitive(value)
    elif isinstance(value, list):
        for element in value:
            for number, line in enumerate(_generate_yaml_lines(element)):
                yield f"  {line}" if number else f"- {line}"
    else:
        for key in sorted(value):
            child = value[key]
            if child and isinstance(child, (list, dict)):
                yield f"{_encode_primitive(key)}:"
                indentation = "  " if isinstance(child, dict) else ""
                yield from (indentation + line for line in _generate_yaml_lines(child))
            else:
                yield f"{_encode_primitive(key)}: {_encode_primitive(child)}"


def _decode_yaml(budget: Budget, arguments: list[Any]) -> Any:
    def decode(text: str) -> Any:
        try:
            # Terraform's own decoder follows YAML 1.1, where `yes` is a bool.
            documents = YamlLoader("yamldecode", [], read_plain=parse_plain_scalar).load_documents(text)
        except NacError as error:
            kind = LimitError if error.problem.code is ErrorCode.NAC_LIMIT else HclError
            raise kind(f"line {error.problem.line}: {error}") from None
        if len(documents) > 1:
            raise HclError("the text has several documents")
        return documents[0].to_plain() if documents else None

    value = Builtin(decode, (to_text,))(budget, arguments)
    budget.spend_deep(value)
    return value


def _decode_json(text: str) -> Any:
    value = json.loads(text, parse_float=to_number, parse_int=to_number, parse_constant=to_number)
    encode_json(value).encode()  # rejects a lone surrogate, which no file can hold
    return value


def _decode_csv(text: str) -> list[dict[str, str]]:
    try:
        header, *rows = (row for row in csv.reader(io.StringIO(text), strict=True) if row)
    except csv.Error:
        raise HclError("the text is not valid CSV") from None
    return [dict(zip(header, row, strict=True)) for row in rows]


def _build_hash(name: str) -> Builtin:
    return Builtin(lambda text: hashlib.new(name, text.encode(), usedforsecurity=False).hexdigest(), (to_text,))


FUNCTIONS: Final[dict[str, Function]] = {
    "base64decode": Builtin(lambda text: base64.b64decode(text, validate=True).decode(), (to_text,)),
    "base64encode": Builtin(lambda text: base64.b64encode(text.encode()).decode(), (to_text,)),
    "csvdecode": Builtin(_decode_csv, (to_text,)),
    "jsondecode": Builtin(_decode_json, (to_text,)),
    "jsonencode": Builtin(encode_json, (keep,)),
    "urlencode": Builtin(urllib.parse.quote_plus, (to_text,)),
    "yamldecode": _decode_yaml,
    "yamlencode": Builtin(lambda value: "".join(f"{line}\n" for line in _generate_yaml_lines(value)), (keep,)),
    **{name: _build_hash(name) for name in ("md5", "sha1", "sha256", "sha512")},
}
