"""The parts of a device's text that reach errors, outcomes and versions."""

import grpc
import pytest

from gitops_ctl.devices.access.gnoi.errors import (
    NOT_PROVISIONED,
    GnoiNotProvisioned,
    build_read_error,
    classify_rpc_error,
    sanitize_text,
    sanitize_version,
)

SECRET = "ochre-Lantern"


def failure(code: grpc.StatusCode, details: str) -> grpc.aio.AioRpcError:
    return grpc.aio.AioRpcError(code, grpc.aio.Metadata(), grpc.aio.Metadata(), details=details)


@pytest.mark.parametrize("code", [code for code in grpc.StatusCode if code is not grpc.StatusCode.OK])
def test_no_status_of_a_device_carries_a_known_secret(code: grpc.StatusCode) -> None:
    error = failure(code, f"user x {SECRET} refused")
    assert SECRET not in build_read_error(error, method="Verify", subject="switch-17", secrets=(SECRET,)).message
    assert SECRET not in classify_rpc_error(error, method="Install", secrets=(SECRET,)).message


@pytest.mark.parametrize(
    ("text", "is_unprovisioned"),
    [
        ("Device has not been provisioned", True),
        ("Device has not been provisioned.", True),
        ("gNOI is not provisioned", True),
        ("Device has been provisioned and is busy", False),
    ],
)
def test_a_device_without_its_certificate_is_recognized(text: str, is_unprovisioned: bool) -> None:
    error = failure(grpc.StatusCode.FAILED_PRECONDITION, text)
    assert (
        isinstance(build_read_error(error, method="Verify", subject="switch-17"), GnoiNotProvisioned)
        is is_unprovisioned
    )
    assert (classify_rpc_error(error, method="Install").kind == NOT_PROVISIONED) is is_unprovisioned


def test_a_known_secret_is_not_said() -> None:
    assert SECRET not in sanitize_text(f"boot failed for {SECRET}", secrets=(SECRET,))


@pytest.mark.parametrize("text", ["", "1" * 129, "17.18\n03", "17.18\x0003", f"17.18.{SECRET}"])
def test_what_cannot_stand_in_a_status_is_no_version(text: str) -> None:
    assert sanitize_version(text, secrets=(SECRET,)) == ""


def test_a_version_is_taken_as_it_is() -> None:
    assert sanitize_version("17.18.03.0.5496.1776157760", secrets=(SECRET,)) == "17.18.03.0.5496.1776157760"
