"""Freezing a plan: what is frozen, byte for byte, and everything that keeps a device from being frozen."""

import json
import random
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.devices.model.policy.evaluate import parse_policy
from gitops_ctl.devices.upgrades.plan.freeze import FreezeProblem, FrozenPlan, freeze, planning_digest
from gitops_ctl.devices.upgrades.plan.hashing import published_hash_input
from gitops_ctl.devices.upgrades.plan.problem import HELD, PlanReason
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord, parse_snapshot
from gitops_ctl.devices.upgrades.plan.targets import parse_target
from gitops_ctl.devices.upgrades.plan.warnings import WarningReason
from tests.support.devices.upgrades.planning import (
    FAMILY,
    NOW,
    SECRET,
    SITE,
    ago,
    changed,
    condition,
    device,
    fleet,
    given,
    node,
    observed,
    policy_record,
    rollout,
    source,
)

VECTORS = Path(__file__).parents[4] / "vectors" / "rollouts"
RISK = [
    {
        "name": "north-pair",
        "selector": {"matchLabels": {SITE: "site-a"}},
        "maxConcurrentTransfers": 2,
        "maxUnavailable": 1,
        "maxAggregateTransferBytesPerSecond": 20_000_001,
    }
]


def frozen(result):
    """The frozen plan, or the words of why there is none."""
    assert isinstance(result, FrozenPlan), result
    return result


def refused(result):
    """The reasons why there is no plan, the deciding one first."""
    assert isinstance(result, FreezeProblem), result
    return [problem.reason for problem in result.problems]


def vector(name):
    return json.loads((VECTORS / f"{name}.json").read_text())


def build_published_inputs():
    """The objects behind the published plan, in a state in which it can be frozen."""
    stored, config_map = vector("plan-hash")["derived_from"], vector("policy-semantic-hash")["derived_from"]
    (target,) = stored["status"]["frozenPlan"]["targets"]
    labels = {entry["key"]: entry["value"] for entry in target["topology"]}
    labels |= {
        "topology.cisco.vk/managed": "true",
        "operations.cisco.vk/qualification-cohort": target["qualificationCohort"],
        FAMILY: target["imageFamily"],
    }
    obj = device(target["deviceName"], namespace=stored["metadata"]["namespace"], labels=labels)
    obj["metadata"] |= {"uid": target["deviceUID"], "generation": 7}
    obj["spec"]["physicalIdentity"] = "FOC2416U0MV"
    conditions = [{**item, "observedGeneration": 7} for item in obj["status"]["conditions"]]
    sample = {
        "workerPodUID": "pod-uid",
        "collectionStartedAt": ago(40),
        "collectionEndedAt": ago(35),
        "sampleSequence": 9,
        "observedAt": ago(35),
        "complete": True,
        "producerRevision": obj["status"]["networkWorkerRevision"]["observedRevision"],
        "deviceIdentityHash": f"sha256:{vector('device-identity-hash')['sha256']}",
    }
    obj["status"] |= {
        "conditions": conditions,
        "nodeIdentity": {
            "nodeName": target["nodeName"],
            "nodeUID": target["nodeUID"],
            "deviceUID": target["deviceUID"],
            "physicalIdentity": "foc2416u0mv",
        },
        "healthObservation": {**observed(conditions), "network": sample, "acceptedNetwork": sample},
    }
    obj["status"]["topologyProjection"]["effectiveLabelHash"] = target["projectionHash"]
    seen = node(obj)
    seen["metadata"]["labels"] = vector("projection-hash")["input"]
    meta = config_map["metadata"]
    record = PolicyRecord(
        parse_policy(config_map["data"]["policy.json"]),
        meta["name"],
        meta["namespace"],
        meta["uid"],
        meta["resourceVersion"],
        meta["annotations"]["topology.cisco.vk/ledger-uid"],
    )
    secret = replace(SECRET, name=target["source"]["secretName"], uid=target["source"]["secretUID"])
    secret = replace(secret, allowed_host="10.0.2.2")
    return {"devices": [obj], "nodes": [seen], "policy": record, "plan": stored, "secrets": (secret,)}


def test_the_published_plan_is_frozen_byte_for_byte_from_its_objects():
    harness = build_published_inputs()
    result = frozen(freeze(given(**harness)))
    published = harness["plan"]["status"]["frozenPlan"]
    assert (result.hash, result.size) == (published["hash"], published["encodedSizeBytes"])
    assert result.membership_hash == published["riskGroupMembershipHash"]
    made = dict(result.to_json(created_at=NOW))
    assert made == {**published, "createdAt": made["createdAt"]}


