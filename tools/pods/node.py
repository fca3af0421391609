"""A cluster of one real node, without a container engine: containerd, runc and the kubelet in private namespaces."""

import asyncio
import json
import os
import shutil
import signal
import subprocess
import sys
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.server.processes import read_log_tail
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.conda import is_supported_platform
from tools.pods import cgroups, keeper
from tools.pods.commands import CONTAINED, ROOT, SetupError, run
from tools.pods.components import ADDRESS, CNI_PLUGINS, NAME, STATE
from tools.pods.images import Buildah, ensure_base_image

# The Debian package of each program.
_PACKAGES = {
    "containerd": "containerd",
    "runc": "runc",
    str(CNI_PLUGINS / "bridge"): "containernetworking-plugins",
    "buildah": "buildah",
    "mmdebstrap": "mmdebstrap",
    "iptables": "iptables",
    "ip": "iproute2",
    "sshd": "openssh-server",
    "ssh": "openssh-client",
}
_START_TIMEOUT_S = 600
_VOLUMES = 40


async def find_obstacle() -> str:
    """Return why this machine cannot run a node, or "" if it can."""
    if not is_supported_platform():
        return "the pinned programs are for x86-64 Linux"
    if os.geteuid() != 0:
        return "it needs root"
    if controllers := cgroups.list_missing_controllers():
        return f"it needs writable cgroup v1 hierarchies for {', '.join(controllers)}"
    if packages := [package for program, package in _PACKAGES.items() if not shutil.which(program)]:
        return f"it needs `apt-get install --no-install-recommends {' '.join(packages)}`"
    if hidden := [path for path in (ROOT, get_programs_cache()) if path.is_relative_to("/var/lib")]:
        return f"it has a /var/lib of its own, which would hide {hidden[0]}"
    try:
        probe = (
            "ip link add lan type bridge && iptables -t nat -L -n && grep -qw overlay /proc/filesystems && : </dev/kmsg"
        )
        await run(*CONTAINED, "--net", "--cgroup", "sh", "-c", probe)
    except SetupError as error:
        return f"it needs namespaces, bridges, NAT, overlayfs and the kernel log: {error}"
    return ""


@dataclass(frozen=True)
class Node:
    """The node whose files are in `directory`."""

    directory: Path
    builder = Buildah

    @property
    def kubeconfig(self) -> Path:
        return self.directory / f"state{STATE}/super-admin.conf"

    @property
    def test_prefix(self) -> tuple[str, ...]:
        """Runs a command in the node's network, with the machine's files. The command ends with the node."""
        return (*self._join("net"), "unshare", "--mount-proc")

    @property
    def node_prefix(self) -> tuple[str, ...]:
        """Runs a command of a test on the node."""
        return ("nsenter", "--target=1", "--mount")

    async def find_address(self) -> str:
        """Return the address at which Pods reach the servers of a test."""
        return ADDRESS

    async def start(self, *, keep: bool) -> None:
        """Return when Pods can run. Unless it is kept, the node ends with this process, even after SIGKILL."""
        if self._is_running():
            raise SetupError(f"a node is already running in {self.directory}")
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)
        log = self.directory / "node.log"
        bound = () if keep else ("setpriv", "--pdeathsig", "TERM")
        with log.open("wb") as output:
            argv = (*bound, sys.executable, "-m", keeper.__name__, self.directory)
            process = subprocess.Popen(
                argv, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True
            )
        try:
            async with asyncio.timeout(_START_TIMEOUT_S):
                while not await self._is_ready():
                    if process.poll() is not None:
                        raise SetupError(f"the node ended: {read_log_tail(log, lines=30)}")
                    await asyncio.sleep(1)
        except TimeoutError:
            raise SetupError(f"the node was not ready within {_START_TIMEOUT_S} s\n{self.describe()}") from None
        await self._run("mkdir", "-p", *(f"/var/lib/volumes/{number}" for number in range(_VOLUMES)))
        await self._run_kubectl("create", "-f", "-", stdin=json.dumps(_build_objects()).encode())
        await self.load_image(await ensure_base_image())

    async def load_image(self, archive: Path) -> None:
        await self._run("ctr", "--namespace=k8s.io", "images", "import", archive)

    async def stop(self) -> None:
        """Return when the node's processes, mounts, control groups and state are gone."""
        while self._is_running():
            with suppress(FileNotFoundError, IndexError, ProcessLookupError):
                os.kill(self._read_pids()[0], signal.SIGTERM)
            await asyncio.sleep(0.2)

    def describe(self) -> str:
        """Return the end of each component's log."""
        logs = sorted(self.directory.glob("logs/*.log")) + sorted(self.directory.glob("node.log"))
        return "\n".join(f"--- {log.name}\n{read_log_tail(log)}" for log in logs)

    def _is_running(self) -> bool:
        if not self.directory.is_dir():
            return False
        with lock_path(self.directory, blocking=False) as is_free:
            return not is_free

    def _read_pids(self) -> list[int]:
        return [int(word) for word in (self.directory / "pids").read_text().split()]

    def _join(self, *namespaces: str) -> tuple[str, ...]:
        if not self._is_running():
            raise SetupError(f"no node is running in {self.directory}\n{self.describe()}")
        owner = self._read_pids()[1]
        joined = (f"--{name}" for name in namespaces)
        return ("nsenter", f"--target={owner}", f"--pid=/proc/{owner}/ns/pid_for_children", *joined)

    async def _run(self, *argv: str | Path, stdin: bytes = b"") -> str:
        return await run(*self._join("net", "mount"), *argv, stdin=stdin)

    async def _run_kubectl(self, *arguments: str, stdin: bytes = b"") -> str:
        files = (f"--kubeconfig={self.kubeconfig}", f"--cache-dir={STATE}/kubectl")
        return await self._run("kubectl", *files, *arguments, stdin=stdin)

    async def _is_ready(self) -> bool:
        if not (self.directory / "logs/kube-proxy.log").exists():  # the last to start
            return False
        try:
            await self._run_kubectl("wait", f"node/{NAME}", "--for=condition=Ready", "--timeout=20s")
            await self._run_kubectl("get", "serviceaccount/default", "configmap/kube-root-ca.crt")
            return "default/kubernetes:https" in await self._run("iptables-save", "-t", "nat")
        except SetupError:
            return False


def _build_objects() -> dict[str, object]:
    """Return what a cluster's installer adds: access to logs and `exec`, and default storage."""
    rbac = "rbac.authorization.k8s.io"
    binding = {
        "apiVersion": f"{rbac}/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": "kubelet-client"},
        "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": "system:kubelet-api-admin"},
        "subjects": [{"apiGroup": rbac, "kind": "User", "name": "kube-apiserver-kubelet-client"}],
    }
    storage = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
        "provisioner": "kubernetes.io/no-provisioner",
        "volumeBindingMode": "WaitForFirstConsumer",
    }
    on_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [NAME]}]}
    volumes = [
        {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": f"local-{number}"},
            "spec": {
                "storageClassName": "local",
                "capacity": {"storage": "100Gi"},
                "accessModes": ["ReadWriteOnce"],
                # Unlike a hostPath, a local volume is given to the Pod's fsGroup.
                "local": {"path": f"/var/lib/volumes/{number}"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [on_node]}},
            },
        }
        for number in range(_VOLUMES)
    ]
    return {"apiVersion": "v1", "kind": "List", "items": [binding, storage, *volumes]}
