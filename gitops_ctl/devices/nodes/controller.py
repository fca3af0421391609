"""Controller for the fleet policy, CiscoDevices and their workers.

A device is enqueued when it, its Node, Leases, upgrades or Secrets, its namespace's workers or the policy change, and
when its evidence is due. Nothing is written while a cisco-virtual-kubelet manager is the leader, or before the
admission policies are verified.
"""

from collections.abc import Callable, Mapping
from datetime import datetime, timedelta
from typing import Final

import structlog

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.admission_check import verify_policies
from gitops_ctl.devices.nodes.cached import CachedDevice, CachedDeviceNode, CachedLease, CachedUpgrade
from gitops_ctl.devices.nodes.caches import TopologyCaches, TopologyInformers
from gitops_ctl.devices.nodes.daemon_sets import DaemonSetReconciler
from gitops_ctl.devices.nodes.dependencies import BindPolicy, TopologyDependencies, VerifyAdmission
from gitops_ctl.devices.nodes.deployments.observed import WorkerDeployments
from gitops_ctl.devices.nodes.deployments.reconciler import WorkersReconciler
from gitops_ctl.devices.nodes.lifecycle.plan.health import EvidenceNeeds, get_freshness_limit, is_due
from gitops_ctl.devices.nodes.lifecycle.reconciler import DeviceReconciler
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.events import Emit, discard_event
from gitops_ctl.kube.runtime.informer import InformerTiming

log = structlog.get_logger(__name__)

SHORT_WRITE_S = 60.0
"""A configuration write shows in the Node and the device only if it lasts this long, or if a Pod could be placed there.

Showing it costs four writes. A usual write, with its two commits and its network check, must end before that.
"""
_LEASES_PATH: Final = "/apis/coordination.k8s.io/v1/leases"
_FOREIGN_LEADER_KEY: Final = NamespacedName("", names.FOREIGN_LEADER_LEASE)
"""In the queue of the policy, it stands for the periodic check for another manager."""
_FOREIGN_LEADER_INTERVAL_S: Final = 300.0


