"""Decides which parts go when they leave the data under `prunePolicy: Retain`. No I/O.

A *part* exists only within another object, as a feature does in its profile. `Retain` protects whole objects. A part
that stayed behind would still be deployed with its object, so `git revert` would not undo the commit that added it.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import partial

from gitops_ctl.network_controllers.adapters.model import EntryKind, Key, Observed
from gitops_ctl.network_controllers.worker.plan.journal import Journal, OwnedEntry, build_entry_id
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, PlanPolicy


def is_added_part(kind: EntryKind, record: OwnedEntry) -> bool:
    """Return True for a part that the config has created and can take back."""
    return bool(kind.part_of) and record.is_created and not (kind.is_shared and record.values is None)


def find_kept_parts(
    parts: Collection[Key],
    leaving: Collection[Key],
    get_needs: Callable[[Key], Sequence[Key]],
    kinds: Mapping[str, EntryKind],
) -> dict[Key, Key]:
    """Return those of `parts` that stay after all, each with the object that keeps it.

    `leaving` has all that leaves the data. What is not among `parts` stays, and keeps its own parts and those it uses.
    """
    kept = {}
    for part in sorted(parts):
        if whole := next((key for key in _list_wholes(part, get_needs, kinds) if key in leaving), None):
            kept[part] = whole

    # An entry that cannot be deleted, such as a deploy, is only a step and uses nothing.
    staying = [key for key in sorted(leaving) if key not in parts and "Delete" in kinds[key.kind].changes]
    users = [*staying, *kept]
    while users:
        user = users.pop()
        used = [need for need in get_needs(user) if need in parts and need not in kept]
        kept |= dict.fromkeys(used, kept.get(user, user))
        users += used
    return kept


def list_left_parts(
    desired: DesiredState, observed: Mapping[Key, Observed], journal: Journal, policy: PlanPolicy
) -> Iterator[Key]:
    """Yield the parts of declared objects that the data lacks, and that the config may have left behind.

    Up to 0.5.0, a part stayed and its record was dropped. It is known by `journal.retained`, or is in an object that
    the config has created. Nothing proves that it is the config's, so it is only named.
    """

    def is_created(key: Key) -> bool:
        record = journal.owned.get(build_entry_id(key))
        return record is not None and record.is_created

    for key in observed.keys() - desired.entries.keys():
        kind = policy.kinds.get(key.kind)
        # A site inherits a setting, and shows it without anyone having added it there.
        if kind is None or not kind.part_of or kind.placed_by or kind.section not in policy.owned:
            continue
        wholes = list(_list_wholes(key, partial(get_observed_needs, observed), policy.kinds))
        if not wholes or not all(whole in desired.entries for whole in wholes):
            continue
        if build_entry_id(key) not in journal.owned and (str(key) in journal.retained or all(map(is_created, wholes))):
            yield key


def get_observed_needs(observed: Mapping[Key, Observed], key: Key) -> Sequence[Key]:
    """Return what an object on the controller lives in or uses; nothing if it was not read."""
    return observed[key].needs if key in observed else ()


def _list_wholes(part: Key, get_needs: Callable[[Key], Sequence[Key]], kinds: Mapping[str, EntryKind]) -> Iterator[Key]:
    """Yield the whole objects that a part is in, also through other parts."""
    for need in get_needs(part):
        if need.kind not in kinds[part.kind].part_of:
            continue
        if need.kind in kinds and kinds[need.kind].part_of:
            yield from _list_wholes(need, get_needs, kinds)
        else:
            yield need
