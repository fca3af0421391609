"""The clone cache: generations, readers, repair and garbage collection.

See tests/peers/core/repository/test_git_*.py for fetches from real servers and killed fetches.
"""

import asyncio
import threading
from dataclasses import replace

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.clones.gc import FEW_PACKS, collect_garbage
from gitops_ctl.core.repository.clones.layout import (
    UNFINISHED_FILE,
    get_local_ref,
    list_pack_files,
    lock_repository,
    prepare_repository,
)
from gitops_ctl.core.repository.remote import fetch_child
from gitops_ctl.core.repository.remote.fetch import FetchRequest, Ref
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.proposal.branch import ProposalBranch
from tests.support.core.repository.clones import measure_size
from tests.support.git.proposal.harness import LocalGit

pytestmark = pytest.mark.ci


class InProcess:
    """Collects garbage without a child process."""

    async def collect(self, request, *, keep, into):
        collect_garbage(request.repository, keep=keep, into=into)


@pytest.fixture
def cache(tmp_path):
    return CloneCache(tmp_path / "cache")


@pytest.fixture
def request_for(repo, cache):
    def make(**more):
        url = parse_url(repo.url, allow_file=True)
        path = cache.get_path(url, tenant="team-a")
        return replace(FetchRequest(url=url, repository=path, ref=Ref("branch", "main")), **more)

    return make


def fetch(request):
    """Fetch from the file system in this process, and return the tip."""
    with lock_repository(request.repository):
        prepare_repository(request.repository)
        return fetch_child.fetch(request).tip


def test_G20_five_hundred_sources_of_one_address_share_one_clone(cache):
    urls = [f"https://Git.example.net{':443' if n % 2 else ''}/net/work{'/' if n % 3 else ''}" for n in range(500)]
    assert len({cache.get_path(parse_url(url), tenant="team-a") for url in urls}) == 1


def test_clones_are_not_shared_between_tenants_or_addresses(cache):
    url = parse_url("https://git.example.net/net/work")
    other = parse_url("https://git.example.net/net/other")
    paths = {cache.get_path(url, tenant="a"), cache.get_path(url, tenant="b"), cache.get_path(other, tenant="a")}
    assert len(paths) == 3


@pytest.mark.slow
async def test_G08_a_reader_finds_every_file_while_the_clone_moves_to_new_generations(
    repo, cache, request_for, monkeypatch
):
    monkeypatch.setattr("gitops_ctl.core.repository.clones.cache.is_gc_due", lambda path: True)
    repo.line(20)
    fetch(request_for())
    stop, problems, passes = threading.Event(), [], []
    url = request_for().url

    def read():
        while not stop.is_set():
            with (
                cache.lease(url, tenant="team-a") as snapshot,
                snapshot.open() as store,
            ):
                try:
                    tips = [str(store.repository.references[name].target) for name in store.repository.references]
                    for tip in tips:
                        for file in walk_tree(store, store.links(tip).tree):
                            store.blob(file.id)
                    passes.append(len(tips))
                except (GitopsError, KeyError, OSError) as error:
                    problems.append(error)

    reader = threading.Thread(target=read)
    reader.start()
    for number in range(15):
        tip = repo.line(1, start=100 + number)[0]
        assert fetch(request_for()) == tip
        await cache.collect(request_for(), keep=(), collector=InProcess())
    stop.set()
    reader.join()
    assert problems == []
    assert passes


async def test_G09_a_generation_lives_until_its_last_reader_is_done(repo, cache, request_for, monkeypatch):
    monkeypatch.setattr("gitops_ctl.core.repository.clones.cache.is_gc_due", lambda path: True)
    tip = repo.line(5)[-1]
    fetch(request_for())
    old = request_for().repository
    slow, quick = cache.lease_path(old), cache.lease_path(old)
    fresh = await cache.collect(request_for(), keep=(), collector=InProcess())
    assert request_for().repository == fresh != old
    quick.close()
    with slow.open() as store:
        assert len(list(walk_tree(store, store.links(tip).tree))) == 5
    slow.close()
    assert not old.exists()
    with pytest.raises(NotFound):
        cache.lease_path(old)


@pytest.mark.slow
@pytest.mark.parametrize("count", [130, pytest.param(600, marks=pytest.mark.soak)])
async def test_G11_the_size_of_a_clone_is_bounded_over_many_fetches(repo, cache, request_for, count):
    repo.line(1)
    sizes = []
    for number in range(count):
        tip = repo.line(1, start=number % 50 + 1)[0]
        assert fetch(request_for()) == tip
        await cache.collect(request_for(), keep=(), collector=InProcess())
        sizes.append(measure_size(request_for().repository))
        assert len(list_pack_files(request_for().repository)) <= 501
    slope = (max(sizes[-60:]) - max(sizes[:60])) / (count - 60)
    assert slope < 1024
    assert len(list((cache.root).glob("*/generation-*"))) == 1


