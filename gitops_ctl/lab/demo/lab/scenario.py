"""The steps of `gitops-ctl demo lab`.

Signed commits become Ready objects, drift is repaired, an unauthorized commit is rejected with its reason, and a
removed object is pruned.
"""

from collections.abc import Iterator

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import EMPTY, get_object, get_str
from gitops_ctl.lab.demo.driver import DemoDriver
from gitops_ctl.lab.demo.repository import NETWORK
from gitops_ctl.lab.demo.runner import Step

_SITE_A = "ConfigMap/network/site-a-targets"


class LabScenario:
    """The steps of the demo that applies Kubernetes objects. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: DemoDriver) -> None:
        self._demo = demo

    def __iter__(self) -> Iterator[Step]:
        yield "A platform author has signed and pushed; the source is pinned and applied", self.show_initial_state
        yield "A network author pushes a signed commit", self.add_sites
        yield "A user edits a managed object with kubectl", self.repair_drift
        yield "The network author changes a file that only the platform team may change", self.reject_commit
        yield "The commit is withdrawn", self.withdraw_commit
        yield "The network author removes a site", self.remove_site

    async def show_initial_state(self) -> None:
        demo = self._demo
        await demo.wait_until_applied("the source is accepted and the Sync is Ready")
        demo.kubectl("get", "gsrc,gsync", "-A")
        await demo.wait_until("the telemetry collector is available", self._is_collector_available)
        demo.kubectl("get", "deployments,services,networkpolicies", "-n", "telemetry")

    async def add_sites(self) -> None:
        demo = self._demo
        demo.repository.copy("clusters/lab/config", "clusters/lab/devices")
        commit = await demo.commit("Add the sites and their access ports", author=NETWORK)
        await demo.wait_until_applied(f"{commit[:12]} is applied")
        demo.kubectl("get", "configmaps,accessports", "-n", "network", "-l", "gitops-ctl.dev/owner")

    async def repair_drift(self) -> None:
        demo = self._demo
        path = "/api/v1/namespaces/network/configmaps/site-a-targets"
        before = get_str(await demo.client.get(path), "data", "config.yaml")
        patch = '{"data":{"config.yaml":"hand-made"}}'
        demo.kubectl("patch", "configmap", "site-a-targets", "-n", "network", "--type=merge", "-p", patch)

        async def repaired() -> bool:
            return get_str(await demo.client.get(path), "data", "config.yaml") == before

        took_s = await demo.wait_until(f"{_SITE_A} matches Git again", repaired)
        demo.show(f"repaired {took_s:.2f} s after the edit")

    async def reject_commit(self) -> None:
        demo = self._demo
        accepted = demo.head()
        demo.repository.replace("clusters/lab/rbac/readers.yaml", {"[get, list, watch]": "[get, list, watch, delete]"})
        commit = await demo.commit("Let readers delete", author=NETWORK)
        await demo.wait_until_rejected(commit, accepted=accepted)
        await demo.status()

    async def withdraw_commit(self) -> None:
        demo = self._demo
        demo.git.run("reset", "--quiet", "--hard", "HEAD~1")
        demo.git.push(force=True)
        await demo.wait_until_applied("the source is accepted again")

    async def remove_site(self) -> None:
        demo = self._demo
        (demo.git.checkout / "clusters/lab/config/site-b.yaml").unlink()
        commit = await demo.commit("Site B is closed", author=NETWORK)

        async def gone() -> bool:
            return await demo.client.find("/api/v1/namespaces/network/configmaps/site-b-targets") is None

        await demo.wait_until("ConfigMap/network/site-b-targets is pruned", gone)
        await demo.wait_until_applied(f"{commit[:12]} is applied")
        await demo.status()

    async def _is_collector_available(self) -> bool:
        path = "/apis/apps/v1/namespaces/telemetry/deployments/collector"
        return is_true(get_object(await self._demo.client.find(path) or EMPTY, "status"), "Available")
