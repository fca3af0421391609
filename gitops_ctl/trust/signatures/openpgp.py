"""Verify OpenPGP signatures and certificates with `pysequoia`.

The library verifies a signature at the time that the signature claims, and exposes neither key sizes nor subkey expiry.
This module therefore also reads the packets, and checks key expiry at the time the commit was first seen. A revoked key
is rejected whatever the revocation's date or reason. Version 6 keys and signatures are rejected. The library's error
messages are not shown.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

import pysequoia
from pysequoia.packet import PacketPile, SignatureType, Tag

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.policy.keys import KeyRing, OpenPgpKey, TrustedKey
from gitops_ctl.trust.signatures.base import (
    FUTURE_TOLERANCE,
    SIGN_AGAIN_HINT,
    SignatureRefused,
    Signer,
    dearmor,
    require_valid_at,
)
from gitops_ctl.trust.signatures.pgp_packets import SIGNATURE_TAG, normalize_packet, split_packet
from gitops_ctl.trust.signatures.ssh_key import MIN_RSA_BITS

_RSA = (1, 3)
_ECDSA = 19
_EDDSA = 22
_ED25519 = 27
_SIGNING_ALGORITHMS = (*_RSA, _ECDSA, _EDDSA, _ED25519)
_HASHES = (8, 9, 10)
"""SHA-256, SHA-384, SHA-512."""
_EDDSA_CURVE = bytes.fromhex("2b06010401da470f01")
_ECDSA_CURVES = tuple(bytes.fromhex(oid) for oid in ("2a8648ce3d030107", "2b81040022", "2b81040023"))
_SECRET_KEY_TAGS = (5, 7)
_ARMOR_START = "-----BEGIN PGP "
_BINARY = 0
_UNKNOWN_COMPONENT = b"\xce\x11\x7fend of the valid"
"""A subkey packet of version 127."""
_SUBKEY_SIGNATURE_TYPES = (SignatureType.SubkeyBinding, SignatureType.SubkeyRevocation)


class CertificateRefused(ValueError):
    """A certificate that a policy may not list. The message gives the reason."""


@dataclass(frozen=True, slots=True)
class _KeyPacket:
    """A primary key or subkey with its signatures. `primary` is the certificate's fingerprint."""

    packet: Any
    signatures: Sequence[Any]
    primary: str

    @property
    def fingerprint(self) -> str:
        return str(self.packet.fingerprint)

    @property
    def bindings(self) -> list[Any]:
        dated = [packet for packet in self.signatures if packet.signature_created]
        return [
            signature
            for signature in dated
            if signature.signature_type == SignatureType.SubkeyBinding and _is_by(signature, self.primary)
        ]

    @property
    def newest_binding(self) -> Any:
        return max(self.bindings, key=lambda packet: packet.signature_created, default=None)

    @property
    def may_sign(self) -> bool:
        binding = self.newest_binding
        flags = binding.key_flags if binding is not None else None
        return flags is None or bool(flags.signing)

    @property
    def expires(self) -> datetime | None:
        binding = self.newest_binding
        period = binding.key_validity_period if binding is not None else None
        return self.packet.key_created + period if period else None

    @property
    def revoked(self) -> bool:
        kinds = (SignatureType.KeyRevocation, SignatureType.SubkeyRevocation)
        return any(packet.signature_type in kinds for packet in self.signatures)


def split_certificates(armored: str) -> dict[str, str]:
    """Return each certificate in a key file, armored, by lower-case fingerprint.

    Raises:
        CertificateRefused: the text is not a file of public certificates.
    """
    return {fingerprint: str(certificate) for fingerprint, certificate in _read_certificates(armored).items()}


def load_certificate(armored: str, *, fingerprint: str, trusted: TrustedKey) -> OpenPgpKey:
    """Load the OpenPGP certificate with the given fingerprint, ignoring any others in the text.

    `trusted` is the certificate's entry in the trust policy, which the result carries.

    Raises:
        CertificateRefused: the text contains a secret key, or the public certificate is missing, is version 6, has no
            valid self-signature, has unknown packets, or has a weak or unsupported key.
    """
    certificates = _read_certificates(armored)
    if fingerprint.lower() not in certificates:
        prefix = "its fingerprint is" if len(certificates) == 1 else "its certificates have the fingerprints"
        raise CertificateRefused(f"{prefix} {', '.join(certificates).upper()}")
    try:
        return _build_key(certificates[fingerprint.lower()], trusted=trusted)
    except CertificateRefused:
        raise
    except Exception as error:
        # The library parses lazily and can raise here. An untrusted policy must not abort the reconcile.
        raise CertificateRefused("it has no valid self-signature, or contains unknown packets") from error


