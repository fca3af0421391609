"""The hooks of a chart, with the real Helm, a real API server and signed commits."""

from typing import Any

import pytest

from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.controllers import RunningControllers, people, running_controllers
from tests.support.runner.cli import run_cli
from tests.support.sync.hooks import finish_job, helm, job
from tests.support.sync.render.inputs import chart, config_map, sync_document
from tests.support.waiting import until

__all__ = ["people", "running_controllers"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

RENDER: Any = {"helm": {}, "hooks": "Run"}


async def test_diff_lists_the_due_hooks_and_a_failed_one_stops_the_upgrade_until_it_is_retried(
    harness: RunningControllers, control_plane: ControlPlaneHandle
) -> None:
    jobs = f"/apis/batch/v1/namespaces/{harness.namespace}/jobs"

    async def run(*arguments: str) -> Any:
        return await run_cli(
            *arguments, "-n", harness.namespace, kubeconfig=control_plane.kubeconfig, cwd=harness.repo.path
        )

    async def preview() -> dict[str, str]:
        items = (await run("diff", "app", "-o", "json")).json["items"]
        return {item["object"].rpartition("/")[2]: item["action"] for item in items if item["action"] != "same"}

    async def finish(name: str, *, succeeds: bool = True) -> None:
        async def is_running() -> bool:
            found: Any = await harness.admin.find(f"{jobs}/{name}")
            return found is not None and not found["status"].get("conditions")

        await until(is_running, what=f"{name} runs")
        await finish_job(harness.admin, f"{jobs}/{name}", succeeds=succeeds)

    templates = {
        "app.yaml": config_map("app"),
        "old.yaml": config_map("old"),
        "create.yaml": job("create", helm("pre-install"), ttlSecondsAfterFinished=600),
        "migrate.yaml": job("migrate", helm("pre-upgrade", policy="hook-succeeded")),
    }
    commit = harness.push({**chart("app", templates), "syncs/app.yaml": sync_document(RENDER)})
    await harness.until_accepted(commit)
    await harness.sync("app", path="app", render=RENDER)
    await finish("create")
    await harness.until_applied(commit, "app")
    created: Any = await harness.admin.get(f"{jobs}/create")
    assert (created["spec"]["ttlSecondsAfterFinished"], await preview()) == (600, {})

    commit = harness.commit({"app/templates/app.yaml": config_map("app", "2")}, delete=["app/templates/old.yaml"])
    assert await preview() == {"app": "change", "migrate": "run", "old": "prune"}
    harness.poke()
    await finish("migrate", succeeds=False)
    await harness.until_reason("HookFailed", sync="app")
    assert f"Job.batch/{harness.namespace}/migrate" in (await run("status")).out
    assert "HookFailed" in (await run("follow", commit)).out
    assert [await harness.config_map(name) for name in ("app", "old")] == ["1", "1"]

    await harness.request("app")
    await finish("migrate")
    await harness.until_applied(commit, "app")
    assert [await harness.config_map(name) for name in ("app", "old")] == ["2", None]
    assert await harness.admin.find(f"{jobs}/migrate") is None
