"""Decides how many network workers a namespace is to have. No I/O."""

import math
from typing import Final, NamedTuple

from gitops_ctl.devices.nodes.options import ManagedTopologyOptions

GROWTH_QUIET_S: Final = 300.0
"""The number waits this long after the last new device, so that an onboarding changes it once, and afterwards."""
_KEPT_FILL: Final = 0.75
"""A worker is given up only once the others would be at most this full, so that one device does not flip the number."""


class WorkerCount(NamedTuple):
    """The number of network workers for a new account, and the numbers with which an existing one may stay."""

    target: int
    acceptable: range


def plan_worker_count(
    options: ManagedTopologyOptions, namespace: str, *, devices: int, is_growing: bool
) -> WorkerCount:
    """Return the configured number, or with `devices_per_worker` as many of them as the namespace's devices need."""
    limit = options.network_workers.get(namespace, 1)
    if not options.devices_per_worker:
        return WorkerCount(limit, range(limit, limit + 1))

    def count_needed(fill: float) -> int:
        return min(max(math.ceil(devices / (options.devices_per_worker * fill)), 1), limit)

    target = count_needed(1.0)
    fewest = 1 if is_growing else target
    return WorkerCount(target, range(fewest, count_needed(_KEPT_FILL) + 1))
