"""Warnings for the approver of a plan."""

import pytest

from gitops_ctl.devices.upgrades.plan.spec import parse_plan
from gitops_ctl.devices.upgrades.plan.warnings import (
    WarningReason,
    find_style_mismatch,
    plan_warnings,
    transfer_warning,
    version_warnings,
)


@pytest.mark.parametrize(
    ("target", "running", "place"),
    [
        ("17.18.3", "17.18.03.0.5496.1776157760", 3),
        ("17.18.03", "17.18.03.0.5496.1776157760", 0),
        ("17.18.03", "17.12.04.0", 0),
        ("17.18.3", "17.12.04.0", 3),
        ("17.18.03", "17.9.4", 3),
        ("17.09.04", "17.9.4", 2),
        ("17.09.04a", "17.09.4a", 3),
        ("17.18.3", "17.12.15", 0),
        ("17.18.13", "17.12.4", 0),
        ("17.18", "17.18.03", 0),
        ("17.18.03", "", 0),
        ("17.18.3", "IOS-XE.17.x", 0),
    ],
)
def test_only_a_leading_zero_of_one_side_is_another_style(target, running, place):
    assert find_style_mismatch(target, running) == place


def test_a_device_that_writes_versions_otherwise_is_named():
    (result,) = version_warnings("17.18.3", {"edge-1": "17.18.03.0", "edge-2": "17.18.3.0"})
    assert (result.reason, result.device) == (WarningReason.VERSION_STYLE, "edge-1")
    assert "segment 3" in str(result)


def test_a_soak_of_zero_is_said_to_be_the_default():
    plan = parse_plan({"health": {"canarySoakSeconds": 0, "waveSoakSeconds": 0}})
    assert [str(item) for item in plan_warnings(plan, policy_freshness_s=300)] == [
        "health.canarySoakSeconds is 0, which counts as unset and waits 600 s; use 1 for no wait (SoakZeroUsesDefault)",
        "health.waveSoakSeconds is 0, which counts as unset and waits 300 s; use 1 for no wait (SoakZeroUsesDefault)",
    ]


@pytest.mark.parametrize(("age", "told"), [(300, False), (301, True), (86400, True)])
def test_an_age_above_the_policys_freshness_has_no_effect_and_is_told(age, told):
    plan = parse_plan({"health": {"maxObservationAgeSeconds": age}})
    reasons = [item.reason for item in plan_warnings(plan, policy_freshness_s=300)]
    assert reasons == ([WarningReason.AGE_WITHOUT_EFFECT] if told else [])


@pytest.mark.parametrize(
    ("size", "rate", "told"),
    [(36_000, 10, False), (36_001, 10, True), (0, 10, False), (10**12, 0, False)],
    ids=["just fits", "a byte too much", "size unknown", "not paced"],
)
def test_a_paced_image_that_outlasts_the_installation_is_told(size, rate, told):
    result = transfer_warning("edge-1", size=size, rate=rate, install_timeout_s=3600)
    assert (result is not None) is told
    if result is not None:
        assert "take 3601 s, but installTimeoutSeconds is 3600" in result.message
