"""Keeps the record of each device up to date, and gives a configuration without a status what it had before.

`plan.device_records` has the rules, and `earlier_objects` what Git says where a record is not enough.
"""

import asyncio
from collections.abc import Callable, Collection, Mapping
from dataclasses import replace
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.cached import CachedConfig
from gitops_ctl.devices.config.dependencies import ConfigDependencies
from gitops_ctl.devices.config.model import AbsentConfig, ConfigState, DeclaredConfig
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.config.plan.device_records import (
    DeviceRecord,
    build_record,
    find_record,
    lacks_status,
    list_lost_halts,
    mark_removed_values,
    mark_resumed,
    may_store_later,
    resume_config,
)
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.config.record_store import fetch_records, store_records

_MAX_DELAY_S: Final = 240.0
"""The commits of successful writes are stored together, at the first reconcile after this time."""


class RecordKeeper:
    """Holds the records in memory. Only the controller that grants writes stores them, so they are read once."""

    def __init__(self, deps: ConfigDependencies) -> None:
        self._deps = deps
        self._records: dict[NamespacedName, DeviceRecord] = {}
        self._stored: dict[NamespacedName, DeviceRecord] | None = None
        self._deleted: list[tuple[ConfigState, str]] = []
        self._retired: set[NamespacedName] = set()
        self._differs_since_s: float | None = None

    @property
    def is_empty(self) -> bool:
        return not (self._records or self._stored or self._deleted)

    def note_deletion(self, config: ConfigState) -> None:
        """Remember the last state of a deleted configuration."""
        self._deleted.append((config, to_rfc3339(self._deps.client.clock.wall())))

    async def load(self) -> None:
        """Read the stored records, unless that was done. Raises GitopsError; no write may be granted then."""
        if self._stored is None:
            self._stored = await fetch_records(self._deps.client, self._deps.system_namespace)
            self._records = dict(self._stored)

    def resume(self, configs: Mapping[NamespacedName, CachedConfig]) -> dict[NamespacedName, CachedConfig]:
        """Return the cached configurations, and each new object among them with what the record knows of its device."""
        for state, deleted_at in self._deleted:
            earlier = find_record(self._records, state)
            if record := build_record(resume_config(state, earlier), None, earlier, deleted_at=deleted_at):
                self._records[state.key] = record
        self._deleted = []

        resumed = dict(configs)
        for key, config in configs.items():
            if lacks_status(config.state):
                resumed[key] = replace(
                    config, state=resume_config(config.state, find_record(self._records, config.state))
                )
        return resumed

    async def complete(self, fleet: FleetState) -> FleetState:
        """Return the planner's inputs with what the records and Git say of deleted and of resumed objects."""
        questions = {}
        for config in fleet.configs:
            declaration = fleet.declarations.get(config.key)
            if declaration and (ask := self._choose_question(config, declaration)):
                questions[config.key] = (ask, declaration)
        undeclared = self._records.keys() - {key for key, declaration in fleet.declarations.items() if declaration.blob}

        def read_git() -> tuple[list[ConfigState], dict[NamespacedName, AbsentConfig]]:
            configs = []
            for config in fleet.configs:
                ask, declaration = questions.get(config.key, (None, None))
                configs.append(ask(config, declaration) if ask and declaration else config)
            return configs, self._find_absent(undeclared)

        self._retired = set()
        if questions or undeclared:
            configs, absent = await asyncio.to_thread(read_git)
            fleet = replace(fleet, configs=configs, absent=absent)

        self._update_records(fleet)
        return replace(fleet, deleted=list(list_lost_halts(self._records, fleet.configs)))

    def _choose_question(
        self, config: ConfigState, declaration: DeclaredConfig
    ) -> Callable[[ConfigState, DeclaredConfig], ConfigState] | None:
        if declaration.problem:
            return _drop_plan if config.has_lost_ownership else None

        grant = config.grant
        is_new = lacks_status(config) and (grant is None or grant.commit is None)
        if is_new:
            return self._judge_without_record

        is_released = grant is not None and (grant.restore, grant.commit) == ("Released", declaration.commit)
        if config.resumes == "Owner" and not config.applied_commit and not is_released:
            return self._judge_without_ownership
        return None

    def _judge_without_record(self, config: ConfigState, declaration: DeclaredConfig) -> ConfigState:
        revision = self._deps.revisions.get(declaration.source) if declaration.source else None
        git = self._deps.earlier_objects
        if declaration.drift_policy == "report":
            # A person reviews its plan before enforcing it, but that shows nothing of what an earlier object owned.
            if revision is None or git.was_enforced(revision, config, declaration):
                config = mark_resumed(config, is_same_chassis=True)
        elif revision is None or git.may_have_existed(revision, config, declaration):
            config = replace(mark_resumed(config, is_same_chassis=True), is_base_unknown=True)
        return self._judge_without_ownership(config, declaration) if config.resumes == "Owner" else config

    def _judge_without_ownership(self, config: ConfigState, declaration: DeclaredConfig) -> ConfigState:
        revision = self._deps.revisions.get(declaration.source) if declaration.source else None
        if revision is None:
            return _drop_plan(config, declaration)
        return mark_removed_values(config, self._deps.earlier_objects.list_changes(revision, config, declaration))

    def _find_absent(self, keys: Collection[NamespacedName]) -> dict[NamespacedName, AbsentConfig]:
        """Return those of the recorded configurations that Git declares, and note those that it does not."""
        absent = {}
        for key in keys:
            record = self._records[key]
            if (revision := self._deps.revisions.get(record.source)) is None:
                continue
            like = ConfigVersion(record.file, "", key.name, record.device)
            if version := self._deps.earlier_objects.find_version(revision, like, record.commit):
                absent[key] = AbsentConfig(record.source, version, record.commit)
            else:
                self._retired.add(key)
        return absent

    def _update_records(self, fleet: FleetState) -> None:
        for config in fleet.configs:
            earlier = find_record(self._records, config)
            if record := build_record(config, fleet.declarations.get(config.key), earlier):
                self._records[config.key] = record

    async def store(self, fleet: FleetState, *, is_busy: bool) -> None:
        """Store the records if that is due. Call it once the grants of `fleet` are stored.

        While a large change `is_busy`, only a halt is stored at once.
        """
        assert self._stored is not None
        configs = {config.key: config for config in fleet.configs}

        # The halt of a retired device is in the grants of the others by now, unless their source is not read yet.
        if configs.keys() <= fleet.declarations.keys():
            for key in self._retired - configs.keys():
                self._records.pop(key, None)

        if self._records == self._stored:
            self._differs_since_s = None
            return

        now_s = self._deps.client.clock.boot_s()
        self._differs_since_s = now_s if self._differs_since_s is None else self._differs_since_s
        if now_s - self._differs_since_s >= _MAX_DELAY_S or self._is_urgent(self._stored, configs, is_busy=is_busy):
            await store_records(self._deps.client, self._deps.system_namespace, self._records)
            self._stored = dict(self._records)
            self._differs_since_s = None

    def _is_urgent(
        self,
        stored: Mapping[NamespacedName, DeviceRecord],
        configs: Mapping[NamespacedName, ConfigState],
        *,
        is_busy: bool,
    ) -> bool:
        changed = {key: record for key, record in self._records.items() if record != stored.get(key)}
        if any(record.halts or key not in configs for key, record in changed.items()):
            return True
        is_due = any(not may_store_later(stored.get(key), record, configs[key]) for key, record in changed.items())
        return not is_busy and (is_due or not stored.keys() <= self._records.keys())


def _drop_plan(config: ConfigState, _declaration: DeclaredConfig) -> ConfigState:
    """Until Git can say what it has removed, an empty plan does not show that the device equals it."""
    return replace(config, plan=None)
