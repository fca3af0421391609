"""Add a local system's notification endpoints to a backup, and restore them.

They are in its state directory, so this works only on the machine that runs the system.
"""

import msgspec

from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.owner import act_as_owner
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.model import Backup


def add_endpoints(backup: Backup, system: SystemDirectory | None) -> Backup:
    """Return the backup with the system's file of endpoints, if there is one. One that cannot be read is a gap."""
    if system is None:
        return backup

    try:
        with act_as_owner(system.path):
            content = system.endpoints.read_bytes()
    except FileNotFoundError:
        return backup
    except OSError as error:
        gap = f"the notification endpoints in {system.endpoints}: {error.strerror}"
        return msgspec.structs.replace(backup, gaps=[*backup.gaps, gap])
    return msgspec.structs.replace(backup, endpoints=content)


def restore_endpoints(backup: Backup, system: SystemDirectory) -> bool:
    """Give the backup's endpoints to a system that has none, and return True if so. It reads them at its next start."""
    if not backup.endpoints or system.endpoints.exists():
        return False

    with act_as_owner(system.path):
        write_private(system.endpoints, backup.endpoints, durable=True)
    return True
