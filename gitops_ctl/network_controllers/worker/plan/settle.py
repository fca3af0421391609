"""Decides from an observation of the controller what became of the operations in the journal.

An operation that got no reply is never presumed lost. It stays in the journal, and so is not sent again, until its
effect is seen or the task timeout has passed. A 5xx is a reply: if the next read shows no effect, it has failed.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.model import RELEASE, EntryKind, Key, Observed
from gitops_ctl.network_controllers.worker.plan.diff import list_changed_leaves
from gitops_ctl.network_controllers.worker.plan.journal import (
    Journal,
    OperationAttempt,
    OwnedEntry,
    build_entry_id,
    hash_text,
    hash_value,
)
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, PlanPolicy
from gitops_ctl.network_controllers.worker.plan.moves import list_releases

READ_BACK_S: Final = 60.0
"""How long a controller may take to show an update that it has confirmed."""


def settle_attempts(
    journal: Journal, desired: DesiredState, observed: Mapping[Key, Observed], policy: PlanPolicy, now_s: float
) -> Journal:
    """Return a new journal without the attempts that have taken effect, and with the overdue ones marked as failed.

    What the finished ones created is recorded as owned, and the entries that follow an updated one as outdated.
    """
    settled = replace(journal, owned=dict(journal.owned), attempts={})
    settled.undelivered = {
        entry_id: attempt
        for entry_id, attempt in journal.undelivered.items()
        if attempt.kind in policy.kinds and _is_still_shown(attempt, desired, observed, policy)
    }
    for entry_id, attempt in journal.attempts.items():
        current = observed.get(attempt.key)
        if attempt.kind not in policy.kinds or (current is not None and _is_expired_create(attempt, policy, now_s)):
            continue
        kind = policy.kinds[attempt.kind]
        is_equal = _shows_values(attempt, desired, observed, policy)
        if (owned := settled.owned.get(entry_id)) and owned.fingerprint:
            # Until the write is confirmed, the controller may have the old or the new values.
            settled.owned[entry_id] = replace(owned, fingerprint="")
        if kind.is_stored_first and _is_stored_despite_failure(attempt, exists=current is not None, is_equal=is_equal):
            _record_effect(settled, kind, attempt, current)
            settled.undelivered[entry_id] = attempt
            # A failed push to one device stays an attempt too, which stops the pushes to the others.
            settled.attempts.update({entry_id: attempt} if kind.is_staged else {})
        elif not _has_taken_effect(attempt, exists=current is not None, is_equal=is_equal):
            if remaining := _check_deadline(attempt, desired, policy, now_s):
                settled.attempts[entry_id] = remaining
        elif attempt.phase == "Succeeded" or (is_equal and attempt.revision == desired.revision):
            # Without a receipt, only the very values that were sent show that the change is ours.
            # Which of them the controller hides may be known only now.
            is_current = attempt.revision == desired.revision
            sent = desired.fingerprints.get(attempt.key, attempt.fingerprint) if is_current else attempt.fingerprint
            _record_effect(settled, kind, replace(attempt, fingerprint=sent), current)
    _mark_deployments_owned(settled, policy)
    followers = _find_outdated(journal.attempts.values(), desired, policy)
    if outdated := settled.outdated.union(followers, _find_unpushed_edits(settled, observed)):
        settled.outdated = outdated & desired.entry_ids
    return settled


def _is_expired_create(attempt: OperationAttempt, policy: PlanPolicy, now_s: float) -> bool:
    """Return True for a refused create that can no longer be under way. An object that appears now is someone else's."""
    is_refused_create = attempt.is_refused and attempt.phase == "Failed" and attempt.change == "Add"
    return is_refused_create and now_s - attempt.submitted_s >= policy.task_timeout_s


def _find_unpushed_edits(journal: Journal, observed: Mapping[Key, Observed]) -> Iterator[str]:
    """Yield the id of each edit whose push got a 5xx. The controller may show the edit, so no drift would repeat it."""
    for entry_id, attempt in journal.attempts.items():
        current = observed.get(attempt.key)
        is_in_doubt = attempt.is_refused and attempt.is_in_doubt
        if is_in_doubt and attempt.change == "Update" and current and current.is_on_devices:
            yield entry_id


def _shows_values(
    attempt: OperationAttempt, desired: DesiredState, observed: Mapping[Key, Observed], policy: PlanPolicy
) -> bool:
    """Return True if the object of an attempt exists, and has the declared values that the attempt concerns."""
    current = observed.get(attempt.key)
    # A controller may show an edit that it has not pushed, so only a receipt tells that devices have it.
    if current is None or (current.is_on_devices and _lacks_receipt(attempt)):
        return False
    if attempt.part == RELEASE:
        return not list_releases(attempt.key, desired, observed)
    entry = desired.entries.get(attempt.key)
    changed = list_changed_leaves(policy.kinds[attempt.kind], entry.values, current.values) if entry else ()
    return attempt.part not in changed if attempt.part else not changed


def _lacks_receipt(attempt: OperationAttempt) -> bool:
    """Return True if only a read can tell what became of an attempt. One that got a 5xx may take effect late."""
    return attempt.phase == "Unknown" or attempt.is_refused


def _is_stored_despite_failure(attempt: OperationAttempt, *, exists: bool, is_equal: bool) -> bool:
    """Return True if the task of an attempt ran and failed, and the controller shows its change all the same."""
    has_failed = (
        attempt.phase == "Failed" and bool(attempt.task_id) and not (attempt.is_skipped or attempt.is_timed_out)
    )
    return has_failed and (not exists if attempt.change == "Delete" else is_equal)


