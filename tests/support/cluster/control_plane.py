"""A real control plane, started once per test run and shared by all pytest workers.

The first worker that needs it starts the supervisor of gitops-ctl, owned by the process of the whole run, so that
nothing is left behind if that process exits or is killed. Each test gets its own namespace.
"""

import asyncio
import fcntl
import http.client
import json
import os
import re
import secrets
import ssl
import sys
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Any, Protocol

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions, build_client_context, issue_kubeconfig
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.programs.binaries import Binaries, build_binaries, find_binaries
from gitops_ctl.server.state import SystemDirectory, SystemState
from gitops_ctl.server.supervisor import start_supervisor

_RUNNER = "GITOPS_CTL_TEST_RUNNER"
OPTIONS = ControlPlaneOptions(audit=True, durable=False, event_ttl="10m")
NEWEST_OPTIONS = replace(
    OPTIONS,
    feature_gates=("GenericWorkload", "TopologyAwareWorkloadScheduling"),
    api_versions=("scheduling.k8s.io/v1beta1",),
)
"""It serves native Workloads and PodGroups, whose schemas are bundled too."""


@dataclass(frozen=True)
class ApiResponse:
    """A response of the API server."""

    status: int
    body: Any


class ControlPlaneHandle:
    """The running control plane of this test run.

    Attributes:
        url: base address of the API server.
        kubeconfig: file of its administrator.
        kubectl: program that fits the server.
        audit: path of the audit log.
    """

    def __init__(self, directory: SystemDirectory, state: SystemState, binaries: Binaries) -> None:
        self.directory = directory
        self.state = state
        self.url = state.url
        self.kubeconfig = Path(state.kubeconfig)
        self.kubectl = binaries.kubectl
        self.binaries = binaries
        self.audit = Path(state.audit_log)

    @cached_property
    def ssl_context(self) -> ssl.SSLContext:
        """TLS context of the administrator."""
        return build_client_context(self.directory, self.kubeconfig)

    def kubeconfig_for(self, user: str, groups: tuple[str, ...] = ()) -> Path:
        """A kubeconfig with a client certificate for `user` in `groups`."""
        name = f"test-{re.sub('[^a-z0-9]+', '-', user.lower())}-{secrets.token_hex(4)}"
        return issue_kubeconfig(self.directory, name, server=self.url, user=user, groups=groups, clock=SystemClock())

    def request(
        self,
        method: str,
        path: str,
        body: object = None,
        *,
        content_type: str = "application/json",
        accept: str = "*/*",
    ) -> ApiResponse:
        """One plain request as the administrator, apart from the client under test."""
        host, port = self.url.removeprefix("https://").split(":")
        connection = http.client.HTTPSConnection(host, int(port), context=self.ssl_context, timeout=30)
        try:
            headers = {"Content-Type": content_type, "Accept": accept, "User-Agent": "tests"}
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            reply = connection.getresponse()
            text = reply.read().decode()
        finally:
            connection.close()
        try:
            return ApiResponse(reply.status, json.loads(text))
        except ValueError:
            return ApiResponse(reply.status, text)


