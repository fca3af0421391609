"""Simulate the CNI controller and a model worker on virtual time, with faults at every I/O point.

Both processes write to one in-memory store. A crash ends the process that made the request, and its successor starts
from the store. `invariants.py` is checked after each write.
"""

import asyncio
import contextlib
import json
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path
from typing import Any

from gitops_ctl import __version__
from gitops_ctl.api.names import (
    ANNOTATION_CONFIRM_SWITCH,
    ANNOTATION_OWNER_ID,
    API_VERSION,
    FIELD_MANAGER_CNI,
    ICHOR_API_VERSION,
    ICHOR_GROUP,
    LABEL_OWNER,
)
from gitops_ctl.clusters.operations.authorization import CONSENT
from gitops_ctl.clusters.operations.controller import TalosClusterController, TalosClusterOptions
from gitops_ctl.clusters.operations.kube_proxy.git_mode import GitMode
from gitops_ctl.clusters.operations.messages import ValuesStatus
from gitops_ctl.clusters.operations.model import Cluster, ClusterAuthorization, ClusterOperation, Mode, Phase
from gitops_ctl.clusters.operations.observed import ClusterObservation
from gitops_ctl.clusters.operations.proposals import build_cleanup_proposal, build_values_proposal, needs_cleanup
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.documents.loader import LoadLimits, load
from gitops_ctl.git.forge.proposal_request import build_proposal
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions, FieldOrigin, PatchRemoval, Provenance
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.request import Request
from tests.support.clusters.operations.live_cluster import Live, LiveMachine, Tree
from tests.support.clusters.operations.simulation.invariants import MigrationInvariants
from tests.support.clusters.operations.simulation.model_worker import ModelWorker
from tests.support.simulation.environment import Broken
from tests.support.simulation.faults import FaultPlan
from tests.support.simulation.loop import BEGIN, LoopClock
from tests.support.simulation.process import Process
from tests.support.sync.harness import definitions

NAMESPACE, CLUSTER, SOURCE, SYNC = "lab", "north", "network", "clusters"
PLANES, WORKERS = ("cp-1", "cp-2"), ("node-1",)
API = f"/apis/{ICHOR_GROUP}/v1alpha1/namespaces/{NAMESPACE}"
LOOK_S = 8.0
"""Between two looks of the worker."""

REST_S = 90.0
"""Time without writes after which the simulation counts as idle."""

DEADLINE_S = 3600.0
ACCEPTED = {
    "policyDigest": f"sha256:{'a' * 64}",
    "keySetDigest": f"sha256:{'a' * 64}",
    "root": "b" * 40,
    "verifierVersion": "1",
    "at": "2026-01-01T00:00:00Z",
}


