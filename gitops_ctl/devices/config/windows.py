"""Reads when a Sync lets devices be written, and how many at once: its windows, stages, pauses and `devicesAtOnce`."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int
from gitops_ctl.devices.config.cached import CachedConfig
from gitops_ctl.devices.config.dependencies import DeviceInventory
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, DeviceState, Pace, WriteWindow
from gitops_ctl.devices.config.plan.pace import compute_limit, read_devices_at_once
from gitops_ctl.devices.config.plan.state import holds_slot
from gitops_ctl.documents.rules.stages import Stage, read_stages, select_stage
from gitops_ctl.documents.rules.windows import evaluate_windows, find_closing, select_denying
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SYNC

_MAX_AGE_S: Final = 5.0
"""Syncs are not watched here. A large change reads its Sync this often, and not once for each device."""
_HORIZON: Final = timedelta(hours=2)
"""How far ahead to look for the end of a window: more than the start of a write plus its longest rollback timer."""


class _SyncSettings(NamedTuple):
    read_s: float
    window: WriteWindow
    holds: SyncHolds
    devices_at_once: int | str
    exists: bool
    generation: int
    stages: Sequence[Stage]
    stage_windows: Sequence[WriteWindow]


class WriteLimits(NamedTuple):
    """The fields of `FleetState` that come from the Syncs."""

    windows: dict[NamespacedName, WriteWindow]
    paces: dict[NamespacedName, Pace]
    stages: dict[NamespacedName, Stage]


class WindowReader:
    """Reads the maintenance windows, pauses and `devicesAtOnce` of Syncs, and caches them for a few seconds."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._known: dict[NamespacedName, _SyncSettings] = {}

    def invalidate(self) -> None:
        """Forget the settings, so that each Sync is read again."""
        self._known = {}

    async def read(
        self,
        configs: Collection[CachedConfig],
        inventory: DeviceInventory,
        declarations: Mapping[NamespacedName, DeclaredConfig],
    ) -> WriteLimits:
        """Return, by configuration, whether its Sync allows a write now, its limit on concurrent writes, and the stage.

        Only the configurations have a window that may need a write or an undo, or for which Git has a newer spec.

        An object's metadata names its Sync. That is not verified here, because an object with forged metadata gets no
        grant anyway. A pause or suspension of the CiscoDevice's Sync stops the writes too, but its windows do not
        count.

        Raises:
            TransientError, BlockedError: a Sync cannot be read.
        """
        # Find the Syncs of the configurations that may be written, and those of their devices.
        outdated = {key for key, declaration in declarations.items() if declaration.is_outdated}
        syncs = _list_writable(configs, outdated)
        device_syncs = _find_device_syncs({config.device for config, _ in syncs}, inventory)

        # A repair or an undo that is under way needs no window any more, but upgrades still keep away from it.
        owners = (config.marked.owner for config in configs if holds_slot(config.state))
        busy = {NamespacedName(owner.namespace, owner.sync) for owner in owners if owner is not None}
        staged = self._list_staged_syncs(configs, declarations)
        known = await self._refresh_settings({sync for _, sync in syncs}.union(device_syncs.values(), busy, staged))
        stages = _select_stages(configs, known, inventory, declarations)

        # A pause or a suspension comes before the window.
        now = self._client.clock.wall()
        devices = inventory.list_devices() if syncs else {}
        windows = {}
        for config, sync in syncs:
            # Nobody knows the windows of a Sync that is gone, and its declarations stay cached for minutes.
            holds = known[sync].holds if known[sync].exists else SyncHolds(deleted=sync)
            device_holds = known[device_syncs.get(config.device, sync)].holds
            former = _get_former_name(config.device, devices)
            if hold := holds.find(config.device, now, former) or device_holds.find(config.device, now, former):
                windows[config.key] = WriteWindow(hold.message, hold_reason=hold.reason)
            elif config.key in stages:
                windows[config.key] = known[sync].stage_windows[stages[config.key].number]
            else:
                windows[config.key] = known[sync].window
        return WriteLimits(windows, _list_paces(configs, known), stages)

    def _list_staged_syncs(
        self, configs: Collection[CachedConfig], declarations: Mapping[NamespacedName, DeclaredConfig]
    ) -> set[NamespacedName]:
        """Return the Syncs with stages, whose soaks run while nothing is due. Forget those that are known to be old.

        A commit can change the stages together with the data, and the Sync applies both within moments.
        """
        staged = set()
        for config in configs:
            owner = config.marked.owner
            declaration = declarations.get(config.state.key)
            generation = declaration.staged_generation if declaration else 0
            if owner is None or not (generation or (config.state.grant and config.state.grant.stage)):
                continue
            sync = NamespacedName(owner.namespace, owner.sync)
            staged.add(sync)
            if sync in self._known and self._known[sync].generation < generation:
                del self._known[sync]
        return staged

    async def _refresh_settings(self, syncs: set[NamespacedName]) -> Mapping[NamespacedName, _SyncSettings]:
        """Read those of `syncs` that were not read recently, and return all recent settings."""
        now_s = self._client.clock.boot_s()
        known = {key: settings for key, settings in self._known.items() if now_s - settings.read_s < _MAX_AGE_S}

        # An invalidation during the awaits below drops what is added here.
        self._known = known
        for key in syncs - known.keys():
            known[key] = await self._fetch_settings(key, now_s)
        return known

    async def _fetch_settings(self, sync: NamespacedName, now_s: float) -> _SyncSettings:
        obj = await self._client.find(SYNC.path(*sync)) or EMPTY
        now = self._client.clock.wall()
        windows = [get_json(window) for window in view_as(Sync, obj).spec.windows]
        stages = read_stages(obj)
        return _SyncSettings(
            read_s=now_s,
            window=judge_windows(windows, now),
            holds=SyncHolds.from_sync(obj),
            devices_at_once=read_devices_at_once(obj),
            exists=bool(obj),
            generation=get_int(obj, "metadata", "generation"),
            stages=stages,
            stage_windows=[judge_windows(stage.windows, now) for stage in stages],
        )


