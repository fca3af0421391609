"""The reasons that both the manager and the cluster worker use for the Helm Job."""

from typing import Final

APPLIED: Final = "Applied"
RUNNING: Final = "HelmJobRunning"
FAILED: Final = "HelmJobFailed"
LOCKED: Final = "SwitchRunning"
NOT_AUTHORIZED: Final = "HelmNotAuthorized"

IN_PROGRESS: Final = frozenset({RUNNING, LOCKED})
"""The reasons that end without a user's action."""
