"""Checks that one write leaves the network working: a read before it, and one after the protocols' timers have run out.

In the mode `undo` the transaction makes the second read before it confirms. In the mode `report` nothing waits, and the
next periodic comparison with the device makes it.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, Literal

from gitops_ctl.api.cisco.network_checks import MAX_FINDING_LENGTH, MAX_FINDINGS, NetworkCheckResult, NetworkChecks
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.conditions import format_list, truncate
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.operational.compare import (
    LossExcuses,
    NetworkComparison,
    compute_hold_s,
    compute_settle_s,
    describe_expectation,
    find_unmet,
    is_ignored,
)
from gitops_ctl.devices.access.operational.health import NOT_REPORTED, ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.access.operational.need_routes import ExpectedNeeds
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.network_check.gaps import GapList
from gitops_ctl.devices.config.worker.network_check.live_writes import LiveWrite
from gitops_ctl.devices.config.worker.network_check.neighbors import ManagedNeighbors
from gitops_ctl.devices.config.worker.network_check.reader import read_with_expected
from gitops_ctl.devices.drivers.base import ConfigSession

_RECOVERY_S: Final = 30
"""A session that the change has reset may take this long to come back."""
_FIRST_CONTACT_S: Final = 60
"""An expected neighbor that was not up before may take this long to come up."""


@dataclass(slots=True)
class NetworkCheck:
    """Checks that one write leaves the network working, by comparing a read before it with one after it.

    It implements the transaction's `ChangeCheck`. Call `read_before` first, and then `read_neighbors` if it has any.

    Attributes:
        previous: the result of the last check, from the status.
        neighbors: reads the device's managed neighbors too, unless it is None.
        hide_secrets: is applied to the findings, because the address of a neighbor can come from a Secret.
        routes: those that the device must keep, apart from those in `checks.expect`.
        gaps: gets what the check leaves out.
        result: of the last `judge`.
    """

    settings: NetworkChecks
    impact: ChangeImpact
    generation: int
    clock: Clock
    previous: NetworkCheckResult | None = None
    on_wait: Callable[[int], None] = lambda _seconds: None
    neighbors: ManagedNeighbors | None = None
    hide_secrets: Callable[[str], str] = str
    gaps: GapList = field(default_factory=GapList)
    device: str = ""
    routes: ExpectedNeeds = field(default_factory=ExpectedNeeds)
    settle_s: int = 0
    grace_s: int = 0
    result: NetworkCheckResult | None = None
    _before: NetworkState = field(default_factory=NetworkState)
    _tolerated: set[str] = field(default_factory=set)
    _unmet: set[str] = field(default_factory=set)
    _compared: Sequence[HealthEntry] = ()

    @property
    def is_needed(self) -> bool:
        return bool(self.settings.expect) or not self.impact.is_harmless

    async def read_before(self, session: ConfigSession) -> str:
        """Read the device's state before the write, and keep it. Return what could not be read, or ""."""
        settings = self.settings
        reading = await read_with_expected(session, settings.expect, self.clock, self.routes.needs)
        self._before = self.routes.select_expected(self.device, reading.value)
        entries = self._before.entries

        self._unmet = {describe_expectation(item) for item in settings.expect if find_unmet(item, entries)}
        self._tolerated = self._unmet.intersection(self._get_proven())
        self._plan_wait([entry for entry in entries if entry.is_up and not is_ignored(entry, settings.ignore)])
        if self.neighbors is not None:
            self.neighbors.choose(self._before, settings.ignore, self.impact)
        return reading.gap_summary

    async def read_neighbors(self) -> None:
        """Ask the other devices before the write. Their timers count for the wait too."""
        if self.neighbors is not None:
            self._plan_wait([*self._compared, *await self.neighbors.read_before()])

    def _plan_wait(self, compared: Sequence[HealthEntry]) -> None:
        self._compared = compared
        self.settle_s = self.settings.settle_seconds or compute_settle_s(compared, self.impact)
        self.grace_s = _FIRST_CONTACT_S if self._unmet - self._tolerated else min(self.settle_s, _RECOVERY_S)

    async def wait(self) -> None:
        self.on_wait(self.settle_s)
        if self.neighbors is not None:
            self.neighbors.announce_check(in_s=self.settle_s, grace_s=self.grace_s)
        await self.clock.sleep(self.settle_s)

    async def judge(self, session: object) -> tuple[TransactionReason, str] | None:
        """Read the network again and set `result`. Return why the change cannot stay, or None if it can."""
        reading = await read_with_expected(session, self.settings.expect, self.clock, self.routes.needs)
        reading = replace(reading, gaps=reading.gaps or self._list_uncounted(reading.value))
        if not reading.is_complete:
            self._record("Unreadable", list(reading.gaps))
            return TransactionReason.NETWORK_UNREADABLE, f"the network's state is unknown: {reading.gap_summary}"
        states = {describe_expectation(item): find_unmet(item, reading.value.entries) for item in self.settings.expect}
        unmet = {name: f"expected {name}, but it is {state}" for name, state in states.items() if state}
        comparison = await self._compare(reading.value)
        losses = comparison.list_losses()
        losses += (text for name, text in unmet.items() if name not in self._tolerated)
        if not losses and self.neighbors is not None:
            losses = await self.neighbors.list_losses(comparison)
            if self.neighbors.suspects:
                return self._leave_undecided(losses, self.neighbors.suspects)
        if losses := list(map(self.hide_secrets, losses)):
            self._record("Degraded", losses)
            return TransactionReason.NETWORK_DEGRADED, format_list(losses)

        unreported = [entry.type for entry in reading.value.entries if entry.state == NOT_REPORTED]
        self.gaps.add("ProtocolNotRead", [*unreported, *self.impact.unread_protocols])
        self.gaps.add("UnmetBefore", unmet)
        self.gaps.add("TimerTooLong", self._list_slow_timers())

        notes = (
            f"{name} is not checked: it is configured, but the device reports no state for it" for name in unreported
        )
        self._record("Passed", [*unmet.values(), *notes], proven=tuple(states))
        return None

    def _leave_undecided(self, losses: Sequence[str], suspects: Sequence[LiveWrite]) -> tuple[TransactionReason, str]:
        """Return a cause for which the change is sent again. It is neither proven nor known to be at fault."""
        self.result = None
        others = format_list(sorted(other.device for other in suspects))
        verdict = f"the write of {others} is the likelier cause, so this change is sent again after that write"
        message = f"{format_list(losses)}; {verdict}"
        return TransactionReason.INTERRUPTED, self.hide_secrets(message)

    def _list_slow_timers(self) -> list[str]:
        """Name the neighbors that would still be up after the wait, even if the change had silenced them."""
        if self.impact.is_harmless:
            return []
        return [entry.label for entry in self._compared if compute_hold_s(entry, self.impact) > self.settle_s]

    def _list_uncounted(self, after: NetworkState) -> tuple[str, ...]:
        """Describe each BGP session that no longer reports its number of sent prefixes, which is then estimated.

        An estimate could hide the loss of all of them.
        """
        counted = {old.key for old in self._before.entries if old.sent and not old.lacks_count}
        return tuple(
            self.hide_secrets(f"{new.label}: the device no longer says how many {new.family} prefixes it sends")
            for new in after.entries
            if new.lacks_count and new.sent and new.key in counted and not is_ignored(new, self.settings.ignore)
        )

    async def _compare(self, after: NetworkState) -> NetworkComparison:
        """Compare the network before and after the write, excusing losses that a managed neighbor caused on purpose."""
        excuses = LossExcuses(is_ignored=lambda entry: is_ignored(entry, self.settings.ignore))
        comparison = NetworkComparison(self._before, after, self.impact, excuses)
        if comparison.lost and self.neighbors and (ended := await self.neighbors.find_ended(comparison.lost, after)):
            return NetworkComparison(self._before, after, self.impact, replace(excuses, is_ended=ended.__contains__))
        return comparison

    def _get_proven(self) -> tuple[str, ...]:
        return self.previous.proven if self.previous is not None else ()

    def _record(
        self,
        result: Literal["Passed", "Degraded", "Unreadable"],
        findings: list[str],
        proven: tuple[str, ...] | None = None,
    ) -> None:
        self.result = NetworkCheckResult(
            generation=self.generation,
            result=result,
            at=to_rfc3339(self.clock.wall()),
            settle_seconds=self.settle_s,
            compared=len(self._compared),
            findings=tuple(truncate(text, limit=MAX_FINDING_LENGTH) for text in findings[:MAX_FINDINGS]),
            proven=self._get_proven() if proven is None else proven,
        )
