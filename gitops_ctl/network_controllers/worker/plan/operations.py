"""Finds the differences between a document and a controller, and those that can be applied now."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import reduce
from operator import getitem
from typing import Any, Final

from msgspec import structs

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.network_controllers.adapters.model import Entry, Key, Observed, ObserveScope
from gitops_ctl.network_controllers.worker.plan import owned_values
from gitops_ctl.network_controllers.worker.plan.deletes import find_delete_obstacles
from gitops_ctl.network_controllers.worker.plan.diff import find_write_only, list_changed_leaves
from gitops_ctl.network_controllers.worker.plan.first_push import hold_for_first_pushes
from gitops_ctl.network_controllers.worker.plan.foreign_edits import hold_foreign_edits
from gitops_ctl.network_controllers.worker.plan.journal import (
    Journal,
    OperationAttempt,
    build_entry_id,
    get_entry_kind,
    hash_text,
    hash_value,
)
from gitops_ctl.network_controllers.worker.plan.model import (
    ControllerPlan,
    DesiredState,
    Difference,
    PlanPolicy,
    ReconcileProgress,
)
from gitops_ctl.network_controllers.worker.plan.moves import order_moves
from gitops_ctl.network_controllers.worker.plan.serial import find_serial_obstacles
from gitops_ctl.network_controllers.worker.plan.settle import is_repeatable, is_unreadable_push, settle_attempts
from gitops_ctl.network_controllers.worker.plan.takeover import find_deletes, list_prunable_ids, record_found_entries
from gitops_ctl.network_controllers.worker.plan.upgrade_hold import apply_upgrade_hold, end_upgrade_hold

RETRY_S: Final = (60.0, 3600.0)
"""The first and the longest pause before a failed operation is sent again."""


def build_scope(desired: DesiredState, journal: Journal, policy: PlanPolicy) -> ObserveScope:
    """Return which kinds and entries must be read from the controller before `compute_plan`.

    If the config has written something that it no longer declares and must prune or confirm, all deletable kinds are
    read completely.
    """
    undeclared = {item.kind for item in journal.attempts.values() if item.key not in desired.entries}
    prunable = list_prunable_ids(desired, journal, policy)
    undeclared.update(map(get_entry_kind, prunable))
    kinds = {*desired.counts, *desired.needed_kinds, *undeclared}
    if undeclared:
        kinds.update(name for name, kind in policy.kinds.items() if "Delete" in kind.changes)
    written: set[str] = set()
    if undeclared:
        created = (entry_id for entry_id, record in journal.owned.items() if record.is_created)
        written = {*created, *prunable, *journal.attempts}
        # What leaves the data and stays is read too, because it keeps the parts that it uses.
        written.update(name for name in journal.owned.keys() - desired.entry_ids if journal.owned[name].is_managed)

    def get_managed_values(key: Key) -> Mapping[str, bool] | None:
        record = journal.owned.get(build_entry_id(key))
        return record.values if record else None

    def is_copied(key: Key, name: str, value: JsonValue) -> bool:
        record = journal.owned.get(build_entry_id(key))
        return record is not None and hash_value(name, value) in record.copied

    dropped = owned_values.select_readable(owned_values.find_dropped_values(desired, journal, policy), policy)
    return ObserveScope(
        frozenset(kinds & policy.kinds.keys()),
        owned_values.extend_desired(desired, dropped).entries,
        is_complete=bool(undeclared),
        owned_kinds=frozenset(map(get_entry_kind, written)),
        is_owned=lambda key: build_entry_id(key) in written,
        get_managed_values=get_managed_values,
        is_copied=is_copied,
    )


def compute_plan(
    desired: DesiredState, observed: Mapping[Key, Observed], journal: Journal, policy: PlanPolicy, now_s: float
) -> ControllerPlan:
    """Compare the desired state with an observation. Return the differences, the ready ones and the new journal."""
    desired = _fingerprint_hidden_values(desired, observed)

    # Bring the journal up to date. An update has not taken effect while a value that it clears is still there.
    uncleared = owned_values.find_uncleared_values(desired, observed, journal, policy)
    expected = owned_values.extend_desired(desired, owned_values.select_readable(uncleared, policy))
    settled = settle_attempts(journal, expected, observed, policy, now_s)
    record_found_entries(journal, settled, desired, observed, policy)
    uncleared = owned_values.find_uncleared_values(desired, observed, settled, policy)
    owned_values.record_values(settled, desired, observed, uncleared, policy)

    # Find the differences, and what each of them waits for.
    planner = _Planner(desired, observed, settled, policy)
    writes = {difference.key: difference for difference in planner.find_writes(uncleared)}
    deletes, leftovers = find_deletes(desired, observed, settled, policy)
    planner.drop_stale_failures({**writes, **deletes})
    planner.find_write_obstacles(writes)
    find_delete_obstacles(deletes, writes, leftovers, desired, observed, policy)
    order_moves({**writes, **deletes}, desired, observed)
    settled = apply_upgrade_hold(settled, writes.values(), policy, desired.revision)
    if policy.applies:
        settled = hold_foreign_edits(journal, settled, writes, observed)
    journal = hold_for_first_pushes(journal, settled, writes, desired)
    differences = [item for item in (*writes.values(), *deletes.values()) if item.section in policy.owned]
    for difference, obstacle in find_serial_obstacles(differences, journal, policy):
        difference.obstacle = difference.obstacle or obstacle

    attempts = {attempt.key: attempt for attempt in journal.attempts.values()}
    ready = []
    for difference in differences:
        attempt = attempts.get(difference.key)
        if not difference.obstacle and (attempt is None or compute_retry_time_s(attempt, policy) <= now_s):
            ready.append(difference)
    ready.sort(key=lambda difference: difference.key in attempts)
    ready = _limit_device_updates(differences, ready, observed, attempts, policy)
    # Deletes go first, so that a name or an address range can move from one entry to another.
    ready = [difference for difference in ready if difference.change == "Delete"] or ready
    return ControllerPlan(observed, differences, ready, journal, desired.fingerprints)


def _limit_device_updates(
    differences: Sequence[Difference],
    ready: Sequence[Difference],
    observed: Mapping[Key, Observed],
    attempts: Mapping[Key, OperationAttempt],
    policy: PlanPolicy,
) -> list[Difference]:
    """Return `ready` with at most one of its updates that are pushed to devices.

    None of them is kept while an earlier one is unfinished, which also sets their `obstacle`, or while objects that
    they may name are still to be added.
    """
    updates = {item.key: item for item in differences if item.change == "Update" and observed[item.key].is_on_devices}
    others = [item for item in ready if item.key not in updates]
    unfinished = [key for key, attempt in attempts.items() if key in observed and observed[key].is_on_devices]
    if unfinished := [key for key in unfinished if not attempts[key].is_skipped and attempts[key].change == "Update"]:
        for key, item in updates.items():
            item.obstacle = item.obstacle or ("" if key in unfinished else f"waits for {unfinished[0]}")
        return others
    if any(item.change == "Add" and item.key not in attempts for item in others):
        return others
    order = list(policy.kinds)
    return others + sorted((item for item in ready if item.key in updates), key=lambda d: order.index(d.key.kind))[:1]


def _fingerprint_hidden_values(desired: DesiredState, observed: Mapping[Key, Observed]) -> DesiredState:
    """Return `desired` with the values that the controller hides included in its fingerprints.

    Such a value is then sent again when the document changes it.
    """
    extended = {}
    for key, current in observed.items():
        if current.hidden:
            values: Any = desired.hashed_values.get(key, desired.entries[key].values)
            hidden = {
                desired.entries[key].locate(format_pointer(path)): reduce(getitem, path, values)
                for path in current.hidden
            }
            extended[key] = hash_text(digest([desired.fingerprints.get(key, ""), hidden]), 6)
    return replace(desired, fingerprints={**desired.fingerprints, **extended}) if extended else desired


def _locate(entry: Entry, pointers: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(map(entry.locate, pointers))) if entry.origins else pointers


def forget_failures(journal: Journal) -> Journal:
    """Return the journal without its failed attempts, so that they are sent again at once. A person must ask for this.

    Final failures, such as a rejection by a device, are kept.
    """
    attempts = {}
    for entry_id, attempt in journal.attempts.items():
        if attempt.phase != "Failed" or attempt.is_final:
            attempts[entry_id] = attempt
        elif attempt.is_refused and attempt.change == "Add":
            # It is only made due. If the next read finds the object after all, the config has created it.
            attempts[entry_id] = structs.replace(attempt, is_skipped=True, ended_s=0.0)
    return structs.replace(journal, attempts=attempts)


def handle_reconcile_request(journal: Journal, request: str, policy: PlanPolicy) -> Journal:
    """Return the journal after a person's request to reconcile, which ends holds and retries failed writes.

    Each request counts only once, because status still shows it as unanswered after a crash.
    """
    if journal.request == (used := hash_text(request, 6)):
        return journal
    journal = _repeat_undelivered(forget_failures(end_upgrade_hold(journal)), policy)
    return structs.replace(journal, request=used, foreign=frozenset())


def _repeat_undelivered(journal: Journal, policy: PlanPolicy) -> Journal:
    """Mark the changes that a device may lack to be written again, and forget those that no request can repeat."""
    repeated = {name: attempt for name, attempt in journal.undelivered.items() if is_repeatable(attempt, policy)}
    return structs.replace(journal, undelivered=repeated, outdated=journal.outdated.union(repeated))


def compute_retry_time_s(attempt: OperationAttempt, policy: PlanPolicy) -> float:
    """Return the Unix time from which a failed operation may be sent again, with exponential backoff.

    Return infinity if the attempt has not failed, or must not be retried automatically.
    """
    if (
        attempt.phase != "Failed"
        or attempt.is_final
        or (attempt.is_refused and attempt.is_in_doubt)
        or not (attempt.is_skipped or policy.kinds[attempt.kind].is_retried)
    ):
        return float("inf")
    first_s, longest_s = RETRY_S
    return attempt.ended_s + compute_backoff_s(attempt.failures, first_s=first_s, cap_s=longest_s)


def compute_next_check_s(progress: ReconcileProgress, now_s: float) -> float:
    """Return the seconds until an unfinished apply should continue; infinite if there is none."""
    if progress.plan is None or not progress.policy.applies:
        return float("inf")
    first_s = RETRY_S[0]
    delays = [first_s if progress.plan.ready else float("inf")]
    for attempt in progress.journal.attempts.values():
        if attempt.phase == "Failed":
            delays.append(max(first_s, compute_retry_time_s(attempt, progress.policy) - now_s))
        else:
            delays.append(min(first_s, max(1.0, (now_s - attempt.submitted_s) / 2)))
    return min(delays)


class _Planner:
    """The steps of `compute_plan`. They modify `journal`, which is a copy."""

    def __init__(
        self, desired: DesiredState, observed: Mapping[Key, Observed], journal: Journal, policy: PlanPolicy
    ) -> None:
        self.journal = journal
        self._desired = desired
        self._observed = observed
        self._policy = policy

    def find_writes(self, uncleared: Mapping[Key, Mapping[str, JsonValue]]) -> Iterator[Difference]:
        kinds = self._policy.kinds
        fingerprints = self._desired.fingerprints
        for key, entry in self._desired.entries.items():
            kind = kinds[key.kind]
            current = self._observed.get(key)
            if current is None:
                written = tuple(owned_values.list_clearable(kind, entry))
                yield Difference(key, kind.section, "Add", written=written)
                continue
            changed = list_changed_leaves(kind, entry.values, current.values)
            cleared = uncleared.get(key, {})
            write_only: tuple[str, ...] = ()
            if key in fingerprints and "Update" in kind.changes:
                hidden = map(format_pointer, current.hidden)
                write_only = _locate(entry, (*dict(find_write_only(kind, entry.values)), *hidden))
            if changed or cleared:
                yield Difference(
                    key,
                    kind.section,
                    "Update",
                    _locate(entry, (*changed, *cleared)),
                    is_visible=bool(changed or cleared.keys() - kind.defaulted),
                    write_only=write_only,
                    written=owned_values.select_changed(owned_values.list_clearable(kind, entry), changed),
                    cleared=cleared,
                )
            elif write_only and self._has_unsent_values(key):
                yield Difference(key, kind.section, "Update", write_only, is_visible=False, write_only=write_only)
            elif self.journal.outdated and build_entry_id(key) in self.journal.outdated:
                yield Difference(key, kind.section, "Update", is_visible=False, write_only=write_only)

    def _has_unsent_values(self, key: Key) -> bool:
        owned = self.journal.owned.get(build_entry_id(key))
        if owned is None:
            # A push to a device that is not there yet, or an entry of a section that another config manages.
            return self._policy.kinds[key.kind].is_staged
        if owned.is_uncompared and self._policy.sends_uncompared:
            return True
        if owned.fingerprint and self._desired.entries[key].is_sent_once:
            return False
        return owned.fingerprint != self._desired.fingerprints[key]

    def drop_stale_failures(self, differences: Mapping[Key, Difference]) -> None:
        for entry_id, attempt in list(self.journal.attempts.items()):
            difference = differences.get(attempt.key)
            # The controller may keep its record of a push that failed on the device. That must not clear the failure.
            kind = self._policy.kinds[attempt.kind]
            has_run = kind.is_staged and not (attempt.is_skipped or attempt.is_timed_out)
            has_run |= (
                kind.keeps_failure and not attempt.is_skipped and (attempt.is_final or attempt.change == "Update")
            )
            is_resolved = not has_run and (difference is None or difference.change != attempt.change)
            if attempt.phase == "Failed" and (is_resolved or self._is_superseded(attempt)):
                del self.journal.attempts[entry_id]

    def _is_superseded(self, attempt: OperationAttempt) -> bool:
        """Return True if the config has changed in a way that asks for a failed operation to be sent again."""
        if attempt.revision == self._desired.revision:
            return False
        if not attempt.is_in_doubt:
            return True

        # It may still be under way, and the plan of a commit that changes other entries does not list it.
        if attempt.is_refused:
            return attempt.basis != self._desired.compute_basis(attempt.key)
        return not is_unreadable_push(attempt, self._desired, self._policy)

    def find_write_obstacles(self, writes: Mapping[Key, Difference]) -> None:
        """Set `obstacle` on each write that cannot be sent yet.

        An entry waits for everything that it needs, also through entries that are in sync.
        """
        if not writes:
            return
        causes = {attempt.key: f"waits for {attempt.key}" for attempt in self.journal.attempts.values()}
        for key, entry in self._desired.entries.items():
            cause = ""
            for need in entry.needs:
                if need in causes or need not in self._observed:
                    cause = causes.get(need) or f"needs {need}, which is not declared and does not exist"
                    break
            difference = writes.get(key)
            if difference is not None:
                obstacle = self._find_own_obstacle(entry, difference)
                difference.obstacle = obstacle or cause
                difference.is_stuck = self._is_stuck(entry, has_obstacle=bool(obstacle))
            if cause or entry.hold or difference is not None:
                causes[key] = cause or f"waits for {key}"

    def _is_stuck(self, entry: Entry, *, has_obstacle: bool) -> bool:
        kind = self._policy.kinds[entry.key.kind]
        if not kind.changes or kind.section not in self._policy.writable:
            return False  # it is only compared, so no change waits for it
        is_need_missing = any(need not in self._desired.entries and need not in self._observed for need in entry.needs)
        return has_obstacle or is_need_missing

    def _find_own_obstacle(self, entry: Entry, difference: Difference) -> str:
        kind = self._policy.kinds[entry.key.kind]
        if difference.change not in kind.changes or kind.section not in self._policy.writable:
            return "the adapter reports this difference but cannot apply it"
        if fixed := kind.immutable.intersection(parse_pointer(path)[0] for path in difference.paths):
            return f"the controller cannot change {', '.join(sorted(fixed))} of an existing {kind.name}"
        if difference.change == "Add" and entry.add_hold:
            return entry.hold or entry.add_hold
        return entry.hold
