"""`gitops-ctl demo cni --helm-job`: Helm Jobs deploy Cilium, and only a migration changes its mode."""

import asyncio
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import ICHOR_GROUP, VERSION
from gitops_ctl.clusters.operations.worker.observe.target_cluster import JOBS, SYSTEM
from gitops_ctl.core.json_value import get_object, get_objects, get_str
from gitops_ctl.lab.demo.cni.environment import CniDriver, start_cni
from gitops_ctl.lab.demo.cni.repository import CLUSTER, CLUSTER_FILE, NAMESPACE, VALUES_FILE
from gitops_ctl.lab.demo.cni.scenario import MigrationScenario
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.lab.demo.repository import APPROVER, PLATFORM
from gitops_ctl.lab.demo.runner import Step
from gitops_ctl.lab.simulators import cilium_chart
from gitops_ctl.lab.simulators.helm_pods import HelmPodRunner, build_installer_rbac
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.server.programs.renderers import locate_renderer

_ACCOUNT: Final = "cilium-installer"
_CLUSTER: Final = f"/apis/{ICHOR_GROUP}/{VERSION}/namespaces/{NAMESPACE}/talosclusters/{CLUSTER}"
_IN_GIT: Final = f"""\
    handover: git
    values:
      sourceRef:
        name: network
      path: {VALUES_FILE}
      shape: A
"""
_AS_JOB: Final = f"""\
    handover: helmJob
    helm:
      image: registry.example.net/helm:4.2.0@sha256:{"0" * 64}
      serviceAccountName: {_ACCOUNT}
      repository: {{url}}
      version: {cilium_chart.VERSION}
      values:
        socketLB:
          hostNamespaceOnly: true
        debug:
          enabled: false
"""


async def start_helm_demo(env: DemoEnvironment, *, separate: bool) -> CniDriver:
    """Start the CNI demo with a chart repository, and a stand-in for the kubelet that runs Helm."""
    helm = await asyncio.to_thread(locate_renderer, "helm")
    demo = await start_cni(env, separate=separate, helm_account=_ACCOUNT)
    charts = await env.stack.enter_async_context(cilium_chart.serve_chart(env.home / "charts", clock=env.clock))
    target = demo.target
    await target.apply(build_installer_rbac(_ACCOUNT))

    def issue(user: str) -> Path:
        return issue_kubeconfig(target.directory, _ACCOUNT, server=target.state.url, user=user, clock=env.clock)

    demo.chart_url = charts.url
    demo.helm_pods = HelmPodRunner(target.client, helm, issue, charts.ca_path)
    env.write_line(f"charts: a stand-in for Cilium's at {charts.url}; the demo runs each Job's command with real Helm")
    return demo


class HelmJobScenario(MigrationScenario):
    """The steps of the CNI demo in which Helm Jobs deploy Cilium.

    Iterating yields the title and the coroutine of each.
    """

    def __iter__(self) -> Iterator[Step]:
        yield "kube-proxy serves the Services of cluster north, alongside Cilium", self.show_initial_state
        yield "A change approver opts in; a Helm Job takes Cilium over and keeps its mode", self.opt_in
        yield "A platform author changes the mode without consent; no Job runs", self.change_mode_only
        yield "The change approver consents; the migration runs a Job with the new mode", self.migrate
        yield "The machines are reconfigured, control planes first, and kube-proxy is removed", self.finish_migration
        yield "The Job of the migration is adopted, and no other runs", partial(self._expect_applied, "true")
        yield "New values are deployed in the live mode", self.change_values
        yield "The way back: kube-proxy is restored before a Job changes Cilium", self.migrate_back
        yield "kube-proxy and Cilium are back in their original state", self.finish_revert

    async def opt_in(self) -> None:
        demo = self._demo
        demo.repository.replace(CLUSTER_FILE, {_IN_GIT: _AS_JOB.format(url=demo.chart_url)})
        demo.show(demo.git.run("diff", "--unified=0", "--no-color"))
        await demo.commit("Deploy Cilium on north with a Helm Job", author=APPROVER)
        await self._run_job()
        await self._expect_applied("false")

    async def change_mode_only(self) -> None:
        demo = self._demo
        demo.repository.replace(CLUSTER_FILE, {"kubeProxy: enabled": "kubeProxy: replaced"})
        await demo.commit("Let Cilium serve the Services of north", author=PLATFORM)

        async def is_held() -> bool:
            return bool(get_objects(await demo.get_sync(), "status", "held"))

        await demo.wait_until("the TalosCluster is held until an approver consents", is_held)
        await self._expect_applied("false")

    async def migrate(self) -> None:
        await self.request_migration()
        await self._run_job()

    async def change_values(self) -> None:
        self._demo.repository.replace(CLUSTER_FILE, {"enabled: false": "enabled: true"})
        await self._demo.commit("Turn on Cilium's debug log on north", author=APPROVER)
        await self._run_job()
        await self._expect_applied("true")

    async def migrate_back(self) -> None:
        await self.consent_to_revert()
        await self._run_job()

    async def _run_job(self) -> None:
        demo = self._demo

        async def has_run() -> bool:
            assert demo.helm_pods is not None
            result = await demo.helm_pods.run_pending()
            if result is not None:
                demo.show("\n".join(result.output.splitlines()[:7]))
                require(result.code == 0, f"Helm exited with {result.code}: {result.output}")
            return result is not None

        await demo.wait_until("the Pod of a Helm Job has run", has_run)

    async def _expect_applied(self, value: str) -> None:
        demo = self._demo
        target = self._demo.target.client

        async def is_applied() -> bool:
            status = get_object(await demo.client.get(_CLUSTER), "status", "cni", "helm")
            jobs = [get_str(job, "metadata", "name") for job in (await target.list_all(JOBS)).items]
            return get_str(status, "reason") == "Applied" and jobs == [get_str(status, "job")]

        await demo.wait_until("the TalosCluster records the Job as applied", is_applied)
        live = get_str(await target.get(f"{SYSTEM}/configmaps/cilium-config"), "data", "kube-proxy-replacement")
        require(live == value, f"kube-proxy-replacement is {live}, expected {value}")
        demo.kubectl("get", "jobs", "-n", "kube-system", on=demo.target)
        demo.show(f"live kube-proxy-replacement is {live}")
