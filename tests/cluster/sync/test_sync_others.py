"""A Sync alongside the other writers of a real cluster: kubectl, defaulting, controllers and webhooks."""

import asyncio
import subprocess
from typing import Any

import pytest
import yaml

from gitops_ctl.api.names import API_VERSION
from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.core.errors import TransientError
from gitops_ctl.sync.apply.outage import PROBE_AFTER
from gitops_ctl.workflows.checkout.diff import DiffOptions, compare_checkout
from tests.cluster.sync.test_sync_apply import APPS, quiet, widget_definition
from tests.support.sync.harness import SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]
MAIN = {"name": "main", "image": "example.net/main:1"}
HOOKS = "admissionregistration.k8s.io/v1"


def build(site: SyncHarness, api_version: str, kind: str, name: str, **members: Any) -> str:
    metadata = {"name": name, "namespace": site.namespace, **members.pop("metadata", {})}
    return document({"apiVersion": api_version, "kind": kind, "metadata": metadata, **members})


def workload(site: SyncHarness, kind: str, name: str, *, pod: Any = None, **spec: Any) -> str:
    labels = {"app": name}
    pod = {"containers": [MAIN], "nodeSelector": {"example.net/none": "true"}, **(pod or {})}
    template = {"metadata": {"labels": labels}, "spec": pod}
    return build(site, APPS, kind, name, spec={"selector": {"matchLabels": labels}, "template": template, **spec})


async def run_kubectl(control_plane: Any, verb: list[str], text: str) -> None:
    command = [str(control_plane.kubectl), f"--kubeconfig={control_plane.kubeconfig}", *verb, "--validate=false", "-f-"]
    await asyncio.to_thread(subprocess.run, command, input=text.encode(), capture_output=True, check=True)


async def diff(site: SyncHarness) -> dict[str, Any]:
    result = await compare_checkout(
        site.admin, DiffOptions(site.namespace, "site", site.repo.path, "HEAD", True, open_renderer)
    )
    return {item.object.name: item for item in result.items}


async def actions(site: SyncHarness) -> set[str]:
    return {item.action.value for item in (await diff(site)).values()}


