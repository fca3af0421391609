"""Types and helpers shared by all signature formats.

A signature header must contain exactly one armored block and nothing else. Its presence alone proves nothing, and keys
that the trust policy does not list are never used.
"""

import base64
import binascii
import enum
import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final, Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.policy.keys import KeyRing, TrustedKey

FUTURE_TOLERANCE = timedelta(minutes=10)
"""How far a signer's clock may be ahead of the controller's."""


class SignatureFormat(enum.Enum):
    """The signature formats of Git objects, by the first line of the block."""

    OPENPGP = "-----BEGIN PGP SIGNATURE-----"
    SSH = "-----BEGIN SSH SIGNATURE-----"
    X509 = "-----BEGIN SIGNED MESSAGE-----"
    OPENPGP_MESSAGE = "-----BEGIN PGP MESSAGE-----"


@dataclass(frozen=True, slots=True)
class Signer:
    """The key that made a valid signature, with its entry in the trust policy.

    Attributes:
        key: the matching policy entry.
        key_type: `ssh-ed25519`, `openpgp` and so on, for messages.
        fingerprint: `SHA256:…` of an SSH key, or the OpenPGP primary key as 40 hex digits.
        fingerprints: everything that a revocation may name: the key, its primary key and its CA.
    """

    key: TrustedKey
    key_type: str
    fingerprint: str
    fingerprints: tuple[str, ...]


class SignatureRefused(Refused):
    """A rejected signature. `key_seen` names the key if it could be read."""

    code = ErrorCode.BAD_SIGNATURE

    def __init__(self, message: str, *, code: ErrorCode | None = None, key_seen: str = "", hint: str = "") -> None:
        super().__init__(message, code=code, hint=hint)
        self.key_seen = key_seen


class SignatureVerifier(Protocol):
    """Verifies one signature format, without using files, the clock or the network."""

    def verify(self, payload: bytes, *, signature: bytes, keys: KeyRing, at: datetime, now: datetime) -> Signer:
        """Verify a signature and return its signer.

        Args:
            payload: the exact signed bytes.
            signature: the armored block.
            keys: the only keys that are trusted.
            at: the first-seen time. Validity is checked at this time, never at one the signer chose.
            now: the current time, used only to detect signatures dated in the future.

        Raises:
            SignatureRefused: its code is the verdict.
        """
        ...


def detect_format(signature: bytes) -> SignatureFormat:
    """Return the format that the first line declares.

    Raises:
        SignatureRefused: `BadSignature` if it is not a signature block.
    """
    first = signature.split(b"\n", 1)[0].rstrip(b"\r").decode("ascii", "replace")
    for known in SignatureFormat:
        if first == known.value:
            return known
    raise SignatureRefused("the signature header contains no signature block")


_ARMOR_HEADER = re.compile(rb"[A-Za-z][A-Za-z0-9-]*: .*")


def dearmor(signature: bytes, *, kind: str) -> bytes:
    """Decode an ASCII-armored block, verifying its checksum if it has one. `kind` is the label after `BEGIN`.

    Raises:
        SignatureRefused: `MalformedObject` for extra text or a second block; `BadSignature` for invalid base64, an
            invalid armor header or a wrong checksum.
    """
    lines = signature.rstrip(b"\n").split(b"\n")  # some forges end the header with an empty line
    begin = f"-----BEGIN {kind}-----".encode()
    end = f"-----END {kind}-----".encode()
    if lines[0] != begin or lines[-1] != end or any(line.startswith(b"-----") for line in lines[1:-1]):
        raise SignatureRefused(
            "the signature header must contain exactly one signature block and nothing else",
            code=ErrorCode.MALFORMED_OBJECT,
            hint="sign the commit again, with one key",
        )
    body = lines[1:-1]
    if b"" in body:  # armor headers end with an empty line
        blank = body.index(b"")
        if not all(_ARMOR_HEADER.fullmatch(line) for line in body[:blank]):
            raise SignatureRefused("the signature block has an unreadable armor header")
        body = body[blank + 1 :]
    checksum = body.pop() if body and body[-1].startswith(b"=") else None
    data = _decode_base64(b"".join(body))
    if checksum is not None and _decode_base64(checksum[1:]) != _crc24(data):
        raise SignatureRefused("the checksum of the signature block is wrong")
    return data


def _decode_base64(text: bytes) -> bytes:
    try:
        data = base64.b64decode(text, validate=True)
    except binascii.Error as error:
        raise SignatureRefused("the signature block is not valid base64") from error
    if base64.b64encode(data) != text:  # unused trailing bits would allow two encodings of one signature
        raise SignatureRefused("the signature block is not canonical base64")
    return data


def _crc24(data: bytes) -> bytes:
    crc = 0xB704CE
    for byte in data:
        crc = (crc << 8 & 0xFFFFFF) ^ _CRC_TABLE[crc >> 16 ^ byte]
    return crc.to_bytes(3, "big")


def _compute_crc_entry(byte: int) -> int:
    crc = byte << 16
    for _ in range(8):
        crc = crc << 1 ^ (0x1864CFB if crc & 0x800000 else 0)
    return crc & 0xFFFFFF


_CRC_TABLE = tuple(_compute_crc_entry(byte) for byte in range(256))


SIGN_AGAIN_HINT: Final = (
    "a commit keeps its first-seen time even if the clock was wrong; sign it again with a key that is valid now "
    "(git commit --amend -S), which creates a new commit"
)


def require_valid_at(key: TrustedKey, *, at: datetime, key_label: str) -> None:
    """Reject a key if `at`, the commit's first-seen time, is outside the key's validity period in the trust policy.

    Raises:
        SignatureRefused: `UnknownSigner`. The message names `key_label`, the owner and the limit.
    """
    if key.valid_from is not None and at < key.valid_from:
        limit = f"is valid only from {to_rfc3339(key.valid_from)}"
    elif key.valid_until is not None and at >= key.valid_until:
        limit = f"was valid only until {to_rfc3339(key.valid_until)}"
    else:
        return
    raise SignatureRefused(
        f"key {key_label} of {key.owner} {limit}; the commit was first seen at {to_rfc3339(at)}",
        code=ErrorCode.UNKNOWN_SIGNER,
        key_seen=key_label,
        hint=SIGN_AGAIN_HINT,
    )


def verify_signature(
    payload: bytes,
    *,
    signature: bytes,
    keys: KeyRing,
    at: datetime,
    now: datetime,
    verifiers: Mapping[SignatureFormat, SignatureVerifier],
) -> Signer:
    """Verify a signature with the verifier for its format, and return its signer.

    Key validity is checked at `at`, the first-seen time; `now` serves to detect signatures dated in the future.

    Raises:
        SignatureRefused: its code is the verdict. A verifier's unexpected exception or Rust panic is converted to it.
    """
    signature_format = detect_format(signature)
    verifier = verifiers.get(signature_format)
    if verifier is None:
        raise SignatureRefused(
            f"signatures of the form {signature_format.value.strip('-').removeprefix('BEGIN ')} are not supported",
            code=ErrorCode.UNSUPPORTED_FORMAT,
        )
    try:
        return verifier.verify(payload, signature=signature, keys=keys, at=at, now=now)
    except SignatureRefused:
        raise
    except Exception as error:
        raise SignatureRefused(f"the signature cannot be read ({type(error).__name__})") from error
    except BaseException as error:
        # A Rust panic is a BaseException. So is an interrupt, which must propagate.
        if type(error).__name__ != "PanicException":
            raise
        raise SignatureRefused("the signature cannot be read (panic in the library)") from error
