"""Each example of the manual is committed and reverted, with the rights and the trust policy that the imports write.

The API server, the manager, the workers and the commands are real. The outside systems are simulated.
"""

import asyncio
import re

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from tests.support.manual.examples import EXAMPLES
from tests.support.manual.sites import open_job_site
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

UPGRADES = "devices.upgrades"


def write_example(site, example):
    text = example.read()
    for shown, real in site.replaced.items():
        text = text.replace(shown, real)
    assert "images.example.net" not in text

    if not example.file:
        site.terminal.enter(text.splitlines()[0].removeprefix("$ "), code=None)
    elif (site.terminal.directory / example.file).exists():
        site.merge(example.file, yaml.safe_load(text))
    else:
        (site.terminal.directory / example.file).write_text(text)


def wait_for_plan(site, name):
    """Return the hash of a rollout's plan, once it waits for its approval."""

    def read_hash():
        shown = site.terminal.run("explain", "rollout", name, "-o", "json", code=None).out
        found = re.search(r"planHash=(sha256:\w+)", shown)
        return found and "the preflight is done on 1 of 1" in shown and "failed" not in shown and found[1]

    return block_until(read_hash, timeout_s=45, what=f"{name} waits for its approval")


def carry_out_upgrade(site, example):
    """Wait for the plan. An edit of it must be refused. Then approve and follow it, if the example is to change a switch."""
    path = site.terminal.directory / example.file
    text = path.read_text()
    plan_hash = wait_for_plan(site, yaml.safe_load(text)["metadata"]["name"])

    path.write_text(text.replace("targetVersion: 17.18.03", "targetVersion: 17.18.04"))
    assert ErrorCode.APPLY_REFUSED.label in site.terminal.run("plan", code=1).err
    path.write_text(text)
    if example.changes_nothing:
        return

    site.terminal.run("rollout", "approve", example.file, f"planHash={plan_hash}", code=2)
    site.commit("Approve the upgrade")
    site.follow()


def list_changed(before, after):
    return {name for name in before.keys() | after.keys() if before.get(name) != after.get(name)}


def list_staying(preview, names):
    """Return those of the outside system's objects that the preview of a revert says stay."""
    if "Each keeps its release" in preview:
        return {name for name in names if name.endswith(" release")}
    return set(re.findall(r"(?m)^ *= (.+?) \(stays", preview))


def commit_and_revert(site, example):
    before = site.read_outside()
    start = site.terminal.enter("git rev-parse HEAD").strip()

    write_example(site, example)
    assert "gitops-ctl rights" not in site.commit(f"Try the example {example.name}")
    if example.job == UPGRADES:
        carry_out_upgrade(site, example)
    else:
        site.follow()
    assert bool(list_changed(before, site.read_outside())) != example.changes_nothing

    site.terminal.enter(f"git revert --no-commit {start}..HEAD")
    staying = list_staying(site.commit(f"Revert the example {example.name}"), before)
    site.follow()
    site.terminal.run("status")

    # Kubernetes deletes the Pods of an object after the object itself.
    block_until(
        lambda: list_changed(before, site.read_outside()), holds=staying.issuperset, what="all else is as it was"
    )


@pytest.mark.parametrize("name", dict.fromkeys(example.site for example in EXAMPLES))
async def test_each_example_and_its_revert_end_green_and_leave_only_what_the_preview_names(name, tmp_path):
    async with open_job_site(name, tmp_path) as site:
        for example in EXAMPLES:
            if example.site == name:
                await asyncio.to_thread(commit_and_revert, site, example)
