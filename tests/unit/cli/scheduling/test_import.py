"""`topology import` without a cluster. tests/peers/clusters/scheduling/test_topology_page.py covers the rest."""

import json
from pathlib import Path

import pytest
import yaml

from gitops_ctl.app.checkout.cluster import CheckoutCluster
from gitops_ctl.cli.main import run
from gitops_ctl.cli.setup.options import SetupRequest
from gitops_ctl.cli.setup.repository import RepositorySetup
from gitops_ctl.core.errors import Refused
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


def test_an_uncommitted_edit_is_never_overwritten(directory):
    access = dict.fromkeys(
        ("username", "password_file", "bearer_token_file", "ssh_key_file", "known_hosts_file", "ca_file")
    )
    request = SetupRequest(
        directory=directory, path="", namespace="ml", key=None, confirmed=True, timeout_s=1, url="", git_access=access
    )
    setup = RepositorySetup(request, name="topology")
    setup.plan_files({"a.yaml": b"# first\n"})
    setup.commit("Import", cluster=CheckoutCluster(directory / "kubeconfig", "", ""))
    Path("a.yaml").write_text("# edited\n")

    setup = RepositorySetup(request, name="topology")
    setup.plan_files({"a.yaml": b"# first\n"})
    assert setup.files == {}
    with pytest.raises(Refused) as caught:
        setup.plan_files({"a.yaml": b"# second\n"})
    assert caught.value.subject == str(directory / "a.yaml")
