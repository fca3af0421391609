"""Decides which devices take a commit back after it has broken the network at another one.

The devices with `checks.mode: undo-fleet` undo it one at a time. The one that was changed last goes first, because a
later change may rely on an earlier one. A device that has undone it has no outcome, so it is halted like one that never
had the change. There are three exceptions:

- A device that cannot undo the change is passed over.
- If an undo fails, it is as suspect as the change, and the remaining devices keep the change.
- The members of a group keep the change, because they would have to undo it at the same time.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import Halt
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, GrantDecision
from gitops_ctl.devices.config.plan.state import START_TIMEOUT, Decisions, FleetState, has_expired

_MAX_AGE: Final = timedelta(hours=24)
"""A change that is older than this at the failure has proved itself, and others may rely on it."""
_NOT_STARTED: Final = GrantDecision(
    "Halted",
    GrantReason.UNDO_NOT_STARTED,
    "the commit broke the network elsewhere, and the worker did not start to undo it on this device; commit a revert",
)
_OPEN_REASONS: Final = frozenset(
    {
        GrantReason.CANARY,
        GrantReason.CANARY_PENDING,
        GrantReason.ADMITTED,
        GrantReason.BUDGET_EXHAUSTED,
        GrantReason.OTHER_WRITE_FIRST,
        GrantReason.RETRY,
        GrantReason.UNDO,
        GrantReason.UNDO_PENDING,
    }
)
"""Reasons of a grant while its commit goes out in waves, or is taken back."""


class FleetUndo:
    """Decides which devices undo a commit that has broken the network at another one, and in what order.

    Attributes:
        ready: the configurations that only need a free write slot, with their decision once they have it.
    """

    def __init__(self, fleet: FleetState, configs: Iterable[ConfigState], harmful: Mapping[str, Halt]) -> None:
        self._fleet = fleet
        self._harmful = harmful
        self.ready: list[tuple[ConfigState, GrantDecision]] = []

        self._configs_by_commit: dict[str, list[ConfigState]] = defaultdict(list)
        for config in configs:
            grant = config.current_grant
            if grant is not None and grant.commit and grant.commit in harmful:
                self._configs_by_commit[grant.commit].append(config)

    def decide(self, decided: Decisions) -> dict[NamespacedName, GrantDecision]:
        """Return the decisions for the devices that are to undo a harmful commit. They replace those in `decided`."""
        decisions: dict[NamespacedName, GrantDecision] = {}
        for commit, configs in self._configs_by_commit.items():
            if any(config.undo is not None and config.undo.result == "Failed" for config in configs):
                continue
            halt = self._harmful[commit]
            cause = f"the commit broke the network at {halt.config} ({halt.harm})"

            # A write that is under way may still succeed, and is then the last one.
            is_waiting = any(config.is_changing and not config.has_failed for config in configs)
            for config in _list_changed(configs, halt):
                if config.key not in decided:
                    is_waiting = True
                elif (usual := decided[config.key]) is None or usual.state == "Granted":
                    decision = self._decide(config, cause, is_waiting=is_waiting)
                    decisions[config.key] = decision
                    is_waiting |= decision is not _NOT_STARTED
        return decisions

    def _decide(self, config: ConfigState, cause: str, *, is_waiting: bool) -> GrantDecision:
        """Decide whether one device may undo the commit now, has to wait, or has failed to start in time.

        `is_waiting` means that another device goes before it. One that only needs a write slot is added to `ready`.
        """
        grant = config.current_grant
        assert grant is not None
        has_slot = grant.reason == GrantReason.UNDO
        window = self._fleet.get_window(config, is_undo=True)

        # A worker that obeys a pause has not failed to start.
        is_late = has_slot and not window.hold_reason and has_expired(grant.since, self._fleet.now, START_TIMEOUT)
        if grant.reason == GrantReason.UNDO_NOT_STARTED or is_late or config.is_lost:
            return _NOT_STARTED
        if closed := window.closed:
            return GrantDecision("Halted", GrantReason.UNDO_PENDING, f"{cause}; it is not taken back yet: {closed}")

        granted = GrantDecision("Halted", GrantReason.UNDO, f"{cause}, so it is being undone on this device")
        if has_slot and not is_waiting:
            return granted
        if obstacle := self._fleet.get_device(config).worker_obstacle:
            return GrantDecision("Halted", GrantReason.UNDO_PENDING, f"{cause}; {obstacle}")
        if not is_waiting:
            self.ready.append((config, granted))
        return GrantDecision("Halted", GrantReason.UNDO_PENDING, f"{cause}; this device waits for its turn to undo it")


def find_undoable_commit(configs: Iterable[ConfigState], namespace: str) -> str:
    """Return a commit that is going out or being taken back, and that a device of the namespace could undo, or ""."""
    open_commits: set[str] = set()
    undoable_commits: set[str] = set()
    for config in configs:
        grant = config.current_grant
        if grant is None or not grant.commit:
            continue
        if grant.reason in _OPEN_REASONS:
            open_commits.add(grant.commit)
        if config.key.namespace == namespace and config.changed_at and config.undo is None:
            undoable_commits.add(grant.commit)
    return min(open_commits & undoable_commits, default="")


def _list_changed(configs: Iterable[ConfigState], halt: Halt) -> list[ConfigState]:
    """Return the configurations that got the commit recently and have not tried to undo it, the latest first."""
    since = to_rfc3339(from_rfc3339(halt.at) - _MAX_AGE)
    changed = (config for config in configs if config.changed_at >= since and config.is_settled and config.undo is None)
    return sorted(changed, key=lambda config: (config.changed_at, config.key), reverse=True)
