"""The worker finishes a software upgrade that b8f181e3c began, with an image from the server's directory.

The switch has no gNOI, so it gets the image with SCP. Each archive is one moment of that upgrade (see README.md).
"""

import hashlib
from dataclasses import replace

import pytest

from gitops_ctl.devices.access.images.spool import ImageSpool
from gitops_ctl.server.images import store_image
from gitops_ctl.server.state import SystemDirectory
from tests.compatibility.releases import FIXTURES, extract_archive, read_json
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, ROLLOUTS, UPGRADES
from tests.support.devices.upgrades.netconf_harness import NetconfHarness
from tests.support.devices.upgrades.worker_harness import NEW, OLD

pytestmark = pytest.mark.ci

STATE = FIXTURES / "b8f181e3c" / "state" / "upgrades"
COLLECTIONS = {"ConfigMap": CONFIG_MAPS, "IOSXESoftwareRollout": ROLLOUTS, "IOSXESoftwareUpgrade": UPGRADES}
UPLINK = "TenGigabitEthernet1/1/2"


class ResumedUpgrade(NetconfHarness):
    """A worker that starts on a recorded volume, cluster and switch. It cannot download an image."""

    def __init__(self, step, directory):
        super().__init__(extract_archive(STATE / f"{step}.tar.xz", directory))
        stored = read_json(directory / "stored.json")
        self.clock.now_s = stored["elapsedSeconds"]
        for obj in stored["objects"]:
            self.put(COLLECTIONS[obj["kind"]], obj)
        self.set_switch(**stored["switch"])

        self.spool = ImageSpool(directory / "spool", stored=SystemDirectory(directory).images)
        self.lifecycle = self._lifecycle()

    def access(self, name="edge-1"):
        return replace(super().access(name), open_download=None)


@pytest.fixture
def upgrade(step, tmp_path):
    resumed = ResumedUpgrade(step, tmp_path)
    yield resumed
    resumed.journal.close()
    assert resumed.violations() == []


@pytest.mark.quick
def test_the_server_does_not_store_its_image_again(tmp_path):
    system = SystemDirectory(extract_archive(STATE / "Granted.tar.xz", tmp_path))
    (stored,) = tmp_path.glob("images/" + "?" * 64)
    inode = stored.stat().st_ino

    with stored.open("rb") as image:
        sha256 = hashlib.file_digest(image, "sha256").hexdigest()
        assert store_image(system, image, sha256=sha256, needed=()) == stored
    assert stored.stat().st_ino == inode


@pytest.mark.parametrize("step", ["Granted", "Copied", "Refused", "Reloading"])
async def test_the_switch_gets_the_image_and_each_request_once(upgrade):
    await upgrade.run()

    assert (upgrade.status["phase"], upgrade.status["comparison"]["result"]) == ("Succeeded", "Passed")
    # Both include what the release has sent.
    assert (upgrade.copies, upgrade.mutations()) == (1, ["Add", "Activate", "Commit"])
    assert upgrade.switch.read()["committed"] == NEW
    assert upgrade.journal.list_open_claims("edge-1-uid") == ()


@pytest.mark.parametrize("step", ["Refused", "Reloading"])
async def test_a_refused_reload_is_followed_by_one_second_claim(upgrade):
    await upgrade.run()

    stages = [key.stage for key in upgrade.journal.claims]
    assert stages == ["PrimaryInstall", "PrimaryActivation", "PrimaryActivation/2", "InstallCommit"]


@pytest.mark.parametrize("step", ["Reloading", "Aborting"])
async def test_a_switch_that_lacks_an_uplink_of_its_baseline_is_aborted_once(upgrade):
    with upgrade.switch.change() as device:
        next(item for item in device["interfaces"] if item["name"] == UPLINK)["oper"] = "down"
    await upgrade.run()

    assert (upgrade.status["phase"], upgrade.status["failureReason"]) == ("RolledBack", "NetworkDegraded")
    (finding,) = upgrade.status["comparison"]["findings"]
    assert UPLINK in finding
    assert (upgrade.mutations(), upgrade.switch.read()["running"]) == (["Add", "Activate", "Abort"], OLD)
    assert [key.stage for key in upgrade.journal.claims if "Abort" in key.stage] == ["InstallAbort"]
    assert upgrade.journal.list_open_claims("edge-1-uid") == ()
