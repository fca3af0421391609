"""Read how far the controller got with each switch of a namespace, as the judge of outages needs it."""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from datetime import datetime
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec import structs

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE, ANNOTATION_RENAMED_FROM
from gitops_ctl.api.write_holds import SyncHolds, get_owning_sync
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_objects, get_str
from gitops_ctl.devices.config.cached import read_state
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import WriteWindow
from gitops_ctl.devices.config.objects import CONFIG_PAGE_SIZE, allow_missing
from gitops_ctl.devices.config.outages.consent import get_consent
from gitops_ctl.devices.config.outages.status import SwitchStatus, add_window, read_status
from gitops_ctl.documents.rules.stages import Stage, read_stages, select_stage
from gitops_ctl.documents.rules.windows import evaluate_windows, select_denying
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, SYNC, Resource
from gitops_ctl.trust.attribution.declared import parse_owner

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_MAX_SINGLE_READS: Final = 10


class _LiveSwitch(NamedTuple):
    """A configuration's status before its Sync is known."""

    name: str
    device: str
    sync: NamespacedName | None
    status: SwitchStatus


class SyncLimits:
    """The pauses, suspensions and closed windows of some Syncs at one time."""

    def __init__(self, syncs: Mapping[NamespacedName, JsonObject], now: datetime) -> None:
        self._now = now
        self._syncs: Mapping[NamespacedName | None, JsonObject] = dict(syncs.items())
        self.holds = {key: SyncHolds.from_sync(sync) for key, sync in syncs.items()}
        self.closed: dict[NamespacedName | None, str] = {
            key: evaluate_windows(get_objects(sync, "spec", "windows"), now=now).closed for key, sync in syncs.items()
        }
        self.stages: dict[NamespacedName | None, list[Stage]] = {key: read_stages(sync) for key, sync in syncs.items()}
        self._closed_stages = {
            (key, stage.number): evaluate_windows(stage.windows, now=now).closed
            for key, stages in self.stages.items()
            for stage in stages
        }

    def find_stage(self, sync: NamespacedName | None, device: JsonObject) -> Stage | None:
        """Return the stage of a CiscoDevice in its configuration's `sync`, or None if that has no stages."""
        return select_stage(self.stages.get(sync, ()), get_str_map(device, "metadata", "labels"))

    def describe_closed(self, sync: NamespacedName | None, device: JsonObject) -> str:
        """Say why the windows of a CiscoDevice are closed; "" if they are open."""
        stage = self.find_stage(sync, device)
        return self._closed_stages[sync, stage.number] if stage else self.closed.get(sync, "")

    def find_by_deny(self, sync: NamespacedName | None, device: JsonObject) -> WriteWindow:
        """Return whether the Deny windows alone let a CiscoDevice be written."""
        stage = self.find_stage(sync, device)
        windows = stage.windows if stage else get_objects(self._syncs.get(sync, EMPTY), "spec", "windows")
        return WriteWindow(evaluate_windows(select_denying(windows), now=self._now).closed)

    def find(self, key: NamespacedName, sync: NamespacedName | None, device: JsonObject) -> WriteWindow:
        """Return whether the configuration's `sync` and that of its CiscoDevice let the device `key` be written."""
        former_name = get_str(device, "metadata", "annotations", ANNOTATION_RENAMED_FROM)
        for owner in (sync, get_owning_sync(device)):
            if owner in self.holds and (hold := self.holds[owner].find(key, self._now, former_name)):
                return WriteWindow(hold.message, hold_reason=hold.reason)
        return WriteWindow(self.describe_closed(sync, device))


def read_live_status(config: JsonObject) -> SwitchStatus:
    """Return the status of a live configuration, without what its Sync adds."""
    state = read_state(config)
    # A switch may be held for the outage of another. To write its valid consent anew would make a revert conflict.
    due = state.grant.due_consents if state.grant else None
    is_asked = any(consent.annotation == ANNOTATION_ALLOW_OUTAGE for consent in due or ())
    return structs.replace(
        read_status(state),
        void_consent=get_consent(config) if is_asked else None,
        kept_outages=tuple((item.commits, item.consent) for item in state.stored_outages if item.lacks_sample),
    )