class ManagedTopologyController(ManagedController):
    """Maintains the Nodes, health evidence and workers of managed devices.

    Attributes:
        policy: the current fleet policy, or None if there is no usable one.
        timing: informer timing.
        workers: the reconciler of each namespace's workers.
        verify_admission: called before the first write; raises while an admission policy is not enforced.
    """

    def __init__(  # noqa: PLR0913  what a manager may choose
        self,
        client: KubeClient,
        *,
        bind: BindPolicy,
        options: ManagedTopologyOptions | None = None,
        emit: Emit = discard_event,
        require: Callable[[], None] = lambda: None,
        timing: InformerTiming | None = None,
        pace: RetryIntervals | None = None,
        prove: VerifyAdmission = verify_policies,
    ) -> None:
        """Build the caches and reconcilers. `require` raises LeadershipLost once the manager may not write."""
        self.options = options or ManagedTopologyOptions()
        self.timing = timing
        self.policy: FleetPolicy | None = None
        self.caches = TopologyCaches(client, options=self.options, timing=timing)
        self._client = client
        self._bind = bind
        self._emit = emit
        self._retry = pace or RetryIntervals(blocked_s=self.options.resync_s)
        self._may_write = False
        self._epoch = ""
        self._require_leader = require
        self.verify_admission = prove
        self._deployments = WorkerDeployments(self.caches, self.options)
        deps = TopologyDependencies(
            client=client,
            caches=self.caches,
            workers=self._deployments,
            clock=client.clock,
            emit=emit,
            policy=lambda: self.policy,
            epoch=lambda: self._epoch,
            require_leader=self.require_writable,
            options=self.options,
        )
        self._devices = DeviceReconciler(deps)
        self.workers = WorkersReconciler(deps)
        self._daemon_sets = DaemonSetReconciler(deps)
        self._informers = TopologyInformers(self.caches, on_synced=self._enqueue_all)
        controllers = (
            ControllerBuilder(name, client, workers=workers, intervals=self._retry).build(reconcile)
            for name, workers, reconcile in (
                ("fleetpolicy", 1, self._reconcile_policy),
                ("ciscodevice", 8, self._devices.reconcile),
                ("deviceworkers", 2, self.workers.reconcile),
                ("daemonset", 1, self._daemon_sets.reconcile),
            )
        )
        super().__init__(*controllers, informer_manager=self._informers.run)
        self._add_handlers()

    def reconcile_counts(self) -> Mapping[str, int]:
        """Return device reconciles by resulting phase, for metrics."""
        return self._devices.counts

    def require_writable(self) -> None:
        """Check that writing is allowed.

        Raises:
            LeadershipLost: another replica may be the leader.
            BlockedError: the foreign leader check or the admission check has not passed yet.
        """
        self._require_leader()
        if not self._may_write:
            raise BlockedError(
                "the checks for another fleet manager and for the admission policies have not passed yet"
            )

    async def relist(self) -> None:
        """List the cached objects again, so that the caches show what another replica wrote before this call."""
        await self._informers.relist(self._client.clock)

    def restart(self) -> None:
        """Drop the policy and enqueue everything. Nothing is written until the startup checks have passed again.

        They check for another fleet manager and for the admission policies, which may have been edited since.
        """
        self.policy = None
        self._may_write = False
        self._enqueue_all()
        for key in list(self.caches.daemon_sets.cache):
            self.queues["daemonset"].add(key)

    # ---- policy ----

    async def _reconcile_policy(self, key: NamespacedName) -> float | None:
        """Run the startup checks if they are due, load the fleet policy, and enqueue all devices if it changed.

        An unusable policy or a failed check is reported, and stops all work until it is fixed. A transient error keeps
        the current policy.
        """
        if key == _FOREIGN_LEADER_KEY:
            return await self._check_foreign_leader()

        obj = self.caches.policies.cache.get(key)
        try:
            if self.caches.is_needed and not self._may_write:
                self._require_leader()
                await require_no_foreign_leader(self._client)
                self._epoch = await self.verify_admission(self._client, self.options.namespace)
                self._may_write = True
                self.queues["fleetpolicy"].add_after(_FOREIGN_LEADER_KEY, _FOREIGN_LEADER_INTERVAL_S)
                self._enqueue_devices()
            policy = await self._bind(key.namespace, key.name) if obj is not None and self._may_write else None
        except TransientError:
            raise  # says nothing about the policy, so keep the current one
        except GitopsError as error:
            self.policy = None
            log.warning("no usable fleet policy", code=error.code.name, error=error.message)
            if obj is not None:
                self._emit(obj, "Warning", error.reason, f"{error.message}; {error.hint}")
            raise
        if policy != self.policy:
            self.policy = policy
            self._enqueue_all()
        return None

    async def _check_foreign_leader(self) -> float | None:
        """Return to the startup checks if another manager has become a leader. Those report it, and wait for its end."""
        if not self._may_write:
            return None
        if await _fetch_foreign_leader(self._client):
            self.restart()
        return _FOREIGN_LEADER_INTERVAL_S

    def _enqueue_all(self) -> None:
        self._enqueue_policy()
        self._enqueue_devices()

    def _enqueue_devices(self) -> None:
        for key in list(self.caches.devices.cache):
            self.queues["ciscodevice"].add(key)
            self.enqueue_workers(key.namespace)
        for key in list(self.caches.accounts.cache):
            self.enqueue_workers(key.namespace)

    def _enqueue_policy(self) -> None:
        if self.policy is None:
            self.queues["fleetpolicy"].add(NamespacedName(self.options.namespace, self.options.policy))

    def enqueue_workers(self, namespace: str) -> None:
        """Enqueue the workers of a namespace."""
        self.queues["deviceworkers"].add(NamespacedName(namespace, ""))

    # ---- event handlers ----

    def _add_handlers(self) -> None:
        caches = self.caches
        devices = self.queues["ciscodevice"]
        caches.policies.add_handler(self._on_policy)
        caches.packed_default.add_handler(self._on_packed_default)
        caches.devices.add_handler(self._on_device, on_error=devices.add)
        caches.nodes.add_handler(self._on_node)
        caches.add_secret_handler(self._on_secret)
        caches.leases.add_handler(self._on_lease)
        caches.daemon_sets.add_handler(self._on_daemon_set)
        caches.upgrades.add_handler(self._on_upgrade)
        caches.rollouts.add_handler(self._on_rollout)
        for informer in (caches.pods, caches.deployments):
            informer.add_handler(self._on_worker)
        caches.accounts.add_handler(lambda change: self.enqueue_workers(change.key.namespace))
        for bindings in caches.bindings:
            bindings.add_handler(self._on_binding)

    def _on_binding(self, change: CacheChange[frozenset[str]]) -> None:
        if self.policy is None:
            return
        accounts = (self.policy.app_hosting_account, self.policy.network_management_account)
        for user in {user for subjects in change.values for user in subjects or ()}:
            namespace, _, account = user.removeprefix("system:serviceaccount:").partition(":")
            if account in accounts and namespace in self.caches.secrets:
                self.enqueue_workers(namespace)

    def _on_secret(self, change: CacheChange[str]) -> None:
        for key in self.caches.find_secret_users(change.key):
            self.queues["ciscodevice"].add(key)

    def _on_policy(self, change: CacheChange[JsonObject]) -> None:
        if change.key == NamespacedName(self.options.namespace, self.options.policy):
            self.queues["fleetpolicy"].add(change.key)

    def _on_packed_default(self, _change: CacheChange[JsonObject]) -> None:
        for key in list(self.caches.devices.cache):
            self._deployments.forget(key.namespace)
        self._enqueue_devices()

    def _on_device(self, change: CacheChange[CachedDevice]) -> None:
        old, new = change.values
        if old is not None and new is not None and old.trigger_key == new.trigger_key:
            return  # only our own evidence changed, and that reconcile scheduled the next one
        self._enqueue_policy()
        self.queues["ciscodevice"].add(change.key)
        if old is not None and new is not None and _get_worker_inputs(old) == _get_worker_inputs(new):
            return
        self.enqueue_workers(change.key.namespace)
        # A device that lost a claim to this one may win it now.
        for device in (old, new):
            if device is None:
                continue
            for key in self.caches.find_competing_keys(device.claim):
                self.queues["ciscodevice"].add(key)

    def _on_node(self, change: CacheChange[CachedDeviceNode]) -> None:
        old, new = change.values
        is_heartbeat = old is not None and new is not None and old.trigger_key == new.trigger_key
        are_apps_gone = old is not None and old.may_have_apps and not (new is not None and new.may_have_apps)
        for key in self.caches.find_devices_by_node(change.key.name):
            if are_apps_gone:
                self.enqueue_workers(key.namespace)
            if not is_heartbeat or self._needs_heartbeat(key):
                self.queues["ciscodevice"].add(key)

    def _needs_heartbeat(self, key: NamespacedName) -> bool:
        """Return True if a heartbeat of its Node alone is a reason to reconcile the device.

        False only for a Ready device with a confirmed node worker and no just-ended upgrade, whose health evidence is
        not yet due for renewal.
        """
        device = self.caches.devices.cache.get(key)
        if device is None or self.policy is None or not device.is_settled or self.caches.upgraded_at(key):
            return True
        observed = {"observedAt": device.observed_at}
        claim = device.claim
        limit_s = get_freshness_limit(
            claim, policy_s=self.policy.health_freshness_s, rollouts=self.caches.list_evidence_needs()
        )
        return is_due(observed, now=self._client.clock.wall(), freshness_s=limit_s)

    def _on_daemon_set(self, change: CacheChange[JsonObject]) -> None:
        old, new = change.values
        if old != new:
            self.queues["daemonset"].add(change.key)

    def _on_lease(self, change: CacheChange[CachedLease]) -> None:
        old, new = change.values
        if old is not None and new is not None and old.trigger_key == new.trigger_key:
            return  # only renewed
        device = self.caches.devices.cache.get(new.device) if new is not None and new.is_write else None
        if new is not None and device is not None and not device.app_node:
            self.queues["ciscodevice"].add_after(new.device, SHORT_WRITE_S)
            return
        for lease in (old, new):
            if lease is None:
                continue
            self.queues["ciscodevice"].add(lease.device)
            if lease.is_fenced:
                self.enqueue_workers(lease.device.namespace)

    def _on_upgrade(self, change: CacheChange[CachedUpgrade]) -> None:
        old, new = change.values
        if old == new:
            return
        for upgrade in (old, new):
            if upgrade is not None:
                self.queues["ciscodevice"].add(upgrade.device)
        if old is not None and old.is_claimed and not (new is not None and new.is_claimed):
            self.enqueue_workers(change.key.namespace)

    def _on_rollout(self, change: CacheChange[EvidenceNeeds | None]) -> None:
        """Enqueue a changed rollout's workers, and the devices from which it needs a Node or fresher evidence."""
        old, new = change.values
        if old == new:
            return
        self.enqueue_workers(change.key.namespace)
        limits = {item.policy_s if item is not None else 0 for item in (old, new)}
        # An epoch stricter than the policy needs fresher evidence from every device, and nothing else enqueues them.
        is_strict = self.policy is not None and 0 < max(limits) < self.policy.health_freshness_s and len(limits) > 1
        needs_fresher = new is not None and self.policy is not None and new.age_s < self.policy.health_freshness_s
        for key, device in self.caches.devices.cache.items():
            if is_strict or device.is_node_optional or (needs_fresher and key.namespace == change.key.namespace):
                self.queues["ciscodevice"].add(key)

    def _on_worker(self, change: CacheChange[JsonObject]) -> None:
        self._deployments.forget(change.key.namespace)
        for key in list(self.caches.devices.cache):
            if key.namespace == change.key.namespace:
                self.queues["ciscodevice"].add(key)
        old, new = change.values
        generations = [get_int(obj, "metadata", "generation") for obj in (old, new) if obj is not None]
        if len(generations) < 2 or generations[0] != generations[1]:
            self.enqueue_workers(change.key.namespace)


