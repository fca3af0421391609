"""Fixtures for Proposal tests: a proposer key, a repository harness and a running controller."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path

import pytest

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from tests.doubles.apiserver import ApiServer, FakeApiServer
from tests.support.core.repository.keys import SshKey
from tests.support.git.proposal.controller import Tenant, tenant
from tests.support.git.proposal.harness import ProposalHarness


@pytest.fixture(scope="module")
def key(tmp_path_factory: pytest.TempPathFactory) -> SshKey:
    return SshKey.generate(tmp_path_factory.mktemp("keys"))


@pytest.fixture
def harness(tmp_path: Path, key: SshKey) -> ProposalHarness:
    return ProposalHarness.make(tmp_path, key=key)


@pytest.fixture
async def lab(tmp_path: Path, key: SshKey) -> AsyncIterator[Tenant]:
    async with AsyncExitStack() as stack:
        server = await stack.enter_async_context(FakeApiServer(ApiServer(lag=0)))
        config = ClusterConfig(server.url)
        admin = await stack.enter_async_context(KubeClient(config, component="tests"))
        manager = await stack.enter_async_context(KubeClient(config, component="manager"))
        await admin.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
        yield await stack.enter_async_context(tenant(admin, manager, "lab", tmp_path, key=key))
