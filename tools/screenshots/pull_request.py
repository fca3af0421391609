"""Capture the README's pull request on a real Gitea: an edit of a trunk that would cut a switch off."""

import asyncio
from pathlib import Path

from tests.support.git.forge.gitea import run_gitea
from tests.support.git.forge.pull_team import PullTeam, start_team, wait_for
from tests.support.ui.browser import open_browser

_SIZE = (1360, 1200)
_END_OF_DIFF = "return document.querySelector('.comment-body .language-diff').getBoundingClientRect().bottom + 32"
"""The picture ends after the change of the switch. The rest of the comment is about approvals."""
_TITLE = "Allow the printer VLAN to access-1"


def open_pull_request(team: PullTeam) -> int:
    """Overwrite the management VLAN on a trunk, and return the pull request once the controller has commented."""
    team.set_up({})
    team.protect_branch()
    author = team.junior
    author.enter("git pull --quiet && git switch -c printers")
    author.edit("data/devices/dist-1.nac.yaml", "- 20\n                      - 99", "- 20\n                      - 30")
    author.enter("gitops-ctl nac resolve . --write clusters/network/configs")
    author.enter(f"git commit -am '{_TITLE}' && git push -u origin printers")

    number = int(team.call(author, "POST", "/pulls", {"head": "printers", "base": "main", "title": _TITLE})["number"])
    wait_for(lambda: "outage" in str(team.call(author, "GET", f"/issues/{number}/comments")), True)
    wait_for(lambda: team.get_state(team.get_head(number), "check"), "pending")
    return number


async def save_conversation(url: str, directory: Path, picture: Path) -> None:
    async with open_browser(directory) as browser:
        # The temporary Gitea has its own CA.
        await browser.send_devtools("Security.setIgnoreCertificateErrors", ignore=True)
        await browser.resize(_SIZE)
        await browser.open(url)
        await browser.wait_until("document.querySelector('.comment-body iframe')?.offsetHeight > 100")  # the diagram
        await browser.save_screenshot(picture, height=await browser.evaluate(_END_OF_DIFF))


def capture_pull_request(directory: Path, picture: Path) -> None:
    with run_gitea(directory / "gitea") as gitea, start_team(gitea, directory) as team:
        number = open_pull_request(team)
        team.call(team.lead, "PATCH", "", {"private": False})  # the browser does not log in
        url = f"{gitea.url}/{team.repo.project}/pulls/{number}"
        asyncio.run(save_conversation(url, directory / "browser", picture))
