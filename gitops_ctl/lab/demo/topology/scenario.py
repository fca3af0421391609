"""The steps of `gitops-ctl demo topology`: racks are added in Git, and a queue is drained and migrated."""

from collections.abc import Iterator
from functools import partial
from typing import Final

from gitops_ctl.clusters.scheduling.explain.forecast import ProposedDocuments, forecast
from gitops_ctl.clusters.scheduling.explain.live_cluster import kueue_path, read_live_cluster
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.migration import AWAITING_APPROVAL, CONDITION
from gitops_ctl.clusters.scheduling.queues.model import PHASE, ManagedQueue, flavor_quotas
from gitops_ctl.clusters.scheduling.topologies.plan import KUEUE_API_VERSION
from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import APPROVER, PLATFORM
from gitops_ctl.lab.demo.runner import Step
from gitops_ctl.lab.demo.topology.environment import QUEUE, TRAINING, TopologyDriver
from gitops_ctl.lab.demo.topology.model_deployment import admit_model, commit_model
from gitops_ctl.lab.demo.topology.repository import NODES, QUEUE_FILE, SNAPSHOT_FILE, SOURCE_FILE, add_racks

ZONE: Final = "topology.gpustack.ai/zone"
RACK: Final = "topology.gpustack.ai/rack"
_REQUESTS: Final = {"cpu": "60", "memory": "256Gi", "nvidia.com/gpu": "8"}
_ZONED: Final = "fnv64-29c7d645fad688b1"
_RACKED: Final = "fnv64-dde125aa4572179a"
_LABELS: Final = f"-Ltopology.gpustack.ai/region,{ZONE},topology.gpustack.ai/profile"
_LABELS_WITH_RACK: Final = f"-L{ZONE},{RACK},topology.gpustack.ai/profile"


