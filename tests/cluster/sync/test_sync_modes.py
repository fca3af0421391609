"""Interactions between Sync features: `Ignore` and deletion, force and recreation, health and a new expression."""

import pytest

from gitops_ctl.core.ids import ObjectId
from tests.support.sync.harness import SyncHarness, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


async def test_what_git_says_to_ignore_outlives_a_sync_that_deletes_its_objects(site: SyncHarness) -> None:
    names = ("ignored", "hidden", "again", "plain")
    site.push({f"{name}.yaml": site.config_map(name) for name in names})
    await site.sync(deletionPolicy="Delete", prune={"enabled": True, "allowEmpty": True})
    await site.until_ready()
    alone = {f"{name}.yaml": site.config_map(name, apply="Ignore") for name in ("ignored", "again")}
    site.push({**alone, ".gitops-ctlignore": "hidden.yaml\n"})
    await site.until_ready()
    site.push({"again.yaml": site.config_map("again")})
    await site.until_ready()
    await site.stop()
    await site.admin.delete(site.sync_path())
    await site.start()

    async def gone() -> bool:
        return await site.admin.find(site.sync_path()) is None

    await until(gone, what="the Sync is gone")
    assert [name for name in names if await site.get("configmaps", name)] == ["ignored", "hidden"]


async def test_an_object_that_cannot_change_even_by_force_is_made_anew_with_consent(site: SyncHarness) -> None:
    theirs = {"metadata": {"name": "fixed"}, "immutable": True, "data": {"key": "theirs"}}
    await site.admin.create(site.path("configmaps"), theirs, manager="somebody")
    uid = (await site.get("configmaps", "fixed"))["metadata"]["uid"]
    site.push({"fixed.yaml": site.config_map("fixed", apply="Override")})
    await site.sync()
    await site.until_held("RecreateRequired")
    site.consent(ObjectId("", "ConfigMap", site.namespace, "fixed"), "gitops-ctl.dev/recreate")
    site.push({"fixed.yaml": site.config_map("fixed", apply="Override", recreate=uid)})
    await site.until_ready()
    assert (await site.get("configmaps", "fixed"))["data"] == {"key": "1"}


async def test_another_health_expression_evaluates_an_object_that_did_not_change(site: SyncHarness) -> None:
    site.push(site.config_maps(1))
    await site.sync(healthChecks=[{"kind": "ConfigMap", "current": "true"}])
    await site.until_ready()
    await site.sync(healthChecks=[{"kind": "ConfigMap", "current": "object.data.key == '2'"}])
    await site.until_reason("Progressing")