async def fetch_statuses(
    client: KubeClient, namespace: str, sources: Iterable[NamespacedName]
) -> dict[str, SwitchStatus]:
    """Return the status of each configuration that one of these GitSources has in a namespace, by its name."""
    followed = set(sources)

    def is_own(config: JsonObject) -> bool:
        owner = parse_owner(config)
        return owner is not None and (owner.namespace, owner.source) in followed

    switches: list[_LiveSwitch] = []
    for resource in DEVICE_CONFIGS.values():
        with allow_missing(resource):
            switches += await _list_switches(client, resource, namespace, is_own)
    return await _add_limits(client, namespace, switches) if switches else {}


async def _list_switches(
    client: KubeClient, resource: Resource, namespace: str, is_own: Callable[[JsonObject], bool]
) -> list[_LiveSwitch]:
    """A configuration is large. The columns of `kubectl get` tell all about one that has its spec, as most do."""
    path = resource.path(namespace)
    switches = []
    unsettled = set()

    def keep_row(row: JsonObject) -> JsonObject | None:
        typed = {**row, "apiVersion": resource.gvk.api_version, "kind": resource.gvk.kind}
        return row if is_own(typed) else None

    for row in filter(None, (await client.collect(path, keep=keep_row, as_table=True)).items):
        cells = get_str_map(row, "cells")
        name = get_str(row, "metadata", "name")
        if (cells.get("Phase"), cells.get("Grant")) == ("InSync", GrantReason.COMPLETED) and cells.get("Commit"):
            switches.append(_LiveSwitch(name, cells["Device"], get_owning_sync(row), SwitchStatus(cells["Commit"])))
        else:
            unsettled.add(name)

    def keep(config: JsonObject) -> _LiveSwitch | None:
        name = get_str(config, "metadata", "name")
        if name not in unsettled:
            return None
        device = get_str(config, "spec", "deviceRef", "name")
        return _LiveSwitch(name, device, get_owning_sync(config), read_live_status(config))

    # The manager may list configurations, but not get one.
    selectors = [None] if len(unsettled) > _MAX_SINGLE_READS else [f"metadata.name={name}" for name in unsettled]
    for selector in selectors:
        page = await client.collect(path, keep=keep, field_selector=selector, page_size=CONFIG_PAGE_SIZE)
        switches += filter(None, page.items)
    return switches


async def _add_limits(client: KubeClient, namespace: str, switches: list[_LiveSwitch]) -> dict[str, SwitchStatus]:
    """Return the statuses with the pauses and windows of their Syncs."""
    syncs = await _fetch_syncs(client, {switch.sync.namespace for switch in switches if switch.sync})
    limits = SyncLimits(syncs, client.clock.wall())

    # The Sync and the labels of a CiscoDevice seldom matter, and a fleet has many.
    devices: dict[str, JsonObject] = {}
    if any(hold != SyncHolds() for hold in limits.holds.values()) or any(limits.stages.values()):
        listed = await client.collect(DEVICE.path(namespace), keep=lambda device: device, metadata_only=True)
        devices = {get_str(device, "metadata", "name"): device for device in listed.items}

    return {
        name: add_window(status, limits.find(NamespacedName(namespace, device), sync, devices.get(device, EMPTY)))
        for name, device, sync, status in switches
    }


async def _fetch_syncs(client: KubeClient, namespaces: Iterable[str]) -> Mapping[NamespacedName, JsonObject]:
    syncs: list[JsonObject] = []
    for namespace in sorted(namespaces):
        with suppress(Forbidden, NotFound):  # the preview warns of that for the devices that it shows
            syncs += (await client.collect(SYNC.path(namespace), keep=lambda sync: sync)).items
    return {NamespacedName.from_object(sync): sync for sync in syncs}
