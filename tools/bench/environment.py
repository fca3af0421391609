"""The environment of cluster benchmarks: real etcd and kube-apiserver, a Git server and the manager.

No controller-manager or kubelet runs, because they would act on the applied objects during a measurement. The manager
has its shipped permissions, and the Sync's ServiceAccount may do everything.
"""

import asyncio
import shutil
import sys
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import gitops_ctl
from gitops_ctl.api.names import API_VERSION, MANAGER_ACCOUNT, POLICY_PATH, PRODUCT_MANAGER, SYSTEM_NAMESPACE
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.lab.git.checkout import DemoCheckout
from gitops_ctl.lab.git.server import GitLogin, GitServer
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.server.cluster.control_plane import ControlPlane, ControlPlaneOptions, issue_kubeconfig
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec, read_log_tail
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.sync.model import OwnerId
from gitops_ctl.workflows.bootstrap.install import Tenant, build_tenant_objects
from gitops_ctl.workflows.bootstrap.manifests import force_apply, load_product_objects, wait_until_established
from tools.bench.process import Audit

NAMESPACE = "bench"
SOURCE = "network"
SYNC = "site"
ACCOUNT = "applier"
AUTHOR = "network-author"
MANAGER_AGENT = f"gitops-ctl/{gitops_ctl.__version__} (manager)"
WEBHOOK_SECRET = "only-for-the-benchmark"
_LOGIN = GitLogin("controller", "only-for-the-benchmark")
_OPTIONS = ControlPlaneOptions(
    audit=True, durable=False, controllers=False, service_range="10.96.0.0/16", start_timeout_s=600.0
)
_RBAC = "rbac.authorization.k8s.io"


def policy_text(keys: Iterable[str], *, person: str = AUTHOR) -> str:
    """One person who may do everything; `keys` are entries of its key list."""
    entries = "\n".join(f"      - {key}" for key in keys)
    return (
        f"apiVersion: {API_VERSION}\nkind: TrustPolicy\npeople:\n  - name: {person}\n    keys:\n{entries}\n"
        f"roles:\n  all: [{person}]\nrules:\n"
        f'  - {{paths: ["{POLICY_PATH}"], verbs: [trust], roles: [all]}}\n'
        '  - {paths: ["**"], verbs: [edit, delete, consent], roles: [all]}\n  - {verbs: [merge], roles: [all]}\n'
    )


