"""`onboard` turns packed storage on for a new installation with much data, and for no other."""

import pytest

from gitops_ctl.cli.onboard import system
from gitops_ctl.cli.onboard.onboarding import Onboarding
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.state import SystemDirectory, SystemState, default_directory
from gitops_ctl.workflows.doctor import packing
from gitops_ctl.workflows.onboarding.installation import LiveState
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, ListedSwitches, become_new_user

pytestmark = pytest.mark.ci


class LocalSystem:
    """Records the starts and stops that `onboard` asks for."""

    def __init__(self, checkout, switch):
        self._checkout = checkout
        self._switch = switch
        self.directory = SystemDirectory(default_directory())
        self.live = LiveState()
        self.state = None
        self.calls = []

    async def bring_up(self, request, **_):
        self.calls.append("packed" if request.packed_storage else "plain")

    async def take_down(self, *_, **__):
        self.calls.append("down")

    async def fetch_state(self, _tenant):
        return self.live

    def set_running(self, *, packed_storage):
        SystemOptions(devices="network", packed_storage=packed_storage).save(self.directory)
        self.state = SystemState("processes", "https://127.0.0.1:1", "", "v1", 1, {}, devices="network")

    def onboard(self):
        """Return True if the command says that it turns packed storage on."""
        return "packed storage" in self._checkout.run("onboard", "--yes", "--username", "automation", self._switch).err


@pytest.fixture
def local(tmp_path, monkeypatch, capsys):
    async def skip(*_):
        pass

    checkout = NacCheckout(become_new_user(tmp_path, monkeypatch), capsys)
    with SwitchServer(password=PASSWORD) as server:
        local = LocalSystem(checkout, ListedSwitches(server).add("sw1"))
        monkeypatch.setattr(system, "bring_up", local.bring_up)
        monkeypatch.setattr(system, "take_down", local.take_down)
        monkeypatch.setattr(TargetSystem, "fetch_state", local.fetch_state)
        monkeypatch.setattr(TargetSystem, "get_running_state", lambda _: local.state)
        monkeypatch.setattr(Onboarding, "_compare", skip)
        monkeypatch.setattr(packing, "MUCH_DATA_BYTES", 100)
        yield local


def test_a_new_system_starts_packed_says_so_and_remembers_it(local):
    assert local.onboard()
    assert (local.calls, SystemOptions.load(local.directory).packed_storage) == (["packed"], True)


def test_a_running_system_without_devices_is_restarted_for_it(local):
    local.set_running(packed_storage=None)

    assert local.onboard()
    assert local.calls == ["down", "packed"]


def test_little_data_stays_plain(local, monkeypatch):
    monkeypatch.setattr(packing, "MUCH_DATA_BYTES", 10_000)

    assert not local.onboard()
    assert local.calls == ["plain"]


@pytest.mark.parametrize(
    ("setting", "secrets"),
    [pytest.param(False, {}, id="turned off"), pytest.param(None, {"login": {}}, id="in use")],
)
def test_an_existing_system_keeps_its_setting(local, setting, secrets):
    local.set_running(packed_storage=setting)
    local.live = LiveState(secrets=secrets)

    assert not local.onboard()
    assert (local.calls, SystemOptions.load(local.directory).packed_storage) == (["plain"], setting)
