"""Neither a Sync nor an unusual object can affect the objects of another Sync."""

import http.client
import json
from typing import Any

import pytest

from gitops_ctl.kube import client
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.sync.harness import SyncHarness, document, is_served, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


async def both_ready(site: SyncHarness, **spec: Any) -> None:
    for name in "ab":
        await site.sync(name, path=name, prune={"enabled": True}, **spec)
        await site.until_ready(name)


async def defined(site: SyncHarness, kind: str, *, scope: str) -> str:
    """A kind of this test alone that takes any members; its group and version."""
    group, plural = f"{site.namespace[-6:]}.example.net", f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1", "served": True, "storage": True, "schema": schema}
    spec = {"group": group, "scope": scope, "names": {"plural": plural, "kind": kind}, "versions": [version]}
    obj: Any = {"metadata": {"name": f"{plural}.{group}"}, "spec": spec}
    await site.admin.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", obj)
    await until(lambda: is_served(site.admin, f"/apis/{group}/v1/{plural}"), what="the kind is served")
    return f"{group}/v1"


async def test_R03_a_file_that_moves_with_a_slip_in_it_is_not_pruned_and_delays_no_other_prune(
    site: SyncHarness,
) -> None:
    site.push({f"{name[0]}/{name}.yaml": site.config_map(name) for name in ("a-moves", "a-goes", "a-stays", "b-stays")})
    await both_ready(site)
    uid = (await site.get("configmaps", "a-moves"))["metadata"]["uid"]
    broken = site.config_map("a-moves") + "  bad: [\n"
    site.push({"b/a-moves.yaml": broken}, delete=["a/a-moves.yaml", "a/a-goes.yaml"])
    await site.until_ready("a")
    assert await site.get("configmaps", "a-goes") is None
    site.push({"b/a-moves.yaml": site.config_map("a-moves")})
    await site.until_ready("b")
    assert (await site.get("configmaps", "a-moves"))["metadata"]["uid"] == uid


async def test_R03_such_a_file_outlives_the_sync_that_it_left(site: SyncHarness) -> None:
    site.push({f"{name[0]}/{name}.yaml": site.config_map(name) for name in ("a-moves", "a-goes", "b-stays")})
    await both_ready(site)
    await site.sync("a", path="a", deletionPolicy="Delete", prune={"enabled": True, "allowEmpty": True})
    site.push({"b/a-moves.yaml": site.config_map("a-moves") + "  bad: [\n"}, delete=["a/a-moves.yaml"])
    await site.until_ready("a")
    await site.admin.delete(site.sync_path("a"))

    async def gone() -> bool:
        return await site.admin.find(site.sync_path("a")) is None

    await until(gone, what="the Sync is gone")
    assert [name for name in ("a-moves", "a-goes") if await site.get("configmaps", name)] == ["a-moves"]


async def test_R07_a_namespace_on_a_cluster_scoped_custom_resource_makes_no_second_object_of_it(
    site: SyncHarness,
) -> None:
    api = await defined(site, "Zone", scope="Cluster")

    def zone(value: str, **more: str) -> str:
        return document(
            {"apiVersion": api, "kind": "Zone", "metadata": {"name": "north", **more}, "spec": {"by": value}}
        )

    site.push({"a/zone.yaml": zone("a"), "b/map.yaml": site.config_map("map")})
    await both_ready(site)
    before = await site.get("zones", "north", group=api, namespace="")
    site.push({"b/zone.yaml": zone("b", namespace=site.namespace)})
    assert "OwnedElsewhere" in (await site.until_reason("ObjectsHeld", name="b"))["message"]
    site.push(delete=["b/zone.yaml"])
    await site.until_ready("b")
    assert await site.get("zones", "north", group=api, namespace="") == before

    site.push(
        {"b/zone.yaml": zone("b", namespace=site.namespace), "a/stays.yaml": site.config_map("stays")},
        delete=["a/zone.yaml"],
    )
    await site.until_ready("a")
    await site.until_ready("b")
    moved = await site.get("zones", "north", group=api, namespace="")
    assert (moved["metadata"]["uid"], moved["spec"]) == (before["metadata"]["uid"], {"by": "b"})


