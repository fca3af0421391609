"""The life cycle of a pull request under user actions, with a real repository and a fake forge."""

from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.errors import RateLimited
from gitops_ctl.core.repository.remote.push import LeaseLost, PushRefused
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit
from gitops_ctl.git.forge.comments import CLOSE_MARKER
from gitops_ctl.git.forge.errors import BaseMissing, ForbiddenOrMissing, ReplyLost
from gitops_ctl.git.forge.marker import Marker, read_marker
from gitops_ctl.git.proposal.model import ProposalAction, ProposalRecord, RefreshPolicy
from tests.support.core.repository.keys import SshKey
from tests.support.git.proposal import harness as harness_module
from tests.support.git.proposal.harness import ADD, REPLACE, TEXT, VALUES, ProposalHarness

pytestmark = pytest.mark.ci


async def test_one_reconcile_makes_one_branch_with_one_signed_commit_and_one_pull_request(
    harness: ProposalHarness, key: SshKey, tmp_path: Path
):
    outcome = await harness.run()
    assert (outcome.decision.phase, outcome.decision.reason) == ("Open", "Open")
    (pull,) = harness.forge.open()
    assert pull.head.branch == harness.branch
    assert harness.commits_of(harness.branch) == 1
    assert harness.remote.show(harness.branch, VALUES) == TEXT.replace("false", "true").strip()
    assert harness.remote.git("diff", "--stat", "main", harness.branch).endswith(
        "1 file changed, 1 insertion(+), 1 deletion(-)"
    )
    marker = read_marker(pull.body)
    assert isinstance(marker, Marker)
    assert (marker.head, marker.op, marker.base) == (pull.head.sha, "op-1", harness.remote.head("main"))
    allowed = tmp_path / "allowed"
    allowed.write_text(f"gitops-ctl@example.net {key.public}\n")
    harness.remote.git("-c", f"gpg.ssh.allowedSignersFile={allowed}", "verify-commit", harness.branch)
    assert harness.status.number == 1
    assert harness.status.head == pull.head.sha


async def test_P05_ten_more_passes_push_and_write_nothing(harness: ProposalHarness):
    await harness.run()
    written, updates = len(harness.written), harness.forge.calls["update"]
    for _ in range(10):
        await harness.run()
    assert len(harness.git.pushes) == 1
    assert (len(harness.written), harness.forge.calls["update"], harness.forge.calls["create"]) == (written, updates, 1)


async def test_a_new_address_of_the_proposer_gives_one_new_commit(harness: ProposalHarness, monkeypatch):
    await harness.run()
    monkeypatch.setattr(harness_module, "ROBOT", replace(harness_module.ROBOT, email="Bot@example.net"))
    await harness.settle()
    assert harness.remote.git("log", "--format=%ce", f"main..{harness.branch}") == "Bot@example.net"
    assert (len(harness.git.pushes), len(harness.forge.pulls)) == (2, 1)


async def test_P09_and_rule_01_a_people_commit_on_our_branch_is_never_overwritten(harness: ProposalHarness):
    await harness.run()
    person = harness.remote.commit_on(harness.branch, {VALUES: "mine: true\n"})
    harness.edits = (REPLACE, ADD)
    outcome = await harness.settle()
    assert outcome.decision.reason == "ModifiedByOthers"
    assert harness.remote.head(harness.branch) == person
    assert len(harness.git.pushes) == 1
    assert [comment.text.count("no longer updates this pull request") for comment in harness.forge.said[1]] == [1]


async def test_rule_01_a_tip_that_moves_between_look_and_push_stops_the_push(harness: ProposalHarness):
    await harness.run()
    harness.git.between = lambda _: harness.remote.commit_on(harness.branch, {"mine.yaml": "a: 1\n"})
    harness.edits = (REPLACE, ADD)
    with pytest.raises(LeaseLost):
        await harness.run()
    harness.git.between = lambda _: None
    assert (await harness.run()).decision.reason == "ModifiedByOthers"


