"""`gitops-ctl demo lab`: Kubernetes objects from Git, with real components, told step by step.

A Git server, a real API server and the manager with its shipped rights; signed commits become Ready objects, a drift is
repaired, an unauthorised commit is refused with its reason, a removal is pruned.
"""

from collections.abc import Iterator

from gitops_ctl.cli.demo.repository import NETWORK
from gitops_ctl.cli.demo.telling import Step
from gitops_ctl.cli.demo.world import World
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.jsonvalue import EMPTY, object_at, text_at

_SITE_A = "ConfigMap/network/site-a-targets"


class LabStory:
    """The steps, in the order in which they are told."""

    def __init__(self, world: World) -> None:
        self._world = world

    def __iter__(self) -> Iterator[Step]:
        yield "A platform author has signed and pushed; the source is pinned and applied", self.applied
        yield "A network author pushes a signed commit", self.changed
        yield "Somebody edits a managed object with kubectl", self.drifted
        yield "The network author changes what only the platform may change", self.refused
        yield "The commit is taken back", self.taken_back
        yield "The network author removes a site", self.removed

    async def applied(self) -> None:
        world = self._world
        await world.until_applied("the source is accepted and the Sync is Ready")
        world.kubectl("get", "gsrc,gsync", "-A")
        await world.until("the telemetry collector is available", self._collector_runs)
        world.kubectl("get", "deployments,services,networkpolicies", "-n", "telemetry")

    async def changed(self) -> None:
        world = self._world
        world.repository.copy("clusters/lab/config", "clusters/lab/devices")
        commit = await world.commit("Add the sites and their access ports", author=NETWORK)
        await world.until_applied(f"{commit[:12]} is applied")
        world.kubectl("get", "configmaps,accessports", "-n", "network", "-l", "gitops-ctl.dev/owner")

    async def drifted(self) -> None:
        world = self._world
        path = "/api/v1/namespaces/network/configmaps/site-a-targets"
        before = text_at(await world.client.get(path), "data", "config.yaml")
        world.kubectl(
            "patch",
            "configmap",
            "site-a-targets",
            "-n",
            "network",
            "--type=merge",
            "-p",
            '{"data":{"config.yaml":"hand-made"}}',
        )

        async def repaired() -> bool:
            return text_at(await world.client.get(path), "data", "config.yaml") == before

        took_s = await world.until(f"{_SITE_A} is what Git says again", repaired)
        world.show(f"repaired {took_s:.2f} s after the edit")

    async def refused(self) -> None:
        world = self._world
        accepted = world.head()
        world.repository.replace("clusters/lab/rbac/readers.yaml", {"[get, list, watch]": "[get, list, watch, delete]"})
        commit = await world.commit("Let readers delete", author=NETWORK)

        async def rejected() -> bool:
            status = object_at(await world.source(), "status")
            return (
                text_at(status, "rejected", "commit") == commit and text_at(status, "accepted", "revision") == accepted
            )

        await world.until(f"{commit[:12]} is refused and {accepted[:12]} stays", rejected)
        await world.status()

    async def taken_back(self) -> None:
        world = self._world
        world.workshop.git("reset", "--quiet", "--hard", "HEAD~1")
        world.workshop.push(force=True)
        await world.until_applied("the source is accepted again")

    async def removed(self) -> None:
        world = self._world
        (world.workshop.checkout / "clusters/lab/config/site-b.yaml").unlink()
        commit = await world.commit("Site B is closed", author=NETWORK)

        async def gone() -> bool:
            return await world.client.find("/api/v1/namespaces/network/configmaps/site-b-targets") is None

        await world.until("ConfigMap/network/site-b-targets is pruned", gone)
        await world.until_applied(f"{commit[:12]} is applied")
        await world.status()

    async def _collector_runs(self) -> bool:
        path = "/apis/apps/v1/namespaces/telemetry/deployments/collector"
        return is_true(object_at(await self._world.client.find(path) or EMPTY, "status"), "Available")
