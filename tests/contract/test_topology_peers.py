"""The fakes of Kueue and Node Feature Discovery behave like the real components.

Each test also runs on nfd-master v0.19.0 and Kueue v0.17.0. None depends on Kueue's messages or on how it breaks ties.
"""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import aiohttp
import pytest
import yaml

from gitops_ctl.clusters.scheduling.flavors.hardware import compute_node_flavors
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from tests.contract.client import Api
from tests.doubles.apiserver import FakeApiServer
from tests.doubles.kueue import KueueStandIn
from tests.doubles.kueue_objects import assigned_hosts, condition
from tests.doubles.nfd import LABELS, NfdStandIn
from tests.doubles.peer_crds import FILE, install, published, rendered
from tests.support.clusters.scheduling.contract_harness import ContractHarness
from tests.support.clusters.scheduling.control_planes import WORKER_NAMESPACE, TopologyPlane
from tests.support.clusters.scheduling.kueue import (
    BASE,
    ZONE,
    cluster_queue,
    flavor,
    groups,
    local_queue,
    reason,
    topology,
    totals,
    workload,
)
from tests.support.runner.needs import prefers_newest
from tests.support.waiting import block_until

pytestmark = [pytest.mark.contract, pytest.mark.ci]

NAMESPACES = "/api/v1/namespaces"
RULE = Path(__file__).resolve().parents[2] / "examples-repo/topology/machine-types.yaml"
GROUP = "/apis/nfd.k8s-sigs.io/v1alpha1"
AMD = {"vendor_id": "AMD", "family": "23", "id": "49"}
INTEL = {"vendor_id": "Intel", "family": "6", "id": "143"}
# The fakes are in no group, so they do not wait for the real components to be built.
REAL = [pytest.mark.peers, pytest.mark.slow, pytest.mark.needs("nfd", "kueue")]


@pytest.fixture(params=["stand-in", pytest.param("real", marks=REAL)])
def real_plane(request: pytest.FixtureRequest) -> TopologyPlane | None:
    """The real components on their control plane, or None for the fakes."""
    return request.getfixturevalue("peer_plane") if request.param == "real" else None


@pytest.fixture
async def harness(real_plane: TopologyPlane | None) -> AsyncIterator[ContractHarness]:
    """Both components on one server, once as fakes and once real."""
    async with aiohttp.ClientSession(headers={"User-Agent": "contract/1"}) as session:
        if real_plane is not None:
            yield ContractHarness(Api(session, real_plane.plane.url, tls=real_plane.plane.ssl_context), real=real_plane)
            return
        async with FakeApiServer() as server:
            server.api.lag = 0
            install(server.api)
            api = Api(session, server.url, fake=server)
            for name in ("node-feature-discovery", WORKER_NAMESPACE):
                await api.create(NAMESPACES, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
            made = ContractHarness(api, kueue=KueueStandIn(server.api), nfd=NfdStandIn(server.api))
            await api.until(lambda: _is_served(made))
            yield made


async def _is_served(harness: ContractHarness) -> bool:
    paths = (f"{BASE}/{plural}" for plural in ("topologies", "resourceflavors", "clusterqueues", "admissionchecks"))
    spaced = (f"{BASE}/namespaces/default/{plural}" for plural in ("workloads", "localqueues"))
    replies = [await harness.api.get(path) for path in (*paths, *spaced, harness.feature_path())]
    return all(reply.status == 200 for reply in replies)


async def _zones(harness: ContractHarness, *, hosts: tuple[str, ...] = ("a1", "a2", "b1")) -> None:
    """A pool in zones a and b, one CPU for each host, with Topology and flavor `one`."""
    pool = {"example.net/pool": harness.mark}
    for host in hosts:
        await harness.node(host, {**pool, ZONE: host[0]}, cpu=1)
    await harness.make(f"{BASE}/topologies", topology(harness.name("one"), ZONE))
    await harness.make(f"{BASE}/resourceflavors", flavor(harness.name("one"), pool, levels=harness.name("one")))


async def _queue(harness: ContractHarness, quotas: dict[str, int], **spec: Any) -> None:
    named = {harness.name(name): cpus for name, cpus in quotas.items()}
    await harness.make(f"{BASE}/clusterqueues", cluster_queue(harness.name("queue"), named, **spec))
    await harness.make(
        f"{BASE}/namespaces/default/localqueues", local_queue(harness.name("local"), harness.name("queue"))
    )


async def _submit(harness: ContractHarness, name: str, **how: Any) -> None:
    obj = workload(harness.name(name), harness.name("local"), **how)
    await harness.make(f"{BASE}/namespaces/default/workloads", obj)


async def _set(harness: ContractHarness, spec: dict[str, Any]) -> None:
    await harness.merge(f"{BASE}/clusterqueues/{harness.name('queue')}", {"spec": spec})


def _hosts(harness: ContractHarness, obj: Any) -> dict[str, int]:
    (item,) = obj["status"]["admission"]["podSetAssignments"]
    return {host.removeprefix(f"{harness.mark}-"): count for host, count in assigned_hosts(item).items()}


def _admitted(obj: Any) -> bool:
    return condition(obj, "Admitted") == "True"


# -- Kueue: Active and the counters ----------------------------------------------------------------------------------


async def test_a_queue_lists_every_flavor_with_its_counters_once_it_is_observed(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    queue = await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "True/Ready")
    assert totals(queue, "flavorsReservation") == totals(queue, "flavorsUsage") == {harness.name("one"): "0"}
    resources = [each["resources"] for each in queue["status"]["flavorsReservation"]]
    assert resources == [[{"name": "cpu", "borrowed": "0", "total": "0"}]]
    assert queue["status"].get("reservingWorkloads", 0) == 0

    await _submit(harness, "job", count=2, cpu="1")
    queue = await harness.until_queue("queue", lambda obj: obj["status"].get("admittedWorkloads") == 1)
    assert totals(queue, "flavorsReservation") == totals(queue, "flavorsUsage") == {harness.name("one"): "2"}
    assert queue["status"]["reservingWorkloads"] == 1


async def test_the_first_reason_that_applies_is_reported(harness: ContractHarness) -> None:
    await harness.make(
        f"{BASE}/resourceflavors", flavor(harness.name("lost"), {"example.net/a": "b"}, levels="nowhere")
    )
    await _queue(harness, {"lost": 1, "missing": 1}, stopPolicy="Hold")
    await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "False/Stopped")
    await _set(harness, {"stopPolicy": "None"})
    await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "False/FlavorNotFound")
    await _set(harness, groups({harness.name("lost"): 1}))
    await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "False/TopologyNotFound")


