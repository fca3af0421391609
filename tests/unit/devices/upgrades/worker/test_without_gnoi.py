"""What only the upgrade over NETCONF and SCP does."""

import asyncio
import hashlib
from types import SimpleNamespace

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.gnoi.install_stream import InstallParameters
from gitops_ctl.devices.access.images.flash_copy import build_copy_path
from gitops_ctl.devices.access.operational.install import resolve_running
from gitops_ctl.devices.access.operational.model import DeviceReading, InstallState
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.upgrades.worker.netconf_session import iter_verified_chunks
from gitops_ctl.lab.simulators.iosxe import flash
from tests.doubles.netconf import DirectShell
from tests.support.devices.upgrades.netconf_harness import NetconfHarness
from tests.support.devices.upgrades.worker_harness import NEW, OLD

pytestmark = pytest.mark.ci

DONE = ("Succeeded", None, ["Add", "Activate", "Commit"])


@pytest.fixture
async def harness(tmp_path):
    made = NetconfHarness(tmp_path)
    await made.grant()
    yield made
    made.journal.close()
    assert (made.violations(), made.calls) == ([], [])


async def run(harness):
    await harness.run()
    return harness.status["phase"], harness.status.get("failureReason"), harness.mutations()


@pytest.mark.parametrize(("fault", "copies"), [("cut", 2), ("drop-after", 1)])
async def test_a_copy_is_repeated_only_if_the_file_is_not_whole(harness, fault, copies):
    harness.fail_copy(fault)
    assert await run(harness) == DONE
    assert harness.copies == copies


async def test_a_file_with_the_right_name_and_size_but_other_content_is_replaced(harness):
    name = flash.get_name(build_copy_path(harness.package.sha256))
    with harness.switch.change() as device:
        flash.put_file(device, name, bytes(harness.package.size), now=0)
    assert await run(harness) == DONE
    assert harness.copies == 1


async def test_a_copy_that_always_breaks_fails_the_upgrade_without_a_claim(harness):
    harness.fail_copy("cut", times=-1)
    assert await run(harness) == ("Failed", "CopyFailed", [])
    assert harness.stages == []


@pytest.mark.quick
async def test_a_pause_stops_a_running_copy(harness, monkeypatch):
    async def pause(*_):
        assert harness.status["phase"] == "Transferring"
        harness.set_upgrade("status", "managerControl", "pause", to=True)
        harness.clock.look.set()
        await asyncio.Event().wait()

    monkeypatch.setattr(DirectShell, "put_file", pause)
    await harness.step()
    assert (harness.status["workerControl"]["effectiveState"], harness.stages) == ("Paused", [])

    monkeypatch.undo()
    harness.set_upgrade("status", "managerControl", "pause", to=False)
    assert await run(harness) == DONE


async def test_a_file_of_the_plan_is_read_back_and_not_copied(harness):
    harness.use_flash()
    assert await run(harness) == DONE
    assert (harness.copies, harness.downloads) == (0, 0)


async def test_an_accepted_activation_that_fails_is_no_success_and_is_not_repeated(harness):
    harness.set_switch(failsActivation=True)
    assert await run(harness) == ("RolledBack", "RolledBack", ["Add", "Activate"])
    assert harness.switch.read()["running"] == OLD


@pytest.mark.quick
async def test_no_reboot_is_refused_before_the_copy(harness):
    harness.set_upgrade("spec", "strategy", to="NoReboot")
    assert await run(harness) == ("PreflightFailed", "StrategyUnsupported", [])
    assert harness.copies == 0


@pytest.mark.quick
@pytest.mark.parametrize(
    ("provisioned", "booted", "expected"),
    [
        (NEW, "17.18.3", NEW),
        (NEW, "17.18.2", "17.18.2"),
        ("17.15.01.0.2059.1", "17.15.1a", "17.15.01.0.2059.1"),
        ("", "17.18.2", "17.18.2"),
        (NEW, "", ""),
    ],
)
def test_a_provisioned_version_counts_as_running_only_if_it_was_booted(provisioned, booted, expected):
    assert resolve_running(DeviceReading(InstallState(running=provisioned, booted=booted))) == expected


@pytest.mark.quick
@pytest.mark.parametrize("content", [(b"ab", b"cX"), (b"ab",)], ids=["changed", "short"])
async def test_an_image_that_changed_in_the_spool_is_never_sent_whole(content):
    async def read(_size):
        for chunk in content:
            yield chunk

    parameters = InstallParameters(NEW, 4, hashlib.sha256(b"abcd").hexdigest())
    limiter = ByteRateLimiter(None, clock=SystemClock())
    chunks = iter_verified_chunks(parameters, SimpleNamespace(chunks=read), limiter=limiter, on_progress=lambda _: None)
    assert await anext(chunks) == b"ab"
    with pytest.raises(Refused) as caught:
        await anext(chunks)
    assert caught.value.code is ErrorCode.IMAGE_DIGEST_MISMATCH
