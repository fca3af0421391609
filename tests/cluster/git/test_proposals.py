"""Proposals on a real API server, as users see and edit them."""

import asyncio
import subprocess
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from tests.support.core.repository.keys import SshKey
from tests.support.git.proposal.controller import Tenant, tenant
from tests.support.runner.cli import run_cli
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


@pytest.fixture
async def lab(control_plane: Any, kube_admin: KubeClient, namespace: str, tmp_path: Path) -> AsyncIterator[Tenant]:
    async with AsyncExitStack() as stack:
        config = await load_cluster(control_plane.kubeconfig, allow_exec=False)
        manager = await stack.enter_async_context(KubeClient(config, component="proposal-tests"))
        key = SshKey.generate(tmp_path / "keys")
        yield await stack.enter_async_context(tenant(kube_admin, manager, namespace, tmp_path, key=key))


async def test_a_person_sees_phase_and_number_and_asks_again_on_the_command_line(lab: Tenant, control_plane: Any):
    await lab.ask()
    await lab.until_reason("Open")
    command = [
        str(control_plane.kubectl),
        f"--kubeconfig={control_plane.kubeconfig}",
        "-n",
        lab.namespace,
        "get",
        "proposals",
    ]
    shown = (
        await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True, check=True, timeout=30)
    ).stdout
    header, row = shown.splitlines()
    assert header.split() == ["NAME", "READY", "REASON", "PHASE", "NUMBER", "PURPOSE", "AGE"]
    # READY and REASON are the verdict, which another controller stores.
    assert row.split()[:4] == ["site-1-cni", "Open", "1", "cni/site-1/replaced"]
    lab.forge.closed_by_person(1)
    lab.wake()
    await lab.until_reason("DeclinedByHuman")
    done = await run_cli(
        "proposal", "reopen", "site-1-cni", "--namespace", lab.namespace, kubeconfig=control_plane.kubeconfig
    )
    assert done.code == 0, done.err
    assert "Open: pull request 1 is open" in done.out
    missing = await run_cli(
        "proposal", "reopen", "no-such", "--namespace", lab.namespace, kubeconfig=control_plane.kubeconfig
    )
    assert missing.code == 1
    assert "GC2006" in missing.err


async def test_a_killed_manager_and_its_successor_make_one_pull_request_on_a_real_server(lab: Tenant):
    await lab.ask()
    await until(lambda: lab.git.pushes)
    await lab.kill()
    await lab.start()
    await lab.until_reason("Open")
    assert len(lab.forge.pulls) == len(lab.git.pushes) == 1
    await lab.admin.delete(lab.path("proposals", "site-1-cni"))

    async def gone() -> bool:
        return await lab.get() is None

    await until(gone, what="the object goes")
    assert lab.forge.open() == []
