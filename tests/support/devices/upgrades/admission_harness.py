"""A healthy fleet and an approved rollout on the in-memory API server, for the admission and settlement steps.

Every write of the manager can fail. The actions of workers, administrators and the topology controller are written
directly to the store.
"""

import asyncio
import itertools
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import replace
from functools import lru_cache
from typing import Any

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.identity import device_identity_hash
from gitops_ctl.devices.model.ledger.codec import Ledger, decode_ledger, encode_ledger
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.upgrades.blockers import Blocker
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import Activation, UpgradePlan
from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScanner
from gitops_ctl.devices.upgrades.plan.freeze import FrozenPlan, freeze
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.admission import admit
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.grant import grant
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver import ApiServer
from tests.doubles.apiserver.api import Snapshot
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.apiserver.schema_facts import Fact
from tests.doubles.apiserver.structure import copied
from tests.doubles.peer_crds import install
from tests.support.clocks import JumpingClock
from tests.support.devices.model.ledger_harness import Faults
from tests.support.devices.upgrades.planning import (
    NAMESPACE,
    NOW,
    REVISION,
    ago,
    device,
    given,
    node,
    policy_map,
    rollout,
)
from tests.support.kube.verbs import WRITE_VERBS

SYSTEM = "topology-system"
CONFIG_MAPS, NODES, PODS = ("", "configmaps"), ("", "nodes"), ("", "pods")
DEVICES = ("cisco.vk", "ciscodevices")
ROLLOUTS, UPGRADES = ("ops.cisco.vk", "iosxesoftwarerollouts"), ("ops.cisco.vk", "iosxesoftwareupgrades")
ACCOUNTS = {
    "topology.cisco.vk/app-hosting-service-account": "app-hosting",
    "topology.cisco.vk/network-management-service-account": "network-management",
    "topology.cisco.vk/config-lease-namespace": "",
}
INTERFACE = "TwentyFiveGigE1/0/1"
GATED = {
    "maxObservationAgeSeconds": 300,
    "network": {"enabled": True, "requireCompleteEvidence": True, "requiredInterfaces": [INTERFACE]},
}
"""`health` of a plan with a network gate."""
_parse_rollout = Fact(lambda stored: parse_frozen_rollout(copied(stored)), most=100)


def a_sample(**changes: Any) -> dict[str, Any]:
    """What the worker of `edge-1` saw of the network, 20 s ago."""
    sample: dict[str, Any] = {
        "workerPodUID": "pod-uid",
        "collectionStartedAt": ago(20),
        "collectionEndedAt": ago(15),
        "sampleSequence": 7,
        "observedAt": ago(15),
        "complete": True,
        "producerRevision": REVISION,
        "deviceIdentityHash": device_identity_hash("foc-edge-1-uid"),
        "interfaces": [{"name": INTERFACE, "operUp": True}],
        "neighbors": [],
    }
    return {**sample, **changes}


@lru_cache
def first_store() -> Snapshot:
    """A server with the definitions and namespaces, and nothing else."""
    api = ApiServer(seed=11, lag=0)
    crds: list[Any] = [build_crd(kind) for kind in (CiscoDevice, IOSXESoftwareRollout, IOSXESoftwareUpgrade)]
    install(api, crds)
    for name in (SYSTEM, NAMESPACE):
        api.store.put(("", "namespaces"), ("", name), _object("v1", "Namespace", "", name))
    return api.snapshot()


