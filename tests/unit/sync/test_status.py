"""Building the status: which reason wins, which other conditions are set, and that it is stable."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.kube.runtime.status import build_status_patch
from gitops_ctl.sync.model import HeldObject
from gitops_ctl.sync.status import DriftReport, PruneReport, SyncOutcome, build_status

NOW = datetime(2026, 11, 30, 8, tzinfo=UTC)
COMMIT = "a" * 40
ITEM = ObjectId("", "ConfigMap", "lab", "a")
HELD = HeldObject(ITEM, ErrorCode.FIELD_CONFLICT, "would take .data.key of somebody", "a.yaml", 3)
DONE: dict[str, Any] = {"revision": COMMIT, "complete": True, "objects": 2}


def status(outcome: SyncOutcome, *, previous: Any = None, now: datetime = NOW) -> Any:
    return build_status(outcome, name="site", previous=previous or {}, generation=4, now=now)


def ready(outcome: SyncOutcome) -> tuple[str, str]:
    result: Any = get_condition(status(outcome), "Ready")
    return result["status"], result["reason"]


@pytest.mark.parametrize(
    ("outcome", "expected"),
    [
        (SyncOutcome(**DONE), ("True", "Succeeded")),
        (SyncOutcome(problem=(ErrorCode.SOURCE_NOT_TRUSTED, "no root")), ("False", "SourceNotTrusted")),
        (SyncOutcome(suspended=True), ("False", "Suspended")),
        (SyncOutcome(**DONE, held=[HELD], prune_blocked="too many"), ("False", "ObjectsHeld")),
        (SyncOutcome(**DONE, prune_failed={ITEM: "denied"}, prune_blocked="x"), ("False", "PruneFailed")),
        (SyncOutcome(**DONE, prune_blocked="too many"), ("False", "PruneBlocked")),
        (SyncOutcome(**DONE, failed={ITEM: "crashes"}), ("False", "HealthCheckFailed")),
        (SyncOutcome(**DONE, waiting={ITEM: "0 of 1 replicas"}), ("Unknown", "Progressing")),
        (SyncOutcome(revision=COMMIT, objects=2), ("Unknown", "Progressing")),
        (SyncOutcome(revision=COMMIT, progress="applying"), ("Unknown", "Progressing")),
    ],
    ids=lambda value: value[1] if isinstance(value, tuple) else "",
)
def test_the_first_thing_that_stands_against_it_decides_ready(outcome: SyncOutcome, expected: tuple[str, str]) -> None:
    assert ready(outcome) == expected


@pytest.mark.parametrize(
    ("outcome", "reconciling", "stalled"),
    [
        (SyncOutcome(**DONE), None, None),
        (SyncOutcome(**DONE, held=[HELD]), None, "ObjectsHeld"),
        (SyncOutcome(**DONE, held=[HELD], retrying=True), "ProgressingWithRetry", None),
        (SyncOutcome(**DONE, prune_blocked="x"), None, "PruneBlocked"),
        (SyncOutcome(**DONE, prune_failed={ITEM: "x"}), "ProgressingWithRetry", None),
        (SyncOutcome(problem=(ErrorCode.CLUSTER_UNREACHABLE, "x")), "ProgressingWithRetry", None),
        (SyncOutcome(problem=(ErrorCode.SOURCE_NOT_TRUSTED, "x")), None, "SourceNotTrusted"),
        (SyncOutcome(problem=(ErrorCode.DEPENDENCY_NOT_READY, "x")), "ProgressingWithRetry", None),
        (SyncOutcome(problem=(ErrorCode.DEPENDENCY_NOT_READY, "x"), stalled=True), None, "DependencyNotReady"),
        (SyncOutcome(**DONE, waiting={ITEM: "x"}), "Progressing", None),
        (SyncOutcome(suspended=True), None, None),
    ],
)
def test_reconciling_and_stalled_are_never_both_there(
    outcome: SyncOutcome, reconciling: str | None, stalled: str | None
) -> None:
    result = {item["type"]: item["reason"] for item in status(outcome)["conditions"]}
    assert (result.get("Reconciling"), result.get("Stalled")) == (reconciling, stalled)


def test_a_status_fits_the_model_of_the_kind() -> None:
    outcome = SyncOutcome(
        **DONE,
        held=[HELD],
        drift=[DriftReport(ITEM, missing=False, pointers=("/data/key",), manager="kubectl-edit")],
        reported=True,
        fights={ITEM: "autoscaler"},
        kept={ITEM: "its annotation disables prune"},
        pruned=PruneReport("sha256:" + "0" * 64, 3, "c" * 40),
        checked=True,
        requested="now",
        shards=1,
        entries=2,
    )
    spec = {"sourceRef": {"name": "network"}, "serviceAccountName": "applier"}
    meta = {"name": "site", "namespace": "team"}
    obj = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": meta, "spec": spec}
    parsed = parse_sync({**obj, "status": status(outcome)}).status
    assert parsed.held[0].reason == "FieldConflict"
    assert {item.type for item in parsed.conditions} >= {"Drifted", "Fighting", "Healthy"}
    assert parsed.last_applied_revision is None


def test_R15_the_same_facts_later_give_the_same_status() -> None:
    outcome = SyncOutcome(**DONE, held=[HELD], drift=[DriftReport(ITEM, missing=True)])
    first = status(outcome)
    assert build_status_patch(first, status(outcome, previous=first, now=NOW + timedelta(hours=1))) is None


def test_what_a_reconcile_did_not_look_at_is_taken_over() -> None:
    before = status(SyncOutcome(**DONE, held=[HELD], requested="now"))
    after = status(SyncOutcome(problem=(ErrorCode.SOURCE_NOT_FOUND, "gone")), previous=before)
    for member in ("held", "counts", "inventory", "lastAttemptedRevision", "lastHandledReconcileAt"):
        assert after[member] == before[member]


def test_the_generation_is_observed_when_ready_has_an_answer() -> None:
    assert status(SyncOutcome(**DONE))["observedGeneration"] == 4
    assert status(SyncOutcome(revision=COMMIT), previous={"observedGeneration": 3})["observedGeneration"] == 3


@pytest.mark.slow
def test_R14_lists_and_messages_are_cut_and_say_how_many_there_are() -> None:
    many = [
        HeldObject(ObjectId("", "ConfigMap", "lab", f"n{number:03}"), ErrorCode.APPLY_REFUSED, "x" * 5000)
        for number in range(300)
    ]
    result = status(SyncOutcome(**DONE, held=many))
    assert (len(result["held"]), result["counts"]["held"]) == (50, 300)
    assert max(len(item["message"]) for item in result["conditions"]) <= 2000


def test_secrets_in_foreign_texts_do_not_reach_the_status() -> None:
    leaking = HeldObject(ITEM, ErrorCode.APPLY_REFUSED, "password=hunter22 is wrong")
    assert "hunter22" not in str(status(SyncOutcome(**DONE, held=[leaking], prune_failed={ITEM: "token: abcdef123"})))


def test_a_drifted_object_says_how_many_fields_are_not_listed() -> None:
    many = DriftReport(ITEM, missing=False, pointers=tuple(f"/data/{number}" for number in range(27)))
    few = DriftReport(ITEM, missing=False, pointers=("/data/1",))
    for drifted, shown, more in ((many, 20, 7), (few, 1, None)):
        (entry,) = status(SyncOutcome(**DONE, drift=[drifted]))["drift"]
        assert (len(entry["pointers"]), entry.get("more")) == (shown, more)


@pytest.mark.parametrize(("count", "reported"), [(0, "0 objects"), (1, "1 object"), (2, "2 objects")])
def test_one_object_is_no_plural(count: int, reported: str) -> None:
    result: Any = get_condition(status(SyncOutcome(revision=COMMIT, complete=True, objects=count)), "Ready")
    assert result["message"] == f"applied {reported} at {COMMIT}" + (
        "" if count else "; there are no documents under spec.path"
    )


def test_a_kind_that_may_not_be_watched_is_named_with_what_helps() -> None:
    result: Any = get_condition(status(SyncOutcome(**DONE, watch_errors=("Zone.example.net: forbidden",))), "Ready")
    assert "not watched: Zone.example.net: forbidden" in result["message"]
    assert "`informers`" in result["message"]


def test_a_suspended_sync_says_how_old_its_lists_are() -> None:
    before = status(SyncOutcome(**DONE, held=[HELD]))
    after = status(SyncOutcome(suspended=True), previous=before)
    result: Any = get_condition(after, "Ready")
    assert after["held"] == before["held"]
    assert "from the last reconcile" in result["message"]


def test_the_remedy_and_unfinished_removals_survive_a_long_list_of_held_objects() -> None:
    held = [
        HeldObject(ITEM._replace(name=f"n{number}"), ErrorCode.FORBIDDEN, "forbidden " * 40) for number in range(20)
    ]
    old = ITEM._replace(name="old")
    result: Any = get_condition(status(SyncOutcome(**DONE, held=held, deferred={old: "waits"})), "Ready")
    assert "gitops-ctl rights site" in result["message"]
    assert str(old) in result["message"]


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ({"deferred": {ITEM: "waits"}}, "Unknown"),
        ({"terminating": {ITEM: "goes"}, "awaits_deletion": True}, "Unknown"),
        ({"terminating": {ITEM: "goes"}}, "True"),
        ({"draining": {ITEM: "is used"}}, "True"),
    ],
)
def test_an_unfinished_removal_is_named(members: Any, expected: str) -> None:
    result: Any = get_condition(status(SyncOutcome(**DONE, **members)), "Ready")
    assert result["status"] == expected
    assert str(ITEM) in result["message"]
