"""How much of a simulation runs. `make sim` tries every fault, and `make soak` a new sample each day."""

import os
import random
from collections.abc import Sequence

import pytest

SEED = int(os.environ.get("SIMULATION_SEED", "20261130"))
"""Selects the faults of a sample."""
FIRST_SEED = int(os.environ.get("SIMULATION_SEED", "1"))
"""That of the first random story."""
EVERYTHING = 1_000_000

exhaustive = pytest.mark.sampled(0)
"""For a size that only `make sim` has time for."""


def counts(*, always: int | None = None, soak: int, sim: int | None = None) -> pytest.MarkDecorator:
    """For the argument `count`: its value at the test's own level, in `make soak`, and in `make sim`."""
    sizes = [(always, ()), (soak, pytest.mark.soak), (sim, (pytest.mark.soak, exhaustive))]
    return pytest.mark.parametrize("count", [pytest.param(n, marks=marks) for n, marks in sizes if n is not None])


def draw_sample[T](items: Sequence[T], count: int) -> list[T]:
    """Return `count` of the items, or all if there are no more."""
    return random.Random(SEED).sample(items, min(count, len(items)))
