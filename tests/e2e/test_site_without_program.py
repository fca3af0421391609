"""On `lab site`, a team changes the switches with only a browser, Git and kubectl."""

import asyncio
import json
import os
import re
from pathlib import Path

import pytest

from tests.e2e.test_site_tutorial import FORGE, start_site
from tests.support.git.forge.pull_team import wait_for
from tests.support.ui.browser import open_browser

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.needs("gitea"), pytest.mark.timeout(900)]

DATA = "network/data/access.nac.yaml"
VOICE = "            - {id: 20, name: voice}\n"
CHECK = "gitops-ctl/check"


async def log_in(browser, forge, login):
    name, _, password = login.partition(":")
    await browser.send_devtools("Network.clearBrowserCookies")
    await browser.open(f"{forge.rsplit('/', 2)[0]}/user/login")
    await browser.type("#user_name", name)
    await browser.type("#password", f"{password}\n")
    await browser.wait_until("!location.pathname.includes('login')")


async def reload_until(browser, url, selector, text=""):
    async with asyncio.timeout(150):
        while True:
            await browser.open(url)
            if any(text in found for found in await browser.read_texts(selector)):
                return
            await asyncio.sleep(1)  # each load costs the forge and the browser much CPU


async def press(browser, text):
    """Click the last button with this text. The first one of a form often only opens it."""
    await browser.click(f"(//button[contains(normalize-space(), '{text}')])[last()]", using="xpath")


async def add_vlan_in_browser(directory, variables):
    forge = variables["FORGE"]
    async with open_browser(directory) as browser:
        await browser.send_devtools("Security.setIgnoreCertificateErrors", ignore=True)
        await log_in(browser, forge, variables["AUTHOR"])
        await browser.open(f"{forge}/_edit/main/{DATA}")
        await browser.wait_until("window.codeEditors?.length")
        script = "const [editor] = window.codeEditors; editor.setValue(editor.getValue().replace(...arguments))"
        await browser.evaluate(script, VOICE, f"{VOICE}            - {{id: 40, name: cameras}}\n")
        await browser.evaluate("document.querySelector('[value=commit-to-new-branch]').click()")
        await browser.click("#commit-button")
        await browser.wait_until("location.pathname.includes('/compare/') && document.readyState == 'complete'")
        await browser.click("button.show-form, button.show-panel")
        await press(browser, "Create Pull Request")
        await browser.wait_until("location.pathname.endsWith('/pulls/1')")

        pull = f"{forge}/pulls/1"
        await reload_until(browser, pull, ".comment-body", "cameras")
        await log_in(browser, forge, variables["APPROVER"])
        await reload_until(browser, f"{pull}/files", ".diff-file-name", "access-a1.yaml")
        await browser.click(".js-btn-review")
        await browser.click("button[value=approve]")
        await reload_until(browser, pull, ".comment-body", "ready to merge")
        await reload_until(browser, pull, ".commit-status-header", "All checks were successful")
        await browser.wait_until("document.querySelector('.merge-button')")
        await browser.click(".merge-button button")
        await browser.click("form[action$='/merge'] button[type=submit]")
        # Loading the page again would cancel the request of that form.
        await browser.wait_until("document.querySelector('.issue-state-label')?.textContent.includes('Merged')")


def wait_for_delivery(reader):
    reader.type("git switch main && git pull")
    wait = "kubectl wait gitsource/network --timeout=3m --for="
    reader.type(wait + "jsonpath='{.status.accepted.revision}'=$(git rev-parse HEAD)")
    reader.type(wait + "condition=Delivered")


def call_forge(reader, who, path, body):
    return reader.terminal.enter(f"""{FORGE}; forge "${who}" {path} '{json.dumps(body)}'""")


def open_pull(reader, branch):
    """Push the edit, open its pull request, and wait until the controller has completed it."""
    reader.type(f"git switch -c {branch} && git commit -am {branch} && git push -u origin {branch}")
    reader.open_pull(branch)


def read_check(reader):
    head = reader.read_forge(f"pulls/{reader.pull}")["head"]["sha"]
    statuses = reader.read_forge(f"commits/{head}/status")["statuses"] or ()
    return next(((item["status"], item["description"]) for item in statuses if item["context"] == CHECK), ("", ""))


def approve(reader):
    call_forge(reader, "APPROVER", f"pulls/{reader.pull}/reviews", {"event": "APPROVED"})


def merge(reader):
    wait_for(lambda: read_check(reader)[0], "success")
    wait_for(lambda: call_forge(reader, "APPROVER", f"pulls/{reader.pull}/merge", {"Do": "merge"}), "")
    wait_for_delivery(reader)


def test_a_web_edit_a_plain_commit_and_an_outage_with_its_consent_reach_the_switches(tmp_path):
    with start_site(tmp_path) as reader:
        terminal = reader.terminal
        folders = terminal.environment["PATH"].split(os.pathsep)
        terminal.environment["PATH"] = os.pathsep.join(
            item for item in folders if not Path(item, "gitops-ctl").exists()
        )
        terminal.enter("rm .git/hooks/pre-commit")
        terminal.enter("command -v gitops-ctl", code=1)

        asyncio.run(add_vlan_in_browser(tmp_path / "browser", terminal.environment))
        wait_for_delivery(reader)
        assert all("name cameras" in text for text in reader.read_switches())

        reader.edit(DATA, f" {VOICE}+            - {{id: 30, name: printers}}\n")
        open_pull(reader, "printers")
        approve(reader)
        merge(reader)
        assert all("name printers" in text for text in reader.read_switches())

        # The phones lose their VLAN. An approval alone does not let that through.
        reader.edit(DATA, f"-{VOICE}")
        open_pull(reader, "no-voice")
        approve(reader)
        wait_for(lambda: "an outage needs a consent" in read_check(reader)[1], True)
        (patch,) = re.findall(r"(?s)```diff\n(--- .*?)\n```", reader.read_comment())
        (terminal.directory.parent / "consent.patch").write_text(patch)
        reader.type(
            "git pull && git apply ../consent.patch && rm ../consent.patch && git commit -am Consent && git push"
        )

        reader.wait_for_comment()
        approve(reader)
        merge(reader)
        assert not any("name voice" in text for text in reader.read_switches())
