"""The differences of an IOSXEConfig, in the keys of the data, for the JSON of `status` and `explain`."""

from collections.abc import Sequence

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.explain.observation import list_status_notes
from gitops_ctl.devices.yang.data.diff import format_data_json
from gitops_ctl.devices.yang.data.tree import format_key

_NOTE_FIELDS = ("phase", "plan", "grant", "cli", "unsaved")


def describe_write(obj: JsonObject) -> JsonObject:
    """Return `differences`, the entries with their `key`; `changes`, the lines of `nac diff --observed`; and `notes`."""
    status, reader = get_object(obj, "status"), DriftReader.from_object(obj)
    entries, notes = get_objects(status, "drift", "entries"), _list_notes(status)
    generation = get_int(obj, "metadata", "generation")
    if get_int(status, "plan", "generation", default=generation) != generation:
        # The pointers lead into data that the object no longer has.
        notes.insert(
            0, "this is the comparison with an earlier commit; the device has not been read for the current one"
        )
        named: Sequence[JsonObject] = [{**entry, "pointer": ""} for entry in entries]
        reader = DriftReader({}, {}, reader.profile)
        changes = [reader.describe_entry(entry) for entry in named]
    else:
        named = entries
        is_apart = [get_bool(entry, "unverified") or "location" in entry for entry in entries]
        changes = [reader.describe_entry(entry) for entry, apart in zip(entries, is_apart, strict=True) if apart]
        changes += reader.compare([entry for entry, apart in zip(entries, is_apart, strict=True) if not apart]).changes
    keys = (reader.describe_entry(entry).key for entry in named)
    differences = [{**entry, "key": key} for entry, key in zip(entries, keys, strict=True)]
    return {"differences": differences, "changes": format_data_json(changes), "notes": notes}


def name_kept_values(obj: JsonObject) -> JsonObject:
    """Return `rewritten` with the `key` of each entry, and the keys of the paths in `retained`."""
    status, reader = get_object(obj, "status"), DriftReader.from_object(obj)
    rewritten = [{**entry, "key": reader.describe_entry(entry).key} for entry in get_objects(status, "rewritten")]
    retained = [format_key(reader.name_place(str(path))) for path in get_list(status, "retained")]
    return {name: value for name, value in (("rewritten", rewritten), ("retainedKeys", retained)) if value}


def _list_notes(status: JsonObject) -> list[str]:
    entries = [{"operation": get_str(entry, "operation")} for entry in get_objects(status, "drift", "entries")]
    fields = {name: status[name] for name in _NOTE_FIELDS if name in status}
    drift: JsonObject = {"total": get_int(status, "drift", "total"), "entries": entries}
    try:
        return list_status_notes(parse(IOSXEConfigStatus, {**fields, "drift": drift}))
    except Refused:
        return ["the status was written by a newer version, and may list more than is shown"]
