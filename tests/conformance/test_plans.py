"""Ownership, comparison and edits on netconfd."""

import pytest

from tests.support.devices.config.plans import ManagedDevice, PlanCases


@pytest.fixture
def device(netconfd):
    return ManagedDevice(netconfd)


class TestOnNetconfd(PlanCases):
    pass
