"""Informers of the managed topology controller.

Without a fleet policy or devices, only those two kinds are watched. Secrets are watched by metadata only, and only in
namespaces that have devices.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping
from datetime import datetime
from typing import Any, Final

from gitops_ctl.api.names import PACKED_DEFAULT
from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName, get_resource_version
from gitops_ctl.core.json_value import JsonObject, get_int, get_object
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import device_key
from gitops_ctl.devices.nodes.cached import (
    CachedDevice,
    CachedDeviceNode,
    CachedLease,
    CachedUpgrade,
    SecretVersions,
    trim_device,
    trim_lease,
    trim_node,
    trim_upgrade,
)
from gitops_ctl.devices.nodes.deployments.audit import list_account_subjects
from gitops_ctl.devices.nodes.deployments.plan import OWNED
from gitops_ctl.devices.nodes.lifecycle.plan.health import EvidenceNeeds, parse_evidence_needs
from gitops_ctl.devices.nodes.lifecycle.plan.identity import IdentityClaim
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import (
    CLUSTER_ROLE_BINDING,
    CONFIG_MAP,
    DAEMON_SET,
    DEPLOYMENT,
    DEVICE,
    LEASE,
    NODE,
    POD,
    ROLE_BINDING,
    ROLLOUT,
    SECRET,
    SERVICE_ACCOUNT,
    UPGRADE,
    Resource,
)
from gitops_ctl.kube.runtime.cache import CacheChange, CacheEntry
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming

BY_CLAIM: Final = "claim"
BY_DEVICE: Final = "device"
BY_FENCE: Final = "fence"
BY_SECRET: Final = "named secret"  # noqa: S105  an index
_DEVICE_PAGE_SIZE: Final = 100
"""A device with network samples takes 50 KiB or more, and a process keeps the memory of its largest page."""
_RELIST_POLL_S: Final = 0.1
_OWNED: Final = ",".join(f"{key}={value}" for key, value in OWNED.items())


class TopologyCaches:
    """One informer per kind, and one Secret informer per namespace with devices."""

    def __init__(
        self, client: KubeClient, *, options: ManagedTopologyOptions, timing: InformerTiming | None = None
    ) -> None:
        self._client = client
        self._timing = timing

        def whole(resource: Resource, selector: str | None = None, namespace: str = "") -> Informer[JsonObject]:
            return Informer(
                client, resource, trim=strip_managed_fields, selector=selector, namespace=namespace, timing=timing
            )

        self.policies = whole(CONFIG_MAP, f"{names.COMPONENT}={names.COMPONENT_POLICY}", options.namespace)
        self.packed_default = whole(CONFIG_MAP, f"{names.COMPONENT}={PACKED_DEFAULT}", options.namespace)
        self.devices: Informer[CachedDevice] = Informer(
            client, DEVICE, trim=trim_device, timing=timing, page_size=_DEVICE_PAGE_SIZE
        )
        self.devices.cache.add_index(BY_CLAIM, lambda _key, device: _claim_index_keys(device.claim))
        self.devices.cache.add_index(BY_SECRET, lambda key, device: [f"{key.namespace}/{n}" for n in device.secrets])
        virtual = f"{names.NODE_TYPE}={names.TYPE_VIRTUAL}"
        self.nodes: Informer[CachedDeviceNode] = Informer(client, NODE, trim=trim_node, selector=virtual, timing=timing)
        self.leases: Informer[CachedLease] = Informer(
            client, LEASE, trim=trim_lease, selector=names.LEASE_DEVICE, timing=timing
        )
        self.leases.cache.add_index(BY_DEVICE, lambda _key, lease: [lease.key])
        self.leases.cache.add_index(BY_FENCE, lambda _key, lease: [lease.device.namespace] if lease.is_fenced else [])
        self.pods = whole(POD, _OWNED)
        self.deployments = whole(DEPLOYMENT, _OWNED)
        self.accounts: Informer[None] = Informer(
            client, SERVICE_ACCOUNT, trim=lambda _obj: None, selector=_OWNED, timing=timing, metadata_only=True
        )
        self.rollouts: Informer[EvidenceNeeds | None] = Informer(
            client, ROLLOUT, trim=parse_evidence_needs, timing=timing
        )
        self.upgrades: Informer[CachedUpgrade] = Informer(client, UPGRADE, trim=trim_upgrade, timing=timing)
        self.upgrades.cache.add_index(BY_DEVICE, lambda _key, upgrade: [str(upgrade.device)])
        self.daemon_sets: Informer[JsonObject] = Informer(client, DAEMON_SET, trim=_trim_daemon_set, timing=timing)
        """Used only for a warning, so nothing waits for it to sync."""
        audited = (ROLE_BINDING, CLUSTER_ROLE_BINDING) if options.quarantine else ()
        self.bindings = [Informer(client, kind, trim=list_account_subjects, timing=timing) for kind in audited]
        """They only trigger audits, so nothing waits for them either."""
        self.secrets: dict[str, Informer[str]] = {}
        self.list_config_secrets: Callable[[str], Iterable[str] | None] = lambda _namespace: ()
        """Returns the Secrets that a namespace's IOSXEConfigs may use, or None while unknown; set by the manager."""
        self.find_undoable_commit: Callable[[str], str] = lambda _namespace: ""
        """Returns a commit that a namespace's devices may be about to take back, or ""; set by the manager."""
        self._secret_handlers: list[Callable[[CacheChange[str]], None]] = []

    @property
    def fleet_informers(self) -> tuple[Informer[Any], ...]:
        """The informers that must sync before devices are reconciled, besides those of the policy and the devices."""
        workers = (self.pods, self.deployments, self.accounts, self.packed_default)
        return self.nodes, self.leases, *workers, self.rollouts, self.upgrades

    @property
    def is_needed(self) -> bool:
        """True if there are devices and a policy, or devices that still have our finalizer."""
        if self.policies.cache:
            return bool(self.devices.cache)
        return any(device.has_finalizer for _, device in self.devices.cache.items())

    def device(self, key: NamespacedName) -> JsonObject | None:
        """Return a device from the cache."""
        result = self.devices.cache.get(key)
        return result.unpack() if result is not None else None

    def node(self, name: str) -> JsonObject | None:
        """Return a virtual Node from the cache."""
        result = self.nodes.cache.get(NamespacedName("", name))
        return result.unpack() if result is not None else None

    def may_have_apps(self, node_name: str) -> bool:
        """Return True if a virtual Node hosts applications, or its worker is still removing them."""
        node = self.nodes.cache.get(NamespacedName("", node_name))
        return node is not None and node.may_have_apps

    @property
    def usable(self) -> bool:
        """True if the policy, device and fleet informers have synced. Until then, decide nothing.

        Those of Secrets, DaemonSets and role bindings are not required.
        """
        needed: tuple[Informer[Any], ...] = (self.policies, self.devices, *self.fleet_informers)
        return all(informer.usable for informer in needed)

    def get_secret_informer(self, namespace: str) -> Informer[str]:
        """Return the informer for a namespace's Secrets, creating it on first use. It keeps resourceVersions."""
        if namespace not in self.secrets:
            self.secrets[namespace] = Informer(
                self._client,
                SECRET,
                trim=get_resource_version,
                namespace=namespace,
                timing=self._timing,
                metadata_only=True,
            )
            for handler in self._secret_handlers:
                self.secrets[namespace].add_handler(handler)
        return self.secrets[namespace]

    def add_secret_handler(self, handler: Callable[[CacheChange[str]], None]) -> None:
        """Register `handler` with all current and future Secret informers."""
        self._secret_handlers.append(handler)
        for informer in self.secrets.values():
            informer.add_handler(handler)

    def get_secret_versions(self, namespace: str) -> Mapping[str, str] | None:
        """Return each Secret's resourceVersion by name, or None if the namespace has not synced."""
        informer = self.secrets.get(namespace)
        if informer is None or not informer.usable:
            return None
        return SecretVersions(namespace, informer.cache)

    def find_secret_users(self, secret: NamespacedName) -> Iterable[NamespacedName]:
        """Return the keys of the devices that refer to a Secret."""
        return self.devices.cache.by_index(BY_SECRET, str(secret))

    def find_competing_claims(self, claim: IdentityClaim) -> Iterable[IdentityClaim]:
        """Return all claims to the same chassis or Node, including the given one."""
        result = (self.devices.cache.get(key) for key in self.find_competing_keys(claim))
        return [device.claim for device in result if device is not None]

    def find_competing_keys(self, claim: IdentityClaim) -> Iterable[NamespacedName]:
        """Return the keys of the devices that claim the same chassis or Node."""
        return {key for value in _claim_index_keys(claim) for key in self.devices.cache.by_index(BY_CLAIM, value)}

    def source_secrets(self, namespace: str) -> frozenset[str]:
        """Return the names of the Secrets that the image sources of the namespace's unfinished rollouts use."""
        return frozenset(
            name
            for key, rollout in self.rollouts.cache.items()
            if key.namespace == namespace and rollout is not None
            for name in rollout.secrets
        )

    def has_device(self, key: NamespacedName, uid: str) -> bool:
        """Return True if a device with this name and UID exists."""
        entry = self.devices.cache.get_entry(key)
        return entry is not None and entry.uid == uid

    def find_devices_by_node(self, name: str) -> Iterable[NamespacedName]:
        """Return the keys of the devices that claim the named Node."""
        return self.devices.cache.by_index(BY_CLAIM, f"node {name}")

    def find_leases(self, device: NamespacedName, *, purpose: str) -> dict[NamespacedName, CacheEntry[CachedLease]]:
        """Return the cache entries of the device's Leases that have this purpose, keyed by namespace and name."""
        keys = sorted(self.leases.cache.by_index(BY_DEVICE, device_key(device.namespace, device.name)))
        entries = self.leases.cache.entries()
        return {key: entries[key] for key in keys if entries[key].value.purpose == purpose}

    def find_fenced_leases(self, namespace: str) -> list[NamespacedName]:
        """Return the keys of a namespace's device Leases that the manager holds to replace the workers' account."""
        return sorted(self.leases.cache.by_index(BY_FENCE, namespace))

    def find_upgrades(self, device: NamespacedName) -> list[NamespacedName]:
        """Return the keys of the device's upgrades."""
        return sorted(self.upgrades.cache.by_index(BY_DEVICE, str(device)))

    def upgraded_at(self, device: NamespacedName) -> datetime | None:
        """Return the latest completion time among the device's unsettled upgrades."""
        upgrades = map(self.upgrades.cache.get, self.upgrades.cache.by_index(BY_DEVICE, str(device)))
        return max(
            (upgrade.ended_at for upgrade in upgrades if upgrade is not None and upgrade.ended_at is not None),
            default=None,
        )

    def find_pods(self, namespace: str, labels: Mapping[str, object]) -> tuple[JsonObject, ...]:
        """Return the Pods in a namespace that have all the given labels."""
        return tuple(
            obj
            for key, obj in sorted(self.pods.cache.items())
            if key.namespace == namespace and labels.items() <= dict(get_object(obj, "metadata", "labels")).items()
        )

    def list_evidence_needs(self) -> list[EvidenceNeeds]:
        """Return what each unfinished rollout needs: how fresh health evidence must be, and its image Secrets."""
        return [rollout for _, rollout in self.rollouts.cache.items() if rollout is not None]


