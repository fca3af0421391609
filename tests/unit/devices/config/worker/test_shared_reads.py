"""Checks share the reads of a neighbor, on virtual time."""

import asyncio
from collections import Counter
from contextlib import asynccontextmanager, contextmanager

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf.device_sessions import URGENT_WAIT_S
from gitops_ctl.devices.config.worker.network_check.shared_reads import SharedReads
from tests.support.devices.config.network import UPLINK, an_interface, list_gaps
from tests.support.devices.config.worker import DEVICE, open_session, run_with_worker
from tests.support.simulation.loop import run_virtually

ROUTING = {"system": {"ip_routing": True}}
PORT = "GigabitEthernet1/0/1"


@pytest.mark.parametrize(("cancelled", "expected"), [(None, [0, 10, 10, 20]), (1, [0, 12, 12])])
def test_a_read_serves_only_the_checks_that_asked_before_it_began(cancelled, expected):
    async def main():
        now = asyncio.get_running_loop().time
        start_s = now()
        reads = SharedReads()

        async def read():
            began_s = now() - start_s
            await asyncio.sleep(10)
            return round(began_s)

        async def ask(at_s):
            await asyncio.sleep(at_s)
            return await reads.run("dist-1", read)

        checks = [asyncio.create_task(ask(at_s)) for at_s in (0, 1, 9, 11)]
        await asyncio.sleep(12)
        if cancelled:
            checks.pop(cancelled).cancel()
        return await asyncio.gather(*checks)

    assert run_virtually(main()) == expected


class SessionCounts:
    def __init__(self):
        self.logins = Counter()
        self.open = Counter()
        self.peak = 0

    @contextmanager
    def open_session(self, device, *arguments):
        self.logins[device.name] += 1
        self.open[device.name] += 1
        self.peak = max(self.peak, *self.open.values())
        try:
            with open_session(device, *arguments) as session:
                yield session
        finally:
            self.open[device.name] -= 1


async def declare_star(rig, names):
    """Cable these switches to that of the rig, and declare a change for each, without its grant."""
    counts = SessionCounts()
    rig.open_session = counts.open_session
    rig.switch.operational["cdp"] = [
        {"id": name, "interface": f"GigabitEthernet1/0/{port}"} for port, name in enumerate(names, 1)
    ]
    for name in names:
        switch = await rig.add_switch(name)
        switch.operational["cdp"] = [{"id": DEVICE, "interface": UPLINK}]
        await rig.declare(ROUTING, name=name, deviceRef={"name": name}, checks={"mode": "undo"}, grant=False)
    await rig.clock.sleep(15)
    return counts


async def write(rig, name):
    await rig.grant(name=name)
    status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), name=name, within_s=100)
    return status["outcome"]["result"]


def test_a_neighbor_that_stops_accepting_logins_between_two_changes_does_not_undo_the_second(tmp_path):
    async def scenario(rig):
        await declare_star(rig, ["a", "b"])
        assert await write(rig, "a") == "Applied"

        rig.switch.admit_connection = lambda: False
        assert await write(rig, "b") == "Applied"
        assert list_gaps(await rig.read_status("b")) == {"NoAnswer": [DEVICE]}

    run_with_worker(tmp_path, scenario)


def test_one_read_that_times_out_undoes_none_of_the_changes_that_shared_it(tmp_path):
    async def scenario(rig):
        await declare_star(rig, "abc")
        for name in "abc":
            await rig.grant(name=name)
        await rig.wait_for_reason("Checking", name="c")
        session = rig.session
        waits_s = iter([75])

        @asynccontextmanager
        async def time_out_once(endpoint):
            if endpoint.name == DEVICE and (wait_s := next(waits_s, 0)):
                await rig.clock.sleep(wait_s)
                raise Unavailable("timed out")
            async with session(endpoint) as opened:
                yield opened

        rig.session = time_out_once
        assert [await write(rig, name) for name in "abc"] == ["Applied"] * 3
        assert next(waits_s, None) is None

    run_with_worker(tmp_path, scenario)


def test_a_shutdown_on_a_neighbor_is_seen_although_another_read_of_it_comes_first(tmp_path):
    async def scenario(rig):
        await declare_star(rig, ["a", "b"])
        switch = rig.other_switches["a"]
        switch.operational["interfaces"] = [an_interface(UPLINK)]
        rig.switch.operational["interfaces"] = [an_interface(PORT)]
        await rig.grant(name="a")
        await rig.wait_for_reason("Checking", name="a")

        switch.operational |= {"cdp": [], "interfaces": [an_interface(UPLINK, "down")]}
        rig.switch.operational["interfaces"] = [an_interface(PORT, "shut")]

        delays = iter([119])

        def admit_connection():
            rig.delays["get"] = next(delays, 0)
            return True

        rig.switch.admit_connection = admit_connection
        await rig.grant(name="b")
        assert await write(rig, "a") == "Applied"

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize(("apart_s", "logins"), [(1, 4), (4, 6)])
def test_checks_that_are_due_close_together_share_the_login_after_their_changes(tmp_path, apart_s, logins):
    async def scenario(rig):
        counts = await declare_star(rig, "abc")
        for name in "abc":
            await rig.grant(name=name)
            await rig.clock.sleep(apart_s)

        assert [await write(rig, name) for name in "abc"] == ["Applied"] * 3
        assert counts.logins[DEVICE] == logins

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_neighbors_that_are_written_together_have_four_sessions_at_most(tmp_path):
    async def scenario(rig):
        names = ["a", "b", "c", "d"]
        counts = await declare_star(rig, names)
        await rig.declare(ROUTING, checks={"mode": "undo"}, grant=False)
        await rig.clock.sleep(15)
        rig.on_point = lambda _point: rig.delays.update(get=2)

        results = await asyncio.gather(*(write(rig, name) for name in (*names, DEVICE)))
        assert (set(results), counts.peak) == ({"Applied"}, 4)

    run_with_worker(tmp_path, scenario, history_sessions=10)


@pytest.mark.ci
def test_a_check_that_has_waited_for_its_turn_on_a_neighbor_still_retries_a_failed_login(tmp_path):
    async def scenario(rig):
        await declare_star(rig, ["a", "b"])
        await rig.grant(name="a")
        await rig.wait_for_reason("Checking", name="a")
        rig.switch.end_sessions()
        logins = []

        def admit_connection():
            """The first login is that of `b`, for a slow read. The second is that of `a`, and fails."""
            logins.append(rig.clock.boot_s())
            if len(logins) == 1:
                rig.delays["get"] = 50
            return len(logins) != 2

        rig.switch.admit_connection = admit_connection
        await rig.grant(name="b")
        assert await write(rig, "a") == "Applied"
        assert logins[1] - logins[0] >= URGENT_WAIT_S

    run_with_worker(tmp_path, scenario)


def test_a_read_that_hangs_gives_way_to_the_check_of_a_live_change_and_is_repeated(tmp_path):
    async def scenario(rig):
        await declare_star(rig, ["a", "b"])
        await rig.grant(name="a")
        await rig.wait_for_reason("Checking", name="a")
        rig.switch.end_sessions()
        delays = iter([119])

        def admit_connection():
            rig.delays["get"] = next(delays, 0)
            return True

        rig.switch.admit_connection = admit_connection
        await rig.grant(name="b")
        assert await write(rig, "a") == "Applied"

        # The check of `b` still covers the neighbor.
        await rig.wait_for_reason("Checking", name="b")
        rig.switch.admit_connection = lambda: False
        assert await write(rig, "b") == "RolledBack"

    run_with_worker(tmp_path, scenario)
