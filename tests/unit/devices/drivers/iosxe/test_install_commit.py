"""An observation settles an install commit, whatever happens to its reply."""

from types import SimpleNamespace

import pytest

from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.devices.access.operational.install import CommitState, observe_commit
from gitops_ctl.devices.access.outcome import CallAccepted, CallRejected, CallUnknown
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.drivers.iosxe.upgrade import send_commit
from gitops_ctl.lab.simulators.iosxe.state import AUTO_ABORT_S, activate, new_device
from tests.doubles.netconf import DirectNetconf, MemoryDevice

OLD, NEW = "17.18.02.0.4112.1766116039", "17.18.03.0.5496.1776157760"
ENDPOINT = SimpleNamespace(name="FOC1234")
FAULTS = [
    ({"kind": "none"}, CallAccepted, 1, CommitState.DONE),
    ({"kind": "drop-before"}, CallUnknown, 0, CommitState.NEEDED),
    ({"kind": "drop-after"}, CallUnknown, 1, CommitState.DONE),
    ({"kind": "silent"}, CallUnknown, 0, CommitState.NEEDED),
    ({"kind": "late", "seconds": 600}, CallUnknown, 1, CommitState.DONE),
    ({"kind": "empty"}, CallUnknown, 1, CommitState.DONE),
    ({"kind": "wrong-id"}, CallUnknown, 1, CommitState.DONE),
    ({"kind": "error", "errors": [{"tag": "operation-failed", "message": "no"}]}, CallRejected, 0, CommitState.NEEDED),
    ({"kind": "slow", "seconds": 3600}, CallAccepted, 1, CommitState.BUSY),
]


@pytest.fixture
def clock():
    return [1_000_000.0]


@pytest.fixture
def switch(clock):
    """Runs an activated version, and will leave it in two hours."""
    state = new_device("FOC1234")
    state["packages"].append({"version": NEW, "state": "added", "file": "", "addedAt": 0})
    activate(state, NEW, now=clock[0])
    return MemoryDevice(state, now=lambda: clock[0])


async def look(switch) -> CommitState:
    async with DirectNetconf({"FOC1234": switch}).session(ENDPOINT) as session:
        return observe_commit(await queries.read_install_state(session), version="17.18.03").state


async def commit(switch):
    async with DirectNetconf({"FOC1234": switch}).session(ENDPOINT) as session:
        return await send_commit(session, operation_id="marker-1")


@pytest.mark.parametrize(("fault", "outcome", "sent", "then"), FAULTS, ids=[case[0]["kind"] for case in FAULTS])
class TestEachFault:
    async def test_D06_an_observation_settles_it_and_nothing_is_sent_again(self, switch, fault, outcome, sent, then):
        switch.fault(on="install-commit", **fault)
        assert isinstance(await commit(switch), outcome)
        assert await look(switch) is then
        assert len(switch.read()["commits"]) == sent

    async def test_after_the_timer_it_is_either_kept_or_left(self, switch, clock, fault, outcome, sent, then):
        switch.fault(on="install-commit", **fault)
        await commit(switch)
        clock[0] += AUTO_ABORT_S
        device = switch.read()
        kept = then is not CommitState.NEEDED
        assert (device["running"], device["committed"]) == ((NEW, NEW) if kept else (OLD, OLD))
        assert await look(switch) is (CommitState.DONE if kept else CommitState.OTHER_VERSION)


async def test_a_slow_commit_is_busy_until_it_is_done(switch, clock):
    switch.fault("slow", on="install-commit", seconds=60)
    await commit(switch)
    assert await look(switch) is CommitState.BUSY
    clock[0] += 60
    assert await look(switch) is CommitState.DONE


async def test_a_busy_install_manager_refuses_and_says_so(switch):
    with switch.change() as device:
        device["operation"] = {"kind": "add", "by": "somebody", "startedAt": 0}
    result = await commit(switch)
    assert isinstance(result, CallRejected)
    assert (result.kind, "in progress" in result.message) == ("in-use", True)
    assert await look(switch) is CommitState.BUSY


async def test_a_partial_observation_concludes_nothing(switch):
    switch.fault("omit", on="get", subtree="install-oper-data")
    assert await look(switch) is CommitState.UNKNOWN


async def test_without_a_session_nothing_was_sent(switch):
    async with DirectNetconf({"FOC1234": switch}).session(ENDPOINT) as session:
        switch.fault("drop-before", on="get")
        with pytest.raises(ReplyLost):
            await queries.read_install_state(session)
        with pytest.raises(Unavailable):
            await send_commit(session, operation_id="marker-1")
    assert switch.read()["commits"] == []


async def test_the_request_carries_the_id_of_its_marker(switch):
    await commit(switch)
    assert [entry["uuid"] for entry in switch.read()["commits"]] == ["marker-1"]
