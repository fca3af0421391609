"""What stops a write to a network controller, on the API server double."""

from contextlib import AsyncExitStack

import pytest

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from tests.doubles.apiserver import FakeApiServer
from tests.support.network_controllers.engine import EngineHarness
from tests.support.network_controllers.example import EXAMPLE
from tests.support.network_controllers.write_guards import WriteGuardTests
from tests.support.sync.harness import install_crds


@pytest.fixture
async def engine(tmp_path):
    async with FakeApiServer() as server, AsyncExitStack() as stack:
        cluster = ClusterConfig(server.url)
        admin = await stack.enter_async_context(KubeClient(cluster, component="tests"))
        await install_crds(admin)
        await admin.create("/api/v1/namespaces", {"metadata": {"name": "net"}})

        harness = EngineHarness(EXAMPLE, admin, "net", tmp_path)
        await harness.start(stack, cluster, {})
        yield harness
    assert harness.violations == []


class TestWriteGuards(WriteGuardTests):
    pass
