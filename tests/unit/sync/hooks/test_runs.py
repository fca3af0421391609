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
from tests.support.sync.hooks import RUN, HookHarness, argo, helm, job, open_hook_harness
from tests.support.sync.render.inputs import config_map, manifest
from tests.support.waiting import until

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
async def harness(tmp_path: Path) -> AsyncIterator[HookHarness]:
    async with open_hook_harness(tmp_path) as made:
        yield made


async def apply(harness: HookHarness, *documents: str, **spec: Any) -> Any:
    harness.push(*documents)
    await harness.sync(**spec)
    return await harness.site.until_ready()


async def create(harness: HookHarness, path: str, kind: str, name: str, **metadata: Any) -> None:
    await harness.site.admin.create(
        path, {"kind": kind, "metadata": {"name": name, **metadata}, "data": {"value": "0"}}
    )


async def test_hooks_run_once_for_an_install_and_once_for_each_change(harness: HookHarness) -> None:
    site = harness.site
    status = await apply(harness, config_map("app"), *HOOKS)
    assert list(harness.seen.values()) == INSTALL
    assert (status["hooks"]["operation"], status["counts"]["objects"]) == ("Install", 1)
    assert (await harness.get_value("script"), "migrate" in await harness.list_jobs()) == (None, False)

    # An unrelated commit, a restart, a lost Inventory, drift, a request and another setting run nothing.
    await apply(harness, config_map("app"), *HOOKS)
    await site.stop()
    await site.admin.delete(site.path("inventories", "site-0", group="gitops-ctl.dev/v1alpha1"))
    await site.admin.delete(harness.get_job_path("seed"), propagation="Background")
    await site.admin.delete(site.path("configmaps", "app"))
    await harness.restart()
    await site.request()
    await apply(harness, config_map("app"), *HOOKS, takeOverFrom=["helm"])
    assert (list(harness.seen.values()), await harness.get_value(), await harness.list_jobs()) == (INSTALL, "1", {})

    await apply(harness, config_map("app", "2"), *HOOKS)
    assert list(harness.seen.values()) == INSTALL + UPGRADE
    assert [reason for _, reason, _ in site.events if reason.startswith("Hook")] == ["HookStarted", "HookSucceeded"] * 5

    status = await apply(harness, config_map("app", "2"))
    assert "hooks" not in status

    async def is_pruned() -> bool:
        return [entry["name"] for entry in await site.inventory()] == ["app"] and not await harness.list_jobs()

    await until(is_pruned)


async def test_a_crash_after_every_write_and_lost_replies_run_no_hook_twice(harness: HookHarness) -> None:
    site, crashed, sent = harness.site, asyncio.Event(), set()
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
            await site.start(render=harness.render)

    site.manager._transport._send_once = crash_after_new_write  # type: ignore[method-assign]
    supervisor = asyncio.create_task(supervise())
    try:
        await apply(harness, config_map("app"), *HOOKS)
    finally:
        supervisor.cancel()
    site.manager._transport._send_once = send  # type: ignore[method-assign]
    for verb, resource in (("patch", "jobs"), ("delete", "jobs"), ("update", "inventories")):
        harness.server.script(verb=verb, resource=resource, fault=Fault.LOST_REPLY)
    await apply(harness, config_map("app", "2"), *HOOKS)
    assert (list(harness.seen.values()), len(harness.server.faults.struck)) == (INSTALL + UPGRADE, 3)
    assert len(sent) > 15


async def test_an_existing_release_is_upgraded_and_only_if_the_sync_asks_for_hooks(harness: HookHarness) -> None:
    site = harness.site
    await create(harness, site.path("configmaps"), "ConfigMap", "app")
    await create(harness, site.path("configmaps"), "ConfigMap", "script", annotations=helm(BOTH))
    await apply(harness, config_map("app", "0"), *HOOKS)
    assert harness.ran == ["migrate", "verify"]
    (skipped,) = (note for _, reason, note in site.events if reason == "HooksSkipped")
    assert ("/create" in skipped, "/seed" in skipped, "/migrate" in skipped) == (True, True, False)

    await harness.sync(render={"kustomize": {}})
    await site.until_held("DocumentInvalid", count=5)
    await apply(harness, config_map("app", "0"), config_map("new"), *HOOKS, render={**RUN, "hooks": "Skip"})
    assert harness.ran == ["migrate", "verify"]


