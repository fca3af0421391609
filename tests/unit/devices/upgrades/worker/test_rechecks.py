"""The preflight checks are repeated directly before the first claim and before every reload."""

import pytest

from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD

pytestmark = pytest.mark.ci

UNSAVED = '<native xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-native"><hostname>renamed</hostname></native>'


def unsave(device):
    device["runningConfig"], device["kept"] = UNSAVED, device["runningConfig"]


def save(device):
    device["startupConfig"] = device["runningConfig"]


def into_bundle_mode(device):
    device["mode"] = "bundle"


def into_install_mode(device):
    device["mode"] = "install"


def lose_the_standby(device):
    device["gnoi"]["standby"] = "absent"


def bring_the_standby(device):
    device["gnoi"]["standby"] = "ready"


CHANGES = {
    "UnsavedConfiguration": (unsave, save),
    "NotInstallMode": (into_bundle_mode, into_install_mode),
    "StandbyUnavailable": (lose_the_standby, bring_the_standby),
}


def after(harness, method, count, change):
    """Change the switch once, after so many calls of that name."""
    seen = []

    async def hear(called, when):
        if (called, when) == (method, "after"):
            seen.append(called)
            if len(seen) == count:
                with harness.switch.change() as device:
                    change(device)

    harness.on_call = hear


async def held_back(harness, reason, mutations):
    await harness.run(hours=0.3)
    assert harness.condition("Ready")["reason"] == reason
    assert harness.mutations() == mutations


@pytest.mark.quick
@pytest.mark.parametrize("reason", CHANGES)
async def test_no_activation_while_a_reload_would_lose_something(build, reason):
    break_it, mend_it = CHANGES[reason]
    harness = build(layout="individual")
    await harness.grant()
    after(harness, "Install", 2, break_it)
    await held_back(harness, reason, ["Install", "Install"])
    with harness.switch.change() as device:
        mend_it(device)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
    assert harness.mutations() == ["Install", "Install", "Activate", "Activate", "Commit"]


@pytest.mark.quick
@pytest.mark.parametrize("reason", ["UnsavedConfiguration", "NotInstallMode"])
async def test_no_first_claim_while_a_reload_would_lose_something(build, reason):
    break_it, mend_it = CHANGES[reason]
    harness = build()
    await harness.grant()
    after(harness, "Verify", 2, break_it)
    await held_back(harness, reason, [])
    assert harness.stages == []
    with harness.switch.change() as device:
        mend_it(device)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


async def test_a_second_supervisor_that_is_gone_holds_back_its_install(build):
    harness = build(layout="individual")
    await harness.grant()
    after(harness, "Install", 1, lose_the_standby)
    await held_back(harness, "StandbyUnavailable", ["Install"])


@pytest.mark.quick
async def test_an_unsaved_flag_that_cannot_be_read_holds_back_as_well(build):
    harness = build()
    await harness.grant()
    fault = {"for": "netconf", "kind": "partial", "on": "get", "times": 1000}
    fault |= {"list": "data", "leaf": "unsaved-config"}
    after(harness, "Install", 1, lambda device: device["faults"].append(fault))
    await held_back(harness, "UnsavedConfiguration", ["Install"])


def begin_an_operation(device):
    device["operation"] = {"kind": "add", "by": "cli", "startedAt": 0}


def arm_the_timer(device):
    device["autoAbort"] = {"deadline": 2**40, "revertTo": device["running"]}


def stage_another_version(device):
    device["packages"].append({"version": ODD, "state": "added", "file": "", "addedAt": 0})
    device["pending"] = ODD


def come_to_rest(device):
    device.update(operation=None, autoAbort=None, pending="")


@pytest.mark.parametrize(
    ("disturb", "layout", "installs"),
    [
        # Every day each disturbance and each moment, once.
        pytest.param(disturb, *timestamp, marks=() if row == column else pytest.mark.soak)
        for row, disturb in enumerate([begin_an_operation, arm_the_timer, stage_another_version])
        for column, timestamp in enumerate([("single", 1), ("individual", 1), ("individual", 2)])
    ],
)
async def test_what_somebody_else_began_after_an_install_holds_back_the_next_request(build, disturb, layout, installs):
    harness = build(layout=layout)
    await harness.grant()
    after(harness, "Install", installs, disturb)
    await held_back(harness, "DeviceNotQuiescent", ["Install"] * installs)
    with harness.switch.change() as device:
        come_to_rest(device)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


async def test_an_activation_of_the_target_that_somebody_else_began_holds_back_ours(build):
    harness = build()
    await harness.grant()
    after(harness, "Install", 1, lambda device: device.update(pending=NEW))
    await held_back(harness, "DeviceNotQuiescent", ["Install"])


async def paused_between_supervisors(build):
    """The standby runs the target, and the activation of the other supervisor is next."""
    harness = build(layout="individual")
    await harness.grant()
    after(harness, "Activate", 1, lambda _: harness.set_upgrade("status", "managerControl", "pause", to=True))
    await harness.run(hours=0.12)
    assert harness.status["standbySupervisorActivated"]
    return harness


def resume(harness):
    harness.set_upgrade("status", "managerControl", "pause", to=False)


async def test_the_active_supervisor_is_not_reloaded_after_the_standby_fell_back(build):
    harness = await paused_between_supervisors(build)
    with harness.switch.change() as device:
        device["supervisors"][1].update(running=OLD, next=OLD)
    resume(harness)
    await harness.step()
    assert harness.condition("Ready")["reason"] == "StandbyUnavailable"
    await harness.run(hours=1)
    assert (harness.status["phase"], harness.mutations()) == ("Failed", ["Install", "Install", "Activate"])


async def test_the_active_supervisor_is_reloaded_only_after_an_operation_of_somebody_else(build):
    harness = await paused_between_supervisors(build)
    with harness.switch.change() as device:
        begin_an_operation(device)
    resume(harness)
    await harness.step()
    assert harness.condition("Ready")["reason"] == "DeviceNotQuiescent"
    assert harness.mutations() == ["Install", "Install", "Activate"]
    with harness.switch.change() as device:
        device["operation"] = None
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


async def test_an_active_supervisor_that_is_activated_late_has_the_time_to_come_back_and_be_committed(build):
    harness = await paused_between_supervisors(build)
    harness.clock.now_s += 1800 - 0.12 * 3600 - 180
    resume(harness)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
    assert harness.mutations() == ["Install", "Install", "Activate", "Activate", "Commit"]


async def test_a_full_budget_holds_back_the_first_activation_and_never_the_second_supervisor(build):
    def mark(why):
        harness.set_upgrade("metadata", "annotations", "topology.cisco.vk/over-budget", to=why)

    harness = build(layout="individual")
    await harness.grant()
    mark("1 of 1 unavailable in the fleet")
    await harness.step()
    assert harness.mutations() == ["Install", "Install"]
    assert harness.condition("Ready")["reason"] == "UnavailableBudgetExhausted"
    mark(None)
    after(harness, "Activate", 1, lambda _: mark("1 of 1 unavailable in the fleet"))
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
