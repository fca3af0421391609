"""The commits that changed one file."""

from gitops_ctl.core.repository.file_history import list_file_commits
from gitops_ctl.core.repository.store import ObjectStore
from tests.support.core.repository.repositories import RepoBuilder


def list_commits(repo, old, new):
    with ObjectStore.open(repo.git_dir) as store:
        return list_file_commits(store, "switch.yaml", old=old, new=new)


def test_only_the_commits_that_changed_the_file_are_listed_newest_first(tmp_path):
    repo = RepoBuilder(tmp_path / "repo")
    applied = repo.commit({"switch.yaml": "1"})
    first = repo.commit({"switch.yaml": "2"})
    repo.commit({"other.yaml": "1"})
    second = repo.commit({"switch.yaml": "3"})

    assert list_commits(repo, applied, second) == (second, first)
    assert list_commits(repo, second, second) == ()
    assert list_commits(repo, "0" * 40, second) == ()


def test_the_merge_that_brought_the_old_content_is_not_listed(tmp_path):
    repo = RepoBuilder(tmp_path / "repo")
    repo.commit({"switch.yaml": "1"})
    repo.branch("work")
    repo.switch("work")
    applied = repo.commit({"switch.yaml": "2"})
    repo.switch("main")
    repo.commit({"other.yaml": "1"})
    repo.merge("work")
    failed = repo.commit({"switch.yaml": "3"})

    assert list_commits(repo, applied, failed) == (failed,)
