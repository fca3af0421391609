"""A simulated rollout beside the real reconcilers of worker accounts and handoffs.

The network worker is the real executor. It loses the API server with its account or a binding, and the switches with its
Pod. Kubernetes' controllers take one step in each rest, so a Pod is seen terminating, gone and replaced in separate rounds.
"""

import json
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from itertools import pairwise
from types import SimpleNamespace
from typing import Any

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import NODE_MARKER, REQUEST, HandoffPhase, get_handoff_phase
from gitops_ctl.devices.model.lease import get_holder
from gitops_ctl.devices.model.names import HOLDER_ROTATION
from gitops_ctl.devices.nodes.cached import trim_device, trim_lease
from gitops_ctl.devices.nodes.deployments.audit import GRANTS
from gitops_ctl.devices.nodes.deployments.plan import ACCOUNT_EPOCH
from gitops_ctl.devices.nodes.deployments.reconciler import WorkersReconciler
from gitops_ctl.devices.nodes.lifecycle.handoff import DeviceHandoff
from gitops_ctl.devices.nodes.lifecycle.plan.node import is_guarded
from gitops_ctl.devices.nodes.lifecycle.plan.taints import GUARD
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.nodes.settlement import awaits_outcome
from tests.doubles.apiserver.request import Request, target_of
from tests.support.devices.upgrades.admission_harness import DEVICES, NODES
from tests.support.devices.upgrades.planning import NAMESPACE
from tests.support.devices.upgrades.simulation.environment import LEASES, RolloutSimulation
from tests.support.devices.upgrades.simulation.faults import SERVER, At, Event, Process
from tests.support.devices.upgrades.simulation.invariants import RolloutInvariants
from tests.support.devices.upgrades.simulation.scenarios import Scenario
from tests.support.devices.upgrades.simulation.search import End, Search
from tests.support.devices.upgrades.simulation.worker import Worker
from tests.support.simulation.faults import Crash
from tests.support.simulation.loop import run_virtually

_RBAC = "rbac.authorization.k8s.io"
ACCOUNTS, PODS, BINDINGS = ("", "serviceaccounts"), ("", "pods"), (_RBAC, "rolebindings")
DEPLOYMENTS, REPLICA_SETS = ("apps", "deployments"), ("apps", "replicasets")
_ACCESS = (ACCOUNTS, BINDINGS, (_RBAC, "clusterrolebindings"), (_RBAC, "roles"), REPLICA_SETS)
NETWORK, APP, DEVICE, EPOCH = "network-management", "app-hosting", "edge-1", "current"
NEW_EPOCH, EXPOSE, HANDOFF = "new epoch", "expose", "request a handoff"
_NEXT_OWNER, _LATER = "NextOwner", "2099-01-01T00:00:00Z"
ACTIVATING_TURN = 12
"""The switch has got its activation, whose outcome is not known yet."""
_TOKEN_OF = "example.net/token-of"
_POLICY = SimpleNamespace(
    app_hosting_account=APP, network_management_account=NETWORK, config_lease_namespace="", health_freshness_s=300
)


def _ignore(*_: object) -> None:
    """For Events and leadership."""