@pytest.mark.parametrize(("event", "value"), [("pre-upgrade", "1"), ("post-upgrade", "2")])
async def test_a_failed_hook_stops_the_sync_with_its_name_and_prunes_nothing(
    harness: HookHarness, event: str, value: str
) -> None:
    site = harness.site
    before = await apply(harness, config_map("app"), config_map("old"), config_map("same"))
    hooks = job("backup", helm(event, weight=-1)), job("migrate", helm(event, policy="hook-failed"))
    documents = (config_map("app", "2"), config_map("same"), *hooks, job("later", helm(event, weight=1)))
    harness.outcomes["migrate"] = False
    harness.push(*documents)
    assert "Job.batch/lab/migrate" in (await site.until_reason(FAILED))["message"]

    # Drift is still repaired, and neither a restart, `follow` nor an unrelated commit tries again.
    await harness.restart()
    await site.request(f"{REQUEST_WITHOUT_RETRY}1")
    await site.admin.delete(site.path("configmaps", "same"))
    commit = harness.push(*documents)

    async def is_repaired() -> bool:
        return (await site.status())["lastAttemptedRevision"] == commit and bool(await harness.get_value("same"))

    await until(is_repaired)
    assert (await site.condition(kind="Stalled"))["reason"] == FAILED
    assert (await site.status())["lastAppliedRevision"] == before["lastAppliedRevision"]
    assert (await harness.get_value(), await harness.get_value("old")) == (value, "1")
    assert (harness.ran, list(await harness.list_jobs())) == (["backup", "migrate"], ["backup"])

    del harness.outcomes["migrate"]
    await site.request()
    await site.until_ready()
    assert harness.ran == ["backup", "migrate", "migrate", "later"]
    assert (await harness.get_value(), await harness.get_value("old")) == ("2", None)


async def test_a_fix_after_a_failed_install_repeats_only_the_phase_that_failed(harness: HookHarness) -> None:
    harness.outcomes["seed"] = False
    harness.push(config_map("app"), *HOOKS)
    await harness.sync()
    await harness.site.until_reason(FAILED)
    harness.outcomes.clear()
    await apply(harness, config_map("app", "2"), *HOOKS)
    assert harness.ran == ["create", "migrate", "seed", "migrate", "seed"]


async def test_a_new_commit_waits_for_a_running_hook_and_a_deleted_one_has_failed(harness: HookHarness) -> None:
    site, hook = harness.site, job("migrate", helm(BOTH))
    harness.outcomes["migrate"] = None
    first = harness.push(config_map("app"), hook)
    await harness.sync(wait=True)
    assert (await harness.until_waiting("/migrate"))["status"] == "Unknown"
    harness.push(config_map("app", "2"), hook)
    await harness.until_waiting(f"of {first}")
    assert (harness.ran, await harness.get_value()) == (["migrate"], None)

    await site.admin.delete(harness.get_job_path("migrate"), propagation="Background")
    await until(lambda: len(harness.ran) == 2)
    await harness.until_waiting("pre-install")
    await site.admin.delete(harness.get_job_path("migrate"), propagation="Background")
    await site.until_reason(FAILED)
    assert (len(harness.ran), await harness.get_value()) == (2, None)


async def test_a_commit_that_removes_the_last_hook_lets_it_finish(harness: HookHarness) -> None:
    harness.outcomes["migrate"] = None
    first = harness.push(config_map("app"), job("migrate", helm(BOTH)))
    await harness.sync()
    await harness.until_waiting("/migrate")
    harness.push(config_map("app"))
    await harness.until_waiting(f"of {first}")
    assert (list(await harness.list_jobs()), await harness.get_value()) == (["migrate"], None)
    harness.outcomes.clear()
    await until(harness.get_value)


async def test_a_hook_that_is_late_fails_until_it_succeeds(harness: HookHarness) -> None:
    harness.outcomes["migrate"] = None
    harness.push(config_map("app"), job("migrate", helm(BOTH)))
    await harness.sync(timeout="1s")
    assert "spec.timeout" in (await harness.site.until_reason(FAILED))["message"]
    harness.outcomes.clear()
    await harness.site.until_ready()
    assert harness.ran == ["migrate"]


