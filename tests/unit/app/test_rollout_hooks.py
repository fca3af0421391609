"""The health of a rollout for a Sync that waits for it."""

from typing import Any

import pytest

from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.model import HealthStatus
from tests.support.api.documents import a_condition, with_status
from tests.support.api.rollouts import a_rollout


def rollout(**status: Any) -> Any:
    obj = a_rollout()
    obj["metadata"] |= {"generation": 1, "creationTimestamp": "2026-11-30T08:00:00Z"}
    return with_status(obj, **status) if status else obj


NOT_READY = [a_condition(status="False", reason="Executing")]


@pytest.mark.parametrize(
    "phase", ["AwaitingApproval", "Paused", "Executing", "Soaking", "Cancelling", "Succeeded", "Cancelled"]
)
def test_a_rollout_that_was_taken_up_is_current_although_it_is_not_ready(phase: str):
    assert (
        compute_health(rollout(phase=phase, observedGeneration=1, conditions=NOT_READY)).status is HealthStatus.CURRENT
    )


def test_a_failed_rollout_is_failed_with_its_message():
    result = compute_health(rollout(phase="Failed", message="no device matches", conditions=NOT_READY))
    assert (result.status, result.message) == (HealthStatus.FAILED, "no device matches")
    assert compute_health(rollout(phase="Failed")).message == "the rollout failed"


def test_a_rollout_that_was_never_reconciled_is_in_progress():
    assert compute_health(rollout()).status is HealthStatus.IN_PROGRESS
    assert compute_health(rollout(phase="Executing", observedGeneration=2)).status is HealthStatus.IN_PROGRESS
