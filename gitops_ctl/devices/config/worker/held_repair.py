"""Repairs drift on a device whose newest spec is held, towards the last spec that it was given.

A setting that the held spec changes is left as it is: someone may have typed the change by hand, or may depend on
either value. The write is recorded under the earlier generation, so the held one stays without an outcome.
"""

from concurrent.futures import Executor
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfigSpec
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus, PublishedPlan
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.grant_reasons import STAGE_REASONS, GrantReason
from gitops_ctl.devices.config.worker.comparison import DeviceComparison
from gitops_ctl.devices.config.worker.decision import find_failure, is_settled
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.device_read import observe_device
from gitops_ctl.devices.config.worker.given_specs import GivenSpec
from gitops_ctl.devices.config.worker.model import WriteRecord
from gitops_ctl.devices.config.worker.planner import ConfigPlanner, InvalidSpec
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.save_guard import SaveGuard
from gitops_ctl.devices.config.worker.secret_refs import read_secret_values
from gitops_ctl.devices.config.worker.state import ConfigSchedule
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import RunningConfig
from gitops_ctl.devices.config.worker.writer import DeviceWriter, encode_filter
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.plan.held import select_held
from gitops_ctl.devices.yang.tree import ConfigNode

_LONG_WAITS: Final = (GrantReason.HELD_REPAIR, GrantReason.OTHER_WRITE_BLOCKED, *STAGE_REASONS)


def is_repair_granted(status: IOSXEConfigStatus, generation: int) -> bool:
    """Return True if the manager lets the worker repair the device now, while this generation is held."""
    grant = status.grant
    return grant is not None and (grant.generation, grant.reason) == (generation, GrantReason.HELD_REPAIR)


def is_held(status: IOSXEConfigStatus, generation: int) -> bool:
    """Return True if a generation waits for an outage, a stage or another device, and was never sent."""
    grant = status.grant
    if grant is None or grant.generation != generation or find_failure(status, generation):
        return False
    if grant.stage is not None and is_settled(status, generation):  # only a new secret waits
        return False
    # With stages, the write that this one relies on may be days away.
    is_relying = grant.stage is not None and grant.reason == GrantReason.OTHER_WRITE_FIRST
    return bool(grant.outage_commits) or grant.reason in _LONG_WAITS or is_relying


class _GivenConfig:
    """A configuration with its present status, and the spec that its device was given."""

    def __init__(self, store: ConfigStore, given: GivenSpec) -> None:
        self._store = store
        self.uid = store.uid
        self.driver = store.driver
        self.generation = given.generation
        self.spec: IOSXEConfigSpec = parse(type(store.spec), given.spec)
        self.inline: JsonObject = given.inline

    @property
    def status(self) -> IOSXEConfigStatus:
        return self._store.status

    @property
    def sibling_keys(self) -> frozenset[str]:
        return self._store.sibling_keys


class _RepairPlanner(ConfigPlanner):
    """Plans the given spec as if the device had it in each setting that the `held` planner's spec changes."""

    held: ConfigPlanner

    async def compare(self, observation: RunningConfig, *, is_locked: bool = False) -> DeviceComparison:
        # The status has the CLI blocks of the held spec, so those of this one would look unsent.
        return replace(await super().compare(observation, is_locked=is_locked), cli=())

    def _parse(self, payload: Payload | None) -> ConfigNode:
        observed = super()._parse(payload)
        plan = self._plan_tree(observed, self._read_ownership(), ())
        left = select_held(plan.edit, self._render(), self.held._render())
        return left.build_result() if left.children else observed

    async def touches_held(self, comparison: DeviceComparison) -> bool:
        """Return True if the plan would still write a held setting, as it may for a secret."""

        def select() -> bool:
            plan = self._plan_read(comparison.observation.payload)
            return bool(select_held(plan.edit, self._render(), self.held._render()).children)

        return await self._run(select)


@dataclass(frozen=True, slots=True)
class _Repair:
    planner: _RepairPlanner
    comparison: DeviceComparison
    plan: PublishedPlan
    record: WriteRecord


