"""Names, labels, annotations and mount paths of a controller worker, shared by the manager, the worker and `up`."""

import hashlib
from typing import Final

from gitops_ctl.api.names import CISCO_GROUP

FIELD_MANAGER: Final = "gitops-ctl-network"

ANNOTATION_CONTROLLER_NAME: Final = f"{CISCO_GROUP}/network-controller-name"
ANNOTATION_CONTROLLER_UID: Final = f"{CISCO_GROUP}/network-controller-uid"
ANNOTATION_POD_SETTINGS: Final = "gitops-ctl.dev/pod-settings"
"""With the name, it marks a worker object. An owner reference would let a foreground deletion remove the worker early."""

WORKER_LABELS: Final = {
    "app.kubernetes.io/name": "gitops-ctl",
    "app.kubernetes.io/component": "network-controller-worker",
    "app.kubernetes.io/part-of": "gitops-ctl",
    "app.kubernetes.io/managed-by": "networkcontroller-controller",
}
WORKER_SELECTOR: Final = ",".join(f"{key}={value}" for key, value in WORKER_LABELS.items())

BOOTSTRAP_DIR: Final = "/etc/cisco-vk/controller"
BOOTSTRAP_FILE: Final = "controller.yaml"
CREDENTIALS_DIR: Final = "/var/run/secrets/cisco-vk/controller/credentials"
CA_DIR: Final = "/var/run/secrets/cisco-vk/controller-ca"
CA_FILE: Final = "ca.crt"
INTENT_DIR: Final = "/var/run/secrets/cisco-vk/controller-intent"

_SUFFIX: Final = "-controller-worker"
_MAX_NAME_LENGTH: Final = 63
_KEPT_LENGTH: Final = 34


def build_worker_name(controller: str) -> str:
    """Return the name of a controller's worker objects. It is also a label value, so a long one is cut and hashed."""
    if len(controller) + len(_SUFFIX) <= _MAX_NAME_LENGTH:
        return f"{controller}{_SUFFIX}"
    digest = hashlib.sha256(controller.encode()).hexdigest()[:10]
    return f"{controller[:_KEPT_LENGTH].rstrip('-.')}-{digest}{_SUFFIX}"
