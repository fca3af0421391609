"""Simulated switches behind a real SSH server."""

import pytest

from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from tests.support.devices.config.device import SimulatedDevice


@pytest.fixture
def server():
    with SwitchServer(password="campus-west") as server:
        yield server


@pytest.fixture
def make_device(server):
    return lambda mode=TransactionMode.CONFIRMED_COMMIT: SimulatedDevice(server, mode)
