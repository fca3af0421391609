"""A fetch goes exactly as deep as verification needs.

This covers shallow fetches, deepening, merges that fork before the accepted commit, and memory use on a large history.
"""

import os
from dataclasses import replace

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.history import (
    find_merge_bases,
    find_missing_parents,
    list_commits_between,
    list_reachable,
)
from gitops_ctl.core.repository.remote.transport import ChildTransport, FetchLimits, FetchRequest, Ref
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.fetch_head import HeadRequest, fetch_head
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.core.repository.servers import Authority, HttpsGitServer
from tests.support.git.source.checks import CheckHarness
from tests.support.trust.scenario import config_map

pytestmark = [pytest.mark.peers, pytest.mark.slow]
FORKED = pytest.mark.usefixtures("forked_fetches")
MIB = 1024 * 1024


@pytest.fixture(scope="module")
def authority():
    return Authority()


@pytest.fixture
def repo(tmp_path):
    return RepoBuilder(tmp_path / "srv" / "work")


@pytest.fixture
def server(tmp_path, authority):
    with HttpsGitServer(tmp_path / "srv", authority.issue(tmp_path / "tls")) as server:
        yield server


@pytest.fixture
def fetch(tmp_path, authority, server):
    """Fetch main into one clone."""
    transport = ChildTransport()

    async def run(**more):
        plain = FetchRequest(
            url=parse_url(server.url("work/.git")),
            repository=tmp_path / "copy",
            ref=Ref("branch", "main"),
            ca=authority.pem,
            limits=FetchLimits(timeout_s=60.0),
        )
        return await transport.fetch(replace(plain, **more))

    return run


@pytest.fixture
def list_held_commits(tmp_path):
    """Return the IDs of the clone's commits that are reachable from a tip."""

    def look(tip):
        with ObjectStore.open(tmp_path / "copy") as store:
            return set(list_reachable(store, [tip]))

    return look


@FORKED
async def test_without_history_to_evaluate_the_tip_comes_alone(repo, fetch, list_held_commits):
    ids = repo.line(5)
    fetched = await fetch()
    assert (fetched.tip, fetched.shallow, fetched.complete) == (ids[-1], True, True)
    assert list_held_commits(fetched.tip) == {ids[-1]}
    again = await fetch(known=ids[0], shallow_only=True)
    assert list_held_commits(again.tip) == {ids[-1]}


@FORKED
async def test_history_comes_back_to_the_root_and_stops_soon_after(repo, fetch, list_held_commits):
    ids = repo.line(150)
    fetched = await fetch(known=ids[-40])
    assert (fetched.shallow, fetched.complete) == (True, True)
    assert set(ids[-40:]) <= list_held_commits(fetched.tip)
    assert len(list_held_commits(fetched.tip)) <= 2 * 40
    whole = await fetch(known=ids[0])
    assert (whole.complete, list_held_commits(whole.tip)) == (True, set(ids))


@FORKED
async def test_after_the_first_fetch_only_what_is_new_comes(repo, fetch, list_held_commits):
    ids = repo.line(100)
    first = await fetch(known=ids[-3])
    new = repo.line(2, start=500)
    second = await fetch(known=ids[-1])
    assert (second.tip, second.complete, second.changed) == (new[-1], True, True)
    assert second.received_bytes < first.received_bytes / 3
    assert list_held_commits(second.tip) == list_held_commits(first.tip) | set(new)


@FORKED
async def test_a_branch_that_starts_before_the_last_accepted_commit_is_completed(repo, fetch, tmp_path):
    ids = repo.line(100)
    repo.branch("feature", at=ids[5])
    repo.commit({"feature": "1"})
    repo.switch("main")
    await fetch(known=ids[-2])
    merge = repo.merge("feature")
    fetched = await fetch(known=ids[-1])
    assert (fetched.tip, fetched.complete) == (merge, True)
    with ObjectStore.open(tmp_path / "copy") as store:
        result = list_commits_between(store, ids[-1], merge)
        assert set(result) == {repo.head("feature"), merge}
        assert find_missing_parents(store, result) == ()
        assert find_merge_bases(store, *store.links(merge).parents) == (ids[5],)


@FORKED
async def test_two_branches_share_one_clone_with_different_depths(repo, fetch, list_held_commits):
    ids = repo.line(80)
    repo.branch("other", at=ids[10])
    other = repo.commit({"other": "1"})
    repo.switch("main")
    await fetch(known=ids[-2])
    second = await fetch(known=ids[9], ref=Ref("branch", "other"))
    assert (second.tip, second.complete) == (other, True)
    first = await fetch(known=ids[-2])
    assert (first.changed, first.complete) == (False, True)
    assert {ids[-2], ids[-1]} <= list_held_commits(ids[-1])


