"""The inputs from which the manager decides which devices may be written, and queries on the writes under way."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import Grant, Halt
from gitops_ctl.api.cisco.network_checks import ExpectedRoute
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.grant_reasons import BUSY_REASONS, GrantReason
from gitops_ctl.devices.config.model import (
    AbsentConfig,
    ConfigState,
    DeclaredConfig,
    DeviceState,
    GrantDecision,
    OutageHold,
    Pace,
    WriteWindow,
)
from gitops_ctl.devices.config.plan.cabling import Cabling, build_cabling
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.documents.rules.stages import Stage

START_TIMEOUT: Final = timedelta(minutes=10)
"""A slot that the worker has not used within this time goes to another device."""
SLOW_WRITE: Final = timedelta(minutes=2)
"""A write that takes longer does not count as progress of its commit."""
_WAITS_FOR_UPGRADES: Final = frozenset(
    {GrantReason.BUDGET_EXHAUSTED, GrantReason.UPGRADE_IN_PROGRESS, GrantReason.UNDO_PENDING}
)
_UNKNOWN_DEVICE: Final = DeviceState()

Decisions = Mapping[NamespacedName, GrantDecision | None]
"""The decisions before any slot is given. None if an object only needs a slot; absent if its grant stays as it is."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FleetState:
    """All inputs for deciding `status.grant`, the permission to write a device, of every configuration.

    Attributes:
        declarations: what Git declares, by object. One without an entry keeps its grant: its source is not read yet.
        overdue: objects whose write has been in progress for too long.
        deleted: the halts that only the records of deleted objects have.
        absent: the configurations that count for outages although they have no declared object.
        windows: by object. One without an entry may be written at any time.
        paces: by object, if its Sync sets `devicesAtOnce`.
        has_default_policy: no administrator has written the fleet policy, so `devicesAtOnce` replaces its limits.
        disruptive_commits: those whose plans so far could all disturb traffic.
        outages: by object, if its write waits for a consent to an outage.
        expected_routes: by object, if its write was judged for outages.
        network_edits: by a commit whose hold has just ended, the one whose declared cables or facts have ended it.
        stages: by object, if its Sync has stages.
        merges: for a commit of a merged branch, the merge. All its commits take the stages as one.
        returning: the objects whose write only brings back the data from before the last one.
        taken_back: objects, each with a commit whose change its spec no longer has, and that another device lacks.
        unstaged_commits: those that wait for no stage.
    """

    configs: Collection[ConfigState]
    declarations: Mapping[NamespacedName, DeclaredConfig]
    devices: Mapping[NamespacedName, DeviceState]
    policy: FleetPolicy | None
    now: datetime
    overdue: Collection[NamespacedName] = ()
    deleted: Collection[Halt] = ()
    absent: Mapping[NamespacedName, AbsentConfig] = field(default_factory=dict)
    windows: Mapping[NamespacedName, WriteWindow] = field(default_factory=dict)
    paces: Mapping[NamespacedName, Pace] = field(default_factory=dict)
    has_default_policy: bool = False
    disruptive_commits: Collection[str] = ()
    outages: Mapping[NamespacedName, OutageHold] = field(default_factory=dict)
    expected_routes: Mapping[NamespacedName, tuple[ExpectedRoute, ...]] = field(default_factory=dict)
    network_edits: Mapping[str, str] = field(default_factory=dict)
    stages: Mapping[NamespacedName, Stage] = field(default_factory=dict)
    merges: Mapping[str, str] = field(default_factory=dict)
    returning: Collection[NamespacedName] = ()
    taken_back: Collection[tuple[NamespacedName, str]] = ()
    unstaged_commits: Collection[str] = ()

    def build_cabling(self, *, remembers: bool = False) -> Cabling:
        """Return the links between the devices. If it `remembers`, a device that is down keeps those that it had."""
        hostnames = {item.device: item.hostname for item in self.configs if item.hostname}
        return build_cabling(self.devices, hostnames, remembers=remembers)

    def get_device(self, config: ConfigState) -> DeviceState:
        """Return the device of a configuration, or an empty state if the inventory lacks it."""
        return self.devices.get(config.device, _UNKNOWN_DEVICE)

    def get_window(self, config: ConfigState, *, is_undo: bool = False) -> WriteWindow:
        """Return the `WriteWindow` that says whether a configuration may be written now, and if not, why.

        A consent to ignore the window covers the write of one spec and its undo. It covers no later repair, and ends no
        pause. The same goes for an emergency revert, which passes a Deny window only if the trust policy says so.
        """
        window = self.windows.get(config.key, WriteWindow())
        declaration = self.declarations[config.key]
        is_first_write = is_undo or not config.is_settled
        if declaration.ignores_window and is_first_write and not window.hold_reason:
            return WriteWindow()
        if declaration.emergency and (is_first_write or declaration.is_outdated):
            return declaration.emergency.select_window(window)
        return window