async def test_a_check_that_is_missing_or_inactive_makes_a_queue_inactive(harness: ContractHarness) -> None:
    await _zones(harness)
    check = harness.name("check")
    await _queue(harness, {"one": 3}, admissionChecksStrategy={"admissionChecks": [{"name": check}]})
    await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "False/AdmissionCheckNotFound")
    await _make_check(harness, active=False)
    await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "False/AdmissionCheckInactive")


async def test_a_condition_of_another_client_outlives_the_updates_of_kueue(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    path = f"{BASE}/clusterqueues/{harness.name('queue')}"
    since = "2031-04-02T06:00:00Z"
    entry = {"type": "TopologyReady", "status": "True", "reason": "Ready", "message": "", "lastTransitionTime": since}
    obj = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "ClusterQueue", "metadata": {"name": harness.name("queue")}}
    reply = await harness.api.apply(f"{path}/status", {**obj, "status": {"conditions": [entry]}}, "topology")
    assert reply.status == 200, reply.body
    await _submit(harness, "job", cpu="1")
    queue = await harness.until_queue("queue", lambda obj: obj["status"].get("admittedWorkloads") == 1)
    assert reason(queue, "TopologyReady") == "True/Ready"


# -- Kueue: admission ------------------------------------------------------------------------------------------------


