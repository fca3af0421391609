"""Recognize field, variable and header names that indicate a secret value.

A name is split into words, so `DB_PASSWORD`, `dbPassword` and `db.password` are equivalent. The last word decides:
`tokenRef`, `secretName` and `passwordFile` refer to a secret but do not contain one.
"""

import re
from typing import Final

_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|[0-9]+")
_SECRET_WORDS: Final = frozenset(
    (
        "password",
        "passwords",
        "passwd",
        "passphrase",
        "passphrases",
        "passcode",
        "pwd",
        "psk",
        "jwt",
        "bearer",
        "token",
        "tokens",
        "secret",
        "secrets",
        "credential",
        "credentials",
        "authorization",
        "cookie",
        "community",
        "apikey",
        "privatekey",
        "secretkey",
        "accesskey",
        "authkey",
    )
)
_KEY_PREFIXES: Final = frozenset(
    ("private", "api", "secret", "access", "auth", "shared", "encryption", "account", "master")
)
_QUALIFIERS: Final = frozenset(
    (
        "value",
        "values",
        "data",
        "text",
        "string",
        "base",
        "b",
        "pem",
        "plain",
        "plaintext",
        "raw",
        "hash",
        "old",
        "new",
        "current",
        "previous",
        "primary",
        "secondary",
        "encrypted",
        "v",
    )
)
_PASSWORD_SUFFIX: Final = re.compile(r"(?:password|passwd|passphrase)$")


def is_secret_name(name: str) -> bool:
    """Return True if the name indicates that its value is a secret."""
    words = [word.lower() for word in _WORD.findall(name)]
    while len(words) > 1 and (words[-1] in _QUALIFIERS or words[-1].isdecimal()):
        words.pop()
    if not words:
        return False
    last = words[-1]
    before = words[-2] if len(words) > 1 else ""
    if last in ("key", "keys"):
        return before in _KEY_PREFIXES
    if last == "pass":
        return bool(before)
    return last in _SECRET_WORDS or bool(_PASSWORD_SUFFIX.search(last))
