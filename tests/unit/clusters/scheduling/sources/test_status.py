"""Conditions, requeue delays and status of a TopologySource."""

from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.model import TopologySource, last_success
from gitops_ctl.clusters.scheduling.sources.node_features import SourceOverlap
from gitops_ctl.clusters.scheduling.sources.snapshot import SnapshotProblem, SnapshotRule
from gitops_ctl.clusters.scheduling.sources.spec_rules import SpecProblem
from gitops_ctl.clusters.scheduling.sources.status import (
    InvalidSpec,
    OwnershipConflict,
    SnapshotApplied,
    SnapshotFailure,
    SourceObservation,
    build_source_status,
    decide_source,
    to_failure,
)
from gitops_ctl.core.timestamps import to_rfc3339

NOW = datetime(2031, 4, 2, 6, tzinfo=UTC)
BOTH = pytest.mark.parametrize(
    "options", [SchedulingOptions(), SchedulingOptions.upstream_defaults()], ids=["ours", "reference-defaults"]
)


def source(kind="ConfigMap", *, staleness=60.0, poll=None):
    return TopologySource("hall-7", "uid", kind, ("a",), {}, max_staleness_s=staleness, poll_interval_s=poll)


def evaluate(outcome, of, *, age=None, options=None):
    at = None if age is None else NOW - timedelta(seconds=age)
    return decide_source(outcome, source=of, last_success_time=at, now=NOW, options=options or SchedulingOptions())


def row(judgement):
    """Return Ready, Valid and OwnershipConflict as one tuple."""
    result = {condition.type: f"{condition.status} {condition.reason}" for condition in judgement.conditions}
    assert set(result) == {"Ready", "Valid", "OwnershipConflict"}
    return result["Ready"], result["Valid"], result["OwnershipConflict"]


FAILED = SnapshotFailure("SnapshotInvalid", "detail")


@BOTH
def test_a_read_only_source_that_is_a_tree_is_observed(options):
    result = evaluate(SnapshotApplied(), source("NodeLabels", staleness=None), options=options)
    assert row(result) == ("True Observed", "True Observed", "False ReadOnly")
    assert (result.removes, result.requeue_s, result.succeeded) == (False, None, False)


@BOTH
def test_a_read_only_source_that_is_not_a_hierarchy_says_why(options):
    result = evaluate(SnapshotApplied(problem="two zones"), source("NodeLabels", staleness=None), options=options)
    assert row(result) == ("False InvalidHierarchy", "False InvalidHierarchy", "False ReadOnly")
    assert result.conditions[1].message == "two zones"


@BOTH
@pytest.mark.parametrize(("kind", "poll"), [("ConfigMap", None), ("Webhook", 10.0)])
def test_an_applied_snapshot_is_observed_and_only_a_webhook_polls(kind, poll, options):
    result = evaluate(SnapshotApplied(note="gone: n9"), source(kind, poll=poll), options=options)
    assert row(result) == ("True Observed", "True Observed", "False NoConflict")
    assert (result.requeue_s, result.succeeded) == (poll, True)
    assert result.conditions[1].message == "gone: n9"


@BOTH
@pytest.mark.parametrize(
    ("poll", "requeue"), [(None, 60.0), (10.0, 10.0), (600.0, 60.0)], ids=["configMap", "webhook", "case 57"]
)
def test_a_conflict_removes_the_features_and_is_observed_within_a_minute(poll, requeue, options):
    outcome = OwnershipConflict(SourceOverlap(("first", "second"), ("node-a",)))
    result = evaluate(outcome, source("Webhook" if poll else "ConfigMap", poll=poll), age=5, options=options)
    assert row(result) == ("False OwnershipConflict", "True Observed", "True OverlappingSources")
    assert "first, second" in result.conditions[2].message
    assert (result.removes, result.requeue_s, result.succeeded) == (True, requeue, False)


@BOTH
@pytest.mark.parametrize(("poll", "requeue"), [(None, None), (10.0, 10.0)])
def test_a_failure_before_any_success_removes_nothing(poll, requeue, options):
    result = evaluate(FAILED, source("Webhook" if poll else "ConfigMap", poll=poll), options=options)
    assert row(result) == ("False SnapshotInvalid", "False SnapshotInvalid", "False NoConflict")
    assert (result.removes, result.requeue_s) == (False, requeue)


