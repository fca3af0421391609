"""Redundant devices are not reloaded together, and nothing starts while a reloaded one lacks something."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from gitops_ctl.devices.upgrades.steps.grant import GrantResult
from tests.support.devices.upgrades.admission_harness import UPGRADES, admitting, granted, granting
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness

PAIR = {"edge-1", "edge-2"}


def build_rollout(*, apart=True, **plan):
    """Three canaries, of which two may go at once. The first two back each other up."""
    budgets = {"maxUnavailable": 2, "maxConcurrentTransfers": 2, "keepRedundantApart": apart}
    rollout = PipelineHarness(
        budgets=budgets, canaries=[{"name": "c9300", "devices": [*sorted(PAIR), "edge-3"]}], **plan
    )
    ports = rollout.harness.ports
    cabling = SimpleNamespace(may_reload=lambda device, busy: not PAIR.issubset(key.name for key in (device, *busy)))
    cabling.list_partners = lambda _device, _down: []
    rollout.harness.ports = lambda client: replace(ports(client), read_cabling=lambda: cabling)
    return rollout


@pytest.mark.ci
@pytest.mark.parametrize(
    ("settings", "second"), [({}, "edge-3"), ({"apart": False}, "edge-2"), ({"strategy": "PrepareOnly"}, "edge-2")]
)
async def test_another_device_goes_in_place_of_the_partner(settings, second):
    rollout = build_rollout(**settings)
    await rollout.passes(3)
    assert rollout.reserved == ["edge-1", second]


async def test_only_one_of_two_partners_that_were_admitted_at_once_is_granted():
    harness = build_rollout().harness
    for name in sorted(PAIR):
        await admitting(harness, name)
        harness.acknowledge(name)
    assert isinstance(await granting(harness, "edge-2"), GrantResult)
    assert (await granting(harness, "edge-1")).scope == "cabling"


async def test_a_loss_stops_admissions_and_shows_in_the_rollout_with_the_timer():
    rollout = build_rollout(apart=False)
    harness = rollout.harness
    await granted(harness)
    upgrade = harness.upgrade()
    upgrade["status"]["comparison"] = {"result": "Converging", "findings": ["CDP core-2"]}
    upgrade["status"]["abortTimerEndsAt"] = "2026-11-02T14:00:00Z"
    harness.put(UPGRADES, upgrade)

    await rollout.once()
    assert rollout.reserved == ["edge-1"]
    assert "core-2" in rollout.status["message"]
    assert rollout.status["targets"][0]["abortTimerEndsAt"] == "2026-11-02T14:00:00Z"
