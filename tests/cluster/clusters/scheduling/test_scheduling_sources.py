"""Behaviour of the TopologySource reconciler that only a real API server shows."""

import json
import secrets
from collections.abc import AsyncIterator, Mapping
from functools import partialmethod
from typing import Any

import pytest

from gitops_ctl.api.gpustack.topology_source import TopologySource
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.dependencies import TopologySourceDependencies
from gitops_ctl.clusters.scheduling.sources.reconciler import TopologySourceReconciler
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Conflict, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NODE_FEATURE, TOPOLOGY_SOURCE
from tests.doubles.peer_crds import nfd_crds
from tests.support.cluster.control_plane import AuditLog
from tests.support.clusters.scheduling.source_harness import HALL, REGION, ZONE, snapshot
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

MANAGER = "gitops-ctl-scheduling"


async def install(client: KubeClient) -> None:
    """Install the CRDs of TopologySources and NodeFeatures."""
    own: Any = build_crd(TopologySource)
    for tree in (own, *nfd_crds()):
        name = tree["metadata"]["name"]
        path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}"
        await client.apply(path, tree, manager="tests", force=True)
    for path in (TOPOLOGY_SOURCE.path(), NODE_FEATURE.path()):
        await until(lambda path=path: _is_served(client, path), what=path)


async def _is_served(client: KubeClient, path: str) -> bool:
    try:
        await client.get(f"{path}?limit=1")
    except NotFound:
        return False
    return True


class Plane:
    """A source for this test, with the Nodes that its informer would show and the test's worker namespace."""

    def __init__(self, client: KubeClient, namespace: str) -> None:
        self.client, self.namespace = client, namespace
        self.name = f"hall-{secrets.token_hex(4)}"
        # Concurrent tests see all sources, so this one must not select their Nodes.
        self.mark = {"tests.example.net/hall": self.name}
        self.nodes: Mapping[str, Mapping[str, str]] = {"node-a": self.mark, "node-b": self.mark}
        self.features: tuple[Any, ...] = ()
        self.told: list[str] = []
        self.controller = TopologySourceReconciler(
            TopologySourceDependencies(
                client=client,
                nodes=lambda: self.nodes,
                sources=lambda: (),
                features=lambda: self.features,
                clock=SystemClock(),
                emit=lambda _tree, _kind, reason, _note: self.told.append(reason),
                options=SchedulingOptions(worker_namespace=namespace, snapshot_drop_percent=100, await_labels=False),
            )
        )

    async def publish(self, text: str) -> None:
        tree = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "hall"}, "data": {"snapshot.yaml": text}}
        await self.client.apply(
            f"/api/v1/namespaces/{self.namespace}/configmaps/hall", tree, manager="gitops-ctl", force=True
        )

    async def source(self, version: str = "v1alpha1") -> Any:
        reference = {"namespace": self.namespace, "name": "hall"}
        arm = {"configMapRef": reference, "key": "snapshot.yaml", "maxStaleness": "1h"}
        tree = {
            "apiVersion": f"worker.gpustack.ai/{version}",
            "kind": "TopologySource",
            "metadata": {"name": self.name},
            "spec": {"nodeSelector": {"matchLabels": self.mark}, "levels": [REGION, ZONE], "configMap": arm},
        }
        path = f"/apis/worker.gpustack.ai/{version}/topologysources/{self.name}"
        return await self.client.apply(path, tree, manager="gitops-ctl", force=True)

    async def look(self) -> float | None:
        self.features = tuple((await self.client.list_all(NODE_FEATURE.path(self.namespace))).items)
        return await self.controller.reconcile(NamespacedName("", self.name))

    async def stored(self) -> list[Any]:
        return list((await self.client.list_all(NODE_FEATURE.path(self.namespace))).items)

    async def tree(self) -> Any:
        return await self.client.find(TOPOLOGY_SOURCE.path(name=self.name))

    async def ready(self) -> str:
        conditions = (await self.tree()).get("status", {}).get("conditions", [])
        return str(next((condition["reason"] for condition in conditions if condition["type"] == "Ready"), ""))


@pytest.fixture
async def plane(kube_admin: KubeClient, namespace: str) -> AsyncIterator[Plane]:
    await install(kube_admin)
    result = Plane(kube_admin, namespace)
    yield result
    if (tree := await result.tree()) is not None:
        await kube_admin.patch_merge(TOPOLOGY_SOURCE.path(name=result.name), {"metadata": {"finalizers": None}})
        assert tree["metadata"]["uid"]
        await kube_admin.delete(TOPOLOGY_SOURCE.path(name=result.name))


