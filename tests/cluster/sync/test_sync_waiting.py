"""Health checks, waiting and fairness against a real server."""

import sys
import time
from typing import Any

import pytest

from gitops_ctl.core.errors import ReplyLost
from gitops_ctl.core.json_value import JsonObject
from tests.support.sync.harness import SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]
APPS = "apps/v1"


def deployment(site: SyncHarness, *, replicas: int, name: str = "web") -> str:
    """YAML of a Deployment; with replicas it never gets ready, because no node is there."""
    labels = {"app": name}
    spec = {
        "replicas": replicas,
        "selector": {"matchLabels": labels},
        "template": {
            "metadata": {"labels": labels},
            "spec": {"containers": [{"name": "web", "image": "example.net/web:1"}]},
        },
    }
    meta = {"name": name, "namespace": site.namespace}
    return document({"apiVersion": APPS, "kind": "Deployment", "metadata": meta, "spec": spec})


async def test_H01_a_fix_is_taken_within_five_seconds_while_the_sync_waits_for_health(site: SyncHarness) -> None:
    site.push({"web.yaml": deployment(site, replicas=1)})
    await site.sync(wait=True, timeout="10m")
    ready = await site.until_reason("Progressing")
    assert (ready["status"], "Deployment.apps" in ready["message"]) == ("Unknown", True)
    began_s = time.monotonic()
    site.push({"web.yaml": deployment(site, replicas=0)})
    await site.until_ready(timeout_s=10)
    assert time.monotonic() - began_s < 5
    assert (await site.condition(kind="Healthy"))["status"] == "True"


async def test_H02_a_good_commit_wins_over_the_retries_of_a_bad_one(site: SyncHarness) -> None:
    bad = site.config_map("n0000").replace(site.namespace, "not-there")
    site.push({"n0000.yaml": bad})
    await site.sync()
    await site.until_held("DependencyNotReady")
    began_s = time.monotonic()
    site.push({"n0000.yaml": site.config_map("n0000")})
    await site.until_ready(timeout_s=10)
    assert time.monotonic() - began_s < 5


async def test_H01_a_wait_ends_at_its_time_limit_and_names_what_is_missing(site: SyncHarness) -> None:
    site.push({"web.yaml": deployment(site, replicas=1), **site.config_maps(1)})
    await site.sync(wait=True, timeout="1s")
    ready = await site.until_reason("HealthCheckFailed")
    assert f"Deployment.apps/{site.namespace}/web: not healthy in time" in ready["message"]
    assert (await site.status())["counts"]["unhealthy"] == 1


async def test_expressions_decide_health_in_their_order(site: SyncHarness) -> None:
    site.push(site.config_maps(1))
    check = {
        "kind": "ConfigMap",
        "failed": "object.data.key == 'broken'",
        "current": "object.data.key == 'done'",
    }
    await site.sync(wait=True, healthChecks=[check])
    ready = await site.until_reason("Progressing")
    assert "the current expression is not true yet" in ready["message"]
    site.push({"n0000.yaml": site.config_map("n0000", "broken")})
    await site.until_reason("HealthCheckFailed")
    site.push({"n0000.yaml": site.config_map("n0000", "done")})
    await site.until_ready()


async def test_a_sync_with_an_expression_is_not_ready_without_the_cel_library(
    site: SyncHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "cel_expr_python", None)
    site.push(site.config_maps(1))

    await site.sync(wait=True, healthChecks=[{"kind": "ConfigMap", "current": "true"}])

    ready = await site.until_reason("LibraryMissing")
    assert ready["status"] == "False"


async def test_H04_failing_syncs_do_not_delay_healthy_ones(site: SyncHarness) -> None:
    names = [f"{kind}-{number:02}" for number in range(20) for kind in ("bad", "good")]
    files = {}
    for name in names:
        text = site.config_map(name)
        files[f"{name}/a.yaml"] = text.replace(site.namespace, "not-there") if name.startswith("bad") else text
    site.push(files)
    for name in names:
        await site.sync(name, path=name)
    good = [name for name in names if name.startswith("good")]
    for name in good:
        await site.until_ready(name)
    began_s = time.monotonic()
    site.push({f"{name}/a.yaml": site.config_map(name, "2") for name in good})
    for name in good:
        await site.until_ready(name, timeout_s=10)
    assert time.monotonic() - began_s < 10


