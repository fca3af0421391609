"""A broken document deletes nothing, and deleting a Sync honors the latest revision."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from gitops_ctl.core.ids import NamespacedName
from tests.doubles.apiserver import FakeApiServer
from tests.support.sync.harness import SOURCE, SyncHarness, fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.slow

BROKEN = "  bad: [\n"


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[SyncHarness]:
    """Two Syncs with a file of the same name; `a` has the object `x` too."""
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as made:
        files = {"a/x.yaml": "x", "a/config.yaml": "a", "b/config.yaml": "b"}
        made.push({file: made.config_map(name) for file, name in files.items()})
        for name in "ab":
            await made.sync(name, path=name, prune={"enabled": True, "allowEmpty": True}, deletionPolicy="Delete")
            await made.until_ready(name)
        yield made


async def left_after_the_end(site: SyncHarness) -> list[str]:
    async def gone() -> bool:
        return await site.admin.find(site.sync_path("a")) is None

    await until(gone, what="the Sync is gone")
    return [name for name in "ax" if await site.get("configmaps", name)]


@pytest.mark.parametrize(
    ("file", "right", "wrong"),
    [
        ("b/x.yaml", "namespace:", "namspace:"),
        ("b/renamed.yaml", "namespace:", "namspace:"),
        ("b/x.yaml", "ConfigMap", "ConfgMap"),
        ("a/renamed.yaml", "ConfigMap", "Configmap"),
        ("a/x.yaml", "ConfigMap", "ConfgMap"),
    ],
)
async def test_R03_a_slip_that_changes_the_identity_of_a_document_prunes_nothing(
    site: SyncHarness, file: str, right: str, wrong: str
) -> None:
    site.push({file: site.config_map("x").replace(right, wrong)}, delete=sorted({"a/x.yaml"} - {file}))

    async def is_kept() -> bool:
        return (await site.status("a"))["counts"]["kept"] == 1

    await until(is_kept, what="the status counts it as kept")
    assert await site.get("configmaps", "x")

    site.push(delete=[file])
    await site.until_ready("a")
    assert await site.get("configmaps", "x") is None


@pytest.mark.quick
async def test_a_broken_namesake_elsewhere_does_not_keep_what_an_ending_sync_still_declares(site: SyncHarness) -> None:
    site.push({"b/config.yaml": site.config_map("b") + BROKEN})
    await site.admin.delete(site.sync_path("a"))
    assert await left_after_the_end(site) == []


@pytest.mark.ci
async def test_what_an_ending_sync_leaves_for_a_doubt_is_reported(site: SyncHarness) -> None:
    site.push({"b/x.yaml": site.config_map("x") + BROKEN}, delete=["a/x.yaml"])
    await site.admin.delete(site.sync_path("a"))
    assert await left_after_the_end(site) == ["x"]
    assert [note for _, reason, note in site.events if reason == "ObjectsLeft" and "/x" in note]


@pytest.mark.parametrize("word", [{"apply": "Ignore"}, {"prune": "disabled"}])
async def test_what_git_said_while_no_manager_ran_holds_for_the_end_of_a_sync(
    site: SyncHarness, word: dict[str, str]
) -> None:
    await site.stop()
    commit = site.push({"a/x.yaml": site.config_map("x", **word)})
    await site.admin.delete(site.sync_path("a"))
    site.revisions.withdraw(NamespacedName(site.namespace, SOURCE))
    await site.start()

    async def waits() -> bool:
        return "its GitSource to be read" in str(await site.status("a"))

    await until(waits, what="it waits for the source")
    site.publish(commit)

    assert await left_after_the_end(site) == ["x"]
