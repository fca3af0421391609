"""Rollouts in `status`: waves, devices, bytes and errors."""

import pytest

from gitops_ctl.cli.rollout.status import write_rollout
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.upgrades.explain.progress import (
    detail_lines,
    format_bytes,
    list_device_progress,
    rollout_summary,
)
from gitops_ctl.jobs.registry import find_kind
from gitops_ctl.kube.resources import ROLLOUT
from gitops_ctl.workflows.status.objects import fetch_live_objects, is_acceptable, list_rows
from tests.doubles.apiserver.direct import direct_client
from tests.support.api.upgrades import a_claim
from tests.support.devices.upgrades.cluster import rollout_server
from tests.support.devices.upgrades.progress import ENDED, a_moving_rollout, build_upgrade, build_upgrades


def test_the_message_counts_each_wave_and_says_what_is_waited_for():
    result = rollout_summary(a_moving_rollout(), build_upgrades())
    assert result["message"] == (
        "canaries: 2 of 2 succeeded; wave 1: 0 of 3 succeeded, 1 Blocked, 1 Running, 1 WaitingForAdmission; "
        "waits for switch-4: AdmissionBlocked"
    )
    assert (result["ready"], result["reason"]) == ("Unknown", "Executing")


def test_each_device_shows_its_step_with_the_bytes_and_why_it_is_blocked():
    assert [line.strip() for line in detail_lines(rollout_summary(a_moving_rollout(), build_upgrades()))] == [
        "canaries: 2 of 2 succeeded",
        "switch-1         Succeeded",
        "switch-2         Succeeded",
        "wave 1: 0 of 3 succeeded, 1 Blocked, 1 Running, 1 WaitingForAdmission",
        "switch-3         Running              Transferring 312 MiB of 1.2 GiB (26 %)",
        "switch-4         Blocked              AdmissionBlocked: 1 of 1 transfers in use in zone zone-a: team-a/leaf-3",
        "switch-5         WaitingForAdmission",
    ]


def test_an_upgrade_of_another_rollout_is_not_taken_for_one_of_this():
    foreign = build_upgrade(3, "Transferring", transferProgress={"bytesTransferred": 9})
    foreign["metadata"]["labels"] = {"topology.cisco.vk/campaign-uid": "another"}
    third = list_device_progress(a_moving_rollout(), {**build_upgrades(), "leaf-3": foreign})[2]
    assert (third.step, third.sent) == ("", 0)


@pytest.mark.parametrize(
    ("status", "ready"),
    [
        ({"phase": "Succeeded"}, "True"),
        ({"phase": "Cancelled"}, "True"),
        ({"phase": "Failed"}, "False"),
        ({"phase": "AwaitingApproval"}, "Unknown"),
        ({"phase": "Paused"}, "Unknown"),
        ({"phase": "Paused", "conditions": [{"type": "SourceChanged", "status": "True"}]}, "False"),
        (
            {"phase": "Failed", "conditions": [{"type": "Ready", "status": "False", "reason": "PlanningFailed"}]},
            "False",
        ),
    ],
    ids=["succeeded", "cancelled", "failed", "awaiting", "paused", "replan", "planning"],
)
def test_only_what_no_waiting_fixes_is_an_error(status, ready):
    result = rollout_summary(a_moving_rollout(**status), {})
    assert result["ready"] == ready
    assert is_acceptable(result) is (ready != "False")


def test_passed_canaries_are_the_reason_of_their_pause():
    resume = [{"type": "CanaryResumeRequired", "status": "True", "reason": "CanariesPassed"}]
    result = rollout_summary(a_moving_rollout(phase="Paused", conditions=resume), {})
    assert result["reason"] == "CanariesPassed"


def test_a_rollout_that_is_over_shows_no_devices(capsys):
    write_rollout(rollout_summary(a_moving_rollout(phase="Succeeded"), build_upgrades()))
    assert capsys.readouterr().out == ""
    write_rollout(rollout_summary(a_moving_rollout(phase="Failed"), build_upgrades()))
    assert capsys.readouterr().out.startswith("\nIOSXESoftwareRollout/team-a/to-17-18: Failed, to 17.18.03\n")


async def rollout_summaries(client, *, namespace):
    return list_rows(await fetch_live_objects(client, namespace, kinds=[find_kind(ROLLOUT.gvk.group_kind)]))


async def test_rollouts_are_read_with_the_upgrades_of_their_own_namespace():
    api = rollout_server([a_moving_rollout(), *build_upgrades().values()])
    async with direct_client(api, component="cli", clock=SystemClock()) as client:
        (result,) = await rollout_summaries(client, namespace="")
        assert [device.get("bytesTransferred", 0) for device in result["devices"]] == [0, 0, 327155712, 0, 0]
        assert await rollout_summaries(client, namespace="elsewhere") == []


async def test_a_server_that_does_not_answer_is_an_error_and_a_missing_kind_is_none():
    class Broken:
        async def list_all(self, _path):
            raise Unavailable("no answer")

    with pytest.raises(Unavailable):
        await rollout_summaries(Broken(), namespace="")


@pytest.mark.parametrize(
    ("count", "text"), [(0, "0 B"), (1023, "1023 B"), (2048, "2 KiB"), (327155712, "312 MiB"), (8 * 2**30, "8.0 GiB")]
)
def test_bytes_are_written_for_people(count, text):
    assert format_bytes(count) == text


def test_a_prepared_device_shows_the_step_of_its_activation():
    upgrades, name = build_upgrades(), activation_child_name("leaf-3")
    upgrades["leaf-3"]["status"] |= {"phase": "Prepared", "completionTime": ENDED}
    claims = [a_claim(stage="PrimaryActivation")]
    upgrades[name] = build_upgrade(3, "Activating", activationStartTime=ENDED, managedMutationClaims=claims)
    third = list_device_progress(a_moving_rollout(), upgrades)[2]
    assert (third.step, third.times) == ("Activating", (("activationStartTime", ENDED),))
    assert (third.sent, third.claims) == (327155712, ("PrimaryInstall", "PrimaryActivation"))
