"""Keys and certificates of a local control plane.

The API server and etcd have separate CAs; with a shared one, every cluster user could bypass authorization by
connecting to etcd. The keys of the CAs and the ServiceAccount signing key are kept across restarts. Certificates are
reissued at each start, and the supervisor starts anew before they expire. A CA is renewed with its own key and name, so
a client that has the old certificate accepts what the new one signs.
"""

from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timedelta
from ipaddress import ip_address
from pathlib import Path

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.system.private_file import write_private

_Key = ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey
_CA_DAYS = 3650
_LEAF_DAYS = 365
_LEAF_RENEWAL_DAYS = 120
MAX_ACCESS_DAYS = 730
"""How long a kubeconfig that is handed out may last. The CA in it outlives that."""
_CA_RENEWAL_DAYS = MAX_ACCESS_DAYS + _LEAF_DAYS
_SERVER_NAMES = ("localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc")
_SERVER_ADDRESSES = ("127.0.0.1", "10.0.0.1", "127.96.0.1")
"""The last two are the first addresses of the Service ranges that local systems use."""


class CertificateAuthority:
    """A CA stored as `NAME.crt` and `NAME.key`, which are created if missing and renewed if due.

    With `fast_verify`, a new CA gets an RSA key: slower to generate, but fastest to verify.
    """

    def __init__(self, directory: Path, name: str, *, clock: Clock, fast_verify: bool = False) -> None:
        self._directory = directory
        self._clock = clock
        self.certificate_path = directory / f"{name}.crt"
        key_path = directory / f"{name}.key"
        if is_new := not self.certificate_path.exists() or not key_path.exists():
            key = _generate_rsa_key() if fast_verify else ec.generate_private_key(ec.SECP256R1())
            write_private(key_path, _encode_pem(key), durable=True)
        self._key = _read(key_path, _load_private_key)
        if is_new or is_renewal_due(self.certificate_path, clock.wall(), days=_CA_RENEWAL_DAYS):
            self._sign_own_certificate(name)
        self._certificate = _read(self.certificate_path, x509.load_pem_x509_certificate)

    def issue_server(self, name: str, *, hosts: Sequence[str] = ()) -> tuple[Path, Path]:
        """Write a new key and certificate for server and client use, and return the paths (`NAME.crt`, `NAME.key`).

        It is valid for loopback, the names and addresses of the `kubernetes` Service, and those in `hosts`.
        """
        names = map(_parse_host, dict.fromkeys((*_SERVER_NAMES, *_SERVER_ADDRESSES, *hosts)))
        return self._issue(name, _build_subject(name, ()), extra=x509.SubjectAlternativeName(names))

    def issue_client(self, name: str, *, user: str, groups: tuple[str, ...] = ()) -> tuple[Path, Path]:
        """Write a new key and client certificate for a Kubernetes user, and return the paths (`NAME.crt`, `NAME.key`).

        `user` is the common name, and `groups` are the organizations.
        """
        return self._issue(name, _build_subject(user, groups), extra=None)

    def _sign_own_certificate(self, name: str) -> None:
        key = self._key
        assert isinstance(key, _Key)
        subject = _build_subject(f"gitops-ctl local {name}", ())
        usage = x509.KeyUsage(
            digital_signature=True,
            content_commitment=False,
            key_encipherment=False,
            data_encipherment=False,
            key_agreement=False,
            key_cert_sign=True,
            crl_sign=True,
            encipher_only=False,
            decipher_only=False,
        )
        certificate = (
            _start_certificate(subject, subject, key.public_key(), self._clock.wall(), days=_CA_DAYS)
            .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
            .add_extension(usage, critical=True)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
            .sign(key, hashes.SHA256())
        )
        write_private(self.certificate_path, certificate.public_bytes(serialization.Encoding.PEM), durable=True)

    def _issue(self, name: str, subject: x509.Name, *, extra: x509.SubjectAlternativeName | None) -> tuple[Path, Path]:
        assert isinstance(self._key, _Key)
        key = ec.generate_private_key(ec.SECP256R1())
        purposes = [ExtendedKeyUsageOID.CLIENT_AUTH]
        builder = _start_certificate(
            subject, self._certificate.subject, key.public_key(), self._clock.wall(), days=_LEAF_DAYS
        )
        if extra is not None:
            purposes.append(ExtendedKeyUsageOID.SERVER_AUTH)
            builder = builder.add_extension(extra, critical=False)
        certificate = (
            builder.add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
            .add_extension(x509.ExtendedKeyUsage(purposes), critical=False)
            .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(self._key.public_key()), critical=False)
            .sign(self._key, hashes.SHA256())
        )
        paths = self._directory / f"{name}.crt", self._directory / f"{name}.key"
        write_private(paths[0], certificate.public_bytes(serialization.Encoding.PEM))
        write_private(paths[1], _encode_pem(key))
        return paths


