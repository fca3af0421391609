"""Makes the manager affordable at hundreds of switches, by leaving out copies and routine work.

The run with nine switches takes none of these shortcuts.
"""

import asyncio
from collections.abc import Collection
from functools import partial
from typing import Any

from gitops_ctl.app import controllers
from gitops_ctl.app.fleet_view import ManagedFleet
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.model.names import ROLLOUT_UID_KEY
from gitops_ctl.devices.model.strict_json import StrictReader
from gitops_ctl.devices.model.upgrade import decode_upgrade, find_unused
from gitops_ctl.devices.nodes.lifecycle.plan import health
from gitops_ctl.devices.nodes.lifecycle.reconciler import DeviceReconciler
from gitops_ctl.devices.upgrades import pipeline
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.devices.upgrades.plan import spec
from gitops_ctl.devices.upgrades.reconciler import RolloutReconciler
from gitops_ctl.devices.upgrades.steps import dependencies
from gitops_ctl.kube.client import KubeClient, ObjectListPage
from gitops_ctl.kube.resources import UPGRADE
from tests.doubles.apiserver import metadata, watch
from tests.doubles.apiserver import store as store_module
from tests.doubles.apiserver.patches import merge_patched
from tests.doubles.apiserver.request import body_of
from tests.doubles.apiserver.schema_facts import Fact
from tests.doubles.apiserver.writes import MERGE, Writes
from tests.support.devices.campus.system import NAMESPACE
from tests.support.devices.nights.scripted import PODS
from tests.support.devices.upgrades.admission_harness import DEVICES, NODES, ROLLOUTS, UPGRADES

_COLLECTIONS = {collection[1]: collection for collection in (DEVICES, NODES, ROLLOUTS, UPGRADES)}
_RESYNC_S = 600.0
_EVIDENCE_S = 30 * 24 * 3600


