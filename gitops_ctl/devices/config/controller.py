"""Controller that grants the network workers permission to write device configurations, such as IOSXEConfigs.

The whole fleet is one key of the queue. It is enqueued when an object changes in a way that can affect a grant, when a
source accepts a revision, and when a device or the fleet policy changes. If the CRD is not installed, the informer
keeps retrying and nothing else happens.
"""

from collections import Counter
from collections.abc import Callable
from operator import attrgetter
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.cached import CachedConfig, trim_config
from gitops_ctl.devices.config.dependencies import AddVerdict, ConfigDependencies
from gitops_ctl.devices.config.model import LARGE_CHANGE, ConfigState
from gitops_ctl.devices.config.objects import CONFIG_PAGE_SIZE
from gitops_ctl.devices.config.plan.cabling import build_cabling, list_missing
from gitops_ctl.devices.config.plan.reloads import ReloadRules, build_reload_rules
from gitops_ctl.devices.config.plan.state import holds_disruptive_slot, holds_slot, is_held_by_writes
from gitops_ctl.devices.config.plan.undo import find_undoable_commit
from gitops_ctl.devices.config.reconciler import GrantReconciler
from gitops_ctl.devices.model.policy.evaluate import matches_fleet
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from gitops_ctl.kube.runtime.informer_union import InformerUnion
from gitops_ctl.kube.runtime.workqueue import Lane

_FLEET: Final = NamespacedName("", "fleet")
_DEBOUNCE_S_PER_OBJECT: Final = 0.0005
"""A reconcile costs time in proportion to the fleet; a delay in the same proportion bounds its share of the CPU."""
_WIDE_WAVE_FACTOR: Final = 4
"""The progress of a wide wave is collected for so much longer. The workers have enough other slots meanwhile."""
_MIN_WIDE_WAVE_S: Final = 1.0
"""Less would plan a fleet of a few hundred again for almost every write."""
MAX_QUIET_WAIT_S: Final = 900
"""How long other work waits for a large change. That is enough for 2,000 switches."""
_RETRY_INTERVALS: Final = RetryIntervals(blocked_s=30.0, terminal_s=60.0)


