"""A commit costs a Sync whose inputs it does not change one status write, and never hides a change."""

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from unittest import mock

import pytest

from gitops_ctl.core.errors import NotFound, Unavailable
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.kube.runtime.cache import Cache, CacheChange, CacheEntry
from gitops_ctl.sync import reconciler
from gitops_ctl.sync.desired.changes import RevisionChanges, collect_changes
from gitops_ctl.sync.lister import SyncLister
from gitops_ctl.trust.provenance import AcceptedRevision, FieldOrigin, Provenance
from tests.doubles.apiserver import FakeApiServer
from tests.support.sync.harness import document, fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.ci

SOURCE = NamespacedName("team", "network")
NOW = datetime(2026, 11, 30, tzinfo=UTC)
FIELD = (DocumentKey("sites/north/a.yaml", ObjectId("", "ConfigMap", "", "a")), "/spec/approval")
APPROVED = Provenance({FIELD: FieldOrigin("c" * 40, "change-approver", "approve", "", NOW, NOW)})
OLD = AcceptedRevision(SOURCE, "uid", "", "", "1", "old", Path(), Provenance(), 1, trusted=True, effects_allowed=True)
NEW = replace(OLD, commit="2", tree="new")


def config_map(name, value):
    return document({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"value": value}})


async def test_only_the_sync_of_the_changed_directory_loads_applies_and_emits(tmp_path):
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        names = ("north", "south", "west")
        site.push({f"{name}/a.yaml": config_map(name, "1") for name in names})
        for name in names:
            await site.sync(name, path=name, targetNamespace=site.namespace)
            await site.until_ready(name)
        await site.until_idle()
        for changed in ("north", "south"):
            for record in (site.loader.loads, site.manager.calls, site.events):
                record.clear()
            site.push({f"{changed}/a.yaml": config_map(changed, "2")})
            for name in names:
                await site.until_ready(name)
            await site.until_idle()
            assert site.loader.loads == {changed: 1}
            assert [reason for _, reason, _ in site.events] == ["Succeeded"]
            calls = {key: count for key, count in site.manager.calls.items() if key[1] != "inventories"}
            assert sorted(calls.values()) == [1, len(names)], calls
            live = await site.admin.get(f"/api/v1/namespaces/{site.namespace}/configmaps/{changed}")
            assert live["data"] == {"value": "2"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "runs"),
    [({}, 0), ({"drift": "Report"}, 0), ({"wait": True}, 1)],
    ids=["plain", "reports drift", "checks health"],
)
async def test_only_a_result_without_other_inputs_is_carried_over(tmp_path, monkeypatch, spec, runs):
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        site.push({"north/a.yaml": config_map("north", "1")})
        await site.sync(path="north", targetNamespace=site.namespace, **spec)
        before = await site.until_ready()
        await site.until_idle()
        pipeline = mock.AsyncMock(side_effect=reconciler.run_pipeline)
        monkeypatch.setattr(reconciler, "run_pipeline", pipeline)
        site.push({"south/a.yaml": config_map("south", "1")})
        after = await site.until_ready()
        assert pipeline.await_count == runs
        assert (after["counts"], after["inventory"]) == (before["counts"], before["inventory"])


async def test_drift_that_coincides_with_an_unrelated_commit_is_repaired(tmp_path):
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        site.push({"north/a.yaml": config_map("north", "1")})
        await site.sync(path="north", targetNamespace=site.namespace)
        await site.until_ready()
        await site.until_idle()
        path = f"/api/v1/namespaces/{site.namespace}/configmaps/north"
        commit = site.repo.commit({"south/a.yaml": config_map("south", "1")})
        await site.admin.patch_merge(path, {"data": {"value": "edited"}}, manager="editor")
        site.publish(commit)

        async def is_repaired():
            return (await site.admin.get(path))["data"] == {"value": "1"}

        await until(is_repaired, what="the value is back")


async def test_a_status_write_that_fails_is_repeated(tmp_path, monkeypatch):
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        site.push({"north/a.yaml": config_map("north", "1")})
        await site.sync(path="north", targetNamespace=site.namespace)
        await site.until_ready()
        await site.until_idle()
        errors, write = [Unavailable("the server is restarting")], reconciler.write_status

        async def fail_once(*arguments, **options):
            if errors:
                raise errors.pop()
            return await write(*arguments, **options)

        monkeypatch.setattr(reconciler, "write_status", fail_once)
        site.push({"south/a.yaml": config_map("south", "1")})
        await site.until_ready(timeout_s=20)  # less than the delay of the reconcile that follows an apply
        assert not errors


@pytest.mark.parametrize(
    ("file", "is_affected"),
    [
        ("sites/north/a.yaml", True),
        ("sites/north/deep/.gitops-ctlignore", True),
        ("sites/north", True),
        ("sites", True),
        ("sites/kustomization.yaml", True),
        ("Chart.yaml", True),
        ("sites/northeast/a.yaml", False),
        ("sites/south/kustomization.yaml", False),
        ("sites/a.yaml", False),
    ],
)
def test_which_files_are_inputs_of_a_directory(file, is_affected):
    assert collect_changes([file], Provenance(), Provenance()).affects("sites/north") is is_affected


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (APPROVED, Provenance()),
        (Provenance(), APPROVED),
        (Provenance(void={FIELD: "a"}), Provenance(void={FIELD: "b"})),
    ],
    ids=["revoked", "introduced", "void for another reason"],
)
def test_a_change_of_provenance_alone_affects_the_directory_of_its_document(old, new):
    changes = collect_changes([".gitops-ctl/trust.yaml"], old, new)
    assert (changes.affects("sites/north"), changes.affects("sites/south")) == (True, False)


async def test_two_revisions_are_compared_once_for_all_directories():
    asked = []
    changes = RevisionChanges(lambda _revision, tree: asked.append(tree) or ["north/a.yaml"])
    answers = [await changes.is_unchanged(directory, OLD, NEW) for directory in ("north", "south", "west", "")]
    assert (answers, asked) == ([False, True, True, False], ["old"])


@pytest.mark.parametrize("change", [{"uid": "other"}, {"generation": 2}, {"tree": ""}])
async def test_revisions_of_another_source_or_spec_count_as_changed(change):
    assert not await RevisionChanges(lambda _revision, _tree: []).is_unchanged("north", OLD, replace(NEW, **change))


async def test_an_earlier_tree_that_is_gone_counts_as_changed():
    def fail(_revision, tree):
        raise NotFound(tree)

    assert not await RevisionChanges(fail).is_unchanged("north", OLD, NEW)


def test_overlapping_syncs_are_those_of_the_source_at_above_and_below_a_path():
    cache = Cache()
    lister = SyncLister(cache)
    paths = {"root": ".", "above": "./sites/", "same": "sites/north", "below": "sites/north/a", "beside": "sites/no"}
    for name, path in {**paths, "foreign": "sites"}.items():
        spec = {"sourceRef": {"name": "other" if name == "foreign" else "network"}, "serviceAccountName": "a"}
        obj = {
            "apiVersion": "gitops-ctl.dev/v1alpha1",
            "kind": "Sync",
            "metadata": {"name": name, "namespace": "team"},
            "spec": {**spec, "path": path},
        }
        cache.apply_change(CacheChange("added", NamespacedName("team", name), None, CacheEntry(name, "1", obj)))
    found = [sync.metadata.name for sync in lister.list_overlapping(SOURCE, "sites/north")]
    assert found == ["above", "below", "root", "same"]
    assert [key.name for key in lister.list_by_source(SOURCE)] == sorted(paths)
