"""The objects that count as a user, successor or controller when a prune decides what must wait."""

from datetime import datetime, timedelta
from typing import Any

import pytest

from tests.cluster.sync.test_sync_prune_safeguards import (
    APPS,
    PRUNE,
    TOO_MUCH,
    deployment,
    files,
    is_intact,
    manifest,
    start,
    until_gone,
)
from tests.support.sync.harness import SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


async def test_the_old_workload_stays_while_its_applied_successor_lacks_a_refused_object(site: SyncHarness) -> None:
    old = files(deployment("old", config="old"), manifest("ConfigMap", "old"))
    await start(site, old)
    refused = manifest("ConfigMap", "new", data={"not a key": "1"})
    site.push(files(deployment("new", config="new"), refused), delete=list(old))
    await site.until_reason("ObjectsHeld")
    assert await is_intact(site, "deployments", "old", **APPS)
    site.push(files(manifest("ConfigMap", "new")))
    await until_gone(site, "deployments", "old", **APPS)


async def test_an_object_that_somebody_took_over_still_counts_as_a_user(site: SyncHarness) -> None:
    going = files(deployment("web", config="shared"), manifest("ConfigMap", "shared"))
    await start(site, going)
    await site.stop()
    await site.admin.delete(site.path("deployments", "web", **APPS))
    await site.admin.create(site.path("deployments", **APPS), deployment("web", config="shared"))
    commit = site.push(delete=list(going))
    await site.restart()
    await site.until_ready(commit=commit)
    assert await is_intact(site, "configmaps", "shared")


async def test_a_stuck_object_holds_only_workloads_that_could_be_its_controller(site: SyncHarness) -> None:
    stuck = files(manifest("ServiceAccount", "stuck", meta={"finalizers": ["example.net/never"]}))
    later = files(deployment("plain"), deployment("operator", account="operator"))
    await start(site, {**stuck, **later})
    status = await site.until_ready(commit=site.push(delete=list(stuck)))
    assert status["counts"]["terminating"] == 1
    try:
        site.push(delete=list(later))
        await until_gone(site, "deployments", "plain", **APPS)
        assert await is_intact(site, "deployments", "operator", **APPS)
    finally:
        await site.admin.patch_merge(site.path("serviceaccounts", "stuck"), {"metadata": {"finalizers": None}})


async def test_waiting_for_a_consent_does_not_use_up_the_time_that_pods_have_to_go(site: SyncHarness) -> None:
    web = deployment("web", config="settings")
    prune = {**PRUNE, "allowEmpty": False}
    await start(site, files(web, manifest("ConfigMap", "settings")), deletionPolicy="Delete", prune=prune)
    uid = (await site.get("deployments", "web", **APPS))["metadata"]["uid"]
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": uid, "blockOwnerDeletion": True}
    pod = {**web["spec"]["template"]["spec"], "nodeSelector": {"example.net/none": "true"}}
    await site.admin.create(site.path("pods"), manifest("Pod", "web", meta={"ownerReferences": [owner]}, spec=pod))
    await site.admin.patch_merge(site.sync_path(), {"spec": {"timeout": "1s"}})
    await site.stop()
    deleted: Any = await site.admin.delete(site.sync_path())
    due = datetime.fromisoformat(deleted["metadata"]["deletionTimestamp"]) + timedelta(seconds=1)
    await until(lambda: site.admin.clock.wall() > due, what="spec.timeout has passed")
    await site.restart()
    message = (await site.until_reason("PruneBlocked"))["message"]
    assert f"ConfigMap/{site.namespace}/settings" in message
    assert "Orphan" in message
    assert "gitops-ctl.dev/owner" in (await site.get("configmaps", "settings"))["metadata"]["labels"]


async def test_a_workload_renamed_into_another_sync_stays_until_its_successor_exists(site: SyncHarness) -> None:
    anchors = {f"{name}/anchor.yaml": site.config_map(name) for name in ("one", "two")}
    site.push({**anchors, "one/web.yaml": document(deployment("old"))})
    await site.sync("one", path="one", prune=PRUNE, targetNamespace=site.namespace)
    await site.sync("two", path="two", targetNamespace=site.namespace, dependsOn=["one"])
    await site.until_ready("two")
    commit = site.push({"two/web.yaml": document(deployment("new", resources=TOO_MUCH))}, delete=["one/web.yaml"])
    await site.until_ready("one", commit=commit)
    await site.until_reason("ObjectsHeld", name="two")
    assert await is_intact(site, "deployments", "old", **APPS)
    await site.until_ready("two", commit=site.push({"two/web.yaml": document(deployment("new"))}))
    await site.request(name="one")
    await until_gone(site, "deployments", "old", **APPS)
