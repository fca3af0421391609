"""The controllers of ModelDeployments and of the Devices label, on the in-memory API server and virtual time.

The fake Kueue has no Pod integration, so the tests create each Workload. tests/peers has the real one.
"""

import pytest

from gitops_ctl.api.gitops.model_deployment import ModelDeployment
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.clusters.scheduling.deployments.names import GROUP_LABEL, GROUP_WORKLOAD, JOINT_CHECK
from gitops_ctl.clusters.scheduling.job import summarize_model
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.workflows.status.objects import is_acceptable
from tests.doubles.kueue_objects import condition
from tests.doubles.peer_crds import install
from tests.support.api.model_deployments import build_deployment, build_gpustack_crd, build_role
from tests.support.clusters.scheduling.harness import (
    PROFILE,
    RACK,
    RACKED,
    REGION,
    WORKLOADS,
    ZONE,
    ZONED,
    hall,
    path_of,
    with_harness,
)
from tests.support.clusters.scheduling.kueue import reason, workload

PODS = "/api/v1/namespaces/team/pods"
DEVICES = "/apis/worker.gpustack.ai/v1alpha1/devices"
ENABLED = SchedulingOptions(model_namespaces=("team",), admission_checks=(JOINT_CHECK,))
ROLES = (build_role("prefill", size=2), build_role("decode", size=2))
CHAT = path_of(build_deployment())


async def start(harness, options=ENABLED):
    install(harness.api, [build_crd(ModelDeployment)])
    await hall(harness, options=options)
    await harness.clock.sleep(20)


async def list_objects(harness, path):
    return list((await harness.admin.list_all(path)).items)


async def deploy(harness, *roles, **more):
    """Apply a ModelDeployment, let the controller work, and return it."""
    obj = await harness.put(build_deployment(*roles, **more))
    await harness.clock.sleep(20)
    return await harness.get(path_of(obj))


async def add_workloads(harness, **cpus):
    """Create the Workload of each Pod group, with these CPUs per Pod by role."""
    for group in {pod["metadata"]["labels"][GROUP_LABEL] for pod in await list_objects(harness, PODS)}:
        metadata = {"name": group, "namespace": "team", "annotations": {GROUP_WORKLOAD: "true"}}
        await harness.put({**workload(group, "cpu", count=2, cpu=cpus[group.split("-")[1]]), "metadata": metadata})
    await harness.clock.sleep(20)


async def run_pods(harness):
    for name in await harness.names(PODS):
        await harness.admin.patch_merge(f"{PODS}/{name}", {"spec": {"schedulingGates": None}})
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        await harness.admin.patch_merge(f"{PODS}/{name}", {"status": status}, subresource="status")
    await harness.clock.sleep(20)


def test_guarantee_08_a_running_deployment_causes_no_write_even_after_a_restart():
    async def scenario(harness):
        await start(harness)
        await deploy(harness, *ROLES)
        await add_workloads(harness, prefill="1", decode="1")
        summary = summarize_model(await harness.get(CHAT))
        assert (summary["reason"], is_acceptable(summary)) == ("Starting", True)
        await run_pods(harness)
        assert reason(await harness.get(CHAT), "Ready") == "True/Ready"
        await harness.stop()
        controller = await harness.start(ENABLED)
        assert await harness.at_rest(600) == []
        assert {"modeldeployment", "admissioncheck"} <= controller.queues.keys()

    with_harness(scenario)


@pytest.mark.ci
def test_a_waiting_set_causes_no_write_until_it_is_parked_after_30_minutes():
    async def scenario(harness):
        await start(harness)
        await deploy(harness, *ROLES)
        await add_workloads(harness, prefill="1", decode="64")
        summary = summarize_model(await harness.get(CHAT))
        assert (summary["reason"], is_acceptable(summary)) == ("Pending", False)
        assert [item["role"] for item in summary["waiting"]] == ["decode", "prefill"]
        assert await harness.at_rest(29 * 60) == []
        await harness.clock.sleep(60)
        workloads = await list_objects(harness, WORKLOADS)
        assert [(obj["spec"]["active"], condition(obj, "Admitted") == "True") for obj in workloads] == [
            (False, False)
        ] * 2
        obj = await harness.get(CHAT)
        assert (reason(obj, "QuotaReserved"), reason(obj, "Stalled")) == ("False/Parked", "True/Parked")
        assert [warning[:2] for warning in harness.warnings] == [("Parked", "chat")]
        assert await harness.at_rest(300) == []

    with_harness(scenario)


