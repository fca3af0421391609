"""Whether a target has room in the budgets, asked before anything is locked for it (rollouts.md, sections 8.3 and 11.2).

Most targets of a campaign wait for a budget, in every pass.  An answer from here only ever refuses: room is taken by the compare-and-swap
of the ledger alone.
"""

from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.conditions import cut
from gitops_ctl.fleet.ledger import Ledger
from gitops_ctl.rollout.campaign.progress import MESSAGE_LIMIT, TargetStanding
from gitops_ctl.rollout.campaign.validation import Valid, request_of
from gitops_ctl.rollout.ledger.arithmetic import reserve
from gitops_ctl.rollout.ledger.transitions import Acquisition
from gitops_ctl.rollout.plan.targets import Target
from gitops_ctl.rollout.refusal import Reason, Refusal

_NO_LOCK: Final = "0" * 32
_FULL: Final = frozenset({Reason.UNAVAILABLE_BUDGET, Reason.TRANSFER_BUDGET, Reason.LEDGER_FULL})


def ledger_refusal(ledger: Ledger, valid: Valid) -> Refusal | None:
    """What the ledger would say to a new reservation; None where it would take it."""
    campaign, target = valid.campaign, valid.target
    which = Acquisition(campaign.reservation_of(target), campaign.effective.number, _NO_LOCK)
    answer = reserve(ledger, valid.policy, valid.fleet, request_of(valid, which, child_name=target.child_name))
    return answer if isinstance(answer, Refusal) else None


@dataclass(slots=True)
class Budgets:
    """Ledger and fleet as one pass has read them last."""

    _seen: tuple[Ledger, Valid] | None = None

    def full(self, ledger: Ledger, valid: Valid) -> Refusal | None:
        """The budget that has no room for this target."""
        self._seen = ledger, valid
        refusal = ledger_refusal(ledger, valid)
        return refusal if refusal is not None and refusal.reason in _FULL else None

    def still_full(self, target: Target, before: TargetStanding | None) -> Refusal | None:
        """The budget that the target waited for already, while the same others hold it: nothing has to be read of such a target."""
        if self._seen is None or before is None:
            return None
        ledger, valid = self._seen
        refusal = self.full(ledger, replace(valid, target=target))
        return refusal if refusal is not None and before.message == cut(refusal.message, limit=MESSAGE_LIMIT) else None
