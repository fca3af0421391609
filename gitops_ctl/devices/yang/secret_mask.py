"""Fingerprints and encrypted copies of secret values."""

import base64
import hmac
import re
from collections.abc import Iterable
from collections.abc import Set as AbstractSet
from typing import Final

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESSIV

from gitops_ctl.core.redact import REDACTED

MIN_SUBSTRING_LENGTH: Final = 6
"""A shorter secret would match inside other words by chance."""
_MASKED: Final = re.compile("masked-[0-9a-f]{12}")
_NO_SECRETS: Final = frozenset(("", "true", "false"))


def has_masked(text: str) -> bool:
    """Return True if a text contains a secret's stand-in: `masked-` and 12 hex digits."""
    return _MASKED.search(text) is not None


def is_masked(text: str) -> bool:
    """Return True if the whole text is a secret's stand-in: `masked-` and 12 hex digits."""
    return _MASKED.fullmatch(text) is not None


def redact_masked(text: str) -> str:
    """Return a text with `REDACTED` in place of each stand-in of a secret."""
    return _MASKED.sub(REDACTED, text)


def split_masked(text: str) -> list[str]:
    """Return the stand-ins of secrets in a text, and the parts around them, in their order."""
    return re.split(f"({_MASKED.pattern})", text)


def compile_search(values: Iterable[str]) -> re.Pattern[str]:
    """Return one regular expression that finds any line of these secrets in a text.

    A line shorter than `MIN_SUBSTRING_LENGTH` matches only as a word of its own. Blank lines, `true` and `false` are
    ignored.
    """
    lines = {line.strip() for value in values for line in value.splitlines()} - _NO_SECRETS
    forms = [
        re.escape(line) if len(line) >= MIN_SUBSTRING_LENGTH else rf"(?<![\w./:-]){re.escape(line)}(?![\w/:-])"
        for line in sorted(lines, key=len, reverse=True)
    ]
    return re.compile("|".join(forms) or "(?!)")


class SecretMask:
    """Collects secret values for redaction, and fingerprints and encrypts values with a key.

    A fingerprint shows that a secret changed, but cannot be guessed offline without the key.
    """

    def __init__(self, key: bytes) -> None:
        self._key = key
        self._values: set[str] = set()
        self._referenced: set[str] = set()
        self._search: re.Pattern[str] | None = None
        self._placed: set[str] = set()

    @property
    def values(self) -> AbstractSet[str]:
        """The secrets that were rendered or read with this mask, for redacting the text of device errors."""
        return self._values

    def remember(self, value: str) -> None:
        if value:
            self._values.add(value)

    def add_referenced(self, values: Iterable[str]) -> None:
        """Remember values that come or came from Kubernetes Secrets, to hide them in any setting, however short."""
        self._referenced.update(filter(None, values))
        self._values |= self._referenced
        self._search = compile_search(self._referenced) if self._referenced else None

    def add_placed(self, values: Iterable[str]) -> None:
        """Remember the values that a device has in settings which the configuration fills from a Secret.

        They can be ordinary text, so `has_referenced` counts only an exactly equal value.
        """
        self._placed |= {value.strip() for value in values} - _NO_SECRETS

    def has_referenced(self, text: str) -> bool:
        """Return True if a text contains a value given to `add_referenced`, or equals one given to `add_placed`."""
        return text.strip() in self._placed or (self._search is not None and self._search.search(text) is not None)

    def redact_referenced(self, text: str) -> str:
        """Return a text with `REDACTED` in place of the values given to `add_referenced` or `add_placed`."""
        text = self._search.sub(REDACTED, text) if self._search else text
        return compile_search(self._placed).sub(REDACTED, text) if self._placed else text

    def fingerprint(self, value: str) -> str:
        return hmac.digest(self._key, value.encode(), "sha256")[:12].hex()

    def format_masked(self, value: str) -> str:
        """Return `masked-` and 12 hex digits of the value's keyed fingerprint, to store in place of a secret."""
        return f"masked-{self.fingerprint(value)[:12]}"

    def seal(self, text: str) -> str:
        """Encrypt a text. Equal texts give equal results, so that a stored record does not change."""
        return base64.b64encode(self._build_cipher().encrypt(text.encode(), None)).decode()

    def unseal(self, sealed: str) -> str:
        """Decrypt the result of `seal`. Return "" if it is damaged or was made with another key."""
        try:
            return self._build_cipher().decrypt(base64.b64decode(sealed), None).decode()
        except InvalidTag, ValueError:
            return ""

    def _build_cipher(self) -> AESSIV:
        return AESSIV(hmac.digest(self._key, b"seal", "sha512"))