def _get_worker_inputs(device: CachedDevice) -> tuple[object, ...]:
    return device.spec_key, device.app_node, device.is_released


def find_foreign_leader(leases: list[JsonObject], *, now: datetime) -> str:
    """Describe the first of these cisco-virtual-kubelet leader Leases that is held and not expired, or return "".

    One with a holder but no readable renewal time counts as held.
    """
    for lease in leases:
        spec = get_object(lease, "spec")
        holder = get_str(spec, "holderIdentity")
        renewed = get_time(spec, "renewTime")
        limit = timedelta(seconds=get_int(spec, "leaseDurationSeconds"))
        if holder and (renewed is None or now < renewed + limit):
            location = f"{get_str(lease, 'metadata', 'namespace')}/{get_str(lease, 'metadata', 'name')}"
            until = f"until {(renewed + limit).isoformat()}" if renewed is not None else "with no renewal time"
            return f"Lease {location} is held by {holder} {until}"
    return ""


async def require_no_foreign_leader(client: KubeClient) -> None:
    """Raise BlockedError if a cisco-virtual-kubelet manager holds a leader Lease in any namespace.

    Nothing may be written then.
    """
    if message := await _fetch_foreign_leader(client):
        raise BlockedError(message, code=ErrorCode.REFERENCE_LEADS, subject=f"Lease/{names.FOREIGN_LEADER_LEASE}")


async def _fetch_foreign_leader(client: KubeClient) -> str:
    leases: list[JsonObject] = []
    async for page in client.list_pages(_LEASES_PATH, field_selector=f"metadata.name={names.FOREIGN_LEADER_LEASE}"):
        leases += page.items
    return find_foreign_leader(leases, now=client.clock.wall())
