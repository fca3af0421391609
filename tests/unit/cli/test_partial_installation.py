"""The commands in a cluster that has the CRDs of only some features, or a manager on this machine."""

import asyncio
import json

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.cli.setup import restart
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.server.cluster_manager import get_manager_directory
from gitops_ctl.server.state import SystemDirectory, default_directory
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, record_checkout_cluster
from gitops_ctl.workflows.crds import CORE_CRDS, DEVICE_CRD, SOURCE_CRD, load_shipped_crd
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.request import Request
from tests.doubles.apiserver.server import FakeApiServer
from tests.doubles.peer_crds import install
from tests.support.cluster.foreign_crds import build_foreign_crd
from tests.support.devices.config.onboarding import become_new_user

pytestmark = pytest.mark.ci


@pytest.fixture
async def server(tmp_path, monkeypatch):
    """A cluster with only the CRDs of Git. The current directory is a checkout that has recorded it."""
    directory = become_new_user(tmp_path, monkeypatch)
    async with FakeApiServer(ApiServer(lag=0)) as started:
        install(started.api, list(map(load_shipped_crd, CORE_CRDS)))
        config = {
            "clusters": [{"name": "gpu", "cluster": {"server": started.url}}],
            "contexts": [{"name": "gpu", "context": {"cluster": "gpu"}}],
        }
        (tmp_path / "config").write_text(json.dumps(config))
        run_git("init", "-q", directory=directory)
        record_checkout_cluster(directory, CheckoutCluster(tmp_path / "config", "gpu", ""))
        yield started


def create(server, path, name, **fields):
    body = json.dumps({**fields, "metadata": {"name": name}}).encode()
    assert server.api.handle(Request("POST", path, {}, {"content-type": "application/json"}, body)).code == 201


@pytest.mark.parametrize("line", ["status", "events", "credentials"])
async def test_a_command_needs_no_crd_of_another_feature(server, capsys, line):
    assert await asyncio.to_thread(run, line.split()) == 0, capsys.readouterr()


async def test_status_leaves_out_the_objects_of_another_program(server, capsys):
    install(server.api, [build_foreign_crd("TopologySource", SOURCE_CRD)])
    source = {"apiVersion": "worker.gpustack.ai/v1alpha1", "kind": "TopologySource"}
    create(server, "/apis/worker.gpustack.ai/v1alpha1/topologysources", "annex", **source)
    assert await asyncio.to_thread(run, ["status"]) == 0
    assert "annex" not in capsys.readouterr().out


async def test_crds_adds_a_feature_unless_another_program_has_one_of_its_names(server, capsys):
    install(server.api, [build_foreign_crd("CiscoDevice", DEVICE_CRD)])
    assert await asyncio.to_thread(run, ["crds", "topology", "devices"]) == 1
    assert "GC2016" in capsys.readouterr().err

    for expected in ("create", "update"):
        assert await asyncio.to_thread(run, ["crds", "topology"]) == 0
        actions = {line.split()[1].rstrip(","): line.split()[0] for line in capsys.readouterr().out.splitlines()}
        assert (actions[SOURCE_CRD], actions[DEVICE_CRD]) == (expected, "keep")


async def test_up_in_the_checkout_starts_the_manager_of_its_cluster(server, monkeypatch):
    started = []

    async def start_manager(_client, directory, *, kubeconfig, context):
        started.append((directory.path, kubeconfig.name, context))

    monkeypatch.setattr(restart, "start_manager", start_manager)
    directory = get_manager_directory(server.url)
    directory.create()
    create(server, "/api/v1/namespaces", "gitops-ctl-system")
    create(server, "/api/v1/namespaces/gitops-ctl-system/serviceaccounts", "gitops-ctl-manager")

    assert await asyncio.to_thread(restart.restart_cluster_manager, SystemDirectory(default_directory()), None, None)
    assert started == [(directory.path, "config", "gpu")]
