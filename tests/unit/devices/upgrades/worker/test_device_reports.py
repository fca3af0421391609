"""Upgrades of switches that behave as published captures and bug reports show."""

import asyncio

import pytest

from gitops_ctl.devices.drivers.iosxe.operational.boot import parse_show_boot
from gitops_ctl.devices.drivers.iosxe.operational.queries import read_flash_file
from gitops_ctl.devices.drivers.iosxe.upgrade import evaluate_boots
from gitops_ctl.devices.upgrades.worker import netconf_session
from gitops_ctl.lab.simulators.iosxe import flash, models
from gitops_ctl.lab.simulators.iosxe.state import new_device, new_member
from tests.doubles.netconf import DirectSession, DirectShell, MemoryDevice
from tests.support.devices.upgrades import worker_harness
from tests.support.devices.upgrades.netconf_harness import NetconfHarness
from tests.support.devices.upgrades.worker_harness import UpgradeHarness

pytestmark = pytest.mark.ci

LETTERED = "17.15.01a.0.2059.1"
PLAIN = "17.15.01.0.4160.2"


async def upgrade(harness):
    await harness.grant()
    await harness.run()
    harness.journal.close()
    return harness.status["phase"], harness.status.get("failureReason")


async def pass_time(harness, seconds):
    harness.clock.now_s += seconds
    harness.clock.look.set()
    for _ in range(5):
        await asyncio.sleep(0)


@pytest.mark.parametrize(("chunk_s", "outcome"), [(1800, ("Succeeded", None)), (3700, ("Failed", "InstallTimeout"))])
async def test_a_copy_may_take_hours_while_it_advances(tmp_path, monkeypatch, chunk_s, outcome):
    harness = NetconfHarness(tmp_path)
    put_file = DirectShell.put_file

    async def delay(chunks):
        async for chunk in chunks:
            yield chunk
            await pass_time(harness, chunk_s)

    monkeypatch.setattr(netconf_session, "_CHUNK_BYTES", harness.package.size // 6)
    monkeypatch.setattr(
        DirectShell, "put_file", lambda shell, path, size, data: put_file(shell, path, size, delay(data))
    )
    await harness.grant()
    await harness.run(hours=8)
    harness.journal.close()
    assert (harness.status["phase"], harness.status.get("failureReason"), harness.copies) == (*outcome, 1)


async def test_a_long_copy_that_breaks_after_a_wait_is_tried_again(tmp_path, monkeypatch):
    harness = NetconfHarness(tmp_path)
    await harness.grant()
    harness.maintenance.acknowledged = False
    await harness.step()

    harness.clock.now_s += 7200
    harness.maintenance.acknowledged = True
    harness.fail_copy("cut")
    await harness.run()
    harness.journal.close()
    assert (harness.status["phase"], harness.copies) == ("Succeeded", 2)


@pytest.mark.parametrize(
    ("kind", "outcome"),
    [(NetconfHarness, ("PreflightFailed", "ReleaseUnsupported")), (UpgradeHarness, ("Succeeded", None))],
)
async def test_17_8_needs_gnoi(tmp_path, monkeypatch, kind, outcome):
    monkeypatch.setattr(worker_harness, "OLD", "17.08.01.0.1.1")
    assert await upgrade(kind(tmp_path)) == outcome


@pytest.mark.parametrize(
    ("running", "image", "target", "requests"),
    [
        (PLAIN, LETTERED, "17.15.01a", ["Add", "Activate", "Commit"]),
        (LETTERED, PLAIN, "17.15.01", ["Add", "Activate", "Commit"]),
        (LETTERED, LETTERED, "17.15.01a", []),
    ],
    ids=["to the letter", "from the letter", "already"],
)
async def test_a_catalyst_9400_that_lists_no_letter(tmp_path, monkeypatch, running, image, target, requests):
    monkeypatch.setattr(worker_harness, "OLD", running)
    monkeypatch.setattr(worker_harness, "NEW", image)
    write = worker_harness.write_package
    monkeypatch.setattr(worker_harness, "write_package", lambda *given, **rest: write(*given, platform="C94", **rest))
    harness = NetconfHarness(tmp_path, plan={"targetVersion": target})
    harness.set_switch(platform="C9407R")
    await harness.grant()
    harness.set_upgrade("spec", "imageSource", "url", to=f"https://images.example.net/cat9k.{target}.bin")
    await harness.run()
    harness.journal.close()

    assert harness.status["phase"] == "Succeeded"
    assert (harness.mutations(), harness.switch.read()["committed"]) == (requests, image)


@pytest.mark.parametrize(
    ("rommon", "outcome"),
    [
        ({}, ("Succeeded", None)),
        ({"2": {"MANUAL_BOOT": "yes"}}, ("PreflightFailed", "ManualBoot")),
        ({"1": {"BOOT": "flash:old.bin"}}, ("PreflightFailed", "BootVariableWrong")),
    ],
)
async def test_show_boot_may_have_a_path_list(tmp_path, rommon, outcome):
    harness = NetconfHarness(tmp_path)
    harness.set_switch(listsRommon=False, showsPathList=True, rommon=rommon, members=[new_member("FOC2", number=2)])
    assert await upgrade(harness) == outcome


@pytest.mark.quick
@pytest.mark.parametrize(("path", "reasons"), [("packages.conf", []), ("", ["BootVariableWrong"])])
def test_a_path_list_may_lack_its_file_system_or_be_empty(path, reasons):
    boots = parse_show_boot(f"BOOT path-list      : {path}\nHELPER path-list    :\nManual Boot         : no\n")
    assert (len(boots), [check.reason for check in evaluate_boots(boots)]) == (1, reasons)


@pytest.mark.parametrize(("directory", "listings"), [(flash.MOUNT, 0), ("/flash", 3)], ids=["by key", "other mount"])
async def test_a_partition_is_listed_only_if_the_keys_find_nothing(monkeypatch, directory, listings):
    monkeypatch.setattr(models, "_FLASH_DIRECTORY", directory)
    state = new_device("FOC1")
    for name in ("image.bin", "images/other.bin"):
        flash.put_file(state, name, b"image", now=0)
    device = MemoryDevice(state)

    session = DirectSession(device, "edge-1")
    readings = [
        await read_flash_file(session, f"flash:{name}") for name in ("image.bin", "images/other.bin", "other.bin")
    ]
    assert [(reading.is_complete, reading.value.size) for reading in readings] == [(True, 5), (True, 5), (True, 0)]
    assert device.read().get("listings", 0) == listings