async def test_collecting_keeps_what_is_asked_for_and_drops_the_rest(repo, cache, request_for, tmp_path):
    abandoned = repo.line(3)
    fetch(request_for())
    repo.git("checkout", "--quiet", "--orphan", "fresh")
    repo.commit({"fresh": "1"})
    repo.git("branch", "-M", "fresh", "main")
    fetch(request_for())
    for name, keep in (("kept", (abandoned[-1],)), ("dropped", ())):
        collect_garbage(request_for().repository, keep=(get_local_ref(request_for().ref), *keep), into=tmp_path / name)
        with ObjectStore.open(tmp_path / name) as store:
            assert store.contains(repo.head())
            assert store.contains(abandoned[0]) == bool(keep)


def test_G17_a_restart_removes_what_is_unfinished_and_keeps_what_is_valid(repo, cache, request_for):
    tip = repo.line(3)[-1]
    fetch(request_for())
    path = request_for().repository
    (path.parent / "building" / "objects").mkdir(parents=True)
    (path.parent / "generation-7").mkdir()
    again = CloneCache(cache.root)
    assert [each.name for each in path.parent.iterdir()] in ([], [path.name])
    fresh = replace(request_for(), repository=again.get_path(request_for().url, tenant="team-a"))
    assert fetch(fresh) == tip


@pytest.mark.parametrize(
    "damage",
    ["objects/pack/pack_git2_abc", "objects/pack/tmp_pack_x", "objects/pack/pack-1.idx", "objects/pack/pack-2.pack", "shallow.lock", "refs/kept/x.lock"],
)  # fmt: skip
def test_G17_leftovers_of_a_killed_writer_are_removed(repo, request_for, damage):
    repo.line(3)
    fetch(request_for())
    path = request_for().repository
    (path / damage).parent.mkdir(parents=True, exist_ok=True)
    (path / damage).write_bytes(b"rest")
    (path / UNFINISHED_FILE).touch()
    tip = repo.line(1, start=9)[0]
    assert fetch(request_for()) == tip
    assert not (path / damage).exists()
    assert not (path / UNFINISHED_FILE).exists()


def test_G17_a_clone_that_cannot_be_repaired_is_discarded_and_fetched_again(repo, cache, request_for):
    tip = repo.line(3)[-1]
    fetch(request_for())
    damaged = request_for().repository
    # A reader has it open. A new store would skip such a pack and fetch its objects again.
    reader = ObjectStore.open(damaged)
    assert reader.contains(tip)
    assert reader.read(tip).kind == "commit"
    (pack,) = list_pack_files(damaged)
    pack.chmod(0o644)
    pack.write_bytes(pack.read_bytes()[:12] + bytes(pack.stat().st_size - 12))
    (damaged / UNFINISHED_FILE).touch()
    with pytest.raises(GitopsError) as caught:
        fetch(request_for())
    reader.close()
    assert caught.value.code is ErrorCode.REPOSITORY_DAMAGED
    cache.discard(damaged)
    assert not damaged.exists()
    assert fetch(request_for()) == tip


@pytest.mark.parametrize("torn", ["refs/kept/*", "objects/pack/*.pack", "objects/pack/*.idx"])
@pytest.mark.parametrize("restarts", [False, True])
def test_G17_a_clone_with_a_file_that_a_power_cut_emptied_is_fetched_again(torn, restarts, repo, cache, request_for):
    first = repo.line(3)[0]
    fetch(request_for())
    path = request_for().repository
    (file,) = path.glob(torn)
    repo.line(1, start=9)
    fetch(request_for())
    file.unlink()
    file.touch()
    if restarts:
        CloneCache(cache.root)
    else:
        with pytest.raises(GitopsError) as caught:
            fetch(request_for())
        assert caught.value.code is ErrorCode.REPOSITORY_DAMAGED
        cache.discard(path)
    fetch(request_for())
    with ObjectStore.open(request_for().repository) as store:
        assert store.read(first).kind == "commit"


@pytest.mark.parametrize("suffix", [".pack", ".idx"])
async def test_G17_a_collected_clone_that_lost_its_pack_is_fetched_again_for_proposals_too(
    suffix, repo, cache, request_for, monkeypatch
):
    async def fetch_base():
        async with ProposalBranch(LocalGit(), cache, request_for(), push_credentials=None, tenant="team-a") as harness:
            return await harness.fetch_base()

    tip = repo.line(2)[-1]
    fetch(request_for())
    with monkeypatch.context() as patched:
        patched.setattr("gitops_ctl.core.repository.clones.cache.is_gc_due", lambda path: True)
        (pack,) = list_pack_files(await cache.collect(request_for(), keep=(), collector=InProcess()))
    pack.with_suffix(suffix).unlink()
    with pytest.raises(GitopsError) as caught:
        await fetch_base()
    assert caught.value.code is ErrorCode.REPOSITORY_DAMAGED
    assert await fetch_base() == tip