@FORKED
async def test_a_rewritten_branch_is_fetched_whole_so_that_it_can_be_distinguished_from_a_gap(
    repo, fetch, list_held_commits
):
    ids = repo.line(60)
    await fetch(known=ids[-2])
    repo.branch("main", at=ids[20])
    forced = repo.commit({"rewritten": "1"})
    fetched = await fetch(known=ids[-1])
    assert (fetched.tip, fetched.complete) == (forced, True)
    assert list_held_commits(forced) == {*ids[:21], forced}


@FORKED
async def test_a_start_that_is_nowhere_in_the_history_ends_with_the_whole_history(repo, fetch, list_held_commits):
    ids = repo.line(70)
    fetched = await fetch(known="1" * 40)
    assert (fetched.complete, list_held_commits(fetched.tip)) == (True, set(ids))


@FORKED
async def test_a_server_that_is_shallow_itself_is_an_error_and_never_a_short_history(repo, fetch, tmp_path):
    ids = repo.line(60)
    repo.git("clone", "--quiet", "--bare", "--depth=5", f"file://{repo.git_dir}", str(tmp_path / "srv" / "cut"))
    repo.path.rename(tmp_path / "gone")
    (tmp_path / "srv" / "work").mkdir()
    (tmp_path / "srv" / "cut").rename(tmp_path / "srv" / "work" / ".git")
    with pytest.raises(TransientError) as caught:
        await fetch(known=ids[0])
    assert caught.value.code is ErrorCode.FETCH_FAILED


@pytest.mark.parametrize("began", [-32, 0])
@FORKED
async def test_a_pull_request_is_checked_on_a_shallow_clone_as_on_the_whole_history(tmp_path, authority, server, began):
    (tmp_path / "srv").mkdir(exist_ok=True)
    harness = CheckHarness.make(tmp_path / "srv")
    old = harness.scenario.repo.line(40)
    harness.scenario.pin(old[-1])
    harness.accept({"clusters/a.yaml": config_map("a", v="2")})
    head = harness.head({"clusters/new.yaml": config_map("new")}, signer=harness.team["ann"], at=old[began])
    harness.scenario.repo.point("refs/pull/1/head", head)
    git, copy = ChildTransport(), tmp_path / "copy"
    request = FetchRequest(
        parse_url(server.url("repo/.git")), copy, Ref("branch", "main"), known=old[-1], ca=authority.pem
    )
    assert (await git.fetch(request)).shallow
    desired = HeadRequest(request, copy, harness.base, old[-1], "gitea", 1, head)

    async with fetch_head(desired, git=git, clones=CloneCache(tmp_path / "clones")) as repository:
        report = check_pull(harness.order(head, repository=str(repository)))

    assert report == check_pull(harness.order(head))
    assert (report.commits, report.conflicts, report.findings) == (1, (), ())


def a_heavy_history(repo, *, megabytes):
    """One commit for each ten MB of content that does not compress, and a short tail; ids of the tail."""
    repo.git("config", "core.compression", "0")
    # The serving Git would search random bytes for deltas, for minutes and in vain.
    repo.git("config", "pack.window", "0")
    for _ in range(megabytes // 10):
        repo.commit({"blob": os.urandom(10 * MIB)})
    repo.commit({}, delete=["blob"])
    return repo.line(60)


async def test_G12_a_heavy_history_is_fetched_only_as_far_as_needed_in_little_memory(
    repo, fetch, list_held_commits, tmp_path
):
    tail = a_heavy_history(repo, megabytes=20)
    limits = FetchLimits(memory_bytes=512 * MIB, timeout_s=240.0)
    fetched = await fetch(known=tail[45], limits=limits)
    assert (fetched.tip, fetched.complete) == (tail[-1], True)
    size = sum(file.stat().st_size for file in (tmp_path / "copy").rglob("*") if file.is_file())
    assert size < 10 * MIB
    whole = await fetch(known=repo.git("rev-list", "--max-parents=0", "main"), limits=limits)
    assert whole.complete


@pytest.mark.soak
async def test_G12_a_gigabyte_of_history_is_fetched_in_512_mib(repo, fetch):
    tail = a_heavy_history(repo, megabytes=1024)
    limits = FetchLimits(memory_bytes=512 * MIB, timeout_s=600.0)
    fetched = await fetch(known=tail[45], limits=limits)
    assert (fetched.tip, fetched.complete) == (tail[-1], True)
    whole = await fetch(known=repo.git("rev-list", "--max-parents=0", "main"), limits=limits)
    assert whole.complete
