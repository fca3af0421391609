"""Run the device workers of a namespace in a local system, in place of a kubelet.

The manager creates the Deployments, Kubernetes creates their Pods, and a simulated kubelet reports them as running. A
local process then does the work, with a token that is bound to its Pod.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import ENV_PACKED_STORAGE
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.devices.model.names import WORKER_TEMPLATE_DIGEST
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.server.certificates import build_kubeconfig
from gitops_ctl.server.cluster.control_plane import build_client, issue_kubeconfig
from gitops_ctl.server.processes import ProcessSpec
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.tokens import request_token

TOKEN_LIFETIME_S: Final = 3600
_READY_S: Final = 120.0
_POLL_S: Final = 0.2


@dataclass(frozen=True, slots=True)
class WorkerPod:
    """The fields of a worker's Pod that are needed to run it as a local process.

    `account` is its ServiceAccount, `digest` the digest of its Pod template, and `options` the flags in its arguments.
    `packs` says that its environment turns packed storage on.
    """

    name: str
    uid: str
    account: str
    digest: str
    node: str = ""
    options: tuple[str, ...] = ()
    packs: bool = False

    @property
    def share(self) -> WorkerShare:
        """Which of the namespace's network workers it is."""
        given = dict(option.partition("=")[::2] for option in self.options).get("--share", "1/1")
        return WorkerShare(*map(int, given.split("/")))


def format_worker_name(plane: str, number: int) -> str:
    """Return the name of a worker's process, log and directory. That of the first worker has no number."""
    return f"worker-{plane}" if number == 1 else f"worker-{plane}-{number}"


async def list_worker_pods(client: KubeClient, *, namespace: str, plane: str) -> list[WorkerPod]:
    """Return a running Pod for each device worker whose component label is `plane`, such as `network`."""
    running = [parse_pod(pod) for pod in await _list_pods(client, namespace, plane) if is_running(pod)]
    return list({pod.share: pod for pod in reversed(running)}.values())


async def wait_for_worker_pod(client: KubeClient, *, namespace: str, plane: str) -> WorkerPod:
    """Wait for a running Pod of the device worker whose component label is `plane`, such as `network`, and return it.

    Raises:
        TerminalError: LOCAL_SYSTEM, on timeout.
    """
    deadline_s = client.clock.boot_s() + _READY_S
    while True:
        pods = await _list_pods(client, namespace, plane)
        if running := _find_running(pods):
            return running
        if client.clock.boot_s() > deadline_s:
            details = (
                "; ".join(f"{get_str(pod, 'metadata', 'name')}: {_describe_pod(pod)}" for pod in pods)
                or "no Pod exists"
            )
            what = f"no Pod of the {plane} plane was running after {_READY_S:g} s: {details}"
            raise TerminalError(what, code=ErrorCode.LOCAL_SYSTEM)
        await client.clock.sleep(_POLL_S)


async def _list_pods(client: KubeClient, namespace: str, plane: str) -> Sequence[JsonObject]:
    selector = f"app.kubernetes.io/component={plane},app.kubernetes.io/part-of=managed-topology"
    return (await client.list_all(f"/api/v1/namespaces/{namespace}/pods", label_selector=selector)).items


def _find_running(pods: Sequence[JsonObject]) -> WorkerPod | None:
    return next((parse_pod(pod) for pod in pods if is_running(pod)), None)


def is_running(pod: JsonObject) -> bool:
    """Return True if a Pod runs and is not terminating."""
    return get_str(pod, "status", "phase") == "Running" and not is_terminating(pod)


def parse_pod(obj: JsonObject) -> WorkerPod:
    """Return what a local process needs of a worker's Pod."""
    meta = get_object(obj, "metadata")
    arguments = [
        str(argument) for item in get_objects(obj, "spec", "containers") for argument in get_list(item, "args")
    ]
    variables = [entry for item in get_objects(obj, "spec", "containers") for entry in get_objects(item, "env")]
    return WorkerPod(
        name=get_str(meta, "name"),
        uid=get_str(meta, "uid"),
        account=get_str(obj, "spec", "serviceAccountName"),
        digest=get_str(meta, "annotations", WORKER_TEMPLATE_DIGEST),
        node=get_str(obj, "spec", "nodeName"),
        options=tuple(argument for argument in arguments if argument.startswith("--")),
        packs={"name": ENV_PACKED_STORAGE, "value": "true"} in variables,
    )


def _describe_pod(pod: JsonObject) -> str:
    details = [get_str(item, "message") for item in get_objects(pod, "status", "conditions")]
    return "; ".join([get_str(pod, "status", "phase"), *filter(None, details)])


async def write_pod_kubeconfig(
    directory: SystemDirectory, pod: WorkerPod, *, namespace: str, url: str, path: Path, clock: Clock
) -> None:
    """Write the Pod's kubeconfig, acting as the kubelet of its simulated Node."""
    name = f"kubelet-{pod.node}"
    user = f"system:node:{pod.node}"
    identity = issue_kubeconfig(directory, name, server=url, user=user, groups=("system:nodes",), clock=clock)
    async with build_client(directory, identity, url=url, clock=clock) as kubelet:
        ca = directory.certs / "ca.crt"
        await write_token_kubeconfig(kubelet, pod, namespace=namespace, server=url, ca=ca, path=path)


async def write_token_kubeconfig(
    kubelet: KubeClient, pod: WorkerPod, *, namespace: str, server: str, ca: Path, path: Path
) -> Path:
    """Write a kubeconfig with the token that a kubelet would mount into the Pod.

    The token is in a separate file that a running worker rereads, so calling this again renews it.

    Args:
        kubelet: a client with the identity of the Pod's Node.
    """
    bound_to = {"apiVersion": "v1", "kind": "Pod", "name": pod.name, "uid": pod.uid}
    account = NamespacedName(namespace, pod.account)
    token = await request_token(kubelet, account=account, lifetime_s=TOKEN_LIFETIME_S, bound_to=bound_to)
    token_file = path.with_suffix(".token")
    write_private(token_file, token.encode())
    write_private(path, build_kubeconfig(server=server, ca=ca, user="worker", login={"tokenFile": token_file.name}))
    return path


@dataclass(frozen=True, slots=True)
class WorkerHost:
    """Settings for running the workers of a namespace on this machine.

    Attributes:
        home: directory for journals, spools and logs.
        environment: additional environment variables.
        options: additional flags of `worker device`, by plane.
    """

    namespace: str
    home: Path
    environment: Mapping[str, str]
    options: Mapping[str, Sequence[str]]

    def build_process(self, plane: str, pod: WorkerPod, *, kubeconfig: Path) -> ProcessSpec:
        """Create the state directory of the worker for `plane`, such as `network`, and return its process spec."""
        name = format_worker_name(plane, pod.share.number)
        own = self.home / name
        own.mkdir(parents=True, exist_ok=True, mode=0o700)
        argv = build_python_argv(
            "gitops_ctl",
            "worker",
            "device",
            *pod.options,  # first, because the last value of an option counts
            f"--plane={plane}",
            "--health-address=127.0.0.1:0",
            "--metrics-address=",
            f"--namespace={self.namespace}",
            f"--kubeconfig={kubeconfig}",
            f"--template-digest={pod.digest}",
            f"--journal-dir={own / 'journal'}",
            f"--spool-dir={own / 'spool'}",
            *self.options[plane],
        )
        log = self.home / f"logs/{name}.log"
        environment = {**self.environment, ENV_PACKED_STORAGE: "true" if pod.packs else "false"}
        return ProcessSpec(name, argv, log, environment, grace_s=30.0)