def list_reserved_devices(fleet: FleetState, grants: Mapping[NamespacedName, Grant]) -> frozenset[NamespacedName]:
    """Return the devices that software rollouts have to count as unavailable because of configuration writes.

    These are the devices with permission to write, before or after `grants` are stored. While a write waits, so are the
    devices under upgrade: the capacity that one of them frees is then offered to that write before the next upgrade.
    """
    reserved = set()
    is_waiting = False
    for config in fleet.configs:
        if config.key not in fleet.declarations:
            continue
        reasons = [grant.reason for grant in (config.unspent_grant, grants.get(config.key)) if grant is not None]
        if not BUSY_REASONS.isdisjoint(reasons):
            reserved.add(config.device)
        elif config.wants_slot or not _WAITS_FOR_UPGRADES.isdisjoint(reasons[-1:]):
            is_waiting = True

    if is_waiting:
        reserved |= {key for key, device in fleet.devices.items() if device.is_upgrading}
    return frozenset(reserved)


def is_held_by_writes(device: NamespacedName, fleet: FleetState, grants: Mapping[NamespacedName, Grant]) -> bool:
    """Return True if an upgrade of `device` has to wait, because the cabling keeps it apart from a disruptive write.

    A write counts if its Sync sets `devicesAtOnce`, and if it is permitted before or after `grants` are stored. While
    there is one, the device is also kept apart from other devices under upgrade. A device that was lost in a write waits
    until the worker has seen how that ended.
    """
    if any(config.is_lost and config.device == device for config in fleet.configs):
        return True

    written = {
        config.device
        for config in fleet.configs
        if config.key in fleet.paces and (holds_disruptive_slot(config) or _is_disruptive_slot(grants.get(config.key)))
    }
    upgraded = {key for key, other in fleet.devices.items() if other.is_upgrading and not other.has_died}
    return bool(written) and not fleet.build_cabling().may_join({device}, (written | upgraded) - {device})


def _is_disruptive_slot(grant: Grant | None) -> bool:
    return grant is not None and grant.reason in BUSY_REASONS and not grant.harmless_only


def holds_disruptive_slot(config: ConfigState) -> bool:
    """Return True if a configuration is being written or is granted a write, and its grant is not `harmlessOnly`."""
    return holds_slot(config) and not (config.grant is not None and config.grant.harmless_only)


def holds_slot(config: ConfigState) -> bool:
    """Return True if the object's device is being written to, or has been granted a write that is still to come."""
    grant = config.current_grant
    if config.is_lost:
        # Until its grant is withdrawn, a device that comes back would be written under it.
        return config.grant is not None and config.grant.reason in BUSY_REASONS
    if config.is_writing:
        return True
    if grant is None or grant.reason not in BUSY_REASONS:
        return False
    if grant.reason == GrantReason.UNDO:
        return config.undo is None
    if grant.reason == GrantReason.HELD_REPAIR:
        return config.wants_held_repair
    return config.outcome is None or config.wants_slot


def has_expired(since: str | None, now: datetime, timeout: timedelta) -> bool:
    """Return True if at least `timeout` has passed from the RFC 3339 time `since` to `now`; False without `since`."""
    if not since:
        return False
    return now - from_rfc3339(since) >= timeout
