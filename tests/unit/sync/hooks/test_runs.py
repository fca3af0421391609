"""A Sync runs each hook once for each version of its objects, and a failed hook stops it."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import REQUEST_WITHOUT_RETRY
from gitops_ctl.core.codes import ErrorCode
from tests.doubles.apiserver import Fault
from tests.support.kube.verbs import WRITE_VERBS
from tests.support.sync.harness import until
from tests.support.sync.hooks import RUN, HookBench, argo, helm, job, open_hook_bench
from tests.support.sync.render.inputs import config_map, manifest

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

FAILED = ErrorCode.HOOK_FAILED.reason
BOTH = "pre-install,pre-upgrade"
HOOKS = (
    job("create", helm("pre-install", weight=-1), ttlSecondsAfterFinished=0),
    job("migrate", helm(BOTH, policy="hook-succeeded")),
    config_map("script", annotations=helm(BOTH, policy="hook-succeeded")),
    job("seed", helm("post-install")),
    job("verify", helm("post-upgrade")),
    job("uninstall", helm("pre-delete")),
)
INSTALL = [("create", None), ("migrate", None), ("seed", "1")]
UPGRADE = [("migrate", "1"), ("verify", "2")]


@pytest.fixture
async def bench(tmp_path: Path) -> AsyncIterator[HookBench]:
    async with open_hook_bench(tmp_path) as made:
        yield made


async def apply(bench: HookBench, *documents: str, **spec: Any) -> Any:
    bench.push(*documents)
    await bench.sync(**spec)
    return await bench.site.until_ready()


async def create(bench: HookBench, path: str, kind: str, name: str, **metadata: Any) -> None:
    await bench.site.admin.create(path, {"kind": kind, "metadata": {"name": name, **metadata}, "data": {"value": "0"}})


async def test_hooks_run_once_for_an_install_and_once_for_each_change(bench: HookBench) -> None:
    site = bench.site
    status = await apply(bench, config_map("app"), *HOOKS)
    assert list(bench.seen.values()) == INSTALL
    assert (status["hooks"]["operation"], status["counts"]["objects"]) == ("Install", 1)
    assert (await bench.get_value("script"), "migrate" in await bench.list_jobs()) == (None, False)

    # An unrelated commit, a restart, a lost Inventory, drift, a request and another setting run nothing.
    await apply(bench, config_map("app"), *HOOKS)
    await site.stop()
    await site.admin.delete(site.path("inventories", "site-0", group="gitops-ctl.dev/v1alpha1"))
    await site.admin.delete(bench.get_job_path("seed"), propagation="Background")
    await site.admin.delete(site.path("configmaps", "app"))
    await bench.restart()
    await site.request()
    await apply(bench, config_map("app"), *HOOKS, takeOverFrom=["helm"])
    assert (list(bench.seen.values()), await bench.get_value(), await bench.list_jobs()) == (INSTALL, "1", {})

    await apply(bench, config_map("app", "2"), *HOOKS)
    assert list(bench.seen.values()) == INSTALL + UPGRADE
    assert [reason for _, reason, _ in site.events if reason.startswith("Hook")] == ["HookStarted", "HookSucceeded"] * 5

    status = await apply(bench, config_map("app", "2"))
    assert "hooks" not in status

    async def is_pruned() -> bool:
        return [entry["name"] for entry in await site.inventory()] == ["app"] and not await bench.list_jobs()

    await until(is_pruned)


async def test_a_crash_after_every_write_and_lost_replies_run_no_hook_twice(bench: HookBench) -> None:
    site, crashed, sent = bench.site, asyncio.Event(), set()
    send = site.manager._transport._send_once

    async def crash_after_new_write(call: Any, authorization: str) -> bytes:
        response = await send(call, authorization)
        if call.verb in WRITE_VERBS and "syncs" not in call.path and (key := (call.path, call.body)) not in sent:
            sent.add(key)
            crashed.set()
            await asyncio.Event().wait()
        return response

    async def supervise() -> None:
        while await crashed.wait():
            await site.kill()
            crashed.clear()
            await site.start(render=bench.render)

    site.manager._transport._send_once = crash_after_new_write  # type: ignore[method-assign]
    supervisor = asyncio.create_task(supervise())
    try:
        await apply(bench, config_map("app"), *HOOKS)
    finally:
        supervisor.cancel()
    site.manager._transport._send_once = send  # type: ignore[method-assign]
    for verb, resource in (("patch", "jobs"), ("delete", "jobs"), ("update", "inventories")):
        bench.server.script(verb=verb, resource=resource, fault=Fault.LOST_REPLY)
    await apply(bench, config_map("app", "2"), *HOOKS)
    assert (list(bench.seen.values()), len(bench.server.faults.struck)) == (INSTALL + UPGRADE, 3)
    assert len(sent) > 15


async def test_an_existing_release_is_upgraded_and_only_if_the_sync_asks_for_hooks(bench: HookBench) -> None:
    site = bench.site
    await create(bench, site.path("configmaps"), "ConfigMap", "app")
    await create(bench, site.path("configmaps"), "ConfigMap", "script", annotations=helm(BOTH))
    await apply(bench, config_map("app", "0"), *HOOKS)
    assert bench.ran == ["migrate", "verify"]
    (skipped,) = (note for _, reason, note in site.events if reason == "HooksSkipped")
    assert ("/create" in skipped, "/seed" in skipped, "/migrate" in skipped) == (True, True, False)

    await bench.sync(render={"kustomize": {}})
    await site.until_held("DocumentInvalid", count=5)
    await apply(bench, config_map("app", "0"), config_map("new"), *HOOKS, render={**RUN, "hooks": "Skip"})
    assert bench.ran == ["migrate", "verify"]


@pytest.mark.parametrize(("event", "value"), [("pre-upgrade", "1"), ("post-upgrade", "2")])
async def test_a_failed_hook_stops_the_sync_with_its_name_and_prunes_nothing(
    bench: HookBench, event: str, value: str
) -> None:
    site = bench.site
    before = await apply(bench, config_map("app"), config_map("old"), config_map("same"))
    hooks = job("backup", helm(event, weight=-1)), job("migrate", helm(event, policy="hook-failed"))
    documents = (config_map("app", "2"), config_map("same"), *hooks, job("later", helm(event, weight=1)))
    bench.outcomes["migrate"] = False
    bench.push(*documents)
    assert "Job.batch/lab/migrate" in (await site.until_reason(FAILED))["message"]

    # Drift is still repaired, and neither a restart, `follow` nor an unrelated commit tries again.
    await bench.restart()
    await site.request(f"{REQUEST_WITHOUT_RETRY}1")
    await site.admin.delete(site.path("configmaps", "same"))
    commit = bench.push(*documents)

    async def is_repaired() -> bool:
        return (await site.status())["lastAttemptedRevision"] == commit and bool(await bench.get_value("same"))

    await until(is_repaired)
    assert (await site.condition(kind="Stalled"))["reason"] == FAILED
    assert (await site.status())["lastAppliedRevision"] == before["lastAppliedRevision"]
    assert (await bench.get_value(), await bench.get_value("old")) == (value, "1")
    assert (bench.ran, list(await bench.list_jobs())) == (["backup", "migrate"], ["backup"])

    del bench.outcomes["migrate"]
    await site.request()
    await site.until_ready()
    assert bench.ran == ["backup", "migrate", "migrate", "later"]
    assert (await bench.get_value(), await bench.get_value("old")) == ("2", None)


async def test_a_fix_after_a_failed_install_repeats_only_the_phase_that_failed(bench: HookBench) -> None:
    bench.outcomes["seed"] = False
    bench.push(config_map("app"), *HOOKS)
    await bench.sync()
    await bench.site.until_reason(FAILED)
    bench.outcomes.clear()
    await apply(bench, config_map("app", "2"), *HOOKS)
    assert bench.ran == ["create", "migrate", "seed", "migrate", "seed"]


async def test_a_new_commit_waits_for_a_running_hook_and_a_deleted_one_has_failed(bench: HookBench) -> None:
    site, hook = bench.site, job("migrate", helm(BOTH))
    bench.outcomes["migrate"] = None
    first = bench.push(config_map("app"), hook)
    await bench.sync(wait=True)
    assert (await bench.until_waiting("/migrate"))["status"] == "Unknown"
    bench.push(config_map("app", "2"), hook)
    await bench.until_waiting(f"of {first}")
    assert (bench.ran, await bench.get_value()) == (["migrate"], None)

    await site.admin.delete(bench.get_job_path("migrate"), propagation="Background")
    await until(lambda: len(bench.ran) == 2)
    await bench.until_waiting("pre-install")
    await site.admin.delete(bench.get_job_path("migrate"), propagation="Background")
    await site.until_reason(FAILED)
    assert (len(bench.ran), await bench.get_value()) == (2, None)


async def test_a_commit_that_removes_the_last_hook_lets_it_finish(bench: HookBench) -> None:
    bench.outcomes["migrate"] = None
    first = bench.push(config_map("app"), job("migrate", helm(BOTH)))
    await bench.sync()
    await bench.until_waiting("/migrate")
    bench.push(config_map("app"))
    await bench.until_waiting(f"of {first}")
    assert (list(await bench.list_jobs()), await bench.get_value()) == (["migrate"], None)
    bench.outcomes.clear()
    await until(bench.get_value)


async def test_a_hook_that_is_late_fails_until_it_succeeds(bench: HookBench) -> None:
    bench.outcomes["migrate"] = None
    bench.push(config_map("app"), job("migrate", helm(BOTH)))
    await bench.sync(timeout="1s")
    assert "spec.timeout" in (await bench.site.until_reason(FAILED))["message"]
    bench.outcomes.clear()
    await bench.site.until_ready()
    assert bench.ran == ["migrate"]


async def test_sync_hooks_run_in_their_wave_and_post_sync_hooks_wait_for_health(bench: HookBench) -> None:
    bench.outcomes["workload"] = None
    wave = {"argocd.argoproj.io/sync-wave": "2"}
    hooks = (job("before", argo("PreSync", wave=5, policy="HookSucceeded")), job("among", argo("Sync", wave=1)))
    bench.push(config_map("app", annotations=wave), job("workload", wave), *hooks, job("after", argo("PostSync")))
    await bench.sync(syncWaves=True)
    await bench.until_waiting("to be healthy")
    await until(lambda: "workload" in bench.ran)
    assert list(bench.seen.values()) == [("before", None), ("among", None), ("workload", "1")]
    assert "before" in await bench.list_jobs()
    bench.outcomes.clear()
    await bench.site.until_ready()
    assert (bench.ran[3:], sorted(await bench.list_jobs())) == (["after"], ["after", "among", "workload"])


async def test_a_hook_gets_its_namespace_and_a_copied_object_first_and_a_random_value_stays(bench: HookBench) -> None:
    def build_documents(value: str) -> tuple[str, ...]:
        return (
            manifest("Namespace", "new"),
            config_map("elsewhere", value, namespace="new", annotations=helm(BOTH)),
            config_map("random", value, annotations=helm(BOTH)),
            config_map("app", value),
            config_map("app", value, annotations=helm(BOTH, policy="hook-succeeded")),
            job("migrate", helm(BOTH)),
        )

    await apply(bench, *build_documents("1"))
    before = await bench.site.get("configmaps", "elsewhere", namespace="new")
    await apply(bench, *build_documents("2"))
    after = await bench.site.get("configmaps", "elsewhere", namespace="new")
    assert (after["metadata"]["uid"], after["data"]) == (before["metadata"]["uid"], {"value": "2"})
    assert list(bench.seen.values()) == [("migrate", "1"), ("migrate", "2")]
    assert (await bench.get_value("random"), await bench.get_value()) == ("1", "2")


async def test_a_restart_that_renders_other_names_and_timestamps_continues_the_run(bench: HookBench) -> None:
    bench.outcomes["random-a"] = None
    commit = bench.push(config_map("app", "08:00"), job("random-a", helm(BOTH)))
    await bench.sync()
    await bench.until_waiting("/random-a")
    await bench.site.stop()
    bench.outputs[commit] = config_map("app", "08:01") + job("random-b", helm(BOTH))
    bench.outcomes.clear()
    await bench.restart()
    await bench.site.until_ready()
    assert bench.ran == ["random-a"]


async def test_a_hook_gives_the_author_of_a_render_no_further_right(bench: HookBench) -> None:
    migrate = job("migrate", helm(BOTH, policy="hook-succeeded"))
    bench.denied = {("delete", "Job"), ("delete", "ConfigMap")}
    await apply(bench, config_map("app"), migrate)

    bench.push(config_map("app", annotations=helm(BOTH, policy="hook-succeeded")), migrate)
    assert [item["object"] for item in await bench.site.until_held("RenderNotAuthorized")] == ["ConfigMap/lab/app"]

    bench.denied = {("edit", "Job")}
    bench.push(config_map("app", "2"), migrate)
    await bench.until_waiting("no hook runs")
    assert [item["object"] for item in await bench.site.until_held("RenderNotAuthorized")] == ["Job.batch/lab/migrate"]
    assert (bench.ran, await bench.get_value()) == (["migrate"], "1")


async def test_nothing_runs_or_changes_while_a_hook_may_not_start(bench: HookBench) -> None:
    site, migrate = bench.site, job("migrate", helm(BOTH))
    await apply(bench, config_map("app"))

    await bench.sync(windows=[{"kind": "Deny", "schedule": "* * * * *", "duration": "2h"}])
    await site.until_reason("WindowClosed", kind="WindowClosed")
    bench.push(config_map("app"), migrate)
    await bench.until_waiting("the hooks wait")

    bench.push(config_map("app", "2"), migrate, job("typo", helm("pre-upgarde")))
    await site.until_held("DocumentInvalid")
    await bench.sync()
    await bench.until_waiting("no hook runs")

    await create(bench, site.path("configmaps"), "ConfigMap", "taken")
    bench.push(config_map("app", "2"), migrate, config_map("taken", annotations=helm(BOTH, policy="hook-succeeded")))
    await site.until_held("ObjectOccupied")

    await bench.sync(serviceAccountName="without-rights")
    await site.until_held("ApplyRefused")
    assert "gitops-ctl rights" in (await site.condition())["message"]
    assert (bench.ran, await bench.get_value(), await bench.get_value("taken")) == ([], "1", "0")