async def test_sync_hooks_run_in_their_wave_and_post_sync_hooks_wait_for_health(harness: HookHarness) -> None:
    harness.outcomes["workload"] = None
    wave = {"argocd.argoproj.io/sync-wave": "2"}
    hooks = (job("before", argo("PreSync", wave=5, policy="HookSucceeded")), job("among", argo("Sync", wave=1)))
    harness.push(config_map("app", annotations=wave), job("workload", wave), *hooks, job("after", argo("PostSync")))
    await harness.sync(syncWaves=True)
    await harness.until_waiting("to be healthy")
    await until(lambda: "workload" in harness.ran)
    assert list(harness.seen.values()) == [("before", None), ("among", None), ("workload", "1")]
    assert "before" in await harness.list_jobs()
    harness.outcomes.clear()
    await harness.site.until_ready()
    assert (harness.ran[3:], sorted(await harness.list_jobs())) == (["after"], ["after", "among", "workload"])


async def test_a_hook_gets_its_namespace_and_a_copied_object_first_and_a_random_value_stays(
    harness: HookHarness,
) -> None:
    def build_documents(value: str) -> tuple[str, ...]:
        return (
            manifest("Namespace", "new"),
            config_map("elsewhere", value, namespace="new", annotations=helm(BOTH)),
            config_map("random", value, annotations=helm(BOTH)),
            config_map("app", value),
            config_map("app", value, annotations=helm(BOTH, policy="hook-succeeded")),
            job("migrate", helm(BOTH)),
        )

    await apply(harness, *build_documents("1"))
    before = await harness.site.get("configmaps", "elsewhere", namespace="new")
    await apply(harness, *build_documents("2"))
    after = await harness.site.get("configmaps", "elsewhere", namespace="new")
    assert (after["metadata"]["uid"], after["data"]) == (before["metadata"]["uid"], {"value": "2"})
    assert list(harness.seen.values()) == [("migrate", "1"), ("migrate", "2")]
    assert (await harness.get_value("random"), await harness.get_value()) == ("1", "2")


async def test_a_restart_that_renders_other_names_and_timestamps_continues_the_run(harness: HookHarness) -> None:
    harness.outcomes["random-a"] = None
    commit = harness.push(config_map("app", "08:00"), job("random-a", helm(BOTH)))
    await harness.sync()
    await harness.until_waiting("/random-a")
    await harness.site.stop()
    harness.outputs[commit] = config_map("app", "08:01") + job("random-b", helm(BOTH))
    harness.outcomes.clear()
    await harness.restart()
    await harness.site.until_ready()
    assert harness.ran == ["random-a"]


async def test_a_hook_gives_the_author_of_a_render_no_further_right(harness: HookHarness) -> None:
    migrate = job("migrate", helm(BOTH, policy="hook-succeeded"))
    harness.denied = {("delete", "Job"), ("delete", "ConfigMap")}
    await apply(harness, config_map("app"), migrate)

    harness.push(config_map("app", annotations=helm(BOTH, policy="hook-succeeded")), migrate)
    assert [item["object"] for item in await harness.site.until_held("RenderNotAuthorized")] == ["ConfigMap/lab/app"]

    harness.denied = {("edit", "Job")}
    harness.push(config_map("app", "2"), migrate)
    await harness.until_waiting("no hook runs")
    assert [item["object"] for item in await harness.site.until_held("RenderNotAuthorized")] == [
        "Job.batch/lab/migrate"
    ]
    assert (harness.ran, await harness.get_value()) == (["migrate"], "1")


async def test_nothing_runs_or_changes_while_a_hook_may_not_start(harness: HookHarness) -> None:
    site, migrate = harness.site, job("migrate", helm(BOTH))
    await apply(harness, config_map("app"))

    await harness.sync(windows=[{"kind": "Deny", "schedule": "* * * * *", "duration": "2h"}])
    await site.until_reason("WindowClosed", kind="WindowClosed")
    harness.push(config_map("app"), migrate)
    await harness.until_waiting("the hooks wait")

    harness.push(config_map("app", "2"), migrate, job("typo", helm("pre-upgarde")))
    await site.until_held("DocumentInvalid")
    await harness.sync()
    await harness.until_waiting("no hook runs")

    await create(harness, site.path("configmaps"), "ConfigMap", "taken")
    harness.push(config_map("app", "2"), migrate, config_map("taken", annotations=helm(BOTH, policy="hook-succeeded")))
    await site.until_held("ObjectOccupied")

    await harness.sync(serviceAccountName="without-rights")
    await site.until_held("ApplyRefused")
    assert "gitops-ctl rights" in (await site.condition())["message"]
    assert (harness.ran, await harness.get_value(), await harness.get_value("taken")) == ([], "1", "0")
