"""Planning without I/O: documents, leaves, order, obstacles and the journal."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.api.cisco.network_controller_config_status import MAX_JOURNAL_LENGTH
from gitops_ctl.core.canonical import digest
from gitops_ctl.network_controllers.adapters.intent import parse_intent
from gitops_ctl.network_controllers.adapters.model import Entry, EntryKind, Key, Observed
from gitops_ctl.network_controllers.worker.plan.diff import list_changed_leaves
from gitops_ctl.network_controllers.worker.plan.journal import (
    Journal,
    OperationAttempt,
    OwnedEntry,
    build_entry_id,
    decode_journal,
    encode_journal,
    hash_text,
)
from gitops_ctl.network_controllers.worker.plan.model import ControllerPlan, DesiredState, PlanPolicy
from gitops_ctl.network_controllers.worker.plan.operations import build_scope, compute_plan
from gitops_ctl.network_controllers.worker.source import MAX_APPLIED_ENTRIES, build_desired_state
from tests.support.network_controllers.example import MEMBER, TEAM, ExampleAdapter

KIND = EntryKind(
    "node", "nodes", write_only=frozenset({"key"}), unordered=frozenset({"set"}), immutable=frozenset({"size"})
)
SECTIONS = frozenset({"nodes"})
POLICY = PlanPolicy(
    kinds={"node": KIND},
    managed=SECTIONS,
    owned=SECTIONS,
    writable=SECTIONS,
    applies=True,
    prunes=True,
    task_timeout_s=100,
)
A, B, C = (Key("node", name) for name in "abc")


def declare(*entries: Entry, **more: Any) -> DesiredState:
    return DesiredState({entry.key: entry for entry in entries}, revision="r1", **more)


def own(*keys: Key, fingerprint: str = "") -> Journal:
    return Journal({build_entry_id(key): OwnedEntry(hash_text("id"), True, fingerprint) for key in keys})


def attempt(journal: Journal, change: Any, **more: Any) -> Journal:
    return Journal(
        journal.owned, {build_entry_id(A): OperationAttempt(*A, change, **{"revision": "r1", "submitted_s": 1, **more})}
    )


def list_ready(plan: ControllerPlan) -> list[str]:
    return [f"{item.change} {item.key.name}" for item in plan.ready]


@pytest.mark.parametrize(
    ("declared", "observed", "expected"),
    [
        ({"a": 1}, {"a": 1.0, "b": 2}, ()),
        ({"a": {"b/c": 1, "d": 2}}, {"a": {"b/c": 2, "d": 2, "e": 3}}, ("/a/b~1c",)),
        ({"a": {"b": 1}}, {}, ("/a/b",)),
        ({"a": [{"b": 1, "key": "x"}]}, {"a": [{"b": 2, "key": "hidden"}]}, ("/a/0/b",)),
        ({"a": [1, 2]}, {"a": [2, 1]}, ("/a/0", "/a/1")),
        ({"a": [1]}, {"a": [1, 2]}, ("/a",)),
        ({"a": [], "set": [1, 2]}, {"set": [2, 1]}, ()),
        ({"set": [1]}, {"set": [1, 2]}, ("/set",)),
        ({"a": False, "b": [1]}, {"b": "1"}, ("/a", "/b")),
    ],
)
def test_only_declared_leaves_are_compared(declared: Any, observed: Any, expected: tuple[str, ...]) -> None:
    assert list_changed_leaves(KIND, declared, observed) == expected


@pytest.mark.parametrize(
    ("document", "secrets", "pointer"),
    [
        ({"example": {"teams": []}, "other": {}}, {}, ""),
        ({"example": {"members": []}}, {}, "/teams"),
        ({"example": {"teams": [TEAM, TEAM]}}, {}, "/teams/1"),
        ({"example": {"teams": [{"name": "a", "team": "a"}]}}, {}, "/teams/0"),
        ({"example": {"teams": [TEAM]}}, {"/teams/0/name": "alias"}, "/teams/0"),
        ({"example": {"teams": [TEAM]}}, {"/teams/1/motto": "alias"}, "/teams/1/motto"),
        ({"example": {"teams": [TEAM]}}, {"/teams/0": "alias"}, "/teams/0"),
        ({"example": {"teams": [MEMBER]}}, {}, "/teams/0/password"),
    ],
)
def test_a_problem_has_a_pointer(document: Any, secrets: dict[str, str], pointer: str) -> None:
    intent = parse_intent(ExampleAdapter(), "example", document, ["teams"], secrets)
    assert [problem.pointer for problem in intent.problems] == [pointer]


def test_a_rotated_secret_changes_the_fingerprint_but_not_the_digest() -> None:
    spec = {
        "controllerRef": {"name": "campus"},
        "managedSections": ["members"],
        "source": {"inline": {"example": {"members": [MEMBER], "teams": "ignored"}}},
        "modelSource": {"format": "netascode-example", "modelVersion": "1"},
        "secretRefs": [{"section": "members", "path": "/0/password", "source": "alias"}],
    }
    obj: Any = {"apiVersion": "config.cisco.vk/v1alpha1", "kind": "NetworkControllerConfig", "metadata": {"name": "c"}}
    config = parse(NetworkControllerConfig, {**obj, "spec": spec})
    old, new = (build_desired_state(config, "", {"alias": value}, ExampleAdapter(), "example") for value in "xy")
    assert old.digest == new.digest == digest({"members": [{**MEMBER, "password": {"$secretRef": "alias"}}]})
    assert old.fingerprints != new.fingerprints
    assert [entry.values["password"] for entry in new.entries.values()] == ["y"]


@pytest.mark.parametrize(
    ("first", "ready"),
    [
        (Entry(A, "", {"x": 1}), ["Add c"]),
        (Entry(A, "", {"x": 2}), ["Update a"]),
        (Entry(A, "", {"size": 2}), []),
        (Entry(A, "", {"x": 1}, hold="unsupported keys"), []),
        (Entry(A, "", {"x": 1}, needs=(Key("node", "missing"),)), []),
    ],
)
def test_an_entry_waits_for_all_that_it_needs_through_entries_in_sync(first: Entry, ready: list[str]) -> None:
    desired = declare(first, Entry(B, "", {}, (A,)), Entry(C, "", {}, (B,)))
    plan = compute_plan(desired, {A: Observed("id", {"x": 1, "size": 1}), B: Observed("id", {})}, Journal(), POLICY, 0)
    assert list_ready(plan) == ready
    assert all(item.obstacle for item in plan.differences if item not in plan.ready)


def test_what_the_adapter_only_reports_is_drift_and_not_ready() -> None:
    for policy in (
        replace(POLICY, writable=frozenset()),
        replace(POLICY, kinds={"node": replace(KIND, changes=frozenset())}),
    ):
        plan = compute_plan(declare(Entry(A, "", {})), {}, Journal(), policy, 0)
        assert (len(plan.differences), plan.ready) == (1, [])


def test_deletes_go_first_children_before_parents_and_need_a_complete_observation() -> None:
    desired, observed = declare(Entry(C, "", {})), {A: Observed("id", {}), B: Observed("id", {}, (A,))}
    assert list_ready(compute_plan(desired, observed, own(A, B), POLICY, 0)) == ["Delete b"]
    assert [build_scope(desired, journal, POLICY).is_complete for journal in (own(A), own(C))] == [True, False]


def test_nothing_is_deleted_that_is_needed_unmanaged_or_in_a_section_with_unsupported_keys() -> None:
    observed = {A: Observed("id", {})}
    assert list_ready(compute_plan(declare(Entry(B, "", {}, (A,))), observed, own(A), POLICY, 0)) == ["Add b"]
    assert compute_plan(declare(unsupported={"nodes": ["/nodes/typo"]}), observed, own(A), POLICY, 0).ready == []
    released = compute_plan(declare(), observed, own(A), replace(POLICY, managed=frozenset()), 0)
    assert (released.differences, released.journal) == ([], Journal())


def test_write_only_values_are_sent_when_they_change_and_found_ones_only_on_request() -> None:
    desired, observed = declare(Entry(A, "", {"key": "x"}), fingerprints={A: "f1"}), {A: Observed("id", {})}
    assert compute_plan(desired, observed, Journal(), replace(POLICY, applies=False), 0).differences == []
    for journal, ready in (
        (Journal(), []),
        (own(A, fingerprint="f0"), ["Update a"]),
        (own(A, fingerprint="f1"), []),
    ):
        assert list_ready(compute_plan(desired, observed, journal, POLICY, 0)) == ready
    found = compute_plan(desired, observed, Journal(), POLICY, 0).journal
    assert list_ready(compute_plan(desired, observed, found, replace(POLICY, sends_uncompared=True), 0)) == ["Update a"]
    assert list_ready(compute_plan(replace(desired, fingerprints={A: "f2"}), observed, found, POLICY, 0)) == [
        "Update a"
    ]


def test_a_secret_is_sent_to_an_object_whose_creation_was_lost() -> None:
    desired = declare(Entry(A, "", {"key": "x"}), fingerprints={A: "f1"})
    lost = compute_plan(desired, {}, attempt(Journal(), "Add", revision="r0"), POLICY, 200).journal
    assert list_ready(compute_plan(desired, {A: Observed("id", {})}, lost, POLICY, 300)) == ["Update a"]


def test_what_the_arguments_give_to_another_project_is_not_deleted() -> None:
    desired = declare(excluded_ids=frozenset({build_entry_id(A)}))
    plan = compute_plan(desired, {A: Observed("id", {})}, own(A), POLICY, 0)
    assert (plan.differences, plan.journal) == ([], Journal())


def test_a_secret_is_sent_again_if_it_was_reverted_after_a_write_with_an_unknown_outcome() -> None:
    desired, observed = declare(Entry(A, "", {"key": "x"}), fingerprints={A: "f1"}), {A: Observed("id", {})}
    journal = attempt(own(A, fingerprint="f1"), "Update", revision="r0", fingerprint="f2", is_visible=False)
    assert [list_ready(compute_plan(desired, observed, journal, POLICY, now_s)) for now_s in (50, 200)] == [
        [],
        ["Update a"],
    ]


@pytest.mark.parametrize(
    ("phase", "value", "is_owned"),
    [("Succeeded", 2, True), ("Unknown", 1, True), ("Unknown", 2, False), ("Failed", 1, False)],
)
def test_an_object_is_ours_only_with_a_receipt_or_the_values_that_were_sent(
    phase: str, value: int, is_owned: bool
) -> None:
    journal = attempt(Journal(), "Add", phase=phase)
    plan = compute_plan(declare(Entry(A, "", {"x": 1})), {A: Observed("id", {"x": value})}, journal, POLICY, 2)
    assert (plan.journal.owned[build_entry_id(A)].is_created, plan.journal.attempts) == (is_owned, {})


def test_an_unsafe_retry_waits_for_a_change_of_the_config() -> None:
    once = replace(POLICY, kinds={"node": replace(KIND, is_retried=False)})
    desired = declare(Entry(A, "", {}))
    for policy, phase in ((once, "Failed"), (POLICY, "Succeeded")):
        failed = compute_plan(desired, {}, attempt(Journal(), "Add", phase=phase), policy, 200).journal
        assert compute_plan(desired, {}, failed, policy, 1e9).ready == []
        assert list_ready(compute_plan(replace(desired, revision="r2"), {}, failed, policy, 200)) == ["Add a"]


def test_a_journal_of_release_1b339986_opens_whole() -> None:
    packed = (
        "1:eJxVjDEKgDAMRe/y5yBWtx7AGziJQ6ARCq2KjTiIdzeKi8ML+Z+XnGBVyasW+BPzEsQz/"
        "PBuILDRr4H1CZsDuaqmxkDHMUmwVg2QbrtQSxOnIt9ExngRlmM27/c8hu8AkynXDVotKBg="
    )
    failed = OperationAttempt(*A, "Update", "r1", 1.0, 2.0, "Failed", "t", failures=3, message="m")
    assert decode_journal(packed) == Journal({"node:a": OwnedEntry("id", True, "f")}, {"node:a": failed})


@pytest.mark.ci
def test_the_journal_of_the_largest_config_fits_and_holds_no_names() -> None:
    journal = Journal(
        {
            build_entry_id(Key("building", f"Global/Site {number}")): OwnedEntry(hash_text(str(number)), True)
            for number in range(MAX_APPLIED_ENTRIES)
        }
    )
    text = encode_journal(journal)
    assert (decode_journal(text), len(text) < MAX_JOURNAL_LENGTH * 0.6) == (journal, True)
    assert "Global" not in repr(journal)