@dataclass
class Git:
    """The accepted revision: one manifest, and who introduced its authorizing values."""

    target: str
    consent: str = "a" * 40
    commit: str = "c" * 40
    steering: dict[str, Any] = field(default_factory=dict)
    annotated: bool = True
    namespace: str = NAMESPACE
    more: dict[str, Any] = field(default_factory=dict)
    helm: dict[str, Any] | None = None
    helm_verb: str = "install"
    ignored_features: list[str] = field(default_factory=list)
    patches: dict[str, dict[str, Any]] = field(default_factory=dict)
    """The spec of each TalosConfigPatch, by name."""
    introduced: dict[str, str] = field(default_factory=dict)
    """The commit that last changed a field of `more`. Without one, equal values have the same commit."""
    values: str = ""
    """The mode of Cilium's values in their own repository, if the scenario keeps track of it."""
    values_problem: str = ""
    """Why those values cannot be edited."""
    removal: PatchRemoval | None = None
    """The commit that removed a patch, if no later one has edited any."""
    removal_refusal: str = ""

    def commit_next(self, **changes: Any) -> None:
        """Another commit with these values."""
        before = self._list_patches()
        for name, value in changes.items():
            setattr(self, name, value)
        self.commit = f"{int(self.commit[:4], 16) + 1 & 0xFFFF:04x}{self.commit[4:]}"

        after = self._list_patches()
        if any(before.get(name) != spec for name, spec in after.items()):
            self.removal = None
        elif before != after:
            self.removal = PatchRemoval(self.commit, "network-author", self.removal_refusal)

    def _list_patches(self) -> dict[str, Any]:
        own = {"": self.more["machineConfig"]} if "machineConfig" in self.more else {}
        return own | {name: spec for name, spec in self.patches.items() if spec.get("rollOut")}

    def document(self) -> Tree:
        annotations = {ANNOTATION_CONFIRM_SWITCH: self.target} if self.annotated else {}
        cni: Tree = {"kubeProxy": self.target, "handover": "git", "values": {"sourceRef": {"name": SOURCE}}}
        if self.helm is not None:
            cni = {"kubeProxy": self.target, "handover": "helmJob", "helm": self.helm}
        if self.ignored_features:
            cni["ignoredFeatures"] = self.ignored_features
        if self.steering:
            cni["operation"] = self.steering
        return {
            "apiVersion": ICHOR_API_VERSION,
            "kind": "TalosCluster",
            "metadata": {"name": CLUSTER, "namespace": self.namespace, "annotations": annotations},
            "spec": {"talosconfigSecretRef": {"name": "talos"}, **self.more, "cni": cni},
        }

    def patch_documents(self) -> list[Tree]:
        kind = {"apiVersion": ICHOR_API_VERSION, "kind": "TalosConfigPatch"}
        return [
            {**kind, "metadata": {"name": name, "namespace": self.namespace}, "spec": spec}
            for name, spec in self.patches.items()
        ]

    def documents(self) -> DocumentSet:
        loaded = (
            load(json.dumps(tree).encode(), file=f"clusters/{tree['metadata']['name']}.json", limits=LoadLimits())
            for tree in (self.document(), *self.patch_documents())
        )
        return DocumentSet("", "", tuple(document for file in loaded for document in file.documents), ())

    def revision(self) -> AcceptedRevision:
        document, *patches = self.documents().documents
        timestamp = BEGIN

        def by(commit: str, verb: str) -> FieldOrigin:
            return FieldOrigin(commit, "network-author", verb, "network-author", timestamp, timestamp)

        fields = {(document.place, f"/spec/cni/operation/{name}"): by("d" * 40, "control") for name in self.steering}
        if self.annotated:
            fields[document.place, CONSENT] = by(self.consent, "consent")
        if self.helm is not None:
            fields[document.place, "/spec/cni/helm"] = by("e" * 40, self.helm_verb)
        for name in self.more.keys() & {"machineConfig", "kubernetes"}:
            commit = self.introduced.get(name) or digest(self.more[name])[-40:]
            fields[document.place, f"/spec/{name}"] = by(commit, self.helm_verb)
        for patch in patches if self.helm_verb == "install" else ():
            fields[patch.place, "/spec"] = by(digest(patch.tree)[-40:], "edit")
        return AcceptedRevision(
            source=NamespacedName(NAMESPACE, SOURCE),
            uid="source",
            url="https://git.example.net/network",
            ref="refs/heads/main",
            commit=self.commit,
            tree="",
            store_path=Path("/nowhere"),
            provenance=Provenance(fields, removals={document.place: self.removal} if self.removal else {}),
            generation=1,
            trusted=True,
            effects_allowed=True,
        )


class FakeProposals:
    """Fake proposals for a repository that has the values in one known location."""

    _git = Git("")  # for a subclass with a constructor of its own

    def __init__(self, git: Git | None = None) -> None:
        self._git = git or self._git

    async def read_mode(self, cluster: Cluster) -> GitMode:
        if self._git.values_problem and not self._git.values:
            return GitMode(detail=self._git.values_problem, source=SOURCE)
        return GitMode(Mode(self._git.values), "cni.yaml", source=SOURCE) if self._git.values else GitMode()

    async def locate_values(
        self, cluster: Cluster, operation: ClusterOperation, observed: ClusterObservation
    ) -> ValuesStatus:
        location = "https://git.example.net/network, cni.yaml /kubeProxyReplacement"
        return ValuesStatus(location, self._git.values_problem)

    async def desired_proposal(
        self, cluster: Cluster, operation: ClusterOperation, authorization: ClusterAuthorization
    ) -> JsonObject | None:
        clock = None if self._git.values_problem else operation.state.timer("await-cni")
        if operation.state.phase is Phase.AWAITING and clock is not None and cluster.handover == "git":
            after = operation.target is Mode.REPLACED
            edit = YamlEdit(document=0, pointer="/kubeProxyReplacement", op="replace", before=not after, after=after)
            desired, owner = build_values_proposal(
                cluster,
                operation,
                source=SOURCE,
                edits=(("cni.yaml", edit),),
                rationale="one place",
                expires=clock.deadline,
            )
            return build_proposal(desired, owner=owner)
        if needs_cleanup(cluster, operation, authorization):
            desired, owner = build_cleanup_proposal(cluster, operation, authorization=authorization, document=0)
            return build_proposal(desired, owner=owner)
        return None


