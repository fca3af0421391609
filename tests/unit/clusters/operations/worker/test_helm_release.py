"""Which Helm Job the worker creates, and when it creates none."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.decode import parse_operation
from gitops_ctl.clusters.operations.kube_proxy.helm.job import ANNOTATION_CLUSTER
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.worker.observe.target_cluster import JOBS
from tests.support.clusters.operations.helm import ACCOUNT, build_helm, read_values
from tests.support.clusters.operations.target_cluster_fakes import (
    APPS,
    CLUSTER_PATH,
    OPERATION_PATH,
    SYSTEM,
    WorkerHarness,
    rolled_out,
)

pytestmark = pytest.mark.ci

CONFIG = f"{SYSTEM}/configmaps/cilium-config"
HOST = {"name": "KUBERNETES_SERVICE_HOST", "value": "api.example.net"}
PORT = {"name": "KUBERNETES_SERVICE_PORT", "value": "6443"}
REFERENCE = {"name": "api", "key": "host"}


@pytest.fixture
async def harness(tmp_path: Path) -> AsyncIterator[WorkerHarness]:
    """Cilium runs beside kube-proxy, and the spec says `replaced`."""
    async with WorkerHarness(tmp_path) as harness:
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ACCOUNT}}
        harness.put(f"{SYSTEM}/serviceaccounts/{ACCOUNT}", account)
        harness.cilium("false")
        harness.kube_proxy()
        authorize(harness)
        for watch in harness.watches.values():
            watch.latest = await watch.observe()
        yield harness


def authorize(harness: WorkerHarness, **fields: Any) -> None:
    patch = {"spec": {"cni": {"handover": "helmJob", "helm": build_helm(**fields)}}}
    spec = parse_helm_spec(harness.send(harness.own_api, "PATCH", CLUSTER_PATH, patch))
    assert spec is not None
    harness.status(CLUSTER_PATH, {"cni": {"authorizedHelmHash": spec.hash}})


def list_jobs(harness: WorkerHarness) -> Any:
    return harness.send(harness.target_api, "GET", JOBS)["items"]


def move_agents(harness: WorkerHarness, namespace: str) -> None:
    for path in (CONFIG, f"{APPS}/daemonsets/cilium"):
        obj = harness.send(harness.target_api, "GET", path)
        metadata = {"name": obj["metadata"]["name"], "namespace": namespace}
        harness.put(path.replace("kube-system", namespace), {**obj, "metadata": metadata})
        delete(harness, path)


def delete(harness: WorkerHarness, *paths: str) -> None:
    for path in paths:
        harness.send(harness.target_api, "DELETE", path)


async def switch(harness: WorkerHarness, mode: str, **cluster_status: Any) -> tuple[str, str]:
    """Execute a migration's request for a Job, and return the result and the reason."""
    request = {"id": f"{mode}/5-await-cni/north#1", "action": "run-helm-job", "mode": mode}
    harness.operation(request, target=mode)
    harness.status(CLUSTER_PATH, cluster_status)
    operation = parse_operation(harness.send(harness.own_api, "GET", OPERATION_PATH))
    assert operation is not None
    outcome = await harness.effects().execute(operation.state.requests[0])
    return outcome.result.value, outcome.reason or outcome.message


@pytest.mark.parametrize(("live", "status", "replaces"), [("false", "replaced", False), ("strict", "enabled", True)])
async def test_the_live_mode_wins_over_status_and_spec(
    harness: WorkerHarness, live: str, status: str, replaces: bool
) -> None:
    harness.cilium(live)
    harness.status(CLUSTER_PATH, {"cni": {"kubeProxy": status}})
    assert await harness.helm.reconcile() == "HelmJobRunning"
    assert [read_values(job)["kubeProxyReplacement"] for job in list_jobs(harness)] == [replaces]


@pytest.mark.parametrize(("status", "replaces"), [({"kubeProxy": "enabled"}, False), ({}, True)])
async def test_without_cilium_the_status_and_then_the_spec_decide(
    harness: WorkerHarness, status: Any, replaces: bool
) -> None:
    delete(harness, CONFIG, f"{APPS}/daemonsets/cilium")
    harness.status(CLUSTER_PATH, {"cni": status})
    await harness.helm.reconcile()
    assert [read_values(job)["kubeProxyReplacement"] for job in list_jobs(harness)] == [replaces]


