"""The in-memory state of a Proposal between reconciles."""

import math
from dataclasses import dataclass, field

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.runtime.expectations import DEADLINE_S, has_reached


@dataclass(slots=True)
class ProposalState:
    """The state of one Proposal between reconciles.

    Attributes:
        stored: the object after the last write; used until the cache catches up or a timeout passes.
        written_s: when that write returned, on the boot clock.
        token: the token used by the last reconcile.
        rejected_token: a token that the forge rejected, which is not tried again.
        move_failed_s: when closing the pull request in the previous repository first failed.
    """

    stored: JsonObject = field(default_factory=dict)
    written_s: float = -math.inf
    token: str = ""
    rejected_token: str = ""
    move_failed_s: float = math.inf

    def record_write(self, stored: JsonObject, clock: Clock) -> None:
        """Remember the Proposal that a write to the API server returned, and the time of that write."""
        self.stored = stored
        self.written_s = clock.boot_s()

    def select_newest(self, cached: JsonObject, *, now_s: float) -> JsonObject:
        """Return the Proposal from the informer cache, or the result of the last write if the cache is behind it.

        `DEADLINE_S` after that write, the cache always wins: the API server must have been restored to an earlier
        state.
        """
        if now_s - self.written_s >= DEADLINE_S:
            return cached
        if get_str(self.stored, "metadata", "uid") != get_str(cached, "metadata", "uid"):
            return cached
        versions = (get_str(obj, "metadata", "resourceVersion") for obj in (cached, self.stored))
        return cached if has_reached(next(versions), target=next(versions)) else self.stored
