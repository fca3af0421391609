"""An in-memory cluster, once with our defaults and once with those of gpustack-operator."""

import pytest

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from tests.doubles.apiserver import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clocks import JumpingClock
from tests.support.clusters.scheduling.source_harness import SourceHarness, first_store


@pytest.fixture(params=[SchedulingOptions(), SchedulingOptions.upstream_defaults()], ids=["ours", "reference-defaults"])
async def topology_source_harness(request):
    """The worker namespace, and Nodes node-a and node-b without topology labels."""
    api, clock = ApiServer(seed=7), JumpingClock()
    api.restore(first_store())
    async with direct_client(api, component="tests", clock=clock) as client:
        result = SourceHarness(client, api, clock, request.param)
        await result.namespace()
        for name in ("node-a", "node-b"):
            await result.node(name)
        api.audit.clear()
        yield result
