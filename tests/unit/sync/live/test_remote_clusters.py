"""Clusters reached through a kubeconfig: who may write to them, and cleanup when they are closed."""

import base64
import json
from types import SimpleNamespace
from typing import Any

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import GroupVersionKind, NamespacedName
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from gitops_ctl.sync.live.cluster import LiveCluster
from gitops_ctl.sync.live.cluster_pool import ClusterPool
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.kube.server import KubeServer, reply


async def test_H12_a_former_leader_writes_nothing_to_a_remote_cluster() -> None:
    def require() -> None:
        raise LeadershipLost("another replica leads")

    kubeconfig = {
        "current-context": "lab",
        "contexts": [{"name": "lab", "context": {"cluster": "lab"}}],
        "clusters": [{"name": "lab", "cluster": {"server": "https://127.0.0.1:1"}}],
    }
    secret = {"data": {"kubeconfig": base64.b64encode(json.dumps(kubeconfig).encode()).decode()}}
    sync: Any = SimpleNamespace(
        metadata=SimpleNamespace(namespace="team-a", name="app"),
        spec=SimpleNamespace(kube_config_secret_ref=SimpleNamespace(name="lab", key="kubeconfig")),
    )
    async with (
        KubeServer() as server,
        KubeClient(server.config(), component="test") as client,
        ClusterPool(client, on_change=lambda *_: None, require_leader=require) as clusters,
    ):
        server.on("GET", "/api/v1/namespaces/team-a/secrets/lab", reply(200, secret))
        remote = await clusters.get(sync)
        with pytest.raises(LeadershipLost):
            await remote.client.delete("/api/v1/namespaces/team-a")


async def test_no_informer_is_started_on_a_cluster_that_was_closed_under_a_reconcile() -> None:
    kind = GroupVersionKind("", "v1", "ConfigMap")
    async with direct_client(ApiServer(), component="test", clock=SystemClock()) as client:
        async with LiveCluster(client, on_change=lambda *_: None) as cluster:
            await cluster.mapper.get_discovery()
        with pytest.raises(Unavailable):
            await cluster.watch_kinds(NamespacedName("team-a", "app"), [kind])
    assert not cluster.is_watched(kind)
