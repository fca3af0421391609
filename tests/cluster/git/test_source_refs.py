"""Moved, missing, deleted and switched refs, from Git to the cluster.

In scope: what the source says and what stays applied.  Out of scope: how the refs are read from a server (tests/peers).
"""

import shutil

import pytest

from tests.support.cluster.controllers import PLATFORM, RunningControllers, config_map, people, running_controllers  # noqa: F401
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


async def test_G01_a_force_push_keeps_the_accepted_revision_until_the_branch_is_back(
    harness: RunningControllers,
) -> None:
    good = harness.push({"site/base.yaml": config_map("base", "2")})
    await harness.until_applied(good)
    harness.repo.git("reset", "--quiet", "--hard", harness.root)
    harness.push({"site/base.yaml": config_map("base", "forced")})
    ready = await harness.until_reason("HistoryRewritten")
    assert "policyDigest" in ready["message"]
    assert await harness.accepted() == good
    assert await harness.config_map("base") == "2"

    harness.repo.git("reset", "--quiet", "--hard", good)
    harness.poke()
    await harness.until_reason("Succeeded")
    later = harness.push({"site/base.yaml": config_map("base", "3")})
    await harness.until_applied(later)


async def test_G01_a_new_root_lets_a_rewritten_branch_continue_without_a_restart(harness: RunningControllers) -> None:
    await harness.until_applied(harness.push({"site/base.yaml": config_map("base", "2")}))
    harness.repo.git("reset", "--quiet", "--hard", harness.root)
    harness.root = harness.push({"site/base.yaml": config_map("base", "forced")})
    await harness.until_reason("HistoryRewritten")
    await harness.source()
    await harness.until_applied(harness.root)
    assert await harness.config_map("base") == "forced"


async def test_G02_a_branch_that_is_deleted_and_made_again_prunes_nothing_in_between(
    harness: RunningControllers,
) -> None:
    harness.repo.git("checkout", "--quiet", "--detach")
    harness.repo.git("branch", "--delete", "--force", "main")
    harness.poke()
    await harness.until_reason("RefNotFound")
    assert await harness.config_map("base") == "1"
    harness.repo.git("checkout", "--quiet", "-b", "main")
    commit = harness.push({"site/base.yaml": config_map("base", "again")})
    await harness.until_applied(commit)
    assert await harness.config_map("base") == "again"


async def test_G03_a_branch_that_appears_later_is_picked_up(harness: RunningControllers) -> None:
    await harness.source(ref={"branch": "later"})
    await harness.until_reason("RefNotFound")
    harness.repo.git("branch", "later", "main")
    harness.poke()
    await harness.until_reason("Succeeded")
    assert await harness.accepted() == harness.root


async def test_G05_a_deleted_branch_is_never_read_from_what_was_fetched(harness: RunningControllers) -> None:
    await harness.until_applied(harness.push({"site/base.yaml": config_map("base", "2")}))
    harness.repo.git("checkout", "--quiet", "--detach")
    harness.repo.git("branch", "--delete", "--force", "main")
    harness.poke()
    await harness.until_reason("RefNotFound")
    assert (await harness.condition())["status"] == "False"


async def test_G07_another_ref_in_the_spec_is_a_clean_switch(harness: RunningControllers) -> None:
    harness.repo.git("checkout", "--quiet", "-b", "release")
    commit = harness.commit({"site/base.yaml": config_map("base", "release"), "site/more.yaml": config_map("more")})
    await harness.source(ref={"branch": "release"})
    await harness.until_applied(commit)
    assert (await harness.config_map("base"), await harness.config_map("more")) == ("release", "1")


async def test_X11_the_tip_of_an_older_revision_is_an_alarm_and_no_move(harness: RunningControllers) -> None:
    newer = harness.push({"site/base.yaml": config_map("base", "2")})
    await harness.until_applied(newer)
    harness.repo.git("reset", "--quiet", "--hard", harness.root)
    harness.poke()
    await harness.until_reason("HistoryRewritten")
    assert await harness.accepted() == newer
    assert await harness.config_map("base") == "2"


async def test_a_suspended_source_fetches_nothing_and_its_sync_continues(harness: RunningControllers) -> None:
    await harness.source(suspend=True)
    await harness.until_reason("Suspended")
    harness.push({"site/base.yaml": config_map("base", "unseen")}, by=PLATFORM)
    await harness.set_config_map("base", "drift")

    async def repaired() -> bool:
        return await harness.config_map("base") == "1"

    await until(repaired, what="drift is repaired while the source is suspended")
    assert await harness.accepted() == harness.root


async def test_a_restart_while_suspended_hands_the_accepted_revision_over_again(harness: RunningControllers) -> None:
    await harness.source(suspend=True)
    await harness.until_reason("Suspended")
    await harness.stop()
    await harness.set_config_map("base", "drift")
    await harness.start()

    async def repaired() -> bool:
        return await harness.config_map("base") == "1"

    await until(repaired, what="the revision in force is applied after a restart")


async def test_a_restart_while_the_server_is_away_repairs_drift_at_the_accepted_revision(
    harness: RunningControllers,
) -> None:
    await harness.stop()
    harness.repo.path.rename(harness.repo.path.with_name("away"))
    await harness.set_config_map("base", "drift")
    await harness.start()

    async def repaired() -> bool:
        return await harness.config_map("base") == "1"

    await until(repaired, what="drift is repaired without the server")
    assert (await harness.condition())["status"] == "False"

    harness.repo.path.with_name("away").rename(harness.repo.path)
    commit = harness.push({"site/base.yaml": config_map("base", "2")})
    await harness.until_applied(commit)


@pytest.mark.parametrize("asleep", ["away", "suspended"])
async def test_X01_a_new_root_stops_the_effects_of_what_it_does_not_contain_without_the_server(
    harness: RunningControllers, asleep: str
) -> None:
    if asleep == "away":
        harness.repo.path.rename(harness.repo.path.with_name("away"))
    elsewhere = {"root": {"commit": "1" * 40, "policyDigest": "sha256:" + "0" * 64}}
    pinned = (await harness.admin.get(harness.source_path))["spec"]
    await harness.admin.patch_merge(
        harness.source_path, {"spec": {"trust": elsewhere, "suspend": asleep == "suspended"}}
    )
    await harness.until_reason("SourceNotAccepted", sync="site")
    await harness.set_config_map("base", "by hand")
    await harness.request("site")
    assert await harness.config_map("base") == "by hand"

    await harness.admin.patch_merge(harness.source_path, {"spec": {"trust": pinned["trust"]}})

    async def repaired() -> bool:
        return await harness.config_map("base") == "1"

    await until(repaired, what="effects begin again under the root that contains the accepted revision")


async def test_a_suspended_source_that_lost_its_clone_says_that_nothing_is_repaired(
    harness: RunningControllers,
) -> None:
    await harness.source(suspend=True)
    await harness.until_reason("Suspended")
    await harness.stop()
    shutil.rmtree(harness.cache)
    await harness.start()

    async def not_ready() -> bool:
        return bool((await harness.condition())["status"] == "False")

    await until(not_ready, what="the source says that its copy is gone")
    assert "its Syncs cannot repair drift (resume the source" in (await harness.condition())["message"]
    await harness.source()
    await harness.until_applied(harness.push({"site/base.yaml": config_map("base", "2")}))