@pytest.mark.slow
@pytest.mark.parametrize("ended", ["withdrawn", "superseded", "expired", "deleted"])
async def test_rule_02_a_modified_pull_request_is_commented_and_never_closed(harness: ProposalHarness, ended: str):
    await harness.run()
    harness.remote.commit_on(harness.branch, {"mine.yaml": "a: 1\n"})
    await harness.settle(ended=ended)
    (pull,) = harness.forge.open()
    assert harness.forge.said[pull.number]
    assert not any(CLOSE_MARKER in comment.text for comment in harness.forge.said[pull.number])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("ended", "phase"),
    [("withdrawn", "Superseded"), ("superseded", "Superseded"), ("expired", "Expired"), ("deleted", "Superseded")],
)
async def test_an_unmodified_pull_request_is_closed_with_its_reason(harness: ProposalHarness, ended: str, phase: str):
    await harness.run()
    assert (await harness.settle(ended=ended)).decision.phase == phase
    assert harness.forge.open() == []
    assert CLOSE_MARKER in harness.forge.said[1][0].text
    assert harness.branch in harness.remote.branches()  # the branch is kept
    # It is proposed again when it is needed again, because no user declined it.
    harness.status = replace(harness.status, number=0) if ended == "deleted" else harness.status
    assert (await harness.settle()).decision.phase == "Open"
    assert [pull.number for pull in harness.forge.open()] == [2]


@pytest.mark.parametrize("ended", ["withdrawn", "deleted"])
async def test_what_is_withdrawn_after_it_was_merged_is_merged(harness: ProposalHarness, ended: str):
    await harness.run()
    harness.forge.merged_by_person(1)
    assert (await harness.settle(ended=ended)).decision.phase == "Merged"
    assert harness.forge.said.get(1, []) == []


async def test_what_is_withdrawn_before_the_forge_notices_the_merge_is_merged(harness: ProposalHarness):
    await harness.run()
    harness.remote.merge(harness.branch)
    assert (await harness.settle(ended="withdrawn")).decision.phase == "Merged"
    assert "the change was merged into the base branch" in harness.forge.said[1][0].text


async def test_rule_03_a_reopened_one_is_pushed_again_and_its_head_is_verified(harness: ProposalHarness):
    await harness.run()
    harness.forge.closed_by_person(1)
    assert (await harness.settle()).decision.reason == "DeclinedByHuman"
    harness.remote.commit({"README.md": "# moved\n"})
    harness.forge.stale_heads = 2
    states = []
    harness.git.between = lambda _request: states.append(harness.forge.pulls[1].state)
    outcome = await harness.run(reopen="now")
    assert states == ["open"], "Gitea ignores a push to a closed pull request"
    assert outcome.decision.action is ProposalAction.PUSH_REOPEN
    (pull,) = harness.forge.open()
    assert pull.number == 1
    assert pull.head.sha == harness.status.head == harness.remote.head(harness.branch)
    assert harness.remote.git("merge-base", "main", harness.branch) == harness.remote.head("main")
    assert harness.clock.slept == [1.0]
    assert harness.status.handled_reopen == "now"
    assert (await harness.settle()).decision.reason == "Open"


async def test_a_head_that_the_forge_never_shows_is_reported_after_five_reads(harness: ProposalHarness):
    harness.forge.stale_heads = 20
    outcome = await harness.run()
    assert "still shows the head" in outcome.warning
    assert len(harness.clock.slept) == 5


async def test_rule_04_equal_trees_push_nothing_although_the_base_moved(harness: ProposalHarness):
    await harness.run()
    harness.remote.commit({"README.md": "# other\n"})
    assert (await harness.settle()).decision.action is ProposalAction.NOTHING
    assert len(harness.git.pushes) == 1


async def test_rule_05_where_force_is_forbidden_it_continues_under_the_next_name(harness: ProposalHarness):
    await harness.run()
    harness.git.refuse = lambda request: "force push is forbidden" if request.expected else ""
    harness.edits = (REPLACE, ADD)
    await harness.settle()
    (pull,) = harness.forge.open()
    assert pull.head.branch == f"{harness.branch}-2"
    assert harness.forge.pulls[1].state == "closed"
    assert "cannot be force-pushed" in harness.forge.said[1][0].text
    assert len(harness.git.pushes) == 2
    assert harness.commits_of(pull.head.branch) == 1


async def test_P13_a_push_that_is_rejected_for_a_new_branch_is_reported_and_nothing_else_is_tried(
    harness: ProposalHarness,
):
    harness.git.refuse = lambda _: "pre-receive hook declined"
    with pytest.raises(PushRefused, match="pre-receive hook declined"):
        await harness.run()
    assert harness.forge.pulls == {}
    assert harness.remote.branches() == ["main"]


async def test_rule_06_a_look_up_compares_repository_branch_and_base(harness: ProposalHarness):
    harness.remote.point(harness.branch, harness.remote.person.head())
    fork = harness.forge.opened_by_person(harness.branch, body="from a fork", fork=True)
    harness.remote.delete(harness.branch)
    await harness.settle()
    assert {pull.number for pull in harness.forge.open()} == {fork, 2}
    assert harness.forge.pulls[fork].body == "from a fork"


