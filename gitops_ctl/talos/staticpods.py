"""Whether the static pods of a control plane run as Talos defines them now (cni-switch.md, section 7.6).  Pure.

Talos says which pods it defines and which are ready, but not with which definition they were started: only the pod that the kubelet
shows for each in the cluster, its mirror, tells that.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, object_at, objects_at, text_at
from gitops_ctl.talos.model import StaticPod

MIRRORS: Final = "tier=control-plane"
"""Selects the mirrors of the components in kube-system."""

_API_SERVER: Final = "kube-apiserver"
_OPTIONAL: Final = ("kube-controller-manager", "kube-scheduler")
"""A configuration may disable these; Talos defines no pod for them then."""


def config_version(pod: JsonObject) -> str:
    """The version of its component's configuration that a pod, or the definition of one, was made from."""
    return text_at(pod, "metadata", "annotations", "talos.dev/config-version")


def is_ready(status: JsonObject) -> bool:
    """Whether the status of a pod says so."""
    conditions = {text_at(item, "type"): text_at(item, "status") for item in objects_at(status, "conditions")}
    return conditions.get("Ready") == "True"


def static_trouble(
    pods: Sequence[StaticPod], *, versions: Mapping[str, str], node: str, mirrors: Sequence[JsonObject]
) -> str:
    """What is missing, empty when nothing is; `versions` are of the definitions, `mirrors` of the whole cluster."""
    components = (_API_SERVER, *(name for name in _OPTIONAL if name in versions))
    wanted = {f"kube-system/{name}-{node}": versions.get(name) for name in components}
    shown = {f"kube-system/{text_at(pod, 'metadata', 'name')}": pod for pod in mirrors}
    there = {pod.name for pod in pods}
    found = {
        "not there": [name for name in wanted if name not in there],
        "not ready": [pod.name for pod in pods if not pod.ready],
        "not ready with the present config version": [
            name for name, version in wanted.items() if shown and not _runs(shown.get(name, EMPTY), version)
        ],
    }
    return next((f"{what}: {', '.join(names)}" for what, names in found.items() if names), "")


def _runs(mirror: JsonObject, version: str | None) -> bool:
    return config_version(mirror) == version and is_ready(object_at(mirror, "status"))
