"""The worker starts no step of an upgrade under a pause, also if the manager has not halted it."""

import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from tests.support.api.write_holds import MemorySync, build_owner_patch
from tests.support.devices.upgrades.admission_harness import DEVICES, ROLLOUTS
from tests.support.devices.upgrades.planning import NAMESPACE


@pytest.mark.ci
@pytest.mark.parametrize(
    ("call", "reason", "done"),
    [
        ("", "Suspended", []),
        pytest.param("Install", "WritesPaused", ["Install"], marks=pytest.mark.quick),
        ("Activate", "WritesPaused", ["Install", "Activate", "Commit"]),
    ],
)
@pytest.mark.parametrize("owned", [(DEVICES, "edge-1"), (ROLLOUTS, "spring")], ids=["device", "rollout"])
async def test_the_step_in_progress_ends_and_the_next_one_waits(build, call, reason, done, owned):
    harness = build()
    await harness.grant()
    sync, owner = MemorySync(harness.api, NAMESPACE), build_owner_patch(NAMESPACE)["metadata"]["annotations"]
    harness.change(*owned, "metadata", "annotations", ANNOTATION_OWNER_ID, to=owner[ANNOTATION_OWNER_ID])

    async def hold(method, _when):
        if method == call:
            sync.set(reason)

    harness.on_call = hold
    await hold("", "before")
    await harness.run(hours=3)
    assert (harness.mutations(), harness.status.get("phase") == "Succeeded") == (done, "Commit" in done)
    harness.on_call = None
    sync.set("")
    await harness.run()
    assert (harness.status["phase"], harness.mutations()) == ("Succeeded", ["Install", "Activate", "Commit"])


async def test_a_pause_does_not_leave_two_supervisors_with_different_versions(build):
    harness = build(layout="individual")
    await harness.grant()
    sync, owner = MemorySync(harness.api, NAMESPACE), build_owner_patch(NAMESPACE)["metadata"]["annotations"]
    harness.change(DEVICES, "edge-1", "metadata", "annotations", ANNOTATION_OWNER_ID, to=owner[ANNOTATION_OWNER_ID])

    async def hold(method, _when):
        if method == "Activate":
            sync.set("WritesPaused")

    harness.on_call = hold
    await harness.run()
    assert (harness.status["phase"], "PrimaryActivation" in harness.stages) == ("Succeeded", True)


@pytest.mark.slow
async def test_a_long_pause_between_the_transfers_to_two_supervisors_does_not_fail_the_upgrade(build):
    harness = build(layout="individual")
    await harness.grant()
    sync = MemorySync(harness.api, NAMESPACE)
    owner = build_owner_patch(NAMESPACE)["metadata"]["annotations"]
    harness.change(DEVICES, "edge-1", "metadata", "annotations", ANNOTATION_OWNER_ID, to=owner[ANNOTATION_OWNER_ID])

    async def hold(method, _when):
        if method == "Install":
            sync.set("WritesPaused")

    harness.on_call = hold
    await harness.run(hours=1.5)
    assert harness.stages == ["PrimaryInstall"]

    harness.on_call = None
    sync.set("")
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
