"""A rollout's Proposals are created, updated and withdrawn."""

from typing import Any

import pytest
import yaml

from gitops_ctl.api.base import parse
from gitops_ctl.api.gitops.proposal import Proposal
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.git.forge.file_edits import apply_edits, parse_edits
from tests.support.devices.nodes.objects import NAMESPACE
from tests.support.devices.upgrades.harness import NAME, ROLLOUT, RolloutHarness, with_rollout_harness
from tests.support.devices.upgrades.revision import FILE

pytestmark = pytest.mark.ci


async def proposed(harness: RolloutHarness, purpose: str, *, timeout_s: float = 60.0) -> Any:
    """The proposal for a purpose, once it asks for something."""

    async def is_there() -> bool:
        return bool((await harness.proposals()).get(purpose, {}).get("spec", {}).get("changes"))

    await harness.until(is_there, what=f"a proposal of {purpose}", timeout_s=timeout_s)
    return (await harness.proposals())[purpose]


async def taken_back(harness: RolloutHarness, purpose: str) -> None:
    async def is_back() -> bool:
        return not (await harness.proposals())[purpose]["spec"].get("changes")

    await harness.until(is_back, what=f"{purpose} is taken back", timeout_s=60.0)


def why(obj: Any) -> str:
    return str(obj["metadata"]["annotations"]["gitops-ctl.dev/why"])


def merged(harness: RolloutHarness, obj: Any) -> bytes:
    """The file as it is after a merge."""
    spec = parse(Proposal, obj).spec
    result = apply_edits(lambda path: (0o100644, harness.git.data) if path == FILE else None, parse_edits(spec.changes))
    return result.files[FILE][1]


@pytest.mark.slow
def test_a_plan_is_put_before_its_approvers_and_the_proposal_goes_with_the_approval() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1", "access-2")
        harness.upgrade_workers.results["access-2"] = "Failed"
        await harness.request()
        plan = (await harness.reaches("AwaitingApproval"))["frozenPlan"]
        obj = await proposed(harness, "rollout-approval")
        assert obj["metadata"]["name"] == f"{NAME}-approval"
        assert obj["metadata"]["ownerReferences"][0]["kind"] == "IOSXESoftwareRollout"
        assert obj["spec"]["reason"] == f"rollout-approval/{NAMESPACE}/{NAME}"
        text = why(obj)
        assert "canary: access-1 17.12.4 -> 17.18.03" in text
        assert "wave 1: access-2" in text
        assert "preflight Failed (FlashSpace: 2048 bytes free, 1000000 needed)" in text
        assert text.index("access-1") < text.index("access-2")
        assert plan["hash"] in text
        assert "epoch 1" in text
        harness.upgrade_workers.results.clear()

        async def is_newer() -> bool:
            return "preflight Failed" not in why((await harness.proposals())["rollout-approval"])

        await harness.until(is_newer, what="the text follows the preflight", timeout_s=60.0)
        assert b"\n  approval:\n    planHash: " in merged(harness, obj)
        await harness.approve()
        await taken_back(harness, "rollout-approval")

    with_rollout_harness(scenario)


@pytest.mark.slow
def test_a_missing_preflight_is_waited_for_one_interval_and_no_longer() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        harness.intervals = RolloutIntervals(resync_s=86400.0, preflight_s=300.0)
        harness.upgrade_workers.checks = False
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        await harness.reaches("AwaitingApproval")
        await harness.clock.sleep(200.0)
        assert await harness.proposals() == {}
        assert "preflight not run yet" in why(await proposed(harness, "rollout-approval", timeout_s=150.0))

    with_rollout_harness(scenario)


def test_a_pause_in_the_cluster_is_brought_back_to_git() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        harness.git.tree["spec"]["control"] = {"revision": 0}
        await harness.request()
        await harness.reaches("AwaitingApproval")
        control: Any = {"revision": 1, "pause": True, "reason": "noise on the uplink"}
        control |= {"requestedBy": "operator", "requestedAt": "2026-01-01T09:00:00Z"}
        await harness.admin.patch_merge(ROLLOUT, {"spec": {"control": control}}, manager="operator")
        obj = await proposed(harness, "rollout-control")
        after = merged(harness, obj)
        assert b"noise on the uplink" in after
        assert b"operator" not in after
        assert "revision 1" in why(obj)
        harness.git.tree["spec"]["control"] = {"revision": 1, "pause": True, "reason": "noise on the uplink"}
        harness.git.accept()
        await taken_back(harness, "rollout-control")

    with_rollout_harness(scenario)


def test_a_pause_after_the_canaries_is_ended_by_a_proposal_that_shows_them() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1", "access-2")
        del harness.git.tree["spec"]["plan"]["pauseAfterCanary"]
        await harness.request()
        await harness.reaches("AwaitingApproval")
        await harness.approve()

        obj = await proposed(harness, "rollout-resume", timeout_s=900.0)
        assert "Canary access-1 (c9300): Succeeded" in why(obj)
        assert "Warning" not in why(obj)

        harness.git.tree["spec"]["control"] = yaml.safe_load(merged(harness, obj))["spec"]["control"]
        harness.git.who["/spec/control"] = ("control", "change-approver")
        await harness.request()
        await harness.reaches("Succeeded")
        await taken_back(harness, "rollout-resume")

    with_rollout_harness(scenario)


def test_a_proposal_that_someone_deletes_comes_back_while_it_is_needed() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        harness.intervals = RolloutIntervals(resync_s=86400.0)
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        await harness.reaches("AwaitingApproval")
        obj = await proposed(harness, "rollout-approval")
        await harness.admin.delete(f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{NAMESPACE}/proposals/{NAME}-approval")
        again = await proposed(harness, "rollout-approval")
        assert again["metadata"]["uid"] != obj["metadata"]["uid"]
        assert again["spec"] == obj["spec"]

    with_rollout_harness(scenario)


@pytest.mark.quick
def test_guarantee_08_a_proposal_that_says_what_it_should_is_not_written_again() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        await harness.reaches("AwaitingApproval")
        before = await proposed(harness, "rollout-approval")
        harness.writes.clear()
        await harness.clock.sleep(120.0)
        assert not [call for call in harness.writes if "proposals" in call.path]
        assert (await harness.proposals())["rollout-approval"] == before

    with_rollout_harness(scenario)
