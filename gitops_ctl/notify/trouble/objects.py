"""Detect lasting trouble in the status of an object."""

from collections.abc import Mapping
from typing import Final

from gitops_ctl.api.names import ANNOTATION_SITE
from gitops_ctl.api.summary import KEYS_EXPIRING, ObjectSummary, summarize
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model.names import ZONE
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.notify.model import NotificationSubject
from gitops_ctl.notify.trouble.model import Trouble, TroubleReason

_ACCESS_REASONS: Final[Mapping[str, TroubleReason]] = {
    # Of a device's configuration.
    "DeviceUnreachable": TroubleReason.DEVICES_UNREACHABLE,
    ErrorCode.NETCONF_UNAVAILABLE.reason: TroubleReason.DEVICES_UNREACHABLE,
    ErrorCode.NETCONF_ANSWER_UNUSABLE.reason: TroubleReason.DEVICES_UNREACHABLE,
    ErrorCode.DEVICE_HOST_KEY_REFUSED.reason: TroubleReason.DEVICES_UNREACHABLE,
    ErrorCode.DEVICE_CHASSIS_DIFFERS.reason: TroubleReason.DEVICES_UNREACHABLE,
    ErrorCode.SSH_SHA1_REQUIRED.reason: TroubleReason.DEVICES_UNREACHABLE,
    "CredentialsUnusable": TroubleReason.LOGIN_REFUSED,
    ErrorCode.HOST_KEYS_INVALID.reason: TroubleReason.LOGIN_REFUSED,
    ErrorCode.DEVICE_CREDENTIAL_REFUSED.reason: TroubleReason.LOGIN_REFUSED,
    ErrorCode.DEVICE_CREDENTIAL_INVALID.reason: TroubleReason.LOGIN_REFUSED,
    # Of a NetworkController.
    "Unreachable": TroubleReason.DEVICES_UNREACHABLE,
    "AuthenticationFailed": TroubleReason.LOGIN_REFUSED,
    "InvalidCredentials": TroubleReason.LOGIN_REFUSED,
}
_VERDICTS: Final = frozenset(code.reason for code in ErrorCode if 1100 <= code.value.number < 1200)
"""A GitSource with one of these reasons has fetched, and refuses what it got."""


def get_site(device: JsonObject) -> str:
    """Return the site that a CiscoDevice was onboarded with, or else its zone, or ""."""
    return get_str(device, "metadata", "annotations", ANNOTATION_SITE) or get_str(device, "metadata", "labels", ZONE)


def has_access_trouble(summary: ObjectSummary) -> bool:
    """Return True if a device configuration or a NetworkController says that its worker cannot connect or log in."""
    return not summary.is_suspended and summary.ready.reason in _ACCESS_REASONS


def describe_access_trouble(subject: NotificationSubject, summary: ObjectSummary, *, site: str = "") -> Trouble:
    """Return the trouble of an object for which `has_access_trouble` is True."""
    ready = summary.ready
    reason = _ACCESS_REASONS[ready.reason]

    # An account is refused at all sites at once.
    has_site = bool(site) and reason is TroubleReason.DEVICES_UNREACHABLE
    return Trouble(
        reason,
        subject,
        ready.message,
        f"see `gitops-ctl explain {ready.reason}`",
        group=f"site {site}" if has_site else "",
        interval_s=to_seconds(summary.check_interval or "5m"),
    )


def find_fetch_trouble(subject: NotificationSubject, source: ObjectSummary) -> list[Trouble]:
    """Return the trouble of a GitSource whose last fetch failed."""
    ready = source.ready
    if source.is_suspended or ready.status != "False":
        return []
    if ready.reason in _VERDICTS or ready.reason == source.get_condition("Verified").reason:
        return []

    fix = f"see `gitops-ctl explain {ready.reason}`"
    return [Trouble(TroubleReason.FETCH_FAILING, subject, ready.message, fix)]


def find_key_trouble(subject: NotificationSubject, source: ObjectSummary) -> list[Trouble]:
    """Return the trouble of a GitSource whose trust policy has keys that expire."""
    keys = source.get_condition(KEYS_EXPIRING)
    if keys.status != "True":
        return []

    fix = "extend the key in the trust policy, or add a new one with `gitops-ctl trust add-key NAME FILE`"
    group = f"the signing keys of {subject.key.name}"
    return [Trouble(TroubleReason.EXPIRING, subject, keys.message, fix, group, is_error=False, revision=keys.message)]


def find_job_trouble(live: LiveObjects) -> list[Trouble]:
    """Return the first failure that its job finds on each object, unless another notification tells of the object."""
    troubles = []
    for kind in (kind for kind in registry.KINDS if live.get_objects(kind.resource) and kind.resource != GIT_SOURCE):
        for obj in kind.description.select_shown(live):
            failure = next((item for item in kind.description.list_findings(obj, live) if item.is_failure), None)
            if failure is None or _is_announced(kind, summarize(obj)):
                continue
            message = f"{failure.reason}: {failure.message}"
            subject = NotificationSubject.from_object(obj)
            fix = failure.steps[0].describe()
            troubles.append(
                Trouble(TroubleReason.NOT_READY, subject, message, fix, f"{subject.kind} {subject.key.name}")
            )
    return troubles


def _is_announced(kind: registry.RegisteredKind, summary: ObjectSummary) -> bool:
    is_noticed = any(
        notice.is_failure or notice.reason == "ConsentMissing" for notice in kind.description.list_notices(summary)
    )
    return is_noticed or summary.is_suspended or has_access_trouble(summary)