@dataclass
class BenchEnvironment:
    """The running components, and operations on them.

    Attributes:
        manager_pid: 0 while no manager runs.
        webhook: the address that accepts deliveries while a manager runs.
    """

    directory: Path
    plane: ControlPlane
    client: KubeClient
    workshop: DemoCheckout
    server: GitServer
    audit: Audit
    cluster_uid: str
    root: str = ""
    digest: str = ""
    url: str = ""
    ca: str = ""
    manager_pid: int = 0
    webhook: str = ""
    metrics: str = ""
    _family: ProcessGroup = field(default_factory=ProcessGroup)

    # -- Git ---------------------------------------------------------------------------------------------------------

    def begin(self, name: str, files: Iterable[tuple[str, str]]) -> str:
        """A new repository: the policy is its root, all files are the second commit; gives that commit."""
        self.workshop = DemoCheckout(self.directory / "people" / name, self.workshop.ca_file, _LOGIN)
        self.workshop.directory.mkdir(parents=True)
        self.url = self.server.create(name)
        self.workshop.start(self.url)
        policy = policy_text([f'{{ssh: "{self.workshop.person(AUTHOR).public_key}"}}'])
        self.write([(POLICY_PATH, policy)])
        self.root = self.workshop.commit("Begin", author=AUTHOR)
        self.digest = digest_bytes(policy.encode())
        return self.push(files, message="Add all documents")

    def write(self, files: Iterable[tuple[str, str]]) -> list[str]:
        names = []
        for name, text in files:
            path = self.workshop.checkout / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            names.append(name)
        return names

    def push(self, files: Iterable[tuple[str, str]], *, message: str = "Change") -> str:
        """Write, commit and push; gives the commit."""
        names = self.write(files)
        paths = names if len(names) < 10 else ["."]
        commit = self.workshop.commit(message, author=AUTHOR, paths=paths)
        self.workshop.push()
        return commit

    # -- processes ---------------------------------------------------------------------------------------------------

    async def start_manager(self, *options: str) -> None:
        """Start the manager as a child with its shipped rights, and further options; returns when it runs."""
        user = f"system:serviceaccount:{SYSTEM_NAMESPACE}:{MANAGER_ACCOUNT}"
        groups = ("system:serviceaccounts", f"system:serviceaccounts:{SYSTEM_NAMESPACE}", "system:authenticated")
        kubeconfig = issue_kubeconfig(
            self.plane.directory, "manager", server=self.plane.url, user=user, groups=groups, clock=SystemClock()
        )
        webhook, metrics = pick_ports(2)
        self.webhook = f"127.0.0.1:{webhook}"
        self.metrics = f"127.0.0.1:{metrics}"
        argv = (
            sys.executable,
            "-m",
            "gitops_ctl",
            "manager",
            f"--kubeconfig={kubeconfig}",
            "--log-level=warning",
            f"--cache-dir={self.directory / 'clones'}",
            # A busy machine must not cost the manager its Lease.
            "--lease-duration=60",
            f"--webhook-address={self.webhook}",
            f"--metrics-address={self.metrics}",
            *options,
        )
        shutil.rmtree(self.directory / "clones", ignore_errors=True)
        self._family = ProcessGroup()
        # Keep bytecode, as an installation does, even if the environment disables it.
        environment = {"PYTHONDONTWRITEBYTECODE": ""}
        log = self.plane.directory.logs / "manager.log"
        await self._family.spawn(ProcessSpec("manager", argv, log, environment, grace_s=20.0))
        self.manager_pid = self._family.pids["manager"]

    async def stop_manager(self) -> None:
        await self._family.stop()
        self.manager_pid = 0

    # -- objects -----------------------------------------------------------------------------------------------------

    @property
    def account(self) -> str:
        return f"system:serviceaccount:{NAMESPACE}:{ACCOUNT}"

    @property
    def owner(self) -> OwnerId:
        return OwnerId(self.cluster_uid, NAMESPACE, SOURCE, SYNC)

    def _path(self, plural: str, name: str) -> str:
        return f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/{plural}/{name}"

    async def create_source(self) -> None:
        """The tenant with its source; no Sync yet."""
        tenant = Tenant(
            namespace=NAMESPACE,
            source=SOURCE,
            sync=SYNC,
            url=self.url,
            branch="main",
            path="",
            service_account=ACCOUNT,
            root=self.root,
            policy_digest=self.digest,
            credentials={"username": _LOGIN.user, "password": _LOGIN.password},
            ca=self.ca,
            interval="10m",
        )
        mapper = RestMapper(self.client)
        for desired in (*build_tenant_objects(tenant), *_extra_rights(self.account)):
            tree: dict[str, Any] = {**desired}
            if tree["kind"] == "Sync":
                continue
            if tree["kind"] == "GitSource":
                tree["spec"] = {**tree["spec"], "forge": _FORGE}
            await force_apply(self.client, mapper, obj=tree, manager="bench")

    async def create_sync(self, name: str = SYNC, **spec: Any) -> None:
        body: dict[str, Any] = {
            "apiVersion": API_VERSION,
            "kind": "Sync",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {
                "sourceRef": {"name": SOURCE},
                "serviceAccountName": ACCOUNT,
                "targetNamespace": NAMESPACE,
                "prune": {"enabled": True},
                **spec,
            },
        }
        await self.client.apply(self._path("syncs", name), body, manager="bench", force=True)

    async def request_reconcile(self, timestamp: str) -> None:
        """Request a reconcile, as `gitops-ctl reconcile` does."""
        body = {"metadata": {"annotations": {"gitops-ctl.dev/requested-at": timestamp}}}
        await self.client.patch_merge(self._path("syncs", SYNC), body, manager="bench")

    async def status(self, plural: str) -> dict[str, Any]:
        tree: Any = await self.client.find(self._path(plural, SOURCE if plural == "gitsources" else SYNC)) or {}
        status: dict[str, Any] = tree.get("status", {})
        return status

    async def until_accepted(self, commit: str) -> None:
        async def accepted() -> bool:
            return bool((await self.status("gitsources")).get("accepted", {}).get("revision") == commit)

        await self.until(accepted, f"{commit} is accepted")

    async def until_applied(self, commit: str) -> None:
        async def applied() -> bool:
            return bool((await self.status("syncs")).get("lastAppliedRevision") == commit)

        await self.until(applied, f"{commit} is applied")

    async def until(self, holds: Callable[[], Awaitable[bool]], what: str, *, poll_s: float = 0.05) -> float:
        """Seconds until a claim held.

        Raises:
            TimeoutError: not within five minutes; the message has both statuses.
        """
        began_s = time.monotonic()
        while not await holds():
            if time.monotonic() - began_s > 300:
                raise TimeoutError(f"not: {what}; {await self.status('gitsources')} {await self.status('syncs')}")
            await asyncio.sleep(poll_s)
        return time.monotonic() - began_s

    async def forget_sync(self, *collections: str) -> None:
        """Remove Sync, inventories, source and applied objects, as if they had never been; no manager may run."""
        path = self._path("syncs", SYNC)
        if await self.client.find(path) is not None:
            await self.client.patch_merge(path, {"metadata": {"finalizers": None}})
        for plural in ("syncs", "inventories", "gitsources"):
            await self.clear(f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/{plural}")
        for collection in collections:
            await self.clear(collection)

    async def clear(self, collection: str) -> None:
        """Delete every object of a collection and wait until it is empty."""
        while (await self.client.list_all(collection)).items:
            names: list[Any] = list((await self.client.list_all(collection)).items)
            waiting = iter(names)

            async def work() -> None:
                for tree in waiting:  # noqa: B023  # consumed before the loop goes on
                    await self.client.delete(f"{collection}/{tree['metadata']['name']}", propagation="Background")

            async with asyncio.TaskGroup() as group:
                for _ in range(32):
                    group.create_task(work())


_FORGE = {
    "provider": "plain",
    "baseURL": "https://forge.example.net",
    "project": "bench",
    "webhookSecretRef": {"name": "webhook"},
}


def _extra_rights(account: str) -> tuple[dict[str, Any], ...]:
    """The account may do everything; the manager may read the webhook's secret."""
    _, _, namespace, name = account.split(":")
    return (
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "ClusterRoleBinding",
            "metadata": {"name": "bench-applier"},
            "roleRef": {"apiGroup": _RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": namespace}],
        },
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "webhook", "namespace": namespace},
            "stringData": {"token": WEBHOOK_SECRET},
        },
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "Role",
            "metadata": {"name": "webhook", "namespace": namespace},
            "rules": [{"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["webhook"], "verbs": ["get"]}],
        },
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "RoleBinding",
            "metadata": {"name": "webhook", "namespace": namespace},
            "roleRef": {"apiGroup": _RBAC, "kind": "Role", "name": "webhook"},
            "subjects": [{"kind": "ServiceAccount", "name": MANAGER_ACCOUNT, "namespace": SYSTEM_NAMESPACE}],
        },
    )


