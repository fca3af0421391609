"""What an upgrade removes from flash and what it recognizes there, in the preflight and in the worker."""

from dataclasses import replace

import pytest

from gitops_ctl.core.json_fields import decode_record
from gitops_ctl.devices.access.images.flash_copy import build_copy_path
from gitops_ctl.devices.access.preflight import summarize_checks
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.model.names import PROTOCOL_STAGED
from gitops_ctl.devices.model.receipt import validate_receipt
from gitops_ctl.devices.worker.network.images import ImageCheckResult
from gitops_ctl.devices.worker.network.preflight import build_checks, list_removals, read_device
from gitops_ctl.devices.worker.network.rollout_requests import PreflightRequest
from gitops_ctl.lab.simulators.gnoi.package import write_package
from gitops_ctl.lab.simulators.iosxe import flash
from gitops_ctl.lab.simulators.iosxe.state import new_member
from tests.support.devices.upgrades.netconf_harness import NetconfHarness
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD, UpgradeHarness

pytestmark = pytest.mark.ci

EARLIER_COPY = "flash:gitops-ctl-0123456789abcdef.bin"
OLDER = "17.12.04.0.1.1"
UPGRADED = ["Add", "Activate", "Commit"]


class SmallFlash(NetconfHarness):
    """A switch whose flash is measured in images."""

    def __init__(self, directory, **settings):
        super().__init__(directory, filler=200_000, **settings)
        self.copy = build_copy_path(self.package.sha256)
        self.image = self.package.path.read_bytes()

    def set_free(self, images):
        with self.switch.change() as device:
            for member in (*device["supervisors"], *device["members"]):
                member["flashFree"] = int(images * self.package.size)

    def put_on_flash(self, path, content):
        with self.switch.change() as device:
            flash.put_file(device, flash.get_name(path), content, now=0)

    def add_version(self, version, state="inactive", source=""):
        with self.switch.change() as device:
            package = {"version": version, "state": state, "file": source, "addedAt": 0, "size": self.package.size}
            device["packages"].append(package)

    def stage(self, path, content):
        self.put_on_flash(path, content)
        self.add_version(NEW, "added", path)
        self.set_upgrade("spec", "strategy", to="PrepareOnly")
        self.set_upgrade("status", "managerAdmission", "protocolVersion", to=PROTOCOL_STAGED)

    async def check(self, accepted=()):
        spec = self.upgrade()["spec"]
        url = spec["imageSource"].get("localPath") or spec["imageSource"]["url"]
        request = PreflightRequest("", "", "XE", NEW, url, self.package.sha256, "", "", False, 60)
        request = replace(request, prepares=spec["strategy"] == "PrepareOnly", accepted_removals=accepted)
        request = replace(request, local_path=spec["imageSource"].get("localPath", ""))
        access = self.access()
        async with self.netconf.session(access.netconf) as session:
            observed = await read_device(session, access.shell, request, uses_gnoi=False)

        image = ImageCheckResult((), self.package.size)
        checks = build_checks(observed, image, request, block=True)
        entry = {
            "result": summarize_checks(checks),
            "checks": [{"status": check.status.value, "reason": check.reason} for check in checks],
            "removals": list_removals(observed, image, request),
        }
        return decode_record(Preflight, entry)

    async def approve_and_run(self):
        """Accept what the preflight lists, as `upgrade` does, and return that."""
        preflight = await self.check()
        assert preflight.is_approvable
        assert (await self.check(preflight.removals)).result == "Passed"
        self.set_upgrade("status", "managerAdmission", "acceptedRemovals", to=list(preflight.removals))
        await self.run()
        return list(preflight.removals)

    @property
    def removed(self):
        return self.switch.read().get("removed", [])

    @property
    def files(self):
        return list(self.switch.read().get("files", ()))

    @property
    def outcome(self):
        return self.status["phase"], self.status.get("failureReason"), self.mutations()


