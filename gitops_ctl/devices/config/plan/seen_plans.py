"""Remembers which commits have had only plans that can disturb traffic. No I/O.

A device without a plan may get a slot that is valid only for a harmless change. If its change is disruptive, that costs
a login and four status writes for nothing. A success replaces the plan in status, so the manager has to remember what
the earlier devices of the commit planned. No safety depends on this, so it is not stored.
"""

from collections.abc import Iterable

from gitops_ctl.devices.config.model import ConfigState


class SeenPlans:
    """The kinds of plans that the workers have published for each commit."""

    def __init__(self) -> None:
        self._harmless: set[str] = set()
        self._disruptive: set[str] = set()

    @property
    def disruptive_commits(self) -> frozenset[str]:
        """The commits with a disruptive plan, and no harmless one."""
        return frozenset(self._disruptive - self._harmless)

    def update(self, configs: Iterable[ConfigState]) -> None:
        """Add the current plans of all configurations, and forget the commits that no grant names any more."""
        current = set()
        for config in configs:
            grant = config.current_grant
            if grant is None or grant.commit is None:
                continue
            current.add(grant.commit)

            if config.plan is None or config.outcome is not None or not config.plan.counts.total:
                continue
            if config.is_harmless:
                self._harmless.add(grant.commit)
            else:
                self._disruptive.add(grant.commit)

        self._harmless &= current
        self._disruptive &= current