@BOTH
@pytest.mark.parametrize(
    ("age", "poll", "ready", "removes", "requeue"),
    [
        (30, 10.0, "False Stale", False, 10.0),
        (55, 10.0, "False Stale", False, 5.0),
        (30, None, "False Stale", False, 30.0),
        (59.5, None, "False Stale", False, 0.5),
        (60, None, "False Expired", True, None),
        (60, 10.0, "False Expired", True, 10.0),
        (3600, 10.0, "False Expired", True, 10.0),
        (-5, 10.0, "False Stale", False, 10.0),
    ],
)
def test_a_failure_is_stale_until_the_age_reaches_the_limit(age, poll, ready, removes, requeue, options):
    """The comparison is strict, and a webhook keeps polling."""
    result = evaluate(FAILED, source("Webhook" if poll else "ConfigMap", poll=poll), age=age, options=options)
    assert row(result) == (ready, "False SnapshotInvalid", "False NoConflict")
    assert (result.removes, result.requeue_s, result.succeeded) == (removes, requeue, False)


def test_a_stale_source_says_that_profiles_are_kept():
    """With reference-defaults it does not."""
    assert "keep-profile-while-stale" in evaluate(FAILED, source(), age=30).conditions[0].message
    plain = evaluate(FAILED, source(), age=30, options=SchedulingOptions.upstream_defaults()).conditions[0].message
    assert "keep-profile" not in plain
    assert "2031-04-02T06:00:30Z" in plain


def test_a_refused_drop_says_when_everything_is_removed():
    outcome = to_failure([SnapshotProblem(SnapshotRule.DROP_GUARD, "would remove 9 of 10")], source())
    assert outcome.reason == "SnapshotInvalid"
    assert "2031-04-02T06:00:30Z" in evaluate(outcome, source(), age=30).conditions[1].message


@BOTH
def test_a_source_without_a_source_type_waits_for_one(options):
    result = evaluate(SnapshotApplied(), source(None), options=options)
    assert row(result) == ("False PendingInventoryAdapter", "Unknown PendingInventoryAdapter", "False NoConflict")


@pytest.mark.parametrize(
    ("age", "staleness", "removes", "requeue"),
    [(None, 60.0, False, None), (30, 60.0, False, 30.0), (60, 60.0, True, None), (600, None, False, None)],
)
def test_a_spec_with_problems_keeps_features_while_they_are_usable(age, staleness, removes, requeue):
    """An invalid spec never causes a destructive step."""
    problems = (SpecProblem("spec.levels", "is empty"), SpecProblem("spec", "no arm"))
    result = evaluate(InvalidSpec(problems), source(staleness=staleness), age=age)
    assert row(result) == ("False InvalidSpec", "False InvalidSpec", "False NoConflict")
    assert result.conditions[1].message == "spec.levels: is empty; spec: no arm"
    assert (result.removes, result.requeue_s) == (removes, requeue)


def test_a_source_with_problems_elsewhere_in_its_spec_says_that_profiles_are_kept():
    """The selector and the levels are both valid."""
    key, levels = SpecProblem("spec.configMap.key", "is blank"), SpecProblem("spec.levels[1]", "is listed twice")
    kept = "profiles are kept unless levels or nodeSelector were changed (keep-profile-while-stale); spec.configMap.key: is blank"
    assert evaluate(InvalidSpec((key,)), source(), age=5).conditions[0].message == kept
    plain = evaluate(InvalidSpec((key,)), source(), age=5, options=SchedulingOptions.upstream_defaults())
    assert plain.conditions[0].message == "spec.configMap.key: is blank"
    expired, never = evaluate(InvalidSpec((key,)), source(), age=90), evaluate(InvalidSpec((key,)), source())
    for result in (expired, never, evaluate(InvalidSpec((levels,)), source(), age=5)):
        assert "kept" not in result.conditions[0].message


