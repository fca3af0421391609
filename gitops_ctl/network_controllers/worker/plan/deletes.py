"""Decides which deletes must wait. No I/O.

A delete cannot be undone, and goes before the other writes. So a change that is known not to finish deletes nothing.
"""

from collections.abc import Container, Iterator, Mapping

from gitops_ctl.network_controllers.adapters.model import Entry, Key, Observed
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, Difference, PlanPolicy


def find_delete_obstacles(
    deletes: Mapping[Key, Difference],
    writes: Mapping[Key, Difference],
    leftovers: Container[Key],
    desired: DesiredState,
    observed: Mapping[Key, Observed],
    policy: PlanPolicy,
) -> None:
    """Set `obstacle` on each delete that cannot be sent yet.

    A controller may delete what is inside an object, so nothing may still need it but the `leftovers`.
    """
    if not deletes:
        return
    for difference in deletes.values():
        difference.obstacle = difference.obstacle or _find_section_obstacle(difference, desired, policy)
    free = {key: difference for key, difference in deletes.items() if not difference.obstacle}

    dead_ends = [f"{key} cannot be written" for key, item in writes.items() if item.is_stuck]
    kept = set()
    for user, key in _list_uses(desired, observed, leftovers):
        if key not in free or key in kept:
            continue
        free[key].obstacle = f"is still used by {user}"
        if user in free:
            continue
        if not _may_let_go(user, key, desired, writes):
            kept.add(key)
            dead_ends.append(f"{user} still uses {key}")
        elif circle := find_circular_wait(desired.entries[user], key, observed[key].claims, desired.entries):
            free[key].obstacle = circle
            kept.add(key)
            dead_ends.append(circle)

    if dead_ends:
        for key in free.keys() - kept:
            free[key].obstacle = f"nothing is deleted, because the change cannot finish: {dead_ends[0]}"


def find_circular_wait(user: Entry, used: Key, claims: frozenset[str], entries: Mapping[Key, Entry]) -> str:
    """Return why `user` can never leave the object `used`, which has `claims`; empty if it can.

    A VRF that is renamed and keeps its VNI is an example. The new one can be created only after the old one is deleted,
    and that only after its networks have moved to the new one.
    """
    for need in user.needs:
        if need in entries and (taken := entries[need].claims & claims):
            return f"{user.key} cannot move to {need}, because {used} still has {min(taken)}"
    return ""


def _find_section_obstacle(difference: Difference, desired: DesiredState, policy: PlanPolicy) -> str:
    if difference.section not in policy.writable:
        return "the adapter reports this difference but cannot apply it"
    if difference.section in desired.unsupported:
        # A misspelled list looks like an empty one.
        return "nothing is deleted while the section has unsupported keys"
    if (other := policy.kinds[difference.key.kind].placed_by) in desired.unsupported:
        return f"it is not deleted while the section {other} has unsupported keys"
    return ""


def _list_uses(
    desired: DesiredState, observed: Mapping[Key, Observed], leftovers: Container[Key]
) -> Iterator[tuple[Key, Key]]:
    """Yield each declared or observed object with each one that it needs."""
    for key, entry in desired.entries.items():
        yield from ((key, need) for need in entry.needs)
    for key, current in observed.items():
        if key not in leftovers:
            yield from ((key, need) for need in current.needs)


def _may_let_go(user: Key, used: Key, desired: DesiredState, writes: Mapping[Key, Difference]) -> bool:
    """Return True if a write that is still to come may end the use of an object."""
    entry = desired.entries.get(user)
    if entry is None or used in entry.needs:
        return False
    return any(key in writes for key in (user, *entry.needs))
