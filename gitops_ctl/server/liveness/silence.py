"""Decide whether a process that answers no probe hangs.

Time alone cannot decide that, because a worker that is killed by mistake may be writing to a switch. So only the time
counts in which the process could have answered: it slept, it was stopped, or it had a core.
"""

from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.server.liveness.activity import ProcessActivity

PERIOD_S: Final = 10.0
IDLE_LIMIT_S: Final = 60.0
"""What the chart allows the manager."""
BUSY_LIMIT_S: Final = 300.0
"""What the chart allows a worker. Here it is CPU time."""
START_LIMIT_S: Final = 300.0


@dataclass(frozen=True, slots=True)
class Silence:
    """How a process has spent the time since its last answer. While it `is_starting`, it has given none yet."""

    is_starting: bool = False
    total_s: float = 0.0
    stopped_s: float = 0.0
    idle_s: float = 0.0
    cpu_s: float = 0.0

    def extend(
        self, earlier: ProcessActivity, now: ProcessActivity, *, elapsed_s: float, is_database_down: bool
    ) -> Silence:
        """Return the silence after one more period without an answer."""
        # A longer period means that the machine was suspended, or that the supervisor itself did not run.
        elapsed_s = min(elapsed_s, PERIOD_S)
        used_s = min(now.cpu_s - earlier.cpu_s, elapsed_s)
        longer = replace(self, total_s=self.total_s + elapsed_s)

        if now.is_stopped and not used_s:
            return replace(longer, stopped_s=self.stopped_s + elapsed_s)
        if is_database_down:
            return self
        if now.is_stopped or now.is_working(earlier, elapsed_s=elapsed_s):
            return replace(longer, cpu_s=self.cpu_s + used_s)
        return replace(longer, idle_s=self.idle_s + elapsed_s)

    def describe_hang(self) -> str:
        """Return why the process counts as hung, as a phrase that follows its name, or "" if it does not."""
        idle_limit_s = START_LIMIT_S if self.is_starting else IDLE_LIMIT_S
        if self.stopped_s >= IDLE_LIMIT_S:
            return f"was frozen for {IDLE_LIMIT_S:g} s"
        if self.idle_s >= idle_limit_s:
            return f"did nothing and answered no probe for {idle_limit_s:g} s"
        if self.cpu_s >= BUSY_LIMIT_S:
            return f"used {BUSY_LIMIT_S:g} s of CPU time without answering a probe"
        return ""
