"""Property tests of the queue planner and the migration state machine with arbitrary inputs.

Even with edited flavors and arbitrary annotations, every plan is valid, and the state machine either converges or
reports what it is waiting for.
"""

import copy
from dataclasses import replace
from fractions import Fraction

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from gitops_ctl.clusters.scheduling.flavors.plan import build_flavor, compute_flavors
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.migration import DesiredQueue, plan_queue_write
from gitops_ctl.clusters.scheduling.queues.model import (
    APPLIED_POLICY,
    DESIRED_POLICY,
    EMPTY_HOLD,
    HOLD_RELEASE,
    PHASE,
    SAVED_POLICY,
    STARTED_AT,
    TAS_QUEUE,
    ManagedFields,
    ManagedQueue,
    QueueUsage,
    build_apply,
    flavor_quotas,
)
from gitops_ctl.clusters.scheduling.queues.plan import QueueInputs, QueuePlan, plan_queue, pool_nodes
from tests.support.clusters.scheduling.queues import NOW, plan
from tests.support.runner.hypothesis_profiles import examples

pytestmark = [pytest.mark.property, pytest.mark.ci]

PROFILE = "topology.gpustack.ai/profile"
GENERAL = "general.feature.gpustack.ai/amd-25"
PROFILES = ("fnv64-87bf574bea2a4f23", "fnv64-29c7d645fad688b1")
POOL = {"resource.gpustack.ai/type": "instancetypes", "kubernetes.io/os": "linux", GENERAL: "true"}


def node(cores, profile, *, is_managed=True):
    hardware = {"kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", GENERAL: "true", f"{GENERAL}.count": cores}
    marks = {"gpustack.ai/managed": "true"} if is_managed else {}
    return {**hardware, **marks, **({PROFILE: profile} if profile else {})}


USABLE_COUNTS = ("1", "2")
WITH_UNUSABLE_COUNT = {"n0": node("1", PROFILES[0]), "n1": node("04", PROFILES[0])}
NODES = st.dictionaries(
    st.sampled_from([f"n{number}" for number in range(6)]),
    st.builds(
        node,
        st.sampled_from([*USABLE_COUNTS, "04", ""]),
        st.sampled_from([*PROFILES, ""]),
        is_managed=st.sampled_from([True, True, False]),
    ),
)
EDITS = st.lists(
    st.tuples(
        st.integers(0, 9),
        st.sampled_from(["capacity", "count", "loosen", "profile", "topology", "terminating", "copy"]),
    ),
    max_size=4,
)


def edited(flavors, edits):
    """The flavors after arbitrary manual edits."""
    result = [copy.deepcopy(build_flavor(flavor)) for flavor in flavors]
    for number, what in edits:
        if not result:
            break
        obj = result[number % len(result)]
        labels, selector = obj["metadata"]["labels"], obj["spec"]["nodeLabels"]
        match what:
            case "capacity":
                labels[f"{GENERAL}.capacity"] = str(number)
            case "count":
                selector[f"{GENERAL}.count"] = str(number % 3)
            case "loosen":
                selector.pop(PROFILE if number % 2 else f"{GENERAL}.count", None)
            case "profile":
                labels[PROFILE] = PROFILES[number % 2]
            case "topology":
                obj["spec"]["topologyName"] = f"gpustack-{PROFILES[number % 2]}"
            case "terminating":
                obj["metadata"]["deletionTimestamp"] = "2031-01-01T00:00:00Z"
            case "copy":
                result.append({**copy.deepcopy(obj), "metadata": {**obj["metadata"], "name": f"copy-{number}"}})
    return tuple(result)


@settings(max_examples=examples(200), deadline=None)
@given(NODES, NODES, EDITS, st.booleans())
@example(WITH_UNUSABLE_COUNT, {}, [], True)
@example(WITH_UNUSABLE_COUNT, {}, [], False)
def test_whatever_the_flavors_say_a_plan_is_whole_disjoint_and_counts_its_nodes(nodes, then, edits, needs_approval):
    queue = ManagedQueue.from_json({"metadata": {"name": "q", "uid": "u", "labels": POOL}})
    options = SchedulingOptions(require_drain_approval=needs_approval)
    # The flavors may belong to an earlier state of the Nodes.
    flavors = edited(compute_flavors(then if edits else nodes, options=options).values(), edits)
    topologies = frozenset(f"gpustack-{profile}" for profile in PROFILES)
    result = plan_queue(queue, QueueInputs(flavors, topologies, nodes), options=options)
    if not isinstance(result, QueuePlan):
        assert result.message
        return
    selectors = {obj["metadata"]["name"]: obj["spec"]["nodeLabels"] for obj in flavors}
    chosen = {
        flavor: [name for name, labels in nodes.items() if selectors[flavor].items() <= labels.items()]
        for flavor in flavor_quotas(result.groups)
    }
    given_out = [name for names in chosen.values() for name in names]
    assert len(given_out) == len(set(given_out)), "a Node is given out twice"
    for flavor, quota in flavor_quotas(result.groups).items():
        assert quota == sum((Fraction(int(nodes[name][f"{GENERAL}.count"])) for name in chosen[flavor]), Fraction(0))
    if result.groups:
        due = {name for name, labels in pool_nodes(queue, nodes, options=options).items() if labels.get(PROFILE)}
        if needs_approval:  # only then may a plan leave out a Node with an unusable count
            due = {name for name in due if nodes[name][f"{GENERAL}.count"] in USABLE_COUNTS}
        assert due <= set(given_out), "a Node of the pool is in no flavor"
        assert result.members == {name: flavor for flavor, names in chosen.items() for name in names}


