"""Commit patches and machines to a simulated cluster, each with its preview."""

from copy import deepcopy
from typing import Any

from gitops_ctl.api.names import ANNOTATION_HOLD, ICHOR_API_VERSION
from gitops_ctl.clusters.operations.maintenance.preview import plan_patches
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.change import DeclaredChange
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.jobs.verdict import Verdict, judge_object
from gitops_ctl.kube.resources import TALOS_CLUSTER
from tests.support.clusters.operations.simulation.environment import API, CLUSTER, NAMESPACE, TalosClusterSimulation
from tests.support.clusters.operations.simulation.maintenance import cluster_ready


def read_live(harness: TalosClusterSimulation) -> LiveObjects:
    """Return the Talos objects, as `status` reads them."""
    objects = {
        kind: {(NAMESPACE, name): obj for name, obj in harness.get(f"{kind.lower()}s").items()}
        for kind in ("TalosCluster", "TalosMachine", "TalosOperation")
    }
    return LiveObjects(harness.clock.wall(), objects)


def judge_cluster(harness: TalosClusterSimulation) -> Verdict:
    """Return the verdict that the manager stores for the cluster."""
    (kind,) = (kind for kind in registry.KINDS if kind.resource == TALOS_CLUSTER)
    return judge_object(kind.description, harness.get("talosclusters")[CLUSTER], read_live(harness))


class PatchHistory:
    """Makes commits. `machines` says for each TalosMachine in Git whether it is on hold."""

    def __init__(self, harness: TalosClusterSimulation) -> None:
        self._harness = harness
        self.machines = dict.fromkeys(harness.live.machines, False)

    def commit(self, patches: list[dict[str, Any]], machines: dict[str, bool] | None = None) -> list[str]:
        """Commit the cluster's patches and, if given, its machines. Return the lines of the preview."""
        harness = self._harness
        more = {"machineConfig": {"patches": deepcopy(patches), "minReadySeconds": 0}}
        before = self._list_documents()
        old_machines = self.machines
        self.machines = dict(machines or old_machines)
        if more != harness.git.more:
            harness.git.introduced["machineConfig"] = digest(harness.git.commit)[-40:]
        harness.git.more = more
        after = self._list_documents()
        old = {name: tree for name, tree in before.items() if after.get(name) != tree}
        new = {name: tree for name, tree in after.items() if before.get(name) != tree}
        change = DeclaredChange(old, new, lambda *_: before, lambda *_: after, NAMESPACE, read_live(harness))
        lines = [line for plan in plan_patches(change) for line in (*plan.risks, *plan.effects)]

        for name in old_machines.keys() - self.machines.keys():
            harness.ask("DELETE", f"{API}/talosmachines/{name}")
        for name in sorted(name for name, _ in self.machines.items() - old_machines.items()):
            media = "application/apply-patch+yaml"
            harness.ask(
                "PATCH", f"{API}/talosmachines/{name}", self._build_machine(name), media=media, fieldManager="s"
            )
        harness.commit(more=more)
        return lines

    async def until_green(self, *, or_reason: str | None = None) -> bool:
        """Wait until the cluster is Ready or has that reason, and nothing happens for a while. Return if it is Ready."""
        harness = self._harness

        def is_green() -> bool:
            phases = {obj.get("status", {}).get("phase") for obj in harness.get("talosoperations").values()}
            status, reason = cluster_ready(harness)
            return phases <= {"Succeeded", "Cancelled"} and (status == "True" or reason == or_reason)

        await harness.until(is_green, quiet_s=5.0)
        return cluster_ready(harness)[0] == "True"

    def _build_machine(self, name: str) -> dict[str, Any]:
        role = self._harness.live.machines[name].role
        annotations = {ANNOTATION_HOLD: "true"} if self.machines[name] else {}
        return {
            "apiVersion": ICHOR_API_VERSION,
            "kind": "TalosMachine",
            "metadata": {"name": name, "namespace": NAMESPACE, "annotations": annotations},
            "spec": {"clusterRef": {"name": CLUSTER}, "address": f"{name}.example.net", "role": role},
        }

    def _list_documents(self) -> dict[ObjectId, Any]:
        trees = (self._harness.git.document(), *map(self._build_machine, self.machines))
        return {ObjectId.from_object(tree): tree for tree in trees}
