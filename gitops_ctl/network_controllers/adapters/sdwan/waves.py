"""Splits the routers of a device template or a group into the waves in which they are pushed to."""

from collections.abc import Iterator, Sequence
from typing import Final

WAVES: Final = (1, 4, 16, 64)
"""How many routers are pushed to before the next ones. The last size repeats."""


def split_into_waves[Router](routers: Sequence[Router]) -> Iterator[Sequence[Router]]:
    """Yield the routers in order, in groups of 1, 4, 16 and then 64 each. The last group may be smaller."""
    sizes = iter(WAVES)
    start = 0
    while start < len(routers):
        size = next(sizes, WAVES[-1])
        yield routers[start : start + size]
        start += size
