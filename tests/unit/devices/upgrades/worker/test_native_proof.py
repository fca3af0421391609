"""The proof for an install whose response is lost, and packages that the device already had."""

import pytest

from gitops_ctl.lab.simulators.gnoi import switch as software
from tests.support.devices.upgrades.worker_harness import NEW

pytestmark = pytest.mark.slow

UNPROVEN = ("Failed", "InstallOutcomeUnknown")


def remembers(harness, *adds):
    """The history of the switch is another one, however often it is asked."""

    async def forge(_method, _when):
        with harness.switch.change() as device:
            device["history"] = [
                {"file": f"cat9k_iosxe.{NEW}.SPA.bin", "begun": 0, "ended": 0, "status": "succ", **add} for add in adds
            ]

    harness.on_call = forge


def outcome(harness):
    return harness.status["phase"], harness.status["failureReason"]


@pytest.mark.parametrize("offset_s", [0, 86400 * 400, -86400 * 400])
async def test_the_clock_of_the_device_may_be_any(build, offset_s):
    harness = build(clockOffsetS=offset_s)
    harness.switch.order("drop", on="Install:stored")
    await harness.grant()
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
    assert harness.condition("Validated")["reason"] == "NativeInstallCorroborated"


@pytest.mark.parametrize("member", [{"file": "another.bin"}, {"status": "fail"}, {}, None], ids=str)
async def test_a_listed_package_without_its_own_add_is_no_proof(build, member):
    """An earlier try added it, another file did, the add failed, or the switch remembers nothing."""
    harness = build()
    now = harness.seconds()
    harness.switch.order("drop", on="Install:stored")
    await harness.grant()
    remembers(harness, *([] if member is None else [{**member, **({"begun": now, "ended": now} if member else {})}]))
    await harness.run()
    assert outcome(harness) == UNPROVEN
    assert "installs of the file" in harness.status["message"]
    assert harness.condition("DeviceMutationSettled") is None
    assert harness.mutations() == ["Install"]


async def test_what_was_not_proven_in_time_is_proven_when_the_history_can_be_read(build):
    harness = build()
    harness.switch.order("drop", on="Install:stored")
    await harness.grant()
    kept = []

    async def hide(_method, _when):
        with harness.switch.change() as device:
            kept.extend(device["history"])
            device["history"] = []

    harness.on_call = hide
    await harness.run()
    assert outcome(harness) == UNPROVEN
    harness.on_call = None
    with harness.switch.change() as device:
        device["history"] = kept
    await harness.run(hours=0.2)
    assert harness.condition("DeviceMutationSettled")["status"] == "True"


async def test_one_add_does_not_prove_the_installs_of_two_supervisors(build):
    harness = build(layout="individual")
    with harness.switch.change() as device:
        device["gnoi"]["copies"] = False
    await harness.grant()

    async def lose(method, when):
        device = harness.switch.read()
        installs = [item for item in device["mutations"] if item["method"] == "Install"]
        if (method, when, len(installs)) == ("Install", "before", 1):
            harness.switch.order("drop", on="Install:stored")
        if len(device["history"]) > 1:
            with harness.switch.change() as changed:
                del changed["history"][1:]

    harness.on_call = lose
    await harness.run()
    assert outcome(harness) == UNPROVEN
    assert harness.mutations() == ["Install", "Install"]


# ---- a package of that version that was there before ----


def has_it(harness):
    with harness.switch.change() as device:
        software.store(device, NEW, standby=False, size=0, failing=False, now=0)


@pytest.mark.ci
async def test_a_package_that_was_there_before_is_activated_and_not_called_transferred(build):
    harness = build()
    has_it(harness)
    await harness.grant()
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
    reported = harness.condition("Transferred")
    assert (reported["status"], reported["reason"]) == ("False", "PresentBefore")
    assert "not verified against the plan" in reported["message"]
    assert harness.status["transferProgress"]["bytesTransferred"] == 0


@pytest.mark.quick
async def test_a_package_that_was_there_before_gets_no_receipt(build):
    harness = build(plan={"strategy": "PrepareOnly"})
    has_it(harness)
    await harness.grant()
    await harness.run()
    assert outcome(harness) == ("Failed", "ContentNotBound")
    assert "preparedReceipt" not in harness.status
    assert harness.condition("DeviceMutationSettled")["status"] == "True"


@pytest.mark.ci
@pytest.mark.parametrize("is_there", [True, False])
async def test_a_copy_on_the_second_supervisor_is_what_the_first_one_is(build, is_there):
    harness = build(layout="individual", plan={"strategy": "PrepareOnly"})
    if is_there:
        has_it(harness)
    await harness.grant()
    await harness.run()
    assert harness.status["phase"] == ("Failed" if is_there else "Prepared")
    assert harness.condition("Transferred")["status"] == ("False" if is_there else "True")