async def test_a_dead_webhook_holds_only_its_objects_and_is_named(site: SyncHarness) -> None:
    hook = {
        "name": "maps.example.net",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": site.namespace}},
        "clientConfig": {"service": {"name": "absent", "namespace": site.namespace}},
        "rules": [
            {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps", "secrets"]}
        ],
    }
    hooks = site.path("validatingwebhookconfigurations", group=HOOKS, namespace="")
    await site.admin.create(hooks, {"metadata": {"name": site.namespace}, "webhooks": [hook]})

    async def is_down() -> bool:
        try:
            await site.admin.create(site.path("configmaps"), {"metadata": {"name": "trial"}}, dry_run=True)
        except TransientError:
            return True
        return False

    try:
        await until(is_down)
        files = {**site.config_maps(PROBE_AFTER), "key.yaml": build(site, "v1", "Secret", "key")}
        site.push({**files, "hook.yaml": workload(site, "Deployment", "hook", replicas=0)})
        await site.sync()
        held = await site.until_held("ApplyRefused", count=len(files))
        assert all("maps.example.net" in item["message"] for item in held)
        assert await site.get("deployments", "hook", group=APPS)
        assert await actions(site) == {"held", "same"}
    finally:
        await site.admin.delete(f"{hooks}/{site.namespace}")


@pytest.mark.parametrize("tool", [["apply"], ["create"], ["create", "--field-manager=helm"]], ids=" ".join)
async def test_adopting_unchanged_objects_changes_nothing(
    site: SyncHarness, control_plane: Any, tool: list[str]
) -> None:
    env = [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claims = [{"metadata": {"name": "data"}, "spec": claim}]
    text = workload(site, "Deployment", "web", replicas=0, pod={"containers": [{**MAIN, "env": env}]})
    text += workload(site, "StatefulSet", "db", replicas=0, serviceName="db", volumeClaimTemplates=claims)
    await run_kubectl(control_plane, tool, text)

    async def read_specs() -> list[Any]:
        return [
            (await site.get(*name, group=APPS))["spec"] for name in (("deployments", "web"), ("statefulsets", "db"))
        ]

    before = await read_specs()
    site.push({"all.yaml": text})
    await site.sync(suspend=True)
    foreseen = [change.pointer for item in (await diff(site)).values() for change in item.changes]
    assert {pointer.split("/")[1] for pointer in foreseen} == {"metadata"}
    await site.sync()
    await site.until_ready()
    assert await read_specs() == before
    assert [event for event in site.events if event[1] == "Drifted"] == []


async def test_diff_foresees_what_an_adoption_removes(site: SyncHarness, control_plane: Any) -> None:
    pod = {"containers": [{**MAIN, "ports": [{"containerPort": 80}]}, {**MAIN, "name": "old"}]}
    await run_kubectl(control_plane, ["apply"], workload(site, "Deployment", "web", replicas=0, paused=True, pod=pod))
    site.push({"web.yaml": workload(site, "Deployment", "web", replicas=0)})
    await site.sync(suspend=True)
    removed = {change.pointer for change in (await diff(site))["web"].changes if change.pointer.startswith("/spec")}
    containers = "/spec/template/spec/containers"
    assert removed == {"/spec/paused", f"{containers}/name=main/ports", f"{containers}/name=old"}
    await site.sync()
    await site.until_ready()
    spec = (await site.get("deployments", "web", group=APPS))["spec"]
    (container,) = spec["template"]["spec"]["containers"]
    assert ("paused" in spec, "ports" in container) == (False, False)


async def test_without_managed_fields_what_others_wrote_stays_and_what_leaves_git_goes(site: SyncHarness) -> None:
    path = site.path("deployments", "web", group=APPS)
    text = workload(site, "Deployment", "web", minReadySeconds=5)
    await site.admin.apply(path, text.encode(), manager="tests")
    await site.admin.patch_merge(path, {"metadata": {"finalizers": ["example.net/keep"]}, "spec": {"replicas": 0}})
    await site.admin.patch_merge(path, {"metadata": {"managedFields": [{}]}})
    try:
        site.push({"web.yaml": text})
        await site.sync()
        await site.until_ready()
        site.push({"web.yaml": workload(site, "Deployment", "web")})
        await site.until_ready()
        live: Any = await site.admin.get(path)
        assert (live["metadata"]["finalizers"], live["spec"]["replicas"]) == (["example.net/keep"], 0)
        assert "minReadySeconds" not in live["spec"]
    finally:
        await site.admin.patch_merge(path, {"metadata": {"finalizers": None}})


PORTS = [{"port": 80}]
SERVICE_CHANGES = [
    ({"type": "NodePort", "ports": PORTS}, {"type": "ClusterIP", "ports": PORTS}),
    ({"type": "LoadBalancer", "externalTrafficPolicy": "Local", "ports": PORTS}, {"ports": PORTS}),
    ({"type": "LoadBalancer", "ports": PORTS}, {"type": "NodePort", "ports": PORTS}),
    ({"type": "NodePort", "ports": PORTS}, {"type": "ExternalName", "externalName": "example.net"}),
    ({"type": "ExternalName", "externalName": "example.net"}, {"ports": PORTS}),
    ({"sessionAffinity": "ClientIP", "ports": PORTS}, {"sessionAffinity": "None", "ports": PORTS}),
    ({"clusterIP": "", "ports": PORTS}, {"clusterIP": "", "ports": [{"port": 81}]}),
]


def unions(site: SyncHarness, *, switched: bool) -> dict[str, str]:
    on_delete = {"updateStrategy": {"type": "OnDelete"}} if switched else {}
    recreate = {"strategy": {"type": "Recreate"}, "minReadySeconds": 1} if switched else {}
    probe = {"exec": {"command": ["true"]}} if switched else {"httpGet": {"port": 80}}
    texts = [
        workload(site, "Deployment", "web", replicas=0, **recreate),
        workload(site, "Deployment", "probe", replicas=0, pod={"containers": [{**MAIN, "livenessProbe": probe}]}),
        workload(site, "StatefulSet", "db", replicas=0, serviceName="db", **on_delete),
        workload(site, "DaemonSet", "agent", **on_delete),
        *(build(site, "v1", "Service", f"s{n}", spec=specs[switched]) for n, specs in enumerate(SERVICE_CHANGES)),
    ]
    return {"all.yaml": "".join(texts)}


async def test_one_commit_changes_the_case_of_a_union_and_diff_foresees_it(site: SyncHarness) -> None:
    site.push(unions(site, switched=False))
    await site.sync(dryRun=True)
    await site.until_ready()
    await site.stop()
    site.push(unions(site, switched=True))
    foreseen = await diff(site)
    assert {name: item.message for name, item in foreseen.items() if item.action.value != "change"} == {}
    pointers = [change.pointer for change in foreseen["web"].changes]
    assert pointers == ["/spec/minReadySeconds", "/spec/strategy/rollingUpdate", "/spec/strategy/type"]
    await site.restart()
    await site.until_ready()
    assert (await site.get("statefulsets", "db", group=APPS))["spec"]["updateStrategy"] == {"type": "OnDelete"}
    assert await actions(site) == {"same"}

    path = site.path("deployments", "web", group=APPS)
    await site.admin.patch_merge(path, {"spec": {"strategy": {"type": "RollingUpdate"}}}, manager="somebody")

    async def is_repaired() -> bool:
        return (await site.get("deployments", "web", group=APPS))["spec"]["strategy"] == {"type": "Recreate"}

    await until(is_repaired)


async def test_a_leftover_that_another_manager_set_is_not_removed(site: SyncHarness) -> None:
    site.push({"web.yaml": workload(site, "Deployment", "web", replicas=0)})
    await site.sync()
    await site.until_ready()
    theirs: Any = {"spec": {"strategy": {"rollingUpdate": {"maxSurge": 3}}}}
    await site.admin.patch_merge(site.path("deployments", "web", group=APPS), theirs, manager="somebody")
    site.push({"web.yaml": workload(site, "Deployment", "web", replicas=0, strategy={"type": "Recreate"})})
    await site.until_held("ApplyRefused")
    assert (await site.get("deployments", "web", group=APPS))["spec"]["strategy"]["rollingUpdate"]["maxSurge"] == 3


async def test_nulls_that_the_schema_refuses_are_left_out_and_the_others_are_stored(site: SyncHarness) -> None:
    group = f"{site.namespace}.example.net"
    text, free = {"type": "string"}, {"x-kubernetes-preserve-unknown-fields": True}
    items = {"type": "array", "items": {"type": "object", "properties": {"note": text}}}
    schema = {"type": "object", "properties": {"note": text, "items": items, "list": items, "values": free}}
    definition: Any = yaml.safe_load(widget_definition(group, "v1"))
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"] = schema
    path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.{group}"
    await site.admin.apply(path, definition, manager="tests")
    try:
        spec = {"note": None, "unknown": None, "list": None, "items": [{"note": None}], "values": {"cpu": None}}
        site.push({"w.yaml": build(site, f"{group}/v1", "Widget", "w", spec=spec)})
        await site.sync()
        await site.until_ready()
        stored = await site.get("widgets", "w", group=f"{group}/v1")
        assert stored["spec"] == {"items": [{}], "values": {"cpu": None}}
        assert await actions(site) == {"same"}
    finally:
        await site.admin.delete(path)


async def test_an_older_inventory_causes_no_apply_and_a_swap_that_it_missed_is_repaired(site: SyncHarness) -> None:
    pod = {"initContainers": [{**MAIN, "name": name} for name in ("backup", "migrate")]}
    site.push({f"{name}.yaml": workload(site, "Deployment", name, replicas=0, pod=pod) for name in ("calm", "swapped")})
    await site.sync()
    await site.until_ready()
    await site.stop()
    entries = await site.inventory()
    older = [{**entry, "appliedDigest": entry["appliedDigest"][:39]} for entry in entries]
    await site.admin.patch_merge(site.path("inventories", "site-0", group=API_VERSION), {"spec": {"entries": older}})
    items = "/spec/template/spec/initContainers"
    swap: Any = [{"op": "move", "from": f"{items}/1", "path": f"{items}/0"}]
    await site.admin.patch_json(site.path("deployments", "swapped", group=APPS), swap, manager="somebody")
    await site.restart()

    async def is_repaired() -> bool:
        live = await site.get("deployments", "swapped", group=APPS)
        return live["spec"]["template"]["spec"]["initContainers"][0]["name"] == "backup"

    await until(is_repaired)
    await site.until_idle()
    assert site.manager.calls["apply", "deployments"] == 1
    assert await site.inventory() == entries
    await quiet(site)


def job(site: SyncHarness, **spec: Any) -> dict[str, str]:
    pod = {"restartPolicy": "Never", "containers": [MAIN], "nodeSelector": {"example.net/none": "true"}}
    spec = {"ttlSecondsAfterFinished": 0, "template": {"spec": pod}, **spec}
    return {"job.yaml": build(site, "batch/v1", "Job", "migrate", spec=spec)}


async def test_a_job_with_a_ttl_runs_once_per_content_and_its_outcome_outlives_it(site: SyncHarness) -> None:
    async def is_removed() -> bool:
        return await site.get("jobs", "migrate", group="batch/v1") is None

    async def has_failed() -> bool:
        return any(entry.get("failed") for entry in await site.inventory()) and await is_removed()

    after = site.config_map("after", depends_on=f"Job.batch/{site.namespace}/migrate")
    site.push({**job(site, activeDeadlineSeconds=1), "after.yaml": after})
    await site.sync(wait=True)
    await until(has_failed)
    assert site.manager.calls["apply", "jobs"] == 1
    await site.restart()
    await site.request()
    assert (await site.condition(kind="Healthy"))["reason"] == "HealthCheckFailed"
    assert await site.get("configmaps", "after") is None
    assert site.manager.calls["apply", "jobs"] == 0

    site.push(job(site, completions=0))
    await site.until_ready()
    await until(is_removed)
    await site.request()
    await site.until_ready()
    assert site.manager.calls["apply", "jobs"] == 1
    assert await actions(site) == {"same"}


async def test_an_object_that_kubectl_made_anew_is_taken_over_again(site: SyncHarness, control_plane: Any) -> None:
    def settings(**data: str) -> str:
        return build(site, "v1", "ConfigMap", "settings", data=data)

    site.push({"settings.yaml": settings(stays="1", leaves="1")})
    await site.sync()
    await site.until_ready()
    await site.stop()
    await run_kubectl(control_plane, ["replace", "--force"], settings(stays="1", leaves="1", extra="1"))
    assert "/data/extra" in [change.pointer for change in (await diff(site))["settings"].changes]
    commit = site.push({"settings.yaml": settings(stays="1")})
    await site.restart()
    await site.until_ready(commit=commit)
    assert (await site.get("configmaps", "settings"))["data"] == {"stays": "1"}


async def test_without_managed_fields_a_value_that_changed_since_kubectl_applied_it_stays(
    site: SyncHarness, control_plane: Any
) -> None:
    path = site.path("deployments", "web", group=APPS)
    await run_kubectl(control_plane, ["apply"], workload(site, "Deployment", "web", replicas=2, paused=True))
    await site.admin.patch_merge(path, {"spec": {"replicas": 0}})
    await site.admin.patch_merge(path, {"metadata": {"managedFields": [{}]}})
    site.push({"web.yaml": workload(site, "Deployment", "web")})
    await site.sync()
    await site.until_ready()
    live: Any = await site.admin.get(path)
    assert (live["spec"]["replicas"], "paused" in live["spec"]) == (0, False)
