"""Check that the static pods of a control plane run with their current definitions.

Talos reports which pods it defines and which are ready, but not which definition they were started from. Only the
kubelet's mirror pods in the cluster show that.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.clusters.talos.model import StaticPod
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str

MIRRORS: Final = "tier=control-plane"
"""Label selector for the mirror pods of the control plane components in kube-system."""

_API_SERVER: Final = "kube-apiserver"
_OPTIONAL: Final = ("kube-controller-manager", "kube-scheduler")
"""A configuration may disable these components, in which case Talos defines no pod for them."""


def config_version(pod: JsonObject) -> str:
    """Return the version of the component configuration that a pod or pod definition was created from."""
    return get_str(pod, "metadata", "annotations", "talos.dev/config-version")


def check_static_pods(
    pods: Sequence[StaticPod], *, versions: Mapping[str, str], node: str, mirrors: Sequence[JsonObject]
) -> str:
    """Name the control plane's static pods that are missing, else not ready, else outdated. Return "" if none is.

    `versions` has the config version of each pod definition, by component. `mirrors` are the mirror pods of the whole
    cluster; without any, versions are not checked.
    """
    components = (_API_SERVER, *(name for name in _OPTIONAL if name in versions))
    desired = {f"kube-system/{name}-{node}": versions.get(name) for name in components}
    mirror_pods = {f"kube-system/{get_str(pod, 'metadata', 'name')}": pod for pod in mirrors}
    present = {pod.name for pod in pods}
    problems = {
        "missing": [name for name in desired if name not in present],
        "not ready": [pod.name for pod in pods if not pod.ready],
        "not ready with the current config version": [
            name
            for name, version in desired.items()
            if mirror_pods and not _is_running_version(mirror_pods.get(name, EMPTY), version)
        ],
    }
    return next((f"{problem}: {', '.join(names)}" for problem, names in problems.items() if names), "")


def _is_running_version(mirror: JsonObject, version: str | None) -> bool:
    return config_version(mirror) == version and is_true(get_object(mirror, "status"), "Ready")
