"""Taking over from Flux, Argo CD and Helm, ignore rules, sync waves and windows, on a real server."""

import json
from typing import Any

import pytest

from tests.support.sync.harness import SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]
APPS = "apps/v1"
KEEP, DEBUG = {"name": "KEEP", "value": "1"}, {"name": "DEBUG", "value": "1"}
PROBE = {"httpGet": {"port": 80}}
ALWAYS = {"schedule": "* * * * *", "duration": "1h"}
TOOLS = ("helm", "kustomize-controller", "argocd-controller")


def build_deployment(site: SyncHarness, name: str = "web", *, replicas: int = 0, **container: Any) -> dict[str, Any]:
    pod = {"containers": [{"name": "web", "image": "example.net/web:1", **container}]}
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    metadata = {"name": name, "namespace": site.namespace}
    return {"apiVersion": APPS, "kind": "Deployment", "metadata": metadata, "spec": spec}


async def create_as(site: SyncHarness, manager: str, obj: dict[str, Any]) -> None:
    """Create a Deployment as each tool does: by server-side apply, by client-side apply, or plainly."""
    if manager == "kustomize-controller":
        await site.admin.apply(site.path("deployments", obj["metadata"]["name"], group=APPS), obj, manager=manager)
        return
    if manager == "argocd-controller":
        noted = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(obj)}
        obj = {**obj, "metadata": {**obj["metadata"], "annotations": noted}}
    await site.admin.create(site.path("deployments", group=APPS), obj, manager=manager)


async def read(site: SyncHarness, name: str = "web") -> Any:
    return await site.get("deployments", name, group=APPS)


def get_container(obj: Any) -> Any:
    return obj["spec"]["template"]["spec"]["containers"][0]


async def test_what_leaves_git_leaves_an_object_of_a_former_tool(site: SyncHarness) -> None:
    before = {tool: build_deployment(site, tool, env=[KEEP, DEBUG], livenessProbe=PROBE) for tool in TOOLS}
    for tool, obj in before.items():
        await create_as(site, tool, obj)
    specs = {tool: (await read(site, tool))["spec"] for tool in TOOLS}
    site.push({f"{tool}.yaml": document(obj) for tool, obj in before.items()})
    await site.sync(takeOverFrom=list(TOOLS))
    await site.until_ready()
    assert {tool: (await read(site, tool))["spec"] for tool in TOOLS} == specs
    await create_as(site, "kustomize-controller", before["kustomize-controller"])  # it was still running

    site.push({f"{tool}.yaml": document(build_deployment(site, tool, env=[KEEP])) for tool in TOOLS})
    await site.until_ready()

    for tool in TOOLS:
        container = get_container(await read(site, tool))
        assert (container["env"], "livenessProbe" in container) == ([KEEP], False), tool


async def test_a_named_manager_loses_its_labels_but_no_pod_restarts_and_an_autoscaler_keeps_its_field(
    site: SyncHarness,
) -> None:
    files = {}
    for tool in TOOLS:
        obj = build_deployment(site, tool)
        del obj["spec"]["replicas"]
        obj["metadata"]["labels"] = {"version": "new"}
        files[f"{tool}.yaml"] = document(obj)
        obj["metadata"]["labels"] = {"version": "old", "tracked-by": tool}
        obj["spec"]["template"]["metadata"]["annotations"] = {"added-by": tool}
        await create_as(site, tool, obj)
        path = site.path("deployments", tool, group=APPS)
        await site.admin.patch_merge(path, {"spec": {"replicas": 2}}, manager="autoscaler")
    specs = {tool: (await read(site, tool))["spec"] for tool in TOOLS}
    site.push(files)
    await site.sync()
    await site.until_held("FieldConflict", count=3)

    await site.sync(takeOverFrom=list(TOOLS))
    await site.until_ready()

    for tool in TOOLS:
        live = await read(site, tool)
        assert live["spec"] == specs[tool], tool
        assert (live["metadata"]["labels"]["version"], "tracked-by" in live["metadata"]["labels"]) == ("new", False)
        assert "autoscaler" in {entry["manager"] for entry in live["metadata"]["managedFields"]}


async def test_a_sync_that_names_no_tool_takes_nothing_and_says_who_shares_its_fields(site: SyncHarness) -> None:
    async def list_entries() -> list[Any]:
        objects = [await read(site, tool) for tool in TOOLS]
        return [entry for obj in objects for entry in obj["metadata"]["managedFields"] if entry["manager"] in TOOLS]

    before = {tool: build_deployment(site, tool, env=[KEEP, DEBUG]) for tool in TOOLS}
    for tool, obj in before.items():
        await create_as(site, tool, obj)
    entries = await list_entries()
    site.push({f"{tool}.yaml": document(obj) for tool, obj in before.items()})
    await site.sync()
    await site.until_ready()
    site.push({f"{tool}.yaml": document(build_deployment(site, tool, env=[KEEP])) for tool in TOOLS})
    await site.until_ready()

    assert await list_entries() == entries
    assert [get_container(await read(site, tool))["env"] for tool in TOOLS] == [[KEEP, DEBUG]] * 3
    ready = await site.condition()
    assert all(word in ready["message"] for word in (*TOOLS, "takeOverFrom"))