@pytest.fixture
async def switch(tmp_path):
    made = SmallFlash(tmp_path)
    await made.grant()
    yield made
    made.journal.close()
    assert made.violations() == []


@pytest.mark.parametrize("members", [[], [new_member("FOC0002", number=2)]], ids=["single", "stack"])
async def test_the_copy_is_removed_from_every_member_after_the_commit(switch, members):
    switch.set_switch(members=members)
    switch.put_on_flash("flash:theirs.bin", switch.image)
    switch.set_free(2.4)
    assert await switch.approve_and_run() == []

    assert (switch.outcome, switch.removed) == (("Succeeded", None, UPGRADED), [switch.copy])
    device = switch.switch.read()
    free = {
        round(member["flashFree"] / switch.package.size, 1) for member in (*device["supervisors"], *device["members"])
    }
    assert free == {1.4}
    assert "listings" not in device


async def test_the_copy_stays_for_another_attempt_if_the_upgrade_fails(switch):
    switch.set_switch(failsActivation=True)
    await switch.run()
    assert (switch.status["phase"], switch.removed) == ("RolledBack", [])


@pytest.mark.parametrize("members", [[], [new_member("FOC0002", number=2)]], ids=["single", "stack"])
async def test_the_way_back_on_a_small_flash_removes_only_what_the_approval_lists(switch, members):
    switch.set_switch(members=members)
    switch.add_version(NEW)
    switch.add_version(ODD, "added")
    switch.put_on_flash("flash:theirs.bin", b"theirs")
    switch.set_free(1.4)

    assert await switch.approve_and_run() == [NEW]
    assert switch.outcome == ("Succeeded", None, UPGRADED)
    assert (switch.removed, switch.files) == ([NEW, switch.copy], ["theirs.bin"])


@pytest.mark.quick
async def test_a_version_that_the_approval_does_not_name_stays(switch):
    switch.add_version(ODD)
    switch.set_free(1.4)
    switch.set_upgrade("status", "managerAdmission", "acceptedRemovals", to=[OLDER])
    assert (await switch.check((OLDER,))).result == "Failed"
    await switch.run()
    assert (switch.outcome, switch.removed) == (("PreflightFailed", "FlashSpaceInsufficient", []), [])


async def test_nothing_is_removed_if_that_would_not_suffice(switch):
    switch.add_version(ODD)
    switch.set_free(0.4)
    preflight = await switch.check()
    assert (preflight.is_approvable, preflight.removals) == (False, ())


@pytest.mark.parametrize("is_this_image", [False, True], ids=["another image", "cut off"])
async def test_our_own_leftover_needs_no_approval(switch, is_this_image):
    path = switch.copy if is_this_image else EARLIER_COPY
    switch.put_on_flash(path, switch.image[:-10])
    switch.set_free(1.4)
    preflight = await switch.check()
    assert (preflight.result, preflight.removals) == ("Passed", (path,))

    await switch.run()
    assert (switch.status["phase"], switch.removed) == ("Succeeded", [path, switch.copy])


async def test_an_inactive_version_goes_without_the_image_that_somebody_copied(switch):
    switch.put_on_flash(
        "flash:cat9k_iosxe.17.15.01.SPA.bin", write_package(switch.directory / "old.bin", ODD).path.read_bytes()
    )
    switch.add_version(ODD)
    switch.set_free(1.4)
    assert await switch.approve_and_run() == [ODD]
    assert (switch.status["phase"], switch.files) == ("Succeeded", ["cat9k_iosxe.17.15.01.SPA.bin"])


async def test_the_file_of_a_plan_stays_even_with_our_name(switch):
    switch.use_flash(name=flash.get_name(EARLIER_COPY))
    switch.add_version(ODD)
    switch.set_free(0.4)
    assert await switch.approve_and_run() == [ODD]
    assert (switch.status["phase"], switch.removed) == ("Succeeded", [ODD])


