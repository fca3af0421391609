"""Syncs that render, with the real programs, a real API server and signed commits."""

import threading
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import ENV_RENDER_PLUGINS, POLICY_PATH
from gitops_ctl.app.render_options import RenderOptions
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.prune.plan import IN_DOUBT
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.controllers import (
    ADMIN,
    PLATFORM,
    RunningControllers,
    people,
    policy_text,
    running_controllers,
)
from tests.support.core.repository.servers import Authority
from tests.support.runner.cli import run_cli
from tests.support.sync.render.inputs import (
    ENDLESS_TEMPLATE,
    chart,
    config_map,
    install_plugin,
    kustomization,
    manifest,
    pack,
    patch,
    sync_document,
    template,
)
from tests.support.sync.render.server import HOST, serve
from tests.support.waiting import until

__all__ = ["people", "running_controllers"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

KUSTOMIZE: Any = {"kustomize": {}}


def count_renders(harness: RunningControllers) -> int:
    assert harness.rooms is not None
    assert harness.rooms.rendering.jobs is not None
    return harness.rooms.rendering.jobs.renderer.renders


async def start_rendering(harness: RunningControllers, files: dict[str, str], render: Any, **more: Any) -> None:
    commit = harness.push(files, **more)
    await harness.until_accepted(commit)
    await harness.sync("app", path="app", render=render)
    await harness.until_applied(commit, "app")


async def until_held(harness: RunningControllers, commit: str) -> list[tuple[str, str]]:
    async def list_held() -> list[tuple[str, str]]:
        status = await harness.sync_status("app")
        held = status.get("held", ()) if status.get("lastAttemptedRevision") == commit else ()
        return [(item["object"].rpartition("/")[2], item["reason"]) for item in held]

    held: list[tuple[str, str]] = await until(list_held, what="an object is held")
    return held


async def test_output_is_applied_and_pruned_and_an_unrelated_commit_renders_nothing(
    harness: RunningControllers,
) -> None:
    assert harness.rooms is not None
    assert harness.rooms.rendering.jobs is None
    patches = [patch("ConfigMap", "/data/value", "patched", name="one")]
    files = {f"app/{name}.yaml": config_map(name) for name in ("one", "two", "unlisted")}
    files["app/kustomization.yaml"] = kustomization("one.yaml", "two.yaml", patches=patches)
    await start_rendering(harness, files, KUSTOMIZE)
    assert [await harness.config_map(name) for name in ("one", "two", "unlisted")] == ["patched", "1", None]

    await harness.until_applied(harness.push({"app/unlisted.yaml": config_map("unlisted", "2")}), "app")
    assert count_renders(harness) == 1

    await harness.until_applied(harness.push({"app/kustomization.yaml": kustomization("one.yaml")}), "app")
    assert [await harness.config_map(name) for name in ("one", "two")] == ["1", None]
    assert count_renders(harness) == 2

    await harness.sync(
        "app", path="app", render=KUSTOMIZE, deletionPolicy="Delete", prune={"enabled": True, "allowEmpty": True}
    )
    await harness.request("app")
    await harness.admin.delete(harness.sync_path("app"))

    async def is_deleted() -> bool:
        return await harness.admin.find(harness.sync_path("app")) is None

    await until(is_deleted, what="the Sync is deleted")
    assert await harness.config_map("one") is None


async def test_a_failed_or_endless_render_holds_its_sync_and_prunes_nothing(harness: RunningControllers) -> None:
    await start_rendering(harness, chart("app", {"one.yaml": template("one", "1")}), {"helm": {}})

    harness.push({"app/templates/one.yaml": '{{ fail "the licence key is missing" }}'})
    ready = await harness.until_reason("RenderFailed", sync="app")
    assert "the licence key is missing" in ready["message"]
    assert (await harness.condition("Stalled", sync="app"))["status"] == "True"

    harness.render = RenderOptions(locate_renderer, limits=ProgramLimits(timeout_s=1.5))
    await harness.kill()
    harness.commit({"app/templates/one.yaml": ENDLESS_TEMPLATE})
    await harness.reborn()

    async def has_timed_out() -> bool:
        return "1.5 s" in (await harness.condition(sync="app"))["message"]

    await until(has_timed_out, what="the render is stopped")
    assert await harness.config_map("one") == "1"


async def test_a_plugin_that_is_no_longer_installed_applies_and_prunes_nothing(
    harness: RunningControllers, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(ENV_RENDER_PLUGINS, str(install_plugin(tmp_path / "plugins", 'cat *."$PARAM_SUFFIX"')))
    render = {"plugin": {"name": "tool", "parameters": [{"name": "suffix", "string": "txt"}]}}
    files = {f"app/{name}.txt": config_map(name) for name in ("one", "two")}
    await start_rendering(harness, {**files, "syncs/app.yaml": sync_document(render)}, render)

    monkeypatch.delenv(ENV_RENDER_PLUGINS)
    harness.push({"app/one.txt": config_map("one", "2"), "app/two.txt": ""})

    assert "tool" in (await harness.until_reason("RenderFailed", sync="app"))["message"]
    assert [await harness.config_map(name) for name in ("one", "two")] == ["1", "1"]


async def test_an_object_that_moves_into_a_failing_chart_is_not_pruned(harness: RunningControllers) -> None:
    await harness.until_applied(harness.push({"site/moved.yaml": config_map("moved")}))
    await start_rendering(harness, chart("app", {"one.yaml": template("one", "1")}), {"helm": {}})
    files = {
        "app/templates/two.yaml": template("{{ print `moved` }}", "2"),
        "app/templates/broken.yaml": '{{ fail "no" }}',
    }
    commit = harness.push(files, delete=["site/moved.yaml"])
    await harness.until_reason("RenderFailed", sync="app")

    async def is_kept() -> bool:
        status = await harness.sync_status("site")
        return status.get("lastAttemptedRevision") == commit and IN_DOUBT in str(status)

    await until(is_kept, what="the prune keeps the object")
    assert await harness.config_map("moved") == "1"
    await harness.until_applied(harness.push(delete=["app/templates/broken.yaml"]), "app")
    assert await harness.config_map("moved") == "2"


async def test_slow_renders_delay_no_other_sync_and_a_move_into_one_is_not_pruned(harness: RunningControllers) -> None:
    released = threading.Event()

    def locate(name: str) -> Path:
        assert name != "helm" or released.wait(120)
        return locate_renderer(name)

    harness.render = RenderOptions(locate)
    await harness.reborn()
    await harness.until_applied(harness.push({"site/moved.yaml": config_map("moved")}))
    uid = await harness.admin.get(f"/api/v1/namespaces/{harness.namespace}/configmaps/moved")
    files = chart("slow", {"map.yaml": template("{{ .Release.Name }}", "2")}) | {"app/one.yaml": config_map("one")}
    await harness.until_applied(harness.push(files))
    try:
        # As many as the controller has workers.
        for name in ("moved", "slow-1", "slow-2", "slow-3"):
            await harness.sync(name, path="slow", render={"helm": {}})
        await harness.sync("app", path="app", render=KUSTOMIZE)
        commit = harness.push({"site/base.yaml": config_map("base", "2")}, delete=["site/moved.yaml"])
        await harness.until_applied(commit, "app")

        async def is_deferred() -> bool:
            return "not pruned yet" in (await harness.condition(sync="site"))["message"]

        await until(is_deferred, what="the prune waits for the render")
        await harness.until_reason("Progressing", sync="moved")
        assert [await harness.config_map(name) for name in ("base", "one", "moved")] == ["2", "1", "1"]
    finally:
        released.set()
    await harness.until_applied(commit, "moved")
    after: Any = await harness.admin.get(f"/api/v1/namespaces/{harness.namespace}/configmaps/moved")
    assert (after["metadata"]["uid"], after["data"]["value"]) == (uid["metadata"]["uid"], "2")  # type: ignore[index,call-overload]


async def test_a_guarded_kind_is_neither_changed_nor_pruned_through_a_kustomization(
    harness: RunningControllers, control_plane: ControlPlaneHandle
) -> None:
    async def predict() -> list[tuple[str, str]]:
        arguments = ("diff", "app", "-n", harness.namespace, "-o", "json")
        done = await run_cli(*arguments, kubeconfig=control_plane.kubeconfig, cwd=harness.repo.path)
        held = (item for item in done.json["items"] if item["action"] == "held")
        return [(item["object"].rpartition("/")[2], item["reason"]) for item in held]

    rules = (
        "rules:\n  - {kinds: [ServiceAccount], verbs: [edit, delete], roles: [policy-admin-role]}\n"
        '  - {paths: ["app/**"], verbs: [edit, delete], roles: [policy-admin-role, platform-author-role]}\n'
    )
    harness.push({POLICY_PATH: policy_text(harness.keys).replace("rules:\n", rules)}, by=ADMIN)
    listed = ("map.yaml", "account.yaml")
    files = {
        "app/map.yaml": config_map("map"),
        "app/account.yaml": manifest("ServiceAccount", "guarded", automountServiceAccountToken=False),
        "app/kustomization.yaml": kustomization(*listed, commonAnnotations={"team": "a"}),
    }
    await start_rendering(harness, files, KUSTOMIZE, by=ADMIN)
    path = f"/api/v1/namespaces/{harness.namespace}/serviceaccounts/guarded"

    # The guarded object stays as it is, so nothing is held.
    await harness.until_applied(harness.push({"app/map.yaml": config_map("map", "2")}, by=PLATFORM), "app")

    commit = harness.push({"app/kustomization.yaml": kustomization("map.yaml")}, by=PLATFORM)
    assert await until_held(harness, commit) == await predict() == [("guarded", "RenderNotAuthorized")]
    patches = [patch("ServiceAccount", "/automountServiceAccountToken", True)]
    commit = harness.push({"app/kustomization.yaml": kustomization(*listed, patches=patches)}, by=PLATFORM)
    assert await until_held(harness, commit) == await predict() == [("guarded", "RenderNotAuthorized")]
    assert (await harness.admin.get(path))["automountServiceAccountToken"] is False

    await harness.until_applied(harness.push(by=ADMIN, message="review\n\nEndorse-Input: app"), "app")
    assert (await harness.admin.get(path))["automountServiceAccountToken"] is True


async def test_inline_settings_count_only_as_git_declares_them(harness: RunningControllers) -> None:
    def declare(value: str) -> dict[str, str]:
        render = {"helm": {"values": {"text": value}}}
        return {"site/app.yaml": sync_document(render, targetNamespace=harness.namespace)}

    await harness.until_applied(
        harness.push(chart("app", {"map.yaml": template("map", ".Values.text")}) | declare("a"))
    )
    await harness.until_applied(harness.push(declare("b")), "app")
    assert await harness.config_map("map") == "b"

    await harness.sync("edited", path="app", render={"helm": {"values": {"text": "unsigned"}}})
    await harness.until_reason("RenderNotAuthorized", sync="edited")
    assert await harness.config_map("map") == "b"


async def test_a_sync_that_renders_its_own_document_follows_it(harness: RunningControllers) -> None:
    def declare(value: str) -> str:
        render = {**KUSTOMIZE, "substitute": {"variables": {"TEXT": value}}}
        return sync_document(render, targetNamespace=harness.namespace, prune={"enabled": True})

    files = {"app/map.yaml": config_map("map", "${TEXT}"), "app/sync.yaml": declare("a")}
    await start_rendering(harness, files, KUSTOMIZE)
    await harness.until_applied(harness.push({"app/sync.yaml": declare("b")}), "app")
    assert await harness.config_map("map") == "b"


async def test_a_private_chart_is_fetched_with_the_secret_of_its_host(
    harness: RunningControllers, tmp_path: Path
) -> None:
    authority, archive = Authority(), pack(chart("web", {"map.yaml": template("map", "1")}))
    harness.render = RenderOptions(locate_renderer, allowed_networks=(f"{HOST}/32",))
    await harness.reborn()
    with serve(authority.issue(tmp_path, host=HOST)) as server:
        server.files = {"/index.yaml": b"urls: [web-1.0.0.tgz]", "/web-1.0.0.tgz": archive}
        login = {
            "host": server.url.removeprefix("https://"),
            "username": "a",
            "password": "b",
            "ca.crt": authority.pem.decode(),
        }
        secret: Any = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "charts"}, "stringData": login}
        await harness.admin.create(f"/api/v1/namespaces/{harness.namespace}/secrets", secret)
        pin = {"repository": server.url, "name": "web", "version": "1.0.0", "digest": digest_bytes(archive)}
        render = {"helm": {"chart": {**pin, "secretRef": {"name": "charts"}}}}
        commit = harness.push({"site/app.yaml": sync_document(render, path="", targetNamespace=harness.namespace)})
        await harness.until_applied(commit)
        await harness.until_applied(commit, "app")
    assert await harness.config_map("map") == "1"
    assert {authorization for _, authorization in server.requests} == {"Basic YTpi"}


async def test_diff_explain_and_rights_see_the_output(
    harness: RunningControllers, control_plane: ControlPlaneHandle
) -> None:
    async def run(*arguments: str) -> Any:
        return await run_cli(
            *arguments, "-n", harness.namespace, kubeconfig=control_plane.kubeconfig, cwd=harness.repo.path
        )

    files = {
        "app/kustomization.yaml": kustomization("account.yaml", namePrefix="a-"),
        "app/account.yaml": manifest("ServiceAccount", "web"),
    }
    await start_rendering(harness, files, KUSTOMIZE)
    explained = (await run("explain", f"ServiceAccount/{harness.namespace}/a-web", "-o", "json")).json
    assert (explained["render"], explained["inputs"]) == ("kustomize", "app/account.yaml, app/kustomization.yaml")
    assert "serviceaccounts" in (await run("rights", "app")).out
    harness.repo.write("app/kustomization.yaml", kustomization("account.yaml", namePrefix="b-"))
    items = (await run("diff", "app", "-o", "json")).json["items"]
    assert {item["object"].rpartition("/")[2]: item["action"] for item in items} == {
        "a-web": "prune",
        "b-web": "create",
    }
