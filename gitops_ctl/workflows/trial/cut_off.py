"""Tells whether a ticket may disturb traffic through settings that a cut-off backup lacks. No I/O.

On such a text, `no vlan 20` or `switchport access vlan 1` can look like no change at all.
"""

import re
from collections.abc import Iterable
from typing import Final

from gitops_ctl.devices.consequences.removals.keys import ALL_HARMLESS, has_key
from gitops_ctl.devices.drivers.iosxe.config.tickets.ledger import Step
from gitops_ctl.devices.yang.data.tree import DataKey

_MODES: Final = ("vlan.vlans", "interface")
"""A line such as `vlan 30` only makes the place for the lines below it."""


def is_always_harmless(steps: Iterable[Step]) -> bool:
    """Return True if the lines of a ticket stop no traffic, whatever else the switch has."""
    return all(map(_is_harmless_step, steps))


def _is_harmless_step(step: Step) -> bool:
    keys = [_format_key(key) for key in step.changed]
    first_word = step.line.text.lower().partition(" ")[0]
    # The missing part may have what the line resets or removes.
    if step.is_default or first_word.startswith("def"):
        return False
    if first_word == "no":
        return bool(keys) and all(map(_is_harmless_key, keys))
    return all(key in _MODES or _is_harmless_key(key) for key in keys)


def _format_key(key: DataKey) -> str:
    """Return a key as the table of harmless keys writes it."""
    dotted = ".".join(part.text.partition("[")[0] for part in key)
    return re.sub(r"^interfaces\.\w+", "interface", dotted)


def _is_harmless_key(key: str) -> bool:
    return has_key(ALL_HARMLESS, key)