@dataclass(frozen=True, slots=True)
class HeldRepair:
    """Looks for drift on one held device, asks the manager for a slot, and repairs it.

    Attributes:
        is_requested: a user has asked for this reconcile.
    """

    store: ConfigStore
    device: DeviceAccess
    schedule: ConfigSchedule
    executor: Executor
    recorder: HistoryRecorder | None
    is_requested: bool

    async def run(self, held: ConfigPlanner) -> float | None:
        """Return the seconds until the next reconcile after a write, and None if nothing was written."""
        store = self.store
        repair = None
        if is_held(store.status, store.generation) and self._may_repair_now():
            with store.suppress(InvalidSpec, action="plan the repair of a held device"):
                repair = await self._plan(held)

        is_granted = is_repair_granted(store.status, store.generation)
        if repair is None or not is_granted or await store.fetch_hold():
            await self._ask_for_slot(is_wanted=repair is not None)
            return None

        if self.recorder is not None:  # the history tells who caused the drift
            await self.recorder.record(self.device)
        return await self._write(repair)

    async def _ask_for_slot(self, *, is_wanted: bool) -> None:
        store = self.store
        request = store.generation if is_wanted else None
        if request != store.status.held_repair:
            await store.update(store.status.model_copy(update={"held_repair": request}))

    def _may_repair_now(self) -> bool:
        """As for any repair, one that has failed or keeps being undone is not sent again unasked."""
        status = self.store.status
        worker = self.device.deps.worker
        if worker.read_only:
            return False
        if self.is_requested or status.held_repair == self.store.generation:
            return True

        last = next(iter(status.history), None)
        has_failed = last is not None and last.trigger == "Drift" and last.result in ("Failed", "RolledBack")
        next_at = status.drift.next_repair_at if status.drift else None
        return not has_failed and (next_at is None or worker.clock.wall() >= from_rfc3339(next_at))

    async def _plan(self, held: ConfigPlanner) -> _Repair | None:
        """Return the repair, or None if there is no drift, or if its repair would need a person."""
        store = self.store
        deps = self.device.deps
        given = deps.given_specs.read(store.key.name, uid=store.uid, spec_hash=store.status.last_applied_hash or "")
        if given is None:
            return None

        config = _GivenConfig(store, given)
        secrets = await read_secret_values(deps.worker.secrets, config.spec.secret_refs)
        planner = _RepairPlanner(
            config, secrets, mask_key=held.mask_key, executor=self.executor, known_secrets=held.mask.values
        )
        planner.held = held
        observed = await observe_device(store, self.device, planner, self.schedule.chassis, {})
        comparison = await planner.compare(observed.running)
        if not comparison.changes or await planner.touches_held(comparison):
            return None

        # A consent names a published plan, and the published one is that of the held spec.
        management = await self.device.read_management() if await planner.may_risk_access(comparison) else None
        plan = await planner.publish(comparison, management)
        if plan.blockers or plan.consents_needed:
            return None

        record = WriteRecord(
            generation=given.generation,
            commit=store.status.last_applied_commit,
            signer="",
            trigger="Drift",
            counts=plan.counts.model_dump(),
            spec_hash=given.spec_hash,
            secrets_version=planner.secrets_version,
            confirm_timeout_s=config.spec.confirm_timeout_seconds,
            write_startup=config.spec.write_startup,
            filter=encode_filter(self.device.driver, observed.filter),
        )
        return _Repair(planner, comparison, plan, record)

    async def _write(self, repair: _Repair) -> float:
        store = self.store
        planner = repair.planner

        def is_permitted() -> bool:
            grant = store.status.grant
            may_lack_rollback = grant is not None and grant.allow_unconfirmed_writes
            is_safe = may_lack_rollback or not repair.comparison.lacks_rollback
            return is_safe and is_repair_granted(store.status, store.generation)

        saves = SaveGuard(store, self.device, self.recorder)  # a change by hand stays in the held settings
        writer = DeviceWriter(
            store, self.device, repair.record, saves=saves, mask_key=planner.mask_key, secrets=planner.mask.values
        )
        self.schedule.chassis.note_write()
        async with saves.history.record_result(store, repair.record):
            delay_s = await writer.write(planner, repair.plan, repair.comparison, is_permitted=is_permitted)
            await store.update(store.status.model_copy(update={"held_repair": None}))
            return delay_s
