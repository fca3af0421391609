"""Without a cluster, commands in a copy of the example either work or name an option that does."""

import shutil

import pytest

from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.cli.main import run
from tests.support.core.repository.repositories import RepoBuilder


@pytest.fixture(autouse=True)
def _example(tmp_path, monkeypatch):
    monkeypatch.chdir(RepoBuilder(shutil.copytree(find_manifest("examples-repo"), tmp_path / "repo")).path)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)


@pytest.mark.parametrize(
    ("command", "offline", "named"),
    [
        ("plan rollout clusters/campus/rollouts/to-17-18.yaml", ["--offline"], "access-a1"),
        ("plan topology clusters/hall", ["--nodes", "topology/nodes.yaml"], "epyc"),
    ],
)
def test_a_plan_without_a_cluster_names_the_option_with_which_it_works(capsys, command, offline, named):
    assert run(command.split()) == 1
    assert f"without a cluster, pass {offline[0]}" in capsys.readouterr().err
    assert run([*command.split(), *offline]) == 2
    assert named in capsys.readouterr().out


def test_bootstrap_of_a_directory_reports_how_its_address_is_written(tmp_path, capsys):
    assert run(["bootstrap", ".", "-n", "lab"]) == 1
    assert f"use file://{tmp_path}/repo with --allow-file-url" in capsys.readouterr().err
