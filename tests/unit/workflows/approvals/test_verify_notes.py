"""`gitops-ctl verify` with the controller's notes, and with forged ones."""

import json
import shlex

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.git.source.note_format import MAX_NOTE_BYTES
from gitops_ctl.trust.signatures.ssh_key import parse_key_line
from gitops_ctl.trust.verify.approval import format_approval_message
from tests.support.git.source.notes import ReviewedRepository, build_settings, sign_as
from tests.support.trust.recovery import revert
from tests.support.trust.scenario import POLICY_PATH, ssh_line, usual_team

WAITS = (1, "NeedsForgeReviews")


@pytest.fixture
def project(tmp_path):
    return ReviewedRepository.make(tmp_path)


@pytest.fixture
def verify(project, capsys):
    def run_verify(*options, directory=project.repo.path):
        code = run(["verify", "HEAD", "-C", str(directory), "-o", "json", *options])
        out, err = capsys.readouterr()
        run_verify.result, run_verify.err = json.loads(out), err
        return code, run_verify.result["verdict"]

    return run_verify


@pytest.mark.ci
def test_a_clone_is_told_how_to_fetch_the_notes_and_passes_only_with_the_option(project, verify, tmp_path, capsys):
    merge = project.merge()
    project.record(merge, "bob")
    clone = tmp_path / "clone"
    project.repo.git("clone", "--quiet", "--origin=forge", str(project.repo.path), str(clone))
    assert verify("--accept-notes", directory=clone) == WAITS

    (command,) = (shlex.split(line) for line in verify.err.splitlines() if line.startswith("  git "))
    project.repo.git("-C", str(clone), *command[1:])
    assert verify(directory=clone) == WAITS
    assert ("--accept-notes" in verify.err, "git fetch" in verify.err) == (True, False)
    record = verify.result["commits"][-1]["record"]
    assert (record["merge"], record["number"], record["reviewers"][0]["person"]) == (merge, 7, "bob")

    assert verify("--accept-notes", directory=clone) == (0, "Accepted")
    assert verify.result["commits"][-1]["record"] == record
    assert run(["verify", "HEAD", "-C", str(clone)]) == 1
    assert "the controller's record: pull request 7 by ann, approved by bob" in capsys.readouterr().out


@pytest.mark.quick
def test_a_note_counts_only_with_the_option(project, verify):
    project.record(project.merge(), "bob")
    assert (verify(), verify("--accept-notes")) == (WAITS, (0, "Accepted"))


@pytest.mark.quick
@pytest.mark.parametrize("key", ["ann", "forge", "stranger"])
def test_a_note_that_another_key_than_the_proposers_signed_is_forged(project, verify, key):
    merge = project.merge()
    project.record(merge, "bob", key=key)
    assert verify("--accept-notes") == WAITS
    assert "record" not in verify.result["commits"][-1]
    assert f"warning: the note of {merge[:12]}" in verify.err


@pytest.mark.quick
def test_a_note_cannot_be_edited_or_copied_to_another_merge(project, verify):
    merge = project.merge()
    entry = project.build_entry(merge, "bob")
    edited = sign_as("robot", project.build_entry(merge, "eve")).replace(b'"eve"', b'"bob"')
    unsigned = json.dumps(entry, indent=2).encode() + b"\n"
    copied = sign_as("robot", {**entry, "merge": "a" * 40})
    for text in (edited, unsigned, copied, b"\xff{\n" * 30_000):
        project.put_note(merge, text)
        assert verify("--accept-notes") == WAITS
        assert ("does not count" in verify.err) == (len(text) < MAX_NOTE_BYTES)

    project.put_note(merge, edited + b"any text\n" + sign_as("robot", entry))
    assert verify("--accept-notes") == (0, "Accepted")


@pytest.mark.ci
@pytest.mark.parametrize(("approver", "changes"), [("ann", {}), ("eve", {}), ("bob", {"head": "b" * 40})])
def test_a_signed_note_without_the_needed_approval_neither_accepts_nor_rejects(project, verify, approver, changes):
    merge = project.merge()
    project.put_note(merge, sign_as("robot", {**project.build_entry(merge, approver), **changes}))
    assert verify("--accept-notes") == WAITS
    assert "recover" not in verify.err


@pytest.mark.quick
def test_a_merge_cannot_add_the_key_that_signs_its_note(project, verify):
    merge = project.merge({POLICY_PATH: usual_team().policy(**build_settings("robot", "stranger"))}, author="adm")
    project.record(merge, "bob", authors=("adm",), key="stranger")
    assert verify("--accept-notes") == WAITS

    project.record(merge, "bob", authors=("adm",))
    project.record(project.merge(), "bob", key="stranger")
    assert verify("--accept-notes") == (0, "Accepted")


@pytest.mark.quick
def test_a_rejected_policy_does_not_supply_the_key_for_the_note_of_its_recovery(project, verify):
    repo = project.repo
    base = repo.head()
    repo.commit({POLICY_PATH: usual_team().policy(**build_settings("stranger"))})
    repo.branch("undo")
    revert(repo, base, signer=usual_team()["ann"])
    repo.switch("main")
    merge = repo.merge("undo", signer=usual_team()["forge"])

    project.record(merge, "bob", key="stranger")
    assert verify("--accept-notes")[0] == 1
    project.record(merge, "bob")
    assert verify("--accept-notes") == (0, "Accepted")


@pytest.mark.quick
def test_no_note_of_a_revoked_key_counts_whatever_its_date(project, verify):
    first = project.merge()
    project.record(first, "bob")
    revoked = [{"fingerprint": parse_key_line(ssh_line(usual_team()["robot"])).fingerprint, "after": first}]
    policy = usual_team().policy(**build_settings(revoked=revoked))
    head = project.harness.head({POLICY_PATH: policy}, signer=usual_team()["adm"], at="main")
    project.repo.merge("topic", signer=usual_team()["bob"], message=format_approval_message("revoke", head=head))

    assert verify("--accept-notes") == WAITS
    assert [item["commit"] for item in verify.result["commits"] if item["verdict"] != "Accepted"] == [first]


@pytest.mark.ci
def test_records_that_disagree_or_give_an_account_another_name_do_not_count(project, verify):
    merge = project.merge()
    entry = project.build_entry(merge, "bob")
    renamed = {**entry, "reviewers": [{**entry["reviewers"][0], "person": "adm"}]}
    for text in (sign_as("robot", renamed), sign_as("robot", {**entry, "number": 8}) + sign_as("robot", entry)):
        project.put_note(merge, text)
        assert verify("--accept-notes") == WAITS


@pytest.mark.ci
def test_a_merge_that_a_recovery_skips_is_settled_by_the_note_of_a_later_merge(project, verify):
    base = project.repo.head()
    project.merge()
    recovery = revert(project.repo, base, signer=usual_team()["ann"])
    assert verify("--accept-notes") == WAITS
    assert (f"{recovery[:12]}.." in verify.err, "git fetch" in verify.err) == (True, False)

    project.record(project.merge(), "bob")
    assert (verify(), verify("--accept-notes")) == (WAITS, (0, "Accepted"))
