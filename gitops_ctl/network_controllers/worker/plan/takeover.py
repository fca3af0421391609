"""Records the objects that a config finds on a controller, and decides what becomes of those that it drops. No I/O.

A password or a day-N template cannot be read back. The values that are declared when an object is first found are
presumed to be on the controller, so that only a change of them is sent.
"""

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Final

from msgspec.structs import replace

from gitops_ctl.api.cisco.network_controller_config_status import MAX_LISTED_ENTRIES
from gitops_ctl.network_controllers.adapters.model import Entry, EntryKind, Key, Observed
from gitops_ctl.network_controllers.worker.plan.journal import (
    Journal,
    OwnedEntry,
    build_entry_id,
    get_entry_kind,
    hash_text,
)
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, Difference, PlanPolicy
from gitops_ctl.network_controllers.worker.plan.parts import (
    find_kept_parts,
    get_observed_needs,
    is_added_part,
    list_left_parts,
)

_NOT_OWNED: Final = (
    "it stays, because the config did not create it; set spec.ownershipPolicy to Declared to delete it, "
    "or spec.prunePolicy to Retain to leave it"
)
NOT_RECORDED: Final = (
    "0.4.0 or older did not record which of its values are this config's; declare it again, then remove it"
)
_NOT_SEEN: Final = OwnedEntry("", is_created=False)
"""The record of an entry that the config has tried to create. If it appears, its write-only values are unknown."""


def record_found_entries(
    before: Journal, journal: Journal, desired: DesiredState, observed: Mapping[Key, Observed], policy: PlanPolicy
) -> None:
    """Add each declared object that the controller has to `journal.owned`.

    `before` is the journal before the observation, which still has the attempts that have just ended.
    """
    known = dict(journal.owned)
    # Releases up to 0.3.0 recorded no found entries. Their pushes that wait behind an unfinished one are still due.
    has_due_pushes = bool(before.attempts) and not any(record.is_managed for record in before.owned.values())

    for key, entry in desired.entries.items():
        kind = policy.kinds[key.kind]
        if not kind.changes or kind.section not in policy.owned:
            continue
        entry_id = build_entry_id(key)
        record = known.get(entry_id) or (_NOT_SEEN if entry_id in before.attempts else None)
        current = observed.get(key)
        if current is None or (kind.is_staged and record is None and not _has_subject(entry, observed)):
            journal.owned.update({entry_id: record} if record else {})
            continue

        instance = hash_text(current.id)
        if record is None and not (kind.is_staged and has_due_pushes) and _is_taken_over(entry, current, known, policy):
            fingerprint = desired.fingerprints.get(key, "")
            record = OwnedEntry(instance, is_created=False, fingerprint=fingerprint, is_uncompared=bool(fingerprint))
        elif record is None or record.instance != instance:
            record = OwnedEntry(instance, is_created=False)
        if not record.is_managed and policy.applies and kind.section in policy.writable and not entry.is_built_in:
            record = replace(record, is_managed=True)
        journal.owned[entry_id] = record


def _has_subject(entry: Entry, observed: Mapping[Key, Observed]) -> bool:
    """Return True if the controller has what the entry belongs to, such as the provisioned device of a deploy."""
    return not entry.needs or entry.needs[0] in observed


def _is_taken_over(entry: Entry, current: Observed, known: Mapping[str, OwnedEntry], policy: PlanPolicy) -> bool:
    """Return True if someone else may have sent the write-only values of an entry that is seen for the first time.

    That is not so for a part of an object that the config has created. A push is taken over only with its device: one
    that is added to a known device is a request to send it.
    """
    subject = known.get(build_entry_id(entry.needs[0])) if entry.needs else None
    is_requested = subject is not None and (subject.is_created or policy.kinds[entry.key.kind].is_staged)
    return not (is_requested or current.is_unsent)


def list_uncompared(desired: DesiredState, journal: Journal, fingerprints: Mapping[Key, str]) -> Iterator[Key]:
    """Yield the declared entries whose write-only values were never sent, and have not changed since."""
    for key, fingerprint in fingerprints.items():
        record = journal.owned.get(build_entry_id(key))
        if record and record.is_uncompared and (record.fingerprint == fingerprint or desired.entries[key].is_sent_once):
            yield key