@dataclass
class TalosClusterSimulation:
    """The state that outlives a process."""

    api: ApiServer
    plan: FaultPlan
    rules: MigrationInvariants
    live: Any
    git: Git
    clock: LoopClock = field(default_factory=LoopClock)
    executor: Executor | None = None
    worker: Process[TalosClusterSimulation] | None = None
    make_worker: Callable[[TalosClusterSimulation], Process[TalosClusterSimulation]] | None = None
    deaths: int = 0
    server_back_s: float = 0.0
    events: list[tuple[str, str, str]] = field(default_factory=list)
    """The type, reason and note of each Event of the manager."""

    # -- the scenario actions ----------------------------------------------------------------------------------------

    def ask(self, method: str, path: str, body: Any = None, *, media: str = "application/json", **query: str) -> Any:
        """Send a request as another user."""
        self.rules.writer = "story"
        data = json.dumps(body).encode() if body is not None else b""
        headers = {"content-type": media, "accept": "application/json", "user-agent": "story"}
        response = self.api.handle(Request(method, path, query, headers, data))
        assert response.code < 300, response.body
        return response.body

    def commit(self, **changes: Any) -> None:
        """A signed commit: the revision is accepted, and the Sync applies what it declares."""
        self.git.commit_next(**changes)
        self._apply_cluster()
        self.apply_patches()
        self._publish()

    def commit_that_is_held(self, **changes: Any) -> None:
        """A signed commit: the revision is accepted, and the Sync keeps the cluster as it is."""
        self.git.commit_next(**changes)
        self._publish()

    def accept_unseen(self, **changes: Any) -> None:
        """A signed commit that the GitSource stores as accepted, and that the manager has yet to act on."""
        self.git.commit_next(**changes)
        self._store_accepted()

    def _store_accepted(self) -> None:
        path = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/gitsources/{SOURCE}"
        spec = {"url": "https://git.example.net/network", "ref": {"branch": "main"}}
        source = {"apiVersion": API_VERSION, "kind": "GitSource", "metadata": {"name": SOURCE}, "spec": spec}
        self.ask("PATCH", path, source, media="application/apply-patch+yaml", fieldManager="story")
        accepted = {**ACCEPTED, "revision": self.git.commit}
        self.ask("PATCH", f"{path}/status", {"status": {"accepted": accepted}}, media="application/merge-patch+json")

    def _publish(self) -> None:
        self._store_accepted()
        if self.executor is not None:
            self.executor.revisions.publish(self.git.revision())

    def _apply_cluster(self) -> None:
        obj = self.git.document()
        mark = f"cluster-uid/{NAMESPACE}/{SOURCE}/{SYNC}:{ICHOR_GROUP}/TalosCluster:{NAMESPACE}/{CLUSTER}"
        obj["metadata"]["annotations"][ANNOTATION_OWNER_ID] = mark
        obj["metadata"]["labels"] = {LABEL_OWNER: "0" * 32}
        path = f"{API}/talosclusters/{CLUSTER}"
        self.ask("PATCH", path, obj, media="application/apply-patch+yaml", fieldManager="gitops-ctl", force="true")

    def apply_patches(self) -> None:
        """Apply and prune the TalosConfigPatches, as the Sync does."""
        for name in self.get("talosconfigpatches").keys() - self.git.patches.keys():
            self.ask("DELETE", f"{API}/talosconfigpatches/{name}")
        for obj in self.git.patch_documents():
            path = f"{API}/talosconfigpatches/{obj['metadata']['name']}"
            self.ask("PATCH", path, obj, media="application/apply-patch+yaml", fieldManager="gitops-ctl", force="true")

    def get(self, plural: str) -> dict[str, Tree]:
        """Objects of a kind by name."""
        group = "gitops-ctl.dev" if plural == "proposals" else ICHOR_GROUP
        return {key[1]: obj for key, obj in self.api.store.all((group, plural))}

    @property
    def operation(self) -> Tree:
        """The newest operation."""
        result = sorted(self.get("talosoperations").values(), key=lambda item: int(item["metadata"]["resourceVersion"]))
        return result[-1] if result else {}

    @property
    def phase(self) -> str:
        return str(self.operation.get("status", {}).get("phase", ""))

    # -- time --------------------------------------------------------------------------------------------------------

    async def start(self) -> None:
        if self.executor is None or self.executor.dead:
            self.executor = Executor(self)
            self.executor.start()
        if self.worker is None or self.worker.dead:
            self.worker = (self.make_worker or Worker)(self)
            self.worker.start()

    async def stop(self) -> None:
        """Throw both processes away."""
        for process in (self.executor, self.worker):
            if process is not None:
                process.dead = True
                await process.end()

    async def until(self, reached: Callable[[], bool], *, quiet_s: float = 0.0, deadline_s: float = DEADLINE_S) -> None:
        """Let the time run until the state is reached and nothing was written for a while; dead processes are replaced.

        Raises:
            Broken: a rule did not hold, or the deadline is over.
        """
        end_s = self.clock.boot_s() + deadline_s
        while True:
            await asyncio.sleep(1.0)
            self.live.now = self.clock.wall()
            self.live.tick()
            if self.rules.broken or self.live.broken:
                raise Broken("\n".join([*self.rules.broken, *self.live.broken][:5]))
            for process in (self.executor, self.worker):
                if process is not None and process.dead:
                    self.deaths += 1
                    await process.end()
                    await self.start()
            self.rules.writer = "story"
            self.api._hidden.clear()
            now_s = self.clock.boot_s()
            if reached() and now_s - self.rules.last_write_s >= quiet_s:
                return
            if now_s >= end_s:
                raise Broken(
                    f"no progress in {self.phase}: {json.dumps(self.operation.get('status', {}).get('conditions'))}"
                )

    def summary(self) -> dict[str, Any]:
        """The end without what differs from run to run."""
        cluster = self.get("talosclusters")[CLUSTER].get("status", {})
        return {
            "machines": {name: machine.proxy for name, machine in self.live.machines.items()},
            "kube-proxy": self.live.proxy,
            "effects": sorted({item.rpartition("#")[0] for item in self.live.effects}),
            "cluster": {name: value for name, value in cluster.items() if name in ("cni", "lock")}
            | {"cni": _plain(cluster.get("cni", {}))},
            "operations": {
                name: {
                    "phase": obj["status"]["phase"],
                    "step": obj["status"].get("step"),
                    "rows": {row["name"]: row["state"] for row in obj["status"].get("machines", [])},
                    "said": [item["reason"] for item in obj["status"]["conditions"] if item["type"] == "Succeeded"],
                }
                for name, obj in self.get("talosoperations").items()
            },
            "proposals": {name: len(obj["spec"].get("changes", [])) for name, obj in self.get("proposals").items()},
        }


