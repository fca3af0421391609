"""The part of `topology import` that turns model servers on for a namespace."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import GROUP, PRODUCT_MANAGER, SYSTEM_NAMESPACE
from gitops_ctl.cli.setup.manager import ManagerSetup
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import MODEL_DEPLOYMENT, ROLE
from gitops_ctl.server.cluster_manager import read_model_namespaces, start_manager
from gitops_ctl.server.model_servers import build_model_arguments, fetch_model_namespaces, grant_model_namespaces
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.workflows.bootstrap.install import fetch_installed_image, is_installed_by_helm
from gitops_ctl.workflows.bootstrap.rbac import Resources
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster

_WORKER_ROLES: Final = ("gitops-ctl-device-workers", "gitops-ctl-controller-workers")


@dataclass(frozen=True, slots=True)
class ModelServerSetup:
    """Turns model servers on. Call `grant` before the manager is set up, and `update_manager` after.

    Attributes:
        requested: the namespaces of the option.
        new: those of them that the manager does not serve yet.
        needs_restart: the manager runs on this machine, for other namespaces than it should.
        needs_arguments: the manager has a Deployment already, which lacks the `new` namespaces.
    """

    requested: frozenset[str]
    new: frozenset[str]
    needs_restart: bool
    needs_arguments: bool

    @property
    def resources(self) -> Resources:
        """What the Sync must be allowed to apply. Its Role covers every name."""
        return {ObjectId(GROUP, "ModelDeployment", name, "model"): MODEL_DEPLOYMENT for name in self.requested}

    def describe(self) -> Iterator[str]:
        """Yield a phrase for each change."""
        if self.new:
            yield f"let whoever may commit a ModelDeployment run any Pod in {format_list(sorted(self.new))}"
            yield "give the managed queues an admission check, so that they admit nothing while the manager is down"
        if self.needs_restart or self.needs_arguments:
            yield "restart the manager with these namespaces for model servers"

    async def grant(self, client: KubeClient) -> None:
        await grant_model_namespaces(client, self.new)

    async def update_manager(self, client: KubeClient, manager: ManagerSetup, cluster: CheckoutCluster) -> None:
        if self.needs_restart:
            await stop_supervisor(manager.directory)
            await start_manager(client, manager.directory, kubeconfig=cluster.kubeconfig, context=cluster.context)
        elif self.needs_arguments:
            path = "/spec/template/spec/containers/0/args/-"
            patch: list[JsonObject] = [
                {"op": "add", "path": path, "value": argument} for argument in build_model_arguments(self.new)
            ]
            deployment = f"/apis/apps/v1/namespaces/{SYSTEM_NAMESPACE}/deployments/gitops-ctl-manager"
            await client.patch_json(deployment, patch, manager=PRODUCT_MANAGER)


async def plan_model_servers(
    client: KubeClient, manager: ManagerSetup, options: SchedulingOptions, *, requested: Collection[str], sync: str
) -> ModelServerSetup:
    """Decide what the `requested` namespaces need. `options` are the installed manager's, and `sync` is the Sync's namespace.

    Raises:
        Refused: a namespace holds credentials, or the manager's options are set elsewhere.
    """
    reserved = (await client.fetch_system_namespace(), options.worker_namespace, sync)
    for name in requested:
        if name in reserved or any([await client.find(ROLE.path(name, role)) for role in _WORKER_ROLES]):
            message = f"the namespace {name} holds credentials of gitops-ctl, which a model server could mount"
            raise Refused(message, code=ErrorCode.USAGE, hint="choose another with --model-namespace")

    is_kept = manager.action == "keep"
    granted = await fetch_model_namespaces(client)
    if not is_kept or manager.directory.is_locked():
        needs_restart = is_kept and read_model_namespaces(manager.directory) != granted.union(requested)
        return ModelServerSetup(frozenset(requested), frozenset(requested) - granted, needs_restart, False)

    new = frozenset(requested) - (granted & frozenset(options.model_namespaces))
    if new and await is_installed_by_helm(client):
        value = f"scheduling.options.model-namespaces={{{','.join(sorted(new.union(options.model_namespaces)))}}}"
        hint = f"run `helm upgrade` with `--reuse-values --set '{value}'`, and import again"
        raise Refused("Helm sets the options of this cluster's manager", code=ErrorCode.USAGE, hint=hint)
    if new and not await fetch_installed_image(client):
        hint = "run it on the machine of the first import; a local system of `up` runs no model servers"
        raise Refused("the cluster's manager was not started by this command", code=ErrorCode.USAGE, hint=hint)
    return ModelServerSetup(frozenset(requested), new, False, bool(new))
