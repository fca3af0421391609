"""What the preflight found in order is looked at again directly before the first claim and before every reload (rollouts.md, 9.4 and 13.2)."""

import pytest

from tests.support.leaf_world import NEW, ODD, OLD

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


def after(world, method, count, change):
    """Change the switch once, after so many calls of that name."""
    seen = []

    async def hear(called, when):
        if (called, when) == (method, "after"):
            seen.append(called)
            if len(seen) == count:
                with world.switch.change() as device:
                    change(device)

    world.on_call = hear


async def held_back(world, reason, mutations):
    await world.run(hours=0.3)
    assert world.condition("Ready")["reason"] == reason
    assert world.mutations() == mutations


@pytest.mark.parametrize("reason", CHANGES)
async def test_no_activation_while_a_reload_would_lose_something(build, reason):
    break_it, mend_it = CHANGES[reason]
    world = build(layout="individual")
    await world.grant()
    after(world, "Install", 2, break_it)
    await held_back(world, reason, ["Install", "Install"])
    with world.switch.change() as device:
        mend_it(device)
    await world.run()
    assert world.status["phase"] == "Succeeded"
    assert world.mutations() == ["Install", "Install", "Activate", "Activate", "Commit"]


@pytest.mark.parametrize("reason", ["UnsavedConfiguration", "NotInstallMode"])
async def test_no_first_claim_while_a_reload_would_lose_something(build, reason):
    break_it, mend_it = CHANGES[reason]
    world = build()
    await world.grant()
    after(world, "Verify", 2, break_it)
    await held_back(world, reason, [])
    assert world.stages == []
    with world.switch.change() as device:
        mend_it(device)
    await world.run()
    assert world.status["phase"] == "Succeeded"


async def test_a_second_supervisor_that_is_gone_holds_back_its_install(build):
    world = build(layout="individual")
    await world.grant()
    after(world, "Install", 1, lose_the_standby)
    await held_back(world, "StandbyUnavailable", ["Install"])


async def test_an_unsaved_flag_that_cannot_be_read_holds_back_as_well(build):
    world = build()
    await world.grant()
    fault = {"for": "netconf", "kind": "partial", "on": "get", "times": 1000}
    fault |= {"list": "data", "leaf": "unsaved-config"}
    after(world, "Install", 1, lambda device: device["faults"].append(fault))
    await held_back(world, "UnsavedConfiguration", ["Install"])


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
        pytest.param(disturb, *moment, marks=() if row == column else pytest.mark.soak)
        for row, disturb in enumerate([begin_an_operation, arm_the_timer, stage_another_version])
        for column, moment in enumerate([("single", 1), ("individual", 1), ("individual", 2)])
    ],
)
async def test_what_somebody_else_began_after_an_install_holds_back_the_next_request(build, disturb, layout, installs):
    world = build(layout=layout)
    await world.grant()
    after(world, "Install", installs, disturb)
    await held_back(world, "DeviceNotQuiescent", ["Install"] * installs)
    with world.switch.change() as device:
        come_to_rest(device)
    await world.run()
    assert world.status["phase"] == "Succeeded"


async def test_an_activation_of_the_target_that_somebody_else_began_holds_back_ours(build):
    world = build()
    await world.grant()
    after(world, "Install", 1, lambda device: device.update(pending=NEW))
    await held_back(world, "DeviceNotQuiescent", ["Install"])


async def paused_between_supervisors(build):
    """The standby runs the target, and the activation of the other supervisor is next."""
    world = build(layout="individual")
    await world.grant()
    after(world, "Activate", 1, lambda _: world.set_leaf("status", "managerControl", "pause", to=True))
    await world.run(hours=0.12)
    assert world.status["standbySupervisorActivated"]
    return world


def resume(world):
    world.set_leaf("status", "managerControl", "pause", to=False)


async def test_the_active_supervisor_is_not_reloaded_after_the_standby_fell_back(build):
    world = await paused_between_supervisors(build)
    with world.switch.change() as device:
        device["supervisors"][1].update(running=OLD, next=OLD)
    resume(world)
    await world.step()
    assert world.condition("Ready")["reason"] == "StandbyUnavailable"
    await world.run(hours=1)
    assert (world.status["phase"], world.mutations()) == ("Failed", ["Install", "Install", "Activate"])


async def test_the_active_supervisor_is_reloaded_only_after_an_operation_of_somebody_else(build):
    world = await paused_between_supervisors(build)
    with world.switch.change() as device:
        begin_an_operation(device)
    resume(world)
    await world.step()
    assert world.condition("Ready")["reason"] == "DeviceNotQuiescent"
    assert world.mutations() == ["Install", "Install", "Activate"]
    with world.switch.change() as device:
        device["operation"] = None
    await world.run()
    assert world.status["phase"] == "Succeeded"


async def test_an_active_supervisor_that_is_activated_late_has_the_time_to_come_back_and_be_committed(build):
    world = await paused_between_supervisors(build)
    world.clock.now_s += 1800 - 0.12 * 3600 - 180
    resume(world)
    await world.run()
    assert world.status["phase"] == "Succeeded"
    assert world.mutations() == ["Install", "Install", "Activate", "Activate", "Commit"]


async def test_a_full_budget_holds_back_the_first_activation_and_never_the_second_supervisor(build):
    def mark(why):
        world.set_leaf("metadata", "annotations", "topology.cisco.vk/over-budget", to=why)

    world = build(layout="individual")
    await world.grant()
    mark("1 of 1 unavailable in the fleet")
    await world.step()
    assert world.mutations() == ["Install", "Install"]
    assert world.condition("Ready")["reason"] == "UnavailableBudgetExhausted"
    mark(None)
    after(world, "Activate", 1, lambda _: mark("1 of 1 unavailable in the fleet"))
    await world.run()
    assert world.status["phase"] == "Succeeded"
