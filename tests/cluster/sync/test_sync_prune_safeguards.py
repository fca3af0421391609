"""The objects that a prune keeps or waits for, against a real server."""

import json
from typing import Any

import pytest

from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.ids import ObjectId
from tests.support.sync.harness import SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]
PRUNE = {"enabled": True, "maxPercent": 100, "allowEmpty": True}
ALLOW = "gitops-ctl.dev/allow-prune"
RBAC = "rbac.authorization.k8s.io"
APPS = {"group": "apps/v1"}
TOO_MUCH = {"requests": {"cpu": "2"}, "limits": {"cpu": "1"}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def manifest(kind: str, name: str, api_version: str = "v1", meta: Any = None, **members: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **(meta or {})}, **members}


def deployment(name: str, *, config: str = "", account: str = "", meta: Any = None, **more: Any) -> dict[str, Any]:
    container = {"name": "main", "image": "example.net/web:1", **more}
    if config:
        container["envFrom"] = [{"configMapRef": {"name": config}}]
    pod = {"containers": [container], **({"serviceAccountName": account} if account else {})}
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    spec = {"replicas": 0, "selector": {"matchLabels": {"app": name}}, "template": template}
    return manifest("Deployment", name, "apps/v1", meta, spec=spec)


def service(name: str, *, node_port: int = 0, port: int = 80) -> dict[str, Any]:
    ports = [{"port": port, **({"nodePort": node_port} if node_port else {})}]
    return manifest("Service", name, spec={"type": "NodePort", "ports": ports})


def binding(name: str, subject: dict[str, str]) -> dict[str, Any]:
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
    return manifest("RoleBinding", name, f"{RBAC}/v1", roleRef=role, subjects=[subject])


def files(*trees: dict[str, Any]) -> dict[str, str]:
    return {f"{obj['kind']}-{obj['metadata']['name']}.yaml": document(obj) for obj in trees}


async def start(site: SyncHarness, pushed: dict[str, str], **spec: Any) -> None:
    site.push({**pushed, "anchor.yaml": site.config_map("anchor")})
    await site.sync(**{"prune": PRUNE, "targetNamespace": site.namespace, **spec})
    await site.until_ready()


async def is_intact(site: SyncHarness, plural: str, name: str, **where: Any) -> bool:
    result = await site.get(plural, name, **where)
    return result is not None and "deletionTimestamp" not in result["metadata"]


async def until_gone(site: SyncHarness, plural: str, name: str, **where: Any) -> None:
    async def is_gone() -> bool:
        return await site.get(plural, name, **where) is None

    await until(is_gone, what=f"{plural}/{name} is gone")


async def test_a_refused_rename_keeps_the_old_workload_with_what_serves_it(site: SyncHarness) -> None:
    account = {"kind": "ServiceAccount", "name": "old", "namespace": site.namespace}
    old = files(
        deployment("old", config="old", account="old"),
        manifest("ConfigMap", "old"),
        manifest("ServiceAccount", "old"),
        binding("old", account),
        service("old"),
        manifest("ConfigMap", "unrelated"),
    )
    await start(site, old)
    site.push(files(deployment("new", resources=TOO_MUCH)), delete=list(old))
    ready = await site.until_reason("ObjectsHeld")
    assert await site.get("configmaps", "unrelated") is None
    places = {"deployments": APPS, "rolebindings": {"group": f"{RBAC}/v1"}}
    kinds = ("deployments", "configmaps", "serviceaccounts", "rolebindings", "services")
    assert [kind for kind in kinds if not await is_intact(site, kind, "old", **places.get(kind, {}))] == []
    assert f"Deployment.apps/{site.namespace}/old" in ready["message"]
    site.push(files(deployment("new")))
    for kind in kinds:
        await until_gone(site, kind, "old", **places.get(kind, {}))


async def test_what_the_live_version_of_a_refused_update_uses_stays(site: SyncHarness) -> None:
    await start(site, files(deployment("web", config="v1"), manifest("ConfigMap", "v1")))
    site.push(
        files(deployment("web", config="v2", resources=TOO_MUCH), manifest("ConfigMap", "v2")),
        delete=["ConfigMap-v1.yaml"],
    )
    await site.until_reason("ObjectsHeld")
    assert await is_intact(site, "configmaps", "v1")
    site.push(files(deployment("web", config="v2")))
    await until_gone(site, "configmaps", "v1")


