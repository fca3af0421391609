"""The web UI's pages: the `PAGES` table, and the functions that collect the values of their templates."""

from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from gitops_ctl.api.names import RESOLVED_FILES_STALE
from gitops_ctl.core.errors import Forbidden, NotFound, Refused
from gitops_ctl.core.json_value import EMPTY, get_int, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.explain.progress import list_commits
from gitops_ctl.devices.config.wait_reasons import WAITS
from gitops_ctl.devices.model.neighbors import DISCOVERY_SOURCES
from gitops_ctl.devices.upgrades.explain.inputs import UnmetCondition
from gitops_ctl.devices.upgrades.explain.reader import RolloutReader
from gitops_ctl.devices.upgrades.explain.rollout import TargetExplanation, explain_rollout
from gitops_ctl.devices.upgrades.explain.target import NEXT_RECONCILE
from gitops_ctl.jobs.state import Key, get_key
from gitops_ctl.kube import resources
from gitops_ctl.kube.resources import Resource
from gitops_ctl.sync.drift.diff import format_differences
from gitops_ctl.sync.explain.model import DiffAction, lacks_permissions
from gitops_ctl.web.cabling_page import build_cabling_page
from gitops_ctl.web.cluster_card import build_cluster_card
from gitops_ctl.web.commit_page import build_commit
from gitops_ctl.web.commit_progress import Activity
from gitops_ctl.web.commits import CommitRow, SourceHistory
from gitops_ctl.web.devices import DeviceRow, count_states, parse_order, sort_device_rows
from gitops_ctl.web.history_pages import build_comparison, build_search
from gitops_ctl.web.links import CLUSTER_KINDS, CONTROLLER_KINDS
from gitops_ctl.web.objects import fetch_declaring_files, list_object_rows
from gitops_ctl.web.page_request import PAGE_SIZE, PageRequest, Values, describe_summary, select_page
from gitops_ctl.web.snapshot import LISTED, Snapshot
from gitops_ctl.web.summaries import is_open_proposal
from gitops_ctl.web.timelines import build_timelines
from gitops_ctl.web.waits import Wait
from gitops_ctl.workflows.approvals.notes import format_fetch_command
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit

_ACTIVITY_ROWS: Final = 10
_ACTIVITY_SOURCES: Final = 5
_MAX_UNGROUPED: Final = 5


async def _build_overview(request: PageRequest) -> Values:
    state = request.state
    tasks = [wait for wait in state.waits if wait.steps]
    page = select_page(tasks, request.query, lambda wait: f"{describe_summary(wait.item)} {wait.reason}")
    unattended = _group_waits([wait for wait in state.waits if not wait.steps])
    readiness = {
        resource.gvk.kind: Counter(get_str(item, "ready") for item in state.snapshot.list_summaries(resource))
        for resource in (resources.GIT_SOURCE, resources.SYNC, resources.ROLLOUT)
    }
    configured = [row for row in state.devices.values() if row.configs]
    proposals = state.snapshot.list_summaries(resources.PROPOSAL)
    commits = (wait.commit for wait in (*page.rows, *(group[0] for group in unattended)))
    return {
        "tasks": page,
        "unattended": unattended[:PAGE_SIZE],
        "unattended_count": len(unattended),
        "wait_rows": WAITS,
        "readiness": readiness,
        "controllers": _count_ready(state.snapshot, resources.NETWORK_CONTROLLER, resources.NETWORK_CONTROLLER_CONFIG),
        "clusters": _count_ready(state.snapshot, resources.TALOS_CLUSTER),
        "in_sync": Counter(row.is_in_sync for row in configured),
        "enforcing": Counter(row.enforcing for row in configured),
        "open_proposals": sum(get_str(item, "phase") == "Open" for item in proposals),
        "activity": await _list_activity(request),
        "subjects": await request.reader.read_subjects(state, commits),
    }


