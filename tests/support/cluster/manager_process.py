"""Run the manager as a real process with the chart's RBAC rules, on a dedicated control plane.

A manager watches every namespace, so it cannot share an API server with in-process controllers. The second control
plane starts once per test run. A test holds a file lock while using it, since two managers would reconcile each other's
tenants.
"""

import asyncio
import fcntl
import os
import signal
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import PRODUCT_MANAGER, SYSTEM_NAMESPACE
from gitops_ctl.cli.main import run
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.manager import install_product
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER, Tenant, build_tenant_objects
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects
from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle, _shared_control_plane
from tests.support.cluster.controllers import SOURCE, RunningControllers, product
from tests.support.cluster.rbac import denied
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.servers import Authority, HttpsGitServer
from tests.support.runner.forks import Forked
from tests.support.waiting import until

USER = f"system:serviceaccount:{SYSTEM_NAMESPACE}:gitops-ctl-manager"
GROUPS = ("system:serviceaccounts", f"system:serviceaccounts:{SYSTEM_NAMESPACE}", "system:authenticated")
LEASE = f"/apis/coordination.k8s.io/v1/namespaces/{SYSTEM_NAMESPACE}/leases/gitops-ctl-manager"
PASSWORD = "planted-git-password"


@dataclass
class ManagerProcess:
    """A running `gitops-ctl manager`. A group in its certificate distinguishes replicas in the audit log."""

    process: Forked
    log: Path
    mark: str

    def signal(self, number: signal.Signals) -> None:
        os.kill(self.process.pid, number)

    async def ended(self, *, timeout_s: float = 60.0) -> int:
        """Its exit code."""

        def over() -> bool:
            return self.process.poll() is not None

        await until(over, what=f"the manager ends; {self.log.read_text()[-2000:]}", timeout_s=timeout_s)
        return self.process.poll() or 0

    async def terminate(self) -> int:
        self.signal(signal.SIGTERM)
        return await self.ended()

    def end(self) -> None:
        """At once, whatever state it is in."""
        self.process.kill()


@dataclass
class Managed:
    """A control plane with gitops-ctl installed, one tenant, its HTTPS Git server, and the managers of a test."""

    plane: ControlPlaneHandle
    admin: KubeClient
    tenant: RunningControllers
    server: HttpsGitServer
    directory: Path
    audit: AuditLog
    processes: list[ManagerProcess] = field(default_factory=list)
    metrics_url: str = ""

    async def start(self, mark: str = "first", *, lease_s: float = 15.0, options: Sequence[str] = ()) -> ManagerProcess:
        """Start a manager; it may or may not get the Lease."""
        kubeconfig = self.plane.kubeconfig_for(USER, (*GROUPS, f"tests:{mark}"))
        log = self.directory / f"manager-{mark}-{len(self.processes)}.log"
        argv = (
            "manager",
            f"--kubeconfig={kubeconfig}",
            f"--cache-dir={self.directory / f'cache-{mark}'}",
            f"--lease-duration={lease_s:g}",
            f"--identity={mark}",
            *options,
        )
        made = ManagerProcess(Forked(run, argv, log=log), log, mark)
        self.processes.append(made)
        return made

    async def holder(self) -> str:
        """The identity that the Lease names; empty when it is free."""
        result: Any = await self.admin.find(LEASE) or {"spec": {}}
        return str(result["spec"].get("holderIdentity") or "")

    async def until_leads(self, mark: str) -> None:
        async def leads() -> bool:
            return (await self.holder()).startswith(f"{mark}/")

        await until(leads, what=f"{mark} leads", timeout_s=60)

    def entries(self, mark: str = "", *, writes: bool = False) -> list[Any]:
        """Requests of our managers, or of one of them, since the mark of the audit log."""
        result = self.audit.writes() if writes else self.audit.entries()
        group = f"tests:{mark}"
        return [
            event
            for event in result
            if event["user"]["username"] == USER and (not mark or group in event["user"].get("groups", ()))
        ]

    async def push(self, files: dict[str, str] | None = None, **more: Any) -> str:
        """Commit, and ask for a poll as a person does."""
        commit = self.tenant.commit(files, **more)
        await self.poll()
        return commit

    async def poll(self) -> None:
        await self.tenant.admin.patch_merge(
            self.tenant.source_path,
            {"metadata": {"annotations": {"gitops-ctl.dev/requested-at": os.urandom(4).hex()}}},
        )


async def put_all(client: KubeClient, trees: Sequence[JsonObject], *, manager: str) -> None:
    """Apply the objects in order.  Product and tenant need two managers: both write to one ConfigMap."""
    mapper = RestMapper(client)
    for obj in trees:
        gvk, name = GroupVersionKind.from_object(obj), ObjectId.from_object(obj)
        resource = await mapper.get_resource(gvk)
        await client.apply(resource.path(name.namespace, name.name), obj, manager=manager, force=True)