async def test_ignored_fields_are_set_once_and_survive_repairs_and_commits(site: SyncHarness) -> None:
    def push(image: str) -> None:
        obj = build_deployment(site, replicas=2, args=["--level=1", "--fixed"], image=image)
        obj["spec"].update(paused=True, minReadySeconds=1)
        site.push({"web.yaml": document(obj)})

    push("example.net/web:1")
    paths = ["/spec/replicas", "/spec/template/spec/containers/name=web/args/0"]
    await site.sync(ignoreFields=[{"kind": "Deployment", "paths": paths}, {"managers": ["tuner"]}])
    await site.until_ready()
    assert (await read(site))["spec"]["replicas"] == 2
    path, args = site.path("deployments", "web", group=APPS), "/spec/template/spec/containers/0/args"
    await site.admin.patch_merge(path, {"spec": {"minReadySeconds": 9}}, manager="tuner")
    edits = {"/spec/replicas": 0, args: ["--level=5", "--edited"]}
    patch: Any = [{"op": "replace", "path": pointer, "value": value} for pointer, value in edits.items()]
    await site.admin.patch_json(path, patch, manager="kubectl-edit")

    async def is_repaired() -> bool:
        return bool(get_container(await read(site))["args"] == ["--level=5", "--fixed"])

    await until(is_repaired)
    push("example.net/web:2")
    await site.until_ready()

    live = await read(site)
    assert (live["spec"]["replicas"], live["spec"]["minReadySeconds"]) == (0, 9)
    assert (get_container(live)["image"], get_container(live)["args"][0]) == ("example.net/web:2", "--level=5")


async def test_a_sync_wave_waits_until_the_earlier_ones_are_healthy(site: SyncHarness) -> None:
    wave = "argocd.argoproj.io/sync-wave"
    metadata = {"name": "data", "namespace": site.namespace, "annotations": {wave: "-1"}}
    spec = {"storageClassName": "", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
    site.push({"claim.yaml": document(claim), "late.yaml": site.config_map("late")})
    await site.sync(syncWaves=True)

    (held,) = await site.until_held("DependencyNotReady")
    assert held["object"] == f"ConfigMap/{site.namespace}/late"
    assert await site.get("persistentvolumeclaims", "data") is not None
    assert await site.get("configmaps", "late") is None

    claim["metadata"] = {**metadata, "annotations": {wave: "1"}}
    site.push({"claim.yaml": document(claim)})
    await site.until_ready()
    assert await site.get("configmaps", "late") is not None


async def test_a_closed_window_postpones_applies_prunes_and_repairs(site: SyncHarness) -> None:
    site.push({f"{name}.yaml": site.config_map(name) for name in ("edited", "old", "changed")})
    await site.sync(prune={"enabled": True})
    applied = (await site.until_ready())["lastAppliedRevision"]
    await site.sync(prune={"enabled": True}, windows=[{"kind": "Deny", **ALWAYS}])
    await site.until_reason("WindowClosed", kind="WindowClosed")
    await site.until_ready()

    await site.admin.patch_merge(site.path("configmaps", "edited"), {"data": {"key": "manual"}}, manager="kubectl-edit")
    await site.until_reason("Drifted", kind="Drifted")
    site.push({"changed.yaml": site.config_map("changed", "2")}, delete=["old.yaml"])
    assert (await site.until_reason("WindowClosed"))["status"] == "Unknown"

    async def read_values() -> list[str | None]:
        objects = [await site.get("configmaps", name) for name in ("edited", "old", "changed")]
        return [obj and obj["data"]["key"] for obj in objects]

    assert await read_values() == ["manual", "1", "1"]
    assert (await site.status())["lastAppliedRevision"] == applied

    await site.sync(prune={"enabled": True}, windows=[{"kind": "Allow", **ALWAYS}])
    await site.until_ready()
    assert await read_values() == ["1", None, "2"]


async def test_a_closed_window_postpones_the_deletion_of_a_syncs_objects(site: SyncHarness) -> None:
    site.push({"a.yaml": site.config_map("a")})
    await site.sync(deletionPolicy="Delete")
    await site.until_ready()
    await site.sync(deletionPolicy="Delete", windows=[{"kind": "Deny", **ALWAYS}])

    await site.admin.delete(site.sync_path())

    assert (await site.until_reason("WindowClosed"))["status"] == "False"
    assert await site.get("configmaps", "a") is not None
