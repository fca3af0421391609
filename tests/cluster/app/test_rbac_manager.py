"""The manager with its shipped rights, through a full cycle: every right is used, and none is missing.

The rights are read from the rendered chart and the tenant's Role, the uses from the audit log of a real API server.  Those of a switch
and of managed topology are held to the same in tests of their own: see tests/support/cluster/rbac.py.
"""

import time
from typing import Any

import pytest
import yaml

from gitops_ctl.kube.resources import MODEL_DEPLOYMENT
from gitops_ctl.kube.runtime.events import REPEAT_S
from tests.support.api.model_deployments import build_deployment, build_role
from tests.support.cluster.controllers import AUTHOR, config_map, people  # noqa: F401
from tests.support.cluster.managed_proposal import propose_and_withdraw
from tests.support.cluster.managed_topology import peers_defined, schedule_and_retire
from tests.support.cluster.manager_process import Managed, managed_tenant, manager_plane  # noqa: F401
from tests.support.cluster.rbac import Permission, denied, is_of_a_switch, needs_of, rights_of, unused
from tests.support.notify.endpoints import write_settings
from tests.support.sync.harness import DEEP
from tests.support.waiting import until
from tools.render_install import install_objects

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(600)]

RBAC = "/apis/rbac.authorization.k8s.io/v1"


