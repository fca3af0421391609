"""Parse a talosconfig: the CA of the machines and the client's credentials.

Roles are the organizations in the subject of the client certificate. Talos writes Ed25519 keys with its own PEM label,
which TLS libraries do not recognize, so the key is relabelled. Errors never show a certificate or key.
"""

import base64
import binascii
import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.x509.oid import ExtensionOID, NameOID

from gitops_ctl.clusters.talos.errors import TalosconfigInvalid
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml

_LIMITS = ParseLimits(depth=16, size=2**20)
_TALOS_LABEL = b"ED25519 PRIVATE KEY"
_COMMON_LABEL = b"PRIVATE KEY"


@dataclass(frozen=True, slots=True)
class TalosConfig:
    """One context of a talosconfig.

    Attributes:
        context: its name.
        endpoints: the addresses that talosctl connects to. They can be names, load balancers or a shared address.
        ca: the CA of the machines, as PEM.
        certificate: the client certificate, as PEM.
        key: its private key, as PEM.
        roles: the roles of the certificate, such as `os:admin`.
        not_after: when the certificate expires.
        nodes: the machines that talosctl addresses by default.
    """

    context: str
    endpoints: tuple[str, ...]
    ca: bytes = field(repr=False)
    certificate: bytes = field(repr=False)
    key: bytes = field(repr=False)
    roles: tuple[str, ...]
    not_after: datetime
    nodes: tuple[str, ...] = ()

    def encode(self) -> bytes:
        """Return a talosconfig with only this context, and so without the keys of other clusters."""
        parts = {"ca": self.ca, "crt": self.certificate, "key": self.key}
        section = {name: base64.b64encode(pem).decode() for name, pem in parts.items()}
        contexts = {self.context: {"endpoints": self.endpoints, **section}}
        return json.dumps({"context": self.context, "contexts": contexts}).encode()


def parse_talosconfig(text: bytes, *, context: str = "") -> TalosConfig:
    """Parse one context, by default the file's current context.

    Raises:
        TalosconfigInvalid: the text is not YAML, the context does not exist, or the certificate and key are missing,
            corrupt or mismatched.
    """
    parsed = parse_yaml(text, limits=_LIMITS)
    if parsed.diagnostics:
        error = parsed.diagnostics[0]
        raise TalosconfigInvalid(f"the talosconfig cannot be read: {error.code.slug} in line {error.line}")
    root: JsonObject = parsed.value if isinstance(parsed.value, Mapping) else {}
    name = context or get_str(root, "context")
    section = _get_context(root, name)
    ca, crt, key = (_decode_pem(section, field_name) for field_name in ("ca", "crt", "key"))
    certificate = _load_certificate(crt, field_name="crt")
    _load_certificate(ca, field_name="ca")
    _require_pair(certificate, key)
    return TalosConfig(
        context=name,
        endpoints=get_strings(section, "endpoints"),
        ca=ca,
        certificate=crt,
        key=key,
        roles=tuple(str(item.value) for item in certificate.subject.get_attributes_for_oid(NameOID.ORGANIZATION_NAME)),
        not_after=certificate.not_valid_after_utc,
        nodes=get_strings(section, "nodes"),
    )


def _get_context(root: JsonObject, name: str) -> JsonObject:
    if "contexts" not in root and root.keys() & {"clusterName", "machine", "secrets"}:
        hint = "pass the file that talosctl uses; talhelper writes it to clusterconfig/talosconfig"
        raise TalosconfigInvalid("this file configures machines, and is not a talosconfig", hint=hint)
    if "sops" in root:
        raise TalosconfigInvalid("the talosconfig is encrypted with SOPS", hint="decrypt it outside of the repository")

    section = get_object(root, "contexts", name)
    if not name or not section:
        missing = f"context {name!r}" if name else "current context"
        known = sorted(get_object(root, "contexts"))
        hint = f"choose one of its contexts: {format_list(known)}" if known else ""
        raise TalosconfigInvalid(f"the talosconfig has no {missing}", hint=hint)
    if get_object(section, "auth", "siderov1"):
        hint = "Omni owns the configuration of these machines; disable kube-proxy with a config patch there"
        raise TalosconfigInvalid(f"the context {name!r} logs in through Omni, which is not supported", hint=hint)
    return section


def _decode_pem(section: JsonObject, field_name: str) -> bytes:
    try:
        text = base64.b64decode("".join(get_str(section, field_name).split()), validate=True)
    except binascii.Error, ValueError:
        raise TalosconfigInvalid(f"{field_name} of the talosconfig is not base64") from None
    if not text:
        raise TalosconfigInvalid(f"the talosconfig has no {field_name}")
    return text.replace(_TALOS_LABEL, _COMMON_LABEL) if field_name == "key" else text


def _load_certificate(pem: bytes, *, field_name: str) -> x509.Certificate:
    try:
        return x509.load_pem_x509_certificate(pem)
    except ValueError:
        raise TalosconfigInvalid(f"{field_name} of the talosconfig is not a certificate") from None


def _require_pair(certificate: x509.Certificate, pem: bytes) -> None:
    try:
        key = serialization.load_pem_private_key(pem, password=None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        raise TalosconfigInvalid("key of the talosconfig is not an unencrypted private key") from None
    form = serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo
    if key.public_key().public_bytes(*form) != certificate.public_key().public_bytes(*form):
        raise TalosconfigInvalid("crt and key of the talosconfig do not match")
    with_purpose = [item for item in certificate.extensions if item.oid == ExtensionOID.EXTENDED_KEY_USAGE]
    if not with_purpose:
        raise TalosconfigInvalid("crt of the talosconfig is not a client certificate: it has no extended key usage")
