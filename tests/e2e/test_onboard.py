"""`onboard` into the cluster of --kubeconfig, which reads a remote repository, and further runs without options."""

import json

import pytest

from gitops_ctl.cli.connection import ClusterTarget, connect, run_async
from gitops_ctl.cli.kinds import GIT_SOURCE
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, ListedSwitches, become_new_user

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(300)]


@pytest.fixture
def kubeconfig(tmp_path):
    directory = tmp_path / "cluster"
    try:
        assert run(["up", "--devices", "campus", "--directory", str(directory)]) == 0
        yield directory / "admin.kubeconfig"
    finally:
        run(["down", "--purge", "--directory", str(directory)])


async def fetch_root(kubeconfig):
    async with connect(ClusterTarget(kubeconfig, None, "")) as client:
        return (await client.get(GIT_SOURCE.path("campus", "main")))["spec"]["trust"]["root"]["commit"]


def read_differences(done):
    assert done.code == 0, done.out + done.err
    return {device["name"]: device["differences"] for device in json.loads(done.out)["devices"]}


def test_a_cluster_compares_the_devices_of_two_runs_and_keeps_its_root(kubeconfig, tmp_path, monkeypatch, capsys):
    checkout, remote = NacCheckout(become_new_user(tmp_path, monkeypatch), capsys), tmp_path / "remote.git"
    run_git("init", "--quiet", "--bare", str(remote), directory=tmp_path)
    script = ("onboard", "--yes", "-o", "json")
    cluster = ("--kubeconfig", str(kubeconfig), "--url", remote.as_uri(), "-n", "campus")
    capsys.readouterr()
    with SwitchServer(password=PASSWORD) as server:
        switches = ListedSwitches(server)
        first = switches.add("sw1")
        assert read_differences(checkout.run(*script, *cluster, "-u", server.username, first)) == {"sw1": 0}
        root = run_git("rev-parse", "main", directory=remote)
        assert run_git("grep", "-l", "gitops-ctl.dev/node: WhenNeeded", "main", directory=remote).count("sw1") == 1

        router = f"r1=127.0.0.1:{server.add(SimulatedRouter('r1')).port}"
        switches.by_name["sw1"].edit("<hostname>by-hand</hostname>")
        done = checkout.run(*script, "-u", server.username, first, switches.add("sw2", release="17.12"), router)
        assert read_differences(done) == {"sw1": 1, "sw2": 0, "r1": 0}
        assert checkout.run("nac", "diff", "--observed").code == 2
        assert run_async(fetch_root(kubeconfig)) == root
        assert switches.list_requests() - {"create-subscription"} == {"get-config", "get", "close-session"}

    with SwitchServer(password=PASSWORD) as impostor:
        impostor.add(SimulatedSwitch("sw1"), port=int(first.rpartition(":")[2]))
        assert ErrorCode.DEVICE_HOST_KEY_REFUSED.label in checkout.run(*script).err
