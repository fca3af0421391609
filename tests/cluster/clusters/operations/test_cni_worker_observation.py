"""The cluster worker process observes a real target cluster and Talos simulators, and writes nothing else."""

import asyncio
from typing import Any

import pytest

from gitops_ctl.core.errors import NotFound
from gitops_ctl.lab.simulators.target_cluster import CONTROL_PLANES, WORKERS, CiliumValues, deploy_cilium
from tests.support.clusters.operations.target_cluster import (
    APPS,
    CLUSTER,
    TargetHarness,
    kwok,
    peers,
    target_harness,
    target_plane,
)
from tests.support.waiting import until

__all__ = ["kwok", "peers", "target_harness", "target_plane"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow]

ALL = (*CONTROL_PLANES, *WORKERS)


async def test_an_observation_shows_machines_cilium_and_kube_proxy(target_harness: TargetHarness) -> None:
    target_harness.start_worker()
    await target_harness.begin()
    seen = await target_harness.observed(1)
    assert "problems" not in seen or seen["problems"] == []
    machines = {item["name"]: item for item in seen["machines"]}
    assert set(machines) == set(ALL)
    for name, item in machines.items():
        assert item["reachable"], item
        assert "problem" not in item, item
        assert item["hashActive"] == item["hashPersistent"]
        assert (item["hashWanted"] != item["hashActive"]) == (name in CONTROL_PLANES)
        assert item["kubePrism"] == {"healthy": True, "port": 7445}
        assert {gate["name"]: gate["passed"] for gate in item["gates"]}["node"], item["gates"]
    assert machines["cp-1"]["contract"] == "v1.14"
    assert (seen["cilium"]["value"], seen["cilium"]["mode"]) == ("false", "enabled")
    assert seen["cilium"]["agents"]["ready"] == len(ALL)
    assert (seen["cilium"]["serviceHost"], seen["cilium"]["servicePort"]) == ("localhost", "7445")
    assert seen["kubeProxy"]["present"]
    assert seen["kubeProxy"]["pods"] == len(ALL)
    assert sorted(item["kind"] for item in seen["kubeProxy"]["objects"]) == [
        "ClusterRoleBinding",
        "ConfigMap",
        "DaemonSet",
        "ServiceAccount",
    ]
    cluster: Any = await target_harness.own.get(target_harness.path("talosclusters", CLUSTER))
    assert cluster["status"]["cni"]["observedMode"] == "enabled"
    machine: Any = await target_harness.own.get(target_harness.path("talosmachines", "cp-2"))
    assert machine["status"]["observed"]["hash"] == machines["cp-2"]["hashActive"]
    assert machine["status"]["observed"]["kubeProxy"] == "enabled"


async def test_a_changed_configuration_without_a_restart_shows_old_agents(target_harness: TargetHarness) -> None:
    target_harness.start_worker()
    await target_harness.begin()
    before = (await target_harness.observed(1))["cilium"]
    await target_harness.cilium(True, roll_out_pods=False)
    seen = (await target_harness.observed(2))["cilium"]
    assert (seen["value"], seen["mode"]) == ("true", "replaced")
    assert seen["agents"]["updated"] == seen["agents"]["ready"] == len(ALL)
    assert seen["oldestAgentStart"] == before["oldestAgentStart"] <= seen["configWrittenAt"]
    assert seen["templateGeneration"] == before["templateGeneration"]

    await asyncio.sleep(1.1)  # API server timestamps have whole seconds
    await target_harness.cilium(True, roll_out_pods=True)
    after = (await target_harness.observed(3))["cilium"]
    assert after["checksum"]
    assert after["oldestAgentStart"] > after["configWrittenAt"]
    assert after["templateGeneration"] > seen["templateGeneration"]


