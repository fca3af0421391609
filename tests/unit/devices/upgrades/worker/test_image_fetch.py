"""Fetching the image is bounded by its timeout, and does not delay a pause or stop."""

import asyncio

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Unavailable
from tests.support.devices.upgrades.worker_harness import UpgradeHarness


@pytest.fixture
def harness(tmp_path):
    made = UpgradeHarness(tmp_path)
    yield made
    assert made.violations() == []
    made.journal.close()


def hang(harness, *, then):
    """The first download never ends; `then` is done when it has begun, and clocks are looked at."""
    begun = []

    async def hear(_method, _when):
        if begun:
            return
        begun.append(1)
        then()
        harness.clock.look.set()
        await asyncio.Event().wait()

    harness.on_download = hear


def control(harness, **members):
    desired = {**harness.status["managerControl"], "revision": 9, **members}
    harness.set_upgrade("status", "managerControl", to=desired)


async def test_a_download_that_does_not_end_ends_with_the_time_to_get_ready(harness):
    await harness.grant()

    def late():
        harness.clock.now_s += 3601

    hang(harness, then=late)
    await asyncio.wait_for(harness.run(), 30)
    assert (harness.status["phase"], harness.status["failureReason"]) == ("PreflightFailed", "InstallTimeout")
    assert (harness.stages, harness.mutations()) == ([], [])


@pytest.mark.ci
async def test_a_pause_during_a_download_is_answered_during_it_and_ends_it(harness):
    await harness.grant()
    hang(harness, then=lambda: control(harness, pause=True))
    await asyncio.wait_for(harness.run(hours=0.2), 30)
    assert harness.status["workerControl"]["effectiveState"] == "Paused"
    assert (harness.downloads, harness.stages) == (1, [])
    control(harness, pause=False, revision=10)
    await harness.run()
    assert (harness.status["phase"], harness.downloads) == ("Succeeded", 2)


async def paused_for_long(harness):
    """Paused during the first download, for longer than the time to get ready, and resumed."""
    await harness.grant()
    hang(harness, then=lambda: control(harness, pause=True))
    await asyncio.wait_for(harness.run(hours=2), 30)
    control(harness, pause=False, revision=10)


@pytest.mark.ci
async def test_a_long_pause_takes_nothing_from_the_time_to_get_ready(harness):
    await paused_for_long(harness)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


@pytest.mark.ci
async def test_the_time_to_get_ready_has_its_end_after_a_pause_too(harness):
    async def away(_method, _when):
        raise Unavailable("the image server does not answer", code=ErrorCode.IMAGE_SOURCE_UNREACHABLE)

    await paused_for_long(harness)
    harness.on_download = away
    await harness.run(hours=0.9)
    assert harness.status["phase"] == "Resolving"
    await harness.run(hours=0.2)
    assert harness.status["phase"] == "PreflightFailed"


async def test_a_revocation_during_a_download_ends_it(harness):
    await harness.grant()

    def revoke():
        admission = {**harness.status["managerAdmission"], "state": "Revoked", "revocationReason": "CampaignCancelled"}
        harness.set_upgrade("status", "managerAdmission", to=admission)

    hang(harness, then=revoke)
    await asyncio.wait_for(harness.run(hours=0.2), 30)
    assert harness.status["workerControl"]["effectiveState"] == "Denied"
    assert (harness.stages, harness.mutations()) == ([], [])


async def test_an_image_that_is_read_again_before_the_request_has_its_time_too(harness):
    """The spool lost the image after it was pinned, and the server does not deliver any more."""
    await harness.grant()

    async def lost(_method, _when):
        if harness.downloads == 1:
            return
        harness.clock.now_s += 3601
        harness.clock.look.set()
        await asyncio.Event().wait()

    harness.on_download = lost
    real = harness.spool.open_image

    def forget(desired, opening, **more):
        if desired.size is not None:
            (harness.directory / "spool" / desired.sha256).unlink(missing_ok=True)
        return real(desired, opening, **more)

    harness.spool.open_image = forget
    await asyncio.wait_for(harness.run(hours=1.5), 30)
    assert harness.condition("Ready")["reason"] == "InstallTimeout"
    assert (harness.stages, harness.mutations()) == ([], [])
