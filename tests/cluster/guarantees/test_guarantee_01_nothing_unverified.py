"""P1: nothing is applied from a commit whose whole range since the last accepted one is not verified and authorised.

Each case pushes real commits, signed by real keys or not, and looks at the cluster after the source has said its verdict.
"""

from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    AUTHOR,
    PLATFORM,
    RunningControllers,
    config_map,
    people,
    policy_text,
    running_controllers,
)

pytestmark = [pytest.mark.cluster, pytest.mark.ci]


async def refused(harness: RunningControllers, reason: str, *, commit: str) -> Any:
    """The Ready condition of the source once it refuses exactly this commit; nothing of it is in the cluster."""
    ready = await harness.until_reason(reason)
    status = await harness.source_status()
    assert status["rejected"]["commit"] == commit
    assert commit in ready["message"]
    assert await harness.accepted() == harness.root
    assert await harness.config_map("base") == "1"
    assert (await harness.sync_status())["lastAppliedRevision"] == harness.root
    return ready


async def test_guarantee_01_an_unsigned_commit_is_not_applied(harness: RunningControllers) -> None:
    commit = harness.push({"site/base.yaml": config_map("base", "unsigned")}, signed=False)
    ready = await refused(harness, "Unsigned", commit=commit)
    assert f"gitops-ctl recover revert {harness.root}" in ready["message"]


async def test_guarantee_01_a_refused_commit_in_the_middle_holds_back_what_follows(harness: RunningControllers) -> None:
    good = harness.commit({"site/first.yaml": config_map("first")})
    bad = harness.commit({"site/middle.yaml": config_map("middle")}, signed=False)
    harness.push({"site/last.yaml": config_map("last")})
    await harness.until_reason("Unsigned")
    assert (await harness.source_status())["rejected"]["commit"] == bad
    await harness.until_applied(good)
    assert await harness.config_map("first") == "1"
    assert (await harness.config_map("middle"), await harness.config_map("last")) == (None, None)


async def test_guarantee_01_a_signed_merge_does_not_cover_an_unsigned_commit_below_it(
    harness: RunningControllers,
) -> None:
    harness.repo.git("checkout", "--quiet", "-b", "feature")
    hidden = harness.commit({"site/hidden.yaml": config_map("hidden")}, signed=False)
    harness.repo.switch("main")
    harness.repo.merge("feature", author=f"{PLATFORM} <{PLATFORM}@example.net>", signer=harness.keys[PLATFORM])
    harness.poke()
    await refused(harness, "Unsigned", commit=hidden)
    assert await harness.config_map("hidden") is None


async def test_guarantee_01_a_path_that_the_signer_may_not_change_is_not_applied(harness: RunningControllers) -> None:
    commit = harness.push({"site/base.yaml": config_map("base", "mine")}, by=AUTHOR)
    ready = await refused(harness, "PathNotAuthorised", commit=commit)
    assert AUTHOR in ready["message"]
    rejected = (await harness.source_status())["rejected"]
    assert (rejected["path"], rejected["verb"]) == ("site/base.yaml", "edit")


async def test_guarantee_01_one_path_of_many_is_enough_to_refuse_the_commit(harness: RunningControllers) -> None:
    files = {f"site/config/{name}.yaml": config_map(name) for name in ("a", "b", "c")}
    commit = harness.push({**files, "site/base.yaml": config_map("base", "mine")}, by=AUTHOR)
    await refused(harness, "PathNotAuthorised", commit=commit)
    assert [await harness.config_map(name) for name in ("a", "b", "c")] == [None, None, None]


async def test_guarantee_01_a_policy_that_would_authorise_its_own_commit_is_evaluated_by_the_one_before(
    harness: RunningControllers,
) -> None:
    widened = policy_text(harness.keys).replace(
        'paths: ["**"], verbs: [edit, delete], roles: [platform-author-role]',
        'paths: ["**"], verbs: [trust, edit, delete], roles: [platform-author-role, network-author-role]',
    )
    assert widened != policy_text(harness.keys)
    commit = harness.push({POLICY_PATH: widened, "site/base.yaml": config_map("base", "mine")}, by=AUTHOR)
    await refused(harness, "PathNotAuthorised", commit=commit)


async def test_guarantee_01_a_widened_policy_holds_from_the_next_commit_on(harness: RunningControllers) -> None:
    widened = policy_text(harness.keys).replace(
        'paths: ["**"], verbs: [edit, delete], roles: [platform-author-role]',
        'paths: ["**"], verbs: [edit, delete], roles: [platform-author-role, network-author-role]',
    )
    harness.commit({POLICY_PATH: widened}, by=ADMIN)
    commit = harness.push({"site/base.yaml": config_map("base", "now mine")}, by=AUTHOR)
    await harness.until_applied(commit)
    assert await harness.config_map("base") == "now mine"


async def test_guarantee_01_a_key_that_nobody_holds_authorises_nothing(
    harness: RunningControllers,
    people: dict[str, Any],  # noqa: F811
) -> None:
    names = [name for name in harness.keys if name != AUTHOR]
    without = harness.push({POLICY_PATH: policy_text(harness.keys, people=names)}, by=ADMIN)
    await harness.until_accepted(without)
    commit = harness.push({"site/config/a.yaml": config_map("a")}, by=AUTHOR)
    ready = await harness.until_reason("UnknownSigner")
    assert people[AUTHOR].fingerprint in ready["message"]
    assert (await harness.source_status())["rejected"]["commit"] == commit
    assert await harness.config_map("a") is None
