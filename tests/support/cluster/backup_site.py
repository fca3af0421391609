"""A site for the tests of backup and restore: a repository, and installations that come and go."""

import json
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pyrage
import yaml

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.devices.nodes.deployments.plan import Plane
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.managed_topology import enable_topology
from gitops_ctl.server.manager import build_manager_process
from gitops_ctl.server.processes import ProcessSpec, RestartingProcess
from gitops_ctl.server.system import take_down
from gitops_ctl.server.workers.device_runner import DeviceWorkerRunner
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects, wait_until_established
from tests.support.cluster.controllers import ADMIN, PLATFORM, make_keys, policy_text
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.runner.cli import CommandResult, run_cli
from tests.support.waiting import until
from tools.render_install import chart_objects

NAMESPACE = "campus"
WAIT_S = 120
_RULES = """\
  - paths: ["site/**"]
    verbs: [enforce, cli, secret, unconfirmed, endpoint, topology, mass-removal, plan, control, prune]
    roles: [platform-author-role]
  - {paths: ["site/**"], verbs: [approve], roles: [policy-admin-role]}
"""


class BackupSite:
    """`cluster` is the installation that commands go to."""

    cluster: DemoCluster

    def __init__(self, home: Path, stack: AsyncExitStack) -> None:
        self.home, self.env = home, DemoEnvironment(home, stack, print)
        self.keys, self.repo = make_keys(home, (PLATFORM, ADMIN)), RepoBuilder(home / "repo")
        identity = pyrage.x25519.Identity.generate()
        self.identity, self.recipient = home / "identity.txt", str(identity.to_public())
        self.identity.write_text(f"{identity}\n")
        self.output = ""
        self._parts: list[Any] = []
        self._count = 0

    async def start_server(self, *, devices: str = "", controllers: str = "") -> None:
        """What `up` starts."""
        options = ControlPlaneOptions(durable=False)
        self.cluster = await self.env.start_cluster(
            self._name_next(), options, manager=True, devices=devices, controllers=controllers
        )

    async def start_cluster(self) -> None:
        """An API server with the objects of the chart, owned by Helm. The manager does not run yet."""
        self.cluster = await self.env.start_cluster(self._name_next(), ControlPlaneOptions(nodes=1, durable=False))
        first = [obj for obj in load_product_objects() if obj["kind"] in ("Namespace", "CustomResourceDefinition")]
        await self.cluster.apply(first)
        await wait_until_established(self.cluster.client, RestMapper(self.cluster.client))
        await self.cluster.apply([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}])
        await self.cluster.apply(list_chart_objects(), manager="helm")
        volume = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/journal"}}
        await self.cluster.apply(
            [{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "journal"}, "spec": volume}]
        )

    async def start_manager(self, *options: str) -> None:
        cluster = self.cluster
        spec = build_manager_process(cluster.directory, url=cluster.state.url, clock=self.env.clock)
        await self.keep_running(enable_topology(spec, *options))

    def start_network_worker(self) -> None:
        cluster = self.cluster
        runner = DeviceWorkerRunner(
            cluster.directory, NAMESPACE, url=cluster.state.url, clock=self.env.clock, log=print, plane=Plane.NETWORK
        )
        self._add_part(runner)
        runner.start()

    async def keep_running(self, spec: ProcessSpec) -> None:
        process = RestartingProcess(spec, clock=self.env.clock, on_change=lambda _pid, _exit: None)
        self._add_part(process)
        await process.start()

    async def destroy(self) -> None:
        while self._parts:
            await self._parts.pop().stop(graceful=False)
        await take_down(self.cluster.directory, purge=True)
        assert not self.cluster.directory.etcd.exists()
        assert not self.cluster.directory.devices.exists()

    async def run(self, *arguments: str, code: int = 0, typed: str | None = None) -> CommandResult:
        done = await run_cli(*arguments, kubeconfig=self.cluster.kubeconfig, typed=typed, cwd=self.repo.path)
        self.output += done.out + done.err
        print("$ gitops-ctl", *arguments, f"\n{done.out}{done.err}")
        assert done.code == code
        return done

    async def bootstrap(self, documents: dict[str, Any]) -> None:
        files = {POLICY_PATH: policy_text(self.keys) + _RULES, **_format_files(documents)}
        self.repo.commit(files, author=f"{ADMIN} <{ADMIN}@example.net>", signer=self.keys[ADMIN])
        options = ("--allow-file-url", "-n", NAMESPACE, "--path", "site", "--no-install", "--grant")
        await self.run("bootstrap", self.repo.url, *options, typed="y\ny\n")

    async def commit(self, documents: dict[str, Any], *, author: str = PLATFORM) -> str:
        """Commit documents by name, where None deletes one, and wait until the Sync has tried that commit."""
        deleted = [f"site/{name}.yaml" for name, document in documents.items() if document is None]
        commit = self.repo.commit(
            _format_files(documents),
            delete=deleted,
            author=f"{author} <{author}@example.net>",
            signer=self.keys[author],
        )
        request = {"metadata": {"annotations": {"gitops-ctl.dev/requested-at": commit}}}
        await self.cluster.client.patch_merge(GIT_SOURCE.path(NAMESPACE, "main"), request)
        await self.until(SYNC.path(NAMESPACE, "main"), lambda status: status.get("lastAttemptedRevision") == commit)
        return commit

    async def until(self, path: str, holds: Any) -> Any:
        """Return an object's status once `holds` is true of it, for the current generation."""
        last: dict[str, Any] = {}

        async def is_so() -> bool:
            obj: Any = await self.cluster.client.find(path) or {}
            last.clear()
            last.update(obj.get("status", {}))
            generation = obj.get("metadata", {}).get("generation")
            return bool(last) and last.get("observedGeneration", generation) == generation and holds(last)

        try:
            await until(is_so, timeout_s=WAIT_S)
        except AssertionError:
            raise AssertionError(f"{path} has {json.dumps(last)}") from None
        return last

    async def back_up(self, name: str, *options: str) -> Path:
        await self.run("backup", str(self.home / name), "-r", self.recipient, *options)
        return self.home / name

    async def restore(self, file: Path, *options: str, code: int = 0) -> CommandResult:
        return await self.run("restore", str(file), "-i", str(self.identity), "--wait=90", *options, code=code)

    def _name_next(self) -> str:
        self._count += 1
        return f"system-{self._count}"

    def _add_part(self, part: Any) -> None:
        self._parts.append(part)
        self.env.stack.push_async_callback(part.stop, graceful=False)


def list_chart_objects() -> list[dict[str, Any]]:
    values = {"managedTopology": {"enabled": True, "namespaces": [NAMESPACE], "createFleetPolicy": True}}
    return [obj for obj in chart_objects(values) if obj["kind"] != "Deployment"]


def _format_files(documents: dict[str, Any]) -> dict[str, str]:
    return {f"site/{name}.yaml": yaml.safe_dump(tree) for name, tree in documents.items() if tree is not None}
