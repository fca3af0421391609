"""Build a GitSource's conditions and durable status fields from a snapshot."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.gitops.kinds import GitSourceStatus
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import NotFound, Refused, Unavailable
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.git.source.model import Acceptance, CommitRejection, GitSourceSnapshot, ObservedTip
from gitops_ctl.git.source.restore import parse_acceptance, parse_first_seen, parse_observed, parse_snapshot
from gitops_ctl.git.source.status import NOTHING_IN_FORCE, build_status
from gitops_ctl.trust.verify.first_seen import FirstSeen

NOW = datetime(2026, 11, 2, 8, 0, tzinfo=UTC)
L, T, ROOT = "a" * 40, "b" * 40, "c" * 40
DIGEST = "sha256:" + "0" * 64

ACCEPTED = Acceptance(L, "", DIGEST, DIGEST, ROOT, "1", NOW)
FACTS = GitSourceSnapshot(
    trusted=True,
    observed=ObservedTip(L, NOW),
    first_seen=FirstSeen().observed(L, at=NOW),
    accepted=ACCEPTED,
    verdict="Accepted",
    message="accepted",
)
REFUSAL = CommitRejection(
    T, "PathNotAuthorised", "b changes rbac/x", path="rbac/x", verb="edit", rule="3", hint="ask platform"
)


def status(facts: GitSourceSnapshot, *, previous: JsonObject | None = None, now: datetime = NOW) -> JsonObject:
    return build_status(facts, previous=previous or {}, generation=3, interval_s=60, now=now)


def words(result: JsonObject, kind: str) -> tuple[str, str] | None:
    condition = get_condition(result, kind)
    return None if condition is None else (get_str(condition, "status"), get_str(condition, "reason"))


def message(result: JsonObject, kind: str) -> str:
    condition = get_condition(result, kind)
    assert condition is not None
    return get_str(condition, "message")


def test_an_accepted_tip_is_ready_and_verified() -> None:
    result = status(FACTS)
    assert words(result, "Ready") == ("True", "Succeeded")
    assert words(result, "Verified") == ("True", "Accepted")
    assert words(result, "Reconciling") is None
    assert words(result, "Stalled") is None


def test_a_rejected_commit_is_named_with_path_and_rule_and_needs_a_person() -> None:
    result = status(replace(FACTS, verdict="PathNotAuthorised", rejection=REFUSAL))
    assert words(result, "Ready") == ("False", "PathNotAuthorised")
    assert words(result, "Verified") == ("False", "PathNotAuthorised")
    assert words(result, "Stalled") == ("True", "PathNotAuthorised")
    assert get_str(result, "rejected", "commit") == T
    assert get_str(result, "rejected", "rule") == "3"
    assert f"{L} stays in force" in message(result, "Ready")


def test_whatever_a_rejected_commit_names_the_status_can_be_stored() -> None:
    endless = "x/" * 5000
    refusal = replace(REFUSAL, path=endless, rule=endless, hint=endless, message=endless)
    result = status(replace(FACTS, verdict="PathNotAuthorised", rejection=refusal))
    assert GitSourceStatus.model_validate_json(canonical_json(result)).accepted is not None
    assert get_str(result, "rejected", "path").startswith("x/x/")


def test_X01_a_rejected_accepted_revision_says_that_nothing_is_rolled_back() -> None:
    result = status(replace(FACTS, verdict="RevokedSigner", rejection=REFUSAL, effects_allowed=False))
    assert words(result, "Verified") == ("False", "RevokedSigner")
    assert "nothing is rolled back" in message(result, "Ready")
    assert "stays in force" not in message(result, "Ready")


@pytest.mark.parametrize("verdict", ["SignatureInFuture", "HistoryUnavailable", "NeedsForgeReviews"])
def test_a_pending_verdict_is_no_rejection(verdict: str) -> None:
    result = status(replace(FACTS, verdict=verdict, rejection=replace(REFUSAL, reason=verdict), pending=True))
    assert words(result, "Ready") == ("False", verdict)
    assert words(result, "Verified") == ("Unknown", verdict)
    assert words(result, "Reconciling") == ("True", "ProgressingWithRetry")
    assert words(result, "Stalled") is None
    assert "rejected" not in result
    assert REFUSAL.message in message(result, "Ready")


def test_a_long_range_shows_its_counters_in_reconciling_only() -> None:
    facts = replace(FACTS, verdict="VerificationInProgress", pending=True, message="1000 commits judged, 49000 remain")
    result = status(facts)
    assert words(result, "Ready") == ("Unknown", "VerificationInProgress")
    assert "49000" in message(result, "Reconciling")
    assert "49000" not in message(result, "Ready")


def test_a_transient_fault_keeps_the_verdict_and_is_tried_again() -> None:
    result = status(
        replace(FACTS, error=Unavailable("the server answered 503", subject="https://git.example.net/a.git"))
    )
    assert words(result, "Ready") == ("False", "Unavailable")
    assert words(result, "Reconciling") == ("True", "ProgressingWithRetry")
    assert words(result, "Verified") == ("True", "Accepted")
    assert f"{L} stays in force" in message(result, "Ready")


@pytest.mark.parametrize("error", [NotFound("no Secret"), Refused("bad url")], ids=["missing", "wrong"])
def test_what_a_person_must_mend_is_stalled(error: NotFound | Refused) -> None:
    result = status(replace(FACTS, error=error))
    assert words(result, "Stalled") == ("True", error.reason)
    assert words(result, "Reconciling") is None


def test_guarantee_09_no_credential_of_a_foreign_text_reaches_the_status() -> None:
    error = Unavailable("cannot reach https://user:S3cr3tPlanted@git.example.net: token=S3cr3tPlanted")
    assert b"S3cr3tPlanted" not in canonical_json(status(replace(FACTS, error=error)))


def test_a_source_without_trust_is_ready_but_not_verified() -> None:
    result = status(replace(FACTS, trusted=False, accepted=None, verdict=""))
    assert words(result, "Ready") == ("True", "Succeeded")
    assert words(result, "Verified") is None


def test_a_suspended_source_says_so_and_keeps_its_revision() -> None:
    result = status(replace(FACTS, suspended=True))
    assert words(result, "Ready") == ("True", "Suspended")
    assert get_str(result, "accepted", "revision") == L


def test_silence_raises_an_alarm_whose_text_does_not_change_from_pass_to_pass() -> None:
    first = status(replace(FACTS, stale_since_s=601.0))
    later = status(replace(FACTS, stale_since_s=9001.0), previous=first, now=NOW + timedelta(hours=2))
    assert words(first, "SourceStale") == ("True", "NoFetch")
    assert first == later


def test_R15_the_same_facts_give_the_same_status_at_another_time() -> None:
    first = status(FACTS)
    assert status(FACTS, previous=first, now=NOW + timedelta(hours=1)) == first


def test_the_durable_members_come_back_as_they_were() -> None:
    stored = GitSourceStatus.model_validate_json(canonical_json(status(replace(FACTS, rejection=REFUSAL))))
    assert parse_acceptance(stored) == ACCEPTED
    assert parse_observed(stored) == FACTS.observed
    assert parse_first_seen(stored) == FACTS.first_seen


def test_policy_path_person_and_key_survive_a_restart() -> None:
    accepted, refusal = replace(ACCEPTED, policy_path="strict.yaml"), replace(REFUSAL, person="ann", key="SHA256:abc")
    stored = status(replace(FACTS, accepted=accepted, rejection=refusal))
    facts = parse_snapshot(GitSourceStatus.model_validate_json(canonical_json(stored)), trusted=True)
    assert (facts.accepted, facts.rejection.person, facts.rejection.key) == (accepted, "ann", "SHA256:abc")


def restore(stored: JsonObject) -> GitSourceSnapshot:
    return parse_snapshot(GitSourceStatus.model_validate_json(canonical_json(stored)), trusted=True)


def store_rejection(text: str, *, effects_allowed: bool) -> JsonObject:
    refusal = replace(REFUSAL, message=text)
    return status(replace(FACTS, verdict=refusal.reason, rejection=refusal, effects_allowed=effects_allowed))


def test_a_rejection_names_the_accepted_commit_once() -> None:
    stored = store_rejection(f"to recover: gitops-ctl recover revert {L}", effects_allowed=True)
    assert (message(stored, "Ready").count(L), status(restore(stored), previous=stored)) == (1, stored)


@pytest.mark.parametrize("effects_allowed", [True, False])
@pytest.mark.parametrize("text", ["short", "x" * 5000, f"a file is named {L} stays in force", NOTHING_IN_FORCE])
def test_whether_a_revision_is_in_force_survives_a_restart_whatever_the_message(
    text: str, effects_allowed: bool
) -> None:
    stored = store_rejection(text, effects_allowed=effects_allowed)
    assert words(stored, "InForce") == (("True", "Accepted") if effects_allowed else ("False", REFUSAL.reason))
    assert restore(stored).effects_allowed is effects_allowed
    assert status(restore(stored), previous=stored) == stored


@pytest.mark.parametrize(
    ("text", "effects_allowed", "restored"),
    [("short", True, True), ("short", False, False), ("x" * 5000, False, False), ("x" * 5000, True, False)],
)
def test_the_status_of_an_earlier_release_is_in_force_only_if_its_message_says_so(
    text: str, effects_allowed: bool, restored: bool
) -> None:
    stored = store_rejection(text, effects_allowed=effects_allowed)
    earlier = [item for item in get_objects(stored, "conditions") if item["type"] != "InForce"]
    assert restore({**stored, "conditions": earlier}).effects_allowed is restored


def test_an_old_tip_raises_the_alarm_and_changes_nothing_else() -> None:
    result = status(replace(FACTS, old_tip="24h"))
    assert words(result, "SourceStale") == ("True", "TipTooOld")
    assert "the server is out of date" in message(result, "SourceStale")
    assert words(result, "Ready") == words(status(FACTS), "Ready")