def test_what_is_published_reads_back_as_what_was_frozen():
    result = frozen(freeze(given(policy=policy_record(riskGroups=RISK))))
    obj = json.loads(json.dumps(result.to_json(created_at=NOW)))
    assert parse_snapshot(obj["policy"]) == result.snapshot
    assert tuple(map(parse_target, obj["targets"])) == result.targets
    stored = {**rollout(), "status": {"frozenPlan": obj}}
    assert published_hash_input(stored)["targets"] == [target.to_json() for target in result.targets]


@pytest.mark.ci
@pytest.mark.parametrize("seed", range(8))
def test_the_hash_does_not_depend_on_the_order_in_which_objects_are_listed(seed):
    randomness = random.Random(seed)
    devices = fleet(6)
    before = frozen(freeze(given(devices, policy=policy_record(riskGroups=RISK))))
    shuffled = [
        {**obj, "metadata": {**obj["metadata"], "labels": dict(reversed(obj["metadata"]["labels"].items()))}}
        for obj in devices
    ]
    randomness.shuffle(shuffled)
    nodes = [node(obj) for obj in shuffled]
    randomness.shuffle(nodes)
    keys = list(policy_record().policy.required_keys)
    randomness.shuffle(keys)
    again = policy_record(riskGroups=RISK, requiredTopologyKeys=keys)
    assert frozen(freeze(given(shuffled, nodes=nodes, policy=again))).hash == before.hash


def test_targets_stand_in_name_order_with_wave_cohort_groups_and_rate():
    devices = [device("edge-2"), device("edge-10", zone="b"), device("edge-1")]
    result = frozen(freeze(given(devices, policy=policy_record(riskGroups=RISK))))
    assert [target.device_name for target in result.targets] == ["edge-1", "edge-10", "edge-2"]
    assert [(target.wave, target.canary_cohort) for target in result.targets] == [(0, "c9300"), (1, ""), (1, "")]
    assert [target.risk_groups for target in result.targets] == [("north-pair",), (), ("north-pair",)]
    assert [target.max_bytes_per_s for target in result.targets] == [10_000_000, 0, 10_000_000]
    assert "riskGroups" not in result.targets[1].to_json()
    assert {target.source.name for target in result.targets} == {"north"}


def test_other_namespaces_and_other_labels_are_not_taken():
    devices = [*fleet(2), device("edge-3", **{"topology.cisco.vk/role": "spare"})]
    elsewhere = device("edge-9", namespace="lab")
    plan = rollout(
        selector={"matchExpressions": [{"key": "topology.cisco.vk/role", "operator": "DoesNotExist"}]},
    )
    result = frozen(freeze(given([*devices, elsewhere], plan=plan)))
    assert [target.device_name for target in result.targets] == ["edge-1", "edge-2"]


def list_blocking(result):
    return [warning.device for warning in result.warnings if warning.reason is WarningReason.FLEET_BLOCKED]


def test_a_retired_device_is_not_taken():
    gone = changed(device("edge-2"), "status", "retired", to={"rolloutName": "winter", "leafUID": "x"})
    result = frozen(freeze(given([device("edge-1"), gone])))
    assert [target.device_name for target in result.targets] == ["edge-1"]
    assert list_blocking(result) == []