@asynccontextmanager
async def managed(
    plane: ControlPlaneHandle, namespace: str, directory: Path, *, keys: dict[str, SshKey]
) -> AsyncIterator[Managed]:
    """Install the chart without its Deployment, and one tenant. Any 403 for a manager fails the test."""
    async with AsyncExitStack() as stack:
        config = await load_cluster(plane.kubeconfig, allow_exec=False)
        admin = await stack.enter_async_context(KubeClient(config, component="tests"))
        await _install(admin)
        authority = Authority()
        certificate = authority.issue(directory)
        server = stack.enter_context(HttpsGitServer(directory, certificate, users={"controller": PASSWORD}))
        await put_all(
            admin, [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}], manager=TENANT_MANAGER
        )
        tenant = await stack.enter_async_context(product(admin, admin, namespace, directory, keys=keys))
        tenant.url = server.url("repo/.git")
        desired = Tenant(
            namespace=namespace,
            source=SOURCE,
            sync="site",
            url=tenant.url,
            branch="main",
            path="site",
            service_account="applier",
            root=tenant.root,
            policy_digest="",
            credentials={"username": "controller", "password": PASSWORD},
            ca=authority.pem.decode(),
        )
        objects = [obj for obj in build_tenant_objects(desired) if obj["kind"] not in ("GitSource", "Sync")]
        await put_all(admin, objects, manager=TENANT_MANAGER)
        await tenant.source(
            credentialsSecretRef={"name": f"{SOURCE}-git"}, caConfigMapRef={"name": f"{SOURCE}-ca"}, interval="1h"
        )
        await tenant.sync()
        made = Managed(plane, admin, tenant, server, directory, AuditLog(plane.audit))
        try:
            await _until_rights_hold(admin, namespace)
            whole = AuditLog(plane.audit)
            yield made
            refused = _denied_in(whole, namespace)
            assert not refused, refused
        finally:
            for process in made.processes:
                process.end()
                # pytest shows it when the test failed.
                print(process.log.read_text()[-4000:])
            await admin.delete(LEASE)
            # The manager of the next test would ask for their Secrets while the rights to them go with the namespace.
            sources = tenant.source_path.rpartition("/")[0]
            for obj in (await admin.list_all(sources)).items:
                await admin.delete(f"{sources}/{get_str(obj, 'metadata', 'name')}")
            await admin.delete(f"/api/v1/namespaces/{namespace}")


def _denied_in(log: AuditLog, namespace: str) -> list[tuple[str, str, str]]:
    """What the managers were refused; but not about what earlier tenants have left, whose rights go with their namespaces."""
    result = denied(log.entries(user=USER))
    return [item for item in result if namespace in item[1] or "/namespaces/managed-" not in item[1]]


async def _install(admin: KubeClient) -> None:
    """Once on each control plane; after that only the parameters of the policies, which tests change."""
    if await admin.find(f"/api/v1/namespaces/{SYSTEM_NAMESPACE}") is None:
        await install_product(admin)
    else:
        await put_all(admin, _parameters(), manager=PRODUCT_MANAGER)


@cache
def _parameters() -> tuple[JsonObject, ...]:
    return tuple(obj for obj in load_product_objects() if obj["kind"] == "ConfigMap")


async def _until_rights_hold(admin: KubeClient, namespace: str) -> None:
    """Wait until the authorizer knows the new roles; a manager that started earlier would get 403."""

    async def may() -> bool:
        review: JsonObject = {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SubjectAccessReview",
            "spec": {
                "user": USER,
                "groups": list(GROUPS),
                "resourceAttributes": {
                    "namespace": namespace,
                    "verb": "impersonate",
                    "resource": "serviceaccounts",
                    "name": "applier",
                },
            },
        }
        response: Any = await admin.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
        return bool(response["status"]["allowed"])

    await until(may, what="the manager's rights hold")


@pytest.fixture(scope="session")
def manager_plane(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> ControlPlaneHandle:
    """A second control plane of this run, for managers that run as processes."""
    base = tmp_path_factory.getbasetemp()
    shared = base if worker_id == "master" else base.parent
    return asyncio.run(_shared_control_plane(shared / "manager-plane", find_binaries))


@pytest.fixture(name="managed")
async def managed_tenant(
    manager_plane: ControlPlaneHandle, tmp_path: Path, people: dict[str, SshKey]
) -> AsyncIterator[Managed]:
    """One tenant, alone on the control plane for managers; import it (with `manager_plane` and `people`) into a test module."""
    with manager_plane.directory.path.with_suffix(".turn").open("ab") as turn:
        await asyncio.to_thread(fcntl.flock, turn, fcntl.LOCK_EX)
        namespace = f"managed-{os.urandom(4).hex()}"
        async with managed(manager_plane, namespace, tmp_path, keys=people) as made:
            yield made