async def test_rule_07_a_stale_local_idea_of_the_branch_counts_for_nothing(harness: ProposalHarness):
    await harness.run()
    harness.remote.commit({VALUES: TEXT + "tunnel: true\n"})
    harness.edits = (REPLACE, ADD)
    await harness.settle()
    assert "tunnel: true" in harness.remote.show(harness.branch, VALUES)
    assert harness.remote.git("merge-base", "main", harness.branch) == harness.remote.head("main")


async def test_P12_and_rule_08_what_the_base_has_already_is_never_proposed(harness: ProposalHarness):
    harness.remote.commit({VALUES: TEXT.replace("false", "true")})
    outcome = await harness.settle()
    assert outcome.decision.phase == "Merged"
    assert (harness.git.pushes, harness.forge.pulls) == ([], {})


@pytest.mark.slow
@pytest.mark.parametrize("how", ["merge", "squash", "rebase"])
@pytest.mark.parametrize("keep", [True, False])
async def test_P01_and_rule_09_merged_is_what_the_base_holds_however_it_got_there(
    harness: ProposalHarness, how: str, keep: bool
):
    await harness.run()
    harness.forge.merged_by_person(1, how=how)
    if not keep:
        harness.remote.delete(harness.branch)
    assert (await harness.settle()).decision.phase == "Merged"
    assert len(harness.git.pushes) == 1
    # The next change of the same subject is a new commit, also on the branch that was kept.
    harness.edits, harness.operation, harness.status = (ADD,), "op-2", ProposalRecord()
    assert (await harness.settle()).decision.phase == "Open"
    (pull,) = harness.forge.open()
    assert pull.number == 2
    assert harness.commits_of(pull.head.branch) == 1


async def test_P04_and_rule_10_a_rebuilt_branch_is_one_commit_on_the_present_base(harness: ProposalHarness):
    await harness.run()
    for line in ("a", "b"):
        harness.remote.commit({VALUES: TEXT.replace("false  # for now", f"false  # {line}")})
        await harness.settle()
        assert harness.commits_of(harness.branch) == 1
        assert f"true  # {line}" in harness.remote.show(harness.branch, VALUES)
    assert len(harness.git.pushes) == 3
    assert len(harness.forge.pulls) == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("policy", "pushes"), [(RefreshPolicy.NEVER, 1), (RefreshPolicy.ON_CONFLICT, 1), (RefreshPolicy.ALWAYS, 6)]
)
async def test_P10_and_rule_11_the_refresh_policy_says_whether_a_moved_base_is_followed(
    harness: ProposalHarness, policy: RefreshPolicy, pushes: int
):
    harness.options = {"refresh": policy}
    await harness.run()
    for number in range(5):
        harness.remote.commit({"README.md": f"# {number}\n"})
        await harness.run()
    assert len(harness.git.pushes) == pushes


@pytest.mark.slow
@pytest.mark.parametrize("policy", RefreshPolicy, ids=[policy.value for policy in RefreshPolicy])
async def test_P10_an_open_one_is_rebuilt_on_the_present_base_on_request_once_for_each_request(
    harness: ProposalHarness, policy: RefreshPolicy
):
    harness.options = {"refresh": policy}
    await harness.run()
    harness.remote.commit({"README.md": "# moved\n"})
    outcome = await harness.run(reopen="now")
    assert outcome.decision.action is ProposalAction.PUSH_UPDATE
    assert harness.status.handled_reopen == "now"
    assert harness.remote.git("merge-base", "main", harness.branch) == harness.remote.head("main")
    harness.remote.commit({"README.md": "# moved again\n"})
    await harness.settle()
    assert len(harness.git.pushes) == (3 if policy is RefreshPolicy.ALWAYS else 2)
    assert (list(harness.forge.pulls), harness.commits_of(harness.branch)) == ([1], 1)


async def test_P11_and_rule_12_a_closed_one_is_remembered_by_content_also_when_the_base_moves(harness: ProposalHarness):
    await harness.run()
    harness.forge.closed_by_person(1)
    assert (await harness.settle()).decision.reason == "DeclinedByHuman"
    harness.remote.commit({VALUES: TEXT + "tunnel: true\n"})
    assert (await harness.settle()).decision.reason == "DeclinedByHuman"
    harness.remote.delete(harness.branch)
    assert (await harness.settle()).decision.reason == "DeclinedByHuman"
    assert len(harness.forge.pulls) == 1
    # A restart without any state reads it from the forge.
    harness.status = ProposalRecord()
    assert (await harness.settle()).decision.reason == "DeclinedByHuman"


