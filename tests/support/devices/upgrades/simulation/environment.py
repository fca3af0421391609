"""Simulate rollouts with a manager, a worker and switches that take turns on the in-memory API server.

A round is one reconcile of the manager, one worker step per device, and an idle phase in which time passes, health is
reported, maintenance is acknowledged and users act. The whole state is checkpointed between turns, so a run can start
at the turn of its fault.
"""

import asyncio
import hashlib
import uuid
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import msgspec

from gitops_ctl.core.errors import GitopsError, InternalError, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.access.journal.records import ClaimKey, JournalClaim
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import mutation_lease_name
from gitops_ctl.devices.nodes.lifecycle.leases import DesiredLease, build_lease
from gitops_ctl.devices.nodes.lifecycle.plan.maintenance import MaintenanceInputs, get_upgrade_ref, plan_maintenance
from gitops_ctl.devices.upgrades.evaluate.authorization import RolloutAuthorization
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScanner
from gitops_ctl.devices.upgrades.reconciler import RolloutDependencies, RolloutReconciler
from gitops_ctl.lab.simulators.iosxe.state import new_device
from tests.doubles.apiserver.api import Snapshot
from tests.doubles.gnoi import MemorySwitch
from tests.support.clocks import GatedClock
from tests.support.devices.upgrades.admission_harness import (
    CONFIG_MAPS,
    DEVICES,
    NODES,
    ROLLOUTS,
    UPGRADES,
    AdmissionHarness,
)
from tests.support.devices.upgrades.planning import NAMESPACE, rollout, source
from tests.support.devices.upgrades.simulation.faults import SERVER, At, Effect, Event, Process
from tests.support.devices.upgrades.simulation.invariants import RolloutInvariants
from tests.support.devices.upgrades.simulation.operators import ACTIONS, Operators
from tests.support.devices.upgrades.simulation.worker import ACCOUNT, NEW, OLD, POD, POLL_S, Worker, image
from tests.support.simulation.faults import Crash

LEASES = ("coordination.k8s.io", "leases")
WORKLOADS = (("", "pods"), ("apps", "deployments"), ("policy", "poddisruptionbudgets"))
ROUND_S = 20.0
RESTS_S = (ROUND_S, 60.0, 620.0, 1240.0, 2000.0, 4000.0, 620.0)
"""By the number of rounds in which nothing was written: together they pass every deadline of an upgrade, and the timer of a switch."""
MOST_ROUNDS = 120


@dataclass(frozen=True)
class Checkpoint:
    """The state of the simulation between two turns."""

    store: Snapshot
    switches: Mapping[str, bytes]
    journal_id: str
    claims: Mapping[ClaimKey, JournalClaim]
    sights: Mapping[str, tuple[object, float]]
    away_until_s: Mapping[str, float]
    persons: Mapping[str, Any]
    invariants: Mapping[str, Any]
    now_s: float
    turn: int
    ids: int
    quiet: int

    @property
    def fingerprint(self) -> bytes:
        """Equal for simulations that have the same future. Only the policy's resourceVersion is kept across turns."""
        objects = [
            obj if name == "topology-policy" else _without_version(obj)
            for collection in (CONFIG_MAPS, DEVICES, NODES, LEASES, ROLLOUTS, UPGRADES, *WORKLOADS)
            for (_, name), obj in sorted(self.store.objects.get(collection, {}).items())
        ]
        rest = repr([value for name, value in vars(self).items() if name != "store"])
        return hashlib.sha256(msgspec.json.encode([objects, rest], order="sorted")).digest()


def _without_version(obj: Any) -> Any:
    return {**obj, "metadata": {**obj["metadata"], "resourceVersion": "", "managedFields": []}}


def _plan_of(version: str) -> dict[str, Any]:
    sources = [source(url=f"https://images.example.net/{version}.bin")]
    return {
        "targetVersion": ".".join(version.split(".")[:3]),
        "image": {"sha256": image(version).sha256, "imageFamily": "cat9k", "sources": sources},
        "health": {"maxObservationAgeSeconds": 300, "canarySoakSeconds": 1, "waveSoakSeconds": 1},
    }


