"""Warnings for the approver of a plan."""

import pytest

from gitops_ctl.devices.upgrades.plan.spec import parse_plan
from gitops_ctl.devices.upgrades.plan.warnings import (
    WarningReason,
    plan_warnings,
    transfer_warning,
)


def test_a_soak_of_zero_is_said_to_be_the_default():
    plan = parse_plan({"health": {"canarySoakSeconds": 0, "waveSoakSeconds": 0}})
    assert [str(item) for item in plan_warnings(plan, policy_freshness_s=300)] == [
        "health.canarySoakSeconds is 0, which counts as unset and waits 600 s; use 1 for no wait (SoakZeroUsesDefault)",
        "health.waveSoakSeconds is 0, which counts as unset and waits 300 s; use 1 for no wait (SoakZeroUsesDefault)",
    ]


@pytest.mark.parametrize(("age", "reported"), [(300, False), (301, True), (86400, True)])
def test_an_age_above_the_policys_freshness_has_no_effect_and_is_reported(age, reported):
    plan = parse_plan({"health": {"maxObservationAgeSeconds": age}})
    reasons = [item.reason for item in plan_warnings(plan, policy_freshness_s=300)]
    assert reasons == ([WarningReason.AGE_WITHOUT_EFFECT] if reported else [])


@pytest.mark.parametrize(
    ("size", "rate", "reported"),
    [(36_000, 10, False), (36_001, 10, True), (0, 10, False), (10**12, 0, False)],
    ids=["just fits", "a byte too much", "size unknown", "not paced"],
)
def test_a_paced_image_that_outlasts_the_installation_is_reported(size, rate, reported):
    result = transfer_warning("edge-1", size=size, rate=rate, install_timeout_s=3600)
    assert (result is not None) is reported
    if result is not None:
        assert "take 3601 s, but installTimeoutSeconds is 3600" in result.message
