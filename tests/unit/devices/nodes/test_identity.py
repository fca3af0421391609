"""Declared, recorded and observed identities, and competing claims to one chassis."""

from typing import Any

import pytest

from gitops_ctl.devices.nodes.lifecycle.plan.identity import (
    IdentityClaim,
    check_chassis,
    check_competing_claims,
    check_declaration,
)
from gitops_ctl.devices.nodes.reasons import DeviceReason
from tests.support.devices.nodes.objects import bound, device, node


def claim(name: str, *, identity: str = "FOC2401L0AA", **more: Any) -> IdentityClaim:
    obj = device(name, uid=f"uid-{name}", **more)
    obj["spec"]["physicalIdentity"] = identity
    return IdentityClaim.from_device(obj)


@pytest.mark.parametrize("text", ["", " FOC1", "FOC1 ", "-FOC1", "FOC é", "x" * 129])
def test_an_identity_without_canonical_form_is_refused(text: str) -> None:
    obj = device()
    obj["spec"]["physicalIdentity"] = text
    result = check_declaration(obj)
    assert result is not None
    assert result.reason is DeviceReason.IDENTITY_INVALID


def test_an_identity_that_differs_from_the_recorded_one_is_refused() -> None:
    obj = bound(device())
    obj["spec"]["physicalIdentity"] = "FOC-other"
    result = check_declaration(obj)
    assert result is not None
    assert result.reason is DeviceReason.IDENTITY_CHANGED
    assert "foc-access-1" in result.message
    assert "foc-other" in result.message


def test_case_makes_no_other_identity() -> None:
    obj = bound(device())
    obj["spec"]["physicalIdentity"] = "foc-ACCESS-1"
    assert check_declaration(obj) is None


def test_a_name_that_is_too_long_for_a_node_is_refused() -> None:
    result = check_declaration(device("a" * 64))
    assert result is not None
    assert result.reason is DeviceReason.NODE_NAME_INVALID
    short = device("a" * 64)
    short["spec"]["nodeName"] = "a"
    assert check_declaration(short) is None


def test_of_two_claims_to_one_chassis_the_younger_loses_and_both_are_named() -> None:
    old = claim("one", identity="FOC2401L0AA", creationTimestamp="2026-01-01T00:00:00Z")
    young = claim("two", identity="foc2401l0aa", creationTimestamp="2026-01-02T00:00:00Z")
    assert check_competing_claims(old, [old, young]) is None
    result = check_competing_claims(young, [old, young])
    assert result is not None
    assert result.reason is DeviceReason.IDENTITY_DUPLICATE
    assert "campus/one" in result.message
    assert "campus/two" in result.message


def test_a_device_that_is_bound_never_loses_to_one_that_is_not() -> None:
    obj = bound(device("two", uid="uid-two", creationTimestamp="2026-01-02T00:00:00Z"))
    obj["spec"]["physicalIdentity"] = "FOC2401L0AA"
    held, old = IdentityClaim.from_device(obj), claim("one", creationTimestamp="2026-01-01T00:00:00Z")
    assert check_competing_claims(held, [held, old]) is None
    assert check_competing_claims(old, [held, old]) is not None


def test_equal_ages_are_decided_by_name() -> None:
    one, two = claim("one"), claim("two")
    assert check_competing_claims(one, [two, one]) is None
    assert check_competing_claims(two, [two, one]) is not None


def test_a_retired_device_does_not_count() -> None:
    retired = device("one", uid="uid-one", status={"retired": {"rolloutName": "r"}})
    retired["spec"]["physicalIdentity"] = "FOC2401L0AA"
    again = claim("two", creationTimestamp="2026-02-01T00:00:00Z")
    assert check_competing_claims(again, [IdentityClaim.from_device(retired), again]) is None


def test_two_devices_do_not_share_a_node_name() -> None:
    one = claim("one", identity="FOC1")
    other = device("two", uid="uid-two")
    other["spec"] |= {"nodeName": "one", "physicalIdentity": "FOC2"}
    result = check_competing_claims(IdentityClaim.from_device(other), [one, IdentityClaim.from_device(other)])
    assert result is not None
    assert result.reason is DeviceReason.NODE_OCCUPIED


@pytest.mark.parametrize(
    ("info", "problem"),
    [
        ({"machineID": "foc-access-1"}, ""),
        ({"systemUUID": "FOC-ACCESS-1"}, ""),
        ({"machineID": "foc-access-1", "systemUUID": "FOC-access-1"}, ""),
        ({}, "not reported"),
        ({"machineID": "foc-access-1", "systemUUID": "foc-other"}, "differ"),
        ({"machineID": "foc-other"}, "foc-other"),
        ({"machineID": "foc access"}, "not a valid physical identity"),
    ],
    ids=["machine", "system", "both", "silent", "differ", "other", "malformed"],
)
def test_declaration_record_and_node_have_to_agree(info: dict[str, str], problem: str) -> None:
    seen = {**node(), "status": {"nodeInfo": info}}
    result = check_chassis(bound(device()), seen)
    assert problem in result if problem else result == ""


def test_nothing_agrees_before_an_identity_is_recorded() -> None:
    assert check_chassis(device(), {**node(), "status": {"nodeInfo": {"machineID": "foc-access-1"}}})
