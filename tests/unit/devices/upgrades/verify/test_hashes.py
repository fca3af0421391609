"""Published hashes are recomputed, and the field that differs is named."""

import copy
import json
from pathlib import Path

import pytest

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.devices.model.identity import activation_child_name, child_name, reservation_id
from gitops_ctl.devices.model.network_gate import sample_hash
from gitops_ctl.devices.upgrades.evaluate.activation import authorization_hash
from gitops_ctl.devices.upgrades.plan.freeze import freeze
from gitops_ctl.devices.upgrades.verify.consistency import verify_consistency
from gitops_ctl.devices.upgrades.verify.hashes import HashVerdict, verify_object
from tests.support.devices.upgrades.planning import NOW, SITE, changed, device, fleet, given, node, policy_map, rollout
from tests.support.devices.upgrades.prepared import activation_approval, build_prepared_rollout, build_prepared_upgrades

pytestmark = pytest.mark.ci

VECTORS = Path(__file__).parents[4] / "vectors" / "rollouts"
HASH = "status.frozenPlan.hash"


def published(name):
    """The extract of a published object."""
    return json.loads((VECTORS / f"{name}.json").read_text())["derived_from"]


def differing(findings):
    """Member and detail of what differs."""
    return {finding.path: finding.detail for finding in findings if finding.state is HashVerdict.DIFFERS}


@pytest.mark.parametrize("name", ["plan-hash", "projection-hash"])
def test_every_hash_of_a_published_object_is_the_recomputed_one(name):
    findings = verify_object(published(name))
    assert findings
    assert {finding.state for finding in findings} == {HashVerdict.SAME}


def test_the_conditions_of_a_published_device_give_the_hash_that_was_observed():
    output = f"sha256:{json.loads((VECTORS / 'conditions-hash.json').read_text())['sha256']}"
    obj = published("conditions-hash")
    (result,) = verify_object(obj)
    assert (result.state, result.computed) == (HashVerdict.COMPUTED, output)
    obj["status"]["healthObservation"] = {"deviceConditionsHash": output}
    assert [item.state for item in verify_object(obj)] == [HashVerdict.SAME]


def test_the_hashes_of_a_published_policy_are_those_that_the_published_plan_names():
    policy, plan = published("policy-semantic-hash"), published("plan-hash")
    semantic, structural = verify_object(policy)
    snapshot = plan["status"]["frozenPlan"]["policy"]
    assert (semantic.computed, structural.computed) == (snapshot["semanticHash"], snapshot["structuralHash"])
    together = verify_consistency((plan, policy, published("projection-hash")))
    assert len(together) == 18
    assert {item.state for item in together} == {HashVerdict.SAME}


EDITS = [
    (("spec", "plan", "requestedBy"), "somebody-else", None),
    (("spec", "plan", "rollbackOnFailure"), False, "/plan/rollbackOnFailure = true"),
    (("spec", "plan", "pauseAfterCanary"), None, "/plan/pauseAfterCanary = false"),
    (("spec", "plan", "installTimeoutSeconds"), 3600, None),
    (("spec", "plan", "health", "network", "requireCompleteEvidence"), None, "requireCompleteEvidence = true"),
    (("spec", "plan", "targets", "allowAll"), True, "/plan/targets/allowAll = false"),
    (("spec", "plan", "budgets", "domains"), "reversed", "/plan/budgets/domains sorted"),
    (("status", "frozenPlan", "campaignGeneration"), 2, "/generation = 1"),
    (("status", "frozenPlan", "targets", 0, "childName"), "other", "/targets/0/childName ="),
    (("status", "frozenPlan", "targets", 0, "wave"), 1, "/targets/0/wave = 0"),
]