class RolloutSimulation(AdmissionHarness):
    """One cluster.

    Attributes:
        events: what is yet to happen, in its order.
        points: those that were passed.
        under_way: writes that reach the server late, with the moment of their arrival.
        away_until_s: of the server and of switches that do not answer.
        quiet: rests since the last write.
    """

    def __init__(
        self, count: int = 2, *, layout: str = "single", decides: bool = False, gnoi: bool = True, **plan: Any
    ) -> None:
        super().__init__(count, **_plan_of(NEW) | plan)
        self.uses_gnoi = gnoi
        # Nothing polls during a transfer, because transfers finish immediately.
        self.clock = GatedClock(self.clock, poll_s=POLL_S)
        self.api.now = self.clock.wall
        self.api.restore(self.api.snapshot())
        self.api.store.new_uid = self.new_uuid  # type: ignore[method-assign]
        self.turn = self.quiet = self._ids_given = self._index = 0
        self.switches = {f"edge-{number}": self._switch(f"edge-{number}", layout) for number in range(1, count + 1)}
        self.campaigns = ["spring"]
        self.events: list[Event] = []
        self.points: list[At] = []
        self.at_point: Callable[[At], None] = lambda _: None
        self.under_way: list[tuple[float, Effect[Any]]] = []
        self.away_until_s: dict[str, float] = {}
        self.log: list[str] = []
        self.persons, self.invariants = Operators(self, decides=decides), RolloutInvariants(self)
        self.worker = Worker(self, "journal-id", {})
        self.is_frozen = False
        self.api.store.listeners.append(self._written)

    def _switch(self, name: str, layout: str) -> MemorySwitch:
        """A switch, with what the manager's topology controller has made for its worker."""
        device, node = self.get_object(DEVICES, name), self.get_object(NODES, name, "")
        node["metadata"]["annotations"] |= {names.NETWORK_WORKER_POD_NAME: POD, names.NETWORK_WORKER_POD_UID: "pod-uid"}
        self.put(NODES, node)
        desired = DesiredLease(NAMESPACE, mutation_lease_name(NAMESPACE, name), names.LEASE_MUTATION, ACCOUNT)
        lease: Any = build_lease(desired, device, node)
        self.put(LEASES, {**lease, "metadata": {**lease["metadata"], "uid": self.new_uuid()}})
        state = new_device(device["spec"]["physicalIdentity"], version=OLD, supervisors=1 if layout == "single" else 2)
        return MemorySwitch(state, now=lambda: self.clock.wall().timestamp(), rebootS=15.0, layout=layout)

    def set_switch(self, name: str, **settings: Any) -> RolloutSimulation:
        """Change how a switch behaves: SETTINGS of gitops_ctl/lab/simulators/gnoi/switch.py."""
        with self.switches[name].change() as device:
            device["gnoi"] |= settings
        return self

    def add_rollout(self, name: str, version: str, **plan: Any) -> RolloutSimulation:
        """Another rollout is frozen and approved; it does not pause after its canaries."""
        obj = rollout(**_plan_of(version), pauseAfterCanary=False, **plan)
        obj["metadata"] |= {"name": name, "uid": f"{name}-uid"}
        self.publish(obj)
        self.campaigns.append(name)
        return self

    def _written(self, _change: object) -> None:
        self.quiet = 0

    def _new_id(self) -> str:
        self._ids_given += 1
        return f"{self._ids_given:032x}"

    def new_uuid(self) -> str:
        return str(uuid.UUID(self._new_id(), version=4))

    # ---- points ----

    def pass_by(self, process: Process, peer: str, verb: str, subject: str) -> str:
        """Note a point; the kind of what happens there, empty for nothing."""
        if self.is_frozen:
            return ""
        at = At(self.turn, self._index, process.actor, peer, verb, subject, process.in_flight)
        self._index += 1
        self.points.append(at)
        self.at_point(at)
        return self.events.pop(0).kind if self.events and self.events[0].at == at else ""

    def is_away(self, peer: str) -> bool:
        return self.clock.now_s < self.away_until_s.get(peer, 0.0)

    async def others_go_on(self, rounds: int, *, with_manager: bool) -> None:
        """Whose turn it is stands still; the others have whole rounds."""
        others = [name for name in (*self.switches, "rest") if name != self._actor]
        await self._meanwhile((["manager", *others] if with_manager else others) * rounds)

    async def act(self, action: str, *, at_once: bool) -> None:
        """A person does something; `at_once`: a manager has done what follows before the turn goes on."""
        await ACTIONS[action](self.persons)
        await self._meanwhile(["manager"] * 2 if at_once else [])

    async def _meanwhile(self, actors: list[str]) -> None:
        self.is_frozen = True
        for actor in actors:
            self.quiet = 0
            await self._turn_of(actor)
        self.is_frozen = False

    # ---- turns ----

    @property
    def _actor(self) -> str:
        actors = ("manager", *self.switches, "rest")
        return actors[self.turn % len(actors)]

    async def take_turn(self) -> None:
        """The next one in the round takes its turn."""
        self._index = 0
        await self._turn_of(self._actor)
        self.turn += 1
        self.invariants.after_turn()

    async def _turn_of(self, actor: str) -> None:
        if actor == "rest":
            await self._rest()
        elif actor == "manager":
            await self._manage()
        else:
            for duty in self.worker.duties(actor):
                await self._guarded(duty)
            if self.worker.process.dead:
                self.worker = Worker(self, self.worker.journal.id, self.worker.journal.claims)

    async def _manage(self) -> None:
        """Reconcile each rollout in a process without cached state."""

        async def authority(obj: JsonObject) -> RolloutAuthorization:
            return self.persons.authority(NamespacedName.from_object(obj).name)

        process = Process(self, "manager")
        planning: Any = None  # every plan is frozen
        steps = replace(self.ports(process.client), new_id=self._new_id)
        controller = RolloutReconciler(RolloutDependencies(steps, planning, authority, lambda *_: None, lambda: None))
        before = asyncio.all_tasks()
        for name in self.campaigns:
            await self._guarded(partial(controller.reconcile, NamespacedName(NAMESPACE, name)))
        if left := asyncio.all_tasks() - before:
            await asyncio.wait(left)

    async def _guarded(self, work: Effect[Any]) -> None:
        """Failures are retried in the next round. A bug, or a write that the server rejects as invalid, fails the run."""
        try:
            await work()
        except (GitopsError, Crash) as error:
            self.log.append(f"turn {self.turn}: {error!r}")
            self.invariants.require(not isinstance(error, InternalError | Refused), repr(error))
            self.quiet = 0

    async def _rest(self) -> None:
        """Time goes on, the more the longer nothing happened; then everybody else does what is due."""
        is_waiting = self.under_way or self.persons.will_resume
        quiet = 0 if is_waiting or self.away_until_s else self.quiet
        self.clock.now_s += (5 * ROUND_S if self.away_until_s else RESTS_S[quiet]) - self.clock.now_s % ROUND_S
        self.away_until_s = {peer: until_s for peer, until_s in self.away_until_s.items() if self.is_away(peer)}
        if self.is_away(SERVER):
            return
        for name in filter(self.answers, self.switches):
            self.heal(name)
        self.quiet = quiet + 1
        while self.under_way and self.under_way[0][0] <= self.clock.now_s:
            await self._guarded(self.under_way.pop(0)[1])
        for name in self.switches:
            self._acknowledge(name)
        self.api.collect()
        await self.persons.rest()

    def _acknowledge(self, name: str) -> None:
        """The maintenance session, as the manager's topology controller plans it."""
        device, lease = self.stored(DEVICES, name), self.lease(name)
        if "nodeIdentity" not in device["status"]:
            return  # a handoff has released the device

        operation = get_upgrade_ref(device, lease)
        upgrade = None if operation is None else self.stored(UPGRADES, operation.name)
        node = {"node_name": name, "node_uid": device["status"]["nodeIdentity"]["nodeUID"], "guarded": True}
        step = plan_maintenance(
            MaintenanceInputs(device=device, lease=lease, upgrade=upgrade, now=self.clock.wall(), **node)
        )
        if step.session is not None:
            self.change(DEVICES, name, "status", "maintenanceSession", to=step.session)

    async def finish(self, *, until: Callable[[], bool] = lambda: False) -> None:
        """Take turns until nothing happens any more, however long one waits; `until` is asked before each turn.

        Raises:
            LawBroken: also when that is never so.
        """
        for _ in range(MOST_ROUNDS * (len(self.switches) + 2)):
            if until() or (self._is_still and not await self.persons.step_in()):
                return
            await self.take_turn()
        self.invariants.require(False, f"no end after {MOST_ROUNDS} rounds")

    @property
    def _is_still(self) -> bool:
        """Whether a whole round changed nothing: after the longest rest, or after any when nothing is left that time could change."""
        if self._actor != "rest" or not self.quiet or self.under_way or self.away_until_s or self.persons.will_resume:
            return False
        return self.quiet >= len(RESTS_S) or (self.quiet > 1 and self.invariants.is_idle)

    # ---- what is there ----

    def stored(self, collection: tuple[str, str], name: str) -> Any:
        """An object of the namespace, not to be changed; None when it is not there."""
        return self.api.store.get(collection, (NAMESPACE, name))

    def lease(self, device: str) -> Any:
        return self.stored(LEASES, mutation_lease_name(NAMESPACE, device))

    def upgrades(self, device: str = "") -> list[Any]:
        """Those of one device, or all."""
        return [
            upgrade
            for _, upgrade in self.api.store.all(UPGRADES)
            if device in ("", upgrade["spec"]["deviceRef"]["name"])
        ]

    def answers(self, device: str) -> bool:
        return not self.is_away(device) and not self.switches[device].read()["downUntil"]

    @property
    def rollout(self) -> Any:
        """The first rollout; None once it is gone."""
        return self.stored(ROLLOUTS, "spring")

    @property
    def status(self) -> Any:
        return (self.rollout or {}).get("status", {})

    # ---- checkpoints ----

    @property
    def has_checkpoint(self) -> bool:
        """Whether a checkpoint would have everything: no event is due, no write under way, no answer in the hands of the worker."""
        return not (self.events or self.under_way or self.worker.answers)

    def checkpoint(self) -> Checkpoint:
        """Everything that a run goes on from."""
        return Checkpoint(
            store=self.api.snapshot(),
            switches={name: item._text for name, item in self.switches.items()},
            journal_id=self.worker.journal.id,
            claims=self.worker.journal.claims,
            sights=dict(self.worker.sights),
            away_until_s=dict(self.away_until_s),
            persons=self.persons.memory(),
            invariants=self.invariants.memory(),
            now_s=self.clock.now_s,
            turn=self.turn,
            ids=self._ids_given,
            quiet=self.quiet,
        )

    def go_back(self, to: Checkpoint) -> None:
        """Be as it was then."""
        store = self.api.store
        store.objects = {collection: dict(result) for collection, result in to.store.objects.items()}
        store.version = to.store.version
        store.random.seed(store.version)
        store.compact()
        self.api.deletion._collected = -1  # versions come a second time
        for name, text in to.switches.items():
            self.switches[name]._text = text
        self.clock.now_s, self.turn, self._ids_given, self.quiet = to.now_s, to.turn, to.ids, to.quiet
        self.memo, self.away_until_s, self.is_frozen = FleetScanner(), dict(to.away_until_s), False
        self.events, self.points, self.under_way, self.log, self.api.audit = [], [], [], [], []
        self.worker = Worker(self, to.journal_id, to.claims)
        self.worker.sights.update(to.sights)
        self.persons.remember(to.persons)
        self.invariants.remember(to.invariants)