@pytest.mark.parametrize(
    ("env", "values", "address"),
    [
        ([], {}, {"k8sServiceHost": "localhost", "k8sServicePort": "7445"}),
        ([HOST, PORT], {}, {"k8sServiceHost": "api.example.net", "k8sServicePort": "6443"}),
        ([HOST, PORT], {"k8sServiceHost": "auto"}, {"k8sServiceHost": "auto"}),
        (
            [{"name": HOST["name"], "valueFrom": {"configMapKeyRef": REFERENCE}}, PORT],
            {},
            {"k8sServiceHostRef": REFERENCE, "k8sServicePort": "6443"},
        ),
    ],
)
async def test_the_address_is_the_users_else_the_live_one_else_kube_prism(
    harness: WorkerHarness, env: Any, values: Any, address: Any
) -> None:
    harness.cilium("true", env=env)
    authorize(harness, values=values)
    await harness.helm.reconcile()
    [job] = list_jobs(harness)
    assert read_values(job) == {**address, "kubeProxyReplacement": True, "rollOutCiliumPods": True}


@pytest.mark.parametrize(
    ("arrange", "reason"),
    [
        (lambda harness: harness.cilium("partial"), "CiliumModeMixed"),
        (lambda harness: delete(harness, CONFIG), "CiliumModeUnknown"),
        (lambda harness: delete(harness, f"{APPS}/daemonsets/kube-proxy"), "KubeProxyMissing"),
        (lambda harness: delete(harness, f"{SYSTEM}/serviceaccounts/{ACCOUNT}"), "ServiceAccountMissing"),
        (lambda harness: authorize(harness, values={"kubeProxyReplacement": True}), "HelmValuesRefused"),
        (lambda harness: (harness.cilium("true", env=()), harness.watches.clear()), "KubePrismNotHealthy"),
        (lambda harness: move_agents(harness, "default"), "CiliumInOtherNamespace"),
        (lambda harness: harness.operation(), "SwitchRunning"),
    ],
)
async def test_doubt_creates_no_job(harness: WorkerHarness, arrange: Any, reason: str) -> None:
    arrange(harness)
    await harness.helm.reconcile()
    assert (harness.stored(CLUSTER_PATH)["cni"]["helm"]["reason"], list_jobs(harness)) == (reason, [])


async def test_the_job_of_another_talos_cluster_is_left_alone(harness: WorkerHarness) -> None:
    await harness.helm.reconcile()
    path = f"{JOBS}/{list_jobs(harness)[0]['metadata']['name']}"
    harness.send(harness.target_api, "PATCH", path, {"metadata": {"annotations": {ANNOTATION_CLUSTER: "team-b/north"}}})
    done = {"status": {"conditions": [{"type": "Complete", "status": "True"}]}}
    before = harness.send(harness.target_api, "PATCH", f"{path}/status", done)
    authorize(harness, version="1.18.3")
    assert await harness.helm.reconcile() == "HelmJobForeign"
    assert [job["metadata"]["uid"] for job in list_jobs(harness)] == [before["metadata"]["uid"]]


async def test_a_worker_that_stalled_after_it_read_the_lock_creates_no_job(harness: WorkerHarness) -> None:
    def stall(call: Any, _side: Any) -> None:
        harness.clock.now_s += 20.0 if ACCOUNT in call.path else 0.0

    harness.target_point = stall
    assert (await harness.helm.reconcile(), list_jobs(harness)) == ("ClaimStale", [])


async def test_the_replacement_is_turned_off_only_while_kube_proxy_is_ready(harness: WorkerHarness) -> None:
    harness.cilium("true")
    status = {"status": {**rolled_out(), "numberReady": 4}}
    harness.send(harness.target_api, "PATCH", f"{APPS}/daemonsets/kube-proxy/status", status)
    assert await switch(harness, "enabled") == ("Refused", "KubeProxyNotReady")
    assert (harness.claims(), list_jobs(harness)) == ([], [])


async def test_a_request_without_the_lock_creates_no_job(harness: WorkerHarness) -> None:
    assert await switch(harness, "replaced", lock=None) == ("Refused", "LockNotHeld")
    assert list_jobs(harness) == []


async def test_a_request_creates_no_job_beside_a_running_one(harness: WorkerHarness) -> None:
    await harness.helm.reconcile()
    assert await switch(harness, "replaced") == ("Refused", "HelmJobRunning")
    assert len(list_jobs(harness)) == 1
