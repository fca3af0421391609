"""When the preview of `resume` counts a device as compared."""

import pytest

from gitops_ctl.app.pause import preview
from tests.support.devices.config.configs import a_config


@pytest.mark.parametrize(
    ("reason", "is_answered", "warnings"),
    [
        ("Paused", True, 0),
        ("PlanPending", True, 0),
        ("CanaryPending", True, 0),
        ("WindowClosed", True, 0),
        ("PlanPending", False, 1),
        ("DeviceUnreachable", True, 1),
        ("DeviceNotFound", True, 1),
    ],
)
def test_a_device_that_waits_for_its_grant_was_compared_even_if_the_grant_has_changed_since(
    reason, is_answered, warnings
):
    status = {
        "phase": "Pending",
        "conditions": [{"type": "Ready", "status": "False", "reason": reason, "observedGeneration": 2}],
        "grant": {"generation": 2, "state": "Waiting", "reason": "Paused"},
    }
    config = a_config(metadata={"namespace": "campus", "generation": 2}, driftPolicy="revert") | {"status": status}
    shown = preview.ResumePreview()
    preview._add_config(shown, config, is_answered=is_answered)
    assert len(shown.lines) == warnings