async def test_a_required_zone_holds_all_pods_or_nothing_is_admitted(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    await _submit(harness, "large", count=3, required=ZONE, cpu="1")
    await harness.until_workload("large", lambda obj: reason(obj, "QuotaReserved") == "False/Pending")
    await _submit(harness, "fits", count=2, required=ZONE, cpu="1")
    obj = await harness.until_workload("fits", _admitted)
    assert _hosts(harness, obj) == {"a1": 1, "a2": 1}
    assert not _admitted((await harness.api.get(harness.workload_path("large"))).body)


async def test_a_workload_that_requires_nothing_may_spread(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    await _submit(harness, "wide", count=3, cpu="1")
    obj = await harness.until_workload("wide", _admitted)
    assert _hosts(harness, obj) == {"a1": 1, "a2": 1, "b1": 1}


async def test_quota_that_is_used_up_keeps_a_workload_waiting(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 1})
    await _submit(harness, "two", count=2, cpu="1")
    await harness.until_workload("two", lambda obj: reason(obj, "QuotaReserved") == "False/Pending")
    await _set(harness, groups({harness.name("one"): 2}))
    await harness.until_workload("two", _admitted)


async def test_nodes_that_are_closed_or_lack_a_level_do_not_count(harness: ContractHarness) -> None:
    await _zones(harness, hosts=("a1",))
    pool = {"example.net/pool": harness.mark}
    await harness.node("levelless", pool, cpu=1)
    closed = await harness.node("closed", {**pool, ZONE: "a"}, cpu=1)
    await harness.merge(f"/api/v1/nodes/{closed}", {"spec": {"unschedulable": True}})
    await _queue(harness, {"one": 9})
    await _submit(harness, "two", count=2, cpu="1")
    await harness.until_workload("two", lambda obj: reason(obj, "QuotaReserved") == "False/Pending")
    await harness.merge(f"/api/v1/nodes/{closed}", {"spec": {"unschedulable": None}})
    obj = await harness.until_workload("two", _admitted)
    assert _hosts(harness, obj) == {"a1": 1, "closed": 1}


async def test_a_resource_that_no_group_covers_is_refused(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    await _submit(harness, "memory", cpu="1", memory="1Gi")
    await harness.until_workload("memory", lambda obj: reason(obj, "QuotaReserved") == "False/Pending")


async def test_a_queue_without_groups_admits_what_requests_nothing_in_the_oldest_kueue(
    harness: ContractHarness, pytestconfig: pytest.Config
) -> None:
    """That is why the manager holds such a queue. Kueue 0.19 finds no topology for the Workload, and lets it wait."""
    await _queue(harness, {})
    await _submit(harness, "asks", cpu="1")
    await harness.until_workload("asks", lambda obj: reason(obj, "QuotaReserved") == "False/Pending")
    await _submit(harness, "modest")
    if prefers_newest(pytestconfig):
        await harness.until_workload("modest", lambda obj: reason(obj, "QuotaReserved") == "False/Pending")
    else:
        await harness.until_workload("modest", _admitted)


async def test_a_plan_that_repeats_a_resource_is_stored_where_no_webhook_is(harness: ContractHarness) -> None:
    (one,), (two,) = (groups({name: 1})["resourceGroups"] for name in ("one", "two"))
    obj = cluster_queue(harness.name("queue"), {}, resourceGroups=[one, two])
    await harness.make(f"{BASE}/clusterqueues", obj)
    borrowing = cluster_queue(harness.name("borrows"), {"one": 1})
    borrowing["spec"]["resourceGroups"][0]["flavors"][0]["resources"][0]["borrowingLimit"] = "1"
    assert (await harness.api.create(f"{BASE}/clusterqueues", borrowing)).status == 422


# -- Kueue: hold and drain -------------------------------------------------------------------------------------------


async def test_a_drain_evicts_and_counts_until_the_job_has_stopped_and_admits_again_afterwards(
    harness: ContractHarness,
) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    await _submit(harness, "job", count=2, cpu="1")
    await harness.until_workload("job", _admitted)

    harness.evicts = False
    await _set(harness, {"stopPolicy": "HoldAndDrain"})
    await harness.until_workload("job", lambda obj: reason(obj, "Evicted") == "True/ClusterQueueStopped")
    queue = await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "False/Stopped")
    assert queue["status"]["reservingWorkloads"] == 1
    assert totals(queue, "flavorsReservation") == {harness.name("one"): "2"}

    harness.evicts = True
    await harness.until_queue("queue", lambda obj: obj["status"].get("reservingWorkloads", 0) == 0)
    queue = await harness.until_queue("queue", lambda obj: obj["status"].get("admittedWorkloads", 0) == 0)
    assert totals(queue, "flavorsReservation") == {harness.name("one"): "0"}
    await harness.until_workload("job", lambda obj: reason(obj, "QuotaReserved") == "False/Inadmissible")

    await _set(harness, {"stopPolicy": "None"})
    obj = await harness.until_workload("job", _admitted)
    assert condition(obj, "Evicted") == "False"


async def test_a_hold_keeps_what_runs_and_takes_reservations_that_wait_for_a_check(harness: ContractHarness) -> None:
    await _zones(harness)
    await _make_check(harness, active=True)
    await _queue(harness, {"one": 3}, admissionChecksStrategy={"admissionChecks": [{"name": harness.name("check")}]})
    await _submit(harness, "runs", cpu="1")
    await harness.until_workload("runs", lambda obj: condition(obj, "QuotaReserved") == "True")
    await _check_ready(harness, "runs")
    await harness.until_workload("runs", _admitted)
    await _submit(harness, "waits", cpu="1")
    await harness.until_workload("waits", lambda obj: condition(obj, "QuotaReserved") == "True")

    await _set(harness, {"stopPolicy": "Hold"})
    obj = await harness.until_workload("waits", lambda obj: reason(obj, "QuotaReserved") == "False/Inadmissible")
    assert "admission" not in obj["status"]
    queue = await harness.until_queue("queue", lambda obj: obj["status"].get("reservingWorkloads") == 1)
    assert queue["status"]["admittedWorkloads"] == 1
    assert condition((await harness.api.get(harness.workload_path("runs"))).body, "Evicted") != "True"


async def _make_check(harness: ContractHarness, *, active: bool) -> None:
    name = harness.name("check")
    obj = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "AdmissionCheck", "metadata": {"name": name}}
    made = await harness.make(f"{BASE}/admissionchecks", {**obj, "spec": {"controllerName": "example.net/check"}})
    if active:
        since = "2031-04-02T06:00:00Z"
        reported = {"type": "Active", "status": "True", "reason": "Active", "message": "", "lastTransitionTime": since}
        current = (await harness.api.get(f"{BASE}/admissionchecks/{name}")).body
        metadata = {"name": name, "resourceVersion": current["metadata"]["resourceVersion"]}
        body = {**made, "metadata": metadata, "status": {"conditions": [reported]}}
        done = await harness.api.merge(f"{BASE}/admissionchecks/{name}/status", {"status": body["status"]})
        assert done.status == 200, done.body


