"""Install gitops-ctl into a local system and run its manager as a local process.

The manager has the identity and permissions that the chart gives it, never an administrator's, so what works here also
works in a cluster. If it exits, it is restarted as a kubelet would do; the control plane keeps running.
"""

import sys
from pathlib import Path

from gitops_ctl.api.names import MANAGER_ACCOUNT, PRODUCT_MANAGER, SYSTEM_NAMESPACE
from gitops_ctl.app.bootstrap.manifests import force_apply, load_product_objects, wait_until_established
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.server.processes import (
    PYTHON_MALLOC_ENVIRONMENT,
    ProcessSpec,
)
from gitops_ctl.server.state import SystemDirectory


async def install_product(client: KubeClient) -> None:
    """Apply all manifests except the Deployment, since the manager runs as a local process.

    Raises:
        GitopsError: the server rejects an object.
    """
    mapper = RestMapper(client)
    for obj in load_product_objects():
        if get_str(obj, "kind") != "Deployment":
            await force_apply(client, mapper, obj=obj, manager=PRODUCT_MANAGER)
    await wait_until_established(client, mapper)


def build_manager_process(directory: SystemDirectory, *, url: str, clock: Clock) -> ProcessSpec:
    """Return the manager process, with a client certificate from the control plane in `directory`."""
    account = f"system:serviceaccount:{SYSTEM_NAMESPACE}:{MANAGER_ACCOUNT}"
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{SYSTEM_NAMESPACE}", "system:authenticated")
    kubeconfig = issue_kubeconfig(directory, "manager", server=url, user=account, groups=groups, clock=clock)
    return build_manager_spec(directory, kubeconfig)


def build_manager_spec(directory: SystemDirectory, kubeconfig: Path) -> ProcessSpec:
    """Return the manager process for a kubeconfig. It accepts file:// URLs, since everything is local."""
    options = (
        *(f"--kubeconfig={kubeconfig}", f"--cache-dir={directory.path / 'cache'}"),
        *("--allow-file-urls", "--metrics-address=127.0.0.1:0"),
    )
    argv = (sys.executable, "-P", "-m", "gitops_ctl", "manager", *options)
    return ProcessSpec("manager", argv, directory.logs / "manager.log", PYTHON_MALLOC_ENVIRONMENT, grace_s=20.0)