class ConfigController(ManagedController):
    """Watches device configurations and keeps their `status.grant`, the worker's permission to write, up to date."""

    def __init__(self, deps: ConfigDependencies, *, timing: InformerTiming | None = None) -> None:
        client = deps.client
        members = [
            Informer(client, kind, trim=self._trim, namespace=deps.namespace, timing=timing, page_size=CONFIG_PAGE_SIZE)
            for kind in DEVICE_CONFIGS.values()
        ]
        self.informer: InformerUnion[CachedConfig] = InformerUnion(members, get_created=attrgetter("state.created"))

        builder = ControllerBuilder("iosxeconfig", client, workers=1, intervals=_RETRY_INTERVALS)
        self.queue = builder.queue
        self._reconciler = GrantReconciler(deps, self.informer)
        self._clock = client.clock
        self._inventory = deps.inventory
        self._is_started = False

        self.informer.add_handler(self._on_config_change)
        for member in members:
            builder.watches(member, lambda _change: None)
        super().__init__(builder.build(self._reconciler.reconcile))
        deps.revisions.subscribe(self._on_revision_change)
        deps.inventory.subscribe(self._enqueue)

    async def run(self) -> None:
        """Work until `stop` is called."""
        self._is_started = True
        await super().run()

    @property
    def is_busy(self) -> bool:
        """True while grants are due that have not been written yet, such as during a large change."""
        return self._reconciler.is_busy

    def send_verdicts(self, add_verdict: AddVerdict) -> None:
        """Let each write of a grant carry the verdict of its object."""
        self._reconciler.add_verdict = add_verdict

    async def wait_until_quiet(self) -> None:
        """Wait until the reconciler is not busy with a large change, but at most MAX_QUIET_WAIT_S seconds.

        Returns at once if there are at most LARGE_CHANGE configurations.
        """
        if len(self.informer.cache) <= LARGE_CHANGE:
            return

        for _ in range(MAX_QUIET_WAIT_S):
            # Sleep first: the caller may know of a revision that is about to be published.
            await self._clock.sleep(1.0)
            if not self._reconciler.is_busy:
                return

    def list_secrets(self, namespace: str) -> frozenset[str] | None:
        """Return the names of the Secrets in `status.grant` of a namespace's configurations.

        Returns None while the running controller has not yet listed the configurations.
        """
        if self._is_started and not self.informer.is_settled:
            return None
        configs = (config for key, config in self.informer.cache.items() if key.namespace == namespace)
        return frozenset(name for config in configs for name in _get_secrets(config))

    def find_undoable_commit(self, namespace: str) -> str:
        """Return a commit that devices of a namespace may be about to take back, or ""."""
        return find_undoable_commit((config.state for _, config in self.informer.cache.items()), namespace)

    def list_busy_devices(self) -> frozenset[NamespacedName] | None:
        """Return the devices that hold, or are about to get, permission for a configuration write.

        Software rollouts count them as unavailable. Returns None while the running controller has not yet listed the
        configurations.
        """
        if self._is_started and not self.informer.is_settled:
            return None
        states = [config.state for _, config in self.informer.cache.items()]
        reserved = self._reconciler.reserved if states else frozenset()
        return reserved | {state.device for state in states if holds_slot(state)}

    def is_held_by_writes(self, device: NamespacedName) -> bool:
        """Return True if an upgrade of the device has to wait for a configuration write.

        Before the controller's first plan, that is so if any device is granted a write that can disturb traffic.
        """
        if self._reconciler.last_plan is not None and self.informer.cache:
            return is_held_by_writes(device, *self._reconciler.last_plan)
        return any(holds_disruptive_slot(config.state) for _, config in self.informer.cache.items())

    def read_reload_rules(self) -> ReloadRules:
        """Return what the cabling means for software upgrades. Until the devices are listed, each reloads alone."""
        devices = self._inventory.list_devices() if self._inventory.is_synced else {}
        return build_reload_rules(build_cabling(devices, self._list_hostnames(), remembers=True))

    def list_missing_outsiders(self) -> set[NamespacedName]:
        """Return the devices outside the fleet's selector that seem to be down. They have no Node that would tell."""
        policy = self._inventory.get_policy() if self._inventory.is_synced else None
        if policy is None:
            return set()
        devices = self._inventory.list_devices()
        outside = {key for key, device in devices.items() if not matches_fleet(policy, device.labels)}
        return outside & list_missing(devices, self._list_hostnames()) if outside else set()

    def _list_hostnames(self) -> dict[NamespacedName, str]:
        states = (config.state for _, config in self.informer.cache.items())
        return {state.device: state.hostname for state in states if state.hostname}

    def subscribe_to_secrets(self, callback: Callable[[str], None]) -> None:
        """Call `callback` with a namespace whenever `list_secrets` may have changed for it."""

        def on_change(change: CacheChange[CachedConfig]) -> None:
            old, new = change.values
            if _get_secrets(old) != _get_secrets(new):
                callback(change.key.namespace)

        self.informer.add_handler(on_change)

    def count_phases(self) -> Counter[str]:
        """Count the objects by phase, for metrics."""
        return Counter(config.phase for _, config in self.informer.cache.items())

    def count_grants(self) -> Counter[str]:
        """Count the objects by the reason of their grant, for metrics."""
        grants = (config.state.current_grant for _, config in self.informer.cache.items())
        return Counter(grant.reason for grant in grants if grant is not None)

    def _trim(self, obj: JsonObject) -> CachedConfig:
        previous = self.informer.cache.get(NamespacedName.from_object(obj))
        return trim_config(obj, previous)

    def _on_config_change(self, change: CacheChange[CachedConfig]) -> None:
        """Enqueue a reconcile of the fleet if a cached configuration has changed.

        If the object was deleted or replaced, first pass its last state to the reconciler, which keeps its record.
        """
        old, new = change.values
        if old is not None and (new is None or new.marked.uid != old.marked.uid):
            self._reconciler.records.note_deletion(old.state)
        if old == new:
            return

        is_wide_wave = len(self._reconciler.reserved) > LARGE_CHANGE
        if is_wide_wave and new is not None and _is_routine_progress(new.state):
            self._enqueue(is_routine=True)
        else:
            self._enqueue()

    def _on_revision_change(self, _source: NamespacedName) -> None:
        self._reconciler.invalidate()
        self._enqueue()

    def _enqueue(self, *, is_routine: bool = False) -> None:
        if not self.informer.cache and self._reconciler.records.is_empty:
            return

        delay_s = len(self.informer.cache) * _DEBOUNCE_S_PER_OBJECT
        if is_routine:
            delay_s = max(delay_s * _WIDE_WAVE_FACTOR, _MIN_WIDE_WAVE_S)
        self.queue.add_after(_FLEET, delay_s, lane=Lane.FRESH)


def _is_routine_progress(config: ConfigState) -> bool:
    """Return True if a device of a large commit has got its slot, is using it, or has succeeded. A failure is urgent."""
    grant = config.current_grant
    if grant is None or not grant.single_use:
        return False
    return config.outcome is None or config.has_spent_slot


def _get_secrets(config: CachedConfig | None) -> tuple[str, ...]:
    return config.state.grant.secrets if config is not None and config.state.grant is not None else ()
