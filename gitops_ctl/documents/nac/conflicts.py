"""Reads a resolved file in which Git has left conflict markers.

The generated fields are written again from the data, so a conflict in them needs no decision. The other fields, such as
`driftPolicy` and consents, were set by people. Both sides must agree on those.
"""

import re
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import load

_START: Final = b"<<<<<<<"
_MARKER: Final = re.compile(rb"(<{7,}|\|{7,}|={7,}|>{7,})(?:\s|$)")
_CONTROLLER_KIND: Final = b"\nkind: NetworkControllerConfig"
_CONFIGURATION: Final = re.compile(rb"^  (?:source|cli):\r?\n(?:   .*\n|\r?\n)*", re.MULTILINE)
_FROM_DATA: Final = ("modelSource", "yangProfile", "source", "secretRefs", "cli")


def has_conflict(data: bytes) -> bool:
    """Return True if a line starts with Git's conflict marker. Text in a YAML block is indented, and so never does."""
    return data.startswith(_START) or b"\n" + _START in data


def take_side(data: bytes, *, is_ours: bool = True) -> bytes:
    """Return a resolved file with one side of each conflict, or unchanged if it has none or a marker is missing.

    A device's `source` and `cli` are then left out, since their partly merged lines need not be valid YAML. A
    controller's `source` stays, because it tells which sections were taken out of `managedSections`.
    """
    if not has_conflict(data):
        return data

    wanted = (b">", b"<" if is_ours else b"=")
    last_marker = b">"
    width = 0
    lines = []
    for line in data.splitlines(keepends=True):
        marker = _MARKER.match(line)
        if marker and width in (0, len(marker[1])):  # a conflict within the merge base has longer markers
            width = len(marker[1])
            last_marker = line[:1]
        elif last_marker in wanted:
            lines.append(line)
    if last_marker != b">":
        return data

    side = b"".join(lines)
    return side if _CONTROLLER_KIND in side else _CONFIGURATION.sub(b"", side)


def check_conflict(data: bytes, *, file: str) -> list[Diagnostic]:
    """Return an error if a resolved file has a conflict that its data cannot decide."""
    if not has_conflict(data):
        return []

    sides = [load(take_side(data, is_ours=is_ours), file=file) for is_ours in (True, False)]
    if any(len(side.documents) != 1 or any(problem.is_error for problem in side.problems) for side in sides):
        message = "the file has a merge conflict whose sides cannot be read"
    else:
        ours, theirs = (_list_settings(side.documents[0].tree) for side in sides)
        differing = sorted(name for name in ours.keys() | theirs.keys() if ours.get(name) != theirs.get(name))
        if not differing:
            return []
        message = f"the file has a merge conflict in {format_list(differing)}, which the data does not decide"

    line = data.count(b"\n", 0, data.index(_START)) + 1
    hint = "keep the right lines of that conflict and delete its markers, then run this command again"
    return [Diagnostic(ErrorCode.NAC_RESOLVED_STALE, message, file, line, hint=hint)]


def list_generated(obj: JsonObject) -> dict[str, JsonValue]:
    """Return the fields of a resolved file's spec that are written from the data."""
    return {key: value for key, value in get_object(obj, "spec").items() if key in _FROM_DATA}


def _list_settings(obj: JsonObject) -> dict[str, JsonValue]:
    settings = {
        f"{part}.{key}": value
        for part in ("metadata", "spec")
        for key, value in get_object(obj, part).items()
        if key not in _FROM_DATA
    }
    annotations = get_object(obj, "metadata", "annotations")
    by_people = {name: value for name, value in annotations.items() if name != ANNOTATION_EARLIER_DATA}
    return settings | {"metadata.annotations": by_people}
