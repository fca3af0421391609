"""The base class of all parts of a switch's summary."""

from msgspec import Struct


class SummaryPart(Struct, frozen=True, omit_defaults=True, gc=False):
    """Leaves defaults out of its JSON. The parts form no cycle, so the garbage collector can skip them."""