class Shortcuts:
    """Patches the product and the API server. `scripted` has the switches that no real worker serves."""

    def __init__(self, api: Any, scripted: Collection[str], patch: Any) -> None:
        self._api = api
        self._store = api.store
        self._scripted = scripted
        self._patch = patch
        self._decode_upgrade = Fact(decode_upgrade, most=4000)

    def take(self) -> None:
        self._read_without_copies()
        self._write_without_copies()
        self._decode_once()
        self._hide_scripted_from_workers()
        self._keep_evidence_fresh()
        self._reconcile_rollouts_less_often()
        self._leave_healthy_devices_alone()

    def _get(self, collection: Any, name: str) -> Any:
        return self._store.get(collection, ("" if collection == NODES else NAMESPACE, name))

    def _list_upgrades(self, rollout_uid: str) -> list[Any]:
        stored = self._store.objects.get(UPGRADES, {}).values()
        return [obj for obj in stored if rollout_uid in ("", obj["metadata"]["labels"][ROLLOUT_UID_KEY])]

    def _read_without_copies(self) -> None:
        find = KubeClient.find
        list_all = KubeClient.list_all

        async def find_stored(client: KubeClient, path: str, **options: Any) -> Any:
            *_, plural, name = path.split("/")
            if options or plural not in _COLLECTIONS:
                return await find(client, path, **options)
            return self._get(_COLLECTIONS[plural], name)

        async def list_stored(client: KubeClient, path: str, **options: Any) -> Any:
            if path != UPGRADE.path(NAMESPACE):
                return await list_all(client, path, **options)
            return ObjectListPage(self._list_upgrades(options.get("label_selector", "").partition("=")[2]), "")

        self._patch(KubeClient, "find", find_stored)
        self._patch(KubeClient, "list_all", list_stored)
        self._patch(watch, "presented", lambda _resource, obj: obj)

    def _write_without_copies(self) -> None:
        """A patch of a status still has its precondition, but gets no defaults and no record of its owner."""
        patch_fully = Writes.patch

        def patch_status(writes: Writes, call: Any) -> Any:
            collection = call.resource.collection
            is_plain = call.status and call.request.media_type == MERGE and collection in _COLLECTIONS.values()
            live = self._get(collection, call.target.name) if is_plain else None
            if live is None:
                return patch_fully(writes, call)

            body: Any = body_of(call.request)
            metadata.check_version({"metadata": body.get("metadata", {})}, live, subject=call.subject)
            status = merge_patched(live.get("status"), body["status"])
            if status == live.get("status"):
                return 200, live
            return 200, self._store.put(
                collection, (call.target.namespace, call.target.name), {**live, "status": status}
            )

        self._patch(Writes, "patch", patch_status)
        self._patch(store_module, "copied", lambda obj: {**obj, "metadata": dict(obj["metadata"])})

    def _decode_once(self) -> None:
        read = ManagedFleet.read
        known: dict[Any, Any] = {}

        def read_once(fleet: ManagedFleet, key: Any) -> Any:
            device = fleet._caches.devices.cache.get(key)
            node = fleet._caches.nodes.cache.get(key._replace(namespace=""))
            if key not in known or known[key][0] is not device or known[key][1] is not node:
                known[key] = device, node, read(fleet, key)
            return known[key][2]

        self._patch(ManagedFleet, "read", read_once)
        self._patch(pipeline, "decode_upgrade", self._decode_upgrade)
        self._patch(dependencies, "decode_upgrade", self._decode_upgrade)
        self._patch(dependencies, "parse_frozen_rollout", Fact(dependencies.parse_frozen_rollout, most=10))

    def _hide_scripted_from_workers(self) -> None:
        open_watch = self._api.open_watch

        def is_served(obj: Any) -> bool:
            return (get_str(obj, "spec", "deviceRef", "name") or obj["metadata"]["name"]) not in self._scripted

        def open_narrow_watch(request: Any) -> Any:
            opened = open_watch(request)
            if "device-worker" in request.headers["user-agent"] and opened.resource.collection in (DEVICES, UPGRADES):
                opened.matches = is_served
            return opened

        self._patch(self._api, "open_watch", open_narrow_watch)

    def _keep_evidence_fresh(self) -> None:
        """Let the proof that a switch is healthy last until something changes, so that it needs no heartbeats."""
        read_int = StrictReader.read_int
        get_int = spec.get_int

        def read_policy_number(reader: StrictReader, name: str, *bounds: int, **options: int) -> int:
            value = read_int(reader, name, *bounds, **options)
            return _EVIDENCE_S if name == "healthFreshnessSeconds" else value

        def get_plan_number(obj: Any, *path: str, **options: int) -> int:
            return _EVIDENCE_S if path == ("maxObservationAgeSeconds",) else get_int(obj, *path, **options)

        self._patch(StrictReader, "read_int", read_policy_number)
        self._patch(spec, "get_int", get_plan_number)
        self._patch(health, "freshness_limit", lambda *_limits: _EVIDENCE_S)

    def _reconcile_rollouts_less_often(self) -> None:
        """Let a reconcile take time, in which changes collect. Leave a cancelled rollout alone once it holds no image."""
        reconcile = RolloutReconciler.reconcile

        async def reconcile_slowly(reconciler: RolloutReconciler, key: Any) -> Any:
            await asyncio.sleep(3)
            obj = self._get(ROLLOUTS, key.name) or {}
            if get_str(obj, "status", "phase") == "Cancelled" and "deletionTimestamp" not in obj["metadata"]:
                upgrades = self._list_upgrades(obj["metadata"]["uid"])
                if not find_unused(list(map(self._decode_upgrade, upgrades))):
                    return None
            return await reconcile(reconciler, key)

        self._patch(RolloutReconciler, "reconcile", reconcile_slowly)
        self._patch(controllers, "RolloutIntervals", partial(RolloutIntervals, resync_s=_RESYNC_S))

    def _leave_healthy_devices_alone(self) -> None:
        """During an upgrade, reconcile a scripted switch that is ready only for news of its Node or the workers."""
        reconcile = DeviceReconciler.reconcile

        async def reconcile_if_needed(reconciler: DeviceReconciler, key: Any) -> Any:
            if key.name in self._scripted and self._is_upgrading() and self._is_up_to_date(key.name):
                return None
            return await reconcile(reconciler, key)

        self._patch(DeviceReconciler, "reconcile", reconcile_if_needed)

    def _is_upgrading(self) -> bool:
        phases = (get_str(obj, "status", "phase") for obj in self._store.objects.get(ROLLOUTS, {}).values())
        return any(phase in ("Executing", "Soaking", "Paused", "Failed") for phase in phases)

    def _is_up_to_date(self, name: str) -> bool:
        status = self._get(DEVICES, name).get("status", {})
        ready = get_condition((self._get(NODES, name) or {}).get("status", {}), "Ready") or {}
        heartbeat = get_str(status, "healthObservation", "nodeReadyHeartbeatTime")
        bound = {get_str(status, field, "podUID") for field in ("workerRevision", "networkWorkerRevision")}
        pods = {pod["metadata"]["uid"] for _, pod in self._store.all(PODS)}
        return status.get("phase") == "Ready" and heartbeat == ready.get("lastHeartbeatTime") and bound == pods
