"""Format device configurations for `status` and `explain`, with the file and line of values in the local checkout."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import DriftEntry
from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.view import get_json
from gitops_ctl.api.write_holds import WRITES_PAUSED
from gitops_ctl.cli.kinds import DEVICE_CONFIGS
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_bool, get_list, get_object, get_objects, get_str
from gitops_ctl.core.next_step import NextStep
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.jobs.state import LiveObjects

_STATUS_STEPS: Final = 10


def locate_values(live: LiveObjects) -> LiveObjects:
    """Return the objects with `locate_unverified` applied to each device configuration, for the current directory."""
    located = {
        kind.name: {key: locate_unverified(obj, Path()) for key, obj in live.get_objects(kind.resource).items()}
        for kind in DEVICE_CONFIGS
    }
    return replace(live, objects={**live.objects, **located})


def locate_unverified(obj: JsonObject, directory: Path) -> JsonObject:
    """Return a device configuration with `location` (file and line) added to each refused or unverified drift entry.

    An entry gets it only if the checkout in `directory` has that value. An outdated status is left unchanged.
    """
    config = view_config(obj)
    status = config.status
    drift = config.status.drift
    if drift is None or not drift.entries or status.observed_generation != config.metadata.generation:
        return obj
    failed = status.outcome.pointer if status.outcome else ""

    def locate(entry: DriftEntry) -> JsonObject:
        if not entry.pointer or not (entry.unverified or entry.pointer == failed):
            return get_json(entry)
        from gitops_ctl.cli.nac.locations import locate_value  # noqa: PLC0415  it loads the resolver

        location = locate_value(obj, entry.pointer, directory)
        return {**get_json(entry), "location": location} if location else get_json(entry)

    entries = list(map(locate, drift.entries))
    return {**obj, "status": {**get_json(status), "drift": {**get_json(drift), "entries": entries}}}


def format_enforcing(summary: JsonObject) -> str:
    """Return "yes", "no" or "paused" for whether a device is enforced, and "" for the summary of another kind."""
    if get_str(summary, "kind") not in DRIVER_BY_CONFIG_KIND:
        return ""
    is_enforced = get_bool(summary, "enforced")
    if get_str(summary, "driftPolicy") == "pause" or (is_enforced and get_bool(summary, "paused")):
        return "paused"
    return "yes" if is_enforced else "no"


def format_next_steps(summaries: Sequence[JsonObject]) -> Iterator[str]:
    """Yield the `next:` lines of `status`: the first suggested command of each object that needs a person.

    Objects with the same step share a line, and at most ten steps are listed. Paused devices are left out.
    """
    devices: dict[tuple[str, str], list[str]] = {}
    for summary in sorted(summaries, key=lambda summary: get_str(summary, "ready") != "False"):
        if get_str(summary, "reason") == WRITES_PAUSED:  # the step of a pause is printed with the pause
            continue
        if steps := get_objects(summary, "nextSteps"):
            step = steps[0]
            devices.setdefault((get_str(step, "text"), get_str(step, "command")), []).append(get_str(summary, "name"))
    if devices:
        yield from ("", "next:")
    for (text, command), names in list(devices.items())[:_STATUS_STEPS]:
        yield f"  {format_list(names, limit=3)}: {NextStep(text).describe()} `{command}`"
    if len(devices) > _STATUS_STEPS:
        yield f"  and {len(devices) - _STATUS_STEPS} more; `gitops-ctl explain NAME` has the steps for one device"


def format_config_verdict(explanation: JsonObject) -> Iterator[str]:
    """Yield the first lines of `explain` for a device: its state, the cause and the next commands, untruncated."""
    enforcing = "enforced" if get_bool(explanation, "enforced") else "not enforced"
    yield f"{get_str(explanation, 'device')}: {get_str(explanation, 'state') or 'Pending'}, {enforcing}"
    yield f"  cause: {get_str(explanation, 'message') or 'none is reported'}"
    steps = get_objects(explanation, "nextSteps")
    for number, step in enumerate(steps):
        label = "or:   " if number else "next: "
        yield f"  {label} {NextStep(get_str(step, 'text')).describe()} `{get_str(step, 'command')}`"
    if not steps:
        yield "  next:  nothing to do" if get_str(explanation, "ready") == "True" else "  next:  wait, or see the cause"


def format_config_explanation(explanation: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield (label, text) table rows for a device's grant, plan, outcome, differences and writes, for `explain`."""
    for name in ("driftPolicy", "phase", "lastAppliedCommit", "lastDeviceCheck", "transactionMode"):
        if get_str(explanation, name):
            yield name, get_str(explanation, name)
    if grant := get_object(explanation, "grant"):
        yield "grant", _format_verdict(get_str(grant, "state"), grant)
    if plan := get_object(explanation, "plan"):
        needs = "".join(f"; needs consent {consent}" for consent in get_list(plan, "consentsNeeded"))
        yield "plan", f"{get_str(plan, 'digest')}: {_format_counts(plan)}{needs}"
    if outcome := get_object(explanation, "outcome"):
        yield "outcome", _format_verdict(get_str(outcome, "result"), outcome)
    if command := get_str(explanation, "transcriptCommand"):
        yield "transcript", f"`{command}` prints the requests and replies of the failed write"
    yield from _format_device_state(explanation)


def _format_device_state(explanation: JsonObject) -> Iterator[tuple[str, str]]:
    for family in get_objects(explanation, "families"):
        yield "key", f"{get_str(family, 'name')}: {get_str(family, 'state')}"
    yield from (("difference", get_str(change, "line")) for change in get_objects(explanation, "changes"))
    yield from (("note", str(note)) for note in get_list(explanation, "notes"))
    for entry in get_objects(explanation, "rewritten"):
        yield (
            "rewritten",
            f"{get_str(entry, 'key')}: the device keeps it as {get_str(entry, 'observed') or 'its default'}",
        )
    yield from (("retained", str(path)) for path in get_list(explanation, "retainedKeys"))
    for block in get_objects(explanation, "cli"):
        yield "cli", f"{get_str(block, 'name')}: {get_str(block, 'state')} (not compared with the device)"
    for record in get_objects(explanation, "history"):
        words = (get_str(record, "at"), get_str(record, "commit")[:12], get_str(record, "signer"))
        yield "write", f"{' '.join(filter(None, words))}: {get_str(record, 'result')}, {_format_counts(record)}"


def _format_verdict(state: str, part: JsonObject) -> str:
    if (reason := get_str(part, "reason")) != state:
        state = f"{state} {reason}".strip()
    return ": ".join(filter(None, (state, get_str(part, "message"))))


def _format_counts(part: JsonObject) -> str:
    counts = get_object(part, "counts")
    return ", ".join(f"{count} {operation}" for operation, count in counts.items() if count) or "no changes"
