"""The rollout and proposal pages of `gitops-ctl ui` in Chromium, on the system of `gitops-ctl demo rollout`."""

import shlex
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.upgrades.proposals.desired import APPROVAL
from gitops_ctl.lab.demo.repository import APPROVER
from gitops_ctl.lab.demo.rollout.repository import FIRST
from tests.support.devices.upgrades.demo_site import PAIR, planned_site
from tests.support.ui.browser import open_browser
from tests.support.ui.view import check_page, run_view

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.needs("gitea"), pytest.mark.timeout(600)]

ONE_CANARY = replace(FIRST, plan={"canaries": [{"name": "c9300", "devices": [PAIR[0]]}]})


async def test_the_shown_command_approves_a_rollout_and_the_open_page_follows_its_waves(tmp_path: Path) -> None:
    async with (
        planned_site(tmp_path, ONE_CANARY, PAIR) as site,
        run_view(kubeconfig=site.harness.cluster.kubeconfig, cwd=site.harness.git.checkout) as address,
        open_browser(tmp_path / "browser") as browser,
    ):
        demo = site.harness
        url = get_str(await demo.find_proposal(site.purpose(APPROVAL)), "status", "url")
        plan = get_str(await demo.get_rollout_status(FIRST.name), "frozenPlan", "hash")

        await browser.open(address)
        await check_page(browser, "overview-approval")
        assert await browser.read_texts(".task .badge") == ["ApprovalRequired"]
        assert await browser.read_texts(".task .step a") == [url]
        (command,) = await browser.read_texts(".task .command code")
        assert command == f"gitops-ctl rollout approve {FIRST.file} planHash={plan} --name {FIRST.name}"

        await browser.follow("Proposals")
        await check_page(browser, "proposals")
        assert {url, FIRST.file} <= set(await browser.read_texts(".proposal dd"))

        await browser.follow("Rollouts")
        await check_page(browser, "rollouts")
        (row,) = await browser.read_rows("main")
        assert (row["State"], row["To version"]) == ("AwaitingApproval", FIRST.version)

        await browser.follow(f"campus/{FIRST.name}")
        assert await browser.read_texts("#waves .bars rect") == []
        demo.run_cli(*shlex.split(command)[1:], code=EXIT_CHANGED, with_cluster=False)
        await demo.commit("Approve the plan", author=APPROVER)
        await browser.wait_until("document.querySelector('.task .badge')?.textContent === 'CanariesPassed'")
        await check_page(browser, "rollout")
        waves = await browser.read_texts("#waves :is(th, td.id)")
        assert [text.partition(",")[0] for text in waves] == [
            "canaries: 1 of 1 succeeded",
            PAIR[0],
            "wave 1: 0 of 1 succeeded",
            PAIR[1],
        ]
        assert "activates" in [title.partition(":")[0] for title in await browser.read_texts("#waves .bars rect")]
        (target,) = await browser.read_rows("#targets")
        assert (target["Device"], target["Waits for"]) == (PAIR[1], "CanariesPassed")
        assert await browser.read_texts(".command code") == [f"gitops-ctl rollout resume {FIRST.name} -n campus"]
