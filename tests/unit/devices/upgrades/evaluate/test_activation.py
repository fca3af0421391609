"""Prepared devices are activated by an approval that names every receipt exactly, in its window, from a commit."""

import copy
from datetime import timedelta

import pytest

from gitops_ctl.devices.model.receipt import validate_receipt
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.activation import ActivationState, authorization_hash, evaluate_activation
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.devices.upgrades.plan.frozen import parse_frozen_rollout
from gitops_ctl.trust.provenance import FieldOrigin
from tests.support.devices.upgrades.planning import NOW, ago
from tests.support.devices.upgrades.prepared import (
    a_receipt,
    activation_approval,
    build_prepared_rollout,
    build_prepared_upgrades,
)

BY = FieldOrigin("c0ffee", "window-owner", "activate", "gitops-ctl:window-owner", NOW, NOW)


def evaluated(obj, upgrades, block=None, *, live=None, now=NOW, has_begun=False):
    live = activation_approval(obj, upgrades) if live is None else live
    obj = copy.deepcopy(obj)
    obj["spec"]["activationApproval"] = live
    given_ = GitBlock(declared=live, introduced=BY) if block is None else block
    return evaluate_activation(parse_frozen_rollout(obj), given_, upgrades, now=now, has_begun=has_begun)


def test_an_exact_approval_authorises_each_target():
    obj = build_prepared_rollout()
    upgrades = build_prepared_upgrades(obj)
    result = evaluated(obj, upgrades)
    assert result.state is ActivationState.AUTHORIZED
    assert set(result.activations) == set(upgrades)
    one = result.activations["edge-1-uid"]
    assert (one.prepared_uid, one.receipt_hash) == ("edge-1-leaf", upgrades["edge-1-uid"].receipt["receiptHash"])
    assert one.window.not_after == NOW + timedelta(seconds=3600)
    assert len({activation.authorization_hash for activation in result.activations.values()}) == 1


def test_without_an_approval_nothing_is_evaluated():
    obj = build_prepared_rollout()
    state = parse_frozen_rollout(obj)
    assert evaluate_activation(state, GitBlock(), {}, now=NOW, has_begun=False).state is ActivationState.NONE


@pytest.mark.parametrize(
    "block",
    [
        pytest.param(GitBlock(), id="not in Git"),
        pytest.param(GitBlock(introduced=BY, declared={"planHash": "sha256:0"}), id="Git says another thing"),
    ],
)
def test_an_approval_without_a_commit_has_no_effect(block):
    obj = build_prepared_rollout()
    result = evaluated(obj, build_prepared_upgrades(obj), block)
    assert (result.state, result.reason) == (ActivationState.REFUSED, "NotFromGit")


def test_after_a_start_nothing_is_concluded_before_a_revision_was_checked():
    obj = build_prepared_rollout()
    assert evaluated(obj, build_prepared_upgrades(obj), GitBlock(known=False)).state is ActivationState.UNKNOWN
    begun = evaluated(obj, build_prepared_upgrades(obj), GitBlock(known=False), has_begun=True)
    assert begun.state is ActivationState.AUTHORIZED


@pytest.mark.parametrize(
    ("changed", "message"),
    [
        ({"planHash": "sha256:0"}, "the activation approval is for sha256:0, but the plan is"),
        ({"receipts": []}, "exactly one receipt for each of the 2 targets"),
        ({"notBefore": ago(-7200)}, "has no valid window"),
        ({"notAfter": ago(10)}, "the window closed at"),
        ({"notBefore": None}, "has no valid window"),
    ],
    ids=["another plan", "no receipts", "a window turned round", "too late", "no window"],
)
def test_an_approval_that_does_not_fit_is_refused_with_the_reason(changed, message):
    obj = build_prepared_rollout()
    upgrades = build_prepared_upgrades(obj)
    result = evaluated(obj, upgrades, live=activation_approval(obj, upgrades, **changed))
    assert (result.state, result.reason) == (ActivationState.REFUSED, "ActivationAuthorizationInvalid")
    assert message in result.message


def test_what_has_begun_is_not_undone_by_the_clock():
    obj = build_prepared_rollout()
    upgrades = build_prepared_upgrades(obj)
    late = NOW + timedelta(days=1)
    assert evaluated(obj, upgrades, now=late).state is ActivationState.REFUSED
    assert evaluated(obj, upgrades, now=late, has_begun=True).state is ActivationState.AUTHORIZED


