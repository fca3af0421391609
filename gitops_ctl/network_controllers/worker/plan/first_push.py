"""Plans a change to go to one device first, and holds back the others until that one runs it. No I/O.

A device that has taken a change looks like one that the change does not concern, so the journal remembers the first
push.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.model import Key
from gitops_ctl.network_controllers.worker.plan.journal import Journal, OperationAttempt
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, Difference


def hold_for_first_pushes(
    before: Journal, journal: Journal, writes: Mapping[Key, Difference], desired: DesiredState
) -> Journal:
    """Limit each change to one device until that device runs it, by setting `obstacle` and `part` in `writes`.

    Return the journal with the finished first push of each template or group that has more devices to reach.

    `before` is the journal before the observation, which still has the attempts that have just ended.
    """
    pending: dict[Key, list[Difference]] = defaultdict(list)
    for key, difference in writes.items():
        if push := desired.entries[key].push:
            pending[push.subject].append(difference)
    ended = [item for entry_id, item in before.attempts.items() if entry_id not in journal.attempts]
    firsts: dict[Key, OperationAttempt] = {}
    statuses: dict[Key, Key] = {}
    for attempt in (*journal.first_pushes, *ended):
        push = desired.entries[attempt.key].push if attempt.key in desired.entries else None
        if push and push.subject in pending and attempt.part in push.statuses and _is_done(attempt, writes, desired):
            firsts.setdefault(push.subject, attempt)
            statuses.setdefault(push.subject, push.statuses[attempt.part])
    for subject, differences in pending.items():
        if subject not in statuses:
            _choose_first(subject, differences, journal, desired)
        elif statuses[subject] in writes:
            for difference in differences:
                difference.obstacle = difference.obstacle or f"waits for {statuses[subject]}"
    return replace(journal, first_pushes=tuple(firsts.values()))


def _is_done(attempt: OperationAttempt, writes: Mapping[Key, Difference], desired: DesiredState) -> bool:
    """Return True if a push was sent for the current revision and not skipped, and its device needs no other."""
    again = writes.get(attempt.key)
    is_needed = again is not None and (not attempt.part or attempt.part in again.paths)
    return attempt.revision == desired.revision and not attempt.is_skipped and not is_needed


def _choose_first(subject: Key, differences: Sequence[Difference], journal: Journal, desired: DesiredState) -> None:
    # A push that is under way or has failed stays the first one, even if the controller shows its values already.
    started = (item.key for item in journal.attempts.values() if _get_subject(item.key, desired) == subject)
    first = next(started, None) or next((item.key for item in differences if not item.obstacle), None)
    if first is None:  # each push has an obstacle already
        return
    for difference in differences:
        push = desired.entries[difference.key].push
        if push and difference.key == first:
            difference.part = next((path for path in difference.paths if path in push.statuses), "")
        else:
            difference.obstacle = difference.obstacle or f"waits for {first}"


def _get_subject(key: Key, desired: DesiredState) -> Key | None:
    entry = desired.entries.get(key)
    return entry.push.subject if entry and entry.push else None
