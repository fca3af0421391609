"""Gives a cluster a manager if it has none: in a Pod if the user has an image, and else on this machine."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.api.names import MANAGER_LEASE, PRODUCT_MANAGER, RBAC_GROUP, SYSTEM_NAMESPACE
from gitops_ctl.cli.installation import find_system_at
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import LEASE
from gitops_ctl.server.cluster_manager import get_manager_directory, start_manager
from gitops_ctl.server.manager import install_product
from gitops_ctl.server.model_servers import build_model_arguments, fetch_model_namespaces
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.workflows.bootstrap.crd_plan import CrdPlan, plan_crds
from gitops_ctl.workflows.bootstrap.install import fetch_installed_image, with_image
from gitops_ctl.workflows.bootstrap.manifests import apply_crds, force_apply, load_product_objects
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster
from gitops_ctl.workflows.status.manager import describe_manager_absence

_ROLE_PATH: Final = f"/apis/{RBAC_GROUP}/v1/clusterroles/gitops-ctl-scheduling"


@dataclass(frozen=True, slots=True)
class ManagerSetup:
    """How a cluster gets its manager. `directory` is where one on this machine has its state."""

    action: Literal["keep", "deploy", "run here"]
    image: str
    directory: SystemDirectory
    crds: CrdPlan

    def describe(self, where: str) -> Iterator[str]:
        """Yield a phrase for each thing that `apply` will do. `where` names the cluster."""
        if self.action == "keep":
            if self.crds.missing:
                yield f"install the CRDs {format_list(sorted(self.crds.missing))} into {where}"
            return
        yield f"install the CRDs, namespaces, roles and admission policies of gitops-ctl into {where}"
        if self.action == "run here":
            yield f"run its manager on this machine, in {self.directory.path}; --image would run it in the cluster"
            return
        yield f"run its manager there, from {self.image}"
        if self.directory.is_locked():
            yield "stop the manager that runs on this machine"

    async def apply(self, client: KubeClient, cluster: CheckoutCluster) -> None:
        if self.action == "keep":
            await apply_crds(client, self.crds.missing)
            return
        await install_product(client, self.crds)
        if self.action == "run here":
            await start_manager(client, self.directory, kubeconfig=cluster.kubeconfig, context=cluster.context)
            return
        await stop_supervisor(self.directory)
        arguments = build_model_arguments(await fetch_model_namespaces(client))
        for obj in load_product_objects():
            if obj["kind"] == "Deployment":
                deployment = with_image(obj, self.image, more_arguments=arguments)
                await force_apply(client, RestMapper(client), obj=deployment, manager=PRODUCT_MANAGER)


async def plan_manager(
    client: KubeClient, cluster: CheckoutCluster, *, host: str, image: str, url: str
) -> ManagerSetup:
    """Decide how the cluster at `host` gets a manager that can read the repository at `url`. An installed one stays."""
    crds = await plan_crds(client, ["topology"])
    directory = get_manager_directory(host)
    installed = await fetch_installed_image(client)
    role = await client.find(_ROLE_PATH) or EMPTY
    is_deployed = bool(installed or get_str(role, "metadata", "annotations", "meta.helm.sh/release-name"))
    if (is_deployed or image) and url.startswith("file:"):
        hint = "create a repository in your forge, and pass its address with --url"
        raise Refused(
            "a manager in the cluster cannot read a directory of this machine", code=ErrorCode.USAGE, hint=hint
        )
    if is_deployed and image not in ("", installed):
        namespace = await client.fetch_system_namespace()
        command = f"kubectl -n {namespace} set image deployment/gitops-ctl-manager manager={image}"
        hint = f"omit --image; to correct the image, use `helm upgrade` or else `{command}`"
        raise Refused("gitops-ctl is already installed in this cluster", code=ErrorCode.USAGE, hint=hint)

    if image and not is_deployed:
        return ManagerSetup("deploy", image, directory, crds)
    if is_deployed or directory.is_locked():
        return ManagerSetup("keep", "", directory, crds)
    if directory.is_ours():  # a Lease that still looks held may be that of the stopped manager
        return ManagerSetup("run here", "", directory, crds)

    # A local system may have started its manager so recently that it has no Lease yet.
    system = find_system_at(host, None, cluster.kubeconfig)
    state = system.state() if system else None
    lease = await client.find(LEASE.path(SYSTEM_NAMESPACE, MANAGER_LEASE)) or EMPTY
    is_running = bool(state and state.manager) or not describe_manager_absence(lease, now=client.clock.wall())
    return ManagerSetup("keep" if is_running else "run here", "", directory, crds)