async def test_a_workload_stays_while_the_service_that_selects_it_cannot_be_repointed(site: SyncHarness) -> None:
    def front(app: str, port: int) -> dict[str, Any]:
        return manifest("Service", "front", spec={"selector": {"app": app}, "ports": [{"port": port}]})

    await start(site, files(deployment("old"), deployment("unrelated"), front("old", 80)))
    site.push(
        files(deployment("new"), front("new", 70000)), delete=["Deployment-old.yaml", "Deployment-unrelated.yaml"]
    )
    await site.until_reason("ObjectsHeld")
    assert await is_intact(site, "deployments", "old", **APPS)
    assert not await is_intact(site, "deployments", "unrelated", **APPS)


@pytest.mark.parametrize("user", ["declared", "foreign"])
async def test_what_is_in_use_is_kept_unless_the_safeguard_is_skipped(site: SyncHarness, user: str) -> None:
    web = deployment("web", config="shared")
    if user == "foreign":
        await site.admin.create(site.path("deployments", **APPS), web)
    await start(site, files(manifest("ConfigMap", "shared"), *([web] if user == "declared" else [])))
    status = await site.until_ready(commit=site.push(delete=["ConfigMap-shared.yaml"]))
    assert status["counts"]["kept"] == 1
    assert f"Deployment.apps/{site.namespace}/web" in (await site.condition())["message"]
    await site.sync(prune={**PRUNE, "skipSafeguards": ["InUse"]}, targetNamespace=site.namespace)
    await until_gone(site, "configmaps", "shared")


async def test_a_renamed_service_takes_over_its_node_port_once_nothing_else_is_wrong_with_it(site: SyncHarness) -> None:
    await start(site, files(service("old")))
    port = (await site.get("services", "old"))["spec"]["ports"][0]["nodePort"]
    site.push(files(service("new", node_port=port, port=70000)), delete=["Service-old.yaml"])
    await site.until_reason("ObjectsHeld")
    assert await is_intact(site, "services", "old")
    await site.until_ready(commit=site.push(files(service("new", node_port=port))))
    assert await site.get("services", "old") is None


async def test_a_rename_completes_under_a_full_quota(site: SyncHarness) -> None:
    await start(site, files(service("old")))
    quota = manifest("ResourceQuota", "one", spec={"hard": {"services": "1"}})
    await site.admin.create(site.path("resourcequotas"), quota)
    full = {"status": {"hard": {"services": "1"}, "used": {"services": "1"}}}
    await site.admin.patch_merge(f"{site.path('resourcequotas', 'one')}/status", full)

    async def is_enforced() -> bool:
        try:
            await site.admin.create(site.path("services"), service("probe"), dry_run=True)
        except BlockedError:
            return True
        return False

    await until(is_enforced)
    site.push(files(service("new")), delete=["Service-old.yaml"])
    await until_gone(site, "services", "old")


async def test_a_stuck_finalizer_holds_only_what_its_object_may_need_and_fails_after_the_timeout(
    site: SyncHarness,
) -> None:
    stuck = deployment("stuck", config="needed", meta={"finalizers": ["example.net/never"]})
    going = files(stuck, manifest("ConfigMap", "needed"), binding("person", {"kind": "User", "name": "leaver"}))
    await start(site, going)
    site.push(delete=list(going))
    await until_gone(site, "rolebindings", "person", group=f"{RBAC}/v1")
    assert "example.net/never" in (await site.until_reason("Progressing"))["message"]
    assert await is_intact(site, "configmaps", "needed")
    assert not any(note.startswith("removed") for _, reason, note in site.events if reason == "Pruned")
    await site.sync(prune=PRUNE, targetNamespace=site.namespace, timeout="1s")
    assert f"Deployment.apps/{site.namespace}/stuck" in (await site.until_reason("PruneFailed"))["message"]
    await site.admin.patch_merge(site.path("deployments", "stuck", **APPS), {"metadata": {"finalizers": None}})
    await until_gone(site, "configmaps", "needed")
    await site.until_ready()