def _read_certificates(armored: str) -> dict[str, Any]:
    """Return the certificates of all armor blocks by lower-case fingerprint.

    Copies of one certificate are merged, so that a revocation in any of them counts.

    Raises:
        CertificateRefused: the text is unreadable, has no certificate, or contains a secret key.
    """
    certificates: dict[str, Any] = {}
    try:
        # PacketPile stops at the end of the first block.
        blocks = [_ARMOR_START + rest for rest in armored.split(_ARMOR_START)[1:]]
        packets = [bytes(packet) for block in blocks for packet in PacketPile.from_bytes(block.encode())]
        has_secret = any(split_packet(packet)[0] in _SECRET_KEY_TAGS for packet in packets)
        for certificate in pysequoia.Cert.split_bytes(b"".join(map(normalize_packet, packets))):
            name = certificate.fingerprint.lower()
            certificates[name] = certificates[name].merge(certificate) if name in certificates else certificate
    except Exception as error:
        raise CertificateRefused("it is not an armored OpenPGP certificate") from error
    if has_secret:
        raise CertificateRefused("it contains a secret key; export the public certificate")
    if not certificates:
        raise CertificateRefused("it is not an armored OpenPGP certificate")
    return certificates


def _build_key(certificate: Any, *, trusted: TrustedKey) -> OpenPgpKey:
    verified_packets = _list_verified_packets(certificate)
    keys = _group_key_packets(verified_packets)
    signing = [keys[0], *(key for key in keys[1:] if key.may_sign)]
    for key in signing:
        _require_strong(key)
    return OpenPgpKey(
        trusted=trusted,
        certificate=certificate,
        fingerprint=certificate.fingerprint.lower(),
        expires=certificate.expiration,
        revoked=bool(certificate.is_revoked) or keys[0].revoked,
        subkeys={key.fingerprint: (key.expires, key.revoked) for key in signing[1:]},
        certified=_find_certification_times(verified_packets, signing),
    )


def _list_verified_packets(certificate: Any) -> list[Any]:
    """Return the packets with each key once, followed by its signatures, minus invalid self-signatures.

    The library does not report which signatures it verified, but it writes the invalid ones last, after unknown
    components.
    """
    parts = bytes(pysequoia.Cert.from_bytes(bytes(certificate) + _UNKNOWN_COMPONENT)).split(_UNKNOWN_COMPONENT)
    if len(parts) != 2 or _UNKNOWN_COMPONENT in bytes(certificate):
        raise CertificateRefused("it contains unknown packets")
    return list(PacketPile.from_bytes(parts[0]))


def _find_certification_times(packets: Sequence[Any], signing: Sequence[_KeyPacket]) -> dict[str, datetime]:
    primary = signing[0].fingerprint
    own = [
        signature
        for signature in packets
        if signature.tag == Tag.Signature and _is_by(signature, primary) and signature.signature_created
    ]
    since = min(
        signature.signature_created for signature in own if signature.signature_type not in _SUBKEY_SIGNATURE_TYPES
    )
    bound = {
        key.fingerprint: min((signature.signature_created for signature in key.bindings), default=since)
        for key in signing[1:]
    }
    return {primary: since, **{name: max(since, timestamp) for name, timestamp in bound.items()}}


def _is_by(signature: Any, fingerprint: str) -> bool:
    """Return True unless the signature names a different issuer."""
    return fingerprint.lower().endswith(_get_issuer(signature))


def _get_issuer(signature: Any) -> str:
    """Return the issuer's fingerprint or key ID in lower case, or an empty string."""
    return str(signature.issuer_fingerprint or signature.issuer_key_id or "").lower()


def list_lookup_names(key: OpenPgpKey) -> tuple[str, ...]:
    """Return the fingerprints and 16-digit key IDs by which a signature may name this certificate."""
    full = (key.fingerprint, *key.subkeys)
    return (*full, *(name[-16:] for name in full))


