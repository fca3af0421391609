"""Each check of gNOI, the image source and the spool fails on its own, with its reason."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused, Unavailable
from gitops_ctl.devices.access.gnoi.channel import GnoiTlsRefused, GnoiUnavailable
from gitops_ctl.devices.access.gnoi.errors import GnoiNotProvisioned, GnoiUnsupported
from gitops_ctl.devices.access.images.spool import SpoolFull
from gitops_ctl.devices.access.preflight import (
    CheckStatus,
    PreflightCheck,
    check_gnoi,
    check_source_and_spool,
    summarize_checks,
)
from gitops_ctl.devices.access.tls_probe import TlsReason


def test_a_device_that_answers_passes_with_its_version() -> None:
    assert check_gnoi(None, running="17.18.02") == PreflightCheck("Gnoi", CheckStatus.PASS, message="17.18.02")


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        (GnoiUnavailable("no connection"), "GnoiUnavailable"),
        (GnoiTlsRefused("wrong", tls_reason=TlsReason.WRONG_NAME, subject="192.0.2.1:9339"), "GnoiUnavailable"),
        (GnoiUnsupported("Verify"), "GnoiUnavailable"),
        (GnoiNotProvisioned("not provisioned"), "NotProvisioned"),
    ],
    ids=["down", "tls", "unsupported", "not provisioned"],
)
def test_a_device_that_cannot_be_upgraded_fails(error: GitopsError, reason: str) -> None:
    check = check_gnoi(error)
    assert (check.status, check.reason, check.message) == (CheckStatus.FAIL, reason, error.message)


def test_an_image_that_is_there_passes_both() -> None:
    checks = check_source_and_spool(None, size=1249368115)
    assert [(check.name, check.status, check.message) for check in checks] == [
        ("Source", CheckStatus.PASS, "1249368115 bytes"),
        ("Spool", CheckStatus.PASS, "1249368115 bytes"),
    ]
    assert summarize_checks(checks) == "Passed"


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (
            Unavailable("no answer", code=ErrorCode.IMAGE_SOURCE_UNREACHABLE),
            ("Fail SourceUnreachable", "Unknown SpoolFull"),
        ),
        (
            BlockedError("private", code=ErrorCode.IMAGE_ADDRESS_REFUSED),
            ("Fail SourceUnreachable", "Unknown SpoolFull"),
        ),
        (
            Refused("another digest", code=ErrorCode.IMAGE_DIGEST_MISMATCH),
            ("Fail SourceDigestMismatch", "Unknown SpoolFull"),
        ),
        (SpoolFull("the image needs 2 bytes and has 1"), ("Unknown SourceUnreachable", "Fail SpoolFull")),
    ],
    ids=["unreachable", "address", "digest", "spool"],
)
def test_an_image_that_is_not_there_fails_the_check_that_is_its_reason(
    error: GitopsError, expected: tuple[str, str]
) -> None:
    checks = check_source_and_spool(error, size=None)
    assert tuple(f"{check.status.value} {check.reason}" for check in checks) == expected
    assert summarize_checks(checks) == "Failed"
    assert error.message in [check.message for check in checks]


def test_a_long_message_is_cut_to_what_the_status_takes() -> None:
    assert len(check_gnoi(GnoiUnavailable("x" * 1000)).message) == 256
