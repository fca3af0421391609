"""Detect lasting trouble in the status of an object."""

from collections.abc import Mapping
from typing import Final

from gitops_ctl.api.names import ANNOTATION_SITE, RESOLVED_FILES_STALE
from gitops_ctl.api.summary import KEYS_EXPIRING, ObjectSummary
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model.names import ZONE
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.kube.resources import DEVICE_CONFIGS, GIT_SOURCE, NETWORK_CONTROLLER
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
_ACCESS_KINDS: Final = (*DEVICE_CONFIGS, NETWORK_CONTROLLER.gvk.kind)
"""The kinds whose trouble with access has detectors of its own."""
_VERDICTS: Final = {RESOLVED_FILES_STALE, *(code.reason for code in ErrorCode if 1100 <= code.value.number < 1200)}
"""A GitSource with one of these reasons has fetched, and finds fault with what it got."""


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


def find_job_trouble(subject: NotificationSubject, summary: ObjectSummary, verdict: Verdict) -> list[Trouble]:
    """Return the first failure in an object's verdict as trouble, unless another notification tells of it."""
    failure = verdict.failure
    if failure is None or not verdict.is_shown or summary.is_suspended or _is_announced(subject, summary, verdict):
        return []

    # Devices fail in numbers, so those with one cause share a notification.
    group = f"devices with {failure.reason}" if subject.kind in DEVICE_CONFIGS else f"{subject.kind} {subject.key.name}"
    message = f"{failure.reason}: {failure.message}"
    if subject.kind in DEVICE_CONFIGS:
        message = f"{subject.key.name}: {message}"
    fix = failure.steps[0].describe() if failure.steps else "see `gitops-ctl status`"
    return [Trouble(TroubleReason.NOT_READY, subject, message, fix, group)]


def _is_announced(subject: NotificationSubject, summary: ObjectSummary, verdict: Verdict) -> bool:
    """Return True if a notice or another detector tells of the object."""
    if subject.kind in _ACCESS_KINDS and has_access_trouble(summary):
        return True
    if subject.kind == GIT_SOURCE.gvk.kind and find_fetch_trouble(subject, summary):
        return True
    notices = registry.get_description(subject.kind).list_notices(summary, verdict)
    return any(notice.is_failure or notice.reason == "ConsentMissing" for notice in notices)
