"""Builds the commands of a configuration from those of its top-level keys, which it remembers.

Switches share most sections, and a ticket leaves most of them as they were. No template reads another section.
"""

import hashlib
from collections import Counter
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.commands import Commands, build_commands, load_command_table
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.yang.data.changed_keys import select_keys
from gitops_ctl.devices.yang.data.tree import build_data_tree
from gitops_ctl.devices.yang.sections import SectionCache

_BYTES_PER_CHARACTER: Final = 60
"""About what the commands take for each character of their data."""
_KNOWN: Final = SectionCache[Commands](32 * 2**20)


def build_all_commands(configuration: JsonObject) -> Commands:
    """Return what `build_commands` gives for the whole data. The commands are shared, and must not be changed."""
    keys = [key for key in load_command_table() if key in configuration]
    by_key = {key: _build_once({key: configuration[key]}) for key in keys}

    # Sections that give the same command, or enter the same mode, are built together.
    counts = Counter(name for commands in by_key.values() for name in commands)
    joined = [key for key in keys if any(counts[name] > 1 for name in by_key[key])]
    together = _build_once(select_keys(configuration, joined))

    return {name: command for commands in (*by_key.values(), together) for name, command in commands.items()}


def _build_once(data: JsonObject) -> Commands:
    text = ascii(data).encode()
    digest = hashlib.sha256(text).digest()
    commands = _KNOWN.find(digest)
    if commands is None:
        commands = build_commands(build_data_tree(TABLES, data))
        _KNOWN.keep(digest, commands, size=len(text) * _BYTES_PER_CHARACTER)
    return commands