def judge_windows(windows: Sequence[JsonObject], now: datetime) -> WriteWindow:
    """Return whether some windows allow a write now, and whether their Deny windows alone do."""
    denying = select_denying(windows)
    return _evaluate(windows, now)._replace(by_deny=_evaluate(denying, now) if denying else None)


def _evaluate(windows: Sequence[JsonObject], now: datetime) -> WriteWindow:
    state = evaluate_windows(windows, now=now)
    if state.closed:
        return WriteWindow(state.closed, opens_at=state.opens_at)
    return WriteWindow(closes_at=find_closing(windows, now, now + _HORIZON))


def _select_stages(
    configs: Collection[CachedConfig],
    syncs: Mapping[NamespacedName, _SyncSettings],
    inventory: DeviceInventory,
    declarations: Mapping[NamespacedName, DeclaredConfig],
) -> dict[NamespacedName, Stage]:
    """Return the stage of each configuration whose Sync has stages.

    The live labels count only where Git does not decide them, as while the CiscoDevice is held for lack of authority.
    """
    if not any(settings.stages for settings in syncs.values()):
        return {}

    devices = inventory.list_devices()
    stages = {}
    for config in configs:
        owner = config.marked.owner
        settings = syncs.get(NamespacedName(owner.namespace, owner.sync)) if owner else None
        declaration = declarations.get(config.state.key)
        labels = declaration.device_labels if declaration else None
        if labels is None:
            labels = devices[config.state.device].labels if config.state.device in devices else {}
        if settings and (stage := select_stage(settings.stages, labels)):
            stages[config.state.key] = stage
    return stages


def _list_writable(
    configs: Collection[CachedConfig], outdated: Collection[NamespacedName]
) -> list[tuple[ConfigState, NamespacedName]]:
    """Return the configurations that may need a write or an undo, each with its Sync."""
    may_undo = any(config.state.has_failed or config.state.is_halted for config in configs)
    writable = []
    for config in configs:
        owner = config.marked.owner
        is_due = config.state.may_need_slot or config.state.key in outdated
        if owner is not None and (is_due or (may_undo and config.state.changed_at)):
            writable.append((config.state, NamespacedName(owner.namespace, owner.sync)))
    return writable


def _get_former_name(device: NamespacedName, devices: Mapping[NamespacedName, DeviceState]) -> str:
    """Return the name that a device had before its rename, unless another device has it now."""
    name = devices[device].former_name if device in devices else ""
    return "" if device._replace(name=name) in devices else name


def _find_device_syncs(
    devices: set[NamespacedName], inventory: DeviceInventory
) -> dict[NamespacedName, NamespacedName]:
    """Return the Sync of each of these CiscoDevices that has one."""
    if not devices:
        return {}

    syncs = {}
    for device in devices.intersection(inventory.list_devices()):
        if (owner := inventory.get_ownership(device).owner) is not None:
            syncs[device] = NamespacedName(owner.namespace, owner.sync)
    return syncs


def _list_paces(
    configs: Collection[CachedConfig], syncs: Mapping[NamespacedName, _SyncSettings]
) -> dict[NamespacedName, Pace]:
    """Return the limit on concurrent device writes for each configuration whose Sync sets `devicesAtOnce`."""
    paces: dict[NamespacedName, Pace] = {}
    for sync, settings in syncs.items():
        if settings.devices_at_once:
            owners = ((config.state, config.marked.owner) for config in configs)
            own = [state for state, owner in owners if owner and (owner.namespace, owner.sync) == sync]
            pace = Pace(sync, compute_limit(settings.devices_at_once, len({state.device for state in own})))
            paces |= {state.key: pace for state in own}
    return paces
