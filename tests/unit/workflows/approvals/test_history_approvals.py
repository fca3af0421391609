"""`gitops-ctl history` and the web view name the authors, the approvers and the pull request of each write."""

import json
from datetime import UTC, date, datetime, timedelta

import pytest

from gitops_ctl.cli.commands import history as history_command
from gitops_ctl.cli.history_approvals import parse_day
from gitops_ctl.cli.main import run
from gitops_ctl.core.repository.remote.fetch import NOTES_REF
from gitops_ctl.trust.verify.approval import format_approval_message
from gitops_ctl.web.device_history import read_approvals
from gitops_ctl.workflows.approvals.writes import CommitApproval
from tests.support.api.documents import a_source, with_status
from tests.support.devices.config import history as stored
from tests.support.git.source.notes import ReviewedRepository
from tests.support.trust.emergency import Night, build_files
from tests.support.trust.scenario import config_map, usual_team

pytestmark = pytest.mark.ci


@pytest.fixture
def project(tmp_path):
    return ReviewedRepository.make(tmp_path)


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Records an entry of sw1 at noon, local time, on a day of March."""
    numbers = iter(range(10, 99))

    def record(day, commit="", trigger="Change", **origin):
        number = next(numbers)
        monkeypatch.setattr(stored, "START", datetime(2026, 3, day, 12).astimezone() - timedelta(hours=number - 10))
        data = {"vlan": {"vlans": [{"id": number}]}}
        stored.record_state(tmp_path / "history.git", data, trigger=trigger if commit else "", commit=commit, **origin)

    return record


@pytest.fixture
def history(project, tmp_path, capsys, monkeypatch):
    # No worker is asked, which alone would make each answer incomplete.
    monkeypatch.setattr(history_command, "_report_coverage", lambda *_, **__: 0)

    def run_history(*options, directory=project.repo.path, code=0):
        assert run(["history", "--history", str(tmp_path / "history.git"), "-C", str(directory), *options]) == code
        out, run_history.err = capsys.readouterr()
        return json.loads(out)["changes"] if "json" in options else out

    return run_history


def summarize(change):
    approval = change["approval"]
    return approval and (approval["authors"], approval["approvers"], approval["pullRequest"])


def test_one_command_in_an_old_clone_says_who_approved_what_ran_on_a_day(project, write, history, tmp_path):
    clone = tmp_path / "clone"
    project.repo.git("clone", "--quiet", str(project.repo.path), str(clone))
    write(1)
    for day in (2, 3, 10, 11):
        merge = project.merge()
        project.record(merge, "bob", number=day)
        write(day, project.repo.head(f"{merge}^2"), signer="ann")

    changes = history("sw1", "--on", "2026-03-10", "-o", "json", directory=clone)
    assert list(map(summarize, changes)) == [(["ann"], ["bob"], 10), (["ann"], ["bob"], 3)]
    assert [change["carried"] for change in changes] == [[], []]

    rows = history("sw1", "--on", "2026-03-05", directory=clone).splitlines()
    assert [row.split()[3:6] for row in rows[1:]] == [["ann", "bob", "3"]]


def test_a_day_has_the_commits_that_a_write_carried_and_goes_back_past_an_undone_one(project, write, history):
    merges = []
    for number, files in enumerate((None, None, {"clusters/sw2.yaml": config_map("sw2")}, None, None), 1):
        merges.append(project.merge(files))
        project.record(merges[-1], "bob", number=number)
    write(1, merges[0])
    write(2, project.repo.head(f"{merges[3]}^2"))
    write(3, merges[4])
    write(3, merges[4], trigger="Undo")
    write(4, users=("night-shift",))

    changes = history("sw1", "--on", "2026-03-05", "-o", "json")
    assert [change["approval"] and change["approval"]["pullRequest"] for change in changes] == [None, 5, 5, 4]
    assert [(item["commit"], summarize(item)) for item in changes[-1]["carried"]] == [
        (merges[1], (["ann"], ["bob"], 2))
    ]


@pytest.mark.parametrize("key", ["ann", ""])
def test_without_a_valid_note_the_approvers_are_unknown_and_the_day_is_incomplete(project, write, history, key):
    merge = project.merge()
    if key:
        project.record(merge, "bob", key=key)
    write(1, merge)

    assert summarize(history("sw1", "--on", "2026-03-01", "-o", "json", code=2)[0]) == (["ann"], None, None)
    assert merge[:12] in history.err
    assert history("--since", "2026-01-01").splitlines()[1].split()[3:5] == ["ann", "unknown"]


def test_the_branch_of_the_author_does_not_hide_the_merge(project, write, history):
    merge = project.merge()
    project.record(merge, "ann", "bob")
    project.repo.switch("topic-1")
    write(1, project.repo.head())
    assert summarize(history("--since", "2026-01-01", "-o", "json")[0]) == (["ann"], ["bob"], 7)


def test_a_signed_approval_needs_no_note(project, write, history):
    head = project.harness.head({"clusters/sw1.yaml": config_map("sw1")}, signer=usual_team()["ann"])
    project.repo.merge("topic", signer=usual_team()["bob"], message=format_approval_message("change", head=head))
    write(1, head)
    assert summarize(history("--since", "2026-01-01", "-o", "json")[0]) == (["ann"], ["bob"], None)


@pytest.mark.parametrize("how", ["pushed", "merged", "not on call"])
def test_an_emergency_is_marked_and_a_reviewed_revert_with_the_trailer_is_not(tmp_path, write, history, how):
    night = Night.begin(tmp_path / "night")
    change = night.land(build_files(10, 20))
    if how != "pushed":
        night.start_branch()
    write(1, night.revert(change, signer="ann" if how == "not on call" else "eve"))
    if how != "pushed":
        night.merge()

    approval = history("--since", "2026-01-01", "-o", "json", directory=night.repo.path)[0]["approval"]
    expected = (["ann"], None, None) if how == "not on call" else (["eve"], [], "the printers are down")
    assert (approval["authors"], approval["approvers"], approval["emergency"]) == expected


def test_without_review_the_table_has_no_columns_for_it(tmp_path, write, history):
    alone = ReviewedRepository.make(tmp_path / "alone", requireReview=False)
    write(1, alone.merge())
    assert "APPROVED" not in history("--since", "2026-01-01", directory=alone.repo.path)


def test_the_web_view_takes_the_newest_approvals_from_the_status_and_older_ones_from_notes(project):
    old, lost, new = (project.merge() for _ in range(3))
    project.record(old, "bob", number=1)
    root = project.harness.scenario.root
    source = with_status(
        a_source(trust={"root": {"commit": root.commit, "policyDigest": root.policy_digest}}),
        accepted={"revision": new, "reviewEvidence": [project.build_entry(new, "bob", number=3)]},
    )
    assert read_approvals([project.repo.path], source, {old, lost, new, "f" * 40}) == {
        old: CommitApproval(old, ("ann",), ("bob",), 1),
        lost: CommitApproval(lost, ("ann",), None),
        new: CommitApproval(new, ("ann",), ("bob",), 3),
        "f" * 40: CommitApproval(),
    }


@pytest.mark.parametrize(("text", "day"), [("Tuesday", 3), ("monday", 9), ("today", 10), ("yesterday", 9)])
def test_a_weekday_is_the_last_one_before_today(text, day):
    start, end = parse_day(text, datetime(2026, 3, 10, 12).astimezone(UTC))
    assert (start.date(), end.date()) == (date(2026, 3, day), date(2026, 3, day + 1))


@pytest.mark.parametrize(
    "options",
    [
        ("--on", "today"),
        ("sw1", "--on", "soon"),
        ("sw1", "--on", "9999-12-31"),
        ("sw1", "--on", "today", "--since", "7d"),
    ],
)
def test_a_day_needs_a_device_and_a_date_of_the_past(options, capsys):
    assert run(["history", *options]) != 0
    assert "--on" in capsys.readouterr().err


def test_below_a_new_root_the_approvers_are_unknown(project):
    first, old, root = project.repo.head(), project.merge(), project.merge()
    source = with_status(a_source(trust={"root": {"commit": root}}), accepted={"revision": project.merge()})
    approvals = read_approvals([project.repo.path], source, {first, old, root})
    assert [approvals[commit].approvers for commit in (first, old, root)] == [(), None, None]


def test_rewritten_notes_do_not_replace_those_of_the_clone(project, write, history, tmp_path):
    kept, later = project.merge(), project.merge()
    project.record(kept, "bob")
    clone = tmp_path / "clone"
    project.repo.git("clone", "--quiet", str(project.repo.path), str(clone))
    project.repo.git("-C", str(clone), "fetch", "origin", f"{NOTES_REF.full}:{NOTES_REF.full}")
    project.repo.git("update-ref", "-d", NOTES_REF.full)
    project.record(later, "bob")
    write(1, kept)
    write(2, later)

    changes = history("sw1", "--on", "2026-03-02", "-o", "json", directory=clone, code=2)
    assert ([change["approval"]["approvers"] for change in changes], "rewritten" in history.err) == (
        [None, ["bob"]],
        True,
    )
