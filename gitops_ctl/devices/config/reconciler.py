"""Reconciles `status.grant`, the permission to write a device, of all device configurations together.

They are planned together because canaries and limits on concurrent writes span objects and namespaces. One reconcile
reads the fleet from the caches and from Git, plans the grants with `plan.fleet`, and writes those that changed. It
waits until the cache shows the writes of the last reconcile. A plan from an older cache would not see the permissions
that were just given, and would exceed the limits.
"""

import asyncio
from collections.abc import Hashable, Mapping
from dataclasses import replace
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import Grant, Halt
from gitops_ctl.api.names import FIELD_MANAGER_CONFIG
from gitops_ctl.core.errors import Conflict, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.authorization import ConfigAuthorizer
from gitops_ctl.devices.config.cached import CachedConfig
from gitops_ctl.devices.config.dependencies import ConfigDependencies
from gitops_ctl.devices.config.model import (
    BUSY_REASONS,
    SLOT_REASONS,
    WARNING_REASONS,
    ConfigState,
    DeviceState,
    GrantReason,
)
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.plan.halts import build_deletion_halt
from gitops_ctl.devices.config.plan.notices import NoticeDelay
from gitops_ctl.devices.config.plan.seen_plans import SeenPlans
from gitops_ctl.devices.config.plan.state import FleetState, holds_slot, list_reserved_devices
from gitops_ctl.devices.config.revert import RevertProposer
from gitops_ctl.devices.config.windows import WindowReader
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.kube.runtime.cache import CacheEntry
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.expectations import Expectations, ExpectedWrite
from gitops_ctl.kube.runtime.informer_union import InformerUnion
from gitops_ctl.kube.runtime.status import Precondition, patch_status
from gitops_ctl.trust.attribution.declared import DeclarationReader

OVERDUE_AFTER_S: Final = 600.0
"""A write that takes longer than this is named in the status of the objects that wait for it."""

_RESYNC_S: Final = 300.0
_BUSY_RESYNC_S: Final = 30.0
_RETRY_S: Final = 0.2
_CONCURRENT_WRITES: Final = 4
"""Grants that are written at the same time. See `kube.request.FLEET_CONCURRENCY`."""

_Entries = Mapping[NamespacedName, CacheEntry[CachedConfig]]


