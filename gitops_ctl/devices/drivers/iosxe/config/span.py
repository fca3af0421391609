"""Reads the ports that a SPAN session names. A destination port forwards no traffic of its own. No I/O."""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.devices.model.interfaces import is_same_interface

_PORT_RANGE: Final = re.compile(r"([A-Za-z-]+) ?((?:[0-9]+/)*)([0-9]{1,3})(?: ?- ?([0-9]{1,3}))?")


def count_span_ports(text: str) -> int:
    """Return how many ports a name or a list stands for, without building their names."""
    return sum(len(numbers) for _, numbers in _list_ranges(text))


def list_span_ports(text: str) -> Iterator[str]:
    """Yield each port of a name or a list such as `Gi1/0/1 - 4 , Te1/1/1`. The types stay abbreviated."""
    return (f"{prefix}{number}" for prefix, numbers in _list_ranges(text) for number in numbers)


def _list_ranges(text: str) -> Iterator[tuple[str, range]]:
    for kind, slot, first, last in _PORT_RANGE.findall(text):
        yield f"{kind}{slot}", range(int(first), int(last or first) + 1)


def has_span_port(text: str, interface: str) -> bool:
    """Return True if a name or a list of a SPAN session includes the interface."""
    return any(is_same_interface(port, interface) for port in list_span_ports(text))
