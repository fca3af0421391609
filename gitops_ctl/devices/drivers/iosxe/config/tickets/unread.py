"""Finds the lines of a ticket that remove a line which the switch has and the data lacks, because it was not read."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers.iosxe.config.tickets.ledger import Step
from gitops_ctl.devices.yang.listing import LinePath

_REMOVAL: Final = re.compile(r"(?:no|default) +(.+)", re.IGNORECASE)
_HARMLESS: Final = re.compile(
    r"(?:no )?(?:ip )?(?:\S+ )??(?:description|remark|logging|snmp\S*|ntp|clock|banner|flow\S*|qos|\S+-queue|service-policy)\b"
    r"|(?:no )?(?:alias|archive|boot|call-home|class-map|crypto pki|diagnostic|energywise|errdisable|event manager|license"
    r"|macro|memory|policy-map|service(?= )|storm-control|udld|version|vstack|(?:ip )?device.tracking|ipv6 nd raguard"
    r"|ip (?:http|domain|name-server|route-cache)|line (?:con|aux))\b"
)
_FORWARDING: Final = re.compile(r"service instance|\S+ type (?:inspect|control)")
"""These start like harmless lines."""
_BEFORE_NAME: Final = ("extended", "standard", "access-list", "prefix-list", "route-map", "pool", "neighbor", "class")


def is_harmless_line(path: LinePath) -> bool:
    """Return True for a line about names, monitoring, time, QoS, a guard or the switch's own services."""
    return any(map(_HARMLESS.match, path)) and not any(map(_FORWARDING.match, path))


def parse_paths(text: str) -> Iterator[LinePath]:
    """Yield each line of an indented text after its parent lines."""
    open_lines: list[tuple[int, str]] = []
    for line in text.splitlines():
        indent = len(line) - len(line.lstrip())
        open_lines = [*(item for item in open_lines if item[0] < indent), (indent, line.strip())]
        yield tuple(words for _, words in open_lines)


def is_removal(text: str) -> bool:
    """Return True for a `no` or `default` form."""
    return _REMOVAL.fullmatch(text) is not None


def list_idle_steps(steps: Iterable[Step]) -> list[Step]:
    """Return the `no` forms that were refused, or left the data as it was."""
    idle = (step for step in steps if not step.changed and (step.is_default or not step.is_skipped))
    return [step for step in idle if is_removal(step.line.text)]


def list_unread_removals(steps: Iterable[Step], unread: Sequence[LinePath]) -> Iterator[tuple[Step, LinePath]]:
    """Yield each step that would remove one of the `unread` lines on the switch, with that line."""
    for step in list_idle_steps(steps):
        typed = step.line.text.split()[1:]
        for path in unread:
            is_below = len(path) > 1 and path[:1] == step.parents[:1] and _names_line(typed, path[-1])
            # A refused line has the mode that was open, although it may be a global command.
            is_global = (step.problem or not step.parents) and _names_line(typed, path[0])
            if is_below or is_global:
                yield step, path
                break


def _names_line(typed: Sequence[str], line: str) -> bool:
    """Return True if some words, which may be abbreviated, are the start of a line whose end may be masked."""
    start, mask, _ = line.partition(REDACTED)
    words = start.split()
    if len(typed) > len(words) and not mask:
        return False
    triples = zip(typed, words, ["", *words], strict=False)
    return bool(words) and all(own == word or _abbreviates(own, word, before) for own, word, before in triples)


def _abbreviates(typed: str, word: str, before: str) -> bool:
    """Only a keyword can be abbreviated, and not a name or a number."""
    is_keyword = word.islower() and before not in _BEFORE_NAME and not before.endswith("-map")
    return is_keyword and typed[-1].isalpha() and word.startswith(typed.lower())
