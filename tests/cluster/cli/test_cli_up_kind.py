"""`gitops-ctl up` with the kind provider, using a fake `kind` that hands out a real API server."""

import asyncio
import os
import signal
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import start_supervisor, stop_supervisor
from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle
from tests.support.cluster.rbac import denied
from tests.support.runner.cli import CommandResult, run_cli
from tests.support.runner.processes import is_running
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

MANAGER = "system:serviceaccount:gitops-ctl-system:gitops-ctl-manager"
KIND = """#!/bin/sh
echo "$1" >> "{folder}/calls"
if [ "$1" = create ]; then cp "{kubeconfig}" "$6"; echo "$4" > "{folder}/clusters"; fi
if [ "$1" = get ]; then cat "{folder}/clusters" || true; fi
"""


@pytest.fixture
async def plane(control_plane: ControlPlaneHandle, tmp_path: Path) -> AsyncIterator[ControlPlaneHandle]:
    """A dedicated API server, since the admission policies are installed."""
    directory, options = (
        SystemDirectory(tmp_path / "plane"),
        ControlPlaneOptions(audit=True, durable=False, controllers=False),
    )
    job = SupervisorJob(directory.path, control_plane.binaries, options, owner=os.getpid())
    yield ControlPlaneHandle(directory, await start_supervisor(job, clock=SystemClock()), control_plane.binaries)
    await stop_supervisor(SystemDirectory(tmp_path / "system"))
    await stop_supervisor(directory)


async def test_the_manager_runs_beside_a_kind_cluster_with_its_own_account(
    plane: ControlPlaneHandle, tmp_path: Path
) -> None:
    for name, text in {
        "kind": KIND.format(folder=tmp_path, kubeconfig=plane.kubeconfig),
        "docker": "#!/bin/sh\necho Docker version 27.0.0",
    }.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)

    async def run(*arguments: str) -> CommandResult:
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "KUBEBUILDER_ASSETS": ""}
        done = await run_cli(*arguments, "--directory", str(tmp_path / "system"), environment=environment)
        assert done.code == 0, done.err
        return done

    audit = AuditLog(plane.audit)
    first, twin = [done.json for done in await asyncio.gather(run("up", "-o", "json"), run("up", "-o", "json"))]
    assert first == twin, "two that start it together get the same system"
    assert (first["provider"], first["server"]) == ("kind", plane.url)
    await until(lambda: any("/syncs" in item["requestURI"] for item in audit.entries(user=MANAGER)), what="it works")
    assert denied(audit.entries(user=MANAGER)) == []

    os.kill(first["supervisor"], signal.SIGKILL)
    await until(lambda: not is_running(first["manager"]), what="the manager went with its supervisor")
    second = (await run("up", "-o", "json")).json
    assert is_running(second["manager"])

    await run("down", "--purge")
    assert not is_running(second["manager"])
    assert (tmp_path / "calls").read_text().split() == ["get", "create", "get", "export", "delete"]
    assert not (tmp_path / "system").exists()
