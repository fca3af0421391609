"""`gitops-ctl lab site` and `lab stop site`, with a site that runs, has ended or fails to start. No part is started."""

import subprocess

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.lab.site import control
from gitops_ctl.lab.site.state import ReadySite, SiteDirectory, SiteForge
from gitops_ctl.server.state import hold_lock
from tests.support.cli.terminal import CommandResult

READY = ReadySite(SiteForge("https://127.0.0.1:1/owner/network", "ca.crt", {"one": "a", "two": "b"}), has_queues=False)


@pytest.fixture
def site(tmp_path, monkeypatch):
    async def fetch_nothing(*_, **__):
        pass

    async def start(site, **_):
        site.checkout.mkdir()
        site.write_ready(READY)
        return READY

    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setattr(control, "_fetch_programs", fetch_nothing)
    monkeypatch.setattr(control, "_start", start)
    return SiteDirectory()


@pytest.fixture
def run_cli(capsys):
    """Run commands in this process, where the start is replaced."""
    return lambda *arguments: CommandResult(run(list(arguments)), *capsys.readouterr())


def test_a_second_start_shows_the_running_site_and_changes_nothing(site, run_cli):
    first = run_cli("lab", "site", "-o", "json")
    (site.checkout / "draft").touch()
    with hold_lock(site.site_lock, busy=BlockedError("busy")):
        second = run_cli("lab", "site", "-o", "json")
        with_queues = run_cli("lab", "site", "--queues")
        with_review = run_cli("lab", "site", "--review")

    assert second.json == first.json
    assert second.json["forge"]["logins"] == {"one": "a", "two": "b"}
    assert (with_queues.code, "local-busy" in with_queues.err) == (1, True)
    assert (with_review.code, "without --review" in with_review.err) == (1, True)
    assert (site.checkout / "draft").exists()


def test_a_start_is_refused_while_another_command_starts_the_site(site, run_cli):
    site.path.mkdir(parents=True)
    with lock_path(site.path):
        result = run_cli("lab", "site")
    assert (result.code, "local-busy" in result.err) == (1, True)


def test_a_new_site_keeps_the_checkout_of_each_earlier_one_and_none_of_its_other_files(site, run_cli):
    for name in ("first", "second"):
        run_cli("lab", "site")
        (site.checkout / name).touch()
        site.kubeconfig.touch()
    result = run_cli("lab", "site")

    assert sorted(str(file.relative_to(site.earlier)) for file in site.earlier.glob("*/*")) == ["1/first", "2/second"]
    assert str(site.earlier / "2") in result.err
    assert not site.kubeconfig.exists()
    assert not list(site.checkout.iterdir())


USER_FILES = ("notes.txt", "second-clone/draft", "rollouts/mine.yaml", "keys/colleague", "bin/helm", "images/mine.bin")


@pytest.mark.parametrize("command", [("lab", "site"), ("lab", "stop", "site", "--purge")])
def test_only_the_files_that_the_site_made_are_deleted(site, run_cli, command):
    run_cli("lab", "site")
    own = ("rollouts/to-17-18-03.yaml", "keys/network-author.pub", "bin/kubectl", ".simulators/hall.json")
    for name in (*USER_FILES, *own):
        (site.path / name).parent.mkdir(exist_ok=True)
        (site.path / name).touch()

    assert run_cli(*command).code == 0
    assert [name for name in (*USER_FILES, *own) if (site.path / name).exists()] == list(USER_FILES)


def test_a_worktree_beside_the_checkout_still_has_its_commits_and_edits_in_the_next_site(site, run_cli):
    def run_git(directory, *arguments):
        identity = ("-c", "user.name=author", "-c", "user.email=author@example.net", "-c", "commit.gpgSign=false")
        return subprocess.check_output(["git", *identity, *arguments], cwd=directory, text=True)

    run_cli("lab", "site")
    worktree = site.path / "review"
    run_git(site.checkout, "init", "--quiet")
    run_git(site.checkout, "commit", "--quiet", "--allow-empty", "-m", "First")
    run_git(site.checkout, "worktree", "add", "--quiet", str(worktree))
    (worktree / "draft").touch()

    assert run_cli("lab", "site").code == 0
    assert run_git(worktree, "log", "--format=%s") == "First\n"
    assert run_git(worktree, "status", "--porcelain") == "?? draft\n"


def test_the_files_of_a_failed_start_are_dropped(site, run_cli):
    site.checkout.mkdir(parents=True)
    assert (run_cli("lab", "site")).code == 0
    assert not site.earlier.exists()


def test_only_a_purge_that_names_the_site_removes_its_checkout(site, run_cli):
    run_cli("lab", "site")
    run_cli("lab", "stop", "site")
    assert (run_cli("lab", "stop", "--purge")).code != 0
    assert site.checkout.exists()

    run_cli("lab", "stop", "site", "--purge")
    assert not site.path.exists()
