"""Parse OpenSSH user certificates, for the policy field `sshCertificateAuthority`.

A certificate identifies a person if it is a user certificate from a listed CA, has one of that person's principals, is
valid at the first-seen time, and has no unknown critical option.
"""

from dataclasses import dataclass
from datetime import UTC, datetime

from gitops_ctl.trust.signatures.ssh_key import (
    SshFormatError,
    SshKey,
    WireReader,
    encode_string,
    parse_key,
    read_public,
    verify_raw,
)

CERTIFICATE_SUFFIX = b"-cert-v01@openssh.com"
VERIFY_REQUIRED = "verify-required"
"""The only critical option that applies to signatures: the token must verify its user."""

_USER = 1
_FOREVER = 2**64 - 1
_MAX_PRINCIPALS = 256


@dataclass(frozen=True, slots=True)
class SshCertificate:
    """A certificate whose CA signature has been verified.

    Attributes:
        key: the certified key.
        ca: the key that signed the certificate.
        valid_after, valid_before: the half-open validity interval; None means unbounded.
        unknown_options: unrecognized critical options. Any of them makes the certificate unusable.
    """

    key: SshKey
    ca: SshKey
    key_id: str
    is_user: bool
    principals: tuple[str, ...]
    valid_after: datetime | None
    valid_before: datetime | None
    verify_required: bool
    unknown_options: tuple[str, ...]


def is_certificate(blob: bytes) -> bool:
    """Return True if an SSH public key in wire format is an OpenSSH certificate, judging by its type name."""
    return WireReader(blob).string().endswith(CERTIFICATE_SUFFIX)


def parse_certificate(blob: bytes) -> SshCertificate:
    """Parse a certificate and verify its CA's signature.

    Raises:
        SshFormatError, SshUnsupported: it is malformed or uses an unsupported algorithm.
        SshSignatureMismatch: the CA's signature is invalid.
    """
    wire = WireReader(blob)
    name = wire.string().removesuffix(CERTIFICATE_SUFFIX)
    plain = name + (b"@openssh.com" if name.startswith(b"sk-") else b"")
    wire.string()  # nonce
    start = wire.position
    public, application = read_public(wire, name=plain)
    key = SshKey(plain.decode(), encode_string(plain) + blob[start : wire.position], public, application)
    wire.uint64()  # serial
    kind = wire.uint32()
    key_id = wire.string()
    principals = _parse_strings(wire.string())
    after = wire.uint64()
    before = wire.uint64()
    options = _parse_options(wire.string())
    _parse_options(wire.string())  # extensions never restrict
    wire.string()  # reserved
    ca = parse_key(wire.string())
    signed = blob[: wire.position]
    signature = wire.string()
    wire.require_end()
    verify_raw(ca, signature=signature, data=signed)
    return SshCertificate(
        key=key,
        ca=ca,
        key_id=key_id.decode("utf-8", "replace"),
        is_user=kind == _USER,
        principals=tuple(principal.decode("utf-8", "replace") for principal in principals),
        valid_after=_parse_time(after) if after else None,
        valid_before=None if before == _FOREVER else _parse_time(before),
        verify_required=VERIFY_REQUIRED in options,
        unknown_options=tuple(option for option in options if option != VERIFY_REQUIRED),
    )


def _parse_strings(data: bytes) -> list[bytes]:
    wire = WireReader(data)
    values = []
    while not wire.at_end():
        values.append(wire.string())
        if len(values) > _MAX_PRINCIPALS:
            raise SshFormatError("it names too many principals")
    return values


def _parse_options(data: bytes) -> tuple[str, ...]:
    """Return the names in a certificate's options or extensions. Raise SshFormatError unless they strictly ascend."""
    wire = WireReader(data)
    names = list[bytes]()
    while not wire.at_end():
        name = wire.string()
        wire.string()
        if names and name <= names[-1]:
            raise SshFormatError("its options are repeated or out of order")
        names.append(name)
    return tuple(name.decode("ascii", "replace") for name in names)


def _parse_time(seconds: int) -> datetime:
    try:
        return datetime.fromtimestamp(seconds, UTC)
    except (OverflowError, OSError, ValueError) as error:
        raise SshFormatError("its validity period is out of range") from error
