"""The pages: each function collects the values of one template in `templates/ui/`."""

from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.cli.commands.diff import lacks_permissions
from gitops_ctl.cli.rollout.reader import RolloutReader
from gitops_ctl.cli.rollout.report import build_timelines
from gitops_ctl.cli.ui.objects import fetch_declaring_files, list_object_rows
from gitops_ctl.cli.ui.paging import PAGE_SIZE, ListPage, select_page
from gitops_ctl.cli.ui.reader import ClusterState, ViewReader
from gitops_ctl.cli.ui.snapshot import LISTED, Key, get_key
from gitops_ctl.cli.ui.steps import Wait
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube import resources
from gitops_ctl.kube.resources import Resource
from gitops_ctl.rollout.explain.inputs import UnmetCondition
from gitops_ctl.rollout.explain.rollout import TargetExplanation, explain_rollout
from gitops_ctl.rollout.explain.target import NEXT_RECONCILE
from gitops_ctl.sync.drift.diff import format_differences
from gitops_ctl.sync.explain.model import DiffAction

OTHER_KINDS: Final = (
    resources.NETWORK_CONTROLLER,
    resources.NETWORK_CONTROLLER_CONFIG,
    resources.TALOS_OPERATION,
    resources.TOPOLOGY_SOURCE,
    resources.CLUSTER_QUEUE,
)
_READINESS_ORDER: Final = {"False": 0, "True": 2}
_OPEN_PHASES: Final = ("", "Pending", "Open")

Values = Mapping[str, object]


@dataclass(frozen=True, slots=True)
class PageRequest:
    """The inputs of a page. `key` is the object in the path, if there is one."""

    reader: ViewReader
    state: ClusterState
    key: Key
    query: Mapping[str, str]

    def get_summary(self, resource: Resource, key: Key | None = None) -> JsonObject:
        """Return the summary of the page's object, or of the one with `key`.

        Raises:
            Forbidden: the user may not list the kind.
            NotFound: there is no such object.
        """
        snapshot, (namespace, name) = self.state.snapshot, key or self.key
        if resource in snapshot.forbidden:
            raise Forbidden(f"you may not list {resource.plural}", hint="see the note above")
        if (summary := snapshot.get_summaries(resource).get((namespace, name))) is None:
            hint = "it may have been deleted, or be outside the namespace of `--namespace`"
            raise NotFound(f"there is no {resource.gvk.kind} {namespace}/{name}", hint=hint)
        return summary

    def get_object(self, resource: Resource, key: Key | None = None) -> JsonObject:
        """Like `get_summary`, for the object itself."""
        return self.state.snapshot.get_objects(resource)[get_key(self.get_summary(resource, key))]

    def select_summaries(self, items: Sequence[JsonObject]) -> ListPage[JsonObject]:
        """Return the requested page of summaries, with those that are not ready first."""
        ordered = sorted(items, key=lambda item: (_READINESS_ORDER.get(get_str(item, "ready"), 1), get_key(item)))
        return select_page(ordered, self.query, _describe_summary)


@dataclass(frozen=True, slots=True)
class DeviceRow:
    """A device with its configurations. `device` is None if only they name it."""

    key: Key
    zone: str
    device: JsonObject | None
    configs: tuple[JsonObject, ...]

    @property
    def difference_count(self) -> int:
        return sum(get_int(config, "differenceCount") for config in self.configs)


def _describe_summary(item: JsonObject) -> str:
    return " ".join(("/".join(get_key(item)), get_str(item, "kind"), get_str(item, "reason")))


def _list_device_rows(state: ClusterState) -> list[DeviceRow]:
    devices = state.snapshot.get_summaries(resources.DEVICE)
    configs: dict[Key, list[JsonObject]] = {}
    for config in state.snapshot.list_summaries(resources.IOSXE_CONFIG):
        configs.setdefault((get_str(config, "namespace"), get_str(config, "device")), []).append(config)
    rows = [
        DeviceRow(key, _format_zone(devices.get(key, {})), devices.get(key), tuple(configs.get(key, ())))
        for key in {*devices, *configs}
    ]
    return sorted(rows, key=lambda row: (not row.zone, row.zone, row.key))


