"""Each row of the Proposal planner's decision table."""

from dataclasses import replace

import pytest

from gitops_ctl.git.proposal.model import (
    BranchTip,
    DesiredChange,
    ObservedPull,
    ProposalAction,
    ProposalInputs,
    ProposalRecord,
    RefreshPolicy,
)
from gitops_ctl.git.proposal.plan import decide

CONTENT, OTHER, EDITS = "sha256:" + "a" * 64, "sha256:" + "b" * 64, "sha256:" + "e" * 64
OURS, THEIRS = "1" * 40, "9" * 40
WANTED = DesiredChange(operation="op", content=CONTENT, edits=EDITS, in_base=False)
CURRENT = BranchTip(OURS, ours=True, is_current=True, same_edit=True)
STALE = BranchTip(OURS, ours=True, same_edit=True)
CHANGED = BranchTip(OURS, ours=True)
FOREIGN = BranchTip(THEIRS, ours=False)
OPEN = ObservedPull(7, "open", "b", content=CONTENT, operation="op")
CLOSED = replace(OPEN, state="closed")
MERGED = replace(OPEN, state="merged")
FACTS = ProposalInputs(WANTED, ProposalRecord(), "b", None, None)

ROWS = [
    ("no PR, no branch", {}, ProposalAction.PUSH_CREATE, "Open"),
    ("no PR, our tip, right", {"tip": CURRENT}, ProposalAction.CREATE, "Open"),
    ("no PR, our tip, base moved", {"tip": STALE}, ProposalAction.PUSH_CREATE, "Open"),
    ("no PR, our tip, other tree", {"tip": CHANGED}, ProposalAction.PUSH_CREATE, "Open"),
    ("no PR, foreign tip", {"tip": FOREIGN}, ProposalAction.NEXT_BRANCH, "Pending"),
    ("open, our tip, right", {"tip": CURRENT, "pull": OPEN}, ProposalAction.NOTHING, "Open"),
    ("open, text differs", {"tip": CURRENT, "pull": replace(OPEN, text_differs=True)}, ProposalAction.UPDATE, "Open"),
    (
        "open, text differs, marker damaged",
        {"tip": CURRENT, "pull": replace(OPEN, text_differs=True, marked=False)},
        ProposalAction.NOTHING,
        "Open",
    ),
    ("open, same tree, base moved", {"tip": STALE, "pull": OPEN}, ProposalAction.NOTHING, "Open"),
    (
        "open, base moved, conflict",
        {"tip": replace(STALE, conflicts=True), "pull": OPEN},
        ProposalAction.PUSH_UPDATE,
        "Open",
    ),
    (
        "open, conflict, policy never",
        {"tip": replace(STALE, conflicts=True), "pull": OPEN, "refresh": RefreshPolicy.NEVER},
        ProposalAction.NOTHING,
        "Open",
    ),
    (
        "open, base moved, policy always",
        {"tip": STALE, "pull": OPEN, "refresh": RefreshPolicy.ALWAYS},
        ProposalAction.PUSH_UPDATE,
        "Open",
    ),
    (
        "open, base moved, a person asks, policy never",
        {"tip": STALE, "pull": OPEN, "desired": replace(WANTED, reopen=True), "refresh": RefreshPolicy.NEVER},
        ProposalAction.PUSH_UPDATE,
        "Open",
    ),
    (
        "open, base not moved, a person asks",
        {"tip": CURRENT, "pull": OPEN, "desired": replace(WANTED, reopen=True)},
        ProposalAction.NOTHING,
        "Open",
    ),
    (
        "open, foreign tip, a person asks",
        {"tip": FOREIGN, "pull": OPEN, "desired": replace(WANTED, reopen=True)},
        ProposalAction.COMMENT,
        "ModifiedByOthers",
    ),
    ("open, other tree", {"tip": CHANGED, "pull": OPEN}, ProposalAction.PUSH_UPDATE, "Open"),
    (
        "open, other tree, policy never",
        {"tip": CHANGED, "pull": OPEN, "refresh": RefreshPolicy.NEVER},
        ProposalAction.PUSH_UPDATE,
        "Open",
    ),
    ("open again without its branch", {"pull": OPEN}, ProposalAction.PUSH_UPDATE, "Open"),
    (
        "open, a person deleted the branch",
        {"pull": OPEN, "record": ProposalRecord(phase="Open", head=OURS)},
        ProposalAction.NOTHING,
        "BranchDeleted",
    ),
    ("open, foreign tip", {"tip": FOREIGN, "pull": OPEN}, ProposalAction.COMMENT, "ModifiedByOthers"),
    ("closed, same content", {"tip": CURRENT, "pull": CLOSED}, ProposalAction.NOTHING, "DeclinedByHuman"),
    (
        "closed, same edits, base moved",
        {"tip": STALE, "pull": replace(CLOSED, content=OTHER)},
        ProposalAction.NOTHING,
        "DeclinedByHuman",
    ),
    (
        "closed, other content",
        {"tip": CHANGED, "pull": replace(CLOSED, content=OTHER)},
        ProposalAction.NEXT_BRANCH,
        "Pending",
    ),
    (
        "closed earlier for this content",
        {"pull": replace(CLOSED, content=OTHER, closed_for=(CONTENT,))},
        ProposalAction.NOTHING,
        "DeclinedByHuman",
    ),
    ("closed by us", {"tip": CURRENT, "pull": replace(CLOSED, closed_by_us=True)}, ProposalAction.CREATE, "Open"),
    (
        "merged, content in base",
        {"pull": MERGED, "desired": replace(WANTED, in_base=True)},
        ProposalAction.NOTHING,
        "Merged",
    ),
    ("merged, reverted", {"pull": MERGED}, ProposalAction.NOTHING, "MergedButNotEffective"),
    (
        "merged, reverted, new operation",
        {"pull": replace(MERGED, operation="old")},
        ProposalAction.NEXT_BRANCH,
        "Pending",
    ),
    (
        "merged, reverted, command",
        {"pull": MERGED, "desired": replace(WANTED, reopen=True)},
        ProposalAction.NEXT_BRANCH,
        "Pending",
    ),
    (
        "closed, command, our tip",
        {"tip": CURRENT, "pull": CLOSED, "desired": replace(WANTED, reopen=True)},
        ProposalAction.PUSH_REOPEN,
        "Open",
    ),
    (
        "closed, command, no branch",
        {"pull": CLOSED, "desired": replace(WANTED, reopen=True)},
        ProposalAction.NEXT_BRANCH,
        "Pending",
    ),
    (
        "in base, open, ours",
        {"tip": CURRENT, "pull": OPEN, "desired": replace(WANTED, in_base=True)},
        ProposalAction.CLOSE,
        "Merged",
    ),
    (
        "in base, open, foreign",
        {"tip": FOREIGN, "pull": OPEN, "desired": replace(WANTED, in_base=True)},
        ProposalAction.COMMENT,
        "Merged",
    ),
    ("in base, nothing else", {"desired": replace(WANTED, in_base=True)}, ProposalAction.NOTHING, "Merged"),
    (
        "in base, our branch is left",
        {"tip": CURRENT, "desired": replace(WANTED, in_base=True)},
        ProposalAction.NOTHING,
        "Merged",
    ),
    (
        "expired, open",
        {"tip": CURRENT, "pull": OPEN, "desired": replace(WANTED, ended="expired")},
        ProposalAction.CLOSE,
        "Expired",
    ),
    ("expired, never opened", {"desired": replace(WANTED, ended="expired")}, ProposalAction.NOTHING, "Expired"),
    (
        "expired, merged before",
        {"desired": replace(WANTED, ended="expired", in_base=True)},
        ProposalAction.NOTHING,
        "Merged",
    ),
    (
        "withdrawn, open",
        {"tip": CURRENT, "pull": OPEN, "desired": replace(WANTED, ended="withdrawn")},
        ProposalAction.CLOSE,
        "Superseded",
    ),
    (
        "withdrawn, modified",
        {"tip": FOREIGN, "pull": OPEN, "desired": replace(WANTED, ended="withdrawn")},
        ProposalAction.COMMENT,
        "Superseded",
    ),
    (
        "withdrawn, merged",
        {"tip": CURRENT, "pull": MERGED, "desired": replace(WANTED, ended="withdrawn", is_merged=True)},
        ProposalAction.NOTHING,
        "Merged",
    ),
    ("declined before", {"record": ProposalRecord(declined=(CONTENT,))}, ProposalAction.NOTHING, "DeclinedByHuman"),
    (
        "declined before, by edits",
        {"record": ProposalRecord(declined=(EDITS,))},
        ProposalAction.NOTHING,
        "DeclinedByHuman",
    ),
    ("plain, no branch", {"plain": True}, ProposalAction.PUSH_CREATE, "Open"),
    ("plain, our tip", {"plain": True, "tip": CURRENT}, ProposalAction.NOTHING, "Open"),
    ("plain, our tip, other tree", {"plain": True, "tip": CHANGED}, ProposalAction.PUSH_UPDATE, "Open"),
    ("plain, foreign tip", {"plain": True, "tip": FOREIGN}, ProposalAction.NEXT_BRANCH, "Pending"),
    (
        "plain, a person committed",
        {"plain": True, "tip": FOREIGN, "record": ProposalRecord(phase="Open", branch="b")},
        ProposalAction.COMMENT,
        "ModifiedByOthers",
    ),
    (
        "plain, a person deleted the branch",
        {"plain": True, "record": ProposalRecord(phase="Open", branch="b")},
        ProposalAction.NOTHING,
        "DeclinedByHuman",
    ),
]