class Executor(Process[TalosClusterSimulation]):
    """The manager process. It learns the accepted revision shortly after starting, as from the GitSource controller."""

    def __init__(self, harness: TalosClusterSimulation) -> None:
        super().__init__(harness, name="executor")
        self.revisions = AcceptedRevisions()
        self.proposals = FakeProposals(harness.git)
        self.controller = TalosClusterController(
            self.client,
            revisions=self.revisions,
            read=lambda _revision, _path: harness.git.documents(),
            proposals=self.proposals,
            options=TalosClusterOptions(workers=1, emit=lambda _obj, *event: harness.events.append(event)),
        )

    def start(self) -> None:
        async def accept() -> None:
            await asyncio.sleep(2.0)
            self.revisions.publish(self._harness.git.revision())

        self.run(self.controller.run)
        self._tasks.append(asyncio.create_task(accept(), name="source"))


class Worker(Process[TalosClusterSimulation]):
    """A process that runs the model worker in a loop."""

    def __init__(self, harness: TalosClusterSimulation) -> None:
        super().__init__(harness, name="worker")
        self._model = ModelWorker(
            self.client, namespace=NAMESPACE, cluster=CLUSTER, live=harness.live, wall=harness.clock.wall
        )

    def start(self) -> None:
        self._report_machines()
        self.run(self._work)

    def _report_machines(self) -> None:
        """Note the first read of each machine that answers, as the real worker does. A cluster is not Ready without."""
        harness = self._harness
        report = {"status": {"observed": {"at": to_rfc3339(harness.clock.wall()), "release": __version__}}}
        for name, obj in harness.get("talosmachines").items():
            if harness.live.machines[name].reachable and "observed" not in obj.get("status", {}):
                harness.ask("PATCH", f"{API}/talosmachines/{name}/status", report, media="application/merge-patch+json")

    async def _work(self) -> None:
        while True:
            with contextlib.suppress(GitopsError):
                await self._model.look()
            await asyncio.sleep(LOOK_S)


