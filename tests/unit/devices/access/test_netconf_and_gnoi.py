"""NETCONF and gNOI agree on one switch's activation, timer, commit and rollback."""

from types import SimpleNamespace

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.operational.install import CommitState, observe_commit
from gitops_ctl.devices.access.operational.model import get_inventory_state
from gitops_ctl.devices.access.outcome import CallAccepted
from gitops_ctl.devices.access.preflight import find_quiescence_problem
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.drivers.iosxe.upgrade import send_commit
from gitops_ctl.lab.simulators.iosxe.state import AUTO_ABORT_S, new_device
from tests.doubles.gnoi import DirectGnoi, MemorySwitch
from tests.doubles.netconf import DirectNetconf

OLD, NEW = "17.18.02.0.4112.1766116039", "17.18.03.0.5496.1776157760"
TARGET = GnoiTarget("192.0.2.21", 9339)
ENDPOINT = SimpleNamespace(name="FOC1234")
REBOOT_S = 300


class SwitchHarness:
    """One switch, seen from both sides."""

    def __init__(self) -> None:
        self.now = 1_000_000.0
        self.switch = MemorySwitch(new_device("FOC1234", version=OLD), now=lambda: self.now, rebootS=REBOOT_S)
        with self.switch.change() as device:
            device["packages"].append({"version": NEW, "state": "added", "file": "", "addedAt": 0})

    def netconf(self):
        return DirectNetconf({"FOC1234": self.switch}).session(ENDPOINT)

    def gnoi(self):
        return DirectGnoi({str(TARGET): self.switch}).session(TARGET)

    async def activate(self) -> None:
        async with self.gnoi() as session:
            await session.activate(NEW, standby=False, no_reboot=False)

    async def quiescence(self) -> str:
        async with self.gnoi() as gnoi, self.netconf() as netconf:
            verified = (await gnoi.verify()).version
            return find_quiescence_problem(await queries.read_install_state(netconf), verified=verified)

    async def need(self) -> CommitState:
        async with self.netconf() as session:
            return observe_commit(await queries.read_install_state(session), version=NEW).state


@pytest.fixture
def harness():
    return SwitchHarness()


async def test_an_upgrade_from_quiescent_to_quiescent(harness):
    assert await harness.quiescence() == ""
    await harness.activate()
    for side in (harness.netconf, harness.gnoi):
        with pytest.raises(GitopsError):
            async with side():
                pass
    harness.now += REBOOT_S
    assert await harness.quiescence() == "the auto-abort timer is running"
    assert await harness.need() is CommitState.NEEDED
    async with harness.netconf() as session:
        assert await send_commit(session, operation_id="marker-1") == CallAccepted()
    assert await harness.need() is CommitState.DONE
    assert await harness.quiescence() == ""
    async with harness.netconf() as session:
        seen = await queries.read_install_state(session)
    assert get_inventory_state(seen, "17.18.03") == "ProvisionedCommitted"
    assert get_inventory_state(seen, "17.18.02") == "Present"


async def test_a_switch_that_was_not_committed_is_back_and_quiescent_without_another_call(harness):
    await harness.activate()
    harness.now += REBOOT_S
    assert await harness.need() is CommitState.NEEDED
    harness.now += AUTO_ABORT_S
    harness.switch.read()
    harness.now += REBOOT_S
    async with harness.gnoi() as session:
        assert (await session.verify()).version == OLD
    assert await harness.need() is CommitState.OTHER_VERSION
    assert await harness.quiescence() == ""
    assert len(harness.switch.read()["mutations"]) == 1
    assert harness.switch.read()["commits"] == []
