"""The value converters, between `nac-iosxr` data and YANG text, that the mapping tables of IOS-XR refer to by name."""

import ipaddress
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

import msgspec

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.yang.schema import Converter
from gitops_ctl.devices.yang.tables.syntax import Vocabulary

VALUE_NAMES_FILE: Final = Path(__file__).parent / "value-names.json"
"""Generated: the name that a router shows for a number, such as `ef` for DSCP 46, by converter."""
_MAX_POSITION: Final = 1000
_RPL_TOKEN: Final = re.compile(r"""#[^\r\n]*|'[^'\n]*'|"[^"\n]*"|[(),]|[^\s(),]+""")


def _end_rpl(value: JsonValue) -> str:
    return str(value).replace("\r\n", "\n").strip() + "\n"


def _normalize_rpl(text: str) -> str:
    """Return a route policy with normalized whitespace, for comparison.

    A router indents a policy, and gives each member of a set a line.
    """
    tokens = (token.rstrip() + "\n" * token.startswith("#") for token in _RPL_TOKEN.findall(text))
    return " ".join(tokens).removesuffix(" !")


def _normalize_as_number(text: str) -> str:
    """Return an AS number in its plain form. Under `as-format asdot`, a router shows 65546 as 1.10."""
    parts = re.fullmatch(r"(?:([0-9]{1,5})\.)?([0-9]{1,10})", text)
    return str((int(parts[1] or 0) << 16) + int(parts[2])) if parts else text


def _format_mask(value: JsonValue) -> str:
    text = str(value)
    if not re.fullmatch("[0-9]{1,3}", text):
        return text
    if int(text) > 32:
        raise ValueError("expected a prefix length from 0 to 32, or a mask such as 255.255.255.0")
    return str(ipaddress.IPv4Network((0, int(text))).netmask)


def _format_mac(value: JsonValue) -> str:
    digits = re.sub("[.:-]", "", str(value)).lower()
    if not re.fullmatch("[0-9a-f]{12}", digits):
        raise ValueError("expected a MAC address such as 00:00:5e:00:53:01")
    return ":".join(re.findall("..", digits))


def build_names(names: Mapping[str, str]) -> Converter:
    """Return a converter that writes a value as its name in `names`, or unchanged if it has none.

    In the other direction, digits become an integer and a name stays a name.
    """
    return Converter(
        lambda value: names.get(str(value), str(value)), lambda text: int(text) if text.isdecimal() else text
    )


def _build_words(*known: str) -> Converter:
    """Return a converter for a list of keywords that is one value in YANG, in the order of `known`."""

    def join(value: JsonValue) -> str | None:
        if isinstance(value, str) or not isinstance(value, Sequence) or any(word not in known for word in value):
            raise ValueError(f"expected a list of {', '.join(known)}")
        return " ".join(word for word in known if word in value) or None

    def sort(text: str) -> str:
        return " ".join(sorted(text.split()))

    return Converter(join, lambda text: [*text.split()], sort, {"type": "array", "items": {"enum": [*known]}})


_VALUE_NAMES: Final = msgspec.json.decode(VALUE_NAMES_FILE.read_bytes(), type=dict[str, dict[str, str]])
CONVERTERS: Final[dict[str, Converter]] = {
    "rpl": Converter(_end_rpl, str, _normalize_rpl),
    "as_number": Converter(str, str, _normalize_as_number),
    "banner": Converter(lambda value: str(value).rstrip("\r\n"), str),
    "mask": Converter(_format_mask, str),
    "mac": Converter(_format_mac, str),
    "tcp_flags": _build_words("fin", "syn", "rst", "psh", "ack", "urg"),
    "headers": _build_words("routing", "destopts", "hop-by-hop", "fragments", "authen"),
    "transports": _build_words("all", "none", "ssh", "telnet"),
    **{name: build_names(names) for name, names in _VALUE_NAMES.items()},
}
VOCABULARY: Final = Vocabulary(CONVERTERS, {"@from_zero": {str(n + 1): str(n) for n in range(_MAX_POSITION)}})
