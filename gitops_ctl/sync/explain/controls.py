"""Describe how a Sync's ignore rules, waves, hooks, windows and takeover affect one object, for `explain` and `diff`."""

from datetime import datetime

from gitops_ctl.api.names import CONFIG_GROUP
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.rules.hooks import parse_hook
from gitops_ctl.documents.rules.ignored_fields import select_rules
from gitops_ctl.documents.rules.stages import read_stages
from gitops_ctl.documents.rules.windows import evaluate_windows
from gitops_ctl.sync.apply.field_path import list_field_paths
from gitops_ctl.sync.desired.waves import ANNOTATION_WAVE
from gitops_ctl.sync.live.digest import FORMER_MANAGERS
from gitops_ctl.sync.model import DesiredManifest, DesiredState


def describe_controls(sync: JsonObject, live: JsonObject, *, item: ObjectId, now: datetime) -> dict[str, str]:
    """Return the stage, window, sync wave, hook, ignored fields and former tools' fields of an object, as text by name.

    Those that do not apply to the object are omitted.
    """
    spec = get_object(sync, "spec")
    stage = get_str(live, "status", "grant", "stage", "name") if item.group == CONFIG_GROUP else ""
    windows = next((own.windows for own in read_stages(sync) if own.name == stage), get_objects(spec, "windows"))
    formers = {*FORMER_MANAGERS, *map(str, get_list(spec, "takeOverFrom"))}
    wave = get_str(live, "metadata", "annotations", ANNOTATION_WAVE, default="0")
    left = [
        f"{path} ({get_str(entry, 'manager')})"
        for entry in get_objects(live, "metadata", "managedFields")
        if get_str(entry, "manager") in formers and not get_str(entry, "subresource")
        for path in list_field_paths(get_object(entry, "fieldsV1"))
    ]
    facts = {
        "stage": stage,
        "window": (evaluate_windows(windows, now=now).closed or "open") if windows else "",
        "syncWave": wave if live and spec.get("syncWaves") else "",
        "hook": hook.describe() if (hook := parse_hook(live)) else "",
        "ignoredFields": _format_rules(select_rules(get_objects(spec, "ignoreFields"), item)),
        "leftByFormerTool": ", ".join(left[:10]) + (f" and {len(left) - 10} more" if len(left) > 10 else ""),
    }
    return {name: text for name, text in facts.items() if text}


def describe_apply(desired: DesiredManifest, state: DesiredState) -> str:
    """Return a note for `diff` that names an object's sync wave and ignored fields; empty if it has neither."""
    notes = [f"sync wave {state.waves[desired.id]}"] if desired.id in state.waves else []
    if desired.ignore_rules:
        notes.append(f"ignoring {_format_rules(desired.ignore_rules)}")
    return "; ".join(notes)


def _format_rules(rules: tuple[JsonObject, ...]) -> str:
    paths = [str(path) for rule in rules for path in get_list(rule, "paths")]
    managers = [f"the fields of {manager}" for rule in rules for manager in get_list(rule, "managers")]
    return ", ".join(dict.fromkeys([*paths, *managers]))
