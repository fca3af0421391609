"""The credential files and command line with which the CNI demo runs the cluster worker as a process.

They replace what the chart and a kubelet provide in a real cluster, with the same file layout.
"""

from pathlib import Path

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.processes import ProcessSpec
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.cluster_rights import build_worker_objects, issue_worker_kubeconfig

__all__ = ["build_worker_objects", "build_worker_process", "mount_credentials"]


def mount_credentials(mounts: Path, *, cluster: str, talosconfig: bytes, kubeconfig: bytes | None = None) -> None:
    """Write the credentials of a TalosCluster where the worker expects them, readable only by their owner."""
    directory = mounts / "clusters" / cluster
    write_private(directory / "talosconfig", talosconfig)
    if kubeconfig is not None:
        write_private(directory / "kubeconfig", kubeconfig)


def build_worker_process(  # noqa: PLR0913 - one parameter per option
    directory: SystemDirectory,
    *,
    url: str,
    namespace: str,
    credentials: Path,
    clock: Clock,
    probe_port: int = 0,
    interval_s: float = 10.0,
    write_s: float = 10.0,
) -> ProcessSpec:
    """Issue a kubeconfig for the cluster worker of a namespace, and return the spec of its process, not yet started.

    Args:
        url: API server of the management cluster, whose state is in `directory`.
        credentials: the directory that was passed to `mount_credentials`.
        probe_port: port for probing the Service `kubernetes`; 0 for the Service's own port.
        interval_s: time between observations while an operation runs.
        write_s: minimum time between status writes.
    """
    kubeconfig = issue_worker_kubeconfig(directory, namespace, url=url, clock=clock)
    options = (
        f"--kubeconfig={kubeconfig}",
        f"--namespace={namespace}",
        f"--credentials-dir={credentials}",
        "--service-probe=on",
        f"--service-probe-port={probe_port}",
        f"--observation-interval={interval_s:g}",
        f"--observation-write-interval={write_s:g}",
    )
    argv = build_python_argv("gitops_ctl", "worker", "cluster", *options)
    return ProcessSpec(f"worker-{namespace}", argv, directory.logs / f"worker-{namespace}.log", grace_s=30.0)