async def test_rule_12_and_15_other_content_gets_a_new_pull_request_on_a_new_name(harness: ProposalHarness):
    await harness.run()
    harness.forge.closed_by_person(1)
    await harness.settle()
    harness.edits = (REPLACE, ADD)
    await harness.settle()
    (pull,) = harness.forge.open()
    assert pull.head.branch == f"{harness.branch}-2"
    marker = read_marker(pull.body)
    assert isinstance(marker, Marker)
    assert marker.closed_for  # what was declined is written into the new one
    harness.edits = (REPLACE,)
    harness.forge.closed_by_person(2)
    assert (await harness.settle()).decision.reason == "DeclinedByHuman"


async def test_rule_12_the_reopen_command_works_after_the_branch_was_deleted_too(harness: ProposalHarness):
    await harness.run()
    harness.remote.delete(harness.branch)  # the forge closes it
    assert (await harness.settle()).decision.reason == "DeclinedByHuman"
    await harness.run(reopen="1")
    await harness.settle()
    (pull,) = harness.forge.open()
    assert pull.number == 2
    assert pull.head.branch == f"{harness.branch}-2"


async def test_a_person_who_opens_it_again_is_heard(harness: ProposalHarness):
    await harness.run()
    harness.forge.closed_by_person(1)
    await harness.settle()
    harness.forge.reopened_by_person(1)
    assert (await harness.settle()).decision.reason == "Open"
    assert len(harness.git.pushes) == 1


async def test_rule_13_a_branch_without_a_difference_is_never_pushed(harness: ProposalHarness):
    await harness.run()
    harness.remote.commit({VALUES: TEXT.replace("false", "true")})
    outcome = await harness.settle()
    assert outcome.decision.phase == "Merged"
    assert len(harness.git.pushes) == 1
    assert harness.forge.pulls[1].state == "closed"
    assert "has the change" in harness.forge.said[1][0].text


async def test_rule_14_a_rejection_of_unsigned_commits_is_shown_with_the_words_of_the_forge(harness: ProposalHarness):
    harness.git.refuse = lambda _: "the branch requires signed commits"
    with pytest.raises(PushRefused, match="requires signed commits"):
        await harness.run()


async def test_rule_15_a_people_branch_of_our_name_stays_and_ours_gets_a_suffix(harness: ProposalHarness):
    harness.remote.commit_on("main", {"other.yaml": "a: 1\n"})
    theirs = harness.remote.head("main")
    harness.remote.point(harness.branch, theirs)
    await harness.settle()
    (pull,) = harness.forge.open()
    assert pull.head.branch == f"{harness.branch}-2"
    assert harness.remote.head(harness.branch) == theirs


@pytest.mark.slow
async def test_merged_and_reverted_is_reported_and_proposed_again_only_by_command_or_a_new_operation(
    harness: ProposalHarness,
):
    await harness.run()
    harness.forge.merged_by_person(1)
    await harness.settle()
    harness.remote.commit({VALUES: TEXT})
    assert (await harness.settle()).decision.reason == "MergedButNotEffective"
    assert len(harness.git.pushes) == 1
    await harness.run(reopen="1")
    assert [pull.number for pull in harness.forge.open()] == [2]
    harness.forge.merged_by_person(2)
    harness.remote.commit({VALUES: TEXT + "x: 1\n"})
    harness.operation = "op-2"
    await harness.settle()
    assert [pull.number for pull in harness.forge.open()] == [3]


async def test_peoples_text_in_the_body_stays_and_a_damaged_marker_stops_all_writing(harness: ProposalHarness):
    await harness.run()
    body = harness.forge.pulls[1].body
    harness.forge.edited_by_person(1, f"Reviewed on Monday.\n\n{body}\nSee the wiki.\n")
    harness.edits = (REPLACE, ADD)
    await harness.settle()
    after = harness.forge.pulls[1].body
    assert after.startswith("Reviewed on Monday.")
    assert "See the wiki." in after
    assert "k8sServicePort" in after
    harness.forge.edited_by_person(1, after.replace('"v":1', '"v":2'))
    damaged = harness.forge.pulls[1].body
    harness.edits = (REPLACE,)
    await harness.settle()
    assert harness.forge.pulls[1].body == damaged
    assert harness.remote.show(harness.branch, VALUES) == TEXT.replace("false", "true").strip()


