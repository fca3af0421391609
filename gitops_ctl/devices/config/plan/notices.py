"""Delays updates of `status.grant` that only inform, while a change of many devices moves. No I/O.

A *notice* is a grant that only tells an object to wait, or that it is done. Telling a device to wait costs a login and
four status writes, and most devices of a large change get permission to write soon. To delay it is safe, because an
object without that permission for its generation is not written to either way.

A halt is never delayed. `Completed` is delayed only if the worker has marked its permission as used.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import Grant
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason
from gitops_ctl.devices.config.model import LARGE_CHANGE, ConfigState
from gitops_ctl.devices.config.plan.state import SLOW_WRITE, FleetState, has_expired, holds_slot
from gitops_ctl.devices.config.wait_reasons import Ender, is_ended_by

PERIOD_S: Final = 10.0
MAX_DELAY_S: Final = 300.0
"""After this time, only a fast change delays its notices further."""
BATCH: Final = 64
"""The most notices in one reconcile. No slot is granted meanwhile, and a change that only paused need not pay for all."""
_FAST_STEPS: Final = 24
"""With this many new specs and other grants in one period, the notices wait for another."""
_NO_GRANT: Final = Grant(generation=0, state="Waiting")

_Grants = Mapping[NamespacedName, Grant]
_NoticeId = tuple[NamespacedName, int, str | None]


class NoticeDelay:
    """Holds back notices, the grants that only say "wait" or "done", to save status writes during a large change.

    Attributes:
        until_s: the end of the current period of delay; None while no large change is under way.
    """

    def __init__(self) -> None:
        self.until_s: float | None = None
        self._steps = 0
        self._started_s = 0.0
        self._held_since_s: dict[_NoticeId, float] = {}
        self._moving: set[str | None] = set()
        """The commits that were seen going out in waves during this period."""
        self._extended_for: set[str | None] = set()
        """Those of the last period, if they are the only cause of this one."""

    def select(self, grants: _Grants, fleet: FleetState, now_s: float) -> _Grants:
        """Return those of the changed grants that should be written now.

        Only notices are ever left out. Many of them at once start a period in which they are held back. Another period
        follows if the change moves fast, or still goes out in waves. Otherwise they are written in batches.
        """
        configs = {config.key: config for config in fleet.configs}
        notices = {key: grant for key, grant in grants.items() if _is_notice(configs[key], grant)}
        urgent = {key: grant for key, grant in grants.items() if key not in notices}

        self._moving |= _list_moving_commits(fleet, at=fleet.now)
        previous_until_s = self.until_s
        self._update_period(now_s, has_many=len(notices) > LARGE_CHANGE, is_done=_is_done(grants, fleet))
        if self.until_s is None:
            self._moving = set()
            self._held_since_s = {}
            return grants

        if self.until_s != previous_until_s:
            # A new period counts the writes under way too. Its only reconcile may come between two waves.
            self._moving |= _list_moving_commits(fleet, at=fleet.now + timedelta(seconds=PERIOD_S))

        held = {_identify(key, grant) for key, grant in notices.items()}
        self._steps += len(urgent) + len(held - self._held_since_s.keys())
        self._held_since_s = {notice: self._held_since_s.get(notice, now_s) for notice in held}

        is_over = now_s >= self.until_s
        due = [(key, grant) for key, grant in notices.items() if is_over or self._is_left_behind(key, grant, now_s)]
        return urgent | dict(due[:BATCH])

    def _update_period(self, now_s: float, *, has_many: bool, is_done: bool) -> None:
        """Start, extend or end the delay. `until_s` stays in the past while the batches are written."""
        if self.until_s is None:
            if has_many:
                self._started_s = now_s
                self._start_period(now_s, extended_for=set())
            return
        if now_s < self.until_s and not is_done:
            return

        if self._steps >= _FAST_STEPS and not is_done:
            self._start_period(now_s, extended_for=set())
        elif self._moving and now_s - self._started_s < MAX_DELAY_S and not is_done:
            self._start_period(now_s, extended_for=self._moving)
        elif has_many:
            self.until_s = now_s
        else:
            self.until_s = None

    def _start_period(self, now_s: float, *, extended_for: set[str | None]) -> None:
        self.until_s = now_s + PERIOD_S
        self._steps = 0
        self._extended_for = extended_for
        self._moving = set()

    def _is_left_behind(self, key: NamespacedName, grant: Grant, now_s: float) -> bool:
        """Return True if a notice has waited for a whole period, and only the waves of other commits go on."""
        if not self._extended_for or grant.commit in self._extended_for:
            return False
        return now_s - self._held_since_s[_identify(key, grant)] >= PERIOD_S


def _identify(key: NamespacedName, grant: Grant) -> _NoticeId:
    return key, grant.generation, grant.commit


def _list_moving_commits(fleet: FleetState, *, at: datetime) -> set[str | None]:
    """Return the commits that are being written in waves, by a write that is not yet slow at the time `at`.

    With one device at a time, the others wait long. They are told so, with the setting that raises the limit.
    """
    commits = set()
    for config in fleet.configs:
        grant = config.current_grant
        if not config.is_changing or config.outcome is not None or grant is None:
            continue
        pace = fleet.paces.get(config.key)
        if pace is not None and pace.limit > 1 and not has_expired(grant.since, at, SLOW_WRITE):
            commits.add(grant.commit)
    return commits


def _is_done(grants: _Grants, fleet: FleetState) -> bool:
    """Return True if no device has a slot, and all that is left to write is `Completed`."""
    reasons = {grant.reason for grant in grants.values()}
    return reasons <= {GrantReason.COMPLETED} and not any(map(holds_slot, fleet.configs))


def _is_notice(config: ConfigState, grant: Grant) -> bool:
    """Return True if a new grant only says "wait" or "done", so that writing it later changes nothing else."""
    current = config.current_grant
    if config.has_spent_slot:
        # A success under a halt is evidence that the halt has ended, which the grant has to record.
        is_wait = grant.reason == GrantReason.COMPLETED and grant.halt is None and not grant.message
    elif current is None:
        # Without a grant, the planner cannot tell a spec that Git has replaced from one that it never had.
        is_wait = is_ended_by(grant.reason, Ender.QUEUE) or grant.reason == GrantReason.NOT_DECLARED
    else:
        is_wait = is_ended_by(grant.reason, Ender.QUEUE) and current.reason not in SLOT_REASONS
    is_released = current is not None and current.released_by != grant.released_by
    return is_wait and not is_released and _get_terms(config.grant or _NO_GRANT) == _get_terms(grant)


def _get_terms(grant: Grant) -> tuple[object, ...]:
    """Return the fields of a grant whose change must be written at once, such as its consents, Secrets and halt."""
    holds = (grant.halt, grant.restore, grant.resumes)
    return grant.consents, grant.secrets, grant.allow_unconfirmed_writes, grant.sibling_keys, holds
