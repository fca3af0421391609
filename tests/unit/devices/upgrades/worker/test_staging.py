"""When a switch that still runs its previous version counts as staged."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.access.operational.model import SoftwareVersion, VersionState
from gitops_ctl.devices.upgrades.worker.steps import settle
from tests.support.devices.upgrades.worker_harness import NEW

COMMITTED = {"running": NEW, "committed": True, "versions": (SoftwareVersion(NEW, VersionState.COMMITTED),)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("shown", "phase", "is_held"),
    [(COMMITTED, "StagedForNextBoot", False), ({"operation": True}, "Failed", True), ({"timer": True}, "Failed", True)],
    ids=["committed ahead of the reload", "operation", "auto-abort timer"],
)
async def test_only_an_idle_install_manager_releases_the_device(build, monkeypatch, shown, phase, is_held):
    """The simulator cannot show these states, so its observations are altered after the activation."""
    observe = settle.observe_device

    async def alter(*arguments, **options):
        device = await observe(*arguments, **options)
        return replace(device, install=replace(device.install, value=replace(device.install.value, **shown)))

    monkeypatch.setattr(settle, "observe_device", alter)
    harness = build()
    harness.strategy = "NoReboot"
    await harness.grant()
    await harness.run(hours=1)
    assert (harness.status["phase"], bool(harness.maintenance.held)) == (phase, is_held)
    assert harness.mutations() == ["Install", "Activate"]
