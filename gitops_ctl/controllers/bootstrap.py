"""The bootstrap document, which tells a worker which NetworkController it serves and nothing else."""

import json
from typing import Final

from gitops_ctl.controllers.model import ControllerIdentity

MAX_BOOTSTRAP_BYTES: Final = 4096


def render_bootstrap(controller: ControllerIdentity) -> str:
    """Return the document. Values are quoted, because `no` and `1e3` are valid names."""
    return (
        "apiVersion: controlleradapter.cisco.vk/v1alpha1\n"
        "kind: NetworkControllerWorkerConfig\n"
        "controllerRef:\n"
        f"  namespace: {json.dumps(controller.namespace)}\n"
        f"  name: {json.dumps(controller.name)}\n"
        f"  uid: {json.dumps(controller.uid)}\n"
        f"type: {json.dumps(controller.type)}\n"
    )
