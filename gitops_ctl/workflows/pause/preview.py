"""Preview what will be written once a pause or a Sync's suspension ends.

A status may be minutes old, and a commit or a change by hand may be newer. So the preview works in the order in which a
change travels: it has the GitSource fetch, the Sync apply, and the worker compare each released device. It waits for
each answer before it asks the next. What does not answer in time is named, because its writes are then unknown.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import REQUEST_FOR_SECRET, REQUEST_WITHOUT_RETRY
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import SyncHolds, get_owning_sync
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.status_rows import summarize_config
from gitops_ctl.devices.config.objects import list_configs
from gitops_ctl.devices.config.wait_reasons import COMPARED_WAITS
from gitops_ctl.kube.reconcile_requests import make_request_token, request_comparisons
from gitops_ctl.kube.resources import DEVICE_CONFIGS, GIT_SOURCE, NETWORK_CONTROLLER_CONFIG, ROLLOUT, SYNC, Resource
from gitops_ctl.workflows.pause.scope import PauseScope
from gitops_ctl.workflows.status.objects import list_installed_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_POLL_S: Final = 0.25
_PATIENCE_S: Final = 30.0
"""How long to wait for the next device to be compared."""
_MANAGER_PATIENCE_S: Final = 15.0
_COMPARED: Final = frozenset({"InSync", "Drifted", "Failed"})

IsReleased = Callable[[NamespacedName | None, NamespacedName], bool]
"""Tells from its Sync and its name whether a device or a controller is no longer held afterwards."""


@dataclass(slots=True)
class ResumePreview:
    """What a resume would write: the lines to show, and the devices whose differences from Git it overwrites."""

    lines: list[str] = field(default_factory=list)
    reverted: list[str] = field(default_factory=list)


async def preview_resume(
    client: KubeClient,
    namespace: str,
    scope: PauseScope,
    before: Mapping[NamespacedName, SyncHolds],
    change: Callable[[SyncHolds], SyncHolds],
) -> ResumePreview:
    """Return what would be written to devices if `change` were applied to the Syncs' pauses and suspensions.

    `before` has those by Sync. To be current, the preview asks the manager to fetch and apply, and the worker to
    compare the released devices.
    """
    device_syncs = scope.targets
    after = {key: change(holds) for key, holds in before.items()}
    now = client.clock.wall()

    def is_released(sync: NamespacedName | None, target: NamespacedName) -> bool:
        owners = [key for key in (sync, device_syncs.get(target)) if key is not None and key in before]
        was_held = any(before[key].find(target, now) for key in owners)
        return was_held and not any(after[key].find(target, now) for key in owners)

    changed = [key for key in before if before[key] != after[key]]
    return (
        await _build_preview(client, namespace, changed, is_released) if changed and device_syncs else ResumePreview()
    )


async def _build_preview(
    client: KubeClient, namespace: str, syncs: Iterable[NamespacedName], is_released: IsReleased
) -> ResumePreview:
    """Have the newest commit applied and the released devices compared, and describe what would be written."""
    preview = ResumePreview([line for sync in syncs if (line := await _apply_newest_commit(client, sync))])
    unsent: set[str] = set()

    def select(config: JsonObject) -> str:
        key = NamespacedName.from_object(config)
        live = LiveConfig(config)
        device = NamespacedName(key.namespace, live.spec.device_ref.name)
        path = DEVICE_CONFIGS[live.kind].path(*key)
        if live.lacks_secret:
            unsent.add(path)
        return path if live.is_enforced and is_released(get_owning_sync(config), device) else ""

    paths = [path for path in await list_configs(client, namespace, keep=select) if path]
    token = make_request_token(client.clock)
    try:
        # `follow` finds a secret that is not sent yet by its request.
        await request_comparisons(client, (path for path in paths if path in unsent), REQUEST_FOR_SECRET + token)
        await request_comparisons(client, (path for path in paths if path not in unsent), REQUEST_WITHOUT_RETRY + token)
        patience_s = _PATIENCE_S
    except Forbidden:
        patience_s = 0.0  # each device is then listed as not compared
    for config in await _wait_for_answers(client, paths, token, patience_s=patience_s):
        _add_config(preview, config, is_answered=_is_answered(config, token))
    await _add_others(client, preview, namespace, is_released)
    return preview


async def _apply_newest_commit(client: KubeClient, key: NamespacedName) -> str:
    """Ask a Sync's source to fetch and the Sync to apply, and wait. Return a warning if it may lack a commit, else "".

    The missing commit may keep a manual change that the preview shows as reverted.
    """
    sync = await client.get(SYNC.path(*key))
    token = REQUEST_WITHOUT_RETRY + make_request_token(client.clock)
    source = GIT_SOURCE.path(key.namespace, view_as(Sync, sync).spec.source_ref.name)
    if await client.find(source) is None:
        return ""
    found: list[JsonObject] = []
    for path in (source, SYNC.path(*key)):
        with suppress(Forbidden):  # it then counts as not answered
            await request_comparisons(client, [path], token)
        found += await _wait_for_answers(client, [path], token, patience_s=_MANAGER_PATIENCE_S)
        if not found or not _is_answered(found[-1], token):
            return "the manager did not answer, so a commit that it has not applied yet is not shown"
    accepted = view_as(GitSource, found[0]).status.accepted
    if accepted is None or accepted.revision == view_as(Sync, found[-1]).status.last_applied_revision:
        return ""
    command = f"gitops-ctl diff {key.name} -n {key.namespace}"
    return f"commit {accepted.revision[:12]} is not fully applied yet, so it is not shown; see `{command}`"


def _is_answered(config: JsonObject, token: str) -> bool:
    return get_str(config, "status", "lastHandledReconcileAt").endswith(token)


async def _wait_for_answers(
    client: KubeClient, paths: Sequence[str], token: str, *, patience_s: float
) -> list[JsonObject]:
    clock = client.clock
    configs = []
    deadline_s = clock.boot_s() + patience_s
    for path in paths:
        while (config := await client.find(path)) is not None:
            if _is_answered(config, token):
                deadline_s = clock.boot_s() + patience_s
            elif clock.boot_s() < deadline_s:
                await clock.sleep(_POLL_S)
                continue
            configs.append(config)
            break
    return configs


def _add_config(preview: ResumePreview, config: JsonObject, *, is_answered: bool) -> None:
    live = LiveConfig(config)
    ready = view_as(ConditionEntry, get_ready_condition(config))
    summary = summarize_config(config)
    device = live.spec.device_ref.name
    phase = live.status.phase
    if is_answered and phase in ("InSync", "Failed"):  # a failed change is not sent again
        return
    is_compared = phase in _COMPARED or ready.reason in COMPARED_WAITS
    if not (is_answered and is_compared):
        cause = ready.message if is_answered else "the network worker did not answer"
        preview.lines.append(f"{device}: not compared, so any change by hand would be reverted unseen: {cause}")
    lines = [f"  ! {note}" for note in get_list(summary, "notes")]
    lines += [f"  {get_str(change, 'line')}" for change in get_objects(summary, "changes")]
    has_had_it = live.last_outcome.generation == live.generation and live.last_outcome.result != "Blocked"
    if lines and has_had_it and _differs_only_in_secrets(live):  # `nac adopt` takes no secret
        preview.lines += [f"{device} gets the secrets that the controller has stored:", *lines]
    elif lines:
        what = (
            "goes back to Git" if has_had_it else "gets what was committed, and loses any other change to these values"
        )
        preview.lines += [f"{device} {what} (device -> Git):", *lines]
        preview.reverted.append(device)


def _differs_only_in_secrets(live: LiveConfig) -> bool:
    entries = live.drift.entries
    return 0 < len(entries) == live.drift.total and all(entry.secret or entry.resent for entry in entries)


async def _list_or_note(
    client: KubeClient, preview: ResumePreview, resource: Resource, namespace: str
) -> Sequence[JsonObject]:
    try:
        return await list_installed_objects(client, resource.path(namespace))
    except Forbidden:
        preview.lines.append(f"you may not list {resource.plural}; any that were paused go on too")
        return ()


async def _add_others(client: KubeClient, preview: ResumePreview, namespace: str, is_released: IsReleased) -> None:
    """Add a preview line for each enforced controller config and running rollout that the resume releases.

    Their own commands show the details.
    """
    for config in await _list_or_note(client, preview, NETWORK_CONTROLLER_CONFIG, namespace):
        key = NamespacedName.from_object(config)
        view = view_as(NetworkControllerConfig, config)
        controller = NamespacedName(key.namespace, view.spec.controller_ref.name)
        if view.spec.mode == "apply" and is_released(get_owning_sync(config), controller):
            count = view.status.drift_count
            checked = view.status.last_controller_check
            command = f"gitops-ctl explain nccfg/{key.name} -n {key.namespace}"
            preview.lines.append(
                f"{controller.name} goes back to Git: {count} differences at its last comparison "
                f"({checked or 'never'}); see `{command}`"
            )
    for rollout in await _list_or_note(client, preview, ROLLOUT, namespace):
        key = NamespacedName.from_object(rollout)
        sync = get_owning_sync(rollout)
        names = (get_str(target, "deviceName") for target in get_objects(rollout, "status", "targets"))
        is_running = get_str(rollout, "status", "phase") in ("Paused", "Executing", "Soaking")
        if is_running and any(is_released(sync, NamespacedName(key.namespace, name)) for name in names):
            preview.lines.append(f"the software rollout {key.name} may go on")
