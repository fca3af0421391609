"""Password logins choose a method that works, and send a wrong password once."""

from contextlib import nullcontext
from dataclasses import replace

import paramiko
import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.lab.simulators.iosxe import server
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch

BOTH, PROMPT = "keyboard-interactive,password", "keyboard-interactive"


@pytest.mark.parametrize(
    ("methods", "prompts", "password", "sent", "is_admitted"),
    [
        pytest.param(BOTH, ["Password: "], "right", ["Password: "], True, id="the prompt is preferred"),
        pytest.param("password", [], "right", ["password"], True, id="no prompt"),
        pytest.param(BOTH, [], "right", ["password"], True, id="a prompt is listed but not given"),
        pytest.param(PROMPT, ["Kennwort: "], "right", ["Kennwort: "], True, id="another language"),
        pytest.param(BOTH, ["Token: "], "right", ["password"], True, id="a token prompt gets no password"),
        pytest.param(BOTH, ["Password: ", "Token: "], "right", ["Password: ", "password"], True, id="then a token"),
        pytest.param(PROMPT, ["Password: ", "Token: "], "right", ["Password: "], False, id="a token is required"),
        pytest.param(BOTH, ["Password: "], "wrong", ["Password: "], False, id="wrong"),
        pytest.param(BOTH, ["Password: "] * 3, "wrong", ["Password: "], False, id="wrong, and asked again"),
        pytest.param(BOTH, ["Password: ", "New password: "], "right", ["Password: "], False, id="expired"),
        pytest.param("publickey", [], "right", [], False, id="keys only"),
    ],
)
async def test_the_password_is_sent_only_where_it_can_work(monkeypatch, methods, prompts, password, sent, is_admitted):
    received, asked = [], []

    class Login(server._Login):
        def get_allowed_auths(self, username):
            return methods

        def check_auth_password(self, username, password):
            received.append("password")
            return super().check_auth_password(username, password)

        def check_auth_interactive(self, username, submethods):
            if len(asked) == len(prompts):
                return paramiko.AUTH_FAILED
            asked.append(prompts[len(asked)])
            return paramiko.InteractiveQuery("", "", (asked[-1], False))

        def check_auth_interactive_response(self, responses):
            received.append(asked[-1])
            is_right = responses == ["right"] and len(asked) == len(prompts)
            return paramiko.AUTH_SUCCESSFUL if is_right else self.check_auth_interactive("", "")

    monkeypatch.setattr(server, "_Login", Login)
    with server.SwitchServer(password="right") as switches:
        endpoint = switches.add(SimulatedSwitch("core"))
        with nullcontext() if is_admitted else pytest.raises(BlockedError) as raised:
            async with NetconfClient().session(replace(endpoint, login=replace(endpoint.login, password=password))):
                pass
    assert received == sent
    assert raised is None or raised.value.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED
