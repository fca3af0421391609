"""The clients that a step of an upgrade uses for one device, and a tracker of how long a device's state is stable."""

from dataclasses import dataclass
from datetime import datetime

from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.access.timeouts import ProgressDeadline
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker.dependencies import UpgradeAccess, UpgradeDependencies
from gitops_ctl.devices.upgrades.worker.store import UpgradeStore


class StabilityTracker:
    """Measures how long the device of each upgrade has shown the same state. A restart resets it.

    Attributes:
        states: the last state and the `boot_s` at which it was first observed, by upgrade UID.
    """

    def __init__(self) -> None:
        self.states: dict[str, tuple[object, float]] = {}

    def measure(self, uid: str, state: object, *, now_s: float) -> float:
        """Record the device state seen for the upgrade `uid`, and return the seconds since it last changed."""
        previous, since_s = self.states.get(uid, (None, now_s))
        if previous != state:
            since_s = now_s
        self.states[uid] = (state, since_s)
        return now_s - since_s

    def forget(self, uid: str) -> None:
        self.states.pop(uid, None)


@dataclass(frozen=True, slots=True)
class StepContext:
    """The clients that a step may use. The objects that it works on come in an `UpgradeObservation`."""

    deps: UpgradeDependencies
    store: UpgradeStore
    access: UpgradeAccess
    stability: StabilityTracker

    @property
    def now(self) -> datetime:
        """The current time by the worker's wall clock."""
        return self.deps.clock.wall()

    def create_limiter(self, upgrade: Upgrade, deadline: ProgressDeadline | None = None) -> ByteRateLimiter:
        """Return a limiter for one transfer at the upgrade's rate. Each chunk moves the `deadline`."""
        on_chunk = deadline.note_progress if deadline is not None else lambda: None
        return ByteRateLimiter(upgrade.max_bytes_per_s or None, clock=self.deps.clock, on_chunk=on_chunk)
