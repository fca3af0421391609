"""The intervals of the rollout controller. The manager's options import this module without the controller."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class RolloutIntervals:
    """Maximum times between reconciles, in seconds. Watches also trigger them.

    Attributes:
        preflight_s: after this time, a plan is proposed for approval even if a preflight is missing.
    """

    resync_s: float = 10.0
    planning_retry_s: float = 5.0
    activation_recheck_s: float = 60.0
    preflight_s: float = 3600.0
