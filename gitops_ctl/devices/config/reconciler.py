"""Reconciles `status.grant`, the permission to write a device, of all device configurations together.

They are planned together because canaries and limits on concurrent writes span objects and namespaces.
`GrantReconciler._update_grants` shows the steps, and `plan.fleet.plan_grants` those of the decision.
"""

import asyncio
from collections.abc import Hashable, Mapping
from dataclasses import replace
from functools import partial
from typing import Final

import structlog

from gitops_ctl.api.cisco.iosxe_config_status import Grant
from gitops_ctl.api.names import FIELD_MANAGER_CONFIG
from gitops_ctl.core.errors import Conflict, Forbidden, GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.authorization import ConfigAuthorizer
from gitops_ctl.devices.config.cached import CachedConfig
from gitops_ctl.devices.config.dependencies import AddVerdict, ConfigDependencies
from gitops_ctl.devices.config.grant_reasons import BUSY_REASONS, SLOT_REASONS, GrantReason
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.objects import OVERDUE_AFTER_S, view_config
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.plan.notices import NoticeDelay
from gitops_ctl.devices.config.plan.records import list_ended_holds, list_last_changes
from gitops_ctl.devices.config.plan.seen_plans import SeenPlans
from gitops_ctl.devices.config.plan.soaks import compute_stage_delay_s
from gitops_ctl.devices.config.plan.state import FleetState, holds_slot, list_reserved_devices
from gitops_ctl.devices.config.record_keeper import RecordKeeper
from gitops_ctl.devices.config.revert import RevertProposer
from gitops_ctl.devices.config.wait_reasons import needs_attention
from gitops_ctl.devices.config.windows import WindowReader
from gitops_ctl.kube.errors import ServerRefused
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.kube.runtime.cache import CacheEntry
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.expectations import Expectations, ExpectedWrite
from gitops_ctl.kube.runtime.informer_union import InformerUnion
from gitops_ctl.kube.runtime.status import Precondition, patch_status
from gitops_ctl.trust.attribution.declared import DeclarationReader

_RESYNC_S: Final = 300.0
_BUSY_RESYNC_S: Final = 30.0
_UNSYNCED_RETRY_S: Final = 1.0
_RETRY_S: Final = 0.2
_CONCURRENT_WRITES: Final = 4
"""Grants that are written at the same time. See `kube.request.FLEET_CONCURRENCY`."""

_Grants = Mapping[NamespacedName, Grant]
_Entries = Mapping[NamespacedName, CacheEntry[CachedConfig]]

log = structlog.get_logger(__name__)


