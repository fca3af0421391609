"""A refused status write leaves a condition and an Event, and changes nothing else."""

from collections.abc import AsyncIterator
from typing import Any

import pytest

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.kube.client import KubeClient
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.clocks import ShiftedClock
from tests.support.kube.refused_status import RefusedStatusContract


class TestInMemory(RefusedStatusContract):
    @pytest.fixture
    async def client(self) -> AsyncIterator[KubeClient]:
        api = ApiServer(lag=0)
        crd: Any = build_crd(GitSource)
        install(api, [crd])
        async with direct_client(api, component="tests", clock=ShiftedClock()) as made:
            yield made