def _format_zone(device: JsonObject) -> str:
    return " / ".join(filter(None, (get_str(device, "region"), get_str(device, "zone"))))


async def _build_overview(request: PageRequest) -> Values:
    state = request.state
    tasks = [wait for wait in state.waits if wait.steps]
    unattended = [wait for wait in state.waits if not wait.steps]
    readiness = {
        resource.gvk.kind: Counter(get_str(item, "ready") for item in state.snapshot.list_summaries(resource))
        for resource in (resources.GIT_SOURCE, resources.SYNC, resources.IOSXE_CONFIG, resources.ROLLOUT)
    }
    proposals = state.snapshot.list_summaries(resources.PROPOSAL)
    return {
        "tasks": select_page(tasks, request.query, lambda wait: f"{_describe_summary(wait.item)} {wait.reason}"),
        "unattended": unattended[:PAGE_SIZE],
        "unattended_count": len(unattended),
        "readiness": readiness,
        "open_proposals": sum(get_str(item, "phase") == "Open" for item in proposals),
    }


async def _build_sources(request: PageRequest) -> Values:
    return {"page": request.select_summaries(request.state.snapshot.list_summaries(resources.GIT_SOURCE))}


async def _build_source(request: PageRequest) -> Values:
    item = request.get_summary(resources.GIT_SOURCE)
    syncs = request.state.snapshot.list_summaries(resources.SYNC)
    own = [sync for sync in syncs if (get_str(sync, "namespace"), get_str(sync, "source")) == request.key]
    return {
        "item": item,
        "waits": request.state.list_waits(item),
        "history": await request.reader.read_history(request.get_object(resources.GIT_SOURCE)),
        "page": request.select_summaries(own),
    }


async def _build_syncs(request: PageRequest) -> Values:
    return {"page": request.select_summaries(request.state.snapshot.list_summaries(resources.SYNC))}


async def _build_sync(request: PageRequest) -> Values:
    item, sync = request.get_summary(resources.SYNC), request.get_object(resources.SYNC)
    try:
        files, has_inventory = await fetch_declaring_files(request.reader.client, *request.key), True
    except Forbidden:
        files, has_inventory = {}, False
    page = select_page(list_object_rows(sync, files), request.query, lambda row: f"{row.name} {row.file}")
    return {
        "item": item,
        "waits": request.state.list_waits(item),
        "page": replace(page, rows=await request.reader.health.add_health(sync, page.rows)),
        "has_inventory": has_inventory,
    }


async def _build_diff(request: PageRequest) -> Values:
    item = request.get_summary(resources.SYNC)
    source = request.get_object(resources.GIT_SOURCE, (request.key[0], get_str(item, "source")))
    comparison = await request.reader.read_diff(request.get_object(resources.SYNC), source)
    different = [entry for entry in comparison.items if entry.action is not DiffAction.SAME]
    return {
        "item": item,
        "revision": get_str(source, "status", "accepted", "revision"),
        "comparison": comparison,
        "page": select_page(different, request.query, lambda entry: f"{entry.object} {entry.file}"),
        "format_differences": format_differences,
        "suggests_as_sync": lacks_permissions(comparison) and not request.reader.options.as_sync,
    }


async def _build_devices(request: PageRequest) -> Values:
    page = select_page(_list_device_rows(request.state), request.query, lambda row: f"{'/'.join(row.key)} {row.zone}")
    zones: dict[str, list[DeviceRow]] = {}
    for row in page.rows:
        zones.setdefault(row.zone, []).append(row)
    return {"page": page, "zones": zones}