@pytest.mark.parametrize(("row", "changes", "action", "reason"), ROWS, ids=[row[0] for row in ROWS])
def test_each_row_of_the_table(row: str, changes: dict[str, object], action: ProposalAction, reason: str):
    result = decide(replace(FACTS, **changes))  # type: ignore[arg-type]
    assert (result.action, result.reason) == (action, reason)


def test_every_reason_that_needs_a_person_says_what_to_do():
    for changes in ({"pull": MERGED}, {"pull": CLOSED}, {"tip": FOREIGN, "pull": OPEN}):
        assert len(decide(replace(FACTS, **changes)).message) > 40  # type: ignore[arg-type]


def test_nothing_but_a_base_with_the_change_makes_it_merged():
    for row, changes, _action, reason in ROWS:
        desired = changes.get("desired", WANTED)
        assert isinstance(desired, DesiredChange)
        assert (reason == "Merged") <= (desired.in_base or desired.is_merged), row


def test_a_foreign_tip_is_never_pushed_over_whatever_else_holds():
    for pull in (None, OPEN, CLOSED, MERGED):
        for refresh in RefreshPolicy:
            for reopen in (False, True):
                for plain in (False, True):
                    desired = replace(WANTED, reopen=reopen)
                    facts = ProposalInputs(
                        desired, ProposalRecord(), "b", FOREIGN, pull, plain=plain and pull is None, refresh=refresh
                    )
                    action = decide(facts).action
                    assert action in (ProposalAction.NOTHING, ProposalAction.COMMENT, ProposalAction.NEXT_BRANCH), facts