@pytest.mark.parametrize(
    ("rule", "kind", "reason"),
    [
        (SnapshotRule.SYNTAX, "Webhook", "WebhookReadFailed"),
        (SnapshotRule.TRAILING_CONTENT, "Webhook", "WebhookReadFailed"),
        (SnapshotRule.SYNTAX, "ConfigMap", "SnapshotInvalid"),
        (SnapshotRule.API_VERSION, "Webhook", "SnapshotInvalid"),
        (SnapshotRule.REGION_AND_ZONE, "ConfigMap", "SnapshotInvalid"),
        (SnapshotRule.NODES_REQUIRED, "Webhook", "SnapshotInvalid"),
    ],
)
def test_decoding_belongs_to_the_fetch_of_a_webhook_only(rule, kind, reason):
    problems = [SnapshotProblem(rule, "first"), SnapshotProblem(SnapshotRule.REGION_AND_ZONE, "second")]
    result = to_failure(problems, source(kind))
    assert result.reason == reason
    assert "first" in result.detail
    assert "second" not in result.detail


def tree(status=None):
    spec = {"levels": ["a"], "nodeSelector": {}, "configMap": {"maxStaleness": "1m"}}
    return {"metadata": {"name": "hall-7", "uid": "uid"}, "spec": spec, "status": status or {}}


def written(status, outcome, look, *, at=NOW, generation=3):
    stored = tree(status)
    of = TopologySource.from_json(stored)
    judgement = decide_source(
        outcome, source=of, last_success_time=last_success(stored), now=at, options=SchedulingOptions()
    )
    return build_source_status(stored, judgement, look, generation=generation, now=at)


def test_the_status_renews_the_time_at_every_success_and_keeps_it_through_failures():
    """The timer is stored in the status, so a restart changes nothing."""
    first = written({}, SnapshotApplied(), SourceObservation(revision="r1", selected=2, mutated=2))
    assert first["lastSuccessfulRefreshTime"] == to_rfc3339(NOW)
    assert {name: first.get(name) for name in ("sourceKind", "lastSuccessfulRevision", "selectedNodes")} == {
        "sourceKind": "ConfigMap",
        "lastSuccessfulRevision": "r1",
        "selectedNodes": 2,
    }
    assert (first["mutatedNodes"], first.get("conflictedNodes"), first["observedGeneration"]) == (2, None, 3)
    later = NOW + timedelta(seconds=30)
    again = written(first, SnapshotApplied(), SourceObservation(revision="r1", selected=2), at=later)
    assert again["lastSuccessfulRefreshTime"] == to_rfc3339(later)
    assert "mutatedNodes" not in again
    failed = written(again, FAILED, SourceObservation(), at=later + timedelta(seconds=30))
    assert failed["lastSuccessfulRevision"] == "r1"
    assert failed["selectedNodes"] == 2
    expired = written(failed, FAILED, SourceObservation(mutated=1), at=later + timedelta(hours=1))
    assert expired["lastSuccessfulRefreshTime"] == to_rfc3339(later)
    assert {item["type"]: item["reason"] for item in expired["conditions"]}["Ready"] == "Expired"


def test_an_unchanged_reconcile_over_a_read_only_source_changes_no_status():
    spec = {"levels": ["a"], "nodeSelector": {}, "nodeLabels": {}}
    stored = {"metadata": {"name": "s", "uid": "u"}, "spec": spec}
    of = TopologySource.from_json(stored)
    assert of.kind == "NodeLabels"
    judgement = decide_source(
        SnapshotApplied(), source=of, last_success_time=None, now=NOW, options=SchedulingOptions()
    )
    first = build_source_status(stored, judgement, SourceObservation(selected=1), generation=1, now=NOW)
    assert first["sourceKind"] == "NodeLabels"
    second = build_source_status(
        {**stored, "status": first}, judgement, SourceObservation(selected=1), generation=1, now=NOW + timedelta(1)
    )
    assert second == first


def test_a_time_that_cannot_be_read_is_no_success():
    assert last_success(tree({"lastSuccessfulRefreshTime": "yesterday"})) is None
    assert last_success(tree()) is None