OTHER = f"sha256:{'9' * 64}"
GUARD = [{"key": "topology.cisco.vk/uninitialized", "value": "true", "effect": "NoSchedule"}]
CHECKS = [
    ("driver", lambda d: changed(d, "spec", "driver", to="NXOS"), None, PlanReason.DRIVER_UNSUPPORTED),
    (
        "outside the fleet",
        lambda d: changed(d, "metadata", "labels", "topology.cisco.vk/managed", to="no"),
        None,
        PlanReason.OUTSIDE_FLEET,
    ),
    ("family", lambda d: changed(d, "metadata", "labels", FAMILY, to="cat8k"), None, PlanReason.IMAGE_FAMILY),
    (
        "required label",
        lambda d: changed(d, "metadata", "labels", "operations.cisco.vk/redundancy-domain", to=None),
        None,
        PlanReason.LABEL_MISSING,
    ),
    ("no identity", lambda d: changed(d, "status", "nodeIdentity", to=None), None, PlanReason.IDENTITY_MISSING),
    (
        "identity of an earlier object",
        lambda d: changed(d, "status", "nodeIdentity", "deviceUID", to="old"),
        None,
        PlanReason.IDENTITY_MISSING,
    ),
    (
        "no projection",
        lambda d: changed(d, "status", "topologyProjection", to=None),
        None,
        PlanReason.PROJECTION_MISSING,
    ),
    ("no Node", None, lambda n: None, PlanReason.NODE_MISSING),
    ("another Node", None, lambda n: changed(n, "metadata", "uid", to="other"), PlanReason.NODE_BINDING),
    (
        "a Node of another device",
        None,
        lambda n: changed(n, "metadata", "annotations", "topology.cisco.vk/device-name", to="edge-7"),
        PlanReason.NODE_BINDING,
    ),
    (
        "protocol",
        None,
        lambda n: changed(n, "metadata", "annotations", "topology.cisco.vk/worker-protocol", to="rollout-v0"),
        PlanReason.WORKER_PROTOCOL,
    ),
    (
        "no worker",
        None,
        lambda n: changed(n, "metadata", "annotations", "topology.cisco.vk/worker-username", to=None),
        PlanReason.WORKER_PROTOCOL,
    ),
    ("guard", None, lambda n: changed(n, "spec", "taints", to=GUARD), PlanReason.INITIALIZATION_GUARD),
    ("phase", lambda d: changed(d, "status", "phase", to="Error"), None, PlanReason.PHASE_NOT_READY),
    (
        "condition of an older generation",
        lambda d: changed(d, "metadata", "generation", to=4),
        None,
        PlanReason.CONDITION_NOT_TRUE,
    ),
    (
        "worker revision",
        lambda d: changed(d, "status", "networkWorkerRevision", "observedRevision", to=OTHER),
        None,
        PlanReason.WORKER_REVISION,
    ),
    (
        "Node not ready",
        None,
        lambda n: changed(n, "status", "conditions", 0, "status", to="Unknown"),
        PlanReason.NODE_NOT_READY,
    ),
    (
        "writer of another kind",
        None,
        lambda n: changed(n, "status", "conditions", 1, "reason", to="Kubelet"),
        PlanReason.MANAGED_WRITER,
    ),
    (
        "writer behind the projection",
        lambda d: changed(d, "status", "topologyProjection", "lastSuccessfulTime", to=ago(10)),
        None,
        PlanReason.MANAGED_WRITER,
    ),
    ("no evidence", lambda d: changed(d, "status", "healthObservation", to=None), None, PlanReason.HEALTH_NOT_FRESH),
    (
        "stale evidence",
        lambda d: changed(d, "status", "healthObservation", to=observed(d["status"]["conditions"], age=301)),
        None,
        PlanReason.HEALTH_NOT_FRESH,
    ),
    ("label of the Node", None, lambda n: changed(n, "metadata", "labels", SITE, to="x"), PlanReason.LABELS_DIFFER),
    (
        "chassis seen",
        None,
        lambda n: changed(n, "status", "nodeInfo", "machineID", to="FOC-OTHER"),
        PlanReason.PHYSICAL_IDENTITY,
    ),
    ("chassis declared", lambda d: changed(d, "spec", "physicalIdentity", to="X1"), None, PlanReason.PHYSICAL_IDENTITY),
    (
        "journal",
        lambda d: changed(d, "status", "workerReport", "journal", "state", to="HistoryLost"),
        None,
        PlanReason.CLAIM_HISTORY_LOST,
    ),
]


@pytest.mark.parametrize(
    ("alter_device", "alter_node", "reason"),
    [pytest.param(alter, seen, reason, id=name) for name, alter, seen, reason in CHECKS],
)
def test_each_check_of_a_target_names_the_device(alter_device, alter_node, reason):
    good, other = device("edge-1"), device("edge-2")
    bad = alter_device(other) if alter_device else other
    seen = node(other) if alter_node is None else alter_node(node(other))
    plan = rollout(selector={}, targets={"selector": {}, "allowAll": True, "maxTargets": 100})
    result = freeze(given([good, bad], nodes=[node(good), *([seen] if seen else [])], plan=plan))
    assert refused(result)[0] is reason
    assert result.first.device == "prod/edge-2"
    assert "prod/edge-2" in result.message
    assert result.is_deferred is (reason is PlanReason.INITIALIZATION_GUARD)


def test_a_router_among_the_targets_has_one_problem_whatever_else_it_lacks():
    router = changed(device("edge-2", labels={}), "spec", "driver", to="XR")
    plan = rollout(selector={}, targets={"selector": {}, "allowAll": True, "maxTargets": 100})
    assert refused(freeze(given([device("edge-1"), router], plan=plan))) == [PlanReason.DRIVER_UNSUPPORTED]


