"""Reads a Sync's `spec.stages`: the order in which its devices get a change, and the windows of each. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import timedelta
from typing import NamedTuple

from gitops_ctl.api.names import LAST_STAGE
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.label_selector import matches_selector


class Stage(NamedTuple):
    """One stage of a Sync. `number` counts from 0, and `windows` includes those of the Sync that count for it."""

    sync: NamespacedName
    number: int
    name: str
    soak: timedelta = timedelta()
    selector: JsonObject = EMPTY
    windows: Sequence[JsonObject] = ()
    earlier: Sequence[Stage] = ()


def read_stages(sync: JsonObject) -> list[Stage]:
    """Return the stages of a valid Sync, with a last one for all other devices; none if it has no `stages`."""
    declared = get_objects(sync, "spec", "stages")
    if not declared:
        return []

    key = NamespacedName.from_object(sync)
    shared = get_objects(sync, "spec", "windows")
    stages: list[Stage] = []
    for item in (*declared, {"name": LAST_STAGE}):
        stage = Stage(
            sync=key,
            number=len(stages),
            name=get_str(item, "name"),
            soak=timedelta(seconds=to_seconds(get_str(item, "soak") or "0s")),
            selector=get_object(item, "selector"),
            windows=_join_windows(get_objects(item, "windows"), shared),
            earlier=tuple(stages),
        )
        stages.append(stage)
    return stages


def _join_windows(own: Sequence[JsonObject], shared: Sequence[JsonObject]) -> tuple[JsonObject, ...]:
    # A stage that only adds a Deny keeps the Sync's Allow windows. Otherwise that Deny would open all other hours.
    if any(get_str(window, "kind") == "Allow" for window in own):
        return (*own, *(window for window in shared if get_str(window, "kind") != "Allow"))
    return (*shared, *own)


def select_stage(stages: Sequence[Stage], labels: Mapping[str, object]) -> Stage | None:
    """Return the first stage that selects a device with these labels; None only if there are no stages."""
    return next((stage for stage in stages if matches_selector(stage.selector, labels)), None)


def list_selected_labels(sync: JsonObject) -> Iterator[str]:
    """Yield the keys of the labels that decide which stage of a Sync a device is in."""
    for stage in get_objects(sync, "spec", "stages"):
        yield from get_object(stage, "selector", "matchLabels")
        yield from (get_str(item, "key") for item in get_objects(stage, "selector", "matchExpressions"))
