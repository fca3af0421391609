"""Delays updates of `status.grant` that only inform, while a change of many devices moves fast. No I/O.

A *notice* is a grant that only tells an object to wait, or that it is done. A wait costs a status write by the manager
and one by the worker, and most devices of a large change get permission to write a moment later. To delay it is safe,
because an object without that permission for its generation is not written to either way.

A halt is never delayed. `Completed` is delayed only if the worker has marked its permission as used, because an older
worker would use it again for a repair.
"""

from collections.abc import Mapping
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import Grant
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import LARGE_CHANGE, SLOT_REASONS, ConfigState, GrantReason

PERIOD_S: Final = 10.0
BATCH: Final = 64
"""The most notices in one reconcile. No slot is granted meanwhile, and a change that only paused need not pay for all."""
_FAST_STEPS: Final = 24
"""With this many new specs and other grants in one period, the notices wait for another."""
_WAITS: Final = frozenset(
    {GrantReason.PLAN_PENDING, GrantReason.CANARY_PENDING, GrantReason.BUDGET_EXHAUSTED, GrantReason.SUPERSEDED}
)
_NO_GRANT: Final = Grant(generation=0, state="Waiting")


class NoticeDelay:
    """Holds back notices, the grants that only say "wait" or "done", to save status writes during a large change.

    Attributes:
        until_s: the end of the current period of delay; None while no large change is under way.
    """

    def __init__(self) -> None:
        self.until_s: float | None = None
        self._steps = 0
        self._held: set[tuple[NamespacedName, int]] = set()

    def select(
        self, grants: Mapping[NamespacedName, Grant], configs: Mapping[NamespacedName, ConfigState], now_s: float
    ) -> Mapping[NamespacedName, Grant]:
        """Return those of the changed grants that should be written now.

        Only notices, which merely say "wait" or "done", are ever left out. Many of them at once start a period in which
        they are held back. If the change still moves fast at its end, another period follows. Otherwise they are
        written in batches.
        """
        others = {key: grant for key, grant in grants.items() if not _is_notice(configs[key], grant)}
        is_many = len(grants) - len(others) > LARGE_CHANGE
        is_over = self.until_s is not None and now_s >= self.until_s
        if (self.until_s is None and is_many) or (is_over and self._steps >= _FAST_STEPS):
            self.until_s = now_s + PERIOD_S
            self._steps = 0
        elif is_over and not is_many:
            self.until_s = None
        if self.until_s is None:
            return grants
        notices = [(key, grant) for key, grant in grants.items() if key not in others]
        held = {(key, grant.generation) for key, grant in notices}
        self._steps += len(others) + len(held - self._held)
        self._held = held
        return others if now_s < self.until_s else others | dict(notices[:BATCH])


def _is_notice(config: ConfigState, grant: Grant) -> bool:
    """Return True if a new grant only says "wait" or "done", so that writing it later changes nothing else."""
    current = config.current_grant
    if config.has_spent_slot:
        # A success under a halt is evidence that the halt has ended, which the grant has to record.
        is_wait = grant.reason == GrantReason.COMPLETED and grant.halt is None and not grant.message
    elif current is None:
        # Without a grant, the planner cannot tell a spec that Git has replaced from one that it never had.
        is_wait = grant.reason in _WAITS or grant.reason == GrantReason.NOT_DECLARED
    else:
        is_wait = grant.reason in _WAITS and current.reason not in SLOT_REASONS
    return is_wait and _get_terms(config.grant or _NO_GRANT) == _get_terms(grant)


def _get_terms(grant: Grant) -> tuple[object, ...]:
    """Return the fields of a grant whose change must be written at once, such as its consents, Secrets and halt."""
    return grant.consents, grant.secrets, grant.allow_unconfirmed_writes, grant.sibling_keys, grant.halt, grant.restore
