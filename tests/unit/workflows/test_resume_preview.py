"""When the preview of `resume` counts a device as compared."""

import pytest

from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.wait_reasons import COMPARED_WAITS
from gitops_ctl.workflows.pause import preview
from tests.support.devices.config.configs import a_config


def count_warnings(reason, *, grant="Paused", phase="Pending", is_answered=True):
    status = {
        "phase": phase,
        "conditions": [{"type": "Ready", "status": "False", "reason": reason, "observedGeneration": 2}],
        "grant": {"generation": 2, "state": "Waiting", "reason": grant},
    }
    config = a_config(metadata={"namespace": "campus", "generation": 2}, driftPolicy="revert") | {"status": status}
    shown = preview.ResumePreview()
    preview._add_config(shown, config, is_answered=is_answered)
    return len(shown.lines)


@pytest.mark.parametrize("reason", ["Paused", "PlanPending", "CanaryPending", "WindowClosed"])
def test_a_device_that_waits_for_its_grant_was_compared_even_if_the_grant_has_changed_since(reason):
    assert (count_warnings(reason), count_warnings(reason, is_answered=False)) == (0, 1)


def test_an_unreachable_device_was_not_compared():
    assert count_warnings("DeviceUnreachable") == 1


@pytest.mark.parametrize(("reason", "phase"), [("DeviceNotFound", "Pending"), ("UpgradeInProgress", "LeaseBlocked")])
def test_a_device_that_the_worker_did_not_read_is_named_even_if_its_grant_has_the_same_reason(reason, phase):
    assert [count_warnings(reason, phase=phase, grant=grant) for grant in ("WritesPaused", reason)] == [1, 1]


def test_each_reason_that_the_worker_shares_with_grants_is_classified():
    shared = set(GrantReason) & set(ConfigReason)
    assert shared & COMPARED_WAITS == {"ConsentRequired", "Paused"}
