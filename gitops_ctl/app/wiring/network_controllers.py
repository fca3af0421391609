"""Build the controller that runs the workers of NetworkControllers."""

from gitops_ctl.api.cisco.network_controller import NetworkController
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.network_controllers import installed_adapters
from gitops_ctl.network_controllers.controller import NetworkControllerManager
from gitops_ctl.network_controllers.dependencies import NetworkDependencies
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.workflows.crds import require_crd


def build_network_controllers(shared: SharedDependencies, options: NetworkOptions) -> NetworkControllerManager:
    """Build the controller that runs the workers of NetworkControllers, with the adapters of this build."""

    async def require_crds() -> None:
        for kind in (NetworkController, NetworkControllerConfig):
            await require_crd(shared.client, kind)

    deps = NetworkDependencies(
        client=shared.client,
        descriptors={item.descriptor.type: item.descriptor for item in installed_adapters.ADAPTERS},
        options=options,
        revisions=shared.revisions,
        read=shared.reader,
        emit=shared.build_emitter("RunWorker"),
        require_crds=require_crds,
        namespace=shared.namespace,
    )
    return NetworkControllerManager(deps, timing=shared.timing)