@pytest.mark.parametrize(("path", "value", "named"), EDITS, ids=[".".join(map(str, path)) for path, _, _ in EDITS])
def test_an_edit_changes_the_hash_and_the_member_is_named_where_it_can_be(path, value, named):
    obj = published("plan-hash")
    if value == "reversed":
        inner = obj["spec"]["plan"]["budgets"]["domains"]
        edited = changed(obj, *path, to=list(reversed(inner)))
    else:
        edited = changed(obj, *path, to=value)
    detail = differing(verify_object(edited))[HASH]
    assert (named or "no single field change gives the published hash") in detail


def test_a_member_that_was_added_is_named():
    edited = changed(
        published("plan-hash"), "spec", "plan", "maintenanceWindow", to={"notBefore": "2026-10-01T00:00:00Z"}
    )
    assert "/plan/maintenanceWindow omitted" in differing(verify_object(edited))[HASH]


def test_an_edited_policy_in_the_plan_is_found_in_the_effective_policy():
    obj = published("plan-hash")
    obj["status"]["effectivePolicy"] = {"epoch": 1, "policy": copy.deepcopy(obj["status"]["frozenPlan"]["policy"])}
    assert differing(verify_object(obj)) == {}
    obj["status"]["frozenPlan"]["policy"]["maxUnavailable"] = 9
    result = differing(verify_object(obj))
    assert "/policy/maxUnavailable = 1" in result[HASH]
    assert result["status.effectivePolicy.policy"] == "they differ in maxUnavailable"


def test_an_approval_of_another_hash_is_named():
    obj = published("plan-hash")
    obj["spec"]["approval"] = {"planHash": f"sha256:{'0' * 64}"}
    assert differing(verify_object(obj)) == {"spec.approval.planHash": "it is the hash of another plan"}


def test_a_changed_label_of_a_node_is_reported():
    obj = published("projection-hash")
    key = "metadata.annotations[topology.cisco.vk/projection-hash]"
    assert differing(verify_object(changed(obj, "metadata", "labels", "platform", to="x")))[key] == (
        "a projected label was changed"
    )
    gone = changed(obj, "metadata", "labels", "platform", to=None)
    assert differing(verify_object(gone))[key] == "the Node lacks label platform"


def test_a_condition_that_changed_since_the_observation_is_reported():
    obj = changed(device("edge-1"), "status", "conditions", 1, "message", to="new")
    assert differing(verify_object(obj)) == {
        "status.healthObservation.deviceConditionsHash": "the phase or conditions changed after the observation"
    }


def test_another_chassis_than_declared_is_reported():
    obj = changed(device("edge-1"), "spec", "physicalIdentity", to="OTHER")
    assert "status.nodeIdentity.physicalIdentity" in differing(verify_object(obj))


def frozen_harness():
    """A frozen rollout with its policy, devices, Nodes and one upgrade."""
    devices, stored = fleet(2), rollout()
    plan = freeze(given(devices)).to_json(created_at=NOW)
    stored["status"] = {"frozenPlan": plan}
    target = plan["targets"][0]
    reservation = reservation_id("rollout-uid", target["deviceUID"])
    binding = {
        "campaign-uid": "rollout-uid",
        "campaign-name": "spring",
        "plan-hash": plan["hash"],
        "device-name": "edge-1",
        "device-uid": target["deviceUID"],
        "device-generation": "3",
        "node-uid": target["nodeUID"],
        "reservation-id": reservation,
    }
    upgrade = {
        "kind": "IOSXESoftwareUpgrade",
        "metadata": {
            "name": child_name("spring", "edge-1", reservation),
            "namespace": "prod",
            "annotations": {f"topology.cisco.vk/{key}": value for key, value in binding.items()},
        },
        "spec": {"imageSource": {"sha256": "a" * 64}},
        "status": {
            "sourceDigest": f"sha256:{'a' * 64}",
            "managerAdmission": {
                "planHash": plan["hash"],
                "reservationID": reservation,
                "deviceUID": target["deviceUID"],
            },
        },
    }
    return {
        "rollout": stored,
        "policy": policy_map(),
        "devices": devices,
        "nodes": list(map(node, devices)),
        "leaf": upgrade,
    }


