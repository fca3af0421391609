"""A pull request gets the real plan for racks and for a rollout, and fails if the controller would refuse it."""

import json

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_DRAIN, ANNOTATION_ALLOW_NODE_DROP
from gitops_ctl.app.checks.job_inputs import JobInputs
from gitops_ctl.app.checks.live_state import JobPlaces
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.source.checks.job_plans import register_live_inputs
from gitops_ctl.git.source.checks.messages import build_check_status
from tests.support.clusters.scheduling import objects as hall
from tests.support.devices.upgrades.planning import fleet
from tests.support.git.source.live_checks import CheckedCluster, set_owner
from tests.unit.cli.rollout.test_plan import INTENT, document, policy
from tests.unit.devices.upgrades.proposals.test_desired import build_rollout

pytestmark = pytest.mark.ci

PLACES = JobPlaces(NamespacedName.from_object(policy()), hall.NAMESPACE)
SYNC = {
    "kind": "Sync",
    "metadata": {"name": "site", "namespace": "demo"},
    "spec": {"sourceRef": {"name": "network"}, "serviceAccountName": "applier"},
}
ZONE = {"region": "north", "zone": "hall7"}
WOULD_FAIL = [ErrorCode.WOULD_FAIL.label]


@pytest.fixture
def site(tmp_path):
    register_live_inputs("jobs", JobInputs(SchedulingOptions()))
    return CheckedCluster(tmp_path)


@pytest.fixture
def racks(site):
    """Two Nodes in one zone, and a queue in which a Workload holds quota."""
    snapshot = hall.snapshot("hall-7/1", dict.fromkeys("ab", ZONE))
    source = hall.source(hall.REGION, hall.ZONE, live=False)
    site.harness.accept({"clusters/source.json": json.dumps(source), "clusters/snapshot.json": json.dumps(snapshot)})
    nodes = hall.nodes("a", "b")
    site.objects += [SYNC, snapshot, hall.source(hall.REGION, hall.ZONE), *nodes.values(), *hall.flavors(nodes)]
    site.objects += [hall.queue(nodes, reserved=2), *(hall.feature(name, **ZONE) for name in "ab")]
    site.objects.append(hall.workload("train-1", queue="pool", flavor=hall.ZONED_FLAVOR))
    return site


async def check_snapshot(site, nodes, **files):
    files = {"clusters/snapshot.json": hall.snapshot("hall-7/2", nodes), **files}
    return await site.check_files({path: json.dumps(obj) for path, obj in files.items()}, places=PLACES)


def list_due(report):
    return [(file.path, key) for file in report.consents.files for _, key, _ in file.annotations]


def list_errors(report):
    return [item.code.split()[0] for item in report.findings if item.severity == "error"]


@pytest.mark.quick
async def test_a_mistyped_node_fails_the_check(racks):
    report = await check_snapshot(racks, {"a": ZONE, "b": ZONE, "ghost": ZONE})
    assert (build_check_status(report)[0], list_errors(report)) == ("failure", WOULD_FAIL)
    assert "ghost" in report.findings[0].message


async def test_a_second_mistyped_node_fails_although_the_source_is_not_ready_already(racks):
    source = next(obj for obj in racks.objects if obj["kind"] == "TopologySource")
    source["status"]["conditions"] = [{"type": "Ready", "status": "False", "reason": "Stale"}]
    assert list_errors(await check_snapshot(racks, {"a": ZONE, "b": ZONE, "ghost": ZONE})) == WOULD_FAIL


async def test_a_new_rack_level_names_the_workloads_that_it_evicts(racks):
    source = {"clusters/source.json": hall.source(hall.REGION, hall.ZONE, hall.RACK, live=False)}
    report = await check_snapshot(racks, {name: {**ZONE, "rack": name} for name in "ab"}, **source)

    assert build_check_status(report)[0] == "success"
    assert "Queue pool" in [plan.object for plan in report.plans]
    assert not any("Not known" in line for line in report.risks)
    assert list_due(report) == [("", ANNOTATION_ALLOW_DRAIN)]  # this repository does not declare the queue


