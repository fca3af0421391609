"""`topology import` up to its commit. tests/peers/clusters/scheduling/test_topology_page.py covers the rest."""

import asyncio
import json
from pathlib import Path

import pytest
import yaml

from gitops_ctl.cli.main import run
from gitops_ctl.cli.scheduling.importing import JOB
from gitops_ctl.cli.setup.options import SetupRequest
from gitops_ctl.cli.setup.repository import RepositorySetup
from gitops_ctl.cli.tenant_options import GitAccess
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster
from tests.doubles.apiserver.request import Request
from tests.doubles.apiserver.server import FakeApiServer
from tests.doubles.peer_crds import install, kueue_crds, nfd_crds
from tests.support.cluster.foreign_crds import build_foreign_crd
from tests.support.clusters.scheduling.gpu_nodes import build_node
from tests.support.devices.config.onboarding import become_new_user

IMPORT = ["topology", "import", "--nodes", "nodes.json"]


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    directory = become_new_user(tmp_path, monkeypatch)
    Path("nodes.json").write_text(json.dumps({"kind": "List", "items": [build_node("n1"), build_node("n2")]}))
    Path("racks.csv").write_text("node,rack\nn1,r1\n")
    return directory


def test_a_dry_run_prints_the_documents_and_writes_nothing(directory, capsys):
    assert run([*IMPORT, "--csv", "racks.csv"]) == 0
    out, err = capsys.readouterr()
    assert [item["kind"] for item in yaml.safe_load_all(out)] == [
        "TopologySource",
        "ConfigMap",
        "ClusterQueue",
        "LocalQueue",
    ]
    assert "n2" in err
    assert sorted(file.name for file in directory.iterdir()) == ["nodes.json", "racks.csv"]


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ("", "--slurm"),
        ("--slurm racks.csv", "racks.csv:1"),
        ("--level example.net/rack", "example.net/rack"),
        ("--csv racks.csv -l a!=b", "a!=b"),
        ("--csv racks.csv -l a=b", "0 of 2"),
        ("--csv racks.csv --path ../up", "--path"),
    ],
)
def test_bad_input_gets_an_error_that_names_it(capsys, options, named):
    assert run([*IMPORT, *options.split()]) == 1
    out, err = capsys.readouterr()
    assert not out
    assert named in err


def build_request(directory):
    return SetupRequest(
        directory=directory,
        path="",
        namespace="ml",
        key=None,
        confirmed=True,
        timeout_s=1,
        url="",
        git_access=GitAccess(),
    )


def test_a_new_trust_root_is_not_put_on_top_of_a_rejected_commit(directory):
    setup = RepositorySetup(build_request(directory), JOB)
    setup.plan_files({})
    setup.commit("Import", cluster=CheckoutCluster(directory / "kubeconfig", "", ""))
    RepositorySetup(build_request(directory), JOB).plan_trust()

    run_git("commit", "--allow-empty", "--no-gpg-sign", "-m", "Unsigned", directory=directory)
    with pytest.raises(Refused) as caught:
        RepositorySetup(build_request(directory), JOB).plan_trust()
    assert caught.value.code is ErrorCode.UNSIGNED


def test_an_uncommitted_edit_and_another_cluster_are_refused(directory):
    request = build_request(directory)
    setup = RepositorySetup(request, JOB)
    setup.plan_files({"a.yaml": b"# first\n"})
    setup.commit("Import", cluster=CheckoutCluster(directory / "kubeconfig", "", ""))
    Path("a.yaml").write_text("# edited\n")

    setup = RepositorySetup(request, JOB)
    setup.plan_files({"a.yaml": b"# first\n"})
    assert setup.files == {}
    with pytest.raises(Refused) as caught:
        setup.plan_files({"a.yaml": b"# second\n"})
    assert caught.value.subject == str(directory / "a.yaml")

    setup.require_same_cluster(CheckoutCluster(directory / "kubeconfig", "", ""))
    with pytest.raises(Refused):
        setup.require_same_cluster(CheckoutCluster(directory / "kubeconfig", "other", ""))


async def test_nothing_is_written_until_the_cluster_fits_and_the_user_agrees(directory, capsys):
    async def refuse(*options):
        assert (
            await asyncio.to_thread(run, ["topology", "import", "--csv=racks.csv", "--kubeconfig=config", *options])
            == 1
        )
        assert not (directory / ".git").exists()
        return capsys.readouterr().err

    async with FakeApiServer() as server:
        config = {
            "clusters": [{"name": "gpu", "cluster": {"server": server.url}}],
            "contexts": [{"name": "gpu", "context": {"cluster": "gpu"}}],
            "current-context": "gpu",
        }
        (directory / "config").write_text(json.dumps(config))
        node = json.dumps(build_node("n1")).encode()
        server.api.handle(Request("POST", "/api/v1/nodes", {}, {"content-type": "application/json"}, node))
        server.api.handle(
            Request("PATCH", "/api/v1/nodes/n1/status", {}, {"content-type": "application/merge-patch+json"}, node)
        )

        assert "GC2120" in await refuse("--yes")
        install(server.api, kueue_crds())
        assert "Node Feature Discovery" in await refuse("--yes")
        install(server.api, nfd_crds())
        assert "kubectl create namespace ml" in await refuse("--yes", "--job-namespace=ml")
        assert "--url" in await refuse("--yes", "--image=registry.example.net/gitops-ctl")

        shown = await refuse()
        for part in (server.url, "topology/snapshot.yaml", "trust.yaml", "CRDs", "--yes"):
            assert part in shown

        install(server.api, [build_foreign_crd("TopologySource", "topologysources.worker.gpustack.ai")])
        assert "GC2016" in await refuse("--yes")
