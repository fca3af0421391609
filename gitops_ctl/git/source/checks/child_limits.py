"""The limits of a child process that checks a commit. The check for stale files takes them without loading the others."""

from typing import Final

from gitops_ctl.api.names import ENV_DRIVERS

MEMORY_BYTES: Final = 1536 * 2**20
MAPPED_BYTES: Final = 256 * 2**20
NICENESS: Final = 10
"""The nice value of the child, so that the manager's own work has priority."""
CHECK_VARIABLES: Final = (ENV_DRIVERS,)
"""The environment that a check inherits. It reads device data with the drivers that the operator has enabled."""
