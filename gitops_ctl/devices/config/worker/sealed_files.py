"""Files on the worker's volume that are encrypted, because they can hold a device's secrets."""

import os
import zlib
from pathlib import Path
from typing import Final

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

_NONCE_BYTES: Final = 12


def write_sealed(path: Path, data: bytes, *, key: bytes, owner: str) -> None:
    """Store `data` so that only the same key and `owner` open it. Raises OSError."""
    nonce = os.urandom(_NONCE_BYTES)
    path.parent.mkdir(mode=0o700, exist_ok=True)
    path.write_bytes(nonce + AESGCM(key).encrypt(nonce, zlib.compress(data, 1), owner.encode()))


def read_sealed(path: Path, *, key: bytes, owner: str) -> bytes:
    """Return the data of `write_sealed`. Raises OSError, or ValueError if the file is damaged or someone else's."""
    sealed = path.read_bytes()
    try:
        return zlib.decompress(AESGCM(key).decrypt(sealed[:_NONCE_BYTES], sealed[_NONCE_BYTES:], owner.encode()))
    except InvalidTag:
        raise ValueError("the file is damaged, or has another key or owner") from None
