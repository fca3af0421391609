"""Decides the next `status.certificate` of a device from one observation. No I/O.

An install is planned only for a device that says that it is not provisioned, so a working identity is never replaced.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Final

from cryptography import x509
from cryptography.hazmat.primitives import hashes

from gitops_ctl.api.names import ANNOTATION_ALLOW_CERTIFICATE
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.gnoi.provisioning import ProvisioningMaterial, is_issued_by

SETTLE_TIME: Final = timedelta(minutes=10)
"""How long after its claim an install may still take effect. The service restarts in between."""
_RETRY: Final = f"to try again, remove {ANNOTATION_ALLOW_CERTIFICATE}, and add it again once that is applied"


class CertificatePhase(StrEnum):
    """The values of `status.certificate.phase`."""

    BLOCKED = "CertificateBlocked"
    AWAITING_CONSENT = "CertificateAwaitingConsent"
    INSTALLING = "CertificateInstalling"
    FAILED = "CertificateInstallFailed"
    INSTALLED = "CertificateInstalled"
    ALREADY_PROVISIONED = "AlreadyProvisioned"


@dataclass(frozen=True, slots=True)
class CertificateObservation:
    """The state of a device's gNOI certificate, as the worker observed it.

    Attributes:
        problem: why the state of the device is unknown, or cannot be changed.
        is_provisioned: OS.Verify succeeded over a connection that the CA of the Secret vouches for.
        listed: the device's certificate with the requested ID, in PEM; None if there is none.
        obstacle: why no certificate can be installed now.
    """

    problem: str = ""
    is_provisioned: bool = False
    listed: bytes | None = None
    obstacle: str = ""


@dataclass(frozen=True, slots=True)
class CertificatePlan:
    """The next `status.certificate` of a device. With `installs`, the caller installs after it has written that."""

    status: JsonObject
    installs: bool = False


@dataclass(frozen=True, slots=True)
class CertificateIntent:
    """The gNOI certificate that a CiscoDevice and its Secret ask for.

    `consent` is the annotation that permits the install, or "". It must equal the digest of `material`.
    """

    certificate_id: str
    consent: str
    material: ProvisioningMaterial | None


def plan_certificate(
    intent: CertificateIntent, stored: JsonObject, observed: CertificateObservation, *, now: datetime
) -> CertificatePlan:
    """Decide a device's next `status.certificate`, and whether to install a gNOI certificate now.

    `stored` is the current status. An install needs an unprovisioned device, no obstacle, and a consent that matches
    the material and was not used before.
    """
    request = get_object(stored, "request")
    material = intent.material
    base: dict[str, JsonValue] = {"materialDigest": material.digest} if material is not None else {}
    claimed_at = get_time(request, "requestedAt")
    was_installing = get_str(stored, "phase") == CertificatePhase.INSTALLING
    is_pending = was_installing and claimed_at is not None and now < claimed_at + SETTLE_TIME
    is_used = bool(request) and get_str(request, "consent") == intent.consent
    if is_pending or is_used:
        base["request"] = request
    if observed.is_provisioned and material is not None:
        return CertificatePlan(base | _describe_provisioned(intent.certificate_id, material, observed.listed))
    if is_pending:
        return CertificatePlan(stored)
    if is_used and (was_installing or not observed.problem):
        return CertificatePlan(base | _describe_failure(stored, observed))
    if problem := observed.problem or _find_obstacle(intent, observed):
        return CertificatePlan(base | {"phase": CertificatePhase.BLOCKED.value, "message": problem})
    assert material is not None
    if intent.consent != material.digest:
        message = _describe_install(intent, material)
        return CertificatePlan(base | {"phase": CertificatePhase.AWAITING_CONSENT.value, "message": message})
    claim: JsonObject = {"consent": intent.consent, "requestedAt": to_rfc3339(now)}
    return CertificatePlan(base | {"phase": CertificatePhase.INSTALLING.value, "request": claim}, installs=True)


def build_failure(cause: str) -> dict[str, JsonValue]:
    """Return the phase and message of an install that had no effect."""
    return {"phase": CertificatePhase.FAILED.value, "message": f"{cause}; {_RETRY}"}


def _describe_failure(stored: JsonObject, observed: CertificateObservation) -> dict[str, JsonValue]:
    if get_str(stored, "phase") == CertificatePhase.FAILED:
        return {"phase": CertificatePhase.FAILED.value, "message": get_str(stored, "message")}
    cause = observed.problem or "the device is not provisioned"
    return build_failure(f"the consent is used, but {cause}: see `show gnxi state detail`")


def _find_obstacle(intent: CertificateIntent, observed: CertificateObservation) -> str:
    if observed.listed is not None:
        return f"the device already has a certificate {intent.certificate_id}: choose another certificateID"
    return observed.obstacle


def _describe_install(intent: CertificateIntent, material: ProvisioningMaterial) -> str:
    outdated = "the consent is for other content of tls.crt or ca.crt; " if intent.consent else ""
    return (
        f"{outdated}an install makes a key on the device, adds the trustpoint {intent.certificate_id} with a "
        f"certificate that is valid until {to_rfc3339(material.template.not_valid_after_utc)}, replaces the CA bundle "
        f"of gNOI and gNMI with the {len(material.bundle)} certificates of ca.crt, and restarts both: "
        f"run `gitops-ctl consent certificate {material.digest} FILE`"
    )


def _describe_provisioned(name: str, material: ProvisioningMaterial, listed: bytes | None) -> dict[str, JsonValue]:
    advice = "remove ca.key and bootstrap.crt from the Secret" if material.key or material.bootstrap else ""
    try:
        certificate = x509.load_pem_x509_certificate(listed or b"")
    except ValueError:
        certificate = None
    if certificate is None or not is_issued_by(certificate, material.chain[0]):
        message = "; ".join(filter(None, (f"gNOI works with another certificate than {name}", advice)))
        return {"phase": CertificatePhase.ALREADY_PROVISIONED.value, "message": message}
    return {
        "phase": CertificatePhase.INSTALLED.value,
        "fingerprint": f"sha256:{certificate.fingerprint(hashes.SHA256()).hex()}",
        "notAfter": to_rfc3339(certificate.not_valid_after_utc),
        **({"message": advice} if advice else {}),
    }
