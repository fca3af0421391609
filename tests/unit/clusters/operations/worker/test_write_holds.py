"""A pause or a suspension stops the worker, also before the manager withdraws its request."""

import pytest

from gitops_ctl.clusters.operations.decode import parse_operation
from gitops_ctl.clusters.operations.worker.operation_store import RequestWithdrawn
from tests.support.api.write_holds import HOLDS, MemorySync, build_owner_patch
from tests.support.clusters.operations.target_cluster_fakes import (
    CLUSTER_PATH,
    NAMESPACE,
    OPERATION_PATH,
    WorkerHarness,
)


@pytest.mark.parametrize("reason", HOLDS)
async def test_a_hold_stops_a_request_that_is_not_withdrawn(tmp_path, reason):
    async with WorkerHarness(tmp_path) as harness:
        harness.operation(harness.apply_request("cp-1"))
        harness.send(harness.own_api, "PATCH", CLUSTER_PATH, build_owner_patch(NAMESPACE))
        request = parse_operation(harness.send(harness.own_api, "GET", OPERATION_PATH)).state.requests[0]
        sync = MemorySync(harness.own_api, NAMESPACE)

        sync.set(reason)
        with pytest.raises(RequestWithdrawn):
            await harness.effects().execute(request)
        assert (harness.claims(), harness.machines["cp-1"].applies) == ([], 0)

        sync.set("")
        await harness.effects().execute(request)
        assert harness.receipt(request.id)["result"] == "Done"
