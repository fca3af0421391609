"""`gitops-ctl demo routers`, and the commands that read a router's configuration from the cluster."""

import asyncio

import pytest

from gitops_ctl.lab.demo.environment import create_environment
from gitops_ctl.lab.demo.routers.environment import ROUTER, SWITCH, start_routers
from gitops_ctl.lab.demo.routers.scenario import RoutersScenario
from gitops_ctl.lab.demo.runner import run_steps
from gitops_ctl.web.changes import show_configuration
from gitops_ctl.web.devices import build_device_rows
from gitops_ctl.web.snapshot import fetch_snapshot

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]


async def test_a_switch_and_a_router_take_and_undo_a_commit_together(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    async with create_environment("routers", write_line=print) as env:
        demo = await start_routers(env)
        await run_steps(RoutersScenario(demo), write_line=print)
        configs = await demo.list_configs()
        results = {name: [write["result"] for write in configs[name]["status"]["history"]] for name in configs}
        assert results[SWITCH] == results[ROUTER] == ["RolledBack", "Applied", "Applied"]

        cluster = ("-n", "campus", "--kubeconfig", str(demo.cluster.kubeconfig))
        for command in (
            ("reconcile", f"iosxrconfig/{ROUTER}"),
            ("explain", f"iosxrconfig/{ROUTER}"),
            ("status",),
            ("follow",),
        ):
            code, text = await asyncio.to_thread(demo.git.run_cli, *command, *cluster)
            assert (code, ROUTER in text) == (0, True), text

        snapshot = await fetch_snapshot(demo.client, namespace="campus")
        rows = {name: row.status["ready"] for (_, name), row in build_device_rows(snapshot).items()}
        assert rows == {SWITCH: "True", ROUTER: "True"}
        shown = show_configuration(configs[ROUTER], now=snapshot.now)
        assert shown.pending.lines == ()
