"""The last steps of `gitops-ctl demo topology`: the two roles of a ModelDeployment are admitted together.

The demo's Kueue has no Pod integration, so this module creates the Workload of each Pod group, and the Pods stay gated.
"""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.clusters.scheduling.deployments import names
from gitops_ctl.clusters.scheduling.deployments.admission import HELD
from gitops_ctl.clusters.scheduling.validation.workloads import QUEUE_NAME, REQUIRED_TOPOLOGY
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.kube.resources import KUEUE_WORKLOAD, MODEL_DEPLOYMENT, POD
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import PLATFORM, read_example
from gitops_ctl.lab.demo.topology.environment import TRAINING, TopologyDriver
from gitops_ctl.lab.demo.topology.repository import DIRECTORY

_PODS: Final = 3


async def commit_model(demo: TopologyDriver) -> None:
    """Commit a ModelDeployment of which only one role fits beside the training job. Require that neither starts."""

    async def list_pods() -> Sequence[JsonObject]:
        return (await demo.client.list_all(POD.path(TRAINING))).items

    async def has_pods() -> bool:
        return len(await list_pods()) == _PODS

    async def is_one_role_held() -> bool:
        messages = [get_str(item, "message") for item in get_objects(await _get_status(demo), "waiting")]
        return any(HELD in text for text in messages) and any("pod set" in text for text in messages)

    demo.repository.write(f"{DIRECTORY}/scheduling/chat.yaml", read_example("topology/chat.yaml"))
    await demo.commit("Serve the chat model", author=PLATFORM)
    await demo.wait_until("the manager creates the Pods of both roles", has_pods)
    demo.show("(the demo creates a Workload for each replica, as Kueue's Pod integration would)")
    for pod in {get_str(pod, "metadata", "labels", names.GROUP_LABEL): pod for pod in await list_pods()}.values():
        await demo.client.create(KUEUE_WORKLOAD.path(TRAINING), _build_workload(pod))
    await demo.wait_until("one role has quota and waits for the other", is_one_role_held)
    demo.kubectl("get", "workloads", "-n", TRAINING)
    status = await _get_status(demo)
    for item in get_objects(status, "waiting"):
        demo.show(f"{get_str(item, 'role')}: {get_str(item, 'message')}")
    require(not any(_count_admitted(status)), "a role was admitted alone")


async def admit_model(demo: TopologyDriver) -> None:
    """Delete the training job's Workload, and wait until both roles of the ModelDeployment are admitted."""

    async def is_admitted() -> bool:
        return _count_admitted(await _get_status(demo)) == [1, 1]

    demo.kubectl("delete", "workload", "pair", "-n", TRAINING)
    await demo.wait_until("both roles are admitted", is_admitted)
    demo.kubectl("get", "workloads", "-n", TRAINING)


async def _get_status(demo: TopologyDriver) -> JsonObject:
    return get_object(await demo.client.find(MODEL_DEPLOYMENT.path(TRAINING, "chat")) or EMPTY, "status")


def _count_admitted(status: JsonObject) -> list[int]:
    return [get_int(role, "admittedReplicas") for role in get_objects(status, "roles")]


def _build_workload(pod: JsonObject) -> JsonObject:
    labels, annotations = (get_object(pod, "metadata", part) for part in ("labels", "annotations"))
    level = get_str(annotations, REQUIRED_TOPOLOGY)
    pod_set: JsonObject = {
        "name": get_str(annotations, names.POD_SET_NAME),
        "count": int(get_str(annotations, names.GROUP_SIZE)),
        "template": {"spec": get_object(pod, "spec")},
        **({"topologyRequest": {"required": level}} if level else {}),
    }
    return {
        "apiVersion": KUEUE_WORKLOAD.gvk.api_version,
        "kind": KUEUE_WORKLOAD.gvk.kind,
        "metadata": {"name": get_str(labels, names.GROUP_LABEL), "annotations": {names.GROUP_WORKLOAD: "true"}},
        "spec": {"queueName": get_str(labels, QUEUE_NAME), "podSets": [pod_set]},
    }
