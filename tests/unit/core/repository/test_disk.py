"""A full or read-only disk is reported, loses no data, and does not prevent later progress."""

import errno
import os
from pathlib import Path

import pygit2
import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.clones.layout import REDIRECTS, UNFINISHED_FILE, lock_repository, prepare_repository
from gitops_ctl.core.repository.remote.fetch import FetchRequest, Ref
from gitops_ctl.core.repository.remote.transport import ChildTransport
from gitops_ctl.core.repository.url import parse_url
from tests.support.core.repository.repositories import RepoBuilder

URL = parse_url("https://git.example.net/net/work")


def full(*_: object, **__: object) -> None:
    raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def test_a_clone_that_cannot_be_made_is_reported_with_the_words_of_the_system_and_made_later(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cache = CloneCache(tmp_path / "cache")
    with monkeypatch.context() as patched:
        patched.setattr("gitops_ctl.core.repository.clones.layout.pygit2.init_repository", full)
        with pytest.raises(TransientError, match="No space left on device") as reported:
            cache.get_path(URL, tenant="team-a")
        assert reported.value.code is ErrorCode.FETCH_FAILED
        assert "cache directory" in reported.value.hint
    assert pygit2.Repository(str(cache.get_path(URL, tenant="team-a"))).is_bare


async def test_a_relative_cache_directory_is_the_same_for_the_child_that_fetches(
    repo: RepoBuilder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tip, url = repo.commit({"a": "1"}), parse_url(repo.url, allow_file=True)
    monkeypatch.chdir(tmp_path)
    path = CloneCache(Path("cache")).get_path(url, tenant="team-a")
    await ChildTransport().fetch(FetchRequest(url=url, repository=path, ref=Ref("branch", "main")))
    assert tip in pygit2.Repository(str(path))


def test_a_cache_directory_that_became_a_file_is_reported_too(tmp_path: Path) -> None:
    cache = CloneCache(tmp_path / "cache")
    cache.root.rmdir()
    cache.root.write_text("a file in the place of the folder")
    with pytest.raises(TransientError, match="Not a directory"):
        cache.get_path(URL, tenant="team-a")


def test_a_clone_whose_making_was_cut_off_follows_no_redirects_afterwards(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "generation-1"
    with monkeypatch.context() as patched:
        patched.setattr("pygit2.config.Config.__setitem__", full)
        with lock_repository(path), pytest.raises(OSError, match="No space"):
            prepare_repository(path)
    assert (path / "HEAD").exists(), "everything but the setting was written"
    with lock_repository(path):
        prepare_repository(path)
    assert pygit2.Repository(str(path)).config.get_bool(REDIRECTS) is False


def test_a_full_disk_during_the_repair_of_a_clone_does_not_make_it_a_damaged_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "generation-1"
    with lock_repository(path):
        prepare_repository(path)
    (path / UNFINISHED_FILE).touch()
    with monkeypatch.context() as patched:
        patched.setattr("gitops_ctl.core.repository.clones.layout._write_shallow_edges", full)
        with lock_repository(path), pytest.raises(OSError, match="No space"):
            prepare_repository(path)
    assert (path / UNFINISHED_FILE).exists(), "it is repaired the next time"
    with lock_repository(path):
        prepare_repository(path)
    assert not (path / UNFINISHED_FILE).exists()


def test_a_damaged_clone_that_cannot_be_discarded_stays_until_it_can(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cache = CloneCache(tmp_path / "cache")
    path = cache.get_path(URL, tenant="team-a")
    with monkeypatch.context() as patched:
        patched.setattr(Path, "mkdir", full)
        cache.discard(path)
    assert cache.get_path(URL, tenant="team-a") == path
    cache.discard(path)
    assert cache.get_path(URL, tenant="team-a") != path


async def test_a_fetch_for_which_no_process_can_be_made_is_waited_for(tmp_path: Path) -> None:
    scratch = tmp_path / "scratch"
    scratch.write_text("a file in the place of the folder")
    request = FetchRequest(url=URL, repository=tmp_path / "copy", ref=Ref("branch", "main"))
    with pytest.raises(TransientError, match="Not a directory") as reported:
        await ChildTransport(scratch=scratch).resolve(request)
    assert reported.value.code is ErrorCode.FETCH_FAILED