class TopologyScenario:
    """The steps of the topology demo. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: TopologyDriver) -> None:
        self._demo = demo
        self._uid = ""

    def __iter__(self) -> Iterator[Step]:
        yield (
            "Git declares the region and zone of each Node, and the CPU type of a queue",
            self.show_initial_state,
        )
        yield "Node Feature Discovery labels the Nodes, and each gets a profile", self.wait_for_labels
        yield "The profile becomes a Topology, a flavor and the plan of the queue", self.wait_for_plan
        yield (
            "A training job with two Pods is admitted in one zone; a job with three fits in none",
            self.submit_workloads,
        )
        yield "The platform author adds the racks and previews the commit", self.preview_racks
        yield "The commit is signed and pushed: the job keeps running, and the new plan waits", self.commit_racks
        yield "The approver consents: the queue is held, and its Workloads are evicted", self.consent_to_drain
        yield "The Pods stop; the queue moves to the new plan and is released", self.finish_drain
        yield "The job runs again on the new topology, and unused objects are deleted", self.wait_for_readmission
        yield "A snapshot that puts one rack in two zones changes nothing", self.commit_invalid_snapshot
        yield "The commit is reverted", self.revert_commit
        yield "A model server has two roles, but only one fits: neither starts", partial(commit_model, self._demo)
        yield "The training job ends, and both roles are admitted together", partial(admit_model, self._demo)

    async def show_initial_state(self) -> None:
        demo = self._demo
        await demo.wait_until_applied()
        demo.kubectl("get", "toposrc,clusterqueues")

    async def wait_for_labels(self) -> None:
        demo = self._demo
        await demo.wait_until(f"all Nodes have the profile {_ZONED}", partial(self._have_profile, _ZONED))
        demo.kubectl("get", "nodes", _LABELS)

    async def wait_for_plan(self) -> None:
        demo = self._demo
        await demo.wait_until(f"queue {QUEUE} serves its plan", partial(self._is_serving, _ZONED))
        self._uid = get_str(await demo.get_queue(), "metadata", "uid")
        demo.kubectl("get", "topologies,resourceflavors")
        demo.run_cli("explain", "node", NODES[0])
        await demo.status(everywhere=True)

    async def submit_workloads(self) -> None:
        demo = self._demo
        await self._submit("pair", pods=2)
        await self._submit("trio", pods=3)
        await demo.wait_until("the pair is admitted", partial(self._is_admitted, "pair"))
        await demo.wait_until("the trio is pending", self._is_trio_pending)
        demo.kubectl("get", "workloads", "-n", TRAINING)
        condition = get_condition(get_object(await demo.get_workload("trio"), "status"), "QuotaReserved") or EMPTY
        demo.show(f"Kueue on the trio: {get_str(condition, 'message')}")

    async def preview_racks(self) -> None:
        demo = self._demo
        checkout = self._demo.git.checkout
        files = (checkout / SOURCE_FILE, checkout / SNAPSHOT_FILE)
        texts = add_racks(*(file.read_text(encoding="utf-8") for file in files))
        for file, text in zip(files, texts, strict=True):
            file.write_text(text, encoding="utf-8")
        demo.show("$ git diff")
        for line in demo.git.run("diff", "--unified=0", "--no-color").splitlines():
            if line[:1] in ("+", "-"):
                demo.show(line)
        demo.run_cli("plan", "topology", code=2)

    async def commit_racks(self) -> None:
        demo = self._demo
        await demo.commit("Add the racks of hall 7", author=PLATFORM)
        await demo.wait_until_applied("the commit is applied")
        await demo.wait_until(f"queue {QUEUE} waits for a consent", self._awaits_consent)
        await demo.status(everywhere=True)
        require(await self._is_admitted("pair"), "the pair was evicted without a consent")

    async def consent_to_drain(self) -> None:
        demo = self._demo
        options = SchedulingOptions()
        live = await read_live_cluster(demo.client, options=options)
        (change,) = forecast(live, ProposedDocuments(), now=demo.client.clock.wall(), options=options).preview.drained
        demo.run_cli("consent", "drain", change.digest, QUEUE_FILE, code=2, with_cluster=False)
        await demo.commit("Consent to the drain for the racks", author=APPROVER)
        await demo.wait_until(f"queue {QUEUE} is draining", self._is_draining)
        await demo.wait_until("Kueue evicts the pair", self._is_pair_evicted)
        await demo.wait_until(f"all Nodes have the profile {_RACKED}", partial(self._have_profile, _RACKED))
        demo.kubectl("get", "nodes", _LABELS_WITH_RACK)
        demo.run_cli("explain", "queue", QUEUE)

    async def finish_drain(self) -> None:
        demo = self._demo
        demo.show("(the demo stops the evicted Pods, as a job controller would)")
        demo.runner.start()
        await demo.wait_until(f"queue {QUEUE} serves the new plan", partial(self._is_serving, _RACKED))
        require(get_str(await demo.get_queue(), "metadata", "uid") == self._uid, "the queue was recreated")
        demo.show("the queue kept its UID, so references to it stay valid")

    async def wait_for_readmission(self) -> None:
        demo = self._demo
        await demo.wait_until("the pair is admitted again", partial(self._is_admitted, "pair"))
        await demo.wait_until("the old flavor and its Topology are deleted", self._is_retired)
        demo.kubectl("get", "topologies,resourceflavors")
        demo.kubectl("get", "workloads", "-n", TRAINING)
        await demo.status(everywhere=True)

    async def commit_invalid_snapshot(self) -> None:
        demo = self._demo
        demo.repository.replace(SNAPSHOT_FILE, {"rack: b2": "rack: a1"})
        demo.run_cli("check", SNAPSHOT_FILE, code=1, with_cluster=False)
        await demo.commit("Move gpu-n04, in a hurry", author=PLATFORM)

        async def is_held() -> bool:
            held = get_objects(await demo.get_sync(), "status", "held")
            return any(get_str(item, "object").endswith("/hall-7") for item in held)

        await demo.wait_until("the commit is accepted, but the snapshot is held at its previous version", is_held)
        await demo.status(everywhere=True)
        require(await self._is_serving(_RACKED), "the queue stopped serving its plan")

    async def revert_commit(self) -> None:
        demo = self._demo
        demo.git.run_signed("revert", "--no-edit", "HEAD", author=PLATFORM)
        await demo.push()
        await demo.wait_until_applied()
        await demo.status(everywhere=True)

    # User actions.

    async def _submit(self, name: str, *, pods: int) -> None:
        """Create the Workload that Kueue would derive from a Job that requires one zone."""
        demo = self._demo
        container: JsonObject = {
            "name": "main",
            "image": "registry.example.net/training:1",
            "resources": {"requests": _REQUESTS, "limits": _REQUESTS},
        }
        obj: JsonObject = {
            "apiVersion": KUEUE_API_VERSION,
            "kind": "Workload",
            "metadata": {"name": name, "namespace": TRAINING},
            "spec": {
                "queueName": "users",
                "podSets": [
                    {
                        "name": "main",
                        "count": pods,
                        "topologyRequest": {"required": ZONE},
                        "template": {"spec": {"restartPolicy": "Never", "containers": [container]}},
                    }
                ],
            },
        }
        demo.show(f"submitting a Workload of {pods} Pods with 8 GPUs, 60 CPUs and 256 GiB each, all in one {ZONE}")
        await demo.client.create(kueue_path(f"namespaces/{TRAINING}/workloads"), obj)

    # Checks.

    async def _have_profile(self, profile: str) -> bool:
        nodes = [await self._demo.client.get(f"/api/v1/nodes/{name}") for name in NODES]
        return all(get_str(node, "metadata", "labels", "topology.gpustack.ai/profile") == profile for node in nodes)

    async def _is_serving(self, profile: str) -> bool:
        obj = await self._demo.get_queue()
        queue = ManagedQueue.from_json(obj)
        flavors = tuple(flavor_quotas(queue.managed.groups))
        is_new = bool(flavors) and all(name.endswith(profile) for name in flavors)
        status = get_object(obj, "status")
        return (
            is_new
            and PHASE not in queue.managed.annotations
            and is_true(status, CONDITION)
            and is_true(status, "Active")
        )

    async def _awaits_consent(self) -> bool:
        condition = get_condition(get_object(await self._demo.get_queue(), "status"), CONDITION) or EMPTY
        return get_str(condition, "reason") == AWAITING_APPROVAL

    async def _is_draining(self) -> bool:
        return ManagedQueue.from_json(await self._demo.get_queue()).managed.annotations.get(PHASE) == "draining"

    async def _is_admitted(self, name: str) -> bool:
        """Return True once the Workload is admitted, is not evicted, and the queue counts an admitted Workload.

        Kueue's counters lag, and the queue's plans use them.
        """
        status = get_object(await self._demo.get_workload(name), "status")
        counted = get_int(await self._demo.get_queue(), "status", "admittedWorkloads")
        return is_true(status, "Admitted") and not is_true(status, "Evicted") and counted > 0

    async def _is_pair_evicted(self) -> bool:
        return is_true(get_object(await self._demo.get_workload("pair"), "status"), "Evicted")

    async def _is_trio_pending(self) -> bool:
        condition = get_condition(get_object(await self._demo.get_workload("trio"), "status"), "QuotaReserved") or EMPTY
        return get_str(condition, "status") == "False" and bool(get_str(condition, "message"))

    async def _is_retired(self) -> bool:
        client = self._demo.client
        listed = [await client.list_all(kueue_path(plural)) for plural in ("topologies", "resourceflavors")]
        return not any(_ZONED in get_str(item, "metadata", "name") for page in listed for item in page.items)
