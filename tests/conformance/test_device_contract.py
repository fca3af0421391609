"""The tests of the simulator and of the transaction, against netconfd with Cisco's YANG."""

import pytest

from gitops_ctl.iosxe.worker.transaction_model import Mode
from tests.support.configurable_device import RealDevice
from tests.unit.iosxe.transaction.test_device_contract import TestConfirmedCommit, TestEditing, TestLocks
from tests.unit.iosxe.transaction.test_transaction_contract import TestTransaction

__all__ = ["TestConfirmedCommit", "TestEditing", "TestLocks", "TestTransaction"]

FIXTURES = {Mode.CONFIRMED_COMMIT: "netconfd", Mode.WRITABLE_RUNNING: "netconfd_running"}


@pytest.fixture
def make_device(request):
    return lambda mode=Mode.CONFIRMED_COMMIT: RealDevice(request.getfixturevalue(FIXTURES[mode]), mode)
