"""Parses the Secret of a device's `certificateProvisioning`, and issues its gNOI server certificate. No I/O.

`tls.crt` is only a template: the device makes its own key, and gets a certificate with the template's names, validity
and usages. An error names the key of the Secret, and never quotes its value.
"""

import ipaddress
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.timestamps import to_rfc3339

KEY_BITS: Final = 2048
_MIN_VALIDITY: Final = timedelta(days=7)
"""A certificate is never replaced, so one that is about to expire would end gNOI access."""
_SUBJECT: Final = {
    "country": NameOID.COUNTRY_NAME,
    "state": NameOID.STATE_OR_PROVINCE_NAME,
    "organization": NameOID.ORGANIZATION_NAME,
    "organizational_unit": NameOID.ORGANIZATIONAL_UNIT_NAME,
}
"""IOS-XE 17.18 rejects a CSR request that lacks one of these, or an IP address."""
_COPIED: Final = (x509.SubjectAlternativeName, x509.KeyUsage, x509.ExtendedKeyUsage)


@dataclass(frozen=True, slots=True)
class ProvisioningMaterial:
    """The parsed Secret from which a device's gNOI certificate is issued.

    Attributes:
        template: `tls.crt`, whose names, validity and usages the issued certificate gets.
        bundle: all of `ca.crt`, which replaces the CA bundle of the device.
        chain: the CAs in it from the template's issuer to the root. Only these are trusted for the device.
        digest: of `tls.crt` followed by `ca.crt`.
        bootstrap: `bootstrap.crt`, the self-signed certificate that the device presents until it is provisioned.
        key: `ca.key`, the private key of the template's issuer.
    """

    template: x509.Certificate
    bundle: tuple[x509.Certificate, ...]
    chain: tuple[x509.Certificate, ...]
    digest: str
    bootstrap: bytes = field(repr=False)
    key: bytes = field(repr=False)

    @property
    def trusted_pem(self) -> bytes:
        return b"".join(certificate.public_bytes(Encoding.PEM) for certificate in self.chain)


@dataclass(frozen=True, slots=True)
class CertificateSigner:
    """Issues the certificate of one device. `parameters` are the fields of gNOI's `CSRParams`."""

    material: ProvisioningMaterial
    parameters: Mapping[str, str]
    key: rsa.RSAPrivateKey = field(repr=False)

    def sign(self, request_pem: bytes, *, serial: int) -> bytes:
        """Return the certificate for a device's CSR, of which only the key is used.

        Raises:
            Refused: the CSR is invalid.
        """
        try:
            request = x509.load_pem_x509_csr(request_pem)
            public_key = request.public_key() if request.is_signature_valid else None
        except ValueError, UnsupportedAlgorithm:
            public_key = None
        if not isinstance(public_key, rsa.RSAPublicKey) or public_key.key_size < KEY_BITS:
            message = f"the device sent no valid CSR for an RSA key of {KEY_BITS} bits"
            raise Refused(message, code=ErrorCode.GNOI_ANSWER_UNUSABLE)
        template = self.material.template
        issuer = self.material.chain[0]
        name = x509.NameAttribute(NameOID.COMMON_NAME, self.parameters["common_name"])
        subject = template.subject if _get_attribute(template, name.oid) else x509.Name([*template.subject, name])
        validity = template.not_valid_before_utc, template.not_valid_after_utc
        builder = x509.CertificateBuilder(issuer.subject, subject, public_key, serial, *validity)
        for extension in template.extensions:
            if isinstance(extension.value, (*_COPIED, x509.AuthorityKeyIdentifier)):
                builder = builder.add_extension(extension.value, extension.critical)
        builder = builder.add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(public_key), critical=False)
        return builder.sign(self.key, hashes.SHA256()).public_bytes(Encoding.PEM)


def parse_provisioning_material(data: Mapping[str, bytes]) -> ProvisioningMaterial:
    """Parse the data of the provisioning Secret, and find the chain from its template to the root CA.

    Expiry and `ca.key` are not checked here, so that they cannot end the access to a device.

    Raises:
        Refused: GNOI_MATERIAL_INVALID.
    """
    template = _parse_certificates(data, "tls.crt")[0]
    bundle = _parse_certificates(data, "ca.crt")
    chain: list[x509.Certificate] = []
    while not chain or not is_issued_by(chain[-1], chain[-1]):
        below = chain[-1] if chain else template
        issuer = next((item for item in bundle if item not in chain and is_issued_by(below, item)), None)
        if issuer is None:
            raise _build_error("ca.crt lacks a CA of the chain from tls.crt to its root: add every one")
        chain.append(issuer)
    digest = digest_bytes(data["tls.crt"] + data["ca.crt"])
    bootstrap = data.get("bootstrap.crt", b"")
    key = data.get("ca.key", b"")
    return ProvisioningMaterial(template, tuple(bundle), tuple(chain), digest, bootstrap, key)


def get_bootstrap_name(material: ProvisioningMaterial) -> str:
    """Return a TLS server name from `bootstrap.crt`, the self-signed certificate of an unprovisioned device.

    That certificate is pinned, so any of its names will do.

    Raises:
        Refused: GNOI_MATERIAL_INVALID: it is not a single self-signed certificate with a name.
    """
    pinned, *others = _parse_certificates({"bootstrap.crt": material.bootstrap}, "bootstrap.crt")
    names = [str(name.value) for name in _list_names(pinned)] or [_get_attribute(pinned, NameOID.COMMON_NAME)]
    if others or pinned.issuer != pinned.subject or not names[0]:
        raise _build_error("bootstrap.crt must be the one self-signed certificate that the device presents")
    return names[0]