async def test_an_account_without_rights_learns_nothing_from_the_managers_cache(site: SyncHarness) -> None:
    metadata = {"name": "data", "namespace": site.namespace}
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
    ignored = {**claim, "metadata": {**metadata, "annotations": {"gitops-ctl.dev/apply": "Ignore"}}}
    waits = site.config_map("waits", depends_on=f"PersistentVolumeClaim/{site.namespace}/data")
    site.push({"a/claim.yaml": document(claim), "b/claim.yaml": document(ignored)})
    await site.sync("a", path="a")
    await site.until_ready("a")
    stalled: Any = {"status": {"conditions": [{"type": "Stalled", "status": "True", "message": "private words"}]}}
    await site.admin.patch_merge(f"{site.path('persistentvolumeclaims', 'data')}/status", stalled)
    checks = [{"kind": "PersistentVolumeClaim", **metadata}]
    await site.sync("b", path="b", serviceAccountName="nobody", healthChecks=checks)
    assert "forbidden" in (await site.until_reason("Progressing", name="b"))["message"]
    site.push({"b/waits.yaml": waits})
    await site.until_held("DependencyNotReady", name="b")
    assert "private words" not in json.dumps(await site.status("b"))


async def test_a_place_before_the_start_of_a_list_in_managed_fields_ends_no_watch(site: SyncHarness) -> None:
    site.push({"a/odd.yaml": site.config_map("odd"), "b/plain.yaml": site.config_map("plain")})
    await both_ready(site)
    path = site.path("configmaps", "odd")
    entries = (await site.get("configmaps", "odd"))["metadata"]["managedFields"]
    entries[0]["fieldsV1"]["f:metadata"]["f:finalizers"] = {"i:-5": {}}
    await site.admin.patch_merge(path, {"metadata": {"finalizers": ["example.net/stay"]}}, manager="other")
    await site.admin.patch_json(
        path, [{"op": "replace", "path": "/metadata/managedFields", "value": entries}], manager="other"
    )
    await site.admin.delete(site.path("configmaps", "plain"))
    await until(lambda: site.get("configmaps", "plain"), what="the object of the other Sync is repaired")
    await site.admin.patch_merge(path, {"metadata": {"finalizers": None}})


class ShallowDecoder:
    """Stands for the JSON decoder of a process with a small stack."""

    def __init__(self, decoder):
        self._decoder = decoder

    def decode(self, data):
        if b"[" * 1000 in data:
            raise RecursionError
        return self._decoder.decode(data)


@pytest.mark.parametrize("is_readable", [True, False])
async def test_a_deep_object_stops_no_repair_and_a_list_that_cannot_be_read_is_named(
    site: SyncHarness, control_plane: ControlPlaneHandle, monkeypatch: pytest.MonkeyPatch, is_readable: bool
) -> None:
    for name in () if is_readable else ("_OBJECT_DECODER", "_LINE_DECODER"):
        monkeypatch.setattr(client, name, ShallowDecoder(getattr(client, name)))
    api = await defined(site, "Well", scope="Namespaced")
    wells = {
        name: {"apiVersion": api, "kind": "Well", "metadata": {"name": name, "namespace": site.namespace}}
        for name in "ab"
    }
    site.push({f"{name}/well.yaml": document(obj) for name, obj in wells.items()})
    await both_ready(site)

    # As text, and its answer unread: the depth is beyond the JSON of the tests too.
    deep = '{"status":{"down":' + "[" * 5000 + "]" * 5000 + "}}"
    server = http.client.HTTPSConnection(control_plane.url.removeprefix("https://"), context=control_plane.ssl_context)
    server.request("PATCH", site.path("wells", "a", group=api), deep, {"Content-Type": "application/merge-patch+json"})
    assert server.getresponse().status == 200
    server.close()

    async def is_named() -> bool:
        await site.request(name="b")
        return "the list cannot be read" in (await site.condition("b"))["message"]

    if is_readable:
        site.push({"a/well.yaml": document({**wells["a"], "spec": {"depth": 1}})})

        async def is_changed() -> bool:
            return "spec" in await site.get("wells", "a", group=api)

        await until(is_changed, what="the deep object gets its change")
        await site.until_ready("a")
    else:
        await until(is_named, what="the kind is named as not watched")
    await site.admin.delete(site.path("wells", "b", group=api))
    await site.request(name="b")
    await until(lambda: site.get("wells", "b", group=api), what="the object is repaired")
