"""A refused status write on a real API server, whose field ownership the fallback depends on."""

import pytest

from gitops_ctl.kube.client import KubeClient
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.plain_api import PlainApi, install_crds
from tests.support.kube.refused_status import RefusedStatusContract

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


@pytest.fixture(scope="module", autouse=True)
def crds(control_plane: ControlPlaneHandle) -> None:
    api = PlainApi(control_plane)
    install_crds(api)
    api.close()


class TestRealServer(RefusedStatusContract):
    @pytest.fixture
    def client(self, kube_admin: KubeClient) -> KubeClient:
        return kube_admin
