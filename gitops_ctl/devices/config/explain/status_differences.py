"""The drift of a device configuration in Network as Code keys, for the JSON output of `status` and `explain`."""

from collections.abc import Sequence

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.view import get_json
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.explain.observation import list_status_notes
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.config.unsaved import describe_maybe_saved
from gitops_ctl.devices.yang.data.diff import format_data_changes, format_data_json
from gitops_ctl.devices.yang.data.tree import format_key

_NOTE_FIELDS = ("phase", "plan", "grant", "cli", "unsaved", "byHand")


def describe_write(obj: JsonObject) -> JsonObject:
    """Return what a write would send to the device, as JSON.

    `differences` has the drift entries, each with its `key` in the data. `changes` has the lines of `nac diff
    --observed`, and `notes` what else the write does or waits for. `foreignEntries` has the lines that it leaves.
    """
    live = LiveConfig(obj)
    reader = DriftReader.from_object(obj)
    entries = list(map(get_json, live.drift.entries))
    notes = _list_notes(live)
    if is_present(live.last_plan) and not is_present(live.plan):
        # The pointers lead into data that the object no longer has.
        notes.insert(
            0, "this is the comparison with an earlier commit; the device has not been read for the current one"
        )
        named: Sequence[JsonObject] = [{**entry, "pointer": ""} for entry in entries]
        reader = DriftReader({}, {}, reader.profile)
        changes = [reader.describe_entry(entry) for entry in named]
    else:
        named = entries
        is_apart = [entry.unverified or "location" in get_json(entry) for entry in live.drift.entries]
        changes = [reader.describe_entry(entry) for entry, apart in zip(entries, is_apart, strict=True) if apart]
        changes += reader.compare([entry for entry, apart in zip(entries, is_apart, strict=True) if not apart]).changes
    keys = (reader.describe_entry(entry).key for entry in named)
    differences = [{**entry, "key": key} for entry, key in zip(entries, keys, strict=True)]
    described: JsonObject = {"differences": differences, "changes": format_data_json(changes), "notes": notes}
    if foreign := live.status.foreign:
        held = DriftReader.from_object(obj).compare(list(map(get_json, foreign.entries))).changes
        return {**described, "foreignEntries": format_data_changes(held, sign="=")}
    return described


def name_kept_values(obj: JsonObject) -> JsonObject:
    """Return the values that the device keeps in another form (`rewritten`) or keeps after their removal from Git.

    Each is named by its key in the data. The second list is `retainedKeys`. An empty list is left out.
    """
    status = view_config(obj).status
    reader = DriftReader.from_object(obj)
    rewritten = [{**entry, "key": reader.describe_entry(entry).key} for entry in map(get_json, status.rewritten)]
    retained = [format_key(reader.name_place(path)) for path in status.retained]
    return {name: value for name, value in (("rewritten", rewritten), ("retainedKeys", retained)) if value}


def _list_notes(live: LiveConfig) -> list[str]:
    """Return notes on what a write sends or waits for besides the listed differences.

    Only the status fields that they need are parsed. If those are invalid, the one note says that the status is newer.
    """
    status = get_json(live.status)
    entries = [{"operation": entry.operation} for entry in live.drift.entries]
    fields = {name: status[name] for name in _NOTE_FIELDS if name in status}
    drift: JsonObject = {"total": live.drift.total, "entries": entries}
    try:
        parsed = parse(IOSXEConfigStatus, {**fields, "drift": drift})
    except Refused:
        return ["the status was written by a newer version, and may list more than is shown"]
    return list(filter(None, (*list_status_notes(parsed), describe_maybe_saved(parsed))))