class AuditLog:
    """The requests that the server handled since this object was created. An entry appears with its response."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._start = path.stat().st_size

    def mark(self) -> None:
        """Forget what happened until now."""
        self._start = self._path.stat().st_size

    def entries(
        self, *, user: str = "", user_agent: str = "", verbs: tuple[str, ...] = (), namespace: str = ""
    ) -> list[Mapping[str, Any]]:
        """Audit events in order, narrowed by exact user, part of the user agent, verbs and namespace."""
        with self._path.open("rb") as stream:
            stream.seek(self._start)
            # The last line may still be being written.
            lines = stream.read().split(b"\n")[:-1]
        # Most lines are of others, and need not be parsed to see it.
        user_word, namespace_word = user.encode(), namespace.encode()
        events = [json.loads(line) for line in lines if user_word in line and namespace_word in line]
        return [
            event
            for event in events
            if (not user or user in {_user(event), event.get("impersonatedUser", {}).get("username")})
            and user_agent in event.get("userAgent", "")
            and (not verbs or event["verb"] in verbs)
            and (not namespace or event.get("objectRef", {}).get("namespace") == namespace)
        ]

    def writes(self, **narrowed: Any) -> list[Mapping[str, Any]]:
        """Entries that changed something."""
        return self.entries(verbs=("create", "update", "patch", "delete", "deletecollection"), **narrowed)


def _user(event: Mapping[str, Any]) -> str:
    return str(event.get("user", {}).get("username", ""))


def pytest_configure(config: pytest.Config) -> None:
    """Remember the process of the whole run before workers are started: the control plane lives as long as it does."""
    if not hasattr(config, "workerinput"):
        os.environ[_RUNNER] = str(os.getpid())


@pytest.fixture(scope="session")
def control_plane(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> ControlPlaneHandle:
    """The control plane of this run, started on first use."""
    base = tmp_path_factory.getbasetemp()
    shared = base if worker_id == "master" else base.parent
    return asyncio.run(_shared_control_plane(shared / "control-plane", find_binaries))


@pytest.fixture(scope="session")
def newest_control_plane(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> ControlPlaneHandle:
    """The newest supported Kubernetes, which has to be compiled: only for tests that depend on its version."""
    base = tmp_path_factory.getbasetemp()
    shared = base if worker_id == "master" else base.parent
    return asyncio.run(_shared_control_plane(shared / "newest-control-plane", build_binaries, NEWEST_OPTIONS))


async def _shared_control_plane(
    directory: Path, find: Callable[..., Awaitable[Binaries]], options: ControlPlaneOptions = OPTIONS
) -> ControlPlaneHandle:
    folder = SystemDirectory(directory)
    with directory.with_suffix(".lock").open("ab") as lock:
        await asyncio.to_thread(fcntl.flock, lock, fcntl.LOCK_EX)
        binaries = await find(progress=LineProgress(sys.__stderr__ or sys.stderr))
        state = folder.state()
        if state is None:
            job = SupervisorJob(directory, binaries, options, owner=int(os.environ[_RUNNER]))
            state = await start_supervisor(job, clock=SystemClock())
    return ControlPlaneHandle(folder, state, binaries)


@pytest.fixture
def namespace(control_plane: ControlPlaneHandle, request: pytest.FixtureRequest) -> Iterator[str]:
    """A namespace of this test alone.  It goes with the control plane: to remove it takes a hundred requests, of each kind that there is."""
    words = re.sub("[^a-z0-9]+", "-", request.node.name.lower()).strip("-")[:40].strip("-")
    name = f"{words}-{secrets.token_hex(3)}"
    made = control_plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
    assert made.status == 201, made.body
    yield name
    # The manager of each later test would list what a Sync has left.
    control_plane.request("DELETE", f"/api/v1/namespaces/{name}/configmaps?labelSelector=gitops-ctl.dev/owner")


@pytest.fixture
def audit_log(control_plane: ControlPlaneHandle) -> AuditLog:
    """Reads what the server was asked, from now on."""
    return AuditLog(control_plane.audit)


class UserFactory(Protocol):
    """Creates clients for other identities, which are closed after the test."""

    async def __call__(self, name: str, groups: tuple[str, ...] = ()) -> Any: ...


@pytest.fixture
async def kube_admin(control_plane: ControlPlaneHandle) -> AsyncIterator[Any]:
    """The real client, as the administrator."""
    async with AsyncExitStack() as stack:
        yield await _client(stack, control_plane.kubeconfig)


@pytest.fixture
async def kube_user(control_plane: ControlPlaneHandle) -> AsyncIterator[UserFactory]:
    """`await kube_user("network-author", ("authors",))` is the real client with a certificate for that user."""
    async with AsyncExitStack() as stack:

        async def make(name: str, groups: tuple[str, ...] = ()) -> Any:
            return await _client(stack, control_plane.kubeconfig_for(name, groups))

        yield make


async def _client(stack: AsyncExitStack, kubeconfig: Path) -> Any:
    from gitops_ctl.kube.client import KubeClient
    from gitops_ctl.kube.config import load_cluster

    config = await load_cluster(kubeconfig, allow_exec=False)
    return await stack.enter_async_context(KubeClient(config, component="tests", clock=SystemClock()))
