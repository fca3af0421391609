"""Lays out a resolved file so that Git can merge changes to different settings (docs/explanation/checkout-commands.md).

Git merges two changes only if an unchanged line lies between them. So an empty line follows each value, and index lines
separate the places where sections can be added. Neither is part of the object.
"""

from bisect import bisect_right
from collections.abc import Mapping
from typing import Any, Final

from gitops_ctl.documents.nac.writer import format_entries, format_yaml

_INDENT: Final = " " * 6
_START: Final = f"{_INDENT}# The empty lines and the alphabetical index let Git merge changes to this file.\n"
_EMPTY_SOURCE: Final = "\n  source:\n    inline: {}\n"
# Never change the index: branches that were resolved by different releases must have the same lines.
_INDEX: Final = (  # noqa: SIM905
    "ac ar b bf c cl co cr d dh do e er ev f h i ip k l lin ll lo m n nt o p pr q r routi s sn sp ss sy t u v vr vt"
).split()
_IDENTIFIERS: Final = ("- type:", "- id:", "id:", "- sequence:", "- seq:")


def is_spaced(data: bytes) -> bool:
    """Return True if the content of a resolved file has the layout of `format_spaced`."""
    return _START.strip().encode() in data


def format_spaced(document: Mapping[str, Any]) -> str:
    """Return the object of a device as YAML, with empty lines and index lines in `spec.source.inline`."""
    sections = document["spec"]["source"]["inline"]
    frame = format_yaml({**document, "spec": {**document["spec"], "source": {"inline": {}}}})
    if not sections:
        return frame.replace(_EMPTY_SOURCE, _EMPTY_SOURCE + _START, 1)

    parts = [[_START], *([f"{_INDENT}# {letters}\n"] for letters in _INDEX)]
    for name, section in sections.items():
        parts[bisect_right(_INDEX, name)] += map(_add_space, format_entries({name: section}, indent=_INDENT))
    body = "".join(line for part in parts for line in part)
    return frame.replace(_EMPTY_SOURCE, f"\n  source:\n    inline:\n{body}{_INDENT}# end\n", 1)


def _add_space(entry: str) -> str:
    if entry.endswith(":\n") or entry.lstrip().startswith(_IDENTIFIERS):
        return entry
    return f"{entry}\n"
