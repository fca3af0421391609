"""How an upgrade ends for each behaviour of a switch. Only a refused request is sent again."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.worker.network.rollout_requests import find_unsupported_call
from gitops_ctl.lab.simulators.iosxe.state import AUTO_ABORT_S, commit
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD

pytestmark = pytest.mark.ci


async def ended(harness, **run):
    await harness.grant()
    await harness.run(**run)
    return harness.status


def assert_settled(harness):
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert harness.journal.list_open_claims("edge-1-uid") == ()
    assert harness.maintenance.held == ""


async def test_D06_an_install_whose_answer_is_lost_goes_on_by_native_proof(build):
    harness = build()
    harness.switch.order("drop", on="Install:stored")
    status = await ended(harness)
    assert status["phase"] == "Succeeded", status
    assert harness.condition("Validated")["reason"] == "NativeInstallCorroborated"
    assert harness.mutations() == ["Install", "Activate", "Commit"]


@pytest.mark.slow
@pytest.mark.parametrize("place", ["Install", "Install:asked", "Install:content", "Install:end"])
async def test_an_interrupted_install_is_never_sent_again_and_fails_when_the_target_is_not_there(build, place):
    harness = build()
    harness.switch.order("drop", on=place)
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("Failed", "InstallInterrupted")
    assert harness.mutations() == (["Install"] if ":" in place else [])
    assert_settled(harness)


def on_the_standby(harness, act):
    """Do something when the install on the standby supervisor begins."""

    async def hear(method, when):
        installs = [item for item in harness.switch.read()["mutations"] if item["method"] == "Install"]
        if (method, when) == ("Install", "before") and len(installs) == 1:
            act()

    harness.on_call = hear


@pytest.mark.slow
@pytest.mark.parametrize("place", ["Install", "Install:asked", "Install:content", "Install:end"])
async def test_an_install_on_the_standby_that_is_interrupted_is_not_proven_by_that_on_the_first_supervisor(
    build, place
):
    harness = build(layout="individual")
    with harness.switch.change() as device:
        device["gnoi"]["copies"] = False
    await harness.grant()
    on_the_standby(harness, lambda: harness.switch.order("drop", on=place))
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "InstallInterrupted"), (
        harness.status
    )
    assert harness.stages == ["PrimaryInstall", "StandbyInstall"]
    assert "standbySupervisorInstalled" not in harness.status
    assert harness.switch.read()["gnoi"]["standbyVersions"] == []
    assert_settled(harness)


@pytest.mark.quick
async def test_an_install_on_the_standby_whose_response_is_lost_is_proven_by_what_both_supervisors_list(build):
    harness = build(layout="individual")
    with harness.switch.change() as device:
        device["gnoi"]["copies"] = False
    await harness.grant()
    on_the_standby(harness, lambda: harness.switch.order("drop", on="Install:stored"))
    await harness.run()
    assert harness.status["phase"] == "Succeeded", harness.status
    assert harness.condition("Validated")["reason"] == "NativeInstallCorroborated"
    assert [item["arguments"].get("standby") for item in harness.switch.read()["mutations"]] == [
        False,
        True,
        True,
        False,
    ]


@pytest.mark.slow
async def test_a_target_that_is_there_without_all_bytes_sent_proves_nothing(build):
    harness = build()
    harness.switch.order("store", on="Install:content", version=NEW)
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("Failed", "InstallOutcomeUnknown")
    assert harness.mutations() == ["Install"]
    assert harness.condition("DeviceMutationSettled") is None
    with harness.switch.change() as device:
        device["packages"] = [item for item in device["packages"] if item["version"] != NEW]
    await harness.run()
    assert_settled(harness)


@pytest.mark.slow
async def test_an_interrupted_install_is_observed_while_the_switch_is_busy_and_stays_unresolved_at_the_deadline(build):
    harness = build()

    async def busy(method, when):
        if (method, when) == ("Install", "before"):
            with harness.switch.change() as device:
                device["operation"] = {"kind": "add", "by": "somebody", "startedAt": 0}

    await harness.grant()
    harness.on_call = busy
    harness.switch.order("drop", on="Install")
    await harness.run(hours=0.5)
    assert harness.status["phase"] == "TransferInterrupted"
    await harness.run(hours=1)
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "InstallOutcomeUnknown")
    assert harness.condition("DeviceMutationSettled") is None
    with harness.switch.change() as device:
        device["operation"] = None
    await harness.run()
    assert_settled(harness)


async def test_a_refused_install_fails_with_the_word_of_the_switch(build):
    harness = build()
    harness.switch.order("answer", on="Install:asked", type="INTEGRITY_FAIL", detail="")
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("Failed", "InstallRefused")
    assert "INTEGRITY_FAIL" in status["message"]
    assert_settled(harness)


async def test_an_image_of_another_version_fails_the_validation(build):
    harness = build()
    harness.switch.order("validated", on="Install:stored", version=ODD)
    status = await ended(harness)
    assert status["phase"] == "ValidationFailed"
    assert ODD in status["message"]
    assert harness.mutations() == ["Install"]
    assert_settled(harness)


@pytest.mark.quick
async def test_a_switch_that_runs_the_target_already_succeeds_untouched(build):
    harness = build()
    with harness.switch.change() as device:
        device["running"] = device["committed"] = NEW
        device["packages"].append({"version": NEW, "state": "committed", "file": "", "addedAt": 0})
        for supervisor in device["supervisors"]:
            supervisor["running"] = NEW
    status = await ended(harness)
    assert status["phase"] == "Succeeded"
    assert harness.mutations() == []
    assert harness.downloads == 1  # for the image's own version


@pytest.mark.quick
async def test_a_standby_that_is_missing_fails_the_preflight(build):
    harness = build(layout="individual", standby="absent")
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("PreflightFailed", "StandbyUnavailable")
    assert harness.mutations() == []


@pytest.mark.quick
async def test_a_switch_without_the_service_fails_the_preflight_by_that_name(build):
    harness = build()
    harness.switch.order("error", on="Verify", code="UNIMPLEMENTED", times=1000)
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("PreflightFailed", "GnoiUnavailable")


@pytest.mark.quick
async def test_an_unfit_source_fails_with_its_own_reason_and_not_as_another_digest(build):
    harness = build()

    async def refuses(_method, _when):
        raise Refused("it is no image", code=ErrorCode.IMAGE_URL_REFUSED)

    await harness.grant()
    harness.on_download = refuses
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("PreflightFailed", "SourceUnreachable")


@pytest.mark.quick
async def test_a_switch_in_bundle_mode_fails_the_preflight(build):
    harness = build()
    with harness.switch.change() as device:
        device["mode"] = "bundle"
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("PreflightFailed", "NotInstallMode")


async def test_a_switch_that_does_not_answer_is_tried_again_until_the_time_to_get_ready_is_over(build):
    harness = build()
    await harness.grant()
    harness.gnoi.away.add("edge-1:9339")
    await harness.run(hours=0.5)
    assert harness.status["phase"] == "Resolving"
    await harness.run(hours=1)
    assert (harness.status["phase"], harness.status["failureReason"]) == ("PreflightFailed", "GnoiUnavailable")
    assert harness.mutations() == []


@pytest.mark.quick
async def test_an_image_with_another_digest_is_not_downloaded_again(build):
    harness = build()
    harness.package.path.write_bytes(harness.package.path.read_bytes() + b"x")
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("PreflightFailed", "SourceDigestMismatch")
    assert harness.downloads == 1


@pytest.mark.slow
@pytest.mark.parametrize("layout", ["whole", "individual"])
async def test_two_supervisors_are_upgraded_in_the_order_that_the_switch_asks_for(build, layout):
    harness = build(layout=layout)
    status = await ended(harness)
    assert status["phase"] == "Succeeded", status
    methods = [(item["method"], item["arguments"].get("standby", False)) for item in harness.switch.read()["mutations"]]
    one, both = [("Install", False), ("Activate", False)], [("Install", False), ("Install", True)]
    assert methods == (one if layout == "whole" else [*both, ("Activate", True), ("Activate", False)])


async def test_D06_an_activation_whose_reply_is_lost_is_observed(build):
    harness = build()
    harness.switch.order("drop", on="Activate:done")
    status = await ended(harness)
    assert status["phase"] == "Succeeded"
    assert harness.condition("Activated")["reason"] == "ActivationRecorded"
    assert harness.mutations() == ["Install", "Activate", "Commit"]


async def test_an_activation_that_never_arrived_ends_on_the_version_from_before(build):
    harness = build()
    harness.switch.order("drop", on="Activate")
    status = await ended(harness)
    assert (status["phase"], status["runningVersion"]) == ("RolledBack", OLD)
    assert harness.mutations() == ["Install", "Activate"]
    assert_settled(harness)


@pytest.mark.parametrize(("call", "reason"), [("Install", "InstallUnsupported"), ("Activate", "ActivationUnsupported")])
async def test_a_call_that_the_switch_does_not_have_is_recorded_for_the_version_that_runs(build, call, reason):
    harness = build()
    harness.switch.order("error", on=call, code="UNIMPLEMENTED")
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("Failed", reason)
    assert_settled(harness)
    upgrade, running = harness.upgrade(), harness.switch.read()["running"]
    assert f"{OLD} does not support OS.{call}" in find_unsupported_call("edge-1-uid", running, [upgrade])
    assert find_unsupported_call("edge-1-uid", NEW, [upgrade]) == ""
    assert find_unsupported_call("edge-2-uid", running, [upgrade]) == ""
    assert find_unsupported_call("edge-1-uid", "", [upgrade]) == ""


@pytest.mark.quick
async def test_a_refused_activation_fails(build):
    harness = build()

    async def forget(method, when):
        if (method, when) == ("Activate", "before"):
            with harness.switch.change() as device:
                device["packages"] = [item for item in device["packages"] if item["version"] != NEW]

    await harness.grant()
    harness.on_call = forget
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "ActivationRefused")
    assert_settled(harness)


async def test_a_long_reboot_times_out_unresolved_and_is_committed_when_the_switch_is_back(build):
    harness = build()

    async def die(method, when):
        if (method, when) == ("Activate", "after"):
            harness.gnoi.away.add("edge-1:9339")
            harness.netconf.away.add("edge-1")

    await harness.grant()
    harness.on_call = die
    await harness.run(hours=1.5)
    assert harness.status["phase"] == "RebootTimeout"
    assert harness.condition("DeviceMutationSettled") is None
    harness.gnoi.away.clear()
    harness.netconf.away.clear()
    await harness.run(hours=AUTO_ABORT_S / 3600 + 1)
    assert harness.status["phase"] == "RebootTimeout"
    assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert harness.status["runningVersion"] == NEW
    assert_settled(harness)


@pytest.mark.slow
@pytest.mark.parametrize("how", ["message", "silent"])
async def test_a_switch_that_goes_back_automatically_is_rolled_back_without_a_request(build, how):
    harness = build(failing=[NEW], bootFails=how)
    status = await ended(harness)
    assert (status["phase"], status["runningVersion"]) == ("RolledBack", OLD)
    assert harness.mutations() == ["Install", "Activate"]
    assert_settled(harness)


@pytest.mark.slow
@pytest.mark.parametrize("effect", ["drop-before", "drop-after"])
async def test_D06_a_lost_reply_to_the_commit_is_settled_by_observation(build, effect):
    harness = build()
    harness.switch.fault(effect, on="install-commit")
    status = await ended(harness)
    assert harness.mutations() == ["Install", "Activate", *(["Commit"] if effect == "drop-after" else [])]
    assert_settled(harness)
    if effect == "drop-after":
        assert status["phase"] == "Succeeded"
    else:
        assert (status["phase"], status["failureReason"]) == ("Failed", "CommitNotObserved")
        assert status["runningVersion"] == OLD


async def test_a_commit_that_takes_its_time_is_waited_for(build):
    harness = build()
    harness.switch.fault("slow", on="install-commit", seconds=240)
    status = await ended(harness)
    assert status["phase"] == "Succeeded"
    assert status["installCommit"]["observedAt"] > status["installCommit"]["requestedAt"]


@pytest.mark.slow
async def test_a_commit_that_is_always_refused_fails(build):
    harness = build()
    harness.switch.fault("error", on="install-commit", errors=[{"tag": "operation-failed", "message": "no"}], times=99)
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("Failed", "CommitNotObserved")
    assert_settled(harness)


async def test_the_refusal_of_a_commit_reaches_the_status_with_what_avoids_the_reload(build):
    harness = build()
    harness.switch.fault(
        "error", on="install-commit", errors=[{"tag": "operation-failed", "message": "flash is locked"}], times=99
    )
    await harness.grant()
    for hours, phase in ((0.3, "Verifying"), (0.5, "Failed")):
        await harness.run(hours=hours)
        assert harness.status["phase"] == phase
        assert "flash is locked" in harness.status["message"]
        assert "run `install commit`" in harness.status["message"]
    assert harness.condition("CommitAccepted")["reason"] == "CommitRefused"


async def test_a_long_answer_of_the_switch_is_cut_to_what_the_status_takes(build):
    harness = build()
    harness.switch.fault(
        "error", on="install-commit", errors=[{"tag": "operation-failed", "message": "x" * 900}] * 20, times=99
    )
    await harness.grant()
    await harness.run(hours=0.3)
    assert "run `install commit`" in harness.status["message"]
    assert harness.status["message"].endswith("…")


async def test_a_commit_by_hand_makes_good_for_one_that_got_no_answer(build):
    harness = build()
    harness.switch.fault("drop-before", on="install-commit")
    await harness.grant()
    await harness.run(hours=0.3)
    assert harness.condition("CommitAccepted")["reason"] == "CommitUnanswered"
    with harness.switch.change() as device:
        commit(device)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


async def test_a_switch_that_needs_no_commit_gets_none(build):
    harness = build()
    with harness.switch.change() as device:
        device["autoAbortSeconds"] = 0
    status = await ended(harness)
    assert status["phase"] == "Succeeded"
    assert harness.mutations() == ["Install", "Activate"]
    assert "requestedAt" not in status["installCommit"]


def into(harness, version):
    """The switch boots another version than the one that was asked for."""

    async def boot(method, when):
        if (method, when) != ("Activate", "after") or harness.mutations().count("Activate") > 1:
            return
        with harness.switch.change() as device:
            device["packages"].append({"version": version, "state": "added", "file": "", "addedAt": 0})
            device["gnoi"]["reboot"]["into"] = version

    return boot


@pytest.mark.quick
async def test_a_third_version_is_left_by_a_rollback_with_its_own_claim(build):
    harness = build()
    await harness.grant()
    harness.on_call = into(harness, ODD)
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("RolledBack", OLD)
    assert harness.stages == ["PrimaryActivation", "PrimaryInstall", "RollbackActivation"]
    assert [item["arguments"].get("version") for item in harness.switch.read()["mutations"]] == ["17.18.03", NEW, OLD]
    assert_settled(harness)


async def test_D05_a_rollback_begins_after_the_deadline_of_the_activation_and_has_its_own(build):
    harness = build()
    await harness.grant()
    boot = into(harness, ODD)

    async def and_block(method, when):
        await boot(method, when)
        if (method, when) == ("Activate", "after"):
            harness.pod("app", "edge-1")

    harness.on_call = and_block
    await harness.run(hours=1)
    assert (harness.status["runningVersion"], harness.mutations()) == (ODD, ["Install", "Activate"])
    harness.on_call = None
    harness.pod("app", "edge-1", phase="Succeeded")
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("RolledBack", OLD)
    assert harness.status["rollbackStartTime"] > harness.status["activationControlStartTime"]
    assert_settled(harness)


async def test_without_rollback_a_third_version_fails_the_upgrade(build):
    harness = build(plan={"rollbackOnFailure": False})
    await harness.grant()
    harness.on_call = into(harness, ODD)
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "WrongVersion")
    assert harness.mutations() == ["Install", "Activate"]


@pytest.mark.quick
async def test_without_a_reboot_the_upgrade_ends_staged(build):
    harness = build()
    harness.strategy = "NoReboot"
    status = await ended(harness)
    assert status["phase"] == "StagedForNextBoot", status
    assert status["noRebootActivationAccepted"] is True
    assert status["runningVersion"] == OLD
    assert_settled(harness)


async def test_a_switch_that_reboots_although_it_should_not_is_verified_like_any_other(build):
    harness = build(ignoreNoReboot=True)
    harness.strategy = "NoReboot"
    status = await ended(harness)
    assert (status["phase"], status["runningVersion"]) == ("Succeeded", NEW)


async def test_a_staging_without_a_response_holds_the_device_until_the_reboot_timeout(build):
    harness = build(plan={"rebootTimeoutSeconds": 7200})
    harness.strategy = "NoReboot"
    harness.switch.order("drop", on="Activate:done")
    assert (await ended(harness, hours=1.5))["phase"] == "Verifying"
    assert harness.maintenance.held
    await harness.run()
    assert (harness.status["phase"], harness.mutations()) == ("StagedForNextBoot", ["Install", "Activate"])
    assert_settled(harness)


@pytest.mark.quick
async def test_supervisors_that_are_activated_one_by_one_are_not_staged(build):
    harness = build(layout="individual")
    harness.strategy = "NoReboot"
    status = await ended(harness)
    assert (status["phase"], status["failureReason"]) == ("PreflightFailed", "StrategyUnsupported")
    assert harness.mutations() == []
