"""Labels of the Secrets that a TalosCluster names."""

from typing import Final

from gitops_ctl.api.names import GROUP

LABEL_LOCAL_WORKER: Final = f"{GROUP}/local-worker"
"""With the value `true` on a talosconfig Secret, `up` and `server` run a cluster worker with it."""