def everything(harness):
    trees = (harness["rollout"], harness["policy"], *harness["devices"], *harness["nodes"], harness["leaf"])
    return (*(item for obj in trees for item in verify_object(obj)), *verify_consistency(trees))


def test_a_plan_agrees_with_its_policy_nodes_devices_and_upgrade():
    findings = everything(frozen_harness())
    assert differing(findings) == {}
    assert len([finding for finding in findings if finding.state is HashVerdict.SAME]) > 50


@pytest.mark.parametrize(
    ("part", "path", "value", "member"),
    [
        ("devices", ("metadata", "generation"), 4, "status.frozenPlan.targets[0].deviceGeneration"),
        ("devices", ("metadata", "labels", SITE), "elsewhere", f"status.frozenPlan.targets[0].topology[{SITE}]"),
        ("nodes", ("metadata", "uid"), "other", "status.frozenPlan.targets[0].nodeUID"),
        (
            "leaf",
            ("metadata", "annotations", "topology.cisco.vk/plan-hash"),
            "sha256:0",
            "metadata.annotations[topology.cisco.vk/plan-hash]",
        ),
        ("leaf", ("status", "sourceDigest"), "sha256:0", "status.sourceDigest"),
        ("leaf", ("status", "managerAdmission", "deviceUID"), "other", "status.managerAdmission.deviceUID"),
    ],
    ids=["generation", "label", "node", "plan hash of the leaf", "digest", "admission"],
)
def test_what_disagrees_with_the_plan_is_named(part, path, value, member):
    harness = frozen_harness()
    if part == "leaf":
        harness["leaf"] = changed(harness["leaf"], *path, to=value)
    else:
        harness[part][0] = changed(harness[part][0], *path, to=value)
    assert member in differing(everything(harness))


def test_a_policy_that_was_written_since_is_not_compared():
    harness = frozen_harness()
    harness["policy"]["metadata"]["resourceVersion"] = "901"
    findings = everything(harness)
    assert differing(findings) == {}
    assert [finding.path for finding in findings if finding.state is HashVerdict.UNKNOWN] == [
        "status.frozenPlan.policy"
    ]


def test_a_receipt_and_the_activation_that_rests_on_it_are_verified():
    obj = build_prepared_rollout()
    upgrades = build_prepared_upgrades(obj)
    live = activation_approval(obj, upgrades)
    obj["spec"]["activationApproval"] = live
    (target, _) = obj["status"]["frozenPlan"]["targets"]
    receipt = dict(upgrades[target["deviceUID"]].receipt)
    binding = frozen_harness()["leaf"]["metadata"]["annotations"]
    binding = {**binding, "topology.cisco.vk/plan-hash": obj["status"]["frozenPlan"]["hash"]}
    upgrade = {
        "kind": "IOSXESoftwareUpgrade",
        "metadata": {"name": target["childName"], "namespace": "prod", "uid": "edge-1-leaf", "annotations": binding},
        "spec": {"imageSource": {"url": target["source"]["url"], "sha256": target["source"]["sha256"]}},
        "status": {"phase": "Prepared", "preparedReceipt": receipt},
    }
    more = {
        "prepared-upgrade-uid": "edge-1-leaf",
        "prepared-receipt-hash": receipt["receiptHash"],
        "activation-authorization-hash": authorization_hash(live, campaign_uid="rollout-uid"),
    }
    bound = {**binding, **{f"topology.cisco.vk/{name}": value for name, value in more.items()}}
    activation = {
        "kind": "IOSXESoftwareUpgrade",
        "metadata": {"name": activation_child_name(target["childName"]), "namespace": "prod", "annotations": bound},
        "spec": {"imageSource": {"preinstalled": {}}},
    }
    result = (*verify_object(upgrade), *verify_object(activation), *verify_consistency((obj, upgrade, activation)))
    assert differing(result) == {}
    assert {"status.preparedReceipt.receiptHash", "status.preparedReceipt.sourceIdentityHash"} <= {
        item.path for item in result
    }
    edited = changed(upgrade, "status", "preparedReceipt", "sourceSize", to=1)
    assert differing(verify_object(edited)) == {
        "status.preparedReceipt.receiptHash": "a field of the receipt was changed"
    }
    later = {**obj, "spec": {**obj["spec"], "activationApproval": {**live, "approvedBy": "somebody-else"}}}
    assert "metadata.annotations[topology.cisco.vk/activation-authorization-hash]" in differing(
        verify_consistency((later, upgrade, activation))
    )