async def test_what_is_ours_is_written_under_our_name_and_what_is_not_ours_stays(plane: Plane) -> None:
    await plane.publish(snapshot({"node-a": HALL, "node-b": HALL}))
    await plane.source()
    await plane.look()
    assert (await plane.ready(), plane.told) == ("Observed", ["Observed"])
    tree = await plane.tree()
    owned = {(item["manager"], item.get("subresource", "")) for item in tree["metadata"]["managedFields"]}
    assert owned == {("gitops-ctl", ""), (MANAGER, ""), (MANAGER, "status")}
    assert tree["status"]["mutatedNodes"] == 2

    first = (await plane.stored())[0]
    path = NODE_FEATURE.path(plane.namespace, first["metadata"]["name"])
    body = {"apiVersion": "nfd.k8s-sigs.io/v1alpha1", "kind": "NodeFeature"}
    theirs = {
        "metadata": {"name": first["metadata"]["name"], "labels": {"example.net/team": "network"}},
        "spec": {"labels": {"example.net/extra": "x"}},
    }
    await plane.client.apply(path, {**body, **theirs}, manager="somebody", force=True)
    await plane.client.patch_merge(path, {"metadata": {"ownerReferences": None}})
    await plane.look()
    repaired = await plane.client.get(path)
    assert repaired["spec"] == first["spec"]
    assert repaired["metadata"]["ownerReferences"] == first["metadata"]["ownerReferences"]
    assert repaired["metadata"]["labels"] == {**first["metadata"]["labels"], "example.net/team": "network"}
    assert (await plane.tree())["status"]["mutatedNodes"] == 1
    await plane.look()
    assert "mutatedNodes" not in (await plane.tree())["status"], "a counter that is zero is released and so removed"


async def test_a_status_that_was_planned_from_an_older_source_is_not_stored(plane: Plane) -> None:
    await plane.publish(snapshot({"node-a": HALL}))
    await plane.source()
    await plane.look()
    before = await plane.tree()
    get = plane.client.get

    async def slow(path: str, **options: Any) -> Any:
        if path.endswith("/configmaps/hall"):
            await plane.client.patch_merge(
                TOPOLOGY_SOURCE.path(name=plane.name), {"metadata": {"labels": {"raced": "yes"}}}
            )
        return await get(path, **options)

    plane.client.get = slow  # type: ignore[method-assign]
    try:
        with pytest.raises(Conflict):
            await plane.look()
    finally:
        plane.client.get = get  # type: ignore[method-assign]
    assert (await plane.tree())["status"] == before["status"]
    await plane.look()
    assert await plane.ready() == "Observed"


async def test_a_source_is_removed_after_its_features_which_are_more_than_a_page(
    plane: Plane, audit_log: AuditLog, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(KubeClient, "collect", partialmethod(KubeClient.collect, page_size=5))
    plane.nodes = {f"gpu-{number:02}": plane.mark for number in range(12)}
    await plane.publish(snapshot(dict.fromkeys(plane.nodes, HALL)))
    await plane.source()
    await plane.look()
    assert len(plane.features) == 0
    assert (await plane.tree())["status"]["mutatedNodes"] == len(await plane.stored()) == 12
    foreign = {"metadata": {"name": "of-somebody"}, "spec": {"labels": {"example.net/rack": "x"}}}
    body = {"apiVersion": "nfd.k8s-sigs.io/v1alpha1", "kind": "NodeFeature", **foreign}
    await plane.client.create(NODE_FEATURE.path(plane.namespace), body)
    await plane.client.delete(TOPOLOGY_SOURCE.path(name=plane.name))
    assert (await plane.tree())["metadata"]["finalizers"] == ["worker.gpustack.ai/topology-source"]
    audit_log.mark()
    assert await plane.controller.reconcile(NamespacedName("", plane.name)) is None
    assert await plane.tree() is None
    assert [item["metadata"]["name"] for item in await plane.stored()] == ["of-somebody"]
    pages = [
        item
        for item in audit_log.entries(verbs=("list",), namespace=plane.namespace)
        if "continue=" in item["requestURI"]
    ]
    assert pages, json.dumps([item["requestURI"] for item in audit_log.entries(verbs=("list",))][:10])


async def test_both_versions_are_one_source_and_one_owner(plane: Plane) -> None:
    await plane.publish(snapshot({"node-a": HALL}))
    await plane.source("v1")
    await plane.look()
    assert await plane.ready() == "Observed"
    [feature] = await plane.stored()
    owner = {**feature["metadata"]["ownerReferences"][0], "apiVersion": "worker.gpustack.ai/v1"}
    path = NODE_FEATURE.path(plane.namespace, feature["metadata"]["name"])
    await plane.client.patch_merge(path, {"metadata": {"ownerReferences": [owner]}})
    await plane.publish(snapshot({}, "r2"))
    await plane.look()
    assert (await plane.stored(), await plane.ready()) == ([], "Observed")