@pytest.mark.parametrize("reason", ["InitializationGuardActive", "ManagedWriterHandoffPending"])
def test_a_device_that_is_still_accepted_defers_planning_by_its_condition_too(reason):
    bad = device("edge-2")
    bad["status"] |= {"phase": "Provisioning"}
    bad["status"]["conditions"][2] = condition("TopologyReady", reason, status="False")
    result = freeze(given([device("edge-1"), bad]))
    assert result.is_deferred
    assert result.first.device == "prod/edge-2"


@pytest.mark.parametrize("reason", ["CriticalService", "SingletonPath"])
def test_a_protected_device_is_refused_with_the_word_of_its_protection(reason):
    protections = [{"name": "core", "reason": reason, "selector": {"matchLabels": {SITE: "site-b"}}}]
    result = freeze(
        given([device("edge-1"), device("edge-2", zone="b")], policy=policy_record(disruptionProtections=protections))
    )
    assert refused(result) == [PlanReason(f"{reason}Protected")]


def test_an_open_upgrade_without_its_claim_history_blocks_its_device():
    upgrade = {
        "metadata": {"name": "winter-edge-1", "namespace": "prod"},
        "spec": {"deviceRef": {"name": "edge-1"}},
        "status": {"phase": "Activating", "failureReason": "ClaimHistoryLost"},
    }
    assert refused(freeze(given(upgrades=(upgrade,)))) == [PlanReason.CLAIM_HISTORY_LOST]
    ended = changed(
        upgrade, "status", to={"phase": "Failed", "failureReason": "ClaimHistoryLost", "completionTime": ago(9)}
    )
    frozen(freeze(given(upgrades=(ended,))))
    retired = changed(upgrade, "status", "managerAdmission", to={"state": "Settled"})
    frozen(freeze(given(upgrades=(retired,))))


def test_the_network_gate_of_a_plan_must_pass_and_its_reason_is_reported():
    health = {"maxObservationAgeSeconds": 300, "network": {"enabled": True, "requireCompleteEvidence": True}}
    result = freeze(given(plan=rollout(health=health)))
    assert refused(result)[0] is PlanReason.NETWORK_GATE
    assert result.first.check == "EvidenceMissing"
    frozen(freeze(given(plan=rollout(health={**health, "network": {"enabled": False}}))))


@pytest.mark.parametrize(
    ("control", "ok"),
    [
        ({}, True),
        ({"revision": 0}, True),
        ({"revision": 1, "pause": True}, False),
        ({"revision": 2, "pause": False}, False),
    ],
    ids=["none", "neutral", "paused", "resumed"],
)
def test_a_plan_is_frozen_under_a_neutral_control_only(control, ok):
    obj = rollout()
    obj["spec"]["control"] = control
    result = freeze(given(plan=obj))
    assert isinstance(result, FrozenPlan) if ok else refused(result) == [PlanReason.CONTROL_NOT_NEUTRAL]


@pytest.mark.parametrize(
    ("plan", "reason"),
    [
        pytest.param(
            rollout(workloads={"policy": "Drain", "drain": {"namespaces": ["apps"]}}),
            PlanReason.WORKLOAD_POLICY_UNSUPPORTED,
            id="drain",
        ),
        pytest.param(
            rollout(sources=[{"name": "center", "priority": 1, "catalystCenter": {"image": "x"}}]),
            PlanReason.SOURCE_KIND_UNSUPPORTED,
            id="catalyst center",
        ),
    ],
)
def test_what_this_version_does_not_run_is_held_and_not_failed(plan, reason):
    result = freeze(given(plan=plan))
    assert reason in HELD
    assert reason in refused(result)


def test_a_budget_needs_the_same_kind_of_budget_in_the_policy():
    budgets = {
        "domains": [{"topologyKey": "topology.kubernetes.io/zone", "maxConcurrentTransfers": 1, "maxUnavailable": 1}]
    }
    result = freeze(given(plan=rollout(budgets=budgets)))
    assert refused(result) == [PlanReason.BUDGET_KEY_UNKNOWN]
    assert "maxConcurrentTransfers for topology.kubernetes.io/zone" in result.message


def test_two_devices_with_one_chassis_are_refused_both():
    first, second = device("edge-1"), device("edge-2")
    second = changed(second, "spec", "physicalIdentity", to=first["spec"]["physicalIdentity"].lower())
    second = changed(second, "status", "nodeIdentity", "physicalIdentity", to="foc-edge-1-uid")
    result = freeze(given([first, second]))
    assert refused(result) == [PlanReason.IDENTITY_REPEATED] * 2
    assert [problem.device for problem in result.problems] == ["prod/edge-1", "prod/edge-2"]


