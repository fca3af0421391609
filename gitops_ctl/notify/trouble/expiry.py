"""Detect logins, tokens and certificates that expire soon. Nothing is verified here, and no secret is quoted."""

import base64
import json
from datetime import UTC, datetime, timedelta
from typing import Final

from cryptography import x509

from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.notify.model import NotificationSubject
from gitops_ctl.notify.trouble.model import SERVER, Trouble, TroubleReason

NOTICE: Final = timedelta(days=30)


def find_expiry(
    subject: NotificationSubject, what: str, end: datetime | None, *, fix: str, now: datetime
) -> list[Trouble]:
    """Return the trouble of `what`, such as "the Git token", if it has expired or does within `NOTICE`."""
    if end is None or end > now + NOTICE:
        return []

    is_expired = end <= now
    message = f"{what} {'expired' if is_expired else 'expires'} at {to_rfc3339(end)}"
    return [Trouble(TroubleReason.EXPIRING, subject, message, fix, group=what, is_error=is_expired)]


def find_own_login_trouble(config: ClusterConfig, *, now: datetime) -> list[Trouble]:
    """Return the trouble of the kubeconfig that a command runs with."""
    fix = "get a new kubeconfig; on a server, with `sudo gitops-ctl server grant NAME --role ROLE`"
    return find_expiry(SERVER, "your login", parse_login_end(config), fix=fix, now=now)


def find_gnoi_trouble(device: JsonObject, *, now: datetime) -> list[Trouble]:
    """Return the trouble of the certificate that a CiscoDevice has for gNOI."""
    end = get_time(get_object(device, "status", "certificate"), "notAfter")
    fix = "install a new certificate on the device; upgrades over gNOI need it"
    return find_expiry(NotificationSubject.from_object(device), "the gNOI certificate", end, fix=fix, now=now)


def parse_login_end(config: ClusterConfig) -> datetime | None:
    """Return when the token or client certificate of a kubeconfig expires. None if it is unknown or renews itself."""
    if config.is_login_renewed:
        return None

    token = config.credentials.authorization.removeprefix("Bearer ")
    ends = [parse_token_end(token), *parse_certificate_ends(config.client_certificate)]
    return min(filter(None, ends), default=None)


def parse_token_end(token: str) -> datetime | None:
    """Return when a JSON Web Token expires. None if it never does, or is another kind of token."""
    try:
        _, claims, _ = token.split(".")
        return datetime.fromtimestamp(json.loads(base64.urlsafe_b64decode(f"{claims}=="))["exp"], UTC)
    except ValueError, LookupError, TypeError, OverflowError, OSError, RecursionError:
        return None


def parse_certificate_ends(pem: bytes) -> list[datetime]:
    """Return when each certificate of a PEM text expires. Invalid text has none; whoever uses it reports that."""
    try:
        return [certificate.not_valid_after_utc for certificate in x509.load_pem_x509_certificates(pem)]
    except ValueError, x509.InvalidVersion:
        return []