def _count_ready(snapshot: Snapshot, *kinds: Resource) -> Counter[bool]:
    """Count controllers or clusters by whether they are ready. A controller is only if all its configs are in sync."""
    if any(kind in snapshot.forbidden for kind in kinds):
        return Counter()
    is_ready: dict[Key, bool] = {}
    for item in snapshot.list_summaries(*kinds):
        namespace, name = get_key(item)
        key = (namespace, get_str(item, "controller") or name)
        has_drift = get_int(item, "changeCount") > 0  # in report mode, that leaves it ready
        is_ready[key] = is_ready.get(key, True) and get_str(item, "ready") == "True" and not has_drift
    return Counter(is_ready.values())


def _group_waits(waits: Sequence[Wait]) -> list[Sequence[Wait]]:
    """Group the overview's waits into table rows.

    More than five device configurations with the same reason and commit share a row. Any other wait has its own.
    """
    groups: dict[object, list[Wait]] = {}
    for number, wait in enumerate(waits):
        is_device = get_str(wait.item, "kind") in resources.DEVICE_CONFIGS
        groups.setdefault((wait.reason, wait.commit) if is_device else number, []).append(wait)
    return [
        row
        for group in groups.values()
        for row in ([group] if len(group) > _MAX_UNGROUPED else ([wait] for wait in group))
    ]


async def _list_commits(request: PageRequest) -> tuple[list[tuple[Key, CommitRow]], list[str]]:
    """Return the newest commits with their sources, and the notices that say why some are missing.

    Only the five sources that changed last are read, because each requires reading the local checkouts.
    """
    sources = request.state.snapshot.get_objects(resources.GIT_SOURCE)
    newest = sorted(sources, key=lambda key: get_str(sources[key], "status", "observed", "at"), reverse=True)
    commits: list[tuple[Key, CommitRow]] = []
    notices = [f"Only the {_ACTIVITY_SOURCES} sources that changed last are shown."] * (len(newest) > _ACTIVITY_SOURCES)
    for key in newest[:_ACTIVITY_SOURCES]:
        try:
            history = await request.reader.read_history(sources[key])
        except Refused as error:  # a source that a newer version wrote must not take the page with it
            history = SourceHistory((), f"The changes of {'/'.join(key)} are not shown: {error.message}")
        commits += [(key, row) for row in history.rows]
        notices += filter(None, [history.notice])
    if len(newest) > 1:
        commits.sort(key=lambda commit: commit[1].time, reverse=True)
    return commits, list(dict.fromkeys(notices))


async def _list_activity(request: PageRequest) -> list[Activity]:
    tracker = request.state.commits
    commits, _ = await _list_commits(request)
    newest = [(source, row) for source, row in commits if not row.is_merged][:_ACTIVITY_ROWS]
    return tracker.list_activity((tracker.track(*commit) for commit in newest), limit=_ACTIVITY_ROWS)


async def _build_changes(request: PageRequest) -> Values:
    state = request.state
    commits, notices = await _list_commits(request)
    page = select_page(commits, request.query, lambda item: item[1].describe())
    sources = state.snapshot.list_summaries(resources.GIT_SOURCE)
    return {
        "page": page,
        "commits": [state.commits.track(*commit) for commit in page.rows],
        "notices": notices,
        "sources": sources,
        "waits": state.list_waits(*sources),
    }


async def _build_list(kind: Resource, request: PageRequest) -> Values:
    return {"page": request.select_summaries(request.state.snapshot.list_summaries(kind))}


async def _build_source(request: PageRequest) -> Values:
    item = request.get_summary(resources.GIT_SOURCE)
    history = await request.reader.read_history(request.get_object(resources.GIT_SOURCE))
    return {
        "item": item,
        "waits": request.state.list_waits(item),
        "notice": history.notice,
        "commits": [request.state.commits.track(request.key, row) for row in history.rows],
        "page": request.select_summaries(request.list_syncs(request.key)),
    }


