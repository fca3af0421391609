"""Which cluster and namespace a command uses in a checkout that `onboard` set up."""

import os

import click
import pytest
import yaml
from click.testing import CliRunner

from gitops_ctl.cli.connection import ClusterTarget, cluster_options, load_cluster_config, run_async
from gitops_ctl.cli.installation import guess_system
from gitops_ctl.cli.onboard.system import choose_system
from gitops_ctl.cli.scheduling.importing import _pin_cluster
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, choose_cluster, record_checkout_cluster

OWN = "https://own.example.net"
STAGING = "https://staging.example.net"


@click.command()
@cluster_options
def show(target):
    config = run_async(load_cluster_config(target))
    click.get_current_context().obj.extend((config.host, target.namespace))


def write_contexts(file, servers, *, current, authority=None):
    """Write a kubeconfig with a context for each item of `servers`. The token is the name of the file."""
    trust = {"certificate-authority-data": authority} if authority else {}
    config = {
        "current-context": current,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}} for name in servers],
        "clusters": [{"name": name, "cluster": {"server": server, **trust}} for name, server in servers.items()],
        "users": [{"name": name, "user": {"token": file.name}} for name in servers],
    }
    file.write_text(yaml.safe_dump(config))
    return file


def write_kubeconfig(file, name):
    file.parent.mkdir(parents=True, exist_ok=True)
    return write_contexts(file, {"main": f"https://{name}.example.net"}, current="main")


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


@pytest.mark.ci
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


@pytest.fixture
def switched(recorded_kubeconfig, tmp_path, monkeypatch):
    """The recorded file, which KUBECONFIG names too, after `kubectl config use-context staging`."""
    file = write_contexts(tmp_path / "shared", {"own": OWN, "staging": STAGING}, current="staging")
    record_checkout_cluster(tmp_path / "checkout", CheckoutCluster(file, "own", "network"))
    monkeypatch.setenv("KUBECONFIG", str(file))
    return file


def reach(*arguments):
    """Return the host and namespace of a command, and whether it warns."""
    seen = []
    result = CliRunner().invoke(show, arguments, obj=seen, catch_exceptions=False)
    return *seen, bool(result.stderr)


def test_the_current_context_of_kubeconfig_does_not_redirect_a_command(switched):
    assert reach() == (OWN, "network", False)


@pytest.mark.ci
def test_an_option_wins_but_the_recorded_file_keeps_its_context(switched, monkeypatch):
    assert reach("--context", "staging") == (STAGING, "", False)
    assert reach("--kubeconfig", str(switched), "--context", "staging") == (STAGING, "", False)
    assert reach("--kubeconfig", "../../other") == ("https://other.example.net", "", False)
    assert reach("--kubeconfig", str(switched)) == (OWN, "", False)
    monkeypatch.delenv("KUBECONFIG")
    assert reach("--context", "staging") == (STAGING, "", False)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("servers", "expected"),
    [
        pytest.param({"ci": STAGING}, (STAGING, "", True), id="a script without the context"),
        pytest.param({"ci": STAGING, "renamed": OWN}, (OWN, "network", False), id="the cluster under another name"),
        pytest.param({"ci": STAGING, "own": STAGING}, (OWN, "network", True), id="another cluster under the name"),
    ],
)
def test_another_kubeconfig_is_searched_for_the_cluster(switched, tmp_path, monkeypatch, servers, expected):
    monkeypatch.setenv("KUBECONFIG", str(write_contexts(tmp_path / "script", servers, current="ci")))
    assert reach() == expected


@pytest.mark.ci
def test_a_list_of_files_reaches_a_local_system_whose_record_names_no_context(
    recorded_kubeconfig, tmp_path, monkeypatch
):
    first = write_contexts(tmp_path / "first", {"staging": STAGING}, current="staging")
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join(map(str, (first, tmp_path / "absent", recorded_kubeconfig))))
    assert reach() == ("https://recorded.example.net", "network", False)


@pytest.mark.ci
def test_a_copied_checkout_finds_its_context_by_name(switched, tmp_path, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", str(switched.rename(tmp_path / "moved")))
    assert reach() == (OWN, "network", False)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("server", "is_own"), [("https://alias.example.net/c-1", True), ("https://gateway.example.net/c-2", False)]
)
def test_a_colleague_keeps_their_login_under_another_host_name(switched, tmp_path, monkeypatch, server, is_own):
    write_contexts(switched, {"own": "https://gateway.example.net/c-1"}, current="own", authority="Y2E=")
    colleague = write_contexts(tmp_path / "noc", {"own": server}, current="own", authority="Y2E=")
    monkeypatch.setenv("KUBECONFIG", str(colleague))
    choice = choose_cluster(tmp_path / "checkout", None, None)
    assert (choice.kubeconfig, choice.context) == (None if is_own else switched, "own")


@pytest.mark.ci
def test_the_imports_onboard_and_the_history_follow_the_same_rule(switched, tmp_path, monkeypatch):
    checkout = tmp_path / "checkout"
    assert _pin_cluster(ClusterTarget(None, None, ""), checkout).context == "own"
    assert choose_system(checkout, kubeconfig=switched, context=None).context == "own"
    assert choose_system(checkout, kubeconfig=switched, context="staging").context == "staging"

    (tmp_path / "elsewhere").mkdir()
    copy = write_contexts(tmp_path / "elsewhere/copy", {"own": OWN}, current="own")
    monkeypatch.setenv("KUBECONFIG", str(copy))
    assert guess_system(checkout, None).path == switched.parent
