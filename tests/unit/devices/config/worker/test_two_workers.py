"""Network checks and logins where the rig's switch has one worker, and all other switches have another."""

import asyncio
from collections import Counter
from contextlib import asynccontextmanager
from datetime import timedelta

import pytest

from gitops_ctl.api.names import ACTIVITY_SECRET
from gitops_ctl.core.errors import Forbidden, Unavailable
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.config.worker.network_check.activity_record import EXPIRY_S
from gitops_ctl.devices.config.worker.network_check.live_writes import LiveWrite
from gitops_ctl.devices.config.worker.network_check.other_workers import OtherWorkers
from gitops_ctl.devices.model import identity
from gitops_ctl.lab.simulators.logins import AaaServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.access.accounts import RECORD, send_password
from tests.support.devices.config.worker import DEVICE, NAMESPACE, SECRETS, ConfigRig, build_vlans, run_with_worker
from tests.support.simulation.loop import LoopClock
from tests.unit.devices.config.worker import test_check_gaps as one_worker
from tests.unit.devices.config.worker.test_check_gaps import APPLIED, UNDONE, cable, cut_off, declare, finish, read_gaps

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def two_workers(monkeypatch):
    monkeypatch.setattr(ConfigRig, "workers", 2)
    monkeypatch.setattr(identity, "choose_worker", lambda name, total: 1 if name == DEVICE else 2)


@pytest.mark.parametrize(
    ("test", "arguments"),
    [
        pytest.param(
            one_worker.test_a_neighbor_that_the_device_no_longer_sees_must_still_answer, (), marks=pytest.mark.quick
        ),
        pytest.param(
            one_worker.test_a_write_that_waits_for_a_neighbor_says_so_and_has_sent_nothing, (), marks=pytest.mark.quick
        ),
        (one_worker.test_a_harmless_write_of_a_neighbor_neither_hides_its_outage_nor_is_blamed_for_it, (0,)),
        (one_worker.test_a_harmless_write_of_a_neighbor_neither_hides_its_outage_nor_is_blamed_for_it, (4,)),
        (one_worker.test_the_members_of_a_group_ask_each_other, ("undo", APPLIED)),
        (one_worker.test_the_members_of_a_group_ask_each_other, ("skip", UNDONE)),
        (one_worker.test_a_switch_that_is_no_neighbor_must_still_answer, ([(DEVICE, "a"), ("a", "far")], [], UNDONE)),
        (
            one_worker.test_a_switch_that_is_no_neighbor_must_still_answer,
            ([(DEVICE, "a"), ("a", "far")], ["a"], APPLIED),
        ),
        (one_worker.test_a_distant_outage_is_blamed_on_the_change_next_to_it, ()),
        (
            one_worker.test_another_change_leaves_only_its_own_sessions_with_a_neighbor_in_doubt,
            ("10.0.2.2", APPLIED, ["ChangedNearby"]),
        ),
        (
            one_worker.test_another_change_leaves_only_its_own_sessions_with_a_neighbor_in_doubt,
            ("10.0.9.9", UNDONE, []),
        ),
        (one_worker.test_a_device_that_is_being_upgraded_is_asked_too, ("far", APPLIED, {"Upgrading": ["far"]})),
    ],
)
def test_the_verdict_is_that_of_one_worker(tmp_path, test, arguments):
    test(tmp_path, *arguments)


def test_two_neighbors_that_begin_at_the_same_moment_take_turns(tmp_path):
    async def scenario(rig):
        await cable(rig, (DEVICE, "a"))
        await asyncio.gather(declare(rig, DEVICE, settleSeconds=60), declare(rig, "a", settleSeconds=60))
        await rig.clock.sleep(30)

        assert sorted([(await rig.read_status(name))["phase"] for name in (DEVICE, "a")]) == ["Planning", "Verifying"]
        assert (await finish(rig), await finish(rig, "a"), await read_gaps(rig)) == (APPLIED, APPLIED, {})

    run_with_worker(tmp_path, scenario)