class IdentitySimulation(RolloutSimulation):
    """One switch, whose Node somebody else has cordoned.

    Attributes:
        trigger: one of the three actions, and the turn before which it happens.
        own_points: the points of the reconcilers under test, from all runs.
    """

    def __init__(self, trigger: tuple[str, int] = ("", -1), **plan: Any) -> None:
        super().__init__(1, **plan)
        self.trigger, self.own_points = trigger, set[At]()
        self.change(NODES, DEVICE, "spec", "unschedulable", to=True, namespace="")
        self.change(DEVICES, DEVICE, "metadata", "finalizers", to=[names.DEVICE_FINALIZER])
        self.is_frozen = True
        run_virtually(self._reconcile_workers(Process(self, "manager")))
        self._run_controllers()
        self.is_frozen = False
        self.invariants: IdentityInvariants = IdentityInvariants(self)
        dispatch = self.api._dispatch
        self.api._dispatch = lambda request: self.invariants.before_request(request) or dispatch(request)  # type: ignore[method-assign]

    # ---- what users do ----

    async def act(self, action: str, *, at_once: bool) -> None:
        self._do(action)
        if at_once:
            await self._meanwhile(["manager", "rest"] * 3 if action == HANDOFF else ["manager"])

    def _do(self, action: str) -> None:
        self.invariants.action, self.invariants.old_account = action, self.get_uid(NETWORK)
        if action == NEW_EPOCH:
            for account in (NETWORK, APP):
                self.change(ACCOUNTS, account, "metadata", "annotations", ACCOUNT_EPOCH, to=None)
        elif action == EXPOSE:
            binding = self.stored(BINDINGS, NETWORK)
            metadata = {"name": "debug", "namespace": NAMESPACE, "uid": self.new_uuid()}
            self.put(BINDINGS, {**binding, "metadata": metadata, "roleRef": {**binding["roleRef"], "name": "edit"}})
        else:
            request = {REQUEST: self.node["metadata"]["uid"]}
            self.change(DEVICES, DEVICE, "metadata", "annotations", to=request)

    async def take_turn(self) -> None:
        if self.turn == self.trigger[1]:
            self._do(self.trigger[0])
        await super().take_turn()

    async def finish(self, *, until: Callable[[], bool] = lambda: False) -> None:
        stops: list[bool] = []
        await super().finish(until=lambda: bool(stops.append(until())) or stops[-1])  # type: ignore[func-returns-value]
        if not stops[-1]:
            self.invariants.at_end()

    # ---- the manager ----

    async def _manage(self) -> None:
        """The reconcilers under test run after that of rollouts, but before it while another process stands still."""
        is_first = self.is_frozen
        if is_first:
            await self._reconcile()
        await super()._manage()
        if not is_first:
            await self._reconcile()

    async def _reconcile(self) -> None:
        first, process = len(self.points), Process(self, "manager")
        if self.invariants.action == HANDOFF:
            handoff = DeviceHandoff(process.client, emit=_ignore, require_leader=_ignore)
            await self._guarded(partial(handoff.advance, self.stored(DEVICES, DEVICE)))
        elif self.invariants.action:
            await self._guarded(partial(self._reconcile_workers, process, quarantine=self.invariants.action == EXPOSE))
        self.own_points.update(self.points[first:])

    async def _reconcile_workers(self, process: Process, *, quarantine: bool = False) -> None:
        """Run the reconciler with caches that read the store."""
        store, key = self.api.store, NamespacedName(NAMESPACE, DEVICE)
        caches = SimpleNamespace(
            usable=True,
            list_config_secrets=lambda _: (),
            find_undoable_commit=lambda _: "",
            source_secrets=lambda _: ("login",),
            may_have_apps=lambda _: False,
            devices=SimpleNamespace(cache={key: trim_device(self.stored(DEVICES, DEVICE))}),
            packed_default=SimpleNamespace(cache={}),
            deployments=SimpleNamespace(cache={NamespacedName(*at): obj for at, obj in store.all(DEPLOYMENTS)}),
            find_fenced_leases=lambda _: [
                NamespacedName(*at) for at, obj in store.all(LEASES) if trim_lease(obj).is_fenced
            ],
        )
        deps: Any = SimpleNamespace(
            client=process.client,
            caches=caches,
            workers=SimpleNamespace(set_quarantine=_ignore),
            emit=_ignore,
            require_leader=_ignore,
            policy=lambda: _POLICY,
            epoch=lambda: EPOCH,
            options=ManagedTopologyOptions(worker_image="gitops-ctl:test", quarantine=quarantine),
        )
        await WorkersReconciler(deps).reconcile(NamespacedName(NAMESPACE, ""))

    # ---- the worker ----

    @property
    def _has_access(self) -> bool:
        pod = self.stored(PODS, NETWORK)
        is_bound = all(self.stored(BINDINGS, name) for name in (NETWORK, f"{NETWORK}-leases"))
        return is_bound and pod is not None and pod["metadata"]["annotations"][_TOKEN_OF] == self.get_uid(NETWORK)

    def pass_by(self, process: Process, peer: str, verb: str, subject: str) -> str:
        if process.actor == "worker" and peer == SERVER and not self._has_access:
            process.dead = True
            raise Crash
        return super().pass_by(process, peer, verb, subject)

    async def _turn_of(self, actor: str) -> None:
        if actor != DEVICE or self._has_access:
            await super()._turn_of(actor)

    # ---- Kubernetes ----

    async def _rest(self) -> None:
        if not self.is_away(SERVER):
            self._run_controllers()
            if self.phase is HandoffPhase.PREPARING and not is_guarded(self.node):
                self.change(NODES, DEVICE, "spec", "taints", to=[GUARD.to_json()], namespace="")
            if self.phase is HandoffPhase.SHARED_WRITER_PENDING:
                ready = {"type": "Ready", "status": "True", "reason": _NEXT_OWNER, "lastHeartbeatTime": _LATER}
                self.change(NODES, DEVICE, "status", "conditions", to=[ready], namespace="")
        await super()._rest()

    def heal(self, name: str, *args: Any, **options: Any) -> None:
        if not self.phase:
            super().heal(name, *args, **options)

    def _run_controllers(self) -> None:
        for account in (NETWORK, APP):
            deployment, pod = self.stored(DEPLOYMENTS, account), self.stored(PODS, account)
            if pod is not None and "deletionTimestamp" in pod["metadata"]:
                self.api.store.remove(PODS, (NAMESPACE, account), pod)
                if account == NETWORK:
                    self.worker.process.dead = True
                    self.worker = Worker(self, self.worker.journal.id, self.worker.journal.claims)
            elif pod is None and deployment and "deletionTimestamp" not in deployment["metadata"]:
                self._start_pod(account, deployment)

    def _start_pod(self, account: str, deployment: Any) -> None:
        def build(kind: str, name: str, owner: Any, **metadata: Any) -> dict[str, Any]:
            named = {field: owner["metadata"][field] for field in ("name", "uid")}
            reference = {"apiVersion": "apps/v1", "kind": owner["kind"], "controller": True, **named}
            own = {"name": name, "namespace": NAMESPACE, "uid": self.new_uuid(), "ownerReferences": [reference]}
            return {"apiVersion": "v1" if kind == "Pod" else "apps/v1", "kind": kind, "metadata": own | metadata}

        replicas, template = build("ReplicaSet", f"{account}-1", deployment), deployment["spec"]["template"]
        self.put(REPLICA_SETS, replicas)
        # The finalizer stands for the grace period.
        marks = {"annotations": {_TOKEN_OF: self.get_uid(account)}, "finalizers": ["example.net/kubelet"]}
        pod = build("Pod", account, replicas, labels=template["metadata"]["labels"], **marks)
        self.put(PODS, {**pod, "spec": {**template["spec"], "nodeName": "server-1"}})

    # ---- what is there ----

    def lease(self, device: str) -> Any:
        """Stand in for the Lease of a released device, so that every invariant can read its holder."""
        return super().lease(device) or {"spec": {}}

    def get_uid(self, account: str) -> str:
        return str((self.stored(ACCOUNTS, account) or {}).get("metadata", {}).get("uid", ""))

    @property
    def node(self) -> Any:
        return self.api.store.get(NODES, ("", DEVICE))

    @property
    def phase(self) -> HandoffPhase:
        return get_handoff_phase(self.stored(DEVICES, DEVICE))


