"""`diff` and `suspend` for a Sync that applies itself, against the in-memory API server."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.cli.commands.control import set_suspend
from gitops_ctl.cli.kinds import parse_object_ref
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.sync.explain.model import with_declared_spec
from gitops_ctl.workflows.checkout.diff import DiffOptions, compare_checkout
from tests.doubles.apiserver import FakeApiServer
from tests.support.api.documents import a_sync
from tests.support.sync.harness import SyncHarness, document, fake_harness

pytestmark = pytest.mark.ci


def own(**spec: Any) -> dict[str, str]:
    return {"site/sync.yaml": document(a_sync(name="site", namespace="lab", **{"path": "site", **spec}))}


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[SyncHarness]:
    """A Sync that applies itself and one ConfigMap."""
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as made:
        await made.sync(path="site")
        made.push({**own(prune={"enabled": True}), "site/a.yaml": made.config_map("a")})
        await made.until_ready()
        yield made


async def actions(site: SyncHarness, name: str = "site") -> dict[str, str]:
    result = await compare_checkout(site.admin, DiffOptions("lab", name, site.repo.path, "HEAD", False, open_renderer))
    return {item.object.name: item.action.value for item in result.items}


async def test_diff_shows_what_follows_from_another_path_in_the_checkout(site: SyncHarness) -> None:
    moved = own(path="other", prune={"enabled": True})
    site.repo.commit({**moved, "other/sync.yaml": moved["site/sync.yaml"], "other/b.yaml": site.config_map("b")})
    assert await actions(site) == {"site": "change", "a": "prune", "b": "create"}


async def test_diff_keeps_what_goes_with_the_commit_that_switches_prune_off(site: SyncHarness) -> None:
    site.repo.commit(own(prune={"enabled": False}), delete=["site/a.yaml"])
    assert await actions(site) == {"site": "change", "a": "kept"}


async def test_diff_renders_with_the_settings_in_the_checkout(site: SyncHarness) -> None:
    def declare(render: Any) -> dict[str, str]:
        return {"site/app.yaml": document(a_sync(name="app", namespace="lab", path="app", render=render))}

    # The live settings cannot render this directory, which is no chart.
    site.push({**declare({"helm": {}}), "app/b.yaml": site.config_map("b")})
    await site.until_ready()
    site.repo.commit(declare({"kustomize": {"namePrefix": "new-"}}))
    assert await actions(site, "app") == {"new-b": "create"}


async def test_a_failing_render_keeps_every_object_that_it_may_declare_under_any_name(site: SyncHarness) -> None:
    site.push({"site/gone.yaml": site.config_map("gone")})
    await site.until_ready()
    files = {
        "site/app.yaml": document(a_sync(name="app", namespace="lab", path="app", render={"kustomize": {}})),
        "app/kustomization.yaml": "resources: [../base, missing.yaml]",
        "base/kustomization.yaml": "resources: [a.yaml]",
        "base/a.yaml": site.config_map("a"),
    }
    site.repo.commit(files, delete=["site/a.yaml", "site/gone.yaml"])
    assert await actions(site) == {"site": "same", "app": "create", "a": "kept", "gone": "kept"}


def test_a_setting_that_the_document_leaves_out_goes_only_when_nobody_else_has_it() -> None:
    prune: Any = {"f:prune": {"f:enabled": {}}}
    live = a_sync(path="site", prune={"enabled": True})
    live["metadata"]["managedFields"] = [
        {"manager": "gitops-ctl", "operation": "Apply", "fieldsV1": {"f:spec": {"f:path": {}, **prune}}},
        {"manager": "gitops-ctl-bootstrap", "operation": "Apply", "fieldsV1": {"f:spec": prune}},
    ]
    spec: Any = with_declared_spec(live, a_sync(serviceAccountName="other"))["spec"]
    assert (spec["path"], spec["prune"], spec["serviceAccountName"]) == (None, {"enabled": True}, "applier")


async def test_diff_needs_no_right_outside_of_the_namespace(site: SyncHarness, monkeypatch: pytest.MonkeyPatch) -> None:
    get = site.admin.get

    async def confined(path: str, **more: Any) -> Any:
        if path.endswith("/kube-system"):
            raise Forbidden("cannot get namespaces")
        return await get(path, **more)

    monkeypatch.setattr(site.admin, "get", confined)
    assert await actions(site) == {"site": "same", "a": "same"}


async def test_git_can_suspend_a_sync_that_a_user_has_suspended_and_resumed(site: SyncHarness) -> None:
    for value in (True, False):
        await set_suspend(site.admin, ref=parse_object_ref("gsync/site", namespace="lab"), value=value)
    await site.until_ready()
    site.push(own(suspend=True))
    await site.until_reason("Suspended")