async def _check_ready(harness: ContractHarness, name: str) -> None:
    path = harness.workload_path(name)
    obj = await harness.until_object(path, lambda obj: obj["status"].get("admissionChecks"))
    checks = [{**each, "state": "Ready"} for each in obj["status"]["admissionChecks"]]
    await harness.merge(f"{path}/status", {"status": {"admissionChecks": checks}})


# -- Kueue: objects that others refer to -----------------------------------------------------------------------------


async def test_what_a_queue_refers_to_only_terminates_and_the_queue_stays_ready(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    await harness.until_queue("queue", lambda obj: reason(obj, "Active") == "True/Ready")
    paths = [f"{BASE}/{plural}/{harness.name('one')}" for plural in ("resourceflavors", "topologies")]
    for path in paths:
        await harness.until_object(path, lambda obj: "kueue.x-k8s.io/resource-in-use" in obj["metadata"]["finalizers"])
        await harness.api.delete(path)
    await _submit(harness, "job", cpu="1")
    await harness.until_workload("job", _admitted)
    for path in paths:
        assert (await harness.api.get(path)).body["metadata"]["deletionTimestamp"]
    queue = await harness.until_queue("queue", lambda obj: obj["status"].get("admittedWorkloads") == 1)
    assert reason(queue, "Active") == "True/Ready"

    # Dropped in place while in use: the workload keeps running and is counted, but under no flavor.
    await _set(harness, {"resourceGroups": None})
    queue = await harness.until_queue("queue", lambda obj: not totals(obj, "flavorsReservation"))
    assert (queue["status"]["reservingWorkloads"], totals(queue, "flavorsUsage")) == (1, {})
    for path in paths:
        await harness.until(lambda path=path: harness.api.is_gone(path))  # type: ignore[misc]
    assert _admitted((await harness.api.get(harness.workload_path("job"))).body)


async def test_a_queue_that_is_deleted_stays_until_it_is_empty_and_evicts_nothing(harness: ContractHarness) -> None:
    await _zones(harness)
    await _queue(harness, {"one": 3})
    await _submit(harness, "job", cpu="1")
    await harness.until_workload("job", _admitted)
    path = f"{BASE}/clusterqueues/{harness.name('queue')}"
    await harness.until_object(path, lambda obj: "kueue.x-k8s.io/resource-in-use" in obj["metadata"]["finalizers"])
    await harness.api.delete(path)
    assert condition((await harness.api.get(harness.workload_path("job"))).body, "Evicted") != "True"
    assert (await harness.api.get(path)).body["metadata"]["deletionTimestamp"]
    await harness.api.delete(harness.workload_path("job"))
    await harness.until(lambda: harness.api.is_gone(path))


# -- Node Feature Discovery ------------------------------------------------------------------------------------------

TG = "topology.gpustack.ai"


async def _until_labels(harness: ContractHarness, node: str, desired: dict[str, str]) -> None:
    async def shown() -> bool:
        return await harness.node_labels(node) == desired

    await harness.until(shown)


async def _settled(harness: ContractHarness) -> None:
    """Wait until a final marker change has taken effect."""
    node = await harness.node("fence", {})
    await harness.feature("fence", node, {f"{TG}/zone": "fence"})
    await _until_labels(harness, node, {f"{TG}/zone": "fence"})


async def test_labels_appear_and_are_remembered_in_an_annotation(harness: ContractHarness) -> None:
    node = await harness.node("n", {"example.net/own": "1"})
    await harness.feature("f", node, {f"{TG}/zone": "a", f"{TG}/rack": "7", "bare": "x"})
    bare = "feature.node.kubernetes.io/bare"
    await _until_labels(harness, node, {"example.net/own": "1", f"{TG}/zone": "a", f"{TG}/rack": "7", bare: "x"})
    obj = await harness.until_object(f"/api/v1/nodes/{node}", lambda obj: LABELS in obj["metadata"]["annotations"])
    assert obj["metadata"]["annotations"][LABELS] == f"bare,{TG}/rack,{TG}/zone"


async def test_the_last_name_wins_after_the_objects_of_its_own_namespace(harness: ContractHarness) -> None:
    node = await harness.node("n", {})
    await harness.feature("b", node, {f"{TG}/zone": "b", f"{TG}/rack": "b"})
    await harness.feature("a", node, {f"{TG}/zone": "a", f"{TG}/rack": "a", f"{TG}/hall": "a"})
    await harness.feature("z", node, {f"{TG}/hall": "z", f"{TG}/row": "z"}, namespace="node-feature-discovery")
    desired = {f"{TG}/zone": "b", f"{TG}/rack": "b", f"{TG}/hall": "a", f"{TG}/row": "z"}
    await _until_labels(harness, node, desired)


async def test_labels_go_with_their_object_and_foreign_ones_stay(harness: ContractHarness) -> None:
    node = await harness.node("n", {"example.net/own": "1", "example.net/rack": "7"})
    await harness.feature("f", node, {f"{TG}/zone": "a", f"{TG}/rack": "7"})
    await _until_labels(
        harness, node, {"example.net/own": "1", "example.net/rack": "7", f"{TG}/zone": "a", f"{TG}/rack": "7"}
    )
    await harness.merge(harness.feature_path("f"), {"spec": {"labels": {f"{TG}/rack": None}}})
    await _until_labels(harness, node, {"example.net/own": "1", "example.net/rack": "7", f"{TG}/zone": "a"})
    await harness.api.delete(harness.feature_path("f"))
    await _until_labels(harness, node, {"example.net/own": "1", "example.net/rack": "7"})
    assert LABELS not in (await harness.api.get(f"/api/v1/nodes/{node}")).body["metadata"]["annotations"]


async def test_labels_of_kubernetes_and_unfit_values_are_left_out(harness: ContractHarness) -> None:
    node = await harness.node("n", {})
    labels = {
        "topology.kubernetes.io/zone": "a",
        "kubernetes.io/zone": "a",
        "profile.node.kubernetes.io/p": "1",
        "sub.feature.node.kubernetes.io/p": "1",
        f"{TG}/bad": "not a value",
        f"{TG}/template": "@no.such.feature",
        f"{TG}/zone": "a",
    }
    await harness.feature("f", node, labels)
    allowed = ("profile.node.kubernetes.io/p", "sub.feature.node.kubernetes.io/p", f"{TG}/zone")
    await _until_labels(harness, node, {key: labels[key] for key in allowed})


async def test_a_node_without_any_annotation_waits_for_one(harness: ContractHarness) -> None:
    node = await harness.node("n", {}, annotated=False)
    await harness.feature("f", node, {f"{TG}/zone": "a"})
    await _settled(harness)
    assert await harness.node_labels(node) == {}
    await harness.merge(f"/api/v1/nodes/{node}", {"metadata": {"annotations": {"example.net/made-by": "tests"}}})
    await _until_labels(harness, node, {f"{TG}/zone": "a"})


async def test_a_change_of_other_metadata_goes_unnoticed(harness: ContractHarness) -> None:
    node, other = await harness.node("n", {}), await harness.node("m", {})
    await harness.feature("f", node, {f"{TG}/zone": "a"})
    await _until_labels(harness, node, {f"{TG}/zone": "a"})
    moved = {"metadata": {"labels": {"nfd.node.kubernetes.io/node-name": other}}}
    await harness.merge(harness.feature_path("f"), moved)
    await _settled(harness)
    assert (await harness.node_labels(node), await harness.node_labels(other)) == ({f"{TG}/zone": "a"}, {})


async def test_a_node_that_comes_back_under_its_name_has_no_labels_until_its_object_changes(
    harness: ContractHarness,
) -> None:
    node = await harness.node("n", {})
    await harness.feature("f", node, {f"{TG}/zone": "a"})
    await _until_labels(harness, node, {f"{TG}/zone": "a"})
    await harness.api.delete(f"/api/v1/nodes/{node}")
    await harness.until(lambda: harness.api.is_gone(f"/api/v1/nodes/{node}"))
    await harness.node("n", {})
    await _settled(harness)
    assert await harness.node_labels(node) == {}
    await harness.merge(harness.feature_path("f"), {"spec": {"labels": {f"{TG}/zone": "b"}}})
    await _until_labels(harness, node, {f"{TG}/zone": "b"})


async def test_what_was_deleted_while_it_was_away_leaves_its_labels_until_the_next_event(
    harness: ContractHarness,
) -> None:
    node = await harness.node("n", {})
    await harness.feature("f", node, {f"{TG}/zone": "a", f"{TG}/rack": "7"})
    await _until_labels(harness, node, {f"{TG}/zone": "a", f"{TG}/rack": "7"})
    harness.stop_nfd()
    await harness.api.delete(harness.feature_path("f"))
    harness.start_nfd()
    await _settled(harness)
    assert await harness.node_labels(node) == {f"{TG}/zone": "a", f"{TG}/rack": "7"}
    await harness.feature("g", node, {f"{TG}/zone": "b"})
    await _until_labels(harness, node, {f"{TG}/zone": "b"})


# -- The shipped machine type rule, on real NFD only --


def _pool_labels(plane: TopologyPlane, name: str) -> dict[str, str]:
    obj: Any = plane.plane.request("GET", f"/api/v1/nodes/{name}").body
    labels = obj["metadata"]["labels"]
    return {key: value for key, value in labels.items() if "gpustack.ai" in key}


@pytest.mark.peers
@pytest.mark.slow
def test_machines_of_a_known_type_become_part_of_a_pool_and_others_do_not(peer_plane: TopologyPlane) -> None:
    peer_plane.add_machine("rule-amd", AMD)
    peer_plane.add_machine("rule-intel", INTEL, machine_cores="112")
    peer_plane.add_machine("rule-intel-untold", INTEL)
    peer_plane.add_machine("rule-other", {**AMD, "family": "25"})
    made = peer_plane.plane.request("POST", f"{GROUP}/nodefeaturerules", yaml.safe_load(RULE.read_text()))
    assert made.status == 201, made.body
    block_until(
        lambda: _pool_labels(peer_plane, "rule-amd") and _pool_labels(peer_plane, "rule-intel"),
        what="the rule has its effect",
    )

    labels = {**_pool_labels(peer_plane, "rule-amd"), "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
    (flavor,) = compute_node_flavors(
        {**labels, "topology.gpustack.ai/profile": "fnv64-0"}, options=SchedulingOptions()
    ).flavors
    assert flavor.base == "gpustack--amd-23-49-linux-amd64-96c"

    general = "general.feature.gpustack.ai"
    assert _pool_labels(peer_plane, "rule-amd") == {
        "gpustack.ai/managed": "true",
        f"{general}/amd-23-49": "true",
        f"{general}/amd-23-49.count": "96",
    }
    assert _pool_labels(peer_plane, "rule-intel")[f"{general}/intel-6-143.count"] == "112"
    assert _pool_labels(peer_plane, "rule-intel-untold") == _pool_labels(peer_plane, "rule-other") == {}


@pytest.mark.slow  # needs Go
async def test_the_definitions_of_the_double_are_those_of_the_pinned_modules() -> None:
    assert FILE.read_text() == rendered(await published())