class IdentityInvariants(RolloutInvariants):
    """Holds beside those of every rollout, of which one is that no mutation is sent twice.

    Attributes:
        action: what a user did, if anything.
        old_account: the UID of the network account at that time.
    """

    _harness: IdentitySimulation

    def memory(self) -> Mapping[str, Any]:
        """The access objects are here because the fingerprint of a checkpoint does not cover them."""
        store = self._harness.api.store
        access = [
            (key, obj["metadata"]["uid"], obj["metadata"].get("annotations"))
            for kind in _ACCESS
            for key, obj in sorted(store.objects.get(kind, {}).items())
        ]
        return {**super().memory(), "action": self.action, "old_account": self.old_account, "access": access}

    def remember(self, memory: Mapping[str, Any]) -> None:
        super().remember(memory)
        self.action: str = memory.get("action", "")
        self.old_account: str = memory.get("old_account", "")
        self._phase = self._harness.phase

    def before_request(self, request: Request) -> None:
        if request.method != "DELETE":
            return
        harness, target, options = self._harness, target_of(request.path), json.loads(request.body)
        self.require("uid" in options.get("preconditions", {}), f"{request.path} is deleted by name")
        self.require("gracePeriodSeconds" not in options, f"{request.path} is deleted by force")
        self.require(target.plural not in ("nodes", "pods", "persistentvolumeclaims"), f"{request.path} is deleted")
        live = harness.get_object((target.group, target.plural), target.name, target.namespace)
        takes_effect = live and live["metadata"]["uid"] == options["preconditions"]["uid"]
        if takes_effect and self.action == NEW_EPOCH and NETWORK in target.name:
            holder = get_holder(harness.lease(DEVICE))
            is_settled = holder in ("", HOLDER_ROTATION) and not any(map(awaits_outcome, harness.upgrades()))
            self.require(is_settled, f"{request.path} is revoked during a mutation")

    def after_write(self, actor: str) -> None:
        super().after_write(actor)
        harness, phases = self._harness, list(HandoffPhase)
        self.require(harness.node["spec"].get("unschedulable"), "the foreign cordon is removed")
        for account in (NETWORK, APP):
            pod, uid = harness.stored(PODS, account), harness.get_uid(account)
            is_own = pod is None or uid in ("", pod["metadata"]["annotations"][_TOKEN_OF])
            self.require(is_own, f"{account} exists again beside a Pod of its predecessor")
        self.require(phases.index(harness.phase) >= phases.index(self._phase), "the handoff went back")
        self._phase = harness.phase
        if harness.phase:
            self.require(DEVICE not in self.held, "a rollout holds a device that is being released")
        if harness.phase is HandoffPhase.COMPLETE:
            reasons = [item.get("reason") for item in harness.node["status"]["conditions"]]
            self.require(_NEXT_OWNER in reasons, "the handoff is complete without a next owner")
        if harness.phase.is_released:
            self.require(
                not list(harness.api.store.all(LEASES)) and is_guarded(harness.node), "a released device is usable"
            )

    def before_mutation(self, device: str, stages: set[str]) -> None:
        self.require(not self._harness.phase.is_released, "a released device is changed")
        super().before_mutation(device, stages)

    @property
    def has_sent(self) -> bool:
        return bool(self._sent)

    def at_end(self) -> None:
        harness = self._harness
        if self.action == HANDOFF:
            marks, device = harness.node["metadata"]["annotations"], harness.stored(DEVICES, DEVICE)
            self.require(harness.phase is HandoffPhase.COMPLETE, f"the handoff ends in {harness.phase!r}")
            self.require(NODE_MARKER in marks and names.DEVICE_UID not in marks, "the Node is still bound")
            self.require(not device["metadata"].get("finalizers"), "the finalizer is left")
        elif self.action:
            self.require(harness.get_uid(NETWORK) not in ("", self.old_account), "the account was not replaced")
            self.require(harness._has_access and harness.stored(PODS, APP), "a worker is missing")
            self.require(not harness.stored(BINDINGS, "debug"), "the foreign binding is left")
            self.require(get_holder(harness.lease(DEVICE)) != HOLDER_ROTATION, "the Lease is left fenced")
            for account in (NETWORK, APP):
                marks = harness.stored(ACCOUNTS, account)["metadata"]["annotations"]
                record = {GRANTS: marks.get(GRANTS)} if self.action == EXPOSE else {}  # only there is quarantine on
                self.require(marks == {ACCOUNT_EPOCH: EPOCH, **record}, f"{account} ends with {marks}")


