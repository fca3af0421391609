"""The dependencies that the manager injects into the NetworkController controller."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.network_controllers.adapters.descriptor import Descriptor
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.trust.attribution.declared import ReadDocuments
from gitops_ctl.trust.provenance import AcceptedRevisions


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkDependencies:
    """The clients, options and callbacks of the NetworkController controller.

    Attributes:
        descriptors: the descriptor of each adapter in this build, by controller type.
        read: loads the documents of an accepted revision.
        require_crds: raises unless the cluster has the NetworkController and NetworkControllerConfig CRDs with every
            field of this release.
        namespace: only objects of this namespace are watched; empty for all.
    """

    client: KubeClient
    descriptors: Mapping[str, Descriptor]
    options: NetworkOptions
    revisions: AcceptedRevisions
    read: ReadDocuments
    emit: Emit
    require_crds: Callable[[], Awaitable[None]]
    namespace: str = ""
