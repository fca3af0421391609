"""Fingerprints of secret values."""

import hmac
from collections.abc import Set as AbstractSet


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