async def test_an_operator_that_is_not_rolled_out_shows(target_harness: TargetHarness) -> None:
    target_harness.start_worker()
    await target_harness.begin()
    await target_harness.admin.patch_merge(f"{APPS}/deployments/cilium-operator", {"spec": {"replicas": 3}})

    async def rolled_out() -> bool:
        obj: Any = await target_harness.admin.get(f"{APPS}/deployments/cilium-operator")
        return bool(obj["status"].get("readyReplicas") == 3)

    await until(rolled_out, what="the operator has three replicas")
    pod = {"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "nowhere"}}}}}
    await target_harness.admin.patch_merge(f"{APPS}/deployments/cilium-operator", pod)
    seen = (await target_harness.observed(1))["cilium"]["operator"]
    assert seen["updated"] < seen["desired"] or seen["observedGeneration"] < seen["generation"]
    await target_harness.admin.delete(f"{APPS}/deployments/cilium-operator")


async def test_an_override_names_its_nodes(target_harness: TargetHarness) -> None:
    await _define_node_configs(target_harness)
    path = "/apis/cilium.io/v2/namespaces/kube-system/ciliumnodeconfigs/canary"
    obj = {
        "apiVersion": "cilium.io/v2",
        "kind": "CiliumNodeConfig",
        "metadata": {"name": "canary", "namespace": "kube-system"},
        "spec": {
            "nodeSelector": {"matchLabels": {"kubernetes.io/hostname": "worker-2"}},
            "defaults": {"kube-proxy-replacement": "true"},
        },
    }
    await target_harness.admin.apply(path, obj, manager="tests", force=True)
    target_harness.start_worker()
    await target_harness.begin()
    seen = await target_harness.observed(1)
    await target_harness.admin.delete(path)
    assert seen["cilium"]["overrides"] == [{"object": "kube-system/canary", "value": "true", "nodes": ["worker-2"]}]


async def test_a_change_of_cilium_is_seen_without_being_asked(target_harness: TargetHarness) -> None:
    target_harness.start_worker("--observation-interval=30")
    await target_harness.begin()
    await target_harness.observed(1)
    await deploy_cilium(target_harness.admin, CiliumValues(True, False))

    async def live() -> bool:
        obj: Any = await target_harness.own.get(target_harness.path("talosclusters", CLUSTER))
        return bool(obj["status"]["cni"]["observedMode"] == "replaced")

    await until(live, what="the changed mode is seen", timeout_s=20)


async def test_one_hanging_machine_delays_no_other(target_harness: TargetHarness) -> None:
    target_harness.machines["cp-3"].fault("delay", seconds=20, times=1000)
    target_harness.start_worker()
    await target_harness.begin()

    async def others() -> bool:
        seen = (await target_harness.status()).get("observed", {})
        names = {item["name"] for item in seen.get("machines", ()) if item["reachable"]}
        return names == set(ALL) - {"cp-3"}

    await until(others, what="the other machines are seen", timeout_s=15)
    target_harness.machines["cp-3"].clear_faults()


async def test_an_idle_worker_writes_nothing(target_harness: TargetHarness) -> None:
    worker = target_harness.start_worker("--observation-interval=1")
    await target_harness.begin()
    await target_harness.observed(1)
    await target_harness.ask()
    await asyncio.sleep(2 * 0.5)  # the writes caused by the last request change have finished
    target_harness.audit.mark()
    looks = _looks(target_harness)
    await until(lambda: _looks(target_harness) >= looks + 3, what="three more looks")
    assert target_harness.audit.writes(user=target_harness.user) == []
    assert await worker.terminate() == 0


async def test_the_worker_asks_for_nothing_beyond_its_rights(target_harness: TargetHarness) -> None:
    target_harness.start_worker()
    await target_harness.begin()
    await target_harness.observed(1)
    entries = target_harness.audit.entries(user=target_harness.user)
    assert entries
    asked = {entry["objectRef"]["resource"] for entry in entries if "objectRef" in entry}
    assert "secrets" not in asked
    codes = {entry["responseStatus"]["code"] for entry in entries if "responseStatus" in entry}
    assert 403 not in codes
    narrow = target_harness.audit.entries(user=f"target-worker-{target_harness.namespace}")
    assert not [entry for entry in narrow if entry.get("responseStatus", {}).get("code") == 403]


async def test_a_credential_that_is_not_mounted_is_reported(target_harness: TargetHarness) -> None:
    (target_harness.mounts / "clusters" / CLUSTER / "talosconfig").unlink()
    (target_harness.mounts / "clusters" / CLUSTER / "kubeconfig").unlink()
    target_harness.start_worker()
    await target_harness.begin()
    seen = await target_harness.observed(1)
    assert [item["reason"] for item in seen["problems"]] == ["CredentialNotMounted"]
    assert "north-kube" in seen["problems"][0]["message"]
    assert {item["problem"]["reason"] for item in seen["machines"]} == {"CredentialNotMounted"}
    assert "cilium" not in seen


def _looks(harness: TargetHarness) -> int:
    return int(harness.machines["worker-1"].state()["calls"]["Version"])


async def _define_node_configs(harness: TargetHarness) -> None:
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    definition = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "ciliumnodeconfigs.cilium.io"},
        "spec": {
            "group": "cilium.io",
            "names": {"kind": "CiliumNodeConfig", "plural": "ciliumnodeconfigs"},
            "scope": "Namespaced",
            "versions": [{"name": "v2", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}],
        },
    }
    path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/ciliumnodeconfigs.cilium.io"
    await harness.admin.apply(path, definition, manager="tests", force=True)

    async def served() -> bool:
        try:
            await harness.admin.get("/apis/cilium.io/v2/ciliumnodeconfigs")
        except NotFound:
            return False
        return True

    await until(served, what="CiliumNodeConfigs are served")
