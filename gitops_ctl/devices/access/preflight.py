"""Preflight checks of gNOI, the image source and the spool.

Each is a pure function of the result of an attempt. The reasons are part of the API.
"""

from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.drivers.iosxe.upgrade import CheckStatus, PreflightCheck
from gitops_ctl.devices.model.receipt import matches_target

_MAX_MESSAGE_LENGTH: Final = 256


def check_gnoi(error: GitopsError | None, *, running: str = "", unsupported_call: str = "") -> PreflightCheck:
    """Check that OS.Verify responds and that the device is provisioned.

    Args:
        error: why OS.Verify failed, or None.
        running: the version that it reported.
        unsupported_call: a message if this version is known to lack a call that an upgrade needs.
    """
    if error is None and unsupported_call:
        return PreflightCheck("Gnoi", CheckStatus.FAIL, "GnoiUnavailable", unsupported_call[:_MAX_MESSAGE_LENGTH])
    if error is None:
        return PreflightCheck("Gnoi", CheckStatus.PASS, message=running)
    is_unprovisioned = error.code is ErrorCode.GNOI_NOT_PROVISIONED
    reason = "NotProvisioned" if is_unprovisioned else "GnoiUnavailable"
    return PreflightCheck("Gnoi", CheckStatus.FAIL, reason, error.message[:_MAX_MESSAGE_LENGTH])


def check_target_not_running(running: str, target: str) -> PreflightCheck | None:
    """Return a failed `Gnoi` check if the device to prepare already runs the target, else None.

    Such a device gets no receipt, and an activation needs a receipt for every target.
    """
    if not matches_target(running, target):
        return None
    message = (
        f"the device already runs {target}, so it gets no receipt and the rollout could never be activated: "
        "cancel it, and create one whose plan.targets.selector excludes this device"
    )
    return PreflightCheck("Gnoi", CheckStatus.FAIL, "TargetAlreadyRuns", message[:_MAX_MESSAGE_LENGTH])


def check_source_and_spool(error: GitopsError | None, *, size: int | None) -> tuple[PreflightCheck, PreflightCheck]:
    """Return the checks `Source` and `Spool` for one attempt to get the image into the spool.

    Args:
        error: why the image is not in the spool or not available at its source; None on success.
        size: the image size in bytes, if it is in the spool.
    """
    size_text = "" if size is None else f"{size} bytes"
    if error is None:
        return PreflightCheck("Source", CheckStatus.PASS, message=size_text), PreflightCheck(
            "Spool", CheckStatus.PASS, message=size_text
        )
    message = error.message[:_MAX_MESSAGE_LENGTH]
    if error.code is ErrorCode.SPOOL_FULL:
        spool_full = "nothing is downloaded while the spool is full"
        return PreflightCheck("Source", CheckStatus.UNKNOWN, "SourceUnreachable", spool_full), PreflightCheck(
            "Spool", CheckStatus.FAIL, "SpoolFull", message
        )
    is_mismatch = error.code is ErrorCode.IMAGE_DIGEST_MISMATCH
    source = PreflightCheck(
        "Source", CheckStatus.FAIL, "SourceDigestMismatch" if is_mismatch else "SourceUnreachable", message
    )
    if size is not None:
        return source, PreflightCheck("Spool", CheckStatus.PASS, message=size_text)
    return source, PreflightCheck(
        "Spool", CheckStatus.UNKNOWN, "SpoolFull", "the image was not downloaded, so its size is unknown"
    )
