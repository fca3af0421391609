"""Two stored passwords against a real SSH server, and the forms in which a device stores one."""

import asyncio
from dataclasses import replace

import pytest

from gitops_ctl.devices.access.credentials import LoginRejected, parse_login
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.passwords import encode_password, generate_salt, is_form_of
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.logins import AaaServer, DeviceLogins


@pytest.mark.slow
async def test_the_password_that_last_worked_goes_first_and_two_wrong_ones_are_not_both_sent_again():
    switch, accounts = SimulatedSwitch("sw"), AaaServer({"ops": "next"}, max_failures=9)
    login = parse_login({"username": b"ops", "password": b"present", "nextPassword": b"next\n"}, name="sw")

    async def log_in():
        async with NetconfClient().session(endpoint):
            pass

    with SwitchServer() as server:
        logins = server.logins["sw"] = DeviceLogins(switch, server=accounts)
        endpoint = replace(server.add(switch), login=login)
        await asyncio.gather(log_in(), log_in(), log_in())
        assert logins.rejections == 1

        accounts.passwords["ops"] = "neither"
        for rejections in (3, 4, 5):
            with pytest.raises(LoginRejected):
                await log_in()
            assert logins.rejections == rejections

    assert login.secrets == ("present", "next")


@pytest.mark.parametrize(
    ("encryption", "stored"),
    [
        # The examples of `username algorithm-type` in the Cisco IOS Security Command Reference
        ("9", "$9$nhEmQVczB7dqsO$X.HsgL6x1il0RxkOSSvyQYwucySCt7qFm4v7pqCxkKM"),
        ("8", "$8$dsYGNam3K1SIJO$7nv/35M/qr6t.dVc7UY9zrJDWRVqncHub1PE9UlMQFs"),
        ("7", "0822455d0a16"),
        ("0", "cisco"),
    ],
)
def test_a_password_is_recognized_in_the_form_of_a_real_device_and_in_our_own(encryption, stored):
    for value in (stored, encode_password("cisco", encryption, generate_salt())):
        assert (is_form_of(value, encryption, "cisco"), is_form_of(value, encryption, "Cisco")) == (True, False)
    assert not is_form_of(stored, "5", "cisco")
