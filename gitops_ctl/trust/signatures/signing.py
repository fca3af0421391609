"""Sign the controller's own commits with an SSH or OpenPGP key.

* The key comes from a Secret with exactly one of `identity`, `ssh-privatekey` (SSH private keys) and `openpgp` (an
  armored secret key). `password` decrypts it.

* Every signature is verified with the regular verifier before it is returned.

* SSH signatures with ed25519 or RSA are deterministic. OpenPGP signatures include a timestamp, and ECDSA uses a random
  nonce.

* No `repr` or error message includes key material.
"""

import base64
import re
import warnings
from collections.abc import Mapping
from datetime import datetime
from typing import Any, Final, Protocol, TypeAlias

import pysequoia
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, InternalError
from gitops_ctl.trust.policy.keys import KeyOwner, KeyRing, OwnerKind, TrustedKey
from gitops_ctl.trust.signatures.base import SignatureRefused, SignatureVerifier
from gitops_ctl.trust.signatures.openpgp import CertificateRefused, OpenPgpVerifier, list_lookup_names, load_certificate
from gitops_ctl.trust.signatures.ssh_key import SshFormatError, SshKey, SshUnsupported, encode_string, parse_key_line
from gitops_ctl.trust.signatures.sshsig import SshSignature, SshVerifier, build_signed_data

SSH_KEYS: Final = ("identity", "ssh-privatekey")
OPENPGP_KEY: Final = "openpgp"
PASSWORD_KEY: Final = "password"  # noqa: S105  the name of a member

_OWNER: Final = TrustedKey(KeyOwner(OwnerKind.PROPOSER, "self"))
_LINE_LENGTH: Final = 70
_Private: TypeAlias = ed25519.Ed25519PrivateKey | ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey
_CURVE_HASHES: Final[Mapping[int, hashes.HashAlgorithm]] = {
    256: hashes.SHA256(),
    384: hashes.SHA384(),
    521: hashes.SHA512(),
}


class CommitSigner(Protocol):
    """A private signing key.

    Attributes:
        fingerprint: the key's fingerprint, as the trust policy shows it.
        public: the value for `proposers[].keys`: `<type> <base64>`, or an armored certificate.
        is_deterministic: the same payload always yields the same signature.
    """

    @property
    def fingerprint(self) -> str: ...

    @property
    def public(self) -> str: ...

    @property
    def is_deterministic(self) -> bool: ...

    def has_signed(self, payload: bytes, signature: bytes) -> bool:
        """Return True if `signature` is this key's signature of `payload`."""
        ...

    def sign(self, payload: bytes) -> bytes:
        """Return the verified, armored signature of `payload`.

        Raises:
            BlockedError: SIGNING_KEY_INVALID if the key is expired, weak or not a signing key.
        """
        ...


def load_signer(secret: Mapping[str, bytes], *, subject: str = "", clock: Clock | None = None) -> CommitSigner:
    """Load the private key with which the controller signs commits from a Secret's data.

    Args:
        secret: has exactly one of `identity`, `ssh-privatekey` (SSH) and `openpgp`, and optionally a `password`.
        subject: the Secret's name, for errors.
        clock: used to check at each signature that the key is still valid.

    Raises:
        BlockedError: SIGNING_KEY_INVALID if the key is missing, ambiguous, unreadable, locked, or of a type that a
            policy may not list.
    """
    named = [key for key in (*SSH_KEYS, OPENPGP_KEY) if secret.get(key, b"").strip()]
    if len(named) != 1:
        present = " and ".join(named) or "none"
        expected = f"one of {', '.join(SSH_KEYS)} and {OPENPGP_KEY}"
        raise _invalid_key_error(f"the Secret must contain exactly {expected}; it has {present}", subject)
    password = secret.get(PASSWORD_KEY, b"").rstrip(b"\r\n")
    effective_clock = clock or SystemClock()
    if named[0] == OPENPGP_KEY:
        return _OpenPgpSigner(secret[OPENPGP_KEY], password=password, subject=subject, clock=effective_clock)
    return _SshSigner(secret[named[0]], password=password, subject=subject, clock=effective_clock)


class _SshSigner:
    """Signs commits with an SSH private key, creating SSHSIG signatures in the namespace `git`."""

    def __init__(self, data: bytes, *, password: bytes, subject: str, clock: Clock) -> None:
        self._private = _load_ssh_key(data, password=password or None, subject=subject)
        line = self._private.public_key().public_bytes(
            serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH
        )
        try:
            self._key: SshKey = parse_key_line(line.decode())
        except (SshFormatError, SshUnsupported) as error:
            raise _invalid_key_error(f"the key is not accepted: {error}", subject) from None
        self._keys = KeyRing(ssh={self._key.blob: (self._key, _OWNER)})
        self._subject = subject
        self._clock = clock

    def __repr__(self) -> str:
        return f"<signer {self.fingerprint}>"

    @property
    def fingerprint(self) -> str:
        return self._key.fingerprint

    @property
    def public(self) -> str:
        return f"{self._key.type} {base64.b64encode(self._key.blob).decode()}"

    @property
    def is_deterministic(self) -> bool:
        return not isinstance(self._private, ec.EllipticCurvePrivateKey)

    def has_signed(self, payload: bytes, signature: bytes) -> bool:
        return _is_accepted(SshVerifier(), payload, signature, keys=self._keys, now=self._clock.wall())

    def sign(self, payload: bytes) -> bytes:
        parts = SshSignature(self._key.blob, b"git", b"", b"sha512", b"")
        raw = _sign_ssh(self._private, key_type=self._key.type, data=build_signed_data(parts, payload=payload))
        fields = (self._key.blob, parts.namespace, parts.reserved, parts.hash_name, raw)
        blob = b"SSHSIG" + (1).to_bytes(4, "big") + b"".join(map(encode_string, fields))
        text = base64.b64encode(blob).decode()
        lines = [text[at : at + _LINE_LENGTH] for at in range(0, len(text), _LINE_LENGTH)]
        armored = "\n".join(("-----BEGIN SSH SIGNATURE-----", *lines, "-----END SSH SIGNATURE-----", "")).encode()
        now = self._clock.wall()
        _require_accepted(SshVerifier(), payload, armored, keys=self._keys, now=now, subject=self._subject)
        return armored