@pytest.mark.parametrize(
    ("changed", "message"),
    [
        ({"campaignUID": "other"}, "campaignUID"),
        ({"deviceGeneration": 4}, "deviceGeneration"),
        ({"physicalIdentity": "foc-other"}, "physicalIdentity"),
        ({"sourceDigest": f"sha256:{'b' * 64}"}, "sourceDigest"),
        ({"sourceIdentityHash": f"sha256:{'b' * 64}"}, "sourceIdentityHash"),
        ({"policyUID": "other"}, "policyUID"),
        ({"validatedVersion": "17.18.030"}, "17.18.030 was validated"),
        ({"runningVersion": "17.18.03.0.5496"}, "the device already runs 17.18.03"),
        ({"trustIdentityHash": None}, "the receipt lacks trustIdentityHash"),
        ({"preparedAt": ago(700)}, "before the installation started"),
        ({"managedMutationClaims": []}, "not those of a preparation"),
        ({"managedMutationClaims": [{"stage": "PrimaryActivation"}]}, "not those of a preparation"),
        ({"managedMutationClaims": [{"stage": "StandbyInstall"}]}, "not those of a preparation"),
        ({"primarySupervisorInstalled": False}, "the primary supervisor was not installed"),
        ({"individualSupervisorInstall": True}, "the standby supervisor was not installed"),
        ({"standbySupervisorInstalled": True}, "individualSupervisorInstall is not set"),
        ({"contentBinding": "other"}, "unsupported protocol"),
    ],
    ids=lambda value: "/".join(value) if isinstance(value, dict) else "",
)
def test_a_receipt_that_does_not_prove_this_preparation_is_refused(changed, message):
    obj = build_prepared_rollout()
    result = evaluated(obj, build_prepared_upgrades(obj, **changed))
    assert (result.state, result.reason) == (ActivationState.REFUSED, "ActivationAuthorizationInvalid")
    assert result.message.startswith("edge-1: ")
    assert message in result.message


def test_a_receipt_that_was_edited_is_recognized_by_its_hash():
    obj = build_prepared_rollout()
    upgrades = build_prepared_upgrades(obj)
    upgrade = upgrades["edge-1-uid"]
    edited = decode_upgrade(
        {
            "metadata": {"name": upgrade.name, "uid": upgrade.uid},
            "status": {"phase": "Prepared", "preparedReceipt": {**upgrade.receipt, "sourceSize": 1}},
        }
    )
    assert "its hash does not match" in evaluated(obj, {**upgrades, "edge-1-uid": edited}).message


def test_a_reference_to_another_receipt_and_an_upgrade_that_is_not_prepared_are_refused():
    obj = build_prepared_rollout()
    upgrades = build_prepared_upgrades(obj)
    wrong = activation_approval(obj, upgrades)
    wrong["receipts"][1]["receiptHash"] = "sha256:0"
    assert "edge-2: its receipt differs in receiptHash" in evaluated(obj, upgrades, live=wrong).message
    gone = {uid: upgrade for uid, upgrade in upgrades.items() if uid != "edge-2-uid"}
    assert "edge-2: it is not prepared" in evaluated(obj, gone, live=activation_approval(obj, upgrades)).message


def test_a_plan_that_prepares_nothing_is_never_activated():
    obj = build_prepared_rollout("Reload")
    assert "nothing is prepared" in evaluated(obj, build_prepared_upgrades(obj)).message


def test_the_hash_of_an_authorisation_binds_everything_and_no_order():
    obj = build_prepared_rollout()
    upgrades = build_prepared_upgrades(obj)
    block = activation_approval(obj, upgrades)
    output = authorization_hash(block, campaign_uid="rollout-uid")
    turned = {**block, "receipts": list(reversed(block["receipts"])), "unheardOf": 1}
    assert authorization_hash(turned, campaign_uid="rollout-uid") == output
    offset = {**block, "approvedAt": "2026-11-02T12:59:30.25+01:00"}
    assert authorization_hash(offset, campaign_uid="rollout-uid") == output
    for name, value in (("planHash", "x"), ("notBefore", ago(61)), ("notAfter", ago(0)), ("approvedBy", "y")):
        assert authorization_hash({**block, name: value}, campaign_uid="rollout-uid") != output
    assert authorization_hash(block, campaign_uid="other") != output


def test_the_order_of_claims_is_not_part_of_a_receipt():
    obj = build_prepared_rollout()
    target = obj["status"]["frozenPlan"]["targets"][0]
    claims = [{"stage": stage, "claimedAt": ago(599)} for stage in ("Staging", "PrimaryInstall")]
    one = a_receipt(target, "x", managedMutationClaims=claims)
    other = a_receipt(target, "x", managedMutationClaims=list(reversed(claims)))
    assert one["receiptHash"] == other["receiptHash"]
    assert validate_receipt(one) == ""


def test_a_receipt_needs_the_fields_of_its_rollout():
    target = build_prepared_rollout()["status"]["frozenPlan"]["targets"][0]
    bare = a_receipt(target, None, nodeUID=None, policyUID=None, policyEpoch=None, managedMutationClaims=[])
    assert "the receipt lacks nodeUID, policyUID" in validate_receipt(bare)
