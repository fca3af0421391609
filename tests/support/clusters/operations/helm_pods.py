"""Helm Jobs on the real target cluster: the opt-in, and real Helm in the place of the Job's container."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

import pytest

from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.worker.observe.target_cluster import JOBS
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.lab.simulators.cilium_chart import serve_chart
from gitops_ctl.lab.simulators.helm_pods import HelmPodRunner, PodResult, build_installer_rbac
from gitops_ctl.lab.simulators.target_cluster import build_worker_rbac
from gitops_ctl.server.programs.renderers import locate_renderer
from tests.support.clusters.operations.helm import ACCOUNT, build_helm
from tests.support.clusters.operations.target_cluster import CLUSTER, SYSTEM, TargetHarness, put_all
from tests.support.waiting import until


@dataclass
class HelmHarness:
    """A target cluster whose worker may create Jobs. The test plays the manager."""

    target: TargetHarness
    runner: HelmPodRunner
    url: str

    @property
    def path(self) -> str:
        return self.target.path("talosclusters", CLUSTER)

    async def authorize(self, values: Any) -> None:
        """Set `spec.cni.helm`, and record its hash as signed."""
        patch: Any = {"spec": {"cni": {"handover": "helmJob", "helm": build_helm(repository=self.url, values=values)}}}
        await self.target.own.patch_merge(self.path, patch)
        spec = parse_helm_spec(patch)  # as in Git, without the API server's defaults
        assert spec is not None
        await self.write_status({"cni": {"authorizedHelmHash": spec.hash}})

    async def write_status(self, status: Any) -> None:
        await self.target.own.patch_merge(self.path, {"status": status}, subresource="status")

    async def run_pod(self) -> PodResult:
        result: PodResult = await until(self.runner.run_pending, what="the Pod of a Helm Job", timeout_s=90)
        return result

    async def list_jobs(self) -> list[Any]:
        return list((await self.target.admin.list_all(JOBS)).items)

    async def read_config(self) -> Any:
        return (await self.target.admin.get(f"{SYSTEM}/configmaps/cilium-config"))["data"]

    async def wait_until_applied(self) -> Any:
        """Return the only Job once the worker has recorded it as applied."""

        async def find_applied() -> Any:
            cluster: Any = await self.target.own.get(self.path)
            status, jobs = cluster["status"]["cni"].get("helm", {}), await self.list_jobs()
            is_applied = status.get("reason") == "Applied" and [job["metadata"]["name"] for job in jobs] == [
                status["job"]
            ]
            return jobs[0] if is_applied else None

        return await until(find_applied, what="the Job is recorded as applied", timeout_s=60)


@pytest.fixture
async def helm_harness(target_harness: TargetHarness) -> AsyncIterator[HelmHarness]:
    target, admin = target_harness, target_harness.admin
    rbac = build_worker_rbac(f"target-worker-{target.namespace}", helm_account=ACCOUNT)
    await put_all(admin, [*rbac, *build_installer_rbac(ACCOUNT)])
    helm = await asyncio.to_thread(locate_renderer, "helm")
    async with serve_chart(target.directory / "charts", clock=SystemClock()) as charts:
        yield HelmHarness(target, HelmPodRunner(admin, helm, target.plane.kubeconfig_for, charts.ca_path), charts.url)
    for worker in target.workers:
        worker.kill()
    for path, selector in ((JOBS, None), (f"{SYSTEM}/secrets", "owner=helm")):
        objects: Any = (await admin.list_all(path, label_selector=selector)).items
        for obj in objects:
            await admin.delete(f"{path}/{obj['metadata']['name']}", propagation="Background")
