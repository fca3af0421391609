"""What the forge shows for the steps of a commit."""

import pytest

from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.workflows.follow.report import build_condition, build_delivery
from gitops_ctl.workflows.follow.steps import FollowStep

COMMIT = "a" * 40


def build_step(name, stage, *texts):
    return FollowStep("IOSXEConfig", "net", name, CommitStage(stage), *texts)


@pytest.mark.parametrize(
    ("stage", "reason", "state", "status"),
    [
        ("Unchanged", "", "success", "True"),
        ("Compared", "InSync", "success", "True"),
        ("Compared", "Drifted", "pending", "False"),
        ("Paused", "", "pending", "False"),
        ("Writing", "", "pending", "Unknown"),
        ("Halted", "", "failure", "False"),
        ("Unverified", "", "failure", "False"),
        ("Superseded", "", "failure", "False"),
    ],
)
def test_only_a_commit_that_every_device_has_is_green(stage, reason, state, status):
    steps = [build_step("sw1", "Applied"), build_step("sw2", stage, reason)]
    assert build_delivery(COMMIT, steps).state == state
    assert build_condition(COMMIT, steps).status == status


@pytest.mark.ci
@pytest.mark.parametrize("prefix", ["access", "a" * 200])
def test_a_comment_about_2000_devices_is_short_and_starts_with_the_failure(prefix):
    steps = [build_step(f"{prefix}-{n}", "Halted" if n % 2 else "Applied") for n in range(2000)]
    steps.append(build_step("zulu", "RolledBack", "", "@all\n/merge", "git revert"))
    comment = build_delivery(COMMIT, steps).comment
    assert len(comment) < 65_000
    assert len(comment.splitlines()) < 40
    assert comment.index("`@all /merge`") < comment.index("git revert") < comment.index(f"{prefix[:20]}")
    if prefix == "access":
        assert all(f"`{step.name}`" in comment for step in steps)


@pytest.mark.parametrize(
    ("words", "is_plain"), [("to take it back:", True), ("ask @all:", False), ("closes #1:", False)]
)
def test_only_harmless_words_of_a_next_step_are_outside_its_code_span(words, is_plain):
    comment = build_delivery(COMMIT, [build_step("sw1", "RolledBack", "", "", f"{words} `git revert`")]).comment
    assert (f"Next: {words} `git revert`" in comment) == is_plain


def test_the_comment_names_what_the_check_of_a_written_device_left_out():
    steps = [build_step("sw1", "Applied"), build_step("sw2", "Applied", "", "not checked: access-7")]
    comment = build_delivery(COMMIT, steps).comment
    assert ("`sw2`: `not checked: access-7`" in comment, comment.count("sw1"), comment.count("sw2")) == (True, 1, 1)


def test_every_note_is_shown_once_with_the_rarest_first():
    steps = [build_step(f"sw{n:02}", "Applied", "", "not checked: core-1") for n in range(30)]
    steps.append(build_step("zulu", "Applied", "", "lost after the write: core-2"))
    comment = build_delivery(COMMIT, steps).comment
    assert comment.index("`zulu`: `lost after the write: core-2`") < comment.index("not checked: core-1")
    assert (comment.count("not checked"), all(f"`{step.name}`" in comment for step in steps)) == (1, True)


def test_notes_that_do_not_fit_are_counted():
    steps = [build_step(f"sw{n}", "Applied", "", f"not checked: {n} {'a' * 400}") for n in range(200)]
    comment = build_delivery(COMMIT, steps).comment
    assert len(comment) < 65_000
    assert f"the notes of {200 - comment.count('not checked')} more devices" in comment


HOLDING = FollowStep("Sync", "net", "main", CommitStage.BLOCKED, "ConsentMissing", "north is held: sign it")


def test_the_condition_names_the_object_that_a_sync_holds():
    assert HOLDING.message in build_condition(COMMIT, [build_step("sw1", "Applied"), HOLDING]).message


def test_the_heading_counts_each_entry_of_the_comment():
    steps = [HOLDING, *(build_step(f"sw{n}", "Applied") for n in range(3))]
    assert "3 Applied, 1 Sync Blocked." in build_delivery(COMMIT, steps).comment
