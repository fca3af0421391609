"""Verify SSH signatures of Git objects, in the SSHSIG format.

A signature consists of the magic, version 1, the public key or certificate, the namespace, a reserved field, the hash
name and the raw signature, with no trailing bytes. The signed data is the magic, namespace, reserved field, hash name
and the object's digest.
"""

import hashlib
from dataclasses import dataclass
from datetime import datetime

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.policy.keys import KeyRing, TrustedKey
from gitops_ctl.trust.signatures.base import SIGN_AGAIN_HINT, SignatureRefused, Signer, dearmor, require_valid_at
from gitops_ctl.trust.signatures.ssh_certificate import SshCertificate, is_certificate, parse_certificate
from gitops_ctl.trust.signatures.ssh_key import (
    USER_PRESENT,
    USER_VERIFIED,
    SshFormatError,
    SshKey,
    SshSignatureMismatch,
    SshUnsupported,
    WireReader,
    compute_fingerprint,
    encode_string,
    verify_raw,
)

_MAGIC = b"SSHSIG"
_GIT = "git"
_MAX_BYTES = 32 * 1024


@dataclass(frozen=True, slots=True)
class SshSignature:
    """The unverified fields of a signature blob."""

    key_blob: bytes
    namespace: bytes
    reserved: bytes
    hash_name: bytes
    signature: bytes


def parse_blob(data: bytes) -> SshSignature:
    """Split a binary SSHSIG signature into its fields, without verifying it.

    Raises:
        SshFormatError: it is malformed, too long or has trailing bytes.
        SshUnsupported: the version is not 1.
    """
    if len(data) > _MAX_BYTES:
        raise SshFormatError("it is too long")
    wire = WireReader(data)
    if wire.take(len(_MAGIC)) != _MAGIC:
        raise SshFormatError("it does not start with SSHSIG")
    if (version := wire.uint32()) != 1:
        raise SshUnsupported(f"SSHSIG version {version} is not known")
    parts = SshSignature(wire.string(), wire.string(), wire.string(), wire.string(), wire.string())
    wire.require_end()
    return parts


def build_signed_data(parts: SshSignature, *, payload: bytes) -> bytes:
    """Return the bytes that an SSHSIG signature covers: a header built from `parts`, and the digest of `payload`.

    Raises:
        SshUnsupported: the digest is neither SHA-256 nor SHA-512.
    """
    if parts.hash_name == b"sha512":
        digest = hashlib.sha512(payload).digest()
    elif parts.hash_name == b"sha256":
        digest = hashlib.sha256(payload).digest()
    else:
        raise SshUnsupported(f"digest {parts.hash_name.decode('ascii', 'replace')[:32]!r} is not accepted")
    fields = (parts.namespace, parts.reserved, parts.hash_name, digest)
    return _MAGIC + b"".join(map(encode_string, fields))


class SshVerifier:
    """Verifies SSH signatures against the keys and CAs of a policy."""

    def verify(self, payload: bytes, *, signature: bytes, keys: KeyRing, at: datetime, now: datetime) -> Signer:
        """Verify an SSH signature of `payload` against `keys` and return its signer, or raise SignatureRefused.

        The key must be valid at `at`, the first-seen time. SSH signatures have no time, so `now` is unused.
        """
        try:
            return self._verify(payload, signature=signature, keys=keys, at=at)
        except SshUnsupported as error:
            raise SignatureRefused(str(error), code=ErrorCode.UNSUPPORTED_FORMAT) from error
        except SshSignatureMismatch as error:
            raise SignatureRefused(str(error)) from error
        except SshFormatError as error:
            raise SignatureRefused(f"the SSH signature cannot be read: {error}") from error

    def _verify(self, payload: bytes, *, signature: bytes, keys: KeyRing, at: datetime) -> Signer:
        parts = parse_blob(dearmor(signature, kind="SSH SIGNATURE"))
        certificate: SshCertificate | None = None
        if is_certificate(parts.key_blob):
            certificate = parse_certificate(parts.key_blob)
            key = certificate.key
            trusted = _find_certificate_entry(certificate, keys=keys, at=at)
        else:
            key, trusted = _find_key(parts.key_blob, keys=keys)
        key_label = f"{key.type} {key.fingerprint}"
        require_valid_at(trusted, at=at, key_label=key_label)
        namespace = parts.namespace.decode("utf-8", "replace")
        if namespace != _GIT or namespace not in trusted.namespaces:
            raise SignatureRefused(
                f"the signature was made for the namespace {namespace[:64]!r}, not for {_GIT!r}", key_seen=key_label
            )
        flags = verify_raw(key, signature=parts.signature, data=build_signed_data(parts, payload=payload))
        _require_flags(key, flags=flags, trusted=trusted, certificate=certificate)
        ca = (certificate.ca.fingerprint,) if certificate else ()
        return Signer(trusted, key.type, key.fingerprint, (key.fingerprint, *ca))


