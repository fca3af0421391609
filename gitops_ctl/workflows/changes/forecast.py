"""Forecast what a commit will do: its change on each device, what each write will wait for, and the waves of writes.

The forecast combines the unsigned commit (the draft) with a `ClusterView`. If the cluster could not be read, it has
only what Git shows.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, fields, replace
from typing import Final

from gitops_ctl.api.cisco.config_kinds import parse_config
from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config import CONSENT_ANNOTATION_BY_TYPE, IOSXEConfig
from gitops_ctl.api.cisco.iosxe_config_status import REASON_OPT_IN_MISSING
from gitops_ctl.api.cisco.network_checks import is_undoing
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTSIDE_WINDOW
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.devices.access.operational.compare import LINK_SETTLE_S
from gitops_ctl.devices.config.cached import read_state
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_configs, load_syncs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_fleets
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite, WriteObstacle, forecast_obstacles
from gitops_ctl.devices.config.explain.left_values import mark_left_values
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.long_values import complete_texts
from gitops_ctl.devices.config.explain.observation import (
    SAVE_NOTE,
    add_comparison,
    add_foreign_entries,
    read_observation,
)
from gitops_ctl.devices.config.explain.partial_entries import judge_partial_entries
from gitops_ctl.devices.config.explain.removals import judge_removals, mark_unenforced
from gitops_ctl.devices.config.explain.waves import PacedFleet, PendingChange
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import WriteWindow, read_hostname
from gitops_ctl.devices.config.outages.consent import has_window_consent
from gitops_ctl.devices.config.outages.files import DeviceSummary, NetworkFiles
from gitops_ctl.devices.config.outages.returns import is_return
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.config.plan.order import WriteWait
from gitops_ctl.devices.config.plan.pace import read_devices_at_once
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.unsaved import describe_unsaved
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.jobs.change import DueAnnotation
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.consents import apply_consents, list_due_consents
from gitops_ctl.workflows.changes.groups import list_group_members, list_group_obstacles
from gitops_ctl.workflows.changes.network import DraftJudgement
from gitops_ctl.workflows.changes.spec_history import load_histories
from gitops_ctl.workflows.changes.stage_text import describe_stages, list_unwritable_groups
from gitops_ctl.workflows.changes.statuses import SyncLimits
from gitops_ctl.workflows.changes.sync_order import apply_draft, find_dependent
from gitops_ctl.workflows.changes.waits import DraftWrite, plan_waits
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate

CANCELLED_NOTE: Final = "the device had this data at its last comparison, so this change will probably send nothing"
_OPT_IN_NOTE: Final = (
    "allowUnconfirmedWrites: from now on the device is written to without a rollback; a change that cuts it off "
    "has to be undone at its console"
)
RELEASED_NOTE: Final = "this commit releases the write of an earlier commit to this device"
_PROVING_NOTE: Final = (
    "an earlier write is on the device and is being checked; if it is rolled back, this one includes it"
)
_WRITE_S: Final = 5
"""The seconds that one write takes, with its second login and its save."""


@dataclass(frozen=True, slots=True)
class WaveForecast:
    """Which devices a commit will write, in which waves, and about how many seconds all of them take.

    Attributes:
        changes: of the devices that will be written.
        waits: by device, what its next grant will say, unless it only waits for its turn.
        blocked: the same once the windows are open.
        closed: by device, when the closed window opens. These devices are in `changes` only if no other is.
        paused: by device, its pause or suspension with the command that ends it, or the Sync for which its Sync waits.
        stages: lines with the stages that the commit takes.
        problems: an error for each group that would never be written.
        fleet: None if there are no waves to show.
    """

    changes: Sequence[PendingChange]
    waits: Mapping[NamespacedName, str]
    blocked: Mapping[NamespacedName, str]
    closed: Mapping[NamespacedName, str]
    paused: Mapping[NamespacedName, str]
    stages: Sequence[str] = ()
    problems: Sequence[Diagnostic] = ()
    fleet: PacedFleet | None = None
    waves: Sequence[Sequence[NamespacedName]] = ()
    total_s: int = 0


@dataclass(frozen=True, slots=True)
class _BlockedDiff(DeviceDiff):
    """The diff of a write that has obstacles. It keeps them, because finding one renders the configuration."""

    _: KW_ONLY
    write: PlannedWrite


def list_enforced(changed: ChangedSpecs, namespace: str) -> dict[NamespacedName, DeclaredSpec]:
    """Return the changed device configurations with `driftPolicy: revert`, which are written to their devices.

    `namespace` is used in the key of those that name none.
    """
    return {
        NamespacedName(spec.namespace or namespace, spec.name): spec
        for spec in changed.after
        if spec.settings["driftPolicy"] == "revert"
    }


def list_replaced(changed: ChangedSpecs, namespace: str) -> set[NamespacedName]:
    """Return the keys of existing configurations whose `replacement` setting changes, as when hardware is swapped.

    `namespace` is used in the key of those that name none.
    """
    before = {spec.id: spec.settings.get("replacement") for spec in changed.before}
    return {
        NamespacedName(spec.namespace or namespace, spec.name)
        for spec in changed.after
        if spec.id in before and spec.settings.get("replacement") != before[spec.id]
    }


def build_diffs(
    store: ObjectStore, changed: ChangedSpecs, view: ClusterView, namespace: str, updates: Sequence[DirectoryUpdate]
) -> list[DeviceDiff]:
    """Return the diff of each device configuration that a commit changes.

    That of an enforced device also has the drift that the write will repair, and notes on what will keep it from being
    written. Values that leave the data and stay on the device are listed apart.

    `namespace` is for documents that name none. The files in `updates` count as already validated.
    """
    validated = {path for update in updates for path in update.plan.changed}
    enforced = list_enforced(changed, namespace)
    before = {spec.id: spec for spec in changed.before}
    devices = _index_devices(changed.devices_after, namespace)
    replaced = list_replaced(changed, namespace)
    histories = load_histories(store, changed, enforced.values())
    diffs = []
    for diff in compare_fleets(changed.before, changed.after, valid_files=validated, with_trees=False):
        key = NamespacedName(diff.namespace or namespace, diff.name)
        if (spec := enforced.get(key)) is None:
            diffs.append(mark_unenforced(diff))
            continue
        is_unknown = view.error or key in replaced
        shown = diff if is_unknown else add_comparison(diff, view.configs.get(key), now=SystemClock().wall())
        live = view.configs.get(key, EMPTY)
        shown = complete_texts(shown, histories[spec.id])
        shown = judge_removals(shown, spec, histories[spec.id], live, is_replaced=key in replaced)
        shown = shown if is_unknown else mark_left_values(shown, spec, LiveConfig(live))
        shown = add_foreign_entries(shown, spec, live)
        device = devices.get(NamespacedName(key.namespace, spec.device)) or view.devices.get(key, EMPTY)
        write = PlannedWrite(before.get(spec.id), spec, shown, live, device)
        # A replacement brings its consent along.
        obstacles = [
            item for item in forecast_obstacles(write) if key not in replaced or item.reason != "ManagementChange"
        ]
        if key in view.emergency_writes and view.emergency_writes[key].is_return:
            obstacles = [item for item in obstacles if item.reason not in CONSENT_ANNOTATION_BY_TYPE]
        obstacles += _list_missing_secrets(key, spec, view)
        obstacles += list_group_obstacles(store, changed, spec)
        write, incomplete = judge_partial_entries(write)
        write, obstacles = apply_consents(write, obstacles)
        diffs.append(_add_obstacles(write, (*obstacles, *incomplete)))
    return diffs


def _add_obstacles(write: PlannedWrite, obstacles: Sequence[WriteObstacle]) -> DeviceDiff:
    """Return the diff of a write with a note for each obstacle."""
    notes = (*write.diff.notes, *(obstacle.message for obstacle in obstacles))
    diff = replace(write.diff, notes=tuple(_complete_notes(write, notes)))
    if not obstacles:
        return diff

    values = {item.name: getattr(diff, item.name) for item in fields(diff)}
    return _BlockedDiff(**values, write=replace(write, obstacles=tuple(obstacles)))


def list_early_consents(diffs: Sequence[DeviceDiff]) -> Iterator[DueAnnotation]:
    """Yield each needed consent that can be given before the controller has the change."""
    for diff in diffs:
        if isinstance(diff, _BlockedDiff):
            yield from list_due_consents(diff.write)


def list_secret_keys(namespace: str, spec: DeclaredSpec) -> list[tuple[NamespacedName, str]]:
    """Return (Secret, key) for each secret value that a device configuration in `namespace` reads."""
    pairs = (reference.partition("/") for reference in sorted(set(spec.secrets.values())))
    return [(NamespacedName(namespace, name), key) for name, _, key in pairs]


def _list_missing_secrets(key: NamespacedName, spec: DeclaredSpec, view: ClusterView) -> Iterator[WriteObstacle]:
    for secret, name in list_secret_keys(key.namespace, spec):
        if secret in view.secret_keys and name not in view.secret_keys[secret]:
            command = f"gitops-ctl secret {name} --secret {secret.name} -n {secret.namespace}"
            message = f"nothing will be written until {name} has a value; after this commit, run `{command}`"
            yield WriteObstacle(ConfigReason.SECRET_MISSING, message)


def _complete_notes(write: PlannedWrite, notes: Sequence[str]) -> Iterator[str]:
    """Yield the notes of a planned write, plus one if changes by hand keep it from being saved.

    A note that `allowUnconfirmedWrites` is missing gets the option that sets it. That note comes from the last status,
    so it is dropped if the device now has the setting.
    """
    for note in notes:
        if REASON_OPT_IN_MISSING not in note:
            yield note
        elif not _is_opted_in(write.device):
            yield f"{note}; the option `--allow-unconfirmed {write.new.device}` sets that"
    unsaved = describe_unsaved(LiveConfig(write.config).status)
    is_named = bool(write.diff.enforced) or any(unsaved in note for note in notes)  # the caveats name the former
    if unsaved and write.diff.changes and not is_named:
        yield f"the save to startup, and any new login or secret, must wait: {unsaved}"


def _index_devices(documents: Iterable[Document], namespace: str) -> dict[NamespacedName, JsonObject]:
    return {NamespacedName(item.id.namespace or namespace, item.id.name): item.tree for item in documents}


def list_opt_ins(changed: ChangedSpecs, namespace: str) -> list[NamespacedName]:
    """Return the existing CiscoDevices in which the commit turns on `allowUnconfirmedWrites`."""
    before = _index_devices(changed.devices_before, namespace)
    after = _index_devices(changed.devices_after, namespace)
    return [key for key in sorted(before) if _is_opted_in(after.get(key)) and not _is_opted_in(before[key])]


def _is_opted_in(device: JsonObject | None) -> bool:
    """Return True if a CiscoDevice allows writes that it cannot roll back."""
    return bool(view_as(CiscoDevice, device).spec.allow_unconfirmed_writes)


def add_released_writes(
    diffs: Sequence[DeviceDiff],
    changed: ChangedSpecs,
    opt_ins: Sequence[NamespacedName],
    view: ClusterView,
    released: Collection[NamespacedName] = (),
) -> list[DeviceDiff]:
    """Return the diffs together with the earlier writes that are still waiting, and that this commit may trigger.

    Such a write is sent along with a new change of its device, or was waiting for a consent of this commit or for
    `allowUnconfirmedWrites`. `opt_ins` are the devices in which the commit turns that on; each gets a warning note.
    `released` are those that the commit does not change, and whose hold it ends.
    """
    by_key = {NamespacedName(diff.namespace, diff.name): diff for diff in diffs}
    consents = [NamespacedName(spec.namespace, spec.name) for spec in changed.after if spec.id in changed.kept]
    enforced = list_enforced(changed, "")
    drifts = {key: view_as(IOSXEConfig, view.configs.get(key)).status.drift for key in enforced}
    behind = [key for key, drift in drifts.items() if drift and drift.total]
    for key in dict.fromkeys((*opt_ins, *released, *(key for key in (*consents, *behind) if key in by_key))):
        diff = by_key.get(key, DeviceDiff(*key, key.name))
        live = view.configs.get(key, EMPTY)
        notes = [_OPT_IN_NOTE] if key in opt_ins else []
        if key in released:
            notes.append(RELEASED_NOTE)
        is_enforced = view_as(IOSXEConfig, live).spec.drift_policy == "revert"
        waiting = read_observation(parse_config(live)) if is_enforced else None
        if LiveConfig(live).is_proving_write:
            notes.append(_PROVING_NOTE)
        elif waiting and waiting.changes:
            diff = replace(diff, pending=waiting)
            notes += describe_waiting_write(diff, LiveConfig(live))
        elif not live or (waiting and not waiting.is_empty):
            notes.append("a write may be waiting for this; see `gitops-ctl nac diff --observed`")
        by_key[key] = replace(diff, notes=(*diff.notes, *notes))
    return [by_key[key] for key in sorted(by_key)]


def describe_waiting_write(diff: DeviceDiff, live: LiveConfig) -> list[str]:
    """Return the notes on the write that waits on a device, which is `diff.pending`."""
    is_all_listed = live.drift.total == len(live.drift.entries)
    if diff.data.changes and not diff.data_changes and is_all_listed:
        return [CANCELLED_NOTE]

    # Its other notes name what the write waits for, which this commit may end.
    effects = (*(live.plan.notes or ()), SAVE_NOTE)
    own = [note for note in diff.pending.notes if note in effects and note not in diff.notes] if diff.pending else []
    return ["the write that is waiting on this device is listed here", *own]


def forecast_waves(
    files: NetworkFiles,
    changed: ChangedSpecs,
    enforced: Mapping[NamespacedName, DeclaredSpec],
    diffs: Sequence[DeviceDiff],
    view: ClusterView,
    judged: Sequence[DraftJudgement] = (),
) -> WaveForecast | None:
    """Forecast which of a commit's enforced devices will be written, in which waves, and the total time.

    Returns None if the cluster could not be read, or no device has anything to be written.
    """
    if view.error:
        return None
    store = files.store
    now = SystemClock().wall()
    syncs = {
        NamespacedName(document.id.namespace, document.id.name): document.tree
        for file in changed.files
        for document in load_syncs(store, file.path, file.new)
    }
    limits = SyncLimits({key: _apply_windows(sync, _find_drafted(syncs, key)) for key, sync in view.syncs.items()}, now)
    order = {NamespacedName(item.namespace, name): wait for item in judged for name, wait in item.waits.items()}
    outages: dict[NamespacedName, str] = {device: wait.reason for device, wait in order.items() if wait.is_blocked}
    for item in judged:
        outages |= {NamespacedName(item.namespace, name): GrantReason.CONSENT_REQUIRED for name in item.held_devices}

    devices = _index_devices(changed.devices_after, "")
    planned = [(key, write, key in enforced) for key, write in _list_writes(changed, enforced, diffs, view, devices)]
    writes, owned, closed = _draft_writes(files, changed, planned, view, limits=limits, order=order)
    changes = sorted((item.change for item in writes if item.change), key=lambda change: change.device)
    paused = {item.device: item.window.closed for item in writes if item.window.hold_reason}
    unenforced = {NamespacedName(spec.namespace, spec.name) for spec in changed.after} - enforced.keys()
    stages = describe_stages(writes, outages, unenforced=unenforced, now=now)
    if not changes and not paused and not stages:
        return None

    # Ask what waits now, and what still does once the windows are open.
    waits = plan_waits(writes, outages, unenforced=unenforced, now=now)
    opened = [item if item.window.hold_reason else replace(item, window=WriteWindow()) for item in writes]
    blocked = plan_waits(opened, outages, unenforced=unenforced, now=now) if closed else waits
    dependent = find_dependent(
        {key: apply_draft(sync, _find_drafted(syncs, key)) for key, sync in view.syncs.items()},
        owned,
        paths=[file.path for file in changed.files],
        closed={key for key in view.syncs if limits.closed.get(key)},
        waits=waits,
    )
    stopped = {device: ErrorCode.DEPENDENCY_NOT_READY.reason for device, item in dependent.items() if item.is_certain}
    waits = stopped | waits
    blocked = stopped | blocked
    paused = {device: item.message for device, item in dependent.items()} | paused

    due = [change for change in changes if change.device not in waits]
    first = due or [change for change in changes if change.device not in blocked]
    forecast = WaveForecast(first, waits, blocked, closed, paused, stages, list(list_unwritable_groups(writes, now)))
    if view.fleet is None or len(forecast.changes) <= 1:
        return forecast

    fleet = _apply_draft(view.fleet, syncs, devices)
    waves = fleet.forecast(forecast.changes)
    seconds = {item.device: _estimate_write_s(item.change, item.write) for item in writes if item.change}
    total_s = sum(max(seconds[device] for device in wave) for wave in waves)
    return replace(forecast, fleet=fleet, waves=waves, total_s=total_s)


def _draft_writes(
    files: NetworkFiles,
    changed: ChangedSpecs,
    planned: Iterable[tuple[NamespacedName, PlannedWrite, bool]],
    view: ClusterView,
    *,
    limits: SyncLimits,
    order: Mapping[NamespacedName, WriteWait],
) -> tuple[list[DraftWrite], list[tuple[NamespacedName, DraftWrite]], dict[NamespacedName, str]]:
    """Return the writes of a commit, the enforced ones with their Sync, and why the window of a device is closed.

    `planned` has each configuration, its write, and whether the commit enforces it.
    """
    store = files.store
    devices = _index_devices(changed.devices_after, "")
    writes = []
    closed = {}
    owned = []
    edits = Counter(spec.device for spec in changed.after)
    for key, write, is_enforced in planned:
        device = NamespacedName(key.namespace, write.new.device)
        live_device = view.devices.get(key, EMPTY)
        sync = get_owning_sync(write.config) or get_owning_sync(live_device)  # a new one gets that of its device
        is_kept = not is_enforced or write.new.id in changed.kept
        version = _find_version(store, changed, write.new) if limits.stages.get(sync) else None
        labelled = _apply_labels(live_device, files.find_device(version, tree=changed.tree) if version else None)
        drafted = DraftWrite(
            key=key,
            write=write,
            change=_build_change(device, write, order.get(device)),
            window=limits.find(device, sync, labelled),
            has_window_consent=_has_window_consent(store, changed, write),
            keeps_spec=is_kept and read_device_spec(write.config).content_digest == write.new.content_digest,
            edits_device=_find_drafted(devices, device) is not None or edits[device.name] > 1,
            stage=limits.find_stage(sync, labelled),
            is_return=version is not None and is_return(files, version, _list_written(write), tree=changed.tree),
        )
        opening = limits.describe_closed(sync, labelled)
        if emergency := view.emergency_writes.get(key):
            window = drafted.window._replace(by_deny=limits.find_by_deny(sync, labelled))
            drafted = replace(drafted, window=window, is_return=True, emergency=emergency)
            opening = emergency.select_window(window._replace(hold_reason="")).closed
        writes.append(drafted)
        if sync and is_enforced:
            owned.append((sync, drafted))
        if drafted.change and not drafted.has_window_consent and opening:
            closed[device] = opening
    return writes, owned, closed


def _list_writes(
    changed: ChangedSpecs,
    enforced: Mapping[NamespacedName, DeclaredSpec],
    diffs: Sequence[DeviceDiff],
    view: ClusterView,
    devices: Mapping[NamespacedName, JsonObject],
) -> Iterator[tuple[NamespacedName, PlannedWrite]]:
    """Yield the write of each enforced configuration that the commit changes, or whose device it opts in."""
    before = {spec.id: spec for spec in changed.before}
    edited = {(spec.namespace, spec.name) for spec in (*changed.before, *changed.after)}
    keys = {(spec.namespace, spec.name): key for key, spec in enforced.items()}
    for diff in diffs:
        name = NamespacedName(diff.namespace, diff.name)
        key = keys.get(name, name)
        live = view.configs.get(key, EMPTY)
        if name in keys:
            spec = enforced[key]
            old = before.get(spec.id)
        elif diff.pending and name not in edited:
            spec = read_device_spec(live)
            old = spec
        else:
            continue
        live_device = view.devices.get(key, EMPTY)
        device = {**live_device, **(_find_drafted(devices, NamespacedName(key.namespace, spec.device)) or EMPTY)}
        obstacles = diff.write.obstacles if isinstance(diff, _BlockedDiff) else ()
        yield key, PlannedWrite(old, spec, diff, live, device, obstacles)


def _find_drafted(documents: Mapping[NamespacedName, JsonObject], key: NamespacedName) -> JsonObject | None:
    """Return the document with this key, or the one of this name that names no namespace."""
    return documents.get(key) or documents.get(NamespacedName("", key.name))


def _apply_windows(live: JsonObject, drafted: JsonObject | None) -> JsonObject:
    """Return a live Sync with the windows and stages of the draft, because it applies its own document at any time."""
    limits = {name: get_list(drafted or live, "spec", name) for name in ("windows", "stages")}
    return {**live, "spec": {**get_object(live, "spec"), **limits}}


def _apply_labels(live: JsonObject, declared: DeviceSummary | None) -> JsonObject:
    """Return a live CiscoDevice with its labels in Git, which decide its stage before the Sync has applied them."""
    if declared is None:
        return live
    return {**live, "metadata": {**get_object(live, "metadata"), "labels": declared.labels}}


def _find_version(store: ObjectStore, changed: ChangedSpecs, spec: DeclaredSpec) -> ConfigVersion | None:
    entry = find_entry(store, changed.tree, spec.file) if spec.file else None
    return ConfigVersion(spec.file, entry.id, spec.name, spec.device) if entry else None


def _list_written(write: PlannedWrite) -> tuple[str, ...]:
    return read_state(write.config).written_commits if write.config else ()


def _has_window_consent(store: ObjectStore, changed: ChangedSpecs, write: PlannedWrite) -> bool:
    spec = write.new
    if ANNOTATION_ALLOW_OUTSIDE_WINDOW not in spec.settings:
        return False
    files = (file for file in changed.files if file.path == spec.file)
    trees = (item.tree for file in files for item in load_configs(store, file.path, file.new) if item.id == spec.id)
    return has_window_consent(next(trees, write.config))


def _build_change(device: NamespacedName, write: PlannedWrite, wait: WriteWait | None) -> PendingChange | None:
    spec = write.new
    has_cli = spec.cli != (write.old.cli if write.old else {})
    changes = (*write.diff.changes, *(write.diff.pending.changes if write.diff.pending else ()))
    if not changes and not has_cli:
        return None
    is_harmless = not has_cli and load_driver(spec.driver).assess_impact(changes).is_harmless
    after = frozenset(NamespacedName(device.namespace, name) for name in wait.first) if wait else frozenset()
    return PendingChange(device, is_harmless, read_hostname(spec.configuration), list_group_members(spec), after)


def _estimate_write_s(change: PendingChange, write: PlannedWrite) -> int:
    """Return about how many seconds a write to a device takes, with the network check after it if there is one.

    The check waits for the timers of the device's protocols. That time comes from the spec, or else from the last check
    in the status, or else is a default.
    """
    if change.is_harmless or not is_undoing(write.new.settings.get("checks.mode")):
        return _WRITE_S
    declared = int(write.new.settings.get("checks.settleSeconds", 0))
    last_check = view_as(IOSXEConfig, write.config).status.network_check
    return _WRITE_S + (declared or (last_check.settle_seconds if last_check else 0) or LINK_SETTLE_S)


def _apply_draft(
    fleet: PacedFleet, syncs: Mapping[NamespacedName, JsonObject], devices: Mapping[NamespacedName, JsonObject]
) -> PacedFleet:
    """Return the fleet with the `devicesAtOnce` and the labels of the Syncs and devices that the commit changes."""
    if sync := _find_drafted(syncs, fleet.sync):
        fleet = replace(fleet, setting=read_devices_at_once(sync))

    states = dict(fleet.devices)
    for key, state in fleet.devices.items():
        if device := _find_drafted(devices, key):
            states[key] = replace(state, labels=get_str_map(device, "metadata", "labels"))
    return replace(fleet, devices=states)
