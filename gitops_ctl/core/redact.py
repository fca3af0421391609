"""Redact secret values from all output (guarantee 9).

`redact_object` works on structure: it hides Secret data and fields with sensitive names. `redact_text` is the safety
net for free text, such as third-party errors. Lengths are not preserved, because they leak information. In doubt, a
word too many is redacted; Secret names, commit IDs, digests and ordinary prose are kept.
"""

import base64
import json
import re
from collections.abc import Mapping
from itertools import pairwise
from typing import Final
from urllib.parse import quote

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.core.secret_text import PLACEHOLDER, redact_credentials

REDACTED: Final = PLACEHOLDER

_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_SECRET_KINDS = ("Secret", "SecretList")
_SECRET_TYPES = ("Opaque", "kubernetes.io/", "bootstrap.kubernetes.io/")
"""Secret types, which identify a fragment that has no `kind`."""

_VALUE_FIELDS = ("value", "data", "inline", "literal", "plaintext", "content")
"""Fields that hold the secret value when their parent has a sensitive name."""
URL_PASSWORD = re.compile(r"://[^\s/:]*:\S*@")
"""As in `ftp://user:password@host`."""


def redact_text(text: str, *, known: tuple[str, ...] = ()) -> str:
    """Redact anything that looks like a credential, and each `known` value in its common encodings."""
    forms = {form for value in known if value for form in _list_encodings(value)}
    if forms:
        longest_first = sorted(forms, key=len, reverse=True)
        text = re.sub("|".join(map(re.escape, longest_first)), REDACTED, text)
    return redact_credentials(text)


def redact_object(obj: JsonObject) -> JsonObject:
    """Return a copy with Secret values and sensitive fields redacted. Keys are kept."""
    return _redact_mapping("", obj, in_secret=False)


def _list_encodings(value: str) -> tuple[str, ...]:
    encoded = base64.b64encode(value.encode("utf-8", "surrogatepass")).decode()
    return value, quote(value, safe="", errors="replace"), json.dumps(value)[1:-1], encoded


def _redact_mapping(name: str, obj: JsonObject, *, in_secret: bool) -> dict[str, JsonValue]:
    """Return a redacted copy of `obj`, the mapping in the field `name`. `in_secret` is True for a SecretList's item."""
    in_secret = in_secret or get_str(obj, "kind") in _SECRET_KINDS or get_str(obj, "type").startswith(_SECRET_TYPES)
    sibling_name = get_str(obj, "name") or get_str(obj, "key")
    redacted: dict[str, JsonValue] = {}
    for key, value in obj.items():
        holds_value = key in _VALUE_FIELDS and (
            is_secret_name(name) or (key == "value" and is_secret_name(sibling_name))
        )
        hidden = holds_value or key == "stringData" or (in_secret and key == "data")
        redacted[key] = (
            _redact_values(value) if hidden else _redact_field(key, value, in_secret=in_secret and key == "items")
        )
    return redacted


def _redact_field(name: str, value: JsonValue, *, in_secret: bool) -> JsonValue:
    if name == _LAST_APPLIED:
        return REDACTED
    if isinstance(value, Mapping):
        return _redact_mapping(name, value, in_secret=in_secret)
    if isinstance(value, (list, tuple)):
        return [
            REDACTED
            if isinstance(item, str) and _is_secret_flag(before)
            else _redact_field(name, item, in_secret=in_secret)
            for before, item in pairwise((None, *value))
        ]
    if value is None or isinstance(value, bool):
        return value
    if is_secret_name(name):
        return REDACTED
    return redact_text(value) if isinstance(value, str) else value


def _is_secret_flag(value: JsonValue) -> bool:
    """Return True if `value` is a command-line flag that takes a secret argument."""
    return isinstance(value, str) and value.startswith("-") and is_secret_name(value)


def _redact_values(value: JsonValue) -> JsonValue:
    return dict.fromkeys(value, REDACTED) if isinstance(value, Mapping) else REDACTED
