"""Settings for a lasting control plane, which is idle most of the time.

Memory: a Go program keeps about `GOGC` percent more than it uses, and the CPU time of its collections grows as that
share shrinks. There is no `GOMEMLIMIT`, because a fleet that outgrew it would keep a program collecting. The
API server and etcd do the work of a fleet change, so they get Go's default: at 30, the API server spends half of its CPU
on collections. An operator's own `GOGC` is kept for the API server.

CPU: an idle component spends it on waking up for hundreds of timers each second. On one core, the kernel may run them
together (see `processes.ONE_CORE_ENVIRONMENT`). That is enough for the controller-manager. Every write waits for etcd
and the API server, which are slower on one core of a busy machine, so they keep all cores.
"""

import os
from collections.abc import Mapping
from typing import Final

from gitops_ctl.server.processes import ONE_CORE_ENVIRONMENT

_WATCH_PROGRESS: Final = {"ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL": "40s"}
"""The API server sends a watch its bookmark once a minute, but only if etcd has reported a newer version for that kind.
By default etcd does so every ten minutes. An informer would take that silence for a fault, and list the whole fleet
again every 150 s. This is no flag, because etcd 3.7 has another name for it and would not start."""

_ENVIRONMENTS: Final = {
    "etcd": {"GOGC": "100", **_WATCH_PROGRESS},
    "kube-apiserver": {"GOGC": "100"},
    "kube-controller-manager": {"GOGC": "20", **ONE_CORE_ENVIRONMENT},
}

_UNCACHED: Final = (
    "endpoints",
    "podtemplates",
    "replicationcontrollers",
    "controllerrevisions.apps",
    "certificatesigningrequests.certificates.k8s.io",
    "endpointslices.discovery.k8s.io",
    "horizontalpodautoscalers.autoscaling",
    "runtimeclasses.node.k8s.io",
    "priorityclasses.scheduling.k8s.io",
    *(f"{name}.networking.k8s.io" for name in ("ingressclasses", "ipaddresses", "servicecidrs")),
    *(f"{name}.storage.k8s.io" for name in ("csidrivers", "csinodes", "csistoragecapacities", "storageclasses")),
    *(f"{name}.storage.k8s.io" for name in ("volumeattachments", "volumeattributesclasses")),
    *(f"{name}.resource.k8s.io" for name in ("deviceclasses", "resourceclaims", "resourceclaimtemplates")),
    "resourceslices.resource.k8s.io",
)
CACHE_SIZES: Final = ",".join(f"{resource}#0" for resource in _UNCACHED)
"""Each watch cache has a timer and buffers, even if it is empty. These kinds have few objects where no container runs.
They are still served, from etcd; their watches get no bookmarks, so a client lists them again every few minutes."""

DEVICE_NODE_FLAGS: Final = {"node-startup-grace-period": "10s", "kube-api-qps": 100, "kube-api-burst": 100}
"""Flags of the controller-manager, so that the cabling is known soon after `onboard`.

A device's neighbors are first read when its Node has a condition. No node worker runs yet, so that is the `Unknown`
which the controller-manager writes. By default it waits a minute, and then gets through three Nodes a second."""


def get_lasting_environment(component: str) -> Mapping[str, str]:
    """Return the environment variables, such as `GOGC`, for a component of a long-running control plane."""
    if component == "kube-apiserver" and "GOGC" in os.environ:
        return {}
    return _ENVIRONMENTS.get(component, {"GOGC": "30"})
