"""Follows the progress of each commit over its devices: those whose spec it introduced. No I/O.

No progress is stored. Each plan derives it from the outcomes in status.
"""

from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field, replace

from gitops_ctl.api.cisco.iosxe_config_status import Grant, Halt, Outcome
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import LARGE_CHANGE, ConfigState, DeclaredConfig
from gitops_ctl.devices.config.plan.groups import ChangeGroups
from gitops_ctl.devices.config.plan.halts import CommitHalts, build_halt
from gitops_ctl.devices.config.plan.state import FleetState


@dataclass(slots=True)
class CommitDevices:
    """How far the devices of one commit have got.

    Attributes:
        is_proven: the commit has succeeded on a device, so the others need not wait for a canary.
        is_proven_after_halt: the commit succeeded on a device that an earlier commit left halted.
        writing: the devices that have a slot for it.
        successes: the number of objects that the commit was written to.
        retried: the failed object to retry: the first that has a grant, or else the first.
        progressed_at: the time of the last success.
    """

    is_proven: bool = False
    is_proven_after_halt: bool = False
    writing: set[NamespacedName] = field(default_factory=set)
    successes: int = 0
    retried: ConfigState | None = None
    progressed_at: str = ""


class FleetCommits:
    """The progress of each commit over the configurations whose spec it introduced, derived from their outcomes.

    Attributes:
        halts: the commits whose rollout is stopped by a failure.
    """

    def __init__(self, fleet: FleetState, configs: Collection[ConfigState], groups: ChangeGroups) -> None:
        self._fleet = fleet
        self._groups = groups
        self._commits: dict[str | None, CommitDevices] = {}
        self._sizes = Counter(declaration.commit for declaration in fleet.declarations.values())
        self.halts = CommitHalts(configs, self._list_failures(configs), fleet.deleted)
        for config in configs:
            self._record_outcome(config)

    def find_commit(self, config: ConfigState) -> str | None:
        """Return the commit that introduced the live spec, or None if Git does not declare that spec."""
        origin = self._find_origin(config)
        return origin.commit if origin is not None else None

    def find_signer(self, config: ConfigState) -> str:
        """Return who signed the commit of the live spec; empty if there is none."""
        origin = self._find_origin(config)
        return origin.signer if origin is not None else ""

    def get(self, config: ConfigState) -> CommitDevices:
        """Return the progress of the commit that introduced a configuration's live spec."""
        return self._get_by_commit(self.find_commit(config))

    def is_large(self, commit: str | None) -> bool:
        """Return True if more than LARGE_CHANGE objects have their spec in Git from this commit."""
        return self._sizes[commit] > LARGE_CHANGE

    def is_proven(self, config: ConfigState) -> bool:
        """Return True if a configuration need not wait for a canary: its commit has succeeded and is not halted.

        One that an earlier commit left halted may still contain the change that failed. Only a success on another such
        configuration counts for it.
        """
        commit = self.find_commit(config)
        if self.halts.get(commit) is not None:
            return False

        devices = self._get_by_commit(commit)
        if self.halts.was_halted(config, commit):
            return devices.is_proven_after_halt
        return devices.is_proven

    def note_slot(self, config: ConfigState) -> None:
        """Mark a configuration's commit as being written, if it is granted and has no outcome yet.

        That commit then needs no other canary.
        """
        if config.grant is not None and config.grant.state == "Granted" and config.outcome is None:
            self._get_by_commit(config.grant.commit).writing.add(config.device)

    def _find_origin(self, config: ConfigState) -> Grant | DeclaredConfig | None:
        """Return the grant or else the declaration that names the commit of the live spec; None if neither does.

        The grant comes first, so that a generation stays with the commit that it first had.
        """
        grant = config.current_grant
        if grant is not None and grant.commit is not None:
            return grant

        declaration = self._fleet.declarations.get(config.key)
        if declaration is None or declaration.problem:
            return None
        return declaration

    def _get_by_commit(self, commit: str | None) -> CommitDevices:
        if commit not in self._commits:
            self._commits[commit] = CommitDevices()
        return self._commits[commit]

    def _find_outcome_commit(self, config: ConfigState) -> str | None:
        """Return the commit that a configuration's outcome counts for, or None.

        That is the commit of its live spec if it is enforced, or else that of a failed write which Git still declares.
        """
        if config.drift_policy == "revert" and (commit := self.find_commit(config)):
            return commit
        return _find_failed_commit(config, self._fleet)

    def _list_failures(self, configs: Collection[ConfigState]) -> Iterator[Halt]:
        for config in configs:
            if config.outcome is not None and config.has_failed and (commit := self._find_outcome_commit(config)):
                yield build_halt(config, config.outcome, commit)

    def _record_outcome(self, config: ConfigState) -> None:
        """Add a configuration's outcome to the progress of its commit. A group's success needs all its members."""
        commit = self._find_outcome_commit(config)
        if config.outcome is None or commit is None:
            return

        devices = self._get_by_commit(commit)
        if config.is_settled:
            devices.progressed_at = max(devices.progressed_at, config.outcome.at)

        if config.outcome.result == "Applied" and all(other.is_settled for other in self._groups.list_others(config)):
            devices.is_proven = True
            devices.successes += 1
            devices.is_proven_after_halt |= self.halts.was_halted(config, commit)
        elif config.has_failed and (devices.retried is None or (config.is_granted and not devices.retried.is_granted)):
            devices.retried = config


def restore_failure(config: ConfigState, fleet: FleetState) -> ConfigState:
    """Return a configuration with its last failed write as its outcome, if Git still declares the spec that failed.

    An edit outside Git starts a new generation, which has no outcome. That must not release the other devices. A
    configuration that has an outcome other than `Blocked` is returned unchanged.
    """
    write = config.failed_write
    has_result = config.outcome is not None and config.outcome.result != "Blocked"
    if write is None or has_result or _find_failed_commit(config, fleet) is None:
        return config

    outcome = Outcome(generation=config.generation, result=write.result, reason=write.reason, at=write.at)
    return replace(config, outcome=outcome, content=None)


def _find_failed_commit(config: ConfigState, fleet: FleetState) -> str | None:
    """Return the commit of the last write, if that failed and Git still declares the same spec."""
    write = config.failed_write
    declaration = fleet.declarations.get(config.key)
    if write is None or declaration is None or write.commit != declaration.commit:
        return None
    return write.commit
