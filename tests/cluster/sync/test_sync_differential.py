"""The Sync, `diff` and `kubectl apply --server-side` agree on what is stored and on what is drift.

Each generated object has a twin that kubectl applies, and both get the same edits by another manager.
"""

import asyncio
import json
import subprocess
from dataclasses import dataclass
from random import Random
from typing import Any

import pytest

from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.sync.explain import dry_run
from gitops_ctl.sync.explain.model import DiffAction
from gitops_ctl.workflows.checkout.diff import DiffOptions, compare_checkout
from tests.cluster.sync.test_sync_apply import widget_definition
from tests.support.sync.differential import Tree, choose_edit, generate_objects, revise
from tests.support.sync.harness import SyncHarness, document, is_served, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]
COUNT = 20
"""Objects per seed; a status must be able to list them all."""
PLURALS = {
    "Deployment": "deployments",
    "ConfigMap": "configmaps",
    "NetworkPolicy": "networkpolicies",
    "Widget": "widgets",
}


def content_of(obj: Tree) -> str:
    """As JSON, where 0 is not false; without what tells the twins apart."""
    labels = {key: value for key, value in obj["metadata"].get("labels", {}).items() if "gitops-ctl" not in key}
    return json.dumps([labels, obj.get("spec"), obj.get("data")], sort_keys=True)


@dataclass
class SyncPair:
    site: SyncHarness
    control_plane: Any
    objects: list[Tree]

    def named(self, prefix: str) -> list[Tree]:
        return [
            {**obj, "metadata": {"name": f"{prefix}-{number}", "namespace": self.site.namespace}}
            for number, obj in enumerate(self.objects)
        ]

    def path(self, obj: Tree) -> str:
        group = obj["apiVersion"] if "/" in obj["apiVersion"] else ""
        return self.site.path(PLURALS[obj["kind"]], obj["metadata"]["name"], group=group)

    async def read(self, prefix: str) -> list[str]:
        return [content_of(await self.site.admin.get(self.path(obj))) for obj in self.named(prefix)]

    async def run_kubectl(self, *flags: str) -> list[str]:
        plane = self.control_plane
        command = [str(plane.kubectl), f"--kubeconfig={plane.kubeconfig}", f"--cache-dir={self.site.repo.path}-cache"]
        command += ["apply", "--server-side", "--force-conflicts", "--validate=false", "-ojson", "-f-", *flags]
        text = "".join(map(document, self.named("twin")))
        done = await asyncio.to_thread(subprocess.run, command, input=text, text=True, capture_output=True, check=False)
        assert done.returncode == 0, done.stderr
        return [content_of(obj) for obj in json.loads(done.stdout)["items"]]

    async def ask_kubectl(self) -> set[str]:
        pairs = zip(await self.read("twin"), await self.run_kubectl("--dry-run=server"), strict=True)
        return {f"ours-{number}" for number, (live, desired) in enumerate(pairs) if live != desired}

    async def ask_diff(self) -> set[str]:
        site = self.site
        result = await compare_checkout(
            site.admin, DiffOptions(site.namespace, "site", site.repo.path, "HEAD", True, open_renderer)
        )
        assert [item for item in result.items if item.action not in (DiffAction.SAME, DiffAction.CHANGE)] == []
        return {item.object.name for item in result.items if item.action is DiffAction.CHANGE}

    def push(self) -> None:
        self.site.push({"objects.yaml": "".join(map(document, self.named("ours")))})

    async def edit(self, random: Random) -> None:
        for pair in zip(self.named("ours"), self.named("twin"), strict=True):
            for patch in choose_edit(random, pair[0]["kind"]):
                send = self.site.admin.patch_json if isinstance(patch, list) else self.site.admin.patch_merge
                for obj in pair:
                    await send(self.path(obj), patch, manager="somebody")

    async def apply_both(self) -> None:
        await self.site.sync(drift="Correct")
        await self.site.restart()
        await self.site.until_ready()
        await self.site.request()
        assert await self.read("ours") == await self.run_kubectl()
        await self.site.stop()


@pytest.mark.sampled(8)
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(2, 41))])
async def test_the_sync_and_diff_agree_with_kubectl(site: SyncHarness, control_plane: Any, seed: int) -> None:
    random, group = Random(seed), f"{site.namespace}.example.net"
    definition = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.{group}"
    await site.admin.apply(definition, widget_definition(group, "v1").encode(), manager="tests")
    try:
        await until(lambda: is_served(site.admin, site.path("widgets", group=f"{group}/v1")))
        twins = SyncPair(site, control_plane, generate_objects(random, COUNT, group=group))
        twins.push()
        await twins.apply_both()

        await twins.edit(random)
        drifted = await twins.ask_kubectl()
        assert 0 < len(drifted) < COUNT
        assert await twins.ask_diff() == drifted
        await site.sync(drift="Report")
        await site.restart()
        await site.request()
        assert {item["object"].rpartition("/")[2] for item in (await site.status())["drift"]} == drifted
        await site.stop()
        await twins.apply_both()

        await twins.edit(random)
        twins.objects = [revise(random, obj) for obj in twins.objects]
        twins.push()
        assert await twins.ask_diff() == await twins.ask_kubectl()
        await twins.apply_both()
        assert await twins.ask_diff() == set()
    finally:
        await site.admin.delete(definition)


async def test_a_write_between_the_read_and_the_dry_run_is_no_difference(site, control_plane, monkeypatch):
    twins = SyncPair(site, control_plane, [{"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "1"}}] * 2)
    twins.push()
    await twins.apply_both()
    preview_apply = dry_run.preview_apply

    async def annotate_first(action, *, path, target):
        patch = {"metadata": {"annotations": {"example.net/revision": "2"}}}
        await site.admin.patch_merge(path, patch, manager="controller")
        return await preview_apply(action, path=path, target=target)

    monkeypatch.setattr(dry_run, "preview_apply", annotate_first)
    assert await twins.ask_diff() == set()