async def _build_sync(request: PageRequest) -> Values:
    item = request.get_summary(resources.SYNC)
    sync = request.get_object(resources.SYNC)
    try:
        files = await fetch_declaring_files(request.reader.client, *request.key)
        has_inventory = True
    except Forbidden:
        files = {}
        has_inventory = False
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
        "revision": get_accepted_commit(source),
        "comparison": comparison,
        "page": select_page(different, request.query, lambda entry: f"{entry.object} {entry.file}"),
        "format_differences": format_differences,
        "suggests_as_sync": lacks_permissions(comparison) and not request.reader.options.as_sync,
    }


async def _build_devices(request: PageRequest) -> Values:
    devices, notice = await request.reader.read_devices(request.state)
    rows = list(devices.values())
    order = parse_order(request.query.get("sort", ""))
    page = select_page(sort_device_rows(rows, order), request.query, DeviceRow.describe)
    return {
        "page": replace(page, order=order),
        "states": count_states(rows),
        # A device that has its resolved file is in sync, although it lacks what the data says.
        "waits": [wait for wait in request.state.waits if wait.reason == RESOLVED_FILES_STALE],
        "notice": notice if rows else "",
        "has_namespaces": len({row.key[0] for row in rows}) > 1,
        "has_sites": any(row.site for row in rows),
        "has_groups": any(row.groups for row in rows),
    }


async def _find_device(request: PageRequest) -> DeviceRow:
    devices, _ = await request.reader.read_devices(request.state)
    return devices.get(request.key) or DeviceRow(request.key, request.get_summary(resources.DEVICE), ())


async def _build_device(request: PageRequest) -> Values:
    row = await _find_device(request)
    reader = request.reader
    snapshot = request.state.snapshot
    objects = [snapshot.objects[get_str(config, "kind")][get_key(config)] for config in row.configs]
    waits = request.state.list_waits(row.device, *row.configs)
    device = snapshot.get_objects(resources.DEVICE).get(row.key, EMPTY)
    seen = get_objects(device, "status", "healthObservation", "network", "neighbors")
    commits = {commit for obj in objects for commit in list_commits(obj)}

    # Whoever may not read the declared configuration may not read the running one.
    timeline = await reader.read_timeline(row.key) if row.configs and reader.options.history else None
    recorded = [item.entry.origin.commit for item in timeline.entries] if timeline else []
    return {
        "row": row,
        "waits": waits,
        "shown": {get_key(obj)[1]: await reader.read_configuration(obj) for obj in objects},
        "neighbors": [item for item in seen if get_str(item, "source") in DISCOVERY_SOURCES],
        "subjects": await reader.read_subjects(request.state, commits),
        "approvals": await reader.read_approvals(request.state, objects, commits.union(recorded)),
        "notes_command": format_fetch_command("origin"),
        "timeline": timeline,
    }


async def _build_device_objects(request: PageRequest) -> Values:
    return {"row": await _find_device(request)}


async def _build_rollout(request: PageRequest) -> Values:
    item = request.get_summary(resources.ROLLOUT)
    reader = RolloutReader(request.reader.client)
    try:
        targets = explain_rollout(await reader.read(*request.key)).targets
        unseen = reader.unseen
    except Forbidden:
        targets = ()
        unseen = ("what each device waits for",)
    waits = request.state.list_waits(item)
    return {
        "item": item,
        "waits": waits,
        "timeline": build_timelines([item], generated=to_rfc3339(request.state.snapshot.now))[0],
        "targets": [_name_rollout_wait(target, waits) for target in targets if target.unmet is not None],
        "unseen": unseen,
    }


def _name_rollout_wait(target: TargetExplanation, waits: Sequence[Wait]) -> TargetExplanation:
    """Return a device's explanation with the rollout's first wait as its cause, if nothing else blocks the device.

    A device is explained as if its rollout could run, so "nothing blocks it" would mislead while the rollout waits.
    """
    if not waits or target.unmet is None or target.unmet.reason != NEXT_RECONCILE:
        return target
    return replace(target, unmet=UnmetCondition(waits[0].reason, "the whole rollout waits; see above"))