class IdentitySearch(Search):
    """The runs of one scenario, with the ends that an action may cause."""

    harness: IdentitySimulation

    def list_own_points(self) -> list[At]:
        """The points of the reconcilers under test, in the turns in which they write and in the first turn."""
        own = [at for at in self.points if at in self.harness.own_points]
        turns = {own[0].turn, *(at.turn for at in own if at.is_write)}
        return [at for at in own if at.turn in turns]

    def _may_end(self, end: End, events: Sequence[Event]) -> bool:
        invariants = self.harness.invariants
        if invariants.action == HANDOFF and not invariants.has_sent:
            return not end.held  # the device left before the rollout took it
        # A quarantine cuts off a mutation from the write of its claim on, which is the point before the journal's record.
        cut = {at for at, following in pairwise(self.points) if at.in_flight or following.verb == "claimed"}
        is_cut = any(event.kind.startswith(EXPOSE) and event.at in cut for event in events)
        return super()._may_end(end, events) or (is_cut and end.phase == "Failed" and not end.held)


def build_search(name: str, trigger: tuple[str, int] = ("", -1)) -> IdentitySearch:
    """Return the search of a rollout that succeeds."""
    return IdentitySearch(Scenario(name, partial(IdentitySimulation, trigger), "Succeeded", ("Succeeded",)))


def assert_sound(search: IdentitySearch, events: Sequence[Event]) -> None:
    """Run each event, and print the number of runs."""
    assert events
    wrong = search.wrong(events, search.run)
    print(f"{search.scenario.name}: {len(events)} runs at {len({event.at for event in events})} points")
    assert not wrong, f"{len(wrong)} runs:\n" + "\n\n".join(wrong[:10])
