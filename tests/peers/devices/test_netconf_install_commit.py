"""The install commit over a real session. The unit tests cover the other faults."""

import asyncio
import time
from dataclasses import replace

import pytest

from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.operational.install import CommitState, observe_commit
from gitops_ctl.devices.access.outcome import CallAccepted, CallUnknown
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.drivers.iosxe.upgrade import send_commit
from gitops_ctl.lab.simulators.iosxe.state import activate, new_device
from tests.support.devices.access.netconf_device import QUICK, NetconfDevice

pytestmark = [pytest.mark.peers, pytest.mark.slow]
NEW = "17.18.03.0.5496.1776157760"


@pytest.fixture(scope="module")
def shared_device(tmp_path_factory):
    with NetconfDevice(tmp_path_factory.mktemp("device")) as device:
        yield device


@pytest.fixture
def device(shared_device):
    """A switch that runs an activated version and will leave it in two hours."""
    state = new_device("FOC1234")
    state["packages"].append({"version": NEW, "state": "added", "file": "", "addedAt": 0})
    activate(state, NEW, now=time.time())
    shared_device.renew(state)
    return shared_device


async def look(device) -> CommitState:
    """With a session of its own, as after every lost reply."""
    async with NetconfClient(limits=QUICK).session(device.endpoint()) as session:
        return observe_commit(await queries.read_install_state(session), version="17.18.03").state


async def commit(device, *, timeout_s: float = 30):
    async with NetconfClient(limits=QUICK).session(device.endpoint()) as session:
        return await send_commit(session, operation_id="marker-1", timeout_s=timeout_s)


async def test_a_commit_keeps_the_version_and_stops_the_timer(device):
    async with NetconfClient(limits=QUICK).session(device.endpoint()) as session:
        assert observe_commit(await queries.read_install_state(session), version=NEW).state is CommitState.NEEDED
        assert await send_commit(session, operation_id="marker-1") == CallAccepted()
        assert observe_commit(await queries.read_install_state(session), version=NEW).state is CommitState.DONE
    assert [entry["uuid"] for entry in device.commits] == ["marker-1"]


@pytest.mark.parametrize(
    ("fault", "outcome", "sent", "then"),
    [
        ({"kind": "drop-before"}, CallUnknown, 0, CommitState.NEEDED),
        ({"kind": "drop-after"}, CallUnknown, 1, CommitState.DONE),
        ({"kind": "silent"}, CallUnknown, 0, CommitState.NEEDED),
    ],
    ids=lambda value: value["kind"] if isinstance(value, dict) else None,
)
async def test_D06_whatever_becomes_of_the_reply_an_observation_settles_it_and_nothing_is_sent_again(
    device, fault, outcome, sent, then
):
    device.fault(on="install-commit", **fault)
    result = await commit(device, timeout_s=1 if fault["kind"] == "silent" else 30)
    assert isinstance(result, outcome)
    assert await look(device) is then
    assert len(device.commits) == sent


async def test_a_worker_that_is_cancelled_while_it_waits_leaves_at_most_one_commit(device):
    device.fault("late", on="install-commit", seconds=0.5)
    limits = replace(QUICK, close_s=2)
    async with NetconfClient(limits=limits).session(device.endpoint()) as session:
        task = asyncio.create_task(send_commit(session, operation_id="marker-1"))
        await asyncio.sleep(0)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
    assert await look(device) in (CommitState.NEEDED, CommitState.DONE)
    assert len(device.commits) <= 1
