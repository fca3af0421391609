"""Remembers the values that a write has put back, so that a preview knows that the device has them. No I/O.

Nothing is written or removed because of this record. It has short hashes of the path and of the value.
"""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.core.canonical import digest
from gitops_ctl.devices.yang.plan.model import Change
from gitops_ctl.devices.yang.plan.ownership import Ownership

_MAX_VALUES: Final = 100


def list_left_values(earlier: Ownership, changes: Iterable[Change]) -> tuple[tuple[str, str], ...]:
    """Return the record after a write of `changes`. A value is forgotten once another write changes it."""
    left = dict(earlier.left)
    for change in changes:
        path, value = hash_value(change)
        left.pop(path, None)
        if change.restores and change.operation != "remove" and not (change.is_secret or change.is_redacted):
            left[path] = value
    return tuple(left.items())[-_MAX_VALUES:]


def hash_value(change: Change) -> tuple[str, str]:
    """Return the item of the record that stands for the value which a change sets."""
    return digest(change.path)[-12:], digest([change.path, change.desired])[-8:]
