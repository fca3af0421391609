"""The manager's controller against the API server double, for states that a shared real server cannot be put in."""

import asyncio
from contextlib import asynccontextmanager
from datetime import UTC, datetime

import pytest

from gitops_ctl.app.controllers import build_controllers
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.resources import DEPLOYMENT, NETWORK_CONTROLLER
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Registration
from tests.doubles.apiserver import ApiServer, FakeApiServer
from tests.support.api.network_controllers import a_controller
from tests.support.network_controllers.manager import OPTIONS, WRITER
from tests.support.sync.harness import TIMING, install_crds
from tests.support.waiting import until

pytestmark = pytest.mark.ci


@pytest.fixture
async def client():
    """Every object is created in the same second."""
    api = ApiServer(lag=0, now=lambda: datetime(2026, 11, 30, tzinfo=UTC))
    async with FakeApiServer(api) as server, KubeClient(ClusterConfig(server.url), component="tests") as made:
        await made.create("/api/v1/namespaces", {"metadata": {"name": "team-a"}})
        yield made


@asynccontextmanager
async def running(client, cache, monkeypatch):
    adapters = AdapterRegistry([Registration(WRITER, lambda: pytest.fail("the manager called a factory"))])
    monkeypatch.setattr("gitops_ctl.network_controllers.installed_adapters.ADAPTERS", adapters)
    events = EventRecorder(client, instance="tests")
    controller = build_controllers(
        client, cache=cache, events=events, require_leader=lambda: None, timing=TIMING, network=OPTIONS
    ).domains.network_controllers
    task = asyncio.create_task(controller.run())
    try:
        yield
    finally:
        controller.stop()
        await task


async def until_reason(client, name, reason):
    async def has_reason():
        obj = await client.get(NETWORK_CONTROLLER.path("team-a", name))
        return (get_condition(obj.get("status", {}), "Ready") or {}).get("reason") == reason

    await until(has_reason, what=f"{name} is {reason}", timeout_s=60)


async def test_crds_that_are_installed_later_are_served_without_a_restart(client, tmp_path, monkeypatch):
    async with running(client, tmp_path, monkeypatch):
        await until(lambda: client.calls["list", "networkcontrollers"] > 1, what="a list is retried")
        await install_crds(client)
        await client.create(NETWORK_CONTROLLER.path("team-a"), a_controller())
        await until_reason(client, "campus", "WorkerUnavailable")


@pytest.mark.slow
async def test_a_new_owner_creates_its_worker_only_after_that_of_its_rival_is_gone(client, tmp_path, monkeypatch):
    await install_crds(client)
    old, new = (DEPLOYMENT.path("team-a", f"{name}-controller-worker") for name in ("b", "a"))
    async with running(client, tmp_path, monkeypatch):
        await client.create(NETWORK_CONTROLLER.path("team-a"), a_controller("b"))
        await until_reason(client, "b", "WorkerUnavailable")
        await client.patch_merge(old, {"metadata": {"finalizers": ["example.net/pod-is-terminating"]}})
        await client.create(NETWORK_CONTROLLER.path("team-a"), a_controller("a"))
        await until_reason(client, "a", "WorkerUnavailable")
        await until_reason(client, "b", "DuplicateEndpoint")
        assert ("deletionTimestamp" in (await client.get(old))["metadata"], await client.find(new)) == (True, None)
        await client.patch_merge(old, {"metadata": {"finalizers": None}})
        await until(lambda: client.find(new), timeout_s=60)
        assert await client.find(old) is None
