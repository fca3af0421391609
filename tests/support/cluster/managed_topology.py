"""Create, change and delete a scheduling topology under the chart's RBAC rules.

The CRDs of Kueue and Node Feature Discovery are installed but their controllers do not run, so the test makes their
writes.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any, Final

from gitops_ctl.core.errors import NotFound
from tests.doubles.peer_crds import peer_crds
from tests.support.api.topology import WORKER_NAMESPACE, a_reference, in_config_map, on_webhook
from tests.support.cluster.manager_process import Managed
from tests.support.waiting import until

LEVEL: Final = "topology.gpustack.ai/rack"
PROFILE: Final = "topology.gpustack.ai/profile"
KEY: Final = "general.feature.gpustack.ai/generic"
NODES: Final = "/api/v1/nodes"
SOURCES: Final = "/apis/worker.gpustack.ai/v1alpha1/topologysources"
KUEUE: Final = "/apis/kueue.x-k8s.io/v1beta2"
FEATURES: Final = f"/apis/nfd.k8s-sigs.io/v1alpha1/namespaces/{WORKER_NAMESPACE}/nodefeatures"
_DEFINITIONS: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_WITHIN_S: Final = 120.0


@asynccontextmanager
async def peers_defined(managed: Managed) -> AsyncIterator[None]:
    """The kinds of both projects for the time of a test; managers of other tests never see them."""
    admin, definitions = managed.admin, peer_crds()
    names = [str(obj["metadata"]["name"]) for obj in definitions]
    try:
        for name, obj in zip(names, definitions, strict=True):
            await admin.apply(f"{_DEFINITIONS}/{name}", obj, manager="tests", force=True)
        for path in (f"{KUEUE}/clusterqueues", f"{KUEUE}/admissionchecks", FEATURES):
            await until(lambda path=path: _is_served(managed, path), what=f"{path} is served")
        yield
    finally:
        for path in (SOURCES, f"{KUEUE}/clusterqueues", f"{KUEUE}/resourceflavors", f"{KUEUE}/topologies", NODES):
            for obj in (await admin.list_all(path)).items:
                named: Any = obj
                place = f"{path}/{named['metadata']['name']}"
                await admin.patch_merge(place, {"metadata": {"finalizers": None}})
                await admin.delete(place)
        for name in names:
            await admin.delete(f"{_DEFINITIONS}/{name}")


async def _is_served(managed: Managed, path: str) -> bool:
    try:
        await managed.admin.list_all(path)
    except NotFound:
        return False
    return True


async def schedule_and_retire(managed: Managed) -> None:
    """Sources with a ConfigMap and a webhook, two Nodes, one managed queue: planned, changed, repaired, retired."""
    admin = managed.admin
    await _make_inventory(managed, ("rack-a", "rack-b"))
    for name in ("n1", "n2"):
        await admin.create(NODES, _node(name))
    await admin.apply(f"{KUEUE}/clusterqueues/pool", _queue(), manager="tests")
    await _until_features(managed, {"rack-a", "rack-b"})
    first = await _until_profile(managed, "n1", other="")
    await until(lambda: _has_flavor(managed, first), what="the first profile has a flavor", timeout_s=_WITHIN_S)
    await _project(managed, "n1", "rack-a")
    await _project(managed, "n2", "rack-b")
    await _until_profile(managed, "n1", other=first)
    await _until_profile(managed, "n2", other=first)
    await until(lambda: _is_planned(managed, 1), what="the queue has its plan", timeout_s=_WITHIN_S)
    await until(lambda: _has_gone(managed, first), what="the first profile is retired", timeout_s=_WITHIN_S)
    await until(lambda: _has_capacity(managed, "16"), what="the flavor counts both Nodes", timeout_s=_WITHIN_S)
    await _report_usage(managed)
    await admin.delete(f"{NODES}/n2")
    await until(lambda: _has_capacity(managed, "8"), what="the flavor counts one Node", timeout_s=_WITHIN_S)
    await _make_inventory(managed, ("rack-c",))  # the NodeFeature that stays has another value, the other one goes
    await _until_features(managed, {"rack-c"})
    await admin.delete(f"{SOURCES}/hall-7")
    await _until_features(managed, set())
    await _project(managed, "n1", None)
    await _until_workloads_listed(managed)


async def _make_inventory(managed: Managed, racks: tuple[str, ...]) -> None:
    admin, place = managed.admin, f"/api/v1/namespaces/{WORKER_NAMESPACE}"
    lines = "".join(f"  n{number}: {{{LEVEL}: {rack}}}\n" for number, rack in enumerate(racks, start=1))
    text = f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: {'-'.join(racks)}\nnodes:\n{lines}"
    config_map = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "hall-7", "namespace": WORKER_NAMESPACE},
    }
    await admin.apply(f"{place}/configmaps/hall-7", {**config_map, "data": {"snapshot.yaml": text}}, manager="tests")
    token: dict[str, Any] = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "token", "namespace": WORKER_NAMESPACE},
    }
    await admin.apply(f"{place}/secrets/token", {**token, "stringData": {"token": "planted"}}, manager="tests")
    away = on_webhook(
        url="https://127.0.0.1:9/", bearerTokenSecretRef=a_reference("token"), more={"levels": ["example.net/unused"]}
    )
    away["metadata"]["name"] = "away"
    for source in (in_config_map(more={"levels": [LEVEL]}), away):
        await admin.apply(f"{SOURCES}/{source['metadata']['name']}", source, manager="tests")


def _node(name: str) -> dict[str, Any]:
    labels = {
        "gpustack.ai/managed": "true",
        "kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/hostname": name,
        KEY: "true",
        f"{KEY}.count": "8",
    }
    return {"metadata": {"name": name, "labels": labels}}


def _queue() -> dict[str, Any]:
    labels = {
        "resource.gpustack.ai/type": "instancetypes",
        "feature.gpustack.ai/acceleratable": "false",
        "kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        KEY: "true",
    }
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "ClusterQueue",
        "metadata": {"name": "pool", "labels": labels},
        "spec": {"namespaceSelector": {}},
    }


async def _project(managed: Managed, node: str, rack: str | None) -> None:
    """What nfd-master does."""
    await managed.admin.patch_merge(f"{NODES}/{node}", {"metadata": {"labels": {LEVEL: rack}}}, manager="nfd-master")


async def _report_usage(managed: Managed) -> None:
    """What Kueue does when a job starts."""
    path = f"{KUEUE}/clusterqueues/pool"
    queue: Any = await managed.admin.get(path)
    (group,) = queue["spec"]["resourceGroups"]
    resources = [{"name": group["coveredResources"][0], "total": "1"}]
    usage: Any = [{"name": flavor["name"], "resources": resources} for flavor in group["flavors"]]
    status: Any = {"flavorsReservation": usage, "flavorsUsage": usage}
    await managed.admin.patch_merge(f"{path}/status", {"status": status}, manager="kueue")


async def _until_workloads_listed(managed: Managed) -> None:
    """The manager asks whether a Node that is to leave a flavor in use is idle."""

    def is_listed() -> bool:
        return any(event["requestURI"].startswith(f"{KUEUE}/workloads") for event in managed.entries())

    await until(is_listed, what="the Workloads are listed", timeout_s=_WITHIN_S)


async def _until_features(managed: Managed, racks: set[str]) -> None:
    async def there() -> bool:
        result: Any = (await managed.admin.list_all(FEATURES)).items
        return {obj["spec"]["labels"][LEVEL] for obj in result} == racks

    await until(there, what=f"NodeFeatures say {sorted(racks)}", timeout_s=_WITHIN_S)


async def _until_profile(managed: Managed, node: str, *, other: str) -> str:
    async def profile() -> str:
        obj: Any = await managed.admin.get(f"{NODES}/{node}")
        result = str(obj["metadata"]["labels"].get(PROFILE, ""))
        return result if result != other else ""

    return str(await until(profile, what=f"{node} has another profile than {other!r}", timeout_s=_WITHIN_S))


async def _is_planned(managed: Managed, flavors: int) -> bool:
    obj: Any = await managed.admin.get(f"{KUEUE}/clusterqueues/pool")
    groups = obj["spec"].get("resourceGroups") or [{"flavors": []}]
    output = any(item["type"] == "TopologyReady" for item in obj.get("status", {}).get("conditions", ()))
    return len(groups[0]["flavors"]) == flavors and output


async def _has_flavor(managed: Managed, profile: str) -> bool:
    result: Any = (await managed.admin.list_all(f"{KUEUE}/resourceflavors")).items
    return any(str(obj["metadata"]["name"]).endswith(profile) for obj in result)


async def _has_capacity(managed: Managed, capacity: str) -> bool:
    result: Any = (await managed.admin.list_all(f"{KUEUE}/resourceflavors")).items
    return [obj["metadata"]["labels"].get(f"{KEY}.capacity") for obj in result] == [capacity]


async def _has_gone(managed: Managed, profile: str) -> bool:
    result: Any = [*(await managed.admin.list_all(f"{KUEUE}/topologies")).items]
    result += (await managed.admin.list_all(f"{KUEUE}/resourceflavors")).items
    return not any(str(obj["metadata"]["name"]).endswith(profile) for obj in result)