def known_before(name: str = CLUSTER) -> Tree:
    """The status that the executor applies when it first sees a cluster that has no consent."""
    status = {"cni": {"inheritedConsent": ""}}
    return {"apiVersion": ICHOR_API_VERSION, "kind": "TalosCluster", "metadata": {"name": name}, "status": status}


def first_store(target: str) -> Snapshot:
    """A store with our definitions, the cluster in its old mode, its machines, its Sync and inventory."""
    api = ApiServer(seed=3, now=lambda: BEGIN)

    def send(method: str, path: str, body: Any, *, media: str = "application/json", **query: str) -> Any:
        response = api.handle(Request(method, path, query, {"content-type": media}, json.dumps(body).encode()))
        assert response.code < 300, response.body
        return response.body

    for definition in definitions():
        send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
    api.restore(api.snapshot())
    send("POST", "/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
    before = "replaced" if target == "enabled" else "enabled"
    obj = Git(before, annotated=False).document()
    cluster = send("POST", f"{API}/talosclusters", obj)
    path = f"{API}/talosclusters/{CLUSTER}/status"
    send("PATCH", path, known_before(), media="application/apply-patch+yaml", fieldManager=FIELD_MANAGER_CNI)
    for name, role in (dict.fromkeys(PLANES, "controlplane") | dict.fromkeys(WORKERS, "worker")).items():
        body = {
            "apiVersion": ICHOR_API_VERSION,
            "kind": "TalosMachine",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {"clusterRef": {"name": CLUSTER}, "address": f"{name}.example.net", "role": role},
        }
        send("POST", f"{API}/talosmachines", body)
    ours = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}"
    sync = send(
        "POST",
        f"{ours}/syncs",
        {
            "apiVersion": API_VERSION,
            "kind": "Sync",
            "metadata": {"name": SYNC, "namespace": NAMESPACE},
            "spec": {"sourceRef": {"name": SOURCE}, "serviceAccountName": "applier", "path": "clusters"},
        },
    )
    entry = {
        "group": ICHOR_GROUP,
        "version": "v1alpha1",
        "kind": "TalosCluster",
        "namespace": NAMESPACE,
        "name": CLUSTER,
    }
    owner = {"sync": SYNC, "uid": sync["metadata"]["uid"], "id": f"cluster-uid/{NAMESPACE}/{SOURCE}/{SYNC}"}
    send(
        "POST",
        f"{ours}/inventories",
        {
            "apiVersion": API_VERSION,
            "kind": "Inventory",
            "metadata": {"name": f"{SYNC}-0", "namespace": NAMESPACE},
            "spec": {"owner": owner, "shard": 0, "entries": [{**entry, "uid": cluster["metadata"]["uid"]}]},
        },
    )
    return api.snapshot()


def new_simulation(snapshot: Snapshot, *, target: str, plan: FaultPlan, seed: int) -> TalosClusterSimulation:
    """Build a simulation in the other mode, just before the signed commit."""
    clock = LoopClock()
    api = ApiServer(seed=seed, now=clock.wall)
    api.restore(snapshot)
    before = Mode(target).other
    roles = dict.fromkeys(PLANES, "controlplane") | dict.fromkeys(WORKERS, "worker")
    live = Live(BEGIN, {name: LiveMachine(name, role, before.proxy_state) for name, role in roles.items()})
    live.written = BEGIN - timedelta(days=30)
    live.started = BEGIN - timedelta(days=29)
    if before is Mode.REPLACED:
        live.value, live.agents_run, live.proxy, live.proxy_pods = "true", "replaced", False, 0
    rules = MigrationInvariants(api.store)
    rules.begin()
    return TalosClusterSimulation(api, plan, rules, live, Git(target), clock)


def _plain(cni: Tree) -> Tree:
    known = {name: value for name, value in cni.items() if name != "observedAt"}
    consumed = {name: value for name, value in cni.get("consumedConsent", {}).items() if name != "operationUID"}
    return {**known, "consumedConsent": consumed} if consumed else known
