"""Which cluster and namespace a command uses in a checkout that `onboard` set up."""

import click
import pytest
import yaml
from click.testing import CliRunner

from gitops_ctl.cli.connection import cluster_options, load_cluster_config, run_async
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, record_checkout_cluster

pytestmark = pytest.mark.ci


@click.command()
@cluster_options
def show(target):
    config = run_async(load_cluster_config(target))
    click.get_current_context().obj.extend((config.host, target.namespace))


def write_kubeconfig(file, name):
    file.parent.mkdir(parents=True, exist_ok=True)
    config = {
        "current-context": "main",
        "contexts": [{"name": "main", "context": {"cluster": "main", "user": "main"}}],
        "clusters": [{"name": "main", "cluster": {"server": f"https://{name}.example.net"}}],
        "users": [{"name": "main", "user": {"token": "not-used"}}],
    }
    file.write_text(yaml.safe_dump(config))
    return file


@pytest.fixture
def recorded_kubeconfig(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KUBECONFIG", raising=False)
    write_kubeconfig(tmp_path / ".kube/config", "home")
    write_kubeconfig(tmp_path / "other", "other")
    (tmp_path / "checkout/data").mkdir(parents=True)
    run_git("init", "--quiet", directory=tmp_path / "checkout")
    file = write_kubeconfig(tmp_path / "recorded", "recorded")
    record_checkout_cluster(tmp_path / "checkout", CheckoutCluster(file, "", "network"))
    monkeypatch.chdir(tmp_path / "checkout/data")
    return file


@pytest.mark.parametrize(
    ("arguments", "environment", "cluster", "namespace"),
    [
        ([], {}, "recorded", "network"),
        (["-n", ""], {}, "recorded", ""),
        (["--kubeconfig", "../../other"], {}, "other", ""),
        (["--context", "main"], {}, "home", ""),
        ([], {"KUBECONFIG": "../../other"}, "other", ""),
    ],
)
def test_the_record_applies_unless_the_user_names_a_cluster(
    recorded_kubeconfig, arguments, environment, cluster, namespace
):
    seen = []
    CliRunner().invoke(show, arguments, obj=seen, env=environment, catch_exceptions=False)
    assert seen == [f"https://{cluster}.example.net", namespace]


def test_outside_of_the_checkout_nothing_changes(recorded_kubeconfig, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    seen = []
    CliRunner().invoke(show, obj=seen, catch_exceptions=False)
    assert seen == ["https://home.example.net", ""]


def test_no_other_cluster_replaces_one_that_is_gone(recorded_kubeconfig):
    recorded_kubeconfig.unlink()
    assert CliRunner().invoke(show, obj=[]).exception.code is ErrorCode.CLUSTER_UNREACHABLE
