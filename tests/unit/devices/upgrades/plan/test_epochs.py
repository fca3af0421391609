"""Policy changes under a frozen plan: epochs only tighten, and any other change fences the rollout."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from gitops_ctl.devices.model.policy.evaluate import parse_policy
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.plan.epochs import (
    BeginEpoch,
    Epoch,
    FenceReason,
    FenceRollout,
    KeepEpoch,
    ObservedFleetPolicy,
    PublishEpoch,
    RecordVersion,
    decide_epoch,
    is_looser,
    may_rearm,
    merge_strictest,
)
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord, SnapshotDomain, build_snapshot
from tests.support.runner.hypothesis_profiles import examples

VECTOR = Path(__file__).parents[4] / "vectors" / "rollouts" / "policy-semantic-hash.json"
TEXT = json.loads(json.loads(VECTOR.read_text())["derived_from"]["data"]["policy.json"])
TRANSFERS, UNAVAILABLE = "distribution.cisco.vk/cache-domain", "topology.kubernetes.io/zone"


def record(uid="policy-uid", version="900", ledger="ledger-uid", **changed):
    """The policy of the test vectors with some fields changed. None omits a field."""
    policy = {name: value for name, value in {**TEXT, **changed}.items() if value is not None}
    return PolicyRecord(parse_policy(json.dumps(policy)), "policy", "system", uid, version, ledger)


LOOSE = {"globalMaxConcurrentTransfers": 5, "globalMaxUnavailable": 5, "maxCampaignTargets": 50}
FROZEN = build_snapshot(record(**LOOSE))
FIRST = Epoch(1, FROZEN)


def decided(now, *, effective=FIRST, transition=None, targets=3, cap=100):
    seen = now if isinstance(now, ObservedFleetPolicy) else ObservedFleetPolicy(now.uid, now)
    return decide_epoch(
        seen, frozen=FROZEN, effective=effective, transition=transition, target_count=targets, requested_cap=cap
    )


def test_the_same_policy_changes_nothing():
    assert decided(record(**LOOSE)) == KeepEpoch()


def test_a_write_without_another_meaning_is_recorded_in_the_same_epoch():
    rewritten = record(version="901", requiredTopologyKeys=list(reversed(TEXT["requiredTopologyKeys"])), **LOOSE)
    assert decided(rewritten) == RecordVersion(replace(FROZEN, resource_version="901"))


def test_a_tighter_number_begins_the_next_epoch():
    tighter = record(version="901", **{**LOOSE, "globalMaxUnavailable": 2})
    assert decided(tighter) == BeginEpoch(Epoch(2, build_snapshot(tighter)))


def test_a_looser_number_never_gets_in_force():
    looser = record(version="901", **{**LOOSE, "globalMaxUnavailable": 9, "healthFreshnessSeconds": 600})
    decision = decided(looser)
    assert isinstance(decision, BeginEpoch)
    now = build_snapshot(looser)
    assert decision.epoch.policy == replace(now, unavailable=5, freshness_s=300)
    assert decided(looser, effective=decision.epoch) == KeepEpoch()


def test_a_number_that_is_loosened_again_stays_tight():
    tight = Epoch(2, build_snapshot(record(version="901", **{**LOOSE, "globalMaxUnavailable": 2})))
    decision = decided(record(version="902", **LOOSE), effective=tight)
    assert isinstance(decision, BeginEpoch)
    assert (decision.epoch.number, decision.epoch.policy.unavailable) == (3, 2)
    assert decision.epoch.policy.semantic_hash == FROZEN.semantic_hash


@pytest.mark.parametrize(
    ("seen", "reason"),
    [
        pytest.param(ObservedFleetPolicy("", None), FenceReason.POLICY_UNAVAILABLE, id="gone"),
        pytest.param(
            ObservedFleetPolicy("other", None, "not JSON"),
            FenceReason.POLICY_CHANGED,
            id="another object, whatever its text",
        ),
        pytest.param(record(uid="other", **LOOSE), FenceReason.POLICY_CHANGED, id="another object"),
        pytest.param(record(ledger="other", **LOOSE), FenceReason.POLICY_CHANGED, id="another ledger"),
        pytest.param(record(ledgerName="other", **LOOSE), FenceReason.POLICY_CHANGED, id="another name of the ledger"),
        pytest.param(record(riskGroups=None, **LOOSE), FenceReason.POLICY_CHANGED, id="no risk group any more"),
        pytest.param(
            record(riskGroups=[{**TEXT["riskGroups"][0], "maxUnavailable": 2}], **LOOSE),
            FenceReason.POLICY_CHANGED,
            id="another number of a risk group",
        ),
        pytest.param(
            record(domainMaxUnavailable={UNAVAILABLE: 1}, **LOOSE), FenceReason.POLICY_CHANGED, id="a domain less"
        ),
        pytest.param(
            record(
                disruptionProtections=[
                    {
                        "name": "core",
                        "reason": "CriticalService",
                        "selector": {"matchLabels": {"topology.cisco.vk/site": "x"}},
                    }
                ],
                **LOOSE,
            ),
            FenceReason.POLICY_CHANGED,
            id="a protection more",
        ),
        pytest.param(
            record(**{**LOOSE, "maxCampaignTargets": 2}),
            FenceReason.POLICY_CHANGED,
            id="fewer targets than the plan has",
        ),
    ],
)
def test_what_cannot_be_compared_ends_the_admissions(seen, reason):
    decision = decided(seen)
    assert isinstance(decision, FenceRollout)
    assert decision.reason is reason


def test_a_policy_that_cannot_be_read_allows_no_more_than_one_that_is_gone():
    result = decided(ObservedFleetPolicy("policy-uid", None, "not JSON"))
    assert result == FenceRollout(FenceReason.POLICY_UNAVAILABLE, "the policy system/policy cannot be read: not JSON")


def test_guarantee_a_pending_transition_is_published_before_the_next_one_begins():
    pending = Epoch(2, build_snapshot(record(version="901", **{**LOOSE, "globalMaxUnavailable": 3})))
    newer = record(version="902", **{**LOOSE, "globalMaxUnavailable": 1})
    assert decided(newer, transition=pending) == PublishEpoch(pending)
    following = decided(newer, effective=pending)
    assert isinstance(following, BeginEpoch)
    assert (following.epoch.number, following.epoch.policy.unavailable) == (3, 1)


@pytest.mark.parametrize(
    "pending",
    [
        pytest.param(Epoch(3, FROZEN), id="an epoch too far"),
        pytest.param(Epoch(1, FROZEN), id="an epoch back"),
        pytest.param(Epoch(2, replace(FROZEN, unavailable=6)), id="looser"),
        pytest.param(Epoch(2, replace(FROZEN, ledger_uid="other")), id="another ledger"),
        pytest.param(Epoch(2, replace(FROZEN, domains=FROZEN.domains[1:])), id="a domain less"),
    ],
)
def test_a_transition_that_does_not_follow_is_never_published(pending):
    decision = decided(record(**LOOSE), transition=pending)
    assert isinstance(decision, FenceRollout)
    assert decision.reason is FenceReason.POLICY_CHANGED


numbers = st.integers(1, 9)


def snapshots():
    domains = st.tuples(numbers, numbers).map(
        lambda pair: (SnapshotDomain(TRANSFERS, pair[0], None), SnapshotDomain(UNAVAILABLE, None, pair[1]))
    )
    return st.builds(
        lambda targets, transfers, unavailable, freshness, both: replace(
            FROZEN,
            max_targets=targets,
            transfers=transfers,
            unavailable=unavailable,
            freshness_s=freshness,
            domains=both,
        ),
        numbers,
        numbers,
        numbers,
        numbers,
        domains,
    )


@pytest.mark.ci
@settings(max_examples=examples(200), deadline=None)
@pytest.mark.property
@given(snapshots(), snapshots(), snapshots())
def test_the_strictest_is_looser_than_none_and_does_not_depend_on_the_order(first, second, third):
    result = merge_strictest(first, (second, third))
    assert result == merge_strictest(first, (third, second))
    assert result is not None
    assert not any(is_looser(result, item) for item in (first, second, third))
    assert merge_strictest(result, (first, second, third)) == result
    numbers_of = [
        (item.max_targets, item.transfers, item.unavailable, item.freshness_s) for item in (first, second, third)
    ]
    assert (result.max_targets, result.transfers, result.unavailable, result.freshness_s) == tuple(
        map(min, zip(*numbers_of, strict=True))
    )


@pytest.mark.ci
@settings(max_examples=examples(100), deadline=None)
@pytest.mark.property
@given(st.lists(st.tuples(numbers, numbers, st.integers(30, 35)), min_size=1, max_size=6))
def test_epochs_only_tighten_whatever_is_written(writes):
    effective = FIRST
    for place, (transfers, unavailable, freshness) in enumerate(writes):
        numbers_now = {
            **LOOSE,
            "globalMaxConcurrentTransfers": transfers,
            "globalMaxUnavailable": unavailable,
            "healthFreshnessSeconds": freshness,
        }
        now = record(version=str(1000 + place), **numbers_now)
        decision = decided(now, effective=effective)
        if isinstance(decision, BeginEpoch):
            assert decided(now, effective=effective, transition=decision.epoch) == PublishEpoch(decision.epoch)
            assert decision.epoch.number == effective.number + 1
            assert not is_looser(decision.epoch.policy, effective.policy)
            effective = decision.epoch
        else:
            assert isinstance(decision, KeepEpoch | RecordVersion)
        assert isinstance(decided(now, effective=effective), KeepEpoch | RecordVersion)


def build_upgrade(state="", *, reason="", epoch=1, claims=(), settled=False, **status):
    """An upgrade with the given admission."""
    admission = {"state": state, "revocationReason": reason, "policyEpoch": epoch} if state else {}
    conditions = [{"type": "DeviceMutationSettled", "status": "True"}] if settled else []
    return decode_upgrade(
        {
            "metadata": {"name": "spring-edge-1", "uid": "leaf-uid"},
            "status": {
                "managerAdmission": admission,
                "managedMutationClaims": [{"stage": stage} for stage in claims],
                "conditions": conditions,
                **status,
            },
        }
    )


def test_what_the_end_of_an_earlier_epoch_revoked_is_brought_back():
    assert may_rearm(build_upgrade("Revoked", reason="PolicyEpochTransition"), epoch=2)


@pytest.mark.parametrize(
    "found",
    [
        pytest.param(build_upgrade("Revoked", reason="CampaignCancelled"), id="cancelled"),
        pytest.param(build_upgrade("Revoked", reason="SourceIdentityChanged"), id="another source"),
        pytest.param(build_upgrade("Revoked", reason="PolicyEpochTransition", epoch=2), id="of this epoch"),
        pytest.param(build_upgrade("Revoked", reason="PolicyEpochTransition", claims=("Staging",)), id="claimed"),
        pytest.param(build_upgrade("Revoked", reason="PolicyEpochTransition", phase="Failed"), id="ended"),
        pytest.param(build_upgrade("Settled"), id="settled"),
        pytest.param(build_upgrade(), id="no admission"),
    ],
)
def test_nothing_else_is_brought_back(found):
    assert not may_rearm(found, epoch=2)
