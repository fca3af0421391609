"""What a Kubernetes Node says about its operating system."""

from gitops_ctl.core.json_value import JsonObject, get_str


def runs_other_system(node: JsonObject) -> bool:
    """Return True if the Node's kubelet reports an operating system other than Talos, which reports `Talos (v1.14.0)`."""
    system = get_str(node, "status", "nodeInfo", "osImage")
    return bool(system) and not system.startswith("Talos")
