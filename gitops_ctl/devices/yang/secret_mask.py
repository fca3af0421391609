"""Fingerprints and encrypted copies of secret values."""

import base64
import hmac
import re
from collections.abc import Set as AbstractSet

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESSIV


def has_masked(text: str) -> bool:
    """Return True if a text contains a result of `SecretMask.format_masked`."""
    return re.search("masked-[0-9a-f]{12}", text) is not None


class SecretMask:
    """Makes keyed fingerprints, which show that a secret changed but cannot be guessed offline without the key."""

    def __init__(self, key: bytes) -> None:
        self._key = key
        self._values: set[str] = set()

    @property
    def values(self) -> AbstractSet[str]:
        """The secrets that were rendered or read with this mask, for redacting the text of device errors."""
        return self._values

    def remember(self, value: str) -> None:
        if value:
            self._values.add(value)

    def fingerprint(self, value: str) -> str:
        return hmac.digest(self._key, value.encode(), "sha256")[:12].hex()

    def format_masked(self, value: str) -> str:
        """Return what the history stores in place of a value."""
        return f"masked-{self.fingerprint(value)[:12]}"

    def seal(self, text: str) -> str:
        """Encrypt a text. Equal texts give equal results, so that a stored record does not change."""
        return base64.b64encode(self._build_cipher().encrypt(text.encode(), None)).decode()

    def unseal(self, sealed: str) -> str:
        """Decrypt the result of `seal`; empty if it was made with another key."""
        try:
            return self._build_cipher().decrypt(base64.b64decode(sealed), None).decode()
        except (InvalidTag, ValueError):
            return ""

    def _build_cipher(self) -> AESSIV:
        return AESSIV(hmac.digest(self._key, b"seal", "sha512"))