async def _build_proposals(request: PageRequest) -> Values:
    current = list(filter(is_open_proposal, request.state.snapshot.list_summaries(resources.PROPOSAL)))
    return {"page": request.select_summaries(current), "list_waits": request.state.list_waits}


async def _build_cards(title: str, kinds: Sequence[Resource], request: PageRequest) -> Values:
    items = request.state.snapshot.list_summaries(*kinds)
    return {
        "title": title,
        "page": request.select_summaries(items),
        "list_waits": request.state.list_waits,
        "build_cluster_card": lambda item: build_cluster_card(get_key(item), request.state.snapshot),
    }


async def _refuse_address(_request: PageRequest) -> Values:
    raise NotFound("there is no page at this address", hint="choose one of the tabs above")


@dataclass(frozen=True, slots=True)
class WebPage:
    """One page of the web UI: its path, its template, and the function that collects the template's values.

    Attributes:
        kinds: the resource kinds that it shows. The page says so if the user may not list one.
        is_live: the page reloads itself.
    """

    path: str
    template: str
    build: Callable[[PageRequest], Awaitable[Values]]
    kinds: tuple[Resource, ...]
    is_live: bool = True

    @property
    def section(self) -> str:
        section = self.path.split("/")[1]
        return "changes" if section == "commits" else section


_OBJECT: Final = "{namespace}/{name}"
_DEVICE_KINDS: Final = (resources.DEVICE, *resources.DEVICE_CONFIGS.values())
_ROLLOUT_KINDS: Final = (resources.ROLLOUT, resources.UPGRADE)

UNKNOWN_PAGE: Final = WebPage("/", "error", _refuse_address, (), is_live=False)
PAGES: Final = (
    WebPage("/", "overview", _build_overview, LISTED),
    WebPage("/sources", "sources", partial(_build_list, resources.GIT_SOURCE), (resources.GIT_SOURCE,)),
    WebPage(f"/sources/{_OBJECT}", "source", _build_source, (resources.GIT_SOURCE, resources.SYNC)),
    WebPage("/changes", "changes", _build_changes, (resources.GIT_SOURCE,)),
    WebPage("/commits/{name}", "commit", build_commit, (resources.GIT_SOURCE, *resources.DEVICE_CONFIGS.values())),
    WebPage("/syncs", "syncs", partial(_build_list, resources.SYNC), (resources.SYNC,)),
    WebPage(f"/syncs/{_OBJECT}", "sync", _build_sync, (resources.SYNC,)),
    # A diff costs a dry run for each object, so it is computed only on request.
    WebPage(f"/syncs/{_OBJECT}/diff", "diff", _build_diff, (resources.SYNC, resources.GIT_SOURCE), is_live=False),
    WebPage("/devices", "devices", _build_devices, _DEVICE_KINDS),
    WebPage(f"/devices/{_OBJECT}", "device", _build_device, _DEVICE_KINDS),
    WebPage(f"/devices/{_OBJECT}/objects", "device_objects", _build_device_objects, _DEVICE_KINDS),
    WebPage("/cabling", "cabling", build_cabling_page, _DEVICE_KINDS),
    # These two ask the network worker, so they do that only on request.
    WebPage("/search", "search", build_search, _DEVICE_KINDS, is_live=False),
    WebPage("/compare", "compare", build_comparison, _DEVICE_KINDS, is_live=False),
    WebPage("/rollouts", "rollouts", partial(_build_list, resources.ROLLOUT), _ROLLOUT_KINDS),
    WebPage(f"/rollouts/{_OBJECT}", "rollout", _build_rollout, _ROLLOUT_KINDS),
    WebPage("/proposals", "proposals", _build_proposals, (resources.PROPOSAL,)),
    WebPage("/controllers", "cards", partial(_build_cards, "Network controllers", CONTROLLER_KINDS), CONTROLLER_KINDS),
    WebPage("/cluster", "cards", partial(_build_cards, "Migrations and scheduling", CLUSTER_KINDS), CLUSTER_KINDS),
)
