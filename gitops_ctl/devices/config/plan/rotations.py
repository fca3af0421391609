"""Gives a new value of a secret the canary, the waves and the halt of a commit. No I/O.

A *rotation* is the way of one value over the devices that have another. No progress is stored: each plan derives it
from the fingerprints in `status.secretValues`. Another value has another fingerprint, so storing one ends a halt.
"""

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass, field

from gitops_ctl.api.cisco.iosxe_config_status import Halt
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, GrantDecision
from gitops_ctl.devices.config.plan.canary import CANARY_WAIT
from gitops_ctl.devices.config.plan.halts import build_halt, build_interruption
from gitops_ctl.devices.config.plan.messages import describe_secret_halt
from gitops_ctl.devices.config.plan.slots import SlotTable
from gitops_ctl.devices.config.plan.state import Decisions, FleetState, has_expired


@dataclass(slots=True)
class _Rotation:
    """How far one value has got.

    Attributes:
        written: the configurations to whose device it was written.
        writing: the devices that have a slot for it.
        failures: by configuration, the last write if that failed with this value.
    """

    written: list[NamespacedName] = field(default_factory=list)
    writing: set[NamespacedName] = field(default_factory=set)
    failures: dict[str, Halt] = field(default_factory=dict)


class FleetRotations:
    """The progress of each new value of a secret. Every write of a device carries its new values, whatever its cause."""

    def __init__(self, fleet: FleetState, configs: Collection[ConfigState]) -> None:
        self._fleet = fleet
        self._rotations: dict[tuple[str, str], _Rotation] = defaultdict(_Rotation)
        self._users: dict[tuple[str, str], list[ConfigState]] = defaultdict(list)
        self._best_canaries: dict[tuple[str, str], ConfigState | None] = {}
        self._halted: dict[NamespacedName, Halt] = {}
        self._configs = [config for config in configs if _list_unsent(config)]
        if self._configs:
            existing = {str(config.key) for config in configs}
            for config in configs:
                self._record_values(config)
                self._record_halts(config, existing)
            for halt in fleet.deleted:
                if halt.secret:
                    self._rotations[halt.config.partition("/")[0], halt.secret].failures.setdefault(halt.config, halt)

    def decide(self, decided: Decisions) -> dict[NamespacedName, GrantDecision]:
        """Return the decisions for the devices that a failed value halts. They replace those that permit a write."""
        decisions = {}
        for config in self._configs:
            usual = decided.get(config.key)
            may_write = config.key in decided and (usual is None or usual.state == "Granted")
            if may_write and (halt := self.find_halt(config)):
                self._halted[config.key] = halt
                message = describe_secret_halt(halt, config, self._fleet.declarations[config.key])
                decisions[config.key] = GrantDecision("Halted", GrantReason.COMMIT_FAILED, message)
        return decisions

    def get_decided_halt(self, config: ConfigState) -> Halt | None:
        """Return the failure for which `decide` has halted a configuration, or None."""
        return self._halted.get(config.key)

    def find_halt(self, config: ConfigState) -> Halt | None:
        """Return the failure of one of a configuration's new values on another device, or None.

        A device on which the value has failed may try again. A consent lets another go on, and its success ends the halt.
        """
        declarations = self._fleet.declarations
        for value in _list_unsent(config):
            rotation = self._get(config, value)
            if not rotation.failures or str(config.key) in rotation.failures:
                continue

            halt = max(rotation.failures.values(), key=lambda halt: (halt.at, halt.digest))
            consents = (
                declarations[key].allowed_halt for key in (config.key, *rotation.written) if key in declarations
            )
            if halt.digest not in consents:
                # The device's own commit, so that the halt is not taken for that of a commit which it lacks.
                commit = declarations[config.key].commit or halt.commit
                return halt.model_copy(update={"secret": value, "commit": commit, "harm": None, "content": None})
        return None

    def is_proven(self, config: ConfigState) -> bool:
        """Return True if none of a configuration's new values still needs a canary."""
        return all(self._get(config, value).written for value in config.untried_secrets)

    def count_successes(self, config: ConfigState) -> int | None:
        """Return how many devices have the least proven of its new values, or None if no value limits the waves."""
        return min((len(self._get(config, value).written) for value in config.untried_secrets), default=0) or None

    def describe_wait(self, config: ConfigState, slots: SlotTable) -> str:
        """Say for which canary a configuration's new values wait; "" if it may be written, also as that canary."""
        for value in config.untried_secrets:
            rotation = self._get(config, value)
            if rotation.written:
                continue
            first = format_list(sorted(device.name for device in rotation.writing - {config.device}))
            if first or self._awaits_better(config, value, slots):
                return f"waiting for the first device to succeed with the new secret: {first or 'it is being chosen'}"
        return ""

    def note_slot(self, config: ConfigState) -> None:
        """Mark the new values of a configuration that has a slot as being written, so that they get no other canary."""
        for value in config.new_secrets:
            self._get(config, value).writing.add(config.device)

    def _get(self, config: ConfigState, value: str) -> _Rotation:
        return self._rotations[config.key.namespace, value]

    def _record_values(self, config: ConfigState) -> None:
        failure = config.failed_write
        for item in config.secret_values:
            self._users[config.key.namespace, item.source].append(config)
            if item.applied and item.previous:
                self._get(config, item.identify(item.applied)).written.append(config.key)
            if item.failed and failure is not None and failure.commit:
                halt = build_halt(config, failure, failure.commit)
                self._get(config, item.identify(item.failed)).failures[halt.config] = halt

    def _record_halts(self, config: ConfigState, existing: Collection[str]) -> None:
        """Record the failures that no entry of `status.secretValues` shows."""
        grant = config.grant
        if grant is None:
            return

        # The new value may be why the device stopped answering.
        if config.is_lost and grant.commit and not config.has_failed:
            halt = build_interruption(config, grant.commit, at=config.unready_since or config.created)
            for value in config.new_secrets:
                self._get(config, value).failures[halt.config] = halt

        # A halt outlasts the deletion of the object that failed.
        if grant.halt is not None and grant.halt.secret and grant.halt.config not in existing:
            self._get(config, grant.halt.secret).failures[grant.halt.config] = grant.halt

    def _awaits_better(self, config: ConfigState, value: str, slots: SlotTable) -> bool:
        """Return True if a less critical device has not seen the value yet. As for a commit, that wait is short."""
        has_waited = not config.unready_since or has_expired(config.unready_since, self._fleet.now, CANARY_WAIT)
        if config.key not in self._fleet.paces or has_waited:
            return False

        namespace = config.key.namespace
        if (namespace, value) not in self._best_canaries:
            users = self._users[namespace, value.rpartition("@")[0]]
            unaware = (other for other in users if _may_become_canary(other, value))
            self._best_canaries[namespace, value] = min(unaware, key=slots.rank, default=None)
        best = self._best_canaries[namespace, value]
        return best is not None and slots.rank(best) < slots.rank(config)


def _list_unsent(config: ConfigState) -> tuple[str, ...]:
    """Return the values that a halt keeps from a device. Without the earlier status, each may be a new one."""
    if config.has_lost_ownership and not config.is_in_sync:
        return tuple(item.identify(item.stored) for item in config.secret_values if item.stored)
    return config.new_secrets


def _may_become_canary(config: ConfigState, value: str) -> bool:
    """Return True if an enforced device answers, and its worker has not compared it with the value yet."""
    known = {item.identify(item.stored or item.applied or "") for item in config.secret_values}
    return config.drift_policy == "revert" and not config.is_unreachable and value not in known
