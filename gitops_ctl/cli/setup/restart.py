"""The part of `up` that starts the manager again which `topology import` ran on this machine for a cluster."""

from pathlib import Path

from gitops_ctl.api.names import MANAGER_ACCOUNT, SYSTEM_NAMESPACE
from gitops_ctl.cli.connection import ClusterTarget, load_cluster_config, run_async, run_with_client
from gitops_ctl.cli.output import echo
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.server.cluster_manager import get_manager_directory, list_manager_directories, read_login, start_manager
from gitops_ctl.server.state import SystemDirectory, SystemState, default_directory
from gitops_ctl.workflows.bootstrap.install import fetch_installed_image
from gitops_ctl.workflows.checkout.cluster import read_checkout_cluster
from gitops_ctl.workflows.crds import require_crds

_ACCOUNT_PATH = f"/api/v1/namespaces/{SYSTEM_NAMESPACE}/serviceaccounts/{MANAGER_ACCOUNT}"


def restart_cluster_manager(
    system: SystemDirectory, kubeconfig: Path | None, context: str | None
) -> SystemState | None:
    """Start the manager of the cluster that the user means, unless it runs, and return its state.

    The cluster is that of `system`, of `kubeconfig`, or of the checkout. If none of them has a manager here, return
    None, so that `up` starts the local system. The manager of kubectl's current cluster is then started beside it.
    """
    if not (directories := list_manager_directories()):
        return None
    if system.path != default_directory():
        is_manager = system.path in (directory.path for directory in directories)
        return _restart(ClusterTarget(*login, "")) if is_manager and (login := read_login(system)) else None
    if kubeconfig:
        return _restart(ClusterTarget(kubeconfig, context, ""))
    if (recorded := read_checkout_cluster(Path())) and recorded.kubeconfig.is_file():
        return _restart(ClusterTarget(recorded.kubeconfig, recorded.context or None, ""))

    _restart_current()
    return None


def _restart_current() -> None:
    """Start the manager of kubectl's current cluster, for which `status` outside a checkout suggests `up`."""
    try:
        host = run_async(load_cluster_config(ClusterTarget(None, None, ""), with_credentials=False)).host
        directory = get_manager_directory(host)
        if not directory.is_locked() and (login := read_login(directory)):
            _restart(ClusterTarget(*login, ""))
    except GitopsError as error:
        echo(f"note: no manager of `topology import` was started: {error.message}", err=True)


def _restart(target: ClusterTarget) -> SystemState | None:
    host = run_async(load_cluster_config(target, with_credentials=False)).host
    directory = get_manager_directory(host)
    if not directory.is_ours():
        return None

    async def start(client: KubeClient) -> SystemState | None:
        assert target.kubeconfig is not None
        kubeconfig = target.kubeconfig.absolute()
        if await fetch_installed_image(client) or not await client.find(_ACCOUNT_PATH):
            return None  # it has moved into the cluster, or gitops-ctl was uninstalled
        if not directory.is_locked():
            await require_crds(client)
            await start_manager(client, directory, kubeconfig=kubeconfig, context=target.context or "")

        echo(f"The manager of {host} runs on this machine. To stop it: {directory.format_command('down')}", err=True)
        version = get_str(await client.get("/version"), "gitVersion")
        return SystemState("external", host, str(kubeconfig), version, directory.get_lock_holder() or 0, {})

    return run_with_client(target, start)
