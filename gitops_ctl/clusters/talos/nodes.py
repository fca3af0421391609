"""What a Kubernetes Node says about its role and its operating system."""

from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_str

CONTROL_PLANE_LABEL: Final = "node-role.kubernetes.io/control-plane"


def runs_other_system(node: JsonObject) -> bool:
    """Return True if the Node's kubelet reports an operating system other than Talos, which reports `Talos (v1.14.0)`."""
    system = get_str(node, "status", "nodeInfo", "osImage")
    return bool(system) and not system.startswith("Talos")