async def test_S22_a_lost_reply_is_no_failure(site: SyncHarness, monkeypatch: pytest.MonkeyPatch) -> None:
    site.push(site.config_maps(3))
    real = site.manager._transport._send_once
    lost: list[str] = []

    async def once(call: Any, authorization: str) -> bytes:
        response = await real(call, authorization)
        if call.verb == "apply" and "/configmaps/" in call.path and call.path not in lost:
            lost.append(call.path)
            raise ReplyLost("the connection was cut", subject=call.subject)
        return response

    monkeypatch.setattr(site.manager._transport, "_send_once", once)
    await site.sync()
    await site.until_ready()
    assert len(lost) == 3
    assert "Warning" not in {event[0] for event in site.events}


def definition(group: str) -> JsonObject:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"widgets.{group}"},
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": "Widget", "plural": "widgets"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    }


async def test_H18_a_definition_that_is_deleted_under_its_objects_disturbs_nothing_else(site: SyncHarness) -> None:
    group = f"{site.namespace[-6:]}.eighteen.example.net"
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    await site.admin.create(definitions, definition(group))
    meta = {"name": "w", "namespace": site.namespace}
    site.push(
        {"w.yaml": document({"apiVersion": f"{group}/v1", "kind": "Widget", "metadata": meta}), **site.config_maps(2)}
    )
    await site.sync()
    await site.until_ready()
    await site.admin.delete(f"{definitions}/widgets.{group}")
    await site.until_held("DependencyNotReady")
    site.push({"n0000.yaml": site.config_map("n0000", "2")})

    async def changed() -> bool:
        return bool((await site.get("configmaps", "n0000"))["data"] == {"key": "2"})

    await until(changed)
    await site.admin.create(definitions, definition(group))
    try:
        await site.until_ready()
    finally:
        await site.admin.delete(f"{definitions}/widgets.{group}")


async def test_H19_a_dead_aggregated_api_stops_its_own_kinds_only_and_prunes_none_of_them(site: SyncHarness) -> None:
    group = f"{site.namespace[-6:]}.nineteen.example.net"
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    service = f"/apis/apiregistration.k8s.io/v1/apiservices/v1.{group}"
    await site.admin.create(definitions, definition(group))
    meta = {"name": "w", "namespace": site.namespace}
    site.push(
        {"w.yaml": document({"apiVersion": f"{group}/v1", "kind": "Widget", "metadata": meta}), **site.config_maps(3)}
    )
    await site.sync(prune={"enabled": True})
    await site.until_ready()
    broken = {
        "apiVersion": "apiregistration.k8s.io/v1",
        "kind": "APIService",
        "metadata": {"name": f"v1.{group}"},
        "spec": {
            "group": group,
            "version": "v1",
            "groupPriorityMinimum": 1000,
            "versionPriority": 15,
            "insecureSkipTLSVerify": True,
            "service": {"name": "metrics", "namespace": site.namespace},
        },
    }
    await site.admin.delete(f"{definitions}/widgets.{group}")
    await site.until_held("DependencyNotReady")
    await site.admin.apply(service, broken, manager="tests", force=True)
    try:

        async def unavailable() -> bool:
            obj: Any = await site.admin.get(service)
            result = obj.get("status", {}).get("conditions", ())
            return any(item["type"] == "Available" and item["status"] == "False" for item in result)

        await until(unavailable)
        await site.restart()
        site.push({"n0000.yaml": site.config_map("n0000", "2")}, delete=["w.yaml", "n0001.yaml"])
        await site.until_ready()
        assert {entry["name"] for entry in await site.inventory()} == {"w", "n0000", "n0002"}
        assert (await site.get("configmaps", "n0000"))["data"] == {"key": "2"}
    finally:
        await site.admin.delete(service)