def _is_still_shown(
    attempt: OperationAttempt, desired: DesiredState, observed: Mapping[Key, Observed], policy: PlanPolicy
) -> bool:
    """Return True while a change that a device may lack is still the config's business."""
    if policy.kinds[attempt.kind].section not in policy.managed:
        return False
    return attempt.change == "Delete" or (attempt.key in desired.entries and attempt.key in observed)


def is_repeatable(attempt: OperationAttempt, policy: PlanPolicy) -> bool:
    """Return True if an update can send a change that the controller has stored to its devices again."""
    kind = policy.kinds.get(attempt.kind)
    return kind is not None and attempt.change != "Delete" and "Update" in kind.changes


def is_unreadable_push(attempt: OperationAttempt, desired: DesiredState, policy: PlanPolicy) -> bool:
    """Return True if an attempt is not retried automatically, cannot be read back, and still has the declared values.

    If its outcome is lost, the device may have it. A change of other entries is no request to send it again.
    """
    is_unchanged = attempt.fingerprint == desired.fingerprints.get(attempt.key)
    return is_unchanged and not attempt.is_visible and not policy.kinds[attempt.kind].is_retried


def _find_outdated(attempts: Iterable[OperationAttempt], desired: DesiredState, policy: PlanPolicy) -> Iterator[str]:
    """Yield the id of each entry that must be written again because something that it needs may have been updated."""
    followers = {name for name, kind in policy.kinds.items() if kind.follows_needs}
    changed = {item.key for item in attempts if item.change == "Update" and not item.is_skipped}
    changed = {key for key in changed if key.kind not in followers}
    if not changed or not followers:
        return
    for key, entry in desired.entries.items():
        if changed.isdisjoint(entry.needs):
            continue
        if key.kind in followers:
            yield build_entry_id(key)
        else:
            changed.add(key)


def _mark_deployments_owned(journal: Journal, policy: PlanPolicy) -> None:
    """Mark the deployment of each owned entry as owned too, so that a removal reaches the devices.

    It does not matter who deployed the entry.
    """
    kinds = {kind.name: kind.deployed_by for kind in policy.kinds.values() if kind.deployed_by}
    if not kinds:
        return
    for entry_id, owned in list(journal.owned.items()):
        kind, _, name_hash = entry_id.rpartition(":")
        if kind in kinds and policy.owns(owned):
            journal.owned[f"{kinds[kind]}:{name_hash}"] = owned


def _has_taken_effect(attempt: OperationAttempt, *, exists: bool, is_equal: bool) -> bool:
    if attempt.phase != "Succeeded" and not _lacks_receipt(attempt):
        return False
    if attempt.change == "Update":
        return is_equal and (attempt.is_visible or attempt.phase == "Succeeded")
    return exists == (attempt.change == "Add")


def _record_effect(journal: Journal, kind: EntryKind, attempt: OperationAttempt, current: Observed | None) -> None:
    entry_id = build_entry_id(attempt.key)
    before = journal.owned.pop(entry_id, None)
    journal.outdated -= {entry_id}
    journal.undelivered.pop(entry_id, None)
    if current is None:
        return

    instance = hash_text(current.id)
    record = before if before and before.instance == instance else OwnedEntry(instance, is_created=False)
    is_created = attempt.change == "Add" or record.is_created
    record = replace(record, is_created=is_created, fingerprint=attempt.fingerprint, is_uncompared=False)

    if attempt.written or attempt.cleared:
        kept = {pointer: item for pointer, item in (record.values or {}).items() if pointer not in attempt.cleared}
        record = replace(record, values=kept | dict.fromkeys(attempt.written, True))
    if kind.is_shared and attempt.change == "Add":
        undeclared = (item for item in current.values.items() if f"/{item[0]}" not in attempt.written)
        record = replace(record, copied=tuple(hash_value(name, value) for name, value in undeclared))
    journal.owned[entry_id] = record


def _check_deadline(
    attempt: OperationAttempt, desired: DesiredState, policy: PlanPolicy, now_s: float
) -> OperationAttempt | None:
    if attempt.is_refused and attempt.phase == "Unknown":
        # A second create could make a second object, and a second push could reach a device twice.
        kind = policy.kinds[attempt.kind]
        is_safe = attempt.change != "Add" and kind.is_retried and not kind.is_stored_first
        return replace(attempt.fail(attempt.message, now_s), is_skipped=is_safe)

    age_s = now_s - (attempt.ended_s or attempt.submitted_s)
    is_overdue = age_s >= policy.task_timeout_s
    if attempt.is_running:
        # The controller says that it is still working, so only a change of the intent gives up on the task.
        if not is_overdue or attempt.revision == desired.revision:
            return attempt
        if not is_unreadable_push(attempt, desired, policy):
            return None
    if is_overdue and (attempt.phase == "Unknown" or attempt.is_running):
        failed = attempt.fail("neither a result nor an effect was seen within spec.taskTimeout", now_s)
        return replace(failed, is_timed_out=True)
    if attempt.phase == "Succeeded" and (is_overdue or (attempt.change == "Update" and age_s >= READ_BACK_S)):
        # The controller may have stored the object under another name, and each further Add would create one more.
        failed = attempt.fail("the controller accepted the change, but does not show it", now_s)
        return replace(failed, is_final=attempt.change == "Add")
    return attempt
