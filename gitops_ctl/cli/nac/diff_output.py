"""Prints the configuration diffs of devices, as text or in a format for scripts."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, format_device_heading, write_result
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.text import (
    RENDERING_NOTE,
    DiffForm,
    fold_diffs,
    format_commands,
    format_diff,
    name_devices,
)
from gitops_ctl.devices.yang.data.diff import format_data_json
from gitops_ctl.workflows.projects.stale import StaleDirectory

_MAX_COMMANDS: Final = 200
"""More than this is an import or a change of each port, whose diff is long enough."""


def print_diffs(
    diffs: Sequence[DeviceDiff],
    *,
    form: DiffForm = "data",
    fold: bool = True,
    stale: Sequence[str] = (),
    with_commands: bool = False,
) -> None:
    """Print each device's diff, a count of the devices that differ, and the warnings in `stale`.

    With `fold`, devices that share a change are listed together. `with_commands` adds the IOS commands of each change.
    """
    named = zip(name_devices(diffs), diffs, strict=True)
    groups = fold_diffs(diffs, form) if fold else [([name], format_diff(diff, form)) for name, diff in named]
    if form == "cli" and groups:
        echo(f"! {RENDERING_NOTE}", "")
    for devices, lines in groups:
        echo(*format_device_heading(devices), *(f"  {line}" for line in lines), "")
    if with_commands:
        _print_commands(diffs)
    failed = sum(bool(diff.error) for diff in diffs)
    count = len(diffs) - failed
    parts = (
        ["1 device differs" if count == 1 else f"{count or 'No'} devices differ"]
        if count or not (failed or stale)
        else []
    )
    if failed:
        parts.append(f"{failed} {'device' if failed == 1 else 'devices'} could not be compared")
    echo(*([f"{'; '.join(parts)}."] if parts else []), *(f"! {message}" for message in stale))


def _print_commands(diffs: Sequence[DeviceDiff]) -> None:
    names_by_commands: dict[tuple[str, ...], list[str]] = {}
    left_out = 0
    for name, diff in zip(name_devices(diffs), diffs, strict=True):
        if commands := _list_commands(diff):
            names_by_commands.setdefault(tuple(commands), []).append(name)
        elif diff.data.changes and diff.data.dialect is None:  # of many different changes, only the first have trees
            left_out += 1

    room = _MAX_COMMANDS
    for lines, names in names_by_commands.items():
        if len(lines) > room:
            left_out += len(names)
            continue
        room -= len(lines)
        echo(f"The edit as IOS commands, on {format_list(names)}:", *(f"  {line}" for line in lines), "")
    if left_out:
        echo(f"`gitops-ctl nac diff -o cli` prints the IOS commands of {pluralize(left_out, 'more device')}.", "")


def _list_commands(diff: DeviceDiff) -> list[str]:
    """Return the commands that the web view shows for a diff; none for a platform that has no such rendering."""
    # An edit that takes back a waiting write is never sent, so its commands would mislead.
    if diff.pending and not {change.steps for change in diff.data.changes} <= {
        sent.steps for sent in diff.data_changes
    }:
        return []
    dialect = diff.data.dialect
    return format_commands(diff.data) if dialect is not None and dialect.shows_commands else []


def write_diffs(diffs: Sequence[DeviceDiff], *, form: OutputFormat, stale: Sequence[StaleDirectory] = ()) -> None:
    """Print the device diffs and the directories with stale resolved files, as JSON, YAML or device names."""
    data: JsonObject = {"devices": [encode_diff(diff) for diff in diffs], "stale": [item.to_json() for item in stale]}
    if form is OutputFormat.NAME:
        echo(*(directory.message for directory in stale), err=True)
    write_result(CommandResult("NacDiff", data, Table((), ()), tuple(name_devices(diffs))), form=form)


def encode_diff(diff: DeviceDiff) -> JsonObject:
    """Return the JSON of one device's diff, for scripts."""
    changes: list[JsonObject] = [
        {
            "operation": change.operation,
            "path": change.path,
            "pointer": change.pointer,
            "old": change.observed or None,
            "new": change.desired or None,
            **({"restores": True} if change.restores else {}),
        }
        for change in diff.changes
    ]
    return {
        "namespace": diff.namespace,
        "name": diff.name,
        "device": diff.device,
        "notes": list(diff.notes),
        "changes": changes,
        "data": format_data_json(diff.data_changes),
        "error": diff.error,
    }
