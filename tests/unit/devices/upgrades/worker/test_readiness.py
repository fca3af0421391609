"""The preflight and the worker judge the same switch alike, over gNOI and without it."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.devices.access.images.flash_copy import build_copy_path
from gitops_ctl.devices.access.images.identity import read_identity
from gitops_ctl.devices.access.images.spool import SpooledImage
from gitops_ctl.devices.access.operational.install import resolve_running
from gitops_ctl.devices.access.operational.model import DeviceReading, InstallState
from gitops_ctl.devices.upgrades.worker.steps import preconditions, start
from gitops_ctl.devices.worker.network.images import ImageCheckResult
from gitops_ctl.devices.worker.network.preflight import build_checks, read_device
from gitops_ctl.devices.worker.network.rollout_requests import PreflightRequest
from gitops_ctl.lab.simulators.gnoi.package import write_image, write_package
from gitops_ctl.lab.simulators.iosxe import flash
from gitops_ctl.lab.simulators.iosxe.state import new_member
from tests.support.devices.upgrades.worker_harness import NEW, OLD, UpgradeHarness

AGENT = {"apps": [{"name": "agent", "configured": True, "state": "RUNNING"}]}
STACK = {"members": [new_member("FOC0002", number=2)]}
MANUAL = STACK | {"rommon": {"2": {"MANUAL_BOOT": "yes"}}}
IGNORING = {"rommon": {"1": {"SWITCH_IGNORE_STARTUP_CFG": "1"}}}
FINDINGS = [
    (MANUAL, "ManualBoot", "no boot manual"),
    (MANUAL | {"listsRommon": False}, "ManualBoot", "no boot manual"),
    ({"register": "21:00"}, "ManualBoot", "config-register 0x2102"),
    (IGNORING, "StartupConfigurationIgnored", "no system ignore startupconfig switch all"),
    (IGNORING | {"listsRommon": False}, "StartupConfigurationIgnored", "no system ignore startupconfig switch all"),
    ({"rommon": {"1": {"BOOT": "flash:old.bin;flash:packages.conf;"}}}, "BootVariableWrong", "no boot system"),
    ({"rommon": {"1": {"BOOT": ""}}}, "BootVariableWrong", "boot system flash:packages.conf"),
    ({"mode": "bundle"}, "NotInstallMode", "boot system flash:packages.conf"),
    ({"committed": "", "idleTimer": "unknown"}, "DeviceNotQuiescent", "install commit"),
    ({"startupConfig": ""}, "UnsavedConfiguration", "write memory"),
    ({"members": [new_member("FOC0002", number=2, flashFree=0)]}, "FlashSpaceInsufficient", "install remove inactive"),
    (AGENT, "DeviceWorkloadsRunning", "no app-hosting appid NAME"),
]


class CheckedUpgrade(UpgradeHarness):
    """An upgrade whose switch has SSH, and that can run the preflight for the same plan."""

    over_gnoi = True

    def access(self, name="edge-1"):
        access = super().access(name)
        return replace(access, uses_gnoi=self.over_gnoi, shell=self.netconf.open_shell(access.netconf))

    def set_switch(self, state):
        with self.switch.change() as device:
            device.update(state)

    async def list_findings(self, accepted=()):
        spec = self.upgrade()["spec"]
        path = spec["imageSource"].get("localPath", "")
        url = path or spec["imageSource"]["url"]
        request = PreflightRequest("", "", "XE", spec["targetVersion"], url, "", "", "", False, 60, local_path=path)
        request = replace(request, accepted_restarts=accepted, no_reboot=spec["strategy"] == "NoReboot")
        request = replace(request, compares="comparison" in spec, prepares=spec["strategy"] == "PrepareOnly")
        request = replace(request, sha256=self.package.sha256)

        access = self.access()
        async with self.netconf.session(access.netconf) as session:
            observed = await read_device(session, access.shell, request, uses_gnoi=self.over_gnoi)
        if self.over_gnoi:
            async with self.gnoi.session(access.gnoi) as session:
                observed = replace(observed, uses_gnoi=True, verified=await session.verify())
        with self.package.path.open("rb") as file:
            identity = await read_identity(SpooledImage("", self.package.size, file))
        checks = build_checks(observed, ImageCheckResult((), self.package.size, identity), request, block=True)
        return {check.reason: check.message for check in checks if check.reason}

    async def assert_both_refuse(self, reason):
        assert list(await self.list_findings()) == [reason]
        await self.run(hours=0.05)
        assert (self.status.get("failureReason") or self.condition("Ready")["reason"]) == reason
        assert self.mutations() == []


async def grant(directory, *, over_gnoi=True, target="17.18.3", **settings):
    upgrade = CheckedUpgrade(directory, plan={"targetVersion": target}, **settings)
    upgrade.over_gnoi = over_gnoi
    await upgrade.grant()
    return upgrade


@pytest.mark.ci
@pytest.mark.parametrize("over_gnoi", [True, False])
@pytest.mark.parametrize(("state", "reason", "command"), FINDINGS)
async def test_what_stops_the_worker_is_found_before_the_approval(tmp_path, over_gnoi, state, reason, command):
    upgrade = await grant(tmp_path, over_gnoi=over_gnoi)
    upgrade.set_switch(state)
    assert f"`{command}`" in (await upgrade.list_findings())[reason]
    await upgrade.assert_both_refuse(reason)


@pytest.mark.ci
@pytest.mark.parametrize("over_gnoi", [True, False])
async def test_normal_answers_and_a_version_without_zeros_stop_neither(tmp_path, over_gnoi):
    upgrade = await grant(tmp_path, over_gnoi=over_gnoi)
    upgrade.set_switch(STACK | {"iox": None, "idleTimer": "unknown", "listsRommon": False, "register": "01:02"})
    assert await upgrade.list_findings() == {}
    await upgrade.run()
    assert (upgrade.status["phase"], upgrade.switch.read()["committed"]) == ("Succeeded", NEW)
    assert upgrade.mutations().count("Activate") == 1


@pytest.mark.ci
async def test_an_accepted_application_restarts_with_its_switch(tmp_path):
    upgrade = await grant(tmp_path)
    upgrade.set_switch(AGENT)
    assert list(await upgrade.list_findings(("other",))) == ["DeviceWorkloadsRunning"]
    assert list(await upgrade.list_findings(("agent",))) == ["RestartAccepted"]
    upgrade.set_upgrade("status", "managerAdmission", "acceptedRestarts", to=["agent"])
    await upgrade.run()
    assert upgrade.status["phase"] == "Succeeded"


async def test_manual_boot_that_is_set_during_the_transfer_holds_the_reload(tmp_path):
    upgrade = await grant(tmp_path)

    async def set_manual_boot(method, when):
        if (method, when) == ("Install", "after"):
            upgrade.set_switch({"rommon": {"1": {"MANUAL_BOOT": "yes"}}})

    upgrade.on_call = set_manual_boot
    await upgrade.run(hours=0.05)
    assert (upgrade.mutations(), upgrade.condition("Ready")["reason"]) == (["Install"], "ManualBoot")
    upgrade.set_switch({"rommon": {}})
    await upgrade.run()
    assert upgrade.status["phase"] == "Succeeded"


def use_image(upgrade, version, name, *, on_flash):
    upgrade.package = write_image(upgrade.directory, version, filler=1000)
    source = {"url": f"https://images.example.net/{name}", "sha256": upgrade.package.sha256}
    upgrade.set_upgrade("spec", "imageSource", to=source)
    if on_flash:
        upgrade.use_flash(name=name)


@pytest.mark.ci
@pytest.mark.parametrize("on_flash", [True, False])
@pytest.mark.parametrize(
    ("version", "name", "target", "reason"),
    [
        (OLD, "cat9k_iosxe.17.18.02.CSCzz00001.SPA.smu.bin", "17.18.02", "ImageIsPatch"),
        ("17.18.02.0.9.1770000000", "renamed-patch.bin", "17.18.02", "WrongVersion"),
        (NEW, "cat9k.bin", "17.18", "WrongVersion"),
        (NEW, "cat9k_iosxe.17.18.02.SPA.bin", "17.18.2", "WrongVersion"),
        (NEW, "cat9k.bin", "17.18.04", "WrongVersion"),
    ],
)
async def test_an_image_that_would_not_run_is_no_success(tmp_path, on_flash, version, name, target, reason):
    upgrade = await grant(tmp_path, target=target)
    use_image(upgrade, version, name, on_flash=on_flash)
    await upgrade.assert_both_refuse(reason)


async def test_an_image_without_a_version_is_not_taken_for_the_running_one(tmp_path):
    upgrade = await grant(tmp_path, target="17.18.02")
    upgrade.package = write_package(tmp_path / "plain.bin", OLD)
    source = {"url": "https://images.example.net/plain.bin", "sha256": upgrade.package.sha256}
    upgrade.set_upgrade("spec", "imageSource", to=source)
    await upgrade.assert_both_refuse("ImageVersionUnknown")


@pytest.mark.parametrize("on_flash", [True, False])
async def test_a_switch_that_runs_the_image_need_not_be_ready_for_a_reload(tmp_path, on_flash):
    upgrade = await grant(tmp_path, target="17.18.2")
    use_image(upgrade, OLD, "cat9k.bin", on_flash=on_flash)
    upgrade.set_switch(MANUAL | AGENT)
    assert await upgrade.list_findings() == {}
    await upgrade.run()
    assert (upgrade.status["phase"], upgrade.mutations()) == ("Succeeded", [])


async def test_a_standby_that_is_not_ready_is_found_by_both(tmp_path):
    upgrade = await grant(tmp_path, layout="individual", standby="unavailable")
    await upgrade.assert_both_refuse("StandbyUnavailable")


async def test_no_reboot_needs_gnoi(tmp_path):
    upgrade = await grant(tmp_path, over_gnoi=False)
    upgrade.set_upgrade("spec", "strategy", to="NoReboot")
    await upgrade.assert_both_refuse("StrategyUnsupported")


async def test_only_a_switch_without_gnoi_needs_scp(tmp_path):
    upgrade = await grant(tmp_path)
    upgrade.set_switch({"faults": [{"for": "scp", "kind": "refuse"}]})
    assert await upgrade.list_findings() == {}
    upgrade.over_gnoi = False
    assert "`ip scp server enable`" in (await upgrade.list_findings())["ScpUnavailable"]


async def test_a_required_comparison_that_cannot_be_read_is_found_by_both(tmp_path):
    upgrade = await grant(tmp_path)
    upgrade.set_upgrade("spec", "comparison", to={"enabled": True})
    assert await upgrade.list_findings() == {}
    upgrade.switch.fault("omit", on="get", subtree="interfaces", times=1000)
    assert list(await upgrade.list_findings()) == ["NetworkUnreadable"]
    await upgrade.run(hours=0.05)
    assert (upgrade.mutations(), upgrade.condition("Ready")["reason"]) == (["Install"], "NetworkUnreadable")


async def test_only_a_preparation_minds_a_target_that_was_added_earlier(tmp_path):
    upgrade = await grant(tmp_path)
    with upgrade.switch.change() as device:
        device["packages"].append({"version": NEW, "state": "added", "file": "", "addedAt": 0})
    assert await upgrade.list_findings() == {}
    upgrade.set_upgrade("spec", "strategy", to="PrepareOnly")
    assert list(await upgrade.list_findings()) == ["ContentNotBound"]


@pytest.mark.ci
async def test_the_copy_of_an_earlier_attempt_needs_no_further_space(tmp_path):
    upgrade = await grant(tmp_path, over_gnoi=False, filler=10_000)
    with upgrade.switch.change() as device:
        name = flash.get_name(build_copy_path(upgrade.package.sha256))
        flash.put_file(device, name, upgrade.package.path.read_bytes(), now=0)
        device["supervisors"][0]["flashFree"] = 15_000
    assert await upgrade.list_findings() == {}
    await upgrade.run()
    assert upgrade.status["phase"] == "Succeeded"


@pytest.mark.parametrize(
    ("listed", "booted", "running"),
    [
        ("17.09.04a.0.6", "17.9.4", "17.9.4"),
        ("17.09.04a.0.6", "17.9.4a", "17.09.04a.0.6"),
        ("17.15.01.0.2", "17.15.1a", "17.15.01.0.2"),
    ],
)
def test_a_release_with_a_letter_runs_only_once_it_has_booted(listed, booted, running):
    assert resolve_running(DeviceReading(InstallState(running=listed, booted=booted))) == running


def test_a_new_demand_of_the_worker_needs_a_preflight_check():
    source = "".join(Path(module.__file__).read_text() for module in (preconditions, start))
    demanded = set(re.findall(r'(?:ClaimDenial\(|fail_preflight\(\s*ctx, upgrade,)\s*"(\w+)"', source))
    checked = {reason for _, reason, _ in FINDINGS} | {"StandbyUnavailable", "DeviceWorkloadCheckFailed"}
    of_the_rollout = {
        *(
            "ClaimNotAllowed",
            "CommitNotAllowed",
            "ClaimHistoryLost",
            "UnavailableBudgetExhausted",
            "MaintenancePending",
        ),
        *("NetworkEvidenceAuthorityInvalid", "CampaignTargetFailed"),
        *("WorkloadGateUnavailable", "WorkloadCheckFailed", "WorkloadsRunning"),
    }
    after_the_start = {"RunningVersionChanged", "InstallNotConverged", "InstallTimeout", "PreparedReceiptInvalid"}
    assert demanded - checked == of_the_rollout | after_the_start
