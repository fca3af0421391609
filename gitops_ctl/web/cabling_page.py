"""The web page with the cabling picture: each device with its state, and the waves of the commit being applied."""

import asyncio
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

import structlog

from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_bool, get_str
from gitops_ctl.devices.config.explain.waves import PacedFleet, fetch_policy_limit, read_device_changes
from gitops_ctl.devices.config.plan.pace import read_devices_at_once
from gitops_ctl.jobs.state import CommitStage, Key
from gitops_ctl.kube import resources
from gitops_ctl.web.cabling_layout import SMALL_WIDTH, Box, add_uplinks, assign_columns, draw_cabling
from gitops_ctl.web.commit_progress import CommitDevice
from gitops_ctl.web.devices import DeviceRow, count_states, sort_keys
from gitops_ctl.web.page_request import PageRequest, Values, select_matches
from gitops_ctl.web.snapshot import Snapshot

log = structlog.get_logger(__name__)

_MAX_WITH_STATE: Final = 30
"""Up to so many devices, each has its state written below its name."""
_MAX_WITH_NAME: Final = 400
"""Beyond so many devices, one in a frame is named only if it has a problem of its own."""
_MAX_NAME_LENGTH: Final = 28
_CHARACTER_WIDTH: Final = 7.3
_MARKS: Final = {"True": "", "neutral": "", "False": "!"}
"""So that the state does not show by color alone. Any other readiness gets a dot, or the mark of its wave."""


@dataclass(frozen=True, slots=True)
class DrawnWave:
    """A group of devices at the same stage of applying a commit, such as done or next. Each is drawn with `mark`."""

    title: str
    mark: str
    devices: Sequence[Key]


@dataclass(frozen=True, slots=True)
class DrawnDevice:
    """A device in the cabling picture. `row` is None for an unmanaged neighbor; `label` is empty in a small box."""

    key: Key
    box: Box
    row: DeviceRow | None
    label: str
    mark: str
    wave: DrawnWave | None


async def build_cabling_page(request: PageRequest) -> Values:
    """Return the values of the cabling page: a picture of the devices that match the search, with their uplinks."""
    rows, _ = await request.reader.read_devices(request.state)
    commit, devices = request.state.commits.find_running()
    waves = await _list_waves(request, devices)
    text = request.query.get("q", "").strip()
    matches = [row.key for row in select_matches(list(rows.values()), text, DeviceRow.describe)]
    return {
        **await asyncio.to_thread(_draw, request.state.snapshot, rows, matches if text else None, waves),
        "text": text,
        "states": count_states(rows.values()),
        "running": commit,
        "subjects": await request.reader.read_subjects(request.state, [commit]),
        "waves": waves,
    }


def _draw(
    snapshot: Snapshot, rows: Mapping[Key, DeviceRow], matches: Sequence[Key] | None, waves: Sequence[DrawnWave]
) -> Values:
    links = {**dict.fromkeys(rows, frozenset[Key]()), **snapshot.links}
    columns = assign_columns(links)
    shown = set(links) if matches is None else add_uplinks(links, columns, matches)
    has_states = len(shown) <= _MAX_WITH_STATE
    texts = [key[1] for key in shown] + [rows[key].state for key in shown if has_states and key in rows]
    length = min(max(map(len, texts), default=0), _MAX_NAME_LENGTH)
    length = max(length, len("not managed")) if has_states else length
    size = round(length * _CHARACTER_WIDTH) + (52 if waves else 28), 42 if has_states else 24
    small = {key for key in shown if len(shown) > _MAX_WITH_NAME and not _has_own_problem(rows.get(key))}
    picture = draw_cabling(links, columns, shown, size=size, small=small)
    wave_of = {key: wave for wave in waves for key in wave.devices}
    devices = [
        DrawnDevice(
            key,
            box,
            rows.get(key),
            label="" if box.width == SMALL_WIDTH else _shorten(key[1]),
            mark=_MARKS.get(get_str(rows[key].status, "ready"), "" if key in wave_of else "•") if key in rows else "",
            wave=wave_of.get(key),
        )
        for key, box in picture.devices.items()
    ]
    unknown = sum(not links[key] for key in shown)
    return {"picture": picture, "devices": devices, "has_states": has_states, "uncabled": unknown}


def _has_own_problem(row: DeviceRow | None) -> bool:
    return row is not None and get_str(row.status, "ready") == "False" and row.state != "Halted"


def _shorten(name: str) -> str:
    """Shorten a long name in the middle, because the names of devices differ at either end."""
    half = (_MAX_NAME_LENGTH - 1) // 2
    return name if len(name) <= _MAX_NAME_LENGTH else f"{name[:half]}…{name[-half:]}"


async def _list_waves(request: PageRequest, devices: Sequence[CommitDevice]) -> list[DrawnWave]:
    """Group the enforced devices of the commit being applied: done, stopped, being written, and waiting.

    The waiting ones are split into forecast waves if the viewer can see their Sync. Empty groups are left out.
    """
    snapshot = request.state.snapshot
    enforced = [item for item in devices if get_bool(snapshot.config_summaries[item.key], "enforced")]

    def select(*stages: CommitStage) -> list[Key]:
        return sort_keys({(item.key[0], item.device) for item in enforced if item.stage in stages})

    done = select(CommitStage.APPLIED, CommitStage.UNCHANGED)
    writing = select(CommitStage.WRITING)
    waves = [
        DrawnWave("Done", "✓", done),
        DrawnWave("Stopped", "✕", select(*(stage for stage in CommitStage if stage.is_failure))),
        DrawnWave("Being written", "now", writing),
    ]
    waiting = [item.key for item in enforced if item.stage is CommitStage.WAITING]
    if waiting and (fleet := await _build_fleet(request, waiting[0])):
        unfinished = (item.key for item in enforced if item.stage in (CommitStage.WAITING, CommitStage.WRITING))
        pending = read_device_changes({NamespacedName(*key): snapshot.configs[key] for key in unfinished})
        changes = [pending[NamespacedName(*key)] for key in waiting]
        changes = [replace(item, hostname=snapshot.hostnames.get(item.device, "")) for item in changes]
        forecast = await asyncio.to_thread(fleet.forecast, changes, successes=len(done) + len(writing))
        waves += (
            DrawnWave("Later" if number > 1 else "Next", f"+{number}", sort_keys(keys))
            for number, keys in enumerate(forecast, 1)
        )
    else:
        waves.append(DrawnWave("Waiting", "…", select(CommitStage.WAITING)))
    return [wave for wave in waves if wave.devices]


async def _build_fleet(request: PageRequest, config: Key) -> PacedFleet | None:
    """Return the inputs for forecasting the order of device writes in the Sync that owns a configuration.

    Returns None if no Sync owns it, or if the viewer cannot see that Sync.
    """
    snapshot = request.state.snapshot
    sync = get_owning_sync(snapshot.configs[config])
    if sync is None or (obj := snapshot.get_objects(resources.SYNC).get(sync)) is None:
        return None
    try:
        limit = await fetch_policy_limit(request.reader.client, snapshot.places.values())
    except (Forbidden, Refused) as error:
        log.debug("the forecast of waves leaves out the fleet policy", error=error.message)
        limit = 0
    size = Counter(map(get_owning_sync, snapshot.configs.values()))[sync]
    return PacedFleet(sync, read_devices_at_once(obj), size, limit, snapshot.places)
