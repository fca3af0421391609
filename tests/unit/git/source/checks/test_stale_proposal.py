"""A main branch whose resolved files are stale gets a Proposal that writes them."""

import pytest

from gitops_ctl.api.names import RESOLVED_FILES_STALE
from gitops_ctl.app.stale_files.check import check_commit
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.git.forge.proposal_request import has_change
from gitops_ctl.git.proposal.resolve import write_resolved
from gitops_ctl.git.source.stale_request import StaleRequest
from gitops_ctl.trust.signatures.signing import load_signer
from gitops_ctl.trust.verify.completion_trailer import format_trailers
from tests.support.git.forge.fake import FakeForge
from tests.support.git.proposal.harness import ProposalHarness
from tests.support.git.source.completed_pulls import ACCESS, DATA, CompletedPulls, build_data, resolve

pytestmark = pytest.mark.ci


@pytest.fixture
async def site(tmp_path):
    return await CompletedPulls.start(tmp_path)


async def push_stale(site, files):
    await site.change_main(files, has_hook=False)
    commit = site.remote.head("main")
    return check_commit(StaleRequest(str(site.remote.person.git_dir), commit, plans_resolve=True)).resolve


async def report_stale(site, status):
    site.status["conditions"][1:] = [{**site.status["conditions"][0], "type": RESOLVED_FILES_STALE, "status": status}]
    await site.tell()
    return [has_change(proposal) for proposal in site.api.proposals.values()]


async def test_one_proposal_lasts_while_the_files_are_stale(site):
    assert await report_stale(site, "False") == []
    assert await report_stale(site, "True") == [True]

    await site.change_main({"README.md": "x"})
    site.restart()
    assert await report_stale(site, "Unknown") == [True]
    assert await report_stale(site, "True") == [True]
    assert await report_stale(site, "False") == [False]

    assert await report_stale(site, "True") == [False, True]
    del site.spec["proposer"]["completePullRequests"]
    assert await report_stale(site, "True") == [False, False]


async def test_a_later_change_of_the_data_does_not_excuse_overwriting_a_hand_edit(site):
    await site.change_main({ACCESS: site.read(ACCESS).replace("id: 10", "id: 11")}, has_hook=False)
    edit = site.remote.head("main")
    assert edit[:12] in (await push_stale(site, {DATA: build_data(10, 30)})).obstacle


async def test_its_commit_has_the_files_and_names_who_changed_the_data(site):
    change = await push_stale(site, {DATA: build_data(10, 30)})
    assert ([file.path for file in change.files], change.commits) == ([ACCESS], (site.remote.head("main"),))

    signer = load_signer({"identity": site.team["robot"].path.read_bytes()})
    proposal = ProposalHarness(site.directory, site.remote, FakeForge(site.remote), site.git, signer, edits=change)
    await proposal.settle()
    repo = site.remote.person
    repo.git("pull", "--quiet", "origin", proposal.branch)
    assert (resolve(repo.path), len(site.git.pushes)) == ({}, 1)
    assert format_trailers(change.commits).strip() in repo.git("log", "-1", "--format=%B")
    assert repo.git("log", "-1", "--format=%s", "main") in repo.git("log", "-1", "--format=%s")


async def test_it_names_the_commits_of_a_merge_in_place_of_the_merge(site):
    data = site.commit({DATA: build_data(10, 30)})
    repo = site.remote.person
    repo.switch("main")
    merge = repo.merge("topic", signer=site.team["forge"])
    change = check_commit(StaleRequest(str(repo.git_dir), merge, plans_resolve=True)).resolve
    assert [item.commit for item in change.completed] == [data]


async def test_a_file_that_has_changed_since_is_not_overwritten(site):
    change = await push_stale(site, {DATA: build_data(10, 30)})
    later = site.commit({ACCESS: site.read(ACCESS).replace("report", "revert")})
    with ObjectStore.open(site.remote.person.git_dir) as store, pytest.raises(SpliceRefused):
        write_resolved(store, store.links(later).tree, change)


@pytest.mark.parametrize("path", [ACCESS, DATA])
async def test_an_edit_of_generated_fields_and_broken_data_are_left_to_a_person(site, path):
    change = await push_stale(site, {path: site.read(path).replace("id: 10", "id: 11" if path == ACCESS else "id: [")})
    assert (bool(change.obstacle), change.files) == (True, ())
