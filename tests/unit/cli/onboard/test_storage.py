"""`onboard` turns packed storage on for a new installation with much data, and for no other."""

import pytest

from gitops_ctl.cli.onboard.onboarding import Onboarding
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.state import SystemDirectory, default_directory
from gitops_ctl.workflows.doctor import packing
from gitops_ctl.workflows.onboarding.installation import LiveState
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, ListedSwitches, become_new_user

pytestmark = pytest.mark.ci


@pytest.fixture
def announces(tmp_path, monkeypatch, capsys):
    """Return a function that onboards a switch, and tells whether the command says that it turns packed storage on."""

    async def skip(*_):
        pass

    def onboard(live, *options):
        async def fetch_state(*_):
            return live

        monkeypatch.setattr(TargetSystem, "fetch_state", fetch_state)
        done = checkout.run("onboard", "--yes", "--username", "automation", *options, switch)
        assert "This will:" in done.err
        return "packed storage" in done.err

    checkout = NacCheckout(become_new_user(tmp_path, monkeypatch), capsys)
    monkeypatch.setattr(TargetSystem, "start", skip)
    monkeypatch.setattr(TargetSystem, "has_stored_state", lambda _: True)
    monkeypatch.setattr(Onboarding, "_compare", skip)
    monkeypatch.setattr("gitops_ctl.cli.onboard.setup.push_branch", lambda *_: None)
    monkeypatch.setattr(packing, "MUCH_DATA_BYTES", 100)
    with SwitchServer(password=PASSWORD) as server:
        switch = ListedSwitches(server).add("sw1")
        yield onboard


@pytest.mark.parametrize(
    ("setting", "is_new", "expected"), [(None, True, True), (False, True, False), (None, False, False)]
)
def test_a_local_system_must_be_new_and_without_the_option(announces, setting, is_new, expected):
    SystemOptions(packed_storage=setting).save(SystemDirectory(default_directory()))

    assert announces(LiveState(is_new=is_new)) is expected


@pytest.mark.parametrize(
    ("is_unset", "is_new", "expected"), [(True, True, True), (False, True, False), (True, False, False)]
)
def test_so_must_a_server_or_a_cluster(announces, tmp_path, is_unset, is_new, expected):
    (tmp_path / "cluster").touch()
    cluster = ("--kubeconfig", str(tmp_path / "cluster"), "--context", "cluster")
    live = LiveState(has_workers=True, is_storage_unset=is_unset, is_new=is_new)

    assert announces(live, *cluster, "--url", "https://git.example.net/network.git") is expected


def test_little_data_stays_plain(announces, monkeypatch):
    monkeypatch.setattr(packing, "MUCH_DATA_BYTES", 10_000)

    assert not announces(LiveState())