def test_a_policy_without_a_ledger_freezes_nothing():
    unbound = replace(policy_record(), ledger_uid="")
    assert refused(freeze(given(policy=unbound))) == [PlanReason.POLICY_UNBOUND]


def test_a_plan_that_is_too_large_is_refused_with_both_numbers():
    sites = [f"{'x' * 60}{number}" for number in range(30)]
    expression = {"key": SITE, "operator": "NotIn", "values": sites}
    sources = [
        source(),
        *(source(f"s{n}", priority=n, selector={"matchExpressions": [expression] * 30}) for n in range(15)),
    ]
    result = freeze(given(plan=rollout(sources=sources)))
    assert refused(result) == [PlanReason.PLAN_TOO_LARGE]
    assert "the limit is 655360" in result.message


def test_a_badly_formed_device_of_another_namespace_is_named_before_anything_is_admitted():
    broken = changed(device("edge-9", namespace="lab"), "status", "nodeIdentity", to=None)
    nodes = [node(obj) for obj in fleet()]
    result = frozen(freeze(given(fleet(), nodes=nodes, everywhere=[*fleet(), broken])))
    assert list_blocking(result) == ["lab/edge-9"]
    assert [problem.check for problem in given(fleet(), nodes=nodes, everywhere=[*fleet(), broken]).fleet.problems] == [
        "IdentityMissing"
    ]
    assert any("lab/edge-9: it blocks every admission" in str(warning) for warning in result.warnings)
    plain = frozen(freeze(given()))
    assert plain.hash == result.hash


def test_planning_waits_for_a_node_that_only_a_rollout_creates():
    waiting = changed(device("edge-9"), "status", "nodeIdentity", to=None)
    waiting["metadata"]["annotations"] = {"gitops-ctl.dev/node": "WhenNeeded"}
    nodes = [node(obj) for obj in fleet()]
    assert freeze(given([*fleet(), waiting], nodes=nodes)).is_deferred

    # Outside the plan it counts for the risk groups, and is no reason for a warning.
    everywhere = [*fleet(), waiting]
    assert freeze(given(fleet(), nodes=nodes, everywhere=everywhere, policy=policy_record(riskGroups=RISK))).is_deferred
    assert list_blocking(frozen(freeze(given(fleet(), nodes=nodes, everywhere=everywhere)))) == []


def test_with_risk_groups_a_badly_formed_device_keeps_the_plan_from_being_frozen():
    broken = changed(device("edge-9", namespace="lab"), "status", "nodeIdentity", to=None)
    nodes = [node(obj) for obj in fleet()]
    policy = policy_record(riskGroups=RISK)
    result = freeze(given(fleet(), nodes=nodes, everywhere=[*fleet(), broken], policy=policy))
    assert refused(result) == [PlanReason.FLEET_INCOMPLETE]
    assert result.message == (
        "lab/edge-9: CiscoDevice lab/edge-9 has no recorded identity (FleetIncomplete/IdentityMissing)"
    )


def test_an_unhealthy_device_elsewhere_is_no_badly_formed_one():
    ill = device("edge-9", namespace="lab")
    ill["status"]["phase"] = "Error"
    everywhere = [*fleet(), ill]
    result = frozen(freeze(given(fleet(), everywhere=everywhere, policy=policy_record(riskGroups=RISK))))
    assert list_blocking(result) == []


def test_planning_is_tried_again_only_when_something_changed():
    harness = {"devices": fleet(2), "nodes": [node(obj) for obj in fleet(2)], "secrets": (SECRET,)}
    before = planning_digest(given(**harness))
    beating = [changed(obj, "status", "conditions", 0, "lastHeartbeatTime", to=ago(1)) for obj in harness["nodes"]]
    assert planning_digest(given(**{**harness, "nodes": beating})) == before
    others = {
        "device": {"devices": [changed(fleet(2)[0], "metadata", "resourceVersion", to="42"), fleet(2)[1]]},
        "one device less": {"devices": fleet(1), "nodes": harness["nodes"][:1]},
        "guard": {"nodes": [changed(obj, "spec", "taints", to=GUARD) for obj in harness["nodes"]]},
        "policy": {"policy": replace(policy_record(), resource_version="901")},
        "ledger": {"policy": replace(policy_record(), ledger_uid="other")},
        "Secret": {"secrets": (replace(SECRET, resource_version="6"),)},
        "Secret made anew": {"secrets": (replace(SECRET, uid="other"),)},
        "labels of the policy": {"policy": policy_record(riskGroups=RISK)},
    }
    digests = {name: planning_digest(given(**{**harness, **change})) for name, change in others.items()}
    assert before not in digests.values()
    assert len(set(digests.values())) == len(digests)
