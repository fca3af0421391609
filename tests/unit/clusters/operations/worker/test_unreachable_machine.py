"""A machine that becomes unreachable between the last observation and the claim is retried for a while."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.decode import parse_operation
from gitops_ctl.clusters.operations.model import WorkerRequest
from gitops_ctl.clusters.operations.worker.operation_store import RequestWithdrawn
from tests.support.clusters.operations.target_cluster_fakes import CLUSTER_PATH, OPERATION_PATH, WorkerHarness


@pytest.fixture
async def harness(tmp_path: Path) -> AsyncIterator[WorkerHarness]:
    """A worker with an apply request for one machine."""
    async with WorkerHarness(tmp_path) as made:
        made.operation(made.apply_request("cp-1"))
        yield made


def request_in(harness: WorkerHarness) -> WorkerRequest:
    operation = parse_operation(harness.send(harness.own_api, "GET", OPERATION_PATH))
    assert operation is not None
    return operation.state.requests[0]


async def performed(harness: WorkerHarness) -> Any:
    """Execute the request and return its receipt."""
    request = request_in(harness)
    await harness.effects().execute(request)
    return harness.receipt(request.id)


async def test_a_machine_that_stays_away_for_two_minutes_is_refused_without_a_claim(
    harness: WorkerHarness,
) -> None:
    harness.machines["cp-1"].unreachable = True
    assert (await performed(harness))["message"].startswith("MachineUnreachable: ")
    assert harness.claims() == []
    assert 120 <= sum(harness.clock.slept) < 140


async def test_a_machine_that_is_away_for_a_moment_before_the_claim_is_asked_again(
    harness: WorkerHarness,
) -> None:
    fake = harness.machines["cp-1"]
    fake.unreachable = True
    harness.point = lambda _call, _side: setattr(fake, "unreachable", not harness.clock.slept)
    assert (await performed(harness))["result"] == "Done"
    assert (fake.dry_runs, fake.applies, len(harness.claims())) == (1, 1, 1)


async def test_a_machine_that_comes_back_is_not_touched_when_the_lock_went_meanwhile(
    harness: WorkerHarness,
) -> None:
    harness.machines["cp-1"].unreachable = True

    def taken(_call: Any, side: str) -> None:
        if harness.clock.slept and side == "before":
            harness.status(CLUSTER_PATH, {"lock": None})
            harness.machines["cp-1"].unreachable = False

    harness.point = taken
    assert (await performed(harness))["message"].startswith("LockNotHeld: ")
    assert (harness.claims(), harness.machines["cp-1"].dry_runs) == ([], 0)


async def test_a_worker_that_ends_leaves_a_machine_that_is_away_to_the_next_one(harness: WorkerHarness) -> None:
    harness.machines["cp-1"].unreachable = harness.is_stopping = True
    with pytest.raises(RequestWithdrawn):
        await harness.effects().execute(request_in(harness))
    assert (harness.claims(), harness.clock.slept) == ([], [])