class GrantReconciler:
    """Decides which device configurations may be written now, and updates each `status.grant` that changed."""

    def __init__(self, deps: ConfigDependencies, informer: InformerUnion[CachedConfig]) -> None:
        self._deps = deps
        self._informer = informer
        reader = DeclarationReader(deps.client, revisions=deps.revisions, read=deps.read)
        self.authorizer = ConfigAuthorizer(reader, deps.list_earlier_commits, deps.list_deleted_values)
        self._expectations: Expectations[NamespacedName] = Expectations()
        self._notices = NoticeDelay()
        self._seen_plans = SeenPlans()
        self._windows = WindowReader(deps.client)
        self._reverts = RevertProposer(deps)
        self.records = RecordKeeper(deps)

        self._checked_kinds: set[str] = set()
        self._authorized_at_s = 0.0
        self._has_denials = False
        self._has_new_revision = False
        self._writing_since_s: dict[NamespacedName, float] = {}

        self.add_verdict: AddVerdict = lambda _kind, _key, _version, patch: patch
        """Adds to the patch of a grant the verdict that follows from it, which saves a write."""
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

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Update `status.grant` of all configurations. Return the seconds until the next run, or None without any."""
        if not self._informer.cache and self.records.is_empty:
            return None
        try:
            return await self._update_grants(key)
        except Exception:
            self.reserved = frozenset()
            self.last_plan = None  # a failure that lasts must not hold up rollouts
            raise

    async def _update_grants(self, key: NamespacedName) -> float:
        """Give each device configuration its grant: the worker's permission to write the device, or why it has none.

        Returns the seconds until the next reconcile.
        """
        # Wait for complete caches that show our last writes. An older one would hide the permissions just given.
        if not self._informer.usable or not self._deps.inventory.is_synced:
            return _UNSYNCED_RETRY_S
        await self._require_crds()
        await self.records.load()
        now_s = self._deps.client.clock.boot_s()
        if self._has_unseen_writes(key, now_s):
            return _RETRY_S

        # Read the objects, what signed commits declare for them, their devices, and the limits of their Syncs.
        self._expire_declarations(now_s)
        git_epoch = self.authorizer.epoch
        entries = dict(self._informer.cache.entries())
        fleet = await self._read_fleet(entries, now_s)
        self._has_denials = any(declaration.problem for declaration in fleet.declarations.values())

        # Decide which devices may be written now.
        grants = plan_grants(fleet)
        if git_epoch == self.authorizer.epoch:  # Git has not moved during the reads
            self._has_new_revision = False

        # Software rollouts keep away from those devices, even before the grants are stored.
        self.reserved = list_reserved_devices(fleet, grants)
        self.last_plan = (fleet, grants)

        # During a large change, leave out the grants that only say "wait" or "done".
        due = self._notices.select(grants, fleet, now_s)

        # Store withdrawals before new permissions, so that the limits hold. Plan again if Git or an object has changed.
        withdrawals, permissions, others = _split_by_effect(due, entries)
        for part in (withdrawals, permissions, others):
            if not await self._write_grants(key, part, entries, git_epoch):
                return _RETRY_S

        # Propose to revert each commit that has broken the network.
        await self._reverts.reconcile({name: entry.value for name, entry in entries.items()})

        # Remember what each device has, in case its object is deleted.
        try:
            await self.records.store(fleet, is_busy=self._notices.until_s is not None)
        except GitopsError as error:  # the plan is stored, and still holds
            log.warning("the records of the devices are not stored", error=error.message)
            return min(_BUSY_RESYNC_S, self._compute_delay_s(fleet, now_s))
        return self._compute_delay_s(fleet, now_s)

    async def _require_crds(self) -> None:
        """Raise unless the CRD of each kind in use can store every field of a grant. Each is checked once."""
        for member in self._informer.members:
            kind = member.resource.gvk.kind
            if member.cache and kind not in self._checked_kinds:
                await self._deps.require_crd(kind)
                self._checked_kinds.add(kind)

    def _has_unseen_writes(self, key: NamespacedName, now_s: float) -> bool:
        listed_s = self._informer.listed_s
        return self._expectations.is_pending(key, now_s=now_s, get_cached=self._get_entry, listed_s=listed_s)

    def _expire_declarations(self, now_s: float) -> None:
        """Drop old results of the comparison with Git. They depend on Syncs and inventories, which are not watched."""
        max_age_s = _BUSY_RESYNC_S if self._has_denials else _RESYNC_S
        if now_s - self._authorized_at_s >= max_age_s:
            self.authorizer.invalidate()
            self._authorized_at_s = now_s

    def _compute_delay_s(self, fleet: FleetState, now_s: float) -> float:
        """Return the time until the next reconcile. It is short while a grant can change without an event."""
        if self._notices.until_s is not None:
            return max(self._notices.until_s - now_s, _RETRY_S)

        if (delay_s := compute_stage_delay_s(fleet, at_most_s=_BUSY_RESYNC_S)) is not None:
            return max(delay_s, _RETRY_S)

        has_closed_window = any(window.closed for window in fleet.windows.values())
        awaits_canary = GrantReason.CANARY_PENDING in (config.grant.reason for config in fleet.configs if config.grant)
        awaits_canary |= any(config.new_secrets and config.wants_slot for config in fleet.configs)
        if self._has_denials or has_closed_window or awaits_canary or any(map(holds_slot, fleet.configs)):
            return _BUSY_RESYNC_S
        return _RESYNC_S

    def _get_entry(self, key: Hashable) -> CacheEntry[object] | None:
        """Return the UID and version of a cached object, to tell whether the cache shows our last write to it.

        Both are empty if the object is not in the cache.
        """
        assert isinstance(key, NamespacedName)
        entry = self._informer.cache.get_entry(key)
        if entry is None:
            # A deleted object will never show our write; an entry with another UID ends the wait for it.
            return CacheEntry("", "", None)
        return CacheEntry(entry.uid, entry.version, None)

    async def _read_fleet(self, entries: _Entries, now_s: float) -> FleetState:
        """Collect the planner's inputs: the objects, their declarations in Git, the devices and the Syncs."""
        # Before any await, so that the deletions match `entries`.
        configs = self.records.resume({key: entry.value for key, entry in entries.items()})
        since = self._writing_since_s
        self._writing_since_s = {
            key: since.get(key, now_s) for key, config in configs.items() if config.state.is_changing
        }

        declarations = await self.authorizer.read_declarations(configs)
        devices = await self._read_devices()
        windows, paces, stages = await self._windows.read(configs.values(), self._deps.inventory, declarations)
        states = [config.state for config in configs.values()]
        self._seen_plans.update(states)

        fleet = FleetState(
            disruptive_commits=self._seen_plans.disruptive_commits,
            configs=states,
            declarations=declarations,
            devices=devices,
            windows=windows,
            paces=paces,
            stages=stages,
            policy=self._deps.inventory.get_policy(),
            has_default_policy=self._deps.inventory.has_default_policy(),
            now=self._deps.client.clock.wall(),
            overdue=[key for key, since_s in self._writing_since_s.items() if now_s - since_s >= OVERDUE_AFTER_S],
        )
        fleet = await self.records.complete(fleet)
        if stages:
            fleet = await self._deps.read_stage_history(fleet)
        fleet = await self._deps.read_emergencies(fleet)
        outages = await self._deps.read_outage_holds(fleet, self._deps.inventory.get_graph())
        fleet = replace(fleet, outages=outages, expected_routes=self._deps.get_expected_routes())
        return replace(fleet, network_edits=await self._read_network_edits(fleet))

    async def _read_network_edits(self, fleet: FleetState) -> dict[str, str]:
        """Ask Git whether declared cables or facts have ended a hold. That happens once, when the hold ends."""
        edits = {}
        for holder, source in list_ended_holds(fleet).items():
            if revision := self._deps.revisions.get(source):
                changes = {change.commit for change in list_last_changes(fleet, (holder,))}
                edits[holder] = await asyncio.to_thread(self._deps.find_network_edit, revision, holder, changes)
        return edits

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

    async def _write_grants(self, fleet_key: NamespacedName, grants: _Grants, entries: _Entries, epoch: int) -> bool:
        """Write these grants, a few at a time. Return False if Git or an object has changed since the plan."""
        keys = list(grants)
        is_complete = True
        for start in range(0, len(keys), _CONCURRENT_WRITES):
            if epoch != self.authorizer.epoch:
                return False

            batch = keys[start : start + _CONCURRENT_WRITES]
            writes = (self._write_grant(fleet_key, entries[key], grants[key]) for key in batch)
            for result in await asyncio.gather(*writes, return_exceptions=True):
                if isinstance(result, BaseException):
                    raise result
                is_complete &= result
        return is_complete

    async def _write_grant(self, fleet_key: NamespacedName, entry: CacheEntry[CachedConfig], grant: Grant) -> bool:
        """Write one grant, and return False if the object has changed or gone since the plan was made."""
        client = self._deps.client
        state = entry.value.state
        has_event = self._needs_event(state.grant, grant)
        try:
            written = await self._patch_grant(entry, grant, metadata_only=not has_event)
        except Conflict, NotFound:
            return False

        version = ExpectedWrite(entry.uid, view_config(written).metadata.resource_version, client.clock.boot_s())
        self._expectations.record_write(fleet_key, target=state.key, written=version)

        if has_event:
            _emit_grant_event(self._deps.emit, written, grant)
        return True

    async def _patch_grant(self, entry: CacheEntry[CachedConfig], grant: Grant, *, metadata_only: bool) -> JsonObject:
        """Store a grant with the verdict after it, or alone if the server refuses that."""
        state = entry.value.state
        path = DEVICE_CONFIGS[state.kind].path(*state.key)
        read = Precondition(entry.uid, entry.version)
        write = partial(
            patch_status, self._deps.client, path, read, manager=FIELD_MANAGER_CONFIG, metadata_only=metadata_only
        )

        # Absent fields are sent as null, because a merge patch would keep their old values.
        plain: JsonObject = {"grant": grant.model_dump(mode="json", by_alias=True)}
        if (patch := self.add_verdict(state.kind, state.key, entry.version, plain)) != plain:
            try:
                return await write(patch)
            except (Forbidden, ServerRefused) as error:  # as after a rollback of the CRD or the admission policy
                log.warning("a grant is sent without its verdict", key=str(state.key), error=error.message)
        return await write(plain)

    def _needs_event(self, before: Grant | None, after: Grant) -> bool:
        """Return True if a grant has a new reason or generation, and permits a write or needs a person's attention.

        Events for routine waiting would flood the cluster.
        """
        if before is not None and (before.generation, before.reason) == (after.generation, after.reason):
            return False
        if after.reason == GrantReason.ADMITTED and self._notices.until_s is not None:
            return False  # the worker announces each write too, which is enough for a large change
        return needs_attention(after.reason) or after.reason in SLOT_REASONS


def _split_by_effect(grants: _Grants, entries: _Entries) -> tuple[_Grants, _Grants, _Grants]:
    """Return the grants that withdraw a permission, those that give one, and those that only inform.

    A withdrawal fails with a conflict if the worker has started its write meanwhile. Its slot is then not free.
    """
    withdrawals = {}
    permissions = {}
    others = {}
    for key, grant in grants.items():
        stored = entries[key].value.state.unspent_grant
        if grant.reason in BUSY_REASONS:
            permissions[key] = grant
        elif stored is not None and (stored.state == "Granted" or stored.reason in BUSY_REASONS):
            withdrawals[key] = grant
        else:
            others[key] = grant
    return withdrawals, permissions, others


def _emit_grant_event(emit: Emit, config: JsonObject, grant: Grant) -> None:
    if needs_attention(grant.reason):
        emit(config, "Warning", grant.reason, grant.message)
    else:
        signer = f" by {grant.signer}" if grant.signer else ""
        emit(config, "Normal", grant.reason, f"granted commit {(grant.commit or '')[:12]}{signer}: {grant.message}")