def test_the_write_of_a_worker_that_has_died_holds_its_neighbor_back_for_a_minute(tmp_path):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        await declare(rig, "a", settleSeconds=300)
        await rig.wait_for_reason("Checking", name="a")
        await declare(rig, DEVICE)
        await rig.clock.sleep(2 * EXPIRY_S)
        await rig.stop_other_workers()

        await rig.clock.sleep(EXPIRY_S / 2)
        assert "lock" not in switches[DEVICE].requests
        assert (await finish(rig), await read_gaps(rig)) == (APPLIED, {})

    run_with_worker(tmp_path, scenario)


def test_nothing_is_written_while_the_writes_of_the_other_worker_are_unknown(tmp_path):
    def refuse(point):
        if point == "before secrets":
            raise Unavailable("no answer")

    async def scenario(rig):
        await cable(rig, (DEVICE, "a"))
        rig.on_point = refuse
        await declare(rig, DEVICE)
        await rig.clock.sleep(90)
        assert rig.count_writes() == 0

        rig.on_point = lambda _point: None
        assert await finish(rig) == APPLIED

    run_with_worker(tmp_path, scenario)


@asynccontextmanager
async def write_as_other_worker(rig, name, *, clock_offset_s=0):
    """Announce a write of the second worker, from a machine with its own clock. It dies at the end of the block."""

    class OtherClock(LoopClock):
        def wall(self):
            return super().wall() + timedelta(seconds=clock_offset_s)

    await rig.stop_other_workers()
    client = direct_client(rig.api, component="worker", clock=OtherClock())
    workers = OtherWorkers(client, NAMESPACE, identity.WorkerShare(2, 2))
    running = asyncio.create_task(workers.run())
    async with client, workers.track(LiveWrite(name)):
        try:
            yield
        finally:
            await cancel_tasks(running)


def refuse_activity(rig, monkeypatch):
    """Deny the Secret to the workers, as an API server does until it has read the roles after its start."""
    reach = rig._reach_cluster

    def refuse(call, side):
        if ACTIVITY_SECRET in call.path:
            raise Forbidden("forbidden")
        reach(call, side)

    monkeypatch.setattr(rig, "_reach_cluster", refuse)


@pytest.mark.ci
@pytest.mark.parametrize("clock_offset_s", [-3600, 3600])
def test_a_turn_lasts_as_long_as_its_worker_whatever_the_clock_of_that_says(tmp_path, clock_offset_s):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        async with write_as_other_worker(rig, "a", clock_offset_s=clock_offset_s):
            await declare(rig, DEVICE)
            await rig.clock.sleep(2 * EXPIRY_S)
            assert "lock" not in switches[DEVICE].requests

        await rig.clock.sleep(EXPIRY_S + 5)
        assert "lock" in switches[DEVICE].requests

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_denied_request_does_not_end_the_turn_of_the_other_worker(tmp_path, monkeypatch):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        async with write_as_other_worker(rig, "a"):
            await declare(rig, DEVICE)
            await rig.wait_for_reason("NeighborChanging")
            with monkeypatch.context() as patches:
                refuse_activity(rig, patches)
                await rig.clock.sleep(2)

            await rig.clock.sleep(30)
            assert "lock" not in switches[DEVICE].requests

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_request_that_was_denied_at_the_start_leaves_no_neighbor_out_of_the_next_check(tmp_path, monkeypatch):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        with monkeypatch.context() as patches:
            refuse_activity(rig, patches)
            await rig.restart()
            await rig.clock.sleep(2)

        cut_off(switches["a"], by=rig.switch)
        await declare(rig, DEVICE)
        assert await finish(rig) == UNDONE

    run_with_worker(tmp_path, scenario)


