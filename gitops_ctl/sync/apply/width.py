"""How many objects of a batch are applied at once."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.core.json_value import JsonObject

APPLY_CONCURRENCY: Final = 32
"""Concurrent applies per batch: half of the client's limit, so that one slow Sync cannot starve the others."""
_MIN_CONCURRENCY: Final = 8
_BYTES_IN_FLIGHT: Final = 64 * 1024
_SIZE_SAMPLES: Final = 16


def compute_width(manifests: Sequence[JsonObject]) -> int:
    """Return how many objects to apply at once: fewer, the larger their manifests are.

    A few large ones keep the API server busy. More would only queue there, before the requests of everybody else.
    """
    sizes = sorted(len(repr(manifest)) for manifest in manifests[:: len(manifests) // _SIZE_SAMPLES + 1]) or [1]
    return max(_MIN_CONCURRENCY, min(APPLY_CONCURRENCY, _BYTES_IN_FLIGHT // sizes[len(sizes) // 2]))
