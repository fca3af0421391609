"""Decrypts a SOPS file in memory and checks its MAC. No error holds a value.

The data key is encrypted once per age recipient. Each value is encrypted with AES-256-GCM, with its path as associated
data. The MAC is the SHA-512 of all values in file order, encrypted with the time of the last change as associated data.
"""

import hashlib
import hmac
import json
import re
from base64 import b64decode
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, Final

import pyrage
import yaml
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.documents.sops.encrypted_file import CIPHERTEXT, DecryptionError, EncryptedFile, is_ciphertext

_IDENTITY: Final = re.compile(rb"^\s*(AGE-SECRET-KEY-1[0-9A-Z]+)\s*$", re.MULTILINE)
_ONLY_ENCRYPTED_PREFIX: Final = hashlib.sha256(b"sops").digest()
"""Starts the MAC of a file with `mac_only_encrypted`, so that the setting cannot be switched."""


@dataclass(frozen=True, slots=True, repr=False)
class DecryptedFile:
    """The decrypted content of a SOPS file whose MAC was checked.

    Attributes:
        values: the plain value of each ciphertext, as text.
        salt: a value that is the same for each decryption, and that only the holder of a key can compute.
    """

    source: EncryptedFile
    documents: Sequence[Any]
    values: Mapping[str, bytes]
    salt: bytes

    def format(self) -> bytes:
        """Return the decrypted content in the file's format, as `sops decrypt` prints it but without comments."""
        first = self.documents[0]
        if self.source.format == "binary":
            return self.values.get(self.source.documents[0]["data"], b"")
        if self.source.format == "dotenv":
            return "".join(f"{name}={value}".replace("\n", "\\n") + "\n" for name, value in first.items()).encode()
        if self.source.format == "json":
            return f"{json.dumps(first, indent=2, ensure_ascii=False)}\n".encode()
        return yaml.safe_dump_all(self.documents, sort_keys=False, allow_unicode=True).encode()


def parse_identities(files: Iterable[bytes]) -> list[Any]:
    """Return the age private keys (X25519 identities) in key files from `age-keygen`. Invalid ones are skipped."""
    identities = []
    for match in (match for data in files for match in _IDENTITY.finditer(data)):
        with suppress(pyrage.IdentityError):
            identities.append(pyrage.x25519.Identity.from_str(match[1].decode()))
    return identities


def decrypt_file(file: EncryptedFile, identities: Sequence[Any]) -> DecryptedFile:
    """Decrypt a SOPS file with one of the age private keys in `identities`, and check its MAC.

    Raises:
        DecryptionError: no identity is a recipient, the file needs several key groups, or it was changed after it was
            encrypted.
    """
    key = _decrypt_data_key(file, identities)
    try:
        walker = _Walker(AESGCM(key), only_encrypted=file.metadata.get("mac_only_encrypted") is True)
        documents = [walker.decrypt(document, "") for document in file.documents]
        mac, _ = walker.decrypt_value(get_str(file.metadata, "mac"), get_str(file.metadata, "lastmodified"))
        is_intact = hmac.compare_digest(mac, walker.hash.hexdigest().upper().encode())
    except InvalidTag, ValueError:
        is_intact = False
    if not is_intact:
        raise DecryptionError(f"the MAC of {file.path} does not match; restore the file, and change it only with sops")
    return DecryptedFile(file, documents, walker.values, hmac.digest(key, b"gitops-ctl salt", "sha256"))


def _decrypt_data_key(file: EncryptedFile, identities: Sequence[Any]) -> bytes:
    groups = get_objects(file.metadata, "key_groups") or [file.metadata]
    if len(groups) > 1:
        raise DecryptionError(f"{file.path} needs keys of several key groups; encrypt it for one group")
    entries = get_objects(groups[0], "age")
    for entry in entries:
        with suppress(pyrage.DecryptError):
            return bytes(pyrage.decrypt(get_str(entry, "enc").encode(), list(identities)))
    if not entries:
        raise DecryptionError(f"{file.path} has no age recipient; PGP and key services are not supported")
    recipients = format_list([name[:80] for entry in entries if (name := get_str(entry, "recipient"))], limit=3)
    raise DecryptionError(f"{file.path} is encrypted for {recipients}; add that key, or run sops updatekeys")


@dataclass(slots=True, repr=False)
class _Walker:
    """Decrypts the values of a file in order, and hashes them for the MAC."""

    cipher: AESGCM
    only_encrypted: bool
    hash: Any = field(default_factory=hashlib.sha512)
    values: dict[str, bytes] = field(default_factory=dict)

    def __post_init__(self) -> None:
        if self.only_encrypted:
            self.hash.update(_ONLY_ENCRYPTED_PREFIX)

    def decrypt(self, value: Any, path: str) -> Any:
        if isinstance(value, dict):
            return {key: self.decrypt(child, f"{path}{key}:") for key, child in value.items()}
        if isinstance(value, list):
            # SOPS stores a comment in a list as an item, and leaves it out of the MAC.
            items = (item for item in value if not (is_ciphertext(item) and item.endswith(",type:comment]")))
            return [self.decrypt(item, path) for item in items]
        if not is_ciphertext(value):
            if value is not None and not self.only_encrypted:
                self.hash.update(_format_for_mac(value))
            return value
        plain, kind = self.decrypt_value(value, path)
        typed = _parse_typed(plain, kind)
        # The type is not authenticated, so the MAC covers the value as that type.
        self.hash.update(plain if isinstance(typed, str) else _format_for_mac(typed))
        self.values[value] = plain if isinstance(typed, str) else json.dumps(typed).encode()
        return typed

    def decrypt_value(self, text: str, associated: str) -> tuple[bytes, str]:
        match = CIPHERTEXT.fullmatch(text)
        if match is None:
            raise ValueError("not a ciphertext")
        data, nonce, tag = map(b64decode, match.groups()[:3])
        return self.cipher.decrypt(nonce, data + tag, associated.encode()), match[4]


def _parse_typed(plain: bytes, kind: str) -> Any:
    if kind == "int":
        return int(plain)
    if kind == "float":
        return float(plain)
    return plain.lower() == b"true" if kind == "bool" else plain.decode(errors="replace")


def _format_for_mac(value: Any) -> bytes:
    """Return the bytes that SOPS hashes for a value: `True` or `False` for a bool, a float without an exponent."""
    return (f"{Decimal(repr(value)).normalize():f}" if isinstance(value, float) else str(value)).encode()