def test_without_the_secret_of_the_workers_nothing_is_written_and_status_names_it(tmp_path):
    async def scenario(rig):
        await rig.admin.delete(f"{SECRETS}/{ACTIVITY_SECRET}")
        await rig.restart()
        switches = await cable(rig, (DEVICE, "a"))
        await declare(rig, DEVICE)
        await rig.wait_for(lambda status: ACTIVITY_SECRET in str(status["conditions"]))
        assert "edit-config" not in switches[DEVICE].requests

    run_with_worker(tmp_path, scenario)


def test_a_neighbor_is_asked_while_its_worker_is_down(tmp_path):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        await rig.stop_other_workers()
        cut_off(switches["a"], by=rig.switch)
        await declare(rig, DEVICE)
        assert await finish(rig) == UNDONE

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_the_checks_of_both_workers_have_one_session_at_a_time_on_their_common_neighbor(tmp_path):
    async def scenario(rig):
        await cable(rig, ("core", DEVICE), ("core", "b"))
        connect = rig.session
        sessions = Counter()
        seen = []

        @asynccontextmanager
        async def count(endpoint):
            sessions[endpoint.name] += 1
            seen.extend([sessions["core"]] if endpoint.name == "core" else [])
            try:
                await rig.clock.sleep(2)
                async with connect(endpoint) as session:
                    yield session
            finally:
                sessions[endpoint.name] -= 1

        rig.session = count
        await asyncio.gather(declare(rig, DEVICE), declare(rig, "b"))
        assert (await finish(rig), await finish(rig, "b")) == (APPLIED, APPLIED)
        assert seen == [1, 1, 1, 1]

    run_with_worker(tmp_path, scenario)


async def share_account(rig):
    aaa = AaaServer({"operator": "login-password"})
    connect = rig.session

    @asynccontextmanager
    async def log_in(endpoint):
        await send_password(endpoint, aaa.check)
        async with connect(endpoint) as session:
            yield session

    rig.session = log_in
    rig.counts_logins = True
    await rig.admin.create(SECRETS, RECORD)
    await rig.restart()
    return aaa


@pytest.mark.quick
def test_a_password_that_was_changed_on_the_aaa_server_is_sent_twice_by_all_workers_together(tmp_path, monkeypatch):
    names = (DEVICE, "a", "b", "c")
    monkeypatch.setattr(ConfigRig, "workers", len(names))
    monkeypatch.setattr(identity, "choose_worker", lambda name, total: names.index(name) + 1)

    async def scenario(rig):
        aaa = await share_account(rig)
        for name in names[1:]:
            await rig.add_switch(name)
        for name in names:
            await declare(rig, name, build_vlans(10))
            assert await finish(rig, name) == APPLIED
        await rig.clock.sleep(10)

        aaa.passwords["operator"] = "changed"
        await asyncio.gather(*(declare(rig, name, build_vlans(20)) for name in names))
        for name in names:
            await rig.wait_for_reason("DeviceCredentialRefused", name=name, within_s=90)
        assert aaa.failures["operator"] == 2

    run_with_worker(tmp_path, scenario)


def test_a_neighbor_of_the_other_worker_is_asked_with_its_newest_password(tmp_path):
    async def scenario(rig):
        aaa = await share_account(rig)
        await cable(rig, (DEVICE, "a"))
        await declare(rig, DEVICE)
        assert await finish(rig) == APPLIED

        await rig.stop_other_workers()
        aaa.passwords["second"] = "changed"
        await rig.admin.patch_merge(f"{SECRETS}/a-login", {"stringData": {"username": "second", "password": "changed"}})
        rig.connections.clear()
        await declare(rig, DEVICE, {"system": {"ip_routing": False}})
        assert (await finish(rig), await read_gaps(rig)) == (APPLIED, {})
        assert [item.endpoint.login.username for item in rig.connections if item.endpoint.name == "a"] == ["second"] * 2

    run_with_worker(tmp_path, scenario)