class GrantReconciler:
    """Decides which device configurations may be written now, and updates each `status.grant` that changed."""

    def __init__(self, deps: ConfigDependencies, informer: InformerUnion[CachedConfig]) -> None:
        self._deps = deps
        self._informer = informer
        self.authorizer = ConfigAuthorizer(DeclarationReader(deps.client, revisions=deps.revisions, read=deps.read))
        self._expectations: Expectations[NamespacedName] = Expectations()
        self._notices = NoticeDelay()
        self._seen_plans = SeenPlans()
        self._windows = WindowReader(deps.client)
        self._reverts = RevertProposer(deps)
        self._checked_kinds: set[str] = set()
        self._authorized_at_s = 0.0
        self._has_denials = False
        self._has_new_revision = False
        self._writing_since_s: dict[NamespacedName, float] = {}
        self._deleted: set[Halt] = set()
        self.reserved: frozenset[NamespacedName] = frozenset()
        """The devices whose slots the last plan relies on. It is set before the grants are written."""
        self.last_plan: tuple[FleetState, Mapping[NamespacedName, Grant]] | None = None
        """The inputs and the grants of that plan; None before the first one, and after a failure."""

    @property
    def is_busy(self) -> bool:
        """True while informational status writes are delayed for a large change, or a new revision is unplanned."""
        return self._notices.until_s is not None or self._has_new_revision

    def invalidate(self) -> None:
        """Drop what was read from Git and from the Syncs."""
        self.authorizer.invalidate()
        self._windows.invalidate()
        self._has_new_revision = True

    def note_deletion(self, config: ConfigState) -> None:
        """Remember the failed write of a deleted configuration, so that it still halts the others of its commit."""
        if (halt := build_deletion_halt(config, to_rfc3339(self._deps.client.clock.wall()))) is not None:
            self._deleted.add(halt)

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Update `status.grant` of all configurations. Return the seconds until the next run, or None without any."""
        if not self._informer.cache:
            return None
        try:
            return await self._reconcile(key)
        except Exception:
            self.reserved = frozenset()
            self.last_plan = None  # a failure that lasts must not hold up rollouts
            raise

    async def _reconcile(self, key: NamespacedName) -> float:
        """Read, plan and write the grants once. Return the seconds until the next reconcile."""
        if not self._informer.usable or not self._deps.inventory.is_synced:
            return 1.0
        for member in self._informer.members:
            if member.cache and (kind := member.resource.gvk.kind) not in self._checked_kinds:
                await self._deps.require_crd(kind)
                self._checked_kinds.add(kind)
        now_s = self._deps.client.clock.boot_s()
        if self._expectations.is_pending(
            key, now_s=now_s, get_cached=self._get_entry, listed_s=self._informer.listed_s
        ):
            return _RETRY_S
        # Syncs and inventories are not watched, so what was concluded from them expires.
        if now_s - self._authorized_at_s >= (_BUSY_RESYNC_S if self._has_denials else _RESYNC_S):
            self.authorizer.invalidate()
            self._authorized_at_s = now_s
        epoch = self.authorizer.epoch
        entries = dict(self._informer.cache.entries())
        fleet = await self._read_fleet(entries, now_s)
        self._has_denials = any(declaration.problem for declaration in fleet.declarations.values())
        grants = plan_grants(fleet)
        self.reserved = list_reserved_devices(fleet, grants)
        self.last_plan = (fleet, grants)
        due = self._notices.select(grants, fleet, now_s)
        if epoch == self.authorizer.epoch:  # Git has not moved during the reads
            self._has_new_revision = False
        if not await self._write_grants(key, due, entries, epoch):
            return _RETRY_S
        await self._reverts.reconcile({key: entry.value for key, entry in entries.items()})
        # The halt of a deleted object is now in the grants of its commit, unless one of them could not be planned.
        unread = {
            config.grant.commit for config in fleet.configs if config.grant and config.key not in fleet.declarations
        }
        self._deleted -= {halt for halt in fleet.deleted if halt.commit not in unread}
        return self._compute_delay_s(fleet, now_s)

    def _compute_delay_s(self, fleet: FleetState, now_s: float) -> float:
        """Return the time until the next reconcile. It is short while a grant can change without an event."""
        if self._notices.until_s is not None:
            return max(self._notices.until_s - now_s, _RETRY_S)
        is_waiting = self._has_denials or any(window.closed for window in fleet.windows.values())
        is_waiting |= any(
            config.grant and config.grant.reason == GrantReason.CANARY_PENDING for config in fleet.configs
        )
        return _BUSY_RESYNC_S if is_waiting or any(map(holds_slot, fleet.configs)) else _RESYNC_S

    def _get_entry(self, key: Hashable) -> CacheEntry[object] | None:
        """Return the UID and version of a cached object, to tell whether the cache shows our last write to it.

        Both are empty if the object is not in the cache.
        """
        assert isinstance(key, NamespacedName)
        entry = self._informer.cache.get_entry(key)
        # A deleted object will never show our write; an entry with another UID ends the wait for it.
        return CacheEntry("", "", None) if entry is None else CacheEntry(entry.uid, entry.version, None)

    async def _read_fleet(self, entries: _Entries, now_s: float) -> FleetState:
        """Collect the planner's inputs: the objects, their declarations in Git, the devices and the Syncs."""
        configs = {key: entry.value for key, entry in entries.items()}
        since = self._writing_since_s
        self._writing_since_s = {
            key: since.get(key, now_s) for key, config in configs.items() if config.state.is_writing
        }
        deleted = tuple(self._deleted)  # before any await, so that it matches `entries`
        declarations = await self.authorizer.read_declarations(configs)
        devices = await self._read_devices()
        windows, paces = await self._windows.read(configs.values(), self._deps.inventory)
        self._seen_plans.update(config.state for config in configs.values())
        return FleetState(
            disruptive_commits=self._seen_plans.disruptive_commits,
            deleted=deleted,
            configs=[config.state for config in configs.values()],
            declarations=declarations,
            devices=devices,
            windows=windows,
            paces=paces,
            policy=self._deps.inventory.get_policy(),
            has_default_policy=self._deps.inventory.has_default_policy(),
            now=self._deps.client.clock.wall(),
            overdue=[key for key, since_s in self._writing_since_s.items() if now_s - since_s >= OVERDUE_AFTER_S],
        )

    async def _read_devices(self) -> dict[NamespacedName, DeviceState]:
        """Return the state of each device, with `allows_unconfirmed_writes` cleared unless Git sets it too."""
        inventory = self._deps.inventory
        devices = dict(inventory.list_devices())
        opted_in = {
            key: inventory.get_ownership(key) for key, device in devices.items() if device.allows_unconfirmed_writes
        }
        for key in opted_in.keys() - await self.authorizer.confirm_opt_ins(opted_in):
            devices[key] = replace(devices[key], allows_unconfirmed_writes=False)
        return devices

    async def _write_grants(
        self, fleet_key: NamespacedName, grants: Mapping[NamespacedName, Grant], entries: _Entries, epoch: int
    ) -> bool:
        """Write `status.grant` of these configurations. Return False if Git or an object changed since the plan.

        The order keeps the number of concurrent device writes within its limits. First the grants that withdraw a
        permission are written. A worker may have started its write meanwhile, which makes ours fail with a conflict. So
        new permissions are given only if all of those writes succeeded. The remaining grants only inform, and come
        last.
        """
        withdrawn: list[NamespacedName] = []
        admitted: list[NamespacedName] = []
        others: list[NamespacedName] = []
        for key, grant in grants.items():
            state = entries[key].value.state
            stored = None if state.has_spent_slot else state.current_grant
            if grant.reason in BUSY_REASONS:
                admitted.append(key)
            elif stored is not None and (stored.state == "Granted" or stored.reason == GrantReason.UNDO):
                withdrawn.append(key)
            else:
                others.append(key)
        is_complete = True
        for keys in (withdrawn, admitted, others):
            for start in range(0, len(keys), _CONCURRENT_WRITES):
                if epoch != self.authorizer.epoch:
                    return False
                batch = keys[start : start + _CONCURRENT_WRITES]
                writes = (self._write_grant(fleet_key, entries[key], grants[key]) for key in batch)
                for result in await asyncio.gather(*writes, return_exceptions=True):
                    if isinstance(result, BaseException):
                        raise result
                    is_complete &= result
            if not is_complete:
                break
        return is_complete

    async def _write_grant(self, fleet_key: NamespacedName, entry: CacheEntry[CachedConfig], grant: Grant) -> bool:
        """Write one grant, and return False if the object has changed or gone since the plan was made."""
        client = self._deps.client
        state = entry.value.state
        path = DEVICE_CONFIGS[state.kind].path(*state.key)
        read = Precondition(entry.uid, entry.version)
        # Absent fields are sent as null, because a merge patch would keep their old values.
        patch: JsonObject = {"grant": grant.model_dump(mode="json", by_alias=True)}
        try:
            written = await patch_status(client, path, read, patch, manager=FIELD_MANAGER_CONFIG)
        except (Conflict, NotFound):
            return False
        version = ExpectedWrite(entry.uid, view_config(written).metadata.resource_version, client.clock.boot_s())
        self._expectations.record_write(fleet_key, target=state.key, written=version)
        # The worker announces each write too, which is enough for a large change.
        if self._notices.until_s is None or grant.reason != GrantReason.ADMITTED:
            _emit_grant_event(self._deps.emit, written, before=state.grant, after=grant)
        return True


def _emit_grant_event(emit: Emit, config: JsonObject, *, before: Grant | None, after: Grant) -> None:
    """Emit an Event if a grant has a new reason or generation, and permits a write or needs a person's attention.

    Events for routine waiting would flood the cluster.
    """
    if before is not None and (before.generation, before.reason) == (after.generation, after.reason):
        return
    if after.reason in WARNING_REASONS:
        emit(config, "Warning", after.reason, after.message)
    elif after.reason in SLOT_REASONS:
        signer = f" by {after.signer}" if after.signer else ""
        emit(config, "Normal", after.reason, f"granted commit {(after.commit or '')[:12]}{signer}: {after.message}")
