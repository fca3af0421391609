"""The switch in memory answers as the one behind sshd does."""

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.outcome import CallUnknown
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.drivers.iosxe.upgrade import send_commit
from gitops_ctl.lab.simulators.iosxe.state import activate, new_device
from tests.doubles.netconf import DirectNetconf, MemoryDevice
from tests.support.devices.access.netconf_device import QUICK, NetconfDevice

pytestmark = [pytest.mark.peers, pytest.mark.slow]
NEW = "17.18.03.0.5496.1776157760"
READS = (
    queries.read_connectivity,
    queries.read_install_state,
    queries.read_platform_info,
    queries.read_hosted_apps,
    queries.read_saved_configuration,
)
FAULTS = (
    {"kind": "empty", "on": "install-commit"},
    {"kind": "partial", "on": "get", "list": "interface", "leaf": "oper-status"},
    {"kind": "error", "on": "install-commit", "errors": [{"tag": "in-use", "message": "no"}]},
    {"kind": "omit", "on": "get", "subtree": "interfaces"},
    {"kind": "drop-after", "on": "install-commit"},
)


@pytest.fixture(scope="module")
def real_device(tmp_path_factory):
    with NetconfDevice(tmp_path_factory.mktemp("device")) as device:
        yield device


def a_switch() -> dict:
    state = new_device("FOC1234", supervisors=2)
    state["packages"].append({"version": NEW, "state": "added", "file": "flash:new.bin", "addedAt": 0})
    state["lldp"] = [{"id": "access-1.example.net", "interface": "TenGigabitEthernet1/1/1", "state": "discovered"}]
    state["apps"] = [{"name": "edge", "configured": True, "state": "RUNNING"}]
    activate(state, NEW, now=2_000_000_000)
    return state


async def everything(session, switch) -> list[object]:
    """What a worker sees: readings, and what became of commits under each fault."""
    result: list[object] = [await read(session) for read in READS]
    for fault in FAULTS:
        switch.fault(**fault)
        try:
            if fault["on"] == "get":
                result.append(await queries.read_connectivity(session))
            else:
                result.append(type(await send_commit(session, operation_id="m")))
        except GitopsError as error:
            result.append((type(error), error.code))
    return result


async def test_both_give_the_same_readings_and_outcomes(real_device):
    memory = MemoryDevice(a_switch())
    async with DirectNetconf({"FOC1234": memory}).session(real_device.endpoint()) as session:
        direct = await everything(session, memory)
    real_device.renew(a_switch())
    async with NetconfClient(limits=QUICK).session(real_device.endpoint()) as session:
        behind_sshd = await everything(session, real_device)
    assert direct == behind_sshd
    assert behind_sshd[len(READS) :].count(CallUnknown) == 2
    assert len(memory.read()["commits"]) == len(real_device.commits)
