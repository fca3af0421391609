"""The plans for the replicas of a ModelDeployment, their joint admission, and the preference for Nodes."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.clusters.scheduling.deployments.admission import HELD, plan_admission
from gitops_ctl.clusters.scheduling.deployments.model import Deployment, QueuedWorkload, Replica, ReplicaMember
from gitops_ctl.clusters.scheduling.deployments.plan import plan_replicas
from gitops_ctl.clusters.scheduling.deployments.preference import StoredModel, build_terms, list_stored_models
from gitops_ctl.clusters.scheduling.deployments.writer import build_affinity, build_pod
from gitops_ctl.clusters.scheduling.names import is_label_value
from tests.support.api.model_deployments import build_deployment, build_model_store, build_role

START = datetime(2031, 4, 2, 6, tzinfo=UTC)
NOW = START + timedelta(minutes=1)
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


def parse(*roles, **spec):
    obj = build_deployment(*roles, **spec)
    obj["metadata"] |= {"uid": "uid-1", "generation": 1}
    return Deployment.from_json(obj)


def build_replica(deployment, role_name, index, state, **changes):
    """Return a replica that is new, pending, reserved, admitted or ready. `changes` apply to its Workload."""
    role = next(role for role in deployment.roles if role.name == role_name)
    group, is_admitted = deployment.format_group(role, index), state in ("admitted", "ready")
    members = []
    for number in range(role.size):
        pod = build_pod(deployment, role, index=index, member=number, affinity={"nodeAffinity": {}})
        member = ReplicaMember.from_json(
            {**pod, "metadata": {**pod["metadata"], "creationTimestamp": "2031-04-02T06:00:00Z"}}
        )
        members.append(replace(member, is_gated=not is_admitted, is_ready=state == "ready"))
    workload = replace(
        QueuedWorkload.from_json({"metadata": {"name": group}}),
        reserved_at=None if state == "pending" else START,
        is_admitted=is_admitted,
        check="Ready" if is_admitted else "Pending",
        check_message=HELD,
    )
    return Replica(group, role_name, index, tuple(members), None if state == "new" else replace(workload, **changes))


def change_first_pod(replica, **changes):
    return replace(replica, members=(replace(replica.members[0], **changes), *replica.members[1:]))


SINGLE = parse(build_role("main", replicas=3, size=2))
JOINT = parse(build_role("prefill"), build_role("decode", replicas=2))
READY = [build_replica(SINGLE, "main", index, "ready") for index in range(3)]


def test_each_replica_is_a_group_of_its_own():
    plan = plan_replicas(SINGLE, [], now=NOW)
    assert [(item.index, item.members) for item in plan.create] == [(0, (0, 1)), (1, (0, 1)), (2, (0, 1))]
    assert len({replica.group for replica in READY}) == 3
    assert not plan_replicas(SINGLE, READY, now=NOW).has_writes


def test_the_longest_names_fit_a_host_name_and_stay_distinct():
    roles = [build_role("r" * 62 + last, replicas=256, size=256) for last in "ab"]
    deployment = parse(*roles, name="n" * 23 + "." + "n" * 39)
    pods = {f"{deployment.format_group(role, 255)}-255" for role in deployment.roles}
    assert len(pods) == 2
    assert all(map(is_label_value, pods))


@pytest.mark.parametrize(
    "broken",
    [
        change_first_pod(READY[0], is_terminating=True),
        change_first_pod(READY[0], has_ended=True),
        replace(READY[0], members=READY[0].members[1:]),
        replace(READY[0], members=()),
        build_replica(SINGLE, "main", 0, "ready", is_finished=True),
    ],
    ids=["deleted", "failed", "missing", "only the Workload", "finished"],
)
def test_a_replica_that_loses_a_pod_is_removed_before_it_is_created_again(broken):
    plan = plan_replicas(SINGLE, [broken, *READY[1:]], now=NOW)
    assert (plan.remove, plan.create, plan.keep) == ([broken], [], READY[1:])


def test_a_replica_that_fails_at_once_is_replaced_only_after_a_delay():
    failed = change_first_pod(READY[0], has_ended=True)
    plan = plan_replicas(SINGLE, [failed, *READY[1:]], now=START + timedelta(seconds=10))
    assert (plan.has_writes, plan.wait_s) == (False, 20)


def test_an_incomplete_new_replica_is_completed_with_the_affinity_of_its_first_pod():
    new = build_replica(SINGLE, "main", 0, "new")
    (creation,) = plan_replicas(SINGLE, [replace(new, members=new.members[:1]), *READY[1:]], now=NOW).create
    assert (creation.members, creation.affinity) == ((1,), {"nodeAffinity": {}})


def test_scaling_and_other_digests_replace_no_replica():
    smaller = parse(build_role("main", replicas=2, size=2), modelDigests=["sha256:1"])
    plan = plan_replicas(smaller, READY, now=NOW)
    assert (plan.remove, plan.update, plan.create) == ([READY[2]], [], [])


def test_ready_replicas_are_updated_one_at_a_time_and_others_at_once():
    changed = parse(build_role("main", replicas=3, size=2, image="2"))
    assert plan_replicas(changed, READY, now=NOW).update == [READY[2]]
    assert plan_replicas(changed, READY[:2], now=NOW).update == []
    for state, expected in (("admitted", []), ("ready", [READY[1]])):
        assert (
            plan_replicas(changed, [*READY[:2], build_replica(changed, "main", 2, state)], now=NOW).update == expected
        )
    pending = [build_replica(SINGLE, "main", index, "pending") for index in (1, 2)]
    assert plan_replicas(changed, [READY[0], *pending], now=NOW).update == pending


@pytest.mark.parametrize("owner", [None, replace(SINGLE, uid="uid-2")], ids=["deleted", "recreated"])
def test_a_replica_without_an_owner_is_removed_only_once_the_garbage_collector_has_started(owner):
    collected = change_first_pod(READY[0], is_terminating=True)
    assert plan_replicas(owner, [collected, *READY[1:]], now=NOW).remove == [collected]


def build_set(*states):
    slots = (("prefill", 0), ("decode", 0), ("decode", 1))
    return [build_replica(JOINT, *slot, state) for slot, state in zip(slots, states, strict=True)]


@pytest.mark.parametrize(
    ("states", "released"),
    [
        (("reserved", "reserved", "reserved"), 3),
        (("reserved", "reserved", "pending"), 0),
        (("reserved", "reserved", "new"), 0),
        (("admitted", "reserved", "reserved"), 2),
        (("reserved", "ready", "pending"), 1),
        (("pending", "ready", "reserved"), 0),
    ],
)
def test_a_set_starts_as_a_whole_and_then_needs_one_replica_of_each_role(states, released):
    plan = plan_admission(JOINT, build_set(*states), now=NOW)
    assert [answer.state for answer in plan.answers] == ["Ready"] * released


@pytest.mark.parametrize("change", [{"is_evicted": True}, {"is_active": False}, {"awaited_checks": ("provisioning",)}])
def test_a_replica_that_cannot_start_takes_back_the_release_of_the_others(change):
    replicas = [build_replica(JOINT, "decode", index, "reserved", check="Ready") for index in (0, 1)]
    plan = plan_admission(JOINT, [build_replica(JOINT, "prefill", 0, "reserved", **change), *replicas], now=NOW)
    assert [answer.state for answer in plan.answers] == ["Pending", "Pending"]


def test_the_replicas_of_a_single_role_do_not_wait_for_each_other():
    replicas = [build_replica(SINGLE, "main", index, state) for index, state in enumerate(("reserved", "pending"))]
    plan = plan_admission(SINGLE, replicas, now=NOW + timedelta(hours=1))
    assert ([answer.state for answer in plan.answers], plan.is_parked) == (["Ready"], False)


def test_parking_spares_running_replicas_and_sets_that_hold_nothing():
    later = START + timedelta(minutes=30)
    replicas = build_set("pending", "ready", "reserved")
    assert plan_admission(JOINT, replicas, now=later).park == (replicas[0].workload, replicas[2].workload)
    assert not plan_admission(JOINT, build_set("pending", "pending", "pending"), now=later).is_parked


def test_a_parked_set_resumes_at_the_next_attempt_once_its_quota_is_released():
    parked = {"is_active": False, "parked_for": JOINT.attempt}
    replicas = [build_replica(JOINT, "decode", n, state, **parked) for n, state in enumerate(("pending", "reserved"))]
    plan = plan_admission(JOINT, replicas, now=NOW)
    assert (plan.is_parked, plan.has_writes) == (True, False)
    plan = plan_admission(replace(JOINT, attempt="2/"), replicas, now=NOW)
    assert (plan.is_parked, plan.resume) == (False, (replicas[0].workload,))


def test_only_ready_models_of_ready_stores_count():
    models = [{"digest": digest, "state": state} for digest, state in (("a", "Ready"), ("b", "Downloading"))]
    assert list_stored_models(build_model_store("n1", *models), "ab") == [StoredModel("n1", "a", False, "")]
    assert list_stored_models(build_model_store("n1", *models, ready="False"), "ab") == []


def test_a_term_names_16_nodes_that_have_the_driver_mounted_first_then_recent_then_by_name():
    models = [StoredModel(f"n{number:02}", "a", False, "") for number in reversed(range(20))]
    models += [
        StoredModel("old", "a", False, "2031-01-01T00:00:00Z"),
        StoredModel("recent", "a", False, "2031-02-01T00:00:00Z"),
        StoredModel("mounted", "a", True, ""),
    ]
    hosts = {model.node: f"host-{model.node}" for model in models}
    (term,) = build_terms(["a", "b"], [*models, StoredModel("no-driver", "b", True, "")], hosts)
    expected = ["mounted", "recent", "old", *(f"n{number:02}" for number in range(13))]
    assert term["preference"]["matchExpressions"][0]["values"] == [f"host-{name}" for name in expected]


def test_terms_are_added_to_those_of_the_template_unless_it_prefers_a_topology():
    role = build_role("main")
    own = role["template"]["spec"]["affinity"] = {"podAffinity": {}, "nodeAffinity": {PREFERRED: [{"weight": 1}]}}
    merged = build_affinity(parse(role).roles[0], [{"weight": 100}])
    assert merged == {"podAffinity": {}, "nodeAffinity": {PREFERRED: [{"weight": 1}, {"weight": 100}]}}
    role["template"]["metadata"] = {"annotations": {"kueue.x-k8s.io/podset-preferred-topology": "example.net/rack"}}
    assert build_affinity(parse(role).roles[0], [{"weight": 100}]) == own
