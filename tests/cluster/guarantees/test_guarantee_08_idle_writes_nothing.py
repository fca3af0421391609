"""P8: an idle system writes nothing: no status, no patch, no event, whatever makes it look again (fault R15)."""

from datetime import UTC, datetime
from typing import Any

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.jobs.verdict import judge_object
from tests.support.clocks import ShiftedClock
from tests.support.cluster.control_plane import AuditLog
from tests.support.cluster.controllers import (  # noqa: F401
    AUTHOR,
    SOURCE,
    RunningControllers,
    config_map,
    people,
    running_controllers,
)
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.ci]


async def until_idle(harness: RunningControllers) -> None:
    """No pass is at work or due, in either room, and no result or verdict is still to be stored."""
    assert harness.rooms is not None
    queues = (harness.rooms.sources.queue, harness.rooms.syncs.queue)

    def idle() -> bool:
        gauges = [item for queue in queues for item in queue.collect_gauges().items()]
        return not any(value for name, value in gauges if name.startswith(("depth", "unfinished")))

    async def has_verdicts() -> bool:
        live = LiveObjects(datetime.now(UTC))
        objects: list[Any] = [await harness.admin.get(path) for path in (harness.source_path, harness.sync_path())]
        return all(
            obj.get("status", {}).get("verdict")
            == judge_object(registry.get_description(obj["kind"]), obj, live).to_json()
            for obj in objects
        )

    async def has_result() -> bool:
        source: Any = await harness.admin.get(harness.source_path)
        states = {item["commit"]: item["state"] for item in source["status"].get("commits", ())}
        return states.get(source["status"]["observed"]["revision"], "pending") != "pending"

    await until(has_result, what="the result of the last commit is stored")
    await until(idle, what="both rooms are idle")
    await until(has_verdicts, what="the verdicts of the last pass are stored")


async def look_again(harness: RunningControllers) -> None:
    """A poll and a pass over the Sync, as a webhook and a heard change cause them."""
    assert harness.rooms is not None
    harness.poke()
    harness.rooms.syncs.enqueue(NamespacedName(harness.namespace, "site"))
    await until_idle(harness)


async def versions(harness: RunningControllers) -> dict[str, str]:
    """resourceVersion of everything in the namespace that we may write."""
    paths = {
        "source": harness.source_path,
        "sync": harness.sync_path(),
        "inventory": f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{harness.namespace}/inventories/site-0",
        "base": f"/api/v1/namespaces/{harness.namespace}/configmaps/base",
    }
    result: dict[str, str] = {}
    for name, path in paths.items():
        obj: Any = await harness.admin.get(path)
        result[name] = obj["metadata"]["resourceVersion"]
    return result


def writes(audit: AuditLog, harness: RunningControllers) -> list[tuple[str, str]]:
    events = audit.writes(user_agent="product-", namespace=harness.namespace)
    return [(event["verb"], event["requestURI"]) for event in events]


async def test_R15_an_hour_of_passes_over_an_unchanged_system_writes_nothing(
    harness: RunningControllers, audit_log: AuditLog
) -> None:
    clock = ShiftedClock()
    await harness.reborn(clock)
    await harness.until_applied(harness.root)
    await look_again(harness)
    before = await versions(harness)
    audit_log.mark()
    for _ in range(20):
        clock.ahead_s += 180
        clock.wall_s += 180
        await look_again(harness)
    assert writes(audit_log, harness) == []
    assert await versions(harness) == before


async def test_guarantee_08_a_new_process_with_fresh_lists_writes_nothing(
    harness: RunningControllers, audit_log: AuditLog
) -> None:
    await look_again(harness)
    before = await versions(harness)
    audit_log.mark()
    for _ in range(2):
        await harness.reborn()
        await until_idle(harness)
        await look_again(harness)
    assert writes(audit_log, harness) == []
    assert await versions(harness) == before


async def test_guarantee_08_a_refused_commit_is_reported_once(harness: RunningControllers, audit_log: AuditLog) -> None:
    harness.push({"site/base.yaml": config_map("base", "mine")}, by=AUTHOR)
    await harness.until_reason("PathNotAuthorised")
    await look_again(harness)
    before = await versions(harness)
    audit_log.mark()
    for _ in range(5):
        await look_again(harness)
    assert writes(audit_log, harness) == []
    assert await versions(harness) == before


async def test_guarantee_08_a_foreign_change_of_a_field_that_is_not_ours_is_no_reason_to_write(
    harness: RunningControllers, audit_log: AuditLog
) -> None:
    await look_again(harness)
    path = f"/api/v1/namespaces/{harness.namespace}/configmaps/base"
    audit_log.mark()
    for number in range(3):
        await harness.admin.patch_merge(path, {"data": {"other": str(number)}}, manager="somebody")
        await look_again(harness)
    assert writes(audit_log, harness) == []
    result: Any = await harness.admin.get(path)
    assert result["data"] == {"value": "1", "other": "2"}
    assert SOURCE in harness.source_path
