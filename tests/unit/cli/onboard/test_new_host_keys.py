"""`--yes` trusts no new host key, so no password goes to whoever answers at an address."""

from dataclasses import replace

import click
import pytest

from gitops_ctl.cli.onboard.access import prepare_access
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.onboarding.lists.model import ListedDevice
from gitops_ctl.devices.onboarding.model import AccessOptions, OnboardedDevice
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.devices.config.onboarding import become_new_user

YES = AccessOptions(username="automation", confirmed=True)


@pytest.fixture
def server(tmp_path, monkeypatch):
    become_new_user(tmp_path, monkeypatch)
    with SwitchServer() as running:
        yield running


@pytest.fixture
def device(server):
    return OnboardedDevice(ListedDevice("sw1", server.address, server.add(SimulatedSwitch("sw1")).port, "", (), ""))


@pytest.mark.parametrize("options", [YES, replace(YES, is_replacement=True)], ids=["onboard", "replace"])
def test_a_script_gets_no_login_for_a_new_key_until_it_pins_it(server, device, options, tmp_path):
    with pytest.raises(Refused) as refused:
        prepare_access([device], options, {})
    assert (refused.value.code, device.endpoint) == (ErrorCode.HOST_KEYS_INVALID, None)

    (tmp_path / "keys").write_bytes(server.build_credentials()["known_hosts"])
    prepare_access([device], replace(options, known_hosts=tmp_path / "keys"), {})
    assert device.endpoint.login.username == "automation"


def test_a_script_gets_no_login_for_the_new_key_of_a_jump_host(device):
    with pytest.raises(Refused) as refused:
        prepare_access([device], replace(YES, jump_host=f"jump@127.0.0.1:{device.port}"), {})
    assert refused.value.code is ErrorCode.HOST_KEYS_INVALID


def test_a_terminal_is_asked_although_yes_is_given(device, monkeypatch):
    def decline(*_, **__):
        raise click.Abort

    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr(click, "confirm", decline)
    with pytest.raises(click.Abort):
        prepare_access([device], YES, {})
    assert device.endpoint is None
