"""Verifies that the chassis at an address is the declared one.

The identity on a Node can be stale, so every session that changes a device, or that observes the outcome of a change,
reads the serial number itself.
"""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.model.identity import canonical_identity


class ChassisMismatch(BlockedError):
    """The chassis is not the declared one, or cannot be identified."""

    code = ErrorCode.DEVICE_CHASSIS_DIFFERS


class ChassisUnknown(ChassisMismatch):
    """The device did not report a serial number; it may do so later."""


def require_chassis(serial: DeviceReading[str], *, expected: str, subject: str) -> None:
    """Raise unless the device's serial number is the declared identity.

    Args:
        expected: the declared identity, in canonical form.
        subject: the name of the device in messages.

    Raises:
        ChassisMismatch: the serial number differs.
        ChassisUnknown: the serial number could not be read.
    """
    if not serial.value:
        raise ChassisUnknown(
            f"the device does not report its chassis: {serial.gap_summary or 'no serial number'}", subject=subject
        )
    try:
        actual = canonical_identity(serial.value)
    except Refused as error:
        raise ChassisMismatch(f"invalid chassis serial number: {error.message}", subject=subject) from error
    if actual != expected:
        summary = f"the device reports chassis {actual}, but {expected or 'none'} is declared"
        raise ChassisMismatch(f"{summary}; the device is not changed", subject=subject)