def _group_key_packets(packets: Sequence[Any]) -> list[_KeyPacket]:
    groups: list[tuple[Any, list[Any]]] = []
    in_user_id = False
    for packet in packets:
        if packet.tag in (Tag.PublicKey, Tag.PublicSubkey):
            groups.append((packet, []))
            in_user_id = False
        elif packet.tag in (Tag.UserID, Tag.UserAttribute):
            in_user_id = True
        elif packet.tag == Tag.Signature and groups and not in_user_id:
            groups[-1][1].append(packet)
    return [_KeyPacket(packet, tuple(signatures), str(groups[0][0].fingerprint)) for packet, signatures in groups]


def _require_strong(key: _KeyPacket) -> None:
    """Raise CertificateRefused unless the key is version 4 and has an accepted algorithm, RSA size or curve.

    It reads the raw key packet, because the library does not expose these.
    """
    body = bytes(key.packet.body)
    name = key.fingerprint.upper()
    if body[0] != 4:
        raise CertificateRefused(f"key {name} is of version {body[0]}; only version 4 is supported")
    algorithm = body[5]
    if algorithm not in _SIGNING_ALGORITHMS:
        raise CertificateRefused(f"key {name} has an algorithm that is not accepted; use ed25519, ECDSA or RSA")
    if algorithm in _RSA and (bits := int.from_bytes(body[6:8], "big")) < MIN_RSA_BITS:
        raise CertificateRefused(f"RSA key {name} has {bits} bits; at least {MIN_RSA_BITS} are needed")
    if algorithm in (_ECDSA, _EDDSA):
        curve = body[7 : 7 + body[6]]
        if curve not in ((_EDDSA_CURVE,) if algorithm == _EDDSA else _ECDSA_CURVES):
            raise CertificateRefused(f"key {name} is on a curve that is not accepted; use ed25519 or P-256/384/521")


class OpenPgpVerifier:
    """Verifies OpenPGP signatures against the certificates of a policy."""

    def verify(self, payload: bytes, *, signature: bytes, keys: KeyRing, at: datetime, now: datetime) -> Signer:
        """Verify an OpenPGP signature of `payload` against `keys` and return its signer, or raise SignatureRefused.

        The key must be valid at `at`, the first-seen time. The signature must not be expired or future-dated at `now`.
        """
        data = dearmor(signature, kind="PGP SIGNATURE")
        _require_one_acceptable_packet(data)
        try:
            parsed = pysequoia.Sig.from_bytes(normalize_packet(data))
        except Exception as error:
            raise SignatureRefused("the OpenPGP signature cannot be read") from error
        issuer = _get_issuer(parsed)
        key_label = f"openpgp {issuer.upper() or 'without issuer'}"
        candidates = keys.openpgp.get(issuer) or keys.openpgp.get(issuer[-16:], ())
        if not candidates:
            raise SignatureRefused(
                f"key {key_label} is not listed in the trust policy",
                code=ErrorCode.UNKNOWN_SIGNER,
                key_seen=key_label,
            )
        _require_valid_time(parsed, now=now, key_label=key_label)
        key, used = _verify_signature(payload, parsed, candidates=candidates, key_label=key_label)
        require_valid_at(key.trusted, at=at, key_label=key_label)
        _require_current(key, used=used, at=at)
        return Signer(key.trusted, "openpgp", key.fingerprint.upper(), (key.fingerprint, used))


def _require_one_acceptable_packet(data: bytes) -> None:
    """Raise SignatureRefused unless the data is exactly one version 4 signature packet of a binary document.

    Its algorithm and digest must be accepted ones.
    """
    tag, body, rest = split_packet(data)
    if tag != SIGNATURE_TAG:
        raise SignatureRefused("the OpenPGP block contains no signature")
    if rest:
        raise SignatureRefused(
            "the OpenPGP block contains more than one packet; exactly one signature is accepted",
            code=ErrorCode.MALFORMED_OBJECT,
            hint="sign the commit again, with one key",
        )
    if len(body) < 6 or body[0] != 4:
        version = body[0] if body else 0
        raise SignatureRefused(
            f"OpenPGP signatures of version {version} are not supported", code=ErrorCode.UNSUPPORTED_FORMAT
        )
    kind = body[1]
    algorithm = body[2]
    digest = body[3]
    if algorithm not in _SIGNING_ALGORITHMS:
        raise SignatureRefused(
            f"OpenPGP signature algorithm {algorithm} is not accepted; use ed25519, ECDSA or RSA",
            code=ErrorCode.UNSUPPORTED_FORMAT,
        )
    if digest not in _HASHES:
        raise SignatureRefused(
            f"OpenPGP digest {digest} is not accepted; use SHA-256, SHA-384 or SHA-512",
            code=ErrorCode.UNSUPPORTED_FORMAT,
        )
    if kind != _BINARY:
        raise SignatureRefused(f"an OpenPGP signature of type {kind} is not a document signature")