async def test_a_value_that_is_not_what_it_was_pushes_nothing_and_reports_the_open_one(harness: ProposalHarness):
    await harness.run()
    harness.remote.commit({VALUES: TEXT.replace("false", "maybe")})
    for _ in range(2):
        with pytest.raises(SpliceRefused) as error:
            await harness.run()
    assert error.value.reason == "FromMismatch"
    assert error.value.message.startswith(VALUES)
    assert len(harness.git.pushes) == 1
    assert len(harness.forge.said[1]) == 1


async def test_P16_edits_that_fail_half_way_leave_nothing_behind(harness: ProposalHarness):
    harness.edits = (REPLACE, (VALUES, YamlEdit(0, "/no/such/place", "replace", 1, 2)))
    with pytest.raises(SpliceRefused):
        await harness.run()
    assert harness.remote.branches() == ["main"]
    assert harness.forge.pulls == {}
    assert harness.status.pushing == ""


async def test_a_base_that_is_gone_is_named_and_nothing_is_guessed(harness: ProposalHarness):
    harness.remote.git("branch", "-m", "main", "trunk")
    with pytest.raises(BaseMissing, match="the branch main does not exist"):
        await harness.run()


async def test_P13_a_lost_reply_of_create_is_looked_up_before_anything_is_sent_again(harness: ProposalHarness):
    def lose(call: str, when: str) -> None:
        if (call, when) == ("create", "after"):
            raise ReplyLost("no answer")

    harness.watch(lose)
    with pytest.raises(ReplyLost):
        await harness.run()
    harness.watch(lambda _call, _when: None)
    await harness.settle()
    assert harness.forge.calls["create"] == 1
    assert len(harness.forge.pulls) == 1


@pytest.mark.parametrize("error", [ForbiddenOrMissing("POST pulls: 403"), RateLimited("slow", retry_after_s=60)])
async def test_P13_a_missing_permission_or_a_limit_leaves_a_branch_that_the_next_reconcile_continues_from(
    harness: ProposalHarness, error: Exception
):
    def refuse(call: str, when: str) -> None:
        if (call, when) == ("create", "before"):
            raise error

    harness.watch(refuse)
    with pytest.raises(type(error)):
        await harness.run()
    harness.watch(lambda _call, _when: None)
    await harness.settle()
    assert len(harness.git.pushes) == 1
    assert len(harness.forge.open()) == 1


async def test_P12_one_that_exists_already_is_adopted(harness: ProposalHarness):
    await harness.run()
    harness.status = replace(harness.status, number=0, url="")
    await harness.settle()
    assert harness.forge.calls["create"] == 1
    assert harness.status.number == 1


async def test_P08_the_same_base_with_other_edits_is_another_change(harness: ProposalHarness):
    await harness.run()
    first = harness.status.content
    harness.edits = (REPLACE, ADD)
    await harness.settle()
    assert harness.status.content != first
    assert "k8sServicePort: 7445" in harness.remote.show(harness.branch, VALUES)
    # A branch that a user reset to an older proposal commit is rebuilt, because content decides.
    harness.remote.git("update-ref", f"refs/heads/{harness.branch}", harness.git.pushes[0].commit)
    harness.status = replace(harness.status, head=harness.git.pushes[0].commit)
    await harness.settle()
    assert "k8sServicePort: 7445" in harness.remote.show(harness.branch, VALUES)


async def test_P07_two_managers_at_once_end_with_one_pull_request(harness: ProposalHarness):
    other = replace(
        harness,
        git=type(harness.git)(),
        written=[],
        status=ProposalRecord(),
        clones=None,
        directory=harness.directory / "other",
    )
    other.operation = harness.operation

    def second(_request: object) -> None:
        harness.git.between = lambda _: None
        other_request = _request
        harness.remote.git(
            "fetch", str(other_request.remote.repository), f"{other_request.commit}:refs/heads/{harness.branch}"
        )  # type: ignore[attr-defined]

    harness.git.between = second
    with pytest.raises(LeaseLost):
        await harness.run()
    await harness.settle()
    await other.settle()
    assert len(harness.forge.open()) == 1
    assert harness.commits_of(harness.branch) == 1
    assert not any(ref.startswith("refs/notes") for ref in harness.remote.refs())


async def test_labels_that_cannot_be_set_are_a_warning_only(harness: ProposalHarness):
    harness.forge.labels_allowed = False
    outcome = await harness.run()
    assert "label" in outcome.warning
    assert outcome.decision.reason == "Open"
