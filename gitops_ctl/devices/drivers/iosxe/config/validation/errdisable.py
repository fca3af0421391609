"""Finds a `false` that does not turn off the detection of an errdisable cause."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.documents.shape import ObjectDiagnostic

_TURNED_OFF_BY_FALSE: Final = ("bpduguard", "loopdetect", "security_violation_shutdown_vlan")


def check_detect_causes(configuration: JsonObject, profile: DeviceProfile) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each cause that is on by default, and whose `false` only removes a deprecated empty leaf."""
    for key, value in get_object(configuration, "errdisable", "detect_cause").items():
        cause = key.replace("_", "-")
        if value is False and key not in _TURNED_OFF_BY_FALSE and _has_empty_leaf(profile, cause):
            message = f"errdisable.detect_cause.{key}: false does not turn this default off on IOS XE 17"
            hint = f"remove the key, and send `no errdisable detect cause {cause}` with a CLI template"
            pointer = f"/errdisable/detect_cause/{key}"
            yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, pointer, hint, "warning")


def _has_empty_leaf(profile: DeviceProfile, cause: str) -> bool:
    node = profile.schema
    for name in ("errdisable", "detect", "cause", cause):
        if name not in node.children:
            return False
        node = node.children[name]
    return True