def _trim_daemon_set(obj: JsonObject) -> JsonObject:
    """Return a DaemonSet with only its Pod placement and its Pod count, which changes when a Node starts to match."""
    metadata = get_object(obj, "metadata")
    pod = get_object(obj, "spec", "template", "spec")
    placement = {name: pod[name] for name in ("nodeName", "nodeSelector", "affinity", "tolerations") if name in pod}
    return {
        "apiVersion": DAEMON_SET.gvk.api_version,
        "kind": DAEMON_SET.gvk.kind,
        "metadata": {name: metadata.get(name) for name in ("namespace", "name", "uid")},
        "spec": {"template": {"spec": placement}},
        "status": {"desiredNumberScheduled": get_int(obj, "status", "desiredNumberScheduled")},
    }


def _claim_index_keys(claim: IdentityClaim) -> tuple[str, ...]:
    chassis = (f"chassis {claim.identity}",) if claim.identity else ()
    return (f"node {claim.node_name}", *chassis)


class TopologyInformers:
    """Starts informers on demand. A started informer runs until shutdown."""

    def __init__(self, caches: TopologyCaches, *, on_synced: Callable[[], None]) -> None:
        """Prepare the informers without starting them. `on_synced` is called whenever the needed ones have synced."""
        self._caches = caches
        self._on_synced = on_synced
        self._running: dict[Informer[Any], asyncio.Task[None]] = {}
        self._dirty = asyncio.Event()
        self._must_relist = False
        for informer in (caches.policies, caches.devices):
            informer.add_handler(self._on_change)

    def _on_change(self, change: CacheChange[Any]) -> None:
        if change.kind != "modified":
            self._dirty.set()

    async def relist(self, clock: Clock) -> None:
        """Restart all informers, and wait until the essential ones have listed their objects again.

        As at startup, no cache is usable before its list.
        """
        self._must_relist = True
        self._dirty.set()
        essential = (self._caches.policies, self._caches.devices, *self._caches.fleet_informers)
        while self._must_relist or any(item in self._running and not item.settled.is_set() for item in essential):
            await clock.sleep(_RELIST_POLL_S)

    async def _restart(self) -> None:
        """Cancel the running informers, and start them again with a fresh list.

        `Informer.relist` alone would wait for the end of the current watch.
        """
        await cancel_tasks(*self._running.values())
        for informer in self._running:
            informer.relist()
            informer.synced.clear()
            informer.settled.clear()
        stopped = self._running
        self._running = {}
        self._must_relist = False
        self._start(stopped)

    async def run(self) -> None:
        """Start informers as they become necessary, until cancelled."""
        was_synced = False
        waits: set[asyncio.Task[Any]] = set()
        try:
            self._start((self._caches.policies, self._caches.devices))
            while True:
                self._dirty.clear()
                if self._must_relist:
                    await self._restart()
                self._start_needed()
                if (is_synced := self._is_synced()) and not was_synced:
                    self._on_synced()
                was_synced = is_synced
                waits = {asyncio.create_task(self._dirty.wait()), *self._wait_for_unsynced()}
                await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
                for task in waits:
                    task.cancel()
        finally:
            tasks = [*self._running.values(), *waits]
            await cancel_tasks(*tasks)

    def _is_synced(self) -> bool:
        return self._caches.usable and all(informer.usable for informer in self._caches.secrets.values())

    def _wait_for_unsynced(self) -> Iterable[asyncio.Task[Any]]:
        return [asyncio.create_task(item.synced.wait()) for item in self._running if not item.synced.is_set()]

    def _start_needed(self) -> None:
        caches = self._caches
        if not caches.is_needed:
            return
        self._start((*caches.fleet_informers, caches.daemon_sets, *caches.bindings))
        self._start(map(caches.get_secret_informer, sorted({key.namespace for key in caches.devices.cache})))

    def _start(self, informers: Iterable[Informer[Any]]) -> None:
        for informer in informers:
            if informer not in self._running:
                name = f"informer {informer.resource.plural}"
                self._running[informer] = asyncio.create_task(informer.run(), name=name)