async def _build_device(request: PageRequest) -> Values:
    row = next((row for row in _list_device_rows(request.state) if row.key == request.key), None)
    if row is None:
        row = DeviceRow(request.key, "", request.get_summary(resources.DEVICE), ())
    return {"row": row, "waits": request.state.list_waits(row.device or {}, *row.configs)}


async def _build_rollouts(request: PageRequest) -> Values:
    return {"page": request.select_summaries(request.state.snapshot.list_summaries(resources.ROLLOUT))}


async def _build_rollout(request: PageRequest) -> Values:
    item, reader = request.get_summary(resources.ROLLOUT), RolloutReader(request.reader.client)
    try:
        targets, unseen = explain_rollout(await reader.read(*request.key)).targets, reader.unseen
    except Forbidden:
        targets, unseen = (), ("what each device waits for",)
    waits = request.state.list_waits(item)
    return {
        "item": item,
        "waits": waits,
        "timeline": build_timelines([item], generated=to_rfc3339(request.state.snapshot.now))[0],
        "targets": [_name_rollout_wait(target, waits) for target in targets if target.unmet is not None],
        "unseen": unseen,
    }


def _name_rollout_wait(target: TargetExplanation, waits: Sequence[Wait]) -> TargetExplanation:
    """A device is explained as if its rollout could run, so "nothing blocks it" would mislead while that waits."""
    if not waits or target.unmet is None or target.unmet.reason != NEXT_RECONCILE:
        return target
    return replace(target, unmet=UnmetCondition(waits[0].reason, "the whole rollout waits; see above"))


async def _build_proposals(request: PageRequest) -> Values:
    proposals = request.state.snapshot.list_summaries(resources.PROPOSAL)
    current = [
        item for item in proposals if get_str(item, "phase") in _OPEN_PHASES or get_str(item, "ready") == "False"
    ]
    return {"page": request.select_summaries(current), "list_waits": request.state.list_waits}


async def _build_others(request: PageRequest) -> Values:
    items = request.state.snapshot.list_summaries(*OTHER_KINDS)
    return {"page": request.select_summaries(items), "list_waits": request.state.list_waits}


@dataclass(frozen=True, slots=True)
class Page:
    """A page.

    Attributes:
        kinds: those that it shows. It says so if the user may not list one.
        is_live: it reloads itself.
    """

    path: str
    template: str
    build: Callable[[PageRequest], Awaitable[Values]]
    kinds: tuple[Resource, ...]
    is_live: bool = True

    @property
    def section(self) -> str:
        return self.path.split("/")[1]


_OBJECT: Final = "{namespace}/{name}"
_DEVICE_KINDS: Final = (resources.DEVICE, resources.IOSXE_CONFIG)
_ROLLOUT_KINDS: Final = (resources.ROLLOUT, resources.UPGRADE)

PAGES: Final = (
    Page("/", "overview", _build_overview, LISTED),
    Page("/sources", "sources", _build_sources, (resources.GIT_SOURCE,)),
    Page(f"/sources/{_OBJECT}", "source", _build_source, (resources.GIT_SOURCE, resources.SYNC)),
    Page("/syncs", "syncs", _build_syncs, (resources.SYNC,)),
    Page(f"/syncs/{_OBJECT}", "sync", _build_sync, (resources.SYNC,)),
    # A diff costs a dry run for each object, so it is computed only on request.
    Page(f"/syncs/{_OBJECT}/diff", "diff", _build_diff, (resources.SYNC, resources.GIT_SOURCE), is_live=False),
    Page("/devices", "devices", _build_devices, _DEVICE_KINDS),
    Page(f"/devices/{_OBJECT}", "device", _build_device, _DEVICE_KINDS),
    Page("/rollouts", "rollouts", _build_rollouts, _ROLLOUT_KINDS),
    Page(f"/rollouts/{_OBJECT}", "rollout", _build_rollout, _ROLLOUT_KINDS),
    Page("/proposals", "proposals", _build_proposals, (resources.PROPOSAL,)),
    Page("/other", "other", _build_others, OTHER_KINDS),
)
