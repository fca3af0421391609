"""Warns of the edited values that do not reach some ports or devices.

An override is the usual way to make an exception, so it is reported only while the losing line is part of an edit.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.repository.edited_lines import EditedLines
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.model import Origin, Override, build_problem

_LISTED_PORTS: Final = 48
_LISTED_PLACES: Final = 5


def report_overrides(overrides: Iterable[Override], edited: EditedLines) -> list[Diagnostic]:
    """Return a warning for each edited value that does not reach some ports or devices. No value is quoted."""
    by_value: dict[tuple[Origin, str], list[Override]] = {}
    for override in overrides:
        # An edit that gives a device its own value of a variable uses that as it is meant to be used.
        if override.key.startswith("variables.") and edited.includes(override.winner.file, override.winner.line):
            continue
        if any(edited.includes(origin.file, origin.line) for origin in override.causes):
            by_value.setdefault((override.origin, override.key), []).append(override)
    return [_build_warning(found) for _, found in sorted(by_value.items())]


def _build_warning(overrides: Sequence[Override]) -> Diagnostic:
    first = overrides[0]
    ports: dict[str, list[str]] = {}
    for override in overrides:
        ports.setdefault(override.device, []).append(override.port)
    places = format_list(list(dict.fromkeys(str(override.winner) for override in overrides)), limit=_LISTED_PLACES)

    if first.is_joined:
        message = f"{first.key} of {first.source} is joined with the own VLANs of {_format_targets(ports)}"
        hint = f"to allow both lists, change nothing; to take the own VLANs off the trunk, remove them at {places}"
        return build_problem(message, first.origin, hint=hint, severity="warning")

    message = (
        f"{first.key} of {first.source} does not reach {_format_targets(ports)}, where another value stays in effect"
    )
    hint = f"to apply it, remove {first.key.rpartition('.')[2]} at {places}; a deliberate exception needs no change"
    return build_problem(message, first.origin, hint=hint, severity="warning")


def _format_targets(ports: Mapping[str, Sequence[str]]) -> str:
    """Return the ports by their devices, or only the devices for a value that belongs to no port."""
    devices: dict[str, list[str]] = {}
    for device, names in ports.items():
        prefix = f"{format_list(names, limit=_LISTED_PORTS)} of " if any(names) else ""
        devices.setdefault(prefix, []).append(device)
    return format_list([prefix + format_list(names) for prefix, names in devices.items()])