@asynccontextmanager
async def start_environment(directory: Path) -> AsyncIterator[BenchEnvironment]:
    """Start everything except the manager in an empty directory, for the duration of the context."""
    clock = SystemClock()
    async with AsyncExitStack() as stack:
        with open_progress(sys.stderr) as progress:
            binaries = await find_binaries(progress=progress)
        plane = ControlPlane(binaries, directory / "plane", options=_OPTIONS)
        stack.push_async_callback(plane.stop)
        kubeconfig = await plane.start()
        authority = CertificateAuthority(plane.directory.certs, "git-ca", clock=clock)
        server = GitServer.start(directory / "repositories", certificate=authority.issue_server("git"), login=_LOGIN)
        stack.callback(server.stop)
        config = await load_cluster(kubeconfig, allow_exec=False)
        client = await stack.enter_async_context(KubeClient(config, component="bench", clock=clock))
        mapper = RestMapper(client)
        for desired in load_product_objects():
            if desired["kind"] != "Deployment":
                await force_apply(client, mapper, obj=desired, manager=PRODUCT_MANAGER)
        await wait_until_established(client, mapper)
        system: Any = await client.get("/api/v1/namespaces/kube-system")
        made = BenchEnvironment(
            directory=directory,
            plane=plane,
            client=client,
            workshop=DemoCheckout(directory / "people", authority.certificate_path, _LOGIN),
            server=server,
            audit=Audit(plane.directory.logs / "audit.log"),
            cluster_uid=system["metadata"]["uid"],
            ca=authority.certificate_path.read_text(),
        )
        stack.push_async_callback(made.stop_manager)
        try:
            yield made
        except Exception as error:
            error.add_note(f"the manager said:\n{read_log_tail(plane.directory.logs / 'manager.log', lines=20)}")
            raise