def _load_ssh_key(data: bytes, *, password: bytes | None, subject: str) -> _Private:
    text = data.replace(b"\r\n", b"\n").strip() + b"\n"
    load = serialization.load_ssh_private_key if b"OPENSSH PRIVATE KEY" in text else serialization.load_pem_private_key
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # deprecated key types are rejected below anyway
            key = load(text, password)
    except UnsupportedAlgorithm:
        detail = (
            "its type or cipher cannot be read; store it as PKCS#8 (ssh-keygen -p -m PKCS8), or without a passphrase"
        )
        raise _invalid_key_error(f"the SSH private key is not accepted: {detail}", subject) from None
    except ValueError, TypeError:
        # The library's message could quote the key.
        detail = "it cannot be opened with the password" if password else "it cannot be read, or needs a password"
        raise _invalid_key_error(f"the SSH private key is not accepted: {detail}", subject) from None
    if not isinstance(key, ed25519.Ed25519PrivateKey | ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey):
        raise _invalid_key_error("the SSH private key is not accepted: only ed25519, ecdsa and rsa can sign", subject)
    return key


def _sign_ssh(private: _Private, *, key_type: str, data: bytes) -> bytes:
    if isinstance(private, ed25519.Ed25519PrivateKey):
        return encode_string(key_type.encode()) + encode_string(private.sign(data))
    if isinstance(private, rsa.RSAPrivateKey):
        return encode_string(b"rsa-sha2-512") + encode_string(private.sign(data, padding.PKCS1v15(), hashes.SHA512()))
    numbers = decode_dss_signature(private.sign(data, ec.ECDSA(_CURVE_HASHES[private.key_size])))
    return encode_string(key_type.encode()) + encode_string(
        b"".join(encode_string(_encode_mpint(number)) for number in numbers)
    )


def _encode_mpint(number: int) -> bytes:
    return number.to_bytes(number.bit_length() // 8 + 1, "big")


class _OpenPgpSigner:
    """Signs commits with an OpenPGP secret key, creating detached, armored version 4 signatures."""

    def __init__(self, data: bytes, *, password: bytes, subject: str, clock: Clock) -> None:
        try:
            secret: Any = pysequoia.Tsk.from_bytes(data)
            certificate = secret.extract_certificate()
            self._signer = secret.signer(password.decode()) if password else secret.signer()
            self._public = str(certificate)
            fingerprint = str(certificate.fingerprint)
        except Exception:  # noqa: BLE001  the library raises one type for everything, and its words could quote the key
            raise _invalid_key_error(
                "the OpenPGP secret key cannot be read, or the password is wrong", subject
            ) from None
        try:
            own = load_certificate(self._public, fingerprint=fingerprint, trusted=_OWNER)
        except CertificateRefused as error:
            raise _invalid_key_error(f"the OpenPGP key is not accepted: {error}", subject) from None
        self._keys = KeyRing(openpgp=dict.fromkeys(list_lookup_names(own), (own,)))
        self._fingerprint = fingerprint.upper()
        self._subject = subject
        self._clock = clock

    def __repr__(self) -> str:
        return f"<signer {self._fingerprint}>"

    @property
    def fingerprint(self) -> str:
        return self._fingerprint

    @property
    def public(self) -> str:
        return self._public

    @property
    def is_deterministic(self) -> bool:
        return False

    def has_signed(self, payload: bytes, signature: bytes) -> bool:
        return _is_accepted(OpenPgpVerifier(), payload, signature, keys=self._keys, now=self._clock.wall())

    def sign(self, payload: bytes) -> bytes:
        signature = bytes(pysequoia.sign(self._signer, payload, mode=pysequoia.SignatureMode.DETACHED))
        armored = re.sub(rb"-----(BEGIN|END) PGP MESSAGE-----", rb"-----\1 PGP SIGNATURE-----", signature)
        now = self._clock.wall()
        _require_accepted(OpenPgpVerifier(), payload, armored, keys=self._keys, now=now, subject=self._subject)
        return armored


def _require_accepted(
    verifier: SignatureVerifier, payload: bytes, signature: bytes, *, keys: KeyRing, now: datetime, subject: str
) -> None:
    try:
        verifier.verify(payload, signature=signature, keys=keys, at=now, now=now)
    except SignatureRefused as error:
        if error.code is ErrorCode.UNKNOWN_SIGNER:
            raise InternalError("the signature was made with an unexpected key", subject=subject) from error
        raise _invalid_key_error(f"its signature would not be accepted: {error.message}", subject) from error


def _is_accepted(
    verifier: SignatureVerifier, payload: bytes, signature: bytes, *, keys: KeyRing, now: datetime
) -> bool:
    try:
        verifier.verify(payload, signature=signature, keys=keys, at=now, now=now)
    except SignatureRefused:
        return False
    return True


def _invalid_key_error(detail: str, subject: str) -> BlockedError:
    return BlockedError(f"invalid signing key: {detail}", code=ErrorCode.SIGNING_KEY_INVALID, subject=subject)
