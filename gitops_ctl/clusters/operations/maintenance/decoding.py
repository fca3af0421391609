"""Compare parts of a machine configuration by what Talos decodes from them, not by their spelling.

Talos writes a configuration back from its Go types. So a file without `permissions` is stored with `permissions: 0o0`,
`90s` as `1m30s`, and `readonly: false` not at all. An omitted field is the zero of its type, unless the field is a
pointer: `dhcp: false` and `nodeID: {}` differ from no such field. A field that the table lacks is compared as YAML.

`python -m tools.generate_talos_types` writes the table of types. Its paths have `[]` for an item, and `*` for a key.
"""

import enum
import ipaddress
import json
import re
from collections.abc import Callable, Mapping
from fractions import Fraction
from functools import cache, lru_cache
from pathlib import Path
from typing import Final

from gitops_ctl.clusters.operations.maintenance.config_tree import (
    ConfigTree,
    QuotedText,
    is_deletion,
    is_null,
    join_path,
)
from gitops_ctl.core.duration import parse_nanoseconds
from gitops_ctl.core.json_value import JsonScalar, JsonValue
from gitops_ctl.documents.parsing.scalars import parse_plain_scalar

TYPES_FILE: Final = Path(__file__).with_name("field_types.json")

_SIZE: Final = re.compile(r"([\d.]{1,30}) *([kmgtpe]?)(i?)b?")
_READ_WHEN_EMPTY: Final = (
    "ResolverConfig.searchDomains",
    "EthernetConfig.wakeOnLan",
    "NetworkLinkIngressConfig.destinationAddresses",
)
"""Talos acts on an empty list there, but may drop it when it writes. So it is no change, and is sent with any other."""
_ZEROS: Final[tuple[JsonValue, ...]] = ("", 0, [], {})


class FieldType(enum.StrEnum):
    """How Talos decodes a field. `WORD` is a constant or a MAC address, and `ANY` is YAML that Talos passes on."""

    TEXT = "text"
    BOOLEAN = "boolean"
    NUMBER = "number"
    DURATION = "duration"
    SIZE = "size"
    PORTS = "ports"
    ADDRESS = "address"
    WORD = "word"
    LIST = "list"
    MAP = "map"
    STRUCT = "struct"
    ANY = "any"


def format_decoded(path: str, value: ConfigTree) -> str:
    """Return a text that is equal for all spellings of the value at `path`."""
    return json.dumps(_decode(path, value), sort_keys=True)


def is_same_value(path: str, left: ConfigTree, right: ConfigTree) -> bool:
    """Return True if Talos decodes two values at `path` alike."""
    return format_decoded(path, left) == format_decoded(path, right)


def is_like_omitted(parent: str, key: str, value: ConfigTree) -> bool:
    """Return True if Talos decodes the mapping at `parent` alike with and without this field."""
    if _find_type(parent)[0] is not FieldType.STRUCT or is_deletion(value):
        return False
    if is_null(value):
        return True
    path = join_path(parent, key)
    if _find_type(path)[1]:
        return False
    if isinstance(value, dict) and _find_type(path)[0] is FieldType.STRUCT:
        return all(is_like_omitted(path, name, child) for name, child in value.items())
    return _decode(path, value) in _ZEROS if isinstance(value, str) else not value


def is_known_path(path: str) -> bool:
    """Return True if the table of types has the field."""
    return path in _load_types()[0]


def keep_spelling(path: str, old: ConfigTree, new: ConfigTree) -> ConfigTree:
    """Return `new`, in which each part that means the same as in `old` is written as there.

    A changed spelling would count as a change, and could reboot the machine.
    """
    if isinstance(old, dict) and isinstance(new, dict):
        kept = {}
        for key, value in (old | new).items():
            if key in old and key in new:
                kept[key] = keep_spelling(join_path(path, key), old[key], value)
                continue
            # A zero neither comes nor goes. Any other field is there if `new` has it.
            is_zero = is_like_omitted(path, key, value) and not join_path(path, key).startswith(_READ_WHEN_EMPTY)
            if key in (old if is_zero else new):
                kept[key] = value
        return kept
    if is_same_value(path, old, new):
        return old
    if isinstance(old, list) and isinstance(new, list):
        spelled = {format_decoded(f"{path}[]", item): item for item in reversed(old)}
        return [spelled.get(format_decoded(f"{path}[]", item), item) for item in new]
    return new


def _decode(path: str, value: ConfigTree) -> JsonValue:
    if isinstance(value, list):
        return [_decode(f"{path}[]", item) for item in value]
    if isinstance(value, dict):
        fields = ((key, child) for key, child in value.items() if not is_like_omitted(path, key, child))
        return {key: _decode(join_path(path, key), child) for key, child in fields}

    field_type = _find_type(path)[0]
    if is_null(value):
        return None if field_type is FieldType.ANY else ""
    if path == "cluster.inlineManifests[].contents":
        return value.lstrip("\t\n\v\f\r")  # as ClusterInlineManifests.UnmarshalYAML does
    try:
        return _SCALAR_DECODERS.get(field_type, str)(value)
    except ValueError:
        return str(value)  # Talos refuses it in the dry run


def _decode_untyped(text: str) -> JsonScalar:
    """Decode a scalar as Go's YAML library does without a type. There, `yes` and `on` are text."""
    if isinstance(text, QuotedText):
        return str(text)
    value = parse_plain_scalar(text)
    return text if isinstance(value, bool) and text.lower() not in ("true", "false") else value


def _decode_size(text: str) -> JsonScalar:
    match = _SIZE.fullmatch(text.lower().replace(",", ""))
    if match is None:
        raise ValueError("not a size")
    number, prefix, is_binary = match.groups()
    return int(Fraction(number) * (1024 if is_binary else 1000) ** " kmgtpe".index(prefix or " "))


def _decode_ports(text: str) -> JsonScalar:
    ports = [int(port) for port in text.split("-")]
    return f"{ports[0]}-{ports[-1]}"


def _decode_address(text: str) -> JsonScalar:
    """Decode an IP address with an optional prefix length or port. Only IPv6 has several spellings."""
    return re.sub(r"(?<![^[])[0-9A-Fa-f]*:[0-9A-Fa-f:.]+", lambda match: str(ipaddress.ip_address(match[0])), text)


_SCALAR_DECODERS: Final[Mapping[FieldType, Callable[[str], JsonScalar]]] = {
    FieldType.BOOLEAN: parse_plain_scalar,
    FieldType.NUMBER: _decode_untyped,
    FieldType.DURATION: parse_nanoseconds,
    FieldType.SIZE: _decode_size,
    FieldType.PORTS: _decode_ports,
    FieldType.ADDRESS: _decode_address,
    FieldType.WORD: str.lower,
    FieldType.ANY: _decode_untyped,
}


@lru_cache(maxsize=8192)
def _find_type(path: str) -> tuple[FieldType, bool]:
    """Return the type of a field, and whether even its zero differs from an omitted field."""
    table, patterns = _load_types()
    name = table.get(path) or next((name for pattern, name in patterns if pattern.fullmatch(path)), "*any")
    return FieldType(name.removeprefix("*")), name.startswith("*")


@cache
def _load_types() -> tuple[Mapping[str, str], list[tuple[re.Pattern[str], str]]]:
    """Return the table, and a pattern for each of its paths below a key. A key may have dots, so longer ones go first."""
    table: dict[str, str] = json.loads(TYPES_FILE.read_text())
    keyed = sorted((path for path in table if "*" in path), key=len, reverse=True)
    return table, [(re.compile(re.escape(path).replace(r"\*", ".+")), table[path]) for path in keyed]
