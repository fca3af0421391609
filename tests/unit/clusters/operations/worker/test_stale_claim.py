"""A worker that stalled after its claim does nothing more, because another may have settled the claim."""

from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.decode import parse_operation
from tests.support.clusters.operations.target_cluster_fakes import OPERATION_PATH, WorkerHarness, manifests, path_of

REMOVE = {"id": "replaced/6-remove/north#1", "action": "remove-kube-proxy", "mode": "replaced"}
RESTORE = {"id": "enabled/4-verify/north#1", "action": "restore-kube-proxy", "mode": "enabled"}
BASELINE = {"checksum": "old", "generation": 1, "at": "2026-01-01T00:00:00Z"}
OURS = [obj for obj in manifests() if obj["metadata"]["name"] != "kubeconfig-in-cluster"]  # type: ignore[index,call-overload]


@pytest.fixture
async def harness(tmp_path: Path) -> AsyncIterator[WorkerHarness]:
    async with WorkerHarness(tmp_path) as made:
        yield made


def stand_still(harness: WorkerHarness, seconds: float) -> None:
    harness.clock.now_s += seconds


def once_after_the_claim(harness: WorkerHarness, act: Callable[[], None]) -> None:
    """Run a callback when the claim is stored but its worker has not had the response yet."""

    def point(call: Any, side: str) -> None:
        if call.method == "PATCH" and side == "after" and b'"claims"' in (call.body or b""):
            harness.point = lambda call, side: None
            act()

    harness.point = point


async def performed(harness: WorkerHarness) -> Any:
    operation = parse_operation(harness.send(harness.own_api, "GET", OPERATION_PATH))
    assert operation is not None
    request = operation.state.requests[0]
    await harness.effects().execute(request)
    return harness.receipt(request.id)


async def test_a_machine_is_not_changed_by_a_worker_that_stood_still_after_its_claim(harness: WorkerHarness) -> None:
    harness.operation(harness.apply_request("cp-1"))
    once_after_the_claim(harness, lambda: stand_still(harness, 20))
    receipt = await performed(harness)
    assert receipt["message"].startswith("ClaimStale: ")
    assert (receipt["result"], harness.machines["cp-1"].applies) == ("Refused", 0)


async def test_a_machine_is_changed_while_the_claim_is_fresh(harness: WorkerHarness) -> None:
    harness.operation(harness.apply_request("cp-1"))
    once_after_the_claim(harness, lambda: stand_still(harness, 10))
    assert (await performed(harness))["result"] == "Done"
    assert harness.machines["cp-1"].applies == 1


async def test_kube_proxy_is_not_removed_by_a_worker_that_stood_still_after_its_claim(harness: WorkerHarness) -> None:
    harness.cilium()
    harness.kube_proxy()
    harness.operation(REMOVE, baseline=BASELINE)
    once_after_the_claim(harness, lambda: stand_still(harness, 3600))
    receipt = await performed(harness)
    assert receipt["result"] == "Refused"
    assert "stalled" in receipt["message"]
    assert all(harness.there(path_of(obj)) for obj in OURS)


async def test_a_worker_that_stands_still_between_two_deletions_does_not_make_the_second(
    harness: WorkerHarness,
) -> None:
    harness.cilium()
    harness.kube_proxy()
    harness.operation(REMOVE, baseline=BASELINE)

    def still(call: Any, side: str) -> None:
        if call.method == "DELETE" and side == "after":
            stand_still(harness, 3600)

    harness.target_point = still
    receipt = await performed(harness)
    assert receipt["result"] == "Unknown"
    assert [item["kind"] for item in harness.stored()["removed"]] == ["DaemonSet"]
    assert [harness.there(path_of(obj)) for obj in OURS].count(True) == len(OURS) - 1


async def test_nothing_is_restored_by_a_worker_that_stood_still_after_its_claim(harness: WorkerHarness) -> None:
    harness.operation(RESTORE, target="enabled")
    once_after_the_claim(harness, lambda: stand_still(harness, 60))
    receipt = await performed(harness)
    assert receipt["result"] == "Refused"
    assert not any(harness.there(path_of(obj)) for obj in OURS)


async def test_the_apply_of_another_worker_is_waited_for_until_it_cannot_begin_any_more(harness: WorkerHarness) -> None:
    request = harness.apply_request("cp-1")
    harness.operation(request, claims=[{"id": request["id"], "worker": "worker-b", "at": "2026-01-01T00:00:00Z"}])
    began_s = harness.clock.boot_s()
    assert (await performed(harness))["message"].startswith("NotApplied: ")
    assert harness.clock.boot_s() - began_s >= 60 + 15


@pytest.mark.parametrize("effect", ["apply", "remove"])
async def test_a_worker_that_stood_still_between_its_checks_and_its_claim_does_nothing(
    harness: WorkerHarness, effect: str
) -> None:
    harness.cilium()
    harness.kube_proxy()
    harness.operation(REMOVE if effect == "remove" else harness.apply_request("cp-1"), baseline=BASELINE)
    pauses = [0, 300]  # the operation is read before the checks, and again for the claim

    def still(call: Any, side: str) -> None:
        if (call.method, call.path, side) == ("GET", OPERATION_PATH, "before") and pauses:
            stand_still(harness, pauses.pop(0))

    harness.point = still
    receipt = await performed(harness)
    assert (receipt["result"], harness.machines["cp-1"].applies) == ("Refused", 0)
    assert "300 s old" in receipt["message"]
    assert all(harness.there(path_of(obj)) for obj in OURS)
