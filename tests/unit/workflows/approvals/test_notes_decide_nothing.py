"""The proposer's key authorizes nothing, so nothing that decides about a commit reads a note.

The manager's part is in tests/unit/git/forge/test_note_writer.py.
"""

import os
import re
from pathlib import Path

import pytest

import gitops_ctl
from gitops_ctl.cli.main import run
from gitops_ctl.core.repository.remote.fetch import NOTES_REF
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.source.checks.check import check_pull
from tests.support.git.source.notes import ReviewedRepository
from tests.support.trust.scenario import config_map, usual_team

PACKAGE = Path(gitops_ctl.__file__).parent


@pytest.mark.quick
def test_only_verify_history_and_the_web_view_can_reach_a_note():
    mention = re.compile(r"NOTES_REF|refs/notes|Ref\(\"notes|note_format|workflows\.approvals|history_approvals")
    users = {str(file.relative_to(PACKAGE)) for file in PACKAGE.rglob("*.py") if mention.search(file.read_text())}
    assert {file for file in users if not file.startswith(("workflows/approvals/", "web/"))} == {
        "cli/commands/history.py",
        "cli/commands/verify.py",
        "cli/history_approvals.py",
        "core/repository/remote/fetch.py",
        "core/repository/remote/push.py",
        "git/source/note_writer.py",
    }


@pytest.mark.ci
def test_the_check_recover_commit_and_approve_do_not_read_a_valid_note(tmp_path, monkeypatch, capsys):
    project = ReviewedRepository.make(tmp_path)
    repo = project.repo
    merge = project.merge()
    project.record(merge, "bob")
    notes = {line.split()[0] for line in repo.git("rev-list", "--objects", NOTES_REF.full).splitlines()}

    read = set()
    original = ObjectStore.read
    monkeypatch.setattr(ObjectStore, "read", lambda store, name: read.add(name) or original(store, name))
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))

    def run_as(name, *arguments):
        for setting in (*usual_team()[name].git_config(), f"user.name={name}", f"user.email={name}@example.net"):
            repo.git("config", *setting.split("=", 1))
        return run([*arguments, "-C", str(repo.path)]), "".join(capsys.readouterr())

    # The note calls the head of this pull request approved, and the check still asks for an approval.
    report = check_pull(project.harness.order(repo.head(f"{merge}^2"), repository=str(repo.git_dir), number=7))
    assert [item.state for item in report.merges if item.method == "merge"] == ["pending"]

    # With the note, `recover` would know that the merge is accepted.
    code, text = run_as("ann", "recover", "revert", "--yes")
    assert (code, repo.head()) == (1, merge), text

    repo.write("clusters/a.yaml", config_map("a", v="2"))
    code, text = run_as("ann", "commit", "--yes", "-m", "next")
    assert code == 0, text
    code, text = run_as("bob", "review", "approve", "--yes")
    assert (code, repo.head("main^")) == (0, merge), text

    assert merge in read
    assert not read & notes
    assert run_as("ann", "verify", "HEAD", "--accept-notes")[0] == 0
    assert read & notes
