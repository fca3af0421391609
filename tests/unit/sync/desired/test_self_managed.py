"""Syncs that are declared in Git (guarantee 2).

One commit can change both a Sync and its documents; the Sync is updated first.
"""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import API_VERSION
from tests.doubles.apiserver import FakeApiServer
from tests.support.sync.harness import RIGHTS, SOURCE, SyncHarness, document, fake_harness
from tests.support.waiting import until

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

PRUNE = {"enabled": True}


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[SyncHarness]:
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as made:
        yield made


def sync(name: str, **spec: Any) -> dict[str, str]:
    """The file of a Sync that reads the folder of its name; all lie in that of `a`."""
    desired = {"sourceRef": {"name": SOURCE}, "serviceAccountName": "applier", "path": name, "prune": PRUNE, **spec}
    obj = {"apiVersion": API_VERSION, "kind": "Sync", "metadata": {"name": name, "namespace": "lab"}, "spec": desired}
    return {f"a/sync-{name}.yaml": document(obj)}


def maps(site: SyncHarness, *files: str, value: str = "1") -> dict[str, str]:
    return {f"{file}.yaml": site.config_map(file.rpartition("/")[2], value) for file in files}


async def both_from_git(site: SyncHarness) -> None:
    """`a` applies itself and `b`; each has two ConfigMaps."""
    site.push({**sync("a"), **sync("b"), **maps(site, "a/a1", "a/a2", "b/b1", "b/b2")})
    await site.sync("a", path="a", prune=PRUNE)
    await settled(site, "a", "b")


async def settled(site: SyncHarness, *names: str) -> None:
    for name in names:
        await site.until_ready(name)
    await site.until_idle()


async def uid(site: SyncHarness, name: str) -> str:
    result = await site.get("configmaps", name)
    return str(result["metadata"]["uid"]) if result else ""


@pytest.mark.parametrize("through", ["", "between"])
async def test_R03_what_moves_to_a_sync_that_the_same_commit_makes_is_adopted(site: SyncHarness, through: str) -> None:
    await both_from_git(site)
    before = await uid(site, "a1")
    syncs = {**sync(through), f"{through}/new.yaml": sync("new")["a/sync-new.yaml"]} if through else sync("new")
    site.push({**syncs, **maps(site, "new/a1")}, delete=["a/a1.yaml", "a/a2.yaml"])
    await settled(site, *filter(None, ("a", through, "new")))
    assert (await uid(site, "a1"), await uid(site, "a2")) == (before, "")


async def test_R03_what_moves_with_the_folder_of_another_sync_is_adopted(site: SyncHarness) -> None:
    await both_from_git(site)
    before = [await uid(site, name) for name in ("a1", "b1", "b2")]
    site.push({**sync("b", path="c"), **maps(site, "c/a1", "c/b1", "c/b2")}, delete=["a/a1.yaml", "b/b1.yaml"])
    await settled(site, "a", "b")
    assert [await uid(site, name) for name in ("a1", "b1", "b2")] == before


async def test_R03_what_moves_to_a_source_of_the_same_branch_waits_for_its_poll(site: SyncHarness) -> None:
    site.publish(site.push(maps(site, "a/a1", "a/a2", "b/b1")), source="other")
    await site.sync("a", path="a", prune=PRUNE)
    await site.sync("b", path="b", sourceRef={"name": "other"})
    await settled(site, "a", "b")
    before = await uid(site, "a1")
    commit = site.push(maps(site, "b/a1"), delete=["a/a1.yaml"])
    await settled(site, "a")
    site.publish(commit, source="other")
    await settled(site, "b")
    assert await uid(site, "a1") == before


@pytest.mark.parametrize("name", ["a", "b"])
async def test_the_commit_that_switches_prune_off_prunes_nothing(site: SyncHarness, name: str) -> None:
    await both_from_git(site)
    site.push(sync(name, prune={"enabled": False}), delete=[f"{name}/{name}1.yaml"])
    await settled(site, "a", "b")
    assert await uid(site, f"{name}1")


@pytest.mark.parametrize("name", ["a", "b"])
async def test_the_commit_that_suspends_applies_nothing_else(site: SyncHarness, name: str) -> None:
    await both_from_git(site)
    site.push({**sync(name, suspend=True), **maps(site, f"{name}/{name}1", value="2")})
    await site.until_reason("Suspended", name=name)
    await site.until_idle()
    assert (await site.get("configmaps", f"{name}1"))["data"] == {"key": "1"}


@pytest.mark.quick
@pytest.mark.parametrize(
    ("name", "spec"),
    [
        ("b", {"prune": {"enabled": True, "allowEmpty": True}}),
        ("b", {"path": "none", "prune": {"enabled": True, "allowEmpty": True}}),
        ("a", {"path": "none", "prune": {"allowEmpty": True}}),
    ],
)
async def test_guarantee_02_an_edit_of_a_sync_with_kubectl_deletes_nothing(
    site: SyncHarness, name: str, spec: Any
) -> None:
    await both_from_git(site)
    site.push(sync("b", prune={"enabled": False}), delete=["b/b1.yaml"])
    await settled(site, "a", "b")
    if name == "b":
        # Else it is put back before anybody can tell what came of it.
        await site.admin.patch_merge(site.sync_path("a"), {"spec": {"suspend": True}}, manager="kubectl-patch")
        await site.until_reason("Suspended", name="a")
    await site.admin.patch_merge(site.sync_path(name), {"spec": spec}, manager="kubectl-patch")
    await site.request(name=name)
    assert all([await uid(site, item) for item in ("a1", "a2", "b1", "b2")])
    assert "document" in (await site.condition(name))["message"]


