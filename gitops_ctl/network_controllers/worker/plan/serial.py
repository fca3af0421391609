"""Decides which operations wait because their kinds are sent one at a time. No I/O."""

from collections.abc import Iterator, Sequence

from gitops_ctl.network_controllers.worker.plan.journal import Journal
from gitops_ctl.network_controllers.worker.plan.model import Difference, PlanPolicy


def find_serial_obstacles(
    differences: Sequence[Difference], journal: Journal, policy: PlanPolicy
) -> Iterator[tuple[Difference, str]]:
    """Yield each difference that must wait because its kind is sent one at a time, with the reason.

    A serial kind waits for another serial operation that is under way. A staged push also stops after another has
    failed.
    """
    attempts = [item for item in journal.attempts.values() if item.kind in policy.kinds]
    busy = [
        item for item in attempts if policy.kinds[item.kind].is_serial and item.phase not in ("Succeeded", "Failed")
    ]
    failed = [item for item in attempts if policy.kinds[item.kind].is_staged and item.phase == "Failed"]
    if not busy and not failed:
        return
    for difference in differences:
        kind = policy.kinds[difference.key.kind]
        if kind.is_staged and failed and failed[0].key != difference.key:
            yield difference, f"stopped, because {failed[0].key} has failed"
        elif kind.is_serial and busy and busy[0].key != difference.key:
            yield difference, f"waits for {busy[0].key}"


def split_batch(
    ready: Sequence[Difference], size: int, journal: Journal, policy: PlanPolicy
) -> tuple[list[Difference], list[Difference]]:
    """Split `ready` into the next batch, of at most `size`, and the rest. Operations that must wait are dropped.

    An operation of a kind that is sent one at a time ends its batch.
    """
    waiting = {difference.key for difference, _ in find_serial_obstacles(ready, journal, policy)}
    free = [difference for difference in ready if difference.key not in waiting]
    size = next((at + 1 for at, item in enumerate(free[:size]) if policy.kinds[item.key.kind].is_serial), size)
    return free[:size], free[size:]
