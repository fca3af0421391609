"""Which commits are named for an outage that one commit made in the data, and another resolved."""

import asyncio
import re
import subprocess
from types import SimpleNamespace

import pytest

from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.app.wiring.shared import STALE_CHECK_MODULE
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.outages import data_commits
from gitops_ctl.devices.config.outages.data_commits import DataCommits, SuspectCommit
from gitops_ctl.git.source.checks.messages import format_comment
from gitops_ctl.git.source.resolved_files import StaleSandbox
from gitops_ctl.git.source.stale_request import StaleRequest
from gitops_ctl.workflows.changes.data_commits import find_data_commits
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from tests.support.devices.config.nac_checkout import PROJECT
from tests.support.devices.consequences.campus import TE, build_star
from tests.support.git.source.checks import CheckHarness
from tests.support.trust.scenario import DEFAULT_RULES
from tests.unit.devices.config.commands.test_consequences import CUT, Forge, as_data, declared  # noqa: F401

pytestmark = pytest.mark.ci

SERVER = "dist-1: ntp server 192.0.2.123"
SHUT = "dist-1: int te1/0/3; shutdown"
FILES = ("site/dist-1.yaml",)
PORTS = (f"{TE}1/0/2", f"{TE}1/0/3")


def commit_edits(checkout, edits):
    """Commit each edit, and resolve only the last. Return the commits."""
    campus = build_star()
    commits = []
    for number, edit in enumerate(edits, 1):
        campus = campus.edit(edit) if edit else campus
        checkout.write(as_data(campus))
        if number == len(edits):
            checkout.resolve()
        checkout.commit()
        commits.append(subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=checkout.root, text=True).strip())
    return commits


@pytest.mark.parametrize(
    ("edits", "named"),
    [
        pytest.param([CUT], [], id="resolved-at-once"),
        pytest.param([CUT, ""], [0], id="only-resolved-later"),
        pytest.param([SERVER, CUT], [], id="harmless-data"),
        pytest.param([CUT, SERVER, SHUT], [2, 0], id="two-outages"),
    ],
)
def test_the_commits_with_a_harmful_change_of_the_data_are_found(declared, edits, named):  # noqa: F811
    commits = commit_edits(declared, edits)
    with ObjectStore.open(declared.root / ".git") as store:
        found = find_data_commits(store, SuspectCommit(commits[-1], FILES, PORTS), ResolveCache(validates=False))
    assert list(found) == [commits[number] for number in named]


@pytest.mark.slow
async def test_the_managers_child_process_finds_them(declared):  # noqa: F811
    cut, harmless = commit_edits(declared, [CUT, SERVER])
    request = StaleRequest(str(declared.root / ".git"), harmless, held_files=FILES, held_interfaces=PORTS)
    assert (await StaleSandbox(STALE_CHECK_MODULE).find_stale_files(request)).data_commits == (cut,)


async def test_a_pull_request_that_resolves_an_outage_names_its_commit(declared, tmp_path):  # noqa: F811
    forge = Forge(tmp_path / "cluster", build_star())
    rules = [{"paths": ["nac/**", "site/**"], "verbs": ["edit"], "roles": ["author"]}, *DEFAULT_RULES]
    harness = CheckHarness.make(tmp_path / "forge", rules=rules)

    def resolve(campus):
        declared.write(as_data(campus))
        assert (
            declared.run("nac", "resolve", "nac", "--write", "clusters", "-n", "net", "--drift-policy", "revert").code
            == 0
        )
        return {**PROJECT, **as_data(campus), **declared.read_files("clusters")}

    harness.accept(resolve(build_star()))
    cut = harness.accept(as_data(build_star().edit(CUT)))
    head = harness.head(resolve(build_star().edit(CUT).edit(SERVER)), signer=harness.team["ann"])
    report = await LiveStateChecker(forge, forge).check(harness.order(head))

    comment = format_comment(report, head=head, base_branch="main")
    assert re.findall(r"git revert -m 1 --no-commit (\w+) && gitops-ctl commit", comment) == [cut[:12]]


async def test_a_slow_search_holds_up_no_grant_and_corrects_the_names_later(monkeypatch):
    monkeypatch.setattr(data_commits, "_WAIT_S", 0)
    monkeypatch.setattr(data_commits, "list_suspects", lambda *_: [SuspectCommit("resolving", FILES, PORTS)])
    answer = asyncio.Future()
    asked = []

    async def find(_revision, suspect):
        asked.append(suspect.commit)
        return await answer

    known = DataCommits()
    revision = SimpleNamespace()
    for _ in range(2):
        assert (known.list_commits(None, ()), await known.search(find, revision)) == (("resolving",), False)

    answer.set_result(("data",))
    await asyncio.sleep(0)
    assert (await known.search(find, revision), known.list_commits(None, ())) == (True, ("data",))
    assert (await known.search(find, revision), asked) == (False, ["resolving"])