@pytest.mark.parametrize("slip", ["  intervall: 5m\n", "  x: [\n"])
async def test_a_sync_whose_document_cannot_be_read_prunes_nothing(site: SyncHarness, slip: str) -> None:
    await both_from_git(site)
    site.push({file: text + slip for file, text in sync("b", prune={"enabled": False}).items()}, delete=["b/b1.yaml"])
    await settled(site, "b")
    assert await uid(site, "b1")


async def test_a_sync_whose_document_moves_out_of_its_folder_does_not_prune_itself(site: SyncHarness) -> None:
    await both_from_git(site)
    moved = {"z/sync-a.yaml": sync("a", path="z")["a/sync-a.yaml"], **maps(site, "z/a1")}
    site.push(moved, delete=["a/sync-a.yaml", "a/a1.yaml"])
    await settled(site, "a")
    assert await uid(site, "a1")
    assert "missing, moved or unreadable" in (await site.condition("a"))["message"]


@pytest.mark.quick
async def test_guarantee_02_a_deletion_policy_set_with_kubectl_deletes_nothing(site: SyncHarness) -> None:
    await both_from_git(site)
    site.push(sync("b", prune={"allowEmpty": True}))
    await settled(site, "a", "b")
    for name, spec in (("a", {"suspend": True}), ("b", {"deletionPolicy": "Delete"})):
        await site.admin.patch_merge(site.sync_path(name), {"spec": spec}, manager="kubectl-patch")
        await site.request(name=name)
    await site.admin.delete(site.sync_path("b"))

    async def is_gone() -> bool:
        return await site.admin.find(site.sync_path("b")) is None

    await until(is_gone, what="the Sync is gone")
    assert await uid(site, "b1")


async def test_a_new_account_gets_its_rights_from_the_commit_that_names_it(site: SyncHarness) -> None:
    await both_from_git(site)
    subjects = [{"kind": "ServiceAccount", "name": "next", "namespace": "lab"}]
    binding = document({**RIGHTS, "metadata": {"name": "next"}, "subjects": subjects})
    site.push({**sync("a", serviceAccountName="next"), "a/binding.yaml": binding})
    assert (await site.until_ready("a"))["counts"]["applied"] == 5


async def test_a_document_that_goes_first_takes_along_what_it_waits_for(site: SyncHarness) -> None:
    await both_from_git(site)
    noted = "metadata:\n  annotations: {gitops-ctl.dev/depends-on: ConfigMap/lab/a3}\n"
    own = {file: text.replace("metadata:\n", noted) for file, text in sync("a", targetNamespace="lab").items()}
    site.push({**own, **maps(site, "a/a3")})
    assert (await site.until_ready("a"))["counts"]["applied"] == 5


@pytest.mark.quick
async def test_no_sync_waits_for_one_that_depends_on_it(site: SyncHarness) -> None:
    await both_from_git(site)
    site.push(sync("a", dependsOn=["b"]))
    await settled(site, "a", "b")
    site.push(sync("b", targetNamespace="lab"))
    await settled(site, "a", "b")
    stored: Any = await site.admin.get(site.sync_path("b"))
    assert stored["spec"]["targetNamespace"] == "lab"


async def test_no_sync_waits_for_one_that_only_reports_drift(site: SyncHarness) -> None:
    await both_from_git(site)
    site.push({**sync("a", drift="Report"), **sync("b", targetNamespace="lab")})
    await settled(site, "a", "b")
    await site.admin.patch_merge(site.sync_path("b"), {"spec": {"targetNamespace": "other"}}, manager="kubectl-patch")
    site.push(maps(site, "b/b1", value="2"))
    await settled(site, "b")
    assert (await site.get("configmaps", "b1"))["data"] == {"key": "2"}


@pytest.mark.quick
async def test_a_sync_whose_document_cannot_be_applied_says_why_it_waits(site: SyncHarness) -> None:
    site.push({**sync("a", targetNamespace="lab"), **maps(site, "a/a1")})
    await site.sync("a", path="a", prune=PRUNE, targetNamespace="kube-system")
    ready = await site.until_reason("ObjectsHeld", name="a")
    assert "has a different spec.targetNamespace" in ready["message"]
    assert "FieldConflict" in ready["message"]


async def test_who_waited_for_a_sync_that_is_gone_takes_its_objects_at_once(site: SyncHarness) -> None:
    site.push(maps(site, "a/a1"))
    await site.sync("old", path="a")
    await settled(site, "old")
    await site.sync("new", path="a")
    await site.until_held("OwnedElsewhere", name="new")
    await site.admin.delete(site.sync_path("old"))
    await until(lambda: site.inventory("new"), timeout_s=15.0, what="it is adopted before the next look")


async def test_a_folder_without_documents_is_named_as_such(site: SyncHarness) -> None:
    site.push(maps(site, "a/a1"))
    await site.sync("a", path="typo")
    await settled(site, "a")
    assert "there are no documents under spec.path" in (await site.condition("a"))["message"]


async def test_a_sync_waits_neither_for_itself_nor_for_a_sync_that_depends_on_it(site: SyncHarness) -> None:
    site.push({**sync("a", wait=True), **sync("b", dependsOn=["a"]), **maps(site, "a/a1", "b/b1")})
    await site.sync("a", path="a", prune=PRUNE, wait=True)
    await settled(site, "a", "b")
    assert (await site.condition("a", "Healthy"))["status"] == "True"
