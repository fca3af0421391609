"""Options of the NetworkController controller."""

from dataclasses import dataclass, field

from gitops_ctl.kube.worker_pod import WorkerPodSettings


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkOptions:
    """Where the manager runs controller workers, and from which image.

    Attributes:
        namespaces: only here may the manager create workers, which amounts to reading the namespace's Secrets.
        worker_image: the manager's own image, so that both have the same descriptors.
        worker_pull_secrets: image pull Secrets, in each worker's namespace.
        worker_fs_group: group that may read the mounted Secrets; 0 if the platform assigns it, as OpenShift does.
        worker_pod: where the workers run, and their labels and resources.
    """

    namespaces: frozenset[str]
    worker_image: str
    worker_pull_secrets: tuple[str, ...] = ()
    worker_fs_group: int = 65532
    worker_pod: WorkerPodSettings = field(default_factory=WorkerPodSettings, hash=False)
