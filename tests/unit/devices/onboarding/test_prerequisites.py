"""The command that a switch lacks is told from the kind of its error, whatever the text."""

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf.reply import NetconfRefused, RpcError, SubsystemRejected
from gitops_ctl.devices.onboarding.model import OnboardedDevice
from gitops_ctl.devices.onboarding.prerequisites import list_missing_commands


@pytest.mark.parametrize(
    ("error", "commands"),
    [
        (SubsystemRejected("no"), ["netconf-yang"]),
        (
            NetconfRefused((RpcError("protocol", "access-denied", "error", "", ""),)),
            ["aaa authorization exec default local"],
        ),
        (Unavailable("the banner says: Connection refused, access-denied"), []),
    ],
)
def test_the_kind_of_the_error_decides(error, commands):
    assert list_missing_commands(OnboardedDevice(None, error=error)) == commands
