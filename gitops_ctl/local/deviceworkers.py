"""The device workers of a namespace in a local system: what a kubelet does for their Pods is done here (rollouts.md, section 17.1).

The manager makes the Deployments, their controller makes the Pods, a simulated kubelet lets them run, and a process of this machine does the work, with a token that
is bound to exactly its Pod.
"""

import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.jsonvalue import JsonObject, list_at, object_at, objects_at, text_at
from gitops_ctl.fleet.names import WORKER_TEMPLATE_DIGEST
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.local.certificates import write_private
from gitops_ctl.local.controlplane import issue_kubeconfig
from gitops_ctl.local.product import connect
from gitops_ctl.local.state import SystemFolder
from gitops_ctl.local.supervise import ProcessSpec
from gitops_ctl.local.tokens import request_token

TOKEN_LIFETIME_S: Final = 3600
_READY_S: Final = 120.0
_POLL_S: Final = 0.2


@dataclass(frozen=True, slots=True)
class WorkerPod:
    """The Pod of one plane; `options` are those that the manager gives its `worker device`."""

    name: str
    uid: str
    account: str
    digest: str
    node: str = ""
    options: tuple[str, ...] = ()


async def find_worker_pod(client: KubeClient, *, namespace: str, plane: str) -> WorkerPod | None:
    """Return the running Pod of a plane, if there is one."""
    return _find_running(await _list_pods(client, namespace, plane))


async def worker_pod(client: KubeClient, *, namespace: str, plane: str) -> WorkerPod:
    """The running Pod of a plane, as soon as there is one.

    Raises:
        TerminalError: there is none in time (LOCAL_SYSTEM).
    """
    deadline_s = client.clock.boot_s() + _READY_S
    while True:
        pods = await _list_pods(client, namespace, plane)
        if running := _find_running(pods):
            return running
        if client.clock.boot_s() > deadline_s:
            said = "; ".join(f"{text_at(pod, 'metadata', 'name')}: {_why(pod)}" for pod in pods) or "there is none"
            what = f"no Pod of the {plane} plane runs within {_READY_S:g} s: {said}"
            raise TerminalError(what, code=ErrorCode.LOCAL_SYSTEM)
        await client.clock.sleep(_POLL_S)


async def _list_pods(client: KubeClient, namespace: str, plane: str) -> Sequence[JsonObject]:
    selector = f"app.kubernetes.io/component={plane},app.kubernetes.io/part-of=managed-topology"
    return (await client.list_all(f"/api/v1/namespaces/{namespace}/pods", label_selector=selector)).items


def _find_running(pods: Sequence[JsonObject]) -> WorkerPod | None:
    for pod in pods:
        if text_at(pod, "status", "phase") == "Running" and not text_at(pod, "metadata", "deletionTimestamp"):
            return _pod(pod)
    return None


def _pod(tree: JsonObject) -> WorkerPod:
    meta = object_at(tree, "metadata")
    words = [str(word) for one in objects_at(tree, "spec", "containers") for word in list_at(one, "args")]
    return WorkerPod(
        name=text_at(meta, "name"),
        uid=text_at(meta, "uid"),
        account=text_at(tree, "spec", "serviceAccountName"),
        digest=text_at(meta, "annotations", WORKER_TEMPLATE_DIGEST),
        node=text_at(tree, "spec", "nodeName"),
        options=tuple(word for word in words if word.startswith("--")),
    )


def _why(pod: JsonObject) -> str:
    said = [text_at(one, "message") for one in objects_at(pod, "status", "conditions")]
    return "; ".join([text_at(pod, "status", "phase"), *filter(None, said)])


async def write_pod_kubeconfig(
    folder: SystemFolder, pod: WorkerPod, *, namespace: str, url: str, path: Path, clock: Clock
) -> None:
    """`pod_kubeconfig` as the kubelet of the Pod's simulated Node in the system of a folder."""
    name, user = f"kubelet-{pod.node}", f"system:node:{pod.node}"
    identity = issue_kubeconfig(folder, name, server=url, user=user, groups=("system:nodes",), clock=clock)
    async with connect(folder, identity, url=url, clock=clock) as kubelet:
        authority = folder.certs / "ca.crt"
        await pod_kubeconfig(kubelet, pod, namespace=namespace, server=url, authority=authority, path=path)


async def pod_kubeconfig(
    kubelet: KubeClient, pod: WorkerPod, *, namespace: str, server: str, authority: Path, path: Path
) -> Path:
    """Write a kubeconfig with the token that a kubelet mounts into the Pod.

    The token is in a file of its own, which a running worker reads again: writing both again renews it.

    Args:
        kubelet: a client with the identity of the Node that the Pod runs on.
    """
    bound_to = {"apiVersion": "v1", "kind": "Pod", "name": pod.name, "uid": pod.uid}
    account = NamespacedName(namespace, pod.account)
    token = await request_token(kubelet, account=account, lifetime_s=TOKEN_LIFETIME_S, bound_to=bound_to)
    token_file = path.with_suffix(".token")
    write_private(token_file, token.encode())
    tree = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "local", "cluster": {"server": server, "certificate-authority": str(authority)}}],
        "users": [{"name": "worker", "user": {"tokenFile": token_file.name}}],
        "contexts": [{"name": "local", "context": {"cluster": "local", "user": "worker"}}],
        "current-context": "local",
    }
    write_private(path, yaml.safe_dump(tree, sort_keys=False).encode())
    return path


@dataclass(frozen=True, slots=True)
class Workplace:
    """Where the workers of a namespace run.

    Attributes:
        home: journals, spools and logs are in it.
        environment: of their processes.
        options: further ones of `worker device`, by plane.
    """

    namespace: str
    home: Path
    environment: Mapping[str, str]
    options: Mapping[str, Sequence[str]]

    def process(self, plane: str, pod: WorkerPod, *, kubeconfig: Path) -> ProcessSpec:
        """The process of one plane."""
        own = self.home / f"worker-{plane}"
        own.mkdir(parents=True, exist_ok=True, mode=0o700)
        argv = (
            *(sys.executable, "-P", "-m", "gitops_ctl", "worker", "device"),
            *pod.options,  # first, because the last value of an option counts
            f"--plane={plane}",
            *(f"--namespace={self.namespace}", f"--kubeconfig={kubeconfig}", f"--template-digest={pod.digest}"),
            *(f"--journal-dir={own / 'journal'}", f"--spool-dir={own / 'spool'}", *self.options[plane]),
        )
        log = self.home / f"logs/worker-{plane}.log"
        return ProcessSpec(f"worker-{plane}", argv, log, self.environment, grace_s=30.0)
