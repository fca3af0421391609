"""A rollout's later pull requests and activation windows, with a real forge and real processes.

What was sent is read from the switches' own records.
"""

from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import datetime, timedelta
from pathlib import Path

import pytest
import yaml

from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.upgrades.proposals.desired import ACTIVATION, APPROVAL, CONTROL, INVALIDATION
from gitops_ctl.lab.demo.repository import APPROVER, NETWORK
from gitops_ctl.lab.demo.rollout.repository import NAMESPACE
from tests.support.devices.upgrades.demo_site import ADMIN, PAIR, PREPARING, Site, planned_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.sampled(2), pytest.mark.timeout(900)]

RELOADING = replace(PREPARING, plan={**PREPARING.plan, "strategy": "Reload"})


@pytest.fixture
async def prepared_site(tmp_path: Path) -> AsyncIterator[Site]:
    async with planned_site(tmp_path, PREPARING, PAIR) as site:
        await site.prepare()
        yield site


def soon(site: Site, seconds: float) -> datetime:
    return (site.stage.clock.wall() + timedelta(seconds=seconds)).replace(microsecond=0)


def write_window(site: Site, begin: datetime) -> None:
    """By hand, into the block that the pull request brought."""
    ends = f"    notBefore: '{to_rfc3339(begin)}'\n    notAfter: '{to_rfc3339(begin + timedelta(hours=1))}'\n"
    site.harness.repository.replace(site.release.file, {"  activationApproval:\n": f"  activationApproval:\n{ends}"})


def first_call(site: Site, method: str) -> float:
    calls = (call for switch in site.switches.values() for call in switch.read()["mutations"])
    return min(float(call["at"]) for call in calls if call["method"] == method)


async def test_an_activation_that_is_merged_with_a_later_window_waits_for_it(prepared_site: Site) -> None:
    site, git = prepared_site, prepared_site.harness.git.run
    branch = get_str(await site.harness.wait_for_pull_request(site.purpose(ACTIVATION)), "status", "branch")
    git("fetch", "--quiet", "origin", branch)
    git("checkout", "--quiet", "--detach", "FETCH_HEAD")
    write_window(site, begin := soon(site, 45))
    site.harness.git.commit("Tonight", author=APPROVER)
    git("push", "--quiet", "origin", f"HEAD:{branch}")
    git("checkout", "--quiet", "main")
    # The controller leaves an edited pull request open, and Gitea does not always detect that it was merged.
    git("merge", "--quiet", "--no-ff", "-S", "-m", "Merge", f"origin/{branch}", author=APPROVER)
    await site.harness.push()
    await site.harness.wait_until_applied("the activation is applied")
    assert site.stage.clock.wall() < begin, "the merge came too late to show anything"
    await site.until_phases("Succeeded", ["Prepared"] * 2 + ["Succeeded"] * 2)
    await site.assert_each_is_upgraded_once(is_prepared=True)
    assert 0 <= first_call(site, "Activate") - begin.timestamp() < 30


async def test_an_activation_that_is_merged_without_a_window_is_held_until_one_is_signed(prepared_site: Site) -> None:
    site, harness = prepared_site, prepared_site.harness
    branch = get_str(await harness.wait_for_pull_request(site.purpose(ACTIVATION)), "status", "branch")
    harness.git.run("fetch", "--quiet", "origin", branch)
    harness.git.run("merge", "--quiet", "--no-ff", "-S", "-m", "Merge", "FETCH_HEAD", author=APPROVER)
    await harness.push()

    async def is_held() -> bool:
        return any(
            "notBefore" in get_str(item, "message") for item in get_objects(await harness.get_sync(), "status", "held")
        )

    await harness.wait_until("the rollout is held for its window", is_held)
    site.explain()
    site.assert_only_installed()
    write_window(site, soon(site, 0))
    await harness.commit("Now", author=APPROVER)
    await site.until_phases("Succeeded", ["Prepared"] * 2 + ["Succeeded"] * 2)
    await site.assert_each_is_upgraded_once(is_prepared=True)


async def test_an_invalidation_is_merged_after_a_second_person_agreed_to_its_content(prepared_site: Site) -> None:
    site = prepared_site
    await site.sign("cancel", "--reason", "another image", author=NETWORK)
    branch = get_str(await site.harness.wait_for_pull_request(site.purpose(INVALIDATION)), "status", "branch")
    site.harness.git.run("fetch", "--quiet", "origin", branch)
    proposed = site.stage.home / "proposed.yaml"
    proposed.write_text(site.harness.git.run("show", f"FETCH_HEAD:{site.release.file}"))
    change = ("--verb", "recover", "--path", site.release.file, "--result", str(proposed))
    site.harness.run_cli("consent", "change", *change, code=EXIT_CHANGED, with_cluster=False)
    await site.harness.commit("Agree to give the preparation up", author=ADMIN)
    await site.harness.wait_until_applied()
    await site.harness.merge(site.purpose(INVALIDATION), author=APPROVER)
    await site.until_phases("Cancelled", ["PreparedInvalidated"] * 2)
    site.assert_only_installed()


async def test_nothing_is_sent_before_the_maintenance_window_of_an_approved_plan(tmp_path: Path) -> None:
    begin = datetime.now().astimezone().replace(microsecond=0) + timedelta(seconds=120)
    window = {"notBefore": to_rfc3339(begin), "notAfter": to_rfc3339(begin + timedelta(hours=4))}
    release = replace(RELOADING, plan={**RELOADING.plan, "maintenanceWindow": window})
    async with planned_site(tmp_path, release, PAIR) as site:
        await site.approve()
        assert site.stage.clock.wall() < begin, "the approval came too late to show anything"
        site.explain()
        await site.assert_each_is_upgraded_once()
        assert 0 <= first_call(site, "Install") - begin.timestamp() < 30


async def test_a_pause_in_the_cluster_comes_to_git_by_a_pull_request_and_a_signed_resume_ends_it(
    tmp_path: Path,
) -> None:
    async with planned_site(tmp_path, RELOADING, PAIR) as site:
        path = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwarerollouts/{site.release.name}"
        me = "gitops-ctl:admin"
        control = {
            "revision": 1,
            "pause": True,
            "reason": "a storm",
            "requestedBy": me,
            "requestedAt": to_rfc3339(soon(site, 0)),
        }
        await site.harness.client.patch_merge(path, {"spec": {"control": control}}, manager="kubectl-patch")
        await site.harness.wait_for_pull_request(site.purpose(CONTROL))
        await site.harness.merge(site.purpose(CONTROL), author=NETWORK)
        written = yaml.safe_load((site.harness.git.checkout / site.release.file).read_text())
        assert written["spec"]["control"] == {"revision": 1, "pause": True, "reason": "a storm"}
        await site.sign("resume", "--reason", "calm again", author=NETWORK)

        async def is_made_anew() -> bool:
            return (
                get_str(await site.harness.find_proposal(site.purpose(APPROVAL)), "status", "baseCommit")
                == site.harness.head()
            )

        await site.harness.wait_until("the approval, which would conflict with the control, is made anew", is_made_anew)
        await site.approve()
        await site.assert_each_is_upgraded_once()