def _require_valid_time(parsed: Any, *, now: datetime, key_label: str) -> None:
    if parsed.created is None:
        raise SignatureRefused("the OpenPGP signature has no time", key_seen=key_label)
    # Check this first, because the library would report it like an invalid signature.
    if parsed.created > now + FUTURE_TOLERANCE:
        raise SignatureRefused(
            f"the signature is dated {to_rfc3339(parsed.created)}, more than 10 minutes in the future",
            code=ErrorCode.SIGNATURE_IN_FUTURE,
            key_seen=key_label,
        )
    if parsed.expiration is not None and parsed.expiration <= now:
        raise SignatureRefused(
            f"the signature itself expired at {to_rfc3339(parsed.expiration.astimezone(UTC))}", key_seen=key_label
        )


def _verify_signature(
    payload: bytes, parsed: Any, *, candidates: Sequence[OpenPgpKey], key_label: str
) -> tuple[OpenPgpKey, str]:
    """Return the candidate certificate that verifies the signature, and the fingerprint of its key that signed.

    Raises:
        SignatureRefused: no candidate verifies it. `key_label` names the key in the error.
    """
    certificates = [key.certificate for key in candidates]
    try:
        valid = pysequoia.verify(payload, store=lambda _ids: certificates, signature=parsed).valid_sigs
    except Exception:  # noqa: BLE001 - the library knows one error, and its text holds a foreign traceback
        valid = []
    for signature in valid:
        for key in candidates:
            if signature.certificate.lower() == key.fingerprint:
                return key, str(signature.signing_key).lower()
    _require_certified(parsed, candidates=candidates, key_label=key_label)
    raise SignatureRefused(
        "the signature does not match the content and key",
        code=ErrorCode.REVOKED_SIGNER if all(key.revoked for key in candidates) else None,
        key_seen=key_label,
    )


def _require_certified(parsed: Any, *, candidates: Sequence[OpenPgpKey], key_label: str) -> None:
    """Raise SignatureRefused, with the cause, if a signature is older than all self-signatures of its unrevoked key.

    The library cannot verify it. This happens after a renewal, because gpg exports only the newest self-signature.
    """
    issuer = _get_issuer(parsed)
    for key in candidates:
        for name, since in key.certified.items():
            if name.endswith(issuer) and parsed.created < since and not key.revoked:
                raise SignatureRefused(
                    f"the signature of {to_rfc3339(parsed.created)} cannot be checked: the certificate of "
                    f"{key.trusted.owner} certifies its key only since {to_rfc3339(since)}, as after a renewal",
                    key_seen=key_label,
                    hint="sign the commit again",
                )


def _require_current(key: OpenPgpKey, *, used: str, at: datetime) -> None:
    expires, revoked = key.subkeys.get(used, (None, False))
    key_label = f"openpgp {key.fingerprint.upper()}"
    if used != key.fingerprint and used not in key.subkeys:
        raise SignatureRefused(
            f"sub-key {used.upper()} of {key.trusted.owner} is no longer a signing key",
            code=ErrorCode.UNKNOWN_SIGNER,
            key_seen=key_label,
            hint=SIGN_AGAIN_HINT,
        )
    if key.revoked or revoked:
        subject = "certificate" if key.revoked else f"sub-key {used.upper()}"
        raise SignatureRefused(
            f"the {subject} of {key.trusted.owner} is revoked by its own certificate",
            code=ErrorCode.REVOKED_SIGNER,
            key_seen=key_label,
        )
    for subject, end in (("certificate", key.expires), (f"sub-key {used.upper()}", expires)):
        if end is not None and at >= end:
            raise SignatureRefused(
                f"the {subject} of {key.trusted.owner} expired at {to_rfc3339(end)}; "
                f"the commit was first seen at {to_rfc3339(at)}",
                code=ErrorCode.UNKNOWN_SIGNER,
                key_seen=key_label,
                hint=SIGN_AGAIN_HINT,
            )