def test_a_clone_that_no_source_names_goes_with_its_last_reader(cache, request_for):
    url = request_for().url
    named, unread = (cache.get_path(url, tenant=tenant) for tenant in ("named", "unread"))
    (foreign := cache.root / "foreign").mkdir()
    with cache.lease(url, tenant="read") as read, cache.lease(url, tenant="named again") as again:
        cache.keep_only([(url, "named")])
        assert (read.path.exists(), unread.parent.exists()) == (True, False)
        cache.get_path(url, tenant="named again")
    assert set(cache.root.iterdir()) == {named.parent, again.path.parent, foreign}


async def test_G11_collecting_takes_any_file_name_and_drops_refs_that_nobody_follows(
    repo, cache, request_for, monkeypatch
):
    monkeypatch.setattr("gitops_ctl.core.repository.clones.cache.is_gc_due", lambda path: True)
    repo.commit({"units/by\\x2dlabel.mount": "odd"})
    repo.branch("left")
    left = repo.commit({"left": "1"})
    for branch in ("left", "main"):
        fetch(request_for(ref=Ref("branch", branch)))
    old = request_for().repository
    fresh = await cache.collect(request_for(), keep=(), collector=InProcess())
    assert fresh != old
    with ObjectStore.open(fresh) as store:
        assert store.blob(repo.git("rev-parse", "main:units/by\\x2dlabel.mount")) == b"odd"
        assert not store.contains(left)


async def test_G11_a_collection_that_fails_leaves_the_clone_in_use_and_waits_for_more_fetches(
    cache, request_for, monkeypatch
):
    monkeypatch.setattr("gitops_ctl.core.repository.clones.cache.is_gc_due", lambda path: True)
    path, tries = request_for().repository, []

    class Failing:
        async def collect(self, request, *, keep, into):
            tries.append(into)
            into.mkdir()
            raise Refused("planted", code=ErrorCode.MALFORMED_OBJECT)

    for _ in range(2):
        assert await cache.collect(request_for(), keep=(), collector=Failing()) == path
    assert (len(tries), list(path.parent.iterdir())) == (1, [path])
    for number in range(FEW_PACKS):
        (path / "objects" / "pack" / f"pack-{number}.pack").touch()
    await cache.collect(request_for(), keep=(), collector=Failing())
    assert len(tries) == 2


async def test_G11_sources_that_share_a_clone_collect_it_once(repo, cache, request_for, monkeypatch):
    monkeypatch.setattr("gitops_ctl.core.repository.clones.cache.is_gc_due", lambda path: True)
    repo.line(1)
    request = request_for()
    fetch(request)

    class Yielding(InProcess):
        async def collect(self, request, *, keep, into):
            await super().collect(request, keep=keep, into=into)
            await asyncio.sleep(0)

    with cache.lease_path(request.repository):
        await asyncio.gather(*(cache.collect(request, keep=(), collector=Yielding()) for _ in range(2)))
        assert await cache.collect(request, keep=(), collector=Yielding()) == request.repository, "late, on the old one"
    assert [each.name for each in request.repository.parent.iterdir()] == ["generation-2"]


def test_a_damaged_object_is_said_to_be_one(repo, open_store):
    repo.commit({"a": "1"})
    blob = repo.git("rev-parse", "HEAD:a")
    file = repo.git_dir / "objects" / blob[:2] / blob[2:]
    file.chmod(0o644)
    file.write_bytes(b"no object")
    with pytest.raises(Refused) as caught:
        open_store(repo).blob(blob)
    assert caught.value.code is ErrorCode.REPOSITORY_DAMAGED
    with pytest.raises(Refused, match="no Git repository"):
        ObjectStore.open(repo.path / "nowhere")


@pytest.mark.parametrize(
    "name",
    ["", "a b", "-x", "a..b", "a:b", "a*", "a?", "a~1", "a^", "a\\b", "/a", "a//b", ".a", "a.lock", "@", "a@{1}"],
)
def test_a_name_that_is_no_plain_ref_name_is_rejected(name):
    with pytest.raises(Refused) as caught:
        Ref("branch", name)
    assert caught.value.code is ErrorCode.REF_NOT_FOUND
    assert Ref("tag", "release/v1.0").full == "refs/tags/release/v1.0"
