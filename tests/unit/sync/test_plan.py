"""The planner's decision for each combination of live state and inventory entry."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync.model import (
    UNSEEN,
    ApplyAction,
    ApplyReason,
    DesiredManifest,
    DesiredState,
    HeldObject,
    InventoryEntry,
    LiveObservation,
)
from gitops_ctl.sync.plan import ObjectDrift, SyncPlanInputs, plan_object, plan_sync
from tests.support.sync.builders import OTHER, config_map, desired, entry, state_of, view

ONE = desired()


def facts(
    result: DesiredManifest = ONE,
    *,
    seen: LiveObservation = None,
    entries: Mapping[ObjectId, InventoryEntry] | None = None,
    **more: Any,
) -> SyncPlanInputs:
    held = {result.id: entry(result)} if entries is None else entries
    listed = more.pop("listed", True)
    return SyncPlanInputs(DesiredState({result.id: result}), held, lambda _: seen, lambda _owner, _item: listed, **more)


def why(result: object) -> ApplyReason | None:
    return result.reason if isinstance(result, ApplyAction) else None


@pytest.mark.parametrize(
    ("seen", "expected"),
    [
        pytest.param(view(ONE), None, id="as applied"),
        pytest.param(UNSEEN, None, id="cannot be seen"),
        pytest.param(None, ApplyReason.MISSING, id="gone"),
        pytest.param(view(ONE, uid="other"), ApplyReason.REPLACED, id="another object of that name"),
        pytest.param(view(ONE, digest="sha256:else"), ApplyReason.DRIFTED, id="a declared field changed"),
        pytest.param(view(ONE, owner=""), ApplyReason.DRIFTED, id="S20 our mark was stripped"),
    ],
)
def test_an_applied_object_is_repaired_exactly_when_it_differs(
    seen: LiveObservation, expected: ApplyReason | None
) -> None:
    result = plan_object(ONE, facts(seen=seen))
    assert why(result) is expected
    if isinstance(result, ApplyAction):
        assert result.was_ours


@pytest.mark.parametrize("seen", [None, view(ONE, digest="sha256:else")], ids=["gone", "changed"])
def test_in_report_mode_drift_is_found_and_nothing_is_sent(seen: LiveObservation) -> None:
    assert plan_object(ONE, facts(seen=seen, correct_drift=False)) == ObjectDrift(ONE, missing=seen is None)


def test_a_changed_document_is_applied_and_a_conflict_in_it_is_not_assumed_to_be_ours() -> None:
    result = plan_object(ONE, facts(seen=view(ONE), entries={ONE.id: entry(ONE, declared="sha256:before")}))
    assert why(result) is ApplyReason.CHANGED
    assert isinstance(result, ApplyAction)
    assert not result.was_ours


def test_R05_an_entry_that_nobody_has_seen_yet_is_applied_again() -> None:
    unfinished = entry(ONE, uid="", applied="")
    assert why(plan_object(ONE, facts(seen=None, entries={ONE.id: unfinished}))) is ApplyReason.NEW


def test_H19_an_unseen_new_object_is_checked_before_it_is_applied() -> None:
    result = plan_object(ONE, facts(seen=UNSEEN, entries={}))
    assert isinstance(result, ApplyAction)
    assert result.read_first


def test_R12_an_object_of_another_owner_waits_while_that_one_lists_it() -> None:
    foreign = view(ONE, owner=OTHER.format_annotation(ONE.id))
    waiting = plan_object(ONE, facts(seen=foreign, entries={}))
    assert isinstance(waiting, HeldObject)
    assert waiting.effective_reason == "OwnedElsewhere"
    assert "team/other" in waiting.message


def test_R03_an_object_that_its_owner_let_go_is_adopted() -> None:
    foreign = view(ONE, owner=OTHER.format_annotation(ONE.id))
    assert why(plan_object(ONE, facts(seen=foreign, entries={}, listed=False))) is ApplyReason.NEW


def test_a_mark_that_names_another_object_owns_nothing() -> None:
    copied = view(ONE, owner=OTHER.format_annotation(ONE.id._replace(name="origin")))
    assert why(plan_object(ONE, facts(seen=copied, entries={}))) is ApplyReason.NEW


@pytest.mark.parametrize("mode", ["Ignore", "IfNotPresent"])
def test_modes_leave_a_present_object_alone(mode: str) -> None:
    result = desired(config_map(annotations={"gitops-ctl.dev/apply": mode}))
    assert plan_object(result, facts(result, seen=view(result, digest="sha256:else"))) is None


def test_ignore_never_creates() -> None:
    result = desired(config_map(annotations={"gitops-ctl.dev/apply": "Ignore"}))
    assert plan_object(result, facts(result, seen=None, entries={})) is None


def test_an_object_that_is_being_deleted_is_waited_for() -> None:
    going = plan_object(ONE, facts(seen=view(ONE, terminating=True)))
    assert isinstance(going, HeldObject)
    assert going.effective_reason == "DependencyNotReady"


def test_a_held_sync_gets_no_action() -> None:
    state = replace(state_of(config_map()), all_held=True)
    planned = plan_sync(SyncPlanInputs(state, {}, lambda _: None, lambda _owner, _item: False))
    assert planned.applies == ()


def test_guarantee_02_repairs_are_counted_as_drift_and_changes_are_not() -> None:
    two = desired(config_map("b"))
    state = DesiredState({ONE.id: ONE, two.id: two})
    entries = {ONE.id: entry(ONE), two.id: entry(two, declared="sha256:before")}
    seen = {ONE.id: view(ONE, digest="sha256:edited"), two.id: view(two)}
    planned = plan_sync(SyncPlanInputs(state, entries, lambda result: seen[result.id], lambda _owner, _item: False))
    assert [item.id.name for item in planned.applies] == ["a", "b"]
    assert [item.desired.id.name for item in planned.drift] == ["a"]


def test_a_file_that_cannot_be_read_holds_what_came_from_it_or_stands_for_itself() -> None:
    state = state_of("---\nkind: [\n", file="bad.yaml")
    known = entry(ONE, file="bad.yaml")
    for entries, expected in (({ONE.id: known}, ONE.id), ({}, ObjectId("", "File", "", "bad.yaml"))):
        planned = plan_sync(SyncPlanInputs(state, entries, lambda _: None, lambda _owner, _item: False))
        assert [(item.id, item.effective_reason, item.file) for item in planned.held] == [
            (expected, "DocumentInvalid", "bad.yaml")
        ]