@pytest.mark.ci
def test_a_manager_that_dies_between_two_pods_leaves_nothing_to_clean_up():
    async def scenario(harness):
        await start(harness)
        harness.crash_at = lambda call, side: call.path == PODS and side == "after"
        await harness.put(build_deployment(*ROLES))
        assert await harness.crashed()
        (first,) = await list_objects(harness, PODS)
        harness.crash_at = lambda _call, _side: False
        await harness.stop()
        await harness.start(ENABLED)
        await harness.clock.sleep(20)
        pods = await list_objects(harness, PODS)
        assert len(pods) == 4
        assert first in pods

    with_harness(scenario)


@pytest.mark.ci
def test_a_template_that_the_server_refuses_removes_no_running_replica():
    async def scenario(harness):
        await start(harness)
        await deploy(harness, *ROLES)
        await add_workloads(harness, prefill="1", decode="1")
        await run_pods(harness)
        before = await list_objects(harness, PODS)
        role = build_role("decode", size=2)
        role["template"]["spec"]["hostNetwrok"] = True
        assert reason(await deploy(harness, ROLES[0], role), "Ready") == "False/PodRefused"
        assert await list_objects(harness, PODS) == before

    with_harness(scenario)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "changes", "expected"),
    [
        (ENABLED, {"namespace": "gpustack-system"}, "NamespaceNotEnabled"),
        (ENABLED, {"queue": "missing"}, "QueueUnusable"),
        (ENABLED, {"name": "n" * 64}, "InvalidSpec"),
        (SchedulingOptions(model_namespaces=("team",)), {}, "QueueUnusable"),
    ],
    ids=["namespace", "no queue", "spec", "queue without the check"],
)
def test_an_obstacle_is_reported_once_and_no_pod_is_created(options, changes, expected):
    async def scenario(harness):
        await start(harness, options)
        assert reason(await deploy(harness, *ROLES, **changes), "Ready") == f"False/{expected}"
        assert await harness.at_rest() == []
        assert await list_objects(harness, "/api/v1/pods") == []
        assert [warning[0] for warning in harness.warnings] == [expected]

    with_harness(scenario)


def test_a_missing_kueue_is_reported():
    async def scenario(harness):
        install(harness.api, [build_crd(ModelDeployment)])
        await harness.start(ENABLED)
        assert reason(await deploy(harness, *ROLES), "Ready") == "False/Unavailable"

    with_harness(scenario, kueue=False)


def test_a_workload_is_held_although_its_pods_are_not_cached_but_other_workloads_pass():
    async def scenario(harness):
        await start(harness)
        owner = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "ModelDeployment", "controller": True}
        owners = [{**owner, "name": "chat", "uid": (await deploy(harness, *ROLES, queue="missing"))["metadata"]["uid"]}]
        # Without the label of its ModelDeployment, this Pod never reaches the informer.
        metadata = {"name": "late", "labels": {GROUP_LABEL: "chat-prefill-0"}, "ownerReferences": owners}
        await harness.admin.create(
            PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, **ROLES[0]["template"]}
        )
        await harness.workload("other")
        await add_workloads(harness, prefill="1")
        workloads = await list_objects(harness, WORKLOADS)
        assert sum(condition(obj, "QuotaReserved") == "True" for obj in workloads) == 2
        assert [obj["metadata"]["name"] for obj in workloads if condition(obj, "Admitted") == "True"] == ["other"]

    with_harness(scenario)


def test_the_profile_of_a_node_is_mirrored_onto_its_devices():
    async def scenario(harness):
        async def list_labels():
            await harness.clock.sleep(90)
            return {obj["metadata"]["name"]: obj["metadata"]["labels"] for obj in await list_objects(harness, DEVICES)}

        await hall(harness, options=SchedulingOptions(mirror_devices_profile=True))
        install(harness.api, [build_gpustack_crd("Devices", "devices")])
        for name in ("n1", "no-node"):
            obj = {"apiVersion": "worker.gpustack.ai/v1alpha1", "kind": "Devices"}
            await harness.admin.create(DEVICES, {**obj, "metadata": {"name": name, "labels": {"a": "b"}}})
        assert await list_labels() == {"n1": {"a": "b", PROFILE: ZONED}, "no-node": {"a": "b"}}
        await harness.label("n1", rack="r1")
        await harness.source(REGION, ZONE, RACK)
        assert (await list_labels())["n1"][PROFILE] == RACKED
        await harness.admin.patch_merge(f"{DEVICES}/n1", {"metadata": {"labels": {PROFILE: "edited"}}})
        assert (await list_labels())["n1"][PROFILE] == RACKED
        assert await harness.at_rest() == []

    with_harness(scenario)
