"""Compares the commands of two chassis, and formats the differences so that they can be pasted. No I/O."""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Final

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.onboarding.command_sets import select_pasted
from gitops_ctl.devices.yang.listing import LinePath, ListedLine
from gitops_ctl.devices.yang.secret_mask import has_masked, redact_masked

_PASSIVE_DEFAULT: Final = "passive-interface default"
_NO_PASSIVE: Final = "no passive-interface"
_SECRET_TYPE: Final = re.compile(rf"\b(key|key-string|secret|password|md5) [0-9](?= {re.escape(REDACTED)})")
"""A device hashes or encrypts what it is sent as clear text, so another type is no difference."""


class CommandDiff:
    """The differences between the listings of an old and a new chassis."""

    def __init__(self, old: Sequence[ListedLine], new: Sequence[ListedLine]) -> None:
        self._old = old
        self._new = new
        self._lost = _subtract(old, new)
        self._added = _subtract(new, old)

        # Two lines for one setting are one change.
        replacements = {(line.path[:-1], line.setting): line for line in self._added if line.setting}
        self._changed: dict[ListedLine, ListedLine] = {}
        for line in self._lost:
            if replacement := replacements.pop((line.path[:-1], line.setting), None):
                self._changed[line] = replacement

    def format_lost(self) -> tuple[str, ...]:
        return _format_lines(self._old, set(self._lost).difference(self._changed), {})

    def format_added(self) -> tuple[str, ...]:
        return _format_lines(self._new, set(self._added).difference(self._changed.values()), {})

    def format_changed(self) -> tuple[str, ...]:
        """Return the old lines, each after a comment with the new one."""
        # The first line of a long list of VLANs replaces the whole list, so its `add` lines have to follow it.
        starts = {(line.path[:-1], line.setting) for line in self._changed}
        rest = [line for line in self._old if (line.path[:-1], line.path[-1].rpartition(" add ")[0]) in starts]
        return _format_lines(self._old, {*self._changed, *rest}, self._changed)

    def format_hidden(self, ignored: Collection[str]) -> tuple[str, ...]:
        """Return the lines that both chassis have with a secret, unless its fingerprint is one of `ignored`."""
        shared = set(self._old).difference(self._lost)
        hidden = {line for line in shared if any(map(has_masked, set(line.path[-1].split()).difference(ignored)))}
        return _format_lines(self._old, hidden, {})


def _subtract(lines: Iterable[ListedLine], others: Iterable[ListedLine]) -> list[ListedLine]:
    """Return the lines that `others` lacks. They are counted, because two SNMP communities give the same line twice."""
    available = Counter(map(_hide_secrets, others))
    missing = []
    for line in lines:
        path = _hide_secrets(line)
        available[path] -= 1
        if available[path] < 0:
            missing.append(line)
    return missing


def _hide_secrets(line: ListedLine) -> LinePath:
    # The two masks have different keys, so even an equal secret has two fingerprints.
    return tuple(_SECRET_TYPE.sub(r"\1", redact_masked(text)) for text in line.path)


def _lacks_exceptions(line: ListedLine, listing: Sequence[ListedLine]) -> bool:
    """Return True for a default whose exceptions NETCONF hides. Entered alone, it would end every adjacency."""
    if line.path[-1] == _PASSIVE_DEFAULT:
        process = line.path[:-1]
        exception = _NO_PASSIVE
    elif line.path[-2:] in (("af-interface default", "passive-interface"), ("af-interface default", "shutdown")):
        process = line.path[:-2]
        exception = f"no {line.path[-1]}"
    else:
        return False
    return not any(other.path[: len(process)] == process and other.path[-1].startswith(exception) for other in listing)


def _format_lines(
    listing: Sequence[ListedLine], chosen: Collection[ListedLine], replacements: Mapping[ListedLine, ListedLine]
) -> tuple[str, ...]:
    """Return the `chosen` lines of a listing in their modes. What must not be pasted is a comment.

    A banner is one item with line breaks, because its text must not be indented.
    """
    parents = {line.path[:depth] for line in chosen for depth in range(1, len(line.path))}
    shown = [line for line in listing if line in chosen or line.path in parents]
    pasted = select_pasted(shown)
    children: dict[LinePath, list[ListedLine]] = {}
    for line in shown:
        children.setdefault(line.path[:-1], []).append(line)

    def format_mode(mode: LinePath, *, is_entered: bool) -> Iterator[str]:
        indent = " " * len(mode)
        for line in children.pop(mode, ()):
            text = redact_masked(line.path[-1])
            is_typed = is_entered and line in pasted and not _lacks_exceptions(line, listing)
            if line in replacements:
                yield f"{indent}! new: {redact_masked(replacements[line].path[-1])}"
            yield indent + ("\n".join(line.typed) if is_typed else f"! {text}")
            yield from format_mode(line.path, is_entered=is_typed)
            if is_typed and line.exit:
                yield f"{indent} {line.exit}"

    return tuple(format_mode((), is_entered=True))