def test_the_sample_that_a_grant_rests_on_is_verified_while_it_is_accepted():
    harness = frozen_harness()
    sample = {"sampleSequence": 7, "observedAt": "2026-11-02T11:59:00Z", "complete": True}
    harness["devices"][0]["status"]["healthObservation"]["acceptedNetwork"] = sample
    harness["leaf"]["status"]["managerAdmission"] |= {
        "networkEvidenceHash": sample_hash(sample),
        "networkEvidenceSampleSequence": 7,
    }
    member = "status.managerAdmission.networkEvidenceHash"
    assert [item.state for item in everything(harness) if item.path == member] == [HashVerdict.SAME]
    sample["complete"] = False
    assert member in differing(everything(harness))
    sample["sampleSequence"] = 8
    assert member not in {item.path for item in everything(harness)}


def test_objects_without_a_hash_have_no_finding_and_broken_ones_are_unknown():
    assert verify_object({"kind": "Secret", "metadata": {"name": "x"}}) == ()
    assert verify_object({"kind": "ConfigMap", "metadata": {"name": "x"}, "data": {"a": "b"}}) == ()
    (result,) = verify_object({"kind": "ConfigMap", "metadata": {"name": "x"}, "data": {"policy.json": "{"}})
    assert result.state is HashVerdict.UNKNOWN
    (result,) = verify_object(rollout())
    assert (result.state, result.detail) == (HashVerdict.UNKNOWN, "the rollout has no frozen plan")


def test_the_intent_hash_is_recomputed():
    obj = changed(frozen_harness()["rollout"], "status", "intentHash", to=freeze(given(fleet(2))).intent_hash)
    assert [item.state for item in verify_object(obj) if item.path == "status.intentHash"] == [HashVerdict.SAME]
    assert list(differing(verify_object(changed(obj, "status", "intentHash", to="sha256:0")))) == ["status.intentHash"]


def test_the_hash_of_an_activation_that_was_accepted_is_recomputed():
    obj = build_prepared_rollout()
    block = obj["spec"]["activationApproval"] = activation_approval(obj, build_prepared_upgrades(obj))
    obj["status"]["activation"] = {"authorizationHash": authorization_hash(block, campaign_uid="rollout-uid")}
    assert differing(verify_object(obj)) == {}
    block["notAfter"] = "2030-01-01T00:00:00Z"
    assert list(differing(verify_object(obj))) == ["status.activation.authorizationHash"]


def test_an_invalidation_of_another_plan_is_named():
    obj = changed(published("plan-hash"), "spec", "preparationInvalidation", to={"planHash": "sha256:0"})
    assert list(differing(verify_object(obj))) == ["spec.preparationInvalidation.planHash"]


def test_the_hash_of_a_request_to_invalidate_is_recomputed():
    upgrade, request = frozen_harness()["leaf"], {"reason": "window missed", "controlRevision": 1}
    output = digest_bytes(b'{"controlRevision":1,"reason":"window missed"}')
    upgrade["status"] |= {"managerInvalidation": request, "preparedInvalidation": {"requestHash": output}}
    assert differing(verify_object(upgrade)) == {}
    request["reason"] = "another"
    assert list(differing(verify_object(upgrade))) == ["status.preparedInvalidation.requestHash"]