def list_prunable_ids(desired: DesiredState, journal: Journal, policy: PlanPolicy) -> set[str]:
    """Return the ids of the entries that have left the document, and that are to be deleted or cleared."""
    dropped = journal.owned.keys() - desired.entry_ids - desired.excluded_ids
    records = ((entry_id, journal.owned[entry_id]) for entry_id in dropped)
    if not policy.prunes:
        parts = ((name, policy.kinds.get(get_entry_kind(name)), record) for name, record in records)
        return {name for name, kind, record in parts if policy.applies and kind and is_added_part(kind, record)}

    # What a deleted config does not own is left alone, so it must not hold back the deletion.
    return {name for name, record in records if policy.owns(record) or (record.is_managed and not policy.is_cleanup)}


def find_deletes(
    desired: DesiredState, observed: Mapping[Key, Observed], journal: Journal, policy: PlanPolicy
) -> tuple[dict[Key, Difference], set[Key]]:
    """Return a Delete for each object that is to be pruned, and the owned objects that go only with their parent.

    A Delete of an object that the config does not own has an obstacle. The other entries that have left the document
    move from `journal.owned` to `journal.retained`.
    """
    dropped = journal.owned.keys() - desired.entry_ids
    prunable = list_prunable_ids(desired, journal, policy)
    found = _find_keys(dropped, observed)
    if not policy.prunes:
        parts = {key for entry_id, key in found.items() if entry_id in prunable}
        kept_parts = find_kept_parts(parts, set(found.values()), partial(get_observed_needs, observed), policy.kinds)
        prunable -= set(map(build_entry_id, kept_parts))
    deletes: dict[Key, Difference] = {}
    leftovers: set[Key] = set()
    retained = []

    for entry_id in sorted(dropped - desired.excluded_ids):
        record = journal.owned[entry_id]
        kind = policy.kinds.get(get_entry_kind(entry_id))
        key = found.get(entry_id)
        if kind is None or kind.section not in policy.managed:
            continue
        is_same = key is not None and record.instance == hash_text(observed[key].id)
        if "Delete" not in kind.changes:
            leftovers.update([key] if key and is_same and entry_id in prunable and policy.owns(record) else [])
        elif key and is_same and entry_id in prunable:
            deletes[key] = Difference(key, kind.section, "Delete", obstacle=_find_obstacle(kind, record, policy))
        elif key:
            retained.append(str(key))
        elif entry_id not in prunable and record != _NOT_SEEN:
            # The journal has only a hash of the name, and without pruning the controller is not searched for it.
            retained.append(f"{kind.name} (name not read)")

    kept = map(build_entry_id, (*deletes, *leftovers) if deletes else ())
    for entry_id in dropped.difference(kept):
        del journal.owned[entry_id]
    retained += set(map(str, list_left_parts(desired, observed, journal, policy))).difference(retained)
    _note_retained(journal, retained, desired.revision)
    return deletes, leftovers


def _find_keys(entry_ids: set[str], observed: Mapping[Key, Observed]) -> dict[str, Key]:
    """Return the keys of the observed objects that have these ids, by id."""
    if not entry_ids:  # spares a hash of each key
        return {}
    return {entry_id: key for key in observed if (entry_id := build_entry_id(key)) in entry_ids}


def _find_obstacle(kind: EntryKind, record: OwnedEntry, policy: PlanPolicy) -> str:
    if not policy.owns(record):
        return _NOT_OWNED
    return NOT_RECORDED if kind.is_shared and record.values is None else ""


def _note_retained(journal: Journal, names: list[str], revision: str) -> None:
    earlier = journal.retained if journal.retained_revision == revision else ()
    journal.retained = tuple(sorted((*earlier, *(name for name in names if name not in earlier)))[:MAX_LISTED_ENTRIES])
    journal.retained_revision = revision if journal.retained else ""