async def test_a_drop_that_waits_for_a_consent_is_a_risk_and_no_error(racks):
    register_live_inputs("jobs", JobInputs(SchedulingOptions(snapshot_drop_nodes=1, snapshot_drop_percent=10)))
    report = await check_snapshot(racks, {"a": ZONE})
    assert (list_errors(report), any("would not be Ready" in line for line in report.risks)) == ([], True)
    assert list_due(report) == [("clusters/source.json", ANNOTATION_ALLOW_NODE_DROP)]


async def test_racks_are_not_green_without_the_nodes(racks):
    racks.denied = {"nodes", "localqueues"}
    report = await check_snapshot(racks, dict.fromkeys("ab", ZONE))
    assert (build_check_status(report)[0], len(report.failed_read.commands)) == ("pending", 4)


@pytest.mark.parametrize(("path", "state"), [("clusters", "pending"), ("network", "success")])
async def test_a_source_whose_sync_may_not_apply_racks_learns_nothing_of_the_cluster(racks, path, state):
    racks.sync_may_apply = False
    racks.objects[racks.objects.index(SYNC)] = {**SYNC, "spec": {**SYNC["spec"], "path": path}}
    report = await check_snapshot(racks, dict.fromkeys("ab", ZONE))
    assert (racks.read, build_check_status(report)[0]) == ({"syncs"}, state)


@pytest.fixture
def switches(site):
    """Three switches in Git, and the fleet policy only in the cluster."""
    devices = [document(tree) for tree in fleet(3)]
    site.harness.accept({"clusters/devices.json": json.dumps({"apiVersion": "v1", "kind": "List", "items": devices})})
    site.objects += [policy(), *map(set_owner, devices)]
    return site


async def check_rollout(site, **plan):
    rollout = {**INTENT, "spec": {"plan": {**INTENT["spec"]["plan"], **plan}}}
    return await site.check_files({"clusters/spring.json": json.dumps(rollout)}, places=PLACES)


async def test_a_rollout_is_planned_with_the_fleet_policy_of_the_cluster(switches):
    switches.objects.append(set_owner(document(fleet(4)[3])))  # rendered, so it has no document
    report = await check_rollout(switches)

    assert build_check_status(report)[0] == "success"
    assert {"Canaries: edge-1", "Wave 1: edge-2, edge-3, edge-4"} <= set(report.plans[0].lines)


async def test_a_rollout_fails_the_check_if_the_fleet_policy_of_the_manager_has_another_name(switches):
    switches.objects[0]["metadata"]["name"] = "renamed"
    switches.harness.accept({"clusters/policy.json": json.dumps(switches.objects[0])})
    assert list_errors(await check_rollout(switches)) == WOULD_FAIL


async def test_a_rollout_fails_the_check_if_the_fleet_policy_is_invalid(switches):
    switches.objects[0]["data"] = dict.fromkeys(switches.objects[0]["data"], "{")
    assert list_errors(await check_rollout(switches)) == WOULD_FAIL


@pytest.mark.parametrize(("owner", "errors"), [("demo/network", WOULD_FAIL), ("other/network", [])])
async def test_a_mistyped_canary_fails_the_check_unless_another_source_may_have_it(switches, owner, errors):
    switches.objects.append(set_owner(document(fleet(4)[3]), owner))
    report = await check_rollout(switches, canaries=[{"name": "c9300", "devices": ["egde-1"]}])
    assert (list_errors(report), "edge-4" in switches.given) == (errors, bool(errors))


async def test_a_pause_shows_the_frozen_plan(site):
    frozen = build_rollout()
    declared = {**INTENT, "spec": {"plan": INTENT["spec"]["plan"]}}
    site.harness.accept({"clusters/spring.json": json.dumps(declared)})
    site.objects.append({**set_owner(declared), "status": frozen.obj["status"]})
    paused = {**declared, "spec": {**declared["spec"], "control": {"revision": 1, "pause": True}}}

    report = await site.check_files({"clusters/spring.json": json.dumps(paused)}, places=PLACES)

    assert (report.errors, report.device_count) == (0, len(frozen.targets))
    assert f"Plan hash: {frozen.plan_hash}" in report.plans[0].lines
