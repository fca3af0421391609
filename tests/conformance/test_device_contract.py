"""The tests of the simulator and of the transaction, against netconfd with Cisco's YANG."""

import pytest

from gitops_ctl.devices.drivers.model import TransactionMode
from tests.support.devices.config.device import RealDevice
from tests.unit.devices.config.worker.transaction.test_device_contract import (
    TestConfirmedCommit,
    TestEditing,
    TestLocks,
    TestNotifications,
)
from tests.unit.devices.config.worker.transaction.test_transaction_contract import TestTransaction

__all__ = ["TestConfirmedCommit", "TestEditing", "TestLocks", "TestNotifications", "TestTransaction"]

FIXTURES = {TransactionMode.CONFIRMED_COMMIT: "netconfd", TransactionMode.WRITABLE_RUNNING: "netconfd_running"}


@pytest.fixture
def make_device(request):
    return lambda mode=TransactionMode.CONFIRMED_COMMIT: RealDevice(request.getfixturevalue(FIXTURES[mode]), mode)
