"""Dual supervisors, rollbacks and delayed reboots, with a crash after each durable effect.

No stage is ever sent twice, and the upgrade reaches a proven outcome or reports that none can be proven.
"""

import shutil
from dataclasses import dataclass, field
from typing import Any

import pytest

from tests.support.devices.upgrades.crash_walk import UNPROVEN, CrashWalk, Hears
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD, UpgradeHarness


async def into_another(harness, method):
    """The switch comes up with a version that nobody asked for."""
    with harness.switch.change() as device:
        due = device["gnoi"]["reboot"]
        if method == "Activate" and due is not None and due["into"] == NEW:
            due["into"] = ODD
            device["packages"].append({"version": ODD, "state": "added", "file": "", "addedAt": 0})


@dataclass(frozen=True)
class UpgradeScenario:
    """How an upgrade goes without a death, and the stage from which on the worker dies: what comes before is that of any upgrade."""

    since: str
    end: tuple[str, str]
    settings: dict[str, Any] = field(default_factory=dict)
    strategy: str = ""
    hears: Hears | None = None
    is_on_flash: bool = False


TWO = {"layout": "individual"}
STORIES = {
    "two supervisors": UpgradeScenario("StandbyInstall", ("Succeeded", NEW), TWO),
    "two transfers": UpgradeScenario("StandbyInstall", ("Succeeded", NEW), {**TWO, "copies": False}),
    "from flash": UpgradeScenario("PrimaryInstall", ("Succeeded", NEW), is_on_flash=True),
    "way back": UpgradeScenario("RollbackActivation", ("RolledBack", OLD), hears=into_another),
    "delayed reboot": UpgradeScenario("PrimaryActivation", ("StagedForNextBoot", OLD), strategy="NoReboot"),
    "reboot all the same": UpgradeScenario(
        "PrimaryActivation", ("Succeeded", NEW), {"ignoreNoReboot": True}, strategy="NoReboot"
    ),
}


async def walked(directory, scenario, die_at):
    """The world after a walk, and the walk."""
    directory.mkdir()
    harness = UpgradeHarness(directory, **scenario.settings)
    if scenario.strategy:
        harness.strategy = scenario.strategy
    await harness.grant()
    if scenario.is_on_flash:
        harness.use_flash()
    walk = CrashWalk(harness, since=scenario.since, die_at=die_at, hears=scenario.hears)
    await walk.to_the_end()
    harness.journal.close()
    assert_at_most_once(harness)
    shutil.rmtree(directory)
    return harness, walk


def assert_at_most_once(harness):
    device = harness.switch.read()
    sent = [(item["method"], str(item["arguments"])) for item in device["mutations"]]
    assert len(sent) == len(set(sent)), sent
    assert len(device["commits"]) <= 1
    assert device["gnoi"]["violations"] == []
    for stage in harness.stages:
        assert harness.stages.count(stage) == 1


def assert_ended(harness, desired):
    status = harness.status
    outcome = status["phase"], status.get("runningVersion")
    if outcome == desired:
        assert harness.condition("DeviceMutationSettled")["status"] == "True"
        assert harness.maintenance.held == ""
        return
    # It died with an answer in its hands that nobody else has.
    assert status["phase"] in ("Failed", "RolledBack"), status
    settled = harness.condition("DeviceMutationSettled")
    if settled is None:
        assert status["failureReason"] in UNPROVEN, status
        assert harness.maintenance.held != ""
    else:
        assert (settled["status"], harness.maintenance.held) == ("True", "")


@pytest.mark.slow
@pytest.mark.parametrize("stride", [7, pytest.param(1, marks=pytest.mark.soak)], ids=["sample", "all"])
@pytest.mark.parametrize("name", STORIES)
async def test_a_crash_after_anything_that_stays_sends_nothing_twice(tmp_path, name, stride):
    scenario = STORIES[name]
    harness, whole = await walked(tmp_path / "whole", scenario, 0)
    assert (harness.status["phase"], harness.status["runningVersion"]) == scenario.end
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert whole.begins > 0
    for die_at in range(whole.begins, whole.points + 1, stride):
        harness, _ = await walked(tmp_path / str(die_at), scenario, die_at)
        assert_ended(harness, scenario.end)
