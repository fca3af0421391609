"""An upgrade from an image file that is already on the switch."""

import pytest

from gitops_ctl.lab.simulators.gnoi import switch
from gitops_ctl.lab.simulators.gnoi.package import write_package
from gitops_ctl.lab.simulators.iosxe.flash import put_file
from gitops_ctl.lab.simulators.iosxe.state import new_member
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD

ONCE = ["Add", "Activate", "Commit"]


@pytest.fixture
def build_granted(build):
    async def make(*, name="cat9k.bin", **settings):
        harness = build(**settings)
        await harness.grant()
        harness.use_flash(name=name)
        return harness

    return make


def outcome(harness):
    return harness.status["phase"], harness.status.get("failureReason"), harness.mutations()


async def test_the_file_is_verified_added_and_activated(build_granted):
    harness = await build_granted(name="images/cat9k.bin")
    await harness.run()
    assert outcome(harness) == ("Succeeded", None, ONCE)
    assert (harness.switch.read()["committed"], harness.downloads) == (NEW, 0)
    assert harness.condition("ImageResolved")["reason"] == "ImagePinned"
    assert "edge-1 Get" in harness.calls
    assert harness.status["sourceDigest"] == f"sha256:{harness.package.sha256}"


async def test_a_file_without_a_digest_changes_nothing(build_granted):
    harness = await build_granted()
    harness.set_upgrade("spec", "imageSource", to={"localPath": "flash:cat9k.bin"})
    await harness.run()
    assert outcome(harness) == ("PreflightFailed", "SourceUnsupported", [])


@pytest.mark.ci
async def test_one_add_serves_supervisors_that_are_activated_one_by_one(build_granted):
    harness = await build_granted(layout="individual")
    await harness.run()
    assert outcome(harness) == ("Succeeded", None, ["Add", "Activate", "Activate", "Commit"])


@pytest.mark.ci
async def test_a_version_that_is_installed_is_only_activated(build_granted):
    harness = await build_granted()
    with harness.switch.change() as device:
        switch.store(device, NEW, standby=False, size=0, failing=False, now=0)
    await harness.run()
    assert outcome(harness) == ("Succeeded", None, ["Activate", "Commit"])
    assert harness.condition("Transferred")["reason"] == "PresentBefore"


def move_into_directory(device, _size):
    device["files"] = {"old/cat9k.bin": device["files"]["cat9k.bin"]}


def leave_free(percent, *, member=False):
    def change(device, size):
        device["members"] = [new_member("FOC5678", number=2)] * member
        (device["members"] or device["supervisors"])[0]["flashFree"] = size * percent // 100

    return change


def refuse_get(device, _size):
    device["faults"].append({"for": "gnoi", "kind": "error", "on": "Get", "code": "UNIMPLEMENTED"})


@pytest.mark.ci
@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (move_into_directory, "SourceFileMissing"),
        pytest.param(
            lambda device, _: put_file(device, "cat9k.bin", b"cut short", now=0),
            "SourceDigestMismatch",
            marks=pytest.mark.quick,
        ),
        (refuse_get, "SourceUnsupported"),
        (leave_free(90), "FlashSpaceInsufficient"),
        (leave_free(150, member=True), "FlashSpaceInsufficient"),
        (leave_free(150), None),
    ],
    ids=["missing", "other content", "no File.Get", "full", "member is full", "room for the packages"],
)
async def test_a_file_that_cannot_be_used_changes_nothing(build_granted, change, reason):
    harness = await build_granted(filler=20_000)
    with harness.switch.change() as device:
        change(device, harness.package.size)
    await harness.run()
    assert outcome(harness) == (("PreflightFailed", reason, []) if reason else ("Succeeded", None, ONCE))


async def test_a_file_that_is_replaced_while_the_claim_waits_is_not_added(build_granted):
    harness = await build_granted()
    harness.maintenance.acknowledged = False
    await harness.run(hours=0.05)
    assert "sourceDigest" in harness.status
    with harness.switch.change() as device:
        put_file(device, "cat9k.bin", bytes(harness.package.size), now=harness.seconds())
    harness.maintenance.acknowledged = True
    await harness.run()
    assert outcome(harness) == ("Failed", "SourceFileChanged", [])


@pytest.mark.parametrize(
    ("version", "fields", "end"),
    [
        (ODD, {}, ("PreflightFailed", "WrongVersion", [])),
        (NEW, {"platform": "N9K"}, ("Failed", "InstallFailed", ["Add"])),
    ],
)
async def test_a_file_with_another_image_is_never_activated(build_granted, tmp_path, version, fields, end):
    harness, other = await build_granted(), write_package(tmp_path / "other", version, **fields)
    harness.set_upgrade("spec", "imageSource", "localPathSHA256", to=other.sha256)
    with harness.switch.change() as device:
        put_file(device, "cat9k.bin", other.path.read_bytes(), now=0)
    await harness.run()
    assert outcome(harness) == end
    assert (harness.switch.read()["running"], harness.status["workerControl"]["effectiveState"]) == (OLD, "Settled")


@pytest.mark.ci
@pytest.mark.parametrize(
    ("fault", "end"),
    [
        ({"kind": "drop-after"}, ("Succeeded", None, ONCE)),
        ({"kind": "drop-before"}, ("Failed", "InstallInterrupted", [])),
        ({"kind": "error", "errors": [{"tag": "access-denied"}]}, ("Failed", "InstallRefused", [])),
    ],
    ids=["reply lost", "request lost", "rejected"],
)
async def test_an_add_is_never_sent_again(build_granted, fault, end):
    harness = await build_granted()
    harness.switch.fault(on="install", **fault)
    await harness.run()
    assert outcome(harness) == end
    assert (harness.condition("DeviceMutationSettled")["status"], harness.maintenance.held) == ("True", "")


async def test_a_version_that_somebody_else_added_meanwhile_is_not_activated(build_granted):
    harness = await build_granted()
    harness.switch.fault("drop-before", on="install")
    await harness.run(hours=0.05)
    with harness.switch.change() as device:
        switch.store(device, NEW, standby=False, size=0, failing=False, now=harness.seconds())
    await harness.run(hours=1.5)
    assert outcome(harness) == ("Failed", "InstallOutcomeUnknown", [])
