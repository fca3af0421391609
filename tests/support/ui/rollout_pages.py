"""What the pages of `gitops-ctl ui` must show in Chromium during the first rollout of `gitops-ctl demo rollout`."""

import shlex
from collections.abc import Sequence

from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.upgrades.proposals.desired import APPROVAL
from gitops_ctl.lab.demo.rollout.environment import RolloutDriver
from gitops_ctl.lab.demo.rollout.repository import FIRST, NAMESPACE
from tests.support.ui.browser import Browser
from tests.support.ui.view import check_page


async def check_pages_before_approval(demo: RolloutDriver, browser: Browser, address: str) -> None:
    """This leaves the page of the rollout open."""
    url = get_str(await demo.find_proposal(f"{APPROVAL}/{NAMESPACE}/{FIRST.name}"), "status", "url")
    plan = get_str(await demo.get_rollout_status(FIRST.name), "frozenPlan", "hash")

    await browser.open(address)
    await check_page(browser, "overview-approval")
    assert await browser.read_texts(".task .badge") == ["ApprovalRequired"]
    assert await browser.read_texts(".task .step a") == [url]
    (command,) = await browser.read_texts(".task .command code")
    assert command == f"gitops-ctl rollout approve {FIRST.file} planHash={plan} --name {FIRST.name}"

    # The command makes the same edit as the pull request, whose merge is the next step of the demo.
    demo.run_cli(*shlex.split(command)[1:], code=EXIT_CHANGED, with_cluster=False)
    changed = [line for line in demo.git.run("diff", "--unified=0").splitlines() if line.startswith(("+ ", "- "))]
    assert changed == ["+  approval:", f"+    planHash: {plan}"]
    demo.git.run("restore", FIRST.file)

    await browser.follow("Proposals")
    await check_page(browser, "proposals")
    assert {url, FIRST.file} <= set(await browser.read_texts(".proposal dd"))

    await browser.follow("Rollouts")
    await check_page(browser, "rollouts")
    (row,) = await browser.read_rows("main")
    assert (row["State"], row["To version"]) == ("AwaitingApproval", FIRST.version)

    await browser.follow(f"{NAMESPACE}/{FIRST.name}")
    assert await browser.read_texts("#waves .bars rect") == []


async def check_page_after_canaries(browser: Browser, *, canaries: Sequence[str], rest: Sequence[str]) -> None:
    """The open page has followed the rollout without being loaded again."""
    await browser.wait_until("document.querySelector('.task .badge')?.textContent === 'CanariesPassed'")
    await check_page(browser, "rollout")

    waves = await browser.read_texts("#waves :is(th, td.id)")
    assert [text.partition(",")[0] for text in waves] == [
        f"canaries: {len(canaries)} of {len(canaries)} succeeded",
        *canaries,
        f"wave 1: 0 of {len(rest)} succeeded",
        *rest,
    ]
    assert "activates" in [title.partition(":")[0] for title in await browser.read_texts("#waves .bars rect")]

    targets = [(row["Device"], row["Waits for"]) for row in await browser.read_rows("#targets")]
    assert targets == [(name, "CanariesPassed") for name in rest]
    assert await browser.read_texts(".command code") == [f"gitops-ctl rollout resume {FIRST.name} -n {NAMESPACE}"]