WORDS = st.sampled_from(
    ["", "None", "Hold", "HoldAndDrain", "unset", "draining", "switched", "true", "pending", "nonsense"]
)
MARKS = st.dictionaries(
    st.sampled_from([PHASE, SAVED_POLICY, STARTED_AT, EMPTY_HOLD, APPLIED_POLICY, HOLD_RELEASE, TAS_QUEUE]), WORDS
)
PLANS = st.sampled_from([plan(), plan(a=2), plan(a=1, b=2), plan(b=2)])
STATES = st.builds(
    ManagedFields,
    policy=st.sampled_from(["", "None", "Hold", "HoldAndDrain"]),
    groups=PLANS.map(lambda item: item.groups),
    annotations=MARKS,
)
OPTIONS = st.builds(
    SchedulingOptions,
    drain_when_no_flavors=st.booleans(),
    hold_before_drop=st.booleans(),
    require_drain_approval=st.booleans(),
)


def observed(managed, *, desired, reserved=frozenset()):
    """A queue that Kueue has observed, with a Workload in each of these flavors."""
    names = flavor_quotas(managed.groups)
    counted = {name: name in reserved for name in names}
    held = len(reserved & names.keys())
    usage = QueueUsage(True, not managed.is_open, reserving=held, admitted=held, reserved=counted, used=counted)
    return ManagedQueue("q", "uid", "7", {}, {DESIRED_POLICY: desired, **managed.annotations}, False, managed, usage)


@settings(max_examples=examples(300), deadline=None)
@given(STATES, PLANS, OPTIONS, st.sampled_from(["None", "Hold", "HoldAndDrain", "nonsense"]))
def test_from_any_annotations_the_machine_comes_to_rest_or_says_what_it_waits_for(managed, due, options, desired):
    for _ in range(12):
        result = plan_queue_write(observed(managed, desired=desired), DesiredQueue(due), now=NOW, options=options)
        again = plan_queue_write(observed(managed, desired=desired), DesiredQueue(due), now=NOW, options=options)
        assert result == again, "the same input gives the same step"
        if result.write is None:
            break
        managed = result.write
    assert result.write is None, "it never comes to rest"
    assert result.condition is not None
    output = (result.condition.status, result.condition.reason)
    if output == ("True", "Ready") or (output == ("Unknown", "NoManagedNodes") and not due.groups):
        assert managed.groups == due.groups
        assert managed.groups or not managed.is_open, "an empty queue is open"
    else:
        # The spec is then left unchanged, and a user must correct the annotations.
        assert output == ("False", "InvalidMigrationState")
        assert result.condition.message
        assert result.requeue_s is not None


@settings(max_examples=examples(300), deadline=None)
@given(STATES, PLANS, OPTIONS, st.sets(st.sampled_from(["a", "b"])))
def test_while_something_is_reserved_in_it_no_flavor_leaves_a_queue(managed, due, options, busy):
    reserved = frozenset(busy) & flavor_quotas(managed.groups).keys()
    result = plan_queue_write(
        observed(managed, desired="None", reserved=reserved), DesiredQueue(due), now=NOW, options=options
    )
    write = result.write or managed
    assert reserved <= flavor_quotas(write.groups).keys()
    if PHASE in managed.annotations and reserved:
        assert write.groups == managed.groups
        assert PHASE in write.annotations


THEIRS = {
    "coveredResources": ["cpu"],
    "flavors": [{"name": "theirs", "resources": [{"name": "cpu", "nominalQuota": "4", "borrowingLimit": "1"}]}],
}


@settings(max_examples=examples(300), deadline=None)
@given(NODES, EDITS, MARKS, OPTIONS, st.sampled_from(["", "None", "Hold", "HoldAndDrain"]))
def test_groups_of_another_client_stay_whatever_nodes_and_flavors_there_are(nodes, edits, marks, options, policy):
    marks = {key: value for key, value in marks.items() if key not in (TAS_QUEUE, PHASE)}
    metadata = {"name": "q", "uid": "u", "labels": POOL, "annotations": marks}
    spec = {"resourceGroups": [THEIRS], **({"stopPolicy": policy} if policy else {})}
    topologies = frozenset(f"gpustack-{profile}" for profile in PROFILES)
    harness = QueueInputs(edited(compute_flavors(nodes, options=options).values(), edits), topologies, nodes)
    for _ in range(4):
        queue = ManagedQueue.from_json({"metadata": metadata, "spec": spec})
        result = plan_queue_write(
            queue, DesiredQueue(plan_queue(queue, harness, options=options)), now=NOW, options=options
        )
        assert result.condition is None or result.condition.reason == "UnsupportedExistingObject"
        if result.write is None:
            break
        obj = build_apply(queue, result.write)
        assert obj["spec"]["resourceGroups"] == [THEIRS]
        assert PHASE not in result.write.annotations
        metadata, spec = {**metadata, "annotations": obj["metadata"]["annotations"]}, obj["spec"]
    assert result.write is None


@settings(max_examples=examples(100), deadline=None)
@given(STATES, STATES)
def test_one_apply_carries_the_whole_set_of_one_object_and_the_version_that_was_read(before, after):
    queue = replace(observed(before, desired="None"), resource_version="41")
    obj = build_apply(queue, after)
    metadata = obj["metadata"]
    assert (metadata["name"], metadata["uid"], metadata["resourceVersion"]) == ("q", "uid", "41")
    assert metadata["annotations"] == after.annotations
    assert ManagedQueue.from_json(obj).managed == after