def read_validity(certificate: Path) -> tuple[datetime, datetime]:
    """Return when a certificate becomes valid and when it expires."""
    parsed = _read(certificate, x509.load_pem_x509_certificate)
    return parsed.not_valid_before_utc, parsed.not_valid_after_utc


def is_renewal_due(certificate: Path, now: datetime, *, days: int = _LEAF_RENEWAL_DAYS) -> bool:
    """Return True if a certificate has expired, expires within `days`, or is not valid yet."""
    begin, end = read_validity(certificate)
    return not begin <= now < end - timedelta(days=days)


def ensure_service_account_key(directory: Path) -> tuple[Path, Path]:
    """Return the private and public key files for ServiceAccount tokens, creating them if missing."""
    private = directory / "service-account.key"
    public = directory / "service-account.pub"
    if not private.exists() or not public.exists():
        key = _generate_rsa_key()
        write_private(private, _encode_pem(key), durable=True)
        write_private(
            public,
            key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo),
            durable=True,
        )
    _read(private, _load_private_key)
    _read(public, serialization.load_pem_public_key)
    return private, public


def write_kubeconfig(path: Path, *, server: str, ca: Path, certificate: Path, key: Path) -> None:
    """Write a self-contained kubeconfig that only its owner can read."""
    login = {"client-certificate-data": _read_base64(certificate), "client-key-data": _read_base64(key)}
    write_private(path, build_kubeconfig(server=server, ca=ca, user=path.stem, login=login))


def build_kubeconfig(*, server: str, ca: Path, user: str, login: Mapping[str, str]) -> bytes:
    """Return a kubeconfig as YAML, with the one context `local` and the CA embedded. `login` is its user section."""
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "local", "cluster": {"server": server, "certificate-authority-data": _read_base64(ca)}}],
        "users": [{"name": user, "user": dict(login)}],
        "contexts": [{"name": "local", "context": {"cluster": "local", "user": user}}],
        "current-context": "local",
    }
    return yaml.safe_dump(config, sort_keys=False).encode()


def write_ssh_key(path: Path) -> None:
    """Write a new unencrypted Ed25519 key in OpenSSH format to `path`, and its public key with the suffix `.pub`."""
    key = ed25519.Ed25519PrivateKey.generate()
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    write_private(path.with_suffix(".pub"), public + b"\n")
    encoding = serialization.Encoding.PEM
    form = serialization.PrivateFormat.OpenSSH
    write_private(path, key.private_bytes(encoding, form, serialization.NoEncryption()))


def _read[Parsed](path: Path, parse: Callable[[bytes], Parsed]) -> Parsed:
    """Read a key or certificate file that is kept across restarts, and return the result of `parse`.

    Raises:
        BlockedError: LOCAL_SYSTEM, the file is damaged. Replacing it silently would lock out clients that trust it.
    """
    try:
        return parse(path.read_bytes())
    except ValueError as error:
        # The fix is in the message because `up` quotes only that from the supervisor's log.
        raise BlockedError(
            f"{path.name} is empty or damaged; remove it, and the next start creates a new one",
            code=ErrorCode.LOCAL_SYSTEM,
            subject=str(path),
            hint="remove the file; the system's data is kept",
        ) from error


def _load_private_key(pem: bytes) -> PrivateKeyTypes:
    # The key was generated here, and validating it would take as long as generating it.
    return serialization.load_pem_private_key(pem, password=None, unsafe_skip_rsa_key_validation=True)


def _start_certificate(
    subject: x509.Name,
    issuer: x509.Name,
    key: ec.EllipticCurvePublicKey | rsa.RSAPublicKey,
    now: datetime,
    *,
    days: int,
) -> x509.CertificateBuilder:
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(minutes=5))
        .not_valid_after(now + timedelta(days=days))
    )


def _parse_host(host: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ip_address(host))
    except ValueError:
        return x509.DNSName(host)


def _build_subject(name: str, groups: tuple[str, ...]) -> x509.Name:
    organisations = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in groups]
    return x509.Name([*organisations, x509.NameAttribute(NameOID.COMMON_NAME, name)])


def _generate_rsa_key() -> rsa.RSAPrivateKey:
    return rsa.generate_private_key(public_exponent=65537, key_size=2048)


def _encode_pem(key: _Key) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


def _read_base64(path: Path) -> str:
    return b64encode(path.read_bytes()).decode()
