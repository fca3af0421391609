"""The cluster that `python -m tools.pods` started, operated with the commands that a user types."""

import asyncio
import json
import os
import re
import shlex
import signal
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl import __version__
from gitops_ctl.server.processes import signal_group
from tests.support.waiting import until
from tools.pods.commands import ROOT

MANAGER_NAMESPACE = "gitops-ctl-system"
MANAGER_SELECTOR = "app.kubernetes.io/component=manager"
IMAGE_REPOSITORY = "registry.example.net/gitops-ctl"
DEADLINE_S = 300.0


def read_commands(page: str, heading: str) -> list[str]:
    """The `$` lines of a section of a page in docs/, up to the next heading."""
    _, section = re.split(rf"^#+ {re.escape(heading)}\n", (ROOT / "docs" / page).read_text(), flags=re.MULTILINE)
    return re.findall(
        r"^ *\$ (.*)$", re.split(r"^#+ ", section, flags=re.MULTILINE)[0].replace("\\\n", ""), re.MULTILINE
    )


def is_ready(obj: Mapping[str, Any]) -> bool:
    conditions = obj.get("status", {}).get("conditions", ())
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


@dataclass(frozen=True)
class PodCluster:
    """Pods reach a server of a test at `address`. `node` is the prefix of a command that runs on the node."""

    directory: Path
    address: str
    node: tuple[str, ...]
    image: str = f"{IMAGE_REPOSITORY}:{__version__}"

    @classmethod
    def find(cls) -> PodCluster:
        if "GITOPS_CTL_PODS" not in os.environ:
            raise pytest.UsageError("run these tests with `make test-pods` or `python -m tools.pods test`")
        facts = json.loads(os.environ["GITOPS_CTL_PODS"])
        return cls(Path(facts["directory"]), facts["address"], tuple(facts["node"]))

    @property
    def kubeconfig(self) -> Path:
        return Path(os.environ["KUBECONFIG"])

    async def run(
        self, line: str, *, cwd: Path = ROOT, stdin: str = "", code: int | None = 0, environment: Mapping[str, str] = {}
    ) -> str:
        """The standard output of a shell line, which must exit with `code` unless that is None."""
        pipe = asyncio.subprocess.PIPE
        process = await asyncio.create_subprocess_exec(
            "bash",
            "-o",
            "pipefail",
            "-c",
            line,
            cwd=cwd,
            env={**os.environ, **environment},
            stdin=pipe,
            stdout=pipe,
            stderr=pipe,
            start_new_session=True,
        )
        try:
            output, errors = await process.communicate(stdin.encode())
        finally:
            if process.returncode is None:
                signal_group(process.pid, signal.SIGKILL)
                await process.communicate()
        assert code in {None, process.returncode}, f"{line}\n{output.decode()}\n{errors.decode()}"
        return output.decode()

    async def kubectl(self, arguments: str, *, stdin: str = "") -> str:
        return await self.run(f"kubectl {arguments}", stdin=stdin)

    async def get(self, arguments: str) -> Any:
        """An object or a list, or {} if the object does not exist or the list is empty."""
        return json.loads(await self.kubectl(f"get {arguments} --ignore-not-found -o json") or "{}")

    async def apply(self, *objects: Mapping[str, Any]) -> None:
        listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        await self.kubectl("apply --server-side --force-conflicts -f -", stdin=listed)

    async def wait_for_pod(self, namespace: str, selector: str) -> Any:
        """A Ready Pod that is not being deleted."""

        async def find() -> Any:
            pods = (await self.get(f"pods -n {namespace} -l {shlex.quote(selector)}")).get("items", ())
            return next((pod for pod in pods if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]), None)

        return await until(find, what=f"a Ready Pod with {selector} in {namespace}", timeout_s=DEADLINE_S)

    async def wait_for_manager(self) -> Any:
        return await self.wait_for_pod(MANAGER_NAMESPACE, MANAGER_SELECTOR)

    async def kill_pod(self, pod: Mapping[str, Any]) -> None:
        """Send SIGKILL to the containers. The kubelet starts them again in the same Pod."""
        for status in pod["status"]["containerStatuses"]:
            await self.ctr(f"tasks kill --all --signal SIGKILL {status['containerID'].partition('://')[2]}")

    async def push_image(self, loaded: str, name: str) -> None:
        """Stands in for `docker push`: an image that the node has loaded gets the name that Pods ask for."""
        await self.ctr(f"images tag --force {loaded} {name}")

    async def ctr(self, arguments: str) -> str:
        return await self.run(f"{shlex.join(self.node)} ctr --namespace k8s.io {arguments}")

    def record(self, what: str, pod: Mapping[str, Any]) -> None:
        """Add a line to the list of what ran in a Pod, which ends the run."""
        assert all(status["containerID"] for status in pod["status"]["containerStatuses"])
        with (self.directory / "ran").open("a") as stream:
            stream.write(f"{what} ({pod['metadata']['namespace']}/{pod['metadata']['name']})\n")

    async def describe(self) -> str:
        """The Pods, the product's objects, the newest events, and the end of each container's log."""
        script = r"""
            kubectl get pods,persistentvolumeclaims -A; gitops-ctl status
            kubectl get events -A --sort-by=.metadata.creationTimestamp | tail -n 60
            kubectl get pods -A --no-headers | grep -v ^kube-system | while read -r namespace name _ _ restarts _; do
                echo "--- $namespace/$name"; kubectl logs -n "$namespace" "$name" --all-containers --tail=60
                [ "$restarts" = 0 ] || { echo "--- before its restart"; kubectl logs -n "$namespace" "$name" --previous --tail=30; }
            done
        """
        async with asyncio.timeout(DEADLINE_S):
            return await self.run(f"exec 2>&1; {script}", code=None)
