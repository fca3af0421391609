"""Checks a target's budgets before its device is locked.

In any reconcile, most targets are waiting for a budget. This check can only reject: capacity is taken solely by the
ledger's compare-and-swap.
"""

from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.conditions import truncate
from gitops_ctl.devices.model.ledger.codec import Ledger
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.preconditions import ValidTarget, build_reserve_request
from gitops_ctl.devices.upgrades.evaluate.status import MESSAGE_LIMIT, TargetProgress
from gitops_ctl.devices.upgrades.ledger.budgets import reserve
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget

_NO_LOCK: Final = "0" * 32
_FULL: Final = frozenset(
    {RolloutBlockReason.UNAVAILABLE_BUDGET, RolloutBlockReason.TRANSFER_BUDGET, RolloutBlockReason.LEDGER_FULL}
)


def try_reserve(ledger: Ledger, valid: ValidTarget) -> Blocker | None:
    """Return what would block a ledger reservation for the target, or None. Nothing is reserved."""
    rollout = valid.rollout
    target = valid.target
    acquisition = Acquisition(rollout.get_reservation_id(target), rollout.effective.number, _NO_LOCK)
    result = reserve(
        ledger, valid.policy, valid.fleet, build_reserve_request(valid, acquisition, child_name=target.child_name)
    )
    return result if isinstance(result, Blocker) else None


@dataclass(slots=True)
class BudgetPrecheck:
    """Budget check that remembers the ledger and fleet last read in this reconcile."""

    _last: tuple[Ledger, ValidTarget] | None = None

    def check(self, ledger: Ledger, valid: ValidTarget) -> Blocker | None:
        """Return the blocker if a full budget or ledger keeps this target waiting, or None.

        The ledger and the fleet are remembered for `recheck`.
        """
        self._last = ledger, valid
        blocker = try_reserve(ledger, valid)
        return blocker if blocker is not None and blocker.reason in _FULL else None

    def recheck(self, target: FrozenTarget, before: TargetProgress | None) -> Blocker | None:
        """Check another target against the remembered ledger, and return the blocker if its status already shows it.

        None means that a full check is needed. Needs no reads.
        """
        if self._last is None or before is None:
            return None
        ledger, valid = self._last
        blocker = self.check(ledger, replace(valid, target=target))
        return (
            blocker
            if blocker is not None and before.message == truncate(blocker.message, limit=MESSAGE_LIMIT)
            else None
        )