def build_signer(material: ProvisioningMaterial, *, address: str, now: datetime) -> CertificateSigner:
    """Return the signer of a device's certificate, after checking that it will be valid for a server at `address`.

    Raises:
        Refused: GNOI_MATERIAL_INVALID: the template, its CAs or `ca.key` cannot produce such a certificate, or the
            template's issuer is a root CA.
    """
    if len(material.chain) < 2:
        raise _build_error("tls.crt is issued by a root CA, whose key must not be here: use an intermediate CA")
    if not all(item.ca for item in map(_get_constraints, material.bundle)):
        raise _build_error("ca.crt contains a certificate that is not a CA: remove it")
    _require_accepted(material, address=address, now=now)
    return CertificateSigner(material, _build_parameters(material.template, address), _parse_key(material))


def is_issued_by(certificate: x509.Certificate, issuer: x509.Certificate) -> bool:
    """Return True if the issuer has signed the certificate."""
    try:
        certificate.verify_directly_issued_by(issuer)
    except ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm:
        return False
    return True


def _require_accepted(material: ProvisioningMaterial, *, address: str, now: datetime) -> None:
    """Raise Refused unless the certificate to be issued is valid for a TLS server at `address` for seven more days.

    The template is checked in its place, because the two have the same names, validity and usages.
    """
    policies = x509.verification
    any_ca = policies.ExtensionPolicy.permit_all().require_present(
        x509.BasicConstraints, policies.Criticality.AGNOSTIC, None
    )
    any_server = policies.ExtensionPolicy.permit_all().require_present(
        x509.SubjectAlternativeName, policies.Criticality.AGNOSTIC, None
    )
    builder = policies.PolicyBuilder().store(policies.Store([material.chain[-1]])).time(now)
    builder = builder.extension_policies(ca_policy=any_ca, ee_policy=any_server)
    host = _parse_ip(address)
    try:
        verifier = builder.build_server_verifier(x509.IPAddress(host) if host else x509.DNSName(address))
        verifier.verify(material.template, list(material.chain[:-1]))
    except (policies.VerificationError, ValueError) as error:
        cause = str(error).partition(" (encountered")[0]
        raise _build_error(f"tls.crt is not a valid certificate for {address}: {cause}") from None
    if not all(
        _permits_server(item, is_ca=item is not material.template) for item in (material.template, *material.chain)
    ):
        raise _build_error(
            "the key usages of tls.crt or of its CAs do not permit a TLS server: issue it with serverAuth"
        )
    expires_at = min(item.not_valid_after_utc for item in (material.template, *material.chain))
    if expires_at < now + _MIN_VALIDITY:
        raise _build_error(f"tls.crt or its CA expires at {to_rfc3339(expires_at)}, in less than 7 days: renew it")


def _permits_server(certificate: x509.Certificate, *, is_ca: bool) -> bool:
    for usage in (extension.value for extension in certificate.extensions):
        if isinstance(usage, x509.ExtendedKeyUsage) and ExtendedKeyUsageOID.SERVER_AUTH not in usage:
            return False
        if isinstance(usage, x509.KeyUsage) and not (usage.key_cert_sign if is_ca else usage.digital_signature):
            return False
    return True


def _build_parameters(template: x509.Certificate, address: str) -> dict[str, str]:
    addresses = [
        _parse_ip(address),
        *(name.value for name in _list_names(template) if isinstance(name, x509.IPAddress)),
    ]
    parameters = {name: _get_attribute(template, oid) for name, oid in _SUBJECT.items()}
    parameters["ip_address"] = next((str(item) for item in addresses if item), "")
    if missing := [name.replace("_", " ") for name, value in parameters.items() if not value]:
        raise _build_error(f"tls.crt has no {', '.join(missing)}: IOS-XE needs C, ST, O, OU and an IP address")
    return parameters | {"common_name": _get_attribute(template, NameOID.COMMON_NAME) or address[:64]}


def _parse_key(material: ProvisioningMaterial) -> rsa.RSAPrivateKey:
    try:
        key = load_pem_private_key(material.key, password=None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        key = None
    if not isinstance(key, rsa.RSAPrivateKey):
        raise _build_error("ca.key is missing, or not an RSA key in PEM without a passphrase")
    if key.public_key() != material.chain[0].public_key():
        raise _build_error("ca.key is not the key of the CA that issued tls.crt")
    return key


def _parse_certificates(data: Mapping[str, bytes], name: str) -> list[x509.Certificate]:
    try:
        certificates = x509.load_pem_x509_certificates(data.get(name, b""))
        for certificate in certificates:
            _ = certificate.extensions, certificate.subject  # parsed on first use
    except ValueError, x509.DuplicateExtension, x509.UnsupportedGeneralNameType:
        raise _build_error(f"{name} is missing, or not a certificate in PEM") from None
    return certificates


def _get_constraints(certificate: x509.Certificate) -> x509.BasicConstraints:
    found = (item.value for item in certificate.extensions if isinstance(item.value, x509.BasicConstraints))
    return next(found, x509.BasicConstraints(ca=False, path_length=None))


def _list_names(certificate: x509.Certificate) -> list[x509.DNSName | x509.IPAddress]:
    lists = (item.value for item in certificate.extensions if isinstance(item.value, x509.SubjectAlternativeName))
    return [name for names in lists for name in names if isinstance(name, x509.DNSName | x509.IPAddress)]


def _get_attribute(certificate: x509.Certificate, oid: x509.ObjectIdentifier) -> str:
    return next((str(item.value).strip() for item in certificate.subject.get_attributes_for_oid(oid)), "")


def _parse_ip(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None


def _build_error(detail: str) -> Refused:
    return Refused(f"the provisioning Secret is invalid: {detail}", code=ErrorCode.GNOI_MATERIAL_INVALID)