def _object(version: str, kind: str, namespace: str, name: str, **members: Any) -> dict[str, Any]:
    meta = {"name": name, "uid": f"{name}-object", **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": version, "kind": kind, "metadata": meta, **members}


class HeldBack:
    """A delayed write: its inputs have been read, but it has not reached the server.

    Attributes:
        reached: the client stands before it.
        go: lets it leave.
    """

    def __init__(self, write: int) -> None:
        self.reached, self.go = asyncio.Event(), asyncio.Event()
        self._left = write

    def hold(self, client: KubeClient) -> None:
        exchange: Any = client._transport
        send = exchange._send_once

        async def once(call: ApiRequest, authorization: str) -> bytes:
            if call.verb in WRITE_VERBS:
                self._left -= 1
                if self._left == 0:
                    self.reached.set()
                    await self.go.wait()
            response: bytes = await send(call, authorization)
            return response

        exchange._send_once = once


class AdmissionHarness:
    """A cluster with the rollout `spring` over `edge-1` to `edge-<count>`. The first device is the canary.

    Attributes:
        faults: of the manager's writes.
        unseen: the informers have not seen the fleet.
    """

    def __init__(
        self,
        count: int = 3,
        *,
        policy: Mapping[str, Any] | None = None,
        samples: Mapping[str, Any] | None = None,
        **plan: Any,
    ) -> None:
        self.api = ApiServer(seed=11, lag=0)
        self.api.restore(first_store())
        self.clock = JumpingClock()
        self.clock.wall_offset = NOW - self.clock.wall()
        self.faults, self.unseen = Faults(), False
        self.cabling: Any = None
        self._held: HeldBack | None = None
        self.memo, self.secrets = FleetScanner(), dict[str, SourceSecret]()
        self._ids = itertools.count(1)
        text = encode_ledger(Ledger(uid="ledger-uid"))
        ledger = _object("v1", "ConfigMap", SYSTEM, "topology-ledger", data={"ledger.json": text})
        ledger["metadata"]["uid"] = "ledger-uid"
        self.put(CONFIG_MAPS, ledger)
        self.write_policy(**(policy or {}))
        for number in range(1, count + 1):
            self.add_device(f"edge-{number}", zone="ab"[number % 2])
        for name, sample in (samples or {}).items():
            self.accept(name, sample)
        self.publish(rollout(**plan))

    # ---- what others do ----

    def put(self, collection: tuple[str, str], obj: Mapping[str, Any]) -> Any:
        meta = obj["metadata"]
        return self.api.store.put(collection, (meta.get("namespace", ""), meta["name"]), obj)

    def get_object(self, collection: tuple[str, str], name: str, namespace: str = NAMESPACE) -> Any:
        return copied(self.api.store.get(collection, (namespace, name)))

    def change(self, collection: tuple[str, str], name: str, *path: str, to: Any, namespace: str = NAMESPACE) -> None:
        """Set one field of a stored object; None removes it."""
        obj = inner = self.get_object(collection, name, namespace)
        for step in path[:-1]:
            inner = inner.setdefault(step, {})
        if to is None:
            inner.pop(path[-1], None)
        else:
            inner[path[-1]] = to
        self.put(collection, obj)

    def write_policy(self, **changes: Any) -> None:
        obj: Any = policy_map(**changes)
        obj["metadata"]["annotations"] |= ACCOUNTS
        self.put(CONFIG_MAPS, obj)

    def add_device(self, name: str, **more: Any) -> None:
        obj: Any = device(name, **more)
        self.put(DEVICES, obj)
        self.put(NODES, node(obj))

    def accept(self, name: str, sample: Mapping[str, Any]) -> None:
        """The worker collected a sample of the network, and the manager accepted it."""
        obj = self.get_object(DEVICES, name)
        obj["status"]["healthObservation"] |= {"network": sample, "acceptedNetwork": sample}
        self.put(DEVICES, obj)

    def publish(self, obj: Any) -> None:
        """The planner freezes the plan, a person approves it, and the workers did their preflight."""
        trees = [item for _, item in self.api.store.all(DEVICES)]
        record = parse_policy_record(self.get_object(CONFIG_MAPS, "topology-policy", SYSTEM))
        nodes = {name: decode_node(item) for (_, name), item in self.api.store.all(NODES)}
        frozen = freeze(replace(given(trees, policy=record, plan=obj), nodes=nodes, now=self.clock.wall()))
        assert isinstance(frozen, FrozenPlan), frozen
        status = {
            "phase": "Executing",
            "frozenPlan": frozen.to_json(created_at=NOW),
            "effectivePolicy": {"epoch": 1, "policy": frozen.snapshot.to_json(), "updatedAt": ago(0)},
            "approval": {"planHash": frozen.hash, "valid": True, "reason": "ExactPlanApproved", "validatedAt": ago(0)},
        }
        self.put(ROLLOUTS, {**obj, "status": status})
        for target in frozen.targets:
            entry = {
                "rolloutUID": obj["metadata"]["uid"],
                "planHash": frozen.hash,
                "observedAt": ago(10),
                "workerPodUID": "pod-uid",
                "workerRevision": REVISION,
                "result": "Passed",
                "checks": [],
            }
            self.change(DEVICES, target.device_name, "status", "preflight", to=[entry])

    def pod(self, name: str, node_name: str, phase: str = "Running") -> None:
        obj = _object("v1", "Pod", NAMESPACE, name, spec={"nodeName": node_name}, status={"phase": phase})
        self.put(PODS, obj)

    def acknowledge(self, name: str = "edge-1", state: str = "Pending", **changes: Any) -> None:
        """Acknowledge the upgrade's admission and control, as the worker would."""
        upgrade = self.upgrade(name)
        seen = {
            "observedAdmissionState": state,
            "observedPolicyEpoch": upgrade["status"]["managerAdmission"]["policyEpoch"],
            "observedControlRevision": upgrade["status"]["managerControl"]["revision"],
            "observedWorkerConfigRevision": REVISION,
            "effectiveState": "Ready",
            "updatedAt": ago(0),
        }
        self.change(UPGRADES, upgrade["metadata"]["name"], "status", "workerControl", to={**seen, **changes})

    def claim(self, name: str = "edge-1", stage: str = "PrimaryInstall") -> None:
        """The worker claims a stage."""
        upgrade = self.upgrade(name)
        admission = upgrade["status"]["managerAdmission"]
        claim = {
            "stage": stage,
            "reservationID": admission["reservationID"],
            "policyEpoch": admission["policyEpoch"],
            "controlRevision": admission["controlRevision"],
            "claimedAt": to_rfc3339(self.clock.wall()),
        }
        claims = [*upgrade["status"].get("managedMutationClaims", []), claim]
        self.change(UPGRADES, upgrade["metadata"]["name"], "status", "managedMutationClaims", to=claims)

    def finish(self, name: str = "edge-1", phase: str = "Succeeded", *, settled: bool = True) -> None:
        """The worker ends the upgrade."""
        upgrade = self.upgrade(name)
        status = {**upgrade["status"], "phase": phase, "completionTime": to_rfc3339(self.clock.wall())}
        if settled:
            status["conditions"] = [_build_settled(self.clock)]
        self.put(UPGRADES, {**upgrade, "status": status})

    def heal(self, name: str = "edge-1") -> None:
        """New evidence of health, seen now."""
        now = to_rfc3339(self.clock.wall())
        obj, seen = self.get_object(DEVICES, name), self.get_object(NODES, name, "")
        observation = obj["status"]["healthObservation"]
        observation |= {"observedAt": now, "nodeReadyHeartbeatTime": now}
        for item in observation["conditionObservations"]:
            item["observedAt"] = now
        for item in seen["status"]["conditions"]:
            item["lastHeartbeatTime"] = now
        self.put(DEVICES, obj)
        self.put(NODES, seen)

    # ---- the manager ----

    def client(self) -> KubeClient:
        """The client of one process; the first one after `held_back` waits before its write."""
        client = direct_client(self.api, component="manager", clock=self.clock, point=self.faults.point)
        held, self._held = self._held, None
        if held is not None:
            held.hold(client)
        return client

    @asynccontextmanager
    async def held_back(self, write: int) -> AsyncIterator[HeldBack]:
        """The next client stops before its write of that number until the test lets it go."""
        self._held = HeldBack(write)
        yield self._held

    def ports(self, client: KubeClient) -> StepDependencies:
        async def secrets(_rollout: FrozenRollout) -> Mapping[str, SourceSecret]:
            return self.secrets

        steps = StepDependencies(
            client, self.clock, lambda: f"{next(self._ids):032x}", self._fleet, secrets, self._seen_device
        )
        return steps if self.cabling is None else replace(steps, read_cabling=lambda: self.cabling)

    def _seen_device(self, key: NamespacedName) -> Device | None:
        obj = self.api.store.get(DEVICES, (key.namespace, key.name))
        return None if obj is None else decode_device(obj)

    def _fleet(self, policy: Any, ages: Any) -> Any:
        if self.unseen:
            return None
        devices = tuple(decode_device(obj) for _, obj in self.api.store.all(DEVICES))
        nodes = {item.name: item for item in (decode_node(obj) for _, obj in self.api.store.all(NODES))}
        return self.memo.scan_objects(devices, nodes, policy=policy, now=self.clock.wall(), max_ages=ages)

    def reborn(self) -> None:
        """Another process takes over: nothing is remembered, and nothing fails."""
        self.faults, self.memo = Faults(), FleetScanner()

    def get_frozen_rollout(self, name: str = "spring") -> FrozenRollout:
        stored = self.api.store.get(ROLLOUTS, (NAMESPACE, name))
        result = None if stored is None else _parse_rollout(stored)
        assert result is not None
        return result

    def target(self, name: str = "edge-1") -> FrozenTarget:
        return next(target for target in self.get_frozen_rollout().targets if target.device_name == name)

    def plan(self, name: str = "edge-1", activation: Activation | None = None) -> UpgradePlan:
        return UpgradePlan(
            self.get_frozen_rollout(),
            self.target(name),
            service_account_username(NAMESPACE, "network-management"),
            activation,
        )

    # ---- what is there ----

    @property
    def ledger(self) -> Ledger:
        return decode_ledger(
            self.get_object(CONFIG_MAPS, "topology-ledger", SYSTEM)["data"]["ledger.json"], "ledger-uid"
        )

    def lock(self, name: str = "edge-1") -> Any:
        return self.get_object(DEVICES, name)["status"].get("topologyLock")

    def upgrade(self, name: str = "edge-1") -> Any:
        """The upgrade of a device as it is stored; None without one."""
        return self.get_object(UPGRADES, self.target(name).child_name)

    def admission(self, name: str = "edge-1") -> Any:
        upgrade = self.upgrade(name)
        return {} if upgrade is None else upgrade.get("status", {}).get("managerAdmission", {})

    def states(self) -> list[str]:
        return [str(record.state) for record in self.ledger.reservations]


def _build_settled(clock: JumpingClock) -> dict[str, str]:
    now = to_rfc3339(clock.wall())
    return {
        "type": "DeviceMutationSettled",
        "status": "True",
        "reason": "OutcomeVerified",
        "message": "",
        "lastTransitionTime": now,
    }


async def admitting(harness: AdmissionHarness, name: str = "edge-1", *, begun: FrozenRollout | None = None) -> Any:
    """One try to admit a target."""
    async with harness.client() as client:
        return await admit(harness.ports(client), begun or harness.get_frozen_rollout(), harness.target(name))


async def granting(harness: AdmissionHarness, name: str = "edge-1", *, begun: FrozenRollout | None = None) -> Any:
    """One try to grant an upgrade."""
    target = harness.target(name)
    async with harness.client() as client:
        return await grant(
            harness.ports(client), begun or harness.get_frozen_rollout(), target, upgrade_name=target.child_name
        )


async def granted(harness: AdmissionHarness, name: str = "edge-1") -> None:
    """Admit a target, let its worker agree, and grant it."""
    assert not isinstance(await admitting(harness, name), Blocker)
    harness.acknowledge(name)
    response = await granting(harness, name)
    assert not isinstance(response, Blocker), response


def assert_consistent(harness: AdmissionHarness) -> None:
    """What holds between any two requests: no record without its lock, no grant without its record, no chassis twice."""
    records = harness.ledger.reservations
    assert len({record.physical_id for record in records}) == len(records)
    for record in records:
        lock = harness.lock(record.device_uid.removesuffix("-uid"))
        assert lock is not None
        assert (lock["reservationID"], lock["acquisitionID"]) == (record.id, record.topology_lock_id)
    for _, upgrade in harness.api.store.all(UPGRADES):
        admission = upgrade.get("status", {}).get("managerAdmission", {})
        if admission.get("state") == "Granted":
            record = harness.ledger.get(admission["reservationID"])
            assert record is not None
            assert record.child_uid == upgrade["metadata"]["uid"]
            assert record.topology_lock_id == admission["topologyLockID"]
