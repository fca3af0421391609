"""Simulated Nodes make a Deployment available, and other Nodes are left alone."""

import asyncio
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.cluster.kwok import Kwok, find_kwok
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import start_supervisor, stop_supervisor
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.runner.processes import processes_of
from tests.support.waiting import block_until

pytestmark = [pytest.mark.peers, pytest.mark.slow]


@pytest.fixture(scope="session")
def kwok() -> Kwok:
    """kwok and its stages."""
    return asyncio.run(find_kwok(progress=stderr_progress()))


@pytest.fixture
def system(control_plane: ControlPlaneHandle, kwok: Kwok, tmp_path: Path) -> Iterator[ControlPlaneHandle]:
    """A dedicated control plane with two simulated Nodes, because Nodes are cluster-scoped."""

    async def start() -> ControlPlaneHandle:
        job = SupervisorJob(
            tmp_path / "system",
            control_plane.binaries,
            ControlPlaneOptions(durable=False, nodes=2, audit=True),
            kwok=kwok,
        )
        state = await start_supervisor(job, clock=SystemClock())
        return ControlPlaneHandle(SystemDirectory(tmp_path / "system"), state, control_plane.binaries)

    handle = asyncio.run(start())
    yield handle
    asyncio.run(stop_supervisor(handle.directory))
    assert processes_of(str(tmp_path / "system")) == []


def test_a_deployment_becomes_available_and_a_foreign_node_is_left_alone(system: ControlPlaneHandle) -> None:
    foreign = {"metadata": {"name": "switch-1"}, "spec": {"unschedulable": True}}
    assert system.request("POST", "/api/v1/nodes", foreign).status == 201
    block_until(lambda: _conditions(system, "/api/v1/nodes/node-1").get("Ready") == "True")

    labels = {"app": "web"}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "web", "image": "example.net/web:1"}]}}
    spec = {"replicas": 3, "selector": {"matchLabels": labels}, "template": pod}
    path = "/apis/apps/v1/namespaces/default/deployments"
    assert system.request("POST", path, {"metadata": {"name": "web"}, "spec": spec}).status == 201
    block_until(lambda: _conditions(system, f"{path}/web").get("Available") == "True", timeout_s=60)

    assert _conditions(system, "/api/v1/nodes/switch-1").get("Ready") != "True"


def _conditions(system: ControlPlaneHandle, path: str) -> dict[str, str]:
    body: dict[str, Any] = system.request("GET", path).body
    return {entry["type"]: entry["status"] for entry in body.get("status", {}).get("conditions", [])}