async def install_kind(site: SyncHarness, *, declare: bool) -> tuple[str, dict[str, Any]]:
    """The group and version of a kind Probe, and its definition, which is created unless Git is to declare it."""
    group = f"{site.namespace[-6:]}.prune.example.net"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": group,
        "scope": "Namespaced",
        "names": {"kind": "Probe", "plural": "probes"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    definition = manifest("CustomResourceDefinition", f"probes.{group}", "apiextensions.k8s.io/v1", spec=spec)
    if not declare:
        await site.admin.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
    return f"{group}/v1", definition


async def test_an_operator_outlives_the_objects_that_it_has_to_finalize(site: SyncHarness) -> None:
    version, _ = await install_kind(site, declare=False)
    going = files(deployment("operator"), manifest("Probe", "one", version, {"finalizers": ["example.net/operator"]}))
    await start(site, going)
    site.push(delete=list(going))
    await site.until_reason("Progressing")
    assert await is_intact(site, "deployments", "operator", **APPS)
    await site.admin.patch_merge(site.path("probes", "one", group=version), {"metadata": {"finalizers": None}})
    await until_gone(site, "deployments", "operator", **APPS)


async def test_an_encrypted_file_holds_only_secrets_and_a_broken_file_says_that_it_holds_all(site: SyncHarness) -> None:
    await start(site, {**site.config_maps(2), **files(manifest("Secret", "plain"))})
    encrypted = document(manifest("Secret", "login", sops={"mac": "ENC[AES256_GCM,data:def=,type:str]"}))
    site.push({"login.sops.yaml": encrypted}, delete=["n0000.yaml", "Secret-plain.yaml"])
    assert f"Secret/{site.namespace}/plain" in (await site.until_reason("ObjectsHeld"))["message"]
    assert await site.get("configmaps", "n0000") is None
    assert await is_intact(site, "secrets", "plain")
    site.push({"broken.yaml": "kind: [\n"}, delete=["n0001.yaml"])
    await site.until_held("DocumentInvalid", count=2)
    assert f"ConfigMap/{site.namespace}/n0001" in (await site.condition())["message"]


@pytest.mark.parametrize("end", ["documents-go", "sync-goes"])
async def test_protected_namespaces_children_and_marked_objects_stay(site: SyncHarness, end: str) -> None:
    parent: Any = await site.admin.create(site.path("configmaps"), manifest("ConfigMap", "parent"))
    owner = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": "parent",
        "uid": parent["metadata"]["uid"],
        "controller": True,
    }
    await site.admin.create(site.path("configmaps"), manifest("ConfigMap", "child", meta={"ownerReferences": [owner]}))
    await site.admin.create(site.path("deployments", **APPS), deployment("foreign", config="used"))
    pushed = files(
        manifest("Namespace", site.namespace),
        manifest("Namespace", "kube-public"),
        manifest("ConfigMap", "child"),
        manifest("ConfigMap", "used"),
        manifest("ConfigMap", "own-child", meta={"ownerReferences": [owner]}),
        manifest("ConfigMap", "flux", meta={"labels": {"kustomize.toolkit.fluxcd.io/prune": "disabled"}}),
        manifest("ConfigMap", "argo", meta={"annotations": {"argocd.argoproj.io/sync-options": "Delete=false"}}),
    )
    await start(site, pushed, deletionPolicy="Delete")
    if end == "documents-go":
        status = await site.until_ready(commit=site.push(delete=list(pushed)))
        assert status["counts"]["kept"] == 5
    await site.admin.delete(site.sync_path())
    await until_gone(site, "syncs", "site", group="gitops-ctl.dev/v1alpha1")
    names = ("child", "used", "own-child", "flux", "argo")
    staying = {name for name in names if await is_intact(site, "configmaps", name)}
    assert staying == {"child", "used", "flux"} | ({"argo"} if end == "sync-goes" else set())
    assert await is_intact(site, "namespaces", site.namespace, namespace="")
    assert "gitops-ctl.dev/owner" not in json.dumps((await site.get("configmaps", "flux"))["metadata"]["labels"])


def own_document(site: SyncHarness, digest: str = "", **more: Any) -> dict[str, str]:
    spec = {"sourceRef": {"name": "network"}, "serviceAccountName": "applier", "prune": PRUNE, **more}
    spec["targetNamespace"] = site.namespace
    meta = {"namespace": site.namespace, "annotations": {ALLOW: digest} if digest else {}}
    return files(manifest("Sync", "site", "gitops-ctl.dev/v1alpha1", meta, spec=spec))


