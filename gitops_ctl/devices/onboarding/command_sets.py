"""Finds the IOS commands that do harm if they are pasted without one that has to be typed by hand. No I/O."""

import re
from collections.abc import Collection
from typing import Final

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.listing import ListedLine
from gitops_ctl.devices.yang.secret_mask import redact_masked

_SETS: Final = (
    # Without an entry or a `match`, a filter selects other traffic.
    re.compile(r"(ip access-list \S+|ipv6 access-list|route-map) (?:named-acl )?(\S+)"),
    # Without its key, a router does not hear its peer and becomes active too.
    re.compile(r"(interface \S+) (standby|vrrp) ([0-9]+) "),
    # Without a user or the key of a server, nobody can log in.
    re.compile(r"username |tacacs|radius|aaa (?:new-model|authentication|authorization)|line .* login\b"),
)
"""Lines belong together if the same pattern matches them after their parents, with the same groups."""
_REMARK: Final = re.compile(r"(?:sequence )?(?:[0-9]+ )?(?:remark|description) ")


def select_pasted(lines: Collection[ListedLine]) -> set[ListedLine]:
    """Return the lines that can be entered as they are shown, and that need none of the others."""
    typed = {line for line in lines if line.typed and REDACTED not in redact_masked(line.path[-1])}
    incomplete = {_identify_set(line) for line in lines if line not in typed and not _REMARK.match(line.path[-1])}
    incomplete.discard(None)
    return {line for line in typed if _identify_set(line) not in incomplete}


def _identify_set(line: ListedLine) -> tuple[str, ...] | None:
    text = " ".join(line.path)
    for pattern in _SETS:
        if found := pattern.match(text):
            return (pattern.pattern, *found.groups())
    return None