def _find_key(blob: bytes, *, keys: KeyRing) -> tuple[SshKey, TrustedKey]:
    entry = keys.ssh.get(blob)
    if entry is None:
        kind = WireReader(blob).string().decode("ascii", "replace")[:64]
        key_label = f"{kind} {compute_fingerprint(blob)}"
        raise SignatureRefused(
            f"key {key_label} is not listed in the trust policy",
            code=ErrorCode.UNKNOWN_SIGNER,
            key_seen=key_label,
        )
    return entry


def _find_certificate_entry(certificate: SshCertificate, *, keys: KeyRing, at: datetime) -> TrustedKey:
    key_label = f"{certificate.key.type} {certificate.key.fingerprint} (certificate {certificate.key_id!r})"

    def refused(text: str, code: ErrorCode = ErrorCode.UNKNOWN_SIGNER, *, hint: str = "") -> SignatureRefused:
        return SignatureRefused(f"{text}; key {key_label}", code=code, key_seen=key_label, hint=hint)

    entries = keys.ssh_cas.get(certificate.ca.blob, ())
    if not entries:
        raise refused(f"certificate authority {certificate.ca.fingerprint} is not listed in the trust policy")
    if not certificate.is_user:
        raise refused("the certificate is not a user certificate")
    if certificate.unknown_options:
        raise refused(f"the certificate has the unknown critical option {certificate.unknown_options[0]!r}")
    if certificate.valid_after is not None and at < certificate.valid_after:
        raise refused(f"the certificate is valid only from {to_rfc3339(certificate.valid_after)}", hint=SIGN_AGAIN_HINT)
    if certificate.valid_before is not None and at >= certificate.valid_before:
        raise refused(
            f"the certificate was valid only until {to_rfc3339(certificate.valid_before)}", hint=SIGN_AGAIN_HINT
        )
    matching = [entry for entry in entries if set(entry.principals) & set(certificate.principals)]
    if len({entry.owner for entry in matching}) != 1:
        named = ", ".join(certificate.principals[:5]) or "none"
        raise refused(
            f"the principals of the certificate ({named}) match {len(matching)} people instead of exactly one"
        )
    return matching[0]


def _require_flags(key: SshKey, *, flags: int, trusted: TrustedKey, certificate: SshCertificate | None) -> None:
    must_verify = trusted.require_user_verification or (certificate is not None and certificate.verify_required)
    if key.is_security_key and not flags & USER_PRESENT:
        raise SignatureRefused("the security key signed without a touch from its user", key_seen=key.fingerprint)
    if must_verify and not (key.is_security_key and flags & USER_VERIFIED):
        raise SignatureRefused(
            f"key {key.fingerprint} of {trusted.owner} must sign with user verification (PIN or fingerprint)",
            key_seen=key.fingerprint,
            hint="sign again and let the token verify you",
        )
