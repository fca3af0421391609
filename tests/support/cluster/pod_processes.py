"""Run the Pods of the chart as processes of this machine, beside the simulated kubelet that reports them as running.

A process has its container's arguments and variables, a directory for each volume, and a token bound to its Pod.
"""

import asyncio
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.server.cluster.kwok import is_simulated_node
from gitops_ctl.server.processes import ProcessSpec, read_log_tail
from gitops_ctl.server.workers.device import is_running, parse_pod, write_pod_kubeconfig
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.unattended import repeat
from tests.support.clusters.scheduling.control_planes import PeerProcess


class PodProcesses:
    """One process for each running Pod of `image` on a Node that is still simulated."""

    def __init__(self, plane: ControlPlaneHandle, directory: Path, image: str) -> None:
        self._plane = plane
        self._directory = directory
        self._image = image
        self._running: dict[str, PeerProcess] = {}

    def follow_pods(self) -> None:
        nodes = self._plane.request("GET", "/api/v1/nodes").body["items"]
        powered = {node["metadata"]["name"] for node in nodes if is_simulated_node(node)}
        pods = {
            pod["metadata"]["uid"]: pod
            for pod in self._plane.request("GET", "/api/v1/pods").body["items"]
            if pod["spec"]["containers"][0]["image"].startswith(self._image)
            and pod["spec"].get("nodeName") in powered
            and is_running(pod)
        }
        for uid in self._running.keys() - pods.keys():
            self._running.pop(uid).stop()
        for uid, pod in pods.items():
            if uid not in self._running or self._running[uid].process.poll() is not None:
                self._start(pod)

    def stop(self) -> None:
        for process in self._running.values():
            process.stop()
        for log in self._directory.glob("*/pod.log"):
            print(log.parent.name, read_log_tail(log, lines=25))

    def _start(self, pod: dict) -> None:
        metadata = pod["metadata"]
        [container] = pod["spec"]["containers"]
        home = self._directory / metadata["name"]
        home.mkdir(parents=True, exist_ok=True)
        place = {"namespace": metadata["namespace"], "url": self._plane.url, "path": home / "kubeconfig"}
        try:
            asyncio.run(write_pod_kubeconfig(self._plane.directory, parse_pod(pod), clock=SystemClock(), **place))
        except NotFound:
            return  # the Pod or its account has just been deleted

        variables = {"HOME": str(home), "KUBECONFIG": str(place["path"])}
        for item in container.get("env", ()):
            field = item.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath", "")
            variables[item["name"]] = metadata[field.removeprefix("metadata.")] if field else item.get("value", "")
        directories = self._create_volumes(pod, home)

        def localize(argument: str) -> str:
            flag, equals, value = re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], argument).partition("=")
            return flag + equals + ("127.0.0.1:0" if flag.endswith("-address") else str(directories.get(value, value)))

        argv = build_python_argv("gitops_ctl", *map(localize, container["args"]))
        process = PeerProcess(ProcessSpec(metadata["name"], argv, home / "pod.log", variables))
        process.start()
        self._running[metadata["uid"]] = process

    def _create_volumes(self, pod: dict, home: Path) -> dict[str, Path]:
        """Return a directory for each mount path. That of a volume claim outlives the Pod."""
        claims = {
            each["name"]: each.get("persistentVolumeClaim", {}).get("claimName") for each in pod["spec"]["volumes"]
        }
        directories = {}
        for mount in pod["spec"]["containers"][0]["volumeMounts"]:
            claim = claims[mount["name"]]
            directories[mount["mountPath"]] = self._directory / claim if claim else home / mount["name"]
            directories[mount["mountPath"]].mkdir(exist_ok=True)
        return directories


@contextmanager
def run_pods(plane: ControlPlaneHandle, directory: Path, image: str) -> Iterator[None]:
    """Keep the processes running in a thread. Their logs are printed at the end."""
    processes = PodProcesses(plane, directory, image)
    try:
        with repeat(processes.follow_pods, period_s=1):
            yield
    finally:
        processes.stop()
