"""Stands in for both workers on the switches that are only scripted. It writes the status that they would write.

A real upgrade costs about a second, and a large campus needs over a thousand.
"""

import asyncio
import contextlib
import math
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

from gitops_ctl import __version__
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.operational.model import DeviceReading, HostedApps, InstallState, Platform
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.receipt import source_identity_hash
from gitops_ctl.devices.model.reload_window import find_bounds
from gitops_ctl.devices.worker.node.status import NodeObservation, build_failed_observation, build_node_status
from tests.support.devices.campus.system import NAMESPACE
from tests.support.devices.nights.network import RELOAD_S, ScriptedSwitch, SimulatedCampus
from tests.support.devices.upgrades.admission_harness import DEVICES, NODES, ROLLOUTS, UPGRADES
from tests.support.devices.upgrades.prepared import a_receipt

PODS = ("", "pods")
_IDLE_S = 3600.0
_COPY_S = 120.0
_JOURNAL = {"id": "5a0dd3a1-9f0c-4f1e-8f60-0d3ad0f3a6c1", "sequence": 0, "state": "Ready"}


@dataclass
class _Work:
    """What the workers remember of one switch.

    Attributes:
        upgrades: the names of its upgrades.
        active: the one that has begun, which takes its next step at `step_s`.
        reported: what was known when the Node was last written.
    """

    upgrades: set[str] = field(default_factory=set)
    active: str = ""
    step_s: float = math.inf
    reported: tuple = ()