async def test_data_goes_only_with_a_consent_and_the_rest_does_not_wait_for_it(site: SyncHarness) -> None:
    version, definition = await install_kind(site, declare=True)
    space = f"{site.namespace}-data"
    going = files(
        manifest("PersistentVolumeClaim", "data", spec=CLAIM),
        definition,
        manifest("Namespace", space),
        manifest("ConfigMap", "unrelated"),
    )
    await start(site, {**going, **own_document(site)})
    await site.admin.create(site.path("probes", group=version), manifest("Probe", "foreign", version))
    inner = manifest("PersistentVolumeClaim", "inner", spec=CLAIM)
    await site.admin.create(site.path("persistentvolumeclaims", namespace=space), inner)
    site.push(delete=list(going))
    message = (await site.until_reason("PruneBlocked"))["message"]
    assert await site.get("configmaps", "unrelated") is None
    assert await is_intact(site, "persistentvolumeclaims", "data")
    assert await is_intact(site, "probes", "foreign", group=version)
    assert await is_intact(site, "namespaces", space, namespace="")
    digest = message.partition(f"{ALLOW}: ")[2].split()[0]
    site.consent(ObjectId("gitops-ctl.dev", "Sync", site.namespace, "site"), ALLOW)
    status = await site.until_ready(commit=site.push(own_document(site, digest)))
    assert {key: status["lastPrune"][key] for key in ("digest", "count", "consentCommit")} == {
        "digest": digest,
        "count": 3,
        "consentCommit": "c" * 40,
    }


async def test_a_definition_whose_objects_all_leave_git_with_it_needs_no_consent(site: SyncHarness) -> None:
    version, definition = await install_kind(site, declare=True)
    going = files(definition, manifest("Probe", "one", version))
    await start(site, going)
    site.push(delete=list(going))
    name = definition["metadata"]["name"]
    await until_gone(site, "customresourcedefinitions", name, group="apiextensions.k8s.io/v1", namespace="")


async def test_the_deletion_of_a_sync_waits_at_a_claim_until_the_safeguard_is_skipped(site: SyncHarness) -> None:
    await start(site, files(manifest("PersistentVolumeClaim", "data", spec=CLAIM)), deletionPolicy="Delete")
    await site.admin.delete(site.sync_path())
    await site.until_reason("PruneBlocked")
    assert await is_intact(site, "persistentvolumeclaims", "data")
    await site.admin.patch_merge(site.sync_path(), {"spec": {"prune": {"skipSafeguards": ["DataLoss"]}}})

    async def is_deleted() -> bool:
        return not await is_intact(site, "persistentvolumeclaims", "data")

    await until(is_deleted)


async def test_a_sync_that_applies_itself_does_not_wait_for_its_own_finalizer(site: SyncHarness) -> None:
    await start(site, own_document(site, deletionPolicy="Delete"), deletionPolicy="Delete")
    await site.admin.delete(site.sync_path())
    await until_gone(site, "syncs", "site", group="gitops-ctl.dev/v1alpha1")
    assert await site.get("configmaps", "anchor") is None


async def test_objects_count_as_gone_when_their_namespace_took_the_right_to_read_them_along(site: SyncHarness) -> None:
    space, rbac = f"{site.namespace}-app", {"group": f"{RBAC}/v1"}
    subject = {"kind": "ServiceAccount", "name": "least", "namespace": site.namespace}
    await site.admin.create("/api/v1/namespaces", manifest("Namespace", space))
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "create", "patch"]}]
    role = manifest("Role", "least", f"{RBAC}/v1", rules=rules)
    bound = manifest(
        "RoleBinding", "least", f"{RBAC}/v1", roleRef={"kind": "Role", "name": "least"}, subjects=[subject]
    )
    await site.admin.create(site.path("roles", namespace=space, **rbac), role)
    await site.admin.create(site.path("rolebindings", namespace=space, **rbac), bound)
    pushed = files(manifest("ConfigMap", "inside"))
    site.push(pushed)
    await site.sync(prune=PRUNE, targetNamespace=space, serviceAccountName="least")
    await site.until_ready()
    await site.admin.delete(f"/api/v1/namespaces/{space}")
    await until_gone(site, "namespaces", space, namespace="")
    await site.until_ready(commit=site.push(delete=list(pushed)))
    assert await site.inventory() == []
