"""A recovery on the real API server: nothing rejected is applied before it, and its record outlives the manager."""

import pytest

from tests.support.cluster.controllers import (  # noqa: F401
    PLATFORM,
    RunningControllers,
    config_map,
    people,
    running_controllers,
)
from tests.support.trust.recovery import ratify, revert
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


async def test_rejected_commits_are_reverted_and_endorsed_without_a_force_push(harness: RunningControllers) -> None:
    repo, key = harness.repo, harness.keys[PLATFORM]
    repo.author = f"{PLATFORM} <{PLATFORM}@example.net>"
    first = harness.commit({"site/base.yaml": config_map("base", "unsigned")}, signed=False)
    harness.push({"site/later.yaml": config_map("later")})
    await harness.until_reason("Unsigned")
    assert (await harness.source_status())["rejected"]["recoverCommand"] == f"gitops-ctl recover revert {harness.root}"
    reverted = revert(repo, harness.root, signer=key, files={"site/later.yaml": config_map("later")})
    harness.poke()
    await harness.until_applied(reverted)
    assert (await harness.config_map("base"), await harness.config_map("later")) == ("1", "1")

    async def find_event() -> object:
        await harness.rooms.sources.reconciler._deps.events.flush()
        events = await harness.admin.list_all(f"/apis/events.k8s.io/v1/namespaces/{harness.namespace}/events")
        return next((event["note"] for event in events.items if event["reason"] == "Recovered"), None)

    assert first in await until(find_event)
    await harness.kill()
    second = harness.commit({"site/base.yaml": config_map("base", "adopted")}, signed=False)
    ratified = ratify(repo, reverted, signer=key)
    await harness.reborn()
    await harness.until_applied(ratified)
    status = await harness.source_status()
    assert (await harness.config_map("base"), "rejected" in status) == ("adopted", False)
    common = {"person": PLATFORM, "reason": "Unsigned"}
    assert list(status["accepted"]["recoveries"]) == [
        {**common, "commit": reverted, "base": harness.root, "rejected": first, "skipped": 2},
        {**common, "commit": ratified, "base": reverted, "rejected": second, "skipped": 1},
    ]