class ScriptedWorkers:
    """Reacts to the store of the API server, and to the time."""

    def __init__(self, campus: SimulatedCampus, store: Any, clock: Any) -> None:
        self._campus = campus
        self._store = store
        self._clock = clock
        self._work = {name: _Work() for name in campus.scripted}
        self._pending: set[str] = set()
        self._changed = asyncio.Event()
        store.listeners.append(self._note_change)

    async def run(self) -> None:
        while self._work:
            now_s = self._clock.boot_s()
            self._pending.update(name for name, work in self._work.items() if work.step_s <= now_s)
            if self._pending:
                for name in sorted(self._pending):
                    self._pending.discard(name)
                    self._serve(name)
                await asyncio.sleep(0.5)
                continue

            self._changed.clear()
            next_s = min(work.step_s for work in self._work.values())
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._changed.wait(), min(_IDLE_S, next_s - now_s))

    def read_again_if_down(self) -> None:
        """Renew the Nodes of the switches that are down. A real worker does that each minute."""
        for name, switch in self._campus.scripted.items():
            if not switch.is_up:
                self._work[name].reported = ()
                self.wake(name)

    def wake(self, *switches: str) -> None:
        self._pending.update(name for name in switches if name in self._work)
        self._changed.set()

    def _note_change(self, change: Any) -> None:
        name = change.key[1]
        if change.collection in (DEVICES, NODES):
            self.wake(name)
        elif change.collection == UPGRADES and (switch := change.last["spec"]["deviceRef"]["name"]) in self._work:
            self._work[switch].upgrades.add(name)
            self.wake(switch)
        elif change.collection == PODS:
            self.wake(*self._work)
        elif change.collection == ROLLOUTS and not get_object(change.old or {}, "status", "frozenPlan"):
            self.read_again_if_down()
            self.wake(*self._work)

    def _serve(self, name: str) -> None:
        device = self._store.get(DEVICES, (NAMESPACE, name))
        if device is None or "status" not in device:
            return

        self._report(name, device)
        for upgrade in sorted(self._work[name].upgrades):
            if obj := self._store.get(UPGRADES, (NAMESPACE, upgrade)):
                self._advance(name, obj, device)
        self._write_node(name, device)

    def _write(self, collection: Any, obj: Any, **fields: Any) -> None:
        if not fields.items() <= obj["status"].items():
            self._store.put(collection, (NAMESPACE, obj["metadata"]["name"]), {**obj, "status": obj["status"] | fields})

    def _find_pod(self, account: str) -> str:
        pod = self._store.get(PODS, (NAMESPACE, f"gitops-ctl-{account}-x"))
        return pod["metadata"]["uid"] if pod else ""

    @property
    def _now(self) -> str:
        return to_rfc3339(self._clock.wall())

    # ---- the device and its Node ----

    def _report(self, name: str, device: Any) -> None:
        """Write what the worker has loaded, the neighbors, and a passed preflight for each plan."""
        status = device["status"]
        revision = get_str(status, "networkWorkerRevision", "desiredRevision")
        pod = self._find_pod("network-management")
        if not (revision and pod):
            return

        report = {"podUID": pod, "observedRevision": revision, "materialValid": True, "journal": _JOURNAL}
        report["release"] = __version__
        fields: dict[str, Any] = {"workerReport": {"loadedAt": self._now, **status.get("workerReport", {}), **report}}
        if (health := status.get("healthObservation")) and "network" not in health:
            neighbors = [{"id": other, "source": "cdp"} for other in self._campus.cables[name]]
            sample = {"observedAt": self._now, "complete": True, "neighbors": neighbors}
            fields["healthObservation"] = {**health, "network": sample}
        if checked := self._list_new_preflights(name, status):
            fields["preflight"] = [*status.get("preflight", []), *checked]
        self._write(DEVICES, device, **fields)

    def _list_new_preflights(self, name: str, status: Any) -> list[Any]:
        known = {item["rolloutUID"] for item in status.get("preflight", [])}
        result = {"result": "Passed", "observedAt": self._now, "runningVersion": self._campus.get_version(name)}
        return [
            {"rolloutUID": rollout["metadata"]["uid"], "planHash": plan_hash, **result}
            for _, rollout in self._store.all(ROLLOUTS)
            if rollout["metadata"]["uid"] not in known
            and (plan_hash := get_str(rollout, "status", "frozenPlan", "hash"))
            and name in rollout["spec"]["plan"]["targets"]["devices"]
            and self._campus.is_reachable(name)
        ]

    def _write_node(self, name: str, device: Any) -> None:
        work = self._work[name]
        node = self._store.get(NODES, ("", name)) or {}
        pod = self._find_pod("app-hosting")
        if not pod or get_str(node, "metadata", "annotations", names.APP_WORKER_POD_UID) != pod:
            work.reported = ()
            return

        answers = self._campus.is_reachable(name)
        revision = get_str(device, "status", "workerRevision", "desiredRevision")
        known = (pod, revision, device["status"].get("topologyProjection"), answers)
        if known == work.reported:
            return

        work.reported = known
        observed = self._observe(name) if answers else build_failed_observation("no connection")
        written: Any = build_node_status(node, observed, revision=revision, now=self._clock.wall())
        annotations = node["metadata"]["annotations"] | written["metadata"]["annotations"]
        metadata = {**node["metadata"], "annotations": annotations}
        self._store.put(NODES, ("", name), {**node, "metadata": metadata, "status": written["status"]})

    def _observe(self, name: str) -> NodeObservation:
        switch = self._campus.scripted[name]
        install = InstallState(running=switch.version)
        return NodeObservation(*map(DeviceReading, (Platform(switch.serial), install, HostedApps())))

    # ---- upgrades ----

    def _advance(self, name: str, obj: Any, device: Any) -> None:
        work = self._work[name]
        status = obj.get("status", {})
        admission = get_str(status, "managerAdmission", "state")
        if "managerInvalidation" in status and status["phase"] == "Prepared":
            self._write(UPGRADES, obj, phase="PreparedInvalidated")
        elif obj["metadata"]["name"] == work.active:
            if work.step_s <= self._clock.boot_s():
                self._end_step(name, obj)
        elif "completionTime" in status:
            return
        elif admission == "Pending" and "workerControl" not in status:
            self._acknowledge(obj, device)
        elif admission == "Granted" and self._may_start(obj):
            self._start(name, obj)

    def _acknowledge(self, obj: Any, device: Any) -> None:
        seen = {
            "observedAdmissionState": "Pending",
            "observedPolicyEpoch": obj["status"]["managerAdmission"]["policyEpoch"],
            "observedControlRevision": obj["status"]["managerControl"]["revision"],
            "observedWorkerConfigRevision": device["status"]["networkWorkerRevision"]["desiredRevision"],
            "effectiveState": "Ready",
            "updatedAt": self._now,
        }
        self._write(UPGRADES, obj, workerControl=seen)

    def _may_start(self, obj: Any) -> bool:
        now = self._clock.wall()
        start, _ = find_bounds(obj["spec"].get("maintenanceWindow", {}), now)
        return names.OVER_BUDGET not in obj["metadata"]["annotations"] and (start or now) <= now

    def _start(self, name: str, obj: Any) -> None:
        switch = self._campus.scripted[name]
        is_copy = obj["spec"]["strategy"] == "PrepareOnly"
        admission = obj["status"]["managerAdmission"]
        claim = {key: admission[key] for key in ("reservationID", "policyEpoch", "controlRevision")}
        claims = [{**claim, "stage": "PrimaryInstall" if is_copy else "PrimaryActivation", "claimedAt": self._now}]
        self._write(UPGRADES, obj, phase="Transferring" if is_copy else "Activating", managedMutationClaims=claims)

        work = self._work[name]
        work.active = obj["metadata"]["name"]
        work.step_s = self._clock.boot_s() + _COPY_S
        if switch.staged != obj["spec"]["targetVersion"]:
            self._campus.note_request(name, "install")
            switch.staged = obj["spec"]["targetVersion"]
        if not is_copy:
            self._reload(name, switch, "activate")

    def _reload(self, name: str, switch: ScriptedSwitch, request: str) -> None:
        """Boot the staged version. The one that ran becomes the staged one."""
        self._campus.note_request(name, request)
        switch.version, switch.staged = switch.staged, switch.version
        switch.is_up = False
        self._work[name].step_s = self._clock.boot_s() + RELOAD_S
        self.wake(*self._campus.cables[name])

    def _end_step(self, name: str, obj: Any) -> None:
        switch = self._campus.scripted[name]
        switch.is_up = True
        if obj["spec"]["strategy"] == "PrepareOnly":
            self._finish(name, obj, phase="Prepared", preparedReceipt=self._build_receipt(name, obj))
        elif self._campus.faulty.get(name) == switch.version:
            self._reload(name, switch, "abort")
        else:
            switch.staged = ""
            self._finish(
                name, obj, phase="Succeeded" if switch.version == obj["spec"]["targetVersion"] else "RolledBack"
            )
            self.wake(*self._campus.cables[name])

    def _finish(self, name: str, obj: Any, **fields: Any) -> None:
        # Only a heartbeat after that time proves the switch healthy.
        ended = to_rfc3339(self._clock.wall() - timedelta(seconds=1))
        settled = {"type": "DeviceMutationSettled", "status": "True", "reason": "OutcomeVerified", "message": ""}
        self._write(
            UPGRADES, obj, completionTime=ended, conditions=[{**settled, "lastTransitionTime": ended}], **fields
        )
        self._work[name] = _Work(self._work[name].upgrades)

    def _build_receipt(self, name: str, obj: Any) -> Any:
        admission = obj["status"]["managerAdmission"]
        source = obj["spec"]["imageSource"]
        return a_receipt(
            {**admission, "deviceName": name},
            admission["planHash"],
            upgradeUID=obj["metadata"]["uid"],
            campaignUID=admission["campaignUID"],
            policyUID=admission["policyUID"],
            deviceGeneration=self._store.get(DEVICES, (NAMESPACE, name))["metadata"]["generation"],
            sourceDigest=f"sha256:{source['sha256']}",
            sourceIdentityHash=source_identity_hash(source),
            targetVersion=obj["spec"]["targetVersion"],
            validatedVersion=obj["spec"]["targetVersion"],
        )
