"""Options of the managed topology controller."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.devices.model.names import DEFAULT_HISTORY_SESSIONS, DEFAULT_POLICY_NAME
from gitops_ctl.kube.worker_pod import WorkerPodSettings

MAX_NETWORK_WORKERS: Final = 16


class WorkerAccess(enum.StrEnum):
    """Access level of the ServiceAccount of one type of worker: the app-hosting or the network worker."""

    DISABLED = "disabled"
    READ_ONLY = "readOnly"
    READ_WRITE = "readWrite"


@dataclass(frozen=True, slots=True, kw_only=True)
class ManagedTopologyOptions:
    """Settings of the managed topology controller.

    Attributes:
        namespace: holds the policy and its ledger.
        policy: name of the policy ConfigMap.
        app_hosting, network: access levels of the two planes, in all namespaces.
        node_worker_on_demand: a namespace has a node worker only during a rollout, and its devices take no Pods.
        network_workers: the number of network workers, for each namespace that is to have more than one.
        devices_per_worker: unless it is 0, that number is only the most, and a worker is added for each so many devices.
        worker_image: without it, no workers are created.
        worker_pull_secrets: image pull Secrets, in each worker's namespace.
        worker_storage_class: for new journal volumes; empty uses the cluster default.
        worker_fs_group: group that owns the workers' volumes; 0 if the platform assigns it, as OpenShift does.
        worker_pod: where the workers run, and their labels and resources.
        quarantine: audit the workers' accounts, and replace an exposed one at once.
        image_source_allow: non-public networks that image sources may be in.
        image_source_ca: ConfigMap, in each worker's namespace, with further CAs of image servers.
        unsaved_blocks: an unsaved device configuration blocks the upgrade instead of causing a warning.
        drivers: those of other packages that the manager has enabled, which the workers then need too.
        history, history_sessions: the options of the network workers with these names.
        packed_storage: the network workers ask for their configurations to be stored packed. None leaves it to
            the ConfigMap `PACKED_DEFAULT`.
        resync_s: maximum time until anything that is not ready is reconciled again.
        worker_poll_s: the same for the waits of a device worker.
        preflight_s: interval at which a worker repeats its preflight checks.
    """

    namespace: str = SYSTEM_NAMESPACE
    policy: str = DEFAULT_POLICY_NAME
    app_hosting: WorkerAccess = WorkerAccess.READ_WRITE
    network: WorkerAccess = WorkerAccess.READ_WRITE
    node_worker_on_demand: bool = False
    network_workers: Mapping[str, int] = field(default_factory=dict, hash=False)
    devices_per_worker: int = 0
    worker_image: str = ""
    worker_pull_secrets: tuple[str, ...] = ()
    worker_storage_class: str = ""
    worker_fs_group: int = 65532
    worker_pod: WorkerPodSettings = field(default_factory=WorkerPodSettings, hash=False)
    quarantine: bool = False
    image_source_allow: tuple[str, ...] = ()
    image_source_ca: str = ""
    unsaved_blocks: bool = True
    drivers: tuple[str, ...] = ()
    history: str = ""
    history_sessions: int = DEFAULT_HISTORY_SESSIONS
    packed_storage: bool | None = None
    resync_s: float = 15.0
    worker_poll_s: float = 15.0
    preflight_s: float = 3600.0
