"""A rehearsal of an onboarded repository. The switches of this process stand for the real ones."""

import json
from pathlib import Path

import pytest

from gitops_ctl.cli.onboard.onboarding import Onboarding
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.server.programs.cache import get_programs_cache
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, ListedSwitches, become_new_user

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]


def succeed(checkout, *arguments):
    done = checkout.run(*arguments)
    assert done.code == 0, done.out + done.err
    return done.out


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    """The repository of two switches, without the system that would compare them."""

    async def skip(*_):
        pass

    monkeypatch.setenv("XDG_CACHE_HOME", str(get_programs_cache().parents[1]))  # HOME changes
    checkout = NacCheckout(become_new_user(tmp_path, monkeypatch), capsys)
    monkeypatch.setattr(TargetSystem, "start", skip)
    monkeypatch.setattr(Onboarding, "_compare", skip)
    with SwitchServer(password=PASSWORD) as server:
        switches = ListedSwitches(server)
        checkout.run(
            "onboard", "--yes", "-u", server.username, switches.add("sw1"), switches.add("sw2", release="17.12")
        )
        for switch in switches.by_name.values():
            switch.is_reachable = lambda switch=switch: switch.requests.append("connect")
            switch.requests.clear()
        yield checkout, switches
        checkout.run("lab", "stop")


def test_a_rehearsed_commit_reaches_only_the_lab_and_can_be_kept(network, tmp_path, monkeypatch, capsys):
    (own, real), home = network, Path.cwd()
    before = run_git("rev-parse", "HEAD", directory=home)

    lab = json.loads(succeed(own, "lab", "-o", "json"))

    assert [(item["serial"], item["release"]) for item in lab["switches"]] == [
        ("FOC-sw1", "17.18"),
        ("FOC-sw2", "17.12"),
    ]
    path = Path(lab["checkout"])
    clone, data = NacCheckout(path, capsys), path / "data/global.nac.yaml"
    monkeypatch.chdir(path)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "real.kubeconfig"))
    data.write_text(data.read_text().replace("name: users", "name: staff"))
    succeed(clone, "commit", "--yes", "-m", "Rename VLAN 10", "--enforce")
    succeed(clone, "follow")
    assert " name staff" in succeed(clone, "lab", "show", "sw2", "-o", "cli")
    assert ErrorCode.USAGE.label in clone.run("onboard", "--yes").err
    assert real.list_requests() == set()
    assert run_git("remote", directory=path) == ""

    monkeypatch.chdir(home)
    assert run_git("rev-parse", "HEAD", directory=home) == before
    assert ErrorCode.USAGE.label in own.run("lab").err, "a new rehearsal would drop the commit"
    run_git("pull", "--quiet", "--ff-only", str(path), directory=home)
    succeed(own, "verify", f"{before}..HEAD")
    assert "inventory" not in run_git("diff", "--name-only", before, directory=home)
