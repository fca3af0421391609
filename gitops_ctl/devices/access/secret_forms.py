"""Recognizes the encryption type of a secret from its text, as a Cisco configuration shows it. No I/O."""

import re
from dataclasses import dataclass, field
from itertools import cycle, islice
from typing import Final

CLEAR_TEXT: Final = "0"
TYPE_7_KEY: Final = b"dsfd;kfoA,.iyewrkldJKDHSUBsgvca69834ncxv9873254k;fg87"
_FORMS: Final = {
    "5": (re.compile(r"\$1\$\S+"), "starts with $1$"),
    "6": (
        re.compile(r"[A-i]{12,}|(?:[456][0-9A-Fa-f]){12,}"),
        "is a long text of the characters A to Z, a to i and [\\]^_`, on IOS XR in hex digits",
    ),
    "7": (re.compile(r"[0-9]{2}(?:[0-9A-Fa-f]{2})+"), "is two digits followed by pairs of hex digits"),
    "8": (re.compile(r"\$8\$\S+"), "starts with $8$"),
    # A type 5 hash that the device has converted to type 9 starts with $14$.
    "9": (re.compile(r"\$(?:9|14)\$\S+"), "starts with $9$"),
    "10": (re.compile(r"\$6\$\S+"), "starts with $6$"),
}
HASH_TYPES: Final = ("5", "8", "9", "10")
_TYPE_WORDS: Final = {"encrypted": "7", "key-string password": "7", "password6": "6", "clear": CLEAR_TEXT}
_COMMAND: Final = r"(?:(?:\S+\s+){0,12}?[\w-]*(?:key|key-string|password|secret|md5|sha[\d-]*|text|local|remote)\s+)"
_STATED: Final = (
    # `ntp authentication-key 1 md5 VALUE 7` has its type at the end.
    re.compile(r"\s*(?:\S+\s+){0,4}(?P<value>[0-9]{2}[0-9A-Fa-f]{4,})\s+(?P<type>7)\s*"),
    re.compile(rf"\s*{_COMMAND}?(?:level \d+ |type )?(?P<type>[4-9]|10|encrypted|password6)\s+(?P<value>\S+)\s*", re.I),
    re.compile(rf"\s*{_COMMAND}?(?P<type>0) (?P<value>.+)"),
    re.compile(rf"\s*{_COMMAND}(?P<type>clear) (?P<value>.+)"),
    re.compile(r"\s*(?P<type>key-string password) (?P<value>[0-9]{2}[0-9A-Fa-f]+)\s*"),
    # Options may follow, as in `client 192.0.2.1 server-key 7 VALUE timeout 5`.
    re.compile(r"\s*(?:\S+\s+){0,12}?(?P<type>7|encrypted)\s+(?P<value>[0-9]{2}[0-9A-Fa-f]{6,})(?:\s.*)?"),
)
# Shorter texts have these forms by chance.
_MIN_TYPE_6_LENGTH: Final = 20
_MIN_TYPE_7_LENGTH: Final = 8


@dataclass(frozen=True, slots=True)
class TypedSecret:
    """The value of a secret, and the encryption type that it is in."""

    encryption: str
    value: str = field(repr=False)


def split_stated_type(text: str) -> TypedSecret | None:
    """Split a text such as `7 0822455D0A16` or `password encrypted 0822455D0A16`. None if it states no type."""
    if text.startswith(f"{CLEAR_TEXT} ") and text[2:]:
        return TypedSecret(CLEAR_TEXT, text[2:])
    if " " not in text and "\t" not in text:  # a type is a word of its own
        return None
    for pattern in _STATED:
        if parts := pattern.fullmatch(text):
            return TypedSecret(_TYPE_WORDS.get(parts["type"].lower(), parts["type"]), parts["value"])
    return None


def has_form(value: str, encryption: str) -> bool:
    """Return True if a value can be of an encryption type. A type without a known form takes any value."""
    return encryption not in _FORMS or _FORMS[encryption][0].fullmatch(value) is not None


def describe_form(encryption: str) -> str:
    """Name an encryption type and its form, for a value that `has_form` refuses."""
    return f"type {encryption}, which {_FORMS[encryption][1]}"


def decrypt_type_7(value: str) -> bytes:
    """Return the bytes that a value with the form of type 7 stands for."""
    key = islice(cycle(TYPE_7_KEY), int(value[:2]), None)
    return bytes(byte ^ mask for byte, mask in zip(bytes.fromhex(value[2:]), key, strict=False))


def decode_type_7(value: str) -> str:
    """Return the password in a value of type 7, or "" if it is none that someone could have typed."""
    if not has_form(value, "7") or int(value[:2]) >= len(TYPE_7_KEY):
        return ""
    password = decrypt_type_7(value).decode(errors="surrogateescape")
    return password if password.isprintable() else ""


def guess_type(text: str) -> str:
    """Return the encryption type that a text without a stated type looks like."""
    value = text.strip()
    for encryption in HASH_TYPES:
        if has_form(value, encryption):
            return encryption
    is_words = re.fullmatch(r"[A-Z_]+|[a-z_]+", value)
    if len(value) >= _MIN_TYPE_6_LENGTH and has_form(value, "6") and not is_words:
        return "6"
    if len(value) >= _MIN_TYPE_7_LENGTH and decode_type_7(value):
        return "7"
    return CLEAR_TEXT


def looks_encrypted(text: str) -> bool:
    """Return True if a text states an encryption type, or looks like a value of one."""
    return split_stated_type(text) is not None or guess_type(text) != CLEAR_TEXT


def mark_clear_text(password: str) -> str:
    """Return a password as it is stored for type 0: with `0 ` in front if it could be taken for an encrypted one."""
    return f"{CLEAR_TEXT} {password}" if looks_encrypted(password) else password
