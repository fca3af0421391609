"""The running controller on an in-memory store and virtual time: concurrent clusters, triggers and shutdown."""

import asyncio
import json
from collections.abc import Callable, Coroutine
from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, API_VERSION, FIELD_MANAGER_CNI, ICHOR_API_VERSION
from gitops_ctl.clusters.operations.authorization import CONSENT
from gitops_ctl.clusters.operations.controller import TalosClusterController, TalosClusterOptions
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import LoadLimits, load
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.provenance import AcceptedRevisions, FieldOrigin, Provenance
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clusters.operations.live_cluster import Live, LiveMachine
from tests.support.clusters.operations.simulation.environment import (
    API,
    NAMESPACE,
    SOURCE,
    SYNC,
    FakeProposals,
    Git,
    first_store,
    known_before,
)
from tests.support.clusters.operations.simulation.model_worker import ModelWorker
from tests.support.simulation.loop import BEGIN, LoopClock, run_virtually

pytestmark = pytest.mark.ci

CLUSTERS = ("north", "south")
OURS = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}"


class ControllerHarness:
    """Two clusters in one repository, each with its own control plane."""

    def __init__(self, client: KubeClient, api: ApiServer, clock: LoopClock) -> None:
        self.client, self.api, self.clock = client, api, clock
        self.revisions = AcceptedRevisions()
        self.controller = TalosClusterController(
            client,
            revisions=self.revisions,
            read=lambda _revision, _path: self.documents(),
            proposals=FakeProposals(),
            options=TalosClusterOptions(),
        )

    def documents(self) -> DocumentSet:
        trees = [self.document(name) for name in CLUSTERS]
        data = "\n---\n".join(map(json.dumps, trees)).encode()
        return DocumentSet("", "", load(data, file="clusters/all.yaml", limits=LoadLimits()).documents, ())

    @staticmethod
    def document(name: str) -> Any:
        obj = Git("replaced").document()
        obj["metadata"]["name"] = name
        return obj

    async def begin(self) -> None:
        """Both clusters request the other mode, and one Sync manages both."""
        entries = []
        for name in CLUSTERS:
            obj = self.document(name)
            mark = f"uid/{NAMESPACE}/{SOURCE}/{SYNC}:ichor.maesh.dev/TalosCluster:{NAMESPACE}/{name}"
            obj["metadata"]["annotations"][ANNOTATION_OWNER_ID] = mark
            made: Any = await self.client.apply(f"{API}/talosclusters/{name}", obj, manager="gitops-ctl", force=True)
            path = f"{API}/talosclusters/{name}"
            await self.client.apply(path, known_before(name), manager=FIELD_MANAGER_CNI, subresource="status")
            kind = {"group": "ichor.maesh.dev", "version": "v1alpha1", "kind": "TalosCluster"}
            entries.append({**kind, "namespace": NAMESPACE, "name": name, "uid": made["metadata"]["uid"]})
        machine = {
            "apiVersion": ICHOR_API_VERSION,
            "kind": "TalosMachine",
            "metadata": {"name": "south-1", "namespace": NAMESPACE},
            "spec": {"clusterRef": {"name": "south"}, "address": "192.0.2.9", "role": "controlplane"},
        }
        await self.client.create(f"{API}/talosmachines", machine)
        await self.client.patch_merge(f"{OURS}/inventories/{SYNC}-0", {"spec": {"entries": entries}})

    def publish(self) -> None:
        documents = self.documents().documents
        introduced = FieldOrigin("a" * 40, "network-author", "consent", "network-author", BEGIN, BEGIN)
        provenance = Provenance({(document.place, CONSENT): introduced for document in documents})
        self.revisions.publish(replace(Git("replaced").revision(), provenance=provenance))

    def phases(self) -> dict[str, str]:
        result = [obj for _, obj in self.api.store.all(("ichor.maesh.dev", "talosoperations"))]
        return {obj["spec"]["clusterRef"]["name"]: obj.get("status", {}).get("phase", "") for obj in result}

    async def until(self, reached: Callable[[], bool]) -> None:
        for _ in range(3600):
            if reached():
                return
            await asyncio.sleep(1.0)
        raise AssertionError(self.phases())


def played(scenario: Callable[[ControllerHarness], Coroutine[Any, Any, None]]) -> None:
    """Run a scenario on a separate store and event loop."""

    async def play() -> None:
        clock = LoopClock()
        api = ApiServer(seed=9, now=clock.wall)
        api.restore(first_store("replaced"))
        async with direct_client(api, component="tests", clock=clock) as client:
            harness = ControllerHarness(client, api, clock)
            await harness.begin()
            running = asyncio.create_task(harness.controller.run())
            await scenario(harness)
            harness.controller.stop()
            await asyncio.wait_for(running, 60)

    run_virtually(play())


@pytest.mark.quick
def test_guarantee_10_a_cluster_without_a_worker_does_not_delay_another_one() -> None:
    async def scenario(harness: ControllerHarness) -> None:
        harness.publish()
        live = Live(BEGIN, {"south-1": LiveMachine("south-1", "controlplane", "enabled")})
        only = ModelWorker(
            _OnlySouth(harness.client), namespace=NAMESPACE, cluster="south", live=live, wall=harness.clock.wall
        )  # type: ignore[arg-type]

        async def work() -> None:
            while True:
                await only.look()
                await asyncio.sleep(5.0)

        working = asyncio.create_task(work())
        await harness.until(lambda: harness.phases().get("south") == "AwaitingCNIChange")
        assert harness.phases()["north"] == "Preflight"
        live.now = harness.clock.wall()
        live.change_cni("true")
        await harness.until(lambda: harness.phases().get("south") == "Succeeded")
        await harness.until(lambda: harness.phases().get("north") == "Paused")
        working.cancel()
        assert live.broken == []

    played(scenario)


def test_an_accepted_revision_enqueues_the_clusters_of_its_namespace() -> None:
    async def scenario(harness: ControllerHarness) -> None:
        await asyncio.sleep(20.0)
        assert harness.phases() == {}
        harness.publish()
        await harness.until(lambda: harness.phases() == {"north": "Preflight", "south": "Preflight"})

    played(scenario)


def test_machines_and_operations_of_one_cluster_are_none_of_another_ones() -> None:
    async def scenario(harness: ControllerHarness) -> None:
        harness.publish()
        await harness.until(lambda: len(harness.phases()) == 2)
        locks = {
            obj["metadata"]["name"]: obj.get("status", {}).get("lock", {}).get("holder", "")
            for _, obj in harness.api.store.all(("ichor.maesh.dev", "talosclusters"))
        }
        assert locks["north"].startswith("north-replaced-")
        assert locks["south"].startswith("south-replaced-")

    played(scenario)


class _OnlySouth:
    """A client that lists only the operations of one cluster."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client

    def __getattr__(self, name: str) -> Any:
        return getattr(self._client, name)

    async def list_all(self, path: str) -> Any:
        listed = await self._client.list_all(path)
        items = [item for item in listed.items if item["spec"]["clusterRef"]["name"] == "south"]  # type: ignore[index,call-overload]
        return replace(listed, items=items)
