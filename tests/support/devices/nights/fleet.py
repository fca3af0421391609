"""The manager's rollouts on a campus of hundreds of switches, turn by turn.

The plans come from the code of `gitops-ctl upgrade`, and the reconciler, the ledger and the rules for the cabling are the
product's. The workers follow a script, and Git is left out, because the real ones cost a second for each upgrade.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from gitops_ctl.api.names import ANNOTATION_MODEL
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.cabling import build_cabling
from gitops_ctl.devices.config.plan.pace import DEFAULT_DEVICES_AT_ONCE, compute_limit
from gitops_ctl.devices.config.plan.reloads import ReloadRules
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.names import ROLLOUT_FINALIZER
from gitops_ctl.devices.model.neighbors import Announcement
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.model.reload_window import find_bounds
from gitops_ctl.devices.model.upgrade import decode_upgrade, find_unused
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.devices.upgrades.explain.spec_blocks import LiveRollout, build_cancel, build_resume
from gitops_ctl.devices.upgrades.explain.standing import decide_standing, describe_next_step
from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record
from gitops_ctl.devices.upgrades.plan.fleet_scan import DeviceVersions
from gitops_ctl.devices.upgrades.plan.outlook_text import describe_outlook
from gitops_ctl.devices.upgrades.reconciler import RolloutDependencies, RolloutReconciler
from gitops_ctl.kube.client import ObjectListPage
from gitops_ctl.workflows.upgrade.document import UpgradeSettings, build_plan
from gitops_ctl.workflows.upgrade.image import SoftwareImage
from gitops_ctl.workflows.upgrade.targets import FleetFacts, choose_targets
from tests.doubles.apiserver.schema_facts import Fact
from tests.support.devices.nights.layout import CampusLayout
from tests.support.devices.upgrades.admission_harness import (
    CONFIG_MAPS,
    DEVICES,
    NODES,
    ROLLOUTS,
    SYSTEM,
    UPGRADES,
    AdmissionHarness,
)
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.planning import NAMESPACE, REVISION, SHA256, device, node, rollout
from tests.support.devices.upgrades.prepared import URL, a_receipt

OLD, NEW = "17.15.01", "17.15.04"
TURN = timedelta(seconds=150)
_RELOAD = timedelta(minutes=20)
_COPY = timedelta(minutes=10)
_EVIDENCE_S = 3600
_COLLECTIONS = {collection[1]: collection for collection in (DEVICES, NODES, ROLLOUTS, UPGRADES)}
_decode_device = Fact(decode_device, most=2000)


def _key(name: str) -> NamespacedName:
    return NamespacedName(NAMESPACE, name)


class LargeFleet(AdmissionHarness):
    """The cluster, the switches and the scripted workers.

    Attributes:
        off: the switches without power.
        dying, faulty: switches that lose power in their reload, or return from it to their old version.
        writing: the switches on which a configuration change is under way.
        requests: how often each rollout has sent each request to each switch.
        reloads: the time and the switch of each reload.
    """

    def __init__(self, size: int) -> None:
        super().__init__(1, policy={"is_default": True, "healthFreshnessSeconds": _EVIDENCE_S})
        for collection, key in (
            (ROLLOUTS, (NAMESPACE, "spring")),
            (DEVICES, (NAMESPACE, "edge-1")),
            (NODES, ("", "edge-1")),
        ):
            self.api.store.remove(collection, key)
        self.api.now = self.clock.wall

        self.layout = CampusLayout(size)
        self.versions = dict.fromkeys(self.layout.cables, OLD)
        self.off: set[str] = set()
        self.dying: set[str] = set()
        self.faulty: set[str] = set()
        self.writing: set[str] = set()
        self.requests: Counter[tuple[str, str, str]] = Counter()
        self.reloads: list[tuple[datetime, str]] = []
        self.violations: list[str] = []
        self.names: list[str] = []
        self._open: list[str] = []
        self._scan: Any = None
        self._ends: dict[str, datetime] = {}
        self._reloading: set[str] = set()
        self._read_at = self.now

        for name in self.layout.cables:
            self._add_switch(name)
        places = {
            _key(name): DeviceState(neighbors=frozenset(map(Announcement, neighbors)))
            for name, neighbors in self.layout.cables.items()
        }
        self.cabling = ReloadRules(build_cabling(places, {}))

    def _add_switch(self, name: str) -> None:
        model = self.layout.get_model(name)
        obj: Any = device(name, cohort=model[:5].lower())
        obj["metadata"]["annotations"] = {ANNOTATION_MODEL: model}
        self.put(DEVICES, obj)
        self.put(NODES, node(obj))

    @property
    def now(self) -> datetime:
        return self.clock.wall()

    def _get(self, collection: tuple[str, str], name: str) -> Any:
        return self.api.store.get(collection, ("" if collection == NODES else NAMESPACE, name))

    # ---- people ----

    async def request(self, version: str, settings: UpgradeSettings) -> str:
        """Plan the switches that need a version, and approve that plan. Return what the approver is told."""
        image = SoftwareImage(Path("image.bin"), 1, SHA256, version, "cat9k", is_complete=True)
        policy = parse_policy_record(self.get_object(CONFIG_MAPS, "topology-policy", SYSTEM))
        facts = FleetFacts(self.cabling, self.versions, self.off, policy)
        devices = [_decode_device(self._get(DEVICES, name)) for name in self.versions]
        choice = choose_targets(devices, image, named=(), canaries=(), facts=facts)
        at_once = compute_limit(DEFAULT_DEVICES_AT_ONCE, len(devices))

        plan: Any = build_plan(image, replace(choice, at_once=at_once), replace(settings, url=URL))
        plan["health"]["maxObservationAgeSeconds"] = _EVIDENCE_S
        name = f"upgrade-{len(self.names) + 1}"
        obj = rollout(**plan)
        obj["metadata"] |= {"name": name, "uid": f"{name}-uid", "finalizers": [ROLLOUT_FINALIZER]}
        self.names.append(name)
        self._open.append(name)
        self._report_health(self.versions)
        self.publish(obj)
        self.change(ROLLOUTS, name, "status", "approval", to=None)
        await self._reconcile()

        frozen = self.get_frozen_rollout(name)
        approval = {"planHash": frozen.plan_hash, "acceptedDown": list(frozen.down_devices)}
        self._sign("approval", approval | {"approvedBy": "approver", "approvedAt": to_rfc3339(self.now)})
        return "\n".join(describe_outlook(frozen))

    def control(self, *, cancels: bool) -> None:
        """Cancel the newest upgrade, or let it go on after its canaries."""
        live = self._get(ROLLOUTS, self.names[-1])
        block = (build_cancel if cancels else build_resume)(LiveRollout(live, ()), live["spec"], reason="")
        self._sign("control", {**block, "requestedBy": "engineer", "requestedAt": to_rfc3339(self.now)})

    def _sign(self, field: str, block: Any) -> None:
        obj = self.get_object(ROLLOUTS, self.names[-1])
        obj["spec"][field] = block
        obj["metadata"]["generation"] += 1
        self.put(ROLLOUTS, obj)

    def summarize(self) -> Any:
        return rollout_summary(self._get(ROLLOUTS, self.names[-1]), {})

    @property
    def standing(self) -> str:
        return decide_standing(self.summarize())

    @property
    def is_soaking(self) -> bool:
        return any(item["phase"] == "Soaking" for item in self.summarize()["devices"])

    @property
    def next_step(self) -> str:
        return describe_next_step(self.summarize())

    def list_canaries(self) -> list[str]:
        return [target.device_name for target in self.get_frozen_rollout(self.names[-1]).targets if not target.wave]

    # ---- time ----

    def skip_to(self, hour: int) -> None:
        time = self.now.replace(hour=hour, minute=0, second=0, microsecond=0)
        self.clock.now_s += (time - self.now) % timedelta(days=1) / timedelta(seconds=1)

    async def take_turn(self) -> bool:
        """Let the workers and the manager do what is due, and some time pass. Return True if a switch is at work."""
        self.clock.now_s += TURN.total_seconds()
        if (self.now - self._read_at).total_seconds() > _EVIDENCE_S * 0.8:
            self._read_at = self.now
            self._report_health(self.versions)

        self._work()
        await self._reconcile()
        if self._work():  # an admission was acknowledged, and is granted now
            await self._reconcile()
            self._work()
        return bool(self._ends)

    # ---- the manager ----

    async def _reconcile(self) -> None:
        async def authorize(obj: Any) -> RolloutAuthorization:
            spec = obj["spec"]
            blocks = (("control", "control"), ("approval", "approve"))
            return RolloutAuthorization(
                *(GitBlock(declared=spec.get(field, {}), introduced=by(verb)) for field, verb in blocks)
            )

        self._scan = None
        async with self.client() as client:
            self._read_without_copies(client)
            steps = replace(self.ports(client), is_held_by_writes=self._is_held_by_writes)
            planning: Any = None  # each plan is frozen
            reconciler = RolloutReconciler(
                RolloutDependencies(steps, planning, authorize, lambda *_: None, lambda: None)
            )
            self._open = list(filter(self._is_open, self._open))
            for name in self._open:
                await reconciler.reconcile(_key(name))
        self.api.audit.clear()
        self.api.store.compact()

    def _is_open(self, name: str) -> bool:
        """An earlier rollout is left alone once it has given up its images."""
        return name == self.names[-1] or bool(find_unused(list(map(decode_upgrade, self._list_upgrades(name)))))

    def _list_upgrades(self, name: str = "") -> Iterator[Any]:
        stored = self.api.store.objects.get(UPGRADES, {}).values()
        return (obj for obj in stored if name in ("", obj["metadata"]["ownerReferences"][0]["name"]))

    def _read_without_copies(self, client: Any) -> None:
        """Hand out the stored objects. Encoding hundreds of upgrades for each read would take most of the time."""
        find = client.find
        list_all = client.list_all

        async def find_stored(path: str) -> Any:
            *_, plural, name = path.split("/")
            return self._get(_COLLECTIONS[plural], name) if plural in _COLLECTIONS else await find(path)

        async def list_stored(path: str, *, label_selector: str = "") -> Any:
            if not path.endswith(UPGRADES[1]):
                return await list_all(path)
            return ObjectListPage(list(self._list_upgrades(label_selector.partition("=")[2].removesuffix("-uid"))), "")

        client.find = find_stored
        client.list_all = list_stored

    def _is_held_by_writes(self, device: NamespacedName) -> bool:
        return bool(self.writing) and not self.cabling.may_reload(device, set(map(_key, self.writing)))

    def _seen_device(self, key: NamespacedName) -> Any:
        return _decode_device(self._get(DEVICES, key.name))

    def _fleet(self, policy: Any, ages: Any) -> Any:
        """Scan once in a reconcile. No switch goes down during one."""

        def read(key: NamespacedName) -> Any:
            return self._seen_device(key), decode_node(self._get(NODES, key.name))

        if self._scan is not None:
            return self._scan

        devices = self.api.store.objects[DEVICES]
        nodes = self.api.store.objects[NODES]
        versions = [
            DeviceVersions(
                NamespacedName(*key),
                ("d", obj["metadata"]["resourceVersion"], "n", nodes["", key[1]]["metadata"]["resourceVersion"]),
            )
            for key, obj in devices.items()
        ]
        busy = set(map(_key, self.writing))
        self._scan = self.memo.scan(versions, read, policy=policy, now=self.now, max_ages=ages, busy=busy)
        return self._scan

    # ---- the workers ----

    def is_up(self, name: str) -> bool:
        return name not in self.off and name not in self._reloading

    def _report_health(self, names: Any) -> None:
        for name in names:
            self.heal(name)
            seen = self.get_object(NODES, name, "")
            seen["status"]["conditions"][0]["status"] = str(self.is_up(name))
            self.put(NODES, seen)

    def _work(self) -> bool:
        """Take the next step of each upgrade. Return True if there was any."""
        version = self.api.store.version
        for obj in list(self._list_upgrades()):
            status = obj.get("status", {})
            admission = status.get("managerAdmission", {})
            if "managerInvalidation" in status and status["phase"] == "Prepared":
                self._write(obj, phase="PreparedInvalidated")
            elif obj["metadata"]["name"] in self._ends:
                self._end_if_due(obj)
            elif "completionTime" in status:
                continue
            elif admission.get("state") == "Pending" and "workerControl" not in status:
                self._acknowledge(obj)
            elif admission.get("state") == "Granted" and self._may_start(obj):
                self._start(obj)
        return self.api.store.version != version

    def _write(self, obj: Any, **fields: Any) -> None:
        self.put(UPGRADES, {**obj, "status": {**obj["status"], **fields}})

    def _acknowledge(self, obj: Any) -> None:
        seen = {
            "observedAdmissionState": "Pending",
            "observedPolicyEpoch": 1,
            "observedControlRevision": obj["status"]["managerControl"]["revision"],
            "observedWorkerConfigRevision": REVISION,
            "effectiveState": "Ready",
            "updatedAt": to_rfc3339(self.now),
        }
        self._write(obj, workerControl=seen)

    def _may_start(self, obj: Any) -> bool:
        start, _ = find_bounds(obj["spec"].get("maintenanceWindow", {}), self.now)
        return "topology.cisco.vk/over-budget" not in obj["metadata"]["annotations"] and (start or self.now) <= self.now

    def _start(self, obj: Any) -> None:
        name = obj["spec"]["deviceRef"]["name"]
        is_copy = obj["spec"]["strategy"] == "PrepareOnly"
        stage = "PrimaryInstall" if is_copy else "PrimaryActivation"
        admission = obj["status"]["managerAdmission"]
        claim = {field: admission[field] for field in ("reservationID", "policyEpoch", "controlRevision")}
        claims = [{**claim, "stage": stage, "claimedAt": to_rfc3339(self.now)}]
        self._write(obj, phase="Transferring" if is_copy else "Activating", managedMutationClaims=claims)
        self.requests[admission["campaignUID"], name, stage] += 1
        self._ends[obj["metadata"]["name"]] = self.now + (_COPY if is_copy else _RELOAD)
        if is_copy:
            return

        self.violations += self.layout.list_violations(
            name, lambda other: self.is_up(other) and other not in self.writing
        )
        self.reloads.append((self.now, name))
        self._reloading.add(name)
        self._report_health([name])
        if name in self.faulty:
            self._ends[obj["metadata"]["name"]] += _RELOAD
        if name in self.dying:
            self.off.add(name)
            self._ends[obj["metadata"]["name"]] = self.now + timedelta(seconds=obj["spec"]["rebootTimeoutSeconds"])

    def _end_if_due(self, obj: Any) -> None:
        name = obj["spec"]["deviceRef"]["name"]
        if self._ends[obj["metadata"]["name"]] > self.now:
            return
        del self._ends[obj["metadata"]["name"]]
        self._reloading.discard(name)

        ended = to_rfc3339(self.now - timedelta(seconds=1))
        settled = {"type": "DeviceMutationSettled", "status": "True", "reason": "OutcomeVerified", "message": ""}
        outcome = {"completionTime": ended, "conditions": [{**settled, "lastTransitionTime": ended}]}
        if obj["spec"]["strategy"] == "PrepareOnly":
            self._write(obj, phase="Prepared", preparedReceipt=self._build_receipt(obj), **outcome)
        elif name in self.off:
            self._write(obj, phase="RebootTimeout", completionTime=ended)
        elif name in self.faulty:
            self._write(obj, phase="RolledBack", **outcome)
        else:
            self.versions[name] = obj["spec"]["targetVersion"]
            self._write(obj, phase="Succeeded", **outcome)
        self._report_health([name])

    def _build_receipt(self, obj: Any) -> Any:
        admission = obj["status"]["managerAdmission"]
        name = obj["spec"]["deviceRef"]["name"]
        return a_receipt(
            {**admission, "deviceName": name},
            admission["planHash"],
            upgradeUID=obj["metadata"]["uid"],
            campaignUID=admission["campaignUID"],
            targetVersion=obj["spec"]["targetVersion"],
            validatedVersion=obj["spec"]["targetVersion"],
        )