def everything_that_is_watched() -> str:
    """One small object of each kind that the chart lets the manager watch."""
    pod = {"metadata": {"labels": {"app": "x"}}, "spec": {"containers": [{"name": "x", "image": "example.net/x"}]}}
    selector = {"matchLabels": {"app": "x"}}
    job = {"template": {**pod, "spec": {**pod["spec"], "restartPolicy": "Never"}}, "suspend": True}
    role_ref = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "x"}
    account = [{"kind": "ServiceAccount", "name": "x", "namespace": "default"}]
    column = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    kinds: list[tuple[str, str, dict[str, Any]]] = [
        ("v1", "LimitRange", {"spec": {"limits": [{"type": "Pod", "max": {"cpu": "4"}}]}}),
        ("v1", "Namespace", {}),
        ("v1", "ResourceQuota", {"spec": {"hard": {"pods": "20"}}}),
        ("v1", "ServiceAccount", {}),
        ("v1", "Service", {"spec": {"clusterIP": "None", "ports": [{"port": 80}]}}),
        (
            "v1",
            "PersistentVolumeClaim",
            {"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}},
        ),
        ("apps/v1", "Deployment", {"spec": {"replicas": 0, "selector": selector, "template": pod}}),
        ("apps/v1", "DaemonSet", {"spec": {"selector": selector, "template": pod}}),
        (
            "apps/v1",
            "StatefulSet",
            {"spec": {"replicas": 0, "serviceName": "x", "selector": selector, "template": pod}},
        ),
        ("batch/v1", "Job", {"spec": job}),
        ("batch/v1", "CronJob", {"spec": {"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": job}}}),
        (
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            {
                "spec": {
                    "maxReplicas": 1,
                    "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "x"},
                }
            },
        ),
        ("kueue.x-k8s.io/v1beta2", "LocalQueue", {"spec": {"clusterQueue": "x"}}),
        ("networking.k8s.io/v1", "NetworkPolicy", {"spec": {"podSelector": {}}}),
        (
            "networking.k8s.io/v1",
            "Ingress",
            {"spec": {"defaultBackend": {"service": {"name": "x", "port": {"number": 80}}}}},
        ),
        ("policy/v1", "PodDisruptionBudget", {"spec": {"selector": selector, "maxUnavailable": 1}}),
        ("rbac.authorization.k8s.io/v1", "Role", {"rules": []}),
        ("rbac.authorization.k8s.io/v1", "RoleBinding", {"roleRef": role_ref, "subjects": account}),
        ("rbac.authorization.k8s.io/v1", "ClusterRole", {"rules": []}),
        (
            "rbac.authorization.k8s.io/v1",
            "ClusterRoleBinding",
            {"roleRef": {**role_ref, "kind": "ClusterRole"}, "subjects": account},
        ),
        (
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            {
                "spec": {
                    "group": "rights.example.net",
                    "scope": "Namespaced",
                    "names": {"kind": "Thing", "plural": "things"},
                    "versions": [
                        {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": column}}
                    ],
                }
            },
        ),
    ]
    named = {"CustomResourceDefinition": "things.rights.example.net"}
    trees = [
        {"apiVersion": version, "kind": kind, "metadata": {"name": named.get(kind, "rights-x")}, **members}
        for version, kind, members in kinds
    ]
    return yaml.safe_dump_all(trees, sort_keys=False)


async def full_cycle(managed: Managed) -> None:
    """Bootstrap, apply, drift, prune, refusal, scheduling, refusal again, restart of the manager, deletion, hand-over of the Lease."""
    tenant = managed.tenant
    # It hears of nothing, but the manager keeps its record.
    endpoint = {"name": "none", "chat": "unused", "topics": ["Test"]}
    first = await managed.start(
        options=[f"--notifications-file={write_settings(managed.directory / 'n.yaml', endpoint)}"]
    )
    await tenant.until_applied(tenant.root)
    good = await managed.push({"site/all.yaml": everything_that_is_watched(), "site/more.yaml": config_map("more")})
    await _until_recorded(managed, good)
    await tenant.set_config_map("base", "drift")
    await until(lambda: _is(tenant, "base", "1"), what="drift is repaired")
    await propose_and_withdraw(managed)
    good = await shrink(managed)
    bad = tenant.commit({"site/base.yaml": config_map("base", "mine")}, by=AUTHOR)
    await refuse(managed, bad, good)
    counts_at_s = time.monotonic() + REPEAT_S
    await schedule_and_retire(managed)
    await deploy_a_model_that_is_not_enabled(managed)
    await until(lambda: time.monotonic() >= counts_at_s, what="repeats are told again", timeout_s=2 * REPEAT_S)
    await refuse_until_counted(managed, bad, good)
    assert await first.terminate() == 0
    await managed.start("second")
    pruned = await managed.push(delete=["site/more.yaml"])
    await _until_recorded(managed, pruned)
    assert await tenant.config_map("more") is None
    await tenant.admin.delete(tenant.sync_path())

    async def gone() -> bool:
        return await tenant.admin.find(tenant.sync_path()) is None

    await until(gone, what="the Sync is finished", timeout_s=60)
    assert await managed.processes[-1].terminate() == 0
    assert await managed.holder() == ""


async def deploy_a_model_that_is_not_enabled(managed: Managed) -> None:
    path = MODEL_DEPLOYMENT.path(managed.tenant.namespace, "chat")
    obj = build_deployment(build_role("decode"), namespace=managed.tenant.namespace)
    await managed.admin.apply(path, obj, manager="tests")

    async def list_reasons() -> set[str]:
        live: Any = await managed.admin.get(path)
        status = live.get("status", {})
        return {item["reason"] for item in status.get("conditions", ())} if "verdict" in status else set()

    assert await until(list_reasons, what="the ModelDeployment has a verdict") == {"NamespaceNotEnabled"}
    await managed.admin.delete(path)


async def refuse(managed: Managed, bad: str, good: str) -> None:
    """A commit is refused and taken back."""
    tenant = managed.tenant
    for commit, reason in ((bad, "PathNotAuthorised"), (good, "Succeeded")):
        tenant.repo.git("reset", "--quiet", "--hard", commit)
        await managed.poll()
        await tenant.until_reason(reason)


async def refuse_until_counted(managed: Managed, bad: str, good: str) -> None:
    """A commit that was refused before is pushed again until its Event has become a series, a minute after it was first sent."""

    async def counted() -> bool:
        await refuse(managed, bad, good)
        return any(event["verb"] == "patch" for event in managed.entries() if _resource(event) == "events")

    await until(counted, what="the Event of a refusal counts its repeats", timeout_s=150)


async def shrink(managed: Managed) -> str:
    """An inventory of two shards becomes one of one; the commit that asks for it."""
    tenant = managed.tenant
    await tenant.sync(prune={"enabled": True, "maxPercent": 100})
    many = "".join(config_map(f"many-{number}") for number in range(250))
    file = f"site/{DEEP}/{DEEP}/many.yaml"
    await _until_recorded(managed, await managed.push({file: many}))

    async def has_two() -> bool:
        return bool((await tenant.sync_status())["inventory"]["shards"] == 2)

    await until(has_two, what="the inventory has two shards", timeout_s=90)
    few = await managed.push(delete=[file])
    await _until_recorded(managed, few)
    return few


def _resource(event: Any) -> str:
    return str(event.get("objectRef", {}).get("resource", ""))


async def _is(tenant: Any, name: str, value: str) -> bool:
    return bool(await tenant.config_map(name) == value)


async def _until_recorded(managed: Managed, commit: str) -> None:
    """Applied whole, healthy or not: nothing here runs Pods or binds volumes."""

    async def there() -> bool:
        status = await managed.tenant.sync_status()
        counts = status.get("counts", {})
        applied = status.get("lastAttemptedRevision") == commit and counts.get("applied") == counts.get("objects")
        return bool(applied and not status.get("held"))

    try:
        await until(there, what=f"{commit} is applied", timeout_s=90)
    except AssertionError as error:
        states = [await managed.tenant.source_status(), await managed.tenant.sync_status()]
        raise AssertionError(f"{error}; {states}; {managed.processes[-1].log.read_text()[-3000:]}") from None


async def test_the_manager_needs_every_right_that_it_has_and_no_other(managed: Managed) -> None:
    async with peers_defined(managed):
        await full_cycle(managed)
    entries = managed.entries()
    assert denied(entries) == []
    share = [right for right in await _granted(managed) if not is_of_a_switch(right)]
    assert unused(share, needs_of(entries)) == []


async def _granted(managed: Managed) -> set[Permission]:
    """Everything that the chart and the tenant's Role give."""
    roles: Any = (await managed.admin.list_all(f"{RBAC}/namespaces/{managed.tenant.namespace}/roles")).items
    return rights_of([*install_objects(), *(obj for obj in roles if obj["metadata"]["name"].startswith("gitops-ctl"))])
