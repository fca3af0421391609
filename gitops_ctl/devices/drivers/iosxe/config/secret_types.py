"""Finds secret values that cannot be of their declared encryption type.

A device may store a password that is sent as a hash without complaint. Nobody can log in with it afterwards.
"""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.devices.yang.tables.data import MappingDiagnostic, describe_pointer
from gitops_ctl.devices.yang.tree import DesiredConfig

_FORMS: Final = {
    "5": (re.compile(r"\$1\$\S+"), "starts with $1$"),
    "6": (re.compile(r"[A-i]{12,}"), "is a long text of the characters A to Z, a to i and [\\]^_`"),
    "7": (re.compile(r"[0-9]{2}(?:[0-9A-Fa-f]{2})+"), "is two digits followed by pairs of hex digits"),
    "8": (re.compile(r"\$8\$\S+"), "starts with $8$"),
    # A type 5 hash that the device has converted to type 9 starts with $14$.
    "9": (re.compile(r"\$(?:9|14)\$\S+"), "starts with $9$"),
}


def find_mistyped_secrets(desired: DesiredConfig) -> Iterator[MappingDiagnostic]:
    """Yield an error for each such value. It names the key, and nothing of the value."""
    for *_, parent, leaf in desired.secret_leaves:
        for kind in parent.children.values() if not leaf.kept else ():
            pattern, form = _FORMS.get(kind.value, (None, "")) if kind.write_only else (None, "")
            if pattern is not None and not pattern.fullmatch(leaf.value):
                name, type_key = describe_pointer(leaf.pointer), kind.pointer.rpartition("/")[2]
                yield MappingDiagnostic(
                    leaf.pointer,
                    f"{name} is not of type {kind.value}, which {form}",
                    f"give it as the running configuration shows it, or set {type_key} to 0 for a plain password",
                )