@pytest.mark.quick
async def test_nothing_is_removed_while_an_abort_timer_runs(switch):
    switch.add_version(ODD)
    switch.put_on_flash(EARLIER_COPY, b"earlier")
    switch.set_free(1.4)
    switch.set_upgrade("status", "managerAdmission", "acceptedRemovals", to=[ODD])
    switch.maintenance.acknowledged = False
    await switch.step()
    assert switch.condition("FlashCleaned")["status"] == "False"

    switch.maintenance.acknowledged = True
    switch.set_switch(committed=ODD, autoAbort={"deadline": 2**36, "revertTo": ODD})
    await switch.step()
    assert (switch.condition("Ready")["reason"], switch.removed) == ("DeviceNotQuiescent", [])
    assert ODD not in (await switch.check()).removals


async def test_a_removal_that_fails_is_sent_once_and_nothing_is_copied(switch):
    switch.add_version(ODD)
    switch.set_free(1.4)
    switch.set_switch(failsRemoval=True)
    await switch.approve_and_run()
    assert (switch.outcome, switch.copies) == (("Failed", "FlashSpaceInsufficient", []), 0)
    assert len(switch.switch.read()["history"]) == 1


async def test_a_removal_whose_reply_is_lost_is_not_repeated(switch):
    switch.add_version(ODD)
    switch.set_free(1.4)
    switch.switch.fault("drop-after", on="remove")
    await switch.approve_and_run()
    assert (switch.status["phase"], switch.removed) == ("Succeeded", [ODD, switch.copy])
    assert {record["status"] for record in switch.switch.read()["history"]} == {"succ"}


async def test_on_a_second_night_our_staged_image_is_not_sent_again(switch):
    switch.stage(switch.copy, switch.image)
    switch.set_free(0.4)
    assert await switch.approve_and_run() == []
    assert (switch.outcome, switch.copies, switch.removed) == (("Prepared", None, []), 0, [])
    assert validate_receipt(switch.status["preparedReceipt"]) == ""
    assert switch.status["preparedReceipt"]["runningVersion"] == OLD


@pytest.mark.quick
async def test_a_staged_file_with_our_name_and_other_content_gets_no_receipt(switch):
    switch.stage(switch.copy, bytes(switch.package.size))
    await switch.run()
    assert (switch.outcome, "preparedReceipt" in switch.status) == (("Failed", "ContentNotBound", []), False)

    following = await switch.check()
    assert (following.is_approvable, following.removals) == (True, (NEW,))


async def test_a_version_of_unknown_origin_is_replaced_if_the_approval_says_so(switch):
    switch.stage(switch.copy, b"another size")
    assert (await switch.check()).result == "Failed"
    assert await switch.approve_and_run() == [switch.copy, NEW]
    assert (switch.outcome, switch.copies) == (("Prepared", None, ["Add"]), 1)


async def test_what_somebody_has_staged_from_their_file_is_neither_trusted_nor_removed(switch):
    switch.stage("flash:theirs.bin", switch.image)
    preflight = await switch.check()
    assert (preflight.is_approvable, preflight.removals) == (False, ())
    assert "ContentNotBound" in {check.reason for check in preflight.checks}


@pytest.mark.parametrize(("is_same", "phase"), [(True, "Prepared"), (False, "Failed")])
async def test_an_image_that_gnoi_has_staged_is_read_back(switch, monkeypatch, is_same, phase):
    monkeypatch.setattr(SmallFlash, "access", UpgradeHarness.access)
    switch.stage(f"flash:gNOI_iosxe_{NEW}.bin", switch.image if is_same else bytes(switch.package.size))
    await switch.run()
    assert (switch.status["phase"], switch.mutations(), switch.removed) == (phase, [], [])


async def test_a_version_whose_build_ends_like_its_extension_is_removed(switch):
    switch.add_version(OLDER)
    switch.set_free(1.4)
    assert await switch.approve_and_run() == ["17.12.04.0.1"]
    assert (switch.status["phase"], switch.removed) == ("Succeeded", [OLDER, switch.copy])
