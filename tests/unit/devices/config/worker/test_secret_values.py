"""Which values of secrets count as new, and so get a canary of their own."""

import pytest

from gitops_ctl.api.cisco.iosxe_config import ConfigSecretRef
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus, Outcome
from gitops_ctl.devices.access.passwords import encode_password, generate_salt
from gitops_ctl.devices.config.worker.secret_values import (
    compare_values,
    list_new_values,
    record_failure,
    record_success,
    replaces_failed_value,
)
from gitops_ctl.devices.yang.secret_mask import SecretMask

REFS = [ConfigSecretRef(pointer=f"/{key}", name="nac-secrets", key=key) for key in ("RADIUS", "TACACS")]
APPLIED = Outcome(generation=1, result="Applied", secrets_version="earlier", at="2026-02-01T00:00:00Z")


def compare(known, radius, tacacs="tulip", *, generation=1):
    status = IOSXEConfigStatus(secret_values=known, outcome=APPLIED)
    values = {"/RADIUS": radius, "/TACACS": tacacs}
    return compare_values(status, REFS, values, SecretMask(b"key"), generation=generation, secrets_version="now")


def settle(radius):
    return record_success(compare(None, radius, generation=2), is_written=True)


def list_new_keys(values):
    return [value.partition("@")[0].partition("/")[2] for value in list_new_values(values)]


def test_only_a_value_that_replaces_another_is_new():
    assert list_new_keys(compare(None, "first", generation=2)) == []
    assert list_new_keys(compare(settle("first"), "second")) == ["RADIUS"]


def test_after_an_upgrade_each_value_may_be_the_changed_one():
    assert list_new_keys(compare(None, "second")) == ["RADIUS", "TACACS"]


def test_a_device_that_is_not_written_after_an_upgrade_still_gets_the_next_value_through_a_canary():
    values = {"/RADIUS": "first", "/TACACS": "tulip"}
    status = IOSXEConfigStatus(outcome=APPLIED)
    known = compare_values(status, REFS, values, SecretMask(b"key"), generation=1, secrets_version="earlier")
    assert list_new_keys(compare(known, "second")) == ["RADIUS"]


def test_another_text_of_type_7_is_the_same_value():
    assert list_new_keys(compare(settle("first"), encode_password("first", "7", generate_salt()))) == []


@pytest.mark.parametrize(
    ("stored", "is_replaced"),
    [(("bad", "tulip"), False), (("bad", "rose"), False), (("first",), True), (("new",), True)],
)
def test_a_failure_stands_until_its_own_secret_has_another_value(stored, is_replaced):
    failed = record_failure(compare(settle("first"), "bad"))
    assert replaces_failed_value(compare(failed, *stored)) is is_replaced
