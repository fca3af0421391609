"""The address, TLS material and login of a device's gNOI service.

Transport and port follow from the spec alone and are never probed. The username and password are sent only over TLS.
Certificates must be ones that gRPC supports: RSA or elliptic curve, in PEM.
"""

import ipaddress
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_private_key

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.accounts.model import LoginTurns
from gitops_ctl.devices.access.credentials import Login

TLS_PORT: Final = 9339
PLAINTEXT_PORT: Final = 50052
_HOST = re.compile(r"[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?")

_METADATA_VALUE = re.compile(r"[\x21-\x7e]([\x20-\x7e]*[\x21-\x7e])?")


@dataclass(frozen=True, slots=True)
class TlsMaterial:
    """PEM data from the gNOI Secret. `certificate` and `key` are both set or both empty."""

    ca: bytes
    certificate: bytes = b""
    key: bytes = field(default=b"", repr=False)

    @property
    def expires_at(self) -> datetime | None:
        """The expiry time of the client certificate, or None without one."""
        return x509.load_pem_x509_certificate(self.certificate).not_valid_after_utc if self.certificate else None


@dataclass(frozen=True, slots=True)
class GnoiTarget:
    """The gNOI service of one device.

    Attributes:
        address: a host name or an IP address.
        server_name: the name that the device's certificate must have; defaults to `address`.
        tls: None for plaintext, over which no login is sent.
    """

    address: str
    port: int
    server_name: str = ""
    tls: TlsMaterial | None = None
    login: Login | None = None

    def __post_init__(self) -> None:
        # gRPC would parse `unix:…` and other schemes out of an address.
        if not _HOST.fullmatch(self.address) and ":" not in _normalize_ipv6(self.address):
            raise Refused(f"{self.address!r} is not a valid device address", code=ErrorCode.GNOI_MATERIAL_INVALID)
        # gRPC would reject these with an error that quotes them.
        if any(not _METADATA_VALUE.fullmatch(value) for _, value in self.metadata):
            raise _build_material_error(
                "the username or password has surrounding spaces or characters that gRPC metadata cannot carry"
            )

    def __str__(self) -> str:
        host = f"[{self.address}]" if ":" in self.address else self.address
        return f"{host}:{self.port}"

    @property
    def name(self) -> str:
        """The name that the device's certificate must have."""
        return self.server_name or self.address

    @property
    def secrets(self) -> tuple[str, ...]:
        """The values to redact from messages."""
        login = self.login.secrets if self.login is not None else ()
        return (*login, self.tls.key.decode(errors="replace")) if self.tls is not None and self.tls.key else login

    @property
    def turns(self) -> LoginTurns | None:
        """The turns of the account, if the calls carry its password."""
        return self.login.turns if self.login is not None and self.metadata else None

    @property
    def metadata(self) -> tuple[tuple[str, str], ...]:
        """The metadata of every call; empty for plaintext and for a login without a password."""
        if self.tls is None or self.login is None or not self.login.password:
            return ()
        login = self.login.preferred
        return (("username", login.username), ("password", login.password))


def parse_tls_material(data: Mapping[str, bytes]) -> TlsMaterial:
    """Parse the data of a gNOI Secret.

    Raises:
        Refused: GNOI_MATERIAL_INVALID: a value is missing or unreadable, or the key does not match the certificate.
    """
    ca, certificate, key = (data.get(name, b"") for name in ("ca.crt", "tls.crt", "tls.key"))
    if not _parse_certificates(ca, "ca.crt"):
        raise _build_material_error("ca.crt contains no certificate")
    if bool(certificate) != bool(key):
        raise _build_material_error("tls.crt and tls.key must be set together")
    if certificate:
        _require_key_pair(certificate, key)
    return TlsMaterial(ca, certificate, key)


def _require_key_pair(certificate: bytes, key: bytes) -> None:
    chain = _parse_certificates(certificate, "tls.crt")
    if not chain:
        raise _build_material_error("tls.crt contains no certificate")
    try:
        private = load_pem_private_key(key, password=None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        raise _build_material_error("tls.key is not a PEM private key without a passphrase") from None
    if not isinstance(private, rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey):
        raise _build_material_error("tls.key is neither an RSA nor an elliptic curve key")
    key_format = Encoding.DER, PublicFormat.SubjectPublicKeyInfo
    if private.public_key().public_bytes(*key_format) != chain[0].public_key().public_bytes(*key_format):
        raise _build_material_error("tls.key does not match tls.crt")


def _parse_certificates(text: bytes, name: str) -> list[x509.Certificate]:
    if not text:
        return []
    try:
        return x509.load_pem_x509_certificates(text)
    except ValueError:
        raise _build_material_error(f"{name} cannot be parsed as PEM certificates") from None


def _normalize_ipv6(text: str) -> str:
    try:
        return str(ipaddress.IPv6Address(text))
    except ValueError:
        return ""


def _build_material_error(detail: str) -> Refused:
    return Refused(f"invalid gNOI connection settings: {detail}", code=ErrorCode.GNOI_MATERIAL_INVALID)
