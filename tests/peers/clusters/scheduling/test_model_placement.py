"""The preference for Nodes with a model's weights, against a Kueue that honors it in topology-aware queues.

No Pod runs. Kueue chooses the Node of each, and writes it into the Pod's node selector.
"""

import pytest

from tests.peers.clusters.scheduling.test_model_deployments import (
    RACK,
    RACKS,
    collect_uids,
    model_namespace,
    people,
    rack_cluster,
)
from tests.support.api.model_deployments import build_model_store, build_role
from tests.support.clusters.scheduling.kueue import HOSTNAME, reason
from tests.support.clusters.scheduling.kueue_plane import run_kueue_plane
from tests.support.clusters.scheduling.pool import CPUS

__all__ = ["model_namespace", "people", "rack_cluster"]
pytestmark = [
    pytest.mark.peers,
    pytest.mark.slow,
    pytest.mark.needs("newest"),
    pytest.mark.timeout(600),
    pytest.mark.exclusive("kueue pods"),
]

WEIGHTS = f"sha256:{'1' * 64}"


@pytest.fixture(scope="module")
def kueue_pod_plane(kueue_manager, kueue_release, tmp_path_factory):
    gates = ["TASRespectNodeAffinityPreferred"]
    yield from run_kueue_plane(kueue_manager, kueue_release, tmp_path_factory.mktemp("kueue"), pods=True, gates=gates)


async def store_weights(namespace, node, *, has_plugin=True, ready="True"):
    drivers = [{"name": "model.csi.gpustack.ai", "nodeID": node}] if has_plugin else []
    csi_node = {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": node}}
    store = build_model_store(node, {"digest": WEIGHTS, "state": "Ready"}, ready=ready)
    await namespace.put({**csi_node, "spec": {"drivers": drivers}}, store)


async def place(namespace, name, *, replicas=1):
    """Run replicas that fill one Node each, and return their Pods once Kueue has chosen."""
    role = build_role("main", replicas=replicas, cpu=CPUS, level=RACK)
    await namespace.put(namespace.build(role, name=name, modelDigests=[WEIGHTS]))

    def list_placed(pods):
        return [pod for pod in pods if pod["metadata"]["name"].startswith(name) and get_host(pod)]

    pods = await namespace.wait_for(
        namespace.pods, lambda pods: len(list_placed(pods)) == replicas, f"{name} is placed"
    )
    return sorted(list_placed(pods), key=lambda pod: pod["metadata"]["labels"]["model.gitops-ctl.dev/replica"])


def get_host(pod):
    return pod["spec"].get("nodeSelector", {}).get(HOSTNAME)


async def test_placement_follows_the_weights_that_are_there_and_moves_no_pod(model_namespace):
    namespace = model_namespace
    await namespace.put(
        {
            "apiVersion": "v1",
            "kind": "ServiceAccount",
            "metadata": {"name": "default", "namespace": namespace.namespace},
        }
    )

    # Without a preference, Kueue would begin with the first Node.
    await store_weights(namespace, "gpu-c2")
    await store_weights(namespace, "gpu-b1", has_plugin=False)
    await store_weights(namespace, "gpu-b2", ready="False")
    (first,) = await place(namespace, "first")
    assert get_host(first) == "gpu-c2"
    await namespace.wait_for_reason("True/OnModelNodes", "ModelPreferred")

    # The only Node with the weights is full, and the stale stores do not count.
    (second,) = await place(namespace, "second")
    assert get_host(second) in RACKS.keys() - {"gpu-c2", "gpu-b1", "gpu-b2"}
    await namespace.wait_for(
        namespace.deployments, lambda found: reason(found[1], "ModelPreferred") == "False/PlacedElsewhere", "the report"
    )

    # After a download, only the next replica goes there.
    await store_weights(namespace, "gpu-b2")
    scaled = await place(namespace, "second", replicas=2)
    assert [get_host(pod) for pod in scaled] == [get_host(second), "gpu-b2"]
    assert collect_uids([first, second]) < collect_uids(await namespace.list_objects(namespace.pods))
